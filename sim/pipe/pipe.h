/* pipe.h - a guest in any language: a program that follows the step contract over a pipe.
 *
 * The program receives inputs, as lines of JSON or as binary frames, and responds with effects.
 * Time, random numbers, files and messages come only from the world. One program runs all processes
 * of a world, and runs worlds one after another. sdk/pipe.md describes the
 * protocol, and sdk/ has libraries for it. */
#ifndef SIM_PIPE_PIPE_H
#define SIM_PIPE_PIPE_H

#include "sim/guest.h"

/* Start `command` (split into words, with shell-style quotes) and return its guest. Only one such
 * guest can exist. On failure, returns NULL and writes the reason to `why`. */
const struct guest *pipe_guest(const char *command, char *why, size_t size);
/* Choose the framing, once and before the first world. The default is binary if the program offers
 * it. Returns false if `binary` is set and the program does not offer it. */
bool pipe_guest_set_framing(bool binary);
/* The CPU time that the programs have used. The time for which one did not respond counts, too. */
uint64_t pipe_guest_cpu_us(void);
/* Start the program afresh for the next world that is run `elsewhere` (see struct run_options). */
void pipe_guest_renew(void);
/* End the input of the program, if there is one, and wait for it to exit. Returns false and sets
 * `why` if its exit status reports a failure. */
bool pipe_guest_end(struct text *why);

/* Split on blanks like a shell, with single and double quotes. `buffer` receives the text of the
 * words. It and `words` need two more items than the command has bytes. */
void pipe_split(const char *command, char *buffer, char **words);
/* Why a program cannot be executed, and what to do. */
const char *pipe_exec_remedy(const char *program, int error);

#endif
