/* committed.c - the second pass over the logs: reads each committed transaction once. */
#include "base/minmax.h"
#include "cli/incident/runs.h"
#include "cli/incident/sessions.h"
#include "cli/store/snapshot_load.h"
#include "protocol/store/history.h"

#include <stdlib.h>

constexpr uint32_t EVENTS_MAX = 100'000; /* gaps, and expiries */
constexpr size_t PATH_BYTES_MAX = 32u << 20u;
constexpr int64_t GAP_MIN_MS = 1000;
constexpr int64_t GAP_INTERVALS = 10;   /* a gap is that many times the usual interval */
constexpr int64_t AVERAGED_WRITES = 16; /* the usual interval follows about that many */

struct walk {
    struct incident *incident;
    struct sessions sessions;
    const struct input_file *snapshot; /* to be read at its zxid; may be null */
    int64_t oldest_snapshot;           /* the zxid of the oldest that could be */
    struct txn_mark last, last_write;
    int64_t interval_us; /* the usual one between writes; -1: not known */
    uint32_t probe;      /* the first that is not answered */
    size_t path_bytes;
    int64_t first_unknown; /* the first expiry of a session that is not fully known; 0: none */
};

/* The period is not exact yet, since time zones and clocks differ. */
static bool is_near_period(const struct incident *incident, int64_t from_ms, int64_t to_ms)
{
    return incident_covers(incident, from_ms - MOMENT_DAY_MS, to_ms + MOMENT_DAY_MS);
}

static void note_dropped(struct incident *incident, const char *what)
{
    incident_note(
        incident,
        "There are so many %s that the oldest ones are left out. Give --from and --to a date.",
        what);
}

static void add_gap(struct incident *incident, struct gap gap)
{
    if (!is_near_period(incident, gap.before.txn_ms, gap.after.txn_ms)) {
        return;
    }
    if (incident->gaps.count == EVENTS_MAX) {
        incident->gaps.count /= 2;
        memmove(incident->gaps.at, incident->gaps.at + EVENTS_MAX / 2, EVENTS_MAX / 2 * sizeof gap);
        note_dropped(incident, "gaps in the writes");
    }
    INCIDENT_ADD(incident, incident->gaps, gap);
}

/* Returns the bytes of their paths. */
static size_t drop_oldest_expiries(struct incident *incident, uint32_t count)
{
    size_t path_bytes = 0;

    for (uint32_t i = 0; i < count; i++) {
        path_bytes += incident->expiries.at[i].path_bytes;
        free(incident->expiries.at[i].paths);
    }
    incident->expiries.count -= count;
    for (uint32_t i = 0; i < incident->expiries.count; i++) {
        incident->expiries.at[i] = incident->expiries.at[i + count];
    }
    return path_bytes;
}

static void add_expiry(struct walk *walk, const struct session *expired)
{
    struct incident *incident = walk->incident;
    const bool is_known = expired->ephemerals != INCIDENT_NONE && expired->timeout_ms > 0;

    if (!is_near_period(incident, expired->closed.txn_ms, expired->closed.txn_ms)) {
        free(expired->paths);
        return;
    }
    if (incident->expiries.count == EVENTS_MAX || walk->path_bytes > PATH_BYTES_MAX) {
        walk->path_bytes -= drop_oldest_expiries(incident, incident->expiries.count / 2);
        incident->has_dropped_expiries = true;
        note_dropped(incident, "expired sessions");
    }
    if (!is_known && walk->first_unknown == 0 && expired->closed.zxid > walk->oldest_snapshot) {
        walk->first_unknown = expired->closed.zxid;
    }
    walk->path_bytes += expired->path_bytes;
    INCIDENT_ADD(incident, incident->expiries, *expired);
}

