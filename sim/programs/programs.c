#include "sim/programs/programs.h"

#include "base/array.h"
#include "base/strings.h"
#include "sim/programs/hosts.h"
#include "sim/world/twin.h"

#include <strings.h>

#define SEPARATOR_MAX 100u
#define WORD_BREAK    "\x1f"

const struct programs programs_none = {.memory_mib = PROGRAM_MEMORY_MIB};

static bool has_kind(const struct programs *programs, enum program_kind kind)
{
    for (uint32_t i = 0; i < programs->count; i++) {
        if (programs->commands[i].kind == kind) {
            return true;
        }
    }
    for (uint32_t i = 0; kind != PROGRAM_APPLICATION && i < programs->part_count; i++) {
        if (programs->parts[i].command.kind == kind) {
            return true;
        }
    }
    return false;
}

struct traits programs_describe(const struct programs *programs)
{
    struct traits traits = {.programs = programs,
                            .has_commands = programs->count > 0,
                            .has_applications = has_kind(programs, PROGRAM_APPLICATION),
                            .has_binaries = has_kind(programs, PROGRAM_TERRARIUM),
                            .has_apache = has_kind(programs, PROGRAM_APACHE),
                            .has_steps = parts_have_steps(programs),
                            .runs_are_costly = programs->count > 0,
                            .messages_are_opaque = programs->count > 0};

    traits.has_programs = traits.has_applications || traits.has_binaries || traits.has_apache;
    return traits;
}

const struct programs *programs_of(const struct traits *traits)
{
    return traits->programs == NULL ? &programs_none : traits->programs;
}

const struct program_command *programs_find(const struct programs *programs, struct span name)
{
    for (uint32_t i = programs->count; i-- > 0;) {
        if (span_is(name, programs->commands[i].name)) {
            return &programs->commands[i];
        }
    }
    return NULL;
}

uint32_t programs_address(const struct program_hosts *hosts, uint32_t process)
{
    return process >= GUEST_PROCESS_MAX || hosts->at[process] == NULL ? host_usual_address(process)
                                                                      : hosts->at[process]->address;
}

void programs_put_end(uint64_t code, struct text *text)
{
    static const char *const names[] = {"",     "HUP",  "INT",  "QUIT", "ILL",  "TRAP",
                                        "ABRT", "BUS",  "FPE",  "KILL", "USR1", "SEGV",
                                        "USR2", "PIPE", "ALRM", "TERM"};
    const unsigned number = (unsigned)(code % PROGRAM_SIGNALLED);

    text_format(text, "%s %u", code < PROGRAM_SIGNALLED ? "exit code" : "signal", number);
    if (code > PROGRAM_SIGNALLED && number < ARRAY_COUNT(names)) {
        text_format(text, " (SIG%s)", names[number]);
    }
}

/* The length of the start of `text` that is one of the folders or a parent of it; at least 1. */
static size_t literal_length(const struct programs *programs, struct span text)
{
    size_t longest = 1;

    for (uint32_t i = 0; i < programs->folder_count; i++) {
        const char *folder = programs->folders[i];

        for (size_t len = 0; len < text.len && text.at[len] == (uint8_t)folder[len];) {
            len++;
            longest = len > longest && strchr("/", folder[len]) != NULL ? len : longest;
        }
    }
    return longest;
}

/* The length of `text` before the brace that closes it. */
static size_t length_inside(const struct programs *programs, struct span text)
{
    size_t len = 0;

    for (size_t depth = 1; len < text.len;
         len += literal_length(programs, span_make(text.at + len, text.len - len))) {
        depth += text.at[len] == '{' ? 1 : 0;
        if (text.at[len] == '}' && --depth == 0) {
            break;
        }
    }
    return len;
}

/* The SEPARATOR at the start of "(SEPARATOR):" or "(SEPARATOR)}". Without one, `at` is NULL. */
static struct span find_separator(struct span text)
{
    for (size_t end = 1; end + 1 < text.len && end <= SEPARATOR_MAX + 1 && text.at[0] == '(';
         end++) {
        if (text.at[end] == ')' && (text.at[end + 1] == ':' || text.at[end + 1] == '}')) {
            return span_make(text.at + 1, end - 1);
        }
    }
    return (struct span){0};
}

