#include "cli/cli.h"
#include "cli/sim/sim_compose.h"
#include "command/files.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* sim_new.c - `sim new`: creates a starter project, as a renamed copy of a folder of
 * examples/lease/. That of a protocol contains a copy of the guest library, so it
 * works at once. With --sdk it depends on the package from sdk/ instead. */

#define NAME_MAX_BYTES   30u
#define TEMPLATE_DATE    "date=2027-01-01"
#define SERVERS_STEP     "# Build or install your servers here."
#define PROGRAM_IN_CI    "TERRARIUM=/opt/terrarium/build/terrarium"
#define REPOSITORY_IN_CI "TERRARIUM=/opt/terrarium"
#define SECONDS_PER_DAY  86400

static const char *const languages[] = {"c", "python", "go", "java", "rust", NULL};
/* In the order of `languages`: the step that their CI job has in place of SERVERS_STEP. */
static const char *const language_steps[] = {
    "- run: echo /opt/toolchain/bin >>\"$GITHUB_PATH\"",
    "# Install the libraries of your protocol here.",
    "- run: apt-get install -y --no-install-recommends golang-go",
    "- run: apt-get install -y --no-install-recommends default-jdk-headless",
    "- run: apt-get install -y --no-install-recommends cargo-web gcc libc6-dev",
};
static const char *const clients[] = {"kazoo", "curator", NULL};
/* In the order of `clients`: the step that their CI job has in place of SERVERS_STEP. */
static const char *const client_steps[] = {
    "- run: apt-get install -y --no-install-recommends python3-kazoo",
    "- run: apt-get install -y --no-install-recommends default-jdk-headless "
    "libcurator-recipes-java",
};

static const char *const services[] = {"kv",   "set", "g-set", "counter", "log",
                                       "lock", "txn", "tests", NULL};

/* In the order of `services`, except for the last one, which has a template of its own. The
 * template is written for the first one. */
static const struct {
    const char *options, *check, *client;
} service_variants[] = {
    {"service=kv", "expect linearizable", "servers/clients/kv.py"},
    {"service=set", "expect linearizable", "servers/clients/set.py"},
    {"service=g-set", "expect eventual", "servers/clients/set.py"},
    {"service=counter", "expect linearizable", "servers/clients/counter.py"},
    {"service=log", "expect linearizable", "servers/clients/log.py"},
    {"service=lock", "expect linearizable", "servers/clients/lock.py"},
    {"service=txn isolation=strict-serializable", "expect isolated", "servers/clients/txn.py"},
};

/* How --sdk changes a template. */
struct sdk_variant {
    const char *library;    /* the bundled copy of the library, which is omitted */
    const char *old_import; /* source text that is replaced by new_import, or NULL */
    const char *new_import;
    const char *overlay; /* a template whose files take precedence, or NULL */
    const char *package;
};
/* In the order of `languages`. C has no variant: it always uses the installed library. */
static const struct sdk_variant sdk_variants[] = {
    {.library = NULL},
    {.library = "terrarium_sim.py", .package = "the Python package terrarium-sdk"},
    {.library = "terrasim",
     .old_import = "\"lease/terrasim\"",
     .new_import = "\"terrarium.invalid/sdk/terrasim\"",
     .package = "the Go module terrarium.invalid/sdk"},
    {.library = "TerrariumSim.java",
     .old_import = "import java.util.Map;\n",
     .new_import = "import java.util.Map;\nimport terrarium.sim.TerrariumSim;\n",
     .overlay = "java-sdk",
     .package = "the Maven artifact invalid.terrarium:terrarium-sdk"},
    /* A dependency by name alone would come from crates.io, where the crate is not published. */
    {.library = "terrarium-sim",
     .old_import = "terrarium-sim = { path = \"terrarium-sim\" }\n",
     .new_import = "",
     .package = "the crate terrarium-sim: add it with `cargo add --path \"$SDK/rust\"`"},
};

