/* unmodified_commands.c - turns the value of --program into a command, without a shell. */
#include "cli/sim/programs/unmodified.h"

#include "base/array.h"
#include "base/nearest.h"
#include "cli/link/apache_java.h"
#include "command/command.h"
#include "command/places.h"
#include "sim/pipe/pipe.h"
#include "sim/programs/actions.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define COMMAND_BYTES 4000u
#define TEXT_BYTES    100000u /* Linux allows 128 KiB in one argument */
#define NAME_LETTERS  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define SERVERS       "binary, binary:PATH, apache, apache:VERSION, apache:DIR or builtin"

/* The storage of one command. */
struct command_room {
    char text[COMMAND_BYTES + 2], path[PATH_MAX];
    struct apache_java apache;
    char inherited[3][PATH_MAX];
    char *words[COMMAND_BYTES + 2];
    const char *environment[COMMAND_BYTES + 16], *server_words[20];
    char **list;                 /* the words of an entry of a host */
    const char *place;           /* valid while it is parsed */
    struct command_room *before; /* for leak checkers */
};

[[gnu::format(printf, 2, 3)]] static bool refuse(const struct command_room *buffer,
                                                 const char *format, ...)
{
    char why[2 * PATH_MAX];
    va_list values;

    va_start(values, format);
    vsnprintf(why, sizeof(why), format, values);
    va_end(values);
    cli_error(buffer->place, why);
    return false;
}

/* The length of NAME in NAME=VALUE; 0 if the word has another form. */
static size_t name_length(const char *word, const char *letters)
{
    size_t len = strspn(word, letters);

    return word[len] == '=' ? len : 0;
}

static const char *variable(const char *const *environment, const char *name, size_t len)
{
    for (; *environment != NULL; environment++) {
        if (strncmp(*environment, name, len + 1) == 0) {
            return *environment + len + 1;
        }
    }
    return NULL;
}

/* Few variables are inherited, since each of them could change a replay. Returns the first word of
 * the command itself. */
static char **take_environment(struct command_room *buffer)
{
    static const char *const inherited[] = {"PATH", "HOME", "JAVA_HOME"};
    static const char *const fixed[] = {"LANG=C.UTF-8", "TZ=UTC", "TERM=dumb", "NO_COLOR=1"};
    char **word = buffer->words;
    uint32_t count = 0;

    while (*word != NULL && name_length(*word, NAME_LETTERS) > 0) {
        buffer->environment[count++] = *word++;
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(inherited) + ARRAY_COUNT(fixed); i++) {
        const char *entry = i < ARRAY_COUNT(fixed) ? fixed[i] : NULL;
        uint32_t k = i - (uint32_t)ARRAY_COUNT(fixed);

        if (entry == NULL && getenv(inherited[k]) != NULL) {
            snprintf(buffer->inherited[k], PATH_MAX, "%s=%s", inherited[k], getenv(inherited[k]));
            entry = buffer->inherited[k];
        }
        if (entry != NULL && variable(buffer->environment, entry, strcspn(entry, "=")) == NULL) {
            buffer->environment[count++] = entry;
        }
    }
    return word;
}

/* 0, or why the file cannot be executed. */
static int executable_error(const char *path)
{
    struct stat status;

    if (stat(path, &status) != 0 || access(path, X_OK) != 0) {
        return errno;
    }
    return S_ISREG(status.st_mode) ? 0 : EACCES;
}

/* 0, or why it was not found. */
static int look_up(struct command_room *buffer, const char *word)
{
    const char *folders = variable(buffer->environment, "PATH=", 4);
    int error = ENOENT;

    if (strchr(word, '/') != NULL) {
        snprintf(buffer->path, sizeof(buffer->path), "%s", word);
        error = executable_error(word);
        folders = "";
    }
    for (folders = folders == NULL ? "/usr/bin:/bin" : folders; *folders != 0 && error != 0;) {
        size_t len = strcspn(folders, ":");

        snprintf(buffer->path, sizeof(buffer->path), "%.*s/%s", (int)len, folders, word);
        error = executable_error(buffer->path) == 0 ? 0 : ENOENT;
        folders += folders[len] == 0 ? len : len + 1;
    }
    return error;
}

static bool find_executable(struct command_room *buffer, const char *word)
{
    const int error = look_up(buffer, word);

    return error == 0 || refuse(buffer, "%s: %s", word, pipe_exec_remedy(word, error));
}

