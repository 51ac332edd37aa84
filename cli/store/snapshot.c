#include "base/ensure.h"
#include "base/minmax.h"
#include "base/text.h"
#include "cli/cli.h"
#include "cli/print.h"
#include "cli/store/snapshot_load.h"
#include "cli/store/snapshot_sizes.h"
#include "command/json.h"
#include "protocol/store/snapshot_reader.h"
#include "tree/tree.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* snapshot.c - `terrarium snapshot`: prints snapshots of Apache or Terrarium, in the format of
 * Apache's formatter or as JSON lines. The file is loaded as in a server, so every checksum is
 * verified. */

struct snapshot_view {
    bool json;
    bool quiet;          /* print only errors and the summary */
    bool data;           /* print the data, not only its length */
    bool apache;         /* exactly the lines of Apache's SnapshotFormatter */
    const char *summary; /* print the sizes of the subtrees below this path; NULL: do not */
    int64_t depth_max;
    bool compare;
    struct sizes_comparison comparison;
};

/* The content of a file. */
struct snapshot_file {
    const char *path;
    struct tree *tree;
    int64_t zxid; /* from the name; -1: it has none */
    uint64_t bytes;
    bool has_digest;
    int64_t digest_zxid;
    int64_t newest; /* greatest zxid in any stat: Apache may apply more while it writes */
    uint64_t digest;
};

/* ---- text ---- */

static void text_zxid(const char *name, int64_t zxid)
{
    printf("  %s = 0x%014" PRIx64 "\n", name, (uint64_t)zxid);
}

static void text_time(const struct snapshot_view *view, const char *name, int64_t wall_ms)
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;
    char local[96];

    printf("  %s = ", name);
    if (view->apache && localtime_r(&seconds, &parts) != NULL &&
        strftime(local, sizeof local, "%a %b %d %H:%M:%S %Z %Y", &parts) > 0) {
        fputs(local, stdout);
    } else {
        print_date(stdout, wall_ms);
    }
    putchar('\n');
}

static void text_node(const struct snapshot_view *view, const struct node *node, struct span path)
{
    struct zk_stat stat;

    node_stat(node, &stat);
    puts("----");
    (view->apache ? print_path : print_plain)(stdout, path);
    putchar('\n');
    text_zxid("cZxid", stat.czxid);
    text_time(view, "ctime", stat.ctime);
    text_zxid("mZxid", stat.mzxid);
    text_time(view, "mtime", stat.mtime);
    text_zxid("pZxid", stat.pzxid);
    printf("  cversion = %" PRId32 "\n  dataVersion = %" PRId32 "\n  aclVersion = %" PRId32 "\n",
           node_cversion(node), stat.version, stat.aversion);
    text_zxid("ephemeralOwner", node_owner(node));
    if (view->data) {
        fputs("  data = ", stdout);
        print_base64(stdout, node_data(node));
        putchar('\n');
    } else {
        printf("  dataLength = %" PRIu32 "\n", node->data_len);
    }
    if (!view->apache) {
        fputs("  acl = ", stdout);
        print_acl(stdout, node_acl(node));
        putchar('\n');
    }
}

static uint64_t count_ephemerals(const struct tree *tree, int64_t session)
{
    uint64_t count = 0;

    for (const struct node *node = tree_ephemeral_first(tree, session); node != NULL;
         node = tree_linked_next(tree, node)) {
        count++;
    }
    return count;
}

/* ---- JSON ---- */

static void json_node(const struct node *node, struct span path)
{
    static const char *const kinds[] = {[NODE_PERSISTENT] = "persistent",
                                        [NODE_EPHEMERAL] = "ephemeral",
                                        [NODE_CONTAINER] = "container",
                                        [NODE_TTL] = "ttl"};
    struct json json = json_begin_file(stdout);

    json_put_text(&json, "path", path);
    if (node_data_null(node)) {
        json_put_null(&json, "data");
    } else {
        json_put_string(&json, "data");
        print_base64(stdout, node_data(node));
        json_string_end(&json);
    }
    print_acl_member(&json, node_acl(node));
    json_put_id(&json, "czxid", node->czxid);
    json_put_id(&json, "mzxid", node->mzxid);
    json_put_id(&json, "pzxid", node_pzxid(node));
    json_put_i64(&json, "ctime", node->ctime);
    json_put_i64(&json, "mtime", node->mtime);
    json_put_i64(&json, "version", node->version);
    json_put_i64(&json, "cversion", node_cversion(node));
    json_put_i64(&json, "aversion", node_aversion(node));
    json_put_id(&json, "owner", node_owner(node));
    json_put_str(&json, "kind", kinds[node_kind(node)]);
    json_put_u64(&json, "children", node_child_count(node));
    json_end_line(&json);
}

