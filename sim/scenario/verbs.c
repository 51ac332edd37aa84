#include "sim/scenario/verbs.h"

#include "base/array.h"

static const struct guest_param verb_rate[] = {
    {.name = "RATE", .kind = GUEST_RATE, .help = "share of messages, such as 10%"},
};
static const struct guest_param verb_stragglers[] = {
    {.name = "RATE", .kind = GUEST_RATE, .help = "share of messages, such as 10%"},
    [SCN_STRAGGLERS_BY] = {.name = "by",
                           .kind = GUEST_TIMES,
                           .flags = GUEST_KEYED,
                           .help = "extra delay of each affected datagram, such as 1s..5s"},
};
static const struct guest_param verb_rate_maybe[] = {
    {.name = "RATE",
     .kind = GUEST_RATE,
     .flags = GUEST_OPTIONAL,
     .help = "share of messages, such as 10%"},
};
static const struct guest_param verb_times[] = {
    {.name = "TIME", .kind = GUEST_TIMES, .help = "such as 20ms or 20ms..80ms"},
};
static const struct guest_param verb_offset[] = {
    {.name = "OFFSET", .kind = GUEST_OFFSET, .help = "such as +200ms or -3s"},
};
static const struct guest_param verb_slope[] = {
    {.name = "RATE", .kind = GUEST_SLOPE, .help = "such as +5% or -200ppm"},
};
static const struct guest_param verb_half_open[] = {
    {.name = "half-open",
     .kind = GUEST_FLAG,
     .flags = GUEST_OPTIONAL,
     .help = "notify only the second side"},
};
static const struct guest_param verb_crash[] = {
    [SCN_CRASH_DISK] = {.name = "disk",
                        .kind = GUEST_CHOICE,
                        .flags = GUEST_KEYED,
                        .words = "lose-unsynced|keep|tear",
                        .help = "what happens to unsynced writes"},
    [SCN_CRASH_KIND] = {.name = "KIND",
                        .kind = GUEST_CHOICE,
                        .flags = GUEST_OPTIONAL,
                        .words = "kill|power",
                        .help = "kill the process, or cut the power of its machine"},
};

#define PLACE_FILE                                                                         \
    {                                                                                      \
        .name = "FILE", .kind = GUEST_WORD, .help = "a file name; log.* is the newest log" \
    }
#define PLACE_AT                                                    \
    {                                                               \
        .name = "at", .kind = GUEST_RATE, .flags = GUEST_KEYED,     \
        .help = "position as a share of the file size, such as 70%" \
    }
#define PLACE_RECORD                                                  \
    {                                                                 \
        .name = "record", .kind = GUEST_NUMBER, .flags = GUEST_KEYED, \
        .help = "number of a log record, from 1; -1 is the last one"  \
    }

/* The last parameter of every verb that has a FILE. */
#define PLACE_NTH                                                                          \
    {                                                                                      \
        .name = "nth", .kind = GUEST_NUMBER, .flags = GUEST_KEYED,                         \
        .help = "which of the matching data and log files, from 1; the count wraps around" \
    }

static const struct guest_param verb_rot[] = {
    [SCN_PLACE_FILE] = PLACE_FILE,
    [SCN_PLACE_BYTE] = {.name = "byte",
                        .kind = GUEST_NUMBER,
                        .flags = GUEST_KEYED,
                        .help = "byte offset (default: the middle of the file)"},
    [SCN_PLACE_AT] = PLACE_AT,
    [SCN_PLACE_RECORD] = PLACE_RECORD,
    PLACE_NTH,
};

static const struct guest_param verb_blank[] = {
    [SCN_PLACE_FILE] = PLACE_FILE,
    [SCN_PLACE_BYTE] = {.name = "byte",
                        .kind = GUEST_NUMBER,
                        .flags = GUEST_KEYED,
                        .help = "offset of the first byte (default: the middle of the file)"},
    [SCN_PLACE_AT] = PLACE_AT,
    [SCN_PLACE_RECORD] = PLACE_RECORD,
    [SCN_PLACE_BYTES] = {.name = "bytes",
                         .kind = GUEST_NUMBER,
                         .flags = GUEST_KEYED,
                         .help = "number of bytes (default: 512, or the whole record)"},
    PLACE_NTH,
};

