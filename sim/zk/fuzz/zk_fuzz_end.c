#include "sim/zk/fuzz/zk_fuzz_in.h"

#include "base/text.h"
#include "sim/scenario/scenario.h"

/* - the end of a random world: faults stop, or just enough servers are repaired. Those servers must
 * then serve requests. */

/* The servers that must agree at the end: all except non-members and Byzantine servers. */
static void put_together(struct fuzz *fuzz)
{
    if (fuzz->liar != 0) {
        fuzz_put(fuzz, "{");
        fuzz_put_honest(fuzz, ", ");
        fuzz_put(fuzz, "}");
    } else {
        fuzz_put(fuzz, fuzz->joiners > 0 ? "{leader, followers}" : "all");
    }
}

/* Each client writes once more: earlier requests must not block it. */
static void put_writes(struct fuzz *fuzz)
{
    fuzz_put(fuzz, "\nat +0s    start clients"); /* a client may have died just before */
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "\nat +0s    c# create /end# \"1\" as w#", i, i, i);
    }
    for (uint64_t i = 1; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "\nwithin 60s of progress expect w# is over", i);
    }
}

/* The other clients may have lost their sessions, their logins or their servers. A leader whose
 * disk has failed, or whose epoch is full, may notice that only at the first write. So may one that
 * has lost its quorum, if the world has not waited for all servers. */
void fuzz_put_last_write(struct fuzz *fuzz, const char *core)
{
    if (fuzz_is_byzantine_world(fuzz)) {
        return;
    }
    fuzz_enter(fuzz, WORLD_CLIENTS);
    fuzz_put(fuzz, "client    c91 timeout=40s reopen=yes start=400s");
    fuzz_put(fuzz, core == NULL ? "" : " servers=");
    fuzz_put(fuzz, core == NULL ? "" : core);
    fuzz_put_sasl_login(fuzz, 91);
    fuzz_put(fuzz, "\n");
    fuzz_enter(fuzz, WORLD_RECOVERY);
    fuzz_put(fuzz, "\nat +0s    restart c91\nwithin 60s of progress expect connected c91\n");
    if (core != NULL || fuzz->short_epochs || fuzz->joiners > 0 || fuzz->own_members) {
        fuzz_put(
            fuzz,
            "at +0s    c91 set / \"last\" as First\nwithin 60s of progress expect First is over\n");
        if (core != NULL) { /* a leader with a stuck disk still commits until syncLimit */
            fuzz_print(fuzz, "at +#ms\nwithin 90s of progress expect available {",
                       (fuzz->sync_ticks + 2) * fuzz->tick_ms);
            fuzz_put(fuzz, core);
            fuzz_put(fuzz, "}\n");
        }
        fuzz_put(fuzz, "within 60s of progress expect connected c91\n");
    }
    /* A full tree takes only writes that do not grow it. */
    fuzz_put(fuzz, fuzz_is_set(fuzz, "terrarium.maxTreeBytes")
                       ? "at +0s    c91 set / \"\" as Last\n"
                       : "at +0s    c91 set / \"last\" as Last\n");
    fuzz_put(fuzz, fuzz->short_epochs ? "within 60s of progress expect value / \"last\" at leader"
                                      : "within 60s of progress expect Last is acknowledged");
}

static void put_healed_end(struct fuzz *fuzz)
{
    fuzz_enter(fuzz, WORLD_RECOVERY);
    fuzz_put(fuzz, "within 90s expect leader ready");
    if (fuzz->liar != 0 && fuzz->joiners > 0) { /* no role selects the honest members */
        put_writes(fuzz);
        return;
    }
    fuzz_put(fuzz, "\nwithin 90s of progress expect converged ");
    put_together(fuzz);
    put_writes(fuzz);
    /* A deposed leader agrees with the others until the new epoch has had a write. */
    fuzz_put(fuzz, "\nwithin 90s of progress expect converged ");
    put_together(fuzz);
    fuzz_put_last_write(fuzz, NULL);
    fuzz_put(fuzz, "\nwithin 30s of progress expect converged ");
    put_together(fuzz);
}

