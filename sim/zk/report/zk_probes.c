#include "sim/zk/report/zk_probes.h"

#include "base/array.h"
#include "sim/scenario/faults.h"
#include "tree/code.h"

/* The order of the counters: trace events, states with faults, disk corruption, operations with
 * their outcomes, error codes, watch events, milestones. */

#define NO_MEMBERS "the membership changes only in the reconfig profile"

/* ---- states with faults ---- */

#define POWER_LOSS (SCN_END + 1u) /* a form of `crash` */

/* The faults that random worlds must inject in each state of a running server, and into files. */
static const uint32_t faults[] = {
    SCN_CRASH,     POWER_LOSS, SCN_PAUSE, SCN_CUT,          SCN_HOLD,  SCN_BREAK, SCN_DELAY,
    SCN_LATE,      SCN_NARROW, SCN_EIO,   SCN_FULL,         SCN_STUCK, SCN_SLOW,  SCN_FAIL_FSYNC,
    SCN_LIE_FSYNC, SCN_JUMP,   SCN_DRIFT, SCN_FREEZE_CLOCK, SCN_STARVE};
static const uint32_t damages[] = {SCN_WIPE,    SCN_RESTORE,   SCN_ROT, SCN_BLANK_OUT,
                                   SCN_SHORTEN, SCN_MISDIRECT, SCN_LOSE};
#define FAULTS  ((uint32_t)ARRAY_COUNT(faults))
#define DAMAGES ((uint32_t)ARRAY_COUNT(damages))

static const char *fault_name(uint32_t fault)
{
    return fault == POWER_LOSS ? "power" : scn_verbs[fault].name;
}

/* States of servers, as in the plot. */
#define PHASES (ZK_LANE_READ_ONLY + 1u)
static const char *const phase_names[PHASES] = {
    [ZK_LANE_LOADING] = "loading",     [ZK_LANE_LOOKING] = "looking",
    [ZK_LANE_SYNCING] = "syncing",     [ZK_LANE_FOLLOWING] = "following",
    [ZK_LANE_PREPARING] = "preparing", [ZK_LANE_LEADING] = "leading",
    [ZK_LANE_OBSERVING] = "observing", [ZK_LANE_STANDALONE] = "standalone",
    [ZK_LANE_READ_ONLY] = "readonly",
};

/* ---- operations ---- */

/* X(op, why it is never refused) */
#define OP_MAP(X)                                                         \
    X(CREATE, NULL)                                                       \
    X(CREATE2, NULL)                                                      \
    X(CREATE_CONTAINER, NULL)                                             \
    X(CREATE_TTL, NULL)                                                   \
    X(DELETE, NULL)                                                       \
    X(EXISTS, NULL)                                                       \
    X(GET_DATA, NULL)                                                     \
    X(SET_DATA, NULL)                                                     \
    X(GET_ACL, NULL)                                                      \
    X(SET_ACL, NULL)                                                      \
    X(GET_CHILDREN, NULL)                                                 \
    X(GET_CHILDREN2, NULL)                                                \
    X(GET_ALL_CHILDREN_NUMBER, NULL)                                      \
    X(GET_EPHEMERALS, "every prefix is valid")                            \
    X(SYNC, "sync also succeeds for a path that does not exist")          \
    X(MULTI, NULL)                                                        \
    X(MULTI_READ, "errors appear in the results of the individual reads") \
    X(ADD_WATCH, "a znode that does not exist can be watched")            \
    X(CHECK_WATCHES, NULL)                                                \
    X(REMOVE_WATCHES, NULL)                                               \
    X(WHO_AM_I, "this request has no arguments that could be invalid")    \
    X(CLOSE_SESSION, "this request has no arguments that could be invalid")

enum {
#define X(name, rare) ASK_##name,
    OP_MAP(X) ASKS
#undef X
};
static const struct {
    int32_t op;
    const char *never_refused;
} asks[ASKS] = {
#define X(name, rare) {OP_##name, rare},
    OP_MAP(X)
#undef X
};
enum {
    END_OK,
    END_REFUSED,
    END_LOST,
    ENDS
};
static const char *const end_names[ENDS] = {"done", "refused", "of unknown fate"};

