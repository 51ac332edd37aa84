/* exchanges.h - records what the clients of a run send to ZooKeeper and receive from it. */
#ifndef CLI_SIM_PROGRAMS_EXCHANGES_H
#define CLI_SIM_PROGRAMS_EXCHANGES_H

#include "base/map.h"
#include "sim/runner/runner.h"

enum exchange_kind {
    EXCHANGE_REQUEST,
    EXCHANGE_EVENT,  /* it begins with the commit that causes it */
    EXCHANGE_OUTAGE, /* from a lost connection to the next session */
    EXCHANGE_EXPIRY
};
struct exchange {
    struct exchange *next;
    enum exchange_kind kind;
    uint32_t client;
    uint64_t key; /* equal in two runs for the nth exchange of a client with the same words */
    char words[120];
    uint64_t path; /* its hash */
    uint64_t begin_us, end_us;
    bool done;
    const char *failure; /* NULL unless the connection or the session is to blame */
};

struct exchanges {
    struct bump bump;
    struct guest_run *run;
    struct exchange *first, **last;
    struct map by_key, by_xid;
    struct map paths; /* struct path_history by the hash of a path */
    struct {
        uint32_t conn;
        bool connected;
        struct exchange *outage;
    } clients[GUEST_PROCESS_MAX];
    uint64_t end_us;
    struct run_viewer viewer;
};

/* Pass `viewer` to a run. Free the record with bump_drop. */
void exchanges_init(struct exchanges *all);
/* When the change was committed that should have caused an event like `event` of another run;
 * UINT64_MAX if there was none, or if the client did not watch that path. */
uint64_t exchanges_cause_us(const struct exchanges *all, const struct exchange *event);

#endif