/* A permanent fault, if the world has such faults. */
static void put_broken(struct fuzz *fuzz, uint64_t server)
{
    static const struct {
        uint32_t kind;
        const char *words;
    } rows[] = {
        {KIND_CRASH, "crash s#"},         {KIND_CRASH, "crash s#"},
        {KIND_PAUSE, "pause s#"},         {KIND_CUT, "isolate s#"},
        {KIND_CUT, "cut everyone -> s#"}, {KIND_CUT, "cut s# -> everyone"},
        {KIND_DISK_ERROR, "eio s#"},      {KIND_DISK_FULL, "full s#"},
        {KIND_DISK_STUCK, "stuck s#"},
    };
    uint64_t row = fuzz_below(fuzz, sizeof(rows) / sizeof(rows[0]));

    if (fuzz_has(fuzz, kind_set_of(rows[row].kind))) {
        fuzz_put(fuzz, "          ");
        fuzz_print(fuzz, rows[row].words, server);
        fuzz_put(fuzz, "\n");
    }
}

void fuzz_put_first_synchronisation(struct fuzz *fuzz, const char *core)
{
    fuzz_put(fuzz, "within 1us await not synchronised {");
    fuzz_put(fuzz, core);
    fuzz_put(fuzz, "}\n          repair all\n          start all\n          resume all\n"
                   "within 120s expect synchronised {");
    fuzz_put(fuzz, core);
    fuzz_put(fuzz, "}\n");
}

/* Just enough voters recover, and the others never do. If all recovered, the run could not detect a
 * server that waits forever for a faulty one. */
static void put_core_end(struct fuzz *fuzz)
{
    uint64_t left = fuzz->voters / 2 + 1;
    uint64_t broken = 0;
    char core[40];
    struct text text;

    text_init(&text, core, sizeof(core));
    for (uint64_t server = 1; server <= fuzz->voters; server++) {
        if (fuzz_below(fuzz, fuzz->voters - server + 1) < left) {
            text_str(&text, left == fuzz->voters / 2 + 1 ? "s" : ",s");
            text_u64(&text, server);
            left--;
        } else {
            broken |= UINT64_C(1) << server;
        }
    }
    fuzz_put_first_synchronisation(fuzz, core);
    for (uint64_t server = 1; server <= fuzz->voters; server++) {
        if ((broken >> server & 1) != 0) {
            put_broken(fuzz, server);
        }
    }
    fuzz_enter(fuzz, WORLD_RECOVERY);
    fuzz_put(fuzz, "within 90s of progress expect available {");
    fuzz_put(fuzz, core);
    fuzz_put(fuzz, "}\nat +0s    start clients\nat +0s    c1 create /end \"1\" as w1\n"
                   "within 60s of progress expect w1 is over");
    fuzz_put_last_write(fuzz, core);
    fuzz_put(fuzz, "\nwithin 60s of progress expect converged {");
    fuzz_put(fuzz, core);
    fuzz_put(fuzz, "}");
}

/* A server may detect corruption only now. */
static void put_repairs(struct fuzz *fuzz)
{
    bool refuses = fuzz_has(fuzz, BIT(DAMAGE)) || fuzz_keeps_parts(fuzz);

    for (uint64_t server = 1; refuses && server <= fuzz_servers(fuzz); server++) {
        fuzz_print(fuzz, "at #ms start s#\n", fuzz->faults_ms + 6000, server);
        fuzz_put_refusal(fuzz, server);
        /* A server that has lost its vote gets all data from the leader, but without its vote there
         * may never be a leader. */
        fuzz_print(fuzz, "at #ms\nwhen voteless s#\nwhen expendable s#\n          crash s#\n",
                   fuzz->faults_ms + 10000, server, server, server);
        fuzz_print(fuzz, "          wipe s#\n          start s#\n", server, server);
    }
}

/* Slow disks stay slow, with two exceptions. If connections keep breaking until the end, a server
 * that reconnects must catch up before the next break. If few concurrent requests are allowed, the
 * queued ones would take minutes. */
