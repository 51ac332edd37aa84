/* peers_twins.c - handles two servers with the same id, as when `myid` was cloned with a machine.
 *
 * A new connection replaces the old one with the same id. One replacement is normal: the server has
 * moved, or its old connection is dead. After repeated replacements, new connections are refused
 * for a while, and a trace event names both servers. (Apache keeps replacing, and warns only about
 * its own id.) */
#include "base/hash.h"
#include "base/minmax.h"
#include "protocol/election/peers_table.h"
#include "protocol/trace.h"

#define CONTESTS_MAX 2u       /* replacements that are allowed at once */
#define CONTEST_US   10000000 /* then one per interval: the current peer may be dead */

void peer_source_set(struct peer_source *source, struct span from)
{
    size_t len = MIN(from.len, PEER_SOURCE_MAX);

    *source = (struct peer_source){.len = (uint32_t)len};
    if (len > 0) {
        memcpy(source->text, from.at, len);
    }
}

void peer_source_set_address(struct peer_source *source, struct span addresses)
{
    source->address = hash_bytes(addresses, 0);
}

static struct span source_span(const struct peer_source *source)
{
    return span_make(source->text, source->len);
}

/* Without the port, which is different for each connection. */
static struct span source_host(const struct peer_source *source)
{
    size_t len = source->len;

    while (len > 0 && source->text[len - 1] != ':') {
        len--;
    }
    return span_make(source->text, len);
}

static void trace_same_id(const struct peers *peers, struct fx *fx, int64_t sid, struct span first,
                          struct span second)
{
    char buffer[PEERS_ADDRESS_MAX + 2 * PEER_SOURCE_MAX];
    struct text text;

    text_init(&text, buffer, sizeof buffer);
    text_span(&text, first);
    text_str(&text, " and ");
    text_span(&text, second);
    fx_trace(fx, TRACE_SAME_ID, (uint64_t)sid, peers->port, 0, span_make(buffer, text.len));
}

void peers_trace_own_id(struct peers *peers, struct fx *fx, const struct peer_source *source)
{
    peers->refused++;
    trace_same_id(peers, fx, peers->settings.sid, bytes_span(&peers->listen), source_span(source));
}

bool peers_is_twin(struct peers *peers, struct fx *fx, uint64_t now_us, struct peer *peer,
                   const struct peer_source *source)
{
    bool other =
        peer->source.len > 0 && (peer->source.address != source->address ||
                                 !span_equal(source_host(&peer->source), source_host(source)));

    if (peer->contests > 0 && now_us - peer->contest_us >= CONTEST_US) {
        peer->contests--;
        peer->contest_us = now_us;
    }
    if (!other || peer->state != PEER_OPEN) {
        peer->source = *source;
        return false;
    }
    if (peer->contests > 0) { /* once is normal: a server has moved, or uses its other network */
        trace_same_id(peers, fx, peer->sid, source_span(&peer->source), source_span(source));
    }
    if (peer->contests >= CONTESTS_MAX) {
        peers->refused++;
        return true;
    }
    peer->contests++;
    peer->contest_us = now_us;
    peer->source = *source;
    return false;
}
