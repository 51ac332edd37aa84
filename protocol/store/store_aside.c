/* store_aside.c - moves replaced history aside. store_change.c describes the order of effects. */
#include "protocol/store/store_aside.h"

#include "base/bits.h"
#include "base/ensure.h"
#include "base/minmax.h"
#include "protocol/store/store_state.h"
#include "protocol/trace.h"

#define ASIDE_TEXT_MAX 1200u

/* ---- names and fields ---- */

uint32_t aside_parse(struct span name, struct span *rest)
{
    static const size_t head = sizeof(ASIDE_PREFIX) - 1;
    size_t dot = head;
    uint64_t number;

    while (dot < name.len && name.at[dot] != '.') {
        dot++;
    }
    if (dot >= name.len || memcmp(name.at, ASIDE_PREFIX, head) != 0 ||
        text_parse_u64(span_make(name.at + head, dot - head), &number) != ERR_OK ||
        number > INT32_MAX) {
        return 0;
    }
    if (rest != NULL) {
        *rest = span_make(name.at + dot + 1, name.len - dot - 1);
    }
    return (uint32_t)number;
}

static void aside_name(struct text *text, uint32_t number, struct span rest)
{
    text_str(text, ASIDE_PREFIX);
    text_u64(text, number);
    text_char(text, '.');
    text_span(text, rest);
    ENSURE(!text->cut);
}

bool aside_field(struct span about, const char *name, struct span *value)
{
    size_t len = strlen(name);

    for (size_t from = 0; from < about.len;) {
        size_t end = from;

        while (end < about.len && about.at[end] != '\n') {
            end++;
        }
        if (end - from >= len + 2 && memcmp(about.at + from, name, len) == 0 &&
            about.at[from + len] == ':') {
            *value = span_make(about.at + from + len + 2, end - from - len - 2);
            return true;
        }
        from = end + 1;
    }
    return false;
}

static int64_t aside_hex(struct span about, const char *name)
{
    struct span value;
    uint64_t number;

    if (!aside_field(about, name, &value) || value.len < 3 ||
        text_parse_hex(span_make(value.at + 2, value.len - 2), &number) != ERR_OK ||
        number > INT64_MAX) {
        return -1;
    }
    return (int64_t)number;
}

static uint64_t aside_number(struct span about, const char *name)
{
    struct span value;
    uint64_t number;

    return aside_field(about, name, &value) && text_parse_u64(value, &number) == ERR_OK ? number
                                                                                        : 0;
}

static void aside_put_field(struct text *text, const char *name, uint64_t value, bool hex)
{
    text_str(text, name);
    text_str(text, hex ? ": 0x" : ": ");
    if (hex) {
        text_hex(text, value);
    } else {
        text_u64(text, value);
    }
    text_char(text, '\n');
}

/* Write the about file, durably before anything else; that makes earlier changes of the directory
 * durable, too. */
static void aside_tell(struct store *store, struct fx *fx, enum file_dir dir, bool complete)
{
    const struct store_aside *aside = &store->aside;
    char buffer[ASIDE_TEXT_MAX];
    char name[STORE_NAME_MAX];
    struct text text;
    struct text file;

    text_init(&text, buffer, sizeof(buffer));
    text_str(&text, complete ? "state: complete\n" : "state: moving\n");
    aside_put_field(&text, "last zxid", (uint64_t)aside->last_zxid, true);
    aside_put_field(&text, "replaced by", (uint64_t)aside->zxid, true);
    aside_put_field(&text, "epoch", (uint64_t)aside->accepted, false);
    aside_put_field(&text, "form", (uint64_t)aside->form, false);
    aside_put_field(&text, "files", aside->files, false);
    aside_put_field(&text, "bytes", aside->size, false);
    aside_put_field(&text, "time", (uint64_t)aside->wall_ms, false);
    text_str(
        &text,
        "\nThe files with this number hold this server's previous data, which was replaced.\n"
        "They may be the only copy of some committed transactions, so the server never deletes "
        "them.\n"
        "Run `terrarium recover DATADIR` to see how to restore or delete them.\n");
    ENSURE(!text.cut);
    text_init(&file, name, sizeof(name));
    aside_name(&file, aside->number, span_text(ASIDE_ABOUT));
    fx_replace(fx, dir, span_make(name, file.len), span_make(buffer, text.len),
               store_replace_tag(store, REPLACED_FILE));
}

