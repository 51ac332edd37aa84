/* faults.h - the fault verbs of scenario files.
 *
 * A verb's row in scn_verbs has the facts about it that the parser, the runner, `--live` and
 * `--omit` need. See guest.h for how params and help are written. */
#ifndef SIM_SCENARIO_FAULTS_H
#define SIM_SCENARIO_FAULTS_H

#include "sim/guest.h"

#define SCN_WIDER_KINDS_MAX 2u

/* The indexes of scn_verbs. */
enum scn_fault {
    SCN_CUT,
    SCN_HEAL,
    SCN_PARTITION,
    SCN_ISOLATE,
    SCN_HOLD,
    SCN_DROP,
    SCN_DUP,
    SCN_REORDER,
    SCN_CHOP,
    SCN_RESET,
    SCN_DELAY,
    SCN_LATE,
    SCN_NARROW,
    SCN_BREAK,
    SCN_REROUTE,
    SCN_LOOKUP,
    SCN_MOVE,
    SCN_PROXY,
    SCN_HANDSHAKE,
    SCN_FIREWALL,
    SCN_CRASH,
    SCN_START,
    SCN_RESTART,
    SCN_STOP,
    SCN_PAUSE,
    SCN_RESUME,
    SCN_DEAF,
    SCN_SKEW,
    SCN_DRIFT,
    SCN_JUMP,
    SCN_FREEZE_CLOCK,
    SCN_STARVE,
    SCN_LIE_FSYNC,
    SCN_FAIL_FSYNC,
    SCN_EIO,
    SCN_FULL,
    SCN_STUCK,
    SCN_SLOW,
    SCN_REPAIR,
    SCN_WIPE,
    SCN_ROT,
    SCN_MISDIRECT,
    SCN_BLANK_OUT,
    SCN_SHORTEN,
    SCN_LOSE,
    SCN_BACKUP,
    SCN_RESTORE,
    SCN_STALL_THREADS,
    SCN_END,
};

/* What comes between the verb of a fault and its parameters. */
enum scn_scope {
    SCN_SCOPE_NONE,
    SCN_SCOPE_LINK,       /* A -> B or A <-> B */
    SCN_SCOPE_LINK_MAYBE, /* the same, or nothing */
    SCN_SCOPE_ROLES,      /* A */
    SCN_SCOPE_GROUPS,     /* A | B | ... */
};

/* What a verb acts on. */
enum scn_area {
    SCN_AREA_NETWORK,
    SCN_AREA_PROCESS,
    SCN_AREA_CLOCK,
    SCN_AREA_MEMORY,
    SCN_AREA_DISK,  /* how the device behaves from now on */
    SCN_AREA_FILES, /* what is stored on it */
    SCN_AREA_RUN,
};

enum scn_purpose {
    SCN_BREAKS,
    SCN_REPAIRS,
    SCN_ARRANGES, /* it prepares a fault, or ends the run */
};

struct scn_verb {
    const char *name;
    enum scn_fault fault;
    enum scn_area area;
    enum scn_purpose purpose;
    enum scn_scope scope;
    bool can_end;       /* takes `for TIME` */
    bool needs_down;    /* has no effect on a running process */
    bool destroys_data; /* can lose data that an fsync has confirmed */
    /* Users also give this name to a service or a verb, as in groups=proxy:1, so theirs wins. */
    bool yields_name;
    const struct guest_param *params;
    uint32_t param_count;
    uint64_t impacts; /* it has tested nothing until one of these occurs (sim/world/impact.h) */
    /* The kinds of random worlds that generate it: a kind of its own, or kinds that also have other
     * faults. A generator need not have them all. */
    const char *kind;
    const char *wider_kinds[SCN_WIDER_KINDS_MAX];
    const char *not_live; /* why real processes cannot have it; NULL if they can */
    const char *help;     /* {1} and {2}: the roles; {->}: the arrow in words */
};

extern const struct scn_verb scn_verbs[];
extern const uint32_t scn_verb_count;

/* NULL if no verb has this name. */
const struct scn_verb *scn_verb_find(struct span name);

static inline bool scn_breaks(enum scn_fault fault)
{
    return scn_verbs[fault].purpose == SCN_BREAKS;
}

static inline bool scn_repairs(enum scn_fault fault)
{
    return scn_verbs[fault].purpose == SCN_REPAIRS;
}

/* Parameter indexes of fault verbs that have any. */
enum {
    SCN_LOOKUP_TIME,
    SCN_LOOKUP_FAILS,
    SCN_LOOKUP_DEAD,
};
enum {
    SCN_STRAGGLERS_BY = 1 /* of `late` and `dup`, after the rate */
};

/* While a `hold ... lasting` is in effect, the calm begins so long after the last fault, which may
 * be the first occasion to use an idle connection. That is ample for heartbeats, timeouts of
 * requests and a configured keepalive. Linux by itself gives up only after 15 minutes. */
#define SCN_NOTICE_MINUTES 10u
enum scn_crash_param {
    SCN_CRASH_DISK,
    SCN_CRASH_KIND,
    SCN_CRASH_PARAMS
};

/* Parameters of rot, blank and shorten: the file, and the position in it. */
enum scn_place_param {
    SCN_PLACE_FILE,
    SCN_PLACE_BYTE, /* `to` of shorten */
    SCN_PLACE_AT,
    SCN_PLACE_RECORD,
    SCN_PLACE_BYTES /* only for blank */
};
enum scn_misdirect_param {
    SCN_MISDIRECT_FILE,
    SCN_MISDIRECT_BYTE,
    SCN_MISDIRECT_TO
};
enum scn_firewall_param {
    SCN_FIREWALL_PORT,
    SCN_FIREWALL_REFUSE,
    SCN_FIREWALL_TRICKLE
};
enum scn_stall_param {
    SCN_STALL_TIME,
    SCN_STALL_RATE
};
enum scn_starve_param {
    SCN_STARVE_NTH,
    SCN_STARVE_LEFT
};

#endif
