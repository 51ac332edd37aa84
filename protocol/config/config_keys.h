/* config_keys.h - classifies zoo.cfg keys by name: used by the server, needed only by Java, or
 * unknown.
 *
 * A server keeps unknown keys and starts, as Apache does. A check before the start warns about
 * them. Source: the table in docs/reference/configuration.md. */
#ifndef PROTOCOL_CONFIG_CONFIG_KEYS_H
#define PROTOCOL_CONFIG_CONFIG_KEYS_H

#include "base/err.h"
#include "base/span.h"

enum config_key_kind {
    CONFIG_KEY_UNKNOWN,
    CONFIG_KEY_USED,
    CONFIG_KEY_IDLE /* known to Apache, but without effect here */
};

/* Classify `key`, with or without the prefix "zookeeper.". Includes numbered keys (server.1). */
enum config_key_kind config_key_kind(struct span key);
/* Why a CONFIG_KEY_IDLE key has no effect, as the second half of a sentence. */
const char *config_key_why(struct span key);
/* Enumerate the keys by index, except numbered ones and "ssl.*". Returns NULL after the last. */
const char *config_key_name(uint32_t index);
/* Every key that may follow "ssl." and "ssl.quorum."; NULL after the last. */
const char *config_tls_key_name(uint32_t index);

enum config_type {
    CONFIG_TEXT, /* also a key that is in no table */
    CONFIG_NUMBER,
    CONFIG_FLAG,
    CONFIG_RATIO
};

struct config_value {
    enum config_type type;
    int64_t least, most; /* of a number */
    int64_t number;      /* a flag is 0 or 1, and a ratio is in ppm */
    struct span text;
};

/* The default of `key`, which has no prefix, before other keys are taken into account. */
struct config_value config_key_default(struct span key);
/* Read one value as config_parse does, without the rules between keys. The text of the result is
 * `text`, and a duration is rounded up to hours.
 *
 * Errors: as config_parse; *value is untouched then. */
enum err config_key_read(struct span key, struct span text, struct config_value *value);

#endif
