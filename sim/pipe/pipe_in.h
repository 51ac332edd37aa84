/* pipe_in.h - internal declarations for the files in this folder. */
#ifndef SIM_PIPE_PIPE_IN_H
#define SIM_PIPE_PIPE_IN_H

#include "base/array.h"
#include "base/ensure.h"
#include "base/nearest.h"
#include "sim/byzantine.h"
#include "sim/pipe/pipe.h"
#include "sim/pipe/pipe_value.h"
#include "sim/pipe/processor.h"
#include "sim/service.h"
#include "sim/support/bump.h"
#include "sim/world/foresee.h"
#include "sim/world/misuse.h"
#include "sim/world/twin.h"

#include <sys/types.h>
#include <time.h>

#define PIPE_ROLES_MAX      8u
#define PIPE_CONDITIONS_MAX 16u
#define PIPE_GROUPS_MAX     256u
#define PIPE_WARNINGS_MAX   8u
#define PIPE_WHY_MAX        256u
#define PIPE_RESPONSE_MAX   (64u << 20) /* bytes in a line or a frame from the program */
#define PIPE_TICK_MS        250u
#define PIPE_STATE          1000000u /* a trace event: the process is in state `a` from now on */

/* ---- the program: pipe_child.c ---- */
struct pipe_child {
    pid_t pid;   /* 0: not running */
    pid_t relay; /* see pipe_relay.h */
    bool open;   /* the pipe ends `in` and `out` are open */
    int in, out;
    bool timed;  /* `timer` exists in this process */
    bool pinned; /* pipe_pin has moved the running program */
    timer_t timer;
    struct pipe_writer request; /* a line, or a frame that may begin with deferred requests */
    uint32_t deferred;          /* the number of those */
    uint32_t foreseen;          /* the number of requests after the one that is due */
    struct pipe_reader later;   /* the responses to those, as far as the program has got */
    struct bytes answer;        /* the last response, and any output that followed it */
    size_t read;                /* bytes of `answer` already consumed */
};
/* Start the program. On failure, returns false and sets `why`. */
bool pipe_start(struct pipe_child *child, const char *command, struct text *why);
void pipe_stop(struct pipe_child *child);
/* Like pipe_stop, but lets the program exit first. Returns false and sets `why` if it fails. */
bool pipe_end(struct pipe_child *child, struct text *why);
/* Make reads of child->out block for the next PIPE_TICK_MS. After that they fail with EAGAIN. This
 * limits the wait for a response without a system call for each one. */
void pipe_arm_timeout(struct pipe_child *child);
/* The reason why the program has closed its output: "cannot be started". */
const char *pipe_cause(struct pipe_child *child);

/* ---- pipe_processor.c ---- */
/* Like processor_pin, and move the program too if it is running. */
void pipe_pin(struct pipe_child *child);

/* ---- requests and responses: pipe_exchange.c ---- */
enum pipe_outcome {
    PIPE_ANSWERED,
    PIPE_SILENT, /* the program has died or hangs */
    PIPE_GARBLED /* its output does not consist of responses */
};
/* Read the first line of a program that has just started. On failure, returns false, sets `why`
 * and stops the program. */
bool pipe_greet(struct pipe_child *child, struct span *first, struct text *why);
/* Open the object of the next request. The caller writes its members. */
struct pipe_writer *pipe_begin(struct pipe_child *child);
/* Keep the request for the frame of the next one. Returns false, and leaves the request open, if
 * the framing is JSON or the frame is large enough already. */
bool pipe_defer(struct pipe_child *child);
/* Close the open request, and open one that the program may leave out. */
void pipe_foresee(struct pipe_child *child);
/* True if the last frame has responses to such requests that have not been taken yet. */
static inline bool pipe_has_later(const struct pipe_child *child)
{
    return child->later.in.at != child->later.in.end;
}
/* Send the request and wait for the response. `earlier` lists the responses to deferred requests.
 * Both last until the next exchange. On failure, this sets `why` and stops the program. */
enum pipe_outcome pipe_exchange(struct pipe_child *child, struct pipe_value *earlier,
                                struct pipe_value *response, struct text *why);
/* True if the program has written more responses than it has read requests. The program is then
 * stopped, and `why` is set. This costs two system calls. */
bool pipe_is_ahead(struct pipe_child *child, struct text *why);
/* The size of the frame at the start of `output`, with its length field; 0 while it is incomplete.
 * Sets `wrong` as soon as the output cannot be a frame. */
size_t pipe_frame_size(struct span output, const char **wrong);

