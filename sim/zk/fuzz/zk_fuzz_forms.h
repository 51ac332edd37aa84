/* zk_fuzz_forms.h - chooses and prints the forms of faults, with ZooKeeper's overrides. */
#ifndef SIM_ZK_FUZZ_ZK_FUZZ_FORMS_H
#define SIM_ZK_FUZZ_ZK_FUZZ_FORMS_H

#include "sim/zk/fuzz/zk_fuzz_in.h"

/* Print a line with a fault of this kind, if it has a form for a random time. */
void fuzz_put_scattered(struct fuzz *fuzz, uint32_t kind, uint64_t at_ms);

/* A fault of one of these kinds that is aimed at <target>. Some forms need a <client>. */
struct fault_choice fuzz_draw_aimed(struct fuzz *fuzz, kind_set kinds, bool has_client);
/* Print it with this duration, or with none for 0. */
void fuzz_put_aimed(struct fuzz *fuzz, struct fault_choice fault, uint64_t lasts_ms);
/* The recoveries that it causes. */
uint32_t fuzz_recoveries_of(struct fault_choice fault);

#endif
