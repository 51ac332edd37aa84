/* service.h - ready-made clients, workload and checks for a guest (docs/your-system/protocols.md).
 *
 * A guest that points its member `service` at a struct service gets client processes, verbs, random
 * worlds and the checks `linearizable` and `responsive`. Its servers only have to take requests and
 * send replies:
 *
 *     struct service_request request;
 *
 *     if (service_take_request(in, &request)) {
 *         service_send_reply(fx, &(struct service_reply){
 *             .client = request.client, .id = request.id, .value = look_up(request.key)});
 *     }
 *
 * Requests and replies are datagrams, so they can be lost, delayed and reordered. Any server may
 * send the reply, in any later step. */
#ifndef SIM_SERVICE_H
#define SIM_SERVICE_H

#include "sim/guest.h"

/* The kinds of service and their operations. A key that was never written has the value 0. */
enum service_kind {
    SERVICE_KV = 1,  /* GET, PUT, CAS */
    SERVICE_LOG,     /* APPEND, READ */
    SERVICE_SET,     /* ADD, READ */
    SERVICE_COUNTER, /* ADD, READ */
    SERVICE_LOCK,    /* ACQUIRE, RELEASE */
};

struct service {
    enum service_kind kind;
    /* The servers apply a write at most once for each client and id. Clients then resend a write
     * with the same id after a timeout, and the network may duplicate requests. If this is false, a
     * write is resent only after SERVICE_FAILED, with a new id, and arrives at most once. */
    bool deduplicates;
    uint64_t timeout_us;  /* how long a client waits for one reply; 0 for the default, 500 ms */
    uint64_t recovery_us; /* the bound of the check `responsive`; 0 for the default, 10 s */
};

/* Each comment lists the members of the request, and then those of a successful reply. */
enum service_op {
    SERVICE_GET = 1, /* key -> value */
    SERVICE_PUT,     /* key, value */
    SERVICE_CAS,    /* key, expected, value -> the previous value; it swaps if that is `expected` */
    SERVICE_APPEND, /* value -> its position, from 0 */
    SERVICE_READ,   /* -> values of a log (in order) or a set (in any order); value of a counter */
    SERVICE_ADD,    /* value */
    SERVICE_ACQUIRE, /* key -> value 1 if this client now holds the lock, else 0 */
    SERVICE_RELEASE, /* key -> value 1 if this client held the lock, else 0 */
};

#define SERVICE_KEY_MAX    31u    /* bytes in a key */
#define SERVICE_VALUES_MAX 65536u /* values in a reply */

/* A request contains no pointers, so a server can keep a copy. Unused members are 0. */
struct service_request {
    uint32_t client; /* a process number, below GUEST_PROCESS_MAX */
    uint64_t id;     /* increases from 1 for each client */
    enum service_op op;
    char key[SERVICE_KEY_MAX + 1]; /* ends with NUL */
    int64_t expected, value;
};

enum service_fate {
    SERVICE_OK,
    SERVICE_FAILED,  /* this copy of the request had no effect, and will never have one */
    SERVICE_UNKNOWN, /* it may take effect, now or later */
};

struct service_reply {
    uint32_t client; /* `client` and `id` are those of the request */
    uint64_t id;
    enum service_fate fate;
    int64_t value;
    const int64_t *values; /* lent for the call */
    uint32_t value_count;  /* more than SERVICE_VALUES_MAX make the run invalid */
    bool has_leader;
    uint32_t leader; /* with `has_leader`: the process to which the client should send next */
};

/* True if the input is a request, which is then written to `request`. Call it before you decode a
 * datagram as one of your own messages. */
bool service_take_request(const struct input *in, struct service_request *request);
/* Emit the reply as a datagram to its client. This overwrites the buffer of fx_out. */
void service_send_reply(struct fx *fx, const struct service_reply *reply);

/* Append a request to `out`, for a log entry or to forward it to another server. */
void service_encode_request(struct bytes *out, const struct service_request *request);
/* False unless `bytes` is exactly one encoded request. `request` is then untouched. */
bool service_decode_request(struct span bytes, struct service_request *request);

/* The words of scenario files, such as "kv" and "cas"; NULL for a value that is not in the enum. */
const char *service_kind_name(enum service_kind kind);
const char *service_op_name(enum service_op op);

/* The members that a request with this operation uses. */
#define SERVICE_HAS_KEY      1u
#define SERVICE_HAS_EXPECTED 2u
#define SERVICE_HAS_VALUE    4u
uint32_t service_op_members(enum service_op op);

#endif
