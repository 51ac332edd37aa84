/* zk_servers.c - roles, epochs and disks of servers, and the checks of leadership and recovery. */
#include "sim/zk/checks/zk_checks.h"

#include <inttypes.h>

static void set_lane(struct zk_run *zk, uint32_t process)
{
    const struct zk_server *server = &zk->servers[process];
    enum zk_lane lane = ZK_LANE_LOADING;

    switch (server->role) {
    case ROLE_LOADING:
        break;
    case ROLE_LOOKING:
        lane = server->read_only ? ZK_LANE_READ_ONLY : ZK_LANE_LOOKING;
        break;
    case ROLE_FOLLOWING:
        lane = server->serving ? ZK_LANE_FOLLOWING : ZK_LANE_SYNCING;
        break;
    case ROLE_LEADING:
        lane = server->serving ? ZK_LANE_LEADING : ZK_LANE_PREPARING;
        break;
    case ROLE_OBSERVING:
        lane = server->serving ? ZK_LANE_OBSERVING : ZK_LANE_SYNCING;
        break;
    case ROLE_STANDALONE:
        lane = ZK_LANE_STANDALONE;
        break;
    }
    guest_set_state(zk->run, process, lane);
}

/* ---- starts ---- */

void zk_servers_forget(struct zk_server *server)
{
    server->accepted_durable = 0;
    server->current_durable = 0;
    server->durable = 0;
    server->promised = 0;
    server->pledged = 0;
    server->had_all = false;
}

/* A kill may have interrupted the replacement of an epoch file: if the new one is there, it counts
 * from this start on. */
static void find_epoch(const struct file_view *file, const char *name, int64_t *durable)
{
    uint64_t epoch;

    if (file->dir == DIR_DATA && span_is(file->name, name) &&
        text_parse_u64(file->bytes, &epoch) == ERR_OK && (int64_t)epoch > *durable) {
        *durable = (int64_t)epoch;
    }
}

bool zk_disk_is_empty(const struct zk_run *zk, uint32_t process)
{
    struct file_view file;

    for (uint32_t i = 0; sim_file_at(zk->run->sim, process, i, &file); i++) {
        if (file.dir != DIR_CONF) {
            return false;
        }
    }
    return true;
}

/* Read the epochs on disk at a start. An empty disk was wiped or is new, so nothing is expected of
 * it. */
static void look_at_disk(const struct zk_run *zk, uint32_t process)
{
    struct zk_server *server = &zk->servers[process];
    struct file_view file;

    for (uint32_t i = 0; !server->forgiven && sim_file_at(zk->run->sim, process, i, &file); i++) {
        find_epoch(&file, "acceptedEpoch", &server->accepted_durable);
        find_epoch(&file, "currentEpoch", &server->current_durable);
    }
    if (zk_disk_is_empty(zk, process)) {
        zk_servers_forget(server);
    }
    server->accepted = server->accepted_durable;
    server->current = server->current_durable;
}

void zk_servers_started(struct zk_run *zk, uint32_t process)
{
    struct zk_server *server = &zk->servers[process];

    server->role = ROLE_LOADING;
    server->serving = false;
    server->read_only = false;
    server->syncing = false;
    server->applied = -1;
    server->votes_for = 0;
    server->follows = 0;
    server->members = 0; /* a membership is active before its file is durable; the log has it */
    server->halted = false;
    server->rejoins = (struct zk_rejoins){0};
    server->started_us = sim_now(zk->run->sim);
    look_at_disk(zk, process);
}

void zk_servers_down(struct zk_run *zk, uint32_t process)
{
    struct zk_server *server = &zk->servers[process];

    zk->servers[process].down_us = sim_now(zk->run->sim);
    server->expires = 0;
    server->exit_by_us = 0;
    server->died_unsettled = server->syncing || server->role == ROLE_LOADING;
    server->role = ROLE_LOADING;
    server->serving = false;
    server->read_only = false;
    server->syncing = false;
    server->applied = -1;
}

/* ---- epochs ---- */

static void epoch_fail(struct zk_run *zk, uint32_t process, const char *what, int64_t from,
                       int64_t to)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, room, process);
    text_format(&text, "%s%" PRId64 " to %" PRId64, what, from, to);
    zk_fail(zk, ZK_CHECK_EPOCHS, &text);
}