/* The length of the placeholder at the start of `text`, or 0. That of a list ends with its name. */
static size_t match_length(const struct program_placeholder *it, struct span text)
{
    const size_t len = strlen(it->name) - 1;

    if (len >= text.len || memcmp(text.at, it->name, len) != 0) {
        return 0;
    }
    if (text.at[len] == (uint8_t)it->name[len]) {
        return it->each == NULL ? len + 1 : len;
    }
    return it->each != NULL && find_separator(span_after(text, len)).at != NULL ? len : 0;
}

/* Copy `rest` up to the first placeholder with tables, and return that; NULL at the end. */
static const struct program_placeholder *fill_plain(const struct programs *programs,
                                                    struct bytes *out, struct span *rest,
                                                    const struct program_placeholder *table)
{
    while (rest->len > 0) {
        const struct program_placeholder *it = table;
        size_t len;

        while (it->name != NULL && match_length(it, *rest) == 0) {
            it++;
        }
        len = it->name == NULL ? literal_length(programs, *rest) : match_length(it, *rest);
        if (it->name == NULL) {
            bytes_raw(out, rest->at, len);
        } else if (it->each == NULL) {
            bytes_raw(out, it->value.at, it->value.len);
        }
        *rest = span_after(*rest, len);
        if (it->each != NULL) {
            return it;
        }
    }
    return NULL;
}

/* `rest` follows the name of the list. Returns the text after its closing brace. */
static struct span fill_list(const struct programs *programs, struct bytes *out, struct span rest,
                             const struct program_placeholder *list)
{
    struct span separator = find_separator(rest);
    struct span format = span_text("{name}");

    rest = span_after(rest, separator.at == NULL ? 0 : separator.len + 2);
    if (rest.at[0] == ':') {
        format = span_make(rest.at + 1, length_inside(programs, span_after(rest, 1)));
        rest = span_after(rest, 1 + format.len);
    }
    if (separator.at == NULL) { /* the lines of a file need no commas */
        separator = span_text(format.len > 0 && format.at[format.len - 1] == '\n' ? "" : ",");
    }
    for (uint32_t i = 0; list->each[i] != NULL; i++) {
        struct span item = format;

        bytes_raw(out, separator.at, i == 0 ? 0 : separator.len);
        (void)fill_plain(programs, out, &item, list->each[i]);
    }
    return span_after(rest, rest.len > 0 ? 1 : 0);
}

static char *fill_word(struct mem *mem, const struct programs *programs, const char *word,
                       const struct program_placeholder *placeholders)
{
    const struct program_placeholder *list;
    struct span rest = span_text(word);
    struct bytes filled;

    bytes_init(&filled, mem);
    while ((list = fill_plain(programs, &filled, &rest, placeholders)) != NULL) {
        rest = fill_list(programs, &filled, rest, list);
    }
    bytes_u8(&filled, 0);
    return filled.failed ? NULL : (char *)filled.at;
}

/* Without features=, the program gets that placeholder as it is. */
static char *fill_features(struct guest_run *run, const struct programs *programs, char *word)
{
    struct program_placeholder table[] = {{.name = "{features}"}, {0}};

    if (word == NULL || strstr(word, table[0].name) == NULL) {
        return word;
    }
    table[0].value = programs->take_features(run);
    return table[0].value.len == 0 ? word : fill_word(run->mem, programs, word, table);
}

static char *fill_braces(struct guest_run *run, const struct programs *programs, char *word)
{
    const struct program_placeholder table[] = {{PROGRAM_BRACE, span_text("{"), NULL}, {0}};

    return word == NULL || strstr(word, PROGRAM_BRACE) == NULL
               ? word
               : fill_word(run->mem, programs, word, table);
}

