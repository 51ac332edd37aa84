/* search.c - tries every fault before every step, depth first, and repeats a single run. */
#include "tests/failover/search.h"

#include "base/hash.h"
#include "base/map.h"
#include "command/command.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CLOCK_EVERY 4096u /* states between two looks at the CPU time */
#define PROGRESS_S  30.0

static struct {
    const char *program;
    char links[WORD_MAX *
               4]; /* the options that have set dial_paths, for the command that repeats a run */
    const struct start *start;
    struct fault path[FAULTS_MAX]; /* the faults of the present run */
    uint32_t path_len;
    bool replays;
    struct map seen; /* summaries, each with the number of the run that had it first */
    uint64_t states, runs;
    double end_s, progress_s; /* in CPU time; end_s 0: no limit */
    bool out_of_time;
} search;

static double cpu_seconds(void)
{
    return (double)clock() / CLOCKS_PER_SEC;
}

/* ---- one run ---- */

/* Inject the fault that `word` names, if it is possible at this step. */
static bool inject_named(const char *word)
{
    struct fault faults[CHOICES_MAX];
    char buffer[WORD_MAX];

    for (uint32_t i = faults_list(faults); i-- > 0;) {
        if (strcmp(fault_word(faults[i], buffer), word) == 0) {
            search.path[search.path_len++] = faults[i];
            fault_inject(faults[i]);
            model_settle();
            return true;
        }
    }
    return false;
}

/* Print each step of the run with these faults. Returns only if that run does not fail. */
static int replay(const char *const *words, uint32_t count)
{
    search.replays = true;
    search.path_len = 0;
    start_begin(search.start);
    printf(" step      time\n");
    model_prints = true;
    while ((search.path_len < count && inject_named(words[search.path_len])) || start_continue()) {
    }
    if (search.path_len < count) {
        cli_error(words[search.path_len], "this fault is not possible in this run; the numbers of "
                                          "the steps change with the server's code");
        return CLI_USAGE;
    }
    printf("%s: this run holds\n", search.start->name);
    return CLI_OK;
}

void search_fail(const char *format, ...)
{
    char rooms[FAULTS_MAX][WORD_MAX];
    const char *words[FAULTS_MAX] = {0};
    va_list arguments;

    for (uint32_t i = 0; i < search.path_len; i++) {
        words[i] = fault_word(search.path[i], rooms[i]);
    }
    if (!search.replays) {
        replay(words, search.path_len);
        cli_error(search.start->name, "a run has failed in the search, but not when repeated");
        exit(CLI_NOT_DETERMINISTIC);
    }
    printf("FAILED after %.1f CPU seconds: ", cpu_seconds());
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    printf("\nrepeat: %s --replay%s %s", search.program, search.links, search.start->name);
    for (uint32_t i = 0; i < search.path_len; i++) {
        printf(" %s", words[i]);
    }
    putchar('\n');
    exit(CLI_VIOLATED);
}

static void on_assertion(void *context, const char *condition, const char *file, int line)
{
    (void)context;
    search_fail("assertion in %s:%d: %s", file, line, condition);
}

/* ---- all runs ---- */

static void count_state(void)
{
    if (++search.states % CLOCK_EVERY != 0) {
        return;
    }
    search.out_of_time = search.end_s != 0 && cpu_seconds() >= search.end_s;
    if (cpu_seconds() >= search.progress_s) {
        search.progress_s += PROGRESS_S;
        fprintf(stderr, "%s: %" PRIu64 " states so far; the first fault is at step %u\n",
                search.start->name, search.states, search.path[0].step);
    }
}

/* The runs with a single fault are few, so each of them runs to its end. */
static uint64_t key_of_state(uint32_t faults_left)
{
    if (search.path_len + faults_left == 1) {
        return search.runs << 32 | search.states;
    }
    return hash_u64(summary_of_world(), faults_left);
}

static void explore(uint32_t faults_left);

static void try_each_fault(uint32_t faults_left)
{
    struct fault faults[CHOICES_MAX];
    uint32_t count = faults_list(faults);
    struct world before;

    model_save();
    before = world;
    for (uint32_t i = 0; i < count && !search.out_of_time; i++) {
        search.path[search.path_len++] = faults[i];
        fault_inject(faults[i]);
        explore(faults_left - 1);
        search.path_len--;
        world = before;
    }
}

/* Continue the present run until it ends, or reaches a state of another run. A state of its own
 * does not end it, because that could hide an endless loop. */
static void explore(uint32_t faults_left)
{
    void *run = (void *)(uintptr_t)++search.runs;
    const uint64_t unsettled = ~key_of_state(faults_left);

    if (map_find(&search.seen, unsettled) != NULL) { /* this saves the costly start of a server */
        return;
    }
    ENSURE(map_put(&search.seen, unsettled, run) == ERR_OK);
    model_settle();
    do {
        uint64_t key = key_of_state(faults_left);
        void *first = map_find(&search.seen, key);

        if (first != NULL && first != run) {
            return;
        }
        if (first == NULL) {
            ENSURE(map_put(&search.seen, key, run) == ERR_OK);
            count_state();
            if (faults_left > 0) {
                try_each_fault(faults_left);
            }
        }
    } while (!search.out_of_time && start_continue());
}

