#include "base/codec/kerberos_message.h"

void kerberos_request_post(struct fx *fx, const struct kerberos_request *request)
{
    struct bytes out;

    bytes_init(&out, fx->mem);
    bytes_u64(&out, request->tag);
    bytes_bool(&out, request->initiate);
    bytes_bool(&out, request->urgent);
    bytes_bool(&out, request->canonicalize);
    bytes_buffer(&out, request->identity.principal);
    bytes_buffer(&out, request->identity.keytab);
    bytes_buffer(&out, request->identity.ticket_cache);
    bytes_bool(&out, request->identity.use_keytab);
    bytes_bool(&out, request->identity.use_ticket_cache);
    bytes_buffer(&out, request->target);
    bytes_buffer(&out, request->state);
    bytes_buffer(&out, request->token);
    if (out.failed) {
        fx->failed = true;
    } else {
        fx_post(fx, KERBEROS_PROCESS, bytes_span(&out));
    }
    bytes_drop(&out);
}

bool kerberos_response_read(const struct input *in, struct kerberos_response *response)
{
    struct kerberos_response read;
    struct reader reader;
    uint8_t outcome;

    if (in->kind != IN_POST || in->post.from != KERBEROS_PROCESS) {
        return false;
    }
    reader_init(&reader, in->post.span, READER_MAX_WHOLE);
    read.tag = reader_u64(&reader);
    outcome = reader_u8(&reader);
    read.state = reader_buffer(&reader, NULL);
    read.token = reader_buffer(&reader, NULL);
    read.name = reader_buffer(&reader, NULL);
    read.default_realm = reader_buffer(&reader, NULL);
    read.reason = reader_buffer(&reader, NULL);
    if (reader_finish(&reader) != ERR_OK || outcome > KERBEROS_UNAVAILABLE) {
        return false;
    }
    read.outcome = (enum kerberos_outcome)outcome;
    *response = read;
    return true;
}

bool kerberos_request_read(struct span datagram, struct kerberos_request *request)
{
    struct kerberos_request read;
    struct reader reader;

    reader_init(&reader, datagram, READER_MAX_WHOLE);
    read.tag = reader_u64(&reader);
    read.initiate = reader_bool(&reader);
    read.urgent = reader_bool(&reader);
    read.canonicalize = reader_bool(&reader);
    read.identity.principal = reader_buffer(&reader, NULL);
    read.identity.keytab = reader_buffer(&reader, NULL);
    read.identity.ticket_cache = reader_buffer(&reader, NULL);
    read.identity.use_keytab = reader_bool(&reader);
    read.identity.use_ticket_cache = reader_bool(&reader);
    read.target = reader_buffer(&reader, NULL);
    read.state = reader_buffer(&reader, NULL);
    read.token = reader_buffer(&reader, NULL);
    if (reader_finish(&reader) != ERR_OK) {
        return false;
    }
    *request = read;
    return true;
}

void kerberos_response_write(struct bytes *out, const struct kerberos_response *response)
{
    bytes_u64(out, response->tag);
    bytes_u8(out, (uint8_t)response->outcome);
    bytes_buffer(out, response->state);
    bytes_buffer(out, response->token);
    bytes_buffer(out, response->name);
    bytes_buffer(out, response->default_realm);
    bytes_buffer(out, response->reason);
}
