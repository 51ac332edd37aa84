/* own_ensemble.c - `cluster settings=FILE` and `history tree=FILE`: the two options with which a
 * scenario names files of a real ensemble. The simulator itself reads no files.
 *
 * settings= becomes the options that it stands for. tree= gets an absolute path, and the simulator
 * gets that snapshot. */
#include "cli/cli.h"
#include "cli/incident/settings.h"
#include "cli/store/snapshot_load.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/layers/layers.h"
#include "sim/scenario/scenario.h"
#include "sim/zk/language/zk_given_trees.h"
#include "sim/zk/zookeeper.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

constexpr int64_t DEFAULT_TICK_MS = 3000; /* of a zoo.cfg; that of a scenario differs */

/* The text of the scenario up to `done` has been copied to `out`. */
struct expansion {
    const struct scenario *scenario;
    const uint8_t *done;
    struct bytes *out;
};

static const struct scn_token *find_option(const struct scn_line *line, const char *key)
{
    for (uint32_t i = 0; i < line->token_count; i++) {
        if (line->tokens[i].kind == SCN_KEYED && span_is(line->tokens[i].key, key)) {
            return &line->tokens[i];
        }
    }
    return nullptr;
}

static void copy_up_to(struct expansion *expansion, const uint8_t *end)
{
    bytes_raw(expansion->out, expansion->done, (size_t)(end - expansion->done));
    expansion->done = end;
}

static void skip_option(struct expansion *expansion, const struct scn_token *option)
{
    copy_up_to(expansion, option->key.at);
    expansion->done = option->text.at + option->text.len + (option->quoted ? 1 : 0);
}

/* A relative name begins at the folder of `file`. */
static void join_path(const char *file, struct span name, char path[PATH_MAX])
{
    const char *slash = strrchr(file, '/');
    const int folder_len =
        slash == nullptr || span_has_prefix(name, "/") ? 0 : (int)(slash - file) + 1;

    snprintf(path, PATH_MAX, "%.*s%.*s", folder_len, file, (int)name.len, (const char *)name.at);
}

/* ---- settings= ---- */

static bool read_settings_file(const char *path, struct settings *settings)
{
    struct cli_text text;
    bool is_configuration;

    if (!cli_read_text(path, &text)) {
        return false;
    }
    is_configuration = settings_read(settings, span_make(text.at, text.len));
    free(text.at);
    if (!is_configuration) {
        cli_error(path, "settings= needs a zoo.cfg, but this file has no dataDir, tickTime or "
                        "server line");
    }
    return is_configuration;
}

static bool read_settings(const char *path, struct settings *settings)
{
    char members[PATH_MAX];
    const char *name;

    if (!read_settings_file(path, settings)) {
        return false;
    }
    if (settings->dynamic_file[0] != '\0') { /* a copy is usually beside the copy of zoo.cfg */
        name = strrchr(settings->dynamic_file, '/');
        join_path(path, span_text(name == nullptr ? settings->dynamic_file : name + 1), members);
        if (access(members, F_OK) != 0) {
            join_path(path, span_text(settings->dynamic_file), members);
        }
        if (!read_settings_file(members, settings)) {
            return false;
        }
    }
    if (settings->has_groups) {
        cli_error(path, "settings= cannot take hierarchical quorums; write the group and weight "
                        "lines into config=, with the ids 1, 2, 3 and so on");
    }
    return !settings->has_groups;
}

/* The options that the line states itself take precedence. */
static void put_number(struct bytes *out, const struct scn_line *line, const char *key,
                       int64_t number, const char *unit)
{
    if (number > 0 && find_option(line, key) == nullptr) {
        bytes_str(out, key);
        bytes_str(out, "=");
        bytes_str(out, decimal_i64(number).at);
        bytes_str(out, unit);
        bytes_str(out, " ");
    }
}

