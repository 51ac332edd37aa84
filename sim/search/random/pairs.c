#include "sim/search/random/pairs.h"

#include "base/bits.h"
#include "base/ensure.h"
#include "sim/scenario/verbs.h"
#include "sim/search/random/random_world.h"

#define AT_ANY     ((1u << EVENT_CLASSES) - 1)
#define AT_MESSAGE (1u << EVENT_MESSAGE)
#define AT_FILE    (1u << EVENT_FILE)

static const struct {
    const char *name;
    kind_set kinds;
    uint32_t classes;
    bool needs_peers;
} faults[PAIR_FAULTS] = {
    [PAIR_KILL] = {"kill", BIT(CRASH), AT_ANY, false},
    [PAIR_POWER] = {"power", BIT(CRASH) | BIT(POWER), AT_ANY, false},
    [PAIR_CUT] = {"cut", BIT(CUT), AT_ANY, true},
    [PAIR_BREAK] = {"break", BIT(BREAK), AT_MESSAGE, false},
    [PAIR_PAUSE] = {"pause", BIT(PAUSE), AT_ANY, true},
    [PAIR_STUCK] = {"stuck", BIT(DISK_STUCK), AT_FILE, false},
    [PAIR_EIO] = {"eio", BIT(DISK_ERROR), AT_FILE, false},
    [PAIR_FULL] = {"full", BIT(DISK_FULL), AT_FILE, false},
    [PAIR_FAIL_FSYNC] = {"fail-fsync", BIT(SYNC_FAILS), AT_FILE, false},
};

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
    while (fault < PAIR_FAULTS && strcmp(faults[fault].name, action->fault->name) != 0) {
        fault++;
    }
    return action->fault->fault == SCN_ISOLATE ? PAIR_CUT : (enum pair_fault)fault;
}

void pairs_list(const struct random_ask *ask, struct calibration *calibration)
{
    const kind_set allowed = random_aimed_kinds(ask);

    for (uint32_t i = 0; i < calibration->kind_count; i++) {
        struct event_kind *kind = &calibration->kinds[i];

        kind->faults = 0;
        for (uint32_t fault = 0; kind->of_service && fault < PAIR_FAULTS; fault++) {
            if ((faults[fault].kinds & ~allowed) == 0 &&
                (faults[fault].classes >> kind->class & 1) != 0 &&
                (calibration->servers > 1 || !faults[fault].needs_peers)) {
                kind->faults |= 1u << fault;
            }
        }
    }
}

uint64_t pairs_count(const struct calibration *calibration)
{
    uint64_t count = 0;

    for (uint32_t i = 0; calibration != NULL && i < calibration->kind_count; i++) {
        count += bits_count(calibration->kinds[i].faults);
    }
    return count;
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
struct pair pairs_at(const struct calibration *calibration, uint64_t number)
{
    const uint64_t count = pairs_count(calibration);
    const struct event_kind *kind = calibration->kinds;
    uint64_t stride = count * 618034 / 1000000;
    uint64_t index;
    uint32_t left;

    ENSURE(count > 0);
    while (!are_coprime(count, stride)) {
        stride++;
    }
    for (index = number % count * stride % count; index >= bits_count(kind->faults); kind++) {
        index -= bits_count(kind->faults);
    }
    for (left = kind->faults; index > 0; index--) {
        left &= left - 1;
    }
    return (struct pair){kind, (enum pair_fault)__builtin_ctz(left)};
}
