/* mit_step.c - the steps of SASL's GSSAPI mechanism (RFC 4752), without a security layer.
 *
 * The state between two steps is one byte for the phase, followed by the exported context. It
 * comes back from the process, never from the peer. */
#include "base/minmax.h"
#include "base/strings.h"
#include "live/kerberos/mit/mit.h"

#include <stdio.h>

#define MIT_NO_LAYER     1u /* the bit in the first byte of the offer and of the choice */
#define MIT_HEADER_BYTES 4u /* that byte, and a buffer size that only a security layer needs */

/* The token that the next step expects. */
enum mit_phase {
    MIT_AWAIT_EMPTY = 1, /* acceptor: the peer has checked the mutual authentication */
    MIT_AWAIT_CHOICE,    /* acceptor */
    MIT_AWAIT_OFFER      /* initiator */
};

static gss_buffer_desc mit_buffer(struct span span)
{
    return (gss_buffer_desc){.length = span.len, .value = (void *)(uintptr_t)span.at};
}

/* Append the library's buffer to `to`, and free it. */
static void mit_move(struct mit_call *call, gss_buffer_desc *buffer, struct bytes *to)
{
    OM_uint32 minor;

    bytes_raw(to, buffer->value, buffer->length);
    (void)call->mit->gss_release_buffer(&minor, buffer);
}

/* Returns whether a call that depends on neither the peer nor the settings has succeeded. */
static bool mit_expect(struct mit_call *call, struct mit_status status)
{
    if (status.major != GSS_S_COMPLETE) {
        mit_fail_gss(call, KERBEROS_UNUSABLE,
                     "the Kerberos library has failed: set KRB5_TRACE=/dev/stderr to see its steps",
                     status);
    }
    return status.major == GSS_S_COMPLETE;
}

static void mit_suspend(struct mit_call *call, gss_ctx_id_t *context, enum mit_phase phase)
{
    gss_buffer_desc exported = GSS_C_EMPTY_BUFFER;
    struct mit_status status;

    status.major = call->mit->gss_export_sec_context(&status.minor, context, &exported);
    if (mit_expect(call, status)) {
        bytes_u8(&call->result->state, (uint8_t)phase);
        mit_move(call, &exported, &call->result->state);
        call->result->outcome = KERBEROS_SEND;
    }
}

static bool mit_import_name(struct mit_call *call, const char *text, gss_name_t *name)
{
    gss_buffer_desc buffer = mit_buffer(span_text(text));
    struct mit_status status;

    status.major = call->mit->gss_import_name(&status.minor, &buffer,
                                              *call->mit->GSS_KRB5_NT_PRINCIPAL_NAME, name);
    return mit_expect(call, status);
}

/* Append the principal of the context's initiator, or of its acceptor. */
static bool mit_get_name(struct mit_call *call, gss_ctx_id_t context, bool initiator,
                         struct bytes *to)
{
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    gss_name_t name = GSS_C_NO_NAME;
    struct mit_status status;
    OM_uint32 minor;

    status.major =
        call->mit->gss_inquire_context(&status.minor, context, initiator ? &name : NULL,
                                       initiator ? NULL : &name, NULL, NULL, NULL, NULL, NULL);
    if (status.major == GSS_S_COMPLETE) {
        status.major = call->mit->gss_display_name(&status.minor, name, &text, NULL);
    }
    mit_move(call, &text, to);
    (void)call->mit->gss_release_name(&minor, &name);
    return mit_expect(call, status);
}

static bool mit_wrap(struct mit_call *call, gss_ctx_id_t context, struct span message)
{
    gss_buffer_desc plain = mit_buffer(message);
    gss_buffer_desc wrapped = GSS_C_EMPTY_BUFFER;
    struct mit_status status;

    status.major =
        call->mit->gss_wrap(&status.minor, context, 0, GSS_C_QOP_DEFAULT, &plain, NULL, &wrapped);
    mit_move(call, &wrapped, &call->result->token);
    return mit_expect(call, status);
}

/* Check the peer's offer or choice, and append its content to `message`. */
static bool mit_unwrap(struct mit_call *call, gss_ctx_id_t context, struct bytes *message)
{
    gss_buffer_desc wrapped = mit_buffer(call->request->token);
    gss_buffer_desc plain = GSS_C_EMPTY_BUFFER;
    struct mit_status status;

    status.major = call->mit->gss_unwrap(&status.minor, context, &wrapped, &plain, NULL, NULL);
    mit_move(call, &plain, message);
    if (status.major != GSS_S_COMPLETE) {
        mit_fail_gss(call, KERBEROS_REFUSED,
                     "the peer has not proved that it has the ticket's key: check that its JAAS "
                     "file has a section for this login, with Krb5LoginModule",
                     status);
        return false;
    }
    if (message->len < MIT_HEADER_BYTES) {
        job_fail(call->result, KERBEROS_REFUSED,
                 "the peer's message about security layers is too short: check its SASL library");
        return false;
    }
    return true;
}

