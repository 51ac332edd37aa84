#include "sim/layers/layers_run.h"
#include "base/ensure.h"

/* ---- the guest_run of each layer ---- */

/* A layer with a table of its own gets the options of the line that have the same names. The rest
 * are zero. NULL when out of memory. */
static const struct guest_value *options_for(const struct guest *own, const struct guest_run *like)
{
    const struct guest *whole = like->guest;
    struct guest_value *values;

    if (own->option_count == 0 || own->options == whole->options) {
        return like->options;
    }
    values = mem_get_zero(like->mem, own->option_count * sizeof(*values));
    for (uint32_t i = 0; values != NULL && i < own->option_count; i++) {
        for (uint32_t k = 0; k < whole->option_count; k++) {
            ENSURE(like->options != NULL);
            if (strcmp(own->options[i].name, whole->options[k].name) == 0) {
                values[i] = like->options[k];
            }
        }
    }
    return values;
}

bool layers_open(struct layers_run *all, struct run *run, const struct guest_run *like)
{
    struct layer layers[LAYER_KINDS];
    bool good = true;

    *all = (struct layers_run){.run = run, .count = layers_list(like->guest, layers)};
    for (uint32_t i = 0; i < all->count; i++) {
        struct layer_run *it = &all->at[i];

        ENSURE(all->by_kind[layers[i].kind] == NULL);
        all->by_kind[layers[i].kind] = it;
        *it = (struct layer_run){.guest_run = *like, .layer = layers[i], .all = all};
        it->guest_run.state = mem_get_zero(like->mem, it->layer.guest->state_bytes + 16);
        it->guest_run.options = options_for(it->layer.guest, like);
        it->guest_run.recording = like->recording && !it->layer.unrecorded;
        good = good && it->guest_run.state != NULL && it->guest_run.options != NULL;
    }
    return good;
}

void layers_share(struct layers_run *all)
{
    for (uint32_t i = 1; i < all->count; i++) {
        all->at[i].guest_run.liars = all->at[0].guest_run.liars;
        all->at[i].guest_run.telling = all->at[0].guest_run.telling;
    }
}

struct guest_run *layers_guest_run_of(struct layers_run *all, enum layer_table table,
                                      uint32_t index)
{
    const struct guest_layers *layers = all->at[0].guest_run.guest->layers;
    uint32_t position = all->count - 1;

    while (position > 0 && index < layers->first[position][table]) {
        position--;
    }
    return &all->at[position].guest_run;
}

/* ---- processes ---- */

/* The position of its layer. The lowest layer has all that no layer has added, such as twins. */
static uint32_t owner_of(const struct layers_run *all, uint32_t process)
{
    return process < GUEST_PROCESS_MAX ? all->owners[process] : 0;
}

/* The position of the lowest layer that may see the process. */
static uint32_t floor_of(const struct layers_run *all, uint32_t process)
{
    const uint32_t owner = owner_of(all, process);

    return all->at[owner].layer.hides ? owner : 0;
}

static void claim(struct layers_run *all, uint32_t position, uint32_t first_process)
{
    const uint32_t end = sim_count(all->at[0].guest_run.sim);

    for (uint32_t p = first_process; p < end && p < GUEST_PROCESS_MAX; p++) {
        all->owners[p] = (uint8_t)position;
    }
    layers_share(all);
}

static enum err build(struct guest_run *run, struct text *why)
{
    struct layers_run *all = layers_of(run);
    enum err err = ERR_OK;

    for (uint32_t i = 0; i < all->count; i++) {
        if (all->at[i].layer.prepare != NULL) {
            all->at[i].layer.prepare(&all->at[i].guest_run);
        }
    }
    for (uint32_t i = 0; i < all->count && err == ERR_OK; i++) {
        const uint32_t first_process = sim_count(run->sim);

        if (all->at[i].layer.guest->build != NULL) {
            err = all->at[i].layer.guest->build(&all->at[i].guest_run, why);
            claim(all, i, first_process);
        }
    }
    return err;
}

static enum err add_client(struct guest_run *run, const char *name,
                           const struct guest_value *values, struct text *why)
{
    struct layers_run *all = layers_of(run);
    const uint32_t first_process = sim_count(run->sim);
    uint32_t top = all->count - 1;
    enum err err;

    while (all->at[top].layer.guest->add_client == NULL) {
        ENSURE(top > 0);
        top--;
    }
    err = all->at[top].layer.guest->add_client(&all->at[top].guest_run, name, values, why);
    claim(all, top, first_process);
    return err;
}

enum err layers_adopt(struct guest_run *run)
{
    struct layers_run *all = layers_of(run);
    enum err err = ERR_OK;

    for (uint32_t i = 0; i < all->count && err == ERR_OK; i++) {
        if (all->at[i].layer.adopt != NULL) {
            err = all->at[i].layer.adopt(&all->at[i].guest_run);
        }
    }
    return err;
}

/* ---- events ---- */

