/* random_stalls.c - stalled threads, for all worlds with programs. */
#include "base/array.h"
#include "sim/generate/random/line_pattern.h"
#include "sim/generate/random/random_in.h"
#include "sim/generate/random/random_part.h"

bool random_chooses_stalls(const struct draws *draws, uint32_t part)
{
    struct draws own = *draws;

    random_part_enter(&own, part);
    return draws_below(&own, 5) < 2;
}

void random_put_stalls(struct draws *draws, uint32_t part, const char *role, uint64_t faults_end_ms,
                       struct bytes *out)
{
    /* Longer stalls are rarer, so that the programs still get work done. Go and Python take the
     * processor from a thread only after 5 to 20 ms. A lease of an application cannot survive the
     * last two rows. */
    static const char *const rows[] = {
        " 10us..5ms rate=[20|40|60]%", " 100us..30ms rate=[10|20|30]%",
        " 1ms..50ms rate=[5|10|20]%",  " 10ms..50ms rate=[3|10|20]%",
        " 20ms..500ms rate=[1|2|3]%",  " 200ms..3s rate=[300|1000|3000]ppm"};
    const bool clients = strcmp(role, "clients") == 0;
    uint64_t from_ms;

    random_part_enter_variant(draws, part, clients ? 2 : 1);
    from_ms = draws_one_in(draws, 4) ? draws_below(draws, faults_end_ms) : 0;
    draws_put(out, "at ");
    draws_put_u64(out, from_ms);
    draws_put(out, "ms stall-threads ");
    draws_put(out, role);
    line_pattern_put(&(struct line_pattern){.draws = draws, .out = out},
                     rows[draws_below(draws, ARRAY_COUNT(rows) - (clients ? 2 : 0))], NULL);
    draws_put(out, " for ");
    draws_put_u64(out, faults_end_ms - from_ms);
    draws_put(out, "ms\n");
}