/* ---- the whole file ---- */

static void show_nodes(const struct snapshot_view *view, const struct tree *tree)
{
    const struct node *root = tree_find(tree, span_text("/"));
    struct mem_heap heap;
    struct bytes path;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&path, &heap.mem);
    for (const struct node *node = root; node != NULL; node = tree_next(root, node)) {
        bytes_clear(&path);
        node_path(node, true, &path);
        if (view->json) {
            json_node(node, bytes_span(&path));
        } else {
            text_node(view, node, bytes_span(&path));
        }
    }
    bytes_drop(&path);
}

static void show_sessions(const struct snapshot_view *view, const struct tree *tree)
{
    struct tree_sessions walk = {0};
    int64_t session;
    int32_t timeout_ms;

    while (tree_next_session(tree, &walk, &session, &timeout_ms)) {
        uint64_t ephemerals = count_ephemerals(tree, session);

        if (view->json) {
            struct json json = json_begin_file(stdout);

            json_put_id(&json, "session", session);
            json_put_i64(&json, "timeout", timeout_ms);
            json_put_u64(&json, "ephemerals", ephemerals);
            json_end_line(&json);
        } else {
            printf("0x%0*" PRIx64 ", %" PRId32 ", %" PRIu64 "\n", view->apache ? 14 : 1,
                   (uint64_t)session, timeout_ms, ephemerals);
        }
    }
}

/* A fuzzy snapshot has later changes than its name says. */
static int64_t last_zxid(const struct snapshot_view *view, const struct snapshot_file *file)
{
    int64_t zxid = tree_zxid(file->tree);

    if (view->apache) {
        return MAX(file->newest, file->zxid);
    }
    return file->has_digest && file->digest_zxid > zxid ? file->digest_zxid : zxid;
}

static void show(const struct snapshot_view *view, const struct snapshot_file *file)
{
    const struct tree *tree = file->tree;

    if (view->json) {
        show_sessions(view, tree);
        show_nodes(view, tree);
        return;
    }
    /* Apache counts the root twice, as "" and as "/". */
    printf("ZNode Details (count=%" PRIu64 "):\n", tree_node_count(tree) + (view->apache ? 1 : 0));
    show_nodes(view, tree);
    puts("----\nSession Details (sid, timeout, ephemeralCount):");
    show_sessions(view, tree);
    printf("----\nLast zxid: 0x%" PRIx64 "\n", (uint64_t)last_zxid(view, file));
}

static int64_t newest_zxid(const struct tree *tree)
{
    const struct node *root = tree_find(tree, span_text("/"));
    int64_t newest = 0;

    for (const struct node *node = root; node != NULL; node = tree_next(root, node)) {
        newest = MAX(node->mzxid, newest);
        newest = MAX(node_pzxid(node), newest);
    }
    return newest;
}

/* If the digest in the file belongs to another zxid, it says nothing about the tree. */
static const char *digest_verdict(const struct snapshot_file *file)
{
    if (!file->has_digest || (file->digest_zxid == 0 && file->digest == 0)) {
        return "none"; /* the first file of an empty server has 0 */
    }
    if (file->digest_zxid != tree_zxid(file->tree) || file->newest > tree_zxid(file->tree)) {
        return "fuzzy";
    }
    return file->digest == tree_digest(file->tree) ? "right" : "wrong";
}

static void show_summary(const struct snapshot_view *view, const struct snapshot_file *file)
{
    const struct tree *tree = file->tree;

    if (view->json) {
        struct json json = json_begin_file(stdout);

        json_put_bool(&json, "summary", true);
        json_put_str(&json, "file", file->path);
        json_put_u64(&json, "nodes", tree_node_count(tree));
        json_put_u64(&json, "ephemerals", tree_ephemeral_count(tree));
        json_put_u64(&json, "sessions", tree_session_count(tree));
        json_put_u64(&json, "bytes", file->bytes);
        json_put_id(&json, "zxid", tree_zxid(tree));
        json_put_hex(&json, "digest", tree_digest(tree), 1);
        json_put_str(&json, "digest_in_file", digest_verdict(file));
        json_end_line(&json);
        return;
    }
    printf("%s: last zxid 0x%" PRIx64 ", %" PRIu64 " znodes, %" PRIu64
           " of them ephemeral, %" PRIu64 " sessions, %" PRIu64 " bytes, digest %" PRIx64
           " (stored digest: %s)\n",
           file->path, (uint64_t)tree_zxid(tree), tree_node_count(tree), tree_ephemeral_count(tree),
           tree_session_count(tree), file->bytes, tree_digest(tree), digest_verdict(file));
}

