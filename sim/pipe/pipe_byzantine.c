/* pipe_byzantine.c - converts the member "byzantine" of the program's first line. */
#include "base/strings.h"
#include "sim/pipe/pipe_entries.h"

#define TOLERATED_MAX 63 /* one of at most 64 processes is honest */

static uint32_t tolerates_third(const struct guest_value *options, uint32_t servers)
{
    (void)options;
    return servers == 0 ? 0 : (servers - 1) / 3;
}

static uint32_t tolerates_half(const struct guest_value *options, uint32_t servers)
{
    (void)options;
    return servers == 0 ? 0 : (servers - 1) / 2;
}

static uint32_t tolerates_number(const struct guest_value *options, uint32_t servers)
{
    (void)options;
    (void)servers;
    return pipe_only.tolerated;
}

static void take_tolerates(struct text *why, const struct pipe_value *value)
{
    const char *word = pipe_keep_text(value);
    struct span text = text_trim(span_text(word));
    uint64_t number = 0;

    if (span_is(text, "third")) {
        pipe_only.byzantine.tolerates = tolerates_third;
    } else if (span_is(text, "half")) {
        pipe_only.byzantine.tolerates = tolerates_half;
    } else if (text_parse_u64(text, &number) == ERR_OK &&
               number <= (pipe_only.guest.voting_power == NULL ? TOLERATED_MAX : UINT32_MAX)) {
        pipe_only.tolerated = (uint32_t)number;
        pipe_only.byzantine.tolerates = tolerates_number;
    } else {
        pipe_reject(why,
                    "\"tolerates\" must be \"third\", \"half\" or an integer from 0 to 63, not ",
                    word);
    }
}

static void put_powers(struct text *why, const struct pipe_value *list, struct bytes *out)
{
    const struct pipe_entries powers = pipe_entries_of(why, list, "\"power\"", PIPE_COUNT);

    for (uint32_t i = 0; i < powers.count; i++) {
        bytes_str(out, i == 0 ? "" : ",");
        bytes_str(out, powers.at[i].name);
    }
}

/* A text as in struct guest, a list of powers, or a list of such lists. */
static const char *take_power(struct text *why, const struct pipe_value *value)
{
    struct pipe_entries items;
    struct bytes text;

    if (value->kind != PIPE_IS_LIST) {
        return pipe_is_null(value) ? nullptr : pipe_keep_text(value);
    }
    items = pipe_entries_of(why, value, "\"power\"", PIPE_JSON);
    bytes_init(&text, &pipe_only.bump.mem);
    if (items.count == 0 || items.at[0].value.kind != PIPE_IS_LIST) {
        put_powers(why, value, &text);
    } else {
        items = pipe_entries_of(why, value, "\"power\"", PIPE_LIST);
        for (uint32_t i = 0; i < items.count; i++) {
            bytes_str(&text, i == 0 ? "" : "/");
            put_powers(why, &items.at[i].value, &text);
        }
    }
    bytes_u8(&text, 0);
    return text.failed ? nullptr : (const char *)text.at;
}

static const char *const *take_checks(struct text *why, const struct pipe_value *value,
                                      const char *what)
{
    const struct pipe_names checks =
        PIPE_NAMES(pipe_only.guest.checks, pipe_only.guest.check_count);
    uint32_t count;
    const char *const *names = pipe_names_of(why, value, what, &count);

    for (uint32_t i = 0; i < count && why->len == 0; i++) {
        if (pipe_find(&checks, span_text(names[i])) == SIM_NONE) {
            text_format(why, "a check in %s is not declared in \"checks\": ", what);
            pipe_show_unknown(why, &checks, span_text(names[i]));
        }
    }
    return names;
}

static int64_t identity(const struct guest_run *run, uint32_t process)
{
    (void)run;
    return pipe_only.first_node + process;
}

void pipe_take_byzantine(struct text *why, const struct pipe_value *value)
{
    enum {
        TOLERATES,
        ROUND,
        PARTS,
        RESIGNS,
        FIRST_NODE,
        RISKS,
        LIVENESS,
        DECISION,
        HEIGHT,
        POWER,
        POWER_CHANGE,
        SIZE,
        BUFFER,
        TELLS_FAULTY
    };
    static const struct pipe_member members[] = {[TOLERATES] = {"tolerates", PIPE_SCALAR},
                                                 [ROUND] = {"round", PIPE_STRING},
                                                 [PARTS] = {"parts", PIPE_MAP},
                                                 [RESIGNS] = {"resigns", PIPE_FLAG},
                                                 [FIRST_NODE] = {"first_node", PIPE_ID},
                                                 [RISKS] = {"risks", PIPE_LIST},
                                                 [LIVENESS] = {"liveness", PIPE_LIST},
                                                 [DECISION] = {"decision", PIPE_STRING},
                                                 [HEIGHT] = {"height", PIPE_STRING},
                                                 [POWER] = {"power", PIPE_JSON},
                                                 [POWER_CHANGE] = {"power_change", PIPE_STRING},
                                                 [SIZE] = {"size", PIPE_STRING},
                                                 [BUFFER] = {"buffer", PIPE_ID},
                                                 [TELLS_FAULTY] = {"tell_faulty", PIPE_FLAG}};
    static const struct pipe_shape shape = {"\"byzantine\"", members, ARRAY_COUNT(members), 0};
    struct pipe_object object;

    if (!pipe_read_object(value, &shape, &object, why)) {
        return;
    }
    pipe_only.byzantine = (struct guest_byzantine){
        .round = pipe_keep_member(&object, ROUND), .resign = pipe_resign, .to_json = pipe_to_json};
    pipe_only.guest.byzantine = &pipe_only.byzantine;
    pipe_only.guest.decision = pipe_keep_member(&object, DECISION);
    pipe_only.guest.decision_height = pipe_keep_member(&object, HEIGHT);
    pipe_only.guest.power_change = pipe_keep_member(&object, POWER_CHANGE);
    pipe_only.guest.size_event = pipe_keep_member(&object, SIZE);
    pipe_only.guest.flood_buffer = (uint32_t)pipe_get_integer(&object, BUFFER);
    pipe_only.tells_faulty = pipe_get_integer(&object, TELLS_FAULTY) != 0;
    if (pipe_has(&object, POWER)) {
        pipe_only.guest.voting_power = take_power(why, &object.values[POWER]);
    }
    if (pipe_has(&object, TOLERATES) && why->len == 0) {
        take_tolerates(why, &object.values[TOLERATES]);
    }
    if (pipe_has(&object, PARTS) && why->len == 0) {
        pipe_take_parts(why, &object.values[PARTS]);
    }
    if (pipe_has(&object, RISKS) && why->len == 0) {
        pipe_only.byzantine.risks = take_checks(why, &object.values[RISKS], "\"risks\"");
    }
    if (pipe_has(&object, LIVENESS) && why->len == 0) {
        pipe_only.byzantine.liveness = take_checks(why, &object.values[LIVENESS], "\"liveness\"");
    }
    pipe_only.resigns = pipe_get_integer(&object, RESIGNS) != 0;
    pipe_only.first_node = pipe_get_integer(&object, FIRST_NODE);
    pipe_only.guest.identity = pipe_only.first_node == 0 ? NULL : identity;
}
