/* cluster_hosts.c - the options names= and others=, and the mistakes in the entries of hosts that
 * show only with a scenario (docs/your-system/containers.md). */
#include "sim/cluster/cluster_in.h"

#include "sim/programs/layer/layer.h"
#include "sim/runner/run.h"
#include "sim/scenario/param_limits.h"
#include "sim/scenario/verbs.h"

/* ---- names ---- */

/* Those of clients and of ZooKeeper's servers. */
static bool is_numbered(const struct guest_run *run, const char *name)
{
    const size_t digits = strspn(name + 1, "0123456789");

    return (strchr("cs", name[0]) != NULL && digits > 0 && name[1 + digits] == 0) ||
           (name[0] == 's' && name[1] <= '9' && run->options[CLUSTER_ZOOKEEPER].given);
}

static bool has_plain_bytes(struct span name)
{
    for (size_t i = 0; i < name.len; i++) {
        if (strchr("abcdefghijklmnopqrstuvwxyz0123456789-_", name.at[i]) == NULL) {
            return false;
        }
    }
    return name.at[name.len - 1] != '-';
}

static const char *find_name_mistake(const struct guest_run *run, struct span name)
{
    uint32_t count = 0;
    char buffer[32];

    if (name.len >= sizeof(buffer) || name.at[0] < 'a' || name.at[0] > 'z' ||
        !has_plain_bytes(name)) {
        return "must begin with a letter, and have at most 31 lower-case letters, digits, _ and "
               "inner -";
    }
    for (uint32_t i = 0; groups_name(run->options, i, buffer); i++) {
        count += span_is(name, buffer) ? 1 : 0;
    }
    if (count > 1) {
        return "is given twice";
    }
    memcpy(buffer, name.at, name.len);
    buffer[name.len] = 0;
    return groups_name_is_taken(run->guest, buffer) || is_numbered(run, buffer)
               ? "has a meaning already; choose another, and keep this one in the entry `names`"
               : NULL;
}

/* The values of the run do not tell a default from a given option. */
static bool has_option(const struct scn_line *line, const char *key)
{
    for (uint32_t i = 0; i < line->token_count; i++) {
        if (line->tokens[i].kind == SCN_KEYED && span_is(line->tokens[i].key, key)) {
            return true;
        }
    }
    return false;
}

bool hosts_check_names(const struct guest_run *run, struct text *why)
{
    if (run->options[CLUSTER_NAMES].given && has_option(run_of(run)->scenario->cluster, "nodes")) {
        text_str(why, "names= replaces nodes=, so give only one of them");
        return false;
    }
    for (uint32_t option = CLUSTER_NAMES; option <= CLUSTER_OTHERS; option++) {
        struct span rest = run->options[option].text;

        for (struct span name; (name = param_next_word(&rest)).len > 0;) {
            const char *mistake = find_name_mistake(run, name);

            if (mistake != NULL) {
                text_str(why, "the name \"");
                text_quoted(why, name);
                text_format(why, "\" %s", mistake);
                return false;
            }
        }
    }
    return true;
}

/* ---- entries ---- */

static uint32_t count_words(const struct program_host *host, enum part_kind kind)
{
    uint32_t count = 0;

    while (host_entry(host, kind)[count] != NULL) {
        count++;
    }
    return count;
}

bool hosts_check(struct guest_run *run, const char *name, const struct program_host *host,
                 struct text *why)
{
    const struct program_hosts *all = guest_hosts(run);

    for (enum part_kind kind = PART_DISK; kind <= PART_DIRECTORY; kind++) {
        if (host_root(host) == NULL && count_words(host, kind) > 0) {
            text_format(why, "the entry %s of %s needs the entry %s.root", part_words[kind], name,
                        name);
            return false;
        }
    }
    if (count_words(host, PART_DISK) + count_words(host, PART_TMPFS) +
            (count_words(host, PART_SHARE) + count_words(host, PART_COPY)) / 2 >
        HOST_MOUNTS_MAX) {
        text_format(why, "%s may have at most %u paths in its entries disk, share, copy and tmpfs",
                    name, HOST_MOUNTS_MAX);
        return false;
    }
    for (uint32_t other = 0; other < sim_count(run->sim); other++) {
        if (programs_address(all, other) == host->address) {
            text_format(why, "%s and %s both have the address ", sim_name(run->sim, other), name);
            host_put_address(host->address, why);
            text_str(why, "; give each of them its own entry `address`");
            return false;
        }
    }
    return true;
}
