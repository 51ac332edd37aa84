#include "sim/programs/symptoms.h"

#include "base/array.h"
#include "base/ascii.h"
#include "base/json.h"

#include <errno.h>
#include <strings.h>

#define EXAMINED_BYTES 400u /* of a line */
#define PREFIX_BYTES   48u  /* a later time of day is a part of the message */

static bool is_word_byte(uint8_t byte)
{
    return ascii_is_digit(byte) || ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z');
}

/* In a pattern, # stands for a digit. */
static bool has_at(struct span line, size_t at, const char *pattern)
{
    for (; *pattern != 0; pattern++, at++) {
        if (at == line.len ||
            (*pattern == '#' ? !ascii_is_digit(line.at[at]) : line.at[at] != (uint8_t)*pattern)) {
            return false;
        }
    }
    return true;
}

/* A leading ^ stands for the start of the line. */
static bool has(struct span line, const char *pattern)
{
    if (pattern[0] == '^') {
        return has_at(line, 0, pattern + 1);
    }
    for (size_t at = 0; at < line.len && at < EXAMINED_BYTES; at++) {
        if (has_at(line, at, pattern)) {
            return true;
        }
    }
    return false;
}

enum symptom symptom_of(struct span line)
{
    static const struct {
        const char *first, *second;
        enum symptom symptom;
    } rows[] = {
        {"^SIGQUIT: quit", "", SYMPTOM_DUMP},
        {"^panic: ", "", SYMPTOM_GO_PANIC},
        {"^thread '", " panicked at ", SYMPTOM_RUST_PANIC},
        {"^fatal error: concurrent map", "", SYMPTOM_MEMORY},
        {"^double free or corruption", "", SYMPTOM_MEMORY}, /* from here on: glibc */
        {"^free(): ", "", SYMPTOM_MEMORY},
        {"^malloc(): ", "", SYMPTOM_MEMORY},
        {"^realloc(): ", "", SYMPTOM_MEMORY},
        {"^munmap_chunk(): ", "", SYMPTOM_MEMORY},
        {"^corrupted size vs. prev_size", "", SYMPTOM_MEMORY},
        {"^corrupted double-linked list", "", SYMPTOM_MEMORY},
        {"^*** ", " detected ***", SYMPTOM_MEMORY},
        {"^WARNING: DATA RACE", "", SYMPTOM_GO_RACE},
        {"^SUMMARY: ", "Sanitizer: ", SYMPTOM_SANITIZER},
    };

    for (uint32_t i = 0; line.len >= strlen("panic: ") && i < ARRAY_COUNT(rows); i++) {
        /* This runs for every line that a program prints, and each `first` begins with ^. */
        if (line.at[0] == (uint8_t)rows[i].first[1] && has(line, rows[i].first) &&
            has(line, rows[i].second)) {
            return rows[i].symptom;
        }
    }
    return SYMPTOM_NONE;
}

/* ---- the line that explains an end ---- */

bool symptom_is_heading(struct span line)
{
    return has(line, "^Traceback (most recent call last)") ||
           (symptom_of(line) == SYMPTOM_RUST_PANIC && line.at[line.len - 1] == ':');
}

/* "#3 0x55", "3. main" or "3: main" */
static bool is_numbered(struct span line)
{
    size_t len = 0;

    while (len < line.len && ascii_is_digit(line.at[len])) {
        len++;
    }
    return len == 0 ? line.at[0] == '#' && has_at(line, 1, "#")
                    : len <= 3 && (has_at(line, len, ". ") || has_at(line, len, ": "));
}

/* A shell prints these after one of its commands has crashed. */
static bool is_of_shell(struct span line)
{
    return has(line, "^Segmentation fault") || has(line, "^Aborted") ||
           has(line, "# Segmentation fault  ") || has(line, "# Aborted  ");
}

