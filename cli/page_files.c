/* page_files.c - decompresses the page of --view, which is a quarter of its size in the program. */
#include "sim/report/view/view_files.h"

#include "base/codec/gzip.h"

void view_files_put(enum view_part part, struct bytes *out)
{
    struct gunzip *gunzip = gunzip_make(out->mem);
    struct span rest = view_files_gzipped[part];
    uint8_t room[16384];
    size_t len = sizeof(room);

    while (gunzip != NULL && len == sizeof(room) &&
           gunzip_next(gunzip, &rest, room, sizeof(room), &len) == ERR_OK) {
        bytes_raw(out, room, len);
    }
    out->failed = out->failed || gunzip == NULL || !gunzip_is_whole(gunzip);
    gunzip_drop(gunzip);
}
