/* parts.h - finds the parts of a message by their paths, such as proof.0.view.
 *
 * A message is taken apart by the layout that its guest declares (sim/byzantine.h), and by the
 * fields of its guest_record. An outline has the same form without a message: it has one element
 * for each list, and tells the parser and the generator which paths exist. */
#ifndef SIM_SUPPORT_PARTS_H
#define SIM_SUPPORT_PARTS_H

#include "sim/byzantine.h"

#define PARTS_MAX 65536u /* in one message */

struct part {
    const char *name; /* NULL for an element of a list */
    enum guest_part_kind kind;
    const struct guest_part *declared; /* NULL for a field of a guest_record */
    const struct guest_word *words;    /* named values of a field; may be NULL */
    uint32_t parent;                   /* an index; SIM_NONE at the top */
    uint32_t depth;                    /* the number of its ancestors */
    uint32_t index;                    /* of an element in its list */
    uint32_t count;                    /* of the elements of a list */
    size_t at, len;                    /* in the message, with quotes, brackets or count */
};
/* A parent comes before its children, and siblings are in the order of the message. */
struct parts {
    struct bytes table; /* of struct part; the caller initialises it */
    bool outline;
};
static inline uint32_t parts_count(const struct parts *parts)
{
    return (uint32_t)(parts->table.len / sizeof(struct part));
}
static inline struct part *parts_at(const struct parts *parts, uint32_t index)
{
    return (struct part *)(void *)parts->table.at + index;
}
static inline bool part_is_node(const struct part *part)
{
    return part->kind == GUEST_PART_NODE || part->kind == GUEST_PART_SENDER;
}
static inline bool part_is_scalar(const struct part *part)
{
    return part->kind != GUEST_PART_GROUP && part->kind != GUEST_PART_LIST;
}

/* True for a named group or list that can have signers: a certificate, or an embedded message. */
bool part_is_evidence(const struct part *part);
/* The index after the last descendant of a part. SIM_NONE stands for the whole message. */
uint32_t parts_end_of(const struct parts *parts, uint32_t index);

/* True if the guest's records are altered as JSON. */
bool parts_are_json(const struct guest *guest);
/* NULL if the guest declares none for this record. */
const struct guest_part *parts_layout(const struct guest *guest, const struct guest_record *record);

/* These replace the content of `parts`. Parts that a message lacks are left out. */
void parts_of_bytes(struct parts *parts, const struct guest *guest,
                    const struct guest_record *record, struct span message);
void parts_of_json(struct parts *parts, const struct guest *guest,
                   const struct guest_record *record, struct span message);
void parts_outline(struct parts *parts, const struct guest *guest,
                   const struct guest_record *record);

/* True if the path selects this part. Its steps are separated by dots. A step is a name, or for an
 * element its number from 0, `last` or `*`. A path that begins with `**.` matches at any depth. */
bool parts_match(const struct parts *parts, uint32_t index, struct span path);
/* Append the path of a part, with `element` for each element, or else with their numbers. */
void parts_put_path(const struct parts *parts, uint32_t index, const char *element,
                    struct text *path);
/* True if the part has the last name in the path, or is an element of a list with that name. */
bool parts_match_name(const struct parts *parts, uint32_t index, struct span path);

#endif
