/* pipe_describe.c - converts the program's first line into the tables of a struct guest. */
#include "base/quantity.h"
#include "base/strings.h"
#include "sim/pipe/pipe_entries.h"
#include "sim/scenario/scenario.h"

#define PREFIX_MAX 29u /* leaves room for two digits in a process name */

/* ---- tables ---- */

static void take_verbs(struct text *why, const struct pipe_value *value)
{
    enum {
        HELP,
        PARAMS,
        WRITES
    };
    static const struct pipe_member members[] = {[HELP] = {"help", PIPE_SCALAR},
                                                 [PARAMS] = {"params", PIPE_LIST},
                                                 [WRITES] = {"writes", PIPE_FLAG}};
    static const struct pipe_shape shape = {"a verb", members, ARRAY_COUNT(members), 0};
    struct pipe_entries entries = pipe_entries_of(why, value, "\"verbs\"", PIPE_MAP);
    struct guest_verb *verbs = pipe_keep((entries.count + 1) * sizeof(*verbs));
    struct pipe_object object;

    pipe_only.guest.verbs = verbs;
    for (uint32_t i = 0; verbs != NULL && i < entries.count && why->len == 0 &&
                         pipe_read_object(&entries.at[i].value, &shape, &object, why);
         i++) {
        verbs[i] = (struct guest_verb){
            .name = entries.at[i].name,
            .subject = GUEST_ON_SERVER,
            .operation = true,
            .writes = !pipe_has(&object, WRITES) || pipe_get_integer(&object, WRITES) != 0,
            .help = pipe_has(&object, HELP) ? pipe_keep_member(&object, HELP) : entries.at[i].name,
            .run = pipe_verb};
        if (pipe_has(&object, PARAMS)) {
            verbs[i].params =
                pipe_take_params(why, &object.values[PARAMS], NULL, &verbs[i].param_count);
        }
        pipe_only.guest.verb_count++;
    }
}

static void take_conditions(struct text *why, const struct pipe_value *value)
{
    enum {
        HELP,
        PARAMS
    };
    static const struct pipe_member members[] = {[HELP] = {"help", PIPE_SCALAR},
                                                 [PARAMS] = {"params", PIPE_LIST}};
    static const struct pipe_shape shape = {"a condition", members, ARRAY_COUNT(members), 0};
    struct pipe_entries entries = pipe_entries_of(why, value, "\"conditions\"", PIPE_MAP);
    struct guest_condition *conditions = pipe_keep((entries.count + 1) * sizeof(*conditions));
    struct pipe_object object;

    if (entries.count > PIPE_CONDITIONS_MAX) {
        pipe_reject(why, "there are more than 16 conditions", "");
    }
    pipe_only.guest.conditions = conditions;
    pipe_only.guest.stepped_condition_count = entries.count;
    for (uint32_t i = 0; conditions != NULL && i < entries.count && why->len == 0 &&
                         pipe_read_object(&entries.at[i].value, &shape, &object, why);
         i++) {
        conditions[i] = (struct guest_condition){
            .name = entries.at[i].name,
            .help = pipe_has(&object, HELP) ? pipe_keep_member(&object, HELP) : entries.at[i].name,
            .ask = pipe_asks[i]};
        if (pipe_has(&object, PARAMS)) {
            conditions[i].params =
                pipe_take_params(why, &object.values[PARAMS], NULL, &conditions[i].param_count);
        }
        pipe_only.guest.condition_count++;
    }
}

/* {"GRANT":["until"]}: record names, each with the names of its numeric fields. */
static void take_records(struct text *why, const struct pipe_value *value)
{
    struct pipe_entries entries = pipe_entries_of(why, value, "\"messages\"", PIPE_LIST);
    struct guest_record *records = pipe_keep((entries.count + 1) * sizeof(*records));

    pipe_only.guest.records = records;
    for (uint32_t i = 0; records != NULL && i < entries.count; i++) {
        struct pipe_entries names =
            pipe_entries_of(why, &entries.at[i].value, "the fields of a message", PIPE_STRING);
        struct guest_field *fields = pipe_keep(SIM_FIELDS_MAX * sizeof(*fields));

        records[i] = (struct guest_record){.name = entries.at[i].name, .fields = fields};
        for (uint32_t j = 0; fields != NULL && j < names.count && j < SIM_FIELDS_MAX; j++) {
            fields[records[i].field_count++].name = names.at[j].name;
        }
        if (names.count > SIM_FIELDS_MAX) {
            pipe_warn_at_load("only the first eight fields count in the message ", records[i].name);
        }
        pipe_only.guest.record_count++;
    }
}

