/* scenario_clients.c - the names of a `client` line: a single one, or a range such as c1..c50. */
#include "sim/scenario/scenario_in.h"

constexpr size_t CLIENT_NAME_BYTES = 32;

/* A single name is all in `stem`, and has no numbers. */
struct client_names {
    struct span stem;
    bool is_range;
    uint64_t first, last;
};

static bool split_number(struct span name, struct span *stem, uint64_t *number)
{
    *stem = name;
    while (stem->len > 0 && name.at[stem->len - 1] >= '0' && name.at[stem->len - 1] <= '9') {
        stem->len--;
    }
    return scn_name_shape(name) && name.len < CLIENT_NAME_BYTES &&
           text_parse_u64(span_after(name, stem->len), number) == ERR_OK && *number < UINT32_MAX &&
           (name.at[stem->len] != '0' || *number == 0);
}

static bool read_names(struct span word, struct client_names *names)
{
    struct span last_stem;
    size_t dots = 0;

    *names = (struct client_names){.stem = word};
    while (dots < word.len && !span_has_prefix(span_after(word, dots), "..")) {
        dots++;
    }
    if (dots == word.len) {
        return scn_name_shape(word);
    }
    names->is_range = true;
    return split_number(span_make(word.at, dots), &names->stem, &names->first) &&
           split_number(span_after(word, dots + 2), &last_stem, &names->last) &&
           span_equal(names->stem, last_stem) && names->first <= names->last;
}

/* Empty if memory has run out. */
static struct span name_at(struct scn_parse *parse, const struct client_names *names,
                           uint64_t number)
{
    char *buffer;
    struct text text;

    if (!names->is_range) {
        return names->stem;
    }
    buffer = scn_get(parse, CLIENT_NAME_BYTES);
    if (buffer == nullptr) {
        return span_text("");
    }
    text_init(&text, buffer, CLIENT_NAME_BYTES);
    text_span(&text, names->stem);
    text_u64(&text, number);
    return span_text(buffer);
}

void scn_add_line_clients(struct scn_parse *parse, uint32_t *clients)
{
    struct client_names names;

    if (parse->line->token_count < 2 || !read_names(parse->line->tokens[1].text, &names)) {
        return;
    }
    for (uint64_t number = names.first;
         number <= names.last && number - names.first <= GUEST_PROCESS_MAX; number++) {
        scn_name_add(parse, name_at(parse, &names, number), SCN_NAME_CLIENT, (*clients)++);
    }
}

static bool check_name(struct scn_parse *parse, uint32_t column, struct span text, uint32_t name)
{
    const struct scenario *scenario = parse->scenario;

    if (name == SCN_NONE) {
        return scn_expected(parse, "at most 1024 names in a file", nullptr);
    }
    if (scenario->names[name].line != parse->line->number) {
        return scn_expected(parse, "a name that is not already in use", nullptr);
    }
    if (scenario->server_count + scenario->names[name].index == GUEST_PROCESS_MAX) {
        return scn_wrong(parse, column,
                         "a run has at most 256 servers and clients together, and has no room for ",
                         text);
    }
    return true;
}

bool scn_parse_line_clients(struct scn_parse *parse)
{
    const struct scn_token *token = scn_peek(parse);
    struct client_names names = {};

    if (token == nullptr || token->kind != SCN_WORD || !read_names(token->text, &names)) {
        return scn_expected(parse,
                            names.is_range
                                ? "a range of names such as c1..c50"
                                : "a name that begins with a capital letter or ends in a digit",
                            nullptr);
    }
    for (uint64_t number = names.first; number <= names.last; number++) {
        const struct span text = name_at(parse, &names, number);
        const uint32_t name = scn_name_find(parse->scenario, text);

        if (!check_name(parse, token->column, text, name)) {
            return false;
        }
        if (number == names.first) {
            parse->line->name = name;
        }
    }
    parse->at++;
    return true;
}

const struct scn_line *scn_client_line(const struct scenario *scenario, uint32_t name)
{
    const struct scn_line *line;

    if (scenario->names[name].kind != SCN_NAME_CLIENT) {
        return nullptr;
    }
    line = &scenario->lines[scenario->names[name].line - 1];
    return line->kind == SCN_CLIENT ? line : nullptr;
}
