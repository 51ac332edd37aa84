/* zk_fuzz_losses.c - the words in which a Byzantine search of ZooKeeper reports its results. */
#include "sim/runner/runner.h"
#include "sim/zk/fuzz/zk_fuzz.h"

static const struct random_loss losses[] = {
    {"lose committed writes", "committed-kept|acknowledged|history-kept", RUN_HARM_NONE},
    {"make honest servers serve different data", "agreement|digest|quota", RUN_HARM_NONE},
    {"end or prolong sessions wrongly", "session-end|expiry|ephemerals", RUN_HARM_NONE},
    {"mislead clients",
     "history|session-order|watch-order|watch-once|one-holder|registry|exactly-once|no-orphan",
     RUN_HARM_SAFETY},
    {"stall the service", "", RUN_HARM_LIVENESS},
    {"put data at risk without losing it yet", "", RUN_HARM_RISK},
    {}};

static const struct random_alarm alarms[] = {
    {"digest-mismatch", "a digest mismatch",
     "the log line `digest mismatch at zxid`, and the metric digest_mismatches_count"},
    {"peer-faulty", "a named peer", "the log line `server N has violated the protocol`"},
    {}};

const struct random_losses zk_fuzz_losses = {
    .survival = "make an honest one exit, fail an assertion, exceed its memory budget, reconnect "
                "in a tight loop or blame another honest one. No faulty client broke any guarantee",
    .losses = losses,
    .alarms = alarms,
    .limits = "Not tried: invented credentials, and a leader that fills its followers' memory."};