static void take_traces(struct text *why, const struct pipe_value *value)
{
    static const char *const own_events[] = {"start", "crash", "end", NULL};
    static const char *const own_members[] = {"do",  "name",    "text",  "saw",
                                              "now", "process", "world", NULL};
    struct pipe_entries entries = pipe_entries_of(why, value, "\"traces\"", PIPE_LIST);
    struct guest_trace_event *events = pipe_keep((entries.count + 1) * sizeof(*events));

    pipe_only.guest.trace_events = events;
    for (uint32_t i = 0; events != NULL && i < entries.count; i++) {
        struct pipe_entries names =
            pipe_entries_of(why, &entries.at[i].value, "the fields of a trace event", PIPE_STRING);
        const char **places[] = {&events[i].a, &events[i].b, &events[i].c};

        events[i] = (struct guest_trace_event){.kind = i + 1, .name = entries.at[i].name};
        if (names.count > ARRAY_COUNT(places)) {
            pipe_reject(why, "more than three numeric fields in the trace event ", events[i].name);
            return;
        }
        if (name_is_among(events[i].name, own_events)) {
            pipe_warn_at_load("the checks cannot tell this trace event from the simulator's own: ",
                              events[i].name);
        }
        for (uint32_t j = 0; j < names.count; j++) {
            *places[j] = names.at[j].name;
            if (pipe_only.binary && strlen(names.at[j].name) > PIPE_NAME_MAX) {
                pipe_reject(why, "the name of this trace field has more than 255 bytes: ",
                            names.at[j].name);
            }
            if (name_is_among(names.at[j].name, own_members)) {
                pipe_warn_at_load(
                    "the pipe protocol has a member of its own with the name of the trace field ",
                    names.at[j].name);
            }
        }
        pipe_only.guest.trace_event_count++;
    }
}

static void take_states(struct text *why, const struct pipe_value *value)
{
    static const char *const colours[] = {"#9dc3e0", "#f6a14b", "#2166ac", "#4dac26",
                                          "#b2abd2", "#d6604d", "#878787", "#80cdc1"};
    struct pipe_entries entries = pipe_entries_of(why, value, "\"states\"", PIPE_STRING);
    struct guest_state_kind *states = pipe_keep((entries.count + 1) * sizeof(*states));

    if (states == NULL) {
        return;
    }
    states[0] = (struct guest_state_kind){"running", colours[0]};
    for (uint32_t i = 0; i < entries.count; i++) {
        states[i] = (struct guest_state_kind){entries.at[i].name, colours[i % 8]};
    }
    pipe_only.guest.states = states;
    pipe_only.guest.state_count = entries.count == 0 ? 1 : entries.count;
}

static void take_checks(struct text *why, const struct pipe_value *value)
{
    struct pipe_entries entries = pipe_entries_of(why, value, "\"checks\"", PIPE_SCALAR);
    struct guest_check *checks = pipe_keep((entries.count + 1) * sizeof(*checks));

    pipe_only.guest.checks = checks;
    for (uint32_t i = 0; checks != NULL && i < entries.count; i++) {
        checks[i] = (struct guest_check){entries.at[i].name, pipe_keep_text(&entries.at[i].value)};
        pipe_only.guest.check_count++;
    }
    pipe_only.watches = pipe_only.guest.check_count > 0;
}

