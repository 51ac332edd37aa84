#include "sim/zk/fuzz/zk_fuzz_in.h"

/* - DNS servers that are slow, silent or wrong, and hosts whose addresses change. Few worlds have
 * these faults, which use their own random stream. Placeholders as in fuzz_print. */
static const char *const dns_faults[] = {
    "lookup everyone -> all [1..9000]ms for [500..10000]ms",
    "lookup all -> all [1..500]ms..[600..9000]ms for [500..10000]ms",
    "lookup all -> <server> [1..9000]ms for [500..10000]ms",
    "lookup <server> -> everyone [1..9000]ms for [500..10000]ms",
    "lookup all -> <server> [1..5000]ms fails for [500..5000]ms",
    "lookup <server> -> all [1..5000]ms fails for [500..5000]ms",
    "lookup all -> all [1..100]ms dead=[1..3] for [500..10000]ms",
    "move <server>",
    "move <server>",
};
#define DNS_FAULTS (sizeof(dns_faults) / sizeof(dns_faults[0]))

void fuzz_write_names(void *context)
{
    struct fuzz *fuzz = context;
    uint64_t count;

    count = fuzz_between(fuzz, 1, 6);
    for (uint64_t i = 0; i < count; i++) {
        fuzz_print(fuzz, "at #ms ", fuzz_below(fuzz, fuzz->faults_ms));
        fuzz_print(fuzz, dns_faults[fuzz_below(fuzz, DNS_FAULTS)]);
        fuzz_put(fuzz, "\n");
    }
}
