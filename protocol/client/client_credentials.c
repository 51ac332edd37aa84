/* client_credentials.c - the record that carries a login to the client: in an ask as it is, and in
 * the configuration in hexadecimal. */
#include "base/strings.h"
#include "protocol/client/client_state.h"

#define LOGIN_TEXTS 6u

static const char hex_digits[] = "0123456789abcdef";

static void login_put_byte(struct bytes *out, uint32_t byte, bool hex)
{
    if (hex) {
        bytes_u8(out, (uint8_t)hex_digits[byte >> 4 & 15]);
        bytes_u8(out, (uint8_t)hex_digits[byte & 15]);
    } else {
        bytes_u8(out, (uint8_t)byte);
    }
}

static void login_put(struct bytes *out, const struct client_login *login, bool hex)
{
    const struct sasl_credentials *own = &login->credentials;
    const struct span texts[LOGIN_TEXTS] = {own->username, own->password,     own->principal,
                                            own->keytab,   own->ticket_cache, login->server};

    login_put_byte(out, own->mechanism, hex);
    login_put_byte(out, own->use_keytab, hex);
    login_put_byte(out, own->use_ticket_cache, hex);
    login_put_byte(out, login->canonicalize, hex);
    for (uint32_t i = 0; i < LOGIN_TEXTS; i++) {
        for (uint32_t shift = 32; shift > 0; shift -= 8) {
            login_put_byte(out, (uint32_t)texts[i].len >> (shift - 8), hex);
        }
        for (size_t at = 0; at < texts[i].len; at++) {
            login_put_byte(out, texts[i].at[at], hex);
        }
    }
}

void client_login_word(struct bytes *config, const struct client_login *login)
{
    bytes_str(config, "login=");
    login_put(config, login, true);
    bytes_u8(config, ' ');
}

void client_ask_login(struct bytes *bytes, const struct client_login *login)
{
    bytes_i32(bytes, CLIENT_OP_LOGIN);
    login_put(bytes, login, false);
}

static enum err login_read(struct span record, struct client_login *login)
{
    struct sasl_credentials *own = &login->credentials;
    struct span *texts[LOGIN_TEXTS] = {&own->username, &own->password,     &own->principal,
                                       &own->keytab,   &own->ticket_cache, &login->server};
    struct reader in;
    size_t len = 0;
    uint8_t mechanism;

    reader_init(&in, record, READER_MAX_WHOLE);
    mechanism = reader_u8(&in);
    own->use_keytab = reader_bool(&in);
    own->use_ticket_cache = reader_bool(&in);
    login->canonicalize = reader_bool(&in);
    for (uint32_t i = 0; i < LOGIN_TEXTS; i++) {
        *texts[i] = wire_read_buffer(&in);
        len += texts[i]->len;
    }
    if (in.err != ERR_OK || reader_left(&in) > 0 || mechanism > SASL_GSSAPI ||
        (mechanism == SASL_DIGEST_MD5 && own->username.len == 0)) {
        return ERR_FORMAT;
    }
    own->mechanism = (enum sasl_mechanism)mechanism;
    return len > CLIENT_LOGIN_BYTES_MAX ? ERR_LONG : ERR_OK;
}

void client_credentials_drop(struct client_credentials *kept, struct mem *mem)
{
    if (kept->record != NULL) {
        mem_put(mem, kept->record, kept->len);
    }
    *kept = (struct client_credentials){0};
}

/* Replace *kept with `fresh`, whose record is filled in, or free that if it is not valid. */
static enum err credentials_adopt(struct client_credentials *kept, struct mem *mem,
                                  struct client_credentials *fresh)
{
    enum err err = login_read(span_make(fresh->record, fresh->len), &fresh->login);

    client_credentials_drop(err == ERR_OK ? kept : fresh, mem);
    if (err == ERR_OK) {
        *kept = *fresh;
    }
    return err;
}

enum err client_credentials_keep(struct client_credentials *kept, struct mem *mem,
                                 struct span record)
{
    struct client_credentials fresh = {.len = record.len};

    if (record.len == 0) {
        return ERR_FORMAT;
    }
    fresh.record = mem_get(mem, fresh.len);
    if (fresh.record == NULL) {
        return ERR_MEMORY;
    }
    memcpy(fresh.record, record.at, record.len);
    return credentials_adopt(kept, mem, &fresh);
}

enum err client_credentials_keep_hex(struct client_credentials *kept, struct mem *mem,
                                     struct span hex)
{
    struct client_credentials fresh = {.len = hex.len / 2};

    if (hex.len == 0 || hex.len % 2 != 0) {
        return ERR_FORMAT;
    }
    fresh.record = mem_get(mem, fresh.len);
    if (fresh.record == NULL) {
        return ERR_MEMORY;
    }
    for (size_t i = 0; i < fresh.len; i++) {
        uint64_t byte;

        if (text_parse_hex(span_make(hex.at + 2 * i, 2), &byte) != ERR_OK) {
            client_credentials_drop(&fresh, mem);
            return ERR_FORMAT;
        }
        fresh.record[i] = (uint8_t)byte;
    }
    return credentials_adopt(kept, mem, &fresh);
}
