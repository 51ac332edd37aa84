/* listing.c - lists the children of a node in slices, as they were when the listing began.
 *
 * New children come after all the others, so the listing ends before it reaches them. A child that
 * is removed before its turn is listed at that moment. A bit in each child shows whether it has
 * been listed, and the parent says which value means yes, so no pass has to clear the bits. */
#include "base/ensure.h"
#include "tree/state.h"

/* A listing changes nothing that a reader of the tree can see, so it works on a const tree. */
static struct tree_listing *listing_of(const struct tree *tree)
{
    return &((struct tree *)(uintptr_t)tree)->listing;
}

static bool listing_needs(const struct node *node)
{
    return ((node->flags & NODE_LISTED) != 0) != ((node->parent->flags & NODE_LISTS) != 0);
}

static void listing_put(struct tree_listing *listing, struct node *node)
{
    ENSURE(listing_needs(node));
    node->flags ^= NODE_LISTED;
    if (listing->out != NULL) {
        bytes_ustring(listing->out, node_name(node));
    }
    if (--listing->left == 0) {
        *listing = (struct tree_listing){0};
    }
}

void listing_add_node(struct node *node)
{
    if (listing_needs(node)) {
        node->flags ^= NODE_LISTED;
    }
}

void listing_remove_node(struct tree *tree, struct node *node)
{
    if (tree->listing.next == node) {
        tree->listing.next = node->next;
    }
    if (listing_needs(node)) {
        listing_put(&tree->listing, node);
    }
}

bool tree_is_listing(const struct tree *tree)
{
    return tree->listing.parent != NULL;
}

void tree_listing_begin(const struct tree *tree, const struct node *parent, struct bytes *out)
{
    struct node *node = (struct node *)(uintptr_t)parent;

    ENSURE(!tree_is_listing(tree));
    ENSURE(node_child_count(parent) > 0);
    node->flags ^= NODE_LISTS;
    *listing_of(tree) = (struct tree_listing){.parent = node,
                                              .next = node->more->first_child,
                                              .left = node->more->child_count,
                                              .out = out};
}

uint64_t tree_listing_continue(const struct tree *tree, uint64_t most)
{
    struct tree_listing *listing = listing_of(tree);
    uint64_t count = 0;

    for (; count < most && listing->parent != NULL; count++) {
        struct node *node = listing->next;

        listing->next = node->next;
        listing_put(listing, node);
    }
    return count;
}

void tree_listing_abandon(const struct tree *tree)
{
    listing_of(tree)->out = NULL;
}
