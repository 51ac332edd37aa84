#include "sim/source/random/event_words.h"

#include "base/ascii.h"
#include "base/minmax.h"
#include "sim/scenario/verbs.h"
#include "sim/world/program.h"

#define LETTERS_LEAST  4u /* a shorter fragment would match unrelated lines */
#define RANDOM_LEAST   5u /* places in which two random names differ */
#define BLOCK_BYTES    4096u
#define FRAGMENT_BYTES 64u
#define LINE_BYTES     400u /* the rest of a line is data */

/* A run of letters and digits, or else one byte. */
struct token {
    size_t len;
    bool is_word; /* it has only letters */
    bool varies;  /* it has a digit, like a hash or the name of a node, or is not printable */
};

static struct token token_at(struct span text, size_t at)
{
    struct token token = {0};

    for (; at + token.len < text.len; token.len++) {
        const uint8_t byte = text.at[at + token.len];

        if (!ascii_is_digit(byte) && !ascii_is_letter(byte)) {
            break;
        }
        token.varies = token.varies || ascii_is_digit(byte);
    }
    if (token.len == 0) {
        return (struct token){.len = 1, .varies = text.at[at] < ' ' || text.at[at] > '~'};
    }
    token.is_word = !token.varies;
    return token;
}

/* A space counts more than a letter, so that a sentence beats the name of a class or of a file. */
struct span event_words_of_line(struct span line)
{
    struct span best = {0};
    size_t best_score = LETTERS_LEAST - 1;
    size_t score = 0;
    size_t from = 0;

    line.len = MIN(line.len, LINE_BYTES);
    for (size_t at = 0; at < line.len;) {
        const struct token token = token_at(line, at);

        if (token.varies) {
            score = 0;
        } else if (token.is_word) {
            from = score == 0 ? at : from;
            score += token.len + (score > 0 && line.at[at - 1] == ' ' ? 8 : 0);
        }
        at += token.len;
        if (score > best_score && at - from <= FRAGMENT_BYTES) {
            best = span_make(line.at + from, at - from);
            best_score = score;
        }
    }
    return best;
}

/* A file name in a scenario has no escapes. */
void event_words_put_file(struct span name, struct text *words)
{
    size_t after_star = 0; /* the length of `words` there, if no word has followed */

    for (size_t at = 0; at < name.len;) {
        const struct token token = token_at(name, at);

        if (token.varies || name.at[at] == '"' || name.at[at] == '\\') {
            words->len = after_star > 0 ? after_star - 1 : words->len;
            text_char(words, '*');
            after_star = words->len;
        } else {
            text_span(words, span_make(name.at + at, token.len));
            after_star = token.is_word || name.at[at] == '/' ? 0 : after_star;
        }
        at += token.len;
    }
}

/* A word chosen by a person has no digit, and at most one capital letter after a small one. */
static bool looks_random(const char *part, size_t len)
{
    uint32_t signs = 0;

    for (size_t i = 0; i < len; i++) {
        if (ascii_is_digit((uint8_t)part[i])) {
            return true;
        }
        signs += i > 0 && part[i] <= 'Z' && part[i - 1] >= 'a';
    }
    return signs > 1;
}

static bool is_in_name(char sign)
{
    return ascii_is_digit((uint8_t)sign) || ascii_is_letter((uint8_t)sign) || sign == '_';
}

bool event_words_mask_random(char *name, const char *other)
{
    size_t from = 0;
    size_t end = strlen(name);
    uint32_t different = 0;

    if (strlen(other) != end) {
        return false;
    }
    while (from < end && name[from] == other[from]) {
        from++;
    }
    while (end > from && name[end - 1] == other[end - 1]) {
        end--;
    }
    for (size_t i = from; i < end; i++) {
        if (!is_in_name(name[i]) || !is_in_name(other[i])) {
            return false;
        }
        different += name[i] != other[i];
    }
    if (different < RANDOM_LEAST ||
        !(looks_random(name + from, end - from) || looks_random(other + from, end - from))) {
        return false;
    }
    memset(name + from, '0', end - from);
    return true;
}

