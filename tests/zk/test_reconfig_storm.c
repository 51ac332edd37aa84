/* Random ensembles whose members change during crashes, pauses and cuts. There must be only one
 * transaction for each zxid and one leader for each epoch; acknowledged writes must be in every
 * tree at the end; and the remaining members must agree and serve. TERRARIUM_SEEDS=A..B runs other
 * seeds. */
#include "zk/ensemble.h"

#include "protocol/trace.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct ensemble_world world;

#define STORM_ZXIDS   65536u
#define STORM_EPOCHS  4096u
#define STORM_WRITES  3000u
#define STORM_FIRST   5u /* servers of the first configuration */
#define STORM_JOINERS 2u

static struct {
    int64_t zxid;
    uint64_t hash;
} committed[STORM_ZXIDS];
static uint32_t leaders[STORM_EPOCHS]; /* 1 + process, for each epoch */
static char storm_error[200];

static void storm_say(const char *what, uint32_t process, uint64_t number)
{
    if (storm_error[0] == '\0') {
        snprintf(storm_error, sizeof storm_error, "s%u %s %llx", process + 1, what,
                 (unsigned long long)number);
    }
}

/* Record a transaction that was committed by a leader, or is being served. */
static void storm_commit(uint32_t process, const struct effect *effect)
{
    uint64_t slot = (effect->a * 0x9e3779b97f4a7c15u) % STORM_ZXIDS;

    while (committed[slot].zxid != 0 && committed[slot].zxid != (int64_t)effect->a) {
        slot = (slot + 1) % STORM_ZXIDS;
    }
    if (committed[slot].zxid != 0 && committed[slot].hash != effect->b) {
        storm_say("commits or serves another txn at zxid", process, effect->a);
    }
    committed[slot].zxid = (int64_t)effect->a;
    committed[slot].hash = effect->b;
}

static enum sim_verdict storm_tap(void *context, struct sim *sim, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    struct server_view view;

    (void)context;
    (void)sim;
    if (event->process >= world.servers) {
        return SIM_GO;
    }
    if (effect->id == TRACE_APPLY) {
        ensemble_view(&world, event->process, &view);
        if (view.serving) {
            storm_commit(event->process, effect);
        }
    } else if (effect->id == TRACE_COMMIT) {
        storm_commit(event->process, effect);
    } else if (effect->id == TRACE_ESTABLISHED) {
        ck_assert_uint_lt(effect->a, STORM_EPOCHS);
        if (leaders[effect->a] != 0 && leaders[effect->a] != event->process + 1) {
            storm_say("leads an epoch that has a leader:", event->process, effect->a);
        }
        leaders[effect->a] = event->process + 1;
    }
    return SIM_GO;
}

/* ---- faults ---- */

static void storm_fault(uint64_t seed, uint64_t step)
{
    uint64_t draw = sim_draw(world.sim, 910, seed, step);
    uint32_t victim = (uint32_t)((draw >> 8) % world.servers);
    uint32_t other = (uint32_t)((draw >> 16) % world.servers);
    uint32_t leader = ensemble_leader(&world);

    if ((draw >> 24) % 12 == 0) { /* the whole site loses power */
        for (uint32_t i = 0; i < world.servers; i++) {
            sim_crash(world.sim, i, SIM_POWER);
        }
    }
    switch (draw % 9) {
    case 0:
        sim_crash(world.sim, victim, SIM_KILL);
        return;
    case 1:
        sim_crash(world.sim, victim, SIM_POWER);
        return;
    case 2:
        if (leader != SIM_NONE) {
            sim_crash(world.sim, leader, SIM_POWER);
        }
        return;
    case 3:
        sim_pause(world.sim, victim);
        return;
    case 4:
        ensemble_cut(&world, victim, other, true);
        return;
    case 5:
        for (uint32_t i = 0; i < world.servers; i++) {
            ensemble_cut(&world, victim, i, true);
        }
        return;
    case 6:
        for (uint32_t i = 0; i < world.servers; i++) {
            ensemble_cut(&world, victim, i, false);
        }
        return;
    default:
        for (uint32_t i = 0; i < world.servers; i++) {
            sim_resume(world.sim, i);
            sim_start(world.sim, i);
        }
        return;
    }
}

/* ---- changes ---- */

static void storm_line(char *text, size_t capacity, uint32_t server, bool observer)
{
    snprintf(text, capacity, "server.%u=s%u:2888:3888:%s;2181", server + 1, server + 1,
             observer ? "observer" : "participant");
}

/* One or two servers join or change their role, and one may leave; or the members are given as a
 * whole list. */
