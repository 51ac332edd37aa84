#include "sim/service/service_guest.h"

#include "base/ensure.h"
#include "sim/service/service_in.h"
#include "sim/service/service_wire.h"

#include <stdlib.h>

#define TIMEOUT_DEFAULT_US   500000u
#define RECOVERY_DEFAULT_US  10000000u
#define TIMEOUT_MIN_US       1000u
#define RECOVERY_MAX_US      60000000u /* random worlds end 120 s after their faults */
#define TIMEOUTS_IN_RECOVERY 2u

/* ---- the functions of the complete guest. Those of the inner guest never see a client. ---- */

static enum err build(struct guest_run *run, struct text *why)
{
    struct service_run *state = service_run(run);
    enum err err;

    state->timeout_us = service_whole(run)->service.timeout_us;
    state->recovery_us = service_whole(run)->service.recovery_us;
    custom_init(&state->custom, service_whole(run)->form.custom, run->mem);
    err = service_whole(run)->inner->build(run, why);
    state->first_client = sim_count(run->sim);
    state->server_count = state->server_count == 0 ? state->first_client : state->server_count;
    if (err == ERR_OK && state->server_count == 0) {
        text_str(why, "a service needs at least one server");
        return ERR_RANGE;
    }
    bytes_init(&state->scratch, run->mem);
    bytes_init(&state->line, run->mem);
    service_checks_init(run);
    sim_set_codec(run->sim, SIM_PORT_SHARED, &service_codec.codec);
    return err;
}

static void begin(struct guest_run *run)
{
    const struct guest *inner = service_whole(run)->inner;

    if (inner->begin != NULL) {
        inner->begin(run);
    }
    service_checks_begin(run);
    service_probes_begin(run);
    service_workload_begin(run);
}

static void tap_client(struct guest_run *run, struct service_client *client,
                       const struct sim_event *event)
{
    if (event->at == SIM_AT_ANSWER) {
        service_take_report(run, client, event->effect);
    } else if (event->at == SIM_AT_CRASH || event->at == SIM_AT_HALT) {
        service_client_crashed(run, client);
    } else if (event->at == SIM_AT_START) {
        if (run->guest->state_count > 0) {
            guest_set_state(run, client->process, run->guest->state_count - 1);
        }
        if (service_run(run)->verify.begun) {
            sim_schedule(run->sim, sim_now(run->sim), service_verify_call, run, client->process);
        }
    }
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    const struct service_whole *whole = service_whole(run);
    bool record = event->at == SIM_AT_SEND || event->at == SIM_AT_RECEIVE;
    struct service_client *client = service_client(run, event->process);
    struct service_client *peer = record ? service_client(run, event->peer) : NULL;

    if (client != NULL) {
        tap_client(run, client, event);
        return SIM_GO;
    }
    if (peer != NULL) {
        return event->at == SIM_AT_RECEIVE && !whole->service.deduplicates &&
                       service_is_duplicate(peer, event->bytes)
                   ? SIM_DROP
                   : SIM_GO;
    }
    return whole->inner->tap != NULL && (whole->inner->tap_mask >> event->at & 1) != 0
               ? whole->inner->tap(run, event)
               : SIM_GO;
}

static void fault(struct guest_run *run, uint32_t process, const char *word)
{
    if (service_client(run, process) == NULL) {
        service_whole(run)->inner->fault(run, process, word);
    }
}

static void finish(struct guest_run *run)
{
    const struct guest *inner = service_whole(run)->inner;

    service_checks_finish(run);
    if (inner->finish != NULL) {
        inner->finish(run);
    }
}

static int64_t identity(const struct guest_run *run, uint32_t process)
{
    return service_client(run, process) != NULL ? INT64_MIN + process
                                                : service_whole(run)->inner->identity(run, process);
}

/* True if the event is a request or a reply, which then belongs to `client` and `id`. */
static bool is_of_client(const struct sim_event *event, uint32_t *client, uint64_t *id)
{
    struct service_request request;
    struct service_reply reply;
    struct span values;

    if (event->record != NULL && service_decode_request(event->bytes, &request)) {
        *client = request.client;
        *id = request.id;
        return true;
    }
    if (event->record != NULL && service_decode_reply(event->bytes, &reply, &values)) {
        *client = reply.client;
        *id = reply.id;
        return true;
    }
    return false;
}

