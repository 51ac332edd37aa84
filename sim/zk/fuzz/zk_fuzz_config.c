/* zk_fuzz_config.c - collects the zoo.cfg lines of a world, and prints them in the cluster line.
 *
 * Some worlds use the other spellings of a properties file. The meaning stays the same, so every
 * check still applies. A server must keep that meaning when it rewrites zoo.cfg after a
 * reconfiguration and restarts from the result. */
#include "base/ensure.h"
#include "base/strings.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#include <inttypes.h>

/* ---- collecting ---- */

static struct fuzz_setting *find_setting(struct fuzz_config *config, struct span key)
{
    for (uint32_t i = 0; i < config->count; i++) {
        if (span_is(key, config->settings[i].key)) {
            return &config->settings[i];
        }
    }
    return NULL;
}

static void copy_text(char *buffer, size_t size, struct span words)
{
    ENSURE(words.len < size);
    memcpy(buffer, words.at, words.len);
    buffer[words.len] = 0;
}

static void add_setting(struct fuzz_config *config, struct span line)
{
    const uint8_t *equals = memchr(line.at, '=', line.len);
    struct span key;
    struct fuzz_setting *setting;

    ENSURE(equals != NULL);
    key = span_make(line.at, (size_t)(equals - line.at));
    setting = find_setting(config, key);
    if (setting != NULL && config->keeps_values) {
        return;
    }
    if (setting == NULL) {
        ENSURE(config->count < FUZZ_SETTINGS_MAX);
        setting = &config->settings[config->count++];
    }
    copy_text(setting->key, sizeof(setting->key), key);
    copy_text(setting->value, sizeof(setting->value),
              span_make(equals + 1, line.len - key.len - 1));
}

void fuzz_set(struct fuzz *fuzz, const char *words, ...)
{
    struct bytes lines;
    va_list numbers;

    bytes_init(&lines, fuzz->out->mem);
    va_start(numbers, words);
    fuzz_print_to(fuzz, &lines, words, numbers);
    va_end(numbers);
    for (size_t at = 0, end = 0; end < lines.len && !lines.failed; end++) {
        if (end + 1 == lines.len || lines.at[end + 1] == '\n') {
            add_setting(fuzz->config, span_make(lines.at + at, end + 1 - at));
            at = end + 2;
        }
    }
    fuzz->world->options.failed = fuzz->world->options.failed || lines.failed;
    bytes_drop(&lines);
}

void fuzz_set_some(struct fuzz *fuzz, const char *const *rows, size_t count, uint64_t one_in)
{
    for (size_t i = 0; i < count; i++) {
        if (fuzz_one_in(fuzz, one_in)) {
            fuzz_set(fuzz, rows[i]);
        }
    }
}

bool fuzz_is_set(const struct fuzz *fuzz, const char *key)
{
    return find_setting(fuzz->config, span_text(key)) != NULL;
}

/* ---- printing ---- */

/* The texts are escaped for a scenario file. Keys stay intact, so that a search finds them. */
static const struct spelling {
    const char *before, *between, *after;
    bool escapes; /* the first character of the value is written as \uXXXX */
    bool hex;     /* a number is hexadecimal */
} spellings[] = {
    {"", "=", "", false, false},
    {"", " = ", " ", false, false},
    {"  ", ": ", "", false, false},
    {"", "\\t", "", false, false},
    {"", "=", "\\x0d", false, false},
    {"", "=", "\\\\t", false, false},
    {"", "=\\\\ ", "", false, false},
    {"", "=\\\\\\n    ", "", false, false},
    {"\\\\\\n", "=", "", false, false},
    {"# a comment\\n", "=", "", false, false},
    {"\\n! not continued \\\\\\n", "=", "", false, false},
    {"", "=", "", true, false},
    {"", "=", "", false, true},
};

static void put_line(struct fuzz *fuzz, const struct spelling *spelling, struct span key,
                     struct span value)
{
    /* The lines of the membership have a syntax of their own. */
    bool plain = key.at[key.len - 1] >= '0' && key.at[key.len - 1] <= '9';
    uint64_t number;
    char buffer[32];
    struct text text;

    fuzz_put(fuzz, spelling->before);
    bytes_raw(fuzz->out, key.at, key.len);
    fuzz_put(fuzz, spelling->between);
    text_init(&text, buffer, sizeof(buffer));
    if (spelling->escapes && value.len > 0) {
        text_format(&text, "\\\\u00%x", (unsigned)value.at[0]);
        value = span_make(value.at + 1, value.len - 1);
    } else if (spelling->hex && !plain && text_parse_u64(value, &number) == ERR_OK) {
        text_format(&text, "0x%" PRIx64, number);
        value.len = 0;
    }
    bytes_raw(fuzz->out, text.at, text.len);
    bytes_raw(fuzz->out, value.at, value.len);
    fuzz_put(fuzz, spelling->after);
}

void fuzz_put_config(struct fuzz *fuzz)
{
    bool respelt;

    random_part_enter(&fuzz->draws, PART_SPELLING);
    respelt = fuzz_one_in(fuzz, 4) && fuzz_has(fuzz, BIT(SETTINGS));
    if (respelt && fuzz->observers == 0) {
        /* This is the default. The rewrite must remove the line, and keep a comment before it. */
        fuzz_set(fuzz, "peerType=participant");
    }
    for (uint32_t i = 0; i < fuzz->config->count; i++) {
        const struct fuzz_setting *setting = &fuzz->config->settings[i];

        fuzz_put(fuzz, i == 0 ? " config=\"" : "\\n");
        put_line(fuzz, respelt ? &FUZZ_PICK(fuzz, spellings) : &spellings[0],
                 span_text(setting->key), span_text(setting->value));
    }
    fuzz_put(fuzz, fuzz->config->count > 0 ? "\"" : "");
}
