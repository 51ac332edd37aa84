#include "base/array.h"
#include "base/ensure.h"
#include "base/text.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* - Byzantine behaviours that take several lines, or a fault that makes them possible. Single
 * random alterations (zk_fuzz_byz.c) seldom add up to these. Besides the placeholders of
 * fuzz_fill, the rows have:
 *   $F  the Byzantine server      $T  the start of the behaviour
 *   $V  an honest server          $W  "from $T until" its end
 *   $O  all other servers         $E  "until" the end of the fault phase */

#define REJOIN "at $T break $V <-> $F\n"
#define REELECT                            \
    "at $T isolate $V for [100..2000]ms\n" \
    "at +[50..1500]ms crash leader for [5..2000]ms\n"

static const struct {
    enum kind kind;
    const char *lines;
} schemes[] = {
    {KIND_FALSE_HISTORY, "byz $F on NOTIFICATION(leader=$F) set epoch +[1..9] $E\n" REELECT},
    {KIND_FALSE_HISTORY, "byz $F on NOTIFICATION(leader=$F) set zxid +[1..9999] $E\n" REELECT},
    {KIND_FALSE_HISTORY, "byz $F on NOTIFICATION set leader $V to $V $E\n"
                         "byz $F on ACKEPOCH set counter 0 $E\n" REELECT},
    {KIND_FALSE_HISTORY, "byz $F on NOTIFICATION(leader=$F) set zxid 0 $E\n"
                         "byz $F on ACKEPOCH set zxid 0 $E\n" REELECT},
    {KIND_FALSE_HISTORY, "byz $F on ACKEPOCH set current +[1..9] $E\n" REELECT},

    {KIND_FALSE_SNAPSHOT, "byz $F on SNAP set counter +[1..9999] to $V $W\n" REJOIN},
    {KIND_FALSE_SNAPSHOT, "byz $F on SNAP set counter -[1..9] to $V $W\n" REJOIN},
    {KIND_FALSE_SNAPSHOT, "byz $F on SNAP set counter 0xffffffff to $V $W\n" REJOIN},
    {KIND_FALSE_SNAPSHOT, "byz $F on SNAPSHOT swap \"/x\" \"/y\" to $V $W\n" REJOIN},
    {KIND_FALSE_SNAPSHOT, "byz $F on SNAPSHOT swap \"BenWas\" \"BenHas\" to $V $W\n" REJOIN},
    {KIND_FALSE_SNAPSHOT, "byz $F on SNAPSHOT noise [1..999999] to $V $W\n" REJOIN},

    {KIND_FALSE_TRUNC, "byz $F on DIFF set type TRUNC to $V $W\n"
                       "byz $F on DIFF set counter -[1..30] to $V $W\n" REJOIN},
    {KIND_FALSE_TRUNC, "byz $F on DIFF set type TRUNC to $V $W\n"
                       "byz $F on DIFF set counter +[1..999] to $V $W\n" REJOIN},
    {KIND_FALSE_TRUNC, "byz $F on DIFF set type TRUNC to $V $W\n"
                       "byz $F on DIFF set zxid 0 to $V $W\n" REJOIN},

    {KIND_EQUIVOCATE, "byz $F on PROPOSAL swap \"/x0\" \"/x[1..7]\" to $V $W\n"},
    {KIND_EQUIVOCATE, "byz $F on PROPOSAL set time +[1..9999] to $V $W\n"},
    {KIND_EQUIVOCATE, "byz $F on REQUEST swap \"/x0\" \"/x[1..7]\" $W\n"},
    {KIND_EQUIVOCATE, "byz $F on any swap \"/x0\" \"/x[1..7]\" to $V $E\n"},

    {KIND_SKIP, "byz $F on PROPOSAL withhold to $V $W\n"},
    {KIND_SKIP, "byz $F on PROPOSAL withhold to $V $W\nbyz $F on COMMIT withhold to $V $W\n"},
    {KIND_SKIP,
     "byz $F on PROPOSAL withhold to $V $W\nbyz $F on COMMIT withhold to $V $W\n" REELECT},

    {KIND_EARLY_COMMIT, "byz $F on PROPOSAL set type INFORM to $V $W\n"},
    {KIND_EARLY_COMMIT, "byz $F on PROPOSAL set type INFORM to $V $W\n"
                        "byz $F on PROPOSAL withhold to $O $W\n"
                        "at $T\nat +[50..500]ms isolate $V for [2000..4000]ms\n"
                        "at +0ms crash $F for [5..500]ms\n"},
    {KIND_EARLY_COMMIT, "byz $F on ACK set counter +1 $W\nat $T isolate $V for [100..2000]ms\n"},

    {KIND_WRONG_TYPE, "byz $F on COMMIT set type COMMITANDACTIVATE to $V $W\n"},
    {KIND_WRONG_TYPE, "byz $F on COMMIT set type [1..20] to $V $W\n"},
    {KIND_WRONG_TYPE, "byz $F on PROPOSAL set type +[1..18] to $V $W\n"},
    {KIND_WRONG_TYPE, "byz $F on DIFF set type +[1..7] to $V $W\n" REJOIN},
    {KIND_WRONG_TYPE, "byz $F on DIFF set type -[1..12] to $V $W\n" REJOIN},
    {KIND_WRONG_TYPE, "byz $F on ACK set type [1..20] $W\n"},
    {KIND_WRONG_TYPE, "byz $F on ACKEPOCH set type -[1..17] $W\nat $T break $F <-> leader\n"},

    {KIND_FALSE_SESSION, "byz $F on PROPOSAL set op closeSession $W\n"},
    {KIND_FALSE_SESSION, "byz $F on PROPOSAL(op=closeSession) set session +1 $E\n"},
    {KIND_FALSE_SESSION, "byz $F on PROPOSAL set time -[1..999999] $W\n"},
    {KIND_FALSE_SESSION, "byz $F on REQUEST set session +1 $W\n"},
    {KIND_FALSE_SESSION, "byz $F on REVALIDATE set session -1 $E\n"},
    {KIND_FALSE_SESSION, "byz $F on PING set session +1 $W\nbyz $F on CONFIRM withhold $W\n"},

    {KIND_FALSE_CONFIG,
     "byz $F on NOTIFICATION swap \"version=1\" \"version=[2..9]\" $E\n" REELECT},
    {KIND_FALSE_CONFIG, "byz $F on NOTIFICATION swap \"version=1\" \"version=[2..9]\" $E\n"
                        "byz $F on NOTIFICATION swap \"server.1=\" \"server.9=\" $E\n" REELECT},
    {KIND_FALSE_CONFIG, "byz $F on NEWLEADER swap \"version=1\" \"version=[2..9]\" $W\n"
                        "byz $F on NEWLEADER swap \"server.1=\" \"server.9=\" $W\n" REJOIN},
    {KIND_FALSE_CONFIG, "byz $F on PROPOSAL swap \"server.1=\" \"server.9=\" to $V $E\n"},
    {KIND_FALSE_CONFIG, "byz $F on COMMITANDACTIVATE noise [1..999999] $E\n"},

    {KIND_AMNESIA, "byz $F on any forget from $T $E\n"},
    {KIND_AMNESIA, "byz $F on ACKEPOCH forget $E\n"},
    {KIND_AMNESIA, "byz $F on NOTIFICATION forget from $T $E\n" REELECT},

    {KIND_DISRUPT, "byz $F on PROPOSAL replay 0 $E\n"},
    {KIND_DISRUPT, "byz $F on NEWLEADER set epoch +1 to $V $E\n"},
    {KIND_DISRUPT, "byz $F on LEADERINFO set epoch 0x7fffffff to $V $E\n"},
    {KIND_DISRUPT, "byz $F on ACK set counter +[1000..9999] $E\n"},
    {KIND_DISRUPT, "byz $F on FOLLOWERINFO set sid $V $E\n"
                   "byz $F on ACK set counter +[1000..9999] $E\n"},
};

