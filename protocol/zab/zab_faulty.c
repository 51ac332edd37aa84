#include "protocol/zab/zab_faulty.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "protocol/trace.h"

#define FAULTY_VIOLATIONS_MIN 3u
#define FAULTY_FORGET_US      UINT64_C(60000000)
#define FAULTY_WAIT_MIN_US    UINT64_C(500000)
#define FAULTY_SHIFT_MAX      3u

#define REJOINS_FREE     10u
#define REJOINS_APART_US UINT64_C(200000)

static uint64_t faulty_host(struct span address)
{
    while (address.len > 0 && address.at[address.len - 1] != ':') {
        address.len--;
    }
    return address.len == 0 ? 0 : hash_bytes(address, 0);
}

/* The index of the peer's entry, or ZAB_FAULTY_PEERS. */
static uint32_t faulty_find(const struct zab_faulty *faulty, struct zab_suspect suspect)
{
    uint64_t host = faulty_host(suspect.address);

    for (uint32_t i = 0; i < ZAB_FAULTY_PEERS; i++) {
        const struct zab_faulty_peer *peer = &faulty->peers[i];

        if (peer->violations > 0 && peer->sid == suspect.sid && peer->host == host) {
            return i;
        }
    }
    return ZAB_FAULTY_PEERS;
}

static uint32_t faulty_oldest(const struct zab_faulty *faulty)
{
    uint32_t oldest = 0;

    for (uint32_t i = 1; i < ZAB_FAULTY_PEERS; i++) {
        oldest = faulty->peers[i].last_us < faulty->peers[oldest].last_us ? i : oldest;
    }
    return oldest;
}

static void faulty_trace(struct fx *fx, const struct zab_faulty_peer *peer, struct span address,
                         enum reason why)
{
    struct span sentence = reason_text(why);
    struct bytes *out = fx_out(fx);

    bytes_raw(out, sentence.at, sentence.len);
    if (address.len > 0) {
        bytes_raw(out, ": ", 2);
        bytes_raw(out, address.at, address.len);
    }
    fx_trace(fx, TRACE_PEER_FAULTY, (uint64_t)peer->sid, peer->violations,
             (peer->until_us - peer->last_us) / 1000u, bytes_span(out));
}

void zab_faulty_count(struct zab_faulty *faulty, struct fx *fx, struct zab_suspect suspect,
                      enum reason why, uint64_t now_us)
{
    uint32_t index = faulty_find(faulty, suspect);
    bool known = index < ZAB_FAULTY_PEERS;
    struct zab_faulty_peer *peer = &faulty->peers[known ? index : faulty_oldest(faulty)];
    uint32_t shift;

    if (!known || now_us - peer->last_us >= FAULTY_FORGET_US) {
        *peer = (struct zab_faulty_peer){.sid = suspect.sid, .host = faulty_host(suspect.address)};
    }
    peer->violations += peer->violations < UINT32_MAX ? 1 : 0;
    peer->last_us = now_us;
    if (peer->violations < FAULTY_VIOLATIONS_MIN) {
        return;
    }
    shift = peer->violations - FAULTY_VIOLATIONS_MIN;
    peer->until_us = now_us + (FAULTY_WAIT_MIN_US << MIN(shift, FAULTY_SHIFT_MAX));
    faulty_trace(fx, peer, suspect.address, why);
}

uint64_t zab_faulty_until_us(const struct zab_faulty *faulty, struct zab_suspect suspect)
{
    uint32_t index = faulty_find(faulty, suspect);

    return index < ZAB_FAULTY_PEERS ? faulty->peers[index].until_us : 0;
}

uint64_t zab_rejoins_count(struct zab_rejoins *rejoins, int64_t leader, uint64_t now_us)
{
    uint64_t free_us = REJOINS_FREE * REJOINS_APART_US;

    if (leader != rejoins->leader || rejoins->paid_us < now_us) {
        *rejoins = (struct zab_rejoins){.leader = leader, .paid_us = now_us};
    }
    rejoins->paid_us += REJOINS_APART_US;
    if (rejoins->paid_us > now_us + free_us + REJOINS_APART_US) {
        rejoins->paid_us = now_us + free_us + REJOINS_APART_US; /* joined without an election */
    }
    return rejoins->paid_us > now_us + free_us ? rejoins->paid_us - free_us : now_us;
}
