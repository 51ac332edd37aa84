/* zk_fuzz_pressure.c - back pressure on clients: tiny buffers and slow readers in ordinary worlds,
 * and calm worlds with mixes of clients at a small memory budget. */
#include "sim/zk/fuzz/zk_fuzz_in.h"

/* ---- ordinary worlds ---- */

/* With these limits, the replies of the usual workload are large. */
void fuzz_choose_pressure_settings(struct fuzz *fuzz)
{
    struct draws outer = fuzz->draws;

    if (fuzz_has(fuzz, BIT(PRESSURE))) {
        random_part_enter(&fuzz->draws, PART_PRESSURE_SETTINGS);
        fuzz_set(fuzz, "terrarium.sendQueueBytes=#", fuzz_spread(fuzz, 16, 2000));
        fuzz_set(fuzz, "terrarium.unreadBytes=#", fuzz_spread(fuzz, 100, 30000));
        fuzz_set(fuzz, "terrarium.peerQueueBytes=#", fuzz_spread(fuzz, 16, 4000));
        fuzz_set(fuzz, "terrarium.flightBytes=#", fuzz_spread(fuzz, 500, 50000));
        fuzz->few_at_once = true;
    }
    fuzz->draws = outer;
}

void fuzz_put_pressure_client(struct fuzz *fuzz, uint64_t client)
{
    struct draws outer = fuzz->draws;

    random_part_enter_variant(&fuzz->draws, PART_PRESSURE_CLIENTS, client - 1);
    if (fuzz_has(fuzz, BIT(PRESSURE)) && !fuzz_one_in(fuzz, 5)) {
        fuzz_print(fuzz, " socket=#", fuzz_spread(fuzz, 16, 1000));
        /* The last write of c1 has a deadline, and would wait behind its backlog. */
        if (client != 1 && !fuzz_one_in(fuzz, 3)) {
            fuzz_print(fuzz, " read=#", fuzz_spread(fuzz, 1500, 20000));
        }
    }
    fuzz->draws = outer;
}

/* Bursts of output, and faults at the moments when a connection begins to wait. */
void fuzz_write_pressure(void *context)
{
    static const char *const bursts[] = {
        "get /p times=[2..12]",
        "get /p times=[1..4]\n          c<client> set /p \"$n,\" bytes=[1..600]",
        "ls / times=[2..12]",
        "create /p/e -e -s times=[1..6]",
        "addwatch /p -r",
        "set /p \"$n,\" bytes=[1..600] times=[1..8]",
    };
    struct fuzz *fuzz = context;

    fuzz_print(fuzz, "at 1ms    c1 create /p \"0\" bytes=[1..600]\n");
    for (uint64_t left = fuzz_between(fuzz, 1, 4); left > 0; left--) {
        uint64_t deaf_ms;

        fuzz->client = fuzz_between(fuzz, 1, fuzz->clients);
        fuzz_print(fuzz, "at [1..3000]ms\nevery [1500..5000]ms until #ms c<client> ",
                   fuzz->faults_ms);
        fuzz_print(fuzz, FUZZ_PICK(fuzz, bursts));
        deaf_ms = fuzz_one_in(fuzz, 3) ? fuzz_spread(fuzz, 10, 1400) : 0;
        if (deaf_ms != 0 && fuzz_has(fuzz, BIT(PAUSE))) {
            fuzz_print(fuzz, "\n          deaf c<client> for #ms", deaf_ms);
        }
        fuzz_put(fuzz, "\n");
    }
    for (uint64_t left = fuzz_between(fuzz, 1, 3); left > 0 && fuzz_has(fuzz, BIT(EVENT)); left--) {
        fuzz_put_fault_on(fuzz, fuzz_between(fuzz, 100, fuzz->faults_ms), "on any notes waits");
    }
}

/* ---- calm worlds ---- */

#define READERS_NODES 6u

