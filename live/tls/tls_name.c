/* tls_name.c - formats the name in a certificate as Java does.
 *
 * ACLs of the scheme x509 and X509AuthenticationProvider.superUser contain names exactly as
 * Apache's servers formatted them. RFC 2253 leaves choices, and Java's differ from OpenSSL's: only
 * nine attributes have names, all others are OIDs with their encoding in hex; "=" and "#" are
 * always escaped.
 * Source: the JDK's sun.security.x509.AVA.toRFC2253String, X500Name.generateRFC2253DN. */
#include "base/text.h"
#include "live/tls/tls_state.h"

#include <openssl/x509.h>

static const struct {
    int number;
    const char *word;
} name_words[] = {{NID_commonName, "CN"},
                  {NID_countryName, "C"},
                  {NID_localityName, "L"},
                  {NID_stateOrProvinceName, "ST"},
                  {NID_organizationName, "O"},
                  {NID_organizationalUnitName, "OU"},
                  {NID_streetAddress, "STREET"},
                  {NID_domainComponent, "DC"},
                  {NID_userId, "UID"}};
#define NAME_WORDS (sizeof name_words / sizeof name_words[0])

static bool name_is_blank(uint8_t c)
{
    return c == ' ' || c == '\r';
}

static void name_put_text(struct text *out, struct span value)
{
    size_t first = 0;
    size_t last = value.len;

    while (first < value.len && name_is_blank(value.at[first])) {
        first++;
    }
    while (last > 0 && name_is_blank(value.at[last - 1])) {
        last--;
    }
    for (size_t i = 0; i < value.len; i++) {
        char c = (char)value.at[i];

        if (c == '\0') {
            text_str(out, "\\00");
            continue;
        }
        if (strchr(",=+<>#;\"\\", c) != NULL || i < first || i >= last) {
            text_char(out, '\\');
        }
        text_char(out, c);
    }
}

/* "#" and the whole value, type and length included, in hex. */
static void name_put_hex(struct text *out, const ASN1_STRING *value)
{
    static const char digits[] = "0123456789abcdef";
    ASN1_TYPE *typed = ASN1_TYPE_new();
    unsigned char *der = NULL;
    int len = 0;

    if (typed != NULL && ASN1_TYPE_set1(typed, ASN1_STRING_type(value), value) == 1) {
        len = i2d_ASN1_TYPE(typed, &der);
    }
    text_char(out, '#');
    for (int i = 0; i < len; i++) {
        text_char(out, digits[der[i] >> 4]);
        text_char(out, digits[der[i] & 15]);
    }
    OPENSSL_free(der);
    ASN1_TYPE_free(typed);
}

static bool name_has_text(const ASN1_STRING *value)
{
    switch (ASN1_STRING_type(value)) {
    case V_ASN1_PRINTABLESTRING:
    case V_ASN1_T61STRING:
    case V_ASN1_IA5STRING:
    case V_ASN1_GENERALSTRING:
    case V_ASN1_BMPSTRING:
    case V_ASN1_UTF8STRING:
        return true;
    default:
        return false;
    }
}

static void name_put_entry(struct text *out, const X509_NAME_ENTRY *entry)
{
    const ASN1_OBJECT *type = X509_NAME_ENTRY_get_object(entry);
    const ASN1_STRING *value = X509_NAME_ENTRY_get_data(entry);
    unsigned char *utf8 = NULL;
    char number[128] = "";
    size_t i = 0;
    int len;

    while (i < NAME_WORDS && name_words[i].number != OBJ_obj2nid(type)) {
        i++;
    }
    if (i == NAME_WORDS) {
        OBJ_obj2txt(number, sizeof number, type, 1);
    }
    text_str(out, i == NAME_WORDS ? number : name_words[i].word);
    text_char(out, '=');
    len = i < NAME_WORDS && name_has_text(value) ? ASN1_STRING_to_UTF8(&utf8, value) : -1;
    if (len < 0) {
        name_put_hex(out, value);
    } else {
        name_put_text(out, span_make(utf8, (size_t)len));
    }
    OPENSSL_free(utf8);
}

bool tls_print_name(const X509_NAME *name, char *to, size_t capacity)
{
    int count = X509_NAME_entry_count(name);
    struct text out;

    text_init(&out, to, capacity);
    /* From the last part to the first; attributes of one part keep their order. */
    for (int end = count; end > 0;) {
        int begin = end - 1;

        while (begin > 0 && X509_NAME_ENTRY_set(X509_NAME_get_entry(name, begin - 1)) ==
                                X509_NAME_ENTRY_set(X509_NAME_get_entry(name, begin))) {
            begin--;
        }
        for (int i = begin; i < end; i++) {
            text_str(&out, i > begin ? "+" : end < count ? "," : "");
            name_put_entry(&out, X509_NAME_get_entry(name, i));
        }
        end = begin;
    }
    return !out.cut;
}
