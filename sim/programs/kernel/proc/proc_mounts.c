/* proc_mounts.c - the two lists of mounts. Their devices are those that stat reports. */
#include "sim/programs/kernel/proc.h"

#include "base/array.h"

#include <sys/sysmacros.h>

struct mount {
    const char *source, *path, *type, *access;
    dev_t device;
};
typedef void mount_writer(const struct mount *mount, unsigned id, FILE *out);

static void write_all(const struct kernel *kernel, mount_writer *put, FILE *out)
{
    static const struct mount own[] = {{"tmpfs", "/tmp", "tmpfs", "rw", PRIVATE_DEVICE},
                                       {"proc", "/proc", "proc", "ro", PRIVATE_DEVICE},
                                       {"sysfs", "/sys", "sysfs", "ro", PRIVATE_DEVICE},
                                       {"tmpfs", "/dev", "tmpfs", "rw", PRIVATE_DEVICE},
                                       {"tmpfs", "/dev/shm", "tmpfs", "rw", PRIVATE_DEVICE},
                                       {"tmpfs", "/run", "tmpfs", "rw", PRIVATE_DEVICE}};
    struct stat root = {0};
    unsigned id = 1;

    (void)place_stat(kernel, "/", &root);
    put(&(struct mount){"/dev/sda", "/", "ext4", "ro", root.st_dev}, id++, out);
    for (uint32_t i = 0; i < ARRAY_COUNT(own); i++) {
        put(&own[i], id++, out);
    }
    for (uint32_t dir = 0; dir <= DIR_CONF; dir++) {
        const char *folder = kernel->setup->folders[dir];
        char source[sizeof("/dev/sdb")];
        char path[PATH_BYTES];

        if (folder != NULL) {
            snprintf(source, sizeof(source), "/dev/sd%c", 'b' + (int)dir);
            snprintf(path, sizeof(path), "%.*s", (int)strlen(folder) - 1, folder);
            put(&(struct mount){source, path, "ext4", "rw", PRIVATE_DEVICE + 1 + dir}, id++, out);
        }
    }
}

static void put_short(const struct mount *mount, unsigned id, FILE *out)
{
    (void)id;
    fprintf(out, "%s %s %s %s,noatime 0 0\n", mount->source, mount->path, mount->type,
            mount->access);
}

static void put_long(const struct mount *mount, unsigned id, FILE *out)
{
    fprintf(out, "%u %d %u:%u / %s %s,noatime - %s %s %s\n", id, id > 1, major(mount->device),
            minor(mount->device), mount->path, mount->access, mount->type, mount->source,
            mount->access);
}

void proc_write_mounts(const struct proc_node *node, FILE *out)
{
    write_all(node->kernel, put_short, out);
}

void proc_write_mountinfo(const struct proc_node *node, FILE *out)
{
    write_all(node->kernel, put_long, out);
}
