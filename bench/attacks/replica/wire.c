#include "bench/attacks/replica/wire.h"

#include "base/hash.h"
#include "bench/attacks/replica/describe.h"

/* ---- shapes ---- */

/* clang-format off */
const struct guest_part wire_signer[] = {PARTS_SIGNED, {0}};
static const struct guest_part votes[] = {PARTS_SLOT, PARTS_VALUE, LIST("votes", wire_signer), {0}};

const struct shape shape_bare = {0, {PARTS_SLOT, PARTS_SIGNED}};
const struct shape shape_value = {WIRE_VALUE, {PARTS_SLOT, PARTS_VALUE, PARTS_SIGNED}};
const struct shape shape_certificate = {WIRE_CERTIFICATE,
    {PARTS_SLOT, GROUP("certificate", votes), PARTS_SIGNED}};
const struct shape shape_certified_value = {WIRE_VALUE | WIRE_CERTIFICATE,
    {PARTS_SLOT, PARTS_VALUE, GROUP("certificate", votes), PARTS_SIGNED}};
const struct shape shape_history = {WIRE_VALUE | WIRE_VOTED_VIEW | WIRE_CERTIFICATE,
    {PARTS_SLOT, PARTS_VALUE, PART("voted-view", COUNTER, 4), GROUP("certificate", votes),
     PARTS_SIGNED}};
const struct shape shape_with_certificates = {WIRE_VALUE | WIRE_REPORTS,
    {PARTS_SLOT, PARTS_VALUE, PARTS_SIGNED, LIST("reports", shape_certificate.parts)}};
const struct shape shape_with_histories = {WIRE_VALUE | WIRE_REPORTS,
    {PARTS_SLOT, PARTS_VALUE, PARTS_SIGNED, LIST("reports", shape_history.parts)}};
/* clang-format on */

static uint32_t members_of(uint32_t type)
{
    return protocol.shapes[type]->members;
}

/* ---- signatures ---- */

uint32_t wire_digest(const struct statement *says)
{
    return (uint32_t)hash_bytes(span_make(says, sizeof(*says)), 0) | 1;
}

static uint32_t signature_of(const struct claim *claim, bool flawed)
{
    const struct statement covered =
        flawed && protocol.covered != NULL ? protocol.covered(claim->says) : claim->says;
    const uint32_t words[] = {wire_digest(&covered), claim->from, claim->voted_view,
                              wire_digest(&claim->certificate.says)};

    return (uint32_t)hash_bytes(span_make(words, sizeof(words)), 0);
}

static uint32_t signature_of_vote(const struct certificate *certificate, uint32_t index,
                                  bool flawed)
{
    return signature_of(
        &(struct claim){.says = certificate->says, .from = certificate->signers[index]}, flawed);
}

void wire_sign(struct claim *claim, bool flawed)
{
    claim->signature = signature_of(claim, flawed);
}

static bool verify_claim(const struct claim *claim, bool flawed)
{
    const struct certificate *certificate = &claim->certificate;
    const struct validators *validators = replica_validators(flawed, certificate->says.height);
    uint32_t seen = 0;

    for (uint32_t i = 0; i < certificate->count; i++) {
        uint32_t signer = certificate->signers[i];

        if (signer >= REPLICAS || (seen & 1u << signer) != 0 ||
            certificate->signatures[i] != signature_of_vote(certificate, i, flawed)) {
            return false;
        }
        seen |= 1u << signer;
    }
    return (certificate->count == 0 || replica_power(validators, seen) >= validators->quorum) &&
           claim->from < REPLICAS && claim->signature == signature_of(claim, flawed);
}

bool wire_verify(const struct message *message, bool flawed)
{
    for (uint32_t i = 0; i < message->report_count; i++) {
        if (!verify_claim(&message->reports[i], flawed)) {
            return false;
        }
    }
    return verify_claim(&message->claim, flawed);
}

static void resign_claim(const struct guest_run *run, struct claim *claim)
{
    const bool flawed = describe_is_flawed(run);
    struct certificate *certificate = &claim->certificate;

    for (uint32_t i = 0; i < certificate->count; i++) {
        if (guest_lies(run, certificate->signers[i])) {
            certificate->signatures[i] = signature_of_vote(certificate, i, flawed);
        }
    }
    if (guest_lies(run, claim->from)) {
        wire_sign(claim, flawed);
    }
}