static void aside_copy_epoch(struct store *store, struct fx *fx, const char *epoch_file,
                             int64_t epoch)
{
    char name[STORE_NAME_MAX];
    char digits[24];
    struct text file;
    struct text text;

    if (epoch < 0) {
        return;
    }
    text_init(&file, name, sizeof(name));
    aside_name(&file, store->aside.number, span_text(epoch_file));
    text_init(&text, digits, sizeof(digits));
    text_i64(&text, epoch);
    fx_replace(fx, DIR_DATA, span_make(name, file.len), span_make(digits, text.len),
               store_replace_tag(store, REPLACED_FILE));
}

/* ---- deciding ---- */

void store_aside_judge(struct store *store, int64_t zxid)
{
    struct store_aside *aside = &store->aside;

    aside->last_zxid = store_keep_last_zxid(store);
    aside->wanted = store_keep_is_needed(store, zxid);
    aside->zxid = zxid;
}

bool store_sets_aside(const struct store *store, int64_t *last_zxid)
{
    *last_zxid = store->aside.last_zxid;
    return store->aside.wanted;
}

/* ---- moving ---- */

/* The next file to move aside: all except the new snapshot. */
static struct store_file *aside_next_file(struct store *store)
{
    const struct store_aside *aside = &store->aside;
    bool named = store_file_find(store, FILE_SCRAP, aside->zxid) == NULL;
    struct store_file *file = store_file_down(store, FILE_LOG, INT64_MAX);

    if (file == NULL) {
        file = store_file_down(store, FILE_SNAPSHOT, INT64_MAX);
    }
    if (file != NULL && file->kind == FILE_SNAPSHOT && file->zxid == aside->zxid && named) {
        file = store_file_down(store, FILE_SNAPSHOT, aside->zxid - 1);
    }
    return file;
}

/* Count the files to move, and their bytes. */
static void aside_count(struct store *store, uint32_t *files, uint64_t *bytes)
{
    static const enum store_kind kinds[] = {FILE_LOG, FILE_SNAPSHOT};

    *files = 0;
    *bytes = 0;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        struct store_file *file = store_file_up(store, kinds[i], 0);

        for (; file != NULL; file = store_file_up(store, kinds[i], file->zxid + 1)) {
            *files += 1 + bits_count(file->others);
            *bytes += file->size;
        }
    }
}

/* Another form in which the same snapshot exists; these are moved first. */
static enum snapshot_form aside_other_form(const struct store_file *file)
{
    uint32_t form = 0;

    while ((file->others >> form & 1) == 0) {
        form++;
    }
    return (enum snapshot_form)form;
}

static void aside_move(struct store *store, struct fx *fx, struct store_file *file)
{
    struct store_file one = *file;
    char name[STORE_NAME_MAX + 24];
    struct text text;

    if (file->others != 0) {
        store_file_set_form(&one, aside_other_form(file));
    }
    text_init(&text, name, sizeof(name));
    aside_name(&text, store->aside.number, store_file_name(&one));
    store->job.file = file;
    store->job.tag = store_tag(store);
    fx_rename(fx, store_file_dir(file), fx_copy(fx, store_file_name(&one)),
              span_make(name, text.len), store->job.tag);
}

/* The new snapshot gets its name. */
static void aside_name_scrap(struct store *store, struct fx *fx, struct store_file *scrap)
{
    struct store_file target = {.kind = FILE_SNAPSHOT, .zxid = scrap->zxid};

    store_file_set_form(&target, store->aside.form);
    store->job.file = scrap;
    store->job.tag = store_tag(store);
    fx_rename(fx, DIR_DATA, store_file_name(scrap), fx_copy(fx, store_file_name(&target)),
              store->job.tag);
}

static void aside_trace(struct fx *fx, uint32_t number, uint64_t bytes, int64_t last_zxid)
{
    fx_trace(fx, TRACE_SET_ASIDE, number, bytes, (uint64_t)last_zxid, span_make(NULL, 0));
}