/* May the leader's own write of the epoch still be in progress, or have been lost in a crash? */
static bool is_overlapped(const struct zk_run *zk, uint32_t leader, int64_t number)
{
    struct server_view view;

    return zk->config.overlap_epochs && (leader == SIM_NONE || !guest_lies(zk->run, leader) ||
                                         zk->servers[leader].role != ROLE_LEADING ||
                                         !zk_view(zk, leader, &view) || view.accepted == number);
}

/* A leader announces only an epoch that it accepts itself. */
static void check_announced(struct zk_run *zk, uint32_t process, int64_t number)
{
    const struct zk_server *server = &zk->servers[process];
    struct zk_epoch *epoch;
    char room[ZK_WORDS_MAX];
    struct text text;

    if (server->role == ROLE_LEADING) {
        epoch = zk_ledger_put_epoch(&zk->ledger, number);
        if (epoch != NULL) {
            epoch->promised = true;
        }
        return;
    }
    epoch = zk_ledger_epoch(&zk->ledger, number);
    if (server->role == ROLE_LOADING || (epoch != NULL && epoch->promised) ||
        is_overlapped(zk, zk_leader_of(zk, process), number)) {
        return;
    }
    zk_text_begin(zk, &text, room, process);
    text_format(&text, " receives the new epoch %" PRId64 " from ", number);
    zk_text_server(zk, &text, server->follows);
    text_str(&text, ", which has not accepted that epoch itself");
    zk_fail(zk, ZK_CHECK_EPOCHS, &text);
}

static void on_accepted(struct zk_run *zk, uint32_t process, int64_t epoch)
{
    struct zk_server *server = &zk->servers[process];

    zk_meets(zk, ZK_CHECK_EPOCHS, true);
    if (epoch < server->accepted) {
        epoch_fail(zk, process, ": acceptedEpoch decreases from ", server->accepted, epoch);
    } else if (epoch < server->current) {
        epoch_fail(zk, process, ": acceptedEpoch falls below currentEpoch, from ", server->current,
                   epoch);
    }
    check_announced(zk, process, epoch);
    server->accepted = epoch;
    server->accepted_durable = epoch;
}

/* After a crash while a file was replaced, the new one may be there although this was never
 * reported. */
static void recover_epochs(struct zk_run *zk, uint32_t process, int64_t current,
                           const struct server_view *view)
{
    struct zk_server *server = &zk->servers[process];

    if (server->current_durable > 0) {
        zk_meets(zk, ZK_CHECK_EPOCHS, true);
    }
    if (current < server->current_durable) {
        epoch_fail(zk, process, ": after a restart, currentEpoch has decreased from ",
                   server->current_durable, current);
    }
    server->current = current;
    if (server->forgiven) {
        server->forgiven = false;
        server->current_durable = current;
        server->accepted_durable = view->history == NULL ? 0 : view->accepted;
    }
    if (view->history == NULL) {
        return;
    }
    if (view->accepted < server->accepted_durable) {
        epoch_fail(zk, process, ": after a restart, acceptedEpoch has decreased from ",
                   server->accepted_durable, view->accepted);
    }
    server->accepted = view->accepted;
}

/* Crashes alone never cost a server its vote (LV-4). Its first files may be anything. */
static void check_intact(struct zk_run *zk, uint32_t process, const struct server_view *view)
{
    struct zk_server *server = &zk->servers[process];
    char room[ZK_WORDS_MAX];
    struct text text;

    if (!view->trusted && server->had_all && !server->may_lose &&
        guest_set_count(&zk->run->liars) == 0) {
        zk_text_begin(zk, &text, room, process);
        text_str(&text,
                 " reports that it has lost data, although no fault has corrupted its files");
        zk_fail(zk, ZK_CHECK_RECOVERY, &text);
    }
    server->had_all = view->trusted;
}

