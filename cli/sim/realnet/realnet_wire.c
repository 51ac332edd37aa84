#define _GNU_SOURCE 1 /* ppoll */
/* realnet_wire.c - a process that forwards the packets between the hosts, and drops some of
 * them. */
#include "cli/sim/realnet/realnet_in.h"

#include "base/heap.h"
#include "base/minmax.h"
#include "base/rand.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PACKET_MAX    1600u /* larger than the MTU of the interfaces */
#define PACKET_TO     16u   /* offset of the receiver's address */
#define PACKET_PORTS  20u   /* offset of both ports, if there are no IP options */
#define WIRE_HELD_MAX 20000u
#define SWALLOWED_MAX 32u
#define HEAL_LOOK_US  5000u /* how often to look for healed links while packets are held */

struct packet {
    uint32_t direction; /* from * count + to */
    uint32_t len;
    uint8_t at[PACKET_MAX];
};

/* The last packet of each connection that a cut has blocked. These are delivered when the cut
 * heals, as if the senders had just retransmitted. By then TCP would retransmit only every few
 * seconds, and a scenario should not have to wait for that after `heal`. */
struct swallowed {
    struct packet *packets[SWALLOWED_MAX];
    uint32_t count;
};

/* State of the process that carries packets. */
struct carrier {
    const struct wire *wire;
    const struct machine *machines;
    struct mem_heap memory;
    struct heap held;            /* packets on their way, sorted by their arrival */
    uint64_t *last_us;           /* by direction: the last arrival, to keep the order */
    struct swallowed *swallowed; /* by direction */
    uint64_t tie;
    struct rand rand;
};

