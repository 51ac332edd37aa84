#include "examples/pbft/pbft_wire.h"

#include "base/hash.h"

#define SIGNATURE_BYTES 8u
#define VOTE_BYTES_MAX  14u /* type, sender, view, sequence number and value */

static const uint32_t parts_of[PBFT_TYPES] = {
#define X(name, parts) parts,
    PBFT_MESSAGE_MAP(X)
#undef X
};

/* ---- configuration ---- */

void pbft_config_write(const struct pbft_config *config, struct bytes *out)
{
    bytes_u32(out, config->id);
    bytes_u32(out, config->nodes);
    bytes_u8(out, (uint8_t)config->bug);
    bytes_u64(out, config->timeout_us);
}

enum err pbft_config_read(struct span span, struct pbft_config *config)
{
    struct reader reader;
    uint8_t bug;

    reader_init(&reader, span, READER_MAX_DEFAULT);
    config->id = reader_u32(&reader);
    config->nodes = reader_u32(&reader);
    bug = reader_u8(&reader);
    config->timeout_us = reader_u64(&reader);
    if (bug >= PBFT_BUGS || config->nodes < PBFT_NODES_MIN || config->nodes > PBFT_NODES_MAX ||
        config->timeout_us < 2) {
        return ERR_RANGE;
    }
    config->bug = (enum pbft_bug)bug;
    return reader_finish(&reader);
}

/* ---- messages ---- */

static uint64_t signature_of(uint32_t signer, struct span content)
{
    return hash_bytes(content, hash_u64(signer, 0x70626674));
}

static uint32_t read_count(struct reader *reader, uint32_t count_max)
{
    uint32_t count = reader_u8(reader);

    if (count > count_max) {
        reader_fail(reader, ERR_LONG);
        return 0;
    }
    return count;
}

static void write_content(const struct pbft_message *message, struct bytes *out)
{
    uint32_t parts = parts_of[message->type];

    bytes_u8(out, (uint8_t)message->type);
    bytes_u8(out, (uint8_t)message->from);
    if (parts & PBFT_HAS_VIEW) {
        bytes_u32(out, message->view);
    }
    if (parts & PBFT_HAS_SEQUENCE) {
        bytes_u32(out, message->sequence);
    }
    if (parts & PBFT_HAS_VALUE) {
        bytes_u32(out, message->value);
    }
    if (parts & PBFT_HAS_STATUS) {
        bytes_bool(out, message->active);
        bytes_u64(out, message->known);
    }
    if (parts & PBFT_HAS_PROOF) {
        pbft_certificate_write(&message->proof, out);
    }
    if (parts & PBFT_HAS_PREPARED) {
        bytes_u8(out, (uint8_t)message->prepared_count);
        for (uint32_t i = 0; i < message->prepared_count; i++) {
            pbft_certificate_write(&message->prepared[i], out);
        }
    }
    if (parts & PBFT_HAS_LEDGER) {
        pbft_ledger_write(&message->ledger, out);
    }
    if (parts & PBFT_HAS_CHANGES) {
        bytes_u8(out, (uint8_t)message->change_count);
        bytes_raw(out, message->changes.at, message->changes.len);
    }
}

void pbft_wire_write(const struct pbft_message *message, struct bytes *out)
{
    write_content(message, out);
    bytes_u64(out, message->signature);
}

void pbft_wire_sign(struct pbft_message *message, struct bytes *out)
{
    size_t start = out->len;

    write_content(message, out);
    message->signature = signature_of(message->from, bytes_tail(out, start));
    bytes_u64(out, message->signature);
}

bool pbft_wire_read(struct reader *reader, struct pbft_message *message)
{
    size_t start = reader->pos;
    uint32_t parts;

    *message = (struct pbft_message){.type = (enum pbft_type)read_count(reader, PBFT_TYPES - 1)};
    parts = parts_of[message->type];
    message->from = reader_u8(reader);
    message->view = parts & PBFT_HAS_VIEW ? reader_u32(reader) : 0;
    message->sequence = parts & PBFT_HAS_SEQUENCE ? reader_u32(reader) : 0;
    message->value = parts & PBFT_HAS_VALUE ? reader_u32(reader) : 0;
    if (parts & PBFT_HAS_STATUS) {
        message->active = reader_bool(reader);
        message->known = reader_u64(reader);
    }
    if (parts & PBFT_HAS_PROOF) {
        pbft_certificate_read(reader, &message->proof);
    }
    message->prepared_count = parts & PBFT_HAS_PREPARED ? read_count(reader, PBFT_WINDOW) : 0;
    for (uint32_t i = 0; i < message->prepared_count; i++) {
        pbft_certificate_read(reader, &message->prepared[i]);
    }
    if (parts & PBFT_HAS_LEDGER) {
        pbft_ledger_read(reader, &message->ledger);
    }
    message->change_count = parts & PBFT_HAS_CHANGES ? read_count(reader, PBFT_NODES_MAX) : 0;
    if (message->change_count > 0 && reader_left(reader) > SIGNATURE_BYTES) {
        message->changes = reader_raw(reader, reader_left(reader) - SIGNATURE_BYTES);
    }
    message->signature = reader_u64(reader);
    if (reader->err != ERR_OK) {
        return false;
    }
    message->bytes = span_make(reader->at + start, reader->pos - start);
    return true;
}

