/* zk_fuzz_settings.c - the table of unusual settings, from which all worlds draw. */
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define NEEDS_ENSEMBLE 1u
#define NEEDS_OBSERVER 2u
#define NEEDS_MEMBERS  4u /* needs a fixed membership */
#define NEEDS_THREE    8u
#define NEEDS_FIVE     16u
#define CUSTOM_QUORUMS 32u   /* not every majority is a quorum */
#define FEW_AT_ONCE    64u   /* request limits: writes reach the disk one by one */
#define SMALL_FRAMES   128u  /* the server may reject a full setWatches request */
#define VISIBLE        256u  /* clients get other results, or get them later */
#define RECOVERS       512u  /* servers or sessions recover in another way */
#define FILLS_TREE     1024u /* even a setData may fail, but some endings wait for a new value */

/* Lines of zoo.cfg, with placeholders as in fuzz_print. */
static const struct {
    uint32_t flags;
    const char *words;
} settings[] = {
    /* the first OBSERVER_SETTINGS rows are for observers */
    {RECOVERS | NEEDS_OBSERVER | VISIBLE, "observerMasterPort=2889"},
    {NEEDS_OBSERVER | VISIBLE, "observerMasterPort=2889\nobserver.reconnectDelayMs=[1..2000]"},
    {RECOVERS | NEEDS_OBSERVER | VISIBLE, "syncEnabled=false"},
    {NEEDS_ENSEMBLE | VISIBLE, "localSessionsEnabled=true"},
    /* listed twice, to double its probability */
    {RECOVERS | NEEDS_ENSEMBLE | VISIBLE,
     "localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true"},
    {NEEDS_ENSEMBLE | VISIBLE, "localSessionsEnabled=true\nlocalSessionsUpgradingEnabled=true"},
    {RECOVERS | NEEDS_THREE | NEEDS_MEMBERS | CUSTOM_QUORUMS, "group.1=1:2:3\nweight.1=[2..4]"},
    {NEEDS_FIVE | NEEDS_MEMBERS | CUSTOM_QUORUMS, "group.1=1:2:3:4:5\nweight.2=0\nweight.3=[2..4]"},
    {NEEDS_THREE | NEEDS_MEMBERS | CUSTOM_QUORUMS, "group.1=1:2:3\nweight.[1..3]=0"},
    {NEEDS_FIVE | NEEDS_MEMBERS | CUSTOM_QUORUMS, "group.1=1:2\ngroup.2=3:4\ngroup.3=5"},
    {0, "txnLogSizeLimitInKb=[1..64]"},
    {VISIBLE, "snapSizeLimitInKb=[1..200]\nautopurge.purgeInterval=3s"},
    {0, "preAllocSize=[1..64]"},
    {0, "snapshot.compression.method=gz"},
    {FEW_AT_ONCE, "globalOutstandingLimit=[1..30]"},
    {FEW_AT_ONCE, "request_throttle_max_requests=[1..30]"},
    {VISIBLE, "throttled_op_wait_time=[1..3000]"},
    {SMALL_FRAMES, "largeRequestThreshold=[100..4000]\nlargeRequestMaxBytes=[4000..100000]"},
    {VISIBLE, "maxClientCnxns=[1..3]"},
    {SMALL_FRAMES, "jute.maxbuffer=[70000..4000000]"},
    {VISIBLE, "maxSessionTimeout=[4000..9000]"},
    {VISIBLE, "terrarium.bufferBytes=[1000000..16000000]"},
    {VISIBLE, "terrarium.historyBytes=[65536..1000000]"},
    {0, "terrarium.sendQueueBytes=[65536..300000]"},
    {FEW_AT_ONCE, "terrarium.maxSessionRequests=[1..60]"},
    {SMALL_FRAMES, "jute.maxbuffer=70000\nterrarium.bufferBytes=1000000"},
    {VISIBLE, "terrarium.maxWatches=[1..60]"},
    {VISIBLE, "terrarium.maxNodes=[30..400]"},
    {VISIBLE | FILLS_TREE, "terrarium.maxTreeBytes=[7000..100000]"},
    {NEEDS_ENSEMBLE | VISIBLE,
     "leader.maxConcurrentSnapSyncs=1\nleader.maxConcurrentDiffSyncs=[1..2]"},
    {NEEDS_ENSEMBLE | VISIBLE, "snapshotSizeFactor=-1"},
    {RECOVERS | NEEDS_ENSEMBLE | VISIBLE, "forceSnapshotSync=true"},
    {NEEDS_ENSEMBLE | VISIBLE, "leaderServes=no"},
    {NEEDS_ENSEMBLE | VISIBLE, "fastleader.maxNotificationInterval=[200..5000]"},
    {VISIBLE, "terrarium.confirmHeartbeats=false"},
    {RECOVERS | NEEDS_ENSEMBLE | VISIBLE, "terrarium.leaderSilenceMs=[1..1500]"},
    {VISIBLE, "terrarium.strictLeases=true"},
    /* listed twice, too */
    {0, "terrarium.stepWork=[1..400]"},
    {0, "terrarium.stepWork=[1..400]"},
    {NEEDS_ENSEMBLE | VISIBLE, "terrarium.keepClients=false"},
    {VISIBLE, "enforceQuota=true"},
    {VISIBLE, "skipACL=yes"},
    {0, "enableEagerACLCheck=true"},
    {VISIBLE, "digest.enabled=false"},
    {0, "closeSessionTxn.enabled=false"},
    {0, "serializeLastProcessedZxid.enabled=false"},
    {VISIBLE, "znode.container.maxPerMinute=[1..200]"},
    {VISIBLE, "znode.container.maxNeverUsedIntervalMs=[100..5000]"},
    {VISIBLE, "terrarium.compat=3.8"},
    {0, "audit.enable=true\nfsync.warningthresholdms=[1..100]\nterrarium.logLevel=WARN"},
    {0, FUZZ_SUPER_DIGEST},
    {VISIBLE, "DigestAuthenticationProvider.digestAlg=SHA-256"},
    {VISIBLE, "minSessionTimeout=[1000..4000]"},
    {0, "autopurge.snapRetainCount=[3..6]"},
    {NEEDS_ENSEMBLE | VISIBLE, "terrarium.electionSettleMs=[1..1000]"},
    {NEEDS_ENSEMBLE, "quorumListenOnAllIPs=true"},
};
#define OBSERVER_SETTINGS 3u
#define SETTINGS          (sizeof(settings) / sizeof(settings[0]))