enum new_option {
    NEW_LANG,
    NEW_SDK,
    NEW_CLIENT,
    NEW_SERVICE,
    NEW_COMPOSE,
    NEW_NODES,
    NEW_WITHOUT,
    NEW_IMAGE
};
static const struct cli_option new_options[] = {
    [NEW_LANG] = {"lang", 0, "c|python|go|java|rust", "the language of the project (default: c)"},
    [NEW_SDK] = {"sdk", 0, NULL,
                 "use the installed SDK of the language instead of a copy of the library"},
    [NEW_CLIENT] = {"client", 0, "kazoo|curator",
                    "start from a ZooKeeper application with this client library instead"},
    [NEW_SERVICE] = {"service", 0, "KIND",
                     "test unmodified servers, which clients use as a kv (key-value store), set,\n"
                     "g-set (a set with stale reads), counter, log, lock or txn (transactions);\n"
                     "or with tests, a folder of scripts that test any system"},
    [NEW_COMPOSE] = {"compose", 0, "FILE",
                     "test the services of a Compose file, from their images (repeatable)"},
    [NEW_NODES] = {"nodes", 0, "A,B",
                   "the services that receive the requests\n"
                   "(default: the application with a published port,\n"
                   "or else the largest set with the same image)"},
    [NEW_WITHOUT] = COMPOSE_WITHOUT_OPTION,
    [NEW_IMAGE] = COMPOSE_IMAGE_OPTION,
};

struct replacement {
    const char *from, *to; /* NULL ends a list */
};

struct project {
    const char *omitted; /* a file or folder of the template, or NULL */
    struct replacement replacements[4];
    char name[3][NAME_MAX_BYTES + 1]; /* lease, Lease, LEASE */
    uint32_t files;
};
static const char *const names[3] = {"lease", "Lease", "LEASE"};

/* "A/B". Prints an error on failure. */
static bool join(char path[PATH_MAX], const char *a, const char *b)
{
    int len = snprintf(path, PATH_MAX, "%s/%s", a, b);

    if (len < 0 || len >= PATH_MAX) {
        cli_error(a, strerror(ENAMETOOLONG));
        return false;
    }
    return true;
}

/* A template is installed, or is in the source tree. */
static bool find_template(const char *name, char path[PATH_MAX])
{
    return compose_find_shared("share/terrarium/new", "../examples/lease", name, path);
}

static bool text_has_at(struct span text, size_t at, const char *wanted)
{
    return text.len - at >= strlen(wanted) && memcmp(text.at + at, wanted, strlen(wanted)) == 0;
}

/* Replace the template's name in its three spellings. The name must begin a word, so that CMake's
 * build type "Release" stays intact. Also apply the project's replacements. */
static void rename_text(const struct project *project, struct span text, FILE *out)
{
    for (size_t at = 0; at < text.len;) {
        const struct replacement *it = project->replacements;
        uint32_t which = 0;

        while (which < 3 && !text_has_at(text, at, names[which])) {
            which++;
        }
        while (it->from != NULL && !text_has_at(text, at, it->from)) {
            it++;
        }
        if (it->from != NULL) {
            fputs(it->to, out);
            at += strlen(it->from);
        } else if (which == 3 || (at > 0 && isalpha(text.at[at - 1]))) {
            fputc(text.at[at++], out);
        } else {
            fputs(project->name[which], out);
            at += strlen(names[which]);
        }
    }
}

static bool copy_file(struct project *project, const char *from, const char *to)
{
    struct cli_text text;
    struct stat status;
    FILE *out;
    bool good;

    if (access(to, F_OK) == 0) {
        return true; /* the overlay has provided this file */
    }
    if (!cli_read(from, &text)) {
        return false;
    }
    out = fopen(to, "wx");
    if (out == NULL) {
        cli_error(to, strerror(errno));
        free(text.at);
        return false;
    }
    rename_text(project, span_make(text.at, text.len), out);
    free(text.at);
    good = fclose(out) == 0;
    if (!good) {
        cli_error(to, strerror(errno));
    }
    if (stat(from, &status) == 0 && (status.st_mode & S_IXUSR) != 0) {
        (void)chmod(to, 0755);
    }
    project->files++;
    return good;
}

