#include "sim/runner/faults/runner_disk.h"

#include "base/ensure.h"
#include "base/hash.h"
#include "sim/runner/builtin.h"
#include "sim/runner/evidence/runner_obligations.h"
#include "sim/runner/faults/faults_in.h"
#include "sim/runner/faults/runner_fault_free.h"
#include "sim/runner/runner_hooks.h"
#include "sim/runner/runner_match.h"
#include "sim/world/faults.h"
#include "sim/world/program.h"
#include "sim/world/twin.h"

#define DAMAGE_SECTOR 512u /* default number of bytes to corrupt */

struct run_disks {
    /* Each is by process, and NULL until it is needed. */
    struct sim_disk *bases;
    struct run_backup **backups, **first_files;
};
RUN_STRUCT_SIZE(disks);

static void note_corruption(struct run *run, uint32_t process, uint64_t file, bool awaits_power)
{
    if (run->has_program) {
        run->hooks->corruption(run, process, file, awaits_power);
    }
}

/* ---- settings ---- */

bool run_disk_remember(struct run *run)
{
    if (run->disks->bases != NULL) {
        return true;
    }
    run->disks->bases = run_get(run, run->process_count * sizeof(*run->disks->bases));
    for (uint32_t i = 0; run->disks->bases != NULL && i < run->process_count; i++) {
        sim_get_disk(run->sim, i, &run->disks->bases[i]);
    }
    return run->disks->bases != NULL;
}

struct sim_disk *run_base_disk(const struct run *run, uint32_t process)
{
    ENSURE(process < run->process_count);
    return run->disks->bases == NULL ? NULL : &run->disks->bases[process];
}

/* A directory on a shared device cannot stall alone: the whole device stalls. */
static void disk_set_stall(struct sim_disk *disk, const struct sim_disk *base,
                           const struct scn_arg *dir, bool on)
{
    if (dir->given && disk->separate) {
        uint32_t bit = 1u << dir->number;

        disk->stall_dirs = (uint8_t)(on ? disk->stall_dirs | bit : disk->stall_dirs & ~bit);
    } else {
        disk->stall = on || base->stall;
    }
}

/* Does the line fail a single operation? */
static bool disk_set_glitch(struct run *run, uint32_t process, enum scn_fault fault,
                            const struct scn_arg *args, bool on)
{
    const bool is_short = fault == SCN_FULL && args[1].given;
    const struct scn_arg *late = &args[fault == SCN_FULL ? 2 : 1];
    enum sim_disk_glitch kind = is_short ? SIM_GLITCH_SHORT : SIM_GLITCH_FULL;

    if ((fault != SCN_EIO && fault != SCN_FULL && fault != SCN_FAIL_FSYNC) ||
        !(args[0].given || is_short)) {
        return false;
    }
    if (is_short && !sim_is_program(run->sim, process)) {
        return true; /* the step contract has no short writes, so the line stays without effect */
    }
    if (fault != SCN_FULL) {
        kind = fault == SCN_EIO ? SIM_GLITCH_EIO : SIM_GLITCH_SYNC;
    }
    sim_set_glitch(run->sim, process, kind,
                   !on             ? 0
                   : args[0].given ? (uint64_t)args[0].number
                                   : 1,
                   late->given && sim_is_program(run->sim, process) ? (uint64_t)late->number : 0);
    return true;
}

static bool disk_has_fault(const struct sim_disk *disk, const struct sim_disk *base)
{
    return disk->lie || disk->eio || disk->full || disk->fail_sync || disk->stall ||
           disk->stall_dirs != 0 || disk->sync_min_us != base->sync_min_us ||
           disk->sync_max_us != base->sync_max_us;
}