static void put_slow_disks(struct fuzz *fuzz)
{
    random_part_enter(&fuzz->draws, PART_SLOW_DISKS);
    for (uint64_t server = 1; server <= fuzz_servers(fuzz); server++) {
        uint64_t low_ms = fuzz_between(fuzz, 50, 100);
        uint64_t high_ms = fuzz_between(fuzz, 100, 200);

        if (!fuzz_one_in(fuzz, 3) && fuzz_has(fuzz, BIT(DISK_SLOW)) &&
            (fuzz->drawn & BIT(BREAK)) == 0 && !fuzz->few_at_once) {
            fuzz_print(fuzz, "          slow s# #ms..#ms\n", server, low_ms, high_ms);
        }
    }
}

/* Servers may halt when out of memory or when files are corrupt, and a real one if its disk fails
 * while it starts. Byzantine worlds have their own check. */
static bool may_halt(const struct fuzz *fuzz)
{
    const kind_set errors = BIT(DISK_ERROR) | BIT(DISK_FULL) | BIT(SYNC_FAILS);

    return fuzz_has(fuzz, KINDS_BEHAVIOURS) ||
           (fuzz->drawn &
            (BIT(MEMORY) | KINDS_LOSS | (fuzz->ask->traits.has_commands ? errors : 0))) != 0;
}

/* Byzantine servers stay down, while their effects on the others remain. If the honest servers may
 * be too few for a quorum, the Byzantine ones keep running and behave correctly instead. */
static void put_faulty_end(struct fuzz *fuzz)
{
    bool needed =
        fuzz->joiners > 0 || 2 * (uint32_t)__builtin_popcountll(fuzz->faulty) >= fuzz->voters;

    for (uint64_t id = 1; id <= fuzz_servers(fuzz) && !needed; id++) {
        if (fuzz_is_faulty(fuzz, id)) {
            fuzz_print(fuzz, "          stop s#\n", id);
        }
    }
    if (fuzz_has(fuzz, BIT(TWIN))) {
        fuzz_print(fuzz, "          stop t#\n", fuzz->liar);
    }
}

static void put_gradual_end(struct fuzz *fuzz)
{
    uint64_t idle_ms;

    if (fuzz_is_byzantine_world(fuzz)) { /* the effects of forged messages may come late */
        idle_ms = fuzz_one_in(fuzz, 2) ? fuzz_between(fuzz, 10000, 60000) : 0;
    } else {
        idle_ms = fuzz_one_in(fuzz, 3) ? fuzz_spread(fuzz, 10000, 60000) : 0;
    }
    fuzz_enter(fuzz, WORLD_REPAIRS);
    if (fuzz_one_in(fuzz, 3) && fuzz_has(fuzz, BIT(SITE))) {
        /* After this crash all state comes from the disks, and no newer state hides it. */
        fuzz_print(fuzz, "at #ms crash all for 100ms\n", fuzz->faults_ms + 5000);
    }
    put_repairs(fuzz);
    fuzz_print(fuzz, "at #ms ", fuzz->faults_ms + 6000);
    world_text_put_repairs(fuzz->out, "all");
    fuzz_put(fuzz, "          resume clients\n"); /* a chain may have been cut short */
    put_faulty_end(fuzz);
    put_slow_disks(fuzz);
    random_part_enter(&fuzz->draws, PART_EXPECTATIONS);
    if (fuzz->joiners == 0 && fuzz->liar == 0 && fuzz->voters > 1 && fuzz_one_in(fuzz, 2) &&
        !fuzz->weighted && !fuzz_has(fuzz, BIT(DECAY))) {
        put_core_end(fuzz);
    } else {
        put_healed_end(fuzz);
    }
    /* Some worlds continue without load: sessions must survive what has happened. */
    fuzz_print(fuzz, "\nat +#ms end\nrun       400s\n", idle_ms);
}