/* ---- servers ---- */

static bool use_binary(struct command_room *buffer, const char *path)
{
    buffer->server_words[0] = "terrarium";
    buffer->server_words[1] = "server";
    buffer->server_words[2] = "{config}";
    if (path != NULL) {
        return find_executable(buffer, path);
    }
    return cli_find_server(buffer->path) ||
           refuse(buffer, "this program cannot find its own file; use binary:PATH");
}

/* In the folder or its lib/. `version` is a pattern. */
static bool has_jar(const char *folder, const char *version)
{
    char pattern[PATH_MAX + 40];
    bool has = false;

    for (uint32_t i = 0; i < 2 && !has; i++) {
        glob_t found;

        snprintf(pattern, sizeof(pattern), "%s/%szookeeper%s.jar", folder, i == 0 ? "" : "lib/",
                 version);
        has = glob(pattern, GLOB_NOESCAPE, NULL, &found) == 0;
        globfree(&found);
    }
    return has;
}

/* The flags only save time. */
static bool use_apache(struct command_room *buffer, const char *folder)
{
    const char *const words[] = {"java",
                                 "-XX:+UseSerialGC",
                                 "-XX:TieredStopAtLevel=1",
                                 "-XX:CompileThresholdScaling=10",
                                 "-XX:-UsePerfData",
                                 "-Xmx256m",
                                 "-Djavax.net.ssl.trustStore=NONE",
                                 "-Dzookeeper.jmx.log4j.disable=true",
                                 "-cp",
                                 buffer->apache.class_path,
                                 APACHE_MAIN,
                                 "{config}"};

    if (folder == NULL && access(APACHE_DEBIAN_JAR, R_OK) != 0) {
        return refuse(buffer,
                      "there is no " APACHE_DEBIAN_JAR "; install the package libzookeeper-java, "
                      "or name an unpacked release with apache:DIR");
    }
    if (folder != NULL && !has_jar(folder, "*")) {
        return refuse(buffer, "%s: neither this folder nor its lib/ has a zookeeper*.jar", folder);
    }
    apache_java_init(&buffer->apache, folder, variable(buffer->environment, "JAVA_HOME=", 9));
    memcpy(buffer->server_words, words, sizeof(words));
    return find_executable(buffer, buffer->apache.java);
}

static bool parse_server(struct command_room *buffer, char **words, struct program_command *command)
{
    char *path = strchr(words[0], ':');
    char release[PATH_MAX];

    if (path != NULL) {
        *path++ = 0;
    }
    command->words = buffer->server_words;
    command->kind = strcmp(words[0], "binary") == 0    ? PROGRAM_TERRARIUM
                    : strcmp(words[0], "apache") == 0  ? PROGRAM_APACHE
                    : strcmp(words[0], "builtin") == 0 ? PROGRAM_BUILTIN
                                                       : PROGRAM_APPLICATION;
    if (command->kind == PROGRAM_APPLICATION || (path != NULL && path[0] == 0) ||
        (path != NULL && command->kind == PROGRAM_BUILTIN)) {
        return refuse(buffer, "a server is one of " SERVERS);
    }
    if (words[1] != NULL) {
        return refuse(buffer, "a server takes no arguments; put quotes around a path with blanks");
    }
    if (command->kind == PROGRAM_APACHE && path != NULL && unmodified_is_release(path)) {
        if (!unmodified_fetch_apache(buffer->place, path, release)) {
            return false;
        }
        path = release;
    }
    command->before_39 = command->kind == PROGRAM_APACHE &&
                         has_jar(path == NULL ? "/usr/share/java" : path, "-3.[4-8].*");
    return command->kind == PROGRAM_BUILTIN ||
           (command->kind == PROGRAM_APACHE ? use_apache(buffer, path) : use_binary(buffer, path));
}

/* ---- any program ---- */

static bool is_server_name(const char *name)
{
    return strcmp(name, "servers") == 0 ||
           (name[0] == 's' && name[1] != 0 && name[1 + strspn(name + 1, "0123456789")] == 0);
}