static void on_recovered(struct zk_run *zk, uint32_t process, int64_t zxid, int64_t epoch)
{
    struct zk_server *server = &zk->servers[process];
    struct server_view view;
    bool seen = zk_view(zk, process, &view);
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_txns_check_log(zk, process, zxid, false);
    server->durable_before = server->durable;
    server->durable = zxid;
    server->applied = zxid;
    server->pledged = seen && !view.trusted && view.promised > 0 ? view.promised : 0;
    if (server->promised != 0 || server->had_all) {
        zk_meets(zk, ZK_CHECK_RECOVERY,
                 server->promised != 0 ||
                     (!server->may_lose && !sim_is_program(zk->run->sim, process) &&
                      guest_set_count(&zk->run->liars) == 0));
    }
    if (!zk_ledger_contains(&zk->ledger, zxid, server->promised) &&
        !zk_ledger_contains(&zk->ledger, server->pledged, server->promised)) {
        zk_text_begin(zk, &text, room, process);
        text_str(&text, " had acknowledged up to zxid ");
        zk_text_zxid(&text, server->promised);
        text_str(&text, ", but restarts with zxid ");
        zk_text_zxid(&text, zxid);
        zk_fail(zk, ZK_CHECK_RECOVERY, &text);
    }
    zk_txns_check_kept(zk, process);
    if (!seen) {
        return;
    }
    check_intact(zk, process, &view);
    if (zk->standalone) {
        zk_txns_commit_history(zk, zxid); /* there are no other servers */
    } else {
        recover_epochs(zk, process, epoch, &view);
    }
    if (view.tree != NULL && tree_zxid(view.tree) == zxid) {
        zk_txns_check_tree(zk, process, &view);
    }
}

/* A server begins to synchronise others: it is the leader of this epoch. */
static void epoch_led(struct zk_run *zk, uint32_t process, int64_t number)
{
    struct zk_epoch *epoch = zk_ledger_put_epoch(&zk->ledger, number);
    char room[ZK_WORDS_MAX];
    struct text text;

    if (epoch == NULL) {
        return;
    }
    zk_meets(zk, zk_fork_check(zk, ZK_CHECK_ONE_LEADER), true);
    if (epoch->is_led && epoch->leader != process) {
        zk_text_begin(zk, &text, room, process);
        text_format(&text, " leads epoch %" PRId64 ", which %s has led already", number,
                    sim_name(zk->run->sim, epoch->leader));
        zk_fail(zk, zk_fork_check(zk, ZK_CHECK_ONE_LEADER), &text);
    }
    epoch->is_led = true;
    epoch->leader = process;
}

/* When a new leader begins to synchronise, a quorum must have accepted its epoch, so that it does
 * not follow an older leader any more. */
static void check_promises(struct zk_run *zk, uint32_t process, int64_t epoch)
{
    char room[ZK_WORDS_MAX];
    struct text text;
    uint64_t bits = 0;

    for (uint32_t p = 0; p < zk->server_count; p++) {
        bits |= zk->servers[p].accepted_durable >= epoch ? 1ull << p : 0;
    }
    if (zk_has_quorum_for(zk, bits, zk->servers[process].durable)) {
        return;
    }
    zk_text_begin(zk, &text, room, process);
    text_format(&text, " proceeds as the leader of epoch %" PRId64 ", which no quorum has accepted",
                epoch);
    zk_fail(zk, ZK_CHECK_EPOCHS, &text);
}

static void on_current(struct zk_run *zk, uint32_t process, int64_t epoch)
{
    struct zk_server *server = &zk->servers[process];

    zk_meets(zk, ZK_CHECK_EPOCHS, true);
    if (epoch < server->current) {
        epoch_fail(zk, process, ": currentEpoch decreases from ", server->current, epoch);
    } else if (epoch > server->accepted && !server->forgiven) {
        epoch_fail(zk, process, ": currentEpoch rises above acceptedEpoch, from ", server->accepted,
                   epoch);
    }
    if (epoch > server->current_durable) {
        server->current_with = server->durable;
        server->raised = true;
    }
    server->current = epoch;
    server->current_durable = epoch;
    if (server->role == ROLE_LEADING) {
        epoch_led(zk, process, epoch);
        check_promises(zk, process, epoch);
    }
}

/* ---- election ---- */

static int64_t members_in_view(const struct zk_run *zk, uint32_t process)
{
    struct server_view view;

    return zk_view(zk, process, &view) && view.ensemble != NULL
               ? (int64_t)view.ensemble->committed->version
               : 0;
}

