#include "protocol/config/members_files.h"

#include "base/ensure.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "protocol/config/properties.h"

#define MEMBER_LINES_MAX (3u * MEMBERS_MAX + 3u) /* servers, groups, weights, version; a guest */

/* ---- names ---- */

/* The directory of terrarium.configFile with its '/', and the name in it. */
static void files_split(const struct members *members, struct span *directory, struct span *name)
{
    struct span path = members->config->config_file;
    size_t from = path.len;

    while (from > 0 && path.at[from - 1] != '/') {
        from--;
    }
    *directory = span_make(path.at, from);
    *name = span_make(path.at + from, path.len - from);
}

#define FILE_NAME_ROOM 256u

static void files_name_begin(const struct members *members, struct text *text, char *buffer)
{
    struct span directory;
    struct span name;

    files_split(members, &directory, &name);
    text_init(text, buffer, FILE_NAME_ROOM);
    text_span(text, name);
}

/* NAME, NAME.dynamic.next, ...; `buffer` has FILE_NAME_ROOM bytes. */
static struct span files_name(const struct members *members, const char *suffix, char *buffer)
{
    struct text text;

    files_name_begin(members, &text, buffer);
    text_str(&text, suffix);
    return span_make(buffer, text.len);
}

/* NAME.dynamic.<hex> of the committed membership; .0 when this server is not in it. */
static struct span files_dynamic_name(const struct members *members, bool listed, char *buffer)
{
    struct text text;

    files_name_begin(members, &text, buffer);
    text_str(&text, ".dynamic.");
    text_hex(&text, listed ? members_version(members) : 0);
    return span_make(buffer, text.len);
}

void members_find_files(struct members *members, const struct input *boot, struct span *next)
{
    char next_room[FILE_NAME_ROOM];
    char backup_room[FILE_NAME_ROOM];
    struct span next_name = files_name(members, ".dynamic.next", next_room);
    struct span backup_name = files_name(members, ".bak", backup_room);

    *next = span_make("", 0);
    for (uint32_t i = 0; i < boot->boot.count; i++) {
        const struct file_view *file = &boot->boot.files[i];

        if (file->dir == DIR_CONF && span_equal(file->name, backup_name)) {
            members->has_backup = true;
        } else if (file->dir == DIR_CONF && span_equal(file->name, next_name)) {
            members->has_next = true;
            *next = file->whole ? file->bytes : span_make("", 0);
        }
    }
}

static const struct file_view *files_find_record(const struct input *boot)
{
    for (uint32_t i = 0; boot != NULL && i < boot->boot.count; i++) {
        const struct file_view *file = &boot->boot.files[i];

        if (file->dir == DIR_DATA && span_is(file->name, RECORD_FILE)) {
            return file;
        }
    }
    return NULL;
}

enum err members_find_record(struct members *members, const struct input *boot,
                             struct members_record *recorded, struct config_error *error)
{
    const struct config *config = members->config;
    const struct span directory = config_other(config, RECORD_FACT_DIRECTORY);
    const struct file_view *file = files_find_record(boot);
    struct record_finding finding;

    members->recording =
        !config->rewrite_config || span_is(config_other(config, RECORD_FACT_READ_ONLY), "true");
    members_print_dynamic(&config->membership, NULL, false, &members->lines);
    if (members->lines.failed) {
        return ERR_MEMORY;
    }
    if (file == NULL) {
        return ERR_OK;
    }
    finding = members_record_judge(members->mem, file->bytes, &config->membership, directory);
    if (members_record_objection(finding.verdict) != NULL) {
        config_error_set(error, 0, span_text("dataDir/" RECORD_NAME),
                         members_record_objection(finding.verdict), span_make(NULL, 0));
        return finding.verdict == RECORD_NO_MEMORY ? ERR_MEMORY : ERR_FORMAT;
    }
    if (finding.verdict == RECORD_APPLIES) {
        *recorded = finding.record;
        /* Even if NAME is writable now: the record would still win over a new NAME.dynamic.next. */
        members->recording = true;
        members->unwritten = !span_equal(finding.record.directory, directory);
    }
    return ERR_OK;
}

/* ---- contents ---- */

