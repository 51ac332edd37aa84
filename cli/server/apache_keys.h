/* apache_keys.h - where and how Apache ZooKeeper 3.9 reads each setting.
 *
 * Apache parses a few dozen keys of a zoo.cfg itself, and turns every other line into the system
 * property zookeeper.KEY, which each class then reads in its own way. tests/wide/settings.py
 * compares this module with Apache's classes. Source: QuorumPeerConfig.parseProperties. */
#ifndef CLI_SERVER_APACHE_KEYS_H
#define CLI_SERVER_APACHE_KEYS_H

#include "protocol/config/config_keys.h"

/* The ways to write a setting, as bits. */
enum apache_place {
    APACHE_LINE = 1,          /* KEY in zoo.cfg */
    APACHE_PREFIXED_LINE = 2, /* zookeeper.KEY in zoo.cfg, which Apache never reads */
    APACHE_FLAG = 4,          /* -Dzookeeper.KEY */
    APACHE_BARE_FLAG = 8      /* -DKEY */
};

enum apache_syntax {
    APACHE_USUAL,   /* Integer.getInteger and Boolean.parseBoolean; stricter for a parsed line */
    APACHE_LONG,    /* Long.getLong */
    APACHE_DECIMAL, /* Integer.parseInt, and Apache fails if that does */
    APACHE_TRIED,   /* a decimal number or else the default; Boolean.parseBoolean */
    APACHE_PORT     /* the usual, but Apache fails outside the range */
};

/* Which value of Terrarium's does harm if Apache's value is another one. */
enum apache_guard {
    APACHE_HARMLESS,
    APACHE_IF_TRUE,
    APACHE_IF_FALSE,
    APACHE_IF_OTHER,
    APACHE_ALWAYS,      /* even an empty value */
    APACHE_IF_REPLACED, /* any value, but only if Apache has a setting for the key too */
    APACHE_IF_LOWER,
    APACHE_IF_SOONER /* an interval, for which 0 means never */
};

struct apache_key {
    const char *key; /* a name that ends with a dot is a prefix */
    uint32_t places; /* where Apache reads it */
    bool parsed;     /* by QuorumPeerConfig, which rejects a line with an invalid value */
    enum apache_syntax syntax;
    const char *word; /* the one word that changes the default of this flag */
    int64_t least;    /* Apache raises lower numbers to this; 0: it does not */
    int64_t below;    /* replaces a number below Terrarium's range; -1: the lowest; 0: the usual */
    const char *odd;  /* a value that means "not set" only in Terrarium */
    const char *odd_effect; /* what Apache does with it */
    enum apache_guard guard;
    bool deletes; /* the harm is to data, not to authentication or ACLs */
};

/* `key` has no prefix. Every key has a result, because most are ordinary system properties. */
struct apache_key apache_key_find(struct span key);

/* Read `text` as Apache does in `place`. *value has the key's default on entry, and keeps it if
 * Apache falls back to the default. A number outside Terrarium's range is not adjusted. Returns
 * false if Apache fails with this text. */
bool apache_read(const struct apache_key *key, enum apache_place place, struct span text,
                 struct config_value *value);
/* Bring a number into Terrarium's range. Returns false if Apache cannot run with it either. */
bool apache_fit(const struct apache_key *key, int64_t initial, struct config_value *value);
/* Print a value so that both servers read it. */
void apache_print(const struct apache_key *key, const struct config_value *value, char *buffer,
                  size_t size);

#endif
