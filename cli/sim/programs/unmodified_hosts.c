/* unmodified_hosts.c - checks the entries that describe a host (docs/your-system/containers.md).
 * Each is a list of words. */
#include "cli/sim/programs/unmodified.h"

#include "command/command.h"
#include "sim/programs/container.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define MANUAL          " (docs/your-system/containers.md)"
#define PLAIN_SIGNS     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."
#define ADDRESS_SIGNS   "0123456789abcdefABCDEF.:"
#define DISK_PATH_BYTES 200u
#define VOLUME_BYTES    100u
#define HOST_NAME_BYTES 253u

static bool refuse(const char *place, const char *word, const char *why)
{
    char buffer[2 * PATH_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_quoted(&text, span_text(word));
    text_format(&text, "%s%s" MANUAL, word[0] == 0 ? "" : ": ", why);
    cli_error(place, buffer);
    return false;
}

static bool is_plain_part(struct span part, size_t most)
{
    return part.len > 0 && part.len <= most &&
           strspn((const char *)part.at, PLAIN_SIGNS) >= part.len;
}

static bool is_plain(const char *word, size_t most)
{
    return is_plain_part(span_text(word), most);
}

/* ---- paths ---- */

/* "/a//b/./" becomes "/a/b". */
static void tidy_path(char *path)
{
    char *to = path;

    for (const char *at = path; *at != 0; at++) {
        if (at[0] != '/' ||
            (strchr("/", at[1]) == NULL && (at[1] != '.' || strchr("/", at[2]) == NULL))) {
            *to++ = *at;
        } else if (at[1] == '.') {
            at++;
        }
    }
    *to = 0;
}

static bool is_tmp(char *path)
{
    tidy_path(path);
    return strcmp(path, "/tmp") == 0;
}

static bool leads_up(const char *path)
{
    const char *up = path;

    while ((up = strstr(up, "/..")) != NULL && strchr("/", up[3]) == NULL) {
        up++;
    }
    return up != NULL;
}

static bool take_target(const char *place, char *path, size_t most)
{
    static const char *const private[] = {"/dev", "/proc", "/sys", "/tmp/.simulator", PROGRAM_DISK};

    if (path[0] != '/' || strlen(path) > most || leads_up(path)) {
        return refuse(place, path, "expected a short absolute path in the root, without ..");
    }
    tidy_path(path);
    for (size_t i = 0; i < sizeof(private) / sizeof(private[0]); i++) {
        if (path[0] == 0 || strcmp(path, "/tmp") == 0 ||
            host_path_below(path, private[i]) != NULL) {
            return refuse(place, path[0] == 0 ? "/" : path,
                          "the simulator provides this path, so nothing can be mounted there");
        }
    }
    return true;
}

/* Links stay, so that the name of an image's folder is in every message. */
static bool take_source(const char *place, char **word, bool is_root)
{
    char folder[PATH_MAX] = "";
    char whole[2 * PATH_MAX];
    struct stat status;

    if (stat(*word, &status) != 0) {
        snprintf(whole, sizeof(whole), "%s%s", strerror(errno),
                 is_root ? "; unpack the image there, which `make images` does in a project of "
                           "`sim new --compose`"
                         : "");
        return refuse(place, *word, whole);
    }
    if (!S_ISDIR(status.st_mode) && (is_root || !S_ISREG(status.st_mode))) {
        return refuse(place, *word,
                      is_root ? "expected the folder of an unpacked image"
                              : "only a file or a folder can be copied");
    }
    if (**word != '/' && unmodified_find_folder(".", folder)) {
        snprintf(whole, sizeof(whole), "%s/%s", folder, *word);
        free(*word);
        *word = strdup(whole);
    }
    if (*word == NULL) {
        return refuse(place, "", "out of memory");
    }
    if (!is_root && !unmodified_keep_owners(*word)) {
        snprintf(whole, sizeof(whole), "cannot copy it into memory with its owners: %s; %s",
                 strerror(errno),
                 errno == ENOSPC ? "mount less than 4 GiB, or run this as root"
                                 : "you must be able to read it, and to write to ~/.cache");
        return refuse(place, *word, whole);
    }
    return true;
}

/* "VOLUME", or "VOLUME/PATH" for a part of it. */
static bool take_volume(const char *place, const char *word)
{
    const struct span name = span_make(word, strcspn(word, "/"));
    const bool stays_inside = !span_is(name, "..") && !leads_up(word);

    return (is_plain_part(name, VOLUME_BYTES) && stays_inside && strlen(word) <= PATH_MAX / 2) ||
           refuse(place, word,
                  "a volume's name has letters, digits and _-., and a path without .. may follow");
}

/* ---- entries ---- */

static const char *lower(char *word)
{
    for (char *at = word; *at != 0; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    return word;
}

static bool take_mount_options(const char *place, char *word, bool is_path)
{
    if (is_path) {
        return strcmp(word, "/") == 0 || is_tmp(word) || take_target(place, word, PATH_MAX / 2);
    }
    return mount_options_parse(word, &(struct mount_options){0}) ||
           refuse(place, word, "expected some of ro,noexec,uid=NUMBER,gid=NUMBER,mode=OCTAL");
}

static bool take_attachment(const char *place, const char *word)
{
    struct attachment attachment = attachment_parse(word);
    bool good = is_plain_part(attachment.network, HOST_NAME_BYTES);

    while (good && attachment.names.len > 0) {
        good = is_plain_part(container_next_item(&attachment.names), HOST_NAME_BYTES);
    }
    return good || refuse(place, word, "expected NETWORK=NAME,NAME with letters, digits and _-.");
}

static bool take_extra_host(const char *place, const char *word)
{
    const size_t len = strcspn(word, "=");

    return (is_plain_part(span_make(word, len), HOST_NAME_BYTES) && word[len] == '=' &&
            word[len + 1] != 0 && word[len + 1 + strspn(word + len + 1, ADDRESS_SIGNS)] == 0) ||
           refuse(place, word, "expected NAME=ADDRESS, such as db=172.20.0.5");
}

static bool take_awaited(const char *place, const char *word)
{
    const struct span name = host_awaited_name(word);

    return (is_plain_part(name, HOST_NAME_BYTES) &&
            (word[name.len] == 0 || strcmp(word + name.len, HOST_STARTED) == 0)) ||
           refuse(place, word,
                  "expected names with letters, digits and _-., between blanks; each may end "
                  "with " HOST_STARTED);
}

/* The entries whose words are settings. */
static bool take_settings(const char *place, enum part_kind kind, const char *word)
{
    const char *const words[] = {word, NULL};

    if (kind == PART_CONTAINER) {
        return container_parse(words, &(struct container){0}) == NULL ||
               refuse(place, word,
                      "expected yes, init, stdin, umask=OCTAL, stop-signal=NUMBER or "
                      "stop-grace=TIME, with a time such as 10s or 500ms");
    }
    return health_parse(words, &(struct health){0}) == NULL ||
           refuse(place, word,
                  "expected required, optional, unawaited, retries=COUNT, or interval=, timeout=, "
                  "start-period= or start-interval= with a time such as 10s or 500ms");
}

static bool take_word(const char *place, enum part_kind kind, char **words, uint32_t nth)
{
    char *word = words[nth];
    uint32_t address;
    uint64_t id;

    switch (kind) {
    case PART_ROOT:
        return take_source(place, &words[nth], true);
    case PART_DISK:
        return take_target(place, word, DISK_PATH_BYTES);
    case PART_TMPFS:
    case PART_EMPTY:
        return take_target(place, word, PATH_MAX / 2);
    case PART_FILL:
        return is_tmp(word) || take_target(place, word, PATH_MAX / 2);
    case PART_SHARE:
        return nth % 2 == 1 ? take_target(place, word, PATH_MAX / 2) : take_volume(place, word);
    case PART_MOUNT_OPTIONS:
        return take_mount_options(place, word, nth % 2 == 0);
    case PART_NETWORKS:
        return take_attachment(place, word);
    case PART_EXTRA_HOSTS:
        return take_extra_host(place, word);
    case PART_CONTAINER:
    case PART_HEALTH:
        return take_settings(place, kind, word);
    case PART_COPY:
        return nth % 2 == 1 ? take_target(place, word, PATH_MAX / 2)
                            : take_source(place, &words[nth], false);
    case PART_USER:
        return (text_parse_u64(span_text(word), &id) == ERR_OK && id < INT32_MAX) ||
               refuse(place, word, "expected a number, as in the image's /etc/passwd");
    case PART_DIRECTORY:
        return word[0] == '/' || refuse(place, word, "expected an absolute path in the root");
    case PART_AFTER:
        return take_awaited(place, word);
    case PART_HOST_NAMES:
        return is_plain(word, HOST_NAME_BYTES) ||
               refuse(place, word, "expected names with letters, digits and _-., between blanks");
    case PART_ADDRESS:
        return host_parse_address(span_text(word), &address) ||
               refuse(place, word, "expected an IPv4 address of a host, such as 172.20.0.5");
    case PART_ENVIRONMENT:
        return (word[0] != '=' && strchr(word, '=') != NULL) ||
               refuse(place, word, "expected KEY=VALUE; put quotes around a value with blanks");
    case PART_ONCE:
        return strcmp(lower(word), "yes") == 0 || strcmp(word, "no") == 0 ||
               strcmp(word, "auto") == 0 || strcmp(word, "optional") == 0 ||
               refuse(place, word,
                      "expected optional, auto, yes or no: may the program exit when it is done?");
    case PART_POLICY:
        return host_parse_policy(lower(word), &(struct host_policy){0}) ||
               refuse(place, word,
                      "expected no, always, unless-stopped, on-failure or on-failure:COUNT");
    case PART_CLOCK_READS:
        return strcmp(lower(word), "slow") == 0 || strcmp(word, "fast") == 0 ||
               refuse(place, word, "expected slow or fast");
    default:
        return true;
    }
}

/* NULL, or what the entry expects instead of so many words. An empty entry undoes an earlier
 * one. */
static const char *check_count(enum part_kind kind, uint32_t count)
{
    if (kind == PART_SHARE || kind == PART_COPY) {
        return count % 2 == 0 ? NULL
               : kind == PART_SHARE
                   ? "expected pairs of a volume's name and a path in the root"
                   : "expected pairs of your file or folder and a path in the root";
    }
    if (kind == PART_MOUNT_OPTIONS) {
        return count % 2 == 0 ? NULL : "expected pairs of a path in the root and its options";
    }
    if (kind == PART_USER) {
        return count != 1 && count <= 2 + HOST_GROUPS_MAX
                   ? NULL
                   : "expected the numbers of a user, of its group, and of up to 32 further groups";
    }
    return count > 1 && (kind == PART_ROOT || kind == PART_DIRECTORY || kind == PART_ADDRESS ||
                         kind == PART_ONCE || kind == PART_POLICY || kind == PART_CLOCK_READS)
               ? "expected one word; put quotes around a path with blanks"
               : NULL;
}

void unmodified_unescape(char *word)
{
    for (char *at = word; (at = strstr(at, PROGRAM_BRACE)) != NULL; at++) {
        memmove(at + 1, at + strlen(PROGRAM_BRACE), strlen(at + strlen(PROGRAM_BRACE)) + 1);
    }
}

bool unmodified_check_host_entry(const char *place, enum part_kind kind, char **words)
{
    uint32_t count = 0;

    while (words[count] != NULL) {
        count++;
    }
    if (check_count(kind, count) != NULL) {
        return refuse(place, "", check_count(kind, count));
    }
    for (uint32_t nth = 0; nth < count; nth++) {
        if (kind != PART_ENVIRONMENT && kind != PART_READY) { /* those have placeholders */
            unmodified_unescape(words[nth]);
        }
        if (!take_word(place, kind, words, nth)) {
            return false;
        }
    }
    if (kind == PART_ONCE && count > 0 && strcmp(words[0], "no") == 0) {
        free(words[0]);
        words[0] = NULL;
    }
    return true;
}