static const struct guest_param verb_shorten[] = {
    [SCN_PLACE_FILE] = PLACE_FILE,
    [SCN_PLACE_BYTE] = {.name = "to",
                        .kind = GUEST_NUMBER,
                        .flags = GUEST_KEYED,
                        .help = "new size in bytes (default: half of the file)"},
    [SCN_PLACE_AT] = PLACE_AT,
    [SCN_PLACE_RECORD] = PLACE_RECORD,
    PLACE_NTH,
};

static const struct guest_param verb_misdirect[] = {
    [SCN_MISDIRECT_FILE] = PLACE_FILE,
    [SCN_MISDIRECT_BYTE] = {.name = "byte",
                            .kind = GUEST_NUMBER,
                            .flags = GUEST_KEYED,
                            .help =
                                "offset in the sector that was written (default: the last byte)"},
    [SCN_MISDIRECT_TO] =
        {.name = "to",
         .kind = GUEST_NUMBER,
         .flags = GUEST_KEYED,
         .help = "offset in the sector that is overwritten (default: the middle of the file)"},
    PLACE_NTH,
};

static const struct guest_param verb_stuck[] = {
    {.name = "dir",
     .kind = GUEST_CHOICE,
     .flags = GUEST_KEYED,
     .words = "data|log",
     .help = "only the device of this directory; see `disk devices=separate`"},
};
static const struct guest_param verb_disk_error[] = {
    {.name = "nth",
     .kind = GUEST_NUMBER,
     .flags = GUEST_KEYED,
     .help = "only this one of the affected operations fails, counted from now"},
};
static const struct guest_param verb_narrow[] = {
    {.name = "KIB", .kind = GUEST_NUMBER, .help = "bandwidth in KiB per second"},
};
static const struct guest_param verb_reroute[] = {
    {.name = "INSTEAD", .kind = GUEST_ROLE, .help = "the process that receives the connections"},
};
static const struct guest_param verb_lookup[] = {
    [SCN_LOOKUP_TIME] = {.name = "TIME", .kind = GUEST_TIMES, .help = "such as 5s or 0s..8s"},
    [SCN_LOOKUP_FAILS] = {.name = "fails",
                          .kind = GUEST_FLAG,
                          .flags = GUEST_OPTIONAL,
                          .help = "no name server responds"},
    [SCN_LOOKUP_DEAD] = {.name = "dead",
                         .kind = GUEST_NUMBER,
                         .flags = GUEST_KEYED,
                         .help = "number of unreachable addresses before the correct one"},
};
static const struct guest_param verb_starve[] = {
    [SCN_STARVE_NTH] =
        {.name = "nth",
         .kind = GUEST_NUMBER,
         .flags = GUEST_KEYED,
         .help = "number of the allocation that fails, counted from now (default: the next one)"},
    [SCN_STARVE_LEFT] = {.name = "left",
                         .kind = GUEST_NUMBER,
                         .flags = GUEST_KEYED,
                         .help = "KiB that the process can allocate beyond its current usage"},
};

static const struct guest_param verb_lose[] = {PLACE_FILE, PLACE_NTH};

#define PARAMS(array) .params = (array), .param_count = ARRAY_COUNT(array)

