/* calls.c - the table of system calls, with one call on each line.
 *
 * tracer/filter.c lists the few calls that never stop. A call that is in neither list is
 * unsupported. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"
#include "base/ensure.h"

#include <sys/syscall.h>

#ifndef SYS_fchmodat2 /* the headers of Linux before 6.6 lack it */
#define SYS_fchmodat2 452
#endif

enum support {
    SUPPORT_UNLISTED,
    SUPPORT_MODELLED, /* a handler answers it */
    SUPPORT_PASSED,   /* Linux executes it, which is harmless for the given reason */
    SUPPORT_IGNORED,  /* it succeeds without an effect, which is harmless for the given reason */
    SUPPORT_PROBED,   /* unsupported_probe, with the reason why its failure is harmless */
    SUPPORT_MISSING   /* unsupported, with advice */
};
struct call {
    enum support support;
    int error;
    int64_t (*handler)(struct thread *thread);
    const char *name, *note;
};
#define MODELLED(name, handler)      [SYS_##name] = {SUPPORT_MODELLED, 0, call_##handler, #name, NULL}
#define PASSED(name, reason)         [SYS_##name] = {SUPPORT_PASSED, 0, NULL, #name, reason}
#define IGNORED(name, reason)        [SYS_##name] = {SUPPORT_IGNORED, 0, NULL, #name, reason}
#define PROBED(name, error, reason)  [SYS_##name] = {SUPPORT_PROBED, error, NULL, #name, reason}
#define MISSING(name, error, advice) [SYS_##name] = {SUPPORT_MISSING, error, NULL, #name, advice}

/* Reasons. */
#define OWN_STATE      "it never waits, and concerns only the program's own processes"
#define OWN_FILES      "it concerns only the program's own view of the files"
#define SEED_SCHEDULES "the seed chooses the next thread, and any order is legal"
#define ONLY_FASTER    "it only makes a program faster"
#define OLDER_CALL     "libraries fall back to an older call"
#define NO_SWAP        "memory is never swapped"
#define ONE_NODE       "a kernel without NUMA lacks it too"
#define NO_ATTRIBUTES  "many file systems lack extended attributes"

/* Advice. */
#define NO_CONTAINER     "start the program itself, without its container or sandbox"
#define NO_CLOCK_SETTING "change the clock with the scenario's fault `jump`"
#define NO_SYSTEM_V      "configure it to use pipes, shared memory or POSIX semaphores instead"
#define NO_ZERO_COPY     "turn off its option for sendfile or zero-copy transfers"

