/* scenario_in.h - internal declarations for the files of the scenario parser. */
#ifndef SIM_SCENARIO_SCENARIO_IN_H
#define SIM_SCENARIO_SCENARIO_IN_H

#include "base/nearest.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/verbs.h"

struct scn_parse {
    struct scenario *scenario;
    struct scn_line *line;             /* being read */
    uint32_t at;                       /* its next token */
    const struct guest_value *options; /* of the cluster line, for the guest */
    bool failed;                       /* memory ran out */
    bool binary;                       /* the file is not text: one message is enough */
};

/* ---- memory ---- */
/* Zeroed; NULL sets parse->failed. */
void *scn_get(struct scn_parse *parse, size_t size);

/* ---- lexer: scenario_lex.c ---- */
/* Fill line->tokens, comment, indented from one line of text without its newline. False: it has a
 * problem. */
bool scn_lex(struct scn_parse *parse, struct span text, struct scn_line *line);

/* ---- messages and spelling suggestions: scenario_words.c ---- */
/* "expected WHAT, found "X"; nearest: "Y"" at the current token. `near` may be NULL. Always returns
 * false. */
bool scn_expected(struct scn_parse *parse, const char *what, const struct nearest *near);
/* Report a free-form message at `column`. Always returns false. */
bool scn_wrong(struct scn_parse *parse, uint32_t column, const char *what, struct span about);
void scn_warn(struct scn_parse *parse, uint32_t column, const char *what, struct span about);
/* Warn about near->word, and suggest the nearest valid word. */
void scn_warn_near(struct scn_parse *parse, uint32_t column, const char *what,
                   const struct nearest *near);

/* ---- tokens ---- */
const struct scn_token *scn_peek(const struct scn_parse *parse); /* NULL at the end of the line */
bool scn_at_word(const struct scn_parse *parse, const char *word);
bool scn_at_sign(const struct scn_parse *parse, const char *sign);
/* Skip the word if it comes next. */
bool scn_take_word(struct scn_parse *parse, const char *word);
bool scn_take_sign(struct scn_parse *parse, const char *sign);
/* The line must end here. */
bool scn_line_end(struct scn_parse *parse);
static_assert(SCN_NONE == NEAREST_NONE, "the result of nearest_index is compared with SCN_NONE");

/* ---- names: scenario_words.c ---- */
uint32_t scn_name_find(const struct scenario *scenario, struct span text);
/* Add or find; SCN_NONE when there are too many. */
uint32_t scn_name_add(struct scn_parse *parse, struct span text, enum scn_name_kind kind,
                      uint32_t index);
/* True if `text` looks like a user-defined name: letters, digits, - and _, beginning with a capital
 * or ending with a digit. */
bool scn_name_shape(struct span text);

/* ---- values: scenario_value.c ---- */
bool scn_read_number(struct span text, int64_t *number);
/* Read a time at the cursor; if it is one, the token is marked as a time and skipped. */
bool scn_parse_time(struct scn_parse *parse, uint64_t *time_us);
/* Parameters up to the end of the line, or up to the words `as` and `for` when `stops`. On success
 * *args has `count` members, defaults filled in. `usage` names the verb. */
bool scn_parse_args(struct scn_parse *parse, const struct guest_param *params, uint32_t count,
                    const char *usage, const struct scn_arg **args);
/* The same for header lines: two tables one after the other; `second` may have 0 members. */
struct scn_params {
    const struct guest_param *first, *second;
    uint32_t first_count, second_count;
    const char *usage;
};
bool scn_parse_params(struct scn_parse *parse, const struct scn_params *params,
                      struct scn_arg *first, struct scn_arg *second);
/* Replace \n \t \\ \" \xHH in quoted text. */
struct span scn_unquote(struct scn_parse *parse, struct span text);
/* "PATH [DATA] [-e] [name=TIME]" */
void scn_usage(const struct guest_param *params, uint32_t count, struct text *out);

/* ---- phrases: scenario_phrase.c, scenario_event.c, scenario_action.c ---- */
bool scn_parse_roles(struct scn_parse *parse, struct scn_roles *roles);
/* A -> B, A <-> B */
bool scn_parse_link(struct scn_parse *parse, struct scn_roles *from, struct scn_roles *to,
                    enum scn_link_form *form);