const struct scn_verb scn_verbs[] = {
    {"cut", SCN_CUT, SCN_SCOPE_LINK, true, NULL, 0, "block all traffic from {1} {->} {2}"},
    {"heal", SCN_HEAL, SCN_SCOPE_LINK_MAYBE, false, NULL, 0,
     "remove all network faults[ between {1} and {2}]"},
    {"partition", SCN_PARTITION, SCN_SCOPE_GROUPS, true, NULL, 0, "partition the network into {1}"},
    {"isolate", SCN_ISOLATE, SCN_SCOPE_ROLES, true, NULL, 0,
     "isolate {1} from all other processes"},
    {"hold", SCN_HOLD, SCN_SCOPE_LINK, true, NULL, 0,
     "stall the existing connections from {1} {->} {2}; new connections work"},
    {"drop", SCN_DROP, SCN_SCOPE_LINK_MAYBE, true, PARAMS(verb_rate_maybe),
     "drop the message that triggered the event[ or {RATE} of datagrams from {1} {->} {2}]"},
    {"dup", SCN_DUP, SCN_SCOPE_LINK, true, PARAMS(verb_stragglers),
     "duplicate {RATE} of datagrams from {1} {->} {2}[; each copy arrives {by} later, even if the "
     "link is cut by then]"},
    {"reorder", SCN_REORDER, SCN_SCOPE_LINK, true, PARAMS(verb_rate),
     "reorder {RATE} of datagrams from {1} {->} {2}"},
    {"chop", SCN_CHOP, SCN_SCOPE_LINK, true, PARAMS(verb_rate),
     "split {RATE} of stream segments from {1} {->} {2} in two"},
    {"reset", SCN_RESET, SCN_SCOPE_LINK, true, PARAMS(verb_rate),
     "reset the connection on {RATE} of stream segments from {1} {->} {2}"},
    {"delay", SCN_DELAY, SCN_SCOPE_LINK, true, PARAMS(verb_times),
     "set the latency from {1} {->} {2} to {TIME}"},
    {"late", SCN_LATE, SCN_SCOPE_LINK, true, PARAMS(verb_stragglers),
     "delay {RATE} of messages from {1} {->} {2} by[ up to twenty times the maximum latency{!by}]"
     "[ {by}; they hold up no other datagram, and arrive even if the link is cut by then]"},
    {"narrow", SCN_NARROW, SCN_SCOPE_LINK, true, PARAMS(verb_narrow),
     "limit the bandwidth from {1} {->} {2} to {KIB} KiB per second; excess data is queued"},
    {"break", SCN_BREAK, SCN_SCOPE_LINK, false, PARAMS(verb_half_open),
     "break every connection between {1} and {2}[, and notify only {2}{half-open}]"},
    {"reroute", SCN_REROUTE, SCN_SCOPE_LINK, true, PARAMS(verb_reroute),
     "redirect new connections from {1} to {2}, so that they reach {INSTEAD}"},
    {"lookup", SCN_LOOKUP, SCN_SCOPE_LINK, true, PARAMS(verb_lookup),
     "make DNS lookups of {2} by {1} take {TIME}[ and fail{fails}][, with {dead} unreachable "
     "addresses before the correct one]"},
    {"move", SCN_MOVE, SCN_SCOPE_ROLES, false, NULL, 0,
     "give the machine of {1} a new address, which breaks its connections"},
    {"crash", SCN_CRASH, SCN_SCOPE_ROLES, true, PARAMS(verb_crash),
     "crash {1}[, crash type {KIND}][; unsynced writes: {disk}]"},
    {"start", SCN_START, SCN_SCOPE_ROLES, false, NULL, 0,
     "start {1} with the existing data on disk"},
    {"restart", SCN_RESTART, SCN_SCOPE_ROLES, false, NULL, 0,
     "kill {1} if it is running, and start it again"},
    {"stop", SCN_STOP, SCN_SCOPE_ROLES, true, NULL, 0, "stop {1} and keep all written data"},
    {"pause", SCN_PAUSE, SCN_SCOPE_ROLES, true, NULL, 0, "pause {1}"},
    {"resume", SCN_RESUME, SCN_SCOPE_ROLES, false, NULL, 0, "resume {1}; its clocks jump forward"},
    {"deaf", SCN_DEAF, SCN_SCOPE_ROLES, true, NULL, 0,
     "make {1} stop reading from its connections while it keeps running, until `resume`"},
    {"skew", SCN_SKEW, SCN_SCOPE_ROLES, true, PARAMS(verb_offset),
     "set the wall clock offset of {1} to {OFFSET}"},
    {"drift", SCN_DRIFT, SCN_SCOPE_ROLES, true, PARAMS(verb_slope),
     "change the clock rate of {1} by {RATE}"},
    {"jump", SCN_JUMP, SCN_SCOPE_ROLES, false, PARAMS(verb_offset),
     "make the wall clock of {1} jump by {OFFSET}"},
    {"freeze-clock", SCN_FREEZE_CLOCK, SCN_SCOPE_ROLES, true, NULL, 0,
     "stop the wall and monotonic clocks of {1}; afterwards the wall clock jumps to the correct "
     "time"},
    {"starve", SCN_STARVE, SCN_SCOPE_ROLES, true, PARAMS(verb_starve),
     "fail a memory allocation of {1}, so that it exits[: allocation number {nth}, counted from "
     "now][: the first one that exceeds the current usage by {left} KiB]"},
    {"lie-fsync", SCN_LIE_FSYNC, SCN_SCOPE_ROLES, true, NULL, 0,
     "make fsync on {1} report success without making the data durable"},
    {"fail-fsync", SCN_FAIL_FSYNC, SCN_SCOPE_ROLES, true, PARAMS(verb_disk_error),
     "make[ every fsync{!nth}][ fsync number {nth}] of {1} fail; the affected data never reaches "
     "the disk"},
    {"eio", SCN_EIO, SCN_SCOPE_ROLES, true, PARAMS(verb_disk_error),
     "make[ every disk operation{!nth}][ disk operation number {nth}] of {1} fail with an I/O "
     "error"},
    {"full", SCN_FULL, SCN_SCOPE_ROLES, true, PARAMS(verb_disk_error),
     "make the disk of {1} full[, only for write number {nth}]"},
    {"stuck", SCN_STUCK, SCN_SCOPE_ROLES, true, PARAMS(verb_stuck),
     "make every disk operation of {1} hang[ in its {dir} directory]"},
    {"slow", SCN_SLOW, SCN_SCOPE_ROLES, true, PARAMS(verb_times),
     "make each fsync of {1} take {TIME}"},
    {"repair", SCN_REPAIR, SCN_SCOPE_ROLES, false, NULL, 0, "remove the disk faults of {1}"},
    {"wipe", SCN_WIPE, SCN_SCOPE_ROLES, false, NULL, 0,
     "erase the disk of {1}, which must be down"},
    {"rot", SCN_ROT, SCN_SCOPE_ROLES, false, PARAMS(verb_rot),
     "flip a bit of the file {FILE}[ (match number {nth})] on the disk of {1}[, in byte {byte}][, "
     "at {at} of its size][, "
     "in record {record}]"},
    {"misdirect", SCN_MISDIRECT, SCN_SCOPE_ROLES, false, PARAMS(verb_misdirect),
     "write a sector of the file {FILE}[ (match number {nth})] on the disk of {1} to the wrong "
     "place[, from the sector of "
     "byte {byte}][, to the sector of byte {to}]"},
    {"blank", SCN_BLANK_OUT, SCN_SCOPE_ROLES, false, PARAMS(verb_blank),
     "overwrite part of the file {FILE}[ (match number {nth})] on the disk of {1} with zeros[, "
     "starting at byte {byte}][, "
     "starting at {at} of its size][, in record {record}][, {bytes} bytes long]"},
    {"shorten", SCN_SHORTEN, SCN_SCOPE_ROLES, false, PARAMS(verb_shorten),
     "truncate the file {FILE}[ (match number {nth})] on the disk of {1}, which must be down[, to "
     "{to} bytes][, to {at} "
     "of its size][, removing record {record} and all later ones]"},
    {"backup", SCN_BACKUP, SCN_SCOPE_ROLES, false, NULL, 0, "back up all files of {1}"},
    {"restore", SCN_RESTORE, SCN_SCOPE_ROLES, false, NULL, 0,
     "restore the last backup of {1}, which must be down"},
    {"lose", SCN_LOSE, SCN_SCOPE_ROLES, false, PARAMS(verb_lose),
     "delete the file {FILE}[ (match number {nth})] from the disk of {1}, which must be down"},
    {"end", SCN_END, SCN_SCOPE_NONE, false, NULL, 0, "end the run here"},
};
const uint32_t scn_verb_count = ARRAY_COUNT(scn_verbs);