/* The two sides of a change of leader have different clocks, so that gap is judged later. */
static void take_write(struct walk *walk, struct txn_mark write)
{
    const struct gap gap = {.before = walk->last_write, .after = write};
    const int64_t interval_us = MAX(write.txn_ms - gap.before.txn_ms, 0) * 1000;
    const int64_t limit_us = MAX(GAP_MIN_MS * 1000, GAP_INTERVALS * walk->interval_us);

    walk->last_write = write;
    if (gap.before.zxid == 0) {
        return;
    }
    if (zxid_epoch(gap.before.zxid) != zxid_epoch(write.zxid)) {
        add_gap(walk->incident, gap);
    } else if (walk->interval_us < 0) {
        walk->interval_us = interval_us;
    } else {
        if (interval_us >= limit_us) {
            add_gap(walk->incident, gap);
        }
        walk->interval_us += (MIN(interval_us, limit_us) - walk->interval_us) / AVERAGED_WRITES;
    }
    walk->interval_us = MIN(walk->interval_us, MOMENT_DAY_MS * 1000);
}

/* An epoch follows the previous one unless its leader had more than the files show. */
static bool follows(const struct walk *walk, int64_t zxid)
{
    int64_t base;

    if (zxid_epoch(zxid) == zxid_epoch(walk->last.zxid)) {
        return zxid - 1 == walk->last.zxid;
    }
    base = terms_of_zxid(walk->incident, zxid)->base;
    return zxid_counter(zxid) == 1 && (base <= walk->last.zxid || zxid_counter(base) == 0);
}

static void take_snapshot(struct walk *walk)
{
    struct tree *tree;

    progress_clear(&walk->incident->progress);
    tree = snapshot_load_tree(walk->snapshot->path, &walk->incident->heap.mem);
    if (tree != nullptr) {
        sessions_take_tree(&walk->sessions, tree);
    }
    tree_drop(tree);
}

static void take_txn(struct walk *walk, const struct txn *txn)
{
    struct incident *incident = walk->incident;
    const struct txn_mark mark = {txn->header.zxid, txn->header.time};
    const int32_t type = txn->header.type;
    const bool is_continuous = walk->last.zxid != 0 && follows(walk, mark.zxid);
    struct session expired;

    if (!is_continuous && walk->last.zxid != 0) {
        add_gap(incident, (struct gap){.before = walk->last, .after = mark, .is_hole = true});
        sessions_doubt(&walk->sessions);
        walk->last_write = (struct txn_mark){};
    }
    if (walk->snapshot != nullptr && mark.zxid > walk->snapshot->number) {
        if (is_continuous || zxid_follows(walk->snapshot->number, mark.zxid)) {
            take_snapshot(walk);
        }
        walk->snapshot = nullptr;
    }
    for (;
         walk->probe < incident->probes.count && incident->probes.at[walk->probe].zxid < mark.zxid;
         walk->probe++) {
        incident->probes.at[walk->probe].before = is_continuous ? walk->last : (struct txn_mark){};
        incident->probes.at[walk->probe].after = is_continuous ? mark : (struct txn_mark){};
    }
    if (sessions_apply(&walk->sessions, txn, &expired)) {
        add_expiry(walk, &expired);
    }
    if (type != OP_CREATE_SESSION && type != OP_CLOSE_SESSION && type != OP_ERROR) {
        take_write(walk, mark);
    }
    walk->last = mark;
}

static void read_run(struct walk *walk, const struct txn_run *run, int64_t last)
{
    struct txn_file file;
    struct log_record record;
    struct txn_header header;

    if (!txn_file_open(&file, walk->incident, run->file, run->offset)) {
        return;
    }
    while (walk->last.zxid < last && txn_file_next(&file, &record, &header) &&
           header.zxid <= last) {
        struct txn txn;

        if (header.zxid <= walk->last.zxid || header.zxid < run->first) {
            continue;
        }
        if (txn_decode(record.txn, &txn) != ERR_OK) {
            txn = (struct txn){.header = header};
            txn.header.type = OP_ERROR;
        }
        txn.header.time = header.time;
        take_txn(walk, &txn);
    }
    txn_file_close(&file);
}

