#include "sim/generate/random/pairs.h"

#include "base/bits.h"
#include "base/ensure.h"
#include "sim/generate/random/random_world.h"
#include "sim/scenario/verbs.h"

static const struct {
    const char *name;
    uint32_t kind;
    uint32_t traits; /* the event must have all of these */
    bool needs_peers;
} faults[PAIR_FAULTS] = {
    [PAIR_KILL] = {"kill", KIND_CRASH, EVENT_CHANGES, false},
    [PAIR_POWER] = {"power", KIND_POWER, EVENT_CHANGES, false},
    [PAIR_CUT] = {"cut", KIND_CUT, EVENT_CHANGES, true},
    [PAIR_BREAK] = {"break", KIND_BREAK, EVENT_IS_MESSAGE, false},
    [PAIR_PAUSE] = {"pause", KIND_PAUSE, EVENT_CHANGES, true},
    [PAIR_STUCK] = {"stuck", KIND_DISK_STUCK, EVENT_IS_CALL | EVENT_CHANGES, false},
    [PAIR_EIO] = {"eio", KIND_DISK_ERROR, EVENT_IS_CALL, false},
    [PAIR_FULL] = {"full", KIND_DISK_FULL, EVENT_TAKES_SPACE, false},
    [PAIR_FAIL_FSYNC] = {"fail-fsync", KIND_SYNC_FAILS, EVENT_SYNCS, false},
    [PAIR_SHORT] = {"short", KIND_DISK_FULL, EVENT_SPANS_BLOCKS, false},
};

uint32_t pair_fault_kind(enum pair_fault fault)
{
    return faults[fault].kind;
}

const char *pair_fault_name(enum pair_fault fault)
{
    return faults[fault].name;
}

enum pair_fault pair_fault_of(const struct scn_action *action)
{
    uint32_t fault = 0;

    if (action->fault == NULL) {
        return PAIR_FAULTS;
    }
    if (action->fault->fault == SCN_CRASH) {
        return action->args[SCN_CRASH_DISK].given || action->args[SCN_CRASH_KIND].number == 1
                   ? PAIR_POWER
                   : PAIR_KILL;
    }
    if (action->fault->fault == SCN_FULL && action->args[1].given) {
        return PAIR_SHORT;
    }
    while (fault < PAIR_FAULTS && strcmp(faults[fault].name, action->fault->name) != 0) {
        fault++;
    }
    return action->fault->fault == SCN_ISOLATE ? PAIR_CUT : (enum pair_fault)fault;
}

/* The faults of these kinds, as bits. A power loss is also a crash. */
static uint32_t faults_of(kind_set kinds)
{
    uint32_t bits = 0;

    kinds &= kind_set_has(kinds, KIND_CRASH) ? KINDS_EVERY : ~BIT(POWER);
    for (uint32_t fault = 0; fault < PAIR_FAULTS; fault++) {
        bits |= kind_set_has(kinds, faults[fault].kind) ? 1u << fault : 0;
    }
    return bits;
}

void pairs_list(const struct world_options *ask, struct calibration *calibration)
{
    const uint32_t allowed = faults_of(random_aimed_kinds(ask));

    for (uint32_t i = 0; i < calibration->kind_count; i++) {
        struct event_kind *kind = &calibration->kinds[i];

        kind->faults = 0;
        for (uint32_t fault = 0; kind->of_service && fault < PAIR_FAULTS; fault++) {
            if ((allowed >> fault & 1) != 0 && (faults[fault].traits & ~kind->traits) == 0 &&
                (calibration->servers > 1 || !faults[fault].needs_peers)) {
                kind->faults |= 1u << fault;
            }
        }
    }
}

/* The allowed faults of a kind, if it belongs to that part of the list. */
static uint32_t faults_in(const struct event_kind *kind, uint32_t allowed, bool of_lines)
{
    return (kind->class == EVENT_LINE) == of_lines ? kind->faults & allowed : 0;
}

static uint64_t count_in(const struct calibration *calibration, uint32_t allowed, bool of_lines)
{
    uint64_t count = 0;

    for (uint32_t i = 0; calibration != NULL && i < calibration->kind_count; i++) {
        count += bits_count(faults_in(&calibration->kinds[i], allowed, of_lines));
    }
    return count;
}

uint64_t pairs_count(const struct calibration *calibration, kind_set kinds)
{
    const uint32_t allowed = faults_of(kinds);

    return count_in(calibration, allowed, false) + count_in(calibration, allowed, true);
}

static bool are_coprime(uint64_t one, uint64_t other)
{
    while (other != 0) {
        const uint64_t rest = one % other;

        one = other;
        other = rest;
    }
    return one == 1;
}

/* Steps of the golden ratio spread any few successive numbers evenly over the list, so they hit
 * different events before they return to one. */
static uint64_t spread(uint64_t number, uint64_t count)
{
    uint64_t stride = count * 618034 / 1000000;

    ENSURE(number < count);
    while (!are_coprime(count, stride)) {
        stride++;
    }
    return number * stride % count;
}

struct pair pairs_at(const struct calibration *calibration, kind_set kinds, uint64_t number)
{
    const uint32_t allowed = faults_of(kinds);
    const uint64_t count = pairs_count(calibration, kinds);
    const uint64_t first_line = count_in(calibration, allowed, false);
    const struct event_kind *kind = calibration->kinds;
    bool of_lines;
    uint64_t index;
    uint32_t left;

    ENSURE(count > 0);
    number %= count;
    of_lines = number >= first_line;
    index = of_lines ? spread(number - first_line, count - first_line) : spread(number, first_line);
    for (; index >= bits_count(faults_in(kind, allowed, of_lines)); kind++) {
        index -= bits_count(faults_in(kind, allowed, of_lines));
    }
    for (left = kind->faults & allowed; index > 0; index--) {
        left &= left - 1;
    }
    return (struct pair){kind, (enum pair_fault)__builtin_ctz(left)};
}
