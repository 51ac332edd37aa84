#include "command/json.h"
#include "sim/byzantine.h"
#include "sim/cmd/commands.h"
#include "sim/load/options.h"
#include "sim/search/limits.h"
#include "sim/search/stop.h"
#include "sim/source/random/calm_order.h"
#include "sim/source/random/world.h"

#include <string.h>

/* sim_mutants.c - `sim mutants`: measures how soon random worlds find the bugs that a protocol can
 * plant in itself (GUEST_PLANTED). If they find none, a clean fuzzing run proves little. */

#define MUTANT_WORLDS 5000u
#define WORDS_BYTES   (CAMPAIGN_WITH_BYTES + 1 + FINDING_NAME_BYTES)

enum mutants_option {
    MUTANTS_PROFILE,
    MUTANTS_OMIT,
    MUTANTS_FAULTY,
    MUTANTS_WITH,
    MUTANTS_SEEDS,
    MUTANTS_JSON
};
static const struct cli_option mutants_options[] = {
    [MUTANTS_PROFILE] = {"profile", 0, "P",
                         "the faults to inject, as for `sim fuzz`, with its default"},
    [MUTANTS_OMIT] = {"omit", 0, "KINDS", "kinds of faults not to inject, such as crash,cut"},
    [MUTANTS_FAULTY] = {"faulty", 0, "N", "number of Byzantine servers in a world that has any"},
    [MUTANTS_WITH] = {"with", 0, "WORDS", "options to add to the `cluster` line of every world"},
    [MUTANTS_SEEDS] = {"seeds", 0, "A..B", "range of seeds to try for each bug (default: 1..5000)"},
    [MUTANTS_JSON] = {"json", 0, NULL, "print one JSON object per bug"},
};

struct settings {
    struct world_options ask;
    uint64_t first, last;
    bool json;
};

static void print_row(const struct settings *settings, const char *with,
                      const struct campaign_outcome *outcome, uint64_t worlds, uint64_t cpu_us)
{
    bool found = outcome->result != RUN_GOOD;

    if (settings->json) {
        struct json json = json_begin_file(stdout);

        json_put_str(&json, "fault", with);
        json_put_bool(&json, "found", found);
        json_put_u64(&json, "worlds", worlds);
        json_put_u64(&json, "seed", found ? outcome->seed : 0);
        json_put_seconds(&json, "cpu_seconds", cpu_us);
        json_put_str(&json, "check", outcome->name);
        json_end_line(&json);
    } else if (found) {
        printf("%-24s found in world %llu, after %llu.%llu s: %s\n", with,
               (unsigned long long)worlds, (unsigned long long)(cpu_us / 1000000),
               (unsigned long long)(cpu_us % 1000000 / 100000), outcome->name);
    } else {
        printf("%-24s %sNOT FOUND%s in %llu worlds\n", with, cli_colour(stdout, CLI_RED),
               cli_colour(stdout, CLI_PLAIN), (unsigned long long)worlds);
    }
    fflush(stdout);
}

/* The words of --with, and then the choice of a bug, which overrides them. */
static const char *join_words(const struct settings *settings, const char *bug,
                              char buffer[WORDS_BYTES])
{
    snprintf(buffer, WORDS_BYTES, "%s%s%s", settings->ask.with == NULL ? "" : settings->ask.with,
             settings->ask.with == NULL ? "" : " ", bug);
    return buffer;
}

/* Does the world have a finding even without the deliberate bug? `outcome` then becomes that. */
static bool fails_without(const struct world_options *ask, const char *with, struct bytes *text,
                          struct campaign_outcome *outcome)
{
    struct world_options plain = *ask;
    struct campaign_outcome without;

    plain.with = with;
    if (!campaign_play(&plain, text, &without, NULL, NULL) || !campaign_is_finding(&without)) {
        return false;
    }
    *outcome = without;
    return true;
}

/* Run worlds with the options `with` until one fails because of them. */
static int hunt(const struct settings *settings, const char *with, const char *without)
{
    struct world_options ask = settings->ask;
    struct campaign_outcome outcome = {.result = RUN_GOOD};
    struct mem_heap heap;
    struct bytes text;
    uint64_t worlds = 0;
    uint64_t cpu_us = 0;
    uint64_t unrelated = 0;
    uint64_t losses = 0;
    char planted[WORDS_BYTES];
    char plain[WORDS_BYTES];
    bool good = true;

    mem_heap_init(&heap, UINT64_MAX);
    bytes_init(&text, &heap.mem);
    ask.with = join_words(settings, with, planted);
    calm_order_learn(&ask);
    while (good && outcome.result == RUN_GOOD && !outcome.invalid &&
           worlds <= settings->last - settings->first) {
        ask.seed = settings->first + worlds++;
        good = campaign_play(&ask, &text, &outcome, NULL, NULL);
        cpu_us += outcome.cpu_us;
        if (outcome.lost && losses++ == 0) {
            fprintf(
                cli_message(),
                "%s: warning: seed %llu has more faulty servers than the protocol tolerates, so "
                "its violation is an expected loss; such worlds do not count\n",
                with, (unsigned long long)ask.seed);
        }
        if (outcome.result == RUN_UNDECIDED || outcome.lost) { /* it has not detected the bug */
            outcome = (struct campaign_outcome){.result = RUN_GOOD};
        }
        if (good && outcome.result != RUN_GOOD && !outcome.invalid &&
            fails_without(&ask, join_words(settings, without, plain), &text, &outcome)) {
            if (unrelated++ == 0) {
                fprintf(
                    cli_message(),
                    "%s: warning: seed %llu violates %s even without this bug, so such worlds do "
                    "not count\n",
                    with, (unsigned long long)ask.seed, outcome.name);
            }
            outcome = (struct campaign_outcome){.result = RUN_GOOD};
        }
        good = good && !stop_asked();
    }
    bytes_drop(&text);
    if (!good) {
        return stop_asked() ? CLI_OK : CLI_DEFECT;
    }
    if (outcome.invalid) {
        ask.with = settings->ask.with; /* the rest is not from the user */
        return campaign_invalid(&ask, ask.seed, outcome.note);
    }
    print_row(settings, with, &outcome, worlds, cpu_us);
    return outcome.result == RUN_GOOD ? CLI_VIOLATED : CLI_OK;
}

