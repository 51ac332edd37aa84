/* zk_fuzz_programs.c - random worlds for unmodified programs (docs/reference/searches.md). */
#include "sim/zk/fuzz/zk_fuzz_in.h"

#include "base/array.h"
#include "sim/generate/random/dense_system.h"
#include "sim/programs/programs.h"
#include "sim/scenario/scenario.h"

/* ---- what the programs can take ---- */

/* Faults of clocks are missing, because no lease survives them. */
#define KINDS_FOR_APPLICATIONS                                                      \
    (BIT(CRASH) | BIT(SITE) | BIT(PAUSE) | BIT(CUT) | BIT(BREAK) | BIT(SLOW_LINK) | \
     BIT(DISK_STUCK) | BIT(HOLDER))

/* The other kinds need hooks in the server, or its admin commands, or checks that are off. */
static kind_set kinds_for(const struct traits *traits)
{
    const kind_set real = (fuzz_kinds_in(IN_USUAL) & ~BIT(MEMORY)) | BIT(HOLDER);

    return (traits->has_applications ? KINDS_FOR_APPLICATIONS : KINDS_EVERY) &
           (traits->has_apache ? real & ~fault_kinds_breaking_apache() : KINDS_EVERY) &
           (traits->has_binaries ? real | BIT(SETTINGS) : KINDS_EVERY);
}

kind_set fuzz_kinds_for_programs(const struct fuzz *fuzz)
{
    return kinds_for(&fuzz->ask->traits);
}

static uint32_t voters_for(const struct traits *traits)
{
    const struct programs *programs = programs_of(traits);
    uint32_t voters = traits->has_apache ? 3 : 0;

    for (uint32_t i = 0; i < programs->count; i++) {
        uint64_t id;

        if (programs->commands[i].kind != PROGRAM_APPLICATION &&
            text_parse_u64(span_text(programs->commands[i].name + 1), &id) == ERR_OK) {
            id = id < 3 ? 3 : id > 9 ? 9 : id | 1;
            voters = id > voters ? (uint32_t)id : voters;
        }
    }
    return voters;
}

uint32_t fuzz_voters_for_programs(const struct fuzz *fuzz)
{
    return voters_for(&fuzz->ask->traits);
}

/* For the worlds that do not choose a size. */
static uint32_t usual_voters(const struct world_options *ask)
{
    const uint32_t voters = ask->servers != 0 ? ask->servers : voters_for(&ask->traits);

    return voters == 0 ? 3 : voters;
}

/* ---- the operator ---- */

kind_set fuzz_operator_kinds(const struct world_options *ask)
{
    const struct programs *programs = programs_of(&ask->traits);

    if (!ask->traits.has_programs) {
        return 0;
    }
    return (actions_have(programs, PART_ACTION) ? BIT(ACTION) : 0) |
           (actions_have(programs, PART_NEXT) ? BIT(UPGRADE) : 0);
}

void fuzz_write_actions(void *context)
{
    struct fuzz *fuzz = context;
    char rooms[64][4];
    struct span names[ARRAY_COUNT(rooms)];
    struct random_operator op = {programs_of(&fuzz->ask->traits), &fuzz->draws, fuzz->out, names,
                                 .servers = 0};

    for (; op.servers < fuzz_servers(fuzz) && op.servers < ARRAY_COUNT(names); op.servers++) {
        struct text name;

        text_init(&name, rooms[op.servers], sizeof(rooms[0]));
        text_format(&name, "s%u", op.servers + 1);
        names[op.servers] = span_text(name.at);
    }
    if (fuzz_has(fuzz, BIT(ACTION))) {
        random_scatter_actions(&op, PART_ACTIONS, fuzz->faults_ms);
    }
    if (fuzz_has(fuzz, BIT(UPGRADE))) {
        random_scatter_upgrades(&op, PART_ACTIONS, fuzz->faults_ms);
    }
}

/* ---- worlds for applications ---- */