static uint64_t wire_now_us(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* Send a packet with the delay of its link, or lose it. */
static void wire_send(struct carrier *carrier, struct packet *packet)
{
    const struct wire_link *link = &carrier->wire->links[packet->direction];
    uint32_t least_us = link->delay_min_us;
    uint32_t most_us = link->delay_max_us;
    uint64_t due_us;

    if (carrier->held.count >= WIRE_HELD_MAX ||
        rand_ppm(rand_next(&carrier->rand), link->lose_ppm)) {
        free(packet);
        return;
    }
    most_us = MAX(most_us, least_us); /* the stage may be changing both just now */
    due_us = wire_now_us() + least_us + rand_below(&carrier->rand, most_us - least_us + 1u);
    if (due_us < carrier->last_us[packet->direction]) {
        due_us = carrier->last_us[packet->direction];
    }
    carrier->last_us[packet->direction] = due_us;
    if (heap_push(&carrier->held, (struct heap_item){.due = due_us,
                                                     .tie = carrier->tie++,
                                                     .payload = (uintptr_t)packet}) != ERR_OK) {
        free(packet);
    }
}

static void wire_drop(struct carrier *carrier, struct packet *packet)
{
    struct swallowed *swallowed = &carrier->swallowed[packet->direction];

    for (uint32_t i = 0; i < swallowed->count; i++) {
        if (memcmp(swallowed->packets[i]->at + PACKET_PORTS, packet->at + PACKET_PORTS, 4) == 0) {
            free(swallowed->packets[i]);
            swallowed->packets[i] = packet;
            return;
        }
    }
    if (swallowed->count == SWALLOWED_MAX) {
        free(packet);
        return;
    }
    swallowed->packets[swallowed->count++] = packet;
}

/* Deliver the held packets of links that were healed. False: none is held any more. */
static bool wire_look_for_heals(struct carrier *carrier)
{
    bool any = false;

    for (uint32_t direction = 0; direction < carrier->wire->count * carrier->wire->count;
         direction++) {
        struct swallowed *swallowed = &carrier->swallowed[direction];

        if (!carrier->wire->links[direction].cut) {
            for (uint32_t i = 0; i < swallowed->count; i++) {
                wire_send(carrier, swallowed->packets[i]);
            }
            swallowed->count = 0;
        }
        any = any || swallowed->count > 0;
    }
    return any;
}

/* Handle a packet that has just left a host. */
static void wire_take(struct carrier *carrier, uint32_t from, const uint8_t *at, size_t len)
{
    const struct wire *wire = carrier->wire;
    struct packet *packet;
    uint32_t address;
    uint32_t to;

    if (len < PACKET_PORTS + 4 || at[0] >> 4 != 4) {
        return;
    }
    memcpy(&address, at + PACKET_TO, sizeof address);
    to = __builtin_bswap32(address) - REALNET_NETWORK - 1;
    packet = to >= wire->count ? NULL : malloc(sizeof *packet);
    if (packet == NULL) {
        return;
    }
    packet->direction = from * wire->count + to;
    packet->len = (uint32_t)len;
    memcpy(packet->at, at, len);
    if (wire->links[packet->direction].cut) {
        wire_drop(carrier, packet);
    } else {
        wire_send(carrier, packet);
    }
}

/* Deliver packets that are due. Returns when the next one is; UINT64_MAX: there is none. */
static uint64_t wire_deliver(struct carrier *carrier)
{
    const struct heap_item *next;
    struct heap_item item;

    while ((next = heap_peek(&carrier->held)) != NULL && next->due <= wire_now_us() &&
           heap_pop(&carrier->held, &item)) {
        struct packet *packet = (struct packet *)(uintptr_t)item.payload;

        /* If the queue is full, the packet is lost, as on any network. */
        if (write(carrier->machines[packet->direction % carrier->wire->count].wire, packet->at,
                  packet->len) < 0) {
            errno = 0;
        }
        free(packet);
    }
    return next == NULL ? UINT64_MAX : next->due;
}

[[noreturn]] static void wire_carry(struct carrier *carrier)
{
    struct pollfd ready[REALNET_MACHINES_MAX];
    uint8_t buffer[PACKET_MAX];
    uint32_t count = carrier->wire->count;

    for (uint32_t i = 0; i < count; i++) {
        ready[i] = (struct pollfd){.fd = carrier->machines[i].wire, .events = POLLIN};
    }
    for (;;) {
        bool cut = wire_look_for_heals(carrier);
        uint64_t due_us = wire_deliver(carrier);
        uint64_t now_us = wire_now_us();
        uint64_t left_us = due_us > now_us ? due_us - now_us : 0;
        struct timespec wait = {.tv_nsec = 0};

        left_us = cut && left_us > HEAL_LOOK_US ? HEAL_LOOK_US : left_us;
        wait.tv_sec = (time_t)(left_us / 1000000);
        wait.tv_nsec = (long)(left_us % 1000000) * 1000;
        (void)ppoll(ready, count, !cut && due_us == UINT64_MAX ? NULL : &wait, NULL);
        for (uint32_t i = 0; i < count; i++) {
            ssize_t len;

            while (ready[i].revents != 0 && (len = read(ready[i].fd, buffer, sizeof buffer)) > 0) {
                wire_take(carrier, i, buffer, (size_t)len);
            }
        }
    }
}

/* A constant seed is enough for losses: which packets they hit varies in any case. */
[[noreturn]] static void wire_child(const struct wire *wire, const struct machine *machines)
{
    struct carrier carrier = {.wire = wire, .machines = machines};

    mem_heap_init(&carrier.memory, UINT64_MAX);
    heap_init(&carrier.held, &carrier.memory.mem);
    rand_init(&carrier.rand, 1);
    carrier.last_us = calloc((size_t)wire->count * wire->count, sizeof *carrier.last_us);
    carrier.swallowed = calloc((size_t)wire->count * wire->count, sizeof *carrier.swallowed);
    if (carrier.last_us == NULL || carrier.swallowed == NULL) {
        _exit(1);
    }
    wire_carry(&carrier);
}

bool wire_start(struct wire *wire, const struct machine *machines, uint32_t count)
{
    size_t size = (size_t)count * count * sizeof *wire->links;

    wire->count = count;
    wire->links = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (wire->links == MAP_FAILED) {
        wire->links = NULL;
        return false;
    }
    wire->pid = fork();
    if (wire->pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        setpgid(0, 0);
        wire_child(wire, machines);
    }
    return wire->pid > 0;
}

void wire_stop(struct wire *wire)
{
    if (wire->pid > 0) {
        kill(wire->pid, SIGKILL);
        waitpid(wire->pid, NULL, 0);
    }
    if (wire->links != NULL) {
        munmap(wire->links, (size_t)wire->count * wire->count * sizeof *wire->links);
    }
    *wire = (struct wire){.pid = 0};
}

void wire_set(const struct wire *wire, uint32_t from, uint32_t to, const struct sim_link *link)
{
    struct wire_link *set = &wire->links[from * wire->count + to];

    set->delay_min_us = link->delay_min_us;
    set->delay_max_us = link->delay_max_us;
    set->lose_ppm = link->lose_ppm;
    set->cut = link->cut;
}
