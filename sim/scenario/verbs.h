/* verbs.h - the built-in words of scenario files: set-up lines, and the first words of lines.
 *
 * Constant tables only. The parser uses them to read parameters, the runner switches over the enum,
 * and explain prints the help; see guest.h for how params and help are written. */
#ifndef SIM_SCENARIO_VERBS_H
#define SIM_SCENARIO_VERBS_H

#include "sim/guest.h"
#include "sim/scenario/faults.h"
#include "sim/scenario/scenario.h"

/* Tables of set-up lines; the order is the order of scn_line.args. */
enum scn_cluster_param {
    SCN_CLUSTER_START,
    SCN_CLUSTER_MEMORY,
    SCN_CLUSTER_SUPERVISOR,
    SCN_CLUSTER_WATCHDOG,
    SCN_CLUSTER_LOCK_SWITCHES,
    SCN_CLUSTER_FEATURES,
    SCN_CLUSTER_INTENDED_EXIT,
    SCN_CLUSTER_DATE,
    SCN_CLUSTER_LINKS,
    SCN_CLUSTER_PARAMS
};
/* The options of a guest for that line. A new common option must not lower this limit. */
#define SCN_GUEST_OPTIONS_MAX 56u
enum scn_watchdog {
    SCN_WATCHDOG_OFF,
    SCN_WATCHDOG_ON,
    SCN_WATCHDOG_STRICT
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
    SCN_FUZZ_TO,
    SCN_FUZZ_PARAMS
};
extern const struct guest_param scn_fuzz_params[];
#define SCN_FUZZ_LASTS_US 5000000 /* the longest fault without down=, cut-for= or pause-for= */

struct scn_head {
    const char *name;
    enum scn_kind kind;
    const char *usage; /* of the whole line */
    const char *help;
};
extern const struct scn_head scn_heads[];
extern const uint32_t scn_head_count;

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
