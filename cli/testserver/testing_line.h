/* testing_line.h - reads the words of a `test-server` command. Keywords ignore letter case.
 *
 * Each function that takes `rest` removes what it has read from the front, and sets `why` if it
 * returns false. */
#ifndef CLI_TESTSERVER_TESTING_LINE_H
#define CLI_TESTSERVER_TESTING_LINE_H

#include "cli/testserver/testing.h"

/* The offset after the line that begins at `at`. LF, CR and CRLF each end one line. */
size_t testing_next_line(struct span text, size_t at);
/* The next word, with its quotes if it has any; empty at the end. Spaces, commas and arrows
 * separate words, but only a space ends a path. */
struct span testing_take_word(struct span *rest);
/* Take these words if `rest` begins with them. */
bool testing_takes(struct span *rest, const char *words);
bool testing_word_is(struct span word, const char *wanted);
/* The line without its comment. */
struct span testing_uncomment(struct span line);
/* Write `expected WHAT, found "FOUND"`, and return false. */
bool testing_expected(struct text *why, const char *what, struct span found);
/* Check that no word is left. */
bool testing_take_end(struct span rest, struct text *why);

/* A positive duration of at most 1000 h. */
bool testing_take_time(struct span *rest, uint64_t *time_us, struct text *why);
/* An optional "for TIME" and the end of the line. *until_us is UINT64_MAX without it. */
bool testing_take_until(const struct testing *testing, struct span rest, uint64_t *until_us,
                        struct text *why);
/* "s1", "leader" or "all", as one bit for each server. */
bool testing_take_servers(const struct testing *testing, struct span *rest, uint32_t *servers,
                          struct text *why);
/* Put the path that `word` spells into the empty `path`. With `prefix`, the path only has to be the
 * beginning of a legal one. */
bool testing_read_path(struct span word, bool prefix, struct bytes *path, struct text *why);

/* Does this word begin the name of an external client? */
bool testing_is_client(const struct testing *testing, struct span word);
/* "c1", "session ID" or "session of PATH". Appends at least one 8-byte id to `sessions`. */
bool testing_take_sessions(struct testing *testing, struct span *rest, struct bytes *sessions,
                           struct text *why);
/* The same for the owner of the ephemeral znode that `word` names. */
bool testing_find_owners(struct testing *testing, struct span word, struct bytes *sessions,
                         struct text *why);
bool testing_sessions_have(struct span sessions, uint64_t session);
/* Check that one of the sessions has not ended. */
bool testing_sessions_live(const struct testing *testing, struct span sessions, struct text *why);

#endif
