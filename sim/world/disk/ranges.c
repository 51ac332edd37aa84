/* ranges.c - syncs of a part of a program's file.
 *
 * Such a sync cannot take its writes off the file's list while an older write to another page is
 * unsynced. So each page records up to which write it is durable, and loss.c always does those
 * parts again. */
#include "sim/world/disk/ranges.h"

#include "base/ensure.h"
#include "base/minmax.h"

static uint64_t pages_for(uint64_t bytes)
{
    return (bytes + SIM_PAGE_BYTES - 1) / SIM_PAGE_BYTES;
}

struct sim_range ranges_of(const struct effect *sync)
{
    struct sim_range range;

    if (sync->bytes.len == 0) {
        return (struct sim_range){0, UINT64_MAX};
    }
    ENSURE(sync->bytes.len == sizeof(range));
    memcpy(&range, sync->bytes.at, sizeof(range));
    return (struct sim_range){range.from / SIM_PAGE_BYTES * SIM_PAGE_BYTES,
                              pages_for(range.end) * SIM_PAGE_BYTES};
}

struct sim_page ranges_page(const struct sim_file *file, uint64_t offset)
{
    const uint64_t page = offset / SIM_PAGE_BYTES;

    return page < file->inode->page_count ? file->inode->pages[page] : (struct sim_page){0};
}

void ranges_free(struct sim *sim, struct sim_inode *inode)
{
    sim_put(sim, inode->pages, inode->page_count * sizeof(*inode->pages));
    inode->pages = NULL;
    inode->page_count = 0;
}

static void pages_grow(struct sim *sim, struct sim_inode *inode, uint64_t count)
{
    struct sim_page *grown;

    if (count <= inode->page_count) {
        return;
    }
    count = MAX(count, 2 * inode->page_count);
    grown = sim_get_zero(sim, count * sizeof(*grown));
    if (inode->pages != NULL) {
        memcpy(grown, inode->pages, inode->page_count * sizeof(*grown));
    }
    ranges_free(sim, inode);
    inode->pages = grown;
    inode->page_count = count;
}

/* Have syncs of ranges saved these bytes of the nth unsynced write? */
static bool part_is_saved(const struct sim_file *file, uint64_t nth, uint64_t from, uint64_t end)
{
    for (uint64_t at = from; at < end; at += SIM_PAGE_BYTES - at % SIM_PAGE_BYTES) {
        if (ranges_page(file, at).saved <= file->writes.head + nth) {
            return false;
        }
    }
    return true;
}

/* Sets the job's length. Returns true if its pages need new blocks or a new length. */
static bool job_examine_writes(struct sim_job *job)
{
    const struct sim_write *write;
    uint64_t allocated = UINT64_MAX;
    bool allocates = false;

    for (uint64_t i = 0; (write = ring_at(&job->file->writes, i)) != NULL; i++) {
        const uint64_t from = MAX(write->written.from, job->range.from);
        const uint64_t end = MIN(write->written.end, job->range.end);

        allocated = write->allocates ? MIN(allocated, write->allocated) : allocated;
        if (from < end) {
            job->length = MAX(job->length, end);
            allocates = allocates || (end > allocated && !part_is_saved(job->file, i, from, end));
        }
        if (write->truncates || write->len == 0) {
            job->length = MIN(job->length, write->length);
        }
    }
    return allocates;
}

void ranges_submit(struct sim *sim, struct sim_job *job, bool commits_less)
{
    struct sim_inode *inode = job->file->inode;
    const uint64_t end = pages_for(MIN(job->range.end, job->file->size));

    if (!job_examine_writes(job) && commits_less) {
        job->changes_mark = inode->data_serial;
    }
    pages_grow(sim, inode, end);
    for (uint64_t page = job->range.from / SIM_PAGE_BYTES; page < end; page++) {
        inode->pages[page].submitted = job->mark;
    }
}

void ranges_cancel(struct sim_inode *inode)
{
    for (uint64_t page = 0; page < inode->page_count; page++) {
        inode->pages[page].submitted = inode->pages[page].saved;
    }
}

/* Is the oldest write durable, now that the file has at least this length on the disk? */
static bool oldest_is_saved(const struct sim_file *file, uint64_t length)
{
    const struct sim_write *write = ring_at(&file->writes, 0);

    if (write->truncates || write->resizes) { /* the sync has committed it */
        return !write->zeroes_tail || ranges_page(file, write->offset).saved > file->writes.head;
    }
    return part_is_saved(file, 0, write->offset, write->offset + write->len) &&
           write->length <= MAX(file->durable_length, length);
}

void ranges_save(struct sim *sim, const struct sim_job *job)
{
    struct sim_file *file = job->file;
    const uint64_t end = MIN(job->range.end / SIM_PAGE_BYTES, file->inode->page_count);
    struct sim_write *last;
    uint64_t length;

    if (job->mark <= file->writes.head) {
        return;
    }
    for (uint64_t page = job->range.from / SIM_PAGE_BYTES; page < end; page++) {
        file->inode->pages[page].saved = job->mark;
        file->inode->pages[page].submitted = MAX(job->mark, file->inode->pages[page].submitted);
    }
    last = ring_at(&file->writes, job->mark - 1 - file->writes.head);
    length = MAX(last->saved_length, job->length);
    last->saved_length = length;
    while (file->writes.head < job->mark && oldest_is_saved(file, length)) {
        sim_file_settle(sim, file, file->writes.head + 1);
    }
}
