#include "base/array.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#include <string.h>

/* - Byzantine servers, and sometimes a client that sends invalid requests. The servers run the
 * correct code, but some of their messages are altered: for all receivers or one, temporarily or
 * permanently. Small changes are more frequent than large ones. */

enum byz_value {
    LIE_NUMBER,
    LIE_SERVER,
    LIE_STATE,
    LIE_OP
};
struct byz_field {
    const char *record, *field;
    enum byz_value value;
};

/* ---- fields, by purpose ---- */

static const struct byz_field vote_fields[] = {
    {"NOTIFICATION", "leader", LIE_SERVER}, {"NOTIFICATION", "zxid", LIE_NUMBER},
    {"NOTIFICATION", "epoch", LIE_NUMBER},  {"NOTIFICATION", "round", LIE_NUMBER},
    {"NOTIFICATION", "state", LIE_STATE},   {"HELLO", "sid", LIE_SERVER},
    {"NOTIFICATION", "state", LIE_NUMBER},  {"NOTIFICATION", "leader", LIE_NUMBER},
};
static const struct byz_field sync_fields[] = {
    {"FOLLOWERINFO", "epoch", LIE_NUMBER}, {"FOLLOWERINFO", "sid", LIE_SERVER},
    {"LEADERINFO", "epoch", LIE_NUMBER},   {"ACKEPOCH", "current", LIE_NUMBER},
    {"ACKEPOCH", "counter", LIE_NUMBER},   {"ACKEPOCH", "epoch", LIE_NUMBER},
    {"DIFF", "counter", LIE_NUMBER},       {"DIFF", "epoch", LIE_NUMBER},
    {"TRUNC", "counter", LIE_NUMBER},      {"TRUNC", "epoch", LIE_NUMBER},
    {"SNAP", "counter", LIE_NUMBER},       {"SNAP", "epoch", LIE_NUMBER},
    {"NEWLEADER", "epoch", LIE_NUMBER},    {"OBSERVERINFO", "epoch", LIE_NUMBER},
    {"OBSERVERINFO", "sid", LIE_SERVER},
};
static const struct byz_field txn_fields[] = {
    {"PROPOSAL", "counter", LIE_NUMBER},
    {"PROPOSAL", "epoch", LIE_NUMBER},
    {"PROPOSAL", "inner", LIE_NUMBER},
    {"PROPOSAL", "session", LIE_NUMBER},
    {"PROPOSAL", "cxid", LIE_NUMBER},
    {"PROPOSAL", "time", LIE_NUMBER},
    {"PROPOSAL", "op", LIE_OP},
    {"COMMIT", "counter", LIE_NUMBER},
    {"COMMIT", "epoch", LIE_NUMBER},
    {"ACK", "counter", LIE_NUMBER},
    {"ACK", "epoch", LIE_NUMBER},
    {"INFORM", "counter", LIE_NUMBER},
    {"REQUEST", "session", LIE_NUMBER},
    {"REQUEST", "cxid", LIE_NUMBER},
    {"REQUEST", "op", LIE_OP},
    {"REVALIDATE", "session", LIE_NUMBER},
    {"REVALIDATE", "timeout", LIE_NUMBER},
    {"PING", "session", LIE_NUMBER},
    {"PING", "timeout", LIE_NUMBER},
};
static const struct byz_field reply_fields[] = {
    {"REPLY", "xid", LIE_NUMBER},         {"REPLY", "zxid", LIE_NUMBER},
    {"REPLY", "err", LIE_NUMBER},         {"EVENT", "type", LIE_NUMBER},
    {"CONNECTED", "session", LIE_NUMBER}, {"CONNECTED", "timeout", LIE_NUMBER},
};

/* Records to withhold, replay or corrupt. */
static const char *const records[] = {
    "any",   "NOTIFICATION", "FOLLOWERINFO", "LEADERINFO",   "ACKEPOCH",   "DIFF",     "TRUNC",
    "SNAP",  "SNAPSHOT",     "NEWLEADER",    "UPTODATE",     "PROPOSAL",   "PROPOSAL", "ACK",
    "ACK",   "COMMIT",       "COMMIT",       "REQUEST",      "REVALIDATE", "SYNC",     "PING",
    "HELLO", "INFORM",       "CONFIRM",      "OBSERVERINFO", "any",
};

