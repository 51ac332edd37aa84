/* runner_words.c - the words of the layer for unmodified programs. */
#include "sim/runner/output/output.h"

#include "sim/runner/builtin.h"

static const struct guest_condition conditions[] = {
    {"printed", output_printed_params, 3,
     "a program in {WHO} has printed a line that contains {TEXT}[ since this line was "
     "reached{again}]",
     output_ask_printed},
    {"exclusive", output_exclusive_params, 4,
     "at most one program[ of {by}] is between a line with {BEGIN} and a line with {END}[, not "
     "counting a program that is paused or has resumed less than {grace} ago]",
     output_ask_exclusive},
    {"increasing", output_increasing_params, 3,
     "the numbers that the programs[ of {by}] print after {TEXT} never decrease[ and never "
     "repeat{strictly}]",
     output_ask_increasing},
    {"finished", output_finished_params, 3,
     "each id in a line like {BEGIN}[ of {by}] is also in a line like {END}", output_ask_finished},
    {"once", output_pattern_params, 2, "no id is in two lines like {PATTERN}[ of {by}]",
     output_ask_once},
    {"agree", output_pattern_params, 2,
     "all lines like {PATTERN}[ of {by}] have the same value for a key", output_ask_agree},
    {"advanced", output_pattern_params, 2,
     "each program[ of {by}] has printed a line like {PATTERN} with a higher value than any "
     "before this line was reached",
     output_ask_advanced},
};

static const struct guest_verb verbs[] = {
    {"input", GUEST_ON_CLIENT, false, false, output_input_params, 1,
     "write the line {TEXT} to the standard input of the program", output_run_input},
    {"signal", GUEST_ON_NONE, false, false, output_signal_params, 2,
     "send the signal {SIGNAL} to the program of {WHO}", output_run_signal},
};

static const struct guest_role roles[] = {
    {"holder", false, "the programs that are between the two lines of an `exclusive` condition",
     output_resolve_holder},
};

#define COMMON_MEMBERS \
    .name = "programs", GUEST_TABLE(condition, conditions), GUEST_TABLE(verb, verbs)

struct layer programs_layer(bool with_holder)
{
    static const struct guest plain = {COMMON_MEMBERS};
    static const struct guest holding = {COMMON_MEMBERS, GUEST_TABLE(role, roles)};

    return (struct layer){.kind = LAYER_PROGRAMS, .guest = with_holder ? &holding : &plain};
}
