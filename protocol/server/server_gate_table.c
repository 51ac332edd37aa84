/* server_gate_table.c - the connections that are in the gate. */
#include "base/hash.h"
#include "protocol/server/server_state.h"

struct gate_entry *gate_table_add(struct server *server, const struct input *in, uint32_t port)
{
    struct server_gate *gate = &server->gate;
    struct span address = in->opened.peer;
    struct gate_entry *entry = mem_get_zero(server->mem, sizeof *entry);
    struct span host;
    struct span digits;

    if (entry == NULL || map_put(&gate->by_conn, in->opened.conn, entry) != ERR_OK) {
        mem_put(server->mem, entry, sizeof *entry);
        return NULL;
    }
    (void)text_split_address(address, &host, &digits);
    entry->conn = in->opened.conn;
    entry->port = port;
    entry->dialed = in->opened.listener == 0;
    entry->sid = -1;
    entry->tag = GATE_TAG | ++gate->serial;
    entry->host = hash_bytes(host, 0);
    entry->address_len = address.len < GATE_ADDRESS_MAX ? (uint32_t)address.len : GATE_ADDRESS_MAX;
    if (entry->address_len > 0) {
        memcpy(entry->address, address.at, entry->address_len);
    }
    bytes_init(&entry->greeting, server->mem);
    if (!entry->dialed) {
        gate->accepted_count++;
        for (struct list *link = gate->accepted.next; link != &gate->accepted; link = link->next) {
            struct gate_entry *other = LIST_ITEM(link, struct gate_entry, link);
            uint32_t same = other->host == entry->host ? 1 : 0;

            other->neighbours += same;
            entry->neighbours += same;
        }
    }
    list_push(entry->dialed ? &gate->dialed : &gate->accepted, &entry->link);
    return entry;
}

void gate_table_remove(struct server *server, struct gate_entry *entry)
{
    struct server_gate *gate = &server->gate;

    list_take(&entry->link);
    map_take(&gate->by_conn, entry->conn);
    if (!entry->dialed) {
        gate->accepted_count--;
        for (struct list *link = gate->accepted.next; link != &gate->accepted; link = link->next) {
            struct gate_entry *other = LIST_ITEM(link, struct gate_entry, link);

            other->neighbours -= other->host == entry->host ? 1 : 0;
        }
    }
    sasl_peer_drop(&entry->login);
    bytes_drop(&entry->greeting);
    mem_put(server->mem, entry, sizeof *entry);
}

struct gate_entry *gate_table_most_crowded(const struct server_gate *gate)
{
    struct gate_entry *most = LIST_ITEM(gate->accepted.next, struct gate_entry, link);

    for (struct list *link = most->link.next; link != &gate->accepted; link = link->next) {
        struct gate_entry *entry = LIST_ITEM(link, struct gate_entry, link);

        most = entry->neighbours > most->neighbours ? entry : most;
    }
    return most;
}

static struct gate_entry *table_find_pending(const struct list *entries, uint64_t tag)
{
    for (struct list *link = entries->next; link != entries; link = link->next) {
        struct gate_entry *entry = LIST_ITEM(link, struct gate_entry, link);

        if (entry->tag == tag && entry->login.pending) {
            return entry;
        }
    }
    return NULL;
}

struct gate_entry *gate_table_find_pending(const struct server_gate *gate, uint64_t tag)
{
    struct gate_entry *entry = table_find_pending(&gate->dialed, tag);

    return entry != NULL ? entry : table_find_pending(&gate->accepted, tag);
}

bool gate_table_has_login(const struct server_gate *gate, uint32_t port)
{
    for (struct list *link = gate->accepted.next; link != &gate->accepted; link = link->next) {
        const struct gate_entry *entry = LIST_ITEM(link, struct gate_entry, link);

        if (entry->port == port && entry->phase == GATE_LOGIN) {
            return true;
        }
    }
    return false;
}
