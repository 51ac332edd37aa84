#include "cli/server/server_sasl.h"

#include "base/encoding.h"
#include "cli/server/check.h"
#include "cli/server/server_text.h"
#include "protocol/config/properties.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Read one byte more than the limit at most, so that a device or a wrong file cannot fill the
 * memory. Returns an errno. */
static int sasl_read_file(const char *path, struct bytes *out)
{
    FILE *file = fopen(path, "rb");
    int error = file == NULL ? errno : 0;

    if (file == NULL) {
        return error;
    }
    if (bytes_reserve(out, JAAS_TEXT_MAX + 1)) {
        out->len = fread(out->at, 1, JAAS_TEXT_MAX + 1, file);
    }
    error = out->failed ? ENOMEM : ferror(file) != 0 ? errno : 0;
    fclose(file);
    return error;
}

static const char *sasl_path_advice(struct span location, int error)
{
    const char *flaw = config_value_flaw(location);

    if (error == EACCES) {
        return "correct its owner or permissions";
    }
    return flaw != NULL ? flaw : "correct the path of the JAAS file, or remove the setting";
}

bool server_sasl_read_jaas(struct span location, struct bytes *out, char why[SERVER_JAAS_WHY])
{
    char copy[4096];
    const char *path = copy;
    struct bytes raw;
    struct bytes buffer;
    struct span text;
    int error;

    check_copy(copy, sizeof copy, location);
    path += path[0] == '=' ? 1 : 0;
    path += strncmp(path, "file:", 5) == 0 ? 5 : 0;
    bytes_init(&raw, out->mem);
    bytes_init(&buffer, out->mem);
    error = sasl_read_file(path, &raw);
    text = bytes_span(&raw);
    why[0] = '\0';
    if (error != 0) {
        snprintf(why, SERVER_JAAS_WHY, "%s cannot be read: %.80s; %.200s", path, strerror(error),
                 sasl_path_advice(location, error));
    } else if (raw.len > JAAS_TEXT_MAX) {
        snprintf(why, SERVER_JAAS_WHY, "%s is longer than %u bytes", path, JAAS_TEXT_MAX);
    } else if (encoding_plain(&text, &buffer) != ERR_OK) {
        snprintf(why, SERVER_JAAS_WHY, "%s " ENCODING_WHY, path);
    } else {
        bytes_raw(out, text.at, text.len);
    }
    bytes_drop(&raw);
    bytes_drop(&buffer);
    return why[0] == '\0';
}

bool server_sasl_add_jaas(char *text, size_t capacity, char why[SERVER_JAAS_WHY])
{
    struct mem_heap heap;
    struct properties pairs;
    struct bytes jaas;
    char location[4096] = "";
    bool fine;

    mem_heap_init(&heap, UINT64_MAX);
    properties_init(&pairs, &heap.mem, span_text(text));
    while (properties_next(&pairs) == ERR_OK) {
        if (span_is(pairs.key, CONFIG_JAAS_FILE_KEY) ||
            span_is(pairs.key, "zookeeper." CONFIG_JAAS_FILE_KEY)) {
            check_copy(location, sizeof location, pairs.value);
        }
    }
    properties_drop(&pairs);
    if (location[0] == '\0') {
        return true;
    }
    bytes_init(&jaas, &heap.mem);
    /* A value loses its leading white space, which would change the numbers of the lines. */
    bytes_raw(&jaas, "/**/", 4);
    fine = server_sasl_read_jaas(span_text(location), &jaas, why);
    bytes_u8(&jaas, 0);
    if (fine &&
        (jaas.failed || !server_text_add(text, capacity, CONFIG_JAAS_KEY, (const char *)jaas.at))) {
        snprintf(why, SERVER_JAAS_WHY, "%s does not fit into memory", location);
        fine = false;
    }
    bytes_drop(&jaas);
    return fine;
}

const char *server_sasl_login_text(const struct effect *trace, uint32_t suppressed, char *buffer,
                                   size_t size)
{
    struct text text;

    text_init(&text, buffer, size);
    text_format(&text, "session 0x%" PRIx64 " logged in with %s as sasl:", trace->a,
                sasl_mechanism_name((enum sasl_mechanism)trace->b));
    text_quoted(&text, trace->bytes);
    text_str(&text, trace->c != 0 ? ", a super user" : "");
    if (suppressed > 0) {
        text_format(&text, " (%u more logins since the last such line)", suppressed);
    }
    return "INFO";
}

const char *server_sasl_acls_text(const struct effect *trace, char *buffer, size_t size)
{
    snprintf(buffer, size,
             "znodes with an ACL entry of the scheme sasl: %" PRIu64
             ". This server accepts no SASL logins, so these entries admit none of its clients. "
             "Set " CONFIG_JAAS_FILE_KEY " to a JAAS file with a Server section, or change the "
             "ACLs as a super user (docs/operate/sasl.md)",
             trace->a);
    return "WARN";
}
