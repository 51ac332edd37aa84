/* service_guest.h - completes a guest that declares a service (sim/service.h). */
#ifndef SIM_SERVICE_SERVICE_GUEST_H
#define SIM_SERVICE_SERVICE_GUEST_H

#include "sim/service.h"
#include "sim/service/custom.h"

/* `guest` below a layer with the clients, words, checks and random worlds of its service. The
 * entries of the guest's own tables keep their indexes. A guest without a service, or one that is
 * already complete, is returned as it is.
 *
 * Errors: NULL if the service is invalid or memory ran out; the reason is appended to `why`.
 * Owns:   the result lasts until the program exits, and so must `guest`. */
const struct guest *service_guest(const struct guest *guest, struct text *why);

/* What the results of a service must satisfy. */
enum service_promise {
    SERVICE_LINEARIZABLE,
    SERVICE_EVENTUAL, /* a set whose servers catch up in time */
    SERVICE_ECHOES,   /* a set without reads; its guest compares each reply with the request */
    SERVICE_SUMS,     /* a counter whose servers catch up in time */
    SERVICE_UNIQUE,   /* from here on: a log whose operations and check are those of `custom` */
    SERVICE_LOGS,
    SERVICE_ISOLATED
};
/* What Terrarium's own guests can change about a service. */
struct service_form {
    enum service_promise promise;
    const char *add_verb; /* replaces the word "add"; may be NULL */
    const struct custom_workload *custom;
    bool subtracts; /* with SERVICE_SUMS: the workload has negative adds */
    bool repeats;   /* with SERVICE_EVENTUAL: a read may list a value more than once */
    /* Replaces sim_add with service_client_ops; may be NULL. */
    enum err (*add_client)(struct guest_run *run, const char *name, struct text *why);
};
const struct guest *service_guest_as(const struct guest *guest, const struct service_form *form,
                                     struct text *why);

#define SERVICE_RECOVERY_MAX_US 600000000u /* for service_set_times */
/* A line for the random worlds of a form with `add_client`. The checks fail before its deadline. */
void service_put_recovered_line(uint64_t recovery_us, struct text *line);
/* The program of a client has got a request for this server, or with SIM_NONE has replied. */
void service_program_is_asked(struct guest_run *run, uint32_t process, uint32_t server);
/* A program has answered a request of this client for `server` with an error, whose text may be
 * empty. `redirects`: it has named the leader. */
void service_take_error(struct guest_run *run, uint32_t process, uint32_t server, struct span text,
                        bool redirects);

/* Call this from `build` to give one run other times than those of the guest's service. */
bool service_set_times(struct guest_run *run, uint64_t timeout_us, uint64_t recovery_us,
                       struct text *why);
/* Call this from `build` if only these processes serve the clients. Requests and replies then
 * number them from 0, so this needs a form with `add_client`. */
void service_set_servers(struct guest_run *run, uint32_t first, uint32_t count);
/* Call this from `build` if `responsive` must hold while so many servers are down or cut off. */
void service_set_survives(struct guest_run *run, uint32_t count);
/* The operation of a client that has sent a request with this id; NULL if it has ended. */
const struct service_request *service_open_request(const struct guest_run *run, uint32_t process,
                                                   uint64_t id);

/* The state of a custom workload, and its operation for a request (NULL if it has none). */
struct custom *service_custom(const struct guest_run *run);
struct custom_op *service_custom_op(const struct guest_run *run,
                                    const struct service_request *request);
/* The number of operations that the clients have begun, without those of `verify`. */
uint32_t service_operations(const struct guest_run *run);
/* For an eventual set: the median and the maximum of the time from when an acknowledged value was
 * first known until the last read without it began. That is UINT64_MAX for a value that no later
 * read has returned. False if no value was acknowledged. */
bool service_stable_us(const struct guest_run *run, uint64_t stable_us[2]);
/* The bytes= of the workload, or 0. */
uint32_t service_value_bytes(const struct guest_run *run);

#endif