/* A template in the source tree can contain the output of its own build and tests. */
static bool is_omitted(const struct project *project, const char *name)
{
    static const char *const omitted[] = {".",     "..",      "build",      "target",
                                          "found", "planted", "__pycache__"};

    for (uint32_t i = 0; i < sizeof(omitted) / sizeof(omitted[0]); i++) {
        if (strcmp(name, omitted[i]) == 0) {
            return true;
        }
    }
    return project->omitted != NULL && strcmp(name, project->omitted) == 0;
}

static bool copy_folder(struct project *project, const char *from, const char *to);

/* Copy one file or folder between two folders, and rename it. */
static bool copy_entry(struct project *project, const char *from, const char *to, const char *entry)
{
    char source[PATH_MAX];
    char target[PATH_MAX];
    char *name = NULL;
    size_t len = 0;
    FILE *memory = open_memstream(&name, &len);
    struct stat status;
    bool good;

    if (memory == NULL) {
        return false;
    }
    rename_text(project, span_text(entry), memory);
    fclose(memory);
    good = join(source, from, entry) && join(target, to, name) && stat(source, &status) == 0 &&
           (S_ISDIR(status.st_mode) ? copy_folder(project, source, target)
                                    : copy_file(project, source, target));
    free(name);
    return good;
}

static bool copy_folder(struct project *project, const char *from, const char *to)
{
    DIR *folder = opendir(from);
    const struct dirent *entry;
    bool good = folder != NULL && (mkdir(to, 0777) == 0 || errno == EEXIST);

    if (!good) {
        cli_error(folder == NULL ? from : to, strerror(errno));
    }
    while (good && (entry = readdir(folder)) != NULL) {
        good = is_omitted(project, entry->d_name) || copy_entry(project, from, to, entry->d_name);
    }
    if (folder != NULL) {
        closedir(folder);
    }
    return good;
}

static bool copy_template(struct project *project, const char *template_name)
{
    char from[PATH_MAX];

    return find_template(template_name, from) && copy_folder(project, from, project->name[0]);
}

/* Add the files of the starter for servers that the project's own template lacks. */
static bool copy_skeleton(struct project *project)
{
    static const char *const shared[] = {"Makefile", ".gitignore", ".github", NULL};
    char servers[PATH_MAX];
    bool good = find_template("servers", servers);

    for (const char *const *file = shared; good && *file != NULL; file++) {
        good = copy_entry(project, servers, project->name[0], *file);
    }
    return good;
}

static char upper(char letter)
{
    static const char small[] = "abcdefghijklmnopqrstuvwxyz";
    const char *found = letter == 0 ? NULL : strchr(small, letter);

    if (found != NULL) {
        return "ABCDEFGHIJKLMNOPQRSTUVWXYZ"[found - small];
    }
    return letter;
}

/* Validate the name, which becomes part of function and file names. */
static bool name_take(struct project *project, const char *name)
{
    size_t len = strlen(name);

    if (len == 0 || len > NAME_MAX_BYTES || !islower((unsigned char)name[0]) ||
        name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789")] != 0) {
        cli_error(name[0] == 0 ? "\"\"" : name,
                  "expected a name of at most 30 lowercase letters and digits that starts with a "
                  "letter, because it becomes an identifier in the source files");
        return false;
    }
    if (access(name, F_OK) == 0) {
        cli_error(name, "already exists; nothing was written");
        return false;
    }
    for (size_t i = 0; i <= len; i++) {
        project->name[0][i] = name[i];
        project->name[1][i] = name[i];
        project->name[2][i] = upper(name[i]);
    }
    project->name[1][0] = upper(name[0]);
    return true;
}

