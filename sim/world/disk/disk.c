/* disk.c - the disk of a process: the files as the process sees them, and the changes that are not
 * durable yet.
 *
 * The model is the write list of SQLite's crash tests. A process always reads the newest content.
 * Each file has a list of the writes that no finished sync covers, oldest first, with the data to
 * undo each of them; a crash keeps or undoes them (loss.c). Completions come in order within a
 * lane. A device has one lane for changes and syncs, and one for reads. All directories share one
 * device unless sim_disk.separate is set. */
#include "base/ensure.h"
#include "base/minmax.h"
#include "sim/world/disk/ranges.h"
#include "sim/world/world.h"

#define DISK_ROOM_FIRST    256u
#define SYNC_US            1000u
#define SYNC_VARIED_MAX_US 4000u

void sim_store_init(struct sim *sim, struct sim_process *p)
{
    struct sim_store *disk = &p->disk;

    sim_disk_default(&disk->set);
    if (sim->options.seed != 0) {
        sim_disk_vary(&disk->set);
    }
    for (uint32_t i = 0; i < DEVICES; i++) {
        ring_init(&disk->journals[i].relinks, sim->mem, sizeof(struct sim_relink));
    }
    for (uint32_t i = 0; i < LANES; i++) {
        ring_init(&disk->lanes[i].jobs, sim->mem, sizeof(struct sim_job));
    }
}

void sim_disk_vary(struct sim_disk *disk)
{
    if (disk->sync_min_us == SYNC_US && disk->sync_max_us == SYNC_US) {
        disk->sync_min_us = 200;
        disk->sync_max_us = SYNC_VARIED_MAX_US;
    }
}

void sim_disk_default(struct sim_disk *disk)
{
    *disk = (struct sim_disk){
        .sync_min_us = SYNC_US,
        .sync_max_us = SYNC_US,
        .read_us = 100,
        .keep_ppm = 0,
        .tear_ppm = 0,
    };
}

void sim_store_open(struct sim_process *p)
{
    for (uint32_t i = 0; i < p->disk.count; i++) {
        p->disk.files[i]->broken = false;
        p->disk.files[i]->uncut = false;
    }
}

bool sim_store_is_stalled(const struct sim_store *disk, uint32_t device)
{
    return disk->set.stall || (disk->set.separate && (disk->set.stall_dirs >> device & 1) != 0);
}

static void disk_arm(struct sim *sim, struct sim_process *p, uint32_t index)
{
    struct sim_lane *lane = &p->disk.lanes[index];
    const struct sim_job *job = ring_at(&lane->jobs, 0);

    if (job != NULL && !lane->waiting && lane->token == 0) {
        sim_arm(sim, &lane->token, job->due_us, SOURCE_LANE, p->index * LANES + index);
    }
}

void sim_set_disk(struct sim *sim, uint32_t process, const struct sim_disk *disk)
{
    struct sim_process *p = sim_process_at(sim, process);

    ENSURE(disk->sync_min_us <= disk->sync_max_us);
    p->disk.set = *disk;
    p->disk.changed = true;
    for (uint32_t i = 0; i < LANES; i++) {
        if (!sim_store_is_stalled(&p->disk, i / DEVICE_LANES)) {
            p->disk.lanes[i].waiting = false;
            disk_arm(sim, p, i);
        }
    }
}

void sim_get_disk(const struct sim *sim, uint32_t process, struct sim_disk *disk)
{
    *disk = sim_process_at(sim, process)->disk.set;
}

/* ---- content ---- */
static void disk_reserve(struct sim *sim, struct sim_file *file, uint64_t size)
{
    ENSURE(file->size <= file->room);
    if (size > file->room) {
        uint64_t capacity = file->room == 0 ? DISK_ROOM_FIRST : file->room;
        uint8_t *grown;

        while (capacity < size) {
            capacity *= 2;
        }
        grown = mem_region_get_bare(sim->mem, capacity);
        if (grown == NULL) {
            sim_full(sim);
        }
        if (file->size > 0) {
            memcpy(grown, file->at, file->size);
        }
        sim_put(sim, file->at, file->room);
        file->at = grown;
        file->room = capacity;
    }
}

void sim_file_resize(struct sim *sim, struct sim_file *file, uint64_t size)
{
    disk_reserve(sim, file, size);
    if (size > file->size) {
        memset(file->at + file->size, 0, size - file->size);
    }
    file->size = size;
}