static void put_reader_load(struct fuzz *fuzz)
{
    static const char *const loads[] = {
        "c<client> addwatch /w -r",
        "c<client> addwatch /w -r",
        "c<client> get /v[1..6] times=[2..5]",
        "c<client> get /v[1..6]\n          c<client> get /v[1..6]\n          c<client> get "
        "/v[1..6]",
        "c<client> exists /v1 times=[100..1500]",
        "c<client> set /x\n          c<client> get /v[1..6] times=[1..4]\n          c<client> set "
        "/x",
        "c<client> set /x \"$n,\" bytes=[100..30000] times=[2..10]",
    };

    fuzz_print(fuzz, fuzz_one_in(fuzz, 2) ? "at 2s     c<client> create /lock<client> -e\n" : "");
    for (uint64_t left = fuzz_between(fuzz, 1, 2); left > 0; left--) {
        fuzz_print(fuzz, "at [2500..5000]ms ");
        fuzz_print(fuzz, FUZZ_PICK(fuzz, loads));
        fuzz_put(fuzz, "\n");
    }
}

/* All clients are due more events than the last resort allows for those that read slowly. */
static void put_flood(struct fuzz *fuzz)
{
    char path[904] = "/w/";

    memset(path + 3, 'f', sizeof(path) - 4);
    fuzz_put(fuzz, "at 2s     clients addwatch /w -r\n          c1 create ");
    fuzz_put(fuzz, path);
    fuzz_print(fuzz, "\nat 3s\nevery [100..300]ms until 7s c1 set ");
    fuzz_put(fuzz, path);
    fuzz_print(fuzz, " times=[30..60]\n");
}

/* Fast, slow and frozen clients read large values, and get bursts of events, at one server. The
 * checks require that only the frozen ones lose anything, except at the last resort. c1 writes, and
 * the last client freezes in half of the worlds. */
void fuzz_write_readers(struct fuzz *fuzz)
{
    bool freezes = fuzz_one_in(fuzz, 2);
    bool floods = fuzz_one_in(fuzz, 4);

    fuzz->tick_ms = 500;
    fuzz->clients = (uint32_t)fuzz_between(fuzz, 2, 7);
    fuzz_set(fuzz, "terrarium.unreadBytes=[4000..400000]");
    fuzz_set(fuzz, floods ? "terrarium.bufferBytes=1000000\njute.maxbuffer=75000" : "");
    fuzz_set(fuzz, "terrarium.maxSessionRequests=[4..1000]");
    fuzz_put(fuzz, "client    c1 timeout=10s servers=s1\n");
    for (uint64_t i = 2; i <= fuzz->clients; i++) {
        fuzz_print(fuzz, "client    c# timeout=[2000..5000]ms servers=s1 socket=#", i,
                   fuzz_spread(fuzz, 1000, 64000));
        fuzz_print(fuzz, fuzz_one_in(fuzz, 3) ? "\n" : " read=[8000..60000]\n");
    }
    fuzz_begin_timeline(fuzz);
    fuzz_print(fuzz, "at 1s     c1 create /x\n          c1 create /w\n");
    for (uint64_t i = 1; i <= READERS_NODES; i++) {
        fuzz_print(fuzz, "          c1 create /v# \"#,\" bytes=[3000..30000]\n", i, i);
    }
    for (fuzz->client = 2; fuzz->client <= fuzz->clients; fuzz->client++) {
        put_reader_load(fuzz);
    }
    if (floods) {
        put_flood(fuzz);
    }
    if (freezes) {
        fuzz_print(fuzz, "at [3000..6000]ms pause c#\n", (uint64_t)fuzz->clients);
    }
    fuzz_print(fuzz, "at 3s\nevery [400..2000]ms until 13s c1 get /v[1..6]\n"
                     "every [700..3000]ms until 13s c1 create /w/");
    bytes_fill(fuzz->out, 'n', (size_t)fuzz_between(fuzz, 100, 900));
    fuzz_print(fuzz, " -s times=[1..12]\nat 45s\n");
    if (freezes) {
        fuzz_print(fuzz, "within 1s <expect> session c# gone\n", (uint64_t)fuzz->clients);
    }
}