static void aside_end(struct store *store, struct fx *fx)
{
    struct store_aside *aside = &store->aside;

    store->job.file = store_file_find(store, FILE_SNAPSHOT, aside->zxid);
    if (!aside->disturbed) {
        store_mark_install(store, fx, aside->zxid,
                           store->accepted_epoch < 0 ? aside->accepted : store->accepted_epoch);
    }
    aside_tell(store, fx, DIR_LOG, true); /* makes the log renames durable, even after an error */
    aside_tell(store, fx, DIR_DATA, true);
    aside->moving = false;
    aside->wanted = false;
    aside->sets++;
    aside->bytes += aside->size;
    aside->log_bytes += aside->moved_log_bytes;
    aside->moved_log_bytes = 0;
    aside_trace(fx, aside->number, aside->size, aside->last_zxid);
    if (aside->installing) {
        store_installed(store);
    } else {
        store_load_begin(store, fx, aside->after_error);
    }
}

static void aside_next(struct store *store, struct fx *fx)
{
    struct store_aside *aside = &store->aside;
    struct store_file *file = aside->disturbed ? NULL : aside_next_file(store);
    struct store_file *scrap = store_file_find(store, FILE_SCRAP, aside->zxid);

    if (file != NULL) {
        aside_move(store, fx, file);
    } else if (scrap != NULL && !aside->disturbed) {
        aside_name_scrap(store, fx, scrap);
    } else {
        aside_end(store, fx);
    }
}

/* The snapshot has been renamed. If another program has removed it, load the remaining files. */
static void aside_named(struct store *store, struct fx *fx, const struct input *in)
{
    struct store_file *scrap = store->job.file;
    struct store_file *target;

    if (in->done.err == ERR_MISSING && store->aside.installing) {
        store_fail(store, fx, ERR_MISSING, "rename", scrap->name);
        return;
    }
    target = store_file_put(store, FILE_SNAPSHOT, store->aside.zxid);
    if (target == NULL) {
        store_fail(store, fx, ERR_MEMORY, "rename", scrap->name);
        return;
    }
    store_file_set_form(target, store->aside.form);
    target->size = scrap->size;
    target->durable = scrap->size;
    target->wall_ms = store->config.metrics != NULL ? store->config.metrics->wall_ms : 0;
    target->good = store->aside.installing;
    store_file_drop(store, scrap);
    fx_trace(fx, TRACE_SNAPSHOT, (uint64_t)target->zxid, target->size, store->aside.installing,
             span_make(NULL, 0));
    aside_end(store, fx);
}

void store_aside_go(struct store *store, const struct input *in, struct fx *fx)
{
    struct store_file *file = store->job.file;

    store->aside.unrecorded = false; /* a failed replace would have cancelled this rename */
    /* Missing: it was moved earlier, before an error or before the leader was lost. */
    if (in->done.err != ERR_OK && in->done.err != ERR_MISSING) {
        store_fail(store, fx, in->done.err, "move aside", file->name);
        return;
    }
    if (file->kind == FILE_SCRAP) {
        aside_named(store, fx, in);
        return;
    }
    if (file->kind == FILE_LOG) {
        store->aside.moved_log_bytes += file->size;
    }
    if (file->others != 0) {
        file->others &= file->others - 1;
    } else {
        store_file_drop(store, file);
    }
    aside_next(store, fx);
}

/* Write the files with which a later start can complete the move. */
static void aside_record(struct store *store, struct fx *fx)
{
    store->aside.unrecorded = true;
    aside_tell(store, fx, DIR_DATA, false);
    store_mark_lower(store, fx, store->aside.zxid);
    aside_copy_epoch(store, fx, "acceptedEpoch", store->accepted_epoch);
    aside_copy_epoch(store, fx, "currentEpoch", store->current_epoch);
}

void store_aside_begin(struct store *store, struct fx *fx)
{
    struct store_aside *aside = &store->aside;
    struct store_snap *snap = &store->snap;

    aside->form = snap->gzip != NULL ? SNAPSHOT_GZIP : SNAPSHOT_PLAIN;
    gzip_drop(snap->gzip);
    snap->gzip = NULL;
    snap->phase = SNAP_NONE; /* this module now owns the .tmp */
    aside->number++;
    aside->moving = true;
    aside->installing = true;
    aside->disturbed = false;
    aside->accepted = MAX(store->accepted_epoch, 0);
    aside->wall_ms = store->config.metrics != NULL ? store->config.metrics->wall_ms : 0;
    aside_count(store, &aside->files, &aside->size);
    store->job.change = SET_ASIDE;
    store->job.file = snap->scrap;
    aside_record(store, fx);
    aside_next(store, fx);
}

