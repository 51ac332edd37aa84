/* zk_fuzz_put.c - prints the lines of a world, and resolves their placeholders. */
#include "base/ensure.h"
#include "sim/generate/random/line_pattern.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define NUMBERS_MAX 16u

void fuzz_put(struct fuzz *fuzz, const char *words)
{
    draws_put(fuzz->out, words);
}

/* ---- placeholders ---- */

static void put_server(void *context)
{
    struct fuzz *fuzz = context;

    switch (fuzz_below(fuzz, 8)) {
    case 0:
    case 1:
        fuzz_put(fuzz, "leader");
        return;
    case 2:
        fuzz_put(fuzz, "follower 1");
        return;
    default:
        fuzz_print(fuzz, "s#", fuzz_between(fuzz, 1, fuzz_servers(fuzz)));
    }
}

/* Print two different processes, the second one a server. */
static void put_link(void *context)
{
    struct fuzz *fuzz = context;
    uint64_t count = fuzz_servers(fuzz);
    uint64_t first = fuzz_below(fuzz, count);
    uint64_t second = count == 1 ? first : (first + 1 + fuzz_below(fuzz, count - 1)) % count;

    if (count == 1 || fuzz_one_in(fuzz, 5)) {
        fuzz_print(fuzz, "c#", fuzz_between(fuzz, 1, fuzz->clients));
    } else {
        fuzz_print(fuzz, "s#", second + 1);
    }
    fuzz_put(fuzz, fuzz_one_in(fuzz, 2) ? " -> " : " <-> ");
    fuzz_print(fuzz, "s#", first + 1);
}

static void put_side(struct fuzz *fuzz, uint64_t side, uint64_t first)
{
    uint64_t count = fuzz_servers(fuzz);
    const char *before = "{";

    for (uint64_t i = 0; i < count + fuzz->clients; i++) {
        if ((side >> i & 1) != 0) {
            fuzz_put(fuzz, before);
            fuzz_print(fuzz, i < count ? "s#" : "c#", i < count ? i + 1 : i - count + 1);
            before = ", ";
        }
    }
    if (before[0] == '{') { /* this side is empty */
        fuzz_print(fuzz, "{s#", first);
    }
    fuzz_put(fuzz, "}");
}

/* Print the two sides of a partition. With `bridge`, some processes are on neither side and can
 * reach both. */
static void put_groups(struct fuzz *fuzz, bool bridge)
{
    uint64_t all = (1ull << (fuzz_servers(fuzz) + fuzz->clients)) - 1;
    uint64_t left = fuzz_below(fuzz, all + 1);
    uint64_t none = fuzz_below(fuzz, all + 1);

    none = bridge ? none & fuzz_below(fuzz, all + 1) : 0; /* few */
    put_side(fuzz, left & ~none, 1);
    fuzz_put(fuzz, bridge ? " <-> " : " | ");
    put_side(fuzz, ~left & all & ~none, fuzz_servers(fuzz));
}

/* Print how a server crashes: only its process, or with loss of unsynced data. */
static void put_power(void *context)
{
    static const char *const how[] = {"", "", " power", " power", " disk=tear", " disk=keep"};
    struct fuzz *fuzz = context;
    const char *words = how[fuzz_below(fuzz, 6)];

    if (!fuzz_has(fuzz, BIT(POWER))) {
        return;
    }
    fuzz_put(fuzz,
             strcmp(words, " disk=tear") == 0 && !fuzz_has(fuzz, BIT(TEAR)) ? " power" : words);
}

uint64_t fuzz_draw_node(struct fuzz *fuzz)
{
    uint64_t node = fuzz_below(fuzz, FUZZ_NODES);

    return fuzz_one_in(fuzz, 2) ? 0 : node;
}

static void put_sides(void *context)
{
    put_groups(context, false);
}

static void put_bridged(void *context)
{
    put_groups(context, true);
}

static void put_client(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, "#", fuzz->client);
}

static void put_any_client(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, "#", fuzz_between(fuzz, 1, fuzz->clients));
}

static void put_node(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, "#", fuzz_draw_node(fuzz));
}

