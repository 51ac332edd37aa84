#include "sim/scenario/guest_tables.h"

#include "sim/byzantine.h"
#include "sim/scenario/twins.h"
#include "sim/scenario/verbs.h"
#include "sim/support/voting.h"

#define SITE_NAME_MAX 64u

/* One entry of a table: the verb "take". */
struct entry {
    const char *table, *name;
    const char *function; /* the name of its function, if that is missing */
    const struct guest_param *params;
    uint32_t param_count, param_max;
};

static bool check_params(const struct entry *entry, struct text *why)
{
    if (entry->param_count > entry->param_max) {
        text_format(why, "the %s \"%s\" has %u parameters, but the limit is %u", entry->table,
                    entry->name, entry->param_count, entry->param_max);
        return false;
    }
    for (uint32_t i = 0; i < entry->param_count; i++) {
        const char *wrong =
            entry->params == NULL || entry->params[i].name == NULL ? "has no name"
            : entry->params[i].kind == GUEST_CHOICE && entry->params[i].words == NULL
                ? "is a choice without `words`"
            : entry->params[i].kind == GUEST_ROLE && entry->params[i].standard != NULL
                ? "is a role, which cannot have a default"
                : NULL;

        if (wrong != NULL) {
            text_format(why, "parameter %u of the %s \"%s\" %s", i + 1, entry->table, entry->name,
                        wrong);
            return false;
        }
    }
    return true;
}

static bool check_entry(const struct entry *entry, struct text *why)
{
    if (entry->name == NULL) {
        text_format(why, "a %s has no name; is the count of its table too high?", entry->table);
        return false;
    }
    if (entry->function != NULL) {
        text_format(why, "the %s \"%s\" has no `%s` function", entry->table, entry->name,
                    entry->function);
        return false;
    }
    return check_params(entry, why);
}

static bool check_verbs(const char *table, const struct guest_verb *verbs, uint32_t count,
                        struct text *why)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct guest_verb *verb = &verbs[i];

        if (!check_entry(&(struct entry){table, verb->name, verb->run == NULL ? "run" : NULL,
                                         verb->params, verb->param_count, GUEST_PARAM_MAX},
                         why)) {
            return false;
        }
    }
    return true;
}

static bool check_words(const struct guest *guest, struct text *why)
{
    bool good = true;

    for (uint32_t i = 0; good && i < guest->condition_count; i++) {
        const struct guest_condition *it = &guest->conditions[i];

        good = check_entry(&(struct entry){"condition", it->name, it->ask == NULL ? "ask" : NULL,
                                           it->params, it->param_count, GUEST_PARAM_MAX},
                           why);
    }
    for (uint32_t i = 0; good && i < guest->role_count; i++) {
        good = check_entry(
            &(struct entry){.table = "role",
                            .name = guest->roles[i].name,
                            .function = guest->roles[i].resolve == NULL ? "resolve" : NULL},
            why);
    }
    for (uint32_t i = 0; good && i < guest->check_count; i++) {
        good = check_entry(&(struct entry){.table = "check", .name = guest->checks[i].name}, why);
    }
    for (uint32_t i = 0; good && i < guest->state_count; i++) {
        good = check_entry(&(struct entry){.table = "state", .name = guest->states[i].name}, why);
    }
    for (uint32_t i = 0; good && i < guest->record_count; i++) {
        good = check_entry(&(struct entry){.table = "record", .name = guest->records[i].name}, why);
    }
    for (uint32_t i = 0; good && i < guest->trace_event_count; i++) {
        good = check_entry(
            &(struct entry){.table = "trace event", .name = guest->trace_events[i].name}, why);
    }
    return good;
}

/* A site must be one word of a scenario line. */
static bool is_site_name(const char *name)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    size_t len = 0;

    while (name[len] != 0 && (strchr(letters, name[len]) != NULL ||
                              (len > 0 && strchr("0123456789-_", name[len]) != NULL))) {
        len++;
    }
    return len > 0 && len <= SITE_NAME_MAX && name[len] == 0;
}

static bool check_sites(const struct guest *guest, struct text *why)
{
    if (guest->buggify_site_count > GUEST_BUGGIFY_MAX) {
        text_format(why, "there are %u buggify sites, but the limit is %u",
                    guest->buggify_site_count, GUEST_BUGGIFY_MAX);
        return false;
    }
    for (uint32_t i = 0; i < guest->buggify_site_count; i++) {
        const char *name = guest->buggify_sites == NULL ? NULL : guest->buggify_sites[i];

        if (!check_entry(&(struct entry){.table = "buggify site", .name = name}, why)) {
            return false;
        }
        if (!is_site_name(name)) {
            text_format(why,
                        "the name of a buggify site must begin with a letter and have at most %u "
                        "letters, digits, - and _, found \"",
                        SITE_NAME_MAX);
            text_quoted(why, span_text(name));
            text_char(why, '"');
            return false;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (strcmp(name, guest->buggify_sites[j]) == 0) {
                text_format(why, "the buggify site \"%s\" is declared twice", name);
                return false;
            }
        }
    }
    return true;
}

/* ---- the layouts of records ---- */

#define PARTS_CHECKED_MAX 4096u /* a layout may contain itself */

