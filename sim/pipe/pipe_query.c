/* pipe_query.c - questions about the state of the program's processes: conditions and looks. */
#include "sim/pipe/pipe_in.h"

#include "sim/runner/builtin.h"

bool pipe_read_query(const struct pipe_value *whole, const struct pipe_shape *shape,
                     struct pipe_object *response, struct text *why)
{
    const struct pipe_shape lenient = {shape->what, shape->members, shape->count, 0};

    if (!pipe_read_object(whole, &lenient, response, why)) {
        return false;
    }
    if (pipe_has(response, 0)) {
        text_format(why, "%s is an error: ", shape->what);
        pipe_show_text(why, pipe_get_text(response, 0));
        return false;
    }
    return (shape->required & ~response->given) == 0 ||
           pipe_read_object(whole, shape, response, why);
}

bool pipe_is_over(const struct guest_run *run)
{
    struct sim_finding finding;

    return sim_get_finding(run->sim, &finding) && (finding.assertion || sim_is_misuse(&finding));
}

/* ---- conditions ---- */

static void put_test(const struct guest_run *run, const struct guest_condition *condition,
                     const struct guest_value *values)
{
    struct pipe_writer *writer = pipe_begin(pipe_only.now);

    pipe_put_text(writer, "test", span_text(condition->name));
    pipe_put_open(writer, "args", false);
    pipe_put_values(writer, condition->params, condition->param_count, values);
    pipe_write_close(writer);
    pipe_put_number(writer, "now", (int64_t)sim_now(run->sim));
    pipe_put_open(writer, "up", true);
    for (uint32_t p = 0; p < pipe_nodes(run); p++) {
        if (pipe_is_running(run, p) && !guest_hides(run, p)) {
            pipe_write_text(writer, span_text(sim_name(run->sim, p)));
        }
    }
    pipe_write_close(writer);
}

bool pipe_read_test(const struct guest_run *run, const struct pipe_value *whole, bool *holds,
                    struct guest_answer *answer, struct text *why)
{
    enum {
        HOLDS = 1,
        PROCESS,
        WHY
    };
    static const struct pipe_member members[] = {{"error", PIPE_SCALAR},
                                                 [HOLDS] = {"holds", PIPE_FLAG},
                                                 [PROCESS] = {"process", PIPE_STRING},
                                                 [WHY] = {"why", PIPE_SCALAR}};
    static const struct pipe_shape shape = {"the response to \"test\"", members,
                                            ARRAY_COUNT(members), 1u << HOLDS};
    struct pipe_object response;
    struct span name;

    if (!pipe_read_query(whole, &shape, &response, why)) {
        return false;
    }
    if (pipe_get_integer(&response, HOLDS) > 1) { /* probably a count instead of a comparison */
        text_format(why, "\"holds\" in %s must be true or false, not ", shape.what);
        pipe_show(why, &response.values[HOLDS]);
        return false;
    }
    name = pipe_get_text(&response, PROCESS);
    if (name.len > 0 && pipe_process(name) >= pipe_nodes(run)) {
        text_format(why, "\"process\" in %s must be a process of the cluster, such as %s, not ",
                    shape.what, sim_name(run->sim, 0));
        text_quoted(why, name);
        return false;
    }
    *holds = pipe_get_integer(&response, HOLDS) != 0;
    answer->process = pipe_process(name);
    text_span(answer->why, pipe_shorten(pipe_get_text(&response, WHY),
                                        answer->why->room - answer->why->len - 1));
    return true;
}

static enum guest_truth ask(struct guest_run *run, uint32_t index, const struct guest_value *values,
                            struct guest_answer *answer)
{
    char buffer[PIPE_WHY_MAX];
    struct text why;
    struct pipe_value whole;
    bool holds = false;

    if (pipe_is_over(run)) {
        return GUEST_NOT_YET;
    }
    text_init(&why, buffer, sizeof(buffer));
    put_test(run, &pipe_only.guest.conditions[index], values);
    if (pipe_call(run, &whole, &why) != PIPE_ANSWERED ||
        !pipe_read_test(run, &whole, &holds, answer, &why)) {
        sim_misuse(run->sim, SIM_NONE, MISUSE_PIPE, span_make(why.at, why.len));
    }
    return holds ? GUEST_HOLDS : GUEST_NOT_YET;
}

