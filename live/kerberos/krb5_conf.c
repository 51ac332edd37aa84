/* krb5_conf.c - makes MIT's library read krb5.conf as Java does.
 *
 * Java accepts spellings that MIT's parser skips or refuses, such as an indented first section. The
 * GSSAPI calls take their configuration only from the files in KRB5_CONFIG. Each file is therefore
 * copied into memory in MIT's syntax, and the variable names the copies as /proc/self/fd/N. If no
 * line needs a repair, the library keeps the originals, and notices later changes to them.
 *
 * Source: OpenJDK sun.security.krb5.Config; MIT util/profile/prof_parse.c. */
#define _GNU_SOURCE 1 /* memfd_create, memmem */
#include "base/encoding.h"
#include "base/strings.h"
#include "base/text.h"
#include "live/kerberos/kerberos.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* The library reads files beyond these limits itself, without repairs. */
#define CONF_FILES_MAX 64u
#define CONF_BYTES_MAX (1 << 20)
#define CONF_PATH_MAX  4096u

#define CONF_TEXT(span) (int)(span).len, (const char *)(span).at

struct conf {
    struct mem_heap heap;
    struct {
        struct bytes text;
        int copy;
    } files[CONF_FILES_MAX]; /* a queue: an include directive appends to it */
    uint32_t count;
    bool repaired, failed;
    /* The file that is being copied. */
    int out;
    bool in_section;
    struct span bare_key; /* of `KEY =`, whose { may follow on the next line */
};

[[gnu::format(printf, 2, 3)]] static void conf_print(struct conf *conf, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    conf->failed |= vdprintf(conf->out, format, arguments) < 0;
    va_end(arguments);
}

/* Take the text before the first of `separators` off `rest`, and that separator too. */
static struct span conf_take(struct span *rest, const char *separators)
{
    struct span word = span_make(rest->at, 0);

    while (word.len < rest->len && strchr(separators, rest->at[word.len]) == NULL) {
        word.len++;
    }
    *rest = span_after(*rest, word.len < rest->len ? word.len + 1 : word.len);
    return word;
}

/* ---- files ---- */

/* Queue `text`, and return the path of its copy in `buffer`. */
static const char *conf_queue(struct conf *conf, struct span text, char buffer[CONF_PATH_MAX])
{
    int copy = memfd_create("krb5.conf", MFD_CLOEXEC);

    conf->files[conf->count].copy = copy;
    bytes_init(&conf->files[conf->count].text, &conf->heap.mem);
    bytes_raw(&conf->files[conf->count].text, text.at, text.len);
    snprintf(buffer, CONF_PATH_MAX, "/proc/self/fd/%d", copy);
    conf->failed |= conf->files[conf->count].text.failed || access(buffer, R_OK) != 0;
    conf->count++;
    return buffer;
}

/* Replace `path` with that of a copy. If there can be none, the library reports the problem. */
static void conf_add(struct conf *conf, char path[CONF_PATH_MAX])
{
    struct stat status;
    struct bytes raw;
    struct bytes buffer;
    int fd;

    if (conf->count == CONF_FILES_MAX || stat(path, &status) != 0 || !S_ISREG(status.st_mode) ||
        status.st_size == 0 || status.st_size > CONF_BYTES_MAX ||
        (fd = open(path, O_RDONLY | O_CLOEXEC)) < 0) {
        return;
    }
    bytes_init(&raw, &conf->heap.mem);
    bytes_init(&buffer, &conf->heap.mem);
    if (bytes_reserve(&raw, (size_t)status.st_size) &&
        read(fd, raw.at, (size_t)status.st_size) == status.st_size) {
        struct span text = span_make(raw.at, (size_t)status.st_size);

        if (encoding_plain(&text, &buffer) == ERR_OK) {
            conf->repaired |= text.at != raw.at;
            (void)conf_queue(conf, text, path);
        }
    }
    close(fd);
    bytes_drop(&raw);
    bytes_drop(&buffer);
}

/* Both parsers skip the backups of editors and package managers by this rule. */
static int conf_is_included(const struct dirent *entry)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    const char *name = entry->d_name;
    const char *suffix = strrchr(name, '.');

    return name[strspn(name, plain)] == '\0' ||
           (name[0] != '.' && suffix != NULL && strcmp(suffix, ".conf") == 0);
}

static int conf_compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static void conf_include_directory(struct conf *conf, struct span directory)
{
    char path[CONF_PATH_MAX];
    struct dirent **entries;
    int count;

    snprintf(path, sizeof path, "%.*s", CONF_TEXT(directory));
    count = scandir(path, &entries, conf_is_included, conf_compare_names);
    if (count < 0) {
        conf_print(conf, "includedir %s\n", path);
        return;
    }
    for (int i = 0; i < count; i++) {
        snprintf(path, sizeof path, "%.*s/%s", CONF_TEXT(directory), entries[i]->d_name);
        conf_add(conf, path);
        conf_print(conf, "include %s\n", path);
        free(entries[i]);
    }
    free(entries);
}

