/* shrink_tests.c - removes the commands of a `tests` line that a failure does not need. */
#include "sim/finding/shrink/shrink_in.h"

#include "base/strings.h"
#include "sim/scenario/param_limits.h"
#include "sim/templates/templates_list.h"

struct round {
    struct shrink *shrink;
    uint32_t at;      /* of the line */
    struct span list; /* the value of commands= */
    uint32_t first;   /* the command that the first candidate lacks */
};

/* Without commands=, all drivers and `anytime_` commands of the template run. */
static struct span list_all(struct shrink *shrink, struct span template)
{
    struct bytes list;

    bytes_init(&list, &shrink->bump.mem);
    for (struct span it = {0}; (it = templates_next_name(shrink->parsed, template, it)).len > 0;) {
        bytes_raw(&list, ",", list.len == 0 ? 0 : 1);
        bytes_raw(&list, it.at, it.len);
    }
    return list.failed ? (struct span){0} : bytes_span(&list);
}

/* Returns the number of its commands; 0 if the text has no such line. */
static uint32_t read_line(struct round *round)
{
    struct shrink *shrink = round->shrink;
    const struct scn_line *line;
    uint32_t count = 0;

    (void)shrink_line(shrink, 0); /* parses the text */
    line = templates_line(shrink->parsed);
    if (line == NULL) {
        return 0;
    }
    round->at = 0;
    while (shrink_line(shrink, round->at) != line) {
        round->at++;
    }
    round->list = line->args[TESTS_COMMANDS].given
                      ? bump_copy(&shrink->bump, line->args[TESTS_COMMANDS].text)
                      : list_all(shrink, line->args[TESTS_TEMPLATE].text);
    for (struct span rest = round->list; param_next_word(&rest).len > 0;) {
        count++;
    }
    return count;
}

static struct span with_list(struct shrink *shrink, uint32_t at, const char *list)
{
    const struct scn_line *line = shrink_line(shrink, at);
    const struct span text = shrink->text.lines[at];
    const size_t end = line->tokens[0].column - 1 + strlen(TESTS_WORD);

    if (line->args[TESTS_COMMANDS].given) {
        return shrink_with_option(shrink, at, "commands", list);
    }
    bytes_clear(&shrink->bytes);
    bytes_raw(&shrink->bytes, text.at, end);
    bytes_str(&shrink->bytes, " commands=");
    bytes_str(&shrink->bytes, list);
    bytes_raw(&shrink->bytes, text.at + end, text.len - end);
    return bump_copy(&shrink->bump, bytes_span(&shrink->bytes));
}

static void write_candidate(void *context, uint32_t task)
{
    const struct round *round = context;
    struct shrink *shrink = round->shrink;
    char *buffer = mem_get(&shrink->bump.mem, round->list.len + 1);
    struct span rest = round->list;
    struct span name;
    struct text kept;

    if (buffer == NULL) {
        shrink->memory_failed = true;
        return;
    }
    text_init(&kept, buffer, round->list.len + 1);
    for (uint32_t nth = 0; (name = param_next_word(&rest)).len > 0; nth++) {
        if (nth != round->first + task) {
            text_str(&kept, kept.len == 0 ? "" : ",");
            text_span(&kept, name);
        }
    }
    shrink_replace_line(shrink, round->at, with_list(shrink, round->at, buffer));
}

void shrink_tests(struct shrink *shrink)
{
    struct round round = {.shrink = shrink};
    const struct scn_line *line;

    for (uint32_t count; (count = read_line(&round)) > 1 && round.first < count && !shrink->stop;) {
        round.first += shrink_try_first(shrink, count - round.first, write_candidate, &round);
    }
    line = templates_line(shrink->parsed);
    if (line != NULL && line->args[TESTS_WIDTH].number > 1) {
        (void)shrink_try_line(shrink, round.at, shrink_with_option(shrink, round.at, "width", "1"));
    }
}