static void mit_succeed(struct mit_call *call)
{
    char *realm = NULL;

    if (call->mit->krb5_get_default_realm(call->context, &realm) == 0) {
        bytes_str(&call->result->default_realm, realm);
        call->mit->krb5_free_default_realm(call->context, realm);
    }
    call->result->outcome = KERBEROS_DONE;
}

/* ---- the acceptor ---- */

static void mit_offer(struct mit_call *call, gss_ctx_id_t *context)
{
    static const uint8_t offer[MIT_HEADER_BYTES] = {MIT_NO_LAYER};

    if (mit_wrap(call, *context, span_make(offer, sizeof offer))) {
        mit_suspend(call, context, MIT_AWAIT_CHOICE);
    }
}

/* The credentials are for Kerberos alone. The library therefore refuses SPNEGO, and IAKERB, for
 * which an acceptor would contact the KDC. It also keeps the replay cache.
 *
 * With a name, the library would insist on the key version in the ticket. Java does not, and
 * keytabs that ktutil has made from a password often have another one. Without a name, the library
 * tries every key, so it gets only those of the identity. */
static bool mit_acquire_keys(struct mit_call *call, gss_cred_id_t *credentials)
{
    struct mit_keys keys;
    gss_key_value_element_desc keytab = {.key = "keytab", .value = keys.name};
    gss_key_value_set_desc store = {.count = 1, .elements = &keytab};
    struct mit_status status;

    if (!mit_read_keytab(call, &keys)) {
        return false;
    }
    status.major = call->mit->gss_acquire_cred_from(&status.minor, GSS_C_NO_NAME, GSS_C_INDEFINITE,
                                                    *call->mit->gss_mech_set_krb5, GSS_C_ACCEPT,
                                                    &store, credentials, NULL, NULL);
    mit_keys_drop(call, &keys);
    return mit_expect(call, status);
}

static void mit_accept(struct mit_call *call, gss_ctx_id_t *context)
{
    gss_buffer_desc token = mit_buffer(call->request->token);
    gss_buffer_desc reply = GSS_C_EMPTY_BUFFER;
    gss_cred_id_t keys = GSS_C_NO_CREDENTIAL;
    struct mit_status status;
    OM_uint32 flags = 0;
    OM_uint32 minor;

    if (!mit_acquire_keys(call, &keys)) {
        return;
    }
    status.major = call->mit->gss_accept_sec_context(&status.minor, context, keys, &token,
                                                     GSS_C_NO_CHANNEL_BINDINGS, NULL, NULL, &reply,
                                                     &flags, NULL, NULL);
    mit_move(call, &reply, &call->result->token);
    if (status.major != GSS_S_COMPLETE) { /* Kerberos needs one token, except in DCE's variant */
        mit_fail_accept(call, status);
    } else if ((flags & GSS_C_ANON_FLAG) != 0) {
        job_fail(call->result, KERBEROS_REFUSED,
                 "the peer's ticket is anonymous: it must log in as a principal");
    } else if (call->result->token.len > 0) {
        mit_suspend(call, context, MIT_AWAIT_EMPTY);
    } else {
        mit_offer(call, context);
    }
    (void)call->mit->gss_release_cred(&minor, &keys);
}

static void mit_take_choice(struct mit_call *call, gss_ctx_id_t context, struct bytes *choice)
{
    struct job_result *result = call->result;
    char name[MIT_NAME_MAX];
    struct span wish;

    if (!mit_unwrap(call, context, choice) || !mit_get_name(call, context, true, &result->name) ||
        !mit_copy(call, "the peer's principal", bytes_span(&result->name), name, sizeof name)) {
        return;
    }
    wish = bytes_tail(choice, MIT_HEADER_BYTES);
    /* The buffer size must be 0 by the RFC, but Java sends its own. */
    if (choice->at[0] != MIT_NO_LAYER) {
        job_fail(result, KERBEROS_REFUSED,
                 "%.200s has chosen a SASL security layer, which ZooKeeper does not have: set its "
                 "quality of protection to auth, and use TLS",
                 name);
    } else if (wish.len > 0 && !span_is(wish, name)) {
        job_fail(result, KERBEROS_REFUSED,
                 "%.200s wants to act as %.*s: its authorization id must be empty, or its "
                 "principal with the realm",
                 name, (int)MIN(wish.len, 200), (const char *)wish.at);
    } else {
        mit_succeed(call);
    }
}

/* ---- the initiator ---- */

/* The cache has no ticket-granting ticket, and the client keytab is empty, so the library cannot
 * contact the KDC. */
static bool mit_acquire_ticket(struct mit_call *call, krb5_ccache cache, gss_cred_id_t *ticket)
{
    char name[MIT_TEXT_MAX];
    gss_key_value_element_desc places[] = {
        {.key = "ccache", .value = name},
        {.key = "client_keytab", .value = "MEMORY:terrarium-empty"},
    };
    gss_key_value_set_desc store = {.count = 2, .elements = places};
    struct mit_status status;

    snprintf(name, sizeof name, "MEMORY:%s", call->mit->krb5_cc_get_name(call->context, cache));
    status.major = call->mit->gss_acquire_cred_from(&status.minor, GSS_C_NO_NAME, GSS_C_INDEFINITE,
                                                    *call->mit->gss_mech_set_krb5, GSS_C_INITIATE,
                                                    &store, ticket, NULL, NULL);
    return mit_expect(call, status);
}

