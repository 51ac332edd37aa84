/* admin_walk.h - private to admin: functions shared by the files that produce name/value pairs. */
#ifndef PROTOCOL_ADMIN_ADMIN_WALK_H
#define PROTOCOL_ADMIN_ADMIN_WALK_H

#include "protocol/admin/admin_print.h"

static inline bool pair_whole(struct admin_pair *pair, const char *name, int64_t number)
{
    *pair = (struct admin_pair){.name = span_text(name), .kind = ADMIN_WHOLE, .number = number};
    return true;
}

static inline bool pair_text(struct admin_pair *pair, const char *name, struct span text)
{
    *pair = (struct admin_pair){.name = span_text(name), .kind = ADMIN_TEXT, .text = text};
    return true;
}

/* prefix + name + suffix, in the walk's buffer. */
struct span walk_name(struct admin_walk *walk, const char *prefix, struct span name,
                      const char *suffix);

/* The values of a summary, in the order of mntr. */
struct summary_part {
    const char *prefix;
    enum admin_part part;
    uint32_t per_mille; /* of a percentile */
};
#define SUMMARY_PARTS 5u
#define SPREAD_PARTS  9u
extern const struct summary_part mntr_parts[SPREAD_PARTS];
uint64_t part_value(const struct metric_spread *spread, const struct summary_part *part);

/* ---- admin_settings.c ---- */
bool next_setting(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair);
/* Settings that only an ensemble member has. The membership itself is not a pair. */
bool next_quorum_setting(const struct admin *admin, struct admin_walk *walk,
                         struct admin_pair *pair);
bool next_fact(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair);

/* ---- admin_learners.c ---- */
/* The queue metrics of each learner. Advances walk->at itself. */
bool next_learner(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair);
/* The same for Prometheus. */
void admin_put_learners(const struct admin *admin, struct bytes *out);
/* ---- admin_export.c ---- */
void admin_put_head(struct bytes *out, struct span name, const char *type);
/* {key="LABEL",} with the label's own quotes and line ends escaped. */
void admin_put_label(struct bytes *out, const char *key, struct span label);
/* One sample: NAMESUFFIX{key="KEY",} VALUE, or NAME{key="KEY",quantile="QUANTILE",} VALUE. */
void admin_put_keyed(struct bytes *out, const char *name, const char *suffix, struct span key,
                     uint64_t value);
void admin_put_keyed_pair(struct bytes *out, const struct admin_pair *pair, struct span key);
void admin_put_keyed_quantile(struct bytes *out, const char *name, struct span key,
                              const char *quantile, uint64_t value);

#endif
