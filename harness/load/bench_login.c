#include "harness/load/bench_login.h"

#include "command/command.h"
#include "command/files.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

bool bench_login_read(struct bench_login *login, const char *path)
{
    const struct jaas_wanted wanted = {
        .name = span_text("Client"), .role = SASL_INITIATOR, .port = SASL_CLIENT_PORT};
    struct jaas_error error = {0};
    struct cli_text file;
    char where[512];
    enum err err;

    *login = (struct bench_login){.path = path};
    mem_heap_init(&login->heap, UINT64_MAX);
    if (!cli_read(path, &file)) {
        return false;
    }
    err = jaas_parse(&login->heap.mem, span_make(file.at, file.len), NULL, &login->jaas, &error);
    free(file.at);
    if (err == ERR_OK) {
        err = jaas_credentials(login->jaas, &wanted, &login->credentials, &error);
    }
    if (err != ERR_OK) {
        snprintf(where, sizeof where, "%s:%u", path, error.line);
        cli_error(error.line == 0 ? path : where, error.why);
        return false;
    }
    if (login->credentials.mechanism != SASL_DIGEST_MD5) {
        cli_error(path, "bench logs in only with DIGEST-MD5; use DigestLoginModule in the section "
                        "Client");
        return false;
    }
    if (getrandom(&login->seed, sizeof login->seed, 0) != (ssize_t)sizeof login->seed) {
        cli_error("bench", "cannot get random numbers for the login");
        return false;
    }
    return true;
}

void bench_login_drop(struct bench_login *login)
{
    jaas_drop(login->jaas);
    login->jaas = NULL;
}
