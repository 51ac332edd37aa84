#include "protocol/store/store_lineage.h"

#include "base/minmax.h"
#include "protocol/store/history.h"

#include <string.h>

#define LINEAGE_WORD "lineage"

bool lineage_add(struct lineage *lineage, struct lineage_epoch added)
{
    struct lineage_epoch *epochs = lineage->epochs;
    uint32_t count = lineage->count;

    if (count > 0 && epochs[count - 1].epoch == added.epoch) {
        return false;
    }
    /* An epoch without transactions proves nothing that its predecessor does not. Dropping it keeps
     * a series of failed elections from displacing useful entries. */
    if (count > 1 && epochs[count - 1].last_zxid == epochs[count - 2].last_zxid) {
        count--;
    }
    if (count == LINEAGE_EPOCHS) {
        count--;
        memmove(epochs, epochs + 1, count * sizeof(*epochs));
    }
    epochs[count] = added;
    lineage->count = count + 1;
    return true;
}

void lineage_extend(struct lineage *lineage, int64_t epoch, int64_t zxid)
{
    if (lineage->count > 0 && lineage->epochs[lineage->count - 1].epoch == epoch) {
        lineage->epochs[lineage->count - 1].last_zxid = zxid;
    }
}

void lineage_cut(struct lineage *lineage, int64_t zxid)
{
    for (uint32_t i = 0; i < lineage->count; i++) {
        if (lineage->epochs[i].last_zxid > zxid) {
            lineage->epochs[i].last_zxid = zxid;
        }
    }
}

const struct lineage_epoch *lineage_find(const struct lineage *lineage, int64_t epoch)
{
    for (uint32_t i = 0; i < lineage->count; i++) {
        if (lineage->epochs[i].epoch == epoch) {
            return &lineage->epochs[i];
        }
    }
    return NULL;
}

int64_t lineage_common(const struct lineage *own, const struct lineage *other)
{
    int64_t common = 0;

    for (uint32_t i = 0; i < own->count; i++) {
        const struct lineage_epoch *mine = &own->epochs[i];
        const struct lineage_epoch *same = lineage_find(other, mine->epoch);

        if (same != NULL && same->id == mine->id) {
            int64_t both = MIN(mine->last_zxid, same->last_zxid);

            common = MAX(both, common);
        }
    }
    return common;
}

bool lineage_conflicts(const struct lineage *own, const struct lineage *other)
{
    for (uint32_t i = 0; i < own->count; i++) {
        const struct lineage_epoch *mine = &own->epochs[i];
        const struct lineage_epoch *same = lineage_find(other, mine->epoch);

        if (same != NULL && same->id != mine->id && zxid_epoch(mine->last_zxid) == mine->epoch) {
            return true;
        }
    }
    return false;
}

void lineage_print(const struct lineage *lineage, struct text *text)
{
    text_str(text, LINEAGE_WORD);
    for (uint32_t i = 0; i < lineage->count; i++) {
        text_char(text, ' ');
        text_hex(text, (uint64_t)lineage->epochs[i].epoch);
        text_char(text, ' ');
        text_hex(text, lineage->epochs[i].id);
        text_char(text, ' ');
        text_hex(text, (uint64_t)lineage->epochs[i].last_zxid);
    }
}

/* Take a space and a number from the front of `rest`. */
static bool lineage_take_number(struct span *rest, uint64_t *number)
{
    size_t end = 1;

    if (rest->len == 0 || rest->at[0] != ' ') {
        return false;
    }
    while (end < rest->len && rest->at[end] != ' ') {
        end++;
    }
    if (text_parse_hex(span_make(rest->at + 1, end - 1), number) != ERR_OK) {
        return false;
    }
    *rest = span_make(rest->at + end, rest->len - end);
    return true;
}

bool lineage_parse(struct span text, struct lineage *lineage)
{
    static const size_t head = sizeof(LINEAGE_WORD) - 1;
    uint32_t count = 0;

    lineage->count = 0;
    if (text.len < head || memcmp(text.at, LINEAGE_WORD, head) != 0) {
        return false;
    }
    text = span_make(text.at + head, text.len - head);
    while (text.len > 0) {
        uint64_t epoch;
        uint64_t id;
        uint64_t zxid;

        if (count == LINEAGE_EPOCHS || !lineage_take_number(&text, &epoch) ||
            !lineage_take_number(&text, &id) || !lineage_take_number(&text, &zxid) ||
            epoch > EPOCH_MAX || zxid > INT64_MAX) {
            return false;
        }
        lineage->epochs[count++] =
            (struct lineage_epoch){.epoch = (int64_t)epoch, .id = id, .last_zxid = (int64_t)zxid};
    }
    lineage->count = count;
    return true;
}
