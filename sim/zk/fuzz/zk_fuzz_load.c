#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* - the client operations of a random world. */

/* Placeholders as in fuzz_print. Half of the operations come from the first rows and use a few
 * shared znodes. The other rows add coverage, or are meant to be rejected. */
static const char *const usual[] = {
    "create /c<client>-$n \"$n\"",
    "create /c<client>-$n \"$n\"",
    "create /c<client>-$n \"$n\"",
    "create /e<client>-$n \"$n\" -e",
    "create /q- \"$n\" -s",
    "create /x<node>/e- \"$n\" -e -s",
    "create /x<node> \"$n\"",
    "delete /x<node>",
    "delete /c<client>-$n",
    "set /x<node> \"$n\"",
    "set /x<node> \"$n\"",
    "set /x<node> \"$n\" version=0",
    "set /x<node> \"$n\" version=[1..3]",
    "get /x<node> -w",
    "exists /c<any-client>-$n -w",
    "ls / -w",
    "ls /x<node> -w",
    "ls2 /x<node>",
    "sync /",
    "multi \"create /m<client>-$n $n; set /x<node> $n; check /x<node> version=0\"",
    "multi \"create /m<client>-$n $n; set /x<node> $n\"",
    "addwatch /x<node> -r",
    "create /x<node>/k$n bytes=[1..4000]",
    "setacl /x<node> \"world:anyone:cdrwa,ip:10.0.0.[1..4]:r\"",
    "getephemerals",
    "multiread \"get /x<node>; ls /\"",
};
static const char *const unusual[] = {
    "create2 /c<client>-$n \"$n\"",
    "create2 /x<node> \"$n\"",
    "create /box<node> \"$n\" -c",
    "create /box<node>/k$n \"$n\"",
    "delete /box<node>/k$n",
    "create /t<node> \"$n\" ttl=[100..9000]ms",
    "addwatch /x<node>",
    "addwatch /x<node>",
    "getacl /x<node>",
    "setacl /x<node> auth::cdrwa",
    "create /locked<node> \"$n\" acl=world:anyone:r",
    "set /locked<node> \"$n\"",
    "getallchildrennumber /x<node>",
    "checkwatches /x<node>",
    "removewatches /x<node>",
    "whoami",
    "create /alive<client> \"$n\" -e",
    "create /alive<client>/k \"$n\"",
    "exists /x<node>",
    "create /x<node>/k$n/deep \"$n\"",
};

/* Some clients do only one kind of thing, so that rare combinations occur. */
static const char *const watcher[] = {
    "ls /x0 -w",     "addwatch /x0 -r", "create /x0/k$n \"$n\"", "get /x0 -w",
    "exists /x0 -w", "addwatch /x0",    "removewatches /x0",
};
static const char *const reader[] = {"sync /", "get /x0", "get /x1", "ls /", "exists /x0"};
static const char *const visitor[] = {"close", "reopen", "create /e<client>-$n \"$n\" -e"};
static const struct {
    const char *const *rows;
    uint64_t count;
} tasks[] = {{watcher, ARRAY_COUNT(watcher)},
             {reader, ARRAY_COUNT(reader)},
             {visitor, ARRAY_COUNT(visitor)}};

void fuzz_put_operation(struct fuzz *fuzz, uint64_t client)
{
    fuzz->client = client;
    if (fuzz_one_in(fuzz, 3)) {
        fuzz_print(fuzz, unusual[fuzz_below(fuzz, ARRAY_COUNT(unusual))]);
    } else {
        fuzz_print(fuzz, usual[fuzz_below(fuzz, ARRAY_COUNT(usual))]);
    }
}

#define ORDERS_MAX  56
#define RECIPES_MAX 24 /* each call of a recipe is several requests */

/* Requests take most of a run's CPU time, and those between faults find few bugs. Only a few
 * worlds therefore repeat a line more than about `most` times. */
static uint64_t draw_period_ms(struct fuzz *fuzz, uint64_t low_ms, uint64_t high_ms, uint64_t most)
{
    uint64_t period_ms = fuzz_spread(fuzz, low_ms, high_ms);
    uint64_t least_ms;

    if (fuzz_is_byzantine_world(fuzz)) {
        return period_ms;
    }
    least_ms = fuzz->faults_ms / fuzz_spread(fuzz, most / 8, most);
    return fuzz->busy || period_ms > least_ms ? period_ms : least_ms;
}

