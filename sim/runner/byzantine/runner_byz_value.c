/* runner_byz_value.c - computes the new content of one part of a record, in binary or as JSON. */
#include "sim/runner/byzantine/runner_byz_in.h"

#include "base/json.h"
#include "base/minmax.h"
#include "base/strings.h"
#include "sim/runner/runner_role.h"
#include "sim/world/twin.h"

/* ---- binary ---- */

void run_byz_number(const uint8_t *old, size_t len, int64_t amount, struct bytes *out)
{
    size_t high = len > 8 ? len - 8 : 0; /* the bytes of a long digest that a sum leaves alone */
    uint64_t value = 0;

    for (size_t i = 0; i < high; i++) {
        bytes_u8(out, old == NULL ? 0 : old[i]);
    }
    for (size_t i = high; old != NULL && i < len; i++) {
        value = value << 8 | old[i];
    }
    value += (uint64_t)amount;
    for (size_t i = len - high; i-- > 0;) {
        bytes_u8(out, (uint8_t)(value >> 8 * i));
    }
}

/* ---- JSON ---- */

static void put(struct bytes *out, const char *text)
{
    bytes_str(out, text);
}

static bool is_string(struct span json)
{
    return json.at[0] == '"';
}

static bool is_flag(struct span json)
{
    return span_is(json, "true") || span_is(json, "false");
}

/* The new value has the same type as the old one. */
static void put_like(struct span old, int64_t number, struct bytes *out)
{
    char buffer[32];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    if (is_flag(old)) {
        text_str(&text, number != 0 ? "true" : "false");
    } else {
        text_str(&text, is_string(old) ? "\"" : "");
        text_i64(&text, number);
        text_str(&text, is_string(old) ? "\"" : "");
    }
    put(out, buffer);
}

static bool is_in(const char *alphabet, uint8_t c)
{
    return c != 0 && strchr(alphabet, c) != NULL;
}

/* The smallest alphabet that keeps a number decimal or hexadecimal, or else that of the character
 * at `at`; NULL if that is neither a letter nor a digit. */
static const char *alphabet_of(struct span string, size_t at)
{
    static const char *const whole[] = {"0123456789", "0123456789abcdef", "0123456789ABCDEF"};
    static const char *const single[] = {"0123456789", "abcdefghijklmnopqrstuvwxyz",
                                         "ABCDEFGHIJKLMNOPQRSTUVWXYZ"};

    for (uint32_t k = 0; k < 3 && is_in(whole[1], string.at[at] | 0x20); k++) {
        size_t i = string.len > 2 && string.at[1] == 'x' ? 2 : 0;

        while (i < string.len && is_in(whole[k], string.at[i])) {
            i++;
        }
        if (i == string.len && is_in(whole[k], string.at[at])) {
            return whole[k];
        }
    }
    for (uint32_t k = 0; k < 3; k++) {
        if (is_in(single[k], string.at[at])) {
            return single[k];
        }
    }
    return NULL;
}

/* Move the last letter or digit of a string, apart from escape sequences, along its alphabet. */
static bool add_to_string(struct span old, int64_t amount, struct bytes *out)
{
    struct span string = span_make(old.at + 1, old.len - 2);
    size_t last = SIZE_MAX;
    const char *alphabet;
    int64_t size;

    for (size_t i = 0; i < string.len; i++) {
        uint8_t c = string.at[i];

        if (c == '\\') {
            i += string.at[i + 1] == 'u' ? 5 : 1;
        } else if ((c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z')) {
            last = i;
        }
    }
    alphabet = last == SIZE_MAX ? NULL : alphabet_of(string, last);
    if (alphabet == NULL) {
        return false;
    }
    size = (int64_t)strlen(alphabet);
    amount = amount % size == 0 && amount != 0 ? 1 : amount % size + size;
    bytes_raw(out, old.at, last + 1);
    bytes_u8(out,
             (uint8_t)alphabet[(strchr(alphabet, string.at[last]) - alphabet + amount) % size]);
    bytes_raw(out, old.at + last + 2, old.len - last - 2);
    return true;
}

static bool add_to_json(struct span old, int64_t amount, struct bytes *out)
{
    char buffer[24];
    struct text text;
    int64_t number;
    uint64_t large;

    if (is_string(old)) {
        return add_to_string(old, amount, out);
    }
    if (is_flag(old)) {
        put_like(old, span_is(old, "true") == (amount == 0), out);
    } else if (text_parse_i64(old, &number) == ERR_OK) {
        put_like(old, (int64_t)((uint64_t)number + (uint64_t)amount), out);
    } else if (text_parse_u64(old, &large) == ERR_OK) {
        text_init(&text, buffer, sizeof(buffer));
        text_u64(&text, large + (uint64_t)amount);
        put(out, buffer);
    } else {
        return false;
    }
    return true;
}

/* ---- both ---- */

void run_byz_name(struct run *run, const struct run_draft *draft, uint32_t process, struct span old,
                  struct bytes *out)
{
    process = sim_original(run->sim, process);
    if (!draft->json) {
        run_byz_number(NULL, old.len, run_identity(run, process), out);
    } else if (is_string(old)) {
        json_quote(out, span_text(run_process_name(run, process)));
    } else {
        put_like(old, run_identity(run, process), out);
    }
}

bool run_byz_value(struct run *run, const struct run_draft *draft, const struct scn_byz *how,
                   struct span old, struct bytes *out)
{
    if (how->roles.count > 0) {
        const struct run_where where = {.self = draft->process, .peer = draft->peer};
        struct guest_set set;

        run_resolve(run, &how->roles, &where, NULL, &set);
        if (guest_set_next(&set, 0) == SIM_NONE) {
            return false;
        }
        run_byz_name(run, draft, guest_set_next(&set, 0), old, out);
    } else if (how->json.len > 0) {
        bytes_raw(out, how->json.at, how->json.len);
        return draft->json && !span_equal(old, how->json);
    } else if (!draft->json) {
        run_byz_number(how->added ? old.at : NULL, old.len, how->value, out);
    } else if (how->added) {
        return add_to_json(old, how->value, out);
    } else {
        put_like(old, how->value, out);
    }
    return true;
}

void run_byz_show(const struct run_draft *draft, bool scalar, struct span content, char *buffer,
                  size_t size)
{
    struct text text;
    uint64_t number = 0;

    text_init(&text, buffer, size);
    if (!draft->json && scalar && content.len <= 8) {
        for (size_t i = 0; i < content.len; i++) {
            number = number << 8 | content.at[i];
        }
        text_i64(&text, (int64_t)number);
        return;
    }
    text_str(&text, draft->json ? "" : "0x");
    for (size_t i = 0; i < content.len && !text.cut; i++) {
        uint8_t c = content.at[i];

        if (!draft->json) {
            text_format(&text, "%x%x", c >> 4u, c & 15u);
        } else if (c >= ' ' && c <= '~') {
            text_char(&text, (char)c);
        } else {
            text_quoted(&text, span_make(&c, 1));
        }
    }
    if (text.cut) {
        memcpy(buffer + MIN(text.len, size - 4), "...", 4);
    }
}