/* Sort the lines of `text`; returns their count. */
static uint32_t files_sort_lines(struct span text, struct span *lines)
{
    uint32_t count = 0;

    while (text.len > 0) {
        const uint8_t *end = memchr(text.at, '\n', text.len);
        size_t len = end == NULL ? text.len : (size_t)(end - text.at);
        struct span line = span_make(text.at, len);
        uint32_t to = count;

        ENSURE(count < MEMBER_LINES_MAX);
        while (to > 0 && span_compare(line, lines[to - 1]) < 0) {
            lines[to] = lines[to - 1];
            to--;
        }
        lines[to] = line;
        count++;
        len += end == NULL ? 0 : 1;
        text = span_make(text.at + len, text.len - len);
    }
    return count;
}

/* Print a non-voting line for a server that is in no membership. */
static void files_print_guest(const struct member *guest, struct bytes *out)
{
    static const char voter[] = ":participant";
    struct span rest = guest->line; /* canonical: it names the role, once */
    char buffer[32];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, "\nserver.");
    text_i64(&text, guest->sid);
    text_char(&text, '=');
    bytes_raw(out, buffer, text.len);
    if (guest->role == MEMBER_PARTICIPANT) {
        while (memcmp(rest.at, voter, sizeof(voter) - 1) != 0) {
            ENSURE(rest.len > sizeof(voter) - 1);
            bytes_u8(out, *rest.at);
            rest = span_make(rest.at + 1, rest.len - 1);
        }
        bytes_str(out, ":observer");
        rest = span_make(rest.at + sizeof(voter) - 1, rest.len - (sizeof(voter) - 1));
    }
    bytes_raw(out, rest.at, rest.len);
}

void members_print_dynamic(const struct membership *membership, const struct member *guest,
                           bool with_version, struct bytes *out)
{
    struct span lines[MEMBER_LINES_MAX];
    struct bytes text;
    uint32_t count;
    bool first = true;

    bytes_init(&text, out->mem);
    membership_print(membership, &text);
    if (guest != NULL) {
        files_print_guest(guest, &text);
    }
    if (text.failed) {
        out->failed = true;
        return;
    }
    count = files_sort_lines(bytes_span(&text), lines);
    for (uint32_t i = 0; i < count; i++) {
        static const char version[] = "version=";
        bool is_version = lines[i].len > sizeof(version) - 1 &&
                          memcmp(lines[i].at, version, sizeof(version) - 1) == 0;

        if (with_version || !is_version) {
            bytes_raw(out, "\n", first ? 0 : 1);
            bytes_raw(out, lines[i].at, lines[i].len);
            first = false;
        }
    }
    bytes_drop(&text);
}

/* Is this key in the dynamic file from now on? */
static bool files_moves(struct span key, const struct member *own)
{
    return span_has_prefix(key, "server.") || span_has_prefix(key, "group.") ||
           span_has_prefix(key, "weight.") || span_is(key, "dynamicConfigFile") ||
           span_is(key, "peerType") ||
           (own->client.len > 0 &&
            (span_is(key, "clientPort") || span_is(key, "clientPortAddress"))) ||
           (own->secure.len > 0 &&
            (span_is(key, "secureClientPort") || span_is(key, "secureClientPortAddress")));
}

/* The first `lines` lines of `text`: the comments before a pair. Lines end with CR, LF, or both, as
 * in properties.c. */
static struct span files_first_lines(struct span text, uint32_t lines)
{
    size_t len = 0;

    for (; lines > 0 && len < text.len; lines--) {
        while (len < text.len && text.at[len] != '\n' && text.at[len] != '\r') {
            len++;
        }
        len += len + 1 < text.len && text.at[len] == '\r' && text.at[len + 1] == '\n' ? 2 : 1;
    }
    return span_make(text.at, MIN(len, text.len));
}

/* Does the last line end with a continuation, an odd number of backslashes? A comment cannot be
 * continued, but treating it so only adds an empty line. */
static bool files_has_continuation(struct span text)
{
    uint32_t count = 0;

    text.len -= text.len > 0 && text.at[text.len - 1] == '\n' ? 1 : 0;
    text.len -= text.len > 0 && text.at[text.len - 1] == '\r' ? 1 : 0;
    while (text.len > 0 && text.at[text.len - 1] == '\\') {
        text.len--;
        count++;
    }
    return count % 2 == 1;
}

void members_rewrite_config(struct span text, struct span dynamic, const struct member *own,
                            struct bytes *out)
{
    static const struct member nobody = {0};
    struct properties properties;
    size_t from = 0;
    uint32_t line = 1;
    enum err err;

