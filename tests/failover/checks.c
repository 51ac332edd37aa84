/* checks.c - one leader for each epoch, no lost commit, and convergence in time. */
#include "base/ensure.h"
#include "tests/failover/search.h"

#include <inttypes.h>
#include <stdio.h>

/* A run fails if it has to wait for syncLimit or initLimit, or until an attempt is overdue. */
#define CONVERGENCE_S     7u
#define INSTANT_STEPS_MAX 2000u

static bool has_write(const struct server_view *view, const struct write *write)
{
    int32_t timeout_ms;

    if (write->session == 0) {
        return zxid_counter((int64_t)view->ensemble->committed->version) != 0;
    }
    return tree_session_find(view->tree, write->session, &timeout_ms);
}

static void mark_committed(struct write *write, uint32_t host)
{
    if (write->committed_epoch == 0) {
        write->committed_epoch = world.hosts[host].epoch;
    }
}

void checks_on_step(uint32_t host, const struct server_view *view)
{
    struct host *state = &world.hosts[host];

    state->loads = view->role == ROLE_LOADING;
    state->serves = view->serving;
    state->leads = view->role == ROLE_LEADING;
    state->epoch = view->epoch;
    state->zxid = view->commit_zxid;
    state->pending = view->last_zxid != view->commit_zxid;
    state->writes = 0;
    if (!state->serves && !state->leads) {
        return;
    }
    state->digest = tree_digest(view->tree);
    for (uint32_t i = 0; i < world.write_count; i++) {
        if (has_write(view, &world.writes[i])) {
            state->writes |= 1u << i;
            if (state->serves) { /* its clients can see the write */
                mark_committed(&world.writes[i], host);
            }
        }
    }
}

/* The host must have every write that was committed up to `epoch`. */
static void check_commits(uint32_t host, int64_t epoch)
{
    for (uint32_t i = 0; i < world.write_count; i++) {
        const struct write *write = &world.writes[i];

        if (write->committed_epoch != 0 && write->committed_epoch <= epoch &&
            (world.hosts[host].writes >> i & 1) == 0) {
            search_fail("s%u lacks the committed transaction 0x%" PRIx64, host + 1, write->zxid);
        }
    }
}

/* A server that has kept its client sends a lost write again, so it can have several proposals. */
void checks_on_proposal(const struct history_txn *txn)
{
    int64_t session = txn->type == OP_RECONFIG ? 0 : txn->session;
    uint32_t i = 0;

    if (txn->type != OP_RECONFIG && txn->type != OP_CREATE_SESSION) {
        return;
    }
    while (i < world.write_count && world.writes[i].session != session) {
        i++;
    }
    ENSURE(i < WRITES_MAX);
    world.write_count += i == world.write_count;
    world.writes[i].session = session;
    world.writes[i].zxid = txn->zxid;
}

static void on_established(uint32_t host, uint64_t epoch)
{
    ENSURE(epoch < 64);
    if ((world.epochs >> epoch & 1) != 0) {
        search_fail("s%u is the second leader of epoch %" PRIu64, host + 1, epoch);
    }
    world.epochs |= UINT64_C(1) << epoch;
    check_commits(host, (int64_t)epoch);
}

static void print_trace(uint32_t host, const struct effect *effect)
{
    static const struct {
        const char *word, *numbers[3], *text;
    } names[TRACE_COUNT] = {
#define X(name, word, a, b, c, bytes) [TRACE_##name] = {word, {a, b, c}, bytes},
        TRACE_MAP(X)
#undef X
    };
    const uint64_t numbers[] = {effect->a, effect->b, effect->c};
    char buffer[512];
    struct text text;

    text_init(&text, buffer, sizeof buffer);
    for (uint32_t i = 0; i < 3; i++) {
        ENSURE(names[effect->id].numbers[i] != NULL);
        if (names[effect->id].numbers[i][0] != '\0') {
            text_format(&text, " %s=0x%" PRIx64, names[effect->id].numbers[i], numbers[i]);
        }
    }
    if (span_is(span_text(names[effect->id].text), "why")) {
        text_str(&text, ": ");
        text_span(&text, effect->bytes);
    }
    model_print(host, "  %s%s", names[effect->id].word, buffer);
}

void checks_on_trace(uint32_t host, const struct effect *effect)
{
    if (model_prints) {
        print_trace(host, effect);
    }
    if (effect->id == TRACE_ESTABLISHED) {
        on_established(host, effect->a);
    }
    for (uint32_t i = 0; effect->id == TRACE_COMMIT && i < world.write_count; i++) {
        if (world.writes[i].zxid == (int64_t)effect->a) {
            mark_committed(&world.writes[i], host);
        }
    }
}

static bool is_gone(const struct host *host)
{
    return !host->up && host->wake_us == WAKE_NEVER;
}

uint32_t checks_find_leader(void)
{
    uint32_t leader = HOSTS_MAX;

    for (uint32_t i = 0; i < world.host_count; i++) {
        leader = world.hosts[i].leads ? i : leader;
    }
    for (uint32_t i = 0; i < world.host_count && leader != HOSTS_MAX; i++) {
        const struct host *host = &world.hosts[i];

        if (!is_gone(host) &&
            (!host->serves || host->pending || host->epoch != world.hosts[leader].epoch)) {
            return HOSTS_MAX;
        }
    }
    return leader;
}

void checks_on_convergence(uint32_t leader)
{
    for (uint32_t i = 0; i < world.host_count; i++) {
        const struct host *host = &world.hosts[i];

        if (is_gone(host)) {
            continue;
        }
        check_commits(i, INT64_MAX);
        if (host->zxid != world.hosts[leader].zxid || host->digest != world.hosts[leader].digest) {
            search_fail("s%u serves another tree than its leader s%u", i + 1, leader + 1);
        }
    }
}

void checks_on_progress(void)
{
    if (world.now_us - world.fault_us > CONVERGENCE_S * UINT64_C(1000000)) {
        search_fail("the servers have not converged %u s after the last fault", CONVERGENCE_S);
    }
    if (world.step - world.instant_step > INSTANT_STEPS_MAX) {
        search_fail("the servers exchange messages without end");
    }
}
