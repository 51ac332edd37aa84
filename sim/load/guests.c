#define _GNU_SOURCE /* dlinfo */
#include "sim/load/guests.h"

#include "base/minmax.h"
#include "command/command.h"
#include "sim/byzantine.h"
#include "sim/layers/layers.h"
#include "sim/load/file_hash.h"
#include "sim/load/host.h"
#include "sim/main.h"
#include "sim/pipe/pipe.h"
#include "sim/scenario/guest_tables.h"
#include "sim/service/service_guest.h"
#include "sim/world/isolate.h"

#include <dlfcn.h>
#include <limits.h>
#include <link.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* guests.c - the list of known protocols: those loaded by --guest first, then the built-in ones. */

#define GUESTS_MAX    64u
#define OPTIONS_BYTES 1000u

static struct {
    const struct guest *all[GUESTS_MAX + 1];
    uint32_t count;
    char options[OPTIONS_BYTES]; /* " --guest ./lease.so" */
    const struct guest *in_pipe;
    uint32_t given_count, option_count;
    bool replaced; /* see guests_have_replaced_one */
    uint64_t hash;
    char failure[GUESTS_WHY_BYTES];
} known;

void guests_set(const struct guest *const *guests)
{
    for (known.count = 0; guests[known.count] != NULL && known.count < GUESTS_MAX; known.count++) {
        known.all[known.count] = guests[known.count];
    }
}

const struct guest *const *cli_guests(uint32_t *count)
{
    *count = known.count;
    return known.all;
}

enum err cli_parse_scenario(const char *file, struct span text, struct scenario **scenario)
{
    return scenario_parse_in(&(struct scn_setting){known.all, known.count, cli_traits()}, file,
                             text, scenario);
}

const char *guests_options(void)
{
    return known.options;
}

uint32_t guests_given_count(void)
{
    return known.given_count;
}

bool guests_have_replaced_one(void)
{
    return known.replaced;
}

uint32_t guests_option_count(void)
{
    return known.option_count;
}

uint64_t guests_hash(void)
{
    return known.hash;
}

bool guests_in_pipe(const struct guest *guest)
{
    return guest == known.in_pipe;
}

bool guests_can_be_copied(const struct guest *guest)
{
    return !guests_in_pipe(guest) && !cli_traits().runs_are_costly;
}

bool guests_have_program(void)
{
    return known.in_pipe != NULL;
}

void guests_close(char why[GUESTS_WHY_BYTES])
{
    char buffer[GUESTS_WHY_BYTES];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    if (!pipe_guest_end(&text)) {
        memcpy(why, buffer, sizeof(buffer));
    }
}

void guests_note_failure(const char *why)
{
    if (why[0] != 0) {
        snprintf(known.failure, sizeof(known.failure), "%s", why);
    }
}

bool guests_end(bool strict)
{
    guests_close(known.failure);
    if (known.failure[0] != 0) {
        fflush(stdout);
        fprintf(cli_message(), "--guest: %s%s; fix what it has reported on standard error\n",
                strict ? "" : "warning: ", known.failure);
    }
    return known.failure[0] != 0;
}

void guests_put_first(const struct guest *guest)
{
    const struct guest *old[GUESTS_MAX];
    uint32_t count = known.count;
    uint32_t given_before = known.given_count;

    memcpy(old, known.all, count * sizeof(old[0]));
    known.all[0] = guest;
    known.count = 1;
    known.given_count = 1;
    for (uint32_t i = 0; i < count && known.count < GUESTS_MAX; i++) {
        if (strcmp(old[i]->name, guest->name) != 0) {
            known.all[known.count++] = old[i];
            known.given_count += i < given_before ? 1 : 0;
        }
    }
    known.all[known.count] = NULL;
}

/* ---- compiled guests ---- */

static bool refuse(const char *path, const char *why)
{
    cli_error(path, why);
    return false;
}

/* Check the guest, and replace it with the one that has all its layers. */
static bool make_usable(const char *origin, const struct guest **guest)
{
    const struct guest *complete;
    char buffer[300];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_str(&why, "invalid protocol description: ");
    complete = guest_tables_check(*guest, &why) ? service_guest(*guest, &why) : NULL;
    if (complete == NULL) {
        return refuse(origin, buffer);
    }
    *guest = layers_select(complete, NULL);
    return *guest != NULL || refuse(origin, "out of memory");
}

static_assert(offsetof(struct guest_byzantine, knows_twins) + sizeof(void *) >
                  sizeof(struct guest_byzantine),
              "compiled guests do not report the size of this struct; extend struct guest");

/* Older code may have a shorter struct guest; the missing fields are zeroed. */
static const struct guest *copy_of(const struct guest *guest, size_t size)
{
    struct guest *copy = calloc(1, sizeof(*copy));

    if (copy != NULL) {
        memcpy(copy, guest, MIN(size, sizeof(*copy)));
    }
    return copy;
}

bool guests_set_sized(const struct guest *const *guests, size_t guest_size)
{
    guests_set(guests);
    for (uint32_t i = 0; guest_size < sizeof(struct guest) && i < known.count; i++) {
        known.all[i] = copy_of(guests[i], guest_size);
        if (known.all[i] == NULL) {
            return refuse(cli_program.name, "out of memory");
        }
    }
    return true;
}