/* ---- the program's description of itself: pipe_describe.c ---- */
struct pipe {
    struct guest guest;
    struct bump bump;    /* the tables of `guest` */
    struct bump decoded; /* see pipe_release */
    struct mem_heap heap;
    const char *command;
    pid_t owner; /* the children's parent: a forked simulator needs its own children */
    /* The second child serves the second run of `sim twice`, so that no state carries over. The
     * other two do the same for twins, since a program keeps one process for each name. */
    struct pipe_child children[4];
    struct pipe_child *now;
    struct pipe_child *twins; /* NULL in a world without twins */
    struct span prefix;       /* prefix of process names */
    bool watches;             /* the program has checks */
    bool binary;    /* the framing in use; the description sets it if the program offers it */
    bool lookahead; /* the program follows "until" in a step */
    uint32_t prompt_worlds; /* so many more worlds do not defer requests; see pipe_check.c */
    uint64_t silent_us;     /* waited for responses that never came */
    const char *role_states[PIPE_ROLES_MAX];
    const char *const *probes;
    struct service service;
    struct guest_byzantine byzantine;
    bool tells_faulty;   /* the checks are told who is faulty */
    bool resigns;        /* the program responds to "resign" */
    int64_t first_node;  /* the integer that stands for the first process in messages */
    uint32_t tolerated;  /* if "tolerates" is an integer */
    struct bytes values; /* the int64_t values of the current reply */
    const char *groups[PIPE_GROUPS_MAX]; /* of looks; the viewer knows a group by its address */
    uint32_t group_count;
    const char *warnings[PIPE_WARNINGS_MAX]; /* about the description; every run repeats them */
    uint32_t warning_count;
};
extern struct pipe pipe_only;

/* Fill in the tables of pipe_only.guest. On failure, returns false and sets `why`. */
bool pipe_describe(struct span line, struct text *why);
/* pipe_byzantine.c: read the member "byzantine" of that line. */
void pipe_take_byzantine(struct text *why, const struct pipe_value *value);
/* pipe_parts.c: read "parts" in that member. */
void pipe_take_parts(struct text *why, const struct pipe_value *value);

/* ---- the program's objects: pipe_read.c ---- */
/* The names in an array of structs. */
struct pipe_names {
    const char *const *first;
    uint32_t count;
    size_t stride;
};
#define PIPE_NAMES(table, count) {(count) == 0 ? NULL : &(table)[0].name, count, sizeof((table)[0])}
/* The index of a name, or SIM_NONE. */
uint32_t pipe_find(const struct pipe_names *names, struct span name);
/* Write an unknown name, followed by the nearest valid name or else by all of them. */
void pipe_show_unknown(struct text *why, const struct pipe_names *names, struct span name);
/* The number of one of the program's processes by its name, or SIM_NONE. It may exceed `nodes`. */
uint32_t pipe_process(struct span name);

enum pipe_type {
    PIPE_STRING,
    PIPE_BYTES,
    PIPE_SCALAR, /* a string, or a number or word that stands for its text */
    PIPE_INTEGER,
    PIPE_COUNT, /* not negative */
    PIPE_ID,    /* 32 bits */
    PIPE_FLAG,
    PIPE_LIST,
    PIPE_MAP,
    PIPE_JSON /* any value, as JSON text */
};
struct pipe_member {
    const char *name;
    enum pipe_type type;
};
#define PIPE_MEMBERS_MAX 32u
struct pipe_shape {
    const char *what; /* for messages: "a parameter" */
    const struct pipe_member *members;
    uint32_t count;
    uint32_t required; /* a bit for each member */
};
struct pipe_object {
    uint32_t given; /* a bit for each member; null counts as missing, except for PIPE_JSON */
    struct pipe_value values[PIPE_MEMBERS_MAX];
};
static inline bool pipe_has(const struct pipe_object *object, uint32_t member)
{
    return (object->given >> member & 1) != 0;
}
/* These three return false and set `why` if the value does not fit. */
bool pipe_expect(const struct pipe_value *value, const struct pipe_member *member,
                 const char *where, struct text *why);
bool pipe_read_object(const struct pipe_value *whole, const struct pipe_shape *shape,
                      struct pipe_object *object, struct text *why);
/* Call this after the last entry of the list or object in the member `name`. */
bool pipe_is_whole(const struct pipe_reader *reader, const char *name, struct text *why);
/* A missing member is 0 or empty. */
int64_t pipe_get_integer(const struct pipe_object *object, uint32_t member);
struct span pipe_get_text(const struct pipe_object *object, uint32_t member);
/* Find one member of an object that has not been checked. The text is empty if there is none. */
bool pipe_peek(const struct pipe_value *object, const char *name, struct pipe_value *value);
struct span pipe_peek_text(const struct pipe_value *object, const char *name);

enum pipe_response_member {
    PIPE_WAKE,
    PIPE_DO,
    PIPE_ERROR,
    PIPE_FAIL, /* "" and false count as missing */
    PIPE_WHY
};
bool pipe_read_response(const struct pipe_value *whole, struct pipe_object *response,
                        struct text *why);

