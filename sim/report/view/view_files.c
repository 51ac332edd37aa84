#include "sim/report/view/view_files.h"

static const uint8_t before[] = {
#embed "before.html"
};
static const uint8_t between[] = {
#embed "between.html"
};
static const uint8_t after[] = {
#embed "after.html"
};

void view_files_put(enum view_part part, struct bytes *out)
{
    static const struct span parts[VIEW_PARTS] = {
        [VIEW_PART_BEFORE] = {before, sizeof(before)},
        [VIEW_PART_BETWEEN] = {between, sizeof(between)},
        [VIEW_PART_AFTER] = {after, sizeof(after)},
    };

    bytes_raw(out, parts[part].at, parts[part].len);
}
