#include "sim/runner/evidence/runner_clues.h"

#include "sim/runner/builtin.h"

struct run_clues {
    const char *check; /* NULL: there are none */
    char kind[RUN_STORY_CAUSE_BYTES];
    uint32_t server;
    struct run_story_conflict *conflicts;
    uint32_t conflict_count, conflict_room;
    uint64_t last_service_us;
};
RUN_STRUCT_SIZE(clues);

void guest_explain(struct guest_run *run, const char *check, const char *kind, uint32_t server)
{
    struct run_clues *clues = run_of(run)->clues;
    struct text text;

    *clues = (struct run_clues){.check = check, .server = server};
    text_init(&text, clues->kind, sizeof(clues->kind));
    text_str(&text, kind);
}

static void put_exact_time(const char *before, uint64_t time_us, struct text *text)
{
    text_format(text, "%s%llu.", before, (unsigned long long)(time_us / 1000000));
    text_padded(text, (int64_t)(time_us % 1000000), 6);
    text_char(text, 's');
}

void run_put_conflict(const struct run_story_conflict *conflict, struct text *text)
{
    text_str(text, conflict->words);
    if (conflict->client[0] == 0) {
        return;
    }
    put_exact_time(" (", conflict->from_us, text);
    if (conflict->to_us == 0) {
        text_str(text, ", no reply");
    } else {
        put_exact_time(" to ", conflict->to_us, text);
    }
    text_format(text, ")%s%s", conflict->answer[0] == 0 ? "" : ", ", conflict->answer);
}

void guest_add_conflict(struct guest_run *run, uint64_t tag,
                        const struct run_story_conflict *conflict)
{
    struct run_clues *clues = run_of(run)->clues;
    char value_room[32];
    char buffer[sizeof(*conflict)];
    struct text values;
    struct text words;

    text_init(&values, value_room, sizeof(value_room));
    text_format(&values, "op=%llu", (unsigned long long)tag);
    text_init(&words, buffer, sizeof(buffer));
    text_str(&words, "in conflict: ");
    run_put_conflict(conflict, &words);
    guest_say_line(run, &(struct guest_line){GUEST_SAY_CLIENT, SIM_NONE, "sim.conflict", values.at,
                                             span_text(buffer)});
    if (clues->conflict_count < RUN_STORY_CONFLICTS &&
        run_reserve(run_of(run), &clues->conflicts, &clues->conflict_room, clues->conflict_count,
                    sizeof(*conflict))) {
        clues->conflicts[clues->conflict_count++] = *conflict;
    }
}

void guest_link_conflicts(struct guest_run *run, uint32_t from, uint32_t to, const char *label)
{
    struct run_clues *clues = run_of(run)->clues;
    struct text text;

    if (from < clues->conflict_count && to < clues->conflict_count) {
        text_init(&text, clues->conflicts[from].edge, sizeof(clues->conflicts[from].edge));
        text_str(&text, label);
        clues->conflicts[from].next = to;
    }
}

void run_tell_clues(const struct run *run, const char *check, struct run_story *story,
                    uint32_t *server)
{
    const struct run_clues *clues = run->clues;

    if (clues->check == NULL || strcmp(clues->check, check) != 0) {
        return;
    }
    memcpy(story->kind, clues->kind, sizeof(story->kind));
    for (uint32_t i = 0; i < clues->conflict_count; i++) {
        story->conflicts[story->conflict_count++] = clues->conflicts[i];
    }
    *server = clues->server == SIM_NONE ? *server : clues->server;
}

void run_note_last_service(struct run *run, uint64_t at_us)
{
    run->clues->last_service_us = at_us;
}

uint64_t run_last_service_us(const struct run *run)
{
    return run->clues->last_service_us;
}