/* ---- one line ---- */

/* Off-by-one values test more than numbers that are obviously wrong. */
static void put_number(struct fuzz *fuzz)
{
    static const char *const far[] = {"0",
                                      "1",
                                      "0x7fffffff",
                                      "0xffffffff",
                                      "0x7fffffffffffffff",
                                      "0xffffffffffffffff",
                                      "0x80000000",
                                      "0xfffffffe"};

    switch (fuzz_below(fuzz, 8)) {
    case 0:
    case 1:
    case 2:
        fuzz_put(fuzz, "+1");
        return;
    case 3:
    case 4:
        fuzz_put(fuzz, "-1");
        return;
    case 5: {
        uint64_t distance = fuzz_spread(fuzz, 2, 1000);

        fuzz_print(fuzz, fuzz_one_in(fuzz, 2) ? "+#" : "-#", distance);
        return;
    }
    default:
        fuzz_put(fuzz, far[fuzz_below(fuzz, ARRAY_COUNT(far))]);
        return;
    }
}

static bool is_to_leader(const char *record)
{
    static const char *const names[] = {"FOLLOWERINFO", "OBSERVERINFO", "ACKEPOCH",
                                        "ACK",          "REQUEST",      NULL};

    return name_is_among(record, names);
}

/* Does the server send this record in the role that it probably has? Three of four others are
 * rejected, since most lines for them would never apply. */
static bool is_likely(struct fuzz *fuzz, const char *record, uint64_t faulty)
{
    static const char *const of_leaders[] = {"LEADERINFO", "DIFF",   "NEWLEADER", "UPTODATE",
                                             "PROPOSAL",   "COMMIT", NULL};
    static const char *const seldom[] = {"TRUNC",      "SNAP", "SNAPSHOT", "INFORM",
                                         "REVALIDATE", "SYNC", NULL};
    bool observes = faulty > fuzz->voters;
    bool likely = name_is_among(record, of_leaders)     ? faulty == fuzz->voters
                  : strcmp(record, "OBSERVERINFO") == 0 ? observes
                  : strcmp(record, "FOLLOWERINFO") == 0 ? faulty < fuzz->voters
                  : is_to_leader(record)                ? faulty != fuzz->voters
                                                        : !name_is_among(record, seldom);

    return likely || fuzz_one_in(fuzz, 4);
}

/* Returns the name of the record, as does put_byz. */
static const char *put_field(struct fuzz *fuzz, const struct byz_field *fields, uint64_t count,
                             uint64_t faulty)
{
    static const char *const states[] = {"looking", "following", "leading", "observing"};
    static const char *const ops[] = {"create", "delete", "setData", "closeSession", "error"};
    const struct byz_field *field;

    do {
        field = &fields[fuzz_below(fuzz, count)];
    } while (!is_likely(fuzz, field->record, faulty));
    fuzz_put(fuzz, field->record);
    fuzz_put(fuzz, " set ");
    fuzz_put(fuzz, field->field);
    fuzz_put(fuzz, " ");
    switch (field->value) {
    case LIE_NUMBER:
        put_number(fuzz);
        break;
    case LIE_SERVER:
        fuzz_print(fuzz, "s#", fuzz_between(fuzz, 1, fuzz_servers(fuzz)));
        break;
    case LIE_STATE:
        fuzz_put(fuzz, states[fuzz_below(fuzz, ARRAY_COUNT(states))]);
        break;
    case LIE_OP:
        fuzz_put(fuzz, ops[fuzz_below(fuzz, ARRAY_COUNT(ops))]);
        break;
    }
    return field->record;
}