static void take_worlds(struct text *why, const struct pipe_value *value)
{
    struct pipe_entries entries = pipe_entries_of(why, value, "\"worlds\"", PIPE_STRING);
    const char **lines = pipe_keep((entries.count + 2) * sizeof(*lines));

    if (lines == NULL || entries.count == 0) {
        return;
    }
    for (uint32_t i = 0; i < entries.count; i++) {
        lines[i] = pipe_keep_lines(&entries.at[i].value);
    }
    lines[entries.count] = "except starve"; /* the memory belongs to the external program */
    pipe_only.guest.worlds = lines;
}

static const char *name_probe(uint32_t probe, struct text *name)
{
    text_span(name, pipe_shorten(span_text(pipe_only.probes[probe]), name->room - name->len - 1));
    return NULL;
}

static void take_probes(struct text *why, const struct pipe_value *value)
{
    pipe_only.probes = pipe_names_of(why, value, "\"probes\"", &pipe_only.guest.probe_count);
    pipe_only.guest.probe = name_probe;
}

static void take_looks(struct text *why, const struct pipe_value *value)
{
    int64_t looks = 0;

    (void)why;
    pipe_only.guest.look = pipe_decode_integer(value, &looks) && looks != 0 ? pipe_look : NULL;
}

static void take_lookahead(struct text *why, const struct pipe_value *value)
{
    int64_t lookahead = 0;

    (void)why;
    pipe_only.lookahead = pipe_decode_integer(value, &lookahead) && lookahead != 0;
}

static void take_framings(struct text *why, const struct pipe_value *value)
{
    struct pipe_entries entries = pipe_entries_of(why, value, "\"framings\"", PIPE_STRING);

    for (uint32_t i = 0; i < entries.count; i++) {
        if (strcmp(entries.at[i].name, "binary") == 0) {
            pipe_only.binary = true;
        } else if (strcmp(entries.at[i].name, "json") != 0) {
            pipe_warn_at_load("the framings are json and binary, so this one is ignored: ",
                              entries.at[i].name);
        }
    }
}

static void take_buggify(struct text *why, const struct pipe_value *value)
{
    pipe_only.guest.buggify_sites =
        pipe_names_of(why, value, "\"buggify\"", &pipe_only.guest.buggify_site_count);
}

/* A time as in a scenario file, or in microseconds; 0 if the member is missing. */
static uint64_t take_time(struct text *why, const struct pipe_object *object, uint32_t member)
{
    struct span text = text_trim(pipe_get_text(object, member));
    int64_t time_us = 0;

    if (!pipe_has(object, member)) {
        return 0;
    }
    if (object->values[member].kind == PIPE_IS_NUMBER
            ? !pipe_decode_number(&object->values[member], &time_us) || time_us <= 0
            : !quantity_read_time(text, false, &time_us) || time_us <= 0) {
        pipe_reject(why,
                    "a time in \"service\" must be greater than 0 and written like \"500ms\", not ",
                    pipe_keep_member(object, member));
    }
    return (uint64_t)time_us;
}

static void take_service(struct text *why, const struct pipe_value *value)
{
    enum {
        KIND,
        DEDUPLICATES,
        TIMEOUT,
        RECOVERY
    };
    static const struct pipe_member members[] = {[KIND] = {"kind", PIPE_STRING},
                                                 [DEDUPLICATES] = {"deduplicates", PIPE_FLAG},
                                                 [TIMEOUT] = {"timeout", PIPE_SCALAR},
                                                 [RECOVERY] = {"recovery", PIPE_SCALAR}};
    static const struct pipe_shape shape = {"\"service\"", members, ARRAY_COUNT(members),
                                            1u << KIND};
    const char *kinds[SERVICE_LOCK];
    const struct pipe_names names = {kinds, SERVICE_LOCK, sizeof(kinds[0])};
    struct service *service = &pipe_only.service;
    struct pipe_object object;
    uint32_t kind;

    if (!pipe_read_object(value, &shape, &object, why)) {
        return;
    }
    for (uint32_t i = 0; i < names.count; i++) {
        kinds[i] = service_kind_name((enum service_kind)(SERVICE_KV + i));
    }
    kind = pipe_find(&names, pipe_get_text(&object, KIND));
    if (kind == SIM_NONE) {
        text_str(why, "unknown kind of service: ");
        pipe_show_unknown(why, &names, pipe_get_text(&object, KIND));
        return;
    }
    service->kind = (enum service_kind)(SERVICE_KV + kind);
    service->deduplicates = pipe_get_integer(&object, DEDUPLICATES) != 0;
    service->timeout_us = take_time(why, &object, TIMEOUT);
    service->recovery_us = take_time(why, &object, RECOVERY);
    pipe_only.guest.service = service;
}

