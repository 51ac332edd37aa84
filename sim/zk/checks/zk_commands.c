/* zk_commands.c - the check `commands`: a server responds once to an operator's command, and the
 * response agrees with the effect. Source: docs/operate/admin.md, docs/operate/recover.md.
 *
 * Access control and rate limits are not modelled, so the statuses 401, 403 and 429 are accepted.
 * Exempt: runs with Byzantine servers, and the files of a server whose disk a fault has
 * corrupted. */
#include "base/minmax.h"
#include "protocol/store/snapshot_reader.h"
#include "sim/zk/checks/zk_checks.h"
#include "sim/zk/facts/zk_planned.h"
#include "tree/tree.h"

#define RESPONSE_US 5000000u /* and two ticks, which a hand-over may take */
#define SETTLED_US  1000000u /* after this, both ends agree on the state of a connection */

static void report(struct zk_run *zk, const struct zk_command *command, const char *what)
{
    static const char *const names[] = {
        [ZK_COMMAND_HAND_OVER] = "hand_over",   [ZK_COMMAND_SHUTDOWN] = "its shutdown",
        [ZK_COMMAND_SHED] = "shed_connections", [ZK_COMMAND_QUERY] = "a query",
        [ZK_COMMAND_SNAPSHOT] = "snapshot",     [ZK_COMMAND_RESTORE] = "restore"};
    char buffer[ZK_WORDS_MAX];
    struct text text;

    zk_text_begin(zk, &text, buffer, command->process);
    if (command->status >= 200) {
        text_format(&text, " has responded to %s with %u, but %s", names[command->kind],
                    command->status, what);
    } else {
        text_format(&text, " has received %s, but %s", names[command->kind], what);
    }
    zk_fail(zk, ZK_CHECK_COMMANDS, &text);
}

