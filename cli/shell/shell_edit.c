#include "base/minmax.h"
#include "cli/shell/shell.h"

#include <errno.h>
#include <histedit.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>

/* shell_edit.c - the interactive prompt. libedit edits the line, but reads characters through the
 * shell's poll loop, so that the session is kept alive and events are printed while the user
 * types. */

#define HISTORY_SIZE 1000
#define PROMPT_MAX   512
#define KEY_BYTES    8u
#define TEXT_MAX     65536u

struct shell_edit {
    struct shell *shell;
    EditLine *line;
    HistoryW *history; /* the wide version, since protocol/store/history.h uses the other names */
    char prompt[PROMPT_MAX];
    char path[1024]; /* path of the history file; "" for none */
    char text[TEXT_MAX];
    wchar_t wide[TEXT_MAX];
    bool reading;
};

static char *edit_prompt(EditLine *line)
{
    struct shell_edit *edit;

    el_get(line, EL_CLIENTDATA, &edit);
    shell_prompt(edit->shell, edit->prompt, sizeof edit->prompt);
    return edit->prompt;
}

/* Read one character, and handle the connection until it comes. 0: the end. */
static int edit_key(EditLine *line, wchar_t *key)
{
    struct shell_edit *edit;
    char bytes[KEY_BYTES];
    size_t len = 0;
    mbstate_t state = {0};

    el_get(line, EL_CLIENTDATA, &edit);
    while (true) {
        size_t used;
        ssize_t got;

        if (blocking_client_interrupted()) {
            return 0;
        }
        if (!blocking_client_turn(edit->shell->link, STDIN_FILENO, -1)) {
            continue;
        }
        got = read(STDIN_FILENO, bytes + len, 1);
        if (got == 0 || (got < 0 && errno != EINTR)) {
            return 0;
        }
        len += got > 0 ? 1 : 0;
        if (len == 0) {
            continue;
        }
        memset(&state, 0, sizeof state);
        used = mbrtowc(key, bytes, len, &state);
        if (used == 0 || used == len) {
            return 1;
        }
        if (used == (size_t)-1 || len == KEY_BYTES) {
            len = 0; /* not valid in this character set */
        }
    }
}

void shell_edit_pause(struct shell_edit *edit)
{
    if (edit->reading) {
        printf("\r\033[K");
    }
}

void shell_edit_resume(struct shell_edit *edit)
{
    if (edit->reading) {
        el_set(edit->line, EL_REFRESH);
    }
}

/* ---- completion ---- */

static size_t edit_common(const struct shell_names *names)
{
    size_t len = strlen(names->at[0]);

    for (uint32_t i = 1; i < names->count; i++) {
        size_t same = 0;

        while (same < len && names->at[0][same] == names->at[i][same]) {
            same++;
        }
        len = same;
    }
    return len;
}

/* Keep only the names that begin with `prefix`. */
static void edit_filter(struct shell_names *names, const char *prefix)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < names->count; i++) {
        if (strncmp(names->at[i], prefix, strlen(prefix)) == 0) {
            names->at[kept++] = names->at[i];
        }
    }
    names->count = kept;
}

/* The children of the node before the last slash of `word`. */
static bool edit_find_nodes(struct shell *shell, const char *word, struct shell_names *names)
{
    const char *slash = strrchr(word, '/');
    char *parent = strndup(word, slash == word ? 1 : (size_t)(slash - word));
    struct client_answer answer;
    bool found = false;

    if (parent != NULL && blocking_client_get_state(shell->link) == BLOCKING_CLIENT_CONNECTED &&
        shell_ask_path(shell, OP_GET_CHILDREN, parent, &answer) == ZK_OK) {
        found = shell_names_take(names, &answer.reply.strings);
    }
    free(parent);
    return found;
}

static bool edit_find_commands(struct shell_names *names)
{
    uint32_t count = 0;

    *names = (struct shell_names){0};
    while (shell_command_name(count) != NULL) {
        count++;
    }
    names->at = malloc((count + 1) * sizeof *names->at);
    if (names->at == NULL) {
        return false;
    }
    for (; names->count < count; names->count++) {
        names->at[names->count] = (char *)(uintptr_t)shell_command_name(names->count);
    }
    return true;
}

/* Show the possible completions, if there is more than one. */
static void edit_show(const struct shell_names *names)
{
    printf("\n");
    for (uint32_t i = 0; i < names->count; i++) {
        printf("%s%s", names->at[i], (i + 1) % 6 == 0 || i + 1 == names->count ? "\n" : "   ");
    }
    (void)fflush(stdout);
}