/* What the user's file already has. */
struct base {
    const struct scenario *scenario; /* may be NULL */
    bool has_fuzz, has_holder;
    uint64_t run_ms; /* 0: it has no such line */
    uint32_t clients;
    struct span names[GUEST_PROCESS_MAX];
};

static void read_base(struct base *base)
{
    const struct scenario *scenario = base->scenario;

    for (uint32_t i = 0; scenario != NULL && i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind == SCN_RUN) {
            base->run_ms = line->time_us / 1000 + 1;
        }
        base->has_fuzz |= line->kind == SCN_FUZZ;
        base->has_holder |=
            line->condition.words.len > 0 && line->condition.kind == SCN_IF_GUEST &&
            strcmp(scenario->guest->conditions[line->condition.index].name, "exclusive") == 0;
    }
    for (uint32_t i = 0; scenario != NULL && i < scenario->name_count; i++) {
        if (scn_client_line(scenario, i) != NULL) {
            base->names[base->clients++] = scenario->names[i].text;
        }
    }
}

/* So many copies of a single program, or two of each. Returns the number of clients. */
static uint32_t put_copies(const struct world_options *ask, uint64_t copies, struct bytes *out)
{
    const struct programs *programs = programs_of(&ask->traits);
    uint32_t applications = 0;
    uint32_t clients = 0;

    for (uint32_t i = 0; i < programs->count; i++) {
        applications += programs->commands[i].kind == PROGRAM_APPLICATION;
    }
    for (uint32_t i = 0; i < programs->count; i++) {
        for (uint64_t k = 0; programs->commands[i].kind == PROGRAM_APPLICATION &&
                             k < (applications == 1 ? copies : 2);
             k++) {
            draws_put(out, "client    c");
            draws_put_u64(out, ++clients);
            draws_put(out, " program=");
            draws_put(out, programs->commands[i].name);
            draws_put(out, "\n");
        }
    }
    return clients;
}

static void put_target(struct fuzz *fuzz, const struct base *base, bool holder, uint64_t draw)
{
    if (holder && base->has_holder) {
        fuzz_put(fuzz, "holder");
    } else if (base->clients > 0) {
        bytes_raw(fuzz->out, base->names[draw % base->clients].at,
                  base->names[draw % base->clients].len);
    } else {
        fuzz_print(fuzz, "c#", draw % fuzz->clients + 1);
    }
}

/* Half of the faults outlast a usual session timeout. @ stands for a client. */
static void put_fault(struct fuzz *fuzz, const struct base *base)
{
    static const struct {
        uint32_t kind;
        const char *words;
    } rows[] = {
        {KIND_CUT, "isolate @"},
        {KIND_CUT, "isolate @"},
        {KIND_CUT, "cut @ -> all"},
        {KIND_CUT, "cut all -> @"},
        {KIND_PAUSE, "pause @"},
        {KIND_CRASH, "crash @"},
        {KIND_BREAK, "break @ <-> all"},
        {KIND_SLOW_LINK, "delay @ <-> all [5..50]ms..[60..300]ms"},
        {KIND_CRASH, "crash <server>"},
        {KIND_SITE, "crash all"},
        {KIND_PAUSE, "pause <server>"},
        {KIND_CUT, "isolate <server>"},
        {KIND_CUT, "cut <server> <-> all"},
        {KIND_DISK_STUCK, "stuck <server>"},
    };
    uint64_t row = fuzz_below(fuzz, ARRAY_COUNT(rows));
    uint64_t at_ms = fuzz_between(fuzz, 1, fuzz->faults_ms);
    uint64_t for_ms =
        fuzz_one_in(fuzz, 2) ? fuzz_spread(fuzz, 50, 8000) : fuzz_between(fuzz, 8, 45) * 1000;
    bool holder = !fuzz_one_in(fuzz, 3) && fuzz_has(fuzz, BIT(HOLDER));
    uint64_t client = fuzz_below(fuzz, UINT32_MAX);
    const char *mark = strchr(rows[row].words, '@');

    if (!fuzz_has(fuzz, kind_set_of(rows[row].kind))) {
        return;
    }
    fuzz_print(fuzz, "at #ms ", at_ms);
    if (mark != NULL) {
        bytes_raw(fuzz->out, rows[row].words, (size_t)(mark - rows[row].words));
        put_target(fuzz, base, holder, client);
    }
    fuzz_print(fuzz, mark == NULL ? rows[row].words : mark + 1);
    if (rows[row].kind != KIND_BREAK) {
        fuzz_print(fuzz, " for #ms", for_ms);
    }
    fuzz_put(fuzz, "\n");
}

