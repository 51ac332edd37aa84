/* edges_inline.h - counts edges without a function call. cmake/guided.cmake includes it before each
 * file of tree/ and protocol/ in the instrumented program.
 *
 * With -fsanitize-coverage=trace-pc, the compiler calls a function in every basic block. For gcc on
 * x86-64, this assembler macro replaces each such call by an increment. A block has four counters,
 * and the number of the block that ran before it selects one. The macro may change rax, rcx and the
 * flags, as the call would. Other compilers keep the call, which edges.c implements. */
#ifndef SIM_SEARCH_GUIDED_EDGES_INLINE_H
#define SIM_SEARCH_GUIDED_EDGES_INLINE_H

#if defined(__x86_64__) && !defined(__clang__) && !defined(TERRARIUM_EDGES_BY_CALL)
#define EDGES_INLINE 1
#endif

#if defined(EDGES_INLINE) && defined(TERRARIUM_COUNTED)
__asm__(".macro count_edge\n"
        ".pushsection terrarium_edges,\"aw\",@nobits\n"
        ".balign 16\n"
        ".Ledge\\@: .zero 16\n"
        ".popsection\n"
        "movl edges_last(%rip), %eax\n"
        "leaq .Ledge\\@(%rip), %rcx\n"
        "incl (%rcx,%rax,4)\n"
        "movl $(\\@ >> 1) & 3, edges_last(%rip)\n" /* two macros expand for each block */
        ".endm\n"
        ".macro call first, rest:vararg\n"
        ".ifc \\first,__sanitizer_cov_trace_pc@PLT\n"
        "count_edge\n"
        ".else\n"
        ".ifb \\rest\n"
        "callq \\first\n"
        ".else\n"
        "callq \\first,\\rest\n"
        ".endif\n"
        ".endif\n"
        ".endm\n");
#endif

#endif
