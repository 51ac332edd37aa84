/* zk_words.h - names that the codecs give to records. */
#ifndef SIM_ZK_CODEC_ZK_WORDS_H
#define SIM_ZK_CODEC_ZK_WORDS_H

#include "protocol/wire/wire_quorum.h"
#include "sim/sim.h"

/* Name of a request record on the client port by op code: "CREATE"; "UNKNOWN" for others. */
const char *zk_request_name(int32_t op);

static inline void zk_field(struct sim_record *record, const char *name, int64_t value)
{
    if (!record->brief) {
        record->fields[record->field_count].name = name;
        record->fields[record->field_count++].value = value;
    }
}

/* The packets of a login between servers, which the quorum and the election port share. */
static inline bool zk_is_quorum_auth(struct span input)
{
    return input.len >= 8 && peek_u64(input.at) == WIRE_AUTH_MAGIC;
}
/* Like sim_codec.cut. */
size_t zk_cut_quorum_auth(struct span input, struct sim_record *record);

#endif
