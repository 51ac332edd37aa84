#include "bench/attacks/replica/describe.h"

#define TIMEOUT_MIN_US 10000

SIM_GUESTS(&attack_guest);

/* ---- messages ---- */

const struct guest_field describe_fields[] = {
    {.name = "height"}, {.name = "view"}, {.name = "value"}};

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    struct message message;
    const struct claim *claim = &message.claim;
    const struct guest_record *kind;
    bool has_value;

    (void)state;
    (void)from_dialer;
    if (!wire_read(input, &message)) {
        return 0;
    }
    kind = &attack_guest.records[claim->says.type];
    has_value = (protocol.shapes[claim->says.type]->members & WIRE_VALUE) != 0;
    *record = (struct sim_record){
        .name = kind->name,
        .key = claim->signature,
        .field_count = kind->field_count,
        .fields = {{"height", claim->says.height},
                   {"view", claim->says.view},
                   {"value", has_value ? claim->says.value : claim->certificate.says.value}},
        .essential = true,
    };
    return input.len;
}
static const struct sim_codec codec = {.name = "attack", .cut = cut};

static void put_certificate(const struct certificate *certificate, struct text *text)
{
    if (certificate->count > 0) {
        text_format(text, " with a certificate for %u of view %u", certificate->says.value,
                    certificate->says.view);
    }
}

void describe_words(struct guest_run *run, const struct sim_event *event, struct text *text)
{
    struct message message;

    (void)run;
    if (!wire_read(event->bytes, &message)) {
        return;
    }
    put_certificate(&message.claim.certificate, text);
    for (uint32_t i = 0; i < message.report_count; i++) {
        const struct claim *report = &message.reports[i];

        text_format(text, "%s n%u", i == 0 ? " reported by" : ",", report->from + 1);
        if (report->says.value != 0) {
            text_format(text, " (voted for %u)", report->says.value);
        }
        put_certificate(&report->certificate, text);
    }
}

/* ---- the cluster ---- */

enum {
    OPTION_TIMEOUT,
    OPTION_BUG,
};
const struct guest_param describe_options[] = {
    [OPTION_TIMEOUT] = {"timeout", GUEST_TIME, GUEST_KEYED, NULL, "100ms",
                        "how long a view lasts before a replica wishes for the next one"},
    [OPTION_BUG] = {"bug", GUEST_CHOICE, GUEST_KEYED | GUEST_PLANTED, "none|published", "none",
                    "the protocol with its repair, or with its published flaw"},
};

bool describe_server_name(const struct guest_value *options, uint32_t index, char name[32])
{
    struct text text;

    (void)options;
    text_init(&text, name, 32);
    text_format(&text, "n%u", index + 1);
    return index < REPLICAS;
}

bool describe_is_flawed(const struct guest_run *run)
{
    return run->options[OPTION_BUG].number != 0;
}

enum err describe_build(struct guest_run *run, struct text *why)
{
    struct replica_config config = {.flawed = describe_is_flawed(run),
                                    .timeout_us = (uint64_t)run->options[OPTION_TIMEOUT].number};
    char name[32];

    if (config.timeout_us < TIMEOUT_MIN_US) {
        text_str(why, "timeout must be at least 10ms");
        return ERR_RANGE;
    }
    sim_set_codec(run->sim, 0, &codec);
    for (; describe_server_name(run->options, config.id, name); config.id++) {
        sim_add(run->sim, name, &replica_ops, span_make(&config, sizeof(config)));
    }
    return ERR_OK;
}

uint32_t describe_tolerates(const struct guest_value *options, uint32_t servers)
{
    (void)options;
    return (servers - 1) / 3;
}

/* ---- checks ---- */

const struct guest_check describe_checks[] = {
    {"agreement", "honest replicas never decide different values at one height"},
    {"can-propose", "the reports of a quorum always allow an honest leader some value"},
};
const char *const describe_liveness[] = {"can-propose", NULL};

const struct guest_trace_event describe_trace_events[] = {
    {TRACE_ENTERED, "entered", "height", "view", NULL, NULL},
    {TRACE_VOTED, "voted", "height", "view", "value", NULL},
    {TRACE_CERTIFIED, "certified", "height", "view", "value", NULL},
    {TRACE_DECIDED, "decided", "height", "view", "value", NULL},
    {TRACE_LINKED, "linked", "height", "parent", "block", NULL},
    {TRACE_STUCK, "stuck", "height", "view", NULL, NULL},
};
const struct guest_state_kind describe_states[] = {{"following", "#92c5de"},
                                                   {"leading", "#2166ac"}};

/* 0 if the protocol has no chain. A certified block is known, because it has an honest voter. */
static uint32_t parent_of(const struct observed *observed, uint32_t height, uint32_t block)
{
    for (uint32_t i = observed->link_count; i-- > 0;) {
        if (observed->links[i].height == height && observed->links[i].block == block) {
            return observed->links[i].parent;
        }
    }
    return 0;
}

static void warn_of_length(struct guest_run *run)
{
    guest_warn(run, "too-long", span_text("the run has more blocks than the checks can store"));
}

