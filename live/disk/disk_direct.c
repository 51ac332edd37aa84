/* disk_direct.c - appends to a log, bypassing the page cache where that is possible (O_DIRECT). */
#define _GNU_SOURCE
#include "base/minmax.h"
#include "live/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* A huge page: with ordinary ones direct writes cost as much as copying. */
#define DISK_STAGE_BYTES (2u << 20)

/* A stage is kept until the server stops. The advice would outlast free(), and the allocator could
 * then no longer return that part of the heap in small pages. */
static uint8_t *disk_new_stage(void)
{
    uint8_t *stage = aligned_alloc(DISK_STAGE_BYTES, DISK_STAGE_BYTES);

    if (stage != NULL) {
        (void)madvise(stage, DISK_STAGE_BYTES, MADV_HUGEPAGE);
    }
    return stage;
}

uint8_t *disk_stage_job(struct disk *disk, struct disk_job *job)
{
    if (job->kind != FX_APPEND || job->quick || disk->lanes[job->dir].prealloc == 0 ||
        job->len <= DISK_PAD_FOR || job->len > DISK_STAGE_BYTES - DISK_BLOCK - DISK_END_BYTES) {
        return NULL;
    }
    if (disk->spare_count > 0) {
        job->stage = disk->spare_stages[--disk->spare_count];
    } else if (disk->stage_count < DISK_STAGES) {
        job->stage = disk_new_stage();
        disk->stage_count += job->stage != NULL;
    }
    return job->stage != NULL ? job->stage + job->offset % DISK_BLOCK : NULL;
}

static bool disk_set_direct(struct disk_open *open, bool direct)
{
    int flags = fcntl(open->fd, F_GETFL);

    flags = direct ? flags | O_DIRECT : flags & ~O_DIRECT;
    open->direct = fcntl(open->fd, F_SETFL, flags) == 0 && direct;
    return open->direct == direct;
}

/* Switch a log to direct writes at its first long append. Under load, copying it to the page cache,
 * from which it is never read, would be an eighth of a server's work. */
static void disk_go_direct(struct disk_lane *lane, struct disk_open *open,
                           const struct disk_job *job)
{
    size_t before = (size_t)(job->offset % DISK_BLOCK);

    if (open->direct && open->end != job->offset) {
        (void)disk_set_direct(open, false);
    }
    if (open->direct || lane->no_direct || lane->prealloc == 0 || job->len <= DISK_PAD_FOR) {
        return;
    }
    lane->stage = lane->stage != NULL ? lane->stage : disk_new_stage();
    if (lane->stage == NULL) {
        return;
    }
    if (pread(open->fd, lane->stage, before, (off_t)(job->offset - before)) == (ssize_t)before) {
        lane->no_direct = !disk_set_direct(open, true);
    }
}

/* Write whole blocks through the staging buffer. It starts with the existing bytes of the first
 * block, and the last block is padded with zeros. */
static int disk_write_direct(struct disk_lane *lane, struct disk_open *open,
                             const struct disk_job *job)
{
    uint64_t block = job->offset / DISK_BLOCK * DISK_BLOCK;
    size_t filled = (size_t)(job->offset - block);
    size_t done = 0;
    uint8_t *stage = job->stage != NULL ? job->stage : lane->stage;

    while (done < job->len) {
        size_t capacity = DISK_STAGE_BYTES - DISK_END_BYTES - filled;
        size_t part = MIN(job->len - done, capacity);
        size_t whole = (filled + part + DISK_END_BYTES + DISK_BLOCK - 1) / DISK_BLOCK * DISK_BLOCK;
        size_t kept;
        int number;

        if (job->stage != NULL) { /* it fits, so there is one part */
            memcpy(stage, lane->stage, filled);
        } else {
            memcpy(stage + filled, job->bytes + done, part);
        }
        memset(stage + filled + part, 0, whole - filled - part);
        number = disk_write(open->fd, span_make(stage, whole), block);
        if (number != 0) {
            return number;
        }
        if (open->padded < block + whole) {
            open->padded = block + whole;
        }
        done += part;
        kept = (filled + part) % DISK_BLOCK;
        memmove(lane->stage, stage + (filled + part - kept), kept);
        block += filled + part - kept;
        filled = kept;
    }
    return 0;
}

int disk_write_log(struct disk_lane *lane, struct disk_open *open, const struct disk_job *job)
{
    size_t len = job->len;

    disk_go_direct(lane, open, job);
    if (open->direct) {
        int number = disk_write_direct(lane, open, job);

        if (number == 0) {
            return 0;
        }
        (void)disk_set_direct(open, false); /* the staging buffer may be ahead of the file */
        if (number != EINVAL) {
            return number;
        }
        lane->no_direct = true; /* the file system needs larger blocks */
    }
    if (lane->prealloc > 0 && open->padded < job->offset + len + DISK_END_BYTES) {
        memset(job->bytes + len, 0, DISK_END_BYTES);
        len += DISK_END_BYTES;
    }
    return disk_write(open->fd, span_make(job->bytes, len), job->offset);
}