    text = text.len == 0 ? span_text("") : text; /* avoid arithmetic on NULL */
    properties_init(&properties, out->mem, text);
    while ((err = properties_next(&properties)) == ERR_OK) {
        struct span part = span_make(text.at + from, properties.pos - from);

        if (files_moves(properties.key, own == NULL ? &nobody : own)) {
            part = files_first_lines(part, properties.pair_line - line);
        }
        bytes_raw(out, part.at, part.len);
        from = properties.pos;
        line = properties.line;
    }
    ENSURE(err != ERR_FORMAT); /* it was parsed before */
    if (err == ERR_MEMORY) {
        out->failed = true;
    }
    bytes_raw(out, text.at + from, text.len - from);
    if (out->len > 0 && !out->failed && out->at[out->len - 1] != '\n') {
        bytes_u8(out, '\n');
    }
    if (files_has_continuation(bytes_span(out))) {
        bytes_u8(out, '\n');
    }
    bytes_str(out, "dynamicConfigFile=");
    bytes_raw(out, dynamic.at, dynamic.len);
    bytes_u8(out, '\n');
    properties_drop(&properties);
}

/* ---- writing ---- */

/* The tag of the writes of NAME itself. */
static uint64_t files_config_tag(const struct members *members)
{
    return members->tag + 1;
}

static void files_announce(const struct members *members, struct fx *fx)
{
    if (members->on_barrier.call != NULL) {
        members->on_barrier.call(members->on_barrier.context, fx);
    }
}

static void files_replace(struct members *members, struct fx *fx, struct span name,
                          const struct bytes *bytes, uint64_t tag)
{
    if (bytes->failed) {
        fx->failed = true;
        return;
    }
    files_announce(members, fx);
    fx_replace(fx, DIR_CONF, name, bytes_span(bytes), tag);
}

/* This server's line in its last membership, if the committed one lacks it; else NULL. */
static const struct member *files_guest(const struct members *members)
{
    const struct membership *committed = members->ensemble.committed;
    const int64_t own_id = members->config->own_id;

    if (membership_find(committed, own_id) != NULL || committed->count == MEMBERS_MAX) {
        return NULL;
    }
    return membership_find(&members->home->membership, own_id);
}

/* Write both memberships, as members_write_committed and members_write_next would leave them. */
static void files_write_record(struct members *members, struct fx *fx)
{
    const struct member *guest = files_guest(members);
    const struct membership *next = members->ensemble.seen;
    struct bytes committed;
    struct bytes proposed;
    struct bytes out;

    ENSURE(members->recording);
    bytes_init(&committed, members->mem);
    bytes_init(&proposed, members->mem);
    bytes_init(&out, members->mem);
    members_print_dynamic(members->ensemble.committed, guest, guest == NULL, &committed);
    if (next != NULL || guest != NULL) {
        members_print_dynamic(next != NULL ? next : members->ensemble.committed, NULL, true,
                              &proposed);
    }
    out.failed = committed.failed || proposed.failed || members->lines.failed;
    if (!out.failed) {
        members_record_print(&(struct members_record){.directory = config_other(
                                                          members->config, RECORD_FACT_DIRECTORY),
                                                      .superseded = bytes_span(&members->lines),
                                                      .committed = bytes_span(&committed),
                                                      .proposed = bytes_span(&proposed)},
                             &out);
    }
    if (out.failed) {
        fx->failed = true;
    } else {
        files_announce(members, fx);
        fx_replace(fx, DIR_DATA, span_text(RECORD_FILE), bytes_span(&out), members->tag);
    }
    bytes_drop(&committed);
    bytes_drop(&proposed);
    bytes_drop(&out);
}

void members_write_next(struct members *members, struct fx *fx, const struct membership *membership)
{
    char buffer[FILE_NAME_ROOM];
    struct bytes out;

    if (members->recording) {
        files_write_record(members, fx);
        return;
    }
    bytes_init(&out, members->mem);
    members_print_dynamic(membership, NULL, true, &out);
    files_replace(members, fx, files_name(members, ".dynamic.next", buffer), &out, members->tag);
    bytes_drop(&out);
    members->has_next = true;
}