/* The client cannot know whether its request took effect. The triggers come at every step of its
 * usual loop, because a random time would mostly hit the first one. */
static void put_lost_message(struct fuzz *fuzz, const struct base *base)
{
    static const char *const ordinals[] = {"", ", 2nd", ", 3rd", ", 4th", ", 5th", ", 6th"};
    uint64_t client = fuzz_below(fuzz, UINT32_MAX);
    bool lasts = fuzz_one_in(fuzz, 5) && fuzz_has(fuzz, BIT(CUT));

    fuzz_print(fuzz, "at #ms\nbefore    ", fuzz_between(fuzz, 1, fuzz->faults_ms));
    put_target(fuzz, base, false, client);
    fuzz_put(fuzz, fuzz_one_in(fuzz, 4) ? " sends any to any" : " receives REPLY from any");
    fuzz_put(fuzz, FUZZ_PICK(fuzz, ordinals));
    fuzz_put(fuzz, lasts ? "\n          isolate " : "\n          break ");
    put_target(fuzz, base, false, client);
    fuzz_print(fuzz, lasts ? " for [1..10]s\n" : " <-> all\n");
}

static void put_ensemble_faults(struct fuzz *fuzz)
{
    random_part_enter(&fuzz->draws, PART_ENSEMBLE_PAUSE);
    if (fuzz_one_in(fuzz, 6) && fuzz_has(fuzz, BIT(PAUSE))) {
        fuzz_print(fuzz, "at #ms pause all for [1..20]s\n", fuzz_between(fuzz, 1, fuzz->faults_ms));
    }
    random_part_enter(&fuzz->draws, PART_ENSEMBLE_WIPE);
    if (fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, BIT(WIPE))) {
        fuzz_print(fuzz,
                   "at #ms allow-fork\n          crash all\n          wipe all\n"
                   "at +[1..10]s start all\n",
                   fuzz_between(fuzz, 1, fuzz->faults_ms));
    }
}

void fuzz_write_applications(struct fuzz *fuzz)
{
    struct base base = {.scenario = fuzz->ask->base};
    uint64_t faults;

    random_part_enter(&fuzz->draws, PART_APPLICATIONS);
    fuzz->faults_ms = fuzz_between(fuzz, 20, 45) * 1000;
    fuzz->voters = usual_voters(fuzz->ask);
    if (base.scenario != NULL && base.scenario->cluster != NULL) {
        fuzz->voters = base.scenario->server_count;
    } else {
        fuzz_print(fuzz, "cluster   zookeeper voters=#\n", (uint64_t)fuzz->voters);
    }
    read_base(&base);
    fuzz->faults_ms = base.run_ms > 0 ? base.run_ms : fuzz->faults_ms;
    random_put_base(base.scenario, false, fuzz->out);
    if (base.clients == 0) {
        fuzz->clients = put_copies(fuzz->ask, fuzz_between(fuzz, 2, 3), fuzz->out);
    }
    random_put_warmup(fuzz->ask, NULL, fuzz->out);
    if (!base.has_fuzz) {
        fuzz_print(fuzz, "fuzz      delay=[50..500]us..[600..20000]us\n");
    }
    faults = fuzz_between(fuzz, 2, APPLICATION_FAULTS_MOST);
    for (uint64_t i = 0; i < faults; i++) {
        random_part_enter_variant(&fuzz->draws, PART_APPLICATION_FAULTS, i);
        put_fault(fuzz, &base);
    }
    put_ensemble_faults(fuzz);
    fuzz_write_actions(fuzz);
    if (fuzz_has(fuzz, BIT(STALL))) {
        random_put_stalls(&fuzz->draws, PART_STALLS, "clients", fuzz->faults_ms, fuzz->out);
    }
    for (uint64_t i = 0; i < LOST_MESSAGES_MOST; i++) {
        random_part_enter_variant(&fuzz->draws, PART_LOST_MESSAGES, i);
        if (fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, BIT(BREAK))) {
            put_lost_message(fuzz, &base);
        }
    }
    fuzz_print(fuzz, "at #ms ", fuzz->faults_ms + 20000);
    world_text_put_repairs(fuzz->out, "everyone");
    random_put_base(base.scenario, true, fuzz->out);
    fuzz_print(fuzz, "at +10s   end\nrun       #ms\n", fuzz->faults_ms + 600000);
}