#define KEY(key, what, text)                                                \
    {                                                                       \
        .name = (key), .kind = (what), .flags = GUEST_KEYED, .help = (text) \
    }

const struct guest_param scn_cluster_params[] = {
    [SCN_CLUSTER_START] = {.name = "start",
                           .kind = GUEST_CHOICE,
                           .flags = GUEST_KEYED,
                           .words = "all|none",
                           .standard = "all",
                           .help = "which servers start at time 0"},
    [SCN_CLUSTER_MEMORY] = {.name = "memory",
                            .kind = GUEST_NUMBER,
                            .flags = GUEST_KEYED,
                            .standard = "16",
                            .help = "memory limit of each process, in MiB"},
};
const struct guest_param scn_operation_params[] = {
    [SCN_OPERATION_TIMES] =
        KEY("times", GUEST_NUMBER,
            "number of times to send the request, without waiting for responses"),
};
const struct guest_param scn_client_params[] = {
    [SCN_CLIENT_START] = {.name = "start",
                          .kind = GUEST_TIME,
                          .flags = GUEST_KEYED,
                          .standard = "0ms",
                          .help = "start time of the client"},
    [SCN_CLIENT_SUPERVISOR] =
        KEY("supervisor", GUEST_TIME, "restart its program this long after it exits with an error"),
};
const struct guest_param scn_link_params[] = {
    [SCN_LINK_DELAY] = KEY("delay", GUEST_TIMES, "latency of each segment or datagram"),
    [SCN_LINK_LOSE] = KEY("lose", GUEST_RATE, "share of datagrams that are lost"),
    [SCN_LINK_DUP] = KEY("dup", GUEST_RATE, "share of datagrams that are duplicated"),
    [SCN_LINK_REORDER] = KEY("reorder", GUEST_RATE, "share of datagrams that are reordered"),
    [SCN_LINK_CHOP] = KEY("chop", GUEST_RATE, "share of stream segments that are split in two"),
    [SCN_LINK_RESET] =
        KEY("reset", GUEST_RATE, "share of stream segments that reset the connection"),
    [SCN_LINK_RETRANSMIT] =
        KEY("retransmit", GUEST_TIME, "time to retransmit a lost stream segment"),
    [SCN_LINK_LATE] = KEY("late", GUEST_RATE,
                          "share of messages that take up to twenty times the maximum latency"),
    [SCN_LINK_NARROW] = KEY("narrow", GUEST_NUMBER, "bandwidth in KiB per second"),
};
const struct guest_param scn_disk_params[] = {
    [SCN_DISK_SYNC] = KEY("sync", GUEST_TIMES, "duration of an fsync"),
    [SCN_DISK_READ] = KEY("read", GUEST_TIME, "duration of a read"),
    [SCN_DISK_KEEP] = KEY("keep", GUEST_RATE, "share of unsynced writes that survive a power loss"),
    [SCN_DISK_TEAR] =
        KEY("tear", GUEST_RATE, "share of unsynced writes that are torn by a power loss"),
    [SCN_DISK_DEVICES] = {.name = "devices",
                          .kind = GUEST_CHOICE,
                          .flags = GUEST_KEYED,
                          .words = "shared|separate",
                          .help = "whether the data and log directories share one device"},
    [SCN_DISK_RULES] = {.name = "rules",
                        .kind = GUEST_CHOICE,
                        .flags = GUEST_KEYED,
                        .words = "linux|posix",
                        .help = "what a power loss may do to the files of an unmodified program"},
};
const struct guest_param scn_clock_params[] = {
    [SCN_CLOCK_OFFSET] = KEY("offset", GUEST_OFFSET, "offset of the wall clock"),
    [SCN_CLOCK_RATE] = KEY("rate", GUEST_SLOPE, "drift of the wall and monotonic clocks"),
};
const struct guest_param scn_file_params[] = {
    [SCN_FILE_DIR] = {.name = "DIRECTORY", .kind = GUEST_CHOICE, .words = "data|log|conf"},
    [SCN_FILE_NAME] = {.name = "NAME", .kind = GUEST_WORD},
    [SCN_FILE_BYTES] = {.name = "CONTENT", .kind = GUEST_TEXT},
};
const struct guest_param scn_fuzz_params[] = {
    [SCN_FUZZ_SEEDS] = KEY("seeds", GUEST_NUMBERS, "the seeds to run, such as 1..1000"),
    [SCN_FUZZ_CRASH] = KEY("crash", GUEST_NUMBERS, "number of crashes, each followed by a restart"),
    [SCN_FUZZ_DOWN] = KEY("down", GUEST_TIMES, "how long a crashed server stays down"),
    [SCN_FUZZ_POWER] = KEY("power", GUEST_RATE, "share of crashes that are power losses"),
    [SCN_FUZZ_CUT] = KEY("cut", GUEST_NUMBERS, "number of network cuts and partitions"),
    [SCN_FUZZ_CUT_FOR] = KEY("cut-for", GUEST_TIMES, "how long a cut lasts"),
    [SCN_FUZZ_PAUSE] = KEY("pause", GUEST_NUMBERS, "number of process pauses"),
    [SCN_FUZZ_PAUSE_FOR] = KEY("pause-for", GUEST_TIMES, "how long a pause lasts"),
    [SCN_FUZZ_BREAK] = KEY("break", GUEST_NUMBERS, "number of broken connections"),
    [SCN_FUZZ_DELAY] =
        KEY("delay", GUEST_TIMES, "latency of all links, chosen at random for each message"),
    [SCN_FUZZ_LOSE] = KEY("lose", GUEST_RATE, "share of datagrams that are lost"),
    [SCN_FUZZ_DUP] = KEY("dup", GUEST_RATE, "share of datagrams that are duplicated"),
    [SCN_FUZZ_REORDER] = KEY("reorder", GUEST_RATE, "share of datagrams that are reordered"),
    [SCN_FUZZ_CHOP] = KEY("chop", GUEST_RATE, "share of stream segments that are split in two"),
    [SCN_FUZZ_RESET] =
        KEY("reset", GUEST_RATE, "share of stream segments that reset the connection"),
    [SCN_FUZZ_LATE] = KEY("late", GUEST_RATE,
                          "share of messages that take up to twenty times the maximum latency"),
    [SCN_FUZZ_SYNC] = KEY("sync", GUEST_TIMES, "duration of an fsync"),
    [SCN_FUZZ_KEEP] = KEY("keep", GUEST_RATE, "share of unsynced writes that survive a power loss"),
    [SCN_FUZZ_TEAR] =
        KEY("tear", GUEST_RATE, "share of unsynced writes that are torn by a power loss"),
    [SCN_FUZZ_SKEW] = KEY("skew", GUEST_TIME, "maximum wall clock offset, in either direction"),
    [SCN_FUZZ_DRIFT] = KEY("drift", GUEST_RATE, "maximum clock drift, in either direction"),
    [SCN_FUZZ_FROM] =
        KEY("from", GUEST_TIME, "no crash, cut, pause or break occurs before this time"),
    [SCN_FUZZ_QUIET] = KEY("quiet", GUEST_TIME,
                           "period at the end of the run without crashes, cuts, pauses and breaks"),
    [SCN_FUZZ_OMIT] = {.name = "omit",
                       .kind = GUEST_CHOICE,
                       .flags = GUEST_KEYED,
                       .words = "none|random",
                       .standard = "none",
                       .help = "with `random`, each seed disables a random subset of these faults"},
    [SCN_FUZZ_UNTIL] = {.name = "until",
                        .kind = GUEST_CHOICE,
                        .flags = GUEST_KEYED,
                        .words = "end|heal",
                        .standard = "end",
                        .help = "with `heal`, these faults end at the first `heal` of all links"},
    [SCN_FUZZ_TRIGGERS] = {.name = "triggers",
                           .kind = GUEST_CHOICE,
                           .flags = GUEST_KEYED,
                           .words = "required|optional",
                           .standard = "required",
                           .help = "with `optional`, a fault may wait for an event or condition "
                                   "that never occurs"},
};