/* Fewer faults come first, so a failure has no more than it needs. */
static void search_start(const struct start *start, uint64_t faults_max, uint64_t seconds)
{
    const double began_s = cpu_seconds();
    struct mem_heap heap;

    search.start = start;
    search.states = search.runs = 0;
    search.out_of_time = false;
    search.end_s = seconds == 0 ? 0 : began_s + (double)seconds;
    search.progress_s = began_s + PROGRESS_S;
    mem_heap_init(&heap, UINT64_MAX);
    map_init(&search.seen, &heap.mem, 0);
    for (uint32_t faults = 1; faults <= faults_max && !search.out_of_time; faults++) {
        start_begin(start);
        explore(faults);
        printf("%s: no failure with %u fault%s (%s): %" PRIu64 " runs, %" PRIu64
               " states, %.1f CPU seconds\n",
               start->name, faults, cli_plural(faults),
               search.out_of_time ? "INCOMPLETE" : "complete", search.runs, search.states,
               cpu_seconds() - began_s);
        fflush(stdout);
    }
    map_drop(&search.seen);
}

/* ---- the command line ---- */

enum option {
    OPTION_FAULTS,
    OPTION_SECONDS,
    OPTION_PROXY,
    OPTION_HANDSHAKE,
    OPTION_REPLAY
};

static const struct cli_option options[] = {
    [OPTION_FAULTS] = {"faults", 0, "N", "the most faults in one run (default: 2)"},
    [OPTION_SECONDS] = {"seconds", 0, "N", "the CPU time for each start (default: no limit)"},
    [OPTION_PROXY] = {"proxy", 0, "LINKS", "these links lead through a proxy (repeatable)"},
    [OPTION_HANDSHAKE] = {"handshake", 0, "LINKS", "their connections need two more round trips"},
    [OPTION_REPLAY] = {"replay", 0, NULL, "print the one run from START with these FAULTs"},
};

static const struct cli_command command = {
    .name = "",
    .usage = "sim [OPTION...] [START] | --replay [OPTION...] START [FAULT...]",
    .summary = "Tries every fault before every step of a failover. START is election, death,\n"
               "restart, hand-over or reconfig (default: all). LINKS is `all`, a server such\n"
               "as s2 for both directions of its links, or s1:s2 for the dials of s1 to s2.\n"
               "Exit code 1 means a failure.",
    CLI_OPTIONS(options),
};

static const struct start *find_start(const char *name)
{
    for (const struct start *start = starts; start->name != NULL; start++) {
        if (strcmp(start->name, name) == 0) {
            return start;
        }
    }
    cli_error(name, "no such start; --help lists them");
    return NULL;
}

static bool links_cover(const char *links, uint32_t from, uint32_t to)
{
    char one[WORD_MAX];
    char other[WORD_MAX];
    char direction[WORD_MAX];

    snprintf(one, sizeof one, "s%u", from + 1);
    snprintf(other, sizeof other, "s%u", to + 1);
    snprintf(direction, sizeof direction, "s%u:s%u", from + 1, to + 1);
    return from != to && (strcmp(links, "all") == 0 || strcmp(links, one) == 0 ||
                          strcmp(links, other) == 0 || strcmp(links, direction) == 0);
}

static bool set_paths(enum option option, const char *links)
{
    const size_t len = strlen(search.links);
    bool found = false;

    for (uint32_t from = 0; from < HOSTS_MAX; from++) {
        for (uint32_t to = 0; to < HOSTS_MAX; to++) {
            struct dial_path *path = &dial_paths[from][to];

            if (links_cover(links, from, to)) {
                *(option == OPTION_PROXY ? &path->proxy : &path->handshake) = true;
                found = true;
            }
        }
    }
    if (!found) {
        cli_error(links, "expected `all`, a server such as s2, or a direction such as s1:s2");
    }
    snprintf(search.links + len, sizeof search.links - len, " --%s %s", options[option].name,
             links);
    return found;
}

int main(int argc, char **argv)
{
    struct cli_parse parse = {.command = &command, .argc = argc - 1, .argv = argv + 1};
    const struct start *only = NULL;
    const char *words[FAULTS_MAX];
    uint32_t count = 0;
    uint64_t faults = 2;
    uint64_t seconds = 0;
    const char *value;
    bool good = true;
    int option;

    cli_program.name = "failover_search";
    cli_program.sim = "failover_search "; /* replaces "sim " in the usage */
    cli_program.own = true;
    search.program = argv[0];
    while (good && (option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == OPTION_FAULTS) {
            good = cli_number("faults", value, 1, FAULTS_MAX, &faults);
        } else if (option == OPTION_SECONDS) {
            good = cli_number("seconds", value, 1, INT32_MAX, &seconds);
        } else if (option == OPTION_PROXY || option == OPTION_HANDSHAKE) {
            good = set_paths((enum option)option, value);
        } else if (option == OPTION_REPLAY) {
            search.replays = true;
        } else if (only == NULL) {
            only = find_start(value);
            good = only != NULL;
        } else if (search.replays && count < FAULTS_MAX) {
            words[count++] = value;
        } else {
            cli_error(value, "unexpected argument");
            good = false;
        }
    }
    if (good && search.replays && only == NULL) {
        cli_error("--replay", "expected a start");
        good = false;
    }
    if (!good) {
        return CLI_USAGE;
    }
    ensure_set_hook(on_assertion, NULL);
    if (search.replays) {
        search.start = only;
        return replay(words, count);
    }
    for (const struct start *start = starts; start->name != NULL; start++) {
        if (only == NULL || start == only) {
            search_start(start, faults, seconds);
        }
    }
    return CLI_OK;
}