/* `chosen` has the flags of the settings that the world already has. */
static bool setting_fits(struct fuzz *fuzz, uint32_t flags, uint32_t chosen)
{
    return (flags & chosen & CUSTOM_QUORUMS) == 0 &&
           (!fuzz->exact ||
            (flags & (VISIBLE | CUSTOM_QUORUMS | FEW_AT_ONCE | SMALL_FRAMES)) == 0) &&
           ((flags & NEEDS_ENSEMBLE) == 0 || fuzz->voters > 1) &&
           ((flags & NEEDS_OBSERVER) == 0 || fuzz->observers + fuzz->joiners > 0) &&
           ((flags & NEEDS_THREE) == 0 || fuzz->voters == 3) &&
           ((flags & NEEDS_FIVE) == 0 || fuzz->voters == 5) &&
           ((flags & NEEDS_MEMBERS) == 0 || (fuzz->joiners == 0 && !fuzz->own_members)) &&
           ((flags & FILLS_TREE) == 0 || (!fuzz->short_epochs && !fuzz_has(fuzz, BIT(SUDDEN)))) &&
           /* the client could never reconnect, as with Apache */
           ((flags & SMALL_FRAMES) == 0 || !fuzz_sets_long_watches(fuzz));
}

/* Returns the flags of the row, or 0 if the world does not get it. */
static uint32_t choose_row(struct fuzz *fuzz, uint64_t row, uint32_t chosen)
{
    const uint32_t flags = settings[row].flags;

    if (!setting_fits(fuzz, flags, chosen) || !fuzz_has(fuzz, BIT(SETTINGS))) {
        return 0;
    }
    fuzz_set(fuzz, settings[row].words);
    fuzz->weighted = fuzz->weighted || (flags & CUSTOM_QUORUMS) != 0;
    fuzz->few_at_once = fuzz->few_at_once || (flags & FEW_AT_ONCE) != 0;
    return flags;
}

void fuzz_choose_settings(struct fuzz *fuzz)
{
    struct draws outer = fuzz->draws;
    uint64_t count;
    uint32_t chosen = 0;

    random_part_enter(&fuzz->draws, PART_SETTINGS);
    count = fuzz_spread(fuzz, 1, 10);
    for (uint64_t i = 0; i < count; i++) {
        bool for_observers = i == 0 && fuzz_one_in(fuzz, 2) && fuzz->observers > 0;

        chosen |= choose_row(fuzz, fuzz_below(fuzz, for_observers ? OBSERVER_SETTINGS : SETTINGS),
                             chosen);
    }
    /* Chains test recoveries, so their worlds often have the settings that change those. */
    for (uint64_t row = 0; row < SETTINGS && fuzz_had(fuzz, KIND_CHAIN); row++) {
        if ((settings[row].flags & RECOVERS) != 0 && fuzz_one_in(fuzz, 2)) {
            chosen |= choose_row(fuzz, row, chosen);
        }
    }
    /* Servers have two places in which to save a membership. */
    if (fuzz_is_set(fuzz, "reconfigEnabled") && fuzz_has(fuzz, BIT(SETTINGS)) &&
        fuzz_one_in(fuzz, 2)) {
        fuzz_set(fuzz, "terrarium.rewriteConfig=false");
    }
    fuzz->draws = outer;
}