static const char *put_byz(struct fuzz *fuzz, uint32_t kind, uint64_t faulty)
{
    const char *record;

    switch (kind) {
    case KIND_LIE_VOTE:
        return put_field(fuzz, vote_fields, ARRAY_COUNT(vote_fields), faulty);
    case KIND_LIE_SYNC:
        return put_field(fuzz, sync_fields, ARRAY_COUNT(sync_fields), faulty);
    case KIND_LIE_TXN:
        return put_field(fuzz, txn_fields, ARRAY_COUNT(txn_fields), faulty);
    case KIND_LIE_REPLY:
        return put_field(fuzz, reply_fields, ARRAY_COUNT(reply_fields), faulty);
    default:
        break;
    }
    do {
        record = records[fuzz_below(fuzz, ARRAY_COUNT(records))];
    } while (!is_likely(fuzz, record, faulty));
    fuzz_put(fuzz, record);
    if (kind == KIND_REPLAY) {
        fuzz_print(fuzz, " replay #", fuzz_spread(fuzz, 1, 8) - 1);
    } else if (kind == KIND_WITHHOLD) {
        fuzz_put(fuzz, " withhold");
    } else {
        fuzz_print(fuzz, " noise #", fuzz_below(fuzz, 1000000));
        fuzz_print(fuzz, " #ppm", fuzz_spread(fuzz, 10000, 1000000));
    }
    return record;
}

/* A line with " to s1 from 3s until 5s, 4th", or a part of that. */
static void put_line(struct fuzz *fuzz, uint32_t kind, uint64_t faulty)
{
    uint64_t from_ms = fuzz_below(fuzz, fuzz->faults_ms);
    uint64_t until_ms = from_ms + fuzz_spread(fuzz, 200, fuzz->faults_ms);
    uint64_t to = 1 + (faulty + fuzz_below(fuzz, fuzz_servers(fuzz) - 1)) % fuzz_servers(fuzz);
    /* Few of these messages are sent, most of them at the start. */
    bool rare = kind == KIND_LIE_VOTE || kind == KIND_LIE_SYNC;

    fuzz_print(fuzz, "byz       s# on ", faulty);
    if (!is_to_leader(put_byz(fuzz, kind, faulty)) && kind != KIND_LIE_REPLY &&
        fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, " to s#", to);
    }
    if (fuzz_one_in(fuzz, rare ? 4 : 2)) {
        fuzz_print(fuzz, " from #ms until #ms", from_ms, MIN(until_ms, fuzz->faults_ms));
    } else {
        fuzz_print(fuzz, " until #ms", fuzz->faults_ms);
    }
    if (fuzz_one_in(fuzz, rare ? 8 : 3)) {
        fuzz_print(fuzz, ", #th", fuzz_between(fuzz, 4, 20));
    }
    fuzz_put(fuzz, "\n");
}

/* ---- floods ---- */

/* Most records are sent only on behalf of a client, and the others avoid faulty servers. So a
 * visitor reconnects to this one during the flood, and makes each sort of request. */
static void put_visitor(struct fuzz *fuzz, uint64_t faulty, uint64_t client, uint64_t from_ms)
{
    struct bytes *section = fuzz->out;

    fuzz_enter(fuzz, WORLD_CLIENTS);
    fuzz_print(fuzz, "client    c# reopen=yes servers=s#,", client, faulty);
    fuzz_put_honest(fuzz, ",");
    fuzz_put(fuzz, "\n");
    fuzz->out = section;
    fuzz_print(fuzz, "at #ms c# move s#\n", from_ms, client, faulty);
    fuzz_print(fuzz, "at +0s    c# [sync /|sync /|set / \"flood\"|create /flood -e]\n", client);
}

/* For a short time, thousands of copies follow each record of two types. Other faults decide which
 * role the server has by then, so one is a type that learners send, and the other is not. */
static void put_flood(struct fuzz *fuzz, uint64_t faulty)
{
    constexpr uint64_t FIRST_VISITOR = 30;
    static const char *const of_learners[] = {"REQUEST", "REVALIDATE", "PING", "ACK", "CONFIRM"};
    static const char *const of_others[] = {"PROPOSAL", "COMMIT", "SYNC", "NOTIFICATION"};
    const uint64_t from_ms = fuzz_between(fuzz, 500, fuzz->faults_ms - 1000);
    const uint64_t for_ms = fuzz_spread(fuzz, 200, 1000);
    const char *chosen[2];

    chosen[0] = FUZZ_PICK(fuzz, of_learners);
    chosen[1] = FUZZ_PICK(fuzz, of_others);
    for (size_t i = 0; i < ARRAY_COUNT(chosen); i++) {
        fuzz_print(fuzz, "byz       s# on ", faulty);
        fuzz_put(fuzz, chosen[i]);
        fuzz_print(fuzz, " flood # from #ms until #ms\n", fuzz_between(fuzz, 2000, 12000), from_ms,
                   from_ms + for_ms);
    }
    put_visitor(fuzz, faulty, FIRST_VISITOR + faulty, from_ms);
    if (fuzz_one_in(fuzz, 2)) { /* it reads no more replies */
        fuzz_print(fuzz, "at +[1..100]ms hold all -> s# for #ms\n", faulty, for_ms);
    }
}

