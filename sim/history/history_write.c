#include "base/ensure.h"
#include "base/json.h"
#include "base/strings.h"
#include "sim/history/history.h"

/* history_write.c - writes a history as JSON lines or as EDN
 * (docs/reference/formats/service-history.md). */

void history_write_header(const struct history_ops *history, struct bytes *out)
{
    struct json json = json_begin(out);

    ENSURE(!history->named);
    json_put_str(&json, "history", "service");
    json_put_u64(&json, "version", 1);
    json_put_str(&json, "service", history_service_name(history->service));
    json_end_line(&json);
}

void history_write_event(const struct history_ops *history, uint32_t event, struct bytes *out)
{
    struct json json = json_begin(out);
    const struct history_op *op;
    uint32_t members;
    bool invoked;

    ENSURE(event < history->event_count);
    op = &history->ops[history->events[event]];
    members = history_members(history->service, op->function);
    invoked = op->invoked == event;
    json_put_i64(&json, "time_us", (int64_t)(invoked ? op->invoked_us : op->completed_us));
    json_put_text(&json, "client", history_name(history, op->client));
    json_put_str(&json, "type", invoked ? "invoke" : history_outcome_name(op->outcome));
    json_put_str(&json, "op", history_function_name(op->function));
    if ((members & HISTORY_HAS_KEY) != 0) {
        json_put_text(&json, "key", history_name(history, op->key));
    }
    if ((members & HISTORY_HAS_EXPECTED) != 0) {
        json_put_i64(&json, "expected", op->expected);
    }
    if ((members & HISTORY_HAS_VALUE) != 0) {
        json_put_i64(&json, "value", op->value);
    }
    if (!invoked && op->outcome == HISTORY_OK && (members & HISTORY_HAS_RESULT) != 0) {
        json_put_i64(&json, "result", op->result);
    }
    if (!invoked && op->outcome == HISTORY_OK && (members & HISTORY_HAS_VALUES) != 0) {
        json_put_list(&json, "result");
        for (uint32_t i = 0; i < op->value_count; i++) {
            json_put_i64(&json, NULL, op->values[i]);
        }
        json_list_end(&json);
    }
    json_end_line(&json);
}

/* ---- Jepsen's EDN ----
 *
 * Source: knossos.cli/read-history, knossos.model/CASRegister. */

#define EDN_TIME_US_MAX (INT64_MAX / 1000)

struct edn {
    const struct history_ops *history;
    struct bytes *out;
    int64_t lines, process_count;
};
struct edn_use {
    int64_t process; /* of a client; 0 if it needs a new one */
    bool written;    /* of a key */
};

static void write_text(struct bytes *out, const char *text)
{
    bytes_str(out, text);
}

static void write_number(struct bytes *out, const char *before, int64_t number)
{
    write_text(out, before);
    write_text(out, decimal_i64(number).at);
}

/* json_quote uses only escapes that Clojure's EDN reader knows too. */
static void edn_name(struct edn *edn, const char *before, uint32_t name)
{
    write_text(edn->out, before);
    json_quote(edn->out, history_name(edn->history, name));
}

static void edn_begin(struct edn *edn, uint64_t time_us, int64_t process, const char *type,
                      const char *function)
{
    write_number(edn->out, "{:index ", edn->lines++);
    write_number(edn->out, ", :time ",
                 (time_us < EDN_TIME_US_MAX ? (int64_t)time_us : EDN_TIME_US_MAX) * 1000);
    write_number(edn->out, ", :process ", process);
    write_text(edn->out, ", :type :");
    write_text(edn->out, type);
    write_text(edn->out, ", :f :");
    write_text(edn->out, function);
}

/* Knossos's registers begin as nil, so process 0 first writes the initial 0 to the key. */
static void edn_initial(struct edn *edn, uint32_t key)
{
    for (uint32_t i = 0; i < 2; i++) {
        edn_begin(edn, 0, 0, i == 0 ? "invoke" : "ok", "write");
        edn_name(edn, ", :key ", key);
        write_text(edn->out, ", :value 0}\n");
    }
}

static void edn_value(struct edn *edn, const struct history_op *op, bool reads, bool has_result)
{
    uint32_t members = history_members(edn->history->service, op->function);

    if (reads && !has_result) {
        write_text(edn->out, ", :value nil");
    } else if ((members & HISTORY_HAS_VALUES) != 0) {
        write_text(edn->out, ", :value [");
        for (uint32_t i = 0; i < op->value_count; i++) {
            write_number(edn->out, i == 0 ? "" : " ", op->values[i]);
        }
        write_text(edn->out, "]");
    } else if (op->function == HISTORY_CAS && !reads) {
        write_number(edn->out, ", :value [", op->expected);
        write_number(edn->out, " ", op->value);
        write_text(edn->out, "]");
    } else {
        write_number(edn->out, ", :value ", reads ? op->result : op->value);
    }
    if (op->function == HISTORY_APPEND && has_result) {
        write_number(edn->out, ", :position ", op->result);
    }
}

static void edn_event(struct edn *edn, uint32_t event, int64_t process)
{
    static const char *const types[] = {
        [HISTORY_UNKNOWN] = "info", [HISTORY_OK] = "ok", [HISTORY_FAILED] = "fail"};
    const struct history_op *op = &edn->history->ops[edn->history->events[event]];
    uint32_t members = history_members(edn->history->service, op->function);
    bool invoked = op->invoked == event;
    /* Jepsen has no cas that returns the previous value. One that did not swap is a read of it. */
    bool unswapped =
        op->function == HISTORY_CAS && op->outcome == HISTORY_OK && op->result != op->expected;
    const char *function = history_function_name(op->function);

    if (unswapped || op->function == HISTORY_GET) {
        function = "read";
    } else if (op->function == HISTORY_PUT) {
        function = "write";
    }
    edn_begin(edn, invoked ? op->invoked_us : op->completed_us, process,
              invoked ? "invoke" : types[op->outcome], function);
    if ((members & HISTORY_HAS_KEY) != 0) {
        edn_name(edn, ", :key ", op->key);
    }
    edn_value(edn, op, unswapped || (members & HISTORY_HAS_VALUE) == 0,
              !invoked && op->outcome == HISTORY_OK);
    edn_name(edn, ", :client ", op->client);
    write_text(edn->out, "}\n");
}

void history_write_edn(const struct history_ops *history, struct bytes *out)
{
    struct edn edn = {.history = history, .out = out};
    size_t size = (history->name_count + (size_t)1) * sizeof(struct edn_use);
    struct edn_use *names = mem_get_zero(out->mem, size);

    if (names == NULL) {
        out->failed = true;
        return;
    }
    for (uint32_t i = 0; i < history->op_count && history->service == HISTORY_KV; i++) {
        if (!names[history->ops[i].key].written) {
            names[history->ops[i].key].written = true;
            edn_initial(&edn, history->ops[i].key);
        }
    }
    for (uint32_t event = 0; event < history->event_count; event++) {
        const struct history_op *op = &history->ops[history->events[event]];
        int64_t *process = &names[op->client].process;

        if (*process == 0) {
            *process = ++edn.process_count;
        }
        edn_event(&edn, event, *process);
        if (op->completed == event && op->outcome == HISTORY_UNKNOWN) {
            *process = 0; /* in Jepsen, a process never invokes again after :info */
        }
    }
    mem_put(out->mem, names, size);
}