/* Does the text end inside a list with a separator, as "{peers(" does? */
static bool ends_in_list(const struct programs *programs, struct span text,
                         const struct program_placeholder *table)
{
    for (; text.len > 0; text = span_after(text, literal_length(programs, text))) {
        for (const struct program_placeholder *it = table; it->name != NULL; it++) {
            const size_t len = strlen(it->name) - 1;

            if (it->each != NULL && len < text.len && text.at[len] == '(' &&
                memcmp(text.at, it->name, len) == 0 &&
                length_inside(programs, span_after(text, len)) == text.len - len) {
                return true;
            }
        }
    }
    return false;
}

/* Unquoted blanks in such a list have split it into words. It is filled in as a whole, and is then
 * split at the same places. */
static char **fill_words(struct guest_run *run, const struct programs *programs,
                         const char *const *words, const struct program_placeholder *placeholders)
{
    struct bytes all;
    struct bytes word;
    char *piece = NULL;

    bytes_init(&all, run->mem);
    bytes_init(&word, run->mem);
    for (; *words != NULL; words++) {
        const char *breaks = "";
        char *filled;

        bytes_clear(&word);
        bytes_str(&word, *words);
        while (words[1] != NULL && ends_in_list(programs, bytes_span(&word), placeholders)) {
            breaks = WORD_BREAK;
            words++;
            bytes_raw(&word, breaks, 1);
            bytes_str(&word, *words);
        }
        bytes_u8(&word, 0);
        filled = word.failed ? NULL : fill_word(run->mem, programs, (char *)word.at, placeholders);
        filled = fill_braces(run, programs, fill_features(run, programs, filled));
        all.failed = all.failed || filled == NULL;
        while ((piece = strsep(&filled, breaks)) != NULL) {
            bytes_raw(&all, &piece, sizeof(piece));
        }
    }
    bytes_raw(&all, &piece, sizeof(piece));
    bytes_drop(&word);
    return all.failed ? NULL : (void *)all.at;
}

const struct program_setup *programs_fill(struct guest_run *run,
                                          const struct program_command *command,
                                          const struct program_setup *setup,
                                          const struct program_placeholder *placeholders)
{
    struct program_setup *whole = mem_get(run->mem, sizeof(*whole));

    if (whole == NULL) {
        return NULL;
    }
    *whole = *setup;
    whole->words = fill_words(run, setup->programs, command->words, placeholders);
    whole->environment = fill_words(run, setup->programs, command->environment, placeholders);
    if (whole->words == NULL || whole->environment == NULL) {
        return NULL;
    }
    /* A command that was not looked up on this machine may have placeholders. */
    whole->path = command->path == command->words[0] ? whole->words[0] : command->path;
    return whole;
}

struct sim_program *programs_make(struct guest_run *run, const struct program_setup *setup)
{
    return setup == NULL ? NULL : setup->programs->make(run, sim_count_with_twins(run->sim), setup);
}

uint32_t programs_add(struct guest_run *run, const char *name, const struct program_setup *setup,
                      struct span config)
{
    struct sim_program *program = programs_make(run, setup);

    return program == NULL ? SIM_NONE : sim_add_program(run->sim, name, program, config);
}

const char *programs_feature_name(const char *what)
{
    static const char *const starts[] = {SIM_REFUSED_FILE, SIM_REFUSED_WRITE, SIM_REFUSED_CALL,
                                         SIM_REFUSED_OPTION, NULL};

    for (const char *const *start = starts; *start != NULL; start++) {
        if (strncmp(what, *start, strlen(*start)) == 0) {
            return what + strlen(*start);
        }
    }
    return what;
}

static bool is_spelled(struct span given, const char *name)
{
    return given.len == strlen(name) && strncasecmp((const char *)given.at, name, given.len) == 0;
}

bool programs_accept(const struct programs *programs, const char *what)
{
    for (uint32_t i = 0; i < programs->accepted_count; i++) {
        const struct span given = text_trim(span_text(programs->accepted[i]));

        if (is_spelled(given, what) || is_spelled(given, programs_feature_name(what))) {
            return true;
        }
    }
    return false;
}