/* Like Java, it does not ask for mutual authentication. The acceptor's offer proves the key. */
static void mit_initiate(struct mit_call *call, const struct backend_ticket *ticket,
                         gss_ctx_id_t *context)
{
    krb5_ccache cache = mit_ticket_store(call, ticket);
    gss_buffer_desc token = GSS_C_EMPTY_BUFFER;
    gss_cred_id_t credentials = GSS_C_NO_CREDENTIAL;
    gss_name_t service = GSS_C_NO_NAME;
    char name[MIT_NAME_MAX];
    struct mit_status status;
    OM_uint32 minor;

    if (cache == NULL) {
        return;
    }
    if (mit_import_name(call, mit_unparse(call, ticket->credentials->server, name), &service) &&
        mit_acquire_ticket(call, cache, &credentials)) {
        status.major = call->mit->gss_init_sec_context(&status.minor, credentials, context, service,
                                                       *call->mit->gss_mech_krb5, GSS_C_INTEG_FLAG,
                                                       0, GSS_C_NO_CHANNEL_BINDINGS,
                                                       GSS_C_NO_BUFFER, NULL, &token, NULL, NULL);
        mit_move(call, &token, &call->result->token);
        if (GSS_ERROR(status.major) && (krb5_error_code)status.minor == KRB5KRB_AP_ERR_TKT_NYV) {
            /* The library hides a clock that is behind the KDC's until the ticket is used. */
            mit_fail_fetch(call, KRB5KRB_AP_ERR_TKT_NYV, ticket->credentials->server);
        } else if (mit_expect(call, status)) {
            mit_suspend(call, context, MIT_AWAIT_OFFER);
        }
    }
    if (call->result->outcome != KERBEROS_SEND && backend_ticket_end_ms(ticket) <= job_now_ms()) {
        call->result->outcome = KERBEROS_UNAVAILABLE; /* it has expired during this call */
    }
    (void)call->mit->gss_release_cred(&minor, &credentials);
    (void)call->mit->gss_release_name(&minor, &service);
    (void)call->mit->krb5_cc_destroy(call->context, cache);
}

static void mit_take_offer(struct mit_call *call, gss_ctx_id_t context, struct bytes *message)
{
    if (!mit_unwrap(call, context, message)) {
        return;
    }
    if (message->len != MIT_HEADER_BYTES || (message->at[0] & MIT_NO_LAYER) == 0) {
        job_fail(call->result, KERBEROS_REFUSED,
                 "the server requires a SASL security layer, which ZooKeeper does not have: set "
                 "its quality of protection to auth, and use TLS");
        return;
    }
    /* Apache's servers compare the authorization id with the principal, so it is not left out. */
    bytes_clear(message);
    bytes_u32(message, MIT_NO_LAYER << 24);
    if (mit_get_name(call, context, true, message) &&
        mit_wrap(call, context, bytes_span(message)) &&
        mit_get_name(call, context, false, &call->result->name)) {
        mit_succeed(call);
    }
}

/* ---- both ---- */

static void mit_resume(struct mit_call *call, gss_ctx_id_t *context)
{
    struct span state = call->request->state;
    gss_buffer_desc exported = mit_buffer(span_make(state.at + 1, state.len - 1));
    struct mit_status status;
    struct bytes message;

    status.major = call->mit->gss_import_sec_context(&status.minor, &exported, context);
    if (!mit_expect(call, status)) {
        return;
    }
    bytes_init(&message, call->result->token.mem);
    if (state.at[0] == MIT_AWAIT_OFFER && call->request->initiate) {
        mit_take_offer(call, *context, &message);
    } else if (state.at[0] == MIT_AWAIT_CHOICE && !call->request->initiate) {
        mit_take_choice(call, *context, &message);
    } else if (state.at[0] == MIT_AWAIT_EMPTY && call->request->token.len == 0) {
        mit_offer(call, context);
    } else {
        job_fail(call->result, KERBEROS_REFUSED,
                 "the peer has sent a token where RFC 4752 has none: check its SASL library");
    }
    bytes_drop(&message);
}

void backend_step(const struct kerberos_request *request, const struct backend_ticket *ticket,
                  struct job_result *result)
{
    gss_ctx_id_t context = GSS_C_NO_CONTEXT;
    struct mit_call call;
    OM_uint32 minor;

    if (!mit_begin(&call, request, result)) {
        return;
    }
    if (request->state.len > 0) {
        mit_resume(&call, &context);
    } else if (request->initiate) {
        mit_initiate(&call, ticket, &context);
    } else {
        mit_accept(&call, &context);
    }
    if (context != GSS_C_NO_CONTEXT) {
        (void)call.mit->gss_delete_sec_context(&minor, &context, GSS_C_NO_BUFFER);
    }
    mit_end(&call);
}
