/* mit_why.c - turns the library's errors into a cause and a remedy. */
#include "base/minmax.h"
#include "live/kerberos/mit/mit.h"

#include <stdio.h>

#define MIT_ERRNO_MAX 4095 /* the library's own codes are far outside of 1 to this */

#define MIT_SKEW  "synchronise the clocks of both hosts and of the KDC, for example with NTP"
#define MIT_TRACE "set KRB5_TRACE=/dev/stderr to see the library's steps"

const char *mit_message(struct mit_call *call, krb5_error_code code, char buffer[MIT_TEXT_MAX])
{
    const char *message = call->mit->krb5_get_error_message(call->context, code);

    snprintf(buffer, MIT_TEXT_MAX, "%s", message);
    call->mit->krb5_free_error_message(call->context, message);
    return buffer;
}

void mit_fail_gss(struct mit_call *call, enum kerberos_outcome outcome, const char *advice,
                  struct mit_status status)
{
    bool specific = status.minor != 0 && (GSS_ROUTINE_ERROR(status.major) == GSS_S_FAILURE ||
                                          GSS_ROUTINE_ERROR(status.major) == GSS_S_NO_CRED);
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    OM_uint32 position = 0;
    OM_uint32 minor;

    (void)call->mit->gss_display_status(&minor, specific ? status.minor : status.major,
                                        specific ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, GSS_C_NO_OID,
                                        &position, &text);
    job_fail(call->result, outcome, "%s (%.*s)", advice, (int)MIN(text.length, MIT_TEXT_MAX),
             text.length == 0 ? "" : (const char *)text.value);
    (void)call->mit->gss_release_buffer(&minor, &text);
}

static const char *mit_advise_acceptor(krb5_error_code code)
{
    switch (code) {
    case KRB5KRB_AP_ERR_TKT_EXPIRED:
        return "the peer's ticket has expired: the peer must get a new one with kinit, or log in "
               "from a keytab. If its ticket is new, " MIT_SKEW;
    case KRB5KRB_AP_ERR_SKEW:
    case KRB5KRB_AP_ERR_TKT_NYV:
        return "the clock skew between the peer and this server is too great: " MIT_SKEW;
    case KRB5KRB_AP_ERR_REPEAT:
        return "the peer's token is a replay of an earlier login: find out which program sent it, "
               "and use TLS so that logins cannot be recorded";
    case KRB5KRB_AP_ERR_BADKEYVER:
    case KRB5KRB_AP_ERR_BAD_INTEGRITY:
        return "the peer's ticket and this server's keytab have different keys or key versions: "
               "compare `kvno PRINCIPAL` with `klist -kte KEYTAB`. Export the keytab again if it "
               "is older, and otherwise let the peer get a new ticket";
    case KRB5KRB_AP_ERR_ILL_CR_TKT:
        return "the peer's realm is trusted only through another realm: list that one under "
               "[capaths] in krb5.conf";
    case KRB5KRB_AP_ERR_NOKEY:
    case KRB5KRB_AP_ERR_NOT_US:
        return "this server's principal and keytab have no key for the peer's ticket: the peer "
               "must ask for the principal in this server's JAAS section, so check the host name "
               "that it connects to, and the encryption types in `klist -kte KEYTAB`";
    default:
        return "the peer's token is not a valid Kerberos ticket: check that the peer uses GSSAPI "
               "(Krb5LoginModule), or " MIT_TRACE;
    }
}

void mit_fail_accept(struct mit_call *call, struct mit_status status)
{
    krb5_error_code code = (krb5_error_code)status.minor;

    /* The library reports the keytab's system errors as a missing key, which leaves one file. */
    if (GSS_ROUTINE_ERROR(status.major) == GSS_S_FAILURE && code > 0 && code <= MIT_ERRNO_MAX) {
        mit_fail_gss(call, KERBEROS_UNUSABLE,
                     "cannot write the Kerberos replay cache: set the environment variable "
                     "KRB5RCACHEDIR to a directory that this server can write to",
                     status);
    } else {
        mit_fail_gss(call, KERBEROS_REFUSED, mit_advise_acceptor(code), status);
    }
}

static const char *mit_advise_initiator(krb5_error_code code)
{
    switch (code) {
    case KRB5_KDC_UNREACH:
    case KRB5_REALM_CANT_RESOLVE:
    case KRB5KDC_ERR_SVC_UNAVAILABLE:
        return NULL;
    case KRB5_REALM_UNKNOWN:
        return "no KDC is known for the realm: add a kdc line under [realms] in krb5.conf";
    case KRB5KDC_ERR_C_PRINCIPAL_UNKNOWN:
        return "the KDC does not know this principal: create it, or correct `principal` in the "
               "JAAS section";
    case KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN:
        return "the KDC does not know this service: connect to the host name in the server's "
               "principal, or set zookeeper.server.principal (clients) or "
               "quorum.auth.kerberos.servicePrincipal (servers)";
    case KRB5KDC_ERR_PREAUTH_FAILED:
    case KRB5_PREAUTH_FAILED:
    case KRB5KRB_AP_ERR_BAD_INTEGRITY:
    case KRB5_KT_KVNONOTFOUND:
        return "the keytab and the KDC have different keys or key versions: export the keytab "
               "again";
    case KRB5KRB_AP_ERR_SKEW:
    case KRB5KRB_AP_ERR_TKT_NYV:
    case KRB5_KDCREP_SKEW:
        return "the clock skew between this host and the KDC is too great: " MIT_SKEW;
    case KRB5KRB_AP_ERR_TKT_EXPIRED:
        return "the ticket-granting ticket has expired: run kinit, or log in from a keytab";
    default:
        return "see the KDC's log, or " MIT_TRACE;
    }
}

void mit_fail_fetch(struct mit_call *call, krb5_error_code code, krb5_const_principal principal)
{
    const char *advice = mit_advise_initiator(code);
    char text[MIT_TEXT_MAX];
    char name[MIT_NAME_MAX];

    (void)mit_message(call, code, text);
    job_fail(call->result, advice == NULL ? KERBEROS_UNAVAILABLE : KERBEROS_UNUSABLE,
             "cannot get a ticket for %.200s: %s (%s)", mit_unparse(call, principal, name),
             advice == NULL ? "the KDC cannot be reached: check that it runs, and that this host "
                              "can reach the address in krb5.conf"
                            : advice,
             text);
}
