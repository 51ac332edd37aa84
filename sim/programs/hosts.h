/* hosts.h - what a programs file says about the host of a program: its root, its volumes, its
 * names and its place in the order of starts (docs/your-system/containers.md). */
#ifndef SIM_PROGRAMS_HOSTS_H
#define SIM_PROGRAMS_HOSTS_H

#include "sim/programs/parts.h"

#define HOST_MOUNTS_MAX 48u /* of all kinds */
#define HOST_GROUPS_MAX 32u
/* Values of accept-unsupported. */
#define HOST_UNSAFE_FSYNC "fsync-outside-disk"
#define HOST_SHARED_FSYNC "fsync-on-shared-volume"

struct program_host {
    /* The words of each entry, ended by NULL. A list is empty if the host lacks that entry. */
    const char *const *entries[PART_READY - PART_ROOT + 1];
    uint32_t address;  /* in host byte order */
    bool keeps_data;   /* it is a server whose disk gets faults */
    const char *owner; /* the name under which its root is given, for advice */
};
static inline const char *const *host_entry(const struct program_host *host, enum part_kind kind)
{
    return host->entries[kind - PART_ROOT];
}
/* NULL if the program sees the files of the simulator's machine. `host` may be NULL. */
static inline const char *host_root(const struct program_host *host)
{
    return host == NULL ? NULL : host_entry(host, PART_ROOT)[0];
}

bool host_has_word(const struct program_host *host, enum part_kind kind, const char *word);

/* A word of the entry `after`: "NAME", or "NAME:started" if the start of that host is enough. */
#define HOST_STARTED ":started"
static inline struct span host_awaited_name(const char *word)
{
    return span_make(word, strcspn(word, ":"));
}

/* The entry `restart`. */
struct host_policy {
    enum {
        HOST_RESTART_NO,
        HOST_RESTART_ON_FAILURE,
        HOST_RESTART_ALWAYS
    } when;
    uint64_t count_max; /* 0: there is no limit */
};
/* Takes the words of Docker's --restart, in lower case. */
bool host_parse_policy(const char *word, struct host_policy *policy);

/* `process` decides the address of a host without that entry. */
void host_init(struct program_host *host, const struct parts_owner *owner, uint32_t process);
static inline uint32_t host_usual_address(uint32_t process)
{
    return 0x0a000001u + process;
}
/* Only addresses that a host can have are valid. */
bool host_parse_address(struct span text, uint32_t *address);
void host_put_address(uint32_t address, struct text *text);

/* The command as it runs on that host. NULL when out of memory. */
const struct program_command *host_adapt(struct mem *mem, const struct program_host *host,
                                         const struct program_command *command);
/* The rest of `path` if it is `folder` or below it; else NULL. */
const char *host_path_below(const char *path, const char *folder);
/* The source and the target of the innermost entry `copy` that contains the path, or NULL. */
const char *const *host_find_copy(const struct program_host *host, const char *path);

#endif
