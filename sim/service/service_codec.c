#include "sim/service/service_in.h"

#include "base/array.h"
#include "base/hash.h"
#include "sim/service/service_wire.h"

/* service_codec.c - requests and replies as records, for traces, diagrams and triggers. */

/* `id` comes first in each, and the others follow in the order of the scenario's verbs. */
static const struct guest_field id_fields[] = {{.name = "id", .at = SERVICE_AT_ID, .bytes = 8}};
static const struct guest_field value_fields[] = {{.name = "id"}, {.name = "value"}};
static const struct guest_field cas_fields[] = {
    {.name = "id"}, {.name = "expected"}, {.name = "value"}};
static const struct guest_field ok_fields[] = {
    {.name = "id", .at = SERVICE_AT_ID, .bytes = 8},
    {.name = "value", .at = SERVICE_AT_REPLY_VALUE, .bytes = 8}};

#define RECORD(name, fields) {name, fields, ARRAY_COUNT(fields)}
static const struct guest_record requests[] = {
    [SERVICE_GET] = RECORD("CLIENT_GET", id_fields),
    [SERVICE_PUT] = RECORD("CLIENT_PUT", value_fields),
    [SERVICE_CAS] = RECORD("CLIENT_CAS", cas_fields),
    [SERVICE_APPEND] = RECORD("CLIENT_APPEND", value_fields),
    [SERVICE_READ] = RECORD("CLIENT_READ", id_fields),
    [SERVICE_ADD] = RECORD("CLIENT_ADD", value_fields),
    [SERVICE_ACQUIRE] = RECORD("CLIENT_ACQUIRE", id_fields),
    [SERVICE_RELEASE] = RECORD("CLIENT_RELEASE", id_fields),
};
static const struct guest_record replies[] = {
    [SERVICE_OK] = RECORD("CLIENT_OK", ok_fields),
    [SERVICE_FAILED] = RECORD("CLIENT_FAILED", id_fields),
    [SERVICE_UNKNOWN] = RECORD("CLIENT_UNKNOWN", id_fields),
};

uint32_t service_records(const struct service_whole *whole, struct guest_record *records)
{
    uint32_t count = 0;

    for (const enum service_op *op = service_ops_of(whole); *op != 0; op++) {
        records[count++] = requests[*op];
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(replies); i++) {
        records[count++] = replies[i];
    }
    return count;
}

/* The key leaves out ids and values, which change whenever an earlier operation is removed. */
static void fill(struct sim_record *record, const struct guest_record *kind, uint64_t id,
                 int64_t expected, int64_t value)
{
    *record = (struct sim_record){.name = kind->name,
                                  .key = hash_bytes(span_text(kind->name), 0),
                                  .field_count = kind->field_count,
                                  .essential = true};
    for (uint32_t i = 0; i < kind->field_count; i++) {
        record->fields[i].name = kind->fields[i].name;
        record->fields[i].value = i == 0                       ? (int64_t)id
                                  : i + 1 == kind->field_count ? value
                                                               : expected;
    }
}

static size_t cut(void *state, bool from_dialer, struct span input, struct sim_record *record)
{
    struct service_request request;
    struct service_reply reply;
    struct span values;

    (void)state;
    (void)from_dialer;
    if (service_decode_request(input, &request)) {
        fill(record, &requests[request.op], request.id, request.expected, request.value);
    } else if (service_decode_reply(input, &reply, &values)) {
        fill(record, &replies[reply.fate], reply.id, 0, reply.value);
    } else {
        return 0;
    }
    return input.len;
}

static void words(const struct sim *sim, struct span bytes, struct text *text)
{
    struct service_request request;
    struct service_reply reply;
    struct span values;

    if (service_decode_request(bytes, &request) && request.key[0] != 0) {
        text_str(text, " key=");
        text_quoted(text, span_text(request.key));
    }
    if (!service_decode_reply(bytes, &reply, &values)) {
        return;
    }
    if (reply.value_count > 0) {
        text_format(text, " values=%u", reply.value_count);
    }
    if (reply.has_leader && reply.leader < sim_count(sim)) {
        text_format(text, " leader=%s", sim_name(sim, reply.leader));
    }
}

const struct sim_shared_codec service_codec = {{.name = "service", .cut = cut}, words};
