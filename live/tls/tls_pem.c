/* tls_pem.c - reads PEM files as tolerantly as Apache does.
 *
 * OpenSSL wants each BEGIN and END marker on a line of its own. Apache searches for the markers
 * anywhere and in any letter case, so it reads files that were concatenated without a final
 * newline, or whose lines were joined or indented by a template.
 * Source: Apache PemReader; RFC 7468. */
#include "base/minmax.h"
#include "live/tls/tls_store.h"

#include <ctype.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <string.h>
#include <strings.h>

struct pem_block {
    struct span label; /* "CERTIFICATE" */
    struct span body;  /* between the two markers */
    bool commented;    /* the line of the BEGIN marker starts with # */
    bool complete;     /* the END marker is there */
};

/* The offset of the first `word` at or after `from`, in any letter case; text.len if absent. */
static size_t pem_find(struct span text, size_t from, const char *word)
{
    size_t len = strlen(word);

    for (size_t i = from; i + len <= text.len; i++) {
        if (strncasecmp((const char *)text.at + i, word, len) == 0) {
            return i;
        }
    }
    return text.len;
}

static bool pem_is_commented(struct span file, size_t at)
{
    bool commented = false;

    while (at > 0 && file.at[at - 1] != '\n' && file.at[at - 1] != '\r') {
        at--;
        commented = file.at[at] == '#' || (commented && isspace(file.at[at]));
    }
    return commented;
}

/* Find the next block at or after *at, and advance *at. False: there is none. */
static bool pem_next(struct span file, size_t *at, struct pem_block *block)
{
    size_t begin = pem_find(file, *at, "-BEGIN ");
    size_t label = begin + strlen("-BEGIN ");
    size_t body;
    size_t end;

    if (begin == file.len) {
        return false;
    }
    body = pem_find(file, label, "-");
    block->label = span_make(file.at + label, body - label);
    block->commented = pem_is_commented(file, begin);
    while (body < file.len && file.at[body] == '-') {
        body++;
    }
    end = pem_find(file, body, "-END ");
    block->complete = end < file.len;
    *at = block->commented ? body : end;
    while (end > body && file.at[end - 1] == '-') {
        end--;
    }
    block->body = span_make(file.at + body, end - body);
    return true;
}

static bool pem_label_ends(struct span label, const char *word)
{
    size_t len = strlen(word);

    while (label.len > 0 && isspace(label.at[label.len - 1])) {
        label.len--;
    }
    return label.len >= len && pem_find(label, label.len - len, word) < label.len;
}

/* Decode base64 with white space anywhere. Returns the length, or 0 if the text is not base64. The
 * caller frees *der, which has body.len + 4 bytes. */
static long pem_decode(struct span body, unsigned char **der)
{
    unsigned char *packed = OPENSSL_malloc(body.len + 4);
    int count = 0;
    int len = 0;

    *der = OPENSSL_malloc(body.len + 4);
    for (size_t i = 0; packed != NULL && i < body.len; i++) {
        if (!isspace(body.at[i])) {
            packed[count++] = body.at[i];
        }
    }
    while (count % 4 != 0) {
        packed[count++] = '=';
    }
    if (*der != NULL && count > 0) {
        len = EVP_DecodeBlock(*der, packed, count);
    }
    while (len > 0 && count > 0 && packed[--count] == '=') {
        len--; /* EVP_DecodeBlock counts padding as data */
    }
    OPENSSL_clear_free(packed, body.len + 4);
    return MAX(len, 0);
}

static X509 *pem_read_certificate(struct span body)
{
    unsigned char *der;
    long len = pem_decode(body, &der);
    const unsigned char *at = der;
    X509 *certificate = len == 0 ? NULL : d2i_X509_AUX(NULL, &at, len);

    OPENSSL_free(der);
    return certificate;
}

/* The content decides between PKCS #8, encrypted or not, and the older forms; not the label. */
static EVP_PKEY *pem_read_key(const struct tls_store *store, struct span body, const char *password)
{
    unsigned char *der;
    long len = pem_decode(body, &der);
    const unsigned char *at = der;
    X509_SIG *encrypted = len == 0 ? NULL : d2i_X509_SIG(NULL, &at, len);
    EVP_PKEY *key = NULL;

    if (encrypted != NULL) {
        PKCS8_PRIV_KEY_INFO *decrypted =
            PKCS8_decrypt_ex(encrypted, password, (int)strlen(password), store->algorithms, NULL);

        key = decrypted == NULL ? NULL : EVP_PKCS82PKEY(decrypted);
        PKCS8_PRIV_KEY_INFO_free(decrypted);
    } else if (len > 0) {
        at = der;
        key = d2i_AutoPrivateKey(NULL, &at, len);
    }
    X509_SIG_free(encrypted);
    OPENSSL_clear_free(der, body.len + 4);
    return key;
}

static int pem_give_password(char *buffer, int capacity, int writing, void *context)
{
    const char *password = context;
    size_t len = strlen(password);

    (void)writing;
    if (len > (size_t)capacity) {
        return -1;
    }
    memcpy(buffer, password, len); /* NOLINT(bugprone-not-null-terminated-result) */
    return (int)len;
}

/* OpenSSL's traditional encryption has header lines ("DEK-Info: ..."), which OpenSSL must parse. */
static EVP_PKEY *pem_read_key_with_headers(const struct pem_block *block, const char *password)
{
    BIO *text = BIO_new(BIO_s_secmem());
    int label_len = (int)block->label.len;
    const char *label = (const char *)block->label.at;
    EVP_PKEY *key = NULL;

    if (text != NULL &&
        BIO_printf(text, "-----BEGIN %.*s-----%.*s-----END %.*s-----\n", label_len, label,
                   (int)block->body.len, (const char *)block->body.at, label_len, label) > 0) {
        key = PEM_read_bio_PrivateKey(text, NULL, pem_give_password, (void *)(uintptr_t)password);
    }
    BIO_free(text);
    return key;
}

const char *tls_pem_read(struct tls_store *store, struct span file, const char *password)
{
    STACK_OF(X509) *certificates = store->use == STORE_KEY ? store->own : store->trusted;
    struct pem_block block;
    bool has_key = false;
    size_t at = 0;

    if (pem_find(file, 0, "-BEGIN ") == file.len) {
        return "is not a PEM, PKCS12 or JKS file";
    }
    while (pem_next(file, &at, &block)) {
        if (block.commented) {
            continue;
        }
        if (!block.complete) {
            return "is truncated: a BEGIN line has no END line";
        }
        if (pem_label_ends(block.label, "CERTIFICATE") &&
            !tls_store_add(certificates, pem_read_certificate(block.body))) {
            return "a certificate in it is corrupt";
        }
        if (store->use == STORE_KEY && pem_label_ends(block.label, "PRIVATE KEY")) {
            has_key = true;
            (void)tls_store_add_key(store, pem_find(block.body, 0, ":") < block.body.len
                                               ? pem_read_key_with_headers(&block, password)
                                               : pem_read_key(store, block.body, password));
        }
    }
    return has_key && store->key_count == 0 ? "the private key cannot be read: check its password"
                                            : NULL;
}
