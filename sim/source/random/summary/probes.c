/* probes.c - prints which probes the worlds of a campaign have reached. */
#include "sim/source/random/summary/summary.h"

#include <inttypes.h>
#include <string.h>

/* The name of a probe, and why it need not be reached, or NULL. */
static const char *probe_name(uint32_t probe, char *buffer, size_t size)
{
    struct text text;

    text_init(&text, buffer, size);
    return campaign_guest()->probe(probe, &text);
}

struct campaign_coverage campaign_coverage(const campaign_probes *probes)
{
    struct campaign_coverage coverage = {0};
    char name[100];

    for (uint32_t i = 0; i < campaign_guest()->probe_count; i++) {
        if (probe_name(i, name, sizeof(name)) == NULL) {
            coverage.wanted++;
            coverage.reached += probes[i] > 0 ? 1 : 0;
        }
    }
    return coverage;
}

void campaign_probes_print(FILE *out, const campaign_probes *probes)
{
    char name[100];

    for (uint32_t i = 0; i < campaign_guest()->probe_count; i++) {
        const char *rare = probe_name(i, name, sizeof(name));

        if (probes[i] > 0) {
            fprintf(out, "%8llu  %s\n", (unsigned long long)probes[i], name);
        } else {
            fprintf(out, "   never  %s%s%s%s\n", name, rare == NULL ? "" : " (",
                    rare == NULL ? "" : rare, rare == NULL ? "" : ")");
        }
    }
}

void campaign_probes_json(struct json *json, const campaign_probes *probes)
{
    char name[100];

    json_put_list(json, "probes");
    for (uint32_t i = 0; i < campaign_guest()->probe_count; i++) {
        const char *rare = probe_name(i, name, sizeof(name));

        json_put_map(json, NULL);
        json_put_str(json, "name", name);
        json_put_u64(json, "worlds", probes[i]);
        if (rare != NULL) {
            json_put_str(json, "rare", rare);
        }
        json_map_end(json);
    }
    json_list_end(json);
}
