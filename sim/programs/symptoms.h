/* symptoms.h - recognises what runtimes and sanitizers print when a program fails. */
#ifndef SIM_PROGRAMS_SYMPTOMS_H
#define SIM_PROGRAMS_SYMPTOMS_H

#include "base/text.h"

enum symptom {
    SYMPTOM_NONE,
    SYMPTOM_DUMP, /* Go answers SIGQUIT with its stacks, and then aborts */
    SYMPTOM_GO_PANIC,
    SYMPTOM_RUST_PANIC,
    SYMPTOM_MEMORY,   /* a runtime has noticed a memory error, and will abort */
    SYMPTOM_GO_RACE,  /* the first line of a report, which ends with SYMPTOM_GO_RACE_END */
    SYMPTOM_SANITIZER /* the last line of a report; the program may go on */
};
#define SYMPTOM_GO_RACE_END "=================="

enum symptom symptom_of(struct span line);

/* How well a line can explain the end of a program, in ascending order. */
enum symptom_rank {
    RANK_FRAME, /* an empty line, or a part of a stack trace */
    RANK_PLAIN,
    RANK_ERROR,
    RANK_FATAL,
    RANK_UNCAUGHT /* the runtime's own message */
};
/* `next` is the following line of the same program, or empty. */
enum symptom_rank symptom_rank(struct span line, struct span next);
/* Is the actual message on the next line that is not indented? */
bool symptom_is_heading(struct span line);

bool symptom_is_warning(struct span line);
/* Is this name or path in the line, and not only as a part of a longer one? */
bool symptom_has_word(struct span line, const char *word);
/* Does the line have the name or the message of this errno? For ENOENT, it must have no path. */
bool symptom_names_error(struct span line, int error);
/* Such as "ENOSYS", for the errors with which the model refuses a call. */
const char *symptom_error_name(int error);

/* Append the line. Of a JSON log entry, append only its message and its error. */
void symptom_put_message(struct span line, struct text *text);
/* Append the text with N in the place of each word that has a digit. Such words at its start, which
 * are mostly a timestamp, are left out. */
void symptom_put_without_numbers(struct span words, struct text *text);
/* Append what the lines of one logging call have in common: the message without its timestamp and
 * its numbers. */
void symptom_put_shape(struct span line, struct text *text);
/* Is the line about a peer that cannot be reached? */
bool symptom_is_of_network(struct span line);
/* Do two lines differ only in their timestamps, or two errors only in their numbers? */
bool symptom_repeats(struct span one, struct span other);

/* Does a stack trace of a crash follow this line? */
bool symptom_begins_trace(struct span line);
/* The function in this line of a trace of Go or of a sanitizer, or the place of a Rust panic. It is
 * empty for other lines, and for the code of runtimes, standard libraries and loggers. */
struct span symptom_frame(struct span line);
/* Does the line say that a certificate is not valid yet, or not any more? */
bool symptom_is_certificate_date(struct span line);

#endif
