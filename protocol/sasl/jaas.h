/* jaas.h - parses a JAAS file, and finds the credentials in one of its sections.
 *
 *     Server {
 *         org.apache.zookeeper.server.auth.DigestLoginModule required
 *         user_kafka="secret";
 *     };
 *
 * No error message contains an option's value. Source: Java's ConfigFile and StreamTokenizer. */
#ifndef PROTOCOL_SASL_JAAS_H
#define PROTOCOL_SASL_JAAS_H

#include "protocol/sasl/sasl.h"

#define JAAS_TEXT_MAX 262144u /* bytes of a file, and of all its values after expansion */

struct jaas_error {
    uint32_t line; /* from 1; 0: the whole file */
    char why[400];
};

/* Java's system properties, for ${NAME} in a value. `find` returns an empty span if NAME is not
 * set. */
struct jaas_properties {
    struct span (*find)(const void *context, struct span name);
    const void *context;
};

struct jaas;

/* Parse a file in any encoding of base/encoding.h. `properties` may be NULL: none is set.
 *
 * Errors: ERR_FORMAT, ERR_LONG, ERR_MEMORY; *error then says where and why. */
enum err jaas_parse(struct mem *mem, struct span text, const struct jaas_properties *properties,
                    struct jaas **jaas, struct jaas_error *error);
/* NULL is allowed. */
void jaas_drop(struct jaas *jaas);

/* The credentials that the section `name` gives to `role` on `port`. They live as long as `jaas`,
 * which may be NULL: there is no file.
 *
 * Errors: ERR_MISSING if there is no such section; ERR_FORMAT if it is of no use for this role;
 * ERR_MEMORY. *error then says where and why. */
struct jaas_wanted {
    struct span name;
    enum sasl_role role;
    enum sasl_port port;
};
enum err jaas_credentials(struct jaas *jaas, const struct jaas_wanted *wanted,
                          struct sasl_credentials *credentials, struct jaas_error *error);

#endif