enum symptom_rank symptom_rank(struct span line, struct span next)
{
    static const struct {
        enum symptom_rank rank;
        const char *patterns[14];
    } rows[] = {
        {RANK_FRAME, {"^ ", "^\t", "^goroutine #", "^Caused by: ", "^terrarium: "}},
        {RANK_UNCAUGHT,
         {"^fatal error: ", "^Exception in thread ", ": Assertion `", "^Unhandled exception",
          "^Traceback (most recent call last)"}},
        {RANK_FATAL,
         {"fatal", "Fatal", "FATAL", "panic", "PANIC", "CRIT", "[FTL]", "^BUG", " BUG", "assert",
          "Assert", "ASSERT"}},
        {RANK_ERROR,
         {"error", "Error", "ERR", "Exception", "exception", "failed", "Failed", "FAILED",
          "cannot ", "Cannot ", "can't ", "nable to "}},
    };

    if (symptom_of(line) > SYMPTOM_DUMP || has(line, "^  what():  ")) {
        return RANK_UNCAUGHT;
    }
    /* Go indents only the file of a frame, and not its function. */
    if (line.len == 0 || is_numbered(line) || is_of_shell(line) ||
        (has(next, "^\t") && has(next, ".go:#"))) {
        return RANK_FRAME;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(rows); i++) {
        for (const char *const *pattern = rows[i].patterns; *pattern != NULL; pattern++) {
            if (has(line, *pattern)) {
                return rows[i].rank;
            }
        }
    }
    return RANK_PLAIN;
}

/* ---- what it names ---- */

static const struct {
    int error;
    const char *name, *message;
} errors[] = {
    {EAFNOSUPPORT, "EAFNOSUPPORT", "address family not supported"},
    {EFBIG, "EFBIG", "file too large"},
    {EINVAL, "EINVAL", "invalid argument"},
    {ENAMETOOLONG, "ENAMETOOLONG", "name too long"},
    {ENETUNREACH, "ENETUNREACH", "network is unreachable"},
    {ENODEV, "ENODEV", "no such device"},
    {ENOENT, "ENOENT", "no such file or directory"},
    {ENOPROTOOPT, "ENOPROTOOPT", "protocol not available"},
    {ENOSYS, "ENOSYS", "function not implemented"},
    {ENOTTY, "ENOTTY", "inappropriate ioctl"},
    {EOPNOTSUPP, "EOPNOTSUPP", "operation not supported"},
    {EPERM, "EPERM", "operation not permitted"},
    {EPROTONOSUPPORT, "EPROTONOSUPPORT", "protocol not supported"},
    {EROFS, "EROFS", "read-only file system"},
    {EADDRINUSE, "EADDRINUSE", "address already in use"},
};

static bool continues_name(struct span line, size_t at)
{
    return at < line.len && (is_word_byte(line.at[at]) || line.at[at] == '/' || line.at[at] == '_');
}

bool symptom_has_word(struct span line, const char *word)
{
    const size_t len = strlen(word);

    for (size_t at = 0; at + len <= line.len; at++) {
        if ((at == 0 || !continues_name(line, at - 1)) && !continues_name(line, at + len) &&
            strncasecmp((const char *)line.at + at, word, len) == 0) {
            return true;
        }
    }
    return false;
}

bool symptom_is_warning(struct span line)
{
    return symptom_has_word(line, "warning") || symptom_has_word(line, "warn");
}

/* The error is about that file, and not about an earlier probe. */
static bool has_path(struct span line)
{
    return has(line, "^/") || has(line, " /") || has(line, "'/") || has(line, "\"/") ||
           has(line, "directory: ");
}

static bool has_number_of(struct span line, int error)
{
    static const char *const starts[] = {"errno ", "errno=", "errno: ", "errno = ", "os error "};
    char buffer[24];
    struct text text;

    for (uint32_t i = 0; i < ARRAY_COUNT(starts); i++) {
        text_init(&text, buffer, sizeof(buffer));
        text_format(&text, "%s%d", starts[i], error);
        if (symptom_has_word(line, buffer)) {
            return true;
        }
    }
    return false;
}

