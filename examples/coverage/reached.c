/* reached.c - prints each basic block of a program once, for unreached.py. Link it with -no-pie,
 * and compile only the other files with -fsanitize-coverage=trace-pc. */
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define ADDRESS_END (1u << 28) /* blocks beyond it are printed each time */

void note_block(void) __asm__("__sanitizer_cov_trace_pc");
void note_block(void)
{
    static bool reached[ADDRESS_END / 4]; /* a call takes five bytes */
    const uintptr_t address = (uintptr_t)__builtin_return_address(0);
    const int error = errno;

    if (address < ADDRESS_END) {
        if (reached[address / 4]) {
            return;
        }
        reached[address / 4] = true;
    }
    dprintf(2, "REACHED %llu\n", (unsigned long long)address);
    errno = error;
}
