/* A key-value store for designs.py. n1 keeps the values in a file, and the other nodes forward to
 * it. The words in the variable MODE select a bug or an unusual design.
 *
 * usage: store ID FOLDER    a server
 *        store              the client program */
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum outcome {
    UNKNOWN = 13, /* Maelstrom's error codes */
    REFUSED = 11,
    MISMATCH = 22,
    DONE = 0
};

struct operation {
    long kind; /* the first letter of its type, or 'p' for a ping */
    long key;
    long from;
    long to;
    long old;
    long outcome;
};

static int id;
static long starts; /* of this server, including this one */
static int values;
static sigjmp_buf probe;

static bool is(const char *mode)
{
    return getenv("MODE") != NULL && strstr(getenv("MODE"), mode) != NULL;
}

/* ---- the network ---- */

static struct sockaddr_in address_of(int node, int port)
{
    return (struct sockaddr_in){AF_INET, htons(port), {node == 0 ? 0 : htonl(0x0a000000 + node)}};
}

static int usual_port(void)
{
    return is("high-port") ? 40000 : 7000;
}

static int limit(int link, long time_us)
{
    const struct timeval time = {0, time_us};

    setsockopt(link, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof(time));
    setsockopt(link, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof(time));
    return link;
}

static bool receive(int link, struct operation *operation)
{
    return recv(link, operation, sizeof(*operation), MSG_WAITALL) == sizeof(*operation);
}

static bool ask(int node, struct operation *operation)
{
    const struct sockaddr_in address = address_of(node, usual_port());
    const int link = limit(socket(AF_INET, SOCK_STREAM, 0), id == 0 ? 400000 : 100000);
    const bool replied = connect(link, (const void *)&address, sizeof(address)) == 0 &&
                         write(link, operation, sizeof(*operation)) > 0 && receive(link, operation);

    close(link);
    return replied;
}

static int open_port(int port)
{
    const struct sockaddr_in address = address_of(0, port);
    const int listener = socket(AF_INET, SOCK_STREAM, 0);

    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (const void *)&address, sizeof(address)) != 0 || listen(listener, 64) != 0) {
        exit(1);
    }
    return listener;
}

/* ---- ends ---- */

static void hang(void)
{
    for (;;) {
        pause();
    }
}

static void touch_null(void)
{
    volatile int *volatile null = NULL;

    *null = 1;
}

static void log_and_exit(int number)
{
    fprintf(stderr, "got signal %d\n", number);
    sleep(2);
    _exit(2);
}

static void log_and_hang(int number)
{
    fprintf(stderr, "got signal %d\n", number);
    hang();
}

static void leave_probe(int number)
{
    siglongjmp(probe, number);
}

static void run_child(void (*work)(void))
{
    if (fork() == 0) {
        work();
        _exit(1);
    }
    wait(NULL);
}

static void try_instruction(void)
{
    __builtin_trap();
}

static void fail_disk(void)
{
    fputs("error: the disk has failed\n", stderr);
    sleep(is("drains") ? 15 : 0);
    exit(1);
}

static void give_up(void)
{
    fputs("the worker gives up\n", stderr);
}

/* These happen once, to a follower that has been restarted. */
static void end_early(void)
{
    if (is("lease")) {
        fputs("lost the lease\n", stderr);
    }
    if (is("null")) {
        touch_null();
    } else if (is("aborts")) {
        abort();
    } else if (is("worker")) {
        run_child(give_up);
    } else if (is("parks") && fork() == 0) {
        signal(SIGSEGV, log_and_hang);
        touch_null();
    } else if (is("log-file")) {
        fputs("BUG\n", fopen("log", "w"));
        fflush(NULL);
    } else if (is("logrus")) {
        fputs(isatty(STDERR_FILENO) ? "\033[31mERRO\033[0m bad\n" : "level=error msg=bad\n",
              stderr);
    } else if (is("asserts")) { /* like the Antithesis SDK for C++, which never flushes */
        fputs(
            "{\"antithesis_assert\":{\"assert_type\":\"always\",\"display_type\":\"Always\","
            "\"id\":\"a\",\"message\":\"a\",\"hit\":true,\"must_hit\":true,\"condition\":false}}\n",
            fopen(getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), "w"));
    }
}

/* ---- the server ---- */

