#include "sim/search/guided/genome.h"

#include "base/hash.h"

#define FORMAT    "terrarium-world"
#define VERSION   "1"
#define WORDS_MAX 4u

struct world_options genome_ask(const struct genome *genome, const struct world_options *ask,
                                struct draws_script *script, struct draws_log *log)
{
    struct world_options own = *ask;

    *script = (struct draws_script){
        .base = genome->base, .edits = genome->edits, .edit_count = genome->edit_count, .log = log};
    own.seed = genome->seed;
    own.script = script;
    return own;
}

uint64_t genome_write(const struct genome *genome, const struct world_options *ask,
                      struct bytes *text, struct draws_log *log)
{
    struct draws_script script;
    struct world_options own = genome_ask(genome, ask, &script, log);

    if (log != NULL) {
        log->count = 0;
    }
    random_write(&own, text);
    return hash_bytes(bytes_span(text), genome->seed);
}

/* ---- writing ---- */

void genome_guest_name(const char *name, char word[GENOME_NAME_BYTES])
{
    size_t len = 0;

    for (; name[len] != 0 && len < GENOME_NAME_BYTES - 1; len++) {
        word[len] = name[len];
        if (name[len] <= ' ' || name[len] > '~' || name[len] == '#') {
            word[len] = '_';
        }
    }
    word[len] = 0;
}

static void put_line(struct bytes *out, const char *key, const uint64_t *numbers, uint32_t count)
{
    draws_put(out, key);
    for (uint32_t i = 0; i < count; i++) {
        draws_put(out, " ");
        draws_put_u64(out, numbers[i]);
    }
    draws_put(out, "\n");
}

void genome_print(const struct genome_file *file, struct bytes *out)
{
    const struct genome *genome = &file->genome;

    draws_put(out, FORMAT " " VERSION "\nguest ");
    draws_put(out, file->guest);
    draws_put(out, "\n");
    put_line(out, "hash", &file->hash, 1);
    put_line(out, "cost", &file->cost, 1);
    put_line(out, "seed", &genome->seed, 1);
    put_line(out, "base", &genome->base, 1);
    for (uint32_t i = 0; i < genome->edit_count; i++) {
        const struct draws_edit *edit = &genome->edits[i];
        const uint64_t numbers[] = {edit->stream, edit->nth, edit->value};

        put_line(out, edit->tail ? "tail" : "value", numbers, 3);
    }
    draws_put(out, "end\n");
}

/* ---- reading ---- */

struct line {
    struct span words[WORDS_MAX];
    uint32_t count; /* may exceed WORDS_MAX */
};

/* Split the line at `*at`, without its comment, and advance to the next one. */
static struct line take_line(struct span text, size_t *at)
{
    struct line line = {0};
    bool comment = false;
    bool in_word = false;

    for (; *at < text.len && text.at[*at] != '\n'; (*at)++) {
        uint8_t c = text.at[*at];

        comment = comment || c == '#';
        if (comment || c == ' ' || c == '\t' || c == '\r') {
            in_word = false;
            continue;
        }
        line.count += in_word ? 0 : 1;
        in_word = true;
        if (line.count <= WORDS_MAX) {
            size_t len = line.words[line.count - 1].len;

            line.words[line.count - 1] = span_make(text.at + *at - len, len + 1);
        }
    }
    (*at)++;
    return line;
}

/* The lines that every file has, in this order. Edits come before the last one. */
enum part {
    PART_FORMAT,
    PART_GUEST,
    PART_HASH,
    PART_COST,
    PART_SEED,
    PART_BASE,
    PART_END,
    PART_NONE
};

/* These functions return the cause of an error, or NULL. */
static const char *take_number(const struct line *line, const char *key, uint64_t *number,
                               const char *error)
{
    bool good = line->count == 2 && span_is(line->words[0], key) &&
                text_parse_u64(line->words[1], number) == ERR_OK;

    return good ? NULL : error;
}

static const char *take_format(const struct line *line)
{
    if (line->count != 2 || !span_is(line->words[0], FORMAT)) {
        return "expected `" FORMAT " " VERSION "`; this is not a corpus file";
    }
    return span_is(line->words[1], VERSION) ? NULL
                                            : "this version of Terrarium reads only format " VERSION
                                              "; use the version that wrote the file";
}

static const char *take_guest(const struct line *line, char guest[GENOME_NAME_BYTES])
{
    char name[GENOME_NAME_BYTES] = {0};

    if (line->count != 2 || !span_is(line->words[0], "guest") ||
        line->words[1].len >= GENOME_NAME_BYTES || line->words[1].at[0] == 0) {
        return "expected `guest NAME`, with a name of at most 63 bytes";
    }
    memcpy(name, line->words[1].at, line->words[1].len);
    genome_guest_name(name, guest);
    return NULL;
}

static const char *take_edit(const struct line *line, struct genome *genome)
{
    struct draws_edit edit = {.tail = span_is(line->words[0], "tail")};
    uint64_t nth;

    if (line->count != 4 || (!edit.tail && !span_is(line->words[0], "value")) ||
        text_parse_u64(line->words[1], &edit.stream) != ERR_OK ||
        text_parse_u64(line->words[2], &nth) != ERR_OK || nth > UINT32_MAX ||
        text_parse_u64(line->words[3], &edit.value) != ERR_OK) {
        return "expected `value` or `tail` with three numbers, or `end`";
    }
    if (genome->edit_count == GENOME_EDITS_MAX) {
        return "a world has at most 96 edits";
    }
    edit.nth = (uint32_t)nth;
    genome->edits[genome->edit_count++] = edit;
    return NULL;
}

static const char *take_part(const struct line *line, enum part part, struct genome_file *file)
{
    static const char seed_error[] = "expected `seed N`, with N from 1 to 2^53";
    struct genome *genome = &file->genome;

    switch (part) {
    case PART_FORMAT:
        return take_format(line);
    case PART_GUEST:
        return take_guest(line, file->guest);
    case PART_HASH:
        return take_number(line, "hash", &file->hash, "expected `hash N`");
    case PART_COST:
        return take_number(line, "cost", &file->cost, "expected `cost N`");
    case PART_SEED:
        (void)take_number(line, "seed", &genome->seed, seed_error);
        return genome->seed == 0 || genome->seed > GENOME_SEED_MAX ? seed_error : NULL;
    case PART_BASE:
        return take_number(line, "base", &genome->base, "expected `base N`");
    case PART_END:
        return NULL;
    case PART_NONE:
        break;
    }
    return "expected nothing after `end`";
}

bool genome_parse(struct span text, struct genome_file *file, struct text *why)
{
    size_t at = text.len >= 3 && memcmp(text.at, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    uint32_t part = PART_FORMAT;

    *file = (struct genome_file){0};
    for (uint32_t number = 1; at < text.len; number++) {
        struct line line = take_line(text, &at);
        const char *error;

        if (line.count == 0) {
            continue;
        }
        if (part == PART_END && !(line.count == 1 && span_is(line.words[0], "end"))) {
            error = take_edit(&line, &file->genome);
        } else {
            error = take_part(&line, (enum part)part, file);
            part++;
        }
        if (error != NULL) {
            text_format(why, "line %u: %s", number, error);
            return false;
        }
    }
    if (part != PART_NONE) {
        text_str(why, "the file is incomplete: it has no `end` line");
    }
    return part == PART_NONE;
}
