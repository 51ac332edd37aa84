#include "tree/shared.h"

#include "base/ensure.h"
#include "tree/code.h"
#include "tree/digest.h"
#include "tree/txn.h"

/* A znode keeps the rest of the transaction alive too, such as a long ACL. That rest may be at most
 * this part of the value. */
#define SHARED_REST_PARTS 64u

struct shared_txn *shared_txn_make(struct mem *mem, size_t capacity)
{
    struct shared_txn *shared = mem_get(mem, sizeof(*shared) + capacity);

    if (shared != NULL) {
        *shared = (struct shared_txn){.mem = mem, .room = capacity, .references = 1};
    }
    return shared;
}

void shared_txn_hold(struct shared_txn *shared)
{
    ENSURE(shared->references > 0);
    shared->references++;
}

void shared_txn_release(struct shared_txn *shared)
{
    ENSURE(shared->references > 0);
    if (--shared->references == 0) {
        mem_put(shared->mem, shared, sizeof(*shared) + shared->room);
    }
}

/* The value that `txn` writes, and its path; NULL unless it is a single create or setData. */
static struct txn_data *shared_find_data(struct txn *txn, struct span *path)
{
    switch (txn->header.type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        *path = txn->create.path;
        return &txn->create.data;
    case OP_SET_DATA:
        *path = txn->set.path;
        return &txn->set.data;
    default:
        return NULL;
    }
}

void shared_txn_seal(struct shared_txn *shared, struct span encoded, bool digest)
{
    const struct txn_data *data;
    struct span path;
    struct txn txn;

    ENSURE(encoded.len <= shared->room);
    /* The header comes first, because a long multi takes time to decode. */
    if (txn_decode_header(encoded, &txn.header) != ERR_OK || txn.header.type == OP_MULTI ||
        txn_decode(encoded, &txn) != ERR_OK) {
        return;
    }
    data = shared_find_data(&txn, &path);
    if (data != NULL && shared->room - data->span.len <= data->span.len / SHARED_REST_PARTS) {
        shared->value = data->span;
        shared->has_crc = digest;
        shared->text_crc = digest ? digest_text(path, data->span) : 0;
    }
}

void shared_txn_attach(struct shared_txn *shared, struct txn *txn)
{
    if (shared->value.len > 0) {
        struct span path;
        struct txn_data *data = shared_find_data(txn, &path);

        ENSURE(data != NULL);
        ENSURE(data->span.len == shared->value.len);
        data->shared = shared;
    }
}
