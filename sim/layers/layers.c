#include "sim/layers/layers_run.h"

#include "sim/support/bump.h"

#include <stdlib.h>

struct made {
    struct guest_layers layers;
    struct bump tables;
    struct made *before; /* keeps all of them reachable, for leak checkers */
};

/* ---- tables ---- */

/* Each kind of entry begins with its name. */
struct table {
    const char *at;
    uint32_t count;
    size_t size; /* of one entry */
};

static const char *name_at(struct table table, uint32_t index)
{
    const char *name;

    memcpy(&name, table.at + index * table.size, sizeof(name));
    return name;
}

static bool has_name(struct table table, const char *name)
{
    for (uint32_t i = 0; i < table.count; i++) {
        if (strcmp(name_at(table, i), name) == 0) {
            return true;
        }
    }
    return false;
}

static struct table table_of(const struct guest *guest, enum layer_table table)
{
    switch (table) {
#define X(name, one)                                                           \
    case LAYER_##name:                                                         \
        return (struct table){(const char *)guest->one##s, guest->one##_count, \
                              sizeof(*guest->one##s)};
        LAYER_TABLE_MAP(X)
#undef X
    case LAYER_TABLES:
        break;
    }
    UNREACHABLE();
}

static void table_set(struct guest *guest, enum layer_table table, const void *at, uint32_t count)
{
    switch (table) {
#define X(name, one)                \
    case LAYER_##name:              \
        guest->one##s = at;         \
        guest->one##_count = count; \
        return;
        LAYER_TABLE_MAP(X)
#undef X
    case LAYER_TABLES:
        break;
    }
    UNREACHABLE();
}

/* False, with the reason in `why`, if a lower layer has a word of a layer that hides. */
static bool words_differ(struct table below, struct table own, const struct layer *layer,
                         struct text *why)
{
    for (uint32_t i = 0; layer->hides && i < below.count; i++) {
        if (has_name(own, name_at(below, i))) {
            text_format(why, "the name \"%s\" belongs to the %s; rename the protocol's own",
                        name_at(below, i), layer->guest->name);
            return false;
        }
    }
    return true;
}

static bool join_table(struct made *made, enum layer_table table, struct text *why)
{
    struct guest_layers *layers = &made->layers;
    const size_t size = table_of(&layers->guest, table).size;
    uint32_t count = 0;
    char *joined;

    for (uint32_t i = 0; i < layers->count; i++) {
        count += table_of(layers->at[i].guest, table).count;
    }
    joined = mem_get(&made->tables.mem, (count + 1) * size);
    if (joined == NULL) {
        text_str(why, "out of memory");
        return false;
    }
    count = 0;
    for (uint32_t i = 0; i < layers->count; i++) {
        const struct table below = {joined, count, size};
        const struct table own = table_of(layers->at[i].guest, table);

        if (!words_differ(below, own, &layers->at[i], why)) {
            return false;
        }
        layers->first[i][table] = count;
        for (uint32_t k = 0; k < own.count; k++) {
            if (!has_name(below, name_at(own, k))) {
                memcpy(joined + count++ * size, own.at + k * size, size);
            }
        }
    }
    table_set(&layers->guest, table, count == 0 ? NULL : joined, count);
    return true;
}

/* ---- the joined guest ---- */

static const struct guest *named_guest(const struct layer *layers, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (layers[i].guest->server_name != NULL) {
            return layers[i].guest;
        }
    }
    return layers[0].guest;
}

/* These members number things that only the lowest layer may have. */
static void take_from_lowest(struct guest *guest, const struct guest *lowest)
{
    guest->trace_events = lowest->trace_events;
    guest->trace_event_count = lowest->trace_event_count;
    guest->trace_text_matches = lowest->trace_text_matches;
    guest->trace_text_code = lowest->trace_text_code;
    guest->record_colours = lowest->record_colours;
    guest->probe_count = lowest->probe_count;
    guest->probe = lowest->probe;
}

static void take_layers(struct guest_layers *joined, const struct layer *layers, uint32_t count)
{
    joined->guest = *named_guest(layers, count);
    joined->guest.layers = joined;
    joined->count = count;
    take_from_lowest(&joined->guest, layers[0].guest);
    for (uint32_t i = 0; i < count; i++) {
        const struct guest *own = layers[i].guest;

        ENSURE(own->layers == NULL);
        ENSURE(i == 0 || layers[i].kind != layers[i - 1].kind);
        ENSURE(i == 0 || own->trace_event_count + own->probe_count == 0);
        joined->at[i] = layers[i];
        if (own->add_client != NULL) {
            joined->guest.client_options = own->client_options;
            joined->guest.client_option_count = own->client_option_count;
        }
    }
    layers_set_functions(joined);
}

struct guest *layers_make(const struct layer *layers, uint32_t count, struct text *why)
{
    static struct made *newest;
    struct made *made = calloc(1, sizeof(*made));

    ENSURE(count > 1 && count <= LAYER_KINDS);
    if (made == NULL) {
        text_str(why, "out of memory");
        return NULL;
    }
    bump_init(&made->tables);
    take_layers(&made->layers, layers, count);
    for (enum layer_table table = 0; table < LAYER_TABLES; table++) {
        if (!join_table(made, table, why)) {
            bump_drop(&made->tables);
            free(made);
            return NULL;
        }
    }
    made->before = newest;
    newest = made;
    return &made->layers.guest;
}

const struct guest *layers_select(const struct guest *guest, const struct scn_line *cluster)
{
    return guest->variant == NULL || (cluster == NULL && guest->layers != NULL)
               ? guest
               : guest->variant(cluster);
}

/* ---- questions ---- */

uint32_t layers_list(const struct guest *guest, struct layer layers[LAYER_KINDS])
{
    if (guest->layers == NULL) {
        layers[0] = (struct layer){.kind = LAYER_PROTOCOL, .guest = guest};
        return 1;
    }
    memcpy(layers, guest->layers->at, guest->layers->count * sizeof(*layers));
    return guest->layers->count;
}

/* Their number if there is no such layer. */
static uint32_t position_of(const struct guest_layers *layers, enum layer_kind kind)
{
    uint32_t position = 0;

    while (position < layers->count && layers->at[position].kind != kind) {
        position++;
    }
    return position;
}

bool layers_have(const struct guest *guest, enum layer_kind kind)
{
    return guest->layers == NULL ? kind == LAYER_PROTOCOL
                                 : position_of(guest->layers, kind) < guest->layers->count;
}

const struct guest *layers_protocol(const struct guest *guest)
{
    if (guest->layers == NULL) {
        return guest;
    }
    return guest->layers->at[0].kind == LAYER_PROTOCOL ? guest->layers->at[0].guest : NULL;
}

uint32_t layers_first(const struct guest *guest, enum layer_kind kind, enum layer_table table)
{
    ENSURE(layers_have(guest, kind));
    return guest->layers == NULL ? 0
                                 : guest->layers->first[position_of(guest->layers, kind)][table];
}