/* clang-format off */
static const struct call calls[] = {
    /* threads and processes */
    MODELLED(clone, clone),
    MODELLED(fork, fork),
    MODELLED(vfork, vfork),
    PROBED(clone3, ENOSYS, OLDER_CALL),
    PROBED(pidfd_open, ENOSYS, OLDER_CALL),
    PROBED(pidfd_send_signal, ENOSYS, OLDER_CALL),
    MODELLED(execve, execve),
    MODELLED(exit, exit),
    MODELLED(exit_group, exit_group),
    MODELLED(set_tid_address, set_tid_address),
    MODELLED(wait4, wait4),
    MODELLED(waitid, waitid),
    MODELLED(futex, futex),
    MODELLED(sched_yield, yield),
    PASSED(getppid, OWN_STATE),
    PASSED(getpgrp, OWN_STATE),
    PASSED(getpgid, OWN_STATE),
    PASSED(setpgid, OWN_STATE),
    PASSED(getsid, OWN_STATE),
    PASSED(setsid, OWN_STATE),
    MISSING(execveat, ENOSYS, "start the other program directly"),
    MISSING(ptrace, ENOSYS, "run it without a debugger or LeakSanitizer"),
    MISSING(mount, ENOSYS, NO_CONTAINER),
    MISSING(unshare, ENOSYS, NO_CONTAINER),
    MISSING(chroot, ENOSYS, NO_CONTAINER),
    MISSING(setns, ENOSYS, NO_CONTAINER),
    MISSING(pivot_root, ENOSYS, NO_CONTAINER),
    MISSING(umount2, ENOSYS, NO_CONTAINER),
    MISSING(sethostname, ENOSYS, NO_CONTAINER),
    MISSING(personality, ENOSYS, NO_CONTAINER),
    MISSING(landlock_create_ruleset, ENOSYS, NO_CONTAINER),
    MISSING(pidfd_getfd, ENOSYS, NO_ADVICE),
    MISSING(process_vm_readv, ENOSYS, NO_ADVICE),
    MISSING(kcmp, ENOSYS, NO_ADVICE),
    MISSING(futex_waitv, ENOSYS, NO_ADVICE),

    /* signals */
    MODELLED(kill, kill),
    MODELLED(tkill, tkill),
    MODELLED(tgkill, tgkill),
    MODELLED(rt_sigqueueinfo, kill),
    MODELLED(rt_tgsigqueueinfo, tgkill),
    MODELLED(rt_sigaction, sigaction),
    MODELLED(pause, pause),
    MODELLED(rt_sigsuspend, sigsuspend),
    MODELLED(rt_sigtimedwait, sigtimedwait),
    PASSED(rt_sigpending, OWN_STATE),
    MODELLED(signalfd, signalfd),
    MODELLED(signalfd4, signalfd),

    /* time */
    MODELLED(clock_gettime, clock_gettime),
    MODELLED(clock_getres, clock_getres),
    MODELLED(gettimeofday, gettimeofday),
    MODELLED(time, time),
    MODELLED(nanosleep, nanosleep),
    MODELLED(clock_nanosleep, clock_nanosleep),
    MODELLED(alarm, alarm),
    MODELLED(setitimer, setitimer),
    MODELLED(getitimer, getitimer),
    MODELLED(timer_create, timer_create),
    MODELLED(timer_settime, timer_settime),
    MODELLED(timer_gettime, timer_gettime),
    MODELLED(timer_getoverrun, timer_getoverrun),
    MODELLED(timer_delete, timer_delete),
    MODELLED(timerfd_create, timerfd_create),
    MODELLED(timerfd_settime, timerfd_settime),
    MODELLED(timerfd_gettime, timerfd_gettime),
    MISSING(settimeofday, EPERM, NO_CLOCK_SETTING),
    MISSING(clock_settime, EPERM, NO_CLOCK_SETTING),
    MISSING(adjtimex, EPERM, NO_CLOCK_SETTING),
    MISSING(clock_adjtime, EPERM, NO_CLOCK_SETTING),

    /* the machine */
    MODELLED(getrandom, getrandom),
    MODELLED(uname, uname),
    MODELLED(sysinfo, sysinfo),
    MODELLED(getcpu, getcpu),
    MODELLED(sched_getaffinity, getaffinity),
    MODELLED(getrusage, getrusage),
    MODELLED(times, times),
    MODELLED(prctl, prctl),
    MODELLED(arch_prctl, arch_prctl),
    MODELLED(getpriority, getpriority),
    MODELLED(sched_setaffinity, setaffinity),
    MODELLED(setpriority, setpriority),
    IGNORED(sched_setscheduler, SEED_SCHEDULES),
    IGNORED(sched_setparam, SEED_SCHEDULES),
    PASSED(sched_getscheduler, OWN_STATE),
    PASSED(sched_getparam, OWN_STATE),
    PASSED(sched_get_priority_min, OWN_STATE),
    PASSED(sched_get_priority_max, OWN_STATE),
    MISSING(sched_getattr, ENOSYS, NO_ADVICE),
    MISSING(sched_setattr, ENOSYS, NO_ADVICE),
    MISSING(sched_rr_get_interval, ENOSYS, NO_ADVICE),
    PROBED(ioprio_get, ENOSYS, ONLY_FASTER),
    PROBED(ioprio_set, ENOSYS, ONLY_FASTER),
    PASSED(getrlimit, OWN_STATE),
    PASSED(setrlimit, OWN_STATE),
    PASSED(prlimit64, OWN_STATE),
    PASSED(getuid, OWN_STATE),
    PASSED(geteuid, OWN_STATE),
    PASSED(getgid, OWN_STATE),
    PASSED(getegid, OWN_STATE),
    PASSED(getgroups, OWN_STATE),
    PASSED(getresuid, OWN_STATE),
    PASSED(getresgid, OWN_STATE),
    PASSED(setuid, OWN_STATE),
    PASSED(setgid, OWN_STATE),
    PASSED(setreuid, OWN_STATE),
    PASSED(setregid, OWN_STATE),
    PASSED(setresuid, OWN_STATE),
    PASSED(setresgid, OWN_STATE),
    PASSED(setgroups, OWN_STATE),
    PASSED(setfsuid, OWN_STATE),
    PASSED(setfsgid, OWN_STATE),
    PASSED(capget, OWN_STATE),
    PASSED(capset, OWN_STATE),
    PROBED(rseq, ENOSYS, ONLY_FASTER),
    PROBED(membarrier, ENOSYS, ONLY_FASTER),
    MISSING(seccomp, ENOSYS, "turn off the program's own sandbox"),
    MISSING(perf_event_open, ENOSYS, "turn off profiling"),
    MISSING(bpf, ENOSYS, NO_ADVICE),
    MISSING(keyctl, ENOSYS, NO_ADVICE),
    MISSING(add_key, ENOSYS, NO_ADVICE),
    MISSING(userfaultfd, ENOSYS, NO_ADVICE),

    /* memory */
    MODELLED(mmap, mmap),
    MODELLED(mprotect, mprotect),
    MODELLED(madvise, mprotect),
    MODELLED(msync, msync),
    PASSED(mincore, OWN_STATE),
    PASSED(memfd_create, OWN_STATE),
    IGNORED(mlock, NO_SWAP),
    IGNORED(mlock2, NO_SWAP),
    IGNORED(munlock, NO_SWAP),
    IGNORED(mlockall, NO_SWAP),
    IGNORED(munlockall, NO_SWAP),
    PROBED(mbind, ENOSYS, ONE_NODE),
    PROBED(get_mempolicy, ENOSYS, ONE_NODE),
    PROBED(set_mempolicy, ENOSYS, ONE_NODE),
    PROBED(move_pages, ENOSYS, ONE_NODE),
    PROBED(migrate_pages, ENOSYS, ONE_NODE),
    PROBED(pkey_alloc, ENOSYS, "many processors lack protection keys"),
    PASSED(shmget, OWN_STATE),
    PASSED(shmat, OWN_STATE),
    PASSED(shmdt, OWN_STATE),
    MODELLED(shmctl, shmctl),
    MISSING(semget, ENOSYS, NO_SYSTEM_V),
    MISSING(msgget, ENOSYS, NO_SYSTEM_V),
    MISSING(mq_open, ENOSYS, NO_SYSTEM_V),

    /* descriptors */
    MODELLED(close, close),
    MODELLED(close_range, close_range),
    MODELLED(dup, dup),
    MODELLED(dup2, dup),
    MODELLED(dup3, dup),
    MODELLED(fcntl, fcntl),
    MODELLED(ioctl, ioctl),
    MODELLED(pipe, pipe),
    MODELLED(pipe2, pipe),
    MODELLED(socketpair, socketpair),
    MODELLED(eventfd, eventfd),
    MODELLED(eventfd2, eventfd),

    /* reading and writing */
    MODELLED(read, transfer),
    MODELLED(readv, transfer),
    MODELLED(pread64, transfer),
    MODELLED(preadv, transfer),
    MODELLED(recvfrom, transfer),
    MODELLED(recvmsg, transfer),
    MODELLED(write, transfer),
    MODELLED(writev, transfer),
    MODELLED(pwrite64, transfer),
    MODELLED(pwritev, transfer),
    MODELLED(sendto, transfer),
    MODELLED(sendmsg, transfer),
    MISSING(preadv2, ENOSYS, NO_ADVICE),
    MISSING(pwritev2, ENOSYS, NO_ADVICE),
    MISSING(sendmmsg, ENOSYS, NO_ADVICE),
    MISSING(recvmmsg, ENOSYS, NO_ADVICE),
    MISSING(sendfile, EINVAL, NO_ZERO_COPY),
    MISSING(splice, EINVAL, NO_ZERO_COPY),
    PROBED(copy_file_range, ENOSYS, OLDER_CALL),
    MISSING(io_setup, ENOSYS, "turn off asynchronous or direct I/O"),
    MISSING(io_uring_setup, ENOSYS, "turn off io_uring; for Node.js, set UV_USE_IO_URING=0"),
    MISSING(tee, EINVAL, NO_ZERO_COPY),
    MISSING(vmsplice, EINVAL, NO_ZERO_COPY),

    /* waiting for descriptors */
    MODELLED(poll, poll),
    MODELLED(ppoll, poll),
    MODELLED(select, select),
    MODELLED(pselect6, select),
    MODELLED(epoll_create, epoll_create),
    MODELLED(epoll_create1, epoll_create),
    MODELLED(epoll_ctl, epoll_ctl),
    MODELLED(epoll_wait, epoll_wait),
    MODELLED(epoll_pwait, epoll_wait),
    PROBED(epoll_pwait2, ENOSYS, OLDER_CALL),

    /* sockets */
    MODELLED(socket, socket),
    MODELLED(bind, bind),
    MODELLED(listen, listen),
    MODELLED(connect, connect),
    MODELLED(accept, accept),
    MODELLED(accept4, accept),
    MODELLED(getsockname, socket_name),
    MODELLED(getpeername, socket_name),
    MODELLED(shutdown, shutdown),
    MODELLED(setsockopt, setsockopt),
    MODELLED(getsockopt, getsockopt),

    /* files */
    MODELLED(open, open),
    MODELLED(openat, openat),
    MODELLED(creat, creat),
    MODELLED(mkdir, mkdir),
    MODELLED(mkdirat, mkdirat),
    MODELLED(unlink, unlink),
    MODELLED(unlinkat, unlinkat),
    MODELLED(rmdir, rmdir),
    MODELLED(rename, rename),
    MODELLED(renameat, renameat),
    MODELLED(renameat2, renameat2),
    MODELLED(link, link),
    MODELLED(linkat, linkat),
    MODELLED(symlink, symlink),
    MODELLED(symlinkat, symlinkat),
    MODELLED(truncate, truncate),
    MODELLED(ftruncate, ftruncate),
    MODELLED(fallocate, fallocate),
    MODELLED(fsync, fsync),
    MODELLED(fdatasync, fdatasync),
    MODELLED(stat, stat),
    MODELLED(lstat, stat),
    MODELLED(fstat, fstat),
    MODELLED(newfstatat, newfstatat),
    MODELLED(statfs, statfs),
    MODELLED(fstatfs, fstatfs),
    MODELLED(sync_file_range, file_advice),
    MODELLED(fadvise64, file_advice),
    MODELLED(readahead, file_advice),
    PROBED(statx, ENOSYS, OLDER_CALL),
    PROBED(openat2, ENOSYS, OLDER_CALL),
    PROBED(faccessat2, ENOSYS, OLDER_CALL),
    PROBED(fchmodat2, ENOSYS, OLDER_CALL),
    MODELLED(readlink, readlink),
    MODELLED(readlinkat, readlinkat),
    PASSED(faccessat, OWN_FILES),
    PASSED(chdir, OWN_FILES),
    PASSED(fchdir, OWN_FILES),
    MODELLED(getdents, getdents),
    MODELLED(getdents64, getdents),
    MODELLED(flock, flock),
    PASSED(umask, OWN_FILES),
    MODELLED(chmod, chmod),
    MODELLED(fchmod, fchmod),
    MODELLED(fchmodat, fchmodat),
    MODELLED(chown, chmod),
    MODELLED(fchown, fchmod),
    MODELLED(lchown, lchown),
    MODELLED(fchownat, fchownat),
    MODELLED(utime, utime),
    MODELLED(utimes, utimes),
    MODELLED(futimesat, futimesat),
    MODELLED(utimensat, utimensat),
    PROBED(getxattr, ENOTSUP, NO_ATTRIBUTES),
    PROBED(lgetxattr, ENOTSUP, NO_ATTRIBUTES),
    PROBED(fgetxattr, ENOTSUP, NO_ATTRIBUTES),
    PROBED(listxattr, ENOTSUP, NO_ATTRIBUTES),
    PROBED(llistxattr, ENOTSUP, NO_ATTRIBUTES),
    PROBED(flistxattr, ENOTSUP, NO_ATTRIBUTES),
    MISSING(setxattr, ENOTSUP, "turn off extended attributes"),
    MISSING(lsetxattr, ENOTSUP, "turn off extended attributes"),
    MISSING(fsetxattr, ENOTSUP, "turn off extended attributes"),
    PROBED(removexattr, ENOTSUP, NO_ATTRIBUTES),
    PROBED(lremovexattr, ENOTSUP, NO_ATTRIBUTES),
    PROBED(fremovexattr, ENOTSUP, NO_ATTRIBUTES),
    MISSING(inotify_init, ENOSYS, "turn off the watching of files"),
    MISSING(inotify_init1, ENOSYS, "turn off the watching of files"),
    MISSING(fanotify_init, ENOSYS, "turn off the watching of files"),
    MISSING(name_to_handle_at, ENOSYS, NO_ADVICE),
    MISSING(mknod, EPERM, "configure it not to create named pipes or devices"),
    MISSING(mknodat, EPERM, "configure it not to create named pipes or devices"),
    MODELLED(sync, sync),
    MODELLED(syncfs, syncfs),
};
/* clang-format on */

