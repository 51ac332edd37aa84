#include "sim/runner/lines/runner_values.h"

#include "sim/runner/byzantine/runner_twin.h"
#include "sim/runner/runner_role.h"
#include "sim/scenario/param_limits.h"

static bool has_round(struct span text)
{
    const uint8_t *at = text.at;
    const uint8_t *end = text.at + text.len;

    while (at != end && (at = memchr(at, '$', (size_t)(end - at))) != NULL) {
        at++;
        if (at != end && *at == 'n') {
            return true;
        }
    }
    return false;
}

struct span run_with_round(struct run *run, struct span text, uint64_t round)
{
    struct bytes out;
    char buffer[24];
    struct text number;

    if (round == 0 || !has_round(text)) {
        return text;
    }
    text_init(&number, buffer, sizeof(buffer));
    text_u64(&number, round);
    bytes_init(&out, &run->bump.mem);
    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] == '$' && i + 1 < text.len && text.at[i + 1] == 'n') {
            bytes_raw(&out, buffer, number.len);
            i++;
        } else {
            bytes_u8(&out, text.at[i]);
        }
    }
    return out.failed ? text : bytes_span(&out);
}

void run_values(struct run *run, const struct guest_param *params, uint32_t count,
                const struct scn_arg *args, const struct run_where *where,
                struct guest_value *values)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct scn_arg *arg = &args[i];
        struct guest_value *value = &values[i];

        value->given = arg->given;
        value->number = arg->number;
        value->number_high = arg->number_high;
        value->text = arg->text;
        value->op = NULL;
        if (!arg->given) {
            continue;
        }
        if (params[i].kind == GUEST_ROLE) {
            run_resolve(run, &arg->roles, where, NULL, &value->set);
            if ((params[i].flags & PARAM_WITH_TWINS) == 0) {
                run_twins_hide(run, &arg->roles, &value->set);
            }
        } else if (params[i].kind == GUEST_OP) {
            value->op = run->bound_op[arg->name];
        } else if (params[i].kind == GUEST_TEXT || params[i].kind == GUEST_WORD) {
            value->text = run_with_round(run, arg->text, where->round);
        }
    }
}