void sim_file_settle(struct sim *sim, struct sim_file *file, uint64_t mark)
{
    ENSURE(mark <= file->writes.tail);
    file->lied = false;
    while (file->writes.head < mark && ring_count(&file->writes) > 0) {
        const struct sim_write *write = ring_at(&file->writes, 0);

        if (write->saved != NULL) {
            sim_put(sim, write->saved, write->len);
        }
        file->durable_length = write->length;
        ring_pop(&file->writes);
    }
    file->entry_durable = true;
}

void sim_file_give_up(struct sim *sim, struct sim_file *file, uint64_t mark)
{
    for (uint64_t i = 0; i < ring_count(&file->writes) && file->writes.head + i < mark; i++) {
        const struct sim_write *write = ring_at(&file->writes, i);

        if (!write->truncates && !write->overwrites) {
            *(struct sim_write *)sim_ring_push(sim, &file->holes) =
                (struct sim_write){.unknown = file->writes.head + i < file->told,
                                   .offset = write->offset,
                                   .len = write->len};
        }
    }
}

/* A hole that is cut off is gone; later writes at that place are normal ones. */
void sim_file_cut_holes(struct sim_file *file)
{
    for (uint64_t i = 0; i < ring_count(&file->holes); i++) {
        struct sim_write *hole = ring_at(&file->holes, i);

        if (hole->offset + hole->len > file->size) {
            hole->len = hole->offset < file->size ? file->size - hole->offset : 0;
        }
    }
}

void sim_file_forget_holes(struct sim_file *file)
{
    for (uint64_t i = 0; i < ring_count(&file->holes); i++) {
        struct sim_write *hole = ring_at(&file->holes, i);

        hole->unknown = true;
    }
}

/* ---- jobs ---- */
/* A job of a lane for an effect, done at `due_us`, or after the earlier jobs of the lane; the
 * caller sets the other fields. */
static struct sim_job *disk_job(struct sim *sim, struct sim_process *p, uint32_t kind,
                                uint64_t due_us, const struct effect *effect, enum err err)
{
    uint32_t index = sim_device(&p->disk, effect->dir) * DEVICE_LANES + kind;
    struct sim_lane *lane = &p->disk.lanes[index];
    struct sim_job *job = sim_ring_push(sim, &lane->jobs);
    bool failed = err == ERR_IO;

    sim_impact_if(sim, failed && p->disk.set.eio, SIM_IMPACT_IO_FAILED, p->index, p->index);
    sim_impact_if(sim, failed && p->disk.set.fail_sync, SIM_IMPACT_SYNC_FAILED, p->index, p->index);
    sim_impact_if(sim, sim_store_is_stalled(&p->disk, index / DEVICE_LANES), SIM_IMPACT_STALLED,
                  p->index, p->index);
    sim_impact_if(sim, err == ERR_NO_SPACE, SIM_IMPACT_NO_SPACE, p->index, p->index);
    lane->last_due_us = MAX(due_us, lane->last_due_us);
    job->due_us = lane->last_due_us;
    job->asked_us = sim->now_us;
    job->incarnation = p->incarnation;
    job->kind = effect->kind;
    job->err = err;
    job->tag = effect->tag;
    job->barrier = effect->kind == FX_REPLACE && effect->no_barrier == 0;
    disk_arm(sim, p, index);
    return job;
}

/* A job that makes the changes of a file, or of the directory, durable up to `mark`. */
static void disk_job_mark(struct sim_job *job, struct sim_file *file, uint64_t mark)
{
    job->mark = mark;
    job->file = file;
    if (file != NULL) {
        file->refs++;
    }
}

/* The time when a change or sync of the file is done. */
static uint64_t disk_due(struct sim *sim, const struct sim_process *p, const struct effect *effect)
{
    const struct sim_disk *set = &p->disk.set;
    uint64_t draw = 0;

    sim_impact_if(sim, p->disk.changed, SIM_IMPACT_SYNCED, p->index, p->index);
    if (sim->options.seed != 0 && set->sync_min_us != set->sync_max_us) {
        draw = sim_draw_next(sim, DRAW_SYNC, p->index, sim_hash(effect->name) + effect->dir);
    }
    return sim->now_us + sim_draw_range(sim, draw, set->sync_min_us, set->sync_max_us);
}

/* Is this effect in the system's cache before the next effect runs? */
static bool disk_is_at_once(const struct sim_store *disk, const struct effect *effect)
{
    bool quick = effect->kind == FX_APPEND ? effect->tag == 0
                                           : effect->kind == FX_REPLACE && effect->no_barrier == 1;

    return quick && !sim_store_is_stalled(disk, sim_device(disk, effect->dir));
}

