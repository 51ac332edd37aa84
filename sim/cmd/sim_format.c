#include "base/mem.h"
#include "command/files.h"
#include "sim/cmd/commands.h"
#include "sim/load/folders.h"
#include "sim/load/options.h"
#include "sim/load/scenarios.h"

#include <stdlib.h>
#include <string.h>

/* sim_format.c - `sim format`: writes scenario files in their canonical form. */

enum format_option {
    FORMAT_IN_PLACE,
    FORMAT_CHECK
};
static const struct cli_option format_options[] = {
    [FORMAT_IN_PLACE] = {"in-place", 'i', NULL, "rewrite the files that are not in canonical form"},
    [FORMAT_CHECK] =
        {"check", 0, NULL,
         "only list the files that are not in canonical form; exit with 1 if there are any"},
};

/* Compare `form` with the file, and rewrite the file if requested. */
static int format_again(const char *path, struct span form, bool in_place, bool check)
{
    struct cli_text text;
    bool differs;

    if (strcmp(path, "-") == 0) {
        cli_error(path, "-i and --check require a file; they do not work on standard input");
        return CLI_USAGE;
    }
    if (!cli_read(path, &text)) {
        return CLI_USAGE;
    }
    differs = !span_equal(form, span_make(text.at, text.len));
    free(text.at);
    if (differs && check) {
        printf("%s\n", path);
    }
    if (differs && in_place && !cli_write(path, form)) {
        return CLI_USAGE;
    }
    return differs && check ? CLI_VIOLATED : CLI_OK;
}

static int format_file(const char *path, bool in_place, bool check)
{
    struct scenario *scenario = cli_scenario_as_written(path);
    struct mem_heap heap;
    struct bytes out;
    int result = CLI_OK;

    if (scenario == NULL) {
        return CLI_USAGE;
    }
    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&out, &heap.mem);
    scenario_print(scenario, &out);
    if (in_place || check) {
        result = format_again(scenario->file, bytes_span(&out), in_place, check);
    } else {
        fwrite(out.at, 1, out.len, stdout);
    }
    bytes_drop(&out);
    scenario_drop(scenario);
    return result;
}

static int sim_format_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    struct cli_files files = {0};
    const char *value;
    bool in_place = false;
    bool check = false;
    int result = CLI_OK;
    int option;

    while ((option = cli_next(&parse, &value)) >= 0 || option == CLI_WORD) {
        in_place = in_place || option == FORMAT_IN_PLACE;
        check = check || option == FORMAT_CHECK;
        if (option == CLI_WORD && !cli_files_add(&files, value)) {
            result = CLI_USAGE;
        }
    }
    if (option == CLI_END && result == CLI_OK && files.count == 0) {
        cli_error(command->name, "expected a FILE (see --help)");
        result = CLI_USAGE;
    }
    for (uint32_t i = 0; option == CLI_END && i < files.count; i++) {
        result = cli_worse(result, format_file(files.paths[i], in_place, check));
    }
    cli_files_drop(&files);
    return option == CLI_BAD ? CLI_USAGE : result;
}

const struct cli_command cli_sim_format = {
    .name = "sim format",
    .usage = "sim format FILE|FOLDER... [-i | --check]",
    .summary = "Prints scenario files in their canonical form, comments included.",
    .example = "terrarium sim format -i scenarios",
    CLI_OPTIONS(format_options),
    .page = "docs/reference/scenario-language.md",
    .shared = &cli_scenario_options,
    .run = sim_format_main,
};