static void take_warnings(struct text *why, const struct pipe_value *value)
{
    struct pipe_entries entries = pipe_entries_of(why, value, "\"warnings\"", PIPE_STRING);

    for (uint32_t i = 0; i < entries.count; i++) {
        pipe_warn_at_load("", entries.at[i].name);
    }
}

/* {"holder":"holding"}: the role's members are the processes in that state. */
static void resolve(struct guest_run *run, uint32_t role, uint32_t index, struct guest_set *set)
{
    uint32_t before = 1;

    for (uint32_t p = 0; p < pipe_nodes(run); p++) {
        if (strcmp(run->guest->states[guest_state(run, p)].name, pipe_only.role_states[role]) ==
                0 &&
            sim_is_up(run->sim, p) && (index == 0 || before++ == index)) {
            guest_set_add(set, p);
        }
    }
}
#define RESOLVE(nth)                                                                        \
    static void resolve_##nth(struct guest_run *run, uint32_t index, struct guest_set *set) \
    {                                                                                       \
        resolve(run, nth, index, set);                                                      \
    }
RESOLVE(0)
RESOLVE(1)
RESOLVE(2)
RESOLVE(3)
RESOLVE(4)
RESOLVE(5)
RESOLVE(6)
RESOLVE(7)

static void take_roles(struct text *why, const struct pipe_value *value)
{
    static void (*const resolves[PIPE_ROLES_MAX])(struct guest_run *, uint32_t,
                                                  struct guest_set *) = {
        resolve_0, resolve_1, resolve_2, resolve_3, resolve_4, resolve_5, resolve_6, resolve_7};
    const struct pipe_names states =
        PIPE_NAMES(pipe_only.guest.states, pipe_only.guest.state_count);
    struct pipe_entries entries = pipe_entries_of(why, value, "\"roles\"", PIPE_STRING);
    struct guest_role *roles = pipe_keep((PIPE_ROLES_MAX + 1) * sizeof(*roles));

    if (entries.count > PIPE_ROLES_MAX) {
        pipe_reject(why, "there are more than eight roles", "");
        return;
    }
    pipe_only.guest.roles = roles;
    for (uint32_t i = 0; roles != NULL && i < entries.count; i++) {
        struct span state = span_text(pipe_keep_text(&entries.at[i].value));

        if (pipe_find(&states, state) == SIM_NONE) {
            text_format(why, "the state of the role \"%s\" is not declared in \"states\": ",
                        entries.at[i].name);
            pipe_show_unknown(why, &states, state);
            return;
        }
        pipe_only.role_states[i] = (const char *)state.at;
        roles[i] = (struct guest_role){.name = entries.at[i].name,
                                       .indexed = true,
                                       .help = "the processes in the role's state",
                                       .resolve = resolves[i]};
        pipe_only.guest.role_count++;
    }
}

/* ---- the whole description ---- */

static void take_options(struct text *why, const struct pipe_value *value)
{
    static const struct guest_param nodes = {.name = "nodes",
                                             .kind = GUEST_NUMBER,
                                             .flags = GUEST_KEYED,
                                             .standard = "3",
                                             .help = "number of processes, 1 to 64"};

    pipe_only.guest.options = pipe_take_params(why, value, &nodes, &pipe_only.guest.option_count);
}