/* `as NAME`, when it is there. */
bool scn_parse_as(struct scn_parse *parse, enum scn_name_kind kind, uint32_t *name);
/* The name of an operation; one that no line defines gets a warning. */
bool scn_parse_op(struct scn_parse *parse, uint32_t *name);
bool scn_parse_condition(struct scn_parse *parse, struct scn_condition *condition);
bool scn_parse_pattern(struct scn_parse *parse, struct scn_pattern *pattern);
bool scn_parse_action(struct scn_parse *parse, struct scn_action *action);
/* The processes that follow the word of action->fault. */
bool scn_parse_scope(struct scn_parse *parse, struct scn_action *action);
/* Does a fault, a verb, or the name or role of a process come next? */
bool scn_action_begins(const struct scn_parse *parse);
/* RECORD(TESTS), or any; then the optional parts `to ROLE` (or the like) and `, 2nd`. */
bool scn_parse_record(struct scn_parse *parse, struct scn_pattern *pattern);
bool scn_parse_peer(struct scn_parse *parse, struct scn_pattern *pattern, const char *preposition);
bool scn_parse_nth(struct scn_parse *parse, struct scn_pattern *pattern);
/* ---- warnings about words that refer to nothing: scenario_warn.c ---- */
/* Check a role that is used alone; `token` is its first word. A role within a set may be empty. */
void scn_warn_role(struct scn_parse *parse, const struct scn_token *token,
                   const struct scn_role *role);
/* Check the texts in the conditions and actions of all lines, after parsing. */
void scn_warn_lines(struct scn_parse *parse);
/* ---- conditions over the workload: scenario_measure.c ---- */
bool scn_measure_begins(const struct scn_parse *parse);
bool scn_parse_measure(struct scn_parse *parse, struct scn_condition *condition);
void scn_explain_measure(const struct scn_measure *measure, struct text *text);
/* ---- `for each`: scenario_each.c ---- */
/* Assign lines to their blocks, before any line is parsed. */
void scn_each_mark(struct scenario *scenario);
bool scn_parse_each(struct scn_parse *parse);
/* Report the parsed line if it is in a block and cannot be repeated. */
bool scn_each_allows(struct scn_parse *parse);
/* ---- the `buggify` line: scenario_buggify.c ---- */
bool scn_parse_buggify(struct scn_parse *parse);
/* ---- the `release` line: scenario_release.c ---- */
bool scn_parse_release(struct scn_parse *parse);
/* Check the text that `test` compares with the bytes of a trace event. */
void scn_warn_text(struct scn_parse *parse, const struct scn_token *token,
                   const struct guest_trace_event *trace, const struct scn_test *test);
/* ---- the ranges of values: scenario_range.c ---- */
/* Check the values of parse->line, which has been parsed. */
void scn_check_ranges(struct scn_parse *parse);
/* ---- the flags of sim/scenario/param_limits.h: scenario_limits.c ---- */
bool scn_is_within_limits(const struct guest_param *param, const struct scn_arg *arg);
/* Describe the valid values in the empty text `what`; false if the parameter has no such flag. */
bool scn_put_limits(const struct guest_param *param, struct text *what);
/* Name the clients that a set-up line adds, after the `clients` of `client` lines. */
void scn_add_clients(struct scn_parse *parse, uint32_t clients);
/* ---- the names of a `client` line, such as c1 or c1..c50: scenario_clients.c ---- */
/* Name the clients of parse->line, and count them. Mistakes are left to scn_parse_line_clients. */
void scn_add_line_clients(struct scn_parse *parse, uint32_t *clients);
/* Skip the names at the cursor. The first one becomes the name of the line. */
bool scn_parse_line_clients(struct scn_parse *parse);
/* ---- `twin` and `round` lines: scenario_twin.c ---- */
/* Name the twins, after the clients. */
void scn_add_twins(struct scn_parse *parse);
/* True if a `twin` line could define this name. */
bool scn_is_twin_name(const struct scenario *scenario, struct span text);
bool scn_parse_twin(struct scn_parse *parse);
bool scn_parse_round(struct scn_parse *parse);
void scn_explain_twin(const struct scenario *scenario, const struct scn_line *line,
                      struct bytes *out);
/* The part of the explanation before that of line->round->split. */
void scn_explain_round(const struct scenario *scenario, const struct scn_line *line,
                       struct bytes *out);
/* ---- `byz` lines: scenario_byz.c ---- */
bool scn_parse_byz(struct scn_parse *parse);
/* The tokens from..to as canonical text. */
struct span scn_words(struct scn_parse *parse, uint32_t from, uint32_t to);

/* ---- lines: scenario_line.c ---- */
/* Parse the rest of the line after its first word, by line->kind. */
bool scn_parse_body(struct scn_parse *parse);
/* Fill in the arguments of the cluster line, with defaults if there is no such line. */
bool scn_parse_cluster(struct scn_parse *parse);

/* ---- printing: scenario_print.c ---- */
void scn_print_tokens(const struct scn_line *line, uint32_t from, uint32_t to, struct bytes *out);

#endif