void fuzz_write_end(void *context)
{
    static const struct fuzz_pace pace = {.fsync_ms = FUZZ_FSYNC_MOST_MS,
                                          .write_ms =
                                              2 * FUZZ_FSYNC_MOST_MS + 3 * FUZZ_DELAY_MOST_MS};
    struct fuzz *fuzz = context;

    if (fuzz_has(fuzz, BIT(SUDDEN))) {
        fuzz_write_sudden_end(fuzz, &pace,
                              fuzz_between(fuzz, fuzz->faults_ms / 2, fuzz->faults_ms));
    } else {
        put_gradual_end(fuzz);
    }
    if (!may_halt(fuzz)) {
        fuzz_add(fuzz, WORLD_EXPECTATIONS, "never     expect halted\n");
    }
}

/* A process may still exit because of the last fault, so all are started twice. */
void fuzz_write_calm_end(struct fuzz *fuzz)
{
    fuzz_enter(fuzz, WORLD_REPAIRS);
    fuzz_print(fuzz, "at end by <calm> ");
    world_text_put_repairs(fuzz->out, "everyone");
    fuzz_put(fuzz, "at +5s    start all\n");
    fuzz_enter(fuzz, WORLD_RECOVERY);
    fuzz_put(fuzz, "within 90s expect leader ready\nwithin 90s of progress expect converged ");
    fuzz_put(fuzz, fuzz_is_set(fuzz, "reconfigEnabled") ? "{leader, followers}" : "all");
    fuzz_put_last_write(fuzz, NULL);
    fuzz_put(fuzz, "\nat +0s    end\nrun       400s\n");
}

/* ---- the same expectations for a scenario that was not generated ---- */

/* True if the membership can differ from the servers of the cluster. */
static bool changes_members(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_action *action = scenario->lines[i].action;

        if (action != NULL && action->verb != NULL && strcmp(action->verb->name, "reconfig") == 0) {
            return true;
        }
    }
    for (uint32_t i = 0; i < scenario->guest->option_count; i++) {
        if (strcmp(scenario->guest->options[i].name, "joiners") == 0) {
            return scenario->cluster_args[i].number > 0;
        }
    }
    return false;
}

/* A session may have expired, so only the write of a new session must succeed. */
static void put_new_session(struct span client, struct bytes *out)
{
    static const char *const steps[][2] = {
        {" close as Closed\n", "Closed is over\n"},
        {" reopen as Reopened\n", "Reopened is over\n"},
        {" create /recovered -s as Written\n", "Written is acknowledged\n"},
    };

    for (uint32_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        draws_put(out, "at +0s    ");
        bytes_raw(out, client.at, client.len);
        draws_put(out, steps[i][0]);
        draws_put(out, "within 60s expect ");
        draws_put(out, steps[i][1]);
    }
}

static bool is_application(const struct scn_line *line)
{
    for (uint32_t i = 0; i < line->token_count; i++) {
        if (span_is(line->tokens[i].key, "program")) {
            return true;
        }
    }
    return false;
}

/* If the membership changes, a client may know only servers that have left, so none writes. */
void fuzz_write_recovery(const struct scenario *scenario, struct bytes *out)
{
    uint32_t client = scenario->line_count; /* the first built-in one */
    bool has_application = false;

    for (uint32_t i = scenario->line_count; i-- > 0;) {
        if (scenario->lines[i].kind == SCN_CLIENT) {
            has_application = has_application || is_application(&scenario->lines[i]);
            client = is_application(&scenario->lines[i]) ? client : i;
        }
    }
    draws_put(out, "within 90s expect leader ready\n");
    if (changes_members(scenario)) {
        draws_put(out, "within 90s expect converged {leader, followers}\n");
        return;
    }
    draws_put(out, "within 90s expect converged all\n");
    if (client < scenario->line_count) {
        draws_put(out, has_application ? ""
                                       : "at +0s    clients create /recovered -s as Answered\n"
                                         "within 60s expect Answered is over\n");
        put_new_session(scenario->names[scenario->lines[client].name].text, out);
        draws_put(out, "within 30s expect converged all\n");
    }
}
