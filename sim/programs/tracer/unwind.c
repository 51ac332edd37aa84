/* unwind.c - finds the caller of a function, since a crash often happens inside the C library.
 *
 * It reads only the rules that compilers write for ordinary functions on x86-64, and gives up at
 * any other. An optional library for this would make the titles of findings depend on the machine.
 * Source: DWARF 5, section 6.4; Linux Standard Base, "Exception Frames". */
#include "sim/programs/tracer/tracer_in.h"

#define TABLE_FORMAT 0x3b031b01u /* version 1, with relative addresses of four bytes */
#define REGISTER_RBP 6u
#define REGISTER_RSP 7u
#define WORD_BYTES   8u

enum {
    CFA_NOP,
    CFA_ADVANCE_1 = 2,
    CFA_ADVANCE_2,
    CFA_ADVANCE_4,
    CFA_REMEMBER = 10,
    CFA_RECALL,
    CFA_DEFINE,
    CFA_DEFINE_REGISTER,
    CFA_DEFINE_OFFSET,
    CFA_ARGS_SIZE = 0x2e,
    /* These three have an operand in their low bits. */
    CFA_ADVANCE = 0x40,
    CFA_SAVED = 0x80,
    CFA_RESTORED = 0xc0
};

struct cursor {
    const struct tracee *tracee;
    uint64_t at;
    bool failed;
};

/* The caller's stack pointer is a register plus an offset, and its rbp may be saved below that. */
struct rule {
    uint64_t from, offset, base_below;
};

static uint64_t take(struct cursor *in, size_t len)
{
    uint64_t value = 0;

    in->failed = in->failed || !tracee_read(in->tracee, in->at, &value, len);
    in->at += len;
    return value;
}

static uint64_t take_offset(struct cursor *in)
{
    return (uint64_t)(int64_t)(int32_t)take(in, 4);
}

static uint64_t take_leb128(struct cursor *in)
{
    uint64_t value = 0;

    for (uint64_t shift = 0, byte = 0x80; byte >= 0x80 && shift < 64; shift += 7) {
        byte = take(in, 1);
        value |= (byte & 0x7f) << shift;
    }
    return value;
}

/* Move from the table to the entry of the last function at or below the address, and return the
 * start of that function. */
static uint64_t find_entry(struct cursor *in, uint64_t code_at)
{
    const uint64_t table_at = in->at;
    const bool known = take(in, 4) == TABLE_FORMAT;
    uint64_t high = take(in, 8) >> 32;
    uint64_t start = 0;
    uint64_t entry_at = 0;

    for (uint64_t low = 0; known && low < high;) {
        const uint64_t middle = (low + high) / 2;
        uint64_t function_at;

        in->at = table_at + 12 + 8 * middle;
        function_at = table_at + take_offset(in);
        if (function_at <= code_at) {
            start = function_at;
            entry_at = table_at + take_offset(in);
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    in->at = entry_at;
    return start;
}

/* Apply one instruction, and return the bytes of code by which it advances. */
static uint64_t apply(struct cursor *in, struct rule *rule, struct rule *remembered)
{
    const uint64_t byte = take(in, 1);
    const uint64_t operand = byte % CFA_ADVANCE;
    const uint64_t code = byte < CFA_ADVANCE ? byte : byte - operand;

    if (code == CFA_ADVANCE) {
        return operand;
    }
    if (code >= CFA_ADVANCE_1 && code <= CFA_ADVANCE_4) {
        return take(in, (size_t)1 << (code - CFA_ADVANCE_1));
    }
    if (code == CFA_SAVED || code == CFA_RESTORED) {
        const uint64_t below = code == CFA_SAVED ? WORD_BYTES * take_leb128(in) : 0;

        rule->base_below = operand == REGISTER_RBP ? below : rule->base_below;
    } else if (code >= CFA_DEFINE && code <= CFA_DEFINE_OFFSET) {
        rule->from = code == CFA_DEFINE_OFFSET ? rule->from : take_leb128(in);
        rule->offset = code == CFA_DEFINE_REGISTER ? rule->offset : take_leb128(in);
    } else if (code == CFA_REMEMBER) {
        *remembered = *rule;
    } else if (code == CFA_RECALL) {
        *rule = *remembered;
    } else if (code == CFA_ARGS_SIZE) {
        (void)take_leb128(in);
    } else if (code != CFA_NOP) {
        in->failed = true;
    }
    return 0;
}

uint64_t unwind_step(const struct tracee *tracee, uint64_t table_at, struct frame *frame)
{
    const uint64_t code_at = frame->code_at;
    struct cursor in = {.tracee = tracee, .at = table_at};
    const uint64_t start = find_entry(&in, code_at);
    const uint64_t entry_bytes = take(&in, 4);
    const uint64_t end = in.at + entry_bytes;
    struct rule rule = {.from = REGISTER_RSP, .offset = WORD_BYTES};
    struct rule remembered = rule;
    uint64_t extra_bytes;

    frame->code_at = 0;
    in.at += 8; /* the link to the common entry, and the start */
    if (code_at - start >= take(&in, 4)) {
        return 0;
    }
    extra_bytes = take_leb128(&in);
    in.at += extra_bytes;
    for (uint64_t at = start; at <= code_at && in.at < end && !in.failed;) {
        at += apply(&in, &rule, &remembered);
    }
    if (in.failed || (rule.from != REGISTER_RSP && rule.from != REGISTER_RBP)) {
        return start;
    }
    frame->stack_at = (rule.from == REGISTER_RSP ? frame->stack_at : frame->base_at) + rule.offset;
    in.at = frame->stack_at - rule.base_below;
    frame->base_at = rule.base_below == 0 ? frame->base_at : take(&in, WORD_BYTES);
    in.at = frame->stack_at - WORD_BYTES;
    /* A call of abort may be the last instruction of its function. */
    frame->code_at = take(&in, WORD_BYTES) - 1;
    return start;
}