#define CODE_MAP(X)                   \
    X(NONODE, NULL)                   \
    X(NODEEXISTS, NULL)               \
    X(BADVERSION, NULL)               \
    X(NOTEMPTY, NULL)                 \
    X(NOCHILDRENFOREPHEMERALS, NULL)  \
    X(NOAUTH, NULL)                   \
    X(INVALIDACL, NULL)               \
    X(BADARGUMENTS, NULL)             \
    X(NOWATCHER, NULL)                \
    X(CONNECTIONLOSS, NULL)           \
    X(SESSIONEXPIRED, NULL)           \
    X(NOTREADONLY, NULL)              \
    X(RECONFIGINPROGRESS, NO_MEMBERS) \
    X(NEWCONFIGNOQUORUM, NO_MEMBERS)  \
    X(QUOTAEXCEEDED, NULL)            \
    X(EPHEMERALONLOCALSESSION, NULL)  \
    X(THROTTLEDOP, NULL)

static const struct {
    int32_t code;
    const char *rare;
} codes[] = {
#define X(name, rare) {ZK_##name, rare},
    CODE_MAP(X)
#undef X
};
#define CODES (sizeof(codes) / sizeof(codes[0]))

/* ---- watch events ---- */

#define WATCH_KINDS 5u /* enum zk_watch */
#define EVENT_TYPES 4u
static const char *const watch_names[WATCH_KINDS] = {"data", "exists", "children", "persistent",
                                                     "recursive"};
/* For each kind of watch, the types of events that it gets. */
static const uint8_t watch_hears[WATCH_KINDS] = {
    1u << EVENT_DELETED | 1u << EVENT_DATA_CHANGED,
    1u << EVENT_CREATED,
    1u << EVENT_DELETED | 1u << EVENT_CHILDREN_CHANGED,
    1u << EVENT_CREATED | 1u << EVENT_DELETED | 1u << EVENT_DATA_CHANGED |
        1u << EVENT_CHILDREN_CHANGED,
    1u << EVENT_CREATED | 1u << EVENT_DELETED | 1u << EVENT_DATA_CHANGED,
};

/* ---- all of them ---- */

enum {
    AT_PAIRS = TRACE_COUNT,
    AT_DAMAGE = AT_PAIRS + PHASES * FAULTS,
    AT_ASKS = AT_DAMAGE + DAMAGES,
    AT_CODES = AT_ASKS + ASKS * ENDS,
    AT_EVENTS = AT_CODES + CODES,
    AT_MILESTONES = AT_EVENTS + WATCH_KINDS * EVENT_TYPES,
    AT_END = AT_MILESTONES + ZK_MILESTONES
};
static_assert(AT_END == ZK_PROBES, "zk_probes.h knows how many");

/* ---- names ---- */

static const char *trace_name(uint32_t kind, struct text *name)
{
    static const char *const words[TRACE_COUNT] = {"",
#define X(upper, word, a, b, c, bytes) word,
                                                   TRACE_MAP(X)
#undef X
    };

    text_format(name, "note %s", words[kind]);
    switch (kind) {
    case TRACE_NONE:
        return "this is not a real trace event";
    case TRACE_DIGEST_MISMATCH:
        return "reaching it would be a bug";
    case TRACE_PEER_REFUSED:
        return "only peers from outside the ensemble are rejected";
    case TRACE_PEER_SILENT:
        return "random worlds have no proxies; only a long pause causes it";
    case TRACE_AUDIT:
        return "random worlds write no audit log";
    case TRACE_SASL_ACLS:
        return "random worlds never remove the SASL users of their servers";
    case TRACE_SAME_ID:
        return "random worlds have no two servers with one id";
    case TRACE_PEER_FAULTY:
        return "only Byzantine servers violate the protocol";
    case TRACE_WRONG_ENSEMBLE:
        return "random worlds have one ensemble";
    case TRACE_CONFIG_SEEN:
    case TRACE_CONFIG:
        return NO_MEMBERS;
    default:
        return NULL;
    }
}

static const char *pair_name(uint32_t pair, struct text *name)
{
    text_str(name, phase_names[pair / FAULTS]);
    text_str(name, " + ");
    text_str(name, fault_name(faults[pair % FAULTS]));
    return NULL;
}

static const char *ask_name(uint32_t ask, struct text *name)
{
    text_str(name, zk_op_name(asks[ask / ENDS].op));
    text_char(name, ' ');
    text_str(name, end_names[ask % ENDS]);
    return ask % ENDS == END_REFUSED ? asks[ask / ENDS].never_refused : NULL;
}

