#include "tree/quota.h"

#include "base/ensure.h"
#include "base/strings.h"
#include "base/text.h"
#include "tree/path.h"
#include "tree/state.h"

#define QUOTA_LIMITS "zookeeper_limits"
#define QUOTA_STATS  "zookeeper_stats"
/* Longest text of quota_write. */
#define QUOTA_TEXT_MAX 160u

/* -- text -- */

static const char *const quota_count_key = "count";
static const char *const quota_bytes_key = "bytes";
static const char *const quota_byte_hard_key = "byteHardLimit";
static const char *const quota_count_hard_key = "countHardLimit";

static bool quota_separator(uint8_t c)
{
    return c == ',' || c == ';';
}

/* Remove the text up to the first '=' from `rest`, and that sign. False: there is none. */
static bool quota_take_field(struct span *rest, struct span *field)
{
    size_t len = 0;

    while (len < rest->len && rest->at[len] != '=') {
        len++;
    }
    *field = span_make(rest->at, len);
    if (len == rest->len) {
        return false;
    }
    *rest = span_make(rest->at + len + 1, rest->len - len - 1);
    return true;
}

/* One "key=value". A second '=' ends the value, as in "bytes=5=;byteHardLimit=...". */
static enum err quota_parse_part(struct span part, struct quota *quota)
{
    struct span key;
    struct span value;
    int64_t number = -1;

    if (!quota_take_field(&part, &key)) {
        return ERR_FORMAT;
    }
    while (part.len > 0 && part.at[part.len - 1] == '=') {
        part.len--;
    }
    if (key.len == 0 || part.len == 0) {
        return ERR_FORMAT;
    }
    (void)quota_take_field(&part, &value);
    if (value.len > 1 && value.at[0] == '+' && value.at[1] != '-') { /* as Java's parseLong */
        value = span_make(value.at + 1, value.len - 1);
    }
    if (value.len > 0 && text_parse_i64(value, &number) != ERR_OK) {
        return ERR_FORMAT;
    }
    if (span_is(key, quota_count_key)) {
        quota->count = number;
    } else if (span_is(key, quota_bytes_key)) {
        quota->bytes = number;
    } else if (span_is(key, quota_byte_hard_key)) {
        quota->byte_hard_limit = number;
    } else if (span_is(key, quota_count_hard_key)) {
        quota->count_hard_limit = number;
    }
    return ERR_OK;
}

bool quota_parse(struct span text, struct quota *quota)
{
    struct quota parsed = {.count = -1, .bytes = -1, .byte_hard_limit = -1, .count_hard_limit = -1};
    bool valid = true;
    size_t at = 0;

    while (text.len > 0 && quota_separator(text.at[text.len - 1])) {
        text.len--;
    }
    while (at < text.len) {
        size_t start = at;

        while (at < text.len && !quota_separator(text.at[at])) {
            at++;
        }
        if (quota_parse_part(span_make(text.at + start, at - start), &parsed) != ERR_OK) {
            valid = false;
        }
        while (at < text.len && quota_separator(text.at[at])) {
            at++;
        }
    }
    *quota = parsed;
    return valid;
}

static void quota_print(struct text *out, const struct quota *quota)
{
    text_str(out, "count=");
    text_i64(out, quota->count);
    text_str(out, ",bytes=");
    text_i64(out, quota->bytes);
    if (quota->byte_hard_limit > -1 || quota->count_hard_limit > -1) {
        text_char(out, '=');
    }
    if (quota->byte_hard_limit > -1) {
        text_str(out, ";byteHardLimit=");
        text_i64(out, quota->byte_hard_limit);
    }
    if (quota->count_hard_limit > -1) {
        text_str(out, ";countHardLimit=");
        text_i64(out, quota->count_hard_limit);
    }
    ENSURE(!out->cut);
}

void quota_write(struct bytes *out, const struct quota *quota)
{
    char at[QUOTA_TEXT_MAX];
    struct text text;

    text_init(&text, at, sizeof(at));
    quota_print(&text, quota);
    bytes_raw(out, text.at, text.len);
}

bool quota_accepts(struct span path, struct txn_data data)
{
    static const char top[] = PATH_QUOTA "/";
    const size_t top_len = sizeof(top) - 1;
    struct span parent;
    struct span name;
    struct quota quota;

    if (path.len <= top_len || memcmp(path.at, top, top_len) != 0 ||
        !path_split(path, &parent, &name) ||
        !(span_is(name, QUOTA_LIMITS) || span_is(name, QUOTA_STATS))) {
        return true;
    }
    return !span_is(parent, PATH_QUOTA) && !data.is_null && quota_parse(data.span, &quota);
}