static void storm_change(uint64_t seed, uint64_t step)
{
    uint64_t draw = sim_draw(world.sim, 912, seed, step);
    char joins[400] = "";
    char leaves[16];
    char line[100];
    uint32_t server = (uint32_t)((draw >> 8) % world.servers);

    if (draw % 5 == 0) {
        for (uint32_t i = 0; i < world.servers; i++) {
            if ((draw >> (16 + i)) % 3 != 0) {
                storm_line(line, sizeof line, i, (draw >> (32 + i)) % 4 == 0);
                strcat(joins, joins[0] == '\0' ? "" : ",");
                strcat(joins, line);
            }
        }
        ensemble_reconfig(&world, NULL, NULL, joins, -1);
        return;
    }
    storm_line(joins, sizeof joins, server, (draw >> 16) % 4 == 0);
    snprintf(leaves, sizeof leaves, "%u", (uint32_t)((draw >> 20) % world.servers) + 1);
    ensemble_reconfig(&world, draw % 5 == 1 ? NULL : joins, draw % 5 < 3 ? leaves : NULL, NULL, -1);
}

/* ---- the end ---- */

/* Is `process` a member for server `who`, or proposed as one? */
static bool storm_wants(uint32_t who, uint32_t process)
{
    struct server_view view;

    ensemble_view(&world, who, &view);
    return membership_find(view.ensemble->committed, process + 1) != NULL ||
           (view.ensemble->seen != NULL &&
            membership_find(view.ensemble->seen, process + 1) != NULL);
}

/* The newest committed membership that a server knows, among these servers, with the newest one
 * seen. */
static const struct membership *storm_members(uint32_t *who)
{
    const struct membership *best = NULL;
    uint64_t best_seen = 0;

    for (uint32_t i = 0; i < world.servers; i++) {
        struct server_view view;
        ensemble_view(&world, i, &view);
        if (view.ensemble != NULL &&
            (best == NULL || view.ensemble->committed->version > best->version ||
             (view.ensemble->committed->version == best->version && view.ensemble->seen != NULL &&
              view.ensemble->seen->version > best_seen))) {
            best = view.ensemble->committed;
            best_seen = view.ensemble->seen == NULL ? 0 : view.ensemble->seen->version;
            *who = i;
        }
    }
    return best;
}

static bool storm_file(uint32_t process, const char *name, struct file_view *found)
{
    for (uint32_t i = 0; sim_file_at(world.sim, process, i, found); i++) {
        if (found->dir == DIR_CONF && span_is(found->name, name)) {
            return true;
        }
    }
    return false;
}

/* A server was removed, stopped, and added again, so its configuration lacks itself. Do what an
 * operator would: copy the files of a running server. */
static void storm_repair(uint32_t process, uint32_t from, uint64_t version)
{
    struct file_view file;
    char name[64];
    char text[4096];
    const char *end;

    ck_assert(storm_file(process, "zoo.cfg", &file));
    ck_assert_uint_lt(file.size, sizeof text - 100);
    memcpy(text, file.bytes.at, file.size);
    text[file.size] = '\0';
    end = strstr(text, "dynamicConfigFile=");
    ck_assert_ptr_nonnull(end);
    snprintf(name, sizeof name, "zoo.cfg.dynamic.%llx", (unsigned long long)version);
    snprintf(text + (end - text), 100, "dynamicConfigFile=%s\n", name);
    ck_assert(storm_file(from, name, &file));
    ck_assert_int_eq(sim_file_put(world.sim, process, DIR_CONF, span_text(name), file.bytes),
                     ERR_OK);
    ck_assert_int_eq(
        sim_file_put(world.sim, process, DIR_CONF, span_text("zoo.cfg"), span_text(text)), ERR_OK);
    if (storm_file(from, "zoo.cfg.dynamic.next", &file)) {
        ck_assert_int_eq(sim_file_put(world.sim, process, DIR_CONF, file.name, file.bytes), ERR_OK);
    }
    sim_start(world.sim, process);
}

static bool storm_members_agree(const struct membership *members)
{
    int64_t zxid = -1;
    uint64_t digest = 0;

    for (uint32_t i = 0; i < members->count; i++) {
        struct server_view view;
        ensemble_view(&world, (uint32_t)members->members[i].sid - 1, &view);
        if (!view.serving || view.tree == NULL ||
            view.ensemble->committed->version != members->version) {
            return false;
        }
        if (zxid != -1 && (tree_zxid(view.tree) != zxid || tree_digest(view.tree) != digest)) {
            return false;
        }
        zxid = tree_zxid(view.tree);
        digest = tree_digest(view.tree);
    }
    return true;
}

/* Wait until all members agree; returns the process of a serving one. SIM_NONE if that takes too
 * long. */
