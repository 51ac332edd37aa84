#include "sim/generate/random/fault_kinds.h"

#include "base/ensure.h"
#include "base/strings.h"

#define FORMS(...)    .forms = FORM_LIST(__VA_ARGS__)
#define UNTIL_REPAIRS .least_ms = UINT32_MAX, .most_ms = UINT32_MAX

const struct fault_kind fault_kinds[FAULT_KINDS] = {
#define FAULT(id, ...) {.name = __VA_ARGS__},
#include "sim/generate/random/fault_kinds.def"
#undef FAULT
};

/* ---- sets ---- */

kind_set fault_kinds_in(uint32_t profiles)
{
    kind_set kinds = 0;

    for (uint32_t kind = 0; kind < FAULT_KINDS; kind++) {
        kinds |= (fault_kinds[kind].profiles & profiles) != 0 ? kind_set_of(kind) : 0;
    }
    return kinds;
}

kind_set fault_kinds_for(uint32_t systems)
{
    kind_set kinds = 0;

    for (uint32_t kind = 0; kind < FAULT_KINDS; kind++) {
        kinds |= (systems & ~fault_kinds[kind].not_for) != 0 ? kind_set_of(kind) : 0;
    }
    return kinds;
}

kind_set fault_kinds_breaking_apache(void)
{
    kind_set kinds = 0;

    for (uint32_t kind = 0; kind < FAULT_KINDS; kind++) {
        kinds |= fault_kinds[kind].breaks_apache ? kind_set_of(kind) : 0;
    }
    return kinds;
}

/* ---- the order of choices ---- */

struct kind_order kind_order_make(const uint8_t *first, uint32_t count, kind_set known)
{
    struct kind_order order = {.count = count};

    for (uint32_t i = 0; i < count; i++) {
        order.kinds[i] = first[i];
        known &= ~kind_set_of(first[i]);
    }
    for (uint32_t i = 0; i < KINDS_MAX; i++) {
        const uint32_t kind = (FAULT_KINDS + i) % KINDS_MAX;

        if (kind_set_has(known, kind)) {
            order.kinds[order.count++] = (uint8_t)kind;
        }
    }
    return order;
}

uint32_t kind_order_place(const struct kind_order *order, uint32_t kind)
{
    const uint8_t *found = memchr(order->kinds, (int)kind, order->count);

    ENSURE(found != NULL);
    return (uint32_t)(found - order->kinds);
}

/* ---- choosing a form ---- */

static const struct fault_form *forms_of(const struct fault_filter *filter, uint32_t kind)
{
    const struct fault_form *own;

    if (kind >= FAULT_KINDS || !kind_set_has(filter->kinds, kind)) {
        return NULL;
    }
    own = filter->overrides == NULL ? NULL : filter->overrides[kind];
    for (const struct fault_form *form = own; form != NULL && form->uses != 0; form++) {
        if ((form->uses & filter->use) != 0) {
            return own;
        }
    }
    return fault_kinds[kind].forms;
}

static uint64_t weight_of(const struct fault_filter *filter, const struct fault_form *form)
{
    if ((form->uses & filter->use) == 0 ||
        (filter->without != NULL && strstr(form->words, filter->without) != NULL)) {
        return 0;
    }
    return form->weight == 0 ? 1 : form->weight;
}

/* Adds up the weights, and returns the form at which their sum exceeds `limit`. */
static struct fault_choice walk(const struct fault_filter *filter, uint64_t limit, uint64_t *sum)
{
    const uint32_t count = filter->order == NULL ? FAULT_KINDS : filter->order->count;

    *sum = 0;
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t kind = filter->order == NULL ? i : filter->order->kinds[i];

        for (const struct fault_form *form = forms_of(filter, kind);
             form != NULL && form->uses != 0; form++) {
            *sum += weight_of(filter, form);
            if (*sum > limit) {
                return (struct fault_choice){kind, form};
            }
        }
    }
    return (struct fault_choice){0};
}

struct fault_choice fault_choose(struct draws *draws, const struct fault_filter *filter)
{
    uint64_t sum;
    const struct fault_choice none = walk(filter, UINT64_MAX, &sum);

    return sum == 0 ? none : walk(filter, draws_below(draws, sum), &sum);
}