static void on_looking(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_server *server = &zk->servers[process];
    int64_t zxid = (int64_t)effect->b;
    int64_t epoch = (int64_t)effect->c;
    char room[ZK_WORDS_MAX];
    struct text text;

    server->round = (uint32_t)effect->a;
    server->votes_for = zxid < 0 ? 0 : zk_sid(zk, process);
    server->vote_zxid = zxid;
    server->vote_epoch = epoch;
    server->members_at_look = members_in_view(zk, process);
    server->follows = 0;
    zk_offers_add(zk, zk_sid(zk, process), zxid, epoch);
    zk_meets(zk, ZK_CHECK_VOTE_TRUTH, zxid >= 0);
    if (zxid < 0 || (zxid == server->durable && epoch == server->current)) {
        return; /* zxid < 0: an observer, or a server without a vote */
    }
    zk_text_begin(zk, &text, room, process);
    text_str(&text, " votes for itself with zxid ");
    zk_text_zxid(&text, zxid);
    text_format(&text, " of epoch %" PRId64 ", but its disk has ", epoch);
    zk_text_zxid(&text, server->durable);
    text_format(&text, " of epoch %" PRId64, server->current);
    zk_fail(zk, ZK_CHECK_VOTE_TRUTH, &text);
}

/* During a reconfiguration, a voter of the active membership ranks above one that is a voter only
 * in a proposed membership. */
static bool vote_has_rank(const struct zk_run *zk, uint32_t process, int64_t leader)
{
    struct server_view view;

    return !zk_view(zk, process, &view) || view.ensemble == NULL || view.ensemble->seen == NULL ||
           membership_is_voter(view.ensemble->committed, leader);
}

/* A view shows the end of the step, in which the server may have activated another membership. */
static bool ranks_are_known(const struct zk_run *zk, uint32_t process)
{
    const struct zk_server *server = &zk->servers[process];

    return !zk->config.reconfig_enabled ||
           members_in_view(zk, process) ==
               (server->members != 0 ? server->members : server->members_at_look);
}

/* By epoch, then zxid, then rank, then id: with any other order an election may never end. */
static bool vote_is_better(const struct zk_run *zk, uint32_t process, int64_t leader, int64_t zxid,
                           int64_t epoch)
{
    const struct zk_server *server = &zk->servers[process];
    bool has_rank = vote_has_rank(zk, process, leader);

    if (epoch != server->vote_epoch) {
        return epoch > server->vote_epoch;
    }
    if (zxid != server->vote_zxid) {
        return zxid > server->vote_zxid;
    }
    if (!ranks_are_known(zk, process)) {
        return leader != server->votes_for;
    }
    return has_rank != vote_has_rank(zk, process, server->votes_for) ? has_rank
                                                                     : leader > server->votes_for;
}

static void on_vote(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_server *server = &zk->servers[process];
    int64_t leader = (int64_t)effect->a;
    int64_t zxid = (int64_t)effect->b;
    int64_t epoch = (int32_t)(uint32_t)effect->c;
    uint32_t round = (uint32_t)(effect->c >> 32);
    char room[ZK_WORDS_MAX];
    struct text text;

    /* With Byzantine nodes, rounds may be so far apart that their numbers in trace events are
     * equal. */
    if (round == server->round && server->vote_zxid >= 0 && guest_set_count(&zk->run->liars) == 0 &&
        !vote_is_better(zk, process, leader, zxid, epoch)) {
        zk_text_begin(zk, &text, room, process);
        text_str(&text, " changes its vote from ");
        zk_text_server(zk, &text, server->votes_for);
        text_str(&text, " with zxid ");
        zk_text_zxid(&text, server->vote_zxid);
        text_format(&text,
                    " of epoch %" PRId64 " to a candidate that is no better: ", server->vote_epoch);
        zk_text_server(zk, &text, leader);
        text_str(&text, ", which has ");
        zk_text_zxid(&text, zxid);
        text_format(&text, " of epoch %" PRId64, epoch);
        zk_fail(zk, ZK_CHECK_VOTE_TRUTH, &text);
    }
    server->votes_for = leader;
    server->vote_zxid = zxid;
    server->vote_epoch = epoch;
    server->round = round;
    zk_offers_check(zk, process);
}

/* The zxid up to which a learner must keep its history, whatever its leader sends. A deposed leader
 * may also remove transactions that a later leader has committed, because the servers in that later
 * quorum no longer follow it. */
static int64_t committed_for(const struct zk_run *zk, const struct zk_server *learner)
{
    uint32_t leader = zk_process(zk, learner->follows);
    struct server_view view;

    return leader != SIM_NONE && zk->servers[leader].role == ROLE_LEADING &&
                   zk->servers[leader].current < zk->epoch && zk_view(zk, leader, &view) &&
                   view.commit_zxid < zk->ledger.committed
               ? view.commit_zxid
               : zk->ledger.committed;
}