/* ---- lines ---- */

/* Returns false if the line is no include directive. */
static bool conf_copy_directive(struct conf *conf, struct span line)
{
    struct span word = conf_take(&line, " \t");
    char path[CONF_PATH_MAX];

    line = text_trim(line);
    if (line.len == 0 || line.at[0] == '=') {
        return false;
    }
    if (span_is(word, "includedir")) {
        conf_include_directory(conf, line);
        return true;
    }
    if (span_is(word, "include")) {
        snprintf(path, sizeof path, "%.*s", CONF_TEXT(line));
        conf_add(conf, path);
        conf_print(conf, "include %s\n", path);
        return true;
    }
    return false;
}

/* Java ignores the letter case of a section's name, and spaces around it. */
static void conf_copy_section(struct conf *conf, struct span line)
{
    struct span rest = span_after(line, 1);
    struct span written = conf_take(&rest, "]");
    struct span name = text_trim(written);

    conf->in_section = true;
    conf->repaired |= name.len != written.len;
    conf_print(conf, "[");
    for (size_t i = 0; i < name.len; i++) {
        bool capital = name.at[i] >= 'A' && name.at[i] <= 'Z';

        conf->repaired |= capital;
        conf_print(conf, "%c", capital ? name.at[i] - 'A' + 'a' : name.at[i]);
    }
    conf_print(conf, "%.*s\n", CONF_TEXT(span_after(line, 1 + written.len)));
}

/* In Java, one line can list several KDCs, and an IPv6 address needs no brackets. */
static void conf_copy_kdcs(struct conf *conf, struct span list)
{
    size_t whole_len = list.len;

    while (list.len > 0) {
        struct span host = conf_take(&list, " \t,");
        struct span port = host;
        bool bare;

        (void)conf_take(&port, ":");
        bare = span_contains(port, ":") && !span_contains(host, "[") && !span_contains(host, "/");
        conf->repaired |= bare || host.len != whole_len;
        if (host.len > 0) {
            conf_print(conf, "kdc = %s%.*s%s\n", bare ? "[" : "", CONF_TEXT(host), bare ? "]" : "");
        }
    }
}

static void conf_copy_relation(struct conf *conf, struct span key, struct span value)
{
    bool quoted = value.len >= 2 && (value.at[0] == '"' || value.at[0] == '\'') &&
                  value.at[value.len - 1] == value.at[0];

    if (quoted) {
        struct span inner = text_trim(span_make(value.at + 1, value.len - 2));

        conf->repaired |= value.at[0] == '\'' || inner.len != value.len - 2;
        value = inner;
    }
    if (key.len == 0 || span_contains(key, " ") || span_contains(key, "\t")) {
        key = span_text("ignored"); /* Java never looks such a key up, and MIT refuses the file */
        conf->repaired = true;
    }
    if (value.len == 0 && !quoted) {
        conf->bare_key = key;
        conf->repaired = true;
    } else if (span_is(key, "kdc")) {
        conf_copy_kdcs(conf, value);
    } else {
        conf_print(conf, quoted ? "%.*s = \"%.*s\"\n" : "%.*s = %.*s\n", CONF_TEXT(key),
                   CONF_TEXT(value));
    }
}

/* Neither parser knows comments at the end of a line. Both use the encryption types in one, so
 * those lists stay as they are. */
static struct span conf_cut_comment(struct span line)
{
    bool quoted = false;

    for (size_t i = 0; i < line.len; i++) {
        struct span before = span_make(line.at, i);

        quoted = quoted != (line.at[i] == '"');
        if (!quoted && (line.at[i] == '#' || line.at[i] == ';') &&
            (i == 0 || line.at[i - 1] <= ' ') && !span_contains(before, "enctypes")) {
            return text_trim(before);
        }
    }
    return line;
}

static void conf_copy_line(struct conf *conf, struct span raw)
{
    struct span line = conf_cut_comment(text_trim(raw));

    if (line.len == 0) {
        return;
    }
    conf->repaired |= line.len != text_trim(raw).len;
    if (line.at[0] == '{' && conf->bare_key.len > 0) {
        conf_print(conf, "%.*s = {\n", CONF_TEXT(conf->bare_key));
        line = text_trim(span_after(line, 1));
    }
    conf->bare_key.len = 0;
    if (conf_copy_directive(conf, line)) {
        conf->repaired |= line.len != raw.len;
    } else if (line.len > 0 && line.at[0] == '[') {
        conf->repaired |= !conf->in_section && line.at != raw.at;
        conf_copy_section(conf, line);
    } else if (!conf->in_section) {
        conf_print(conf, "%.*s\n", CONF_TEXT(raw));
    } else if (span_contains(line, "=") && line.at[0] != '}') {
        struct span key = text_trim(conf_take(&line, "="));

        conf_copy_relation(conf, key, text_trim(line));
    } else {
        conf_print(conf, "%.*s\n", CONF_TEXT(line));
    }
}