bool symptom_names_error(struct span line, int error)
{
    if (error == ENOENT && has_path(line)) {
        return false;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(errors); i++) {
        if (errors[i].error == error &&
            (symptom_has_word(line, errors[i].name) || symptom_has_word(line, errors[i].message))) {
            return true;
        }
    }
    return has_number_of(line, error);
}

const char *symptom_error_name(int error)
{
    for (uint32_t i = 0; i < ARRAY_COUNT(errors); i++) {
        if (errors[i].error == error) {
            return errors[i].name;
        }
    }
    return "not modelled";
}

/* ---- its words ---- */

void symptom_put_message(struct span line, struct text *text)
{
    const size_t start = text->len;
    struct json_reader in;
    struct json_value value;
    struct span key;

    json_open_line(&in, line);
    while (json_next_member(&in, &key, &value)) {
        if (span_is(key, "msg") || span_is(key, "message") || span_is(key, "error")) {
            text_str(text, text->len == start ? "" : ": ");
            text_span(text, value.text);
        }
    }
    if (text->len == start) {
        text_span(text, text_trim(line));
    }
}

void symptom_put_without_numbers(struct span words, struct text *text)
{
    bool begun = false;
    bool after_number = false;

    for (size_t at = 0; at < words.len;) {
        const size_t gap_at = at;
        bool number = false;
        size_t word_at;

        while (at < words.len && !is_word_byte(words.at[at]) && words.at[at] < 0x80) {
            at++;
        }
        for (word_at = at; at < words.len && (is_word_byte(words.at[at]) || words.at[at] >= 0x80);
             at++) {
            number = number || ascii_is_digit(words.at[at]);
        }
        if (number && (after_number || !begun)) {
            continue;
        }
        for (size_t i = gap_at; begun && i < word_at; i++) {
            /* Columns vary in width, and # would begin a comment in a list of known findings. */
            if (words.at[i] != '#' && (words.at[i] != ' ' || words.at[i - 1] != ' ')) {
                text_char(text, (char)words.at[i]);
            }
        }
        text_span(text, number ? span_text("N") : span_make(words.at + word_at, at - word_at));
        begun = true;
        after_number = number;
    }
}

/* The line from the first letter after its time of day on, or else all of it. */
static struct span after_timestamp(struct span line)
{
    size_t at = 0;

    while (at < line.len && !has_at(line, at, "##:##:##")) {
        at++;
    }
    while (at < line.len &&
           (!is_word_byte(line.at[at]) || ascii_is_digit(line.at[at]) || line.at[at] == 'Z')) {
        at++;
    }
    return at == line.len ? line : span_make(line.at + at, line.len - at);
}

void symptom_put_shape(struct span line, struct text *text)
{
    char buffer[EXAMINED_BYTES];
    struct text message;
    struct span rest;

    text_init(&message, buffer, sizeof(buffer));
    symptom_put_message(line, &message);
    rest = after_timestamp(span_text(buffer));
    symptom_put_without_numbers(rest.len + PREFIX_BYTES < message.len ? span_text(buffer) : rest,
                                text);
}

bool symptom_is_of_network(struct span line)
{
    static const char *const words[] = {"connect",   "connecting",  "connection",  "contact",
                                        "dial",      "unreachable", "no route",    "timeout",
                                        "timed out", "deadline",    "broken pipe", "EOF"};

    for (uint32_t i = 0; i < ARRAY_COUNT(words); i++) {
        if (symptom_has_word(line, words[i])) {
            return true;
        }
    }
    return false;
}

bool symptom_repeats(struct span one, struct span other)
{
    char rooms[2][EXAMINED_BYTES];
    struct text text;

    text_init(&text, rooms[0], EXAMINED_BYTES);
    symptom_put_without_numbers(one, &text);
    text_init(&text, rooms[1], EXAMINED_BYTES);
    symptom_put_without_numbers(other, &text);
    return strcmp(rooms[0], rooms[1]) == 0 &&
           (span_equal(after_timestamp(one), after_timestamp(other)) ||
            symptom_rank(one, span_text("")) >= RANK_ERROR);
}

