#include "protocol/admin/admin.h"

#include "base/ascii.h"
#include "base/ensure.h"
#include "base/text.h"
#include "protocol/admin/admin_print.h"

#define WORD_LEN 4u

/* ---- stats ---- */

static const char *admin_mode(const struct admin *admin)
{
    if (admin->read_only) {
        return "read-only";
    }
    switch (admin->role) {
    case ROLE_LEADING:
        return "leader";
    case ROLE_FOLLOWING:
        return "follower";
    case ROLE_OBSERVING:
        return "observer";
    case ROLE_STANDALONE:
        return "standalone";
    case ROLE_LOADING:
    case ROLE_LOOKING:
        return "looking";
    }
    UNREACHABLE();
}

void admin_get_stats(const struct admin *admin, struct admin_stats *stats)
{
    struct connections_counts counts;

    connections_get_counts(admin->connections, &counts);
    *stats = (struct admin_stats){
        .mode = admin_mode(admin),
        .latency = admin->metrics->latency,
        .received = admin->metrics->received,
        .sent = admin->metrics->sent,
        .connections = counts.connections,
        .outstanding = counts.outstanding,
        .nodes = admin->tree != NULL ? tree_node_count(admin->tree) + ADMIN_ROOTS : 0,
        .zxid = admin->tree != NULL ? tree_zxid(admin->tree) : 0,
    };
}

void admin_get_sizes(const struct admin *admin, uint64_t *data_bytes, uint64_t *log_bytes)
{
    store_get_sizes(admin->store, data_bytes, log_bytes);
    if (span_equal(admin->config->data_dir, admin->config->log_dir)) {
        *data_bytes += *log_bytes;
        *log_bytes = *data_bytes;
    }
}

void admin_print_version(const struct admin *admin, struct text *text)
{
    struct span revision = config_other(admin->config, "terrarium.fact.revision");
    struct span date = config_other(admin->config, "terrarium.fact.date");

    text_str(text, admin->config->compat == CONFIG_COMPAT_38 ? "3.8.5" : ADMIN_RELEASE);
    text_str(text, "-");
    text_str(text, "terrarium");
    if (revision.len > 0) {
        text_char(text, '.');
        text_span(text, revision);
    }
    text_str(text, ", built on ");
    text_span(text, date.len > 0 ? date : span_text("1970-01-01 00:00 UTC"));
}

/* ---- the words ---- */

static void put_version(const struct admin *admin, struct bytes *out)
{
    char buffer[ADMIN_TEXT_MAX];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    admin_print_version(admin, &text);
    admin_put(out, "Zookeeper version: ");
    admin_put_span(out, span_make(buffer, text.len));
    admin_put(out, "\n");
    if (admin->read_only) {
        admin_put(out, "READ-ONLY mode; serving only read-only clients\n");
    }
}

static void put_line(struct bytes *out, const char *name, uint64_t value)
{
    admin_put(out, name);
    admin_put_i64(out, (int64_t)value);
    admin_put(out, "\n");
}

static void put_three(struct bytes *out, const char *name, const int64_t values[3])
{
    admin_put(out, name);
    admin_put_i64(out, values[0]);
    admin_put(out, "/");
    admin_put_i64(out, values[1]);
    admin_put(out, "/");
    admin_put_i64(out, values[2]);
    admin_put(out, "\n");
}

static void put_stats(const struct admin *admin, struct bytes *out)
{
    const struct metric_sizes *sizes = &admin->metrics->proposals;
    struct admin_stats stats;

    admin_get_stats(admin, &stats);
    admin_put(out, "Latency min/avg/max: ");
    admin_put_i64(out, (int64_t)stats.latency.min);
    admin_put(out, "/");
    admin_put_ratio(out, metric_summary_average(&stats.latency));
    put_line(out, "/", stats.latency.max);
    put_line(out, "Received: ", stats.received);
    put_line(out, "Sent: ", stats.sent);
    put_line(out, "Connections: ", stats.connections);
    put_line(out, "Outstanding: ", stats.outstanding);
    admin_put(out, "Zxid: ");
    admin_put_hex(out, stats.zxid);
    admin_put(out, "\nMode: ");
    admin_put(out, stats.mode);
    put_line(out, "\nNode count: ", stats.nodes);
    if (admin->leader != NULL) {
        put_three(out, "Proposal sizes last/min/max: ",
                  (const int64_t[]){sizes->last, sizes->min, sizes->max});
    }
}

