#define _GNU_SOURCE /* pipe2, close_range */
#include "sim/pipe/pipe_relay.h"

#include "base/utf8.h"
#include "sim/support/excerpt.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#define READ_BYTES 4096u
#define REST_MS    500u /* a child of the program may keep the pipe open */

/* The length without a last character of which the next read may bring the rest. */
static size_t whole_length(struct span bytes)
{
    for (size_t back = 1; back < UTF8_BYTES_MAX && back <= bytes.len; back++) {
        const struct span end = span_make(bytes.at + bytes.len - back, back);

        if (end.at[0] >= 0x80 && !utf8_continues(end.at[0])) {
            return text_utf8_size(end) == 0 ? bytes.len - back : bytes.len;
        }
    }
    return bytes.len;
}

static void show(struct span bytes)
{
    char buffer[EXCERPT_GROWTH * READ_BYTES + 1];
    struct text text;
    size_t from = 0;

    text_init(&text, buffer, sizeof(buffer));
    for (size_t at = 0; at < bytes.len; at++) {
        if (bytes.at[at] == '\n' || bytes.at[at] == '\t') {
            excerpt_put_visible(&text, span_make(bytes.at + from, at - from));
            text_char(&text, (char)bytes.at[at]);
            from = at + 1;
        }
    }
    excerpt_put_visible(&text, span_make(bytes.at + from, bytes.len - from));
    fputs(buffer, stderr);
}

/* Other pipes of the simulator must close when their real users end. */
[[noreturn]] static void run_relay(int in)
{
    uint8_t buffer[READ_BYTES];
    size_t len = 0;
    ssize_t got;

    (void)signal(SIGINT, SIG_IGN);
    (void)dup2(in, STDIN_FILENO);
    (void)close(STDOUT_FILENO);
    (void)close_range(STDERR_FILENO + 1, ~0u, 0);
    while ((got = read(STDIN_FILENO, buffer + len, sizeof(buffer) - len)) != 0) {
        size_t whole;

        if (got < 0 && errno != EINTR) {
            break;
        }
        len += got < 0 ? 0 : (size_t)got;
        whole = whole_length(span_make(buffer, len));
        show(span_make(buffer, whole));
        len -= whole;
        memmove(buffer, buffer + whole, len);
    }
    show(span_make(buffer, len));
    _exit(0);
}

int pipe_relay_start(pid_t *relay)
{
    int ends[2];

    *relay = 0;
    if (isatty(STDERR_FILENO) == 0) {
        return fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    }
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return -1;
    }
    *relay = fork();
    if (*relay == 0) {
        run_relay(ends[0]);
    }
    close(ends[0]);
    if (*relay < 0) {
        *relay = 0;
        close(ends[1]);
        return -1;
    }
    return ends[1];
}

/* In a worker, the relays of its parent are no children, so waitpid fails. */
void pipe_relay_stop(pid_t relay)
{
    for (uint32_t waited_ms = 0; relay > 0 && waitpid(relay, NULL, WNOHANG) == 0; waited_ms++) {
        if (waited_ms == REST_MS) {
            (void)kill(relay, SIGKILL);
        }
        (void)poll(NULL, 0, 1);
    }
}