void wire_resign(struct guest_run *run, const struct guest_altered *altered)
{
    struct message message;

    if (!wire_read(bytes_span(altered->record), &message)) {
        return;
    }
    for (uint32_t i = 0; i < message.report_count; i++) {
        resign_claim(run, &message.reports[i]);
    }
    resign_claim(run, &message.claim);
    bytes_clear(altered->record);
    wire_write(&message, altered->record);
}

/* ---- writing ---- */

static void write_statement(const struct statement *says, uint32_t members, struct bytes *out)
{
    bytes_u8(out, (uint8_t)says->type);
    bytes_u32(out, says->height);
    bytes_u32(out, says->view);
    if (members & WIRE_VALUE) {
        bytes_u32(out, says->value);
    }
    if (members & WIRE_PARENT) {
        bytes_u32(out, says->parent);
        bytes_u32(out, says->parent_view);
    }
}

static void write_claim(const struct claim *claim, struct bytes *out)
{
    const struct certificate *certificate = &claim->certificate;
    uint32_t members = members_of(claim->says.type);

    write_statement(&claim->says, members, out);
    if (members & WIRE_VOTED_VIEW) {
        bytes_u32(out, claim->voted_view);
    }
    if (members & WIRE_CERTIFICATE) {
        write_statement(&certificate->says, members_of(protocol.vote), out);
        bytes_u8(out, (uint8_t)certificate->count);
        for (uint32_t i = 0; i < certificate->count; i++) {
            bytes_u8(out, (uint8_t)certificate->signers[i]);
            bytes_u32(out, certificate->signatures[i]);
        }
    }
    bytes_u8(out, (uint8_t)claim->from);
    bytes_u32(out, claim->signature);
}

void wire_write(const struct message *message, struct bytes *out)
{
    write_claim(&message->claim, out);
    if (members_of(message->claim.says.type) & WIRE_REPORTS) {
        bytes_u8(out, (uint8_t)message->report_count);
        for (uint32_t i = 0; i < message->report_count; i++) {
            write_claim(&message->reports[i], out);
        }
    }
}

/* ---- reading ---- */

static uint32_t read_below(struct reader *reader, uint32_t limit)
{
    uint32_t number = reader_u8(reader);

    if (number >= limit) {
        reader_fail(reader, ERR_FORMAT);
        return 0;
    }
    return number;
}

/* The type has been read. */
static void read_statement(struct reader *reader, uint32_t members, struct statement *says)
{
    says->height = reader_u32(reader);
    says->view = reader_u32(reader);
    if (members & WIRE_VALUE) {
        says->value = reader_u32(reader);
    }
    if (members & WIRE_PARENT) {
        says->parent = reader_u32(reader);
        says->parent_view = reader_u32(reader);
    }
}

static void read_certificate(struct reader *reader, struct certificate *certificate)
{
    certificate->says.type = reader_u8(reader);
    read_statement(reader, members_of(protocol.vote), &certificate->says);
    certificate->count = read_below(reader, REPLICAS + 1);
    for (uint32_t i = 0; i < certificate->count; i++) {
        certificate->signers[i] = reader_u8(reader);
        certificate->signatures[i] = reader_u32(reader);
    }
    if (certificate->count == 0) {
        *certificate = (struct certificate){0};
    }
}

static void read_claim(struct reader *reader, struct claim *claim)
{
    uint32_t members;

    *claim = (struct claim){.says.type = read_below(reader, protocol.type_count)};
    members = members_of(claim->says.type);
    read_statement(reader, members, &claim->says);
    if (members & WIRE_VOTED_VIEW) {
        claim->voted_view = reader_u32(reader);
    }
    if (members & WIRE_CERTIFICATE) {
        read_certificate(reader, &claim->certificate);
    }
    claim->from = reader_u8(reader);
    claim->signature = reader_u32(reader);
}

bool wire_read(struct span bytes, struct message *message)
{
    struct reader reader;

    reader_init(&reader, bytes, READER_MAX_DEFAULT);
    read_claim(&reader, &message->claim);
    message->report_count = 0;
    if (members_of(message->claim.says.type) & WIRE_REPORTS) {
        message->report_count = read_below(&reader, REPLICAS + 1);
    }
    for (uint32_t i = 0; i < message->report_count; i++) {
        read_claim(&reader, &message->reports[i]);
    }
    return reader_finish(&reader) == ERR_OK;
}
