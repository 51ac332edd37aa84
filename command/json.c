#include "command/json.h"

/* fwrite is slow for a few bytes. No lock is needed, because only one thread prints JSON. */
static void json_print(void *file, struct span piece)
{
    if (piece.len > 16) {
        fwrite(piece.at, 1, piece.len, file);
        return;
    }
    for (size_t i = 0; i < piece.len; i++) {
        putc_unlocked(piece.at[i], file);
    }
}

struct json json_to_file(FILE *file)
{
    return (struct json){.print = json_print, .context = file};
}

struct json json_begin_file(FILE *file)
{
    struct json json = json_to_file(file);

    json_map_begin(&json);
    return json;
}
