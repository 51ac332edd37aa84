/* unmodified_user.c - starts the simulator again in a user namespace if it may not mount.
 *
 * The hosts of a world share its store, so one namespace for each of them would not do. And the
 * start scripts of images change their user, which needs a range of ids. */
#include "cli/sim/programs/unmodified.h"

#include "command/command.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#ifdef __x86_64__
#include "sim/programs/tracer/tracer.h"
#endif

#define MARK      "TERRARIUM_UNSHARED" /* prevents a second attempt */
#define WORDS_MAX 1000u

static bool can_mount(void)
{
#ifdef __x86_64__
    const int store = tracer_make_store();

    return store >= 0 && close(store) == 0;
#else
    return true;
#endif
}

static bool succeeds(char *const *words)
{
    const pid_t child = fork();
    int status = 1;

    if (child == 0) {
        // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): -1 keeps the old output
        (void)dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
        execvp(words[0], words);
        _exit(127);
    }
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return status == 0;
}

/* `words` has `count` words so far. Returns only on failure. */
static void start_again(char **words, uint32_t count)
{
    const uint32_t first = count;
    FILE *line = fopen("/proc/self/cmdline", "re");
    char program[PATH_MAX];
    size_t capacity = 0;

    for (words[count] = NULL;
         line != NULL && count + 1 < WORDS_MAX && getdelim(&words[count], &capacity, 0, line) > 0;
         capacity = 0) {
        words[++count] = NULL;
    }
    // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the last loop frees the other words
    free(words[count]);
    words[count] = NULL;
    if (count > first && count + 1 < WORDS_MAX && realpath("/proc/self/exe", program) != NULL &&
        setenv(MARK, "1", 1) == 0) {
        free(words[first]);
        words[first] = program;
        execvp(words[0], words);
        words[first] = NULL;
    }
    while (count > first) {
        free(words[--count]);
    }
    if (line != NULL) {
        fclose(line);
    }
}

bool unmodified_is_unshared(void)
{
    return getenv(MARK) != NULL;
}

bool unmodified_gain_mounts(const char *place)
{
    static char own[][16] = {"unshare", "--map-root-user", "--mount", "--map-auto", "true"};
    char *words[WORDS_MAX] = {own[0], own[1], own[2], own[3], own[4]};

    if (can_mount()) {
        return true;
    }
    if (getenv(MARK) == NULL && succeeds(words)) {
        start_again(words, 4);
    }
    words[3] = own[4];
    words[4] = NULL;
    if (getenv(MARK) == NULL && succeeds(words)) {
        fprintf(cli_message(),
                "%s: note: `unshare --map-auto` fails, so the programs cannot change their user or "
                "the owners of files; install uidmap, and add yourself to /etc/subuid and "
                "/etc/subgid\n",
                place);
        start_again(words, 3);
    }
    cli_error(place, "a root needs a mount namespace, but `unshare --map-root-user --mount true` "
                     "fails; install util-linux, and allow user namespaces "
                     "(docs/your-system/containers.md)");
    return false;
}