static int64_t calls_unlisted(struct thread *thread)
{
    char room[48];
    struct text what;

    text_init(&what, room, sizeof(room));
    text_format(&what, "system call number %u of x86-64", (unsigned)thread->call.number);
    return unsupported(thread, ENOSYS, room, NO_ADVICE);
}

static int64_t calls_unsupported(struct thread *thread, const struct call *call)
{
    char room[48];
    struct text what;

    text_init(&what, room, sizeof(room));
    text_format(&what, "the system call %s", call->name);
    if (call->support == SUPPORT_PROBED) {
        return unsupported_probe(thread, call->error, room, call->note);
    }
    return unsupported(thread, call->error, room, call->note);
}

int64_t calls_handle(struct thread *thread)
{
    const struct call *call;

    if (thread->call.number >= ARRAY_COUNT(calls)) {
        return calls_unlisted(thread);
    }
    call = &calls[thread->call.number];
    switch (call->support) {
    case SUPPORT_UNLISTED:
        return calls_unlisted(thread);
    case SUPPORT_MODELLED:
        return call->handler(thread);
    case SUPPORT_PASSED:
        return CALL_PASSES;
    case SUPPORT_IGNORED:
        return 0;
    case SUPPORT_PROBED:
    case SUPPORT_MISSING:
        return calls_unsupported(thread, call);
    }
    UNREACHABLE();
}
