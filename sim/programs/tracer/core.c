/* core.c - writes a stopped process as an ELF core file, in the format of core(5).
 *
 * Linux cannot write one without ending the process, and gdb cannot attach to a traced one. */
#define _GNU_SOURCE
#include "sim/programs/tracer/core.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "sim/programs/tracer/tracer_in.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/procfs.h>
#include <sys/ptrace.h>
#include <unistd.h>

#define PAGES_AT_ONCE 512u
#define PAGE_EXISTS   (3ull << 62) /* in /proc/PID/pagemap: present or swapped */

struct region {
    Elf64_Phdr header;
    bool anonymous; /* its untouched pages are zeros */
};
struct core {
    const struct tracee *tracee;
    struct bytes regions, notes;
    struct bytes places, paths; /* the two parts of NT_FILE */
    uint64_t file_count;
};

void (*tracer_dying)(const struct tracer *tracer, const struct tracee *tracee, int signal);

const struct tracee *tracer_next_process(const struct tracer *tracer, const struct tracee *after)
{
    for (struct list *at = (after == NULL ? &tracer->tracees : &after->link)->next;
         at != &tracer->tracees; at = at->next) {
        const struct tracee *tracee = LIST_ITEM(at, struct tracee, link);

        if (tracee->tid == tracee->pid && !tracee->gone) {
            return tracee;
        }
    }
    return NULL;
}

static int open_proc(const struct tracee *tracee, const char *name)
{
    char path[64];

    snprintf(path, sizeof(path), "/proc/%d/%s", tracee->tid, name);
    return open(path, O_RDONLY | O_CLOEXEC);
}

void tracee_executable(const struct tracee *tracee, char *to, size_t capacity)
{
    char path[64];
    ssize_t len;

    snprintf(path, sizeof(path), "/proc/%d/exe", tracee->tid);
    len = readlink(path, to, capacity - 1);
    to[MAX(len, 0)] = 0;
}

size_t tracee_read_proc(const struct tracee *tracee, const char *name, char *to, size_t capacity)
{
    const int file = open_proc(tracee, name);
    const ssize_t len = file < 0 ? 0 : read(file, to, capacity);

    if (file >= 0) {
        close(file);
    }
    return len < 0 ? 0 : (size_t)len;
}

void tracee_name(const struct tracee *tracee, char name[TRACEE_NAME_BYTES])
{
    const size_t len = tracee_read_proc(tracee, "comm", name, TRACEE_NAME_BYTES);

    name[len == 0 ? 0 : len - 1] = 0; /* in the place of its line break */
}

/* ---- notes ---- */

static void put_note(struct core *core, uint32_t type, struct span data)
{
    const Elf64_Nhdr header = {.n_namesz = 5, .n_descsz = (uint32_t)data.len, .n_type = type};

    bytes_raw(&core->notes, &header, sizeof(header));
    bytes_raw(&core->notes, "CORE\0\0\0", 8);
    bytes_raw(&core->notes, data.at, data.len);
    bytes_fill(&core->notes, 0, -data.len % 4);
}

/* libthread_db looks for the ids that the program itself has seen. */
static void put_thread(struct core *core, const struct tracee *tracee, int signal)
{
    struct elf_prstatus status = {.pr_cursig = (short)signal};
    struct user_fpregs_struct floats;

    if (ptrace(PTRACE_GETREGS, tracee->tid, NULL, &status.pr_reg) != 0) {
        return; /* it has exited */
    }
    status.pr_pid = tracee_get_ids(tracee).thread;
    put_note(core, NT_PRSTATUS, span_make(&status, sizeof(status)));
    if (ptrace(PTRACE_GETFPREGS, tracee->tid, NULL, &floats) == 0) {
        put_note(core, NT_FPREGSET, span_make(&floats, sizeof(floats)));
    }
}

static void put_notes(struct core *core, int signal)
{
    const struct list *all = &core->tracee->tracer->tracees;
    const uint64_t head[2] = {core->file_count, TRACER_PAGE};
    uint8_t vector[1024];
    int file = open_proc(core->tracee, "auxv");
    ssize_t len = read(file, vector, sizeof(vector));
    struct bytes files;

    put_thread(core, core->tracee, signal); /* gdb shows the first one */
    for (struct list *at = all->next; at != all; at = at->next) {
        const struct tracee *other = LIST_ITEM(at, struct tracee, link);

        if (other != core->tracee && other->pid == core->tracee->pid && !other->gone) {
            put_thread(core, other, 0);
        }
    }
    put_note(core, NT_AUXV, span_make(vector, len < 0 ? 0 : (size_t)len));
    (void)close(file);
    bytes_init(&files, core->notes.mem);
    bytes_raw(&files, head, sizeof(head));
    bytes_raw(&files, core->places.at, core->places.len);
    bytes_raw(&files, core->paths.at, core->paths.len);
    put_note(core, NT_FILE, bytes_span(&files));
    core->notes.failed = core->notes.failed || files.failed;
    bytes_drop(&files);
}

/* ---- memory ---- */

/* `line` is "FROM-END rwxp OFFSET DEVICE INODE PATH". The first page of a file has its build id. */
static struct region region_of(struct core *core, char *line)
{
    const char *path = strchr(line, '/');
    const char *rights = strchr(line, ' ') + 1;
    uint64_t place[3] = {strtoull(line, NULL, 16), strtoull(strchr(line, '-') + 1, NULL, 16),
                         strtoull(rights + 5, NULL, 16) / TRACER_PAGE};
    struct region region = {.header = {.p_type = PT_LOAD,
                                       .p_flags = (rights[0] == 'r' ? PF_R : 0u) |
                                                  (rights[1] == 'w' ? PF_W : 0u) |
                                                  (rights[2] == 'x' ? PF_X : 0u),
                                       .p_vaddr = place[0],
                                       .p_memsz = place[1] - place[0],
                                       .p_align = TRACER_PAGE},
                            .anonymous = path == NULL};