void members_remove_next(struct members *members, struct fx *fx)
{
    char buffer[FILE_NAME_ROOM];

    if (files_guest(members) != NULL && members_version(members) > 0) {
        /* The file of a server that is no member has no version, so this one must keep it. */
        members_write_next(members, fx, members->ensemble.committed);
        return;
    }
    if (members->recording) {
        files_write_record(members, fx);
    } else if (members->has_next) {
        fx_remove(fx, DIR_CONF, files_name(members, ".dynamic.next", buffer), 0);
        members->has_next = false;
    }
}

/* Back up the operator's original file before it is rewritten for the first time. */
static void files_back_up(struct members *members, struct fx *fx)
{
    char buffer[FILE_NAME_ROOM];

    if (!members->has_backup && members->config->dynamic_file.len == 0) {
        files_announce(members, fx);
        fx_replace(fx, DIR_CONF, files_name(members, ".bak", buffer), members->config_text,
                   members->tag);
    }
    members->has_backup = true;
}

static void files_point_there(struct members *members, struct fx *fx, struct span dynamic_name,
                              const struct member *own)
{
    char name_room[FILE_NAME_ROOM];
    struct span directory;
    struct span name;
    struct bytes path;
    struct bytes out;

    files_split(members, &directory, &name);
    bytes_init(&path, members->mem);
    bytes_init(&out, members->mem);
    bytes_raw(&path, directory.at, directory.len);
    bytes_raw(&path, dynamic_name.at, dynamic_name.len);
    members_rewrite_config(members->config_text, bytes_span(&path), own, &out);
    out.failed = out.failed || path.failed;
    files_replace(members, fx, files_name(members, "", name_room), &out, files_config_tag(members));
    bytes_drop(&path);
    bytes_drop(&out);
}

void members_write_committed(struct members *members, struct fx *fx)
{
    const struct membership *committed = members->ensemble.committed;
    const struct member *own = membership_find(committed, members->config->own_id);
    const struct member *guest = files_guest(members);
    char buffer[FILE_NAME_ROOM];
    struct span name;
    struct bytes out;

    if (members->recording) {
        files_write_record(members, fx);
        return;
    }
    files_back_up(members, fx);
    if (members->seen == NULL && guest != NULL) {
        members_write_next(members, fx, committed); /* before NAME points to no version */
    }
    name = files_dynamic_name(members, guest == NULL, buffer);
    bytes_init(&out, members->mem);
    members_print_dynamic(committed, guest, false, &out);
    files_replace(members, fx, name, &out, members->tag);
    bytes_raw(&members->lines_sent, out.at, out.len);
    bytes_u8(&members->lines_sent, 0);
    fx->failed = fx->failed || members->lines_sent.failed;
    bytes_drop(&out);
    files_point_there(members, fx, name, own == NULL ? guest : own);
    if (members->seen == NULL && guest == NULL) {
        members_remove_next(members, fx);
    }
}

/* The oldest unconfirmed write of NAME has succeeded. If NAME becomes read-only later, the record
 * must supersede these lines, and not those with which the server started. */
static void files_confirm_lines(struct members *members)
{
    struct bytes *sent = &members->lines_sent;
    const uint8_t *end = sent->len == 0 ? NULL : memchr(sent->at, 0, sent->len);
    size_t len;

    if (end == NULL) {
        return;
    }
    len = (size_t)(end - sent->at);
    bytes_clear(&members->lines);
    bytes_raw(&members->lines, sent->at, len);
    sent->len -= len + 1;
    memmove(sent->at, end + 1, sent->len);
}

bool members_on_done(struct members *members, const struct input *in)
{
    if (in->kind != IN_DONE || members->tag == 0 ||
        (in->done.tag != members->tag && in->done.tag != files_config_tag(members))) {
        return false;
    }
    if (in->done.err != ERR_OK) {
        members->unwritten = true;
        members->has_backup = false;
        members->recording = members->recording || in->done.err == ERR_REFUSED;
    } else if (in->done.tag == files_config_tag(members)) {
        files_confirm_lines(members);
    }
    return true;
}

void members_rewrite(struct members *members, struct fx *fx)
{
    if (!members->unwritten) {
        return;
    }
    members->unwritten = false;
    bytes_clear(&members->lines_sent); /* those writes failed, or were dropped with their step */
    if (members->recording) {
        files_write_record(members, fx);
        return;
    }
    if (members->seen != NULL) {
        members_write_next(members, fx, &members->seen->membership);
    }
    if (members_version(members) > 0) {
        members_write_committed(members, fx);
    }
}