/* With a small budget, queues reach their bounds after thousands of packets, instead of millions.
 * A server gets all copies in one step, so its effects need more memory than on a real socket. */
void fuzz_choose_flood_settings(struct fuzz *fuzz)
{
    if (fuzz_has(fuzz, BIT(FLOOD))) {
        fuzz_set(fuzz, "terrarium.bufferBytes=1000000\njute.maxbuffer=16384");
        fuzz_add_options(fuzz, " memory=64");
    }
}

/* ---- twins ---- */

/* Some servers see one twin, the others the other one; sometimes only for a while. */
void fuzz_write_twin(void *context)
{
    struct fuzz *fuzz = context;

    for (uint64_t i = 1; i <= fuzz_servers(fuzz); i++) {
        if (i == fuzz->liar || fuzz_one_in(fuzz, 2)) {
            continue;
        }
        fuzz_print(fuzz, "at 0s     reroute s# -> s# t#\n", i, fuzz->liar, fuzz->liar);
        if (fuzz_one_in(fuzz, 2)) {
            fuzz_print(fuzz, "at 0s     cut s# <-> s#", i, fuzz->liar);
            fuzz_print(fuzz, " for #ms\n", fuzz_spread(fuzz, 200, fuzz->faults_ms));
        }
    }
    if (fuzz_one_in(fuzz, 2)) {
        fuzz_print(fuzz, "at #ms crash s#", fuzz_below(fuzz, fuzz->faults_ms), fuzz->liar);
        fuzz_print(fuzz, " for #ms\n", fuzz_spread(fuzz, 10, 3000));
    }
}

/* ---- a client ---- */

void fuzz_write_bad_client(void *context)
{
    struct fuzz *fuzz = context;
    uint64_t client = (uint64_t)fuzz->clients + 1;

    fuzz_add(fuzz, WORLD_CLIENTS, "client    c# reopen=yes order=shuffle\n", client);
    fuzz_print(fuzz, "byz       c# on any noise #", client, fuzz_below(fuzz, 1000000));
    fuzz_print(fuzz, " #ppm until #ms\n", fuzz_spread(fuzz, 10000, 500000), fuzz->faults_ms);
    fuzz_put(fuzz, "at 0s\n"); /* else its requests would wait for the trigger of the last fault */
    for (uint64_t i = 0; i < 4; i++) {
        fuzz_print(fuzz, "every #ms until #ms c# ", fuzz_spread(fuzz, 50, 800), fuzz->faults_ms,
                   client);
        fuzz_put_operation(fuzz, client);
        fuzz_put(fuzz, "\n");
    }
}

/* ---- the world ---- */

#define KINDS_OF_LEADERS \
    (BIT(FALSE_SNAPSHOT) | BIT(FALSE_TRUNC) | BIT(EQUIVOCATE) | BIT(SKIP) | BIT(EARLY_COMMIT))

