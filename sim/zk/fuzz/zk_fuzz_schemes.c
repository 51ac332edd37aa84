/* zk_fuzz_schemes.c - Byzantine behaviours that take several lines, or a fault that makes them
 * possible. Single random alterations (zk_fuzz_byz.c) seldom add up to these. The <focus> is an
 * honest server. */
#include "base/array.h"
#include "base/ensure.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define REJOIN "at <from> break <focus> <-> <faulty>\n"
#define REELECT                                     \
    "at <from> isolate <focus> for [100..2000]ms\n" \
    "at +[50..1500]ms crash leader for [5..2000]ms\n"

static const struct {
    uint32_t kind;
    const char *lines;
} schemes[] = {
    {KIND_FALSE_HISTORY,
     "byz <faulty> on NOTIFICATION(leader=<faulty>) set epoch +[1..9] until <calm>\n" REELECT},
    {KIND_FALSE_HISTORY,
     "byz <faulty> on NOTIFICATION(leader=<faulty>) set zxid +[1..9999] until <calm>\n" REELECT},
    {KIND_FALSE_HISTORY, "byz <faulty> on NOTIFICATION set leader <focus> to <focus> until <calm>\n"
                         "byz <faulty> on ACKEPOCH set counter 0 until <calm>\n" REELECT},
    {KIND_FALSE_HISTORY, "byz <faulty> on NOTIFICATION(leader=<faulty>) set zxid 0 until <calm>\n"
                         "byz <faulty> on ACKEPOCH set zxid 0 until <calm>\n" REELECT},
    {KIND_FALSE_HISTORY, "byz <faulty> on ACKEPOCH set current +[1..9] until <calm>\n" REELECT},

    {KIND_FALSE_SNAPSHOT,
     "byz <faulty> on SNAP set counter +[1..9999] to <focus> from <from> until <until>\n" REJOIN},
    {KIND_FALSE_SNAPSHOT,
     "byz <faulty> on SNAP set counter -[1..9] to <focus> from <from> until <until>\n" REJOIN},
    {KIND_FALSE_SNAPSHOT,
     "byz <faulty> on SNAP set counter 0xffffffff to <focus> from <from> until <until>\n" REJOIN},
    {KIND_FALSE_SNAPSHOT,
     "byz <faulty> on SNAPSHOT swap \"/x\" \"/y\" to <focus> from <from> until <until>\n" REJOIN},
    {KIND_FALSE_SNAPSHOT, "byz <faulty> on SNAPSHOT swap \"BenWas\" \"BenHas\" to <focus> from "
                          "<from> until <until>\n" REJOIN},
    {KIND_FALSE_SNAPSHOT,
     "byz <faulty> on SNAPSHOT noise [1..999999] to <focus> from <from> until <until>\n" REJOIN},

    {KIND_FALSE_TRUNC,
     "byz <faulty> on DIFF set type TRUNC to <focus> from <from> until <until>\n"
     "byz <faulty> on DIFF set counter -[1..30] to <focus> from <from> until <until>\n" REJOIN},
    {KIND_FALSE_TRUNC,
     "byz <faulty> on DIFF set type TRUNC to <focus> from <from> until <until>\n"
     "byz <faulty> on DIFF set counter +[1..999] to <focus> from <from> until <until>\n" REJOIN},
    {KIND_FALSE_TRUNC,
     "byz <faulty> on DIFF set type TRUNC to <focus> from <from> until <until>\n"
     "byz <faulty> on DIFF set zxid 0 to <focus> from <from> until <until>\n" REJOIN},

    {KIND_EQUIVOCATE,
     "byz <faulty> on PROPOSAL swap \"/x0\" \"/x[1..7]\" to <focus> from <from> until <until>\n"},
    {KIND_EQUIVOCATE,
     "byz <faulty> on PROPOSAL set time +[1..9999] to <focus> from <from> until <until>\n"},
    {KIND_EQUIVOCATE,
     "byz <faulty> on REQUEST swap \"/x0\" \"/x[1..7]\" from <from> until <until>\n"},
    {KIND_EQUIVOCATE, "byz <faulty> on any swap \"/x0\" \"/x[1..7]\" to <focus> until <calm>\n"},

    {KIND_SKIP, "byz <faulty> on PROPOSAL withhold to <focus> from <from> until <until>\n"},
    {KIND_SKIP, "byz <faulty> on PROPOSAL withhold to <focus> from <from> until <until>\nbyz "
                "<faulty> on COMMIT withhold to <focus> from <from> until <until>\n"},
    {KIND_SKIP, "byz <faulty> on PROPOSAL withhold to <focus> from <from> until <until>\nbyz "
                "<faulty> on COMMIT withhold to <focus> from <from> until <until>\n" REELECT},

    {KIND_EARLY_COMMIT,
     "byz <faulty> on PROPOSAL set type INFORM to <focus> from <from> until <until>\n"},
    {KIND_EARLY_COMMIT,
     "byz <faulty> on PROPOSAL set type INFORM to <focus> from <from> until <until>\n"
     "byz <faulty> on PROPOSAL withhold to <others> from <from> until <until>\n"
     "at <from>\nat +[50..500]ms isolate <focus> for [2000..4000]ms\n"
     "at +0ms crash <faulty> for [5..500]ms\n"},
    {KIND_EARLY_COMMIT, "byz <faulty> on ACK set counter +1 from <from> until <until>\nat <from> "
                        "isolate <focus> for [100..2000]ms\n"},

    {KIND_WRONG_TYPE,
     "byz <faulty> on COMMIT set type COMMITANDACTIVATE to <focus> from <from> until <until>\n"},
    {KIND_WRONG_TYPE,
     "byz <faulty> on COMMIT set type [1..20] to <focus> from <from> until <until>\n"},
    {KIND_WRONG_TYPE,
     "byz <faulty> on PROPOSAL set type +[1..18] to <focus> from <from> until <until>\n"},
    {KIND_WRONG_TYPE,
     "byz <faulty> on DIFF set type +[1..7] to <focus> from <from> until <until>\n" REJOIN},
    {KIND_WRONG_TYPE,
     "byz <faulty> on DIFF set type -[1..12] to <focus> from <from> until <until>\n" REJOIN},
    {KIND_WRONG_TYPE, "byz <faulty> on ACK set type [1..20] from <from> until <until>\n"},
    {KIND_WRONG_TYPE, "byz <faulty> on ACKEPOCH set type -[1..17] from <from> until <until>\nat "
                      "<from> break <faulty> <-> leader\n"},

    {KIND_FALSE_SESSION,
     "byz <faulty> on PROPOSAL set op closeSession from <from> until <until>\n"},
    {KIND_FALSE_SESSION, "byz <faulty> on PROPOSAL(op=closeSession) set session +1 until <calm>\n"},
    {KIND_FALSE_SESSION,
     "byz <faulty> on PROPOSAL set time -[1..999999] from <from> until <until>\n"},
    {KIND_FALSE_SESSION, "byz <faulty> on REQUEST set session +1 from <from> until <until>\n"},
    {KIND_FALSE_SESSION, "byz <faulty> on REVALIDATE set session -1 until <calm>\n"},
    {KIND_FALSE_SESSION, "byz <faulty> on PING set session +1 from <from> until <until>\nbyz "
                         "<faulty> on CONFIRM withhold from <from> until <until>\n"},

    {KIND_FALSE_CONFIG,
     "byz <faulty> on NOTIFICATION swap \"version=1\" \"version=[2..9]\" until <calm>\n" REELECT},
    {KIND_FALSE_CONFIG,
     "byz <faulty> on NOTIFICATION swap \"version=1\" \"version=[2..9]\" until <calm>\n"
     "byz <faulty> on NOTIFICATION swap \"server.1=\" \"server.9=\" until <calm>\n" REELECT},
    {KIND_FALSE_CONFIG,
     "byz <faulty> on NEWLEADER swap \"version=1\" \"version=[2..9]\" from <from> until <until>\n"
     "byz <faulty> on NEWLEADER swap \"server.1=\" \"server.9=\" from <from> until "
     "<until>\n" REJOIN},
    {KIND_FALSE_CONFIG,
     "byz <faulty> on PROPOSAL swap \"server.1=\" \"server.9=\" to <focus> until <calm>\n"},
    {KIND_FALSE_CONFIG, "byz <faulty> on COMMITANDACTIVATE noise [1..999999] until <calm>\n"},

    {KIND_AMNESIA, "byz <faulty> on any forget from <from> until <calm>\n"},
    {KIND_AMNESIA, "byz <faulty> on ACKEPOCH forget until <calm>\n"},
    {KIND_AMNESIA, "byz <faulty> on NOTIFICATION forget from <from> until <calm>\n" REELECT},

    {KIND_DISRUPT, "byz <faulty> on PROPOSAL replay 0 until <calm>\n"},
    {KIND_DISRUPT, "byz <faulty> on NEWLEADER set epoch +1 to <focus> until <calm>\n"},
    {KIND_DISRUPT, "byz <faulty> on LEADERINFO set epoch 0x7fffffff to <focus> until <calm>\n"},
    {KIND_DISRUPT, "byz <faulty> on ACK set counter +[1000..9999] until <calm>\n"},
    {KIND_DISRUPT, "byz <faulty> on FOLLOWERINFO set sid <focus> until <calm>\n"
                   "byz <faulty> on ACK set counter +[1000..9999] until <calm>\n"},
};

static const char *choose_lines(struct fuzz *fuzz, uint32_t kind)
{
    uint64_t first = 0;
    uint64_t count = 0;

    for (uint64_t i = ARRAY_COUNT(schemes); i-- > 0;) {
        first = schemes[i].kind == kind ? i : first;
        count += schemes[i].kind == kind ? 1 : 0;
    }
    ENSURE(count > 0);
    return schemes[first + fuzz_below(fuzz, count)].lines;
}

void fuzz_put_scheme(struct fuzz *fuzz, uint32_t kind, uint64_t faulty)
{
    struct fuzz_scene *scene = &fuzz->scene;
    const char *lines = choose_lines(fuzz, kind);

    scene->faulty = faulty;
    do {
        scene->focus = fuzz_between(fuzz, 1, (uint64_t)fuzz->voters + fuzz->observers);
    } while (fuzz_is_faulty(fuzz, scene->focus));
    /* Early, while the first leader is likely to be in office. */
    scene->from_ms = fuzz_spread(fuzz, 200, fuzz->faults_ms - 1000);
    scene->until_ms = scene->from_ms + fuzz_spread(fuzz, 300, fuzz->faults_ms - scene->from_ms);
    fuzz_print(fuzz, lines);
}
