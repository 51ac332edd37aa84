/* setjmp.h - setjmp and longjmp, which wasi-libc lacks. The compiler turns calls to them into
 * WebAssembly exceptions (-wasm-enable-sjlj), with the help of jump.c. */
#ifndef SIM_BROWSER_SETJMP_H
#define SIM_BROWSER_SETJMP_H

typedef struct {
    unsigned long room[8]; /* the first word identifies the setjmp call */
} jmp_buf[1];

[[gnu::returns_twice]] int setjmp(jmp_buf landing);
[[noreturn]] void longjmp(jmp_buf landing, int value);
#define _setjmp setjmp

#endif