static bool about(struct guest_run *run, const struct sim_event *event, const struct guest_op *op)
{
    const struct guest *inner = service_whole(run)->inner;
    uint32_t client;
    uint64_t id;

    if (is_of_client(event, &client, &id)) {
        return client == op->process && id >= op->a && id <= op->b;
    }
    return inner->about != NULL && service_client(run, op->process) == NULL &&
           inner->about(run, event, op);
}

static void look(struct guest_run *run, uint32_t process, struct guest_look *fields)
{
    const struct service_client *client = service_client(run, process);

    if (client == NULL) {
        service_whole(run)->inner->look(run, process, fields);
    } else {
        guest_look_field(fields, "client", span_text("operation"),
                         client->current == NULL ? span_text("none") : client->current->op->words);
    }
}

static void words(struct guest_run *run, const struct sim_event *event, struct text *text)
{
    const struct guest *inner = service_whole(run)->inner;
    uint32_t client;
    uint64_t id;

    if (is_of_client(event, &client, &id)) {
        service_codec.words(run->sim, event->bytes, text);
    } else if (inner->words != NULL) {
        inner->words(run, event, text);
    }
}

/* ---- tables ---- */

/* The entries of a table. Each kind of entry begins with its name. */
struct table {
    const void *at;
    uint32_t count;
};

static const char *name_at(struct table table, size_t size, uint32_t index)
{
    const char *name;

    memcpy(&name, (const char *)table.at + index * size, sizeof(name));
    return name;
}

/* The guest's entries, and then those of the service. If both have an entry of the same name, or
 * memory runs out, returns NULL. Only the first problem is written to `why`. */
static void *join(struct bump *bump, struct table own, struct table added, size_t size,
                  struct text *why)
{
    char *both = mem_get(&bump->mem, (own.count + added.count) * size);

    for (uint32_t i = 0; i < own.count * added.count; i++) {
        const char *name = name_at(own, size, i / added.count);

        if (why->len == 0 && strcmp(name, name_at(added, size, i % added.count)) == 0) {
            text_format(why, "the name \"%s\" belongs to the service; rename the protocol's own",
                        name);
        }
    }
    if (both == NULL || why->len > 0) {
        return NULL;
    }
    if (own.count > 0) {
        memcpy(both, own.at, own.count * size);
    }
    memcpy(both + own.count * size, added.at, added.count * size);
    return both;
}

/* A client program reaches its servers in its own way. */
static bool uses_datagrams(const struct service_whole *whole)
{
    return !whole->inner->streams_only || whole->form.add_client == NULL;
}

