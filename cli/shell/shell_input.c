#include "cli/shell/shell.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINE_READ 4096u

/* shell_input.c - reads lines from a standard input that is not a terminal, and prints events while
 * it waits. */
struct shell_input {
    char *text;
    size_t len, room;
    size_t at; /* start of the next line */
    bool ended;
};

/* Read more. False when out of memory. */
static bool input_read(struct shell_input *input)
{
    ssize_t got;

    if (input->room - input->len < LINE_READ + 1) {
        size_t capacity = 2 * input->room + LINE_READ + 1;
        char *text = realloc(input->text, capacity);

        if (text == NULL) {
            return false;
        }
        input->text = text;
        input->room = capacity;
    }
    got = read(STDIN_FILENO, input->text + input->len, LINE_READ);
    if (got > 0) {
        input->len += (size_t)got;
    } else if (got == 0 || errno != EINTR) {
        input->ended = true;
    }
    return true;
}

/* The next line, ended by NUL in place; NULL at the end. */
static char *input_line(struct shell *shell, struct shell_input *input)
{
    size_t seen = 0;
    char *line;
    char *end;

    while (true) {
        size_t left = input->len - input->at;

        end = left == seen ? NULL : memchr(input->text + input->at + seen, '\n', left - seen);
        if (end != NULL || (input->ended && left > 0)) {
            break;
        }
        if (input->ended || blocking_client_interrupted()) {
            return NULL;
        }
        seen = left;
        if (input->at > 0) {
            memmove(input->text, input->text + input->at, left);
            input->len = left;
            input->at = 0;
        }
        if (blocking_client_turn(shell->link, STDIN_FILENO, -1) && !input_read(input)) {
            return NULL;
        }
    }
    line = input->text + input->at;
    if (end == NULL) {
        end = input->text + input->len; /* there is room for one more byte */
        input->at = input->len;
    } else {
        input->at = (size_t)(end - input->text) + 1;
    }
    *end = '\0';
    if (end > line && end[-1] == '\r') {
        end[-1] = '\0';
    }
    return line + (strncmp(line, "\xef\xbb\xbf", 3) == 0 ? 3 : 0); /* a byte order mark */
}

void shell_run_input(struct shell *shell)
{
    struct shell_input input = {0};
    char *line;

    if (!shell->quiet) {
        printf("JLine support is disabled\n"); /* as Apache's shell without a terminal */
        (void)fflush(stdout);
    }
    while (!shell->quit && (line = input_line(shell, &input)) != NULL) {
        shell_run_line(shell, line);
    }
    free(input.text);
}