static bool mentions(struct span text, const char *words)
{
    const size_t len = strlen(words);

    for (size_t at = 0; at + len <= text.len; at++) {
        if (memcmp(text.at + at, words, len) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_served_throughout(const struct zk_run *zk, const struct zk_command *command)
{
    const struct zk_server *server = &zk->servers[command->process];

    return server->serving && server->serving_us < command->asked_us;
}

/* Has the server received another command of this kind since? */
static bool is_superseded(const struct zk_run *zk, const struct zk_command *command)
{
    for (const struct zk_command *later = command + 1; later < zk->commands + zk->command_count;
         later++) {
        if (later->process == command->process && later->kind == command->kind) {
            return true;
        }
    }
    return false;
}

/* Each judge_* returns what contradicts the response, or NULL. */

/* ---- hand-over ---- */

static const char *judge_hand_over(const struct zk_run *zk, const struct zk_command *command,
                                   struct span error)
{
    const struct zk_server *server = &zk->servers[command->process];
    const bool leads = server->role == ROLE_LEADING;
    const bool has_led = leads && has_served_throughout(zk, command);

    if (command->status == 200) {
        return leads || !server->serving || server->serves_epoch <= command->epoch
                   ? "it does not follow a new leader"
                   : NULL;
    }
    if (command->status == 409) {
        /* A leader that a reconfiguration removes is no longer in charge. */
        return has_led && !is_superseded(zk, command) && zk->members_count == 1 ? "it is the leader"
                                                                                : NULL;
    }
    if (!leads && (mentions(error, "still the leader") || mentions(error, "the leader again"))) {
        return "it claims to be the leader, and is not";
    }
    if (has_led && (mentions(error, "stepped down") || mentions(error, "the leader again"))) {
        return "it claims to have stepped down, and has not";
    }
    return command->status == 503 ? NULL : "that status is not documented";
}

/* ---- shedding ---- */

/* Has the client had its present connection to the command's server since before the command? */
static bool has_stayed(const struct zk_run *zk, const struct zk_client *client,
                       const struct zk_command *command)
{
    return zk_client_server(zk, client) == command->process && !client->leaves &&
           client->state_us < command->asked_us;
}

static const char *judge_shed(const struct zk_run *zk, const struct zk_command *command)
{
    uint64_t least = 0; /* of the open connections */
    bool exact = !zk->programs.has_client;

    if (command->status != 200) {
        return command->status == 400 && command->percentage > 100 ? NULL : "the request is valid";
    }
    for (uint32_t i = 0; i < zk->client_count; i++) {
        const struct zk_client *client = &zk->clients[i];
        const bool is_plain = client->state == CLIENT_CONNECTED && !client->leaves &&
                              client->state_us + SETTLED_US < command->asked_us &&
                              zk_pair_well_us(zk, client->process, command->process) == 0;

        least +=
            is_plain && has_stayed(zk, client, command) && !zk_disconnects_was_named(zk, client);
        exact = exact && is_plain && !zk_disconnects_was_named(zk, client);
    }
    if (command->number < (int64_t)(least * command->percentage / 100)) {
        return "connections_shed is less than that share of its connections";
    }
    return exact && command->number > (int64_t)(zk->client_count * command->percentage / 100)
               ? "connections_shed is more than that share of its connections"
               : NULL;
}

/* A server closes a connection at the latest when the client, being idle, sends a ping. */
static void check_shed_done(struct zk_run *zk, const struct zk_command *command)
{
    const uint64_t now_us = sim_now(zk->run->sim);
    const uint64_t count = (uint64_t)command->number;
    uint64_t stayed = 0;

    for (uint32_t i = 0; i < zk->client_count; i++) {
        const struct zk_client *client = &zk->clients[i];
        const uint64_t timeout_us = config_us(client->timeout_ms);

        stayed += has_stayed(zk, client, command) && client->waits == 0 &&
                  now_us > MAX(client->waits_us, command->asked_us) + timeout_us &&
                  zk_is_well_for(zk, zk_client_well_us(zk, client, true), timeout_us);
    }
    /* With one more connection than those that it has kept and shed, the count would be greater. */
    if ((stayed + count) * command->percentage / 100 > count) {
        report(zk, command, "it has kept more of its connections than the remaining share");
    }
}

/* ---- snapshots ---- */

struct content {
    uint64_t digest, nodes, sessions;
};

static struct content content_of(const struct tree *tree)
{
    return (struct content){tree_digest(tree), tree_node_count(tree), tree_session_count(tree)};
}

/* Returns false if the bytes are not a snapshot. */
static bool load(struct zk_run *zk, struct span bytes, int64_t zxid, struct content *content)
{
    const struct tree_options options = {.digest_off = !zk->config.digest_enabled,
                                         .extended_types = zk->config.extended_types};
    struct tree *tree = tree_make_bare(zk->run->mem, &options);
    struct snapshot_reader reader;
    enum err err = bytes.len == 0 ? ERR_SHORT : ERR_MEMORY;

    if (bytes.len > 0 && tree != NULL &&
        snapshot_reader_init(&reader, tree, zk->run->mem, snapshot_form_of(bytes.at[0]),
                             TXN_BYTES_MAX)) {
        err = snapshot_reader_feed(&reader, bytes);
        err = err == ERR_OK ? snapshot_reader_end(&reader, zxid) : err;
        snapshot_reader_drop(&reader);
    }
    if (err == ERR_OK) {
        *content = content_of(tree);
    }
    tree_drop(tree);
    zk->ledger.failed = zk->ledger.failed || err == ERR_MEMORY;
    return err == ERR_OK;
}

/* The snapshot of the response's zxid, in any form. Returns false unless it is durable. */
static bool find_snapshot(const struct zk_run *zk, const struct zk_command *command,
                          struct file_view *file)
{
    for (uint32_t form = 0; form < SNAPSHOT_FORMS; form++) {
        char buffer[48];
        struct text name;
        uint32_t index;

        text_init(&name, buffer, sizeof(buffer));
        text_str(&name, "snapshot.");
        text_hex(&name, (uint64_t)command->zxid);
        text_str(&name, snapshot_form_suffix((enum snapshot_form)form));
        index = zk_backups_find_file(zk, command->process, span_make(buffer, name.len), file);
        if (index != SIM_NONE &&
            sim_file_is_durable(zk->run->sim, command->process, index, false)) {
            return true;
        }
    }
    return false;
}

static const char *judge_snapshot(struct zk_run *zk, const struct zk_command *command,
                                  const struct zk_command_text *text)
{
    const struct zk_txn *txn = zk->forked ? NULL : zk_ledger_find(&zk->ledger, command->zxid);
    struct content content;
    struct file_view file;

    if (command->status != 200) {
        return command->status == 503 && !zk->config.admin_snapshot ? NULL : "nothing prevents it";
    }
    if (!zk->config.admin_snapshot) {
        return "the command is disabled";
    }
    if (command->zxid < command->applied) {
        return "last_zxid is below a transaction that it had applied before the request";
    }
    if (txn != NULL && !txn->committed) {
        return "last_zxid is not committed";
    }
    if (zk->servers[command->process].may_lose) {
        return NULL;
    }
    if (!find_snapshot(zk, command, &file)) {
        return "no snapshot of last_zxid is durable on its disk";
    }
    if (command->number != (int64_t)file.bytes.len ||
        !span_equal(text->file, command->downloads ? file.name : span_make("", 0))) {
        return "the size or the body of the response is not that of the snapshot";
    }
    if (!load(zk, file.bytes, command->zxid, &content)) {
        return "the snapshot cannot be loaded";
    }
    return txn != NULL && txn->has_digest && txn->digest != content.digest
               ? "the snapshot does not have the tree of last_zxid"
               : NULL;
}

/* ---- restore ---- */

static bool is_same(struct content one, struct content other)
{
    return one.digest == other.digest && one.nodes == other.nodes && one.sessions == other.sessions;
}

static const char *judge_restored(struct zk_run *zk, const struct zk_command *command,
                                  const struct server_view *view)
{
    const struct zk_backup *backup = &command->upload.backup;
    struct content wanted;
    struct content stored;
    struct file_view file;

    if (!zk->config.admin_restore || !command->upload.ended || command->upload.interrupts) {
        return "the command is disabled, or the request is incomplete";
    }
    if (command->zxid < backup->zxid || command->zxid <= command->applied) {
        return "last_zxid is not above the zxids that its clients may have seen";
    }
    if (!zk->standalone &&
        (command->zxid != backup->zxid || zxid_epoch(backup->zxid) <= command->accepted)) {
        return "the other servers would undo the restore";
    }
    if (!load(zk, backup->bytes, backup->zxid, &wanted)) {
        return "the backup cannot be loaded";
    }
    if (view->tree == NULL || !is_same(content_of(view->tree), wanted)) {
        return "its tree is not that of the backup";
    }
    return find_snapshot(zk, command, &file) && load(zk, file.bytes, command->zxid, &stored) &&
                   is_same(stored, wanted)
               ? NULL
               : "its disk has no durable snapshot with the tree of the backup";
}

static const char *judge_restore(struct zk_run *zk, const struct zk_command *command,
                                 const struct server_view *view, struct span error)
{
    const struct zk_upload *upload = &command->upload;
    const bool intact = span_equal(upload->bytes, upload->backup.bytes) && !upload->interrupts;
    struct content content;

    switch (command->status) {
    case 200:
        return judge_restored(zk, command, view);
    case 400:
        return intact && load(zk, upload->bytes, 0, &content) ? "the snapshot is intact" : NULL;
    case 409: /* a snapshot without its last part is one of ZooKeeper 3.8 */
        return !intact || (!zk->config.serialize_last_zxid && !zk->config.digest_enabled) ||
                       (!zk->standalone && zxid_epoch(upload->backup.zxid) <= view->accepted)
                   ? NULL
                   : "the snapshot is from a later epoch than any that it knows";
    case 500:
        return sim_disk_error_us(zk->run->sim, command->process) >= command->asked_us
                   ? NULL
                   : "none of its file operations has failed";
    default:
        return command->status == 503 && (!zk->config.admin_restore || mentions(error, "memory"))
                   ? NULL
                   : "nothing prevents it";
    }
}

/* ---- all commands ---- */

static const char *judge(struct zk_run *zk, const struct zk_command *command,
                         const struct zk_command_text *text, const struct server_view *view)
{
    if (command->over) {
        return "it had already responded";
    }
    if (command->status == 401 || command->status == 403 || command->status == 429) {
        return NULL;
    }
    if (command->status == 503 && mentions(text->error, " serving ")) {
        return has_served_throughout(zk, command) ? "it has been serving all the time" : NULL;
    }
    switch (command->kind) {
    case ZK_COMMAND_HAND_OVER:
        return judge_hand_over(zk, command, text->error);
    case ZK_COMMAND_SHED:
        return judge_shed(zk, command);
    case ZK_COMMAND_SNAPSHOT:
        return judge_snapshot(zk, command, text);
    case ZK_COMMAND_RESTORE:
        return judge_restore(zk, command, view, text->error);
    case ZK_COMMAND_SHUTDOWN:
    case ZK_COMMAND_QUERY:
        return NULL;
    }
    UNREACHABLE();
}

static void on_command(struct zk_run *zk, const struct zk_command *command,
                       const struct zk_command_text *text)
{
    struct server_view view;
    const bool judged = !zk_has_faulty_server(zk) && zk_view(zk, command->process, &view);
    const char *what = judged ? judge(zk, command, text, &view) : NULL;

    if (command->kind != ZK_COMMAND_QUERY && command->kind != ZK_COMMAND_SHUTDOWN) {
        zk_meets(zk, ZK_CHECK_COMMANDS, judged);
    }
    if (what != NULL) {
        report(zk, command, what);
    }
}

static void finish(struct zk_run *zk)
{
    const uint64_t limit_us = RESPONSE_US + 2 * config_us(zk->config.tick_ms);

    for (uint32_t i = 0; i < zk->command_count && !zk_has_faulty_server(zk); i++) {
        const struct zk_command *command = &zk->commands[i];

        if (!command->over && command->status == 0 &&
            sim_now(zk->run->sim) - command->asked_us > limit_us &&
            zk_commits_calm_us(zk, command->process) > limit_us) {
            report(zk, command, "it has not responded");
        } else if (command->kind == ZK_COMMAND_SHED && command->status == 200) {
            check_shed_done(zk, command);
        }
    }
}

const struct zk_family zk_commands_family = {
    .checks = ZK_CHECK_BIT(COMMANDS),
    .on_command = on_command,
    .finish = finish,
};