static void join_tables(struct service_whole *whole, struct text *why)
{
    static const struct guest_state_kind client_state = {"client", "#d9d9d9"};
    struct guest *guest = &whole->guest;
    struct guest_verb verbs[SERVICE_VERBS_MAX];
    struct guest_record records[SERVICE_RECORDS_MAX];
    struct guest added;

    service_words(whole, verbs, &added);
    added.records = records;
    added.record_count = uses_datagrams(whole) ? service_records(whole, records) : 0;
    added.states = &client_state;
    added.state_count = 1;
#define JOIN(one)                                                                          \
    guest->one##s =                                                                        \
        join(&whole->tables, (struct table){guest->one##s, guest->one##_count},            \
             (struct table){added.one##s, added.one##_count}, sizeof(*added.one##s), why); \
    guest->one##_count += added.one##_count
    JOIN(verb);
    JOIN(setup);
    JOIN(condition);
    JOIN(check);
    JOIN(record);
    if (guest->state_count > 0) { /* otherwise the servers would begin in the clients' state */
        JOIN(state);
    }
#undef JOIN
    guest->client_options = added.client_options;
    guest->client_option_count = added.client_option_count;
}

static void set_functions(struct service_whole *whole)
{
    const struct guest *inner = whole->inner;
    struct guest *guest = &whole->guest;

    whole->state_at = (inner->state_bytes + 15) / 16 * 16;
    guest->state_bytes = whole->state_at + sizeof(struct service_run);
    guest->service = &whole->service;
    guest->streams_only = !uses_datagrams(whole);
    guest->progress = inner->progress != NULL ? inner->progress : "verified";
    guest->build = build;
    guest->add_client = service_add_client;
    guest->begin = begin;
    guest->tap_mask |= 1u << SIM_AT_START | 1u << SIM_AT_CRASH | 1u << SIM_AT_HALT |
                       1u << SIM_AT_ANSWER |
                       (whole->service.deduplicates ? 0 : 1u << SIM_AT_RECEIVE);
    guest->tap = tap;
    guest->fault = inner->fault == NULL ? NULL : fault;
    guest->finish = finish;
    guest->identity = inner->identity == NULL ? NULL : identity;
    guest->about = about;
    guest->look = inner->look == NULL ? NULL : look;
    guest->words = words;
}

/* ---- the complete guest ---- */

static const char *find_mistake(const struct guest *guest, const struct service *service)
{
    if (service_kind_name(service->kind) == NULL) {
        return "the kind of its service must be kv, log, set, counter or lock";
    }
    if (guest->add_client != NULL || guest->client_option_count > 0) {
        return "a protocol with a service gets its clients from the simulator; remove add_client "
               "and client_options";
    }
    if (service->timeout_us < TIMEOUT_MIN_US || service->recovery_us > RECOVERY_MAX_US) {
        return "the timeout of its service must be at least 1 ms, and the recovery time at most "
               "60 s";
    }
    if (service->timeout_us > service->recovery_us / TIMEOUTS_IN_RECOVERY) {
        return "the recovery time of its service (default: 10 s) must be at least twice the "
               "timeout (default: 500 ms)";
    }
    return NULL;
}

bool service_set_times(struct guest_run *run, uint64_t timeout_us, uint64_t recovery_us,
                       struct text *why)
{
    if (timeout_us < TIMEOUT_MIN_US || recovery_us > RECOVERY_MAX_US ||
        timeout_us > recovery_us / TIMEOUTS_IN_RECOVERY) {
        text_str(why, "timeout= must be at least 1ms, and recovery= from twice that to 60s");
        return false;
    }
    service_run(run)->timeout_us = timeout_us;
    service_run(run)->recovery_us = recovery_us;
    return true;
}

void service_set_servers(struct guest_run *run, uint32_t first, uint32_t count)
{
    service_run(run)->first_server = first;
    service_run(run)->server_count = count;
}

const struct guest *service_guest(const struct guest *guest, struct text *why)
{
    return service_guest_as(guest, &(struct service_form){0}, why);
}

const struct guest *service_guest_as(const struct guest *guest, const struct service_form *form,
                                     struct text *why)
{
    static struct service_whole *made; /* keeps them reachable for leak checkers */
    struct service_whole *whole;
    struct service service;
    const char *mistake;
    char room[200];
    struct text clash;

    if (guest->service == NULL || guest->build == build) {
        return guest;
    }
    service = *guest->service;
    service.timeout_us = service.timeout_us == 0 ? TIMEOUT_DEFAULT_US : service.timeout_us;
    service.recovery_us = service.recovery_us == 0 ? RECOVERY_DEFAULT_US : service.recovery_us;
    mistake = find_mistake(guest, &service);
    whole = mistake == NULL ? calloc(1, sizeof(*whole)) : NULL;
    if (whole == NULL) {
        text_str(why, mistake == NULL ? "out of memory" : mistake);
        return NULL;
    }
    *whole =
        (struct service_whole){.guest = *guest, .inner = guest, .service = service, .form = *form};
    bump_init(&whole->tables);
    text_init(&clash, room, sizeof(room));
    join_tables(whole, &clash);
    set_functions(whole);
    whole->guest.worlds = service_worlds(whole);
    if (clash.len > 0 || whole->tables.mem.refused > 0) {
        text_str(why, clash.len > 0 ? room : "out of memory");
        bump_drop(&whole->tables);
        free(whole);
        return NULL;
    }
    whole->made_before = made;
    made = whole;
    return &whole->guest;
}