void fuzz_write_requests_near(struct fuzz *fuzz, uint64_t at_ms)
{
    uint64_t period_ms = fuzz_spread(fuzz, 1, 64);
    uint64_t before_ms = 1 + period_ms * fuzz_below(fuzz, 4);
    uint64_t after_ms = period_ms * fuzz_below(fuzz, 5);
    uint64_t client = fuzz_between(fuzz, 1, fuzz->clients);

    if (fuzz->idle || fuzz_is_byzantine_world(fuzz) || !fuzz_one_in(fuzz, 3)) {
        return;
    }
    fuzz_print(fuzz, "at #ms\nevery #ms until #ms c# ", at_ms > before_ms ? at_ms - before_ms : 1,
               period_ms, at_ms + after_ms, client);
    fuzz_put_operation(fuzz, client);
    fuzz_put(fuzz, "\n");
}

/* Operations that a client repeats. */
static void put_orders(struct fuzz *fuzz, uint64_t client)
{
    uint64_t lines = fuzz_between(fuzz, 1, 4);
    uint64_t task = fuzz_below(fuzz, 3ull * ARRAY_COUNT(tasks)); /* most have no special task */
    uint64_t first = 0;

    if (task < ARRAY_COUNT(tasks)) {
        lines = fuzz_between(fuzz, 3, 5);
        first = fuzz_below(fuzz, tasks[task].count);
        fuzz->reader = tasks[task].rows == reader ? client : fuzz->reader;
    }
    for (uint64_t i = 0; i < lines; i++) {
        fuzz_print(fuzz, "every #ms until #ms c# ", draw_period_ms(fuzz, 20, 1200, ORDERS_MAX),
                   fuzz->faults_ms + 1000, client);
        if (task < ARRAY_COUNT(tasks)) {
            fuzz->client = client;
            fuzz_print(fuzz, tasks[task].rows[(first + i) % tasks[task].count]);
        } else {
            fuzz_put_operation(fuzz, client);
        }
        fuzz_put(fuzz, "\n");
    }
}

/* Only a client with an ephemeral node needs a lease, so most get one in each of their sessions. */
static void put_owners(struct fuzz *fuzz)
{
    struct draws outer = fuzz->draws;

    random_part_enter(&fuzz->draws, PART_OWNERS);
    for (uint64_t client = 1; client <= fuzz->clients; client++) {
        if (!fuzz_one_in(fuzz, 3)) {
            fuzz_print(fuzz, "every #ms until #ms c# create /own# -e\n",
                       fuzz_between(fuzz, 1000, 4000), fuzz->faults_ms, client, client);
        }
    }
    fuzz->draws = outer;
}

void fuzz_write_load(void *context)
{
    struct fuzz *fuzz = context;
    uint64_t big;

    for (uint64_t i = 0; i < FUZZ_NODES / 2; i++) {
        fuzz_print(fuzz, "at 1ms    c1 create /x# \"0\"\n", i);
    }
    /* A tree of several pieces takes several steps to write as a snapshot. */
    big = fuzz_one_in(fuzz, 6) ? fuzz_between(fuzz, 2, 5) : 0;
    for (uint64_t i = 0; i < big; i++) {
        fuzz_print(fuzz, "at #ms c1 create /big# bytes=60000\n", 10 + i, i);
    }
    /* Epochs without any write are a special case. Chains have requests of their own. */
    fuzz->idle = fuzz_one_in(fuzz, fuzz_had(fuzz, KIND_CHAIN) ? 2 : 8);
    fuzz->busy = !fuzz_is_byzantine_world(fuzz) && fuzz_one_in(fuzz, 40);
    for (uint64_t client = 1; client <= fuzz->clients && !fuzz->idle; client++) {
        put_orders(fuzz, client);
    }
    if (!fuzz->idle && !fuzz_is_byzantine_world(fuzz)) {
        put_owners(fuzz);
    }
    /* After all `every` lines, since each of these lines waits for the one above it. */
    for (uint64_t i = 0; i < 3; i++) {
        uint64_t version = fuzz_below(fuzz, 3);
        uint64_t node = fuzz_below(fuzz, FUZZ_NODES / 2);
        uint64_t client = fuzz_between(fuzz, 1, fuzz->clients);

        fuzz_print(fuzz, "at #ms c# set /x# \"v\" version=#\n",
                   fuzz_spread(fuzz, 300, fuzz->faults_ms), client, node, version);
    }
    for (uint64_t client = 1; client <= fuzz->clients; client++) {
        if (fuzz_one_in(fuzz, 4)) {
            uint64_t closed_ms = fuzz_spread(fuzz, 10, 2000);

            fuzz_print(fuzz, "at #ms c# close\nat +#ms c# reopen\n",
                       fuzz_between(fuzz, 500, fuzz->faults_ms), client, closed_ms, client);
        }
        if (fuzz_one_in(fuzz, 2)) {
            uint64_t server = fuzz_between(fuzz, 1, fuzz_servers(fuzz));

            fuzz_print(fuzz, "at #ms c# move s#\n", fuzz_between(fuzz, 500, fuzz->faults_ms),
                       client, server);
        }
    }
}