const struct scn_head scn_heads[] = {
    {"cluster", SCN_CLUSTER, "cluster [GUEST] [name=value ...]",
     "the protocol and the number of servers"},
    {"client", SCN_CLIENT, "client NAME [name=value ...]", "a client"},
    {"link", SCN_LINK, "link [A -> B | A <-> B] name=value ...", "initial network settings"},
    {"disk", SCN_DISK, "disk [ROLE] name=value ...", "initial disk settings"},
    {"clock", SCN_CLOCK, "clock ROLE name=value ...", "initial clock settings"},
    {"file", SCN_FILE, "file ROLE data|log|conf NAME \"CONTENT\"",
     "a file that exists before the start"},
    {"run", SCN_RUN, "run TIME", "the duration of the run"},
    {"fuzz", SCN_FUZZ, "fuzz seeds=A..B [name=value ...]",
     "the seeds to run, and the random faults to inject"},
    {"must", SCN_MUST, "must fail CHECK", "the run passes only if this check fails"},
    {"release", SCN_RELEASE, "release RELEASE", "use the server defaults of this release"},
    {"buggify", SCN_BUGGIFY, "buggify SITE RATE",
     "make processes take a rare branch of their code at this rate"},
    {"byz", SCN_BYZ, "byz ROLE on RECORD [also] BEHAVIOUR [to ROLE] [from TIME] [until TIME]",
     "a Byzantine node, whose outgoing messages are altered"},
    {"twin", SCN_TWIN, "twin SERVER [from TIME]",
     "a second process with the identity of this server"},
    {"round", SCN_ROUND,
     "round ROUNDS partition|cut|isolate ... [on RECORD, ...] [from TIME] [until TIME]",
     "a partition that applies only to the messages of these rounds"},
    {"warmup", SCN_WARMUP, "warmup TIME [until CONDITION]",
     "begin the timed lines when the service is up, or after this time"},
    {"at", SCN_AT, "at TIME ACTION | at +TIME ACTION",
     "act at that time, or after that delay from the previous line"},
    {"when", SCN_WHEN, "when CONDITION [as NAME]", "wait until the condition holds"},
    {"on", SCN_ON, "on EVENT [until TIME]", "wait for the event, and act immediately after it"},
    {"after", SCN_ON, "after EVENT [until TIME]", "the same as `on`"},
    {"before", SCN_ON, "before EVENT [until TIME]",
     "wait for the event, and act before it takes effect"},
    {"whenever", SCN_WHENEVER, "whenever [optional] [before|after] EVENT [until TIME]",
     "from here on, act each time the event occurs"},
    {"every", SCN_EVERY, "every TIME [until TIME] ACTION",
     "from here on, repeat the action at this interval"},
    {"for", SCN_EACH, "for each ROLE as NAME",
     "run the indented lines once for each process of the role"},
    {"within", SCN_WITHIN, "within TIME expect CONDITION [as NAME]",
     "wait for the condition, which must become true within this time"},
    {"always", SCN_ALWAYS, "always expect CONDITION [from TIME]", "the condition must always hold"},
    {"never", SCN_NEVER, "never expect CONDITION [from TIME]", "the condition must never hold"},
    {"finally", SCN_FINALLY, "finally expect CONDITION", "the condition must hold at the end"},
    {"sometimes", SCN_SOMETIMES, "sometimes expect CONDITION",
     "the condition must become true with at least one seed"},
};
const uint32_t scn_head_count = ARRAY_COUNT(scn_heads);