static void start(const char *folder)
{
    const struct sigaction handler = {.sa_handler = log_and_exit,
                                      .sa_flags = SA_RESETHAND | SA_NODEFER}; /* as in mysqld */
    const int counter = chdir(folder) == 0 ? open("starts", O_WRONLY | O_CREAT, 0600) : -1;

    starts = lseek(counter, 0, SEEK_END) + 1;
    values = open("values", O_RDWR | O_CREAT, 0600);
    if (write(counter, "+", 1) != 1 || values < 0) {
        exit(1);
    }
    sync();
    puts("starting");
    if (is("handler")) {
        sigaction(SIGSEGV, &handler, NULL);
        sigaction(SIGABRT, &handler, NULL);
    }
    if (is("probes-memory") && sigsetjmp(probe, 1) == 0) {
        signal(SIGSEGV, leave_probe);
        touch_null();
    }
    if (is("probes-processor")) {
        puts("probing the processor");
        run_child(try_instruction);
        sleep(2);
    }
    if (is("needs-peer") && id == 1) {
        usleep(300000);
    } else if (is("needs-peer") && !ask(1, &(struct operation){.kind = 'p'})) {
        fputs("error: cannot reach the primary\n", stderr);
        exit(1);
    }
    if (id == 2 && starts > 1 && (is("loops") || (is("stumbles") && starts < 4))) {
        signal(SIGALRM, log_and_exit);
        alarm(1);
    }
    if (is("slow") && starts > 1) {
        sleep(70);
    }
    /* With `swaps`, n3 is a silent standby until the restart, and n2 after it. */
    if ((id == 3 && (is("stuck") || (is("swaps") && starts == 1))) ||
        (id == 2 && starts > 1 && (is("deaf") || is("swaps")))) {
        hang();
    }
}

static bool reaches_all(void)
{
    return ask(2, &(struct operation){.kind = 'p'}) && ask(3, &(struct operation){.kind = 'p'});
}

static bool apply(struct operation *operation)
{
    const bool read = operation->kind == 'r';
    const off_t at = operation->key * (off_t)sizeof(long);

    if ((is("needs-all") || (is("reads-need-all") && read)) && !reaches_all()) {
        return false;
    }
    if (pread(values, &operation->old, sizeof(long), at) < 0) {
        fail_disk();
    }
    if (operation->kind == 'c' &&
        (operation->old != operation->from || (is("wrong-cas") && operation->old != 0))) {
        operation->outcome = MISMATCH;
    } else if ((!read && pwrite(values, &operation->to, sizeof(long), at) < 0) ||
               fsync(values) != 0) {
        fail_disk();
    }
    return true;
}

/* False if there is no reply. */
static bool handle(struct operation *operation)
{
    if (operation->kind == 'p') {
        return true;
    }
    if (id == 1) {
        return apply(operation);
    }
    if (is("rejects") && id == 3) { /* it still talks to its peers */
        ask(1, &(struct operation){.kind = 'p'});
        return false;
    }
    if (is("mute") && id == 2 && starts > 1) {
        return false;
    }
    if (is("redirects") || (is("refuses") && starts > 1)) {
        operation->outcome = REFUSED;
        return true;
    }
    return !(is("no-writes") && starts > 1 && operation->kind != 'r') && ask(1, operation);
}

static void serve(void)
{
    struct pollfd ports[3] = {{open_port(usual_port()), POLLIN}, {-1}, {-1}};

    if (is("setup-port") && starts == 1) {
        ports[1] = (struct pollfd){open_port(7001), POLLIN};
    } else if (is("random-port")) {
        ports[1] = (struct pollfd){open_port(41000 + (int)starts), POLLIN};
        ports[2] = (struct pollfd){starts == 1 ? open_port(0) : -1, POLLIN};
    }
    if (id == 2 && starts > 1 && is("never-accepts")) {
        hang();
    } else if (id == 2 && starts == 2) {
        end_early();
    }
    while (poll(ports, 3, is("idles") && id > 1 ? 300 : -1) > 0) {
        const int link = limit(accept(ports[0].fd, NULL, NULL), 400000);
        struct operation operation;

        if (receive(link, &operation) && handle(&operation)) {
            send(link, &operation, sizeof(operation), 0);
        }
        close(link);
    }
}

/* ---- the client program ---- */

static long number_after(const char *line, const char *name)
{
    const char *at = strstr(line, name);

    return at == NULL ? 0 : atol(at + strcspn(at, "0123456789"));
}

static void translate(const char *line)
{
    const char *type = strstr(line, "\"read\"")  ? "read"
                       : strstr(line, "\"cas\"") ? "cas"
                                                 : "write";
    struct operation operation = {.kind = type[0],
                                  .key = number_after(line, "\"key\""),
                                  .from = number_after(line, "\"from\""),
                                  .to =
                                      number_after(line, type[0] == 'c' ? "\"to\"" : "\"value\"")};

    if (!ask(is("routes") ? 1 : (int)number_after(line, "\"dest\""), &operation)) {
        operation.outcome = UNKNOWN;
    }
    printf("{\"body\":{\"in_reply_to\":%ld,", number_after(line, "\"msg_id\""));
    if (operation.outcome == DONE) {
        printf("\"type\":\"%s_ok\",\"value\":%ld}}\n", type, operation.old);
    } else {
        printf("\"type\":\"error\",\"code\":%ld%s}}\n", operation.outcome,
               operation.outcome == REFUSED ? ",\"leader\":\"n1\"" : "");
    }
}

int main(int argc, char **argv)
{
    char line[512];

    setlinebuf(stdout);
    signal(SIGPIPE, SIG_IGN);
    if (argc == 3) {
        id = atoi(argv[1]);
        start(argv[2]);
        serve();
        return 0;
    }
    while (fgets(line, sizeof(line), stdin) != NULL) {
        translate(line);
    }
    return 0;
}