static bool add_library(const char *path)
{
    char buffer[PATH_MAX];
    void *library;
    const struct sim_guests *module;
    const struct link_map *map = NULL;
    char why[200];
    struct text text;

    /* Without a slash, dlopen would search the system's library path. */
    snprintf(buffer, sizeof(buffer), "%s%s", strchr(path, '/') == NULL ? "./" : "", path);
    library = dlopen(buffer, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) {
        return refuse(path, dlerror());
    }
    module = dlsym(library, "terrarium_guests");
    if (module == NULL) {
        return refuse(path, "the library exports no protocol; add SIM_GUESTS(&NAME_guest); from "
                            "sim/main.h to one of its source files");
    }
    if (module->size < sizeof(*module) || module->version > SIM_VERSION) {
        snprintf(why, sizeof(why),
                 "the library was built for simulator version %u, but this program has version %u; "
                 "upgrade Terrarium",
                 module->version, SIM_VERSION);
        return refuse(path, why);
    }
    text_init(&text, why, sizeof(why));
    if (dlinfo(library, RTLD_DI_LINKMAP, &map) != 0 || map == NULL ||
        !isolate_object(map->l_name, &text)) {
        return refuse(path, why);
    }
    for (uint32_t i = 0; module->guests[i] != NULL; i++) {
        const struct guest *guest = copy_of(module->guests[i], module->guest_size);

        if (guest == NULL) {
            return refuse(path, "out of memory");
        }
        if (!make_usable(path, &guest)) {
            return false;
        }
        guests_put_first(guest);
    }
    return module->guests[0] != NULL || refuse(path, "the library's SIM_GUESTS lists no protocol");
}

/* ---- --guest ---- */

static bool is_library(const char *what)
{
    size_t len = strlen(what);

    return len > 3 && strcmp(what + len - 3, ".so") == 0 && strchr(what, ' ') == NULL;
}

static bool add_one(const char *what)
{
    const struct guest *guest;
    char why[400] = "";

    for (uint32_t i = 0; i < known.count; i++) {
        if (strcmp(known.all[i]->name, what) == 0) {
            guests_put_first(known.all[i]);
            return true;
        }
    }
    if (is_library(what)) {
        return add_library(what);
    }
    guest = pipe_guest(what, why, sizeof(why));
    if (guest == NULL) {
        return refuse(what, why);
    }
    if (!make_usable(what, &guest)) {
        return false;
    }
    known.in_pipe = guest;
    guests_put_first(guest);
    return true;
}

static bool is_given(const char *name)
{
    for (uint32_t i = 0; i < known.given_count; i++) {
        if (strcmp(known.all[i]->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool guests_add(const char *what)
{
    size_t len = strlen(known.options);
    struct text options;

    known.replaced = known.replaced || (known.option_count > 0 && !is_given(what));
    if (!add_one(what)) {
        return false;
    }
    known.option_count++;
    known.hash = command_hash(what, known.hash);
    text_init(&options, known.options + len, sizeof(known.options) - len);
    text_str(&options, " --guest ");
    cli_shell_word(&options, what);
    return true;
}

/* ---- --pipe ---- */

static bool set_framing(const char *framing)
{
    static const char *const framings[] = {"json", "binary", NULL};
    size_t len = strlen(known.options);

    if (strcmp(framing, "json") != 0 && strcmp(framing, "binary") != 0) {
        (void)cli_unknown("--pipe", framing, framings);
        return false;
    }
    if (known.in_pipe == NULL) {
        cli_error("--pipe", "note: this option has no effect, because no --guest is a program");
        return true;
    }
    snprintf(known.options + len, sizeof(known.options) - len, " --pipe %s", framing);
    return pipe_guest_set_framing(strcmp(framing, "binary") == 0) ||
           refuse("--pipe", "the guest program does not offer the binary framing in its first "
                            "line; update its library, or use --pipe json");
}

/* ---- the command line ---- */

/* True if argv[*at] is this option. `at` then moves to its value; NULL if that is missing. */
static bool take_option(int argc, char **argv, int *at, const char *option, const char **value)
{
    const char *word = argv[*at];
    size_t len = strlen(option);

    if (strncmp(word, option, len) != 0 || (word[len] != 0 && word[len] != '=')) {
        return false;
    }
    *value = word[len] == '=' ? word + len + 1 : *at + 1 < argc ? argv[++*at] : NULL;
    return true;
}

bool guests_take(int argc, char **argv)
{
    const char *framing = NULL;

    for (uint32_t i = 0; i < known.count; i++) {
        if (!make_usable(cli_program.name, &known.all[i])) {
            return false;
        }
    }
    for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++) {
        const char *value = NULL;

        if (take_option(argc, argv, &i, "--pipe", &value)) {
            if (value == NULL) {
                return refuse("--pipe", "expected json or binary");
            }
            if (framing != NULL) {
                cli_error("--pipe",
                          "note: this option is given twice, and only its last value is used");
            }
            framing = value;
        } else if (take_option(argc, argv, &i, "--guest", &value)) {
            if (value == NULL) {
                return refuse("--guest", "expected a shared library, a program or the name of a "
                                         "built-in protocol (see --help)");
            }
            if (!guests_add(value)) {
                return false;
            }
        }
    }
    return framing == NULL || set_framing(framing);
}

/* The clock of the whole process is updated only now and then while a CPU timer is running. */
uint64_t cli_cpu_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000 + pipe_guest_cpu_us() +
           (cli_host.programs == NULL ? 0 : cli_host.programs->cpu_us());
}
