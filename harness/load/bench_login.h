/* bench_login.h - the SASL credentials of a load: the section Client of a JAAS file. */
#ifndef HARNESS_LOAD_BENCH_LOGIN_H
#define HARNESS_LOAD_BENCH_LOGIN_H

#include "protocol/sasl/jaas.h"

struct bench_login {
    const char *path; /* of the file */
    struct sasl_credentials credentials;
    uint64_t seed; /* for the nonces */
    struct mem_heap heap;
    struct jaas *jaas;
};

/* Read the file, which must select DIGEST-MD5. Prints an error on failure. Call bench_login_drop in
 * either case. */
bool bench_login_read(struct bench_login *login, const char *path);
void bench_login_drop(struct bench_login *login);

#endif
