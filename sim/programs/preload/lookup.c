/* lookup.c - does the work of dlsym(RTLD_NEXT). Before glibc 2.34, dlsym is in a library that many
 * programs do not load, and it calls malloc, which may need the very lock that is looked up. */
#define _GNU_SOURCE
#include "sim/programs/preload/lookup.h"

#include <link.h>
#include <stddef.h>

struct search {
    const char *name;
    bool has_passed_self;
    uintptr_t found;
};

/* glibc relocates these addresses, and musl does not. */
static const void *table_of(uintptr_t base, const Elf64_Dyn *entry, Elf64_Sxword tag)
{
    for (; entry->d_tag != DT_NULL; entry++) {
        if (entry->d_tag == tag) {
            return (const void *)(entry->d_un.d_ptr + (entry->d_un.d_ptr < base ? base : 0));
        }
    }
    return NULL;
}

/* A sanitizer that intercepts strcmp may not be ready yet. */
static bool is_same(const char *one, const char *other)
{
    while (*one != 0 && *one == *other) {
        one++;
        other++;
    }
    return *one == *other;
}

/* The table of DT_GNU_HASH has four numbers, a Bloom filter, the buckets, and a hash for each
 * defined symbol. The last hash of a bucket is odd. */
static uintptr_t find_symbol(uintptr_t base, const Elf64_Dyn *dynamic, const char *name)
{
    const uint32_t *table = table_of(base, dynamic, DT_GNU_HASH);
    const Elf64_Sym *symbols = table_of(base, dynamic, DT_SYMTAB);
    const char *names = table_of(base, dynamic, DT_STRTAB);
    const uint32_t *buckets;
    uint32_t hash = 5381;

    if (table == NULL || symbols == NULL || names == NULL) {
        return 0;
    }
    buckets = table + 4 + 2 * (size_t)table[2];
    for (const char *at = name; *at != 0; at++) {
        hash = hash * 33 + (uint8_t)*at;
    }
    for (uint32_t i = buckets[hash % table[0]]; i != 0; i++) {
        if (symbols[i].st_shndx != SHN_UNDEF && is_same(names + symbols[i].st_name, name)) {
            return base + symbols[i].st_value;
        }
        if (buckets[table[0] + i - table[1]] % 2 != 0) {
            break;
        }
    }
    return 0;
}

static int search_library(struct dl_phdr_info *library, size_t size, void *context)
{
    struct search *search = context;

    (void)size;
    for (uint32_t i = 0; i < library->dlpi_phnum; i++) {
        const Elf64_Dyn *dynamic = (void *)(library->dlpi_addr + library->dlpi_phdr[i].p_vaddr);

        if (library->dlpi_phdr[i].p_type != PT_DYNAMIC) {
            continue;
        }
        if (search->has_passed_self) {
            search->found = find_symbol(library->dlpi_addr, dynamic, search->name);
        }
        search->has_passed_self |= dynamic == _DYNAMIC;
    }
    return search->found != 0;
}

void *lookup_next(const char *name)
{
    struct search search = {.name = name};

    (void)dl_iterate_phdr(search_library, &search);
    return (void *)search.found;
}
