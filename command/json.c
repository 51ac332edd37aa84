#include "command/json.h"

void print_json(FILE *out, struct span text)
{
    struct span piece;
    char room[8];

    fputc('"', out);
    while (json_escape(&text, room, &piece)) {
        fwrite(piece.at, 1, piece.len, out);
    }
    fputc('"', out);
}
