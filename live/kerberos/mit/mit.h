/* mit.h - private to live/kerberos/mit/: the backend on MIT's libgssapi_krb5 and libkrb5. */
#ifndef LIVE_KERBEROS_MIT_MIT_H
#define LIVE_KERBEROS_MIT_MIT_H

#include "live/kerberos/backend.h"

#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <krb5.h>
#include <profile.h>

/* The functions and variables that are looked up in the library. */
#define MIT_SYMBOL_MAP(X)              \
    X(GSS_KRB5_NT_PRINCIPAL_NAME)      \
    X(gss_accept_sec_context)          \
    X(gss_acquire_cred_from)           \
    X(gss_delete_sec_context)          \
    X(gss_display_name)                \
    X(gss_display_status)              \
    X(gss_export_sec_context)          \
    X(gss_import_name)                 \
    X(gss_import_sec_context)          \
    X(gss_init_sec_context)            \
    X(gss_inquire_context)             \
    X(gss_mech_krb5)                   \
    X(gss_mech_set_krb5)               \
    X(gss_release_buffer)              \
    X(gss_release_cred)                \
    X(gss_release_name)                \
    X(gss_unwrap)                      \
    X(gss_wrap)                        \
    X(krb5_build_principal_ext)        \
    X(krb5_cc_close)                   \
    X(krb5_cc_default_name)            \
    X(krb5_cc_destroy)                 \
    X(krb5_cc_get_principal)           \
    X(krb5_cc_get_name)                \
    X(krb5_cc_initialize)              \
    X(krb5_cc_new_unique)              \
    X(krb5_cc_resolve)                 \
    X(krb5_cc_retrieve_cred)           \
    X(krb5_cc_store_cred)              \
    X(krb5_copy_creds)                 \
    X(krb5_copy_principal)             \
    X(krb5_free_context)               \
    X(krb5_free_cred_contents)         \
    X(krb5_free_creds)                 \
    X(krb5_free_default_realm)         \
    X(krb5_free_enctypes)              \
    X(krb5_free_error_message)         \
    X(krb5_free_host_realm)            \
    X(krb5_free_keytab_entry_contents) \
    X(krb5_free_principal)             \
    X(krb5_free_unparsed_name)         \
    X(krb5_get_credentials)            \
    X(krb5_get_default_realm)          \
    X(krb5_get_error_message)          \
    X(krb5_get_host_realm)             \
    X(krb5_get_init_creds_keytab)      \
    X(krb5_get_permitted_enctypes)     \
    X(krb5_get_profile)                \
    X(krb5_get_renewed_creds)          \
    X(krb5_init_context)               \
    X(krb5_kt_add_entry)               \
    X(krb5_kt_close)                   \
    X(krb5_kt_default_name)            \
    X(krb5_kt_end_seq_get)             \
    X(krb5_kt_next_entry)              \
    X(krb5_kt_resolve)                 \
    X(krb5_kt_start_seq_get)           \
    X(krb5_parse_name)                 \
    X(krb5_principal_compare)          \
    X(krb5_unparse_name)               \
    X(profile_abandon)                 \
    X(profile_get_boolean)             \
    X(profile_get_string)              \
    X(profile_release_string)

struct mit_library {
#define X(name) typeof(name) *(name);
    MIT_SYMBOL_MAP(X)
#undef X
};

#define MIT_NAME_MAX 1025u /* bytes of a principal, with its NUL */
#define MIT_PATH_MAX 4096u
#define MIT_TEXT_MAX 400u /* bytes of the library's message */

/* One call of the backend. A function that takes it and returns false or NULL has set `result`. */
struct mit_call {
    const struct mit_library *mit;
    krb5_context context;
    const struct kerberos_request *request;
    struct job_result *result;
    char principal[MIT_NAME_MAX]; /* the identity's; "": any */
    char keytab[MIT_PATH_MAX];    /* the identity's, or the default */
    char ticket_cache[MIT_PATH_MAX];
};

struct backend_ticket {
    const struct mit_library *mit;
    krb5_context context; /* only for freeing `credentials` */
    krb5_creds *credentials;
};

/* ---- mit_call.c ---- */
/* Load the library if necessary, and read krb5.conf. */
bool mit_begin(struct mit_call *call, const struct kerberos_request *request,
               struct job_result *result);
void mit_end(struct mit_call *call);
/* Copy a setting into `buffer` as a C string. `what` names it in the reason. */
bool mit_copy(struct mit_call *call, const char *what, struct span text, char *buffer, size_t size);
/* The caller frees the principal. */
krb5_principal mit_parse(struct mit_call *call, const char *name);
/* Returns `buffer`. */
const char *mit_unparse(struct mit_call *call, krb5_const_principal principal,
                        char buffer[MIT_NAME_MAX]);

/* ---- mit_why.c: each function sets the result to a failure ---- */
/* The library's message for the last error. Returns `buffer`. */
const char *mit_message(struct mit_call *call, krb5_error_code code, char buffer[MIT_TEXT_MAX]);
struct mit_status {
    OM_uint32 major, minor;
};
/* `advice` followed by the library's message. */
void mit_fail_gss(struct mit_call *call, enum kerberos_outcome outcome, const char *advice,
                  struct mit_status status);
/* gss_accept_sec_context has failed. */
void mit_fail_accept(struct mit_call *call, struct mit_status status);
/* The KDC has not issued a ticket for `principal`, as a client or as a service. */
void mit_fail_fetch(struct mit_call *call, krb5_error_code code, krb5_const_principal principal);

/* ---- mit_files.c ---- */
/* An identity's keys, in a keytab in memory. */
struct mit_keys {
    krb5_principal principal; /* the identity's; the keytab's first if the identity names none */
    krb5_keytab keytab;
    char name[48]; /* of `keytab` */
};
/* Read the keys of the identity's principal, or all keys if it names none. After success, the
 * caller drops them. */
bool mit_read_keytab(struct mit_call *call, struct mit_keys *keys);
void mit_keys_drop(struct mit_call *call, struct mit_keys *keys);
/* The unexpired ticket-granting ticket in the ticket cache. */
struct backend_ticket *mit_read_ticket_cache(struct mit_call *call);

/* ---- mit_ticket.c ---- */
/* A ticket with a copy of `credentials`. */
struct backend_ticket *mit_ticket_make(struct mit_call *call, const krb5_creds *credentials);
/* A new ticket cache in memory that holds only `ticket`. The caller destroys it. */
krb5_ccache mit_ticket_store(struct mit_call *call, const struct backend_ticket *ticket);

#endif
