/* access.c - the memory, the descriptors and the signals of a stopped thread. */
#define _GNU_SOURCE
#include "base/minmax.h"
#include "sim/programs/tracer/tracer_in.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define STATUS_BYTES 16384u /* of /proc/TID/status, which lists all supplementary groups */
#define MEMFDS_MAX   4096u  /* as many as a process can have descriptors */

/* ---- memory ---- */

bool tracee_gather(const struct tracee *tracee, const struct iovec *parts, size_t count, void *to,
                   size_t len)
{
    const struct iovec here = {to, len};

    return len == 0 || process_vm_readv(tracee->tid, &here, 1, parts, count, 0) == (ssize_t)len;
}

bool tracee_scatter(const struct tracee *tracee, const struct iovec *parts, size_t count,
                    const void *from, size_t len)
{
    const struct iovec here = {(void *)(uintptr_t)from, len};

    return len == 0 || process_vm_writev(tracee->tid, &here, 1, parts, count, 0) == (ssize_t)len;
}

bool tracee_read(const struct tracee *tracee, uint64_t at, void *to, size_t len)
{
    return tracee_gather(tracee, &(struct iovec){(void *)(uintptr_t)at, len}, 1, to, len);
}

bool tracee_write(const struct tracee *tracee, uint64_t at, const void *from, size_t len)
{
    return tracee_scatter(tracee, &(struct iovec){(void *)(uintptr_t)at, len}, 1, from, len);
}

/* The next page may not be mapped. */
bool tracee_read_string(const struct tracee *tracee, uint64_t at, char *to, size_t capacity)
{
    for (size_t len = 0; len < capacity;) {
        size_t part = TRACER_PAGE - (at + len) % TRACER_PAGE;

        part = MIN(part, capacity - len);
        if (!tracee_read(tracee, at + len, to + len, part)) {
            return false;
        }
        if (memchr(to + len, 0, part) != NULL) {
            return true;
        }
        len += part;
    }
    return false;
}

/* ---- descriptors ---- */

bool tracee_stat(const struct tracee *tracee, int descriptor, struct stat *status)
{
    char link[64];
    struct text text;

    text_init(&text, link, sizeof(link));
    text_format(&text, "/proc/%d/fd/%d", (int)tracee->tid, descriptor);
    return stat(link, status) == 0;
}

bool tracee_read_link(const struct tracee *tracee, const char *name, char *to, size_t capacity)
{
    char link[64];
    struct text text;
    ssize_t len;

    text_init(&text, link, sizeof(link));
    text_format(&text, "/proc/%d/%s", (int)tracee->tid, name);
    len = readlink(link, to, capacity - 1);
    to[MAX(len, 0)] = 0;
    return len > 0;
}

bool tracee_path_of(const struct tracee *tracee, int descriptor, char *to, size_t capacity)
{
    char name[16];
    struct text text;

    text_init(&text, name, sizeof(name));
    text_format(&text, "fd/%d", descriptor);
    return tracee_read_link(tracee, descriptor == AT_FDCWD ? "cwd" : name, to, capacity);
}

int tracee_borrow(const struct tracee *tracee, int descriptor)
{
    int process = (int)syscall(SYS_pidfd_open, tracee->pid, 0);
    int copy = process < 0 ? -1 : (int)syscall(SYS_pidfd_getfd, process, descriptor, 0);

    if (process >= 0) {
        close(process);
    }
    return copy;
}

bool tracee_offer(const struct tracee *tracee, int socket, const int *descriptors, size_t count)
{
    alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(TRACEE_OFFER_MAX * sizeof(int))] = {0};
    const struct cmsghdr header = {CMSG_LEN(count * sizeof(int)), SOL_SOCKET, SCM_RIGHTS};
    const struct msghdr message = {.msg_control = control, .msg_controllen = header.cmsg_len};
    const int copy = tracee_borrow(tracee, socket);
    struct sockaddr name = {.sa_family = AF_UNIX}; /* Linux chooses a short one */
    socklen_t len = sizeof(name);
    bool sent;

    if (copy < 0) {
        return false;
    }
    memcpy(control, &header, sizeof(header));
    memcpy(control + CMSG_LEN(0), descriptors, count * sizeof(int));
    sent = connect(copy, &(struct sockaddr){.sa_family = AF_UNSPEC}, sizeof(name)) == 0 &&
           (bind(copy, &name, sizeof(name.sa_family)) == 0 || errno == EINVAL) &&
           getsockname(copy, &name, &len) == 0 && connect(copy, &name, len) == 0 &&
           sendmsg(copy, &message, MSG_DONTWAIT) == 0;
    close(copy);
    return sent;
}

/* ---- its status ---- */

/* The number after the last tab in the line of a status file that begins with `key`. */
static uint64_t status_field(const char *status, const char *key, int base)
{
    const char *line = strstr(status, key);
    const char *end = line == NULL ? NULL : strchr(line + 1, '\n');
    const char *tab = end == NULL ? NULL : memrchr(line, '\t', (size_t)(end - line));

    return tab == NULL ? 0 : strtoull(tab + 1, NULL, base);
}

static void status_read(pid_t tid, char status[STATUS_BYTES])
{
    struct text path;
    ssize_t len = -1;
    int file;

    text_init(&path, status, STATUS_BYTES);
    text_format(&path, "/proc/%d/status", (int)tid);
    file = open(status, O_RDONLY | O_CLOEXEC);
    if (file >= 0) {
        len = read(file, status, STATUS_BYTES - 1);
        close(file);
    }
    status[MAX(len, 0)] = 0;
}

