/* zk_fuzz_peer_login.c - worlds in which the settings of SASL between servers change. In an
 * ensemble that requires logins, one server runs for a while without valid credentials. In other
 * ensembles, an operator switches SASL on with rolling restarts. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define KEYS(learner, server)                                                        \
    "config=\"quorum.auth.enableSasl=true\\nquorum.auth.learnerRequireSasl=" learner \
    "\\nquorum.auth.serverRequireSasl=" server "\"\n"

/* A change takes effect at the next start. */
static void put_restart(struct fuzz *fuzz, uint64_t at_ms, uint64_t server)
{
    fuzz_print(fuzz, "at #ms crash s# for #ms\n", at_ms, server, fuzz_spread(fuzz, 1, 300));
}

static void write_intruder(struct fuzz *fuzz)
{
    static const char *const credentials[] = {
        "peer:secret-7\n",
        "other:secret-6\n",
        "peer:secret-7 " KEYS("true", "false"),  /* it admits the others without proof */
        "peer:secret-7 " KEYS("false", "false"), /* it does not even try to log in */
        "peer:secret-6 " KEYS("false", "false"), /* the others can log in to it */
    };
    uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));
    uint64_t from_ms = fuzz_between(fuzz, 1, fuzz->faults_ms / 2);
    uint64_t until_ms = from_ms + fuzz_spread(fuzz, 500, fuzz->faults_ms / 2);

    fuzz_print(fuzz, "at #ms quorum-login s# ", from_ms, server);
    fuzz_put(fuzz, credentials[fuzz_below(fuzz, ARRAY_COUNT(credentials))]);
    put_restart(fuzz, from_ms, server);
    fuzz_print(fuzz, "at #ms quorum-login s# peer:secret-6 " KEYS("true", "true"), until_ms,
               server);
    put_restart(fuzz, until_ms, server);
}

static void write_switch_on(struct fuzz *fuzz)
{
    static const char *const keys[] = {KEYS("false", "false"), KEYS("true", "false"),
                                       KEYS("true", "true")};
    uint64_t rounds = fuzz_between(fuzz, 1, ARRAY_COUNT(keys));
    uint64_t count = fuzz_servers(fuzz);
    uint64_t first = fuzz_below(fuzz, count);
    uint64_t at_ms = 0;

    for (uint64_t round = 0; round < rounds; round++) {
        for (uint64_t i = 0; i < count; i++) {
            uint64_t server = (first + i) % count + 1;

            at_ms += fuzz_between(fuzz, 1, fuzz->faults_ms / (rounds * count));
            fuzz_print(fuzz, "at #ms quorum-login s# peer:secret-6 ", at_ms, server);
            fuzz_put(fuzz, keys[round]);
            put_restart(fuzz, at_ms, server);
        }
    }
}

void fuzz_write_peer_login(void *context)
{
    struct fuzz *fuzz = context;

    if (fuzz->peers_log_in) {
        write_intruder(fuzz);
    } else if (fuzz_one_in(fuzz, 2)) {
        write_switch_on(fuzz);
    }
}
