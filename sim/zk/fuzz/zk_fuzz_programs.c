/* zk_fuzz_programs.c - random worlds for unmodified programs (docs/simulate/fuzzing.md). */
#include "sim/zk/fuzz/zk_fuzz_in.h"

#include "base/array.h"
#include "sim/programs/programs.h"
#include "sim/scenario/scenario.h"

/* ---- what the programs can take ---- */

/* Faults of clocks are missing, because no lease survives them. */
#define KINDS_FOR_APPLICATIONS                                                        \
    (1ull << KIND_CRASH | 1ull << KIND_SITE | 1ull << KIND_PAUSE | 1ull << KIND_CUT | \
     1ull << KIND_BREAK | 1ull << KIND_SLOW_LINK | 1ull << KIND_DISK_STUCK | 1ull << KIND_HOLDER)
/* Apache does not fsync its snapshots or directories, and may hang after a disk error. */
#define KINDS_FOR_APACHE                                                                        \
    (KINDS_CRASH | KINDS_NETWORK | KINDS_CLOCK | 1ull << KIND_PAUSE | 1ull << KIND_DISK_STUCK | \
     1ull << KIND_DISK_SLOW | 1ull << KIND_HOLDER)
/* The other kinds need hooks in the server, or its admin commands, or checks that are off. */
#define KINDS_FOR_BINARIES (KINDS_FOR_APACHE | KINDS_POWER | KINDS_DISK | 1ull << KIND_SETTINGS)

uint64_t fuzz_kinds_for_programs(const struct fuzz *fuzz)
{
    return (fuzz->ask->traits.has_applications ? KINDS_FOR_APPLICATIONS : UINT64_MAX) &
           (fuzz->ask->traits.has_apache ? KINDS_FOR_APACHE : UINT64_MAX) &
           (fuzz->ask->traits.has_binaries ? KINDS_FOR_BINARIES : UINT64_MAX);
}

uint32_t fuzz_voters_for_programs(const struct fuzz *fuzz)
{
    const struct programs *programs = programs_of(&fuzz->ask->traits);
    uint32_t voters = fuzz->ask->traits.has_apache ? 3 : 0;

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

/* ---- worlds for applications ---- */

/* What the user's file already has. */
struct base {
    const struct scenario *scenario; /* may be NULL */
    bool has_fuzz, has_holder;
    uint32_t clients;
    struct span names[GUEST_PROCESS_MAX];
};

static void read_base(struct fuzz *fuzz, struct base *base)
{
    const struct scenario *scenario = base->scenario;

    for (uint32_t i = 0; scenario != NULL && i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];

        if (line->kind == SCN_RUN) {
            fuzz->faults_ms = line->time_us / 1000 + 1;
        }
        base->has_fuzz |= line->kind == SCN_FUZZ;
        base->has_holder |=
            line->condition.words.len > 0 && line->condition.kind == SCN_IF_GUEST &&
            strcmp(scenario->guest->conditions[line->condition.index].name, "exclusive") == 0;
        if (line->kind == SCN_CLIENT) {
            base->names[base->clients++] = scenario->names[line->name].text;
        }
    }
}

/* Two or three copies of a single program, or two of each. */
static void put_copies(struct fuzz *fuzz)
{
    const struct programs *programs = programs_of(&fuzz->ask->traits);
    uint32_t applications = 0;
    uint64_t copies = fuzz_between(fuzz, 2, 3);

    for (uint32_t i = 0; i < programs->count; i++) {
        applications += programs->commands[i].kind == PROGRAM_APPLICATION;
    }
    for (uint32_t i = 0; i < programs->count; i++) {
        for (uint64_t k = 0; programs->commands[i].kind == PROGRAM_APPLICATION &&
                             k < (applications == 1 ? copies : 2);
             k++) {
            fuzz_print(fuzz, "client    c# program=", (uint64_t)++fuzz->clients);
            fuzz_put(fuzz, programs->commands[i].name);
            fuzz_put(fuzz, "\n");
        }
    }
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
        enum kind kind;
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
    bool holder = !fuzz_one_in(fuzz, 3) && fuzz_has(fuzz, 1ull << KIND_HOLDER);
    uint64_t client = fuzz_below(fuzz, UINT32_MAX);
    const char *mark = strchr(rows[row].words, '@');

    if (!fuzz_has(fuzz, 1ull << rows[row].kind)) {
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
    bool lasts = fuzz_one_in(fuzz, 5) && fuzz_has(fuzz, 1ull << KIND_CUT);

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
    if (fuzz_one_in(fuzz, 6) && fuzz_has(fuzz, 1ull << KIND_PAUSE)) {
        fuzz_print(fuzz, "at #ms pause all for [1..20]s\n", fuzz_between(fuzz, 1, fuzz->faults_ms));
    }
    random_part_enter(&fuzz->draws, PART_ENSEMBLE_WIPE);
    if (fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, 1ull << KIND_WIPE)) {
        fuzz_print(fuzz,
                   "at #ms allow-fork\n          crash all\n          wipe all\n"
                   "at +[1..10]s start all\n",
                   fuzz_between(fuzz, 1, fuzz->faults_ms));
    }
}

void fuzz_write_applications(struct fuzz *fuzz)
{
    struct base base = {.scenario = fuzz->ask->base};
    uint32_t voters = fuzz->ask->servers != 0 ? fuzz->ask->servers : fuzz_voters_for_programs(fuzz);
    uint64_t faults;

    random_part_enter(&fuzz->draws, PART_APPLICATIONS);
    fuzz->faults_ms = fuzz_between(fuzz, 20, 45) * 1000;
    fuzz->voters = voters == 0 ? 3 : voters;
    if (base.scenario != NULL && base.scenario->cluster != NULL) {
        fuzz->voters = base.scenario->server_count;
    } else {
        fuzz_print(fuzz, "cluster   zookeeper voters=#\n", (uint64_t)fuzz->voters);
    }
    read_base(fuzz, &base);
    random_put_base(base.scenario, false, fuzz->out);
    if (base.clients == 0) {
        put_copies(fuzz);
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
    if (fuzz_has(fuzz, 1ull << KIND_STALL)) {
        random_put_stalls(&fuzz->draws, PART_STALLS, "clients", fuzz->faults_ms, fuzz->out);
    }
    for (uint64_t i = 0; i < LOST_MESSAGES_MOST; i++) {
        random_part_enter_variant(&fuzz->draws, PART_LOST_MESSAGES, i);
        if (fuzz_one_in(fuzz, 2) && fuzz_has(fuzz, 1ull << KIND_BREAK)) {
            put_lost_message(fuzz, &base);
        }
    }
    fuzz_print(fuzz,
               "at #ms heal\n          repair all\n          start everyone\n"
               "          resume everyone\n",
               fuzz->faults_ms + 20000);
    random_put_base(base.scenario, true, fuzz->out);
    fuzz_print(fuzz, "at +10s   end\nrun       #ms\n", fuzz->faults_ms + 600000);
}