/* ---- loading ---- */

static const char *load_why(enum err err)
{
    switch (err) {
    case ERR_MAGIC:
        return "not a snapshot: wrong magic number";
    case ERR_SHORT:
        return "the file is truncated";
    case ERR_CHECKSUM:
        return "checksum mismatch";
    case ERR_FORMAT:
    case ERR_LONG:
        return "malformed";
    default:
        return err_text(err);
    }
}

static int load_failed(const struct snapshot_file *file, enum err err)
{
    char why[128];

    if (err == ERR_MAGIC) {
        cli_error(file->path, load_why(err));
        print_suggest_command(file->path);
        return CLI_USAGE;
    }
    snprintf(why, sizeof why, "before offset %" PRIu64 ": %s", file->bytes, load_why(err));
    cli_error(file->path, why);
    return err == ERR_MEMORY ? CLI_USAGE : CLI_VIOLATED;
}

/* Read the next piece; the first one determines the format, whatever the name of the file is. */
static enum err feed(struct snapshot_reader *reader, const struct snapshot_file *file,
                     struct mem *mem, struct span piece)
{
    if (piece.len == 0) {
        return ERR_OK;
    }
    if (reader->image == NULL &&
        !snapshot_reader_init(reader, file->tree, mem, snapshot_form_of(piece.at[0]),
                              TXN_BYTES_MAX)) {
        return ERR_MEMORY;
    }
    return snapshot_reader_feed(reader, piece);
}

static enum err finish(struct snapshot_reader *reader, struct snapshot_file *file)
{
    enum err err =
        reader->image == NULL ? ERR_SHORT : snapshot_reader_end(reader, MAX(file->zxid, 0));

    if (err == ERR_OK) {
        file->has_digest = image_reader_digest(reader->image, &file->digest_zxid, &file->digest);
        if (file->zxid < 0 && image_reader_zxid(reader->image) >= 0) {
            tree_set_zxid(file->tree, image_reader_zxid(reader->image));
        }
    }
    return err;
}

static int load_tree(struct snapshot_file *file, struct mem *mem)
{
    static struct print_file input;
    struct snapshot_reader reader = {.image = NULL};
    enum err err = ERR_OK;

    if (!print_open(&input, file->path)) {
        return CLI_USAGE;
    }
    while (err == ERR_OK && !input.eof) {
        if (!print_next(&input)) {
            print_close(&input);
            snapshot_reader_drop(&reader);
            return CLI_USAGE;
        }
        err = feed(&reader, file, mem, input.piece);
        file->bytes = input.read;
    }
    print_close(&input);
    if (err == ERR_OK) {
        err = finish(&reader, file);
    }
    snapshot_reader_drop(&reader);
    return err == ERR_OK ? CLI_OK : load_failed(file, err);
}

/* Load the file. CLI_OK, or an exit code after printing an error. The caller drops file->tree in
 * either case. */
static int load(struct snapshot_file *file, const char *path, struct mem *mem)
{
    const struct tree_options options = {.extended_types = true};

    *file = (struct snapshot_file){.path = path,
                                   .zxid = print_zxid_of(path, "snapshot."),
                                   .tree = tree_make_bare(mem, &options)};
    if (file->tree == NULL) {
        cli_error(path, "out of memory");
        return CLI_USAGE;
    }
    return load_tree(file, mem);
}

struct tree *snapshot_load_tree(const char *path, struct mem *mem)
{
    struct snapshot_file file;

    if (load(&file, path, mem) != CLI_OK) {
        tree_drop(file.tree);
        return NULL;
    }
    return file.tree;
}

/* ---- the three reports ---- */

static int snapshot_print(const struct snapshot_view *view, const char *path, struct mem *mem)
{
    struct snapshot_file file;
    int code = load(&file, path, mem);

    if (code == CLI_OK) {
        file.newest = newest_zxid(file.tree);
        if (!view->quiet) {
            show(view, &file);
        }
    }
    if (code == CLI_OK && !view->apache) {
        show_summary(view, &file);
        if (strcmp(digest_verdict(&file), "wrong") == 0) {
            cli_error(path, "digest mismatch: the digest of the znodes differs from the digest "
                            "stored in the file");
            code = CLI_VIOLATED;
        }
    }
    tree_drop(file.tree);
    return code;
}

static void snapshot_print_duration(uint64_t duration_us)
{
    printf(" in %" PRIu64 ".%06" PRIu64 " seconds\n", duration_us / 1000000, duration_us % 1000000);
}