static void word_srvr(const struct admin *admin, struct bytes *out)
{
    put_version(admin, out);
    put_stats(admin, out);
}

static void word_stat(const struct admin *admin, struct bytes *out)
{
    if (!admin->report->begun) {
        put_version(admin, out);
        admin_put(out, "Clients:\n");
    }
    if (admin_put_conns(admin, true, out)) {
        admin_put(out, "\n");
        put_stats(admin, out);
    }
}

static void word_cons(const struct admin *admin, struct bytes *out)
{
    admin_put(out, admin_put_conns(admin, false, out) ? "\n" : "");
}

/* All pairs of a topic. */
static void put_pairs(const struct admin *admin, enum admin_topic topic, struct bytes *out)
{
    struct admin_walk walk;
    struct admin_pair pair;

    admin_walk_begin(admin, topic, &walk);
    while (admin_next(admin, &walk, &pair)) {
        admin_put(out, topic == ADMIN_METRICS ? "zk_" : "");
        admin_put_span(out, pair.name);
        admin_put(out, topic == ADMIN_METRICS ? "\t" : "=");
        switch (pair.kind) {
        case ADMIN_WHOLE:
            admin_put_i64(out, pair.number);
            break;
        case ADMIN_RATIO:
            admin_put_ratio(out, (uint64_t)pair.number);
            break;
        case ADMIN_TEXT:
            admin_put_span(out, pair.text);
            break;
        }
        admin_put(out, "\n");
    }
}

static void word_mntr(const struct admin *admin, struct bytes *out)
{
    put_pairs(admin, ADMIN_METRICS, out);
}

static void word_conf(const struct admin *admin, struct bytes *out)
{
    put_pairs(admin, ADMIN_SETTINGS, out);
    if (!admin->config->standalone) {
        admin_put(out, "membership: \n");
        membership_print(admin->membership, out);
    }
}

static void word_envi(const struct admin *admin, struct bytes *out)
{
    admin_put(out, "Environment:\n");
    put_pairs(admin, ADMIN_FACTS, out);
}

static void word_crst(const struct admin *admin, struct bytes *out)
{
    connections_reset_views(admin->connections);
    admin_put(out, "Connection stats reset.\n");
}

static void word_srst(const struct admin *admin, struct bytes *out)
{
    metrics_reset(admin->metrics);
    admin_put(out, "Server stats reset.\n");
}

static void word_ruok(const struct admin *admin, struct bytes *out)
{
    (void)admin;
    admin_put(out, "imok");
}

static void word_isro(const struct admin *admin, struct bytes *out)
{
    admin_put(out, admin->serving ? "rw" : admin->read_only ? "ro" : "null");
}

static void word_wchs(const struct admin *admin, struct bytes *out)
{
    struct watch_counts counts;

    watch_count(connections_watches(admin->connections), &counts);
    admin_put_i64(out, (int64_t)counts.data_conns);
    admin_put(out, " connections watching ");
    admin_put_i64(out, (int64_t)counts.data_paths);
    admin_put(out, " paths\n");
    put_line(out, "Total watches:", counts.data_watches);
}

static void word_wchc(const struct admin *admin, struct bytes *out)
{
    admin_put(out, admin_put_watches_by_conn(admin, out, NULL) ? "\n" : "");
}

static void word_wchp(const struct admin *admin, struct bytes *out)
{
    admin_put(out, admin_put_watches_by_path(admin, out, NULL) ? "\n" : "");
}

static void word_dirs(const struct admin *admin, struct bytes *out)
{
    uint64_t data_bytes;
    uint64_t log_bytes;

    admin_get_sizes(admin, &data_bytes, &log_bytes);
    put_line(out, "datadir_size: ", data_bytes);
    put_line(out, "logdir_size: ", log_bytes);
}

static void word_gtmk(const struct admin *admin, struct bytes *out)
{
    admin_put_i64(out, *admin->trace_mask);
}

/* ---- lookup ---- */

