#include "protocol/store/snapshot_reader.h"

#include "base/ensure.h"

#define UNPACK_BYTES 32768u

enum snapshot_form snapshot_form_of(uint8_t first)
{
    return first == 0x1f ? SNAPSHOT_GZIP : first == 0x82 ? SNAPSHOT_SNAPPY : SNAPSHOT_PLAIN;
}

const char *snapshot_form_suffix(enum snapshot_form form)
{
    static const char *const suffixes[SNAPSHOT_FORMS] = {"", ".gz", ".snappy"};

    ENSURE(form < SNAPSHOT_FORMS);
    return suffixes[form];
}

bool snapshot_reader_init(struct snapshot_reader *reader, struct tree *tree, struct mem *mem,
                          enum snapshot_form form, uint32_t max_len)
{
    *reader = (struct snapshot_reader){.image = image_reader_make(mem, tree, IMAGE_FILE, max_len)};
    if (form == SNAPSHOT_GZIP) {
        reader->gunzip = gunzip_make(mem);
    } else if (form == SNAPSHOT_SNAPPY) {
        reader->unsnappy = unsnappy_make(mem);
    }
    if (reader->image == NULL || (form == SNAPSHOT_GZIP && reader->gunzip == NULL) ||
        (form == SNAPSHOT_SNAPPY && reader->unsnappy == NULL)) {
        snapshot_reader_drop(reader);
        return false;
    }
    return true;
}

void snapshot_reader_drop(struct snapshot_reader *reader)
{
    image_reader_drop(reader->image);
    gunzip_drop(reader->gunzip);
    unsnappy_drop(reader->unsnappy);
    *reader = (struct snapshot_reader){.image = NULL};
}

enum err snapshot_reader_feed(struct snapshot_reader *reader, struct span piece)
{
    uint8_t buffer[UNPACK_BYTES];
    enum err err = ERR_OK;
    size_t len = sizeof(buffer);
    size_t taken;
    bool done;

    if (reader->gunzip == NULL && reader->unsnappy == NULL) {
        return image_reader_feed(reader->image, piece, &taken, &done);
    }
    while (err == ERR_OK && len == sizeof(buffer)) {
        err = reader->gunzip != NULL
                  ? gunzip_next(reader->gunzip, &piece, buffer, sizeof(buffer), &len)
                  : unsnappy_next(reader->unsnappy, &piece, buffer, sizeof(buffer), &len);
        if (err == ERR_OK && len > 0) {
            err = image_reader_feed(reader->image, span_make(buffer, len), &taken, &done);
        }
    }
    return err;
}

enum err snapshot_reader_end(struct snapshot_reader *reader, int64_t zxid)
{
    if ((reader->gunzip != NULL && !gunzip_is_whole(reader->gunzip)) ||
        (reader->unsnappy != NULL && !unsnappy_is_whole(reader->unsnappy))) {
        return ERR_SHORT;
    }
    return image_reader_end(reader->image, zxid);
}
