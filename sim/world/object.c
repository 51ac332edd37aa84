/* object.c - finds the variables and imported functions of a loaded ELF object. */
#define _GNU_SOURCE /* dl_iterate_phdr */
#include "sim/world/isolate.h"
#include "sim/world/libc.h"

#include <link.h>
#include <string.h>

/* The library's own variables, where it is linked into the program (cmake/archive.cmake). */
[[gnu::weak,
  gnu::visibility("hidden")]] extern uint8_t own_start[] __asm__("__start_terrasim_data");
[[gnu::weak, gnu::visibility("hidden")]] extern uint8_t own_end[] __asm__("__stop_terrasim_data");

struct part {
    uint8_t *at;
    size_t len;
};
struct search {
    const char *path;
    struct text *why;
    bool found, good;
};

static bool add_range(uint8_t *from, uint8_t *to, struct text *why)
{
    if (from >= to) {
        return true;
    }
    if (own_start != NULL && from <= own_start && own_end <= to) {
        return add_range(from, own_start, why) && add_range(own_end, to, why);
    }
    // NOLINTNEXTLINE(clang-analyzer-security.PointerSub): both are addresses in one segment
    if (!isolate_range(from, (size_t)(to - from))) {
        text_str(why, "too many loaded libraries have global variables");
        return false;
    }
    return true;
}

/* The RELRO range, which the loader makes read-only after relocation. */
static struct part relro(const struct dl_phdr_info *info)
{
    const uintptr_t page = 4096;

    for (uint32_t i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *part = &info->dlpi_phdr[i];

        if (part->p_type == PT_GNU_RELRO) {
            uintptr_t from = (info->dlpi_addr + part->p_vaddr) / page * page;
            uintptr_t to = (info->dlpi_addr + part->p_vaddr + part->p_memsz) / page * page;

            return (struct part){.at = (uint8_t *)from, .len = to - from};
        }
    }
    return (struct part){0};
}

static int take_object(struct dl_phdr_info *info, size_t size, void *context)
{
    struct search *search = context;
    struct part constant = relro(info);

    (void)size;
    if (strcmp(info->dlpi_name, search->path) != 0) {
        return 0;
    }
    search->found = true;
    libc_redirect(info);
    for (uint32_t i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *part = &info->dlpi_phdr[i];
        uint8_t *from = (uint8_t *)(info->dlpi_addr + part->p_vaddr);
        uint8_t *to = from + part->p_memsz;

        if (part->p_type == PT_TLS && part->p_memsz > 0) {
            text_str(search->why, "the code has thread-local variables, which all simulated "
                                  "processes would share; make them ordinary global variables");
            return 1;
        }
        if (part->p_type != PT_LOAD || (part->p_flags & PF_W) == 0) {
            continue;
        }
        if (constant.len > 0 && constant.at < to && constant.at + constant.len > from) {
            if (!add_range(from, constant.at, search->why)) {
                return 1;
            }
            from = constant.at + constant.len;
        }
        if (!add_range(from, to, search->why)) {
            return 1;
        }
    }
    search->good = true;
    return 1;
}

bool isolate_object(const char *path, struct text *why)
{
    struct search search = {.path = path, .why = why};

    (void)dl_iterate_phdr(take_object, &search);
    if (!search.found) {
        text_str(why, "the dynamic loader does not list this library");
    }
    if (!isolate_begin(search.good)) {
        text_str(why, "out of memory");
        return false;
    }
    return search.good;
}