static void begin(struct guest_run *run)
{
    struct layers_run *all = layers_of(run);

    for (uint32_t i = 0; i < all->count; i++) {
        if (all->at[i].layer.guest->begin != NULL) {
            all->at[i].layer.guest->begin(&all->at[i].guest_run);
        }
    }
}

static void trace(struct guest_run *run, const struct sim_event *event)
{
    struct layers_run *all = layers_of(run);

    for (uint32_t i = owner_of(all, event->process) + 1; i-- > 0;) {
        if (all->at[i].layer.guest->trace != NULL) {
            all->at[i].layer.guest->trace(&all->at[i].guest_run, event);
            return;
        }
    }
}

static enum sim_verdict tap(struct guest_run *run, const struct sim_event *event)
{
    struct layers_run *all = layers_of(run);
    const bool message = event->at == SIM_AT_SEND || event->at == SIM_AT_RECEIVE;
    const uint32_t of_process = floor_of(all, event->process);
    const uint32_t of_peer = message ? floor_of(all, event->peer) : 0;
    enum sim_verdict verdict = SIM_GO;

    for (uint32_t i = all->count; i > of_process && i > of_peer; i--) {
        struct layer_run *it = &all->at[i - 1];

        if (it->layer.guest->tap != NULL && (it->layer.guest->tap_mask >> event->at & 1) != 0) {
            verdict = sim_stronger(verdict, it->layer.guest->tap(&it->guest_run, event));
        }
    }
    return verdict;
}

static void fault(struct guest_run *run, uint32_t process, const char *word)
{
    struct layers_run *all = layers_of(run);

    for (uint32_t i = all->count; i-- > floor_of(all, process);) {
        if (all->at[i].layer.guest->fault != NULL) {
            all->at[i].layer.guest->fault(&all->at[i].guest_run, process, word);
        }
    }
}

static void finish(struct guest_run *run)
{
    struct layers_run *all = layers_of(run);

    for (uint32_t i = all->count; i-- > 0;) {
        if (all->at[i].layer.guest->finish != NULL) {
            all->at[i].layer.guest->finish(&all->at[i].guest_run);
        }
    }
}

/* ---- descriptions ---- */

/* Only the lowest layer has identities. A process that is hidden from it must equal none of
 * them. */
static int64_t identity(const struct guest_run *run, uint32_t process)
{
    const struct layers_run *all = layers_of(run);

    return floor_of(all, process) > 0
               ? INT64_MIN + process
               : all->at[0].layer.guest->identity(&all->at[0].guest_run, process);
}

/* The layer of the event's message. */
static struct layer_run *carrier_of(struct layers_run *all, const struct sim_event *event)
{
    uint32_t i = all->count - 1;

    while (i > 0 && (all->at[i].layer.carries == NULL || !all->at[i].layer.carries(event))) {
        i--;
    }
    return &all->at[i];
}

static bool about(struct guest_run *run, const struct sim_event *event, const struct guest_op *op)
{
    struct layers_run *all = layers_of(run);
    struct layer_run *it = carrier_of(all, event);

    return it->layer.guest->about != NULL && it >= &all->at[floor_of(all, op->process)] &&
           it->layer.guest->about(&it->guest_run, event, op);
}

static void words(struct guest_run *run, const struct sim_event *event, struct text *text)
{
    struct layer_run *it = carrier_of(layers_of(run), event);

    if (it->layer.guest->words != NULL) {
        it->layer.guest->words(&it->guest_run, event, text);
    }
}

static void look(struct guest_run *run, uint32_t process, struct guest_look *fields)
{
    struct layers_run *all = layers_of(run);
    struct layer_run *it = &all->at[owner_of(all, process)];

    if (it->layer.guest->look != NULL) {
        it->layer.guest->look(&it->guest_run, process, fields);
    }
}

/* A function stays NULL if no layer has it, since the runner and the parser ask for that. */
void layers_set_functions(struct guest_layers *layers)
{
    const struct guest *lowest = layers->at[0].guest;
    struct guest *guest = &layers->guest;

    guest->build = build;
    guest->identity = lowest->identity == NULL ? NULL : identity;
    guest->look = lowest->look == NULL ? NULL : look;
    for (uint32_t i = 0; i < layers->count; i++) {
        const struct guest *own = layers->at[i].guest;

        /* These are called with the lowest `guest_run`. */
        ENSURE(i == 0 || own->identity == NULL);
        ENSURE(i == 0 || own->waits == NULL);
        guest->tap_mask |= own->tap_mask;
        guest->add_client = own->add_client == NULL ? guest->add_client : add_client;
        guest->begin = own->begin == NULL ? guest->begin : begin;
        guest->trace = own->trace == NULL ? guest->trace : trace;
        guest->tap = own->tap == NULL ? guest->tap : tap;
        guest->fault = own->fault == NULL ? guest->fault : fault;
        guest->finish = own->finish == NULL ? guest->finish : finish;
        guest->about = own->about == NULL ? guest->about : about;
        guest->words = own->words == NULL ? guest->words : words;
    }
}
