/* fields.h - the comments that make a scenario file a saved finding.
 *
 * Readers and writers both use this table. A field counts wherever it is in the file, and the first
 * of several counts. Released files have these words, so a row can be added but never changed. */
#ifndef SIM_FINDING_FIELDS_H
#define SIM_FINDING_FIELDS_H

#include "base/bytes.h"
#include "sim/scenario/scenario.h"

/* X(NAME, the words between the # and the value) */
#define FIELD_MAP(X)                                                                          \
    X(FOUND_BY, "Found by ")                                                                  \
    X(SHRUNK_FROM, "Shrunk from ")                                                            \
    X(EXPLORED, "Found by `sim explore` in ")                                                 \
    X(VIOLATES, "Violates ")                                                                  \
    X(FAILURE, "Failure: ") /* with the previous one, up to release 0.9; a message follows */ \
    X(TITLE, "Title: ")                                                                       \
    X(PREMISES, "A run tests a fix only if it has: ")                                         \
    X(FAILED_AT, "This is a whole random world, which failed at ")                            \
    X(DRAFT, "Shrinking has not finished; ")                                                  \
    X(FINGERPRINT, "Fingerprint when it was written: ")                                       \
    X(PLACES, "Shrinking has renamed the nodes: ")                                            \
    X(RATE, "Nearby worlds that fail in the same way: ")                                      \
    X(WORLDS, "Nearby worlds that a fix must pass: ")                                         \
    X(UNUSUAL, "No run has failed without these kinds of faults: ")                           \
    X(OWN_WORKLOAD, "Nearby worlds keep the options of its workload, ")                       \
    X(REPORTED, "The reported world is in the file with the ending ")                         \
    X(NEEDS, "The replay needs: ")
enum field {
#define X(name, words) FIELD_##name,
    FIELD_MAP(X)
#undef X
};

/* The value of a field; empty if the file has none. */
struct span field_get(const struct scenario *scenario, enum field field);
static inline bool field_is_given(const struct scenario *scenario, enum field field)
{
    return field_get(scenario, field).len > 0;
}
/* Append the line of a field. */
void field_put(struct bytes *out, enum field field, const char *value);
/* Append a comment that only people read. */
void field_put_remark(struct bytes *out, const char *words);

/* What the fields say about the finding; all empty if the file is no saved finding. */
struct scn_finding fields_read_finding(const struct scenario *scenario);

#endif
