/* zk_fuzz_starts.c - calm worlds in which a server starts with files that an operator or a disk has
 * changed. It must either exit, or serve all of its data.
 *
 * Source: protocol/store/README.md, docs/operate/recover.md. */
#include "base/array.h"
#include "sim/zk/fuzz/zk_fuzz_features.h"

#define EXITS    "within 1s <expect> halted\nwithin 1ms <expect> s1 is down\n"
#define SERVES   "within 9s <expect> converged all\nwithin 1ms <expect> s1 is up\n"
#define HISTORY  "history   all zxid=2:3\n"
#define NO_EMPTY "db.autocreate=false"
/* Without this beginning, the server would exit whatever follows. */
#define VALID_CFG "file      s1 conf zoo.cfg \"dataDir=/data\\n"

enum deployment {
    ANY,
    STANDALONE,
    ENSEMBLE
};

static const struct start {
    enum deployment needs;
    const char *setting, *setup, *timeline;
} starts[] = {
    /* files in the wrong directory, which the server would ignore */
    {ANY, "", HISTORY "file      s1 [data log.9|log snapshot.9] \"x\"\n", EXITS},
    /* files with other names */
    {ANY, "",
     HISTORY "file      s1 [log log.|log log.x|log log.ffffffffffffffff|data snapshot.9.zip|"
             "data snapshot.x|data replaced-x.about|data replaced-99999999999.about] \"x\"\n",
     SERVES},
    {ANY, "", HISTORY "file      s1 data snapshot.200000001[|.gz|.snappy] \"[x|\\x1fx|\\x82x]\"\n",
     SERVES "within 1ms <expect> present /h2-3 at s1\n"},
    /* a configuration that is not valid, in the file that a reconfiguration rewrites */
    {ENSEMBLE, "reconfigEnabled=true",
     VALID_CFG "[tickTime=x|tickTime=0|clientPort=70000|server.1=x]\"\n", EXITS},
    /* a configuration that cannot be read */
    {ENSEMBLE, "reconfigEnabled=true", VALID_CFG "dynamicConfigFile=none\"\n", EXITS},
    {ENSEMBLE, "reconfigEnabled=true", "file      s1 conf zoo.cfg \"\\xff\\xfex\"\n", EXITS},
    /* epochs */
    {ENSEMBLE, "", HISTORY "file      s1 data [current|accepted]Epoch \"[x|-1|2x|4294967298]\"\n",
     EXITS},
    {ENSEMBLE, "", HISTORY "file      s1 data [current|accepted]Epoch \"2\\n\"\n", SERVES},
    {ENSEMBLE, "", HISTORY "file      s1 data [acceptedEpoch \"1\"|currentEpoch \"3\"]\n", EXITS},
    /* A new server needs a marker, which it uses only once. */
    {STANDALONE, NO_EMPTY, "", EXITS},
    {ANY, NO_EMPTY, "file      all [data|log] ../initialize \"\"\n",
     SERVES "within 1s <expect> not has-file ../initialize at s1\n"},
    {ENSEMBLE, NO_EMPTY, "file      {s2, s3} data ../initialize \"\"\n", SERVES},
    {ENSEMBLE, NO_EMPTY, "file      s3 data ../initialize \"\"\n",
     "at 5s\nwithin 1ms <expect> leader none\nwithin 1ms <expect> voteless {s1, s2}\n"},
};

void fuzz_write_start(struct fuzz *fuzz)
{
    const struct start *start = &FUZZ_PICK(fuzz, starts);

    while (start->needs == (fuzz->voters == 1 ? ENSEMBLE : STANDALONE)) {
        start = start + 1 == starts + ARRAY_COUNT(starts) ? starts : start + 1;
    }
    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, start->setting);
    fuzz_add(fuzz, WORLD_SETUP, start->setup);
    fuzz_put(fuzz, "client    c1 timeout=20s\n");
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, start->timeline);
}

/* A server reports the first transaction with a wrong digest, and continues. */
void fuzz_write_wrong_digest(struct fuzz *fuzz)
{
    const uint64_t wrong = fuzz_between(fuzz, 5, 8);

    fuzz->tick_ms = 2000;
    fuzz_set(fuzz, "forceSnapshotSync=false");
    fuzz_add(fuzz, WORLD_SETUP, "history   {s1, s2} zxid=1:8 wrong=1:#\nhistory   s3 zxid=1:4\n",
             wrong);
    fuzz_put(fuzz, "client    c1 timeout=20s\n");
    fuzz_begin_timeline(fuzz);
    fuzz_begin_noted(fuzz, "s[1|3]", 1);
    fuzz_print(fuzz, "digest-mismatch(zxid=#)", (UINT64_C(1) << 32) + wrong);
    fuzz_end_noted(fuzz, 1);
    fuzz_print(fuzz, SERVES);
}

/* No other server has the data, so a standalone server must not continue without any of it. */
void fuzz_write_standalone_decay(struct fuzz *fuzz)
{
    const uint64_t writes = fuzz_between(fuzz, 5, 60);

    fuzz->tick_ms = 2000;
    fuzz_add_options(fuzz, " snapcount=[10..80]");
    fuzz_put(fuzz, "client    c1 timeout=20s\nclient    c2 timeout=20s start=4s\n");
    fuzz_begin_timeline(fuzz);
    fuzz_put(fuzz, "when      connected c1\nat +0s    c1 create /x0\n");
    for (uint64_t i = 0; i < writes; i++) {
        fuzz_print(fuzz, "at +10ms  c1 set /x0 \"#\"\n", i);
    }
    /* syncedZxid records a commit within a second. */
    fuzz_put(fuzz, "at 3s     crash s1\n          stop c1\n");
    for (uint64_t left = fuzz_between(fuzz, 1, 2); left > 0; left--) {
        fuzz_put_decay(fuzz, 1);
    }
    fuzz_print(fuzz,
               "          start s1\nat 4100ms c2 multi \"check /x0 version=#\" as r1\nat 5s\n",
               writes);
    fuzz_expect(fuzz, "never     expect r1 is failed\n");
}
