/* pbft_checks.c - the guarantees of PBFT, checked on the trace events of honest replicas.
 *
 * The checks call no code of the replicas and read none of their state. They keep a model of their
 * own: the request of each sequence number, and the ledger that results from those requests. */
#include "examples/pbft/pbft_guest.h"

#define WHY_BYTES 200u

struct decision {
    uint64_t request;
    uint32_t process;       /* the first honest replica that reported it */
    uint32_t position;      /* in the model's ledger; 0 if the request had no effect */
    uint32_t ledger_length; /* after its execution */
};

static uint32_t model_position(const struct pbft_world *world, uint64_t request)
{
    for (uint32_t i = 0; i < world->ledger_length; i++) {
        if (world->ledger[i] == request) {
            return i + 1;
        }
    }
    return 0;
}

/* Begin a message such as "n2 committed request 1 at sequence number 3". */
static void put_event(struct text *why, const struct guest_run *run, const struct sim_event *event)
{
    text_format(why, "%s %s ", sim_name(run->sim, event->process),
                event->effect->id == PBFT_TRACE_COMMITTED ? "committed" : "executed");
    pbft_report_request(why, event->effect->c);
    text_format(why, " at sequence number %llu", (unsigned long long)event->effect->b);
}

static void fail(struct guest_run *run, const char *check, const struct text *why)
{
    guest_fail(run, check, span_make(why->at, why->len));
}

/* Faulty replicas may reply first, so a result is wrong only once the model contradicts it. */
static void check_result(struct guest_run *run, uint32_t request)
{
    const struct pbft_world *world = run->state;
    uint32_t accepted = world->results[request].position;
    uint32_t actual = model_position(world, request);
    char buffer[WHY_BYTES];
    struct text why;

    if (accepted == 0 || accepted == actual || (actual == 0 && accepted > world->ledger_length)) {
        return;
    }
    text_init(&why, buffer, sizeof(buffer));
    text_format(&why, "%s accepted position %u for request %u, but the honest replicas have ",
                sim_name(run->sim, world->results[request].client), accepted, request);
    if (actual == 0) {
        text_format(&why, "request %u there", world->ledger[accepted - 1]);
    } else {
        text_format(&why, "it at position %u", actual);
    }
    fail(run, "result", &why);
}

void pbft_checks_result(struct guest_run *run, uint32_t client, uint32_t request, uint32_t position)
{
    struct pbft_world *world = run->state;

    world->results[request].client = client;
    world->results[request].position = position;
    check_result(run, request);
}

/* Returns the decision for the event's sequence number, or NULL after a violation. */
static struct decision *check_decision(struct guest_run *run, const struct sim_event *event,
                                       struct text *why)
{
    struct pbft_world *world = run->state;
    uint64_t sequence = event->effect->b;
    uint64_t request = event->effect->c;
    struct decision *decision = sorted_find(&world->decisions, sequence);

    if (decision != NULL && decision->request != request) {
        put_event(why, run, event);
        text_format(why, ", where %s committed ", sim_name(run->sim, decision->process));
        pbft_report_request(why, decision->request);
        fail(run, "agreement", why);
        return NULL;
    }
    if (request > world->request_count) {
        put_event(why, run, event);
        text_str(why, ", but no client has sent that request");
        fail(run, "validity", why);
        return NULL;
    }
    if (decision == NULL) {
        decision = mem_get(run->mem, sizeof(*decision));
        if (decision == NULL || sorted_put(&world->decisions, sequence, decision) != ERR_OK) {
            return NULL; /* the simulator reports the run as invalid */
        }
        *decision = (struct decision){.request = request, .process = event->process};
    }
    return decision;
}

static void model_execute(struct guest_run *run, struct decision *decision)
{
    struct pbft_world *world = run->state;

    if (decision->request != PBFT_NULL && model_position(world, decision->request) == 0) {
        world->ledger[world->ledger_length++] = (uint8_t)decision->request;
        decision->position = world->ledger_length;
    }
    decision->ledger_length = world->ledger_length;
    world->executed++;
    for (uint32_t request = 1; request <= world->request_count; request++) {
        check_result(run, request);
    }
}

static void check_executed(struct guest_run *run, const struct sim_event *event, struct text *why)
{
    struct pbft_world *world = run->state;
    struct pbft_observed *replica = &world->replicas[event->process];
    uint64_t next = replica->executed + 1;
    struct decision *decision;

    replica->executed = event->effect->b; /* a run can continue after an expected loss */
    if (event->effect->b != next) {
        put_event(why, run, event);
        text_format(why, ", but its next sequence number is %llu", (unsigned long long)next);
        fail(run, "order", why);
        return;
    }
    decision = check_decision(run, event, why);
    if (decision == NULL || next > world->executed + 1) {
        return; /* the model has stopped at a violation */
    }
    if (next > world->executed) {
        model_execute(run, decision);
    }
    replica->ledger_length = decision->ledger_length;
    if (event->effect->a != decision->position) {
        put_event(why, run, event);
        text_str(why, decision->position == 0 ? ", and it took effect although it is not new"
                                              : ", but did not append it to its ledger");
        fail(run, "exactly-once", why);
    }
}

/* A ledger from the disk or from another replica must be the result of the decisions so far. */
static void check_state(struct guest_run *run, const struct sim_event *event, struct text *why)
{
    struct pbft_world *world = run->state;
    uint64_t sequence = event->effect->b;
    const struct decision *decision = sorted_find(&world->decisions, sequence);
    uint32_t length = decision == NULL ? 0 : decision->ledger_length;

    if (sequence > world->executed ||
        !span_equal(event->effect->bytes, span_make(world->ledger, length))) {
        text_format(why, "%s %s a ledger that no honest replica had at sequence number %llu",
                    sim_name(run->sim, event->process),
                    event->effect->id == PBFT_TRACE_INSTALLED ? "installed" : "started with",
                    (unsigned long long)sequence);
        fail(run, "same-ledger", why);
    }
    world->replicas[event->process].executed = sequence;
    world->replicas[event->process].ledger_length = length;
}

void pbft_checks_trace(struct guest_run *run, const struct sim_event *event)
{
    uint32_t kind = event->effect->id;
    char buffer[WHY_BYTES];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    if (kind == PBFT_TRACE_COMMITTED) {
        (void)check_decision(run, event, &why);
    } else if (kind == PBFT_TRACE_EXECUTED) {
        check_executed(run, event, &why);
    } else if (kind == PBFT_TRACE_INSTALLED || kind == PBFT_TRACE_STARTED) {
        check_state(run, event, &why);
    }
}