struct admin_word {
    const char *name;
    bool served; /* only while clients are served */
    void (*write)(const struct admin *admin, struct bytes *out);
};
static const struct admin_word words[] = {
    {"conf", true, word_conf},  {"cons", true, word_cons},         {"crst", true, word_crst},
    {"dirs", true, word_dirs},  {"dump", true, admin_put_dump},    {"envi", false, word_envi},
    {"gtmk", false, word_gtmk}, {"hash", true, admin_put_digests}, {"isro", false, word_isro},
    {"mntr", true, word_mntr},  {"ruok", false, word_ruok},        {"srst", true, word_srst},
    {"srvr", true, word_srvr},  {"stat", true, word_stat},         {"wchc", true, word_wchc},
    {"wchp", true, word_wchp},  {"wchs", true, word_wchs},
};

static const struct admin_word *word_find(struct span name)
{
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (span_is(name, words[i].name)) {
            return &words[i];
        }
    }
    return NULL;
}

bool admin_write_word(const struct admin *admin, struct span name, struct bytes *out)
{
    const struct admin_word *word = word_find(name);
    struct admin_whole whole;

    if (word == NULL) {
        return false;
    }
    admin = admin_with_report(admin, &whole);
    if (word->served && !admin->serving && !admin->read_only) {
        admin_put(out, "This ZooKeeper instance is not currently serving requests\n");
    } else {
        word->write(admin, out);
    }
    return true;
}

/* ---- whitelist ---- */

/* Is `name` or "*" among the comma-separated parts of `list`? */
static bool list_has(struct span list, struct span name)
{
    size_t start = 0;

    for (size_t at = 0; at <= list.len; at++) {
        struct span part;

        if (at < list.len && list.at[at] != ',') {
            continue;
        }
        part = at == start ? span_make(NULL, 0) : span_make(list.at + start, at - start);
        while (part.len > 0 && ascii_is_blank(part.at[0])) {
            part = span_make(part.at + 1, part.len - 1);
        }
        while (part.len > 0 && ascii_is_blank(part.at[part.len - 1])) {
            part.len--;
        }
        if (span_equal(part, name) || span_is(part, "*")) {
            return true;
        }
        start = at + 1;
    }
    return false;
}

/* srvr and isro are what Apache's own scripts and clients need. */
static bool word_is_allowed(const struct admin *admin, struct span name)
{
    return span_is(name, "srvr") || (span_is(name, "isro") && admin->config->read_only_enabled) ||
           list_has(admin->config->four_letter_words, name);
}

static enum connections_word refuse_word(struct span name, struct bytes *out)
{
    admin_put_span(out, name);
    admin_put(out, " is not executed because it is not in the whitelist.\n");
    return WORD_ANSWERED;
}

/* stmk: a long follows. */
static enum connections_word set_trace_mask(const struct admin *admin, struct span input,
                                            struct bytes *out)
{
    struct reader reader;

    if (input.len < WORD_LEN + sizeof(int64_t)) {
        return WORD_SHORT;
    }
    reader_init(&reader, span_make(input.at + WORD_LEN, sizeof(int64_t)), sizeof(int64_t));
    *admin->trace_mask = reader_i64(&reader);
    admin_put_i64(out, *admin->trace_mask);
    return WORD_ANSWERED;
}

enum connections_word admin_answer_word(const struct admin *admin, struct span input,
                                        struct bytes *out)
{
    static const uint8_t interrupt[] = {0xff, 0xf4, 0xff, 0xfd}; /* telnet's answer to Ctrl-C */
    struct span name = span_make(input.at, WORD_LEN);

    ENSURE(input.len >= WORD_LEN);
    if (span_equal(name, span_make(interrupt, sizeof(interrupt)))) {
        return word_is_allowed(admin, span_text("telnet close"))
                   ? WORD_NONE
                   : refuse_word(span_text("telnet close"), out);
    }
    if (span_is(name, "stmk")) {
        return word_is_allowed(admin, name) ? set_trace_mask(admin, input, out)
                                            : refuse_word(name, out);
    }
    if (word_find(name) == NULL) {
        return WORD_NONE;
    }
    if (!word_is_allowed(admin, name)) {
        return refuse_word(name, out);
    }
    (void)admin_write_word(admin, name, out);
    return WORD_ANSWERED;
}