/* Load a file and measure its subtrees. On CLI_OK the caller drops `sizes`. */
static int snapshot_measure(const struct snapshot_view *view, const char *path, struct mem *mem,
                            struct sizes *sizes)
{
    const char *top_path = view->compare ? "/" : view->summary;
    const char *slash = strrchr(path, '/');
    uint64_t start_us = cli_wall_us();
    struct snapshot_file file;
    int code = load(&file, path, mem);
    uint64_t loaded_us = cli_wall_us();
    const struct node *top = code == CLI_OK ? tree_find(file.tree, span_text(top_path)) : NULL;

    if (code == CLI_OK && top == NULL) {
        cli_error(top_path, "the snapshot has no znode with this path");
        code = CLI_VIOLATED;
    }
    if (code == CLI_OK && !sizes_measure(sizes, mem, top)) {
        sizes_drop(sizes);
        cli_error(path, "out of memory");
        code = CLI_USAGE;
    }
    if (code == CLI_OK && view->compare) {
        fputs("Deserialized snapshot in ", stdout);
        print_path(stdout, span_text(slash != NULL ? slash + 1 : path));
        snapshot_print_duration(loaded_us - start_us);
        fputs("Processed data tree", stdout);
        snapshot_print_duration(cli_wall_us() - loaded_us);
    }
    tree_drop(file.tree);
    return code;
}

static int snapshot_summarise(const struct snapshot_view *view, const char *path, struct mem *mem)
{
    struct sizes sizes;
    int code = snapshot_measure(view, path, mem, &sizes);

    if (code == CLI_OK) {
        sizes_print_summary(&sizes, view->depth_max);
        sizes_drop(&sizes);
    }
    return code;
}

static int snapshot_compare(const struct snapshot_view *view, const char *const paths[2],
                            struct mem *mem)
{
    struct sizes left;
    struct sizes right;
    int code = snapshot_measure(view, paths[0], mem, &left);

    if (code != CLI_OK) {
        return code;
    }
    code = snapshot_measure(view, paths[1], mem, &right);
    if (code == CLI_OK) {
        if (!sizes_compare(&left, &right, &view->comparison)) {
            cli_error("--interactive", "standard input ended before the last depth was compared");
            code = CLI_VIOLATED;
        }
        sizes_drop(&right);
    }
    sizes_drop(&left);
    return code;
}

/* ---- the command ---- */

enum {
    OPTION_JSON,
    OPTION_DATA,
    OPTION_QUIET,
    OPTION_APACHE,
    OPTION_SUMMARY,
    OPTION_DEPTH,
    OPTION_COMPARE,
    OPTION_BYTES,
    OPTION_NODES,
    OPTION_DEBUG,
    OPTION_INTERACTIVE,
    OPTION_COUNT
};
static const struct cli_option snapshot_options[OPTION_COUNT] = {
    {"json", 0, NULL,
     "print one JSON object per session and znode,\n"
     "and a summary object per file"},
    {"data", 'd', NULL, "also print the data of each znode, as base64"},
    {"quiet", 'q', NULL,
     "only verify: print errors, and one summary\n"
     "line per file"},
    {"apache", 0, NULL,
     "use the output format of Apache's\n"
     "zkSnapShotToolkit.sh"},
    {"summary", 0, "PATH",
     "print the znode count and data size of each\n"
     "subtree of PATH"},
    {"depth", 0, "N",
     "with --summary: print N levels\n"
     "(default: 0, all levels)"},
    {"compare", 0, NULL,
     "print the subtrees whose size differs\n"
     "between two files"},
    {"bytes", 0, "N",
     "with --compare: report differences above\n"
     "N bytes (default: 0)"},
    {"nodes", 0, "N",
     "with --compare: report differences above\n"
     "N znodes (default: 0)"},
    {"debug", 0, NULL,
     "with --compare: also print the subtrees\n"
     "that are not reported"},
    {"interactive", 0, NULL,
     "with --compare: prompt for the depths and\n"
     "paths to compare"},
};

