/* machine.c - reads /proc/self, and releases pages of mapped files. */
#define _GNU_SOURCE 1 /* dl_iterate_phdr */
#include "live/os/machine.h"

#include <dirent.h>
#include <inttypes.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

static void put_metric(struct bytes *out, const char *name, const char *type, const char *help,
                       const char *value)
{
    char text[512];
    int len = snprintf(text, sizeof text, "# HELP %s %s\n# TYPE %s %s\n%s %s\n", name, help, name,
                       type, name, value);

    if (len > 0 && len < (int)sizeof text) {
        bytes_raw(out, text, (size_t)len);
    }
}

static void put_gauge(struct bytes *out, const char *name, const char *help, uint64_t value)
{
    char text[32];

    snprintf(text, sizeof text, "%" PRIu64 ".0", value);
    put_metric(out, name, "gauge", help, text);
}

void machine_put_space(struct bytes *out, const char *prefix, const char *path)
{
    struct statvfs space;
    char name[64];

    if (path == nullptr || statvfs(path, &space) != 0 || space.f_blocks == 0) {
        return;
    }
    snprintf(name, sizeof name, "%s_free_bytes", prefix);
    put_gauge(out, name, "Free space of the file system in bytes.",
              (uint64_t)space.f_bavail * space.f_frsize);
    snprintf(name, sizeof name, "%s_size_bytes", prefix);
    put_gauge(out, name, "Size of the file system in bytes.",
              (uint64_t)space.f_blocks * space.f_frsize);
}

/* Write hundredths of a second as seconds with two decimals. */
static void put_seconds(struct bytes *out, const char *name, const char *type, const char *help,
                        uint64_t hundredths)
{
    char text[48];

    snprintf(text, sizeof text, "%" PRIu64 ".%02" PRIu64, hundredths / 100, hundredths % 100);
    put_metric(out, name, type, help, text);
}

/* The number after `key` in a file; false when there is none. */
static bool find_number(const char *path, const char *key, uint64_t *number)
{
    FILE *file = fopen(path, "r");
    char line[256];
    bool found = false;

    if (file == NULL) {
        return false;
    }
    while (!found && fgets(line, sizeof line, file) != NULL) {
        found = strncmp(line, key, strlen(key)) == 0;
        *number = found ? strtoull(line + strlen(key), NULL, 10) : 0;
    }
    fclose(file);
    return found;
}

static void put_cpu(struct bytes *out)
{
    struct rusage usage;

    if (getrusage(RUSAGE_SELF, &usage) == 0) {
        uint64_t us =
            ((uint64_t)usage.ru_utime.tv_sec + (uint64_t)usage.ru_stime.tv_sec) * 1000000u +
            (uint64_t)usage.ru_utime.tv_usec + (uint64_t)usage.ru_stime.tv_usec;

        put_seconds(out, "process_cpu_seconds_total", "counter",
                    "Total user and system CPU time spent in seconds.", us / 10000u);
    }
}

/* Field 22 of /proc/self/stat is the start time in clock ticks since boot. The name in field 2 may
 * contain spaces, so counting begins after its closing parenthesis. */
static void put_start(struct bytes *out)
{
    FILE *file = fopen("/proc/self/stat", "r");
    char line[1024];
    uint64_t boot_s;
    long per_second = sysconf(_SC_CLK_TCK);
    const char *at = NULL;

    if (file == NULL) {
        return;
    }
    if (fgets(line, sizeof line, file) != NULL) {
        at = strrchr(line, ')');
    }
    fclose(file);
    for (int field = 2; at != NULL && field < 22; field++) {
        at = strchr(at + 1, ' ');
    }
    if (at != NULL && per_second > 0 && find_number("/proc/stat", "btime", &boot_s)) {
        put_seconds(out, "process_start_time_seconds", "gauge",
                    "Start time of the process since unix epoch in seconds.",
                    boot_s * 100 + strtoull(at, NULL, 10) * 100 / (uint64_t)per_second);
    }
}

static void put_descriptors(struct bytes *out)
{
    DIR *stream = opendir("/proc/self/fd");
    struct rlimit limit;
    uint64_t count = 0;
    const struct dirent *entry;

    if (stream != NULL) {
        while ((entry = readdir(stream)) != NULL) {
            count += entry->d_name[0] != '.';
        }
        closedir(stream);
        put_gauge(out, "process_open_fds", "Number of open file descriptors.",
                  count > 0 ? count - 1 : 0); /* exclude the descriptor of `stream` */
    }
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        put_gauge(out, "process_max_fds", "Maximum number of open file descriptors.",
                  limit.rlim_cur);
    }
}

void machine_put_metrics(struct bytes *out)
{
    uint64_t kib;

    put_cpu(out);
    put_start(out);
    put_descriptors(out);
    if (find_number("/proc/self/status", "VmSize:", &kib)) {
        put_gauge(out, "process_virtual_memory_bytes", "Virtual memory size in bytes.", kib * 1024);
    }
    if (find_number("/proc/self/status", "VmRSS:", &kib)) {
        put_gauge(out, "process_resident_memory_bytes", "Resident memory size in bytes.",
                  kib * 1024);
    }
}

/* Drop read-only segments only: dropping a writable page would discard its changes. */
static int forget_object(struct dl_phdr_info *object, size_t size, void *context)
{
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);

    (void)size;
    (void)context;
    for (uint32_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *part = &object->dlpi_phdr[i];
        uintptr_t start = (object->dlpi_addr + part->p_vaddr) & ~(page - 1);
        uintptr_t end = object->dlpi_addr + part->p_vaddr + part->p_memsz;

        if (part->p_type == PT_LOAD && (part->p_flags & PF_W) == 0) {
            /* This may fail for a mapping without a file, such as the vDSO, which then stays. */
            (void)madvise((void *)start, end - start, MADV_DONTNEED);
        }
    }
    return 0;
}

void machine_forget_start(void)
{
    (void)dl_iterate_phdr(forget_object, NULL);
}