static void put_focus(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, fuzz->scene.focus == 0 ? FUZZ_LEADER : "s#", fuzz->scene.focus);
}

static void put_target(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, fuzz->scene.target);
}

static void put_expect(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_put(fuzz, fuzz->exact ? "expect" : "await");
}

static void put_faulty(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, "s#", fuzz->scene.faulty);
}

static void put_from(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, "#ms", fuzz->scene.from_ms);
}

static void put_until(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, "#ms", fuzz->scene.until_ms);
}

static void put_calm(void *context)
{
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, "#ms", fuzz->faults_ms);
}

static void put_servers_except(struct fuzz *fuzz, uint64_t one, uint64_t other)
{
    const char *member = "{s#";

    for (uint64_t i = 1; i <= fuzz_servers(fuzz); i++) {
        if (i != one && i != other) {
            fuzz_print(fuzz, member, i);
            member = ", s#";
        }
    }
    fuzz_put(fuzz, "}");
}

static void put_others(void *context)
{
    struct fuzz *fuzz = context;

    put_servers_except(fuzz, fuzz->scene.faulty, fuzz->scene.focus);
}

static void put_running(void *context)
{
    struct fuzz *fuzz = context;

    if (fuzz->scene.absent == 0) {
        fuzz_put(fuzz, "all");
    } else {
        put_servers_except(fuzz, fuzz->scene.absent, 0);
    }
}

/* ---- line patterns ---- */

void fuzz_print_to(struct fuzz *fuzz, struct bytes *out, const char *words, va_list numbers)
{
    static const struct line_placeholder placeholders[] = {
        {"server", put_server},         {"link", put_link},     {"sides", put_sides},
        {"bridged", put_bridged},       {"power", put_power},   {"client", put_client},
        {"any-client", put_any_client}, {"node", put_node},     {"focus", put_focus},
        {"faulty", put_faulty},         {"others", put_others}, {"from", put_from},
        {"until", put_until},           {"calm", put_calm},     {"target", put_target},
        {"running", put_running},       {"expect", put_expect}, {0}};
    struct bytes *section = fuzz->out;
    uint64_t values[NUMBERS_MAX];
    uint32_t count = 0;

    for (const char *at = strchr(words, '#'); at != NULL; at = strchr(at + 1, '#')) {
        ENSURE(count < NUMBERS_MAX);
        values[count++] = va_arg(numbers, uint64_t);
    }
    fuzz->out = out;
    line_pattern_put(&(struct line_pattern){&fuzz->draws, out, placeholders, fuzz}, words, values);
    fuzz->out = section;
}

void fuzz_print(struct fuzz *fuzz, const char *words, ...)
{
    va_list numbers;

    va_start(numbers, words);
    fuzz_print_to(fuzz, fuzz->out, words, numbers);
    va_end(numbers);
}

void fuzz_add(struct fuzz *fuzz, enum world_section section, const char *words, ...)
{
    va_list numbers;

    va_start(numbers, words);
    fuzz_print_to(fuzz, &fuzz->world->sections[section], words, numbers);
    va_end(numbers);
}

void fuzz_add_options(struct fuzz *fuzz, const char *words, ...)
{
    va_list numbers;

    va_start(numbers, words);
    fuzz_print_to(fuzz, &fuzz->world->options, words, numbers);
    va_end(numbers);
}

void fuzz_enter(struct fuzz *fuzz, enum world_section section)
{
    fuzz->out = &fuzz->world->sections[section];
}

struct bytes *fuzz_begin_kind(struct fuzz *fuzz, uint32_t kind)
{
    struct bytes *section = fuzz->out;

    fuzz->out = fuzz_has(fuzz, kind_set_of(kind)) ? section : &fuzz->world->omitted;
    return section;
}

void fuzz_put_ordinal(struct fuzz *fuzz, uint64_t nth)
{
    static const char *const ends[] = {"th", "st", "nd", "rd"};
    const uint64_t last = nth % 10;

    if (nth > 1) {
        fuzz_print(fuzz, ", #", nth);
        fuzz_put(fuzz, last < 4 && nth % 100 / 10 != 1 ? ends[last] : "th");
    }
}