/* -- nodes -- */

/* Is `node` named `name` and below /zookeeper/quota? */
static bool quota_is_named(const struct tree *tree, const struct node *node, const char *name)
{
    const struct node *top;

    if ((node->flags & NODE_UNDIGESTED) == 0 || !span_is(node_name(node), name)) {
        return false;
    }
    /* Climb to the third level: root, zookeeper, quota. */
    top = node->parent;
    while (top->parent != NULL && top->parent->parent != NULL &&
           top->parent->parent->parent != NULL) {
        top = top->parent;
    }
    return top->parent != NULL && top->parent->parent == tree->root &&
           span_is(node_name(top), "quota") && span_is(node_name(top->parent), "zookeeper");
}

bool quota_is_limits(const struct tree *tree, const struct node *node)
{
    return quota_is_named(tree, node, QUOTA_LIMITS);
}

/* The node of that name for the quota of `path`, or NULL. Builds its path in `scratch`. */
static struct node *quota_node(const struct tree *tree, struct span path, const char *name,
                               struct bytes *scratch)
{
    bytes_clear(scratch);
    bytes_raw(scratch, PATH_QUOTA, sizeof(PATH_QUOTA) - 1);
    bytes_raw(scratch, path.at, path.len);
    bytes_u8(scratch, '/');
    bytes_str(scratch, name);
    return scratch->failed ? NULL : tree_find_mutable(tree, bytes_span(scratch));
}

/* `scratch` is working memory, not state, so it may be written through a const tree. */
static struct bytes *quota_scratch(const struct tree *tree)
{
    return &((struct tree *)(uintptr_t)tree)->scratch;
}

bool quota_path(const struct tree *tree, struct span path, struct span *found)
{
    struct bytes *scratch = quota_scratch(tree);

    if (tree->quota_count == 0) {
        return false;
    }
    while (path.len > 1) {
        if (quota_node(tree, path, QUOTA_LIMITS, scratch) != NULL) {
            *found = path;
            return true;
        }
        do {
            path.len--;
        } while (path.len > 0 && path.at[path.len] != '/');
    }
    return false;
}

/* Store `quota` in a usage or limits node, without changing the node's stat. */
static enum err quota_store(struct tree *tree, struct node *node, const struct quota *quota)
{
    char at[QUOTA_TEXT_MAX];
    struct text text;

    text_init(&text, at, sizeof(at));
    quota_print(&text, quota);
    /* Below /zookeeper/ there is no digest to bring up to date. */
    return tree_replace_data(tree, node, (struct txn_data){.span = span_make(text.at, text.len)});
}

static int64_t quota_add(int64_t value, int64_t more)
{
    return (int64_t)((uint64_t)value + (uint64_t)more);
}

/* Add to the usage of the quota of `top`. */
static enum err quota_account_one(struct tree *tree, struct span top, struct quota_change change)
{
    struct node *node;
    struct quota quota;

    node = quota_node(tree, top, QUOTA_STATS, &tree->scratch);
    if (node == NULL) {
        return tree->scratch.failed ? ERR_MEMORY : ERR_OK;
    }
    (void)quota_parse(node_data(node), &quota);
    quota.count = quota_add(quota.count, change.count);
    quota.bytes = quota_add(quota.bytes, change.bytes);
    return quota_store(tree, node, &quota);
}

enum err quota_account(struct tree *tree, struct span path, struct quota_change change)
{
    enum err err = ERR_OK;
    struct span top;

    if (tree->quota_count == 0) {
        return ERR_OK;
    }
    while (err == ERR_OK && quota_path(tree, path, &top)) {
        err = quota_account_one(tree, top, change);
        path = span_make(top.at, top.len - 1u); /* continue with the parent of `top` */
        while (path.len > 0 && path.at[path.len] != '/') {
            path.len--;
        }
    }
    return err == ERR_OK && tree->scratch.failed ? ERR_MEMORY : err;
}

/* Count the nodes and bytes at and below `top`, which may be NULL. */
static void quota_measure(const struct node *top, struct quota *quota)
{
    quota->count = top == NULL ? 0 : 1 + (int64_t)node_below_count(top);
    quota->bytes = top == NULL ? 0 : top->data_len;
    if (top != NULL && top->more != NULL) {
        quota->bytes += (int64_t)top->more->below_bytes;
    }
}