static int make_protocol_project(const char *name, uint32_t language, bool with_sdk)
{
    const struct sdk_variant *sdk = with_sdk ? &sdk_variants[language] : NULL;
    struct project project = {.replacements = {{SERVERS_STEP, language_steps[language]}}};

    if (sdk != NULL && sdk->library == NULL) {
        cli_error("--sdk", "needs --lang python, go, java or rust; a C project always uses the "
                           "installed library");
        return CLI_USAGE;
    }

    if (!name_take(&project, name)) {
        return CLI_USAGE;
    }
    if (sdk != NULL) {
        project.omitted = sdk->library;
        project.replacements[1] = (struct replacement){sdk->old_import, sdk->new_import};
    } else if (strcmp(languages[language], "c") == 0) { /* it builds the library from source */
        project.replacements[1] = (struct replacement){PROGRAM_IN_CI, REPOSITORY_IN_CI};
    }
    if (sdk != NULL && sdk->overlay != NULL && !copy_template(&project, sdk->overlay)) {
        return CLI_USAGE;
    }
    if (!copy_template(&project, languages[language]) || !copy_template(&project, "protocol") ||
        !copy_skeleton(&project)) {
        return CLI_USAGE;
    }
    printf("%s/: %u files, a protocol with its tests\n", name, project.files);
    if (sdk != NULL) {
        printf("The project needs %s.\n", sdk->package);
    }
    printf("next: cd %s && make test\n", name);
    return CLI_OK;
}

static int make_application_project(const char *name, uint32_t client)
{
    struct project project = {.replacements = {{SERVERS_STEP, client_steps[client]}}};

    if (!name_take(&project, name) || !copy_template(&project, clients[client]) ||
        !copy_skeleton(&project)) {
        return CLI_USAGE;
    }
    printf("%s/: %u files, an application with its tests\nnext: cd %s && make test\n", name,
           project.files, name);
    return CLI_OK;
}

/* Today's certificates are valid tomorrow. */
static void put_date(char date[sizeof(TEMPLATE_DATE)])
{
    const time_t tomorrow = time(NULL) + SECONDS_PER_DAY;

    (void)strftime(date, sizeof(TEMPLATE_DATE), "date=%Y-%m-%d", gmtime(&tomorrow));
}

static int make_tests_project(const char *name)
{
    char date[sizeof(TEMPLATE_DATE)] = TEMPLATE_DATE;
    struct project project = {.replacements = {{TEMPLATE_DATE, date}}};
    bool good;

    put_date(date);
    good = name_take(&project, name) && copy_template(&project, "tests") && copy_skeleton(&project);
    if (good) {
        printf("%s/: %u files, which test a tiny bank; README.md shows how to put in your system\n"
               "next: cd %s && make test    (this finds the bank's bug)\n",
               name, project.files, name);
    }
    return good ? CLI_OK : CLI_USAGE;
}

static int make_server_project(const char *name, uint32_t service)
{
    char date[sizeof(TEMPLATE_DATE)] = TEMPLATE_DATE;
    struct project project = {
        .omitted = "clients",
        .replacements = {{service_variants[0].options, service_variants[service].options},
                         {service_variants[0].check, service_variants[service].check},
                         {TEMPLATE_DATE, date}}};
    char from[PATH_MAX];
    char to[PATH_MAX];

    put_date(date);
    if (!name_take(&project, name) || !copy_template(&project, "servers") ||
        !find_template(service_variants[service].client, from) || !join(to, name, "client.py") ||
        !copy_file(&project, from, to)) {
        return CLI_USAGE;
    }
    printf("%s/: %u files, which test a tiny store; README.md shows how to put in your servers\n"
           "next: cd %s && make test    (this finds the store's bug)\n",
           name, project.files, name);
    return CLI_OK;
}