static bool needs_shell(char *const *words)
{
    static const char *const signs[] = {"|", "||", "&", "&&", ";", "<", ">", ">>", "2>&1"};

    for (; *words != NULL; words++) {
        for (uint32_t i = 0; i < ARRAY_COUNT(signs); i++) {
            if (strcmp(*words, signs[i]) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Braces also occur in JSON, in awk and in ${VARIABLE}, so only a near miss is questioned. */
static void check_placeholders(const char *command)
{
    for (const char *at = strchr(command, '{'); at != NULL; at = strchr(at + 1, '{')) {
        const struct span word = span_make(at + 1, strspn(at + 1, NAME_LETTERS));
        struct nearest near;
        char why[200];

        nearest_init(&near, word);
        nearest_try_words(&near, "hosts|name|data|address|peers|config|id");
        if (word.len > 2 && word.at[word.len] == '}' && at[-1] != '$' && near.distance > 0 &&
            nearest_found(&near) && near.best.len > 2) {
            snprintf(
                why, sizeof(why),
                "{%.*s} is no placeholder, so the program gets it as it is; did you mean {%.*s}?",
                (int)word.len, (const char *)word.at, (int)near.best.len,
                (const char *)near.best.at);
            cli_option_warn("program", why);
        }
    }
}

static struct command_room *room_make(const struct unmodified_source *source)
{
    static struct command_room *last;
    struct command_room *buffer = calloc(1, sizeof(*buffer));

    if (buffer == NULL) {
        cli_error(source->place, "out of memory");
        return NULL;
    }
    buffer->place = source->place;
    buffer->before = last;
    last = buffer;
    return buffer;
}

/* A copy of the text with the folder in the place of {here}; NULL when out of memory. */
static char *with_here(const char *text, const char *here)
{
    char *filled = NULL;
    size_t size;
    FILE *out = open_memstream(&filled, &size);

    if (out == NULL) {
        return NULL;
    }
    for (const char *at; here != NULL && (at = strstr(text, "{here}")) != NULL;) {
        size_t len = strlen(here);

        fprintf(out, "%.*s", (int)(at - text), text);
        /* Compose projects reach their programs in this way. `here` has no links. */
        for (text = at + 6; strncmp(text, "/..", 3) == 0 && strchr("/ \n:;,'\"", text[3]) != NULL;
             text += 3) {
            while (len > 0 && here[--len] != '/') {
            }
        }
        fprintf(out, "%.*s", len == 0 && *text != '/' ? 1 : (int)len, here);
    }
    fputs(text, out);
    return fclose(out) == 0 ? filled : NULL;
}

/* Replace each word by a copy with the folder and the secrets. That follows the split, because they
 * may have blanks and quotes. */
static bool fill_words(const struct command_room *buffer, const char *here, char **words)
{
    for (char **word = words; *word != NULL; word++) {
        *word = with_here(*word, here);
        if (*word == NULL) {
            return refuse(buffer, "out of memory");
        }
        if (!unmodified_fill_secrets(buffer->place, word)) {
            return false;
        }
    }
    return true;
}

static bool split(struct command_room *buffer, const char *here, const char *command, char *storage)
{
    pipe_split(command, storage, buffer->words);
    for (char **word = buffer->words; *word != NULL; word++) {
        *word = strcmp(*word, "{python}") == 0 ? unmodified_python() : *word;
        if (*word == NULL) {
            return refuse(buffer, "{python} needs a working python3 in the PATH; install it, or "
                                  "write the path of an interpreter");
        }
    }
    return fill_words(buffer, here, buffer->words);
}

/* `len` is the length of the name at the start of the binding. */
static bool parse_command(struct command_room *buffer, const char *here, const char *binding,
                          size_t len, bool is_server, struct program_command *command)
{
    char **words;

    if (strlen(binding) > COMMAND_BYTES) {
        return refuse(buffer, "the command has more than %u bytes; put it into a script",
                      COMMAND_BYTES);
    }
    check_placeholders(binding);
    memcpy(buffer->text, binding, len);
    is_server = is_server || is_server_name(buffer->text);
    if (!split(buffer, here, binding + len + 1, buffer->text + len + 1)) {
        return false;
    }
    words = take_environment(buffer);
    *command = (struct program_command){.name = buffer->text,
                                        .path = buffer->path,
                                        .words = (const char *const *)words,
                                        .environment = buffer->environment,
                                        .own_variables = (uint32_t)(words - buffer->words)};
    if (words[0] == NULL) {
        return refuse(buffer, "expected a command after %s=", buffer->text);
    }
    if (!is_server && unmodified_has_roots()) { /* it may be looked up in one */
        command->path = look_up(buffer, words[0]) == 0 ? buffer->path : words[0];
        return true;
    }
    if (needs_shell(words)) {
        return refuse(buffer, "the command runs without a shell; write sh -c 'COMMAND' to get one");
    }
    return is_server ? parse_server(buffer, words, command) : find_executable(buffer, words[0]);
}

bool unmodified_parse(const struct unmodified_source *source, const char *binding,
                      struct program_command *command)
{
    struct command_room *buffer = room_make(source);
    size_t len = binding == NULL ? 0 : name_length(binding, NAME_LETTERS "-");

    if (buffer != NULL && len == 0) {
        return refuse(buffer, "expected NAME=COMMAND, such as app=\"python3 app.py {hosts}\" or "
                              "servers=binary");
    }
    return buffer != NULL && parse_command(buffer, source->here, binding, len, false, command);
}

/* ---- parts ---- */

/* The first line of the value is the path, and the rest is the text. */
static bool parse_file(struct command_room *buffer, const char *here, const char *value,
                       struct program_part *part)
{
    const size_t len = strcspn(value, "\n");
    const struct span path = text_trim(span_make(value, len));

    snprintf(buffer->path, sizeof(buffer->path), "%.*s", (int)path.len, (const char *)path.at);
    part->kind = strncmp(buffer->path, "{data}/", 7) == 0 ? PART_DATA : PART_FILE;
    if ((part->kind == PART_FILE && strncmp(buffer->path, "{config}/", 9) != 0) ||
        buffer->path[strlen(buffer->path) - 1] == '/' || strpbrk(buffer->path, " \t") != NULL) {
        return refuse(buffer, "expected a path without blanks, {config}/NAME or {data}/NAME, and "
                              "the text of the file in the next lines");
    }
    buffer->words[0] = buffer->path;
    buffer->words[1] = with_here(value[len] == 0 ? "" : value + len + 1, here);
    if (buffer->words[1] == NULL || strlen(buffer->words[1]) > TEXT_BYTES) {
        return refuse(buffer,
                      "the text has more than %u bytes; let the program read it from a file",
                      TEXT_BYTES);
    }
    if (!unmodified_fill_secrets(buffer->place, &buffer->words[1])) {
        return false;
    }
    check_placeholders(value);
    part->command =
        (struct program_command){.name = buffer->text, .words = (const char *const *)buffer->words};
    return true;
}

static bool parse_rollback(struct command_room *buffer, const char *value,
                           struct program_part *part)
{
    const struct span word = text_trim(span_text(value));

    snprintf(buffer->path, sizeof(buffer->path), "%.*s", (int)word.len, (const char *)word.at);
    buffer->server_words[0] = strcasecmp(buffer->path, "yes") == 0 ? "yes" : NULL;
    part->command = (struct program_command){.name = buffer->text, .words = buffer->server_words};
    return buffer->server_words[0] != NULL || strcasecmp(buffer->path, "no") == 0 ||
           refuse(buffer, "expected yes or no: may a server go back from its next version?");
}

/* Without quotes, blanks are a part of the folder's name. */
static bool parse_tests(struct command_room *buffer, const char *here, const char *value,
                        struct program_part *part)
{
    struct span name = text_trim(span_text(value));
    char *folder;

    if (name.len > 1 && strchr("'\"", name.at[0]) != NULL && name.at[name.len - 1] == name.at[0]) {
        name = span_make(name.at + 1, name.len - 2);
    }
    if (name.len == 0 || name.len >= sizeof(buffer->path)) {
        return refuse(buffer, "expected the folder of the test templates, such as {here}/tests");
    }
    memcpy(buffer->path, name.at, name.len);
    folder = with_here(buffer->path, here);
    buffer->words[0] = folder;
    part->command =
        (struct program_command){.name = buffer->text, .words = (const char *const *)buffer->words};
    return folder != NULL || refuse(buffer, "out of memory");
}

static bool parse_host_entry(struct command_room *buffer, const char *here, const char *value,
                             struct program_part *part)
{
    const size_t len = strlen(value);
    char *storage = len > TEXT_BYTES ? NULL : malloc(len + 1);
    bool good;

    buffer->list = storage == NULL ? NULL : calloc(len + 1, sizeof(*buffer->list));
    if (buffer->list == NULL) {
        free(storage);
        return refuse(buffer, "an entry may have at most %u bytes", TEXT_BYTES);
    }
    pipe_split(value, storage, buffer->list);
    good = fill_words(buffer, here, buffer->list);
    free(storage);
    part->command =
        (struct program_command){.name = buffer->text, .words = (const char *const *)buffer->list};
    return good && (part->kind != PART_ROOT || unmodified_expect_roots(buffer->place)) &&
           unmodified_check_host_entry(buffer->place, part->kind, buffer->list);
}

/* action.NAME=COMMAND */
static bool parse_action(struct command_room *buffer, const char *here, const char *binding,
                         struct program_part *part)
{
    const char *name = strchr(binding, '.') + 1;
    const struct span word = span_make(name, name_length(name, NAME_LETTERS "-"));

    if (word.len == 0 || word.len > ACTION_NAME_BYTES || strchr("-_0123456789", name[0]) != NULL) {
        return refuse(buffer, "the name of an action begins with a letter, and has at most 31 "
                              "letters, digits, - and _");
    }
    if (part->kind == PART_LEAVE || part->kind == PART_JOIN || part->kind == PART_ROLLBACK ||
        span_is(word, "upgrade") || span_is(word, "as") || span_is(word, "for") ||
        span_is(word, "optional")) {
        return refuse(buffer, "this word has a meaning already; choose another name, or use "
                              "node.leave, node.join or node.next (docs/your-system/servers.md)");
    }
    part->kind = PART_ACTION;
    if (!parse_command(buffer, here, binding, strcspn(binding, "="), false, &part->command)) {
        return false;
    }
    part->command.name += name - binding;
    return true;
}

/* `word` is the rest of a binding, from its dot on. PART_ACTION stands for any other word. */
static enum part_kind kind_named(const char *word)
{
    const size_t len = strcspn(word, "=");
    uint32_t kind = word[0] == '.' && word[len] == '=' ? PART_FILE : PART_ACTION;

    while (kind < PART_ACTION && !span_is(span_make(word + 1, len - 1), part_words[kind])) {
        kind++;
    }
    return (enum part_kind)kind;
}

bool unmodified_parse_part(const struct unmodified_source *source, const char *binding,
                           struct program_part *part)
{
    struct command_room *buffer = room_make(source);
    const size_t owner_len = strspn(binding, NAME_LETTERS "-");
    const size_t len = strcspn(binding, "=");
    bool good;

    if (buffer == NULL) {
        return false;
    }
    part->kind = kind_named(binding + owner_len);
    /* A group or an application may also be named "action", and have files and steps. */
    if (strncmp(binding, "action.", 7) == 0 && part->kind >= PART_TESTS) {
        return parse_action(buffer, source->here, binding, part);
    }
    if (owner_len == 0 || owner_len > COMMAND_BYTES || part->kind == PART_ACTION) {
        return refuse(
            buffer, "expected NAME, NAME.file, NAME.prepare, NAME.init or NAME.form before the = "
                    "(docs/your-system/servers.md), NAME.tests (docs/your-system/scripts.md), "
                    "an entry such as NAME.root (docs/your-system/containers.md), or action.NAME, "
                    "NAME.leave, NAME.join, "
                    "NAME.next or NAME.rollback (docs/your-system/servers.md)");
    }
    memcpy(buffer->text, binding, owner_len);
    if (is_server_name(buffer->text) && part->kind < PART_NEXT) {
        return refuse(buffer,
                      "a ZooKeeper server has no files or steps; use config= in the cluster "
                      "line");
    }
    if (part->kind == PART_ROLLBACK) {
        return parse_rollback(buffer, binding + len + 1, part);
    }
    if (part->kind == PART_TESTS) {
        return parse_tests(buffer, source->here, binding + len + 1, part);
    }
    if (part->kind >= PART_ROOT && part->kind <= PART_READY) {
        return parse_host_entry(buffer, source->here, binding + len + 1, part);
    }
    good = part->kind == PART_FILE ? parse_file(buffer, source->here, binding + len + 1, part)
                                   : parse_command(buffer, source->here, binding, len,
                                                   is_server_name(buffer->text), &part->command);
    buffer->text[owner_len] = 0;
    return good;
}