void fuzz_choose_behaviours(struct fuzz *fuzz)
{
    const struct world_options *ask = fuzz->ask;
    /* An observer neither votes nor leads. */
    const kind_set of_observers = KINDS_BEHAVIOURS & ~(BIT(TWIN) | BIT(BAD_CLIENT) | KINDS_SCHEMES);
    kind_set from = KINDS_BEHAVIOURS;
    uint64_t who;

    random_part_enter(&fuzz->draws, PART_BEHAVIOURS);
    fuzz->kinds &= ~KINDS_LIES & ~BIT(RECONFIG);
    fuzz->kinds |= fuzz_one_in(fuzz, 8) ? BIT(RECONFIG) : 0;
    who = fuzz_below(fuzz, 10);
    if (who == 0 && ask->faulty <= 1) {
        fuzz->kinds |= BIT(FAULTY_OBSERVER);
        from = of_observers | BIT(FALSE_SESSION) | BIT(AMNESIA);
    } else if (who >= 8 && ask->faulty == 0 && (ask->servers == 0 || ask->servers >= 5)) {
        fuzz->kinds |= BIT(TWO_FAULTY);
    }
    for (uint64_t left = fuzz_between(fuzz, 1, 3); left > 0;) {
        /* Later kinds are left out, so that a new one does not change the documented seeds. */
        const uint32_t places = kind_order_place(&fuzz->order, KIND_FAULTY_OBSERVER) + 1;
        const kind_set kind = kind_set_of(fuzz->order.kinds[fuzz_below(fuzz, places)]);

        fuzz->kinds |= kind & from;
        left -= (kind & from) != 0 ? 1 : 0;
    }
    fuzz->kinds |= fuzz_has(fuzz, BIT(FALSE_CONFIG)) ? BIT(RECONFIG) : 0;
    fuzz->kinds |= fuzz_one_in(fuzz, 4) ? BIT(FLOOD) : 0;
}

void fuzz_choose_faulty(struct fuzz *fuzz)
{
    const struct world_options *ask = fuzz->ask;
    struct draws draws = fuzz->draws; /* the cluster line continues with its own stream */
    uint32_t count = fuzz_has(fuzz, BIT(TWO_FAULTY)) ? 2 : 1;

    count = ask->faulty != 0 ? ask->faulty : count;
    fuzz->voters = MAX(fuzz->voters, 3);
    if (ask->servers == 0 && (count > 1 || kind_set_has(fuzz->drawn, KIND_TWO_FAULTY))) {
        fuzz->voters = 5;
    }
    fuzz->observers |= fuzz_had(fuzz, KIND_FAULTY_OBSERVER) ? 1u : 0u;
    random_part_enter(&draws, PART_FAULTY_SERVERS);
    /* The voter with the largest id is the first leader. */
    fuzz->liar = draws_between(&draws, 1, fuzz->voters);
    if (draws_below(&draws, 8) < ((fuzz->drawn & KINDS_OF_LEADERS) != 0 ? 7u : 2u)) {
        fuzz->liar = fuzz->voters;
    }
    fuzz->liar = fuzz_has(fuzz, BIT(FAULTY_OBSERVER)) ? fuzz->voters + 1 : fuzz->liar;
    fuzz->faulty = 1ull << fuzz->liar;
    count = count < fuzz->voters ? count : fuzz->voters - 1; /* the checks need an honest one */
    while ((uint32_t)__builtin_popcountll(fuzz->faulty) < count) {
        fuzz->faulty |= 1ull << draws_between(&draws, 1, fuzz->voters);
    }
}

static void write_behaviour(struct fuzz *fuzz, uint32_t kind, uint64_t faulty)
{
    bool scheme = kind_set_has(KINDS_SCHEMES, kind);
    uint64_t count;

    random_part_enter_item(&fuzz->draws, PART_FORGERIES, kind_order_place(&fuzz->order, kind),
                           faulty);
    if (kind == KIND_FLOOD) {
        put_flood(fuzz, faulty);
        return;
    }
    count = fuzz_spread(fuzz, 1, scheme ? 2 : 6);
    for (uint64_t i = 0; i < count; i++) {
        if (scheme) {
            fuzz_put_scheme(fuzz, kind, faulty);
        } else {
            put_line(fuzz, kind, faulty);
        }
    }
}

void fuzz_write_forgeries(void *context)
{
    struct fuzz *fuzz = context;

    for (uint32_t kind = 0; kind < KIND_COUNT; kind++) {
        if (!fuzz_has(fuzz, kind_set_of(kind) & KINDS_FORGED)) {
            continue;
        }
        for (uint64_t id = 1; id <= fuzz_servers(fuzz); id++) {
            if (fuzz_is_faulty(fuzz, id)) {
                write_behaviour(fuzz, kind, id);
            }
        }
    }
}
