#define _GNU_SOURCE /* memmem */
#include "cli/incident/lines.h"

#include "base/array.h"
#include "base/strings.h"
#include "cli/moment.h"

constexpr size_t LEVEL_WITHIN_BYTES = 160; /* a thread's name may come before the level */

bool lines_find(struct span text, const char *marker, struct span *rest)
{
    const size_t len = strlen(marker);
    const uint8_t *at = text.len == 0 ? nullptr : memmem(text.at, text.len, marker, len);

    if (at != nullptr) {
        *rest = span_after(text, (size_t)(at - text.at) + len);
    }
    return at != nullptr;
}

/* Take the next word and the blanks after it. */
static struct span take_word(struct span *text)
{
    struct span word = span_make(text->at, 0);

    while (word.len < text->len && text->at[word.len] != ' ') {
        word.len++;
    }
    *text = span_after(*text, word.len);
    while (span_cut_prefix(text, " ")) {
    }
    return word;
}

static bool is_level(struct span word)
{
    static const char *const levels[] = {"INFO", "WARN", "ERROR", "DEBUG", "TRACE", "FATAL"};

    for (uint32_t i = 0; i < ARRAY_COUNT(levels); i++) {
        if (span_is(word, levels[i])) {
            return true;
        }
    }
    return false;
}

static void take_container(struct span *text, struct log_line *line)
{
    struct span rest = *text;
    const struct span word = take_word(&rest);

    if (span_has_prefix(word, "[pod/") || span_cut_prefix(&rest, "| ")) {
        line->source = word;
        *text = rest;
    }
}

/* `zk1 java[812]: ` has the source `zk1 java`, which stays the same after a restart. */
static void take_program(struct span *text, struct log_line *line)
{
    struct span rest = *text;
    const struct span host = take_word(&rest);
    const struct span program = take_word(&rest);
    struct span process;

    if (span_has_suffix(program, "]:") && lines_find(program, "[", &process) && !is_level(host)) {
        line->source = span_make(host.at, (size_t)(process.at - host.at) - 1);
        *text = rest;
    }
}

static void take_collector(struct span *text, int64_t written_ms, struct log_line *line)
{
    const bool is_iso = text->len > MOMENT_CLOCK_AT && text->at[MOMENT_CLOCK_AT - 1] == 'T';
    struct span rest = *text;
    struct moment moment;
    const bool is_dated = is_iso ? moment_take(&rest, &moment) && moment.has_zone
                                 : moment_take_syslog(&rest, written_ms, &moment);

    if (!is_dated) {
        return;
    }
    line->clock = LINE_COLLECTOR;
    line->ms = moment.ms;
    (void)span_cut_prefix(&rest, " ");
    /* The files of a container runtime name the stream. */
    if (!span_cut_prefix(&rest, "stdout F ") && !span_cut_prefix(&rest, "stderr F ")) {
        take_program(&rest, line);
    }
    *text = rest;
}

static void take_own_time(struct span *text, struct log_line *line)
{
    struct span rest = *text;
    struct moment moment;

    (void)span_cut_prefix(&rest, "[");
    if (moment_take(&rest, &moment)) {
        line->clock = LINE_OWN;
        line->ms = moment.ms;
        *text = rest;
    }
}

/* The message is the whole text if there is no level. */
static struct span find_message(struct span text)
{
    struct span rest = text;

    while (rest.len > 0 && text.len - rest.len < LEVEL_WITHIN_BYTES) {
        if (!is_level(take_word(&rest))) {
            continue;
        }
        if (span_has_prefix(rest, "[")) {
            (void)lines_find(rest, "] - ", &rest);
        } else if (span_has_prefix(rest, "org.apache.")) {
            (void)lines_find(rest, " - ", &rest);
        }
        return rest;
    }
    return text;
}

struct log_line lines_split(struct span text, int64_t written_ms)
{
    struct log_line line = {.clock = LINE_UNDATED};
    struct span first;

    text = text_trim(text);
    (void)span_cut_prefix(&text, "\xef\xbb\xbf");
    take_container(&text, &line);
    take_collector(&text, written_ms, &line);
    take_own_time(&text, &line);
    first = text;
    /* A bare message may contain a level, in a path of a client. */
    line.message =
        line.clock == LINE_OWN || is_level(take_word(&first)) ? find_message(text) : text;
    line.header = span_make(text.at, text.len - line.message.len);
    return line;
}