static uint64_t disk_name_sum(const struct effect *effect)
{
    return sim_hash(effect->name) + effect->dir + 1;
}

static void disk_append(struct sim *sim, struct sim_process *p, const struct effect *effect,
                        struct sim_file *file)
{
    const struct sim_disk *set = &p->disk.set;
    enum err err = set->eio ? ERR_IO : (set->full ? ERR_NO_SPACE : ERR_OK);
    uint64_t name = file == NULL ? disk_name_sum(effect) : 0;
    bool at_once = disk_is_at_once(&p->disk, effect);
    struct sim_write *write;

    if (file == NULL && effect->offset > 0 && p->disk.unmade == name) {
        /* The append that should have created the file failed. */
        err = err == ERR_OK ? ERR_IO : err;
    }
    if (file == NULL) {
        p->disk.unmade = err == ERR_OK ? 0 : name;
    }
    if (file == NULL && err == ERR_OK) {
        file = sim_file_make(sim, (enum file_dir)effect->dir, effect->name);
        sim_file_link(sim, &p->disk, file);
    }
    if (file != NULL && effect->offset != file->size) {
        if (!file->broken && !file->uncut) {
            sim_fault(sim, p->index, "step contract",
                      span_text("an append is not at the end of its file"));
            return;
        }
        err = err == ERR_OK ? ERR_IO : err; /* it follows an append or a truncation that failed */
    } else if (file != NULL) {
        file->broken = err != ERR_OK;
    }
    if (file != NULL && err == ERR_OK) {
        ENSURE(effect->offset == file->size);
        disk_reserve(sim, file, file->size + effect->bytes.len);
        if (effect->bytes.len > 0) {
            memcpy(file->at + file->size, effect->bytes.at, effect->bytes.len);
        }
        write = sim_ring_push(sim, &file->writes);
        write->at_us = at_once ? 0 : sim->now_us;
        write->offset = file->size;
        write->len = effect->bytes.len;
        file->size += effect->bytes.len;
    }
    if (err != ERR_OK || !at_once) {
        (void)disk_job(sim, p, LANE_WRITE, sim->now_us + set->read_us, effect, err);
    }
}

void sim_store_sync(struct sim *sim, struct sim_process *p, const struct effect *effect,
                    struct sim_file *file)
{
    enum err err = p->disk.set.eio ? ERR_IO : ERR_OK;
    struct sim_job *job;

    if (file == NULL) {
        err = err == ERR_OK ? ERR_MISSING : err;
    } else if (file->broken) {
        err = ERR_IO;
    } else if (p->disk.set.fail_sync) {
        err = ERR_IO;
        if (p->program != NULL) {
            sim_cache_give_up(sim, &p->disk, file, effect);
        } else {
            sim_file_give_up(sim, file, file->writes.tail);
        }
    }
    job = disk_job(sim, p, LANE_WRITE, disk_due(sim, p, effect), effect, err);
    disk_job_mark(job, file, file == NULL ? 0 : file->writes.tail);
    if (p->program != NULL) {
        sim_cache_submit(sim, &p->disk, effect, job);
    }
}

/* It completes like a rename that changes nothing. A slow disk does not delay it: the other
 * processes pay once for a file and its directory entry, and scenarios count on that. */
void sim_store_sync_folder(struct sim *sim, struct sim_process *p, const struct effect *effect,
                           struct sim_file *folder)
{
    struct sim_store *disk = &p->disk;
    enum err err = disk->set.eio || disk->set.fail_sync ? ERR_IO : ERR_OK;
    uint64_t due_us = disk_due(sim, p, effect);
    uint64_t latest_us = sim->now_us + SYNC_VARIED_MAX_US;
    struct sim_job *job = disk_job(sim, p, LANE_WRITE, MIN(due_us, latest_us), effect, err);

    job->kind = FX_RENAME;
    disk_job_mark(job, folder, 0);
    sim_cache_submit(sim, disk, effect, job);
}

static void disk_truncate(struct sim *sim, struct sim_process *p, const struct effect *effect,
                          struct sim_file *file)
{
    enum err err = p->disk.set.eio ? ERR_IO : ERR_OK;

