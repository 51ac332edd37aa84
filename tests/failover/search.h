/* search.h - the parts of the bounded search of failovers. README.md describes the method. */
#ifndef TESTS_FAILOVER_SEARCH_H
#define TESTS_FAILOVER_SEARCH_H

#include "tests/failover/model.h"

#define FAULTS_MAX  6u
#define CHOICES_MAX 32u
#define WORD_MAX    48u

/* ---- faults.c ---- */
enum fault_kind {
    FAULT_KILL,
    FAULT_KILL_LONG,
    FAULT_POWER,
    FAULT_POWER_LONG,
    FAULT_RESET,
    FAULT_TIMER,
    FAULT_SILENCE,
};
struct fault {
    uint32_t step;
    enum fault_kind kind;
    uint32_t host, other;
};
/* List the faults that are possible now, and return their number. */
uint32_t faults_list(struct fault faults[CHOICES_MAX]);
/* model_settle must follow. */
void fault_inject(struct fault fault);
/* Such as "12:reset:s1:s2". */
const char *fault_word(struct fault fault, char buffer[WORD_MAX]);

/* ---- starts.c ---- */
struct start {
    const char *name;
    void (*prepare)(void);
};
extern const struct start starts[]; /* ended by an empty entry */
void start_begin(const struct start *start);
/* Take the next step without a fault. Returns false if the run has ended well. */
bool start_continue(void);

/* ---- checks.c ---- */
void checks_on_step(uint32_t host, const struct server_view *view);
void checks_on_proposal(const struct history_txn *txn);
void checks_on_trace(uint32_t host, const struct effect *effect);
/* The leader that all servers follow, except those that never start again; or HOSTS_MAX. */
uint32_t checks_find_leader(void);
void checks_on_convergence(uint32_t leader);
void checks_on_progress(void);

/* ---- summary.c: hashes by which states are merged ---- */
uint64_t summary_of_server(const void *self, const struct server_view *view);
uint64_t summary_of_world(void);

/* ---- search.c ---- */
/* Print the run that has led here, and exit. */
[[gnu::format(printf, 1, 2)]] [[noreturn]] void search_fail(const char *format, ...);

#endif
