/* testing_rules.h - a rule that sets the outcomes of requests, such as
 * "next 3 create below /lock at s1: commit, no reply; connection loss; delay 500ms". */
#ifndef CLI_TESTSERVER_TESTING_RULES_H
#define CLI_TESTSERVER_TESTING_RULES_H

#include "cli/testserver/testing.h"

#define TESTING_OUTCOMES_MAX 64u
#define TESTING_OP_ANY       0    /* any request but pings and the handshake */
#define TESTING_OP_CONNECT   1000 /* a handshake for a new or an existing session */

struct testing_rule {
    int32_t type;          /* an enum zk_op, or one of the above */
    bool in_multi;         /* `type` is that of a part of a multi or multiRead */
    bool below;            /* match the descendants of the path instead */
    struct bytes path;     /* empty: any */
    uint32_t servers;      /* one bit for each; 0: any */
    struct bytes sessions; /* 8-byte ids; empty: any */
    struct testing_effect outcomes[TESTING_OUTCOMES_MAX];
    uint32_t count;
    uint64_t times;   /* the number of requests for each outcome */
    uint64_t matched; /* requests so far */
    uint64_t fault;
};

/* Read the words after "next" into a rule whose `path` and `sessions` are initialised. */
bool testing_rule_read(struct testing *testing, struct testing_rule *rule, struct span words,
                       struct text *why);
/* Read the name or number of an error code: testing_errors.c. */
bool testing_error_read(struct span words, int32_t *code, struct text *why);

#endif