static void conf_copy_file(struct conf *conf, uint32_t index)
{
    struct span rest = bytes_span(&conf->files[index].text);

    conf->out = conf->files[index].copy;
    conf->in_section = false;
    conf->bare_key.len = 0;
    while (rest.len > 0) {
        struct span line = conf_take(&rest, "\r\n");

        conf->repaired |= rest.len > 0 && line.at[line.len] == '\r' && rest.at[0] != '\n';
        conf_copy_line(conf, line);
    }
    bytes_drop(&conf->files[index].text);
}

/* ---- the settings ---- */

/* Colons separate the hosts in java.security.krb5.kdc. A number after one can only be its port. */
static void conf_add_properties(struct conf *conf, const struct kerberos_config *config,
                                struct text *paths)
{
    struct span hosts = config->kdc;
    char path[CONF_PATH_MAX];

    text_format(paths, "%s:", conf_queue(conf, span_text(""), path));
    conf->out = conf->files[conf->count - 1].copy;
    conf_print(conf, "[libdefaults]\ndefault_realm = %.*s\n[realms]\n%.*s = {",
               CONF_TEXT(config->realm), CONF_TEXT(config->realm));
    while (hosts.len > 0) {
        struct span word = conf_take(&hosts, ": \t\r\n");
        uint64_t port;

        if (word.len > 0) {
            conf_print(conf, text_parse_u64(word, &port) == ERR_OK ? ":%.*s" : "\nkdc = %.*s",
                       CONF_TEXT(word));
        }
    }
    conf_print(conf, "\n}\n");
}

/* The library would ignore a file that it cannot read. Java needs none if it has the properties. */
static const char *conf_judge_file(const char *path, bool optional)
{
    struct stat status;

    if (stat(path, &status) != 0 || access(path, R_OK) != 0) {
        // NOLINTNEXTLINE(concurrency-mt-unsafe): there are no other threads yet
        return optional && errno == ENOENT ? NULL : strerror(errno);
    }
    return optional || S_ISREG(status.st_mode) ? NULL : "it is not a file";
}

/* Copy the colon-separated `originals`, and print the value for KRB5_CONFIG. Returns false if the
 * copies are unnecessary or have failed. */
static bool conf_copy(const struct kerberos_config *config, struct span originals,
                      struct text *paths)
{
    struct conf conf = {.repaired = config->realm.len > 0 || span_contains(config->file, ":")};
    char path[CONF_PATH_MAX];
    bool used;

    mem_heap_init(&conf.heap, UINT64_MAX);
    if (config->realm.len > 0) {
        conf_add_properties(&conf, config, paths);
    }
    while (originals.len > 0) {
        struct span original = conf_take(&originals, config->file.len > 0 ? "" : ":");

        snprintf(path, sizeof path, "%.*s", CONF_TEXT(original));
        conf_add(&conf, path);
        text_format(paths, "%s%s", path, originals.len > 0 ? ":" : "");
    }
    for (uint32_t i = 0; i < conf.count; i++) {
        conf_copy_file(&conf, i);
    }
    used = conf.repaired && !conf.failed && !paths->cut;
    for (uint32_t i = 0; i < conf.count && !used; i++) {
        if (conf.files[i].copy >= 0) {
            close(conf.files[i].copy);
        }
    }
    return used;
}

bool kerberos_use_config(const struct kerberos_config *config, char why[KERBEROS_REASON_MAX])
{
    struct kerberos_config own = *config;
    const char *variable = getenv("KRB5_CONFIG"); // NOLINT(concurrency-mt-unsafe): one thread
    const char *originals = variable != NULL ? variable : "/etc/krb5.conf";
    const char *problem = NULL;
    char file[CONF_PATH_MAX];
    char copies[CONF_PATH_MAX];
    struct text paths;

    own.realm.len = own.kdc.len > 0 ? own.realm.len : 0;
    if (own.file.len > 0) {
        snprintf(file, sizeof file, "%.*s", CONF_TEXT(own.file));
        originals = file;
        problem = conf_judge_file(file, own.realm.len > 0);
    }
    if (problem != NULL) {
        snprintf(why, KERBEROS_REASON_MAX,
                 "cannot use the Kerberos configuration %.600s: %s; correct "
                 "java.security.krb5.conf",
                 file, problem);
        return false;
    }
    text_init(&paths, copies, sizeof copies);
    if (conf_copy(&own, span_text(originals), &paths)) {
        originals = copies;
    } else if (own.realm.len > 0 || span_contains(own.file, ":")) {
        snprintf(why, KERBEROS_REASON_MAX,
                 "cannot pass the Kerberos configuration to the library through /proc/self/fd: "
                 "mount /proc, or use only a krb5.conf whose path has no colon");
        return false;
    } else if (own.file.len == 0) {
        return true;
    }
    snprintf(why, KERBEROS_REASON_MAX, "out of memory");
    return setenv("KRB5_CONFIG", originals, 1) == 0; // NOLINT(concurrency-mt-unsafe): one thread
}
