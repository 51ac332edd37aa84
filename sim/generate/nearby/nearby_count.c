/* nearby_count.c - how many nearby worlds a fix must pass. */
#include "base/minmax.h"
#include "sim/generate/nearby/nearby.h"

/* An incomplete fix may leave a twentieth of the failures, and should still be rejected. */
#define FAILURES_WANTED     60u
#define WANTED_LIMIT_US     25000000u  /* of CPU time, to reach FAILURES_WANTED */
#define ENOUGH_LIMIT_US     120000000u /* the same for NEARBY_FAILURES_ENOUGH */
#define WORLDS_LEAST        6u
#define WORLDS_MAX          500u
#define WORLDS_WITHOUT_RATE 10u
#define WORLDS_WITHOUT_COST 80u

static uint64_t lower(uint64_t one, uint64_t other)
{
    return MIN(one, other);
}

/* A small sample must not promise too much, so both estimates count one more world that passed. */
uint64_t nearby_expected_failures(struct nearby_rate rate, uint64_t worlds)
{
    return worlds * rate.failed / (rate.tried + 1);
}

static uint64_t worlds_for(struct nearby_rate rate, uint64_t failures)
{
    if (rate.failed == 0) {
        return WORLDS_MAX;
    }
    return lower((failures * (rate.tried + 1) + rate.failed - 1) / rate.failed, WORLDS_MAX);
}

uint32_t nearby_count(struct nearby_rate rate, uint64_t world_us)
{
    uint64_t wanted = worlds_for(rate, FAILURES_WANTED);
    uint64_t enough = worlds_for(rate, NEARBY_FAILURES_ENOUGH);

    if (rate.tried == 0) {
        return WORLDS_WITHOUT_RATE;
    }
    if (world_us == 0) {
        return (uint32_t)lower(wanted, WORLDS_WITHOUT_COST);
    }
    wanted = lower(wanted, WANTED_LIMIT_US / world_us);
    enough = lower(enough, ENOUGH_LIMIT_US / world_us);
    wanted = MAX(wanted, enough);
    return (uint32_t)MAX(wanted, WORLDS_LEAST);
}