    if (file == NULL) {
        err = err == ERR_OK ? ERR_MISSING : err;
    } else if (effect->size > file->size) {
        err = err == ERR_OK ? ERR_RANGE : err;
    } else if (err == ERR_OK && effect->size < file->size) {
        struct sim_write *write = sim_ring_push(sim, &file->writes);

        write->truncates = true;
        write->at_us = sim->now_us;
        write->offset = effect->size;
        write->len = file->size - effect->size;
        write->saved = sim_get(sim, write->len);
        memcpy(write->saved, file->at + effect->size, write->len);
        file->size = effect->size;
        sim_file_cut_holes(file);
    }
    if (file != NULL) {
        file->broken = file->broken && err != ERR_OK;
        file->uncut = err == ERR_IO;
    }
    disk_job_mark(disk_job(sim, p, LANE_WRITE, disk_due(sim, p, effect), effect, err), file,
                  file == NULL ? 0 : file->writes.tail);
}

static void disk_read(struct sim *sim, struct sim_process *p, const struct effect *effect,
                      const struct sim_file *file)
{
    enum err err = p->disk.set.eio ? ERR_IO : (file == NULL ? ERR_MISSING : ERR_OK);
    struct sim_job *job =
        disk_job(sim, p, LANE_READ, sim->now_us + p->disk.set.read_us, effect, err);

    if (err == ERR_OK && effect->offset < file->size && effect->length > 0) {
        job->len = MIN(file->size - effect->offset, effect->length);
        job->bytes = sim_get(sim, job->len);
        memcpy(job->bytes, file->at + effect->offset, job->len);
    }
}

/* The process does not wait for a rewrite, so it may append to the new file before it gets the
 * error. Those appends fail, too. */
static void disk_fail_rewrite(struct sim_store *disk, const struct effect *effect,
                              struct sim_file *file)
{
    if (file != NULL) {
        file->broken = true;
    } else {
        disk->unmade = disk_name_sum(effect);
    }
}

static struct sim_relink *disk_record_relink(struct sim *sim, struct sim_store *disk,
                                             const struct effect *effect, struct sim_file *file)
{
    struct span to = effect->kind == FX_RENAME ? effect->bytes : effect->name;
    struct sim_file *old =
        effect->kind == FX_RENAME ? sim_file_find(disk, (enum file_dir)effect->dir, to) : file;
    struct sim_relink *relink =
        sim_ring_push(sim, &disk->journals[sim_device(disk, effect->dir)].relinks);

    relink->kind = effect->kind;
    relink->old = effect->kind == FX_REMOVE ? NULL : old;
    if (old != NULL) {
        sim_file_unlink(disk, old);
    }
    if (effect->kind == FX_REPLACE) {
        file = sim_file_make(sim, (enum file_dir)effect->dir, to);
        sim_file_resize(sim, file, effect->bytes.len);
        if (effect->bytes.len > 0) {
            memcpy(file->at, effect->bytes.at, effect->bytes.len);
        }
        file->entry_durable = true;
        sim_file_link(sim, disk, file);
    } else if (effect->kind == FX_RENAME) {
        sim_file_unlink(disk, file);
        relink->from_len = file->name_len;
        memcpy(relink->from, file->name, sizeof(relink->from));
        sim_file_name(file, (const char *)to.at, (uint32_t)to.len);
        sim_file_link(sim, disk, file);
    }
    relink->file = file;
    file->refs++;
    if (relink->old != NULL) {
        relink->old->refs++;
    }
    return relink;
}

/* A change of the directory: visible at once, durable when its job is done. */
static void disk_relink(struct sim *sim, struct sim_process *p, const struct effect *effect,
                        struct sim_file *file)
{
    struct sim_store *disk = &p->disk;
    struct sim_disk_journal *journal = &disk->journals[sim_device(disk, effect->dir)];
    enum err err = disk->set.eio ? ERR_IO : ERR_OK;

    if (err == ERR_OK && effect->kind != FX_REPLACE && file == NULL) {
        err = ERR_MISSING;
    }
    if (err == ERR_OK && effect->kind == FX_REPLACE && disk->set.full) {
        err = ERR_NO_SPACE;
    }
    if (err == ERR_OK && effect->kind == FX_REPLACE && disk->set.fail_sync) {
        err = ERR_IO;
    }
    if (err == ERR_OK && !(effect->kind == FX_RENAME && span_equal(effect->bytes, effect->name))) {
        file = disk_record_relink(sim, disk, effect, file)->file;
        journal->told = disk_is_at_once(disk, effect) ? journal->relinks.tail : journal->told;
    } else if (effect->kind == FX_REPLACE && effect->no_barrier == 1) {
        disk_fail_rewrite(disk, effect, file);
    }
    disk_job_mark(disk_job(sim, p, LANE_WRITE, disk_due(sim, p, effect), effect, err),
                  effect->kind == FX_RENAME && err == ERR_OK ? file : NULL, journal->relinks.tail);
}