struct tracee_ids tracee_get_ids(const struct tracee *tracee)
{
    char status[STATUS_BYTES];

    status_read(tracee->tid, status);
    return (struct tracee_ids){.thread = (pid_t)status_field(status, "\nNSpid:", 10),
                               .group = (pid_t)status_field(status, "\nNSpgid:", 10),
                               .session = (pid_t)status_field(status, "\nNSsid:", 10),
                               .user = (uint32_t)status_field(status, "\nUid:", 10),
                               .user_group = (uint32_t)status_field(status, "\nGid:", 10),
                               .orphan = (pid_t)status_field(status, "\nPPid:", 10) ==
                                         tracee->tracer->init};
}

static bool is_new(ino_t *seen, uint32_t *count, ino_t inode)
{
    for (uint32_t i = 0; i < *count; i++) {
        if (seen[i] == inode) {
            return false;
        }
    }
    seen[(*count)++] = inode;
    return true;
}

/* The content of the files from memfd_create that it has open. */
static uint64_t memfd_kib(const struct tracee *tracee)
{
    ino_t seen[MEMFDS_MAX];
    uint32_t count = 0;
    uint64_t kib = 0;
    char path[32];
    struct text text;
    DIR *folder;

    text_init(&text, path, sizeof(path));
    text_format(&text, "/proc/%d/fd", (int)tracee->tid);
    folder = opendir(path);
    if (folder == NULL) {
        return 0;
    }
    for (const struct dirent *entry; count < MEMFDS_MAX && (entry = readdir(folder)) != NULL;) {
        char start[sizeof("/memfd:")] = {0};
        struct stat status;

        // NOLINTBEGIN(clang-analyzer-unix.StdCLibraryFunctions): glibc's dirfd cannot fail
        if (readlinkat(dirfd(folder), entry->d_name, start, sizeof(start) - 1) > 0 &&
            strcmp(start, "/memfd:") == 0 &&
            fstatat(dirfd(folder), entry->d_name, &status, 0) == 0 &&
            is_new(seen, &count, status.st_ino)) {
            kib += (uint64_t)status.st_blocks / 2;
        }
        // NOLINTEND(clang-analyzer-unix.StdCLibraryFunctions)
    }
    closedir(folder);
    return kib;
}

uint64_t tracee_memory_kib(const struct tracee *tracee)
{
    const uint64_t files_kib = tracee->tracer->has_memfd ? memfd_kib(tracee) : 0;
    char status[STATUS_BYTES];
    uint64_t shared_kib;

    status_read(tracee->tid, status);
    shared_kib = status_field(status, "\nRssShmem:", 10);
    /* The mapped pages of a memfd are in both numbers, and must not count twice. */
    return status_field(status, "\nRssAnon:", 10) + status_field(status, "\nVmSwap:", 10) +
           MAX(shared_kib, files_kib);
}

pid_t tracee_host_pid(const struct tracee *tracee)
{
    return tracee->pid;
}

/* ---- signals ---- */

void tracee_shield(const struct tracee *tracee)
{
    tracee->tracer->shielded = tracee->pid;
}

bool tracee_is_shielded(const struct tracee *tracee)
{
    return tracee->tracer->shielded == tracee->pid;
}

/* Process 1 survives SIGABRT too, but abort then crashes it in another way. To ignore SIGCHLD would
 * mean that it has no zombies. Source: pid_namespaces(7). */
static uint64_t shielded_signals(void)
{
    static const int others[] = {SIGKILL, SIGCHLD, SIGABRT, SIGSEGV, SIGBUS,
                                 SIGFPE,  SIGILL,  SIGTRAP, SIGSYS};
    uint64_t set = UINT64_MAX;

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        set &= ~(1ull << (others[i] - 1));
    }
    return set;
}

struct tracee_signals tracee_get_signals(const struct tracee *tracee)
{
    char status[STATUS_BYTES];
    struct tracee_signals signals;

    status_read(tracee->tid, status);
    signals = (struct tracee_signals){.pending = status_field(status, "\nSigPnd:", 16) |
                                                 status_field(status, "\nShdPnd:", 16),
                                      .blocked = status_field(status, "\nSigBlk:", 16),
                                      .ignored = status_field(status, "\nSigIgn:", 16),
                                      .caught = status_field(status, "\nSigCgt:", 16)};
    if (tracee_is_shielded(tracee)) {
        signals.ignored |= shielded_signals() & ~signals.caught;
    }
    return signals;
}

bool tracee_is_stop_signal(int number)
{
    return number == SIGSTOP || number == SIGTSTP || number == SIGTTIN || number == SIGTTOU;
}

bool tracee_signal_matters(const struct tracee_signals *signals, int number)
{
    if ((signals->caught >> (number - 1) & 1) != 0) {
        return true;
    }
    return (signals->ignored >> (number - 1) & 1) == 0 && number != SIGCHLD && number != SIGURG &&
           number != SIGWINCH && number != SIGCONT && !tracee_is_stop_signal(number);
}

void tracee_signal(const struct tracee *tracee, int number, bool thread_only)
{
    if (thread_only) {
        (void)syscall(SYS_tgkill, tracee->pid, tracee->tid, number);
    } else {
        (void)kill(tracee->pid, number);
    }
}

void tracee_queue_signal(const struct tracee *tracee, const void *info, bool thread_only)
{
    const int number = ((const siginfo_t *)info)->si_signo;

    if (thread_only) {
        (void)syscall(SYS_rt_tgsigqueueinfo, tracee->pid, tracee->tid, number, info);
    } else {
        (void)syscall(SYS_rt_sigqueueinfo, tracee->pid, number, info);
    }
}
