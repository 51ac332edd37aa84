#include "sim/generate/random/random_actions.h"

#include "base/bits.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/generate/random/random_part.h"

/* A paused server must not outlast the repairs, and then exit during the final checks. */
#define UPGRADE_MS        3000u
#define COMMAND_LEAST_MS  10000u
#define RECOVERY_USUAL_MS 30000u

uint64_t random_command_ms(const struct random_operator *op)
{
    const uint64_t recovery_ms = op->recovery_ms == 0 ? RECOVERY_USUAL_MS : op->recovery_ms;

    return MAX(recovery_ms, COMMAND_LEAST_MS);
}

static void put_timeout(const struct random_operator *op, uint64_t timeout_ms)
{
    draws_put(op->out, " timeout=");
    draws_put_u64(op->out, timeout_ms);
    draws_put(op->out, "ms\n");
}

uint64_t random_servers_with(const struct random_operator *op, enum part_kind kind)
{
    uint64_t servers = 0;

    for (uint32_t i = 0; i < op->servers; i++) {
        servers |= actions_of_server(op->programs, kind, op->names[i]) != NULL ? 1ull << i : 0;
    }
    return servers;
}

uint32_t random_server_of(const struct random_operator *op, uint64_t servers)
{
    for (uint64_t skipped = draws_below(op->draws, bits_count(servers)); skipped > 0; skipped--) {
        servers &= servers - 1;
    }
    return (uint32_t)__builtin_ctzll(servers);
}

const struct program_command *random_choose_action(const struct random_operator *op)
{
    uint32_t count = 0;

    while (actions_nth(op->programs, count) != NULL) {
        count++;
    }
    return actions_nth(op->programs, (uint32_t)draws_below(op->draws, count));
}

void random_put_do(const struct random_operator *op, const struct program_command *action,
                   struct span target)
{
    draws_put(op->out, "do ");
    draws_put(op->out, action->name);
    if (actions_need_target(action)) {
        draws_put(op->out, " ");
        bytes_raw(op->out, target.at, target.len);
    }
    put_timeout(op, random_command_ms(op));
}

/* ---- scattered worlds ---- */

/* Begin a line at a time in the nth of `count` equal periods. */
static void put_at(const struct random_operator *op, uint64_t nth, uint64_t count,
                   uint64_t faults_end_ms)
{
    draws_put(op->out, "at ");
    draws_put_u64(op->out, (nth * faults_end_ms + draws_below(op->draws, faults_end_ms)) / count);
    draws_put(op->out, "ms ");
}

static void put_verb(const struct random_operator *op, const char *verb, uint32_t server,
                     uint64_t timeout_ms)
{
    draws_put(op->out, verb);
    bytes_raw(op->out, op->names[server].at, op->names[server].len);
    put_timeout(op, timeout_ms);
}

/* Named actions are for the nodes, or for all servers if there are none. */
static uint64_t targets_of(const struct random_operator *op)
{
    uint64_t nodes = 0;

    ENSURE(op->servers > 0);
    for (uint32_t i = 0; i < op->servers; i++) {
        nodes |= span_is(actions_group_of(op->names[i]), "node") ? 1ull << i : 0;
    }
    return nodes != 0 ? nodes : UINT64_MAX >> (64 - op->servers);
}

void random_scatter_actions(const struct random_operator *op, uint32_t part, uint64_t faults_end_ms)
{
    uint64_t count;

    random_part_enter_variant(op->draws, part, 0);
    count = draws_between(op->draws, 2, 6);
    for (uint64_t i = 0; i < count; i++) {
        const struct program_command *action = random_choose_action(op);

        put_at(op, i, count, faults_end_ms);
        random_put_do(op, action, op->names[random_server_of(op, targets_of(op))]);
    }
}

void random_scatter_replacements(const struct random_operator *op, uint32_t part,
                                 uint64_t faults_end_ms)
{
    const uint64_t servers = random_servers_with(op, PART_LEAVE);
    uint64_t count;

    random_part_enter_variant(op->draws, part, 1);
    count = servers == 0 || op->servers == 1 ? 0 : draws_between(op->draws, 1, 2);
    for (uint64_t i = 0; i < count; i++) {
        const uint32_t server = random_server_of(op, servers);

        put_at(op, 2 * i, 2 * count, faults_end_ms);
        put_verb(op, "leave ", server, random_command_ms(op));
        put_at(op, 2 * i + 1, 2 * count, faults_end_ms);
        put_verb(op, "join ", server, random_command_ms(op));
    }
}

/* The servers take turns, and in half of the worlds go back if they may. */
void random_scatter_upgrades(const struct random_operator *op, uint32_t part,
                             uint64_t faults_end_ms)
{
    uint64_t old = random_servers_with(op, PART_NEXT);
    uint64_t back;
    uint64_t count;

    random_part_enter_variant(op->draws, part, 2);
    back = draws_one_in(op->draws, 2) ? random_servers_with(op, PART_ROLLBACK) : 0;
    count = bits_count(old) + bits_count(back);
    for (uint64_t i = 0; i < count; i++) {
        const uint32_t server = random_server_of(op, old | back);
        const bool upgrades = (old >> server & 1) != 0;

        *(upgrades ? &old : &back) &= ~(1ull << server);
        put_at(op, i, count, faults_end_ms);
        put_verb(op, upgrades ? "upgrade " : "rollback ", server, UPGRADE_MS);
    }
}
