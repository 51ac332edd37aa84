/* list.h - an intrusive doubly linked list with a sentinel. */
#ifndef BASE_LIST_H
#define BASE_LIST_H

#include <stdbool.h>
#include <stddef.h>

struct list {
    struct list *prev, *next;
};

/* The struct that holds `link` as its member `member`. */
#define LIST_ITEM(link, type, member) ((type *)(void *)((char *)(link) - offsetof(type, member)))

static inline void list_init(struct list *list)
{
    list->prev = list;
    list->next = list;
}

static inline bool list_empty(const struct list *list)
{
    return list->next == list;
}

/* Put `link` at the end of `list`. */
static inline void list_push(struct list *list, struct list *link)
{
    link->prev = list->prev;
    link->next = list;
    list->prev->next = link;
    list->prev = link;
}

/* Remove `link` from its list; it becomes an empty list, so removing it twice is harmless. */
static inline void list_take(struct list *link)
{
    link->prev->next = link->next;
    link->next->prev = link->prev;
    list_init(link);
}

/* Put all of `from` at the end of `list`, in order; `from` then is empty. */
static inline void list_move(struct list *list, struct list *from)
{
    if (!list_empty(from)) {
        from->next->prev = list->prev;
        from->prev->next = list;
        list->prev->next = from->next;
        list->prev = from->prev;
        list_init(from);
    }
}

/* An iteration that may be interrupted while the list changes. It visits the items that were in the
 * list at its start and have not been removed since. `link` must be initialised. */
struct list_cursor {
    struct list link;         /* in the cursors that the list's owner keeps, until the end */
    struct list *next, *last; /* next is NULL at the end */
};

static inline void list_cursor_begin(struct list_cursor *cursor, struct list *cursors,
                                     const struct list *list)
{
    list_take(&cursor->link);
    list_push(cursors, &cursor->link);
    cursor->next = list_empty(list) ? NULL : list->next;
    cursor->last = list->prev;
}

/* NULL at the end. */
static inline struct list *list_cursor_next(struct list_cursor *cursor)
{
    struct list *link = cursor->next;

    if (link == NULL) {
        list_take(&cursor->link);
    } else {
        cursor->next = link == cursor->last ? NULL : link->next;
    }
    return link;
}

/* list_take for a list that may have cursors. */
static inline void list_take_past(struct list *link, const struct list *cursors)
{
    for (struct list *at = cursors->next; at != cursors; at = at->next) {
        struct list_cursor *cursor = LIST_ITEM(at, struct list_cursor, link);

        if (cursor->next == link) {
            cursor->next = link == cursor->last ? NULL : link->next;
        } else if (cursor->last == link) {
            cursor->last = link->prev;
        }
    }
    list_take(link);
}

#endif