static void disk_set(struct run *run, uint32_t process, enum scn_fault fault,
                     const struct scn_arg *args, bool on)
{
    const struct sim_disk *base;
    struct sim_disk disk;

    if (disk_set_glitch(run, process, fault, args, on) || !run_disk_remember(run)) {
        return;
    }
    base = &run->disks->bases[process];
    sim_get_disk(run->sim, process, &disk);
    if (disk.sync_max_us > base->sync_max_us) {
        uint64_t done_us = sim_now(run->sim) + disk.sync_max_us; /* a sync may have just begun */

        run_note_slow_until(run, done_us);
        run_touch_slowly(run, process, done_us);
    } else if (disk.eio || disk.full || disk.fail_sync || disk.stall || disk.stall_dirs != 0) {
        run_touch(run, process, sim_now(run->sim));
    }
    switch (fault) {
    case SCN_LIE_FSYNC:
        disk.lie = on || base->lie;
        if (on) {
            run_await_sequel(run, IMPACT(POWERED_OFF), process);
            note_corruption(run, process, RUN_WHOLE_DISK, true);
        }
        break;
    case SCN_FAIL_FSYNC:
        disk.fail_sync = on || base->fail_sync;
        break;
    case SCN_EIO:
        disk.eio = on || base->eio;
        break;
    case SCN_FULL:
        disk.full = on || base->full;
        break;
    case SCN_STUCK:
        disk_set_stall(&disk, base, &args[0], on);
        break;
    case SCN_SLOW:
        if (on && args[0].number == disk.sync_min_us && args[0].number_high == disk.sync_max_us) {
            run_await_end(run, run->acting, 0, process, process);
        }
        disk.sync_min_us = on ? (uint32_t)args[0].number : base->sync_min_us;
        disk.sync_max_us = on ? (uint32_t)args[0].number_high : base->sync_max_us;
        break;
    case SCN_REPAIR:
        if (disk_has_fault(&disk, base) || sim_has_glitch(run->sim, process)) {
            sim_report_impact(run->sim, SIM_IMPACT_REPAIRED, process, process);
        }
        run_await_end(run, run->acting, IMPACTS_DISK, process, process);
        disk = *base;
        sim_set_glitch(run->sim, process, SIM_GLITCH_EIO, 0, 0);
        break;
    default:
        return;
    }
    sim_set_disk(run->sim, process, &disk);
}

void fault_disk_end(struct run *run, const struct fault *fault, uint32_t process)
{
    disk_set(run, process, fault->verb->fault, fault->args, false);
}

/* ---- corruption ---- */

/* The last matching file by directory and name, so the newest of numbered ones. False: none. */
static bool find_file(const struct run *run, uint32_t process, struct span pattern,
                      struct file_view *found)
{
    struct file_view file;
    bool is_found = false;

    for (uint32_t i = 0; sim_file_at(run->sim, process, i, &file); i++) {
        if (run_file_fits(pattern, file.name)) {
            *found = file;
            is_found = true;
        }
    }
    return is_found;
}

/* The nth matching data or log file, from 1, with a count that wraps around. A random world can
 * thus choose among files whose names it does not know. False: none matches. */
static bool find_nth_file(const struct run *run, uint32_t process, struct span pattern,
                          uint64_t nth, struct file_view *found)
{
    uint64_t count = 0;

    for (uint32_t i = 0; sim_file_at(run->sim, process, i, found); i++) {
        count += found->dir != DIR_CONF && run_file_fits(pattern, found->name) ? 1 : 0;
    }
    nth = count == 0 ? 0 : (nth - 1) % count + 1;
    for (uint32_t i = 0; nth > 0 && sim_file_at(run->sim, process, i, found); i++) {
        nth -= found->dir != DIR_CONF && run_file_fits(pattern, found->name) ? 1 : 0;
    }
    return count > 0;
}

/* The part of a file to corrupt. */
struct place {
    uint64_t from, len; /* `len` 0: not given */
};

/* ERR_MISSING: the file has no such record. */
static enum err find_place(const struct run *run, const struct scn_arg *args,
                           const struct file_view *file, struct place *place)
{
    const struct guest *guest = run->scenario->guest;
    const struct scn_arg *record = &args[SCN_PLACE_RECORD];

    *place = (struct place){.from = file->size / 2};
    if (record->given) {
        return guest->find_record != NULL &&
                       guest->find_record(file, record->number, &place->from, &place->len)
                   ? ERR_OK
                   : ERR_MISSING;
    }
    if (args[SCN_PLACE_BYTE].given) {
        place->from = (uint64_t)args[SCN_PLACE_BYTE].number;
    } else if (args[SCN_PLACE_AT].given && file->size > 0) {
        place->from = (file->size - 1) * (uint64_t)args[SCN_PLACE_AT].number / 1000000;
    }
    return ERR_OK;
}

