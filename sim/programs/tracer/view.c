/* view.c - lets the simulator look at a program's own view of the files. */
#define _GNU_SOURCE
#include "sim/programs/tracer/tracer_in.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sysmacros.h>

/* Linux maps downwards from here, unless the limit of the stack exceeds 128 MiB. */
#define MAPPINGS_END 0x7ffff7fff000ull

int tracer_open_root(const struct tracer *tracer)
{
    char path[40];
    struct text text;

    text_init(&text, path, sizeof(path));
    text_format(&text, "/proc/%d/root", (int)tracer->init);
    return open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
}

/* A line of proc_pid_maps(5), such as "7f00-7f80 rw-s 00000000 00:2a 17 /tmp/a". */
static bool mapping_parse(char *line, struct tracee_mapping *mapping)
{
    unsigned long major;
    unsigned long minor;
    bool shared;

    mapping->start = strtoull(line, &line, 16);
    mapping->end = strtoull(line + 1, &line, 16);
    shared = line[4] == 's';
    mapping->offset = strtoull(line + 5, &line, 16);
    major = strtoul(line, &line, 16);
    minor = strtoul(line + 1, &line, 16);
    mapping->device = makedev((unsigned)major, (unsigned)minor);
    mapping->inode = strtoull(line, NULL, 10);
    return shared;
}

static FILE *open_maps(const struct tracee *tracee)
{
    char path[40];
    struct text text;

    text_init(&text, path, sizeof(path));
    text_format(&text, "/proc/%d/maps", (int)tracee->tid);
    return fopen(path, "re");
}

bool tracee_find_shared(const struct tracee *tracee, uint64_t from, uint64_t end,
                        struct tracee_mapping *mapping)
{
    FILE *maps = from < end ? open_maps(tracee) : NULL;
    char *line = NULL;
    size_t capacity = 0;
    bool found = false;

    if (maps == NULL) {
        return false;
    }
    mapping->start = 0;
    while (!found && mapping->start < end && getline(&line, &capacity, maps) > 0) {
        found = mapping_parse(line, mapping) && mapping->end > from && mapping->start < end;
    }
    if (found && mapping->start < from) {
        mapping->offset += from - mapping->start;
        mapping->start = from;
    }
    mapping->end = found && mapping->end < end ? mapping->end : end;
    free(line);
    (void)fclose(maps);
    return found;
}

struct tracee_mapping tracee_find_vdso(const struct tracee *tracee)
{
    FILE *maps = open_maps(tracee);
    struct tracee_mapping whole = {0};
    struct tracee_mapping mapping;
    char *line = NULL;
    size_t capacity = 0;

    if (maps == NULL) {
        return whole;
    }
    while (getline(&line, &capacity, maps) > 0) {
        (void)mapping_parse(line, &mapping);
        if (mapping.inode == 0 &&
            (strstr(line, "[vvar") != NULL || strstr(line, "[vdso]") != NULL) &&
            (whole.end == 0 || whole.end == mapping.start)) {
            whole.start = whole.end == 0 ? mapping.start : whole.start;
            whole.end = mapping.end;
        }
    }
    free(line);
    (void)fclose(maps);
    return whole;
}

uint64_t tracee_find_gap(const struct tracee *tracee, uint64_t len)
{
    FILE *maps = open_maps(tracee);
    struct tracee_mapping mapping = {0};
    uint64_t found = 0;
    char *line = NULL;
    size_t capacity = 0;

    if (maps == NULL) {
        return 0;
    }
    while (getline(&line, &capacity, maps) > 0) {
        const uint64_t free_at = mapping.end;

        (void)mapping_parse(line, &mapping);
        if (mapping.end > MAPPINGS_END) {
            break;
        }
        found = mapping.start - free_at >= len && mapping.start - len > MAPPINGS_END / 4 * 3
                    ? mapping.start - len
                    : found;
    }
    free(line);
    (void)fclose(maps);
    return found;
}
