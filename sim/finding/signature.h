/* signature.h - what must stay the same while a failing scenario shrinks. */
#ifndef SIM_FINDING_SIGNATURE_H
#define SIM_FINDING_SIGNATURE_H

#include "sim/finding/finding.h"

/* How a run failed: all of this is equal for two runs that fail in the same way. */
struct finding_signature {
    enum run_result result;
    char words[256]; /* name of the check, assertion, expectation, or the line that waits */
    char why[200];   /* of an expectation, without digits: "s is down" is not "s does not serve" */
    char cause[RUN_STORY_CAUSE_BYTES];
    uint64_t title; /* a hash of the other parts of the title of its group */
    bool known;     /* see shrink_options.is_known */
    /* For a guest with a claim, these must not grow. Otherwise a finding could shrink to too many
     * faulty servers, to a stopped server that is no longer faulty, or to an endless partition. */
    bool lost;
    uint32_t honest_stopped; /* only if liveness was lost */
    bool unhealed;           /* the same */
};

void finding_sign(const struct scenario *scenario, const struct run_report *report,
                  struct finding_signature *signature);
/* The original must have failed. The candidate may lack a guessed cause. */
bool finding_is_preserved(const struct finding_signature *candidate,
                          const struct finding_signature *original);

#endif