/* ---- stack traces ---- */

bool symptom_begins_trace(struct span line)
{
    const enum symptom symptom = symptom_of(line);

    return symptom == SYMPTOM_GO_PANIC || symptom == SYMPTOM_RUST_PANIC ||
           symptom == SYMPTOM_GO_RACE || has(line, "^fatal error: ") ||
           (has(line, "ERROR: ") && has(line, "Sanitizer: "));
}

/* The word that begins at `at`, up to a blank or an opening parenthesis. */
static struct span name_at(struct span line, size_t at)
{
    size_t end = at;

    while (end < line.len && line.at[end] != ' ' && line.at[end] != '(') {
        end++;
    }
    return span_make(line.at + at, end - at);
}

/* "main.(*log).apply(0x0, {0xc0, 0x2})" */
static struct span go_function(struct span line)
{
    for (size_t at = 1; at < line.len && line.at[at] != ' '; at++) {
        if (line.at[at] == '(' && line.at[at - 1] != '.') {
            return span_make(line.at, memchr(line.at, '.', at) == NULL ? 0 : at);
        }
    }
    return span_text("");
}

/* "thread 'main' panicked at src/log.rs:12:5:". Before Rust 1.73, the message came first. */
static struct span rust_place(struct span line)
{
    size_t at = line.len;
    struct span place;

    while (at > 0 && line.at[at - 1] != ' ') {
        at--;
    }
    place = span_make(line.at + at, line.len - at - (line.at[line.len - 1] == ':' ? 1 : 0));
    return has(place, ".rs:#") ? place : span_text("");
}

struct span symptom_frame(struct span line)
{
    static const char *const foreign[] = {"^runtime.",
                                          "^runtime/",
                                          "^internal/",
                                          "^log.",
                                          "^log/",
                                          "^sync.",
                                          "^sync/",
                                          "^reflect.",
                                          "^bytes.",
                                          "^strings.",
                                          "^bufio.",
                                          "^sort.",
                                          "^slices.",
                                          "^container/",
                                          "^encoding/",
                                          "^math/",
                                          "^time.",
                                          "^go.uber.org/zap",
                                          "^github.com/sirupsen/logrus",
                                          "^github.com/rs/zerolog",
                                          ".Panic",
                                          ".Fatal",
                                          "^/rustc/",
                                          "^library/",
                                          "^__",
                                          "^operator"};
    struct span frame = span_text("");

    line = text_trim(line);
    if (symptom_of(line) == SYMPTOM_RUST_PANIC) {
        frame = rust_place(line);
    } else if (line.len > 0 && line.at[0] == '#') { /* "#0 0x55 in apply log.c:12" */
        for (size_t at = 0; at < line.len && frame.len == 0 && !has(line, "libsanitizer"); at++) {
            frame = has_at(line, at, " in ") ? name_at(line, at + 4) : frame;
        }
    } else {
        frame = go_function(line);
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(foreign); i++) {
        frame.len = has(frame, foreign[i]) ? 0 : frame.len;
    }
    return frame;
}

/* The words are those of OpenSSL, Go, Java, rustls and GnuTLS. Some logs have them very late. */
bool symptom_is_certificate_date(struct span line)
{
    static const char *const phrases[] = {
        "certificate is not yet valid", "certificate has expired",   "CertificateNotYetValid",
        "CertificateExpired",           "validity check failed",     "certificate: NotValidYet",
        "certificate: Expired",         "certificate not valid yet", "certificate expired",
        "not yet valid certificate",    "expired certificate"};

    for (size_t at = 0; at < line.len; at++) {
        for (uint32_t i = 0; i < ARRAY_COUNT(phrases); i++) {
            if (has_at(line, at, phrases[i])) {
                return true;
            }
        }
    }
    return false;
}
