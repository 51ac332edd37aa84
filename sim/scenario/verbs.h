/* verbs.h - the built-in words of scenario files: faults, set-up lines, and the first words of
 * lines.
 *
 * Constant tables only. The parser uses them to read parameters, the runner switches over the enum,
 * and explain prints the help; see guest.h for how params and help are written. */
#ifndef SIM_SCENARIO_VERBS_H
#define SIM_SCENARIO_VERBS_H

#include "sim/guest.h"
#include "sim/scenario/scenario.h"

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

struct scn_verb {
    const char *name;
    enum scn_fault fault;
    enum scn_scope scope;
    bool can_end; /* takes `for TIME` */
    const struct guest_param *params;
    uint32_t param_count;
    const char *help; /* {1} and {2}: the roles; {->}: the arrow in words */
};

static inline bool scn_repairs(enum scn_fault fault)
{
    return fault == SCN_HEAL || fault == SCN_START || fault == SCN_RESUME || fault == SCN_REPAIR;
}

extern const struct scn_verb scn_verbs[];
extern const uint32_t scn_verb_count;
/* False for the verbs that repair, prepare or end something. */
static inline bool scn_breaks(enum scn_fault fault)
{
    return !scn_repairs(fault) && fault != SCN_BACKUP && fault != SCN_END;
}

/* Can it make a process lose data that an fsync has confirmed? */
static inline bool scn_destroys_data(enum scn_fault fault)
{
    return fault == SCN_LIE_FSYNC || fault == SCN_FAIL_FSYNC || fault == SCN_WIPE ||
           fault == SCN_ROT || fault == SCN_MISDIRECT || fault == SCN_BLANK_OUT ||
           fault == SCN_SHORTEN || fault == SCN_LOSE || fault == SCN_RESTORE;
}

/* Tables of set-up lines; the order is the order of scn_line.args. */
enum scn_cluster_param {
    SCN_CLUSTER_START,
    SCN_CLUSTER_MEMORY,
    SCN_CLUSTER_PARAMS
};
extern const struct guest_param scn_cluster_params[];
enum scn_client_param {
    SCN_CLIENT_START,
    SCN_CLIENT_SUPERVISOR,
    SCN_CLIENT_PARAMS
};
extern const struct guest_param scn_client_params[];
enum scn_link_param {
    SCN_LINK_DELAY,
    SCN_LINK_LOSE,
    SCN_LINK_DUP,
    SCN_LINK_REORDER,
    SCN_LINK_CHOP,
    SCN_LINK_RESET,
    SCN_LINK_RETRANSMIT,
    SCN_LINK_LATE,
    SCN_LINK_NARROW,
    SCN_LINK_PARAMS
};
extern const struct guest_param scn_link_params[];
enum scn_disk_param {
    SCN_DISK_SYNC,
    SCN_DISK_READ,
    SCN_DISK_KEEP,
    SCN_DISK_TEAR,
    SCN_DISK_DEVICES,
    SCN_DISK_RULES,
    SCN_DISK_PARAMS
};
extern const struct guest_param scn_disk_params[];
enum scn_clock_param {
    SCN_CLOCK_OFFSET,
    SCN_CLOCK_RATE,
    SCN_CLOCK_PARAMS
};
extern const struct guest_param scn_clock_params[];
enum scn_file_param {
    SCN_FILE_DIR,
    SCN_FILE_NAME,
    SCN_FILE_BYTES,
    SCN_FILE_PARAMS
};
extern const struct guest_param scn_file_params[];
extern const struct guest_param scn_buggify_params[]; /* one: the rate */
enum scn_fuzz_param {
    SCN_FUZZ_SEEDS,
    SCN_FUZZ_CRASH,
    SCN_FUZZ_DOWN,
    SCN_FUZZ_POWER,
    SCN_FUZZ_CUT,
    SCN_FUZZ_CUT_FOR,
    SCN_FUZZ_PAUSE,
    SCN_FUZZ_PAUSE_FOR,
    SCN_FUZZ_BREAK,
    SCN_FUZZ_DELAY,
    SCN_FUZZ_LOSE,
    SCN_FUZZ_DUP,
    SCN_FUZZ_REORDER,
    SCN_FUZZ_CHOP,
    SCN_FUZZ_RESET,
    SCN_FUZZ_LATE,
    SCN_FUZZ_SYNC,
    SCN_FUZZ_KEEP,
    SCN_FUZZ_TEAR,
    SCN_FUZZ_SKEW,
    SCN_FUZZ_DRIFT,
    SCN_FUZZ_FROM,
    SCN_FUZZ_QUIET,
    SCN_FUZZ_OMIT,
    SCN_FUZZ_UNTIL,
    SCN_FUZZ_TRIGGERS,
    SCN_FUZZ_PARAMS
};
extern const struct guest_param scn_fuzz_params[];

/* Parameter indexes of fault verbs that have any. */
enum {
    SCN_LOOKUP_TIME,
    SCN_LOOKUP_FAILS,
    SCN_LOOKUP_DEAD,
};
enum {
    SCN_STRAGGLERS_BY = 1 /* of `late` and `dup`, after the rate */
};
enum scn_crash_param {
    SCN_CRASH_DISK,
    SCN_CRASH_KIND,
    SCN_CRASH_PARAMS
};

struct scn_head {
    const char *name;
    enum scn_kind kind;
    const char *usage; /* of the whole line */
    const char *help;
};
extern const struct scn_head scn_heads[];
extern const uint32_t scn_head_count;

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
enum scn_starve_param {
    SCN_STARVE_NTH,
    SCN_STARVE_LEFT
};

/* What every operation of a client accepts besides the parameters of its verb. */
enum scn_operation_param {
    SCN_OPERATION_TIMES,
    SCN_OPERATION_PARAMS
};
extern const struct guest_param scn_operation_params[];
#define SCN_TIMES_MAX 10000u

/* The actions of `byz` lines: "set", "withhold". */
struct scn_byz_word {
    const char *name;
    enum scn_byz_kind kind;
    const char *help;
};
extern const struct scn_byz_word scn_byz_words[];
extern const uint32_t scn_byz_word_count;

/* Event words of patterns: "sends", "crashes". */
struct scn_event_word {
    const char *name;
    enum sim_at at;
    const char *help;
};
extern const struct scn_event_word scn_event_words[];
extern const uint32_t scn_event_word_count;

/* Roles that need no guest. */
struct scn_role_word {
    const char *name;
    enum scn_role_kind kind;
    const char *help;
};
extern const struct scn_role_word scn_role_words[];
extern const uint32_t scn_role_word_count;

#endif