static void on_role(struct zk_run *zk, uint32_t process, enum server_role role)
{
    struct zk_server *server = &zk->servers[process];

    server->role = role;
    server->role_us = sim_now(zk->run->sim);
    server->serving = false;
    server->read_only = false;
    server->dropped = false;
    server->raised = false;
    server->syncing = role == ROLE_FOLLOWING || role == ROLE_OBSERVING;
    if (server->syncing) {
        server->synced = false; /* the mode is reported later */
        /* From here on a leader may remove uncommitted transactions. */
        server->promised =
            zk_ledger_common(&zk->ledger, server->promised, committed_for(zk, server));
    }
    set_lane(zk, process);
}

static void on_dropped(struct zk_run *zk, uint32_t process)
{
    if (process != SIM_NONE) {
        zk->servers[process].dropped = true;
    }
}

/* ---- synchronisation ---- */

static void on_sync_choice(struct zk_run *zk, uint32_t leader, const struct effect *effect)
{
    uint32_t learner = zk_process(zk, (int64_t)effect->a);
    int64_t zxid = (int64_t)effect->c;
    struct server_view view;
    char room[ZK_WORDS_MAX];
    struct text text;

    if (learner == SIM_NONE) {
        return;
    }
    if (zk->servers[leader].role != ROLE_LEADING ||
        zk_process(zk, zk->servers[learner].follows) == leader) { /* the learner may have left */
        zk->servers[learner].synced = true;
        zk->servers[learner].mode = (enum sync_mode)effect->b;
        zk->servers[learner].synced_by = leader;
        zk->servers[learner].synced_from = zxid;
    }
    if (zxid_counter(zxid) == 0 || !zk_view(zk, leader, &view)) {
        return;
    }
    zk_meets(zk, ZK_CHECK_SYNC_CHOICE, true);
    if (effect->b != SYNC_DIFF || zk_ledger_contains(&zk->ledger, view.last_zxid, zxid)) {
        return;
    }
    zk_text_begin(zk, &text, room, leader);
    text_str(&text, ", whose history ends with ");
    zk_text_zxid(&text, view.last_zxid);
    text_format(&text, ", sends DIFF to %s, which has ", sim_name(zk->run->sim, learner));
    zk_text_zxid(&text, zxid);
    zk_fail(zk, ZK_CHECK_SYNC_CHOICE, &text);
}

static void on_sync_done(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_server *server = &zk->servers[process];
    int64_t zxid = (int64_t)effect->b;
    int64_t epoch = (int64_t)effect->c;
    char room[ZK_WORDS_MAX];
    struct text text;

    /* An observer that stores nothing. It may have been promoted since the leader sent NEWLEADER;
     * on_commit checks that no commit depends on it. */
    if ((server->role == ROLE_OBSERVING || !zk_is_voter(zk, process)) && !zk->config.sync_enabled) {
        server->syncing = false;
        return;
    }
    zk_meets(zk, ZK_CHECK_ACK_DURABLE, true);
    /* From outside, only the committed part of what a learner acknowledges is known. */
    if ((sim_is_program(zk->run->sim, process)
             ? !zk_ledger_contains(&zk->ledger, server->durable, zxid)
             : zxid != server->durable) ||
        epoch != server->current_durable) {
        zk_text_begin(zk, &text, room, process);
        text_format(&text, " acknowledges epoch %" PRId64 " with zxid ", epoch);
        zk_text_zxid(&text, zxid);
        text_format(&text, ", but its disk has epoch %" PRId64 " and zxid ",
                    server->current_durable);
        zk_text_zxid(&text, server->durable);
        zk_fail(zk, ZK_CHECK_ACK_DURABLE, &text);
    }
    if (epoch < server->accepted_durable) {
        epoch_fail(zk, process,
                   " follows a leader older than its acceptedEpoch, going back from epoch ",
                   server->accepted_durable, epoch);
    }
    /* A transaction of the epoch on disk proves that everything the epoch began with is there. */
    if (server->raised && zxid_epoch(server->current_with) < epoch &&
        !zk_ledger_contains(&zk->ledger, server->current_with, zxid)) {
        zk_text_begin(zk, &text, room, process);
        text_format(&text, " set currentEpoch to %" PRId64 " with only zxid ", epoch);
        zk_text_zxid(&text, server->current_with);
        text_str(&text, " on its disk, but the epoch begins with ");
        zk_text_zxid(&text, zxid);
        zk_fail(zk, ZK_CHECK_ACK_DURABLE, &text);
    }
    server->syncing = false;
    server->promised = zxid;
}

