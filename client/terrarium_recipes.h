/* terrarium_recipes.h - locks, elections, registries, barriers, queues and counters.
 *
 *     uint64_t claim;
 *     int code = terrarium_lock(client, "/locks/report", 0, &claim);
 *     if (code == TERRARIUM_OK) {
 *         write_report();
 *         terrarium_release(client, claim);
 *     }
 *
 * A claim is a resource that a program holds after a successful request: a lock, leadership, a
 * registry entry or a place at a barrier. It belongs to the session of `client`, not to a thread,
 * and ends when it is released or when the session ends. The request's `event` callback receives:
 *   TERRARIUM_EVENT_IN_DOUBT  the connection is lost. Do not rely on the claim: the session may
 *                             expire and another client get the claim before any further event
 *   TERRARIUM_EVENT_HELD      the client has reconnected and still holds the claim
 *   TERRARIUM_EVENT_LOST      the claim has ended: the session expired or was closed, hold_ms
 *                             elapsed, or its node was deleted
 * A suspended program receives no events. A resource that two holders must never use at once
 * therefore has to check fencing tokens (fences): each holder's fence is greater than all earlier
 * ones.
 *
 * When a connection is lost, no request fails, and none is executed twice. Here
 * TERRARIUM_CONNECTIONLOSS means that the session ended before it was known whether a write was
 * executed.
 *
 * The nodes have the same layout as those of kazoo and Curator, so locks and the other recipes can
 * be shared with these libraries: see docs/reference/recipes.md. */
#ifndef TERRARIUM_RECIPES_H
#define TERRARIUM_RECIPES_H

#include <terrarium.h>

#ifdef __cplusplus
extern "C" {
#endif

/* `number` in the reply is the fence, unless stated otherwise. */
enum terrarium_recipe {
    /* claims */
    TERRARIUM_LOCK = 1,    /* data: a human-readable name of the holder; owner, hold_ms, curator */
    TERRARIUM_LOCK_SHARED, /* several clients can hold it at once if all use this */
    TERRARIUM_ELECT,       /* completes when this client becomes leader; data, hold_ms, curator */
    TERRARIUM_REGISTER,    /* name, and its address in data; waits while the name is taken. With
                            * `reopen` it is registered again after an expiry */
    TERRARIUM_ENTER, /* number: how many enter together. Its release completes when all have left */
    /* operations that leave no claim */
    TERRARIUM_MEMBERS,     /* of a registry: `names`, and results[i].data. With `number` of an older
                            * reply: waits until the list differs from that one */
    TERRARIUM_SET_BARRIER, /* close the barrier */
    TERRARIUM_REMOVE_BARRIER, /* open it */
    TERRARIUM_WAIT_BARRIER,
    TERRARIUM_ENQUEUE, /* data */
    TERRARIUM_DEQUEUE, /* `data` of the first element; waits until there is one */
    TERRARIUM_ADD      /* add number to a counter: `number` is the new value */
};

#define TERRARIUM_AT_ONCE (-1)

struct terrarium_recipe_request {
    enum terrarium_recipe recipe;
    const char *path; /* missing nodes are created */
    const char *name; /* REGISTER */
    const void *data;
    size_t data_len;
    int64_t number;
    int wait_ms;    /* how long to wait for others, then OPERATIONTIMEOUT without any effect. 0: no
                  * limit; TERRARIUM_AT_ONCE: do not wait */
    int hold_ms;    /* released automatically after that time; 0: never */
    uint64_t owner; /* nonzero: this owner may lock again, and must release as many times */
    bool curator;   /* node names for Curator's InterProcessMutex instead of kazoo's Lock */
    /* For claims; may be NULL. Events have the request's path, and the fence as zxid. */
    terrarium_on_event *event;
    void *context;
};

/* Send a request and return at once, like terrarium_ask. *claim (may be NULL if the recipe has
 * none) is set to the claim's number. Releasing the claim before the response cancels the
 * request. */
int terrarium_recipe_ask(struct terrarium *client, const struct terrarium_recipe_request *request,
                         uint64_t *claim, terrarium_on_reply *done, void *context);
/* Send a request and wait for the response, like terrarium_do. The option `patience_ms` limits
 * wait_ms, but never ends the wait if the program could then hold something without knowing it. */
int terrarium_recipe_do(struct terrarium *client, const struct terrarium_recipe_request *request,
                        uint64_t *claim, struct terrarium_reply **reply);

/* Release a claim. BADARGUMENTS: there is none with this number. */
int terrarium_release(struct terrarium *client, uint64_t claim);
int terrarium_release_ask(struct terrarium *client, uint64_t claim, terrarium_on_reply *done,
                          void *context);

/* Blocking calls for the common recipes. */
int terrarium_lock(struct terrarium *client, const char *path, int wait_ms, uint64_t *claim);
int terrarium_enqueue(struct terrarium *client, const char *path, const void *data,
                      size_t data_len);
int terrarium_dequeue(struct terrarium *client, const char *path, int wait_ms,
                      struct terrarium_reply **reply);
/* *sum may be NULL; add 0 to read the counter. */
int terrarium_add(struct terrarium *client, const char *path, int64_t number, int64_t *sum);

#ifdef __cplusplus
}
#endif

#endif