static bool declares(const struct guest *guest, const char *record)
{
    for (uint32_t i = 0; record != NULL && i < guest->record_count; i++) {
        if (strcmp(guest->records[i].name, record) == 0) {
            return true;
        }
    }
    return false;
}

/* The messages of a program are opaque, but those of one type have about the same size. The ranges
 * begin at 16, 24, 32, 48 and so on. */
static void put_size(uint64_t bytes, struct text *words)
{
    uint64_t low = 0;
    uint64_t high = 16;

    while (high <= bytes) {
        low = high;
        high += (high & (high - 1)) == 0 ? high / 2 : high / 3;
    }
    text_format(words, "(bytes>=%llu, bytes<%llu)", (unsigned long long)low,
                (unsigned long long)high);
}

static void put_message(const struct guest_run *run, const struct sim_event *event,
                        struct text *words)
{
    const char *name = event->record == NULL ? NULL : event->record->name;
    const bool sends = event->at == SIM_AT_SEND;
    const bool of_client = guest_is_client(run, event->peer);

    name = declares(run->guest, name) && !of_client ? name : "any";
    text_format(words, "%s %s", sends ? "sends" : "receives", name);
    if (strcmp(name, "DATA") == 0) {
        put_size((uint64_t)event->record->fields[0].value, words);
    }
    text_format(words, " %s %s", sends ? "to" : "from", of_client ? "clients" : "all");
}

static const char *verb_of(enum sim_at at)
{
    const struct scn_event_word *word = scn_event_words;

    while (word->at != at) {
        word++;
    }
    return word->name;
}

enum event_class event_words_put(const struct guest_run *run, const struct sim_event *event,
                                 struct text *words)
{
    if (event->at == SIM_AT_SEND || event->at == SIM_AT_RECEIVE) {
        put_message(run, event, words);
        return EVENT_MESSAGE;
    }
    if (event->at == SIM_AT_OPENED && event->peer != SIM_NONE) {
        text_format(words, "opens to %s", guest_is_client(run, event->peer) ? "clients" : "all");
        return EVENT_MESSAGE;
    }
    if ((EVENTS_OF_FILES >> event->at & 1) != 0) {
        text_format(words, "%s \"", verb_of(event->at));
        event_words_put_file(event->effect->name, words);
        text_char(words, '"');
        return EVENT_FILE;
    }
    if (sim_is_output(run->sim, event) && event_words_of_line(event->effect->bytes).len > 0) {
        text_str(words, "prints \"");
        text_quoted(words, event_words_of_line(event->effect->bytes));
        text_char(words, '"');
        return EVENT_LINE;
    }
    return EVENT_CLASSES;
}

uint32_t event_traits(const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    const uint32_t call = EVENT_CHANGES | EVENT_IS_CALL;

    if (event->at == SIM_AT_SEND || event->at == SIM_AT_RECEIVE || event->at == SIM_AT_OPENED) {
        return EVENT_CHANGES | EVENT_IS_MESSAGE |
               (event->bytes.len > CALIBRATION_VALUE_BYTES / 2 ? EVENT_IS_LARGE : 0u);
    }
    if (event->at == SIM_AT_TRACE || event->at == SIM_AT_STORE) {
        return EVENT_CHANGES;
    }
    if (event->at == SIM_AT_APPEND && effect->offset + effect->bytes.len == effect->length) {
        return call | EVENT_TAKES_SPACE |
               (effect->offset % BLOCK_BYTES + effect->bytes.len > BLOCK_BYTES ? EVENT_SPANS_BLOCKS
                                                                               : 0u);
    }
    if (event->at == SIM_AT_RESIZE && effect->c == SIM_SET_NEW) {
        return call | EVENT_TAKES_SPACE;
    }
    if (event->at == SIM_AT_READ) {
        return EVENT_IS_CALL;
    }
    return call | (event->at == SIM_AT_SYNC ? EVENT_SYNCS : 0u);
}