/* Fill the usage node at `path` = /zookeeper/quota + Q + /zookeeper_stats. */
static enum err quota_fill(struct tree *tree, struct node *stats, struct span path)
{
    size_t before = sizeof(PATH_QUOTA) - 1;
    size_t after = sizeof(QUOTA_STATS);
    struct quota quota = {.byte_hard_limit = -1, .count_hard_limit = -1};
    const struct node *top;

    ENSURE(path.len >= before + after);
    top = tree_find(tree, span_make(path.at + before, path.len - before - after));
    quota_measure(top, &quota);
    return quota_store(tree, stats, &quota);
}

/* Fill the usage node that is the sibling of `limits`, if it exists. */
static enum err quota_fill_beside(struct tree *tree, const struct node *limits)
{
    struct bytes *scratch = &tree->scratch;
    struct node *stats;

    bytes_clear(scratch);
    node_path(limits, false, scratch);
    if (scratch->failed) {
        return ERR_MEMORY;
    }
    scratch->len -= sizeof(QUOTA_LIMITS) - 1;
    bytes_raw(scratch, QUOTA_STATS, sizeof(QUOTA_STATS) - 1);
    if (scratch->failed) {
        return ERR_MEMORY;
    }
    stats = tree_find_mutable(tree, bytes_span(scratch));
    return stats == NULL ? ERR_OK : quota_fill(tree, stats, bytes_span(scratch));
}

enum err quota_created(struct tree *tree, struct node *node, struct span path)
{
    if (quota_is_limits(tree, node)) {
        return quota_fill_beside(tree, node);
    }
    return quota_is_named(tree, node, QUOTA_STATS) ? quota_fill(tree, node, path) : ERR_OK;
}

enum err quota_written(struct tree *tree, struct node *node, struct span path)
{
    size_t after = sizeof(QUOTA_STATS);
    size_t before = sizeof(PATH_QUOTA) - 1;
    struct span top;

    if (!quota_is_named(tree, node, QUOTA_STATS)) {
        return ERR_OK;
    }
    ENSURE(path.len >= before + after);
    top = span_make(path.at + before, path.len - before - after);
    if (quota_node(tree, top, QUOTA_LIMITS, &tree->scratch) == NULL) {
        return tree->scratch.failed ? ERR_MEMORY : ERR_OK;
    }
    return quota_fill(tree, node, path);
}

enum err quota_recompute(struct tree *tree)
{
    const struct node *top = tree_find(tree, span_text(PATH_QUOTA));
    const struct node *at = top;
    enum err err = ERR_OK;

    for (; at != NULL && err == ERR_OK; at = tree_next(top, at)) {
        if (quota_is_limits(tree, at)) {
            err = quota_fill_beside(tree, at);
        }
    }
    return err;
}

/* -- enforcement -- */

/* Compare with the hard limit if there is one, else with the soft one. */
static bool quota_over(int64_t used, int64_t soft, int64_t hard, struct quota_excess *excess)
{
    excess->hard = hard > -1;
    excess->used = used;
    excess->limit = hard > -1 ? hard : soft;
    return excess->limit > -1 && used > excess->limit;
}

bool quota_exceeds(const struct tree *tree, struct span path, struct quota_change change,
                   struct quota_excess *excess)
{
    struct bytes *scratch = quota_scratch(tree);
    const struct node *node;
    struct quota limits;
    struct quota used;
    struct quota_excess count = {0};
    struct quota_excess bytes = {.in_bytes = true};
    bool over_count;
    bool over_bytes;

    if (!quota_path(tree, path, &count.path)) {
        return false;
    }
    bytes.path = count.path;
    node = quota_node(tree, count.path, QUOTA_LIMITS, scratch);
    if (node == NULL) {
        return false;
    }
    (void)quota_parse(node_data(node), &limits);
    node = quota_node(tree, count.path, QUOTA_STATS, scratch);
    if (node == NULL) {
        return false;
    }
    (void)quota_parse(node_data(node), &used);
    over_count = change.count > 0 && quota_over(quota_add(used.count, change.count), limits.count,
                                                limits.count_hard_limit, &count);
    over_bytes = change.bytes != 0 && quota_over(quota_add(used.bytes, change.bytes), limits.bytes,
                                                 limits.byte_hard_limit, &bytes);
    if (over_count || over_bytes) {
        *excess = over_bytes && (!over_count || (bytes.hard && !count.hard)) ? bytes : count;
    }
    return over_count || over_bytes;
}