/* ---- dense worlds ---- */

static void write_dense_setup(const struct world_options *ask, struct world_text *text)
{
    struct base base = {.scenario = ask->base};

    read_base(&base);
    if (ask->base == NULL || ask->base->cluster == NULL) {
        draws_put(&text->options, " voters=");
        draws_put_u64(&text->options, usual_voters(ask));
    }
    if (ask->traits.has_applications && base.clients == 0) {
        (void)put_copies(ask, 3, &text->sections[WORLD_CLIENTS]);
    }
}

/* All worlds have the tick of the calibration. A server that misses a few seconds of writes needs a
 * snapshot, and hundreds of snapshots would exceed the memory of a world. */
static const char *const server_lines[] = {
    ("cluster   zookeeper tick=200ms snapcount=[20..120] commitlog=[4..100] "
     "config=\"autopurge.purgeInterval=3s\""),
    "client    c1 timeout=[1s..4s] reopen=yes order=shuffle",
    "client    c2 timeout=[2s..4s] reopen=yes order=shuffle",
    "client    c3 timeout=4s reopen=yes",
    "at 1ms    c1 create /x0 \"0\"",
    "at 1ms    c3 create /x1 \"0\"",
    NULL};

static const char *const server_workload[] = {"every #ms until #ms c1 set /x0 \"$n\"",
                                              "every #ms until #ms c1 create /e-$n \"$n\" -e",
                                              "every #ms until #ms c2 create /q- \"$n\" -s",
                                              "every #ms until #ms c2 [sync|get] /x1",
                                              "every #ms until #ms c3 set /x1 \"$n\"",
                                              "every #ms until #ms c3 get /x0 -w",
                                              NULL};

static const char *const application_lines[] = {"at +10s", /* they finish their work */
                                                NULL};

/* Apache needs seconds of CPU time for each of the many restarts, and often fails to come back. */
bool fuzz_describe_dense(const struct world_options *ask, struct dense_system *system)
{
    const bool applications = ask->traits.has_applications;
    struct base base = {.scenario = ask->base};

    read_base(&base);
    *system = (struct dense_system){
        .kinds = kinds_for(&ask->traits) | fuzz_operator_kinds(ask) | BIT(EPISODE) | BIT(EVENT) |
                 (applications ? 0 : BIT(STALL)),
        .lines = applications ? application_lines : server_lines,
        .write_setup = write_dense_setup,
        .workload = applications ? NULL : server_workload,
        .warmup = applications ? NULL : "leader ready",
        .elected = "notes established",
        .holder = base.has_holder && !kind_set_has(ask->omit, KIND_HOLDER) ? "holder" : NULL,
        .checks_recovery = !applications};
    return !ask->traits.has_apache;
}