/* "Right after" a replace means once it is durable: the crash waits for that. */
static bool disk_allow_replace(struct sim *sim, struct sim_process *p, const struct effect *effect)
{
    uint8_t pending_crash = p->pending_crash;
    bool allowed = sim_allow(sim, p, SIM_AT_REPLACE, effect);

    p->crash_after_replace = 0;
    if (allowed && effect->no_barrier == 0 && p->pending_crash != pending_crash) {
        p->crash_after_replace = p->pending_crash;
        p->pending_crash = pending_crash;
    }
    return allowed;
}

void sim_set_glitch(struct sim *sim, uint32_t process, enum sim_disk_glitch kind, uint64_t nth,
                    uint64_t late_us)
{
    sim->processes[process]->disk.glitch_late_us = late_us;
    sim->processes[process]->disk.glitch = kind;
    sim->processes[process]->disk.glitch_nth = nth;
}

/* Without its delay, the error would take `usual_us`. */
static void disk_note_glitch(const struct sim *sim, struct sim_store *disk, uint64_t usual_us)
{
    disk->glitch_us = MAX(sim->now_us + MAX(usual_us, disk->glitch_late_us), disk->late_end_us);
    disk->late_end_us = MAX(sim->now_us + disk->glitch_late_us, disk->late_end_us);
}

bool sim_take_glitch(struct sim *sim, uint32_t process, enum sim_disk_glitch kind)
{
    struct sim_store *disk = &sim->processes[process]->disk;

    if (disk->glitch_nth == 0 || disk->glitch != kind || --disk->glitch_nth > 0) {
        return false;
    }
    disk_note_glitch(sim, disk, 0);
    return true;
}

bool sim_has_glitch(const struct sim *sim, uint32_t process)
{
    return sim->processes[process]->disk.glitch_nth > 0;
}

uint64_t sim_glitch_wait_us(const struct sim *sim, uint32_t process)
{
    return MAX(sim->processes[process]->disk.late_end_us, sim->now_us) - sim->now_us;
}

uint64_t sim_glitch_us(const struct sim *sim, uint32_t process)
{
    return sim->processes[process]->disk.glitch_us;
}

/* Count an effect. If it is the one to fail, this changes disk->set, which the caller restores. */
static bool disk_glitches(struct sim *sim, struct sim_store *disk, const struct effect *effect)
{
    bool counts = disk->glitch == SIM_GLITCH_EIO || effect->kind == FX_REPLACE ||
                  effect->kind == (disk->glitch == SIM_GLITCH_SYNC ? FX_SYNC : FX_APPEND);

    if (!counts || --disk->glitch_nth > 0) {
        return false;
    }
    disk->set.eio = disk->set.eio || disk->glitch == SIM_GLITCH_EIO;
    disk->set.full = disk->set.full || disk->glitch == SIM_GLITCH_FULL;
    disk->set.fail_sync = disk->set.fail_sync || disk->glitch == SIM_GLITCH_SYNC;
    disk_note_glitch(sim, disk, disk->set.sync_max_us + disk->set.read_us);
    return true;
}

void sim_store_effect(struct sim *sim, struct sim_process *p, const struct effect *effect)
{
    struct sim_file *file;
    struct sim_disk set;
    bool glitches;

    if (effect->name.len == 0 || effect->name.len > SIM_FILE_NAME_MAX ||
        (effect->kind == FX_RENAME &&
         (effect->bytes.len == 0 || effect->bytes.len > SIM_FILE_NAME_MAX)) ||
        effect->dir > DIR_CONF) {
        sim_fault(sim, p->index, "step contract",
                  span_text("a file effect has an invalid file name"));
        return;
    }
    if ((effect->kind == FX_APPEND && !sim_allow(sim, p, SIM_AT_APPEND, effect)) ||
        (effect->kind == FX_SYNC && !sim_allow(sim, p, SIM_AT_SYNC, effect)) ||
        (effect->kind == FX_REPLACE && !disk_allow_replace(sim, p, effect))) {
        return;
    }
    file = sim_file_find(&p->disk, (enum file_dir)effect->dir, effect->name);
    set = p->disk.set;
    /* The kernel of a program has counted its other calls. */
    glitches = p->disk.glitch_nth > 0 && (p->program == NULL || effect->kind == FX_SYNC) &&
               disk_glitches(sim, &p->disk, effect);
    if (p->program != NULL) {
        sim_cache_effect(sim, p, effect);
    } else if (effect->kind == FX_APPEND) {
        disk_append(sim, p, effect, file);
    } else if (effect->kind == FX_SYNC) {
        sim_store_sync(sim, p, effect, file);
    } else if (effect->kind == FX_READ) {
        disk_read(sim, p, effect, file);
    } else if (effect->kind == FX_TRUNCATE) {
        disk_truncate(sim, p, effect, file);
    } else {
        disk_relink(sim, p, effect, file);
        if (effect->kind == FX_REPLACE && effect->no_barrier == 0) {
            p->barrier = true;
            p->rest_tag = effect->tag;
        }
    }
    if (glitches) {
        p->disk.set = set;
    }
}

