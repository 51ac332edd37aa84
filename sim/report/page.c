#include "base/strings.h"
#include "command/command.h"
#include "command/files.h"
#include "sim/load/guests.h"
#include "sim/load/host.h"
#include "sim/report/likelihood.h"
#include "sim/report/view/view.h"

#include <stdlib.h>
#include <string.h>

/* page.c - the --view option of several commands: writes a run as an HTML page or a JSON
 * recording. */

bool cli_view_ready(const char *path)
{
    if (!span_has_suffix(span_text(path), ".html") && !span_has_suffix(span_text(path), ".json")) {
        cli_error(
            "--view",
            "expected a file name that ends in .html (for a page) or .json (for its data only)");
        return false;
    }
    return cli_can_write(path);
}

/* The module for the page: the file that the user named, or the built-in one. */
static struct span module_of(const struct cli_page *page, const struct guest *guest,
                             struct cli_text *file)
{
    if (page->module != NULL) {
        return cli_read(page->module, file) ? span_make(file->at, file->len) : span_text("");
    }
    return cli_host.module_for == NULL || cli_traits().has_commands ? span_text("")
                                                                    : cli_host.module_for(guest);
}

bool cli_view_module(const char *path)
{
    struct cli_text file;
    bool good = cli_read(path, &file);

    if (good && (file.len < 4 || memcmp(file.at, "\0asm", 4) != 0)) {
        cli_error(path, "not a WebAssembly module (see sim/browser/README.md)");
        good = false;
    }
    free(file.at);
    return good;
}

bool cli_view(const struct cli_page *page, struct view *view, const struct run *run,
              const struct run_report *report)
{
    struct cli_text file = {0};
    struct mem_heap heap;
    struct bytes recording;
    struct bytes out;
    bool good;

    if (report->defect[0] != 0 && report->sim_us == 0) {
        cli_error("--view", "cannot write the page, because the simulation did not start");
        return false;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&recording, &heap.mem);
    bytes_init(&out, &heap.mem);
    cli_likely(page, run, report, &out);
    if (out.len > 0) {
        view_add(view, bytes_span(&out));
        bytes_clear(&out);
    }
    view_write(view, run, report, &recording);
    if (span_has_suffix(span_text(page->path), ".html")) {
        view_page(bytes_span(&recording), module_of(page, run_scenario(run)->guest, &file),
                  cli_host.pack, &out);
    } else {
        bytes_raw(&out, recording.at, recording.len);
    }
    good = !recording.failed && !out.failed;
    if (!good) {
        cli_error("--view", "out of memory");
    }
    good = good && cli_write(page->path, bytes_span(&out));
    bytes_drop(&recording);
    bytes_drop(&out);
    free(file.at);
    return good;
}

bool cli_view_text(const struct cli_page *page, const char *name, struct span text, uint64_t seed)
{
    struct run_options options = {.seed = seed};
    struct view *view = view_make();
    struct scenario *scenario = NULL;
    struct run *run = NULL;
    struct run_report report;
    bool good = view != NULL && cli_parse_scenario(name, text, &scenario) == ERR_OK &&
                (run = run_make(scenario)) != NULL;

    if (good) {
        options.viewer = view_follow(view);
        run_play(run, &options, &report);
        good = cli_view(page, view, run, &report);
    } else {
        cli_error("--view", "cannot write the page, because the simulation did not start");
    }
    run_drop(run);
    scenario_drop(scenario);
    view_drop(view);
    return good;
}