/* ---- datagrams: pipe_message.c ---- */
#define PIPE_FIELDS_MAX 32u
struct pipe_packet {
    struct span type, bytes;
    uint32_t count;
    struct {
        struct span name;
        int64_t value;
    } fields[PIPE_FIELDS_MAX]; /* sorted by name */
};
/* Add a field to a packet that is not full. Returns false if it has one with this name. */
bool pipe_packet_add(struct pipe_packet *packet, struct span name, int64_t value);
/* The type and the names must have at most PIPE_NAME_MAX bytes, and `out` must be empty. */
void pipe_packet_encode(struct bytes *out, const struct pipe_packet *packet);
/* False unless the datagram is an intact packet. The spans of `packet` point into it. */
bool pipe_packet_decode(struct span datagram, struct pipe_packet *packet);
/* The "type" of a JSON message; empty if it has none. */
struct span pipe_message_type(struct span message);
extern const struct sim_codec pipe_codec;

/* ---- the run: pipe_run.c ---- */
/* The number of the program's processes. They come first; the others are clients. */
static inline uint32_t pipe_nodes(const struct guest_run *run)
{
    return (uint32_t)run->options[0].number;
}
/* The instance of the program that runs this process. */
static inline struct pipe_child *pipe_child_of(const struct guest_run *run, uint32_t process)
{
    return sim_is_twin(run->sim, process) ? pipe_only.twins : &pipe_only.children[run->elsewhere];
}
/* Write the values that are given as members, for options, verbs and conditions. */
void pipe_put_values(struct pipe_writer *writer, const struct guest_param *params, uint32_t count,
                     const struct guest_value *values);
enum err pipe_verb(struct guest_run *run, const struct guest_call *call);

/* ---- checks: pipe_check.c ---- */
struct pipe_run {
    bool traced; /* the checks have received a trace event */
    struct guest_set told_faulty;
    uint64_t end_us;
    struct sim_foreseen next[SIM_FORESEE_MAX]; /* the steps that the last frame has offered */
    uint32_t taken;                            /* the number of those that have happened */
};
static inline bool pipe_may_batch(const struct guest_run *run)
{
    return run->repeatable && pipe_only.binary && pipe_only.prompt_worlds == 0;
}
/* Like pipe_exchange with the program of this run, but handles the responses to deferred
 * requests. */
enum pipe_outcome pipe_call(struct guest_run *run, struct pipe_value *response, struct text *why);
/* Like pipe_call, with the instance that runs this process. */
enum pipe_outcome pipe_call_at(struct guest_run *run, uint32_t process, struct pipe_value *response,
                               struct text *why);
/* Send the open request, and handle a response that may report a violation. */
void pipe_observe(struct guest_run *run);
/* Show an event to the program's checks, if it has any. `event` is a trace event or NULL. */
void pipe_saw(struct guest_run *run, const char *what, uint32_t process,
              const struct effect *event);
void pipe_finish(struct guest_run *run);

/* ---- conditions and looks: pipe_query.c ---- */
/* After a finding, the program may be gone, or may have stopped in the middle of a step. */
bool pipe_is_over(const struct guest_run *run);
/* Read a response whose first member in `shape` is "error". */
bool pipe_read_query(const struct pipe_value *whole, const struct pipe_shape *shape,
                     struct pipe_object *response, struct text *why);
typedef enum guest_truth pipe_ask(struct guest_run *run, const struct guest_value *values,
                                  struct guest_answer *answer);
extern pipe_ask *const pipe_asks[PIPE_CONDITIONS_MAX]; /* one for each index in `conditions` */
/* These two read the response to a query. If it is invalid, they return false and set `why`. */
bool pipe_read_test(const struct guest_run *run, const struct pipe_value *whole, bool *holds,
                    struct guest_answer *answer, struct text *why);
typedef void pipe_field(struct guest_look *look, const char *group, struct span name,
                        struct span value);
bool pipe_read_look(const struct pipe_value *whole, pipe_field *take, struct guest_look *look,
                    struct text *why);
void pipe_look(struct guest_run *run, uint32_t process, struct guest_look *look);

/* ---- altered messages: pipe_resign.c ---- */
/* These two are for struct guest_byzantine. */
bool pipe_to_json(struct span record, struct bytes *json);
void pipe_resign(struct guest_run *run, const struct guest_altered *altered);
/* Read the response to "resign". `content` stays as it is if the response has none. */
bool pipe_read_resigned(const struct pipe_value *whole, bool packet, struct span *content,
                        struct text *why);

/* ---- the processes: pipe_step.c ---- */
struct pipe_config {
    struct guest_run *run;
};
extern const struct process_ops pipe_ops;
extern const char *const pipe_folders[DIR_CONF + 1];
/* Write the members "type", "fields" and "bytes". */
void pipe_put_packet(struct pipe_writer *writer, const struct pipe_packet *packet);
/* True if the process is up and has received its `boot` input. */
bool pipe_is_running(const struct guest_run *run, uint32_t process);

/* ---- their effects: pipe_effect.c ---- */
struct pipe_step {
    struct guest_run *run;
    uint32_t process;
    struct text why;
};
/* End the step and the world: the program has broken the pipe protocol, as step->why explains. */
[[noreturn]] void pipe_refuse(const struct pipe_step *step);
void pipe_take_response(struct pipe_step *step, const struct pipe_value *whole, struct fx *fx);

#endif
