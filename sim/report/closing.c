#include "sim/report/closing.h"

#include "command/command.h"

#include <string.h>

static void print_count(const char *before, uint64_t count, const char *noun)
{
    printf("%s%llu %s%s", before, (unsigned long long)count, noun, cli_plural(count));
}

/* The details have been printed above. */
static const char *reason_without_finding(const struct verdict *verdict)
{
    if (verdict->refused) {
        return "the warnings above are errors";
    }
    return strcmp(verdict->word, "NOTHING-TESTED") == 0 ? "nothing was tested"
           : strcmp(verdict->word, "INCOMPLETE") == 0   ? "the search is incomplete"
           : verdict->exit_code == CLI_UNDECIDED        ? "the search could not decide"
                                                        : "see the error above";
}

static void print_word(const char *word, bool good)
{
    printf("%s%s%s: ", cli_colour(stdout, good ? CLI_GREEN : CLI_RED), word,
           cli_colour(stdout, CLI_PLAIN));
}

static void print_result(const struct closing *closing)
{
    const bool good = closing->verdict->exit_code == CLI_OK;

    if (!good && closing->failed > 0) {
        print_word("FAILED", false);
        if (!closing->calibration_failed) {
            print_count("", closing->failed, "world");
        } else if (closing->failed == 1) {
            fputs("a calibration run", stdout);
        } else {
            print_count("a calibration run and ", closing->failed - 1, "world");
        }
        printf(" %s a finding", closing->failed == 1 ? "has" : "have");
    } else if (!good && !closing->interrupted) {
        print_word("FAILED", false);
        fputs(reason_without_finding(closing->verdict), stdout);
    } else {
        print_word(closing->interrupted ? "INTERRUPTED" : "PASSED", !closing->interrupted);
        printf("no world has a %sfinding", closing->known > 0 ? "new " : "");
        if (closing->lost > 0) {
            print_count(", apart from expected losses in ", closing->lost, "world");
        }
    }
}

void closing_print(const struct closing *closing)
{
    const uint64_t operations = evidence_all(closing->evidence, EVIDENCE_OPERATIONS);

    print_result(closing);
    /* A new connection may have a long handshake, so a few long requests prove nothing. */
    if (closing->failed == 0 && evidence_all(closing->evidence, EVIDENCE_UNPADDED) >
                                    9 * evidence_all(closing->evidence, EVIDENCE_PADDED)) {
        fputs("; large values were not tested, because the client ignores \"bytes\"", stdout);
    }
    if (closing->failed == 0 && closing->sheltered > 0) {
        print_count("; ", closing->sheltered, "server");
        fputs(" with test commands got no kills or disk faults, which need the line "
              "`tests host-faults=on`",
              stdout);
    }
    if (closing->worlds == 0 && closing->calibration_failed) {
        printf("\ntested: only the calibration\nnext:   %s\n", closing->next);
        return;
    }
    print_count("\ntested: ", closing->worlds, "world");
    if (operations > 0) { /* those that an application makes by itself are not counted */
        print_count(", ", operations, "operation");
    }
    print_count(", ", evidence_faults(closing->evidence), "fault");
    if (closing->pairs > 0) {
        printf("; %u %% of the %u pairs of an event and a fault",
               100 * closing->pairs_tried / closing->pairs, closing->pairs);
        if (closing->verdict->exit_code == CLI_OK && 2 * closing->pairs_tried < closing->pairs) {
            fputs(", so search longer", stdout);
        }
    }
    printf("\nnext:   %s\n", closing->next);
}
