/* zk_judge.c - the check `history`: every response to a client follows from the committed
 * transactions. The oracle (zk_oracle.h) compares them, and this family reports its findings.
 *
 * Exempt: responses of a read-only server, and everything after a committed transaction whose
 * content is unknown. */
#include "sim/zk/checks/zk_checks.h"

static void on_finding(struct zk_run *zk, const struct zk_finding *finding)
{
    char buffer[ZK_WORDS_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, zk_promise_name(finding->promise));
    text_str(&text, ": ");
    text_span(&text, finding->why);
    zk_fail(zk, ZK_CHECK_HISTORY, &text);
}

static void count_response(struct zk_run *zk, const struct zk_response *response)
{
    /* A client whose requests have all failed has seen nothing of the tree. */
    if (response->answer->code == ZK_OK || zk->clients[response->op->client].seen_zxid > 0) {
        zk_meets(zk, ZK_CHECK_HISTORY,
                 response->found != NULL && !zk_model_has_failed(&zk->judge.oracle.model));
    }
}

const struct guest_param zk_history_params[1] = {
    {.name = "HOW", .kind = GUEST_CHOICE, .words = "ok"}};

/* A violation ends the run immediately, so this condition only tests whether everything was
 * checked. */
enum guest_truth zk_ask_history(struct guest_run *run, const struct guest_value *values,
                                struct guest_answer *answer)
{
    const struct zk_run *zk = run->state;

    (void)values;
    if (zk->judge.blind || zk_model_has_failed(&zk->judge.oracle.model)) {
        text_str(answer->why, "the content of a committed transaction is unknown, so the history "
                              "after it was not checked");
        return GUEST_VIOLATED;
    }
    if (zk->has_door) {
        text_str(answer->why, "the history of external clients is not checked");
        return GUEST_VIOLATED;
    }
    if (zk->forked) {
        text_str(answer->why, "allow-fork or configure has turned off the check of the history");
        return GUEST_VIOLATED;
    }
    return zk->failed ? GUEST_VIOLATED : GUEST_HOLDS;
}

const struct zk_family zk_judge_family = {
    .checks = ZK_CHECK_BIT(HISTORY),
    .on_finding = on_finding,
    .on_response = {[ZK_RESPONSE_DECODED] = count_response},
};