static bool check_parts(const struct guest_layout *layout, const struct guest_part *parts,
                        uint32_t depth, uint32_t *left, struct text *why)
{
    for (; depth < GUEST_PART_DEPTH_MAX && *left > 0 && parts->name != NULL; parts++) {
        bool nests = parts->kind == GUEST_PART_GROUP || parts->kind == GUEST_PART_LIST;
        const char *wrong = NULL;

        if (nests && (parts->members == NULL || parts->members[0].name == NULL)) {
            wrong = "has no members";
        } else if (parts->kind != GUEST_PART_GROUP && parts->bytes == 0) {
            wrong = "has 0 bytes";
        } else if (strchr(parts->name, '.') != NULL) {
            wrong = "has a dot in its name";
        }
        if (wrong != NULL) {
            text_format(why, "the part \"%s\" in the layout of %s %s", parts->name, layout->record,
                        wrong);
            return false;
        }
        --*left;
        if (nests && !check_parts(layout, parts->members, depth + 1, left, why)) {
            return false;
        }
    }
    return true;
}

/* The pipe checks its own layouts, which have no sizes. */
static bool check_layouts(const struct guest *guest, struct text *why)
{
    const struct guest_byzantine *byzantine = guest->byzantine;

    for (uint32_t i = 0;
         byzantine != NULL && byzantine->to_json == NULL && i < byzantine->layout_count; i++) {
        const struct guest_layout *layout = &byzantine->layouts[i];
        uint32_t left = PARTS_CHECKED_MAX;
        bool known = false;

        for (uint32_t k = 0; layout->record != NULL && k < guest->record_count; k++) {
            known = known || strcmp(guest->records[k].name, layout->record) == 0;
        }
        if (!known || layout->parts == NULL) {
            text_format(why, "the layout of %s %s",
                        layout->record == NULL ? "NULL" : layout->record,
                        known ? "has no parts" : "is not for one of the guest's records");
            return false;
        }
        if (!check_parts(layout, layout->parts, 0, &left, why)) {
            return false;
        }
    }
    return true;
}

static bool is_named(const char *field, const char *name)
{
    return field != NULL && strcmp(field, name) == 0;
}

static bool check_decision(const struct guest *guest, struct text *why)
{
    const struct guest_trace_event *event = scn_decision_event(guest);
    const char *height = guest->decision_height;

    if (guest->decision != NULL && event == NULL) {
        text_format(why, "the `decision` %s is not one of the trace events", guest->decision);
        return false;
    }
    if (height != NULL &&
        (event == NULL || !(is_named(event->a, height) || is_named(event->b, height) ||
                            is_named(event->c, height)))) {
        text_format(why, "the height %s is not a number in the trace event of the `decision`",
                    height);
        return false;
    }
    return true;
}

static bool check_power(const struct guest *guest, struct text *why)
{
    const char *power = guest->voting_power;
    const uint32_t option = voting_option(guest);

    if ((power != nullptr || guest->power_change != nullptr) && !guest_has_claim(guest)) {
        text_str(why, "voting power needs a claim; declare how much the protocol `tolerates`");
        return false;
    }
    if (power != nullptr && (power[0] < '0' || power[0] > '9') &&
        (option == SIM_NONE || guest->options[option].kind > GUEST_TEXT)) {
        text_format(why, "the voting power %s is neither numbers nor a cluster option with a text",
                    power);
        return false;
    }
    if (guest->power_change != nullptr && scn_trace_event(guest, guest->power_change) == nullptr) {
        text_format(why, "the `power_change` %s is not one of the trace events",
                    guest->power_change);
        return false;
    }
    return true;
}

static bool check_size(const struct guest *guest, struct text *why)
{
    const struct guest_trace_event *event = scn_trace_event(guest, guest->size_event);

    if (guest->size_event != nullptr &&
        (event == nullptr || event->a == nullptr || event->a[0] == 0)) {
        text_format(why, "the `size` %s is not a trace event with a number", guest->size_event);
        return false;
    }
    if (guest->flood_buffer > SCN_FLOOD_MAX / SCN_FLOOD_PER_BUFFER) {
        text_format(why, "floods cannot fill a buffer of more than %u messages",
                    SCN_FLOOD_MAX / SCN_FLOOD_PER_BUFFER);
        return false;
    }
    return true;
}

/* The parser would read such a line as the keyword. */
static bool check_keywords(const struct guest *guest, struct text *why)
{
    for (uint32_t i = 0; i < scn_head_count; i++) {
        if (scenario_guest_has_setup(guest, scn_heads[i].name)) {
            text_format(why, "the set-up line %s has the name of a keyword; rename it",
                        scn_heads[i].name);
            return false;
        }
    }
    return true;
}

bool guest_tables_check(const struct guest *guest, struct text *why)
{
    const char *missing = guest->server_name == NULL ? "server_name"
                          : guest->build == NULL     ? "build"
                                                     : NULL;

    return check_entry(&(struct entry){"protocol", guest->name, missing, guest->options,
                                       guest->option_count, SCN_GUEST_OPTIONS_MAX},
                       why) &&
           check_entry(&(struct entry){"client line of", guest->name, NULL, guest->client_options,
                                       guest->client_option_count, GUEST_PARAM_MAX},
                       why) &&
           check_verbs("verb", guest->verbs, guest->verb_count, why) &&
           check_verbs("set-up line", guest->setups, guest->setup_count, why) &&
           check_keywords(guest, why) && check_words(guest, why) && check_sites(guest, why) &&
           check_layouts(guest, why) && check_decision(guest, why) && check_power(guest, why) &&
           check_size(guest, why);
}