const struct scn_byz_word scn_byz_words[] = {
    {"set", SCN_BYZ_SET, "FIELD VALUE: set a field; +N and -N change its original value"},
    {"swap", SCN_BYZ_SWAP, "\"OLD\" \"NEW\": replace one string with another"},
    {"replay", SCN_BYZ_REPLAY,
     "N: also resend the N-th previous message; 0 duplicates the message"},
    {"withhold", SCN_BYZ_WITHHOLD, "drop the message"},
    {"noise", SCN_BYZ_NOISE,
     "N [RATE]: corrupt that share of the messages; N selects the corruption"},
    {"copy", SCN_BYZ_COPY, "FIELD [N]: use the N-th latest other value that the field has had"},
    {"drop", SCN_BYZ_DROP, "ELEMENT: remove an element of a list, such as proof.0"},
    {"repeat", SCN_BYZ_REPEAT, "ELEMENT: include an element of a list twice"},
    {"fill", SCN_BYZ_FILL, "ELEMENT: overwrite the other elements of a list with this one"},
    {"echo", SCN_BYZ_ECHO, "send a received message back, as the node's own"},
    {"relay", SCN_BYZ_RELAY, "send a received message to the other servers, as the node's own"},
    {"forward", SCN_BYZ_FORWARD, "send a received message to the other servers, unchanged"},
    {"delay", SCN_BYZ_DELAY, "TIME: send the message that much later"},
    {"forget", SCN_BYZ_FORGET, "restart with an empty disk after sending the message"},
};
const uint32_t scn_byz_word_count = ARRAY_COUNT(scn_byz_words);