/* `ask` in struct guest_condition is not told which condition it serves. */
#define INDEX_MAP(X) \
    X(0) X(1) X(2) X(3) X(4) X(5) X(6) X(7) X(8) X(9) X(10) X(11) X(12) X(13) X(14) X(15)
#define X(index)                                                                                 \
    static enum guest_truth ask_##index(struct guest_run *run, const struct guest_value *values, \
                                        struct guest_answer *answer)                             \
    {                                                                                            \
        return ask(run, index, values, answer);                                                  \
    }
INDEX_MAP(X)
#undef X

pipe_ask *const pipe_asks[] = {
#define X(index) ask_##index,
    INDEX_MAP(X)
#undef X
};

/* ---- looks ---- */

/* A permanent copy of the name; NULL if there are too many groups. */
static const char *group_of(struct span name)
{
    const struct pipe_names names = {pipe_only.groups, pipe_only.group_count,
                                     sizeof(pipe_only.groups[0])};
    uint32_t index = pipe_find(&names, name);
    const char *copy;

    if (index != SIM_NONE) {
        return pipe_only.groups[index];
    }
    if (names.count == PIPE_GROUPS_MAX) {
        return NULL;
    }
    copy = (const char *)bump_copy(&pipe_only.bump, name).at;
    if (copy != NULL) {
        pipe_only.groups[pipe_only.group_count++] = copy;
    }
    return copy;
}

static bool take_field(pipe_field *take, struct guest_look *look, const struct pipe_value *item,
                       struct text *why)
{
    enum {
        GROUP,
        NAME,
        VALUE
    };
    static const struct pipe_member members[] = {[GROUP] = {"group", PIPE_SCALAR},
                                                 [NAME] = {"name", PIPE_SCALAR},
                                                 [VALUE] = {"value", PIPE_SCALAR}};
    static const struct pipe_shape shape = {"a field of \"look\"", members, ARRAY_COUNT(members),
                                            1u << NAME};
    struct pipe_object field;
    struct span name;
    const char *group;

    if (!pipe_expect(item, &(struct pipe_member){"fields", PIPE_MAP}, "the response to \"look\"",
                     why) ||
        !pipe_read_object(item, &shape, &field, why)) {
        return false;
    }
    if (pipe_get_text(&field, NAME).len == 0) {
        text_format(why, "\"name\" is empty in %s", shape.what);
        return false;
    }
    name = pipe_get_text(&field, GROUP);
    group = name.len == 0 ? "state" : group_of(name);
    if (group == NULL) {
        text_format(why, "the responses to \"look\" have more than %u different groups",
                    PIPE_GROUPS_MAX);
        return false;
    }
    take(look, group, pipe_get_text(&field, NAME), pipe_get_text(&field, VALUE));
    return true;
}

bool pipe_read_look(const struct pipe_value *whole, pipe_field *take, struct guest_look *look,
                    struct text *why)
{
    static const struct pipe_member members[] = {{"error", PIPE_SCALAR}, {"fields", PIPE_LIST}};
    static const struct pipe_shape shape = {"the response to \"look\"", members,
                                            ARRAY_COUNT(members), 0};
    struct pipe_object response;
    struct pipe_reader list;
    struct pipe_value item;

    if (!pipe_read_query(whole, &shape, &response, why)) {
        return false;
    }
    if (!pipe_has(&response, 1)) {
        return true;
    }
    pipe_open(&list, &response.values[1]);
    while (pipe_next_item(&list, &item)) {
        if (!take_field(take, look, &item, why)) {
            return false;
        }
    }
    return pipe_is_whole(&list, "fields", why);
}

void pipe_look(struct guest_run *run, uint32_t process, struct guest_look *look)
{
    char buffer[PIPE_WHY_MAX];
    struct text why;
    struct pipe_value whole;

    if (pipe_is_over(run) || !pipe_is_running(run, process)) {
        return;
    }
    text_init(&why, buffer, sizeof(buffer));
    pipe_put_text(pipe_begin(pipe_child_of(run, process)), "look",
                  span_text(sim_name(run->sim, sim_original(run->sim, process))));
    if (pipe_call_at(run, process, &whole, &why) != PIPE_ANSWERED ||
        !pipe_read_look(&whole, guest_look_field, look, &why)) {
        sim_misuse(run->sim, process, MISUSE_PIPE, span_make(why.at, why.len));
    }
}