static unsigned char edit_complete(EditLine *line, int key)
{
    const LineInfo *info = el_line(line);
    const char *from = info->cursor;
    struct shell_edit *edit;
    struct shell_names names = {0};
    unsigned char result = CC_REFRESH;
    char *word;
    const char *rest;
    size_t common;

    (void)key;
    el_get(line, EL_CLIENTDATA, &edit);
    while (from > info->buffer && from[-1] != ' ') {
        from--;
    }
    word = strndup(from, (size_t)(info->cursor - from));
    if (word == NULL) {
        return CC_ERROR;
    }
    rest = word[0] == '/' ? strrchr(word, '/') + 1 : word;
    if (word[0] == '/' ? !edit_find_nodes(edit->shell, word, &names)
                       : from != info->buffer || !edit_find_commands(&names)) {
        free(word);
        return CC_ERROR;
    }
    edit_filter(&names, rest);
    shell_names_sort(&names);
    if (names.count == 0) {
        result = CC_ERROR;
    } else {
        common = edit_common(&names);
        if (common > strlen(rest)) {
            char *more = strndup(names.at[0] + strlen(rest), common - strlen(rest));

            if (more != NULL) {
                el_insertstr(line, more);
            }
            free(more);
        } else if (names.count > 1) {
            edit_show(&names);
            result = CC_REDISPLAY;
        }
        if (names.count == 1 && word[0] != '/') {
            el_insertstr(line, " ");
        }
    }
    shell_names_drop(&names);
    free(word);
    return result;
}

/* ---- start and end ---- */

static void edit_name_history(struct shell_edit *edit)
{
    const char *home = getenv("HOME");

    if (home != NULL) {
        snprintf(edit->path, sizeof edit->path, "%s/.terrarium_history", home);
    }
}

struct shell_edit *shell_edit_open(struct shell *shell)
{
    struct shell_edit *edit = calloc(1, sizeof *edit);
    HistEventW event;

    if (edit == NULL) {
        return NULL;
    }
    edit->shell = shell;
    edit->line = el_init("terrarium", stdin, stdout, stderr);
    edit->history = history_winit();
    if (edit->line == NULL || edit->history == NULL) {
        shell_edit_close(edit);
        return NULL;
    }
    edit_name_history(edit);
    history_w(edit->history, &event, H_SETSIZE, HISTORY_SIZE);
    history_w(edit->history, &event, H_SETUNIQUE, 1);
    if (edit->path[0] != '\0') {
        (void)history_w(edit->history, &event, H_LOAD, edit->path);
    }
    el_set(edit->line, EL_CLIENTDATA, edit);
    el_set(edit->line, EL_PROMPT, edit_prompt);
    el_set(edit->line, EL_EDITOR, "emacs");
    el_set(edit->line, EL_SIGNAL, 0);
    el_wset(edit->line, EL_HIST, history_w, edit->history);
    el_wset(edit->line, EL_ADDFN, L"zk-complete", L"Complete a command or a path", edit_complete);
    el_set(edit->line, EL_BIND, "\t", "zk-complete", NULL);
    el_set(edit->line, EL_GETCFN, edit_key);
    (void)el_source(edit->line, NULL);
    shell->edit = edit;
    return edit;
}

/* Lines with credentials are not written to the history file. */
static bool edit_is_secret(const char *text)
{
    text += strspn(text, " \t");
    return strncmp(text, "addauth", 7) == 0;
}

const char *shell_edit_line(struct shell_edit *edit)
{
    HistEventW event;
    const char *text;
    size_t len;
    int count = 0;

    edit->reading = true;
    text = el_gets(edit->line, &count);
    edit->reading = false;
    if (text == NULL || count <= 0 || blocking_client_interrupted()) {
        return NULL;
    }
    len = strcspn(text, "\r\n");
    len = MIN(len, sizeof edit->text - 1);
    memcpy(edit->text, text, len);
    edit->text[len] = '\0';
    if (strspn(edit->text, " \t") < len && !edit_is_secret(edit->text) &&
        mbstowcs(edit->wide, edit->text, TEXT_MAX) < TEXT_MAX) {
        history_w(edit->history, &event, H_ENTER, edit->wide);
    }
    return edit->text;
}

void shell_edit_close(struct shell_edit *edit)
{
    HistEventW event;

    if (edit->history != NULL && edit->path[0] != '\0') {
        (void)history_w(edit->history, &event, H_SAVE, edit->path);
    }
    if (edit->line != NULL) {
        el_end(edit->line);
    }
    if (edit->history != NULL) {
        history_wend(edit->history);
    }
    edit->shell->edit = NULL;
    free(edit);
}