/* ---- completion ---- */
/* A job is done: its changes become durable. */
static void disk_settle(struct sim *sim, struct sim_process *p, struct sim_disk_journal *journal,
                        const struct sim_job *job)
{
    if (job->err != ERR_OK) {
        return;
    }
    if (p->disk.set.lie) {
        sim_impact_if(sim, job->kind != FX_APPEND && job->kind != FX_READ, SIM_IMPACT_SYNC_IGNORED,
                      p->index, p->index);
        if (job->kind == FX_SYNC || job->kind == FX_TRUNCATE) {
            job->file->told = job->mark;
            job->file->lied = true;
        } else if (job->kind == FX_RENAME || job->kind == FX_REPLACE || job->kind == FX_REMOVE) {
            journal->told = MAX(job->mark, journal->told);
        }
        return;
    }
    if (job->range.end != 0) {
        ranges_save(sim, job);
    } else if (job->kind == FX_SYNC || job->kind == FX_TRUNCATE) {
        sim_file_settle(sim, job->file, job->mark);
    } else if (job->kind == FX_RENAME || job->kind == FX_REPLACE || job->kind == FX_REMOVE) {
        ENSURE(job->mark <= journal->relinks.tail);
        sim_relinks_settle(sim, journal, job->mark);
        if (job->file != NULL) {
            job->file->entry_durable = true;
        }
    }
    if (p->program != NULL && job->file != NULL) {
        sim_entries_sync(sim, &p->disk, job);
    }
}

static void disk_tell(struct sim *sim, struct sim_process *p, const struct sim_job *job)
{
    struct input in;

    if (job->kind == FX_READ) {
        in.kind = IN_DATA;
        in.data.tag = job->tag;
        in.data.err = job->err;
        in.data.span = span_make(job->bytes, job->len);
        sim_give(sim, p, &in, false);
        return;
    }
    if (job->kind == FX_SYNC && job->err == ERR_OK) {
        sim->counts.syncs++;
    }
    if (job->barrier) {
        sim->counts.events++;
        sim_replace_done(sim, p, job->err);
        return;
    }
    if (job->tag == 0 && job->err == ERR_OK) {
        sim->counts.events++;
        return;
    }
    in.kind = IN_DONE;
    in.done.tag = job->tag;
    in.done.err = job->err;
    in.done.took_us = 0;
    sim_give(sim, p, &in, job->kind == FX_SYNC && job->err == ERR_OK);
}

void sim_lane_due(struct sim *sim, struct sim_process *p, uint32_t index)
{
    struct sim_lane *lane = &p->disk.lanes[index];
    struct sim_job job;

    lane->token = 0;
    if (ring_count(&lane->jobs) == 0) {
        return;
    }
    if (sim_store_is_stalled(&p->disk, index / DEVICE_LANES)) {
        sim_impact_if(sim, true, SIM_IMPACT_STALLED, p->index, p->index);
        lane->waiting = true;
        return;
    }
    job = *(const struct sim_job *)ring_at(&lane->jobs, 0);
    ENSURE(job.due_us <= sim->now_us);
    ENSURE(job.asked_us >= lane->done_us); /* loss_done relies on the order of a lane */
    ring_pop(&lane->jobs);
    lane->done_us = job.asked_us;
    disk_arm(sim, p, index);
    disk_settle(sim, p, &p->disk.journals[index / DEVICE_LANES], &job);
    if (p->up && job.incarnation == p->incarnation) {
        disk_tell(sim, p, &job);
    }
    if (job.bytes != NULL) {
        sim_put(sim, job.bytes, job.len);
    }
    if (job.file != NULL) {
        ENSURE(job.file->refs > 0);
        job.file->refs--;
        sim_file_free(sim, job.file);
    }
}