#define FUZZ_RECIPES 13
#define FUZZ_WAITING 10 /* this recipe and the later ones wait for other clients */
#define FUZZ_COUNTER 7

/* Calls of recipes (docs/reference/recipes.md), on paths of their own. */
static void put_recipe(struct fuzz *fuzz, uint64_t client, uint64_t recipe)
{
    switch (recipe) {
    case 0:
    case 1:
        fuzz_put(fuzz, "lock /r/l");
        break;
    case 2:
        fuzz_put(fuzz, "lock /r/l -r");
        break;
    case 3:
        fuzz_put(fuzz, "elect /r/office");
        break;
    case 4:
    case 5:
        fuzz_print(fuzz, "enqueue /r/q \"c#-$n\"", client);
        return;
    case 6:
        fuzz_print(fuzz, "dequeue /r/q wait=#ms", fuzz_spread(fuzz, 1, 4000));
        return;
    case FUZZ_COUNTER:
        fuzz_print(fuzz, "count /r/n by=#", fuzz_between(fuzz, 0, 9));
        return;
    case 8:
        fuzz_put(fuzz, "members /r/m");
        return;
    case FUZZ_WAITING:
        fuzz_print(fuzz, "members /r/m -w wait=[1..2000]ms");
        return;
    case FUZZ_WAITING + 1:
        fuzz_print(fuzz, "waitbarrier /r/gate wait=[1..4000]ms");
        return;
    case FUZZ_WAITING + 2:
        fuzz_print(fuzz, "enter /r/double [1..3] wait=[1..4000]ms as k<client>");
        fuzz_print(fuzz, "\nevery [300..3000]ms until 6s c<client> release k<client>");
        return;
    default:
        fuzz_put(fuzz, fuzz_one_in(fuzz, 2) ? "setbarrier /r/gate" : "removebarrier /r/gate");
        return;
    }
    uint64_t hold_ms = fuzz_spread(fuzz, 1, 8000);

    fuzz_print(fuzz, " wait=#ms hold=#ms", fuzz_spread(fuzz, 1, 4000), hold_ms);
}

/* One world in three uses recipes. A recipe restarts when its connection is lost, so worlds with
 * short epochs are excluded: there all connections close every few transactions, and many recipes
 * would never finish. */
bool fuzz_has_recipes(struct fuzz *fuzz)
{
    random_part_enter(&fuzz->draws, PART_RECIPES);
    return fuzz_one_in(fuzz, 3) && !fuzz->short_epochs;
}

void fuzz_write_recipes(void *context)
{
    struct fuzz *fuzz = context;

    if (!fuzz_has_recipes(fuzz)) {
        return;
    }
    for (uint64_t client = 1; client <= fuzz->clients; client++) {
        uint64_t lines = fuzz_between(fuzz, 1, 3);

        for (uint64_t i = 0; i < lines; i++) {
            uint64_t recipe = fuzz_below(fuzz, FUZZ_RECIPES);
            /* When several clients add to a counter at the same time, only one succeeds and the
             * others try again: hundreds of them would take minutes. */
            uint64_t least_ms = recipe == FUZZ_COUNTER ? 1000 : 200;

            fuzz_print(fuzz, "every #ms until #ms c# ",
                       draw_period_ms(fuzz, least_ms, 3000, RECIPES_MAX), fuzz->faults_ms + 1000,
                       client);
            fuzz->client = client;
            put_recipe(fuzz, client, recipe);
            fuzz_put(fuzz, "\n");
        }
    }
    for (uint64_t client = 1; client <= fuzz->clients; client++) {
        if (fuzz_one_in(fuzz, 2)) {
            uint64_t member = fuzz_between(fuzz, 1, 3);

            fuzz_print(fuzz, "at #ms c# register /r/m m#\n",
                       fuzz_between(fuzz, 100, fuzz->faults_ms), client, member);
        }
    }
}

void fuzz_write_joiners(void *context)
{
    struct fuzz *fuzz = context;

    for (uint64_t i = fuzz_servers(fuzz) - fuzz->joiners; i < fuzz_servers(fuzz); i++) {
        fuzz_print(fuzz, "at #ms start s#\n", fuzz_between(fuzz, 0, 2000), i + 1);
    }
}
