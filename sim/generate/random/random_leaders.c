/* random_leaders.c - repeated changes of the leader and of the membership. The rules know only the
 * roles, messages and verbs that the guest declares. */
#include "base/array.h"
#include "sim/generate/random/random_world.h"
#include "sim/scenario/measure.h"
#include "sim/scenario/scenario.h"

#define RESTORE_MS 10000u /* for adding all servers again */

const char *random_leading_role(const struct guest *guest)
{
    for (uint32_t i = 0; i < guest->role_count; i++) {
        if (strcmp(guest->roles[i].name, "leader") == 0) {
            return guest->roles[i].name;
        }
    }
    return guest->role_count == 0 ? NULL : guest->roles[0].name;
}

/* ---- succession ---- */

/* A leader that is cut off is paused, too: its messages would count as those of its successor. */
static const struct random_row endings[] = {
    {BIT(CRASH), "crash self<power>\n"},
    {BIT(CUT) | BIT(PAUSE), "cut self <-> all\n          pause self\n"},
    {BIT(CUT) | BIT(PAUSE), "cut self <-> all\n          pause self\n"},
};

/* A leader gets a few messages to the other servers, and often none. It then fails, and its
 * predecessor comes back. So each leaves behind work that only some of the servers know of. */
static void put_reign(struct world *world, uint64_t reign, uint64_t *last)
{
    const struct random_row *row = random_choose_row(world, endings, ARRAY_COUNT(endings));
    uint64_t most = world->servers < 9 ? 2 + 2ull * world->servers : 20;
    uint64_t nth = draws_one_in(&world->draws, 2) ? 1 : draws_between(&world->draws, 2, most);
    uint32_t leading = scn_elected_state(world->guest);
    bool repairs = !draws_one_in(&world->draws, 8);

    if ((row->kinds & ~world->kinds) != 0) {
        return;
    }
    (void)random_put_if(world, 0, "before    <focus> as Leader# sends any to all", &reign);
    random_put_until(world, world->faults_end_ms - 1, nth);
    if (repairs) {
        random_put(world, "heal all <-> all\n          start {peer, rest}\n"
                          "          resume {peer, rest}\n          ");
    }
    random_put(world, row->words);
    if (repairs && *last != 0 && leading != SCN_NONE) {
        (void)random_put_if(world, 0, "within 3s await not Leader# is ", last);
        draws_put(world->out, world->guest->states[leading].name);
        draws_put(world->out, "\n");
    }
    *last = reign;
}

void random_write_succession(void *context)
{
    struct world *world = context;
    uint64_t last = 0;

    world->focus = span_text(random_leading_role(world->guest));
    random_put_at(world, draws_one_in(&world->draws, 2)
                             ? 0
                             : draws_below(&world->draws, world->faults_end_ms / 2));
    draws_put(world->out, "\n");
    for (uint64_t reign = 1; reign <= REIGNS_MAX; reign++) {
        random_part_enter_item(&world->draws, PART_SUCCESSION, 0, reign);
        put_reign(world, reign, &last);
    }
}

/* ---- membership ---- */

static void put_change(struct world *world, const char *verb, uint64_t server)
{
    random_put(world, "<focus> ");
    draws_put(world->out, verb);
    draws_put(world->out, " ");
    random_put_name(world, server);
    draws_put(world->out, "\n");
}

/* The server that takes the request: the leader if there is such a role. */
static void choose_coordinator(struct world *world)
{
    const char *role = random_leading_role(world->guest);

    world->focus =
        role != NULL ? span_text(role) : world->names[draws_below(&world->draws, world->servers)];
}

/* A change comes at some time, or with an event, and a second one often follows at once. */
static void put_changes(struct world *world, uint64_t at_ms)
{
    const char *verbs[2];

    (void)random_membership_verbs(world->guest, verbs);
    choose_coordinator(world);
    random_put_at(world, at_ms);
    if (draws_one_in(&world->draws, 2) && world->triggers) {
        draws_put(world->out, "\non all ");
        random_put_moment(world);
        random_put_until(world, world->faults_end_ms - 1, draws_spread(&world->draws, 1, 20));
    }
    for (uint64_t count = draws_between(&world->draws, 1, 2); count > 0; count--) {
        const char *verb = verbs[draws_below(&world->draws, 2)];

        put_change(world, verb, draws_below(&world->draws, world->servers));
        draws_put(world->out, count > 1 ? "          " : "");
    }
}

/* The expectations after the faults may need every server. A request can be lost or refused while
 * another change is in progress, so each is repeated. */
void random_write_membership(void *context)
{
    struct world *world = context;
    const char *verbs[2];

    if (!random_membership_verbs(world->guest, verbs)) {
        return;
    }
    random_repeat(world, PART_MEMBERSHIP, put_changes);
    random_await(world, world->faults_end_ms + RESTORE_MS);
    for (uint64_t server = 0; server < world->servers; server++) {
        choose_coordinator(world);
        (void)random_put_if(world, 0, "at #ms\nevery 1s until #ms ",
                            NUMBERS(world->faults_end_ms + 1000 * server / world->servers,
                                    world->faults_end_ms + RESTORE_MS));
        put_change(world, verbs[0], server);
    }
}
