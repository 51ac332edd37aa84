/* model_disk.c - the files of a host. Appended bytes become durable with their fsync, and every
 * other change at once. A power loss takes all of the rest, and tears nothing. */
#include "base/minmax.h"
#include "tests/failover/model.h"

#include <stdlib.h>

static struct file *find_file(uint32_t host, uint32_t dir, struct span name, bool create)
{
    struct file *files = world.hosts[host].files;
    struct file *unused = NULL;

    for (uint32_t i = FILES_MAX; i-- > 0;) {
        if (files[i].name.len == 0) {
            unused = &files[i];
        } else if (files[i].dir == dir && span_equal(files[i].name, name)) {
            return &files[i];
        }
    }
    if (!create) {
        return NULL;
    }
    ENSURE(unused != NULL);
    *unused =
        (struct file){.name = model_keep(name, span_text("")), .dir = dir, .synced_bytes = -1};
    return unused;
}

static void set_durably(struct file *file, struct span bytes)
{
    file->bytes = bytes;
    file->synced_bytes = (int32_t)bytes.len;
}

static struct span part_of(struct span bytes, uint64_t offset, uint64_t length)
{
    if (offset >= bytes.len) {
        return span_text("");
    }
    return span_make(bytes.at + offset, MIN(length, bytes.len - offset));
}

void disk_on_effect(uint32_t host, const struct effect *effect)
{
    struct file *file = find_file(host, effect->dir, effect->name,
                                  effect->kind == FX_APPEND || effect->kind == FX_REPLACE);
    struct event event = {.kind = effect->kind == FX_READ ? EVENT_DATA : EVENT_DONE,
                          .host = host,
                          .tag = effect->tag};

    if (file == NULL) {
        event.err = effect->kind == FX_REMOVE ? ERR_OK : ERR_MISSING;
    } else if (effect->kind == FX_READ) {
        event.bytes = part_of(file->bytes, effect->offset, effect->length);
    } else if (effect->kind == FX_APPEND) {
        ENSURE(effect->offset == file->bytes.len);
        file->bytes = model_keep(file->bytes, effect->bytes);
    } else if (effect->kind == FX_SYNC) {
        event.kind = EVENT_SYNCED;
        event.at = (uint32_t)(file - world.hosts[host].files);
        event.bytes = file->bytes;
    } else if (effect->kind == FX_TRUNCATE) {
        set_durably(file, part_of(file->bytes, 0, effect->size));
    } else if (effect->kind == FX_REPLACE) {
        set_durably(file, model_keep(effect->bytes, span_text("")));
    } else {
        if (effect->kind == FX_RENAME) {
            set_durably(find_file(host, effect->dir, effect->bytes, true), file->bytes);
        }
        *file = (struct file){0};
    }
    model_post(event);
}

void disk_deliver(const struct event *event)
{
    struct file *file = &world.hosts[event->host].files[event->at];

    /* The file may have been replaced since the fsync began. */
    if (event->kind == EVENT_SYNCED && file->name.len > 0 &&
        span_equal(part_of(file->bytes, 0, event->bytes.len), event->bytes)) {
        model_print(event->host, "has synced %.*s", (int)file->name.len, file->name.at);
        if (file->synced_bytes < (int32_t)event->bytes.len) {
            file->synced_bytes = (int32_t)event->bytes.len;
        }
    }
    if (event->kind == EVENT_DATA) {
        model_step(
            event->host,
            (struct input){.kind = IN_DATA,
                           .data = {.tag = event->tag, .err = event->err, .span = event->bytes}});
    } else if (event->tag != 0 || event->err != ERR_OK) {
        model_step(event->host,
                   (struct input){.kind = IN_DONE, .done = {.tag = event->tag, .err = event->err}});
    }
}

void disk_lose_power(uint32_t host)
{
    for (uint32_t i = 0; i < FILES_MAX; i++) {
        struct file *file = &world.hosts[host].files[i];

        if (file->synced_bytes < 0) {
            *file = (struct file){0};
        }
        file->bytes.len = (size_t)file->synced_bytes;
    }
}

static int compare_views(const void *one, const void *other)
{
    const struct file_view *a = one;
    const struct file_view *b = other;

    return a->dir != b->dir ? (int)a->dir - (int)b->dir : span_compare(a->name, b->name);
}

uint32_t disk_list(uint32_t host, struct file_view views[FILES_MAX])
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < FILES_MAX; i++) {
        struct file *file = &world.hosts[host].files[i];

        if (file->name.len > 0) {
            /* A driver syncs the directories before it lists them. */
            file->synced_bytes = MAX(file->synced_bytes, 0);
            views[count++] = (struct file_view){.dir = file->dir,
                                                .whole = true,
                                                .name = file->name,
                                                .size = file->bytes.len,
                                                .bytes = file->bytes};
        }
    }
    qsort(views, count, sizeof(*views), compare_views);
    return count;
}
