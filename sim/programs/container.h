/* container.h - the entries `container`, `health`, `mount-options` and `networks`, with which a
 * host follows Docker's rules (docs/your-system/containers.md).
 *
 * Each parser takes the words of an entry, and returns NULL or the first word that is invalid. */
#ifndef SIM_PROGRAMS_CONTAINER_H
#define SIM_PROGRAMS_CONTAINER_H

#include "sim/programs/hosts.h"

/* Without the entry, a host has the defaults, but `is_given` is false. */
struct container {
    bool is_given;
    bool has_init;    /* so the program is not process 1 for signals */
    bool keeps_input; /* its standard input does not end */
    uint32_t stop_signal, umask;
    uint64_t stop_grace_us;
};
const char *container_parse(const char *const *words, struct container *container);
/* `host` may be NULL. */
struct container container_of(const struct program_host *host);

enum health_role : uint8_t {
    HEALTH_REQUIRED,
    HEALTH_OPTIONAL, /* the others also start once the host is unhealthy */
    HEALTH_UNAWAITED /* the check runs only for its effects */
};
struct health {
    bool is_given; /* otherwise the host never becomes unhealthy */
    enum health_role role;
    uint32_t retries;
    uint64_t interval_us, timeout_us, start_period_us, start_interval_us;
};
const char *health_parse(const char *const *words, struct health *health);
struct health health_of(const struct program_host *host);

constexpr uint32_t MOUNT_UNCHANGED = UINT32_MAX;
struct mount_options {
    bool is_read_only, forbids_exec;
    uint32_t user, group, mode; /* or MOUNT_UNCHANGED */
};
/* `word` has the options of one path, between commas. */
bool mount_options_parse(const char *word, struct mount_options *options);
struct mount_options mount_options_of(const struct program_host *host, const char *path);

/* A word of `networks`: "NETWORK" or "NETWORK=NAME,NAME". */
struct attachment {
    struct span network, names;
};
struct attachment attachment_parse(const char *word);
/* Remove the first item from a list with commas, and return it. */
struct span container_next_item(struct span *list);
/* A host without the entry `networks` is on all networks. Both may be NULL. */
bool container_reaches(const struct program_host *one, const struct program_host *other);

#endif
