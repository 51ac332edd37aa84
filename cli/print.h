/* print.h - prints text, data and times losslessly, in readable form and as JSON. Also contains the
 * argument parsing and chunked file reading that `log` and `snapshot` share. */
#ifndef CLI_PRINT_H
#define CLI_PRINT_H

#include "base/json.h"
#include "base/span.h"
#include "cli/cli.h"
#include "tree/acl.h"
#include "tree/txn.h"

#include <stdio.h>

void print_base64(FILE *out, struct span data);
/* Text for people: valid UTF-8 as it is, control characters and invalid bytes as escapes. */
void print_plain(FILE *out, struct span text);
/* Like print_plain, but backslashes are not doubled, so a valid path is printed unchanged. */
void print_path(FILE *out, struct span path);
/* Like print_plain, in quotes. Data longer than `max` is truncated and followed by its full length.
 * Null data is printed as null. */
void print_data(FILE *out, struct txn_data data, size_t max);
/* 2026-11-22T18:40:06.123Z */
void print_time(FILE *out, int64_t wall_ms);
/* Sun Nov 22 18:40:06 UTC 2026, as Apache's tools print it in the UTC time zone. */
void print_date(FILE *out, int64_t wall_ms);
/* world:anyone:cdrwa,digest:bob:...:r */
void print_acl(FILE *out, struct acl_list list);
/* The same as the member "acl" of a JSON object. */
void print_acl_member(struct json *json, struct acl_list list);

/* Print one transaction to standard output, in the format of `terrarium log`. */
void print_txn(const struct txn *txn);

/* A command line of flags and files. */
#define PRINT_FLAGS_MAX 8u
#define PRINT_GO        (-1)
struct print_arguments {
    bool flags[PRINT_FLAGS_MAX]; /* indexed by option */
    const char **paths;          /* the caller frees this, even after a failure */
    uint32_t count;
};
/* Parse the arguments. Returns PRINT_GO, or an exit code if help or an error was printed. */
int print_take(const struct cli_command *command, int argc, char **argv,
               struct print_arguments *arguments);

/* A file that is read in chunks. */
struct print_file {
    const char *path;
    FILE *file;
    uint64_t read;     /* bytes so far */
    struct span piece; /* the latest chunk */
    bool eof;
    uint8_t room[131072];
};
/* Prints an error on failure. */
bool print_open(struct print_file *file, const char *path);
/* Read the next chunk, which is empty at the end of the file. Prints an error on failure. */
bool print_next(struct print_file *file);
void print_close(struct print_file *file);
/* If `path` is a log or a snapshot, print the command that reads it (the user chose the other). */
void print_suggest_command(const char *path);
/* The hexadecimal number after `head` in the file name; -1 if the name does not match. */
int64_t print_zxid_of(const char *path, const char *head);

#endif
