/* jump.c - the runtime functions that the compiler calls for setjmp and longjmp.
 *
 * A longjmp is an exception that carries the buffer. The buffer identifies the function that called
 * setjmp, and the label at which it resumes.
 * Source: LLVM, lib/Target/WebAssembly, LowerEmscriptenEHSjLj. */
#include <setjmp.h>
#include <stdint.h>

/* The compiler knows this exception by its number, but the runtime defines its symbol. */
#define TAG_LONGJMP 1
__asm__(".globl __c_longjmp\n"
        ".tagtype __c_longjmp i32\n"
        "__c_longjmp:\n");

struct landing {
    uint32_t call;
    uint32_t label;
};
struct jump {
    void *landing;
    int value;
};
static struct jump jump;

void __wasm_longjmp(void *landing, int value);
void __wasm_setjmp(void *landing, uint32_t label, void *function);
uint32_t __wasm_setjmp_test(void *landing, void *function);

void __wasm_longjmp(void *landing, int value)
{
    jump = (struct jump){.landing = landing, .value = value == 0 ? 1 : value};
    __builtin_wasm_throw(TAG_LONGJMP, &jump);
}

/* `function` is an address in the frame of the function that calls setjmp. */
void __wasm_setjmp(void *landing, uint32_t label, void *function)
{
    *(struct landing *)landing =
        (struct landing){.call = (uint32_t)(uintptr_t)function, .label = label};
}

uint32_t __wasm_setjmp_test(void *landing, void *function)
{
    const struct landing *at = landing;

    return at->call == (uint32_t)(uintptr_t)function ? at->label : 0;
}