static const char *event_name(uint32_t event, struct text *name)
{
    uint32_t watch = event / EVENT_TYPES;
    int32_t type = (int32_t)(event % EVENT_TYPES) + EVENT_CREATED;

    text_format(name, "%s for a watch of %s", zk_event_name(type), watch_names[watch]);
    return (watch_hears[watch] >> type & 1) != 0 ? NULL
                                                 : "this event does not trigger this type of watch";
}

static const char *milestone_name(uint32_t milestone, struct text *name)
{
    static const struct {
        const char *text, *rare;
    } milestones[ZK_MILESTONES] = {
#define X(upper, text, rare) {text, rare},
        ZK_MILESTONE_MAP(X)
#undef X
    };

    text_str(name, milestones[milestone].text);
    return milestones[milestone].rare;
}

const char *zk_probe_name(uint32_t probe, struct text *name)
{
    if (probe < AT_PAIRS) {
        return trace_name(probe, name);
    }
    if (probe < AT_DAMAGE) {
        return pair_name(probe - AT_PAIRS, name);
    }
    if (probe < AT_ASKS) {
        text_format(name, "damage %s", fault_name(damages[probe - AT_DAMAGE]));
        return NULL;
    }
    if (probe < AT_CODES) {
        return ask_name(probe - AT_ASKS, name);
    }
    if (probe < AT_EVENTS) {
        text_format(name, "code %s", zk_code_name(codes[probe - AT_CODES].code));
        return codes[probe - AT_CODES].rare;
    }
    if (probe < AT_MILESTONES) {
        return event_name(probe - AT_EVENTS, name);
    }
    return milestone_name(probe - AT_MILESTONES, name);
}

/* ---- counting ---- */

void zk_probe_milestone(const struct zk_run *zk, enum zk_milestone milestone)
{
    zk->run->reached[AT_MILESTONES + milestone]++;
}

void zk_probe_fault(struct guest_run *run, uint32_t process, const char *fault)
{
    const struct zk_run *zk = run->state;
    uint32_t phase = guest_state(run, process);

    if (!zk_is_server(zk, process) && strcmp(fault, "deaf") == 0) {
        zk_probe_milestone(zk, ZK_MILESTONE_DEAF_CLIENT);
    }
    if (!zk_is_server(zk, process) || phase >= PHASES) {
        return;
    }
    for (uint32_t i = 0; i < DAMAGES; i++) {
        if (strcmp(fault, fault_name(damages[i])) == 0) {
            run->reached[AT_DAMAGE + i]++;
        }
    }
    for (uint32_t i = 0; i < FAULTS; i++) {
        if (strcmp(fault, fault_name(faults[i])) == 0 && sim_is_up(run->sim, process)) {
            run->reached[AT_PAIRS + phase * FAULTS + i]++;
        }
    }
}

static uint32_t end_of(int32_t code)
{
    if (code == ZK_CONNECTIONLOSS || code == ZK_SESSIONEXPIRED || code == ZK_OPERATIONTIMEOUT) {
        return END_LOST;
    }
    return code == ZK_OK ? END_OK : END_REFUSED;
}

void zk_probe_answer(const struct zk_run *zk, const struct zk_ask *op)
{
    for (uint32_t i = 0; i < ASKS; i++) {
        if (asks[i].op == op->op) {
            zk->run->reached[AT_ASKS + i * ENDS + end_of(op->code)]++;
            break;
        }
    }
    for (uint32_t i = 0; op->code != ZK_OK && i < CODES; i++) {
        if (codes[i].code == op->code) {
            zk->run->reached[AT_CODES + i]++;
            break;
        }
    }
    if (op->op == OP_MULTI && end_of(op->code) == END_REFUSED) {
        zk_probe_milestone(zk, ZK_MILESTONE_MULTI_REFUSED);
    }
}

void zk_probe_event(const struct zk_run *zk, uint32_t watch, int32_t type)
{
    if (watch != 0 && type >= EVENT_CREATED && type <= EVENT_CHILDREN_CHANGED) {
        uint32_t kind = (uint32_t)__builtin_ctz(watch);

        zk->run->reached[AT_EVENTS + kind * EVENT_TYPES + (uint32_t)(type - EVENT_CREATED)]++;
    }
}

/* ---- milestones in trace events of servers, before a trace event has any other effect ---- */