/* `values` has an entry for each option, NULL if it was not given. Prints an error on failure. */
static bool snapshot_options_fit(const char *const values[OPTION_COUNT], uint32_t file_count)
{
    /* The options that each report accepts; the first row whose option was given applies. */
    static const struct {
        int option;
        uint32_t others;
    } reports[] = {
        {OPTION_COMPARE,
         1u << OPTION_BYTES | 1u << OPTION_NODES | 1u << OPTION_DEBUG | 1u << OPTION_INTERACTIVE},
        {OPTION_SUMMARY, 1u << OPTION_DEPTH},
        {OPTION_APACHE, 1u << OPTION_DATA},
    };
    uint32_t accepted = 1u << OPTION_JSON | 1u << OPTION_DATA | 1u << OPTION_QUIET;
    char why[96] = "needs --summary or --compare; see `terrarium snapshot --help`";
    char name[32];

    for (size_t i = 0; i < sizeof reports / sizeof reports[0]; i++) {
        if (values[reports[i].option] != NULL) {
            accepted = 1u << reports[i].option | reports[i].others;
            snprintf(why, sizeof why, "cannot be combined with --%s",
                     snapshot_options[reports[i].option].name);
            break;
        }
    }
    for (int option = 0; option < OPTION_COUNT; option++) {
        if (values[option] != NULL && (accepted >> option & 1u) == 0) {
            snprintf(name, sizeof name, "--%s", snapshot_options[option].name);
            cli_error(name, why);
            return false;
        }
    }
    if (values[OPTION_COMPARE] != NULL && file_count != 2) {
        cli_error("--compare", "expected two files");
        return false;
    }
    if (file_count == 0) {
        cli_error("snapshot", "expected at least one FILE");
    }
    return file_count > 0;
}

/* Negative numbers are valid, as in Apache: a threshold of -1 reports every subtree. */
static bool snapshot_number(const char *value, int64_t *number)
{
    if (value != NULL && text_parse_i64(span_text(value), number) != ERR_OK) {
        cli_error(value, "expected an integer");
        return false;
    }
    return true;
}

static int snapshot_run(const char *const values[OPTION_COUNT], const char *const *paths,
                        uint32_t count)
{
    struct snapshot_view view = {.json = values[OPTION_JSON] != NULL,
                                 .data = values[OPTION_DATA] != NULL,
                                 .quiet = values[OPTION_QUIET] != NULL,
                                 .apache = values[OPTION_APACHE] != NULL,
                                 .summary = values[OPTION_SUMMARY],
                                 .compare = values[OPTION_COMPARE] != NULL,
                                 .comparison.debug = values[OPTION_DEBUG] != NULL,
                                 .comparison.interactive = values[OPTION_INTERACTIVE] != NULL};
    struct mem_heap heap;
    int code = CLI_OK;

    if (!snapshot_options_fit(values, count) ||
        !snapshot_number(values[OPTION_DEPTH], &view.depth_max) ||
        !snapshot_number(values[OPTION_BYTES], &view.comparison.bytes) ||
        !snapshot_number(values[OPTION_NODES], &view.comparison.nodes)) {
        return CLI_USAGE;
    }
    mem_heap_init(&heap, UINT64_MAX);
    if (view.compare) {
        ENSURE(paths[0] != NULL && paths[1] != NULL);
        return snapshot_compare(&view, paths, &heap.mem);
    }
    for (uint32_t i = 0; i < count; i++) {
        code = cli_worse(code, view.summary != NULL ? snapshot_summarise(&view, paths[i], &heap.mem)
                                                    : snapshot_print(&view, paths[i], &heap.mem));
    }
    return code;
}

static int snapshot_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    const char **paths = calloc((size_t)argc + 1, sizeof *paths);
    const char *values[OPTION_COUNT] = {NULL};
    const char *value;
    uint32_t count = 0;
    int option;
    int code;

    if (paths == NULL) {
        cli_error(command->name, "out of memory");
        return CLI_USAGE;
    }
    while ((option = cli_next(&parse, &value)) >= 0 || option == CLI_WORD) {
        if (option == CLI_WORD) {
            paths[count++] = value;
        } else {
            values[option] = snapshot_options[option].value != NULL ? value : "";
        }
    }
    if (option == CLI_END) {
        code = snapshot_run(values, paths, count);
    } else {
        code = option == CLI_HELP ? CLI_OK : CLI_USAGE;
    }
    free(paths);
    return code;
}

const struct cli_command cli_snapshot = {
    .name = "snapshot",
    .usage = "snapshot [--json] [--data] [--quiet] [--apache | --summary PATH | --compare] FILE...",
    .summary = "Prints snapshots and verifies their checksums. It reads the snapshots of both\n"
               "Terrarium and Apache ZooKeeper.\n"
               "Exit code 1 means that a snapshot is corrupt. Exit code 2 means that a file\n"
               "cannot be read or is not a snapshot.",
    .example = "terrarium snapshot data/version-2/snapshot.100000001",
    CLI_OPTIONS(snapshot_options),
    .run = snapshot_main,
};
