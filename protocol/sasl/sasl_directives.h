/* sasl_directives.h - private to sasl: the lists of name=value in the tokens of DIGEST-MD5.
 *
 * Source: RFC 2831, section 7. */
#ifndef PROTOCOL_SASL_SASL_DIRECTIVES_H
#define PROTOCOL_SASL_SASL_DIRECTIVES_H

#include "base/bytes.h"

#define DIRECTIVE_MAP(X)      \
    X(username, "username")   \
    X(realm, "realm")         \
    X(nonce, "nonce")         \
    X(cnonce, "cnonce")       \
    X(nc, "nc")               \
    X(qop, "qop")             \
    X(uri, "digest-uri")      \
    X(response, "response")   \
    X(charset, "charset")     \
    X(authzid, "authzid")     \
    X(algorithm, "algorithm") \
    X(rspauth, "rspauth")

/* The values without quotes and escapes. `at` is NULL for a directive that is absent. */
struct directives {
#define X(field, name) struct span field;
    DIRECTIVE_MAP(X)
#undef X
    bool more_realms; /* `realm` is the first of several, which only a challenge may have */
};

/* Parse `token`, and ignore unknown directives. The values are stored in `buffer`. Returns NULL, or
 * a phrase that says what is wrong. If memory ran out, room->failed is set. */
const char *directives_parse(struct span token, struct bytes *buffer,
                             struct directives *directives);
/* Append name="value", after a comma unless `out` is empty. */
void directives_put_quoted(struct bytes *out, const char *name, struct span value);
void directives_put_word(struct bytes *out, const char *name, struct span value);
/* Compare, ignoring ASCII case. `word` is lower case. */
bool directives_is(struct span value, const char *word);
/* Does the comma-separated `list` contain `word`? */
bool directives_lists(struct span list, const char *word);

#endif