static enum err blank(struct run *run, const struct scn_arg *args, uint32_t process,
                      const struct file_view *file, const struct place *place)
{
    uint64_t len = place->len > 0 ? place->len : DAMAGE_SECTOR;

    len = args[SCN_PLACE_BYTES].given ? (uint64_t)args[SCN_PLACE_BYTES].number : len;
    return sim_file_blank(run->sim, process, file, place->from, len);
}

static enum err misdirect(struct run *run, const struct scn_arg *args, uint32_t process,
                          const struct file_view *file)
{
    const struct scn_arg *byte = &args[SCN_MISDIRECT_BYTE];
    const struct scn_arg *to = &args[SCN_MISDIRECT_TO];

    if (file->size == 0) {
        return ERR_RANGE;
    }
    return sim_file_misdirect(run->sim, process, file,
                              byte->given ? (uint64_t)byte->number : file->size - 1,
                              to->given ? (uint64_t)to->number : file->size / 2);
}

static enum err damage_file(struct run *run, const struct fault *fault, uint32_t process,
                            const struct file_view *file)
{
    enum scn_fault kind = fault->verb->fault;
    struct place place;
    enum err err;

    if (kind == SCN_MISDIRECT) {
        return misdirect(run, fault->args, process, file);
    }
    if (kind == SCN_LOSE) {
        return sim_file_remove(run->sim, process, file->dir, file->name);
    }
    err = find_place(run, fault->args, file, &place);
    if (err != ERR_OK) {
        return err;
    }
    if (kind == SCN_BLANK_OUT) {
        return blank(run, fault->args, process, file, &place);
    }
    return kind == SCN_SHORTEN
               ? sim_file_shorten(run->sim, process, file, place.from)
               : sim_file_rot(run->sim, process, file->dir, file->name, place.from + place.len / 2);
}

/* Corrupt the file that the first parameter names. */
static void damage(struct run *run, const struct fault *fault, uint32_t process)
{
    const struct scn_arg *nth = &fault->args[fault->verb->param_count - 1];
    struct span pattern = fault->args[0].text;
    uint64_t number = RUN_WHOLE_DISK;
    struct file_view file;
    enum err err;

    if (nth->given ? !find_nth_file(run, process, pattern, (uint64_t)nth->number, &file)
                   : !find_file(run, process, pattern, &file)) {
        fault_noop(run, fault, RUN_NOOP_NO_FILE);
        return;
    }
    if (sim_is_program(run->sim, process) && fault->verb->fault != SCN_LOSE) {
        number = sim_file_get_status(run->sim, process, file.dir, file.name).number;
    }
    err = damage_file(run, fault, process, &file);
    if (err == ERR_OK) {
        note_corruption(run, process, number, false);
    } else {
        fault_noop(run, fault, err == ERR_MISSING ? RUN_NOOP_NO_RECORD : RUN_NOOP_SHORT_FILE);
    }
}

/* ---- backups ---- */

struct run_backup {
    uint32_t count;
    struct {
        struct file_view view;
        struct sim_file_status status; /* only of a program's file */
    } files[];
};

/* `*all` has an entry for each process. Returns the number of files. */
static uint32_t save_files(struct run *run, struct run_backup ***all, uint32_t process)
{
    struct run_backup *copy;
    struct file_view file;
    uint32_t count = 0;

    while (sim_file_at(run->sim, process, count, &file)) {
        count++;
    }
    if (*all == NULL) {
        *all = run_get(run, run->process_count * sizeof(struct run_backup *));
    }
    copy = run_get(run, sizeof(*copy) + count * sizeof(copy->files[0]));
    if (copy == NULL || *all == NULL) {
        return 0;
    }
    copy->count = 0;
    for (uint32_t i = 0; i < count && sim_file_at(run->sim, process, i, &file); i++) {
        if (file.dir != DIR_CONF) {
            if (sim_is_program(run->sim, process)) {
                copy->files[copy->count].status =
                    sim_file_get_status(run->sim, process, file.dir, file.name);
            }
            file.name = bump_copy(&run->bump, file.name);
            file.bytes = bump_copy(&run->bump, file.bytes);
            copy->files[copy->count++].view = file;
        }
    }
    (*all)[process] = copy;
    return copy->count;
}

