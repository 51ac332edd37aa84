#include "sim/zk/language/zk_stored.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/store/snapshot_reader.h"
#include "sim/zk/zk_guest.h"

#define STORED_PIECE_BYTES 16384u /* decompressed at once */

const struct guest_param zk_stored_params[3] = {
    {.name = "TEXT", .kind = GUEST_WORD},
    {.name = "at", .kind = GUEST_CHOICE, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE},
};

const struct guest_param zk_has_file_params[3] = {
    {.name = "NAME", .kind = GUEST_WORD},
    {.name = "at", .kind = GUEST_CHOICE, .words = "at"},
    {.name = "WHO", .kind = GUEST_ROLE},
};

static bool stored_in(struct span bytes, struct span text)
{
    while (text.len > 0 && bytes.len >= text.len) {
        const uint8_t *first = memchr(bytes.at, text.at[0], bytes.len - text.len + 1);
        size_t skipped;

        if (first == NULL) {
            return false;
        }
        if (memcmp(first, text.at, text.len) == 0) {
            return true;
        }
        skipped = (size_t)(first - bytes.at) + 1;
        bytes = span_make(first + 1, bytes.len - skipped);
    }
    return false;
}

/* Search a gzip file piece by piece. A damaged file counts up to the damage. */
static bool stored_in_gzip(struct mem *mem, struct span packed, struct span text)
{
    size_t size = text.len + STORED_PIECE_BYTES;
    uint8_t *buffer = mem_get(mem, size);
    struct gunzip *gunzip = gunzip_make(mem);
    size_t kept = 0;
    bool found = false;
    bool more = true;

    ENSURE(buffer != NULL && gunzip != NULL);
    while (more && !found) {
        size_t len = 0;
        size_t end;

        more = gunzip_next(gunzip, &packed, buffer + kept, STORED_PIECE_BYTES, &len) == ERR_OK &&
               len == STORED_PIECE_BYTES;
        end = kept + len;
        found = stored_in(span_make(buffer, end), text);
        kept = MIN(end, text.len); /* the text may span two pieces */
        memmove(buffer, buffer + end - kept, kept);
    }
    gunzip_drop(gunzip);
    mem_put(mem, buffer, size);
    return found;
}

typedef bool file_test(struct mem *mem, const struct file_view *file, struct span word);

static bool file_contains(struct mem *mem, const struct file_view *file, struct span text)
{
    bool compressed = file->bytes.len > 0 && snapshot_form_of(file->bytes.at[0]) == SNAPSHOT_GZIP;

    return stored_in(file->bytes, text) || (compressed && stored_in_gzip(mem, file->bytes, text));
}

static bool file_is_named(struct mem *mem, const struct file_view *file, struct span name)
{
    (void)mem;
    return span_equal(file->name, name);
}

static bool any_file(const struct guest_run *run, uint32_t process, file_test *test,
                     struct span word)
{
    struct file_view view;

    for (uint32_t i = 0; sim_file_at(run->sim, process, i, &view); i++) {
        if (view.dir != DIR_CONF && test(run->mem, &view, word)) {
            return true;
        }
    }
    return false;
}

/* Does each of the servers have a file that passes `test`? */
static enum guest_truth ask_files(struct guest_run *run, const struct guest_value *values,
                                  file_test *test, const char *predicate,
                                  struct guest_answer *answer)
{
    const struct guest_set *who = &values[2].set;

    if (guest_set_count(who) == 0) {
        text_str(answer->why, "there is no such server");
        return GUEST_NOT_YET;
    }
    for (uint32_t p = guest_set_next(who, 0); p != SIM_NONE; p = guest_set_next(who, p + 1)) {
        if (!any_file(run, p, test, values[0].text)) {
            text_format(answer->why, "no file of %s%s", sim_name(run->sim, p), predicate);
            return GUEST_NOT_YET;
        }
        answer->process = p;
    }
    return GUEST_HOLDS;
}

enum guest_truth zk_ask_stored(struct guest_run *run, const struct guest_value *values,
                               struct guest_answer *answer)
{
    return ask_files(run, values, file_contains, " contains the text", answer);
}

enum guest_truth zk_ask_has_file(struct guest_run *run, const struct guest_value *values,
                                 struct guest_answer *answer)
{
    return ask_files(run, values, file_is_named, " has that name", answer);
}