static void established_fail(struct zk_run *zk, uint32_t process, enum zk_check check,
                             int64_t number, int64_t zxid, const char *what)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, room, process);
    text_format(&text, " begins epoch %" PRId64 " with zxid ", number);
    zk_text_zxid(&text, zxid);
    text_str(&text, what);
    zk_fail(zk, check, &text);
}

static void on_established(struct zk_run *zk, uint32_t process, int64_t number, int64_t zxid)
{
    struct zk_epoch *epoch;
    uint64_t bits = 0;

    epoch_led(zk, process, number);
    epoch = zk_ledger_put_epoch(&zk->ledger, number);
    if (epoch == NULL) {
        return;
    }
    if (epoch->has_base && epoch->base != zxid) {
        established_fail(zk, process, zk_fork_check(zk, ZK_CHECK_ONE_LEADER), number, zxid,
                         ", but that epoch has already begun with a different zxid");
    }
    epoch->has_base = true;
    epoch->base = zxid;
    epoch->established = true;
    epoch->established_us = sim_now(zk->run->sim);
    for (uint32_t p = 0; p < zk->server_count; p++) {
        const struct zk_server *server = &zk->servers[p];

        if (server->current_durable >= number &&
            (zk_ledger_contains(&zk->ledger, server->durable, zxid) ||
             zk_ledger_contains(&zk->ledger, server->pledged, zxid))) { /* lost, but pledged */
            bits |= 1ull << p;
        }
    }
    zk_meets(zk, ZK_CHECK_COMMIT_DURABLE, true);
    if (!zk_has_quorum_for(zk, bits, zxid)) {
        established_fail(zk, process, ZK_CHECK_COMMIT_DURABLE, number, zxid,
                         ", which is not on the disks of a quorum");
    }
    if (zk->members_count == 1 && zk_is_weightless(zk, process) && !zk_has_faulty_server(zk)) {
        established_fail(zk, process, ZK_CHECK_VOTE_TRUTH, number, zxid,
                         ", although a server with the weight 0 cannot win an election");
    }
    if (number < zk->epoch) {
        return; /* too late to get anything committed: the others refuse its epoch */
    }
    if (zk->ledger.committed != 0) {
        zk_meets(zk, zk_fork_check(zk, ZK_CHECK_COMMITTED_KEPT), true);
    }
    if (!zk_ledger_contains(&zk->ledger, zxid, zk->ledger.committed)) {
        char room[80];
        struct text text;

        text_init(&text, room, sizeof(room));
        text_str(&text, ", but does not have the committed zxid ");
        zk_text_zxid(&text, zk->ledger.committed);
        established_fail(zk, process, zk_fork_check(zk, ZK_CHECK_COMMITTED_KEPT), number, zxid,
                         room);
    }
    zk_txns_commit_history(zk, zxid);
    if (number > zk->epoch) {
        if (zk->leader != SIM_NONE && zk->leader != process) {
            zk->leader_before = zk->leader;
        }
        zk->epoch = number;
        zk->leader = process;
    }
}

static void on_serving(struct zk_run *zk, uint32_t process, int64_t epoch, int64_t zxid)
{
    struct zk_server *server = &zk->servers[process];
    struct server_view view;
    char room[ZK_WORDS_MAX];
    struct text text;

    server->serving = true;
    server->serving_us = sim_now(zk->run->sim);
    server->serves_epoch = epoch;
    server->joins = 0;
    if (server->role == ROLE_OBSERVING && server->synced) {
        int64_t led = zk->servers[server->synced_by].current;

        server->serves_epoch = led > epoch ? led : epoch; /* it may not store an epoch itself */
    }
    server->applied = zxid;
    set_lane(zk, process);
    if (zxid_counter(zxid) != 0 && !zk->standalone) {
        zk_meets(zk, ZK_CHECK_PREFIX, true);
    }
    if (!zk_ledger_contains(&zk->ledger, zk->ledger.committed, zxid) && !zk->standalone) {
        zk_text_begin(zk, &text, room, process);
        text_str(&text, " serves clients at zxid ");
        zk_text_zxid(&text, zxid);
        text_str(&text, ", which is not committed");
        zk_fail(zk, ZK_CHECK_PREFIX, &text);
    }
    if (zk_view(zk, process, &view) && view.tree != NULL) {
        zk_txns_check_tree(zk, process, &view);
        zk_faulty_check_kept(zk, process, &view);
        zk_clients_check_tree(zk, process, &view);
        zk_quota_check_tree(zk, process, view.tree);
    }
}

