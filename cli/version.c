#include "cli/built.h"
#include "cli/cli.h"
#include "live/kerberos/kerberos.h"
#include "protocol/admin/admin.h"

#ifdef HAVE_JEMALLOC
#include <jemalloc/jemalloc.h>
#endif
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

/* version.c - `terrarium version`: prints the version, commit, compiler and libraries. */

const char *cli_commit(void)
{
    return BUILT_COMMIT;
}

void cli_accept_version_flag(int argc, char **argv)
{
    static char version[] = "version";

    if (argc > 1 && (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-v") == 0 ||
                     strcmp(argv[1], "-V") == 0)) {
        argv[1] = version;
    }
}

/* Print the version that the allocator reports itself, if the program is linked with one. */
static void print_allocator(void)
{
#ifdef HAVE_JEMALLOC
    const char *version = NULL;
    size_t size = sizeof(version);

    if (mallctl("version", &version, &size, NULL, 0) == 0) {
        printf(", jemalloc %.*s", (int)strcspn(version, "-"), version);
    }
#endif
}

static int version_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    const char *value;
    int option = cli_next(&parse, &value);

    if (option == CLI_HELP || option == CLI_BAD) {
        return option == CLI_HELP ? CLI_OK : CLI_USAGE;
    }
    if (option != CLI_END) {
        cli_error(command->name, "this command takes no arguments");
        return CLI_USAGE;
    }
    printf("terrarium %s (commit %s)\ncompatible with Apache ZooKeeper, version %s\ncompiler %s, "
           "%s\nlibraries xxHash %d.%d.%d, %s, libdeflate %s",
           BUILT_VERSION, BUILT_COMMIT, ADMIN_RELEASE, BUILT_COMPILER, BUILT_TYPE,
           (int)(XXH_versionNumber() / 10000), (int)(XXH_versionNumber() / 100 % 100),
           (int)(XXH_versionNumber() % 100), OpenSSL_version(OPENSSL_VERSION), BUILT_DEFLATE);
    print_allocator();
    printf(", %s\n", kerberos_is_built() ? "MIT Kerberos (loaded on demand)" : "without Kerberos");
    return CLI_OK;
}

const struct cli_command cli_version = {
    .name = "version",
    .usage = "version",
    .summary = "Prints the version and build details. These are the commit, the compatible\n"
               "ZooKeeper release, the compiler and the library versions.",
    .example = "terrarium version",
    .run = version_main,
};
