/* check.h - `server --check`: finds mistakes in a configuration before a server is started with it.
 *
 * Each finding is one line: the location, the problem and the remedy. An error would keep the
 * server from starting or from finding the others; a warning would not. Nothing is changed, and
 * nothing is sent over the network. */
#ifndef CLI_SERVER_CHECK_H
#define CLI_SERVER_CHECK_H

#include "cli/server/apache_compare.h"
#include "protocol/config/config.h"
#include "protocol/store/store_mark.h"

struct check {
    const char *path;    /* of the configuration */
    uint32_t file_lines; /* lines in that file; later ones come from --set. 0: none do */
    const struct server_source *source;
    const char *members_path; /* dynamicConfigFile; its text follows */
    char *members;
    size_t members_len;
    struct mem *mem; /* for everything that is parsed */
    struct config config;
    bool parsed; /* config is valid, perhaps without some wrong lines */
    char *text;  /* invalid lines are blanked */
    size_t len;
    uint32_t errors, warnings;
    bool running;                                             /* a server is using dataDir */
    void (*report)(void *context, const char *finding);       /* NULL: print it */
    void (*report_error)(void *context, const char *finding); /* NULL: use `report` */
    void *context;
};

/* Added to the line numbers of dynamicConfigFile, to distinguish them from the configuration's. */
#define CHECK_MEMBERS_LINE 0x1000000u

#define CHECK_LIKE(at) [[gnu::format(printf, at, (at) + 1)]]

/* Report a finding. `line` 0: not about a line of the configuration. */
CHECK_LIKE(3) void check_error(struct check *check, uint32_t line, const char *format, ...);
CHECK_LIKE(3) void check_warning(struct check *check, uint32_t line, const char *format, ...);

/* Whether an operator must act before the restart. */
enum check_need {
    CHECK_ADVISED, /* a warning: the server works, but something that worked before may not */
    CHECK_REQUIRED /* an error: the server would not start or rejoin, so `--check` fails */
};
/* Report that this release treats an installation differently than the previous release or Apache
 * did, as "CHANGE. Upgrade step: STEP". `format` gives the change. Report it only where the
 * settings or the files show that the installation may be affected. */
CHECK_LIKE(5)
void check_upgrade(struct check *check, uint32_t line, enum check_need need, const char *step,
                   const char *format, ...);
/* An error that the previous release or Apache did not have. For an installation with data,
 * `remedy` is printed as its upgrade step. */
CHECK_LIKE(4)
void check_refuse(struct check *check, uint32_t line, const char *remedy, const char *format, ...);

/* The line of the setting that counts for this key: the last in the file, or else a later one. 0
 * when there is none. */
uint32_t check_line_of(const struct check *check, const char *key);
/* Copy `span` as a NUL-terminated string, truncated to `size` - 1 bytes. */
void check_copy(char *buffer, size_t size, struct span span);

/* check_text.c: the text and its keys; fills in config. */
void check_text(struct check *check);
/* Only the keys: unknown ones, duplicates, and check_value of each pair. */
void check_keys(struct check *check);
/* Warn about comments, quotes and no-break spaces that have become part of an accepted value. */
void check_flaws(struct check *check);
/* check_effects.c: warn about a valid value that does not do what it appears to. */
void check_value(struct check *check, uint32_t line, struct span key, struct span value);
/* Warn about unwanted effects of combined settings. Also runs when a server starts. */
void check_effects(struct check *check);
/* check_apache.c: settings that mean something else to Apache ZooKeeper. A server runs the same
 * function, and does not start after an error. */
void check_apache(struct check *check);
/* check_security.c: security settings that cannot be honoured (errors) or that are permissive
 * (warnings). A server runs the same function, and does not start after an error. */
void check_security(struct check *check);
/* check_spelling.c: the known key that an unknown one resembles; "" if there is none. */
void check_nearest_key(struct span key, char *buffer, size_t size);
/* check_protections.c: the part of check_security for protections that a setting asks for in vain,
 * because it is misspelt or needs Java. */
void check_protections(struct check *check);
/* Would a near miss of this key, which has no prefix, leave a protection off? */
bool check_is_protection(const char *key);
/* Can this Java property restrict what Apache's server accepts? */
bool check_is_java_restriction(const char *name);
/* check_hosts.c: the part of check_security that predicts whether the other servers accept the host
 * names of this server's certificates. */
void check_hosts(struct check *check);
/* check_release.c: the upgrade steps for cipher suites and listening addresses. */
void check_release(struct check *check);
/* Is there data, on which this very program is not running yet? Call it after check_files. */
bool check_is_upgrade(const struct check *check);
/* check_sasl.c: the part of check_security for SASL. It reads keytabs, but contacts no KDC. */
void check_sasl(struct check *check);
/* check_files.c: directories, myid, files of the server. */
void check_files(struct check *check);
/* Advice for a dataDir or dataLogDir that is not an absolute path or that includes a comment; NULL
 * if the path is fine. */
const char *check_path_advice(const char *path);
/* check_data.c: data that ends before syncedZxid. Call it after check_files. */
void check_data(struct check *check);
/* The highest zxid under `below` among the files PREFIX.ZXID in `directory`/version-2; or -1. */
int64_t check_newest_file(struct span directory, const char *prefix, int64_t below);
/* Has a server, of whatever release, left a log or a snapshot? False for a new installation. */
bool check_has_data(const struct config *config);
/* Was Apache ZooKeeper the last server that wrote this data? */
bool check_apache_wrote_last(const struct config *config);
/* False if there is no file syncedZxid. The mark is MARK_NONE if it has no valid line. */
bool check_read_mark(const struct config *config, struct store_mark *mark);
/* check_java.c: Java agents and JMX ports in the environment, and in files such as java.env. */
void check_java(struct check *check);
/* Does this Java property open a JMX port? */
bool check_is_jmx_property(const char *name);
#define CHECK_NO_JMX                                                                               \
    "has no effect: this server has neither Java agents nor JMX. For monitoring, use the command " \
    "mntr, or serve metrics on port 7000 with "                                                    \
    "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
/* check_net.c: server lines, names, ports. */
void check_net(struct check *check);
/* Compare the server lines with those of another member's configuration. */
void check_other(struct check *check, const char *path);

/* Run all checks on `text`, which was made from `source`, and compare it with the files `others`.
 * The JAAS file is appended to `text`, which has `capacity` bytes. Returns an exit code. */
int check_run(char *text, size_t capacity, const struct server_source *source,
              const char *const *others, uint32_t count);

#endif
