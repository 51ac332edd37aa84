/* runner_steer.c - an interactive run: the caller advances time and injects faults by command. */
#include "sim/runner/play/play_in.h"

#include "base/ensure.h"
#include "sim/runner/evidence/runner_warn.h"
#include "sim/runner/lines/runner_act.h"
#include "sim/runner/lines/runner_chain.h"

#include <stdlib.h>

bool run_open(struct run *run, const struct run_options *options, struct run_report *report)
{
    run_reset(run, options);
    *report = (struct run_report){.seed = options->seed};
    if (!run_set_up(run)) {
        report->result = RUN_DEFECT;
        memcpy(report->defect, run->defect, sizeof(report->defect));
        run_close(run);
        return false;
    }
    for (uint32_t p = 0; p < run->process_count; p++) {
        sim_start(run->sim, p);
    }
    run_chains_start(run);
    return true;
}

bool run_go(struct run *run, uint64_t until_us, struct sim_finding *finding)
{
    sim_run(run->sim, until_us);
    return !sim_get_finding(run->sim, finding) && !run->failed;
}

const char *run_order(struct run *run, const struct scenario *orders)
{
    const struct scenario *own = run->scenario;
    const struct run_where nowhere = {.self = SIM_NONE, .peer = SIM_NONE};

    uint32_t first = own->line_count;
    const struct run_noop *noops;
    uint32_t noop_count;

    ENSURE(orders->error_count == 0 && orders->name_count == own->name_count);
    while (first > 0 && own->lines[first - 1].kind == SCN_BLANK) {
        first--; /* after a final newline, appended text continues the empty last line */
    }
    run_warnings_clear(run);
    run->scenario = orders;
    for (uint32_t i = first; i < orders->line_count; i++) {
        if (orders->lines[i].kind == SCN_AT) {
            run_actions(run, i, &nowhere);
        }
    }
    run->scenario = own;
    noops = run_warnings(run, &noop_count);
    return noop_count > 0 ? noops[0].why : NULL;
}

void run_close(struct run *run)
{
    if (run->sim != NULL) {
        sim_close(run->sim);
        run->sim = NULL;
    }
}

/* ---- saving and restoring ---- */

struct run_image {
    struct bump_image *memory;
    struct sim_image *world;
    char block[]; /* see run_bytes */
};

struct run_image *run_save(const struct run *run)
{
    struct run_image *image = calloc(1, sizeof(*image) + run_bytes());

    if (image == NULL) {
        return NULL;
    }
    memcpy(image->block, run, run_bytes());
    image->memory = bump_save(&run->bump);
    image->world = sim_save(run->sim);
    if (image->memory == NULL || image->world == NULL) {
        run_image_drop(image);
        return NULL;
    }
    return image;
}

void run_load(struct run *run, const struct run_image *image)
{
    struct bump bump = run->bump;

    bump_load(&bump, image->memory);
    memcpy(run, image->block, run_bytes());
    run->bump = bump;
    sim_load(run->sim, image->world);
}

void run_image_drop(struct run_image *image)
{
    if (image != NULL) {
        bump_image_drop(image->memory);
        sim_image_drop(image->world);
        free(image);
    }
}
