/* zk_oracle_in.h - private declarations of the oracle. zk_oracle.c applies commits, and
 * zk_oracle_answers.c compares responses. */
#ifndef SIM_ZK_ORACLE_ZK_ORACLE_IN_H
#define SIM_ZK_ORACLE_ZK_ORACLE_IN_H

#include "sim/zk/oracle/zk_oracle.h"

#define ORACLE_WORDS_MAX 400u

/* Begin a message with "setData /a at 1:5: "; `buffer` must hold ORACLE_WORDS_MAX bytes. */
void oracle_text_begin(struct text *text, char *buffer, const struct zk_part *part, int64_t zxid);
void oracle_found(struct zk_oracle *oracle, enum zk_promise promise, uint64_t line,
                  const struct text *text);
/* A hash of the fields of a stat that differ between the parts of a multi; never 0. */
uint32_t oracle_stat_hash(const struct zk_stat *stat);

#endif
