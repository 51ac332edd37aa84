/* symbols.c - names the functions on the stack of a native program. */
#define _GNU_SOURCE
#include "sim/programs/tracer/tracer_in.h"

#include "base/array.h"
#include "sim/programs/tracer/inspect.h"
#include "sim/support/demangle.h"

#include <elf.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define FRAMES_MAX       40u
#define STACK_FRAMES_MAX 100u

struct function {
    char path[PATH_MAX];
    char name[2048]; /* empty without a symbol */
    uint64_t at;     /* in the addresses of its file; 0: unknown */
};

static bool read_at(FILE *file, uint64_t offset, void *to, size_t len)
{
    return fseeko(file, (off_t)offset, SEEK_SET) == 0 && fread(to, len, 1, file) == 1;
}

static FILE *open_mapped(const struct tracee *tracee, uint64_t at, char path[PATH_MAX],
                         uint64_t *start)
{
    struct text text;

    text_init(&text, path, PATH_MAX);
    return tracee_find_file(tracee, at, &text, start) ? fopen(path, "re") : NULL;
}

static bool read_header(FILE *file, Elf64_Ehdr *header)
{
    return read_at(file, 0, header, sizeof(*header)) &&
           memcmp(header->e_ident, ELFMAG, SELFMAG) == 0;
}

static bool read_section(FILE *file, const Elf64_Ehdr *header, uint32_t index, Elf64_Shdr *section)
{
    return index < header->e_shnum &&
           read_at(file, header->e_shoff + index * sizeof(*section), section, sizeof(*section));
}

static bool find_symbol(FILE *file, const Elf64_Shdr *table, uint64_t at, Elf64_Sym *symbol)
{
    bool more = (table->sh_type == SHT_SYMTAB || table->sh_type == SHT_DYNSYM) &&
                read_at(file, table->sh_offset, symbol, sizeof(*symbol));

    for (uint64_t i = 0; more && i < table->sh_size / sizeof(*symbol); i++) {
        if (ELF64_ST_TYPE(symbol->st_info) == STT_FUNC && at - symbol->st_value < symbol->st_size) {
            return true;
        }
        more = fread(symbol, sizeof(*symbol), 1, file) == 1;
    }
    return false;
}

static void find_name(FILE *file, const Elf64_Ehdr *header, uint64_t at, struct function *function)
{
    static const char *const clones[] = {".cold", ".isra.", ".part.", ".constprop.", ".lto_priv."};
    Elf64_Shdr section;
    Elf64_Sym symbol;

    for (uint32_t i = 0; function->name[0] == 0 && read_section(file, header, i, &section); i++) {
        if (find_symbol(file, &section, at, &symbol) &&
            read_section(file, header, section.sh_link, &section)) {
            (void)read_at(file, section.sh_offset + symbol.st_name, function->name,
                          sizeof(function->name) - 1);
        }
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(clones); i++) {
        char *suffix = strstr(function->name, clones[i]);

        if (suffix != NULL) {
            *suffix = 0;
        }
    }
}

/* The address of .eh_frame_hdr in the file; 0 if it has none. */
static uint64_t find_table(FILE *file, const Elf64_Ehdr *header)
{
    Elf64_Phdr segment;

    for (uint32_t i = 0; i < header->e_phnum && read_at(file, header->e_phoff + i * sizeof(segment),
                                                        &segment, sizeof(segment));
         i++) {
        if (segment.p_type == PT_GNU_EH_FRAME) {
            return segment.p_vaddr;
        }
    }
    return 0;
}

/* Describe the function of the frame, and go to its caller. False for code outside any file. */
static bool leave_function(const struct tracee *tracee, struct frame *frame,
                           struct function *function)
{
    uint64_t start = 0;
    Elf64_Ehdr header;
    FILE *file;
    bool valid;

    *function = (struct function){0};
    file = open_mapped(tracee, frame->code_at, function->path, &start);
    if (file == NULL) {
        return false;
    }
    valid = read_header(file, &header);
    if (valid) {
        start = header.e_type == ET_DYN ? start : 0;
        find_name(file, &header, frame->code_at - start, function);
        function->at = unwind_step(tracee, start + find_table(file, &header), frame);
        function->at -= function->at == 0 ? 0 : start;
    }
    (void)fclose(file);
    return valid;
}

static bool begins_with_any(const char *name, const char *const *starts)
{
    while (*starts != NULL && strncmp(name, *starts, strlen(*starts)) != 0) {
        starts++;
    }
    return *starts != NULL;
}

static bool raises(const char *name)
{
    return strcmp(name, "raise") == 0 || strcmp(name, "gsignal") == 0 || strcmp(name, "abort") == 0;
}