/* Try each value of the option except the default. Sets `any` if there is one. */
static int hunt_option(const struct settings *settings, const struct guest_param *option, bool *any)
{
    const char *word = option->words;
    char without[FINDING_NAME_BYTES];
    int result = CLI_OK;

    snprintf(without, sizeof(without), "%s=%s", option->name, option->standard);
    while (*word != 0) {
        size_t len = strcspn(word, "|");
        char with[FINDING_NAME_BYTES];

        snprintf(with, sizeof(with), "%s=%.*s", option->name, (int)len, word);
        if (!span_is(span_make(word, len), option->standard)) {
            *any = true;
            result = stop_asked() ? result : cli_worse(result, hunt(settings, with, without));
        }
        word += len + (word[len] == '|' ? 1 : 0);
    }
    return result;
}

static bool option_set(struct settings *settings, enum mutants_option option, const char *value)
{
    switch (option) {
    case MUTANTS_PROFILE:
        return campaign_profile_parse(value, &settings->ask);
    case MUTANTS_OMIT:
        return campaign_kinds_parse("--omit", value, &settings->ask.omit);
    case MUTANTS_FAULTY:
        return campaign_faulty_parse(value, &settings->ask);
    case MUTANTS_WITH:
        return campaign_with_parse(value, &settings->ask);
    case MUTANTS_SEEDS:
        cli_seeds_warn_if_single(value);
        return cli_range("seeds", value, &settings->first, &settings->last);
    case MUTANTS_JSON:
        settings->json = true;
        return true;
    }
    return false;
}

static void warn_options(const struct world_options *ask)
{
    if ((campaign_kinds_possible(ask, 0) & ask->omit) != ask->omit) {
        cli_option_warn("omit",
                        "one of these kinds of faults does not occur in this profile anyway");
    }
    if (ask->faulty != 0 && !campaign_is_byzantine(ask)) {
        cli_option_warn("faulty", "this option has no effect, because the profile has no Byzantine "
                                  "nodes; add --profile byzantine");
    }
}

static int sim_mutants_main(const struct cli_command *command, int argc, char **argv)
{
    struct cli_parse parse = {.command = command, .argc = argc, .argv = argv};
    const struct guest *guest = campaign_guest();
    struct settings settings = {.ask = {.guest = guest}, .first = 1, .last = MUTANT_WORLDS};
    const char *value;
    bool any = false;
    int result = CLI_OK;
    int option;

    while ((option = cli_next(&parse, &value)) != CLI_END) {
        if (option == CLI_HELP || option == CLI_BAD) {
            return option == CLI_HELP ? CLI_OK : CLI_USAGE;
        }
        if (option == CLI_WORD) {
            cli_error(
                command->name,
                "this command takes no FILE, because it generates its own scenarios (see --help)");
            return CLI_USAGE;
        }
        if (!option_set(&settings, (enum mutants_option)option, value)) {
            return CLI_USAGE;
        }
    }
    if ((parse.given >> MUTANTS_PROFILE & 1) == 0) {
        settings.ask.profile = campaign_default_profile(&settings.ask);
    }
    if (!campaign_is_possible() || !campaign_faulty_fits(&settings.ask)) {
        return CLI_USAGE;
    }
    warn_options(&settings.ask);
    settings.ask.omit = random_omit_stronger(guest, settings.ask.omit);
    stop_catch();
    for (uint32_t i = 0; i < guest->option_count; i++) {
        const struct guest_param *planted = &guest->options[i];

        if ((planted->flags & GUEST_PLANTED) != 0 && planted->kind == GUEST_CHOICE &&
            planted->standard != NULL) {
            result = cli_worse(result, hunt_option(&settings, planted, &any));
        }
    }
    if (!any) {
        cli_error(guest->name,
                  "this protocol defines no deliberate bugs; add some (see "
                  "docs/your-system/protocols.md), or select another protocol with --guest NAME");
        return CLI_USAGE;
    }
    return stop_exit(result);
}

const struct cli_command cli_sim_mutants = {
    .name = "sim mutants",
    .usage = "sim mutants [--profile P] [--omit KINDS] [--faulty N] [--with WORDS] [--seeds A..B]",
    .summary = "Enables each of a protocol's deliberate bugs in turn, and reports how quickly "
               "fuzzing detects it.\n"
               "The report names the check that detected each bug.\n"
               "Exit code: 0 all bugs were detected, 1 a bug was missed, 2 the protocol defines no "
               "deliberate bugs.",
    .example = "terrarium sim mutants --guest twophase",
    CLI_OPTIONS(mutants_options),
    .page = "docs/your-system/protocols.md",
    .shared = &cli_guest_options,
    .run = sim_mutants_main,
};