    if (rights[0] == 'r' && (path == NULL || rights[3] == 's')) {
        region.header.p_filesz = region.header.p_memsz;
    } else if (rights[0] == 'r' && place[2] == 0) {
        region.header.p_filesz = TRACER_PAGE;
    }
    if (path != NULL && rights[3] != 's') {
        core->file_count++;
        bytes_raw(&core->places, place, sizeof(place));
        bytes_raw(&core->paths, path, strcspn(path, "\n"));
        bytes_u8(&core->paths, 0);
    }
    return region;
}

/* gdb reads the unchanged pages of files from those files. */
static bool list_regions(struct core *core)
{
    int file = open_proc(core->tracee, "smaps");
    FILE *maps = file < 0 ? NULL : fdopen(file, "r");
    struct region region = {0};
    char *line = NULL;
    size_t capacity = 0;

    while (maps != NULL && getline(&line, &capacity, maps) > 0) {
        if (line[strspn(line, "0123456789abcdef")] == '-') {
            region = region_of(core, line);
        } else if (strncmp(line, "Anonymous:", 10) == 0) {
            region.header.p_filesz =
                strtoull(line + 10, NULL, 10) > 0 ? region.header.p_memsz : region.header.p_filesz;
            bytes_raw(&core->regions, &region, sizeof(region));
        }
    }
    free(line);
    return maps != NULL && fclose(maps) == 0;
}

/* Continues after a short write, which would leave errno without the cause. */
static bool write_at(int out, const void *at, size_t len, uint64_t offset)
{
    for (size_t done = 0; done < len;) {
        ssize_t part = pwrite(out, (const uint8_t *)at + done, len - done, (off_t)(offset + done));

        if (part < 0) {
            return false;
        }
        done += (size_t)part;
    }
    return true;
}

/* Pages that are untouched or unreadable stay holes in the file. */
static bool copy_region(const struct region *region, int memory, int map, int out)
{
    const Elf64_Phdr *header = &region->header;
    uint64_t pages[PAGES_AT_ONCE] = {0};
    uint8_t page[TRACER_PAGE];

    for (uint64_t i = 0; i < header->p_filesz / TRACER_PAGE; i++) {
        const uint64_t at = header->p_vaddr + i * TRACER_PAGE;

        if (i % PAGES_AT_ONCE == 0 &&
            (!region->anonymous ||
             pread(map, pages, sizeof(pages), (off_t)(at / TRACER_PAGE * 8)) < 0)) {
            memset(pages, 0xff, sizeof(pages));
        }
        if ((pages[i % PAGES_AT_ONCE] & PAGE_EXISTS) != 0 &&
            pread(memory, page, sizeof(page), (off_t)at) == (ssize_t)sizeof(page) &&
            !write_at(out, page, sizeof(page), header->p_offset + i * TRACER_PAGE)) {
            return false;
        }
    }
    return true;
}

static bool write_all(struct core *core, int out)
{
    struct region *regions = (void *)core->regions.at;
    const size_t count = core->regions.len / sizeof(*regions);
    const Elf64_Ehdr header = {
        .e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
        .e_type = ET_CORE,
        .e_machine = EM_X86_64,
        .e_version = EV_CURRENT,
        .e_phoff = sizeof(header),
        .e_ehsize = sizeof(header),
        .e_phentsize = sizeof(Elf64_Phdr),
        .e_phnum = (uint16_t)(count + 1)};
    const Elf64_Phdr notes = {.p_type = PT_NOTE,
                              .p_offset = sizeof(header) + (count + 1) * sizeof(notes),
                              .p_filesz = core->notes.len};
    uint64_t end = (notes.p_offset + notes.p_filesz) / TRACER_PAGE * TRACER_PAGE + TRACER_PAGE;
    int map = open_proc(core->tracee, "pagemap");
    int memory = open_proc(core->tracee, "mem");
    bool good = memory >= 0 && write_at(out, &header, sizeof(header), 0) &&
                write_at(out, &notes, sizeof(notes), sizeof(header));
    int error;

    for (size_t i = 0; good && i < count; i++) {
        regions[i].header.p_offset = end;
        end += regions[i].header.p_filesz;
        good = write_at(out, &regions[i].header, sizeof(notes),
                        sizeof(header) + (i + 1) * sizeof(notes)) &&
               copy_region(&regions[i], memory, map, out);
    }
    good = good && write_at(out, core->notes.at, core->notes.len, notes.p_offset) &&
           ftruncate(out, (off_t)end) == 0;
    error = errno;
    (void)close(memory);
    (void)close(map);
    errno = error;
    return good;
}

bool tracee_write_core(const struct tracee *tracee, int signal, int out)
{
    struct core core = {.tracee = tracee};
    struct bytes *parts[] = {&core.regions, &core.notes, &core.places, &core.paths};
    struct mem_heap heap;
    bool good;

    mem_heap_init(&heap, UINT64_MAX);
    for (uint32_t i = 0; i < 4; i++) {
        bytes_init(parts[i], &heap.mem);
    }
    good = list_regions(&core);
    if (good) {
        put_notes(&core, signal);
    }
    if (core.regions.failed || core.notes.failed ||
        core.regions.len / sizeof(struct region) + 1 >= PN_XNUM) {
        errno = core.regions.failed || core.notes.failed ? ENOMEM : EOVERFLOW;
        good = false;
    }
    good = good && write_all(&core, out);
    for (uint32_t i = 0; i < 4; i++) {
        bytes_drop(parts[i]);
    }
    return good;
}