static void load_files(struct run *run, const struct run_backup *copy, uint32_t process)
{
    sim_disk_wipe(run->sim, process, false);
    for (uint32_t i = 0; copy != NULL && i < copy->count; i++) {
        const struct file_view *file = &copy->files[i].view;

        (void)sim_file_put(run->sim, process, file->dir, file->name, file->bytes);
        if (sim_is_program(run->sim, process)) {
            sim_file_put_status(run->sim, process, file, &copy->files[i].status);
        }
    }
}

static void backup(struct run *run, uint32_t process)
{
    if (save_files(run, &run->disks->backups, process) > 0) {
        sim_report_impact(run->sim, SIM_IMPACT_SAVED, process, process);
    }
}

static void restore(struct run *run, const struct fault *fault, uint32_t process)
{
    if (run->disks->backups == NULL || run->disks->backups[process] == NULL) {
        fault_noop(run, fault, RUN_NOOP_NO_BACKUP);
    } else {
        load_files(run, run->disks->backups[process], process);
        note_corruption(run, process, RUN_WHOLE_DISK, false);
    }
}

void run_disk_keep_first(struct run *run, uint32_t process)
{
    if ((run->disks->first_files == NULL || run->disks->first_files[process] == NULL)) {
        (void)save_files(run, &run->disks->first_files, process);
    }
}

void run_disk_forget(struct run *run, uint32_t process)
{
    const uint32_t original = sim_original(run->sim, process);

    load_files(run, run->disks->first_files == NULL ? NULL : run->disks->first_files[original],
               process);
}

static uint64_t hash_files(const struct run *run, uint32_t process)
{
    struct file_view file;
    uint64_t hash = 0;

    for (uint32_t i = 0; sim_file_at(run->sim, process, i, &file); i++) {
        hash = hash_bytes(file.bytes, hash_bytes(file.name, hash + file.size));
    }
    return hash;
}

/* Zeros may overwrite zeros, and a backup may equal the files. */
static void change_files(struct run *run, const struct fault *fault, uint32_t process)
{
    bool open = fault->line != NULL && !run_is_met(run, fault->line->number, 0);
    uint64_t before = open ? hash_files(run, process) : 0;

    if (fault->verb->fault == SCN_WIPE) {
        sim_disk_wipe(run->sim, process, false);
        note_corruption(run, process, RUN_WHOLE_DISK, false);
    } else if (fault->verb->fault == SCN_RESTORE) {
        restore(run, fault, process);
    } else {
        damage(run, fault, process);
    }
    if (open && hash_files(run, process) != before) {
        sim_report_impact(run->sim, SIM_IMPACT_DAMAGED, process, process);
    }
}

void fault_disk_begin(struct run *run, const struct fault *fault, uint32_t process)
{
    enum scn_fault kind = fault->verb->fault;
    /* The world has the files of a real process only while that process is down. */
    bool needs_down = fault->verb->needs_down || run->options.outside != NULL;

    if (needs_down && sim_is_up(run->sim, process)) {
        fault_noop(run, fault, RUN_NOOP_NOT_DOWN);
    } else if (fault->verb->area == SCN_AREA_DISK) {
        disk_set(run, process, kind, fault->args, true);
        return;
    } else if (kind == SCN_BACKUP) {
        backup(run, process);
    } else {
        change_files(run, fault, process);
        if (!sim_is_up(run->sim, process)) {
            run_await_sequel(run, IMPACT(STARTED), process);
        }
    }
    fault_await_end(run, fault, process, process);
}
