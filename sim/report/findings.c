#include "sim/report/findings.h"

void findings_print_title(FILE *out, struct finding_group *group)
{
    char title[FINDING_TITLE_BYTES];

    if (group->titled) {
        return;
    }
    group->titled = true;
    fprintf(out, "seed %llu%s %s\n", (unsigned long long)group->first_seed,
            group->result == RUN_INVALID    ? " has no verdict:"
            : run_is_failure(group->result) ? " violates"
                                            : ":",
            finding_group_title(group, title));
}

void findings_print_count(FILE *out, const struct finding_group *group)
{
    char title[FINDING_TITLE_BYTES];

    fprintf(out, "%8llu  %s (first: seed %llu)\n", (unsigned long long)group->count,
            finding_group_label(group, title), (unsigned long long)group->first_seed);
}

void findings_print_file(FILE *out, const struct finding_group *group)
{
    if (group->file[0] != 0) {
        fprintf(out, "  saved: %s%s\n", group->file,
                group->rough ? " (shrinking was stopped; the file may not be minimal)" : "");
    }
}

void findings_print_known(FILE *out, const struct known_findings *known)
{
    for (uint32_t i = 0; i < known->count; i++) {
        fprintf(out, "%8llu  known: %s", (unsigned long long)known->at[i].worlds,
                known->at[i].text);
        if (known->at[i].first_seed > 0) {
            fprintf(out, " (first: seed %llu)", (unsigned long long)known->at[i].first_seed);
        }
        fputc('\n', out);
    }
}

void findings_json_known(struct json *json, const struct known_findings *known)
{
    json_put_list(json, "known");
    for (uint32_t i = 0; i < known->count; i++) {
        json_put_map(json, NULL);
        json_put_str(json, "text", known->at[i].text);
        json_put_u64(json, "count", known->at[i].worlds);
        json_put_u64(json, "seed", known->at[i].first_seed);
        json_map_end(json);
    }
    json_list_end(json);
}