/* ---- event dispatch ---- */

static void on_disk(struct zk_run *zk, uint32_t process, const struct effect *effect)
{
    struct zk_server *server = &zk->servers[process];

    zk_maintenance_snapshot(zk, process); /* restart the count of transactions */
    if (effect->id == TRACE_RECOVERED) {
        on_recovered(zk, process, (int64_t)effect->a, (int64_t)effect->c);
    } else if (effect->id == TRACE_TRUNCATED) {
        server->promised = (int64_t)effect->a;
    } else if (effect->id == TRACE_SNAPSHOT && effect->c != 0 && server->syncing &&
               ((server->synced && server->mode == SYNC_SNAP) || zk_has_faulty_server(zk))) {
        server->durable_before = server->durable;
        server->durable = (int64_t)effect->a; /* the tree that the leader sent */
        server->applied = -1;
        zk_txns_check_kept(zk, process);
    }
}

/* A server has reported that its tree differs from its leader's. Later the trees may become equal
 * again, for example when a log is replayed over a snapshot that already had some of it. But
 * Terrarium servers must never differ. */
static void on_mismatch(struct zk_run *zk, uint32_t process, int64_t zxid)
{
    char room[ZK_WORDS_MAX];
    struct text text;

    if (zk->wrong_digest || guest_set_count(&zk->run->liars) > 0) {
        return;
    }
    text_init(&text, room, sizeof(room));
    text_format(&text, "%s has a digest mismatch at zxid ", sim_name(zk->run->sim, process));
    zk_text_zxid(&text, zxid);
    text_str(&text, ": its tree does not match the digest in the transaction");
    zk_fail(zk, ZK_CHECK_DIGEST, &text);
}

void zk_servers_trace(struct zk_run *zk, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    uint32_t process = event->process;

    if (!zk_is_server(zk, process)) {
        return;
    }
    switch (effect->id) {
    case TRACE_LOOKING:
        on_looking(zk, process, effect);
        return;
    case TRACE_VOTE:
        on_vote(zk, process, effect);
        return;
    case TRACE_ELECTED:
        zk->servers[process].follows = (int64_t)effect->a;
        zk->servers[process].round = (uint32_t)effect->b;
        zk_leases_elected(zk, process, (int64_t)effect->a);
        return;
    case TRACE_ROLE:
        on_role(zk, process, (enum server_role)effect->a);
        return;
    case TRACE_RETIRED:
        zk_check_leader_kept(zk, process);
        zk_service_retired(zk, process, effect->bytes);
        zk_faulty_check_rejoins(zk, process);
        zk_members_kept(zk, process);
        zk_budgets_check(zk, process);
        return;
    case TRACE_PEER_REFUSED:
        on_dropped(zk, zk_process(zk, (int64_t)effect->a));
        zk_service_refused(zk, process, (int64_t)effect->a, effect->bytes);
        return;
    case TRACE_CONFIG_SEEN:
        zk_members_seen(zk, process, (int64_t)effect->a);
        return;
    case TRACE_CONFIG:
        zk_members_trace(zk, process, (int64_t)effect->a);
        return;
    case TRACE_EPOCH_ACCEPTED:
        on_accepted(zk, process, (int64_t)effect->a);
        return;
    case TRACE_EPOCH_CURRENT:
        on_current(zk, process, (int64_t)effect->a);
        return;
    case TRACE_SYNC_CHOICE:
        on_sync_choice(zk, process, effect);
        return;
    case TRACE_SYNC_DONE:
        on_sync_done(zk, process, effect);
        return;
    case TRACE_ESTABLISHED:
        on_established(zk, process, (int64_t)effect->a, (int64_t)effect->b);
        return;
    case TRACE_READ_ONLY:
        zk->servers[process].read_only = true;
        set_lane(zk, process);
        return;
    case TRACE_SERVING:
        on_serving(zk, process, (int64_t)effect->b, (int64_t)effect->c);
        return;
    case TRACE_DIGEST_MISMATCH:
        on_mismatch(zk, process, (int64_t)effect->a);
        return;
    case TRACE_RECOVERED:
    case TRACE_TRUNCATED:
    case TRACE_SNAPSHOT:
        on_disk(zk, process, effect);
        return;
    default:
        return;
    }
}