static uint32_t storm_settle(void)
{
    for (int i = 0; i < 300; i++) {
        const struct membership *members;
        uint32_t who = 0;

        ensemble_run(&world, 1000);
        members = storm_members(&who);
        ck_assert_ptr_nonnull(members);
        if (storm_members_agree(members)) {
            return (uint32_t)members->members[0].sid - 1;
        }
        for (uint32_t m = 0; i > 30 && m < world.servers; m++) {
            if (!sim_is_up(world.sim, m) && storm_wants(who, m)) {
                storm_repair(m, who, members->version);
                break;
            }
        }
    }
    return SIM_NONE;
}

static void storm_run(uint64_t seed)
{
    static uint64_t tags[STORM_WRITES];
    char config[300];
    char path[32];
    uint32_t count = 0;
    uint32_t member;
    struct server_view view;
    struct sim_finding finding;

    memset(committed, 0, sizeof committed);
    memset(leaders, 0, sizeof leaders);
    storm_error[0] = '\0';
    snprintf(config, sizeof config,
             "reconfigEnabled=true\nskipACL=yes\nsnapCount=%u\ncommitLogCount=%u\n"
             "snapshotSizeFactor=%s\n",
             seed % 4 == 0 ? 100000u : 4u + (unsigned)(seed % 40),
             seed % 4 == 1 ? 500u : 1u + (unsigned)(seed % 23), seed % 5 == 0 ? "-1" : "0.33");
    ensemble_open_joiners(&world, STORM_FIRST, STORM_JOINERS, seed, config);
    ensemble_weather(&world, sim_draw(world.sim, 911, seed, 0));
    sim_add_tap(world.sim, 1u << SIM_AT_TRACE, storm_tap, NULL);
    ensemble_run(&world, 3000);
    for (uint32_t i = STORM_FIRST; i < world.servers; i++) {
        sim_start(world.sim, i);
    }
    ensemble_run(&world, 2000);
    for (uint64_t step = 0; step < 250; step++) {
        for (uint64_t burst = sim_draw(world.sim, 913, seed, step) % 8; burst > 0; burst--) {
            snprintf(path, sizeof path, "/n%u", count);
            tags[count++] = ensemble_create(&world, path, "1");
        }
        ensemble_run(&world, sim_draw(world.sim, 914, seed, step) % 40);
        if (step % 4 == 0) {
            storm_change(seed, step);
            ensemble_run(&world, sim_draw(world.sim, 915, seed, step) % 30);
        }
        if (step % 9 == 0) {
            storm_fault(seed, step);
        }
        ensemble_run(&world, 250);
        ck_assert_msg(storm_error[0] == '\0', "seed %llu: %s", (unsigned long long)seed,
                      storm_error);
    }
    ensemble_heal(&world);
    member = storm_settle();
    ck_assert_msg(storm_error[0] == '\0', "seed %llu: %s", (unsigned long long)seed, storm_error);
    if (sim_get_finding(world.sim, &finding)) {
        ck_abort_msg("seed %llu: %s", (unsigned long long)seed, finding.why);
    }
    ck_assert_msg(member != SIM_NONE, "seed %llu: the members do not agree",
                  (unsigned long long)seed);
    ensemble_view(&world, member, &view);
    for (uint32_t i = 0; i < count; i++) {
        snprintf(path, sizeof path, "/n%u", i);
        if (world.answered[tags[i]] && world.code[tags[i]] == 0) {
            ck_assert_msg(tree_find(view.tree, span_text(path)) != NULL,
                          "seed %llu: acknowledged %s is lost", (unsigned long long)seed, path);
        }
    }
    if (getenv("STORM_PRINT") != NULL) {
        printf("seed %llu: version %llx at epoch %lld, %u members\n", (unsigned long long)seed,
               (unsigned long long)view.ensemble->committed->version, (long long)view.epoch,
               view.ensemble->committed->count);
    }
    ensemble_close(&world);
}

START_TEST(test_members_change_in_storms)
{
    unsigned long long from = 1;
    unsigned long long to = 20;
    const char *seeds = getenv("TERRARIUM_SEEDS");

    if (seeds != NULL) {
        ck_assert_int_eq(sscanf(seeds, "%llu..%llu", &from, &to), 2);
    }
    for (unsigned long long seed = from; seed <= to; seed++) {
        storm_run(seed);
    }
}
END_TEST

Suite *suite_reconfig_storm(void)
{
    Suite *suite = suite_create("reconfig_storm");
    TCase *tcase = tcase_create("storm");

    tcase_set_timeout(tcase, 600);
    tcase_add_test(tcase, test_members_change_in_storms);
    suite_add_tcase(suite, tcase);
    return suite;
}
