/* Fuzzes the parser of corpus files. Every error must have a message. A valid file must round-trip
 * through printing and parsing, and must generate a valid scenario. */
#include "base/ensure.h"
#include "sim/scenario/scenario.h"
#include "sim/search/guided/genome.h"
#include "sim/zk/fuzz/zk_fuzz.h"
#include "sim/zk/zookeeper.h"
#include "tests/fuzz/fuzz.h"

static const struct guest *const guests[] = {&zookeeper_guest};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct world_options ask = {.guest = &zookeeper_guest, .profile = ZK_FUZZ_ALL};
    struct genome_file first;
    struct genome_file second;
    struct scenario *scenario = NULL;
    struct mem_heap heap;
    struct bytes text;
    char buffer[300];
    struct text why;
    uint64_t hash;

    text_init(&why, buffer, sizeof(buffer));
    if (!genome_parse(span_make(data, size), &first, &why)) {
        ENSURE(why.len > 0);
        return 0;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    genome_print(&first, &text);
    ENSURE(genome_parse(bytes_span(&text), &second, &why));
    hash = genome_write(&first.genome, &ask, &text, NULL);
    ENSURE(genome_write(&second.genome, &ask, &text, NULL) == hash);
    ENSURE(scenario_parse("world", bytes_span(&text), guests, 1, &scenario) == ERR_OK);
    scenario_drop(scenario);
    bytes_drop(&text);
    return 0;
}
