/* aio_calls.c - prints the results of Linux's calls for asynchronous I/O. usage: FOLDER */
#define _GNU_SOURCE
#include "show.h"

#include <fcntl.h>
#include <linux/aio_abi.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/time.h>
#include <sys/uio.h>

#define BLOCK(command, file, ...) \
    (&(struct iocb){.aio_lio_opcode = IOCB_CMD_##command, .aio_fildes = file, __VA_ARGS__})
#define BYTES(at, len, offset) .aio_buf = (size_t)(at), .aio_nbytes = len, .aio_offset = offset

static aio_context_t context;
static struct io_event events[4];

static long submit(struct iocb *block)
{
    return RAW(io_submit, context, 1L, &block);
}

static long collect(long least, long most, long wait_ms)
{
    return RAW(io_getevents, context, least, most, events,
               (&(struct timespec){wait_ms / 1000, wait_ms % 1000 * MS}));
}

static long complete(struct iocb *block)
{
    if (submit(block) != 1 || collect(1, 1, 20000) != 1 || events[0].obj != (size_t)block) {
        return -1;
    }
    errno = (int)-events[0].res;
    return events[0].res;
}

static void test_transfers(int file)
{
    char text[16] = "";
    struct iovec parts[] = {{text + 4, 2}, {text, 4}};
    const int host = open("/bin/sh", O_RDONLY);

    SHOW(complete(BLOCK(PWRITE, file, BYTES("abcdef", 6, 0), .aio_data = 77)));
    SHOW(events[0].data);
    SHOW(complete(BLOCK(PREADV, file, BYTES(parts, 2, 0))));
    puts(text);
    SHOW(complete(BLOCK(PWRITEV, file, BYTES(parts, 2, 3), .aio_rw_flags = RWF_DSYNC)));
    SHOW(complete(BLOCK(PREAD, file, BYTES(text, 15, 0))));
    puts(text);
    SHOW(complete(BLOCK(PREAD, file, BYTES(text, 1, 100))));
    SHOW(complete(BLOCK(PREAD, file, BYTES(BAD, 1, 0))));
    SHOW(complete(BLOCK(FSYNC, file)));
    SHOW(lseek(file, 0, SEEK_CUR));
    SHOW(complete(BLOCK(PREAD, host, BYTES(text, 3, 1))));
    puts(text);
}

static void test_batch(int file)
{
    const int counter = eventfd(0, 0);
    struct iocb *sync = BLOCK(FDSYNC, file, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = counter);
    struct iocb *blocks[] = {BLOCK(PWRITE, file, BYTES("x", 1, 0)), sync, BLOCK(FSYNC, 99), sync};
    eventfd_t count;

    SHOW(RAW(io_submit, context, 4L, blocks));
    SHOW(eventfd_read(counter, &count) + count);
    SHOW(RAW(io_cancel, context, sync, events));
    SHOW(collect(3, 4, 20));
    SHOW(collect(0, 4, 0));
    SHOW(submit(sync));
    SHOW(RAW(io_destroy, context));
    SHOW(eventfd_read(counter, &count) + count);
    SHOW(RAW(io_destroy, context));
    SHOW(submit(sync));
}

static void ignore(int number)
{
    (void)number;
}

/* The timer repeats, because its first signal may come before the wait. */
static void test_signals(int file)
{
    SHOW(sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore}, NULL));
    SHOW(submit(BLOCK(PWRITE, file, BYTES("x", 1, 0))));
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){{0, 20000}, {0, 20000}}, NULL));
    SHOW(collect(2, 4, 20000));
    SHOW(collect(1, 4, 20000));
    SHOW(setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL));
}

static void test_errors(int file)
{
    SHOW(RAW(io_setup, 8, &context));
    SHOW(RAW(io_setup, 0, &(aio_context_t){0}));
    SHOW(RAW(io_setup, 8, BAD));
    SHOW(submit(BAD));
    SHOW(submit(BLOCK(NOOP, file)));
    SHOW(submit(BLOCK(FSYNC, 99)));
    SHOW(submit(BLOCK(FSYNC, file, .aio_nbytes = 1)));
    SHOW(submit(BLOCK(FSYNC, file, .aio_rw_flags = RWF_DSYNC)));
    SHOW(submit(BLOCK(FSYNC, file, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = file)));
    SHOW(submit(BLOCK(PWRITE, file, BYTES("x", 1, -1))));
    SHOW(submit(BLOCK(PWRITE, open("a", O_RDONLY), BYTES("x", 1, 0))));
    SHOW(RAW(io_submit, context, -1L, NULL));
    SHOW(collect(2, 1, 0));
}

int main(int count, char **words)
{
    int file;

    SHOW(count == 2 ? chdir(words[1]) : -1);
    file = open("a", O_RDWR | O_CREAT, 0644);
    SHOW(RAW(io_setup, 8, &context));
    test_transfers(file);
    test_errors(file);
    test_signals(file);
    test_batch(file);
    puts("done");
}