static void probe_established(const struct zk_run *zk, uint32_t process, int64_t epoch,
                              int64_t zxid)
{
    const struct zk_ledger *ledger = &zk->ledger;

    if (zk->epoch > 0 && zk->leader == process) {
        zk_probe_milestone(zk, ZK_MILESTONE_LEADS_AGAIN);
    } else if (zk->leader_before == process) {
        zk_probe_milestone(zk, ZK_MILESTONE_LEADER_RETURNS);
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (p != process && zk->servers[p].role == ROLE_LEADING && zk->servers[p].serving) {
            zk_probe_milestone(zk, ZK_MILESTONE_TWO_LEAD);
        }
    }
    if (epoch > zk->epoch + 1) {
        zk_probe_milestone(zk, ZK_MILESTONE_EPOCH_SKIPPED);
    }
    if (ledger->count > 0 && !ledger->txns[ledger->count - 1].committed) {
        bool has = zk_ledger_contains(ledger, zxid, ledger->txns[ledger->count - 1].zxid);

        zk_probe_milestone(zk, has ? ZK_MILESTONE_INHERITED : ZK_MILESTONE_FORGOTTEN);
    }
}

static void probe_serving(const struct zk_run *zk, const struct zk_server *server)
{
    static const enum zk_milestone milestones[2][3] = {
        {ZK_MILESTONE_DIFF_FOLLOWER, ZK_MILESTONE_TRUNC_FOLLOWER, ZK_MILESTONE_SNAP_FOLLOWER},
        {ZK_MILESTONE_DIFF_OBSERVER, ZK_MILESTONE_TRUNC_OBSERVER, ZK_MILESTONE_SNAP_OBSERVER}};

    if (server->synced && (server->role == ROLE_FOLLOWING || server->role == ROLE_OBSERVING)) {
        zk_probe_milestone(zk, milestones[server->role == ROLE_OBSERVING][server->mode]);
    }
}

static void probe_retired(const struct zk_run *zk, uint32_t process)
{
    if (zk->servers[process].role != ROLE_LEADING || !zk->servers[process].serving) {
        return;
    }
    for (uint32_t p = 0; p < zk->server_count; p++) {
        if (zk->servers[p].serving && zk->servers[p].role == ROLE_FOLLOWING &&
            zk->servers[p].follows == (int64_t)process + 1) {
            return;
        }
    }
    zk_probe_milestone(zk, ZK_MILESTONE_NOBODY_FOLLOWS);
}

void zk_probe_server(const struct zk_run *zk, const struct sim_event *event)
{
    const struct effect *effect = event->effect;
    const struct zk_server *server = &zk->servers[event->process];

    switch (effect->id) {
    case TRACE_ESTABLISHED:
        probe_established(zk, event->process, (int64_t)effect->a, (int64_t)effect->b);
        return;
    case TRACE_SERVING:
        probe_serving(zk, server);
        return;
    case TRACE_RETIRED:
        probe_retired(zk, event->process);
        return;
    case TRACE_LOOKING:
        if (effect->a >= 10) {
            zk_probe_milestone(zk, ZK_MILESTONE_ROUND_MANY);
        }
        return;
    case TRACE_RECOVERED:
        if (effect->a == 0 && zk->ledger.committed > 0) {
            zk_probe_milestone(zk, ZK_MILESTONE_EMPTY_DISK);
        } else if (effect->b > 0 && effect->a > effect->b) {
            zk_probe_milestone(zk, ZK_MILESTONE_SNAPSHOT_BASE);
        }
        return;
    case TRACE_DISK_ERROR:
        if (server->syncing) {
            zk_probe_milestone(zk, ZK_MILESTONE_SYNC_DISK_ERROR);
        }
        return;
    default:
        return;
    }
}

/* At the end: did writes with unknown outcome happen? */
void zk_probe_end(const struct zk_run *zk)
{
    for (uint32_t tag = 1; tag < zk->op_room; tag++) {
        const struct zk_ask *op = zk_op_at(zk, tag);
        const struct zk_txn *txn;

        if (!op->is_write || !op->answered || end_of(op->code) != END_LOST) {
            continue;
        }
        txn = op->zxid == 0 ? NULL : zk_ledger_find(&zk->ledger, op->zxid);
        zk_probe_milestone(zk, txn != NULL && txn->committed ? ZK_MILESTONE_LOST_COMMITTED
                                                             : ZK_MILESTONE_LOST_GONE);
    }
}
