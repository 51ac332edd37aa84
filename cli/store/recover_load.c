#include "cli/store/recover.h"

#include "base/ensure.h"
#include "base/ring.h"
#include "cli/cli.h"
#include "command/files.h"
#include "live/os/owner.h"
#include "protocol/store/store.h"
#include "protocol/store/store_aside.h"
#include "tree/image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* recover_load.c - finds the usable part of the data. The store loads the files as if each were
 * truncated to `keep` bytes. If it refuses them, they are also truncated at the reported position,
 * and loading is retried. */

#define LOAD_TAG    ((uint64_t)1 << 56)
#define LOAD_ROUNDS 10000u

struct load {
    struct recover_place *place;
    struct mem_heap heap;
    struct fx fx;
    struct tree *tree;
    struct history history;
    struct store *store;
    struct ring answers; /* struct effect, in order; names are borrowed from `place` */
    struct bytes piece;
};

static struct recover_file *load_find(const struct recover_place *place, enum file_dir dir,
                                      struct span name)
{
    for (uint32_t i = 0; i < place->count; i++) {
        struct recover_file *file = &place->files[i];

        if (file->dir == dir && !file->drop && span_is(name, file->name)) {
            return file;
        }
    }
    return NULL;
}

static enum err load_read(struct load *load, const struct effect *effect, struct span *read)
{
    struct recover_file *file = load_find(load->place, (enum file_dir)effect->dir, effect->name);
    uint64_t len = effect->length;
    ssize_t got;
    int fd;

    *read = span_make(NULL, 0);
    if (file == NULL) {
        return ERR_MISSING;
    }
    if (effect->offset >= file->keep) {
        return ERR_OK;
    }
    len = len < file->keep - effect->offset ? len : file->keep - effect->offset;
    bytes_clear(&load->piece);
    fd = open(recover_path(load->place, file), O_RDONLY | O_CLOEXEC);
    if (fd < 0 || !bytes_reserve(&load->piece, len)) {
        close(fd);
        return ERR_IO;
    }
    got = pread(fd, load->piece.at, len, (off_t)effect->offset);
    close(fd);
    *read = span_make(load->piece.at, got < 0 ? 0 : (size_t)got);
    return got < 0 ? ERR_IO : ERR_OK;
}

/* Record file effects in `keep` (truncate) and `drop` (remove) instead of executing them. */
static void load_take(struct load *load)
{
    for (uint32_t i = 0; i < load->fx.count; i++) {
        const struct effect *effect = &load->fx.list[i];
        struct recover_file *file =
            load_find(load->place, (enum file_dir)effect->dir, effect->name);
        struct effect *answer;

        if (effect->kind < FX_READ || effect->kind > FX_REMOVE) {
            continue;
        }
        if (file != NULL && effect->kind == FX_TRUNCATE && effect->size < file->keep) {
            file->keep = effect->size;
        } else if (file != NULL && effect->kind == FX_REMOVE) {
            file->drop = true;
        }
        answer = ring_push(&load->answers);
        ENSURE(answer != NULL);
        *answer = *effect;
        answer->name = file == NULL ? span_make(NULL, 0) : span_text(file->name);
    }
}

static void load_run(struct load *load)
{
    while (ring_count(&load->answers) > 0 && store_state(load->store) == STORE_LOADING) {
        struct effect effect = *(struct effect *)ring_at(&load->answers, 0);
        struct input in = {.kind = IN_DONE};

        ring_pop(&load->answers);
        if (effect.kind == FX_READ) {
            in.kind = IN_DATA;
            in.data.tag = effect.b;
            in.data.err = load_read(load, &effect, &in.data.span);
        } else {
            in.done.tag = effect.b;
        }
        fx_clear(&load->fx);
        history_begin_step(&load->history);
        (void)store_on_input(load->store, &in, &load->fx);
        load_take(load);
    }
}

static void load_boot(struct load *load)
{
    struct file_view *views = calloc(load->place->count + 1, sizeof *views);
    struct input in = {.kind = IN_BOOT, .boot = {.files = views, .seed = 1}};

    ENSURE(views != NULL);
    for (uint32_t i = 0; i < load->place->count; i++) {
        const struct recover_file *file = &load->place->files[i];

        if (!file->drop && strncmp(file->name, ASIDE_PREFIX, sizeof ASIDE_PREFIX - 1) != 0) {
            views[in.boot.count++] = (struct file_view){
                .dir = file->dir, .name = span_text(file->name), .size = file->keep};
        }
    }
    fx_clear(&load->fx);
    store_boot(load->store, &in, &load->fx);
    free(views);
    load_take(load);
}

/* Load the files as a standalone server, since a member of an ensemble could also get data from
 * others. Returns the state, why the store refuses, and the last good zxid. */
static enum store_state load_once(struct recover_place *place, struct recover_state *state)
{
    struct load load = {.place = place};
    struct store_config config;
    enum store_state end = STORE_FAILED;

