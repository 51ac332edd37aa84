/* loop.h - private to live/loop/: the parts of the event loop. */
#ifndef LIVE_LOOP_LOOP_H
#define LIVE_LOOP_LOOP_H

#include "live/live_state.h"

/* Carry out the effects of the step up to number `count`. False: the rest of the list is dropped,
 * or the step is suspended. */
bool live_carry_out(struct live *live, uint32_t count);

/* ---- witness.c: only with live_options.witness ---- */
/* The process was made; from now on the witness may send IN_ASKs. */
void live_witness_open(struct live *live);
void live_witness_close(struct live *live);
/* Before a step: get the verdict, which may shorten the input. */
void live_witness_ask(struct live *live, struct input *in, struct witness_verdict *verdict);
/* After the step: carry out the effects that are allowed. */
void live_witness_obey(struct live *live, const struct witness_verdict *verdict);

/* ---- lock.c ---- */
/* Lock this directory against other servers until live_unlock. If another server has it, logs an
 * error and returns false. */
bool live_lock(struct live *live, enum file_dir dir, const char *path);
void live_unlock(struct live *live);

/* ---- boot.c ---- */
/* Give IN_BOOT with the files of all directories. If a directory cannot be used, logs an error and
 * returns false. */
bool live_boot(struct live *live);

/* ---- login.c ---- */
/* FX_POST. Only the Kerberos service receives datagrams. */
void live_login_post(struct live *live, const struct effect *effect);
void live_login_close(struct live *live);

#endif
