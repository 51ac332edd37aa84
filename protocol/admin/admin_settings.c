/* admin_settings.c - settings and facts as pairs of name and value.
 *
 * Source: Apache ZooKeeperServerConf, Environment. */
#include "base/text.h"
#include "protocol/admin/admin_walk.h"

/* ---- settings ---- */

static struct span settings_path(struct admin_walk *walk, struct span directory)
{
    struct text text;

    text_init(&text, walk->text, sizeof(walk->text));
    text_span(&text, directory);
    text_str(&text, "/version-2");
    return span_make(walk->text, text.len);
}

static int64_t port_or_none(int64_t port)
{
    return port > 0 ? port : -1;
}

static int64_t client_port(const struct admin *admin, bool secure)
{
    const struct config *config = admin->config;
    const struct member *own = config_listening(config, admin->membership);
    char buffer[300];
    struct text text;
    uint64_t port = 0;
    size_t at;

    text_init(&text, buffer, sizeof(buffer));
    (secure ? config_secure_address : config_client_address)(config, own, &text);
    for (at = text.len; at > 0 && buffer[at - 1] != ':'; at--) {
    }
    if (at == 0 || text_parse_u64(span_make(buffer + at, text.len - at), &port) != ERR_OK) {
        return -1;
    }
    return port_or_none((int64_t)port);
}

bool next_setting(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair)
{
    const struct config *config = admin->config;
    uint64_t data_bytes;
    uint64_t log_bytes;

    admin_get_sizes(admin, &data_bytes, &log_bytes);
    switch (walk->at) {
    case 0:
        return pair_whole(pair, "clientPort", client_port(admin, false));
    case 1:
        return pair_whole(pair, "secureClientPort", client_port(admin, true));
    case 2:
        return pair_text(pair, "dataDir", settings_path(walk, config->data_dir));
    case 3:
        return pair_whole(pair, "dataDirSize", (int64_t)data_bytes);
    case 4:
        return pair_text(pair, "dataLogDir", settings_path(walk, config->log_dir));
    case 5:
        return pair_whole(pair, "dataLogSize", (int64_t)log_bytes);
    case 6:
        return pair_whole(pair, "tickTime", config->tick_ms);
    case 7:
        return pair_whole(pair, "maxClientCnxns", config->client_conns_per_host_max);
    case 8:
        return pair_whole(pair, "minSessionTimeout", config->min_session_ms);
    case 9:
        return pair_whole(pair, "maxSessionTimeout", config->max_session_ms);
    case 10:
        return pair_whole(pair, "clientPortListenBacklog", config->client_backlog);
    case 11:
        return pair_whole(pair, "serverId", config->standalone ? 0 : config->own_id);
    default:
        return false;
    }
}

bool next_quorum_setting(const struct admin *admin, struct admin_walk *walk,
                         struct admin_pair *pair)
{
    const struct config *config = admin->config;
    const struct member *own = membership_find(admin->membership, config->own_id);

    if (config->standalone || own == NULL) {
        return false;
    }
    switch (walk->at) {
    case 0:
        return pair_whole(pair, "initLimit", config->init_ticks);
    case 1:
        return pair_whole(pair, "syncLimit", config->sync_ticks);
    case 2:
        return pair_whole(pair, "electionAlg", config->election_algorithm);
    case 3:
        return pair_whole(pair, "electionPort", own->addresses[0].election_port);
    case 4:
        return pair_whole(pair, "quorumPort", own->addresses[0].quorum_port);
    case 5:
        return pair_whole(pair, "peerType", own->role == MEMBER_OBSERVER ? 1 : 0);
    default:
        return false;
    }
}

/* ---- facts ---- */

/* A fact that the driver added to the configuration (docs/operate/admin.md), or Java's placeholder
 * if it is missing. The facts of a JVM have no key, but keep their lines for programs that expect
 * them. */
static struct span fact(const struct admin *admin, const char *key)
{
    struct span told = key != NULL ? config_other(admin->config, key) : span_text("");

    return told.len > 0 ? told : span_text("<NA>");
}

static struct span fact_megabytes(struct admin_walk *walk, uint64_t bytes)
{
    struct text text;

    text_init(&text, walk->text, sizeof(walk->text));
    text_u64(&text, bytes >> 20);
    text_str(&text, "MB");
    return span_make(walk->text, text.len);
}

bool next_fact(const struct admin *admin, struct admin_walk *walk, struct admin_pair *pair)
{
    static const char *const told[][2] = {{"host.name", "terrarium.fact.host.name"},
                                          {"java.version", NULL},
                                          {"java.vendor", NULL},
                                          {"java.home", NULL},
                                          {"java.class.path", NULL},
                                          {"java.library.path", NULL},
                                          {"java.io.tmpdir", NULL},
                                          {"java.compiler", NULL},
                                          {"os.name", "terrarium.fact.os.name"},
                                          {"os.arch", "terrarium.fact.os.arch"},
                                          {"os.version", "terrarium.fact.os.version"},
                                          {"user.name", "terrarium.fact.user.name"},
                                          {"user.home", "terrarium.fact.user.home"},
                                          {"user.dir", "terrarium.fact.user.dir"}};
    const uint32_t told_count = sizeof(told) / sizeof(told[0]);
    uint64_t used = admin->mem->used_bytes;
    uint64_t limit = admin->mem->limit_bytes == UINT64_MAX ? used : admin->mem->limit_bytes;
    struct text text;

    if (walk->at == 0) {
        text_init(&text, walk->text, sizeof(walk->text));
        admin_print_version(admin, &text);
        return pair_text(pair, "zookeeper.version", span_make(walk->text, text.len));
    }
    if (walk->at <= told_count) {
        return pair_text(pair, told[walk->at - 1][0], fact(admin, told[walk->at - 1][1]));
    }
    switch (walk->at - told_count) {
    case 1:
        return pair_text(pair, "os.memory.free", fact_megabytes(walk, limit - used));
    case 2:
        return pair_text(pair, "os.memory.max", fact_megabytes(walk, limit));
    case 3:
        return pair_text(pair, "os.memory.total", fact_megabytes(walk, used));
    default:
        return false;
    }
}
