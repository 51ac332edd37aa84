#include "base/secrets.h"

#include "base/array.h"
#include "base/strings.h"

#include <string.h>

#define SECRETS_PLACEHOLDER "\"PASSWORD\"" /* in advice */

/* `word` is in lower case; the text may be in either. */
static bool secrets_word_at(struct span text, size_t at, const char *word)
{
    const size_t len = strlen(word);

    for (size_t i = 0; i < len; i++) {
        if (at + i >= text.len || (text.at[at + i] | 0x20) != word[i]) {
            return false;
        }
    }
    return true;
}

size_t secrets_find(struct span text)
{
    static const char *const words[] = {"password",   "passwd",      "passphrase",
                                        "storepass",  "keypass",     "secret",
                                        "credential", "superdigest", "terrarium.jaas"};

    for (size_t at = 0; at < text.len; at++) {
        if (secrets_word_at(text, at, "passwordpath")) { /* it names a file */
            continue;
        }
        for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
            if (secrets_word_at(text, at, words[i])) {
                return at + strlen(words[i]);
            }
        }
    }
    return 0;
}

bool secrets_hide(struct span key, struct span value)
{
    const bool mentioned = secrets_find(value) > 0;
    bool hidden = secrets_find(key) > 0;

    for (size_t at = 0; mentioned && at < value.len && !hidden; at++) {
        hidden = strchr("=:# \t", value.at[at]) != NULL;
    }
    return hidden;
}

/* The length of the sign that assigns a value at the start of `text`; 0 if there is none. A colon
 * before a space belongs to the message. */
static size_t secrets_separator(struct span text)
{
    static const char wide_equals[] = "\xef\xbc\x9d";

    if (span_has_prefix(text, wide_equals)) {
        return sizeof wide_equals - 1;
    }
    return span_has_prefix(text, "=") ||
           (span_has_prefix(text, ":") && !span_has_prefix(text, ": "));
}

/* The length of the value at the start of `text`. It ends with its own quotes, or else with those
 * that the message has opened, or else with the word. */
static size_t secrets_value(struct span text, bool in_quotes)
{
    const bool own_quotes = span_has_prefix(text, "\"");
    const uint8_t end = own_quotes || in_quotes ? '"' : ' ';
    size_t len = own_quotes ? 1 : 0;

    while (len < text.len && text.at[len] != end) {
        len += text.at[len] == '\\' && len + 1 < text.len ? 2 : 1;
    }
    return own_quotes && len < text.len ? len + 1 : len;
}

void secrets_print(struct text *out, struct span message)
{
    bool in_quotes = false;

    for (size_t end; (end = secrets_find(message)) > 0;) {
        const size_t separator = secrets_separator(span_after(message, end));
        size_t value = 0;

        for (size_t at = 0; at < end; at++) {
            in_quotes = in_quotes != (message.at[at] == '"');
        }
        text_span(out, span_make(message.at, end + separator));
        message = span_after(message, end + separator);
        if (separator > 0 && !span_has_prefix(message, SECRETS_PLACEHOLDER)) {
            value = secrets_value(message, in_quotes);
        }
        text_str(out, value > 0 ? SECRETS_MASK : "");
        message = span_after(message, value);
    }
    text_span(out, message);
}
