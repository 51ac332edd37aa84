/* Prints the rows of the manual's table of verbs, or with an argument of kinds, for faults.py. */
#include "sim/generate/random/fault_kinds.h"
#include "sim/scenario/faults.h"

#include <stdio.h>

static void put_kinds(const struct scn_verb *verb)
{
    if (verb->kind != NULL) {
        printf("`%s`", verb->kind);
    } else if (verb->wider_kinds[0] == NULL) {
        printf("none");
    }
    for (uint32_t i = 0; i < SCN_WIDER_KINDS_MAX && verb->wider_kinds[i] != NULL; i++) {
        printf("%s `%s`", i == 0 ? "part of" : " and", verb->wider_kinds[i]);
    }
}

static void put_names(uint32_t bits, const char *const *names)
{
    const char *before = " ";

    for (uint32_t i = 0; names[i] != NULL; i++) {
        if ((bits >> i & 1) != 0) {
            printf("%s%s", before, names[i]);
            before = ", ";
        }
    }
    printf(" |");
}

static int put_random_kinds(void)
{
    static const char *const profiles[] = {
        "`network`", "`crash`", "`disk`", "`clock`", "[lost data](#lost-data)", NULL};
    static const char *const systems[] = {"ZooKeeper", "guests", "programs", NULL};

    for (const struct fault_kind *kind = fault_kinds; kind < fault_kinds + FAULT_KINDS; kind++) {
        printf("| `%s` | %s |", kind->name, kind->help);
        put_names(kind->profiles, profiles);
        put_names((kind->only_if & HAS_PROGRAMS) != 0 ? FOR_PROGRAMS
                  : kind->not_for == 0                ? 0
                                                      : ~kind->not_for,
                  systems);
        printf("\n");
    }
    return fflush(stdout) == 0 ? 0 : 1;
}

int main(int argc, char **argv)
{
    (void)argv;
    if (argc > 1) {
        return put_random_kinds();
    }
    for (uint32_t i = 0; i < scn_verb_count; i++) {
        const struct scn_verb *verb = &scn_verbs[i];

        if ((uint32_t)verb->fault != i || (verb->impacts == 0 && verb->fault != SCN_END)) {
            fprintf(stderr, "the row of %s is out of order, or has no impact\n", verb->name);
            return 1;
        }
        printf("| `%s` | ", verb->name);
        put_kinds(verb);
        printf(" | %s |\n", verb->not_live == NULL ? "yes" : "no");
    }
    return fflush(stdout) == 0 ? 0 : 1;
}