    mem_heap_init(&load.heap, UINT64_MAX);
    fx_init(&load.fx, &load.heap.mem);
    bytes_init(&load.piece, &load.heap.mem);
    ring_init(&load.answers, &load.heap.mem, sizeof(struct effect));
    history_init(&load.history, &load.heap.mem, 1, 0);
    store_config_default(&config);
    config.tag_base = LOAD_TAG;
    config.ensemble = false;
    config.tree.extended_types = true;
    config.trust_empty = state->from_empty;
    load.store = store_make(&load.heap.mem, &config, &load.tree, &load.history);
    if (load.store != NULL) {
        load_boot(&load);
        load_run(&load);
        end = store_state(load.store);
        state->last_zxid = end == STORE_READY ? history_last_zxid(&load.history) : 0;
        snprintf(state->why, sizeof state->why, "%s", store_why(load.store));
        store_drop(load.store);
    }
    tree_drop(load.tree);
    history_drop(&load.history);
    ring_drop(&load.answers);
    bytes_drop(&load.piece);
    fx_drop(&load.fx);
    return end;
}

static uint64_t load_zxid_of(const struct recover_file *file)
{
    const char *dot = strchr(file->name, '.');

    return dot == NULL ? 0 : strtoull(dot + 1, NULL, 16);
}

/* Discard the data that the store's error names: "log.5, offset 17: why" or "snapshot.5: why".
 * Returns false if the error names no known file. */
static bool load_discard(const struct recover_place *place, const char *why)
{
    size_t len = strcspn(why, ",:");
    struct recover_file *file = NULL;
    uint64_t offset;

    for (uint32_t dir = DIR_DATA; dir <= DIR_LOG && file == NULL; dir++) {
        file = load_find(place, (enum file_dir)dir, span_make(why, len));
    }
    if (file == NULL) {
        return false;
    }
    if (strncmp(why + len, ", offset ", 9) != 0) {
        file->drop = true;
        return true;
    }
    offset = strtoull(why + len + 9, NULL, 10);
    if (offset < file->keep && offset > 0) {
        file->keep = offset;
    } else {
        file->drop = true;
    }
    for (uint32_t i = 0; i < place->count; i++) { /* later logs cannot be used without it */
        struct recover_file *later = &place->files[i];

        if (later->dir == DIR_LOG && strncmp(later->name, "log.", 4) == 0 &&
            load_zxid_of(later) > load_zxid_of(file)) {
            later->drop = true;
        }
    }
    return true;
}

/* Ignore syncedZxid, or the store would keep reporting lost transactions. */
static void load_drop_mark(const struct recover_place *place)
{
    struct recover_file *mark = load_find(place, DIR_DATA, span_text(MARK_FILE));

    if (mark != NULL) {
        mark->drop = true;
    }
}

static bool load_has_snapshot(const struct recover_place *place)
{
    for (uint32_t i = 0; i < place->count; i++) {
        if (!place->files[i].drop && strncmp(place->files[i].name, "snapshot.", 9) == 0) {
            return true;
        }
    }
    return false;
}

bool recover_load(struct recover_place *place, struct recover_state *state)
{
    char first[sizeof state->why] = "";
    struct store_mark mark;
    enum store_state end;

    if (!recover_read_mark(place, &mark)) {
        load_drop_mark(place);
    }
    end = load_once(place, state);
    state->intact = end == STORE_READY;
    memcpy(first, state->why, sizeof first);
    if (end == STORE_REFUSED) {
        load_drop_mark(place); /* transactions are missing: see how much is good */
        end = load_once(place, state);
        state->only_mark = end == STORE_READY;
    }
    for (uint32_t i = 0; i < LOAD_ROUNDS && end == STORE_REFUSED && !state->unusable; i++) {
        if (load_has_snapshot(place) || state->from_empty) {
            state->unusable = !load_discard(place, state->why);
        }
        state->from_empty = !load_has_snapshot(place);
        end = state->unusable ? end : load_once(place, state);
    }
    state->unusable =
        state->unusable || end != STORE_READY || (state->from_empty && state->last_zxid == 0);
    memcpy(state->why, first, sizeof first);
    return end != STORE_FAILED;
}

/* The snapshot of an empty tree. */
static bool load_empty_snapshot(struct mem_heap *heap, struct bytes *image)
{
    const struct image_options form = {.form = IMAGE_FILE, .no_zxid = true};
    struct tree *tree = tree_make(&heap->mem, &(struct tree_options){.digest_off = false});
    struct image_writer *writer = NULL;
    bool done = false;
    bool good = tree != NULL && image_writer_make(tree, &form, &writer) == ERR_OK;

    while (good && !done) {
        good = image_write(writer, image, IMAGE_PIECE, &done) == ERR_OK;
    }
    image_writer_drop(writer);
    tree_drop(tree);
    return good;
}

bool recover_write_empty_snapshot(const struct recover_place *place)
{
    const struct recover_file file = {.dir = DIR_DATA, .name = "snapshot.0"};
    struct mem_heap heap;
    struct bytes image;
    bool good;
    int fd;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&image, &heap.mem);
    good = load_empty_snapshot(&heap, &image);
    fd = good ? owner_open(recover_path(place, &file), O_WRONLY, 0666) : -1;
    if (fd >= 0) {
        close(fd); /* the file now exists and belongs to the server's user */
    }
    good = good && cli_write(recover_path(place, &file), bytes_span(&image));
    bytes_drop(&image);
    fd = good ? open(recover_path(place, &file), O_RDONLY | O_CLOEXEC) : -1;
    if (good && (fd < 0 || fsync(fd) != 0 || fsync(place->locks[DIR_DATA]) != 0)) {
        cli_error(recover_path(place, &file), strerror(errno));
        good = false;
    }
    close(fd);
    return good;
}
