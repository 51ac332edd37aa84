/* mit_call.c - loads the library, and prepares a call. */
#include "live/kerberos/mit/mit.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>

#define MIT_LIBRARY "libgssapi_krb5.so.2" /* libkrb5 is one of its dependencies */

/* Before glibc 2.34, these are in libdl, which the client library's users need not link. */
#pragma weak dlopen
#pragma weak dlsym
#pragma weak dlerror

static pthread_once_t mit_once = PTHREAD_ONCE_INIT;
static struct mit_library mit_library;
static char mit_problem[MIT_TEXT_MAX]; /* why the library is not loaded, or "" */

static void mit_load(void)
{
    static const struct {
        const char *name;
        size_t offset;
    } symbols[] = {
#define X(name) {#name, offsetof(struct mit_library, name)},
        MIT_SYMBOL_MAP(X)
#undef X
    };
    void *handle;

    if (dlopen == NULL || dlsym == NULL || dlerror == NULL) {
        snprintf(mit_problem, sizeof mit_problem,
                 "the program must be linked dynamically, with -ldl");
        return;
    }
    handle = dlopen(MIT_LIBRARY, RTLD_NOW | RTLD_LOCAL);
    for (size_t i = 0; i < sizeof symbols / sizeof symbols[0]; i++) {
        void *address = handle == NULL ? NULL : dlsym(handle, symbols[i].name);

        if (address == NULL) {
            const char *error = dlerror(); // NOLINT(concurrency-mt-unsafe): per thread in glibc

            snprintf(mit_problem, sizeof mit_problem, "%s", error == NULL ? MIT_LIBRARY : error);
            return;
        }
        memcpy((char *)&mit_library + symbols[i].offset, &address, sizeof address);
    }
}

bool kerberos_is_built(void)
{
    return true;
}

bool mit_copy(struct mit_call *call, const char *what, struct span text, char *buffer, size_t size)
{
    if (text.len >= size || (text.len > 0 && memchr(text.at, 0, text.len) != NULL)) {
        job_fail(call->result, KERBEROS_UNUSABLE,
                 "%s has more than %zu bytes, or contains a NUL character: correct it", what,
                 size - 1);
        return false;
    }
    snprintf(buffer, size, "%.*s", (int)text.len, text.len == 0 ? "" : (const char *)text.at);
    return true;
}

static bool mit_read_identity(struct mit_call *call, const struct kerberos_identity *identity)
{
    struct span principal = span_is(identity->principal, "*") ? span_text("") : identity->principal;
    struct span cache = identity->ticket_cache;

    if (cache.len == 0 && call->request->initiate) {
        const char *name = call->mit->krb5_cc_default_name(call->context);

        cache = span_text(name == NULL ? "" : name);
    }
    if (!mit_copy(call, "the principal", principal, call->principal, sizeof call->principal) ||
        !mit_copy(call, "keyTab", identity->keytab, call->keytab, sizeof call->keytab) ||
        !mit_copy(call, "ticketCache", cache, call->ticket_cache, sizeof call->ticket_cache)) {
        return false;
    }
    if (identity->keytab.len == 0) { /* after a failure, the empty name cannot be opened */
        (void)call->mit->krb5_kt_default_name(call->context, call->keytab, sizeof call->keytab);
    }
    return true;
}

bool mit_begin(struct mit_call *call, const struct kerberos_request *request,
               struct job_result *result)
{
    char text[MIT_TEXT_MAX];
    krb5_error_code code;

    pthread_once(&mit_once, mit_load);
    if (mit_problem[0] != '\0') {
        job_fail(result, KERBEROS_UNUSABLE,
                 "cannot load MIT's Kerberos library, which Krb5LoginModule (GSSAPI) needs: "
                 "install the package libgssapi-krb5-2 (%s)",
                 mit_problem);
        return false;
    }
    call->mit = &mit_library;
    call->context = NULL;
    call->request = request;
    call->result = result;
    code = call->mit->krb5_init_context(&call->context);
    if (code != 0) {
        job_fail(result, KERBEROS_UNUSABLE,
                 "cannot read the Kerberos configuration: correct /etc/krb5.conf, or the file "
                 "that java.security.krb5.conf or KRB5_CONFIG names (%s)",
                 mit_message(call, code, text));
        return false;
    }
    if (!mit_read_identity(call, &request->identity)) {
        mit_end(call);
        return false;
    }
    return true;
}

void mit_end(struct mit_call *call)
{
    call->mit->krb5_free_context(call->context);
}

krb5_principal mit_parse(struct mit_call *call, const char *name)
{
    krb5_principal principal = NULL;
    krb5_error_code code = call->mit->krb5_parse_name(call->context, name, &principal);
    char text[MIT_TEXT_MAX];

    if (code != 0) {
        job_fail(
            call->result, KERBEROS_UNUSABLE,
            "cannot use the principal %.200s: write it as NAME@REALM or SERVICE/HOST@REALM (%s)",
            name, mit_message(call, code, text));
        return NULL;
    }
    return principal;
}

const char *mit_unparse(struct mit_call *call, krb5_const_principal principal,
                        char buffer[MIT_NAME_MAX])
{
    char *name = NULL;

    buffer[0] = '\0';
    if (call->mit->krb5_unparse_name(call->context, principal, &name) == 0) {
        snprintf(buffer, MIT_NAME_MAX, "%s", name);
        call->mit->krb5_free_unparsed_name(call->context, name);
    }
    return buffer;
}