/* X(member, type, function), in the order in which they are read: roles refer to states. */
#define TABLE_MAP(X)                              \
    X("framings", PIPE_LIST, take_framings)       \
    X("lookahead", PIPE_FLAG, take_lookahead)     \
    X("options", PIPE_LIST, take_options)         \
    X("verbs", PIPE_MAP, take_verbs)              \
    X("messages", PIPE_MAP, take_records)         \
    X("traces", PIPE_MAP, take_traces)            \
    X("states", PIPE_LIST, take_states)           \
    X("roles", PIPE_MAP, take_roles)              \
    X("checks", PIPE_MAP, take_checks)            \
    X("conditions", PIPE_MAP, take_conditions)    \
    X("probes", PIPE_LIST, take_probes)           \
    X("looks", PIPE_FLAG, take_looks)             \
    X("service", PIPE_MAP, take_service)          \
    X("buggify", PIPE_LIST, take_buggify)         \
    X("byzantine", PIPE_MAP, pipe_take_byzantine) \
    X("worlds", PIPE_LIST, take_worlds)           \
    X("warnings", PIPE_LIST, take_warnings)

static void take(struct text *why, struct span line)
{
    enum {
        VERSION,
        GUEST,
        SUMMARY,
        PROCESSES,
        TABLES
    };
    static const struct pipe_member members[] = {{"version", PIPE_INTEGER},
                                                 {"guest", PIPE_STRING},
                                                 {"summary", PIPE_STRING},
                                                 {"processes", PIPE_STRING},
#define X(name, type, function) {name, type},
                                                 TABLE_MAP(X)
#undef X
    };
    static void (*const takes[])(struct text *, const struct pipe_value *) = {
#define X(name, type, function) function,
        TABLE_MAP(X)
#undef X
    };
    static const struct pipe_shape shape = {"the first line", members, ARRAY_COUNT(members), 0};
    const struct pipe_value nothing = {.kind = PIPE_IS_LIST, .text = span_text("")};
    struct pipe_object object;

    if (!pipe_read_object(&(struct pipe_value){.kind = PIPE_IS_LINE, .text = line}, &shape, &object,
                          why)) {
        return;
    }
    pipe_only.guest.name = pipe_keep_member(&object, GUEST);
    pipe_only.guest.summary = pipe_has(&object, SUMMARY) ? pipe_keep_member(&object, SUMMARY) : "";
    pipe_only.prefix =
        span_text(pipe_has(&object, PROCESSES) ? pipe_keep_member(&object, PROCESSES) : "");
    if (pipe_only.guest.name == NULL || pipe_only.prefix.len == 0) {
        pipe_reject(
            why,
            "\"guest\" (the protocol's name) and \"processes\" (the prefix of process names) "
            "are required",
            "");
    } else if (pipe_only.prefix.len > PREFIX_MAX) {
        pipe_reject(why, "\"processes\" (the prefix of process names) has more than 29 bytes", "");
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(takes) && why->len == 0; i++) {
        if (pipe_has(&object, TABLES + i)) {
            takes[i](why, &object.values[TABLES + i]);
        } else if (takes[i] == take_options || takes[i] == take_states) { /* they have defaults */
            takes[i](why, &nothing);
        } else if (takes[i] ==
                   pipe_take_byzantine) { /* `byz` lines can alter any guest's messages */
            takes[i](why, &(struct pipe_value){.kind = PIPE_IS_MAP, .text = nothing.text});
        }
    }
}

/* A later version may have members that are unknown here, so the version is examined first. */
static bool is_later(struct span line)
{
    struct pipe_value version;
    int64_t number = 0;

    return pipe_peek(&(struct pipe_value){.kind = PIPE_IS_LINE, .text = line}, "version",
                     &version) &&
           pipe_decode_number(&version, &number) && number > 1;
}

bool pipe_describe(struct span line, struct text *why)
{
    char buffer[PIPE_WHY_MAX];
    struct text wrong;

    text_init(&wrong, buffer, sizeof(buffer));
    if (is_later(line)) {
        pipe_reject(
            &wrong,
            "the guest program uses a later version of the pipe protocol than this simulator "
            "supports",
            "");
    } else {
        take(&wrong, line);
    }
    if (wrong.len > 0) {
        text_format(why, "invalid protocol description: %s", buffer);
    }
    return wrong.len == 0;
}