static void on_linked(struct guest_run *run, uint32_t height, uint32_t parent, uint32_t block)
{
    struct observed *observed = run->state;
    uint32_t count = observed->link_count;

    if (count == LINKS_MAX) {
        warn_of_length(run);
    } else if (count == 0 || observed->links[count - 1].block != block) {
        observed->links[count].height = height;
        observed->links[count].block = block;
        observed->links[count].parent = parent;
        observed->link_count++;
    }
}

/* The decision of a block also decides its ancestors. */
static void on_decided(struct guest_run *run, uint32_t process, uint32_t height, uint32_t value)
{
    struct observed *observed = run->state;
    char buffer[120];
    struct text why;

    if (height >= HEIGHTS_MAX) {
        warn_of_length(run);
        return;
    }
    observed->decided[process] = height;
    observed->highest = height > observed->highest ? height : observed->highest;
    for (; value != 0 && observed->decisions[height].value == 0; height--) {
        observed->decisions[height].value = value;
        observed->decisions[height].process = process;
        value = parent_of(observed, height, value);
    }
    if (value != 0 && value != observed->decisions[height].value) {
        text_init(&why, buffer, sizeof(buffer));
        text_format(&why, "%s decides %u at height %u, where %s decided %u",
                    sim_name(run->sim, process), value, height,
                    sim_name(run->sim, observed->decisions[height].process),
                    observed->decisions[height].value);
        guest_fail(run, "agreement", span_make(why.at, why.len));
    }
}

static void on_entered(struct guest_run *run, uint32_t process, uint32_t height, uint32_t view)
{
    struct observed *observed = run->state;

    if (height > observed->height || (height == observed->height && view > observed->view)) {
        observed->height = height;
        observed->view = view;
    }
    guest_set_state(run, process, replica_leader(height, view) == process ? 1 : 0);
}

static void tell(struct guest_run *run, uint32_t process, const struct effect *effect)
{
    uint32_t height = (uint32_t)effect->a;
    uint32_t view = (uint32_t)effect->b;
    uint32_t value = (uint32_t)effect->c;
    char buffer[120];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    if (effect->id == TRACE_ENTERED) {
        text_format(&text, "enters view %u", view);
    } else if (effect->id == TRACE_VOTED) {
        text_format(&text, "votes for %u in view %u", value, view);
    } else if (effect->id == TRACE_CERTIFIED) {
        text_format(&text, "has a certificate for %u of view %u", value, view);
    } else if (effect->id == TRACE_DECIDED) {
        text_format(&text, "decides %u in view %u", value, view);
        guest_mark(run, process, span_make(text.at, text.len));
    } else {
        return;
    }
    if (protocol.heights == MANY_SLOTS ||
        (protocol.heights == BLOCK_CHAIN && effect->id != TRACE_ENTERED)) {
        text_format(&text, " at height %u", height);
    }
    guest_say(run, effect->id == TRACE_VOTED ? GUEST_SAY_DETAIL : GUEST_SAY_ROLE, process,
              span_make(text.at, text.len));
}

void describe_trace(struct guest_run *run, const struct sim_event *event)
{
    const struct effect *effect = event->effect;

    if (run->telling) {
        tell(run, event->process, effect);
    }
    if (effect->id == TRACE_ENTERED) {
        on_entered(run, event->process, (uint32_t)effect->a, (uint32_t)effect->b);
    } else if (effect->id == TRACE_LINKED) {
        on_linked(run, (uint32_t)effect->a, (uint32_t)effect->b, (uint32_t)effect->c);
    } else if (effect->id == TRACE_DECIDED) {
        on_decided(run, event->process, (uint32_t)effect->a, (uint32_t)effect->c);
    } else if (effect->id == TRACE_STUCK) {
        guest_accuse(run, "can-propose", event->process,
                     " has no value that it may propose in view ", effect->b, "", SIM_NONE);
    }
}

/* ---- words of scenario files ---- */

static void role_leader(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    const struct observed *observed = run->state;

    (void)index;
    guest_set_add(set,
                  observed->height == 0 ? 0 : replica_leader(observed->height, observed->view));
}
const struct guest_role describe_roles[] = {
    {"leader", false, "the leader of the latest view that an honest replica has entered",
     role_leader}};

static enum err verb_mark(struct guest_run *run, const struct guest_call *call)
{
    struct observed *observed = run->state;

    (void)call;
    observed->marked = observed->highest;
    return ERR_OK;
}
const struct guest_verb describe_verbs[] = {
    {"mark", GUEST_ON_NONE, false, false, NULL, 0,
     "from now on, `decided` waits for a height that nobody has decided yet", verb_mark}};

static enum guest_truth ask_decided(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer)
{
    const struct observed *observed = run->state;
    enum guest_truth truth = GUEST_NOT_YET;

    for (uint32_t p = 0; p < PROCESSES_MAX; p++) {
        if (!guest_set_has(&values[0].set, p) || guest_lies(run, p)) {
            continue;
        }
        if (observed->decided[p] <= observed->marked) {
            text_format(answer->why, "%s has not decided height %u", sim_name(run->sim, p),
                        observed->marked + 1);
            return GUEST_NOT_YET;
        }
        truth = GUEST_HOLDS;
    }
    return truth;
}
static const struct guest_param who[] = {{"WHO", GUEST_ROLE, 0, NULL, NULL, NULL}};
const struct guest_condition describe_conditions[] = {
    {"decided", who, 1, "the honest processes among {WHO} have decided", ask_decided}};