static bool is_of_runtime(const struct function *function)
{
    static const char *const files[] = {"libc.so", "libc-",    "libm.so", "libpthread", "libstdc++",
                                        "libc++",  "libgcc_s", "ld-",     "libasan",    "libubsan",
                                        "libtsan", "locks.so", NULL};
    static const char *const names[] = {"__",   "runtime.", "_ZNSt",    "_ZNKSt",
                                        "_ZSt", "_ZN3std",  "_ZN4core", "_ZN11__sanitizer",
                                        NULL};

    return begins_with_any(basename(function->path), files) ||
           begins_with_any(function->name, names) || raises(function->name);
}

void symbols_put_crash(const struct tracee *tracee, struct text *text)
{
    struct frame frame = tracee->crash.frame;
    bool own = !tracee->crash.sent; /* a signal from elsewhere can arrive in any function */
    struct function function;

    if (frame.code_at == 0 &&
        tracee_read(tracee, frame.stack_at, &frame.code_at, sizeof(uint64_t))) {
        frame.stack_at += sizeof(uint64_t); /* it has called a null pointer */
    }
    for (uint32_t i = 0; i < FRAMES_MAX && leave_function(tracee, &frame, &function); i++) {
        own = own || raises(function.name);
        if (is_of_runtime(&function)) {
            continue;
        }
        if (own && function.name[0] != 0) {
            text_str(text, function.name);
        } else if (own && function.at != 0) {
            text_format(text, "%s+0x%llx", basename(function.path),
                        (unsigned long long)function.at);
        }
        return;
    }
}

void tracee_put_stack(struct tracee *tracee, struct text *text)
{
    const struct user_regs_struct *r = &tracee->registers;
    struct function function;
    struct frame frame;
    uint32_t count = 0;

    if (!tracee_hold(tracee)) {
        return;
    }
    frame = (struct frame){r->rip, r->rsp, r->rbp};
    for (; count < STACK_FRAMES_MAX && leave_function(tracee, &frame, &function); count++) {
        if (function.name[0] != 0) {
            demangle_put(text, function.name);
            text_format(text, " (%s)\n", basename(function.path));
        } else if (function.at != 0) {
            text_format(text, "%s+0x%llx\n", basename(function.path),
                        (unsigned long long)function.at);
        } else {
            text_format(text, "an unknown function (%s)\n", basename(function.path));
        }
    }
    text_str(text, count == 0 ? "generated code\n" : count == STACK_FRAMES_MAX ? "...\n" : "");
}

/* ---- recognising a runtime ---- */

/* The caller frees the result, which ends with a zero. NULL on failure. */
static char *load_strings(FILE *file, const Elf64_Shdr *section)
{
    char *strings = section->sh_size < UINT32_MAX ? calloc(1, section->sh_size + 1) : NULL;

    if (strings != NULL) {
        (void)read_at(file, section->sh_offset, strings, section->sh_size);
    }
    return strings;
}

/* `start` is where the file is mapped. */
static uint64_t find_export(FILE *file, uint64_t start, const char *name)
{
    Elf64_Ehdr header;
    Elf64_Shdr table = {0};
    Elf64_Shdr names;
    Elf64_Sym symbol;
    uint64_t found = 0;
    char *strings;
    bool more = read_header(file, &header);

    for (uint32_t i = 0; more && table.sh_type != SHT_DYNSYM; i++) {
        more = read_section(file, &header, i, &table);
    }
    if (!more || !read_section(file, &header, table.sh_link, &names)) {
        return 0;
    }
    strings = load_strings(file, &names);
    more = strings != NULL && read_at(file, table.sh_offset, &symbol, sizeof(symbol));
    for (uint64_t i = 0; more && found == 0 && i < table.sh_size / sizeof(symbol); i++) {
        if (symbol.st_shndx != SHN_UNDEF && symbol.st_name < names.sh_size &&
            strcmp(strings + symbol.st_name, name) == 0) {
            found = symbol.st_value + (header.e_type == ET_DYN ? start : 0);
        }
        more = fread(&symbol, sizeof(symbol), 1, file) == 1;
    }
    free(strings);
    return found;
}

uint64_t tracee_find_function(const struct tracee *tracee, const char *name)
{
    uint64_t found = 0;

    for (uint64_t at = 0; found == 0 && (at = tracee_next_code(tracee, at)) != 0;) {
        char path[PATH_MAX];
        uint64_t start = 0;
        FILE *file = open_mapped(tracee, at, path, &start);

        if (file != NULL) {
            found = find_export(file, start, name);
            (void)fclose(file);
        }
    }
    return found;
}

/* Go's linker puts a note with the build ID (type 4, owner "Go") into the first page. */
bool tracee_runs_go(const struct tracee *tracee)
{
    static const char note[] = "\4\0\0\0Go\0";
    char start[4096];
    const size_t len = tracee_read_proc(tracee, "exe", start, sizeof(start));

    return memmem(start, len, note, sizeof(note)) != NULL;
}
