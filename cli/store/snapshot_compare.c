/* snapshot_compare.c - reports the subtrees whose size differs between two snapshots. */
#include "base/minmax.h"
#include "base/text.h"
#include "cli/print.h"
#include "cli/store/snapshot_sizes.h"

#include <inttypes.h>
#include <stdlib.h>

/* Adjacent subtrees of one snapshot: all of one depth, or the children of one znode. */
struct compare_range {
    const struct subtree *at, *end;
};

struct compare {
    const struct sizes *left, *right; /* sorted by depth, then by path */
    const struct sizes_comparison *how;
    int64_t depths; /* of the deeper tree */
};

static int compare_paths(struct span a, struct span b)
{
    int order = memcmp(a.at, b.at, MIN(a.len, b.len));

    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

static int compare_order(const void *first, const void *second)
{
    const struct subtree *a = first;
    const struct subtree *b = second;

    if (a->depth != b->depth) {
        return a->depth < b->depth ? -1 : 1;
    }
    return compare_paths(a->path, b->path);
}

static bool compare_is_below(const struct subtree *subtree, struct span top)
{
    return top.len == 0 || (subtree->path.len > top.len && subtree->path.at[top.len] == '/' &&
                            memcmp(subtree->path.at, top.at, top.len) == 0);
}

/* The subtrees at `depth` below `top`; an empty `top` selects the whole depth. */
static struct compare_range compare_select(const struct sizes *sizes, int64_t depth,
                                           struct span top)
{
    const struct subtree *last = sizes->subtrees + sizes->count;
    struct compare_range range = {.at = sizes->subtrees};

    while (range.at < last && (range.at->depth != depth || !compare_is_below(range.at, top))) {
        range.at++;
    }
    range.end = range.at;
    while (range.end < last && range.end->depth == depth && compare_is_below(range.end, top)) {
        range.end++;
    }
    return range;
}

static int64_t compare_depths(const struct sizes *sizes)
{
    return (int64_t)sizes->subtrees[sizes->count - 1].depth + 1;
}

static void compare_print_totals(const struct sizes *sizes)
{
    printf("Node count: %zu\nTotal size: %" PRId64 "\nMax depth: %" PRId64 "\n", sizes->count,
           sizes->subtrees[0].bytes, compare_depths(sizes));
    for (int64_t depth = 0; depth < compare_depths(sizes); depth++) {
        struct compare_range range = compare_select(sizes, depth, span_text(""));

        printf("Count of nodes at depth %" PRId64 ": %td\n", depth, range.end - range.at);
    }
    putchar('\n');
}

static void compare_print_named(const char *before, struct span path)
{
    fputs(before, stdout);
    print_path(stdout, path);
}

static void compare_one_side(const struct sizes_comparison *how, const struct subtree *only,
                             const char *side)
{
    if (only->bytes > how->bytes || only->descendants > how->nodes) {
        compare_print_named("Node ", only->path);
        printf(" found only in %s tree. Descendant size: %" PRId64 ". Descendant count: %" PRId64
               "\n",
               side, only->bytes, only->descendants);
    } else if (how->debug || how->interactive) {
        printf("Filtered %s", side);
        compare_print_named(" node ", only->path);
        printf(" of size %" PRId64 "\n", only->bytes);
    }
}

static void compare_both_sides(const struct sizes_comparison *how, const struct subtree *left,
                               const struct subtree *right)
{
    int64_t bytes = right->bytes - left->bytes;
    int64_t descendants = right->descendants - left->descendants;

    if (imaxabs(bytes) > how->bytes || imaxabs(descendants) > how->nodes) {
        compare_print_named("Node ", left->path);
        printf(" found in both trees. Delta: %" PRId64 " bytes, %" PRId64 " descendants\n", bytes,
               descendants);
    } else if (how->debug || how->interactive) {
        compare_print_named("Filtered node ", left->path);
        printf(" of left size %" PRId64 ", right size %" PRId64 "\n", left->bytes, right->bytes);
    }
}

static void compare_level(const struct compare *compare, int64_t depth, struct span top)
{
    struct compare_range left = compare_select(compare->left, depth, top);
    struct compare_range right = compare_select(compare->right, depth, top);

    while (left.at < left.end || right.at < right.end) {
        bool both = left.at < left.end && right.at < right.end;
        int order = left.at < left.end ? -1 : 1;

        if (both) {
            order = compare_paths(left.at->path, right.at->path);
        }
        if (both && compare->how->debug) {
            compare_print_named("Comparing ", left.at->path);
            compare_print_named(" to ", right.at->path);
            printf("\n%s\n", order == 0 ? "same" : order < 0 ? "left is less" : "right is less");
        }
        if (order == 0) {
            compare_both_sides(compare->how, left.at++, right.at++);
        } else if (order < 0) {
            compare_one_side(compare->how, left.at++, "left");
        } else {
            compare_one_side(compare->how, right.at++, "right");
        }
    }
}

static void compare_depth(const struct compare *compare, int64_t depth)
{
    printf("Analysis for depth %" PRId64 "\n", depth);
    compare_level(compare, depth, span_text(""));
}

static void compare_print_thresholds(const struct sizes_comparison *how)
{
    printf("Printing analysis for nodes difference larger than %" PRId64
           " bytes or node count difference larger than %" PRId64 ".\n",
           how->bytes, how->nodes);
}

/* ---- interactive mode ---- */

static bool compare_has(const struct sizes *sizes, const struct subtree *wanted)
{
    return bsearch(wanted, sizes->subtrees, sizes->count, sizeof *wanted, compare_order) != NULL;
}

static void compare_children(const struct compare *compare, struct span path)
{
    struct subtree parent = {.path = span_make(path.at, path.len == 1 ? 0 : path.len)};

    for (size_t i = 0; i < parent.path.len; i++) {
        parent.depth += path.at[i] == '/' ? 1 : 0;
    }
    compare_print_named("Analysis for node ", path);
    putchar('\n');
    if (compare_has(compare->left, &parent) || compare_has(compare->right, &parent)) {
        compare_level(compare, (int64_t)parent.depth + 1, parent.path);
    } else {
        compare_print_named("Path ", path);
        puts(" is neither found in left tree nor right tree.");
    }
}

/* Carry out one line of input. Returns the new current depth. */
static int64_t compare_command(const struct compare *compare, int64_t depth, struct span line)
{
    int64_t wanted;

    compare_print_thresholds(compare->how);
    if (line.len == 0) {
        compare_depth(compare, depth++);
    } else if (line.at[0] == '/') {
        compare_children(compare, line);
    } else if (text_parse_i64(line, &wanted) != ERR_OK) {
        compare_print_named("Input ", line);
        printf(" is not valid. Depth must be in range [0, %" PRId64
               "]. Path must be an absolute path which starts with '/'.\n",
               compare->depths - 1);
    } else if (wanted < 0 || wanted >= compare->depths) {
        printf("Depth must be in range [0, %" PRId64 "]\n", compare->depths - 1);
        return depth;
    } else {
        depth = wanted;
        compare_depth(compare, depth);
    }
    putchar('\n');
    return depth;
}

static bool compare_interact(const struct compare *compare)
{
    char *line = NULL;
    size_t capacity = 0;
    int64_t depth = 0;

    while (depth < compare->depths) {
        printf("Current depth is %" PRId64 "\n", depth);
        puts("- Press enter to move to print current depth layer;\n"
             "- Type a number to jump to and print all nodes at a given depth;\n"
             "- Enter an ABSOLUTE path to print the immediate subtree of a node. Path must start "
             "with '/'.");
        (void)fflush(stdout);
        if (getline(&line, &capacity, stdin) < 0) {
            break;
        }
        depth = compare_command(compare, depth, span_make(line, strcspn(line, "\r\n")));
    }
    free(line);
    return depth == compare->depths;
}

bool sizes_compare(struct sizes *left, struct sizes *right, const struct sizes_comparison *how)
{
    struct compare compare = {.left = left, .right = right, .how = how};

    qsort(left->subtrees, left->count, sizeof *left->subtrees, compare_order);
    qsort(right->subtrees, right->count, sizeof *right->subtrees, compare_order);
    compare.depths = compare_depths(compare_depths(left) > compare_depths(right) ? left : right);
    compare_print_totals(left);
    compare_print_totals(right);
    if (!how->interactive) {
        compare_print_thresholds(how);
        for (int64_t depth = 0; depth < compare.depths; depth++) {
            compare_depth(&compare, depth);
        }
    } else if (!compare_interact(&compare)) {
        return false;
    }
    puts("All layers compared.");
    return true;
}
