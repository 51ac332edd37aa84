/* Prints the rows of scn_verbs as the manual's table of faults has them, for faults.py. */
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

int main(void)
{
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