static int make_compose_project(const struct cli_parse *parse, const char *name)
{
    struct project project = {0};
    char starters[PATH_MAX];
    const char *const words[] = {"--name", name, "--starters", starters, NULL};

    if ((parse->given & 1u << NEW_COMPOSE) == 0) {
        cli_error((parse->given & 1u << NEW_NODES) != 0     ? "--nodes"
                  : (parse->given & 1u << NEW_WITHOUT) != 0 ? "--without"
                                                            : "--image",
                  "this option needs --compose");
        return CLI_USAGE;
    }
    if ((parse->given & (1u << NEW_LANG | 1u << NEW_SDK | 1u << NEW_CLIENT)) != 0) {
        cli_error("--compose", "this option cannot be combined with --lang, --sdk or --client");
        return CLI_USAGE;
    }
    if (!name_take(&project, name) || !find_template(".", starters)) {
        return CLI_USAGE;
    }
    return compose_execute(parse->command, parse->argc, parse->argv, words);
}

/* Prints an error if `value` is none of `words`. */
static bool choose(const char *option, const char *value, const char *const *words, uint32_t *index)
{
    for (*index = 0; words[*index] != NULL; ++*index) {
        if (strcmp(words[*index], value) == 0) {
            return true;
        }
    }
    (void)cli_unknown(option, value, words);
    return false;
}

static int sim_new_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    uint32_t language = 0;
    uint32_t service = 0;
    uint32_t client = 0;
    bool with_sdk = false;
    const char *name = NULL;
    const char *value;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == CLI_WORD && name == NULL) {
            name = value;
        } else if (option == CLI_WORD) {
            cli_error(value, "expected one NAME");
            return CLI_USAGE;
        } else if (option == NEW_SDK) {
            with_sdk = true;
        } else if ((option == NEW_CLIENT && !choose("--client", value, clients, &client)) ||
                   (option == NEW_SERVICE && !choose("--service", value, services, &service)) ||
                   (option == NEW_LANG && !choose("--lang", value, languages, &language))) {
            return CLI_USAGE;
        }
    }
    if (name == NULL) {
        cli_error(command->name, "expected a NAME for the project (see --help)");
        return CLI_USAGE;
    }
    if ((parse.given &
         (1u << NEW_COMPOSE | 1u << NEW_NODES | 1u << NEW_WITHOUT | 1u << NEW_IMAGE)) != 0) {
        return make_compose_project(&parse, name);
    }
    if (parse.given == 1u << NEW_SERVICE) {
        return strcmp(services[service], "tests") == 0 ? make_tests_project(name)
                                                       : make_server_project(name, service);
    }
    if ((parse.given & 1u << NEW_SERVICE) != 0) {
        cli_error("--service", "this option cannot be combined with --lang, --sdk or --client");
        return CLI_USAGE;
    }
    if (parse.given == 1u << NEW_CLIENT) {
        return make_application_project(name, client);
    }
    if ((parse.given & 1u << NEW_CLIENT) != 0) {
        cli_error("--client", "this option cannot be combined with --lang or --sdk");
        return CLI_USAGE;
    }
    return make_protocol_project(name, language, with_sdk);
}

const struct cli_command cli_sim_new = {
    .name = "sim new",
    .usage = "sim new NAME --service kv|set|g-set|counter|log|lock|txn|tests\n"
             "       terrarium sim new NAME --compose FILE [--service KIND] [--nodes A,B] "
             "[--without A,B]\n"
             "       terrarium sim new NAME --client kazoo|curator\n"
             "       terrarium sim new NAME [--lang c|python|go|java|rust] [--sdk]",
    .summary =
        "Creates a starter project for testing your own code, in the new directory NAME.\n"
        "With --service, it tests unmodified servers (docs/your-system/servers.md).\n"
        "With --compose, it tests container images (docs/your-system/containers.md).\n"
        "With --client, it tests a ZooKeeper application (docs/your-system/applications.md).\n"
        "Otherwise, it tests a protocol through an SDK. Each, except with --compose, has an\n"
        "example with a deliberate bug. `make test` runs the tests, and needs none of\n"
        "Terrarium's source code.",
    .example = "terrarium sim new mydb --service kv && cd mydb && make test",
    CLI_OPTIONS(new_options),
    .page = "docs/your-system/protocols.md",
    .run = sim_new_main,
};