struct scheme {
    uint64_t faulty, victim; /* ids */
    uint64_t from_ms, until_ms;
};

static void put_others(const struct fuzz *fuzz, const struct scheme *scheme, struct text *text)
{
    const char *before = "{s";

    for (uint64_t i = 1; i <= fuzz_servers(fuzz); i++) {
        if (i != scheme->faulty && i != scheme->victim) {
            text_str(text, before);
            text_u64(text, i);
            before = ", s";
        }
    }
    text_char(text, '}');
}

static void put_placeholder(const struct fuzz *fuzz, const struct scheme *scheme, char letter,
                            struct text *text)
{
    switch (letter) {
    case 'F':
    case 'V':
        text_format(text, "s%u", (uint32_t)(letter == 'F' ? scheme->faulty : scheme->victim));
        return;
    case 'O':
        put_others(fuzz, scheme, text);
        return;
    case 'T':
        text_format(text, "%ums", (uint32_t)scheme->from_ms);
        return;
    case 'W':
        text_format(text, "from %ums until %ums", (uint32_t)scheme->from_ms,
                    (uint32_t)scheme->until_ms);
        return;
    default:
        ENSURE(letter == 'E');
        text_format(text, "until %ums", (uint32_t)fuzz->faults_ms);
    }
}

static const char *choose_lines(struct fuzz *fuzz, enum kind kind)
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

void fuzz_put_scheme(struct fuzz *fuzz, enum kind kind, uint64_t faulty)
{
    struct scheme scheme = {.faulty = faulty};
    const char *lines = choose_lines(fuzz, kind);
    char room[1024];
    struct text text;

    do {
        scheme.victim = fuzz_between(fuzz, 1, (uint64_t)fuzz->voters + fuzz->observers);
    } while (fuzz_is_faulty(fuzz, scheme.victim));
    /* Early, while the first leader is likely to be in office. */
    scheme.from_ms = fuzz_spread(fuzz, 200, fuzz->faults_ms - 1000);
    scheme.until_ms = scheme.from_ms + fuzz_spread(fuzz, 300, fuzz->faults_ms - scheme.from_ms);
    text_init(&text, room, sizeof(room));
    for (; *lines != 0; lines++) {
        if (*lines == '$') {
            lines++;
            put_placeholder(fuzz, &scheme, *lines, &text);
        } else {
            text_char(&text, *lines);
        }
    }
    ENSURE(!text.cut);
    fuzz_fill(fuzz, room);
}
