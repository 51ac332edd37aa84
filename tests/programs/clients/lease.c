/* lease.c - n1 grants a lease, for which the other nodes compete.
 *
 * usage: lease ID wall|monotonic. With `wall`, n1 measures the lease on a clock that can jump. */
#define _GNU_SOURCE
#include "../show.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/time.h>

#define LEASE_NS (2000 * MS)
#define USED_NS  (1500 * MS) /* the rest allows for clocks that drift */

static const struct timeval patience = {0, 300000};
static struct sockaddr_in address = {.sin_family = AF_INET};

static int grant(clockid_t clock)
{
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    long free_ns = now_ns(clock) + LEASE_NS; /* it may have granted one before a crash */

    if (setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
        bind(listener, (void *)&address, sizeof(address)) != 0 || listen(listener, 100) != 0) {
        return 1;
    }
    for (;;) {
        const int link = accept(listener, NULL, NULL);

        if (now_ns(clock) >= free_ns) {
            free_ns = now_ns(clock) + LEASE_NS;
            (void)send(link, "y", 1, MSG_NOSIGNAL);
        }
        (void)close(link);
    }
}

static bool request(void)
{
    const int link = socket(AF_INET, SOCK_STREAM, 0);
    char answer;
    bool granted;

    (void)setsockopt(link, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
    (void)setsockopt(link, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    granted = connect(link, (void *)&address, sizeof(address)) == 0 && read(link, &answer, 1) == 1;
    (void)close(link);
    return granted;
}

int main(int argc, char **argv)
{
    address.sin_port = htons(7000);
    if (argc != 3) {
        return 2;
    }
    if (strcmp(argv[1], "1") == 0) {
        return grant(strcmp(argv[2], "wall") == 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC);
    }
    address.sin_addr.s_addr = htonl(0x0a000001);
    for (;; usleep(200000)) {
        const long end_ns = now_ns(CLOCK_MONOTONIC) + USED_NS; /* from before the request */
        const struct timespec end = {end_ns / (1000 * MS), end_ns % (1000 * MS)};

        if (request() && now_ns(CLOCK_MONOTONIC) < end_ns) {
            puts("holds");
            (void)clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL);
            puts("released");
        }
    }
}