/* Of the runs that continue the history, it reads the one that reaches furthest. */
static void walk_runs(struct walk *walk)
{
    const struct incident *incident = walk->incident;

    for (uint32_t i = 0; i < incident->runs.count;) {
        const struct txn_run *best = &incident->runs.at[i];
        const int64_t begins_by = MAX(best->first - 1, walk->last.zxid);
        int64_t last;

        for (; i < incident->runs.count && incident->runs.at[i].first - 1 <= begins_by; i++) {
            best = incident->runs.at[i].last > best->last ? &incident->runs.at[i] : best;
        }
        last = terms_of_zxid(incident, best->first)->last;
        last = MIN(best->last, last);
        if (last > walk->last.zxid && last >= best->first) {
            read_run(walk, best, last);
        }
    }
    for (; walk->probe < incident->probes.count; walk->probe++) {
        incident->probes.at[walk->probe].before = walk->last;
    }
}

static int order_probes(const void *a, const void *b)
{
    return incident_compare(((const struct probe *)a)->zxid, ((const struct probe *)b)->zxid);
}

/* The last transaction that a server had tells when it stopped receiving them. */
static void plan_probes(struct incident *incident)
{
    for (uint32_t i = 0; i < incident->signs.count; i++) {
        const struct sign *sign = &incident->signs.at[i];

        if ((sign->kind == SIGN_LOADED || sign->kind == SIGN_LOOKS) && sign->a > 0) {
            INCIDENT_ADD(incident, incident->probes, (struct probe){.zxid = sign->a});
        }
    }
    for (uint32_t i = 0; i < incident->server_count; i++) {
        INCIDENT_ADD(incident, incident->probes,
                     (struct probe){.zxid = incident->servers[i].last_zxid});
    }
    INCIDENT_SORT(incident->probes, order_probes);
}

/* Of the snapshots that the logs continue, the newest before `zxid`, or else the `oldest`. */
static const struct input_file *find_snapshot(const struct incident *incident, int64_t zxid,
                                              bool oldest)
{
    const int64_t first = incident->runs.at[0].first;
    const struct input_file *best = nullptr;

    for (uint32_t i = 0; i < incident->files.count; i++) {
        const struct input_file *file = &incident->files.at[i];
        const bool is_continued =
            file->number >= first || (file->number > 0 && zxid_follows(file->number, first));

        if (file->kind == INPUT_SNAPSHOT && is_continued && file->number < zxid &&
            (best == nullptr || (file->number < best->number) == oldest)) {
            best = file;
        }
    }
    return best;
}

/* Returns the zxid of the first expiry for which a snapshot could tell more, or 0. */
static int64_t walk_history(struct incident *incident, const struct input_file *snapshot)
{
    const struct input_file *oldest = find_snapshot(incident, INT64_MAX, true);
    struct walk walk = {.incident = incident,
                        .snapshot = snapshot,
                        .oldest_snapshot = oldest == nullptr ? INT64_MAX : oldest->number,
                        .interval_us = -1};

    (void)drop_oldest_expiries(incident, incident->expiries.count);
    incident->gaps.count = 0;
    sessions_init(&walk.sessions, incident);
    walk_runs(&walk);
    sessions_list_survivors(&walk.sessions);
    sessions_drop(&walk.sessions);
    incident->write_interval_ms = walk.interval_us < 0 ? 0 : MAX(walk.interval_us / 1000, 1);
    return walk.first_unknown;
}

/* A snapshot needs as much memory as its tree, so it is loaded only if an expiry needs it. */
void committed_read(struct incident *incident)
{
    int64_t unknown;

    if (incident->runs.count == 0) {
        incident_note(incident,
                      "There are no transactions, so the gaps in the writes and the lost ephemeral "
                      "znodes are not known. Add the folders version-2 of dataDir and dataLogDir.");
        return;
    }
    plan_probes(incident);
    unknown = walk_history(incident, nullptr);
    if (unknown != 0) {
        (void)walk_history(incident, find_snapshot(incident, unknown, false));
    }
}

const struct probe *committed_find_probe(const struct incident *incident, int64_t zxid)
{
    if (incident->probes.count == 0) {
        return nullptr;
    }
    return bsearch(&(struct probe){.zxid = zxid}, incident->probes.at, incident->probes.count,
                   sizeof(struct probe), order_probes);
}