bool store_aside_resume(struct store *store, struct fx *fx, bool after_error)
{
    struct store_aside *aside = &store->aside;

    if (!aside->moving) {
        aside->wanted = false;
        return false;
    }
    aside->installing = false;
    aside->after_error = after_error;
    store->state = STORE_LOADING;
    store->replacing_zxid = -1;
    store->job.load = LOAD_NONE; /* the load starts afterwards */
    store->job.change = SET_ASIDE;
    if (aside->unrecorded) {
        aside_record(store, fx);
    }
    aside_next(store, fx);
    return true;
}

void store_get_aside(const struct store *store, uint32_t *sets, uint64_t *bytes)
{
    *sets = store->aside.sets;
    *bytes = store->aside.bytes;
}

/* ---- at the start ---- */

/* Is it a file that was moved aside? Logs count only in DIR_LOG, since one directory may be listed
 * as both. */
static bool aside_is_file(const struct file_view *view, uint32_t number)
{
    struct span rest = view->name;
    bool log;

    if (aside_parse(view->name, &rest) != number) {
        return false;
    }
    log = rest.len > 4 && memcmp(rest.at, "log.", 4) == 0;
    return log ? view->dir == DIR_LOG
               : view->dir == DIR_DATA && rest.len > 9 && memcmp(rest.at, "snapshot.", 9) == 0;
}

/* Continue after a crash, unless another program has changed the files since then. */
static void aside_take_up(struct store *store, const struct file_view *about, uint32_t moved)
{
    struct store_aside *aside = &store->aside;
    uint32_t left;
    uint64_t bytes;

    aside->moving = true;
    aside->zxid = aside_hex(about->bytes, "replaced by");
    aside->last_zxid = aside_hex(about->bytes, "last zxid");
    aside->accepted = (int64_t)(aside_number(about->bytes, "epoch") & INT32_MAX);
    aside->form =
        aside_number(about->bytes, "form") == SNAPSHOT_GZIP ? SNAPSHOT_GZIP : SNAPSHOT_PLAIN;
    aside->files = (uint32_t)aside_number(about->bytes, "files");
    aside->size = aside_number(about->bytes, "bytes");
    aside->wall_ms = (int64_t)aside_number(about->bytes, "time");
    aside_count(store, &left, &bytes);
    if (aside->zxid >= 0 && store_file_find(store, FILE_SCRAP, aside->zxid) == NULL &&
        store_file_find(store, FILE_SNAPSHOT, aside->zxid) != NULL) {
        left--; /* already renamed */
    }
    aside->disturbed = aside->zxid < 0 || left + moved != aside->files;
}

static void aside_boot_set(struct store *store, const struct input *in,
                           const struct file_view *about, struct fx *fx)
{
    uint32_t number = aside_parse(about->name, NULL);
    struct span state;
    uint32_t moved = 0;
    uint64_t bytes = 0;
    uint64_t log_bytes = 0;

    for (uint32_t i = 0; i < in->boot.count; i++) {
        if (aside_is_file(&in->boot.files[i], number)) {
            moved++;
            bytes += in->boot.files[i].size;
            log_bytes += in->boot.files[i].dir == DIR_LOG ? in->boot.files[i].size : 0;
        }
    }
    if (aside_field(about->bytes, "state", &state) && span_is(state, "moving")) {
        aside_take_up(store, about, moved);
        store->aside.moved_log_bytes = log_bytes;
        return;
    }
    store->aside.sets++;
    store->aside.bytes += bytes;
    store->aside.log_bytes += log_bytes;
    aside_trace(fx, number, bytes, aside_hex(about->bytes, "last zxid"));
}

void store_aside_boot(struct store *store, const struct input *in, struct fx *fx)
{
    uint32_t last = 0;

    for (uint32_t i = 0; i < in->boot.count; i++) {
        const struct file_view *view = &in->boot.files[i];
        uint32_t number = aside_parse(view->name, NULL);

        /* Its number is not used again, even if an operator has removed some of its files. */
        store->aside.number = MAX(number, store->aside.number);
        if (number != 0 && number != last && view->dir == DIR_DATA) {
            aside_boot_set(store, in, view, fx); /* "about" sorts before all others */
            last = number;
        }
    }
}