const struct scn_event_word scn_event_words[] = {
    {"sends", SIM_AT_SEND, "a process sends a message"},
    {"receives", SIM_AT_RECEIVE, "a process receives a message"},
    {"appends", SIM_AT_APPEND, "a process appends to a file; the data is not yet durable"},
    {"syncs", SIM_AT_SYNC, "an fsync begins"},
    {"synced", SIM_AT_SYNCED, "an fsync completes"},
    {"replaces", SIM_AT_REPLACE, "a small file is replaced durably"},
    {"notes", SIM_AT_TRACE, "a process emits a trace event"},
    {"prints", SIM_AT_TRACE, "an unmodified program prints a line that contains a text"},
    {"starts", SIM_AT_START, "a process starts"},
    {"crashes", SIM_AT_CRASH, "a process crashes"},
    {"pauses", SIM_AT_PAUSE, "a process is paused"},
    {"resumes", SIM_AT_RESUME, "a process resumes"},
    {"halts", SIM_AT_HALT, "a process exits"},
    {"opens", SIM_AT_OPENED, "a connection is established"},
    {"closes", SIM_AT_CLOSED, "a connection is closed"},
};
const uint32_t scn_event_word_count = ARRAY_COUNT(scn_event_words);

const struct scn_role_word scn_role_words[] = {
    {"all", SCN_ROLE_ALL, "every server of the cluster"},
    {"clients", SCN_ROLE_CLIENTS, "every client"},
    {"everyone", SCN_ROLE_EVERYONE, "servers and clients"},
    {"any", SCN_ROLE_ANY, "any process"},
    {"rest", SCN_ROLE_REST,
     "the servers that are neither named earlier in the line nor part of the event"},
    {"self", SCN_ROLE_SELF, "the process at which the event occurs"},
    {"peer", SCN_ROLE_PEER, "the other process involved in the event"},
};
const uint32_t scn_role_word_count = ARRAY_COUNT(scn_role_words);

bool scenario_fuzz_is_timed(const struct scn_line *fuzz)
{
    return fuzz->args[SCN_FUZZ_CRASH].given || fuzz->args[SCN_FUZZ_CUT].given ||
           fuzz->args[SCN_FUZZ_PAUSE].given || fuzz->args[SCN_FUZZ_BREAK].given;
}