static bool expand_settings(struct expansion *expansion, const struct scn_line *line,
                            const struct scn_token *option)
{
    const struct scn_token *config = find_option(line, "config");
    struct settings settings = {};
    char buffer[PATH_MAX];
    struct text lines;
    uint32_t observers;

    join_path(expansion->scenario->file, option->text, buffer);
    if (!read_settings(buffer, &settings)) {
        return false;
    }
    if (config != nullptr && config < option) {
        skip_option(expansion, config);
    }
    skip_option(expansion, option);
    observers = settings_count_observers(&settings);
    put_number(expansion->out, line, "voters",
               settings.member_count == 0 ? 1 : settings.member_count - observers, "");
    put_number(expansion->out, line, "observers", observers, "");
    put_number(expansion->out, line, "tick",
               settings.tick_ms > 0 ? settings.tick_ms : DEFAULT_TICK_MS, "ms");
    put_number(expansion->out, line, "init", settings.init_ticks, "");
    put_number(expansion->out, line, "sync", settings.sync_ticks, "");
    text_init(&lines, buffer, sizeof buffer);
    settings_print_config(&settings, &lines);
    if (lines.len > 0 || config != nullptr) {
        bytes_str(expansion->out, "config=\"");
        bytes_str(expansion->out, buffer);
        if (config != nullptr) { /* of two lines with one key, the later one counts */
            bytes_raw(expansion->out, config->text.at, config->text.len);
        }
        bytes_str(expansion->out, "\"");
    }
    if (config != nullptr && config > option) {
        skip_option(expansion, config);
    }
    return true;
}

/* ---- tree= ---- */

static bool give_tree(const char *path)
{
    static struct mem_heap heap; /* the trees last as long as the program */
    struct tree *tree;

    if (zk_given_tree(span_text(path)) != nullptr) {
        return true;
    }
    if (heap.mem.get == nullptr) {
        mem_heap_init(&heap, UINT64_MAX);
    }
    tree = snapshot_load_tree(path, &heap.mem);
    if (tree == nullptr) {
        return false;
    }
    if (tree_node_count(tree) > ZK_GIVEN_NODES_MAX || tree_data_bytes(tree) > ZK_GIVEN_BYTES_MAX) {
        cli_error(path, "this tree is too large for the simulator: the limits are 100,000 znodes, "
                        "and 32 MiB of paths and values");
    } else if (!zk_give_tree(path, tree)) {
        cli_error(path, "the scenarios of one command can have at most 16 different trees");
    } else {
        return true;
    }
    tree_drop(tree);
    return false;
}

static bool expand_tree(struct expansion *expansion, const struct scn_token *option)
{
    char typed[PATH_MAX];
    char path[PATH_MAX];

    join_path(expansion->scenario->file, option->text, typed);
    if (realpath(typed, path) == nullptr) {
        cli_error(typed, strerror(errno));
        return false;
    }
    if (strpbrk(path, "\"\\\r\n") != nullptr) {
        cli_error(typed, "the path of tree= cannot contain a quote, a backslash or a line break");
        return false;
    }
    skip_option(expansion, option);
    bytes_str(expansion->out, "tree=\"");
    bytes_str(expansion->out, path);
    bytes_str(expansion->out, "\"");
    return give_tree(path);
}

/* The option of a line that begins with this word, or null. */
static const struct scn_token *option_of(const struct scn_line *line, const char *head,
                                         const char *key)
{
    const bool has_head =
        !line->indented && line->token_count > 0 && span_is(line->tokens[0].text, head);

    return has_head ? find_option(line, key) : nullptr;
}

bool own_ensemble_expand(const struct scenario *scenario, struct bytes *out)
{
    struct expansion expansion = {.scenario = scenario, .done = scenario->text.at, .out = out};

    if (layers_protocol(scenario->guest) != &zookeeper_guest) {
        return true;
    }
    for (uint32_t i = 0; i < scenario->line_count; i++) {
        const struct scn_line *line = &scenario->lines[i];
        const struct scn_token *settings = option_of(line, "cluster", "settings");
        const struct scn_token *tree = option_of(line, "history", "tree");

        if (settings != nullptr && !expand_settings(&expansion, line, settings)) {
            return false;
        }
        if (tree != nullptr && !expand_tree(&expansion, tree)) {
            return false;
        }
    }
    if (expansion.done != scenario->text.at) {
        copy_up_to(&expansion, scenario->text.at + scenario->text.len);
    }
    return true;
}