bool pbft_wire_decode(struct span span, struct pbft_message *message)
{
    struct reader reader;

    reader_init(&reader, span, READER_MAX_DEFAULT);
    return pbft_wire_read(&reader, message) && reader_left(&reader) == 0;
}

bool pbft_wire_is_signed(const struct pbft_message *message)
{
    struct span content = span_make(message->bytes.at, message->bytes.len - SIGNATURE_BYTES);

    return message->signature == signature_of(message->from, content);
}

/* ---- certificates ---- */

void pbft_certificate_write(const struct pbft_certificate *certificate, struct bytes *out)
{
    bytes_u32(out, certificate->view);
    bytes_u32(out, certificate->sequence);
    bytes_u32(out, certificate->value);
    bytes_u8(out, (uint8_t)certificate->count);
    for (uint32_t i = 0; i < certificate->count; i++) {
        bytes_u8(out, certificate->signers[i]);
        bytes_u64(out, certificate->signatures[i]);
    }
}

void pbft_certificate_read(struct reader *reader, struct pbft_certificate *certificate)
{
    certificate->view = reader_u32(reader);
    certificate->sequence = reader_u32(reader);
    certificate->value = reader_u32(reader);
    certificate->count = read_count(reader, PBFT_NODES_MAX);
    for (uint32_t i = 0; i < certificate->count; i++) {
        certificate->signers[i] = reader_u8(reader);
        certificate->signatures[i] = reader_u64(reader);
    }
}

uint64_t pbft_certificate_signature(const struct pbft_certificate *certificate, enum pbft_type type,
                                    uint32_t nodes, uint32_t signer)
{
    bool proposes = type == PBFT_PREPARE && signer == pbft_primary(nodes, certificate->view);
    const struct pbft_message vote = {
        .type = proposes ? PBFT_PRE_PREPARE : type,
        .from = signer,
        .view = certificate->view,
        .sequence = certificate->sequence,
        .value = certificate->value,
    };
    uint8_t buffer[VOTE_BYTES_MAX];
    struct bytes content = {.at = buffer, .room = sizeof(buffer)};

    write_content(&vote, &content);
    return signature_of(signer, bytes_span(&content));
}

bool pbft_certificate_is_valid(const struct pbft_certificate *certificate, enum pbft_type type,
                               const struct pbft_config *config)
{
    bool seen[PBFT_NODES_MAX] = {false};

    for (uint32_t i = 0; i < certificate->count; i++) {
        uint32_t signer = certificate->signers[i];

        if (signer >= config->nodes || (seen[signer] && config->bug != PBFT_BUG_COUNTS_TWICE) ||
            certificate->signatures[i] !=
                pbft_certificate_signature(certificate, type, config->nodes, signer)) {
            return false;
        }
        seen[signer] = true;
    }
    return certificate->count >= pbft_quorum(config);
}

/* ---- the ledger ---- */

void pbft_ledger_write(const struct pbft_ledger *ledger, struct bytes *out)
{
    bytes_u8(out, (uint8_t)ledger->length);
    bytes_raw(out, ledger->requests, ledger->length);
}

void pbft_ledger_read(struct reader *reader, struct pbft_ledger *ledger)
{
    ledger->length = read_count(reader, PBFT_REQUEST_MAX);
    for (uint32_t i = 0; i < ledger->length; i++) {
        ledger->requests[i] = (uint8_t)read_count(reader, PBFT_REQUEST_MAX);
    }
}

uint32_t pbft_ledger_digest(const struct pbft_ledger *ledger, uint32_t length)
{
    return (uint32_t)hash_bytes(span_make(ledger->requests, length), 0);
}

uint32_t pbft_ledger_find(const struct pbft_ledger *ledger, uint32_t request)
{
    for (uint32_t i = 0; i < ledger->length; i++) {
        if (ledger->requests[i] == request) {
            return i + 1;
        }
    }
    return 0;
}
