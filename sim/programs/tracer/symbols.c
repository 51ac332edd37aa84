/* symbols.c - names the functions on the stack of a native program, with libdw.
 *
 * The titles of findings must not depend on the machine. So libdw reads only the files that the
 * program has mapped, and never looks for separate debugging information. */
#define _GNU_SOURCE
#include "sim/programs/tracer/tracer_in.h"

#include "base/array.h"
#include "base/minmax.h"
#include "sim/programs/tracer/inspect.h"
#include "sim/support/demangle.h"

#include <elfutils/libdwfl.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define FRAMES_MAX       40u
#define STACK_FRAMES_MAX 100u

/* ---- the mapped files ---- */

/* A module has the name that its file has in the root directory of the program. */
static int open_module(Dwfl_Module *, void **tracee, const char *name, Dwarf_Addr, char **, Elf **)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "/proc/%d/root%s", ((const struct tracee *)*tracee)->tid, name);
    return open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

/* NOLINTNEXTLINE(readability-function-size): libdw chooses the parameters */
static int find_no_debuginfo(Dwfl_Module *, void **, const char *, Dwarf_Addr, const char *,
                             const char *, GElf_Word, char **)
{
    return -1;
}

static int adopt_module(Dwfl_Module *, void **owner, const char *, Dwarf_Addr, void *tracee)
{
    *owner = tracee;
    return DWARF_CB_OK;
}

/* The caller passes the result to dwfl_end. It is null if memory has run out. */
static Dwfl *modules_of(const struct tracee *tracee)
{
    static const Dwfl_Callbacks callbacks = {.find_elf = open_module,
                                             .find_debuginfo = find_no_debuginfo};
    Dwfl *modules = dwfl_begin(&callbacks);

    if (modules != nullptr) {
        (void)dwfl_linux_proc_report(modules, tracee->tid);
        (void)dwfl_report_end(modules, nullptr, nullptr);
        (void)dwfl_getmodules(modules, adopt_module, (void *)(uintptr_t)tracee, 0);
    }
    return modules;
}

/* ---- functions ---- */

struct function {
    const char *file; /* without its directory */
    char name[2048];  /* empty without a symbol */
    uint64_t at; /* only without a symbol: its start in the addresses of its file; 0: unknown */
};

static void find_name(Dwfl_Module *module, uint64_t code_at, struct function *function)
{
    static const char *const suffixes[] = {".cold",       ".isra.",     ".part.",
                                           ".constprop.", ".lto_priv.", "@"};
    GElf_Off offset;
    GElf_Sym symbol;
    const char *name =
        dwfl_module_addrinfo(module, code_at, &offset, &symbol, nullptr, nullptr, nullptr);

    if (name == nullptr || GELF_ST_TYPE(symbol.st_info) != STT_FUNC || offset >= symbol.st_size) {
        return;
    }
    snprintf(function->name, sizeof(function->name), "%s", name);
    for (uint32_t i = 0; i < ARRAY_COUNT(suffixes); i++) {
        char *suffix = strstr(function->name, suffixes[i]);

        if (suffix != nullptr) {
            *suffix = 0;
        }
    }
}

/* The start of the last function at or below the address; 0 if there is none. libdw does not tell
 * where the rules of a function begin, but .eh_frame_hdr lists those addresses in order.
 * Source: Linux Standard Base, "Exception Frames". */
static uint64_t find_start(Elf *file, uint64_t at)
{
    constexpr int32_t FORMAT = 0x3b031b01; /* version 1, with relative addresses of four bytes */
    constexpr size_t HEAD_WORDS = 3;
    GElf_Phdr table = {};
    const Elf_Data *data;
    const int32_t *words;
    uint64_t start = 0;

    for (int i = 0; table.p_type != PT_GNU_EH_FRAME; i++) {
        if (gelf_getphdr(file, i, &table) == nullptr) {
            return 0;
        }
    }
    data = elf_getdata_rawchunk(file, (int64_t)table.p_offset, table.p_filesz, ELF_T_SWORD);
    if (data == nullptr || data->d_size < HEAD_WORDS * sizeof(*words)) {
        return 0;
    }
    words = data->d_buf;
    for (size_t i = HEAD_WORDS; words[0] == FORMAT && i < data->d_size / sizeof(*words); i += 2) {
        const uint64_t next = table.p_vaddr + (uint64_t)words[i];

        start = next <= at ? next : start;
    }
    return start;
}

static bool has_unwinding_rules(Dwfl_Module *module, uint64_t code_at)
{
    Dwarf_Addr bias = 0;
    Dwarf_CFI *table = dwfl_module_eh_cfi(module, &bias);
    Dwarf_Frame *rules = nullptr;
    const bool found = dwarf_cfi_addrframe(table, code_at - bias, &rules) == 0;

    free(rules);
    return found;
}

/* False for code outside any file. */
static bool find_function(Dwfl *modules, uint64_t code_at, struct function *function)
{
    Dwfl_Module *module = dwfl_addrmodule(modules, code_at);
    Dwarf_Addr bias = 0;
    Dwarf_Addr end = 0;
    Elf *file = dwfl_module_getelf(module, &bias);

    if (file == nullptr) {
        return false;
    }
    *function =
        (struct function){.file = basename(dwfl_module_info(module, nullptr, nullptr, &end, nullptr,
                                                            nullptr, nullptr, nullptr))};
    find_name(module, code_at, function);
    if (function->name[0] == 0 && has_unwinding_rules(module, code_at)) {
        function->at = find_start(file, code_at - bias);
    }
    return code_at < end;
}

/* ---- walking a stack ---- */

struct walk {
    const struct tracee *tracee;
    struct frame first;
    /* Called for each function, from the innermost one on. False ends the walk. */
    bool (*visit)(struct walk *walk, const struct function *function);
    struct text *text;
    uint32_t count; /* of the functions that it has visited */
    bool own;       /* the program itself has caused the crash */
};

static pid_t next_thread(Dwfl *, void *context, void **thread)
{
    const struct walk *walk = context;
    const bool first = *thread == nullptr;

    *thread = context;
    return first ? walk->tracee->tid : 0;
}

static bool read_word(Dwfl *, Dwarf_Addr at, Dwarf_Word *word, void *context)
{
    const struct walk *walk = context;

    return tracee_read(walk->tracee, at, word, sizeof(*word));
}

static bool set_registers(Dwfl_Thread *thread, void *context)
{
    constexpr int REGISTER_RBP = 6; /* in DWARF's numbers, where rsp is the next */
    const struct walk *walk = context;
    const Dwarf_Word registers[] = {walk->first.base_at, walk->first.stack_at};

    dwfl_thread_state_register_pc(thread, walk->first.code_at);
    return dwfl_thread_state_registers(thread, REGISTER_RBP, ARRAY_COUNT(registers), registers);
}

static int visit_frame(Dwfl_Frame *frame, void *context)
{
    struct walk *walk = context;
    struct function function;
    Dwarf_Addr code_at;
    bool interrupted;

    /* A call of abort may be the last instruction of its function. */
    if (!dwfl_frame_pc(frame, &code_at, &interrupted) ||
        !find_function(dwfl_thread_dwfl(dwfl_frame_thread(frame)), code_at - (interrupted ? 0 : 1),
                       &function)) {
        return DWARF_CB_ABORT;
    }
    walk->count++;
    return walk->visit(walk, &function) ? DWARF_CB_OK : DWARF_CB_ABORT;
}

static void walk_stack(struct walk *walk)
{
    static const Dwfl_Thread_Callbacks callbacks = {.next_thread = next_thread,
                                                    .memory_read = read_word,
                                                    .set_initial_registers = set_registers};
    const pid_t tid = walk->tracee->tid;
    Dwfl *modules = modules_of(walk->tracee);

    if (modules != nullptr && dwfl_attach_state(modules, nullptr, tid, &callbacks, walk)) {
        (void)dwfl_getthread_frames(modules, tid, visit_frame, walk);
    }
    dwfl_end(modules);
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

    return begins_with_any(function->file, files) || begins_with_any(function->name, names) ||
           raises(function->name);
}

static bool visit_for_crash(struct walk *walk, const struct function *function)
{
    walk->own = walk->own || raises(function->name);
    if (is_of_runtime(function)) {
        return walk->count < FRAMES_MAX;
    }
    if (walk->own && function->name[0] != 0) {
        text_str(walk->text, function->name);
    } else if (walk->own && function->at != 0) {
        text_format(walk->text, "%s+0x%llx", function->file, (unsigned long long)function->at);
    }
    return false;
}

void symbols_put_crash(const struct tracee *tracee, struct text *text)
{
    /* A signal from elsewhere can arrive in any function. */
    struct walk walk = {.tracee = tracee,
                        .first = tracee->crash.frame,
                        .visit = visit_for_crash,
                        .text = text,
                        .own = !tracee->crash.sent};

    if (walk.first.code_at == 0 &&
        tracee_read(tracee, walk.first.stack_at, &walk.first.code_at, sizeof(uint64_t))) {
        walk.first.stack_at += sizeof(uint64_t); /* it has called a null pointer */
    }
    walk_stack(&walk);
}

static bool visit_for_stack(struct walk *walk, const struct function *function)
{
    if (function->name[0] != 0) {
        demangle_put(walk->text, function->name);
        text_format(walk->text, " (%s)\n", function->file);
    } else if (function->at != 0) {
        text_format(walk->text, "%s+0x%llx\n", function->file, (unsigned long long)function->at);
    } else {
        text_format(walk->text, "an unknown function (%s)\n", function->file);
    }
    return walk->count < STACK_FRAMES_MAX;
}

void tracee_put_stack(struct tracee *tracee, struct text *text)
{
    const struct user_regs_struct *r = &tracee->registers;
    struct walk walk = {.tracee = tracee, .visit = visit_for_stack, .text = text};

    if (!tracee_hold(tracee)) {
        return;
    }
    walk.first = (struct frame){r->rip, r->rsp, r->rbp};
    walk_stack(&walk);
    text_str(text, walk.count == 0                  ? "generated code\n"
                   : walk.count == STACK_FRAMES_MAX ? "...\n"
                                                    : "");
}

/* ---- recognising a runtime ---- */

struct search {
    const char *name;
    uint64_t found;
};

static int search_module(Dwfl_Module *module, void **, const char *, Dwarf_Addr, void *context)
{
    struct search *search = context;
    const int count = dwfl_module_getsymtab(module);

    for (int i = MAX(0, dwfl_module_getsymtab_first_global(module)); i < count; i++) {
        GElf_Sym symbol;
        GElf_Addr at;
        const char *name =
            dwfl_module_getsym_info(module, i, &symbol, &at, nullptr, nullptr, nullptr);

        if (name != nullptr && symbol.st_shndx != SHN_UNDEF && strcmp(name, search->name) == 0) {
            search->found = at;
            return DWARF_CB_ABORT;
        }
    }
    return DWARF_CB_OK;
}

uint64_t tracee_find_function(const struct tracee *tracee, const char *name)
{
    struct search search = {.name = name};
    Dwfl *modules = modules_of(tracee);

    (void)dwfl_getmodules(modules, search_module, &search, 0);
    dwfl_end(modules);
    return search.found;
}

/* Go's linker puts a note with the build ID (type 4, owner "Go") into the first page. */
bool tracee_runs_go(const struct tracee *tracee)
{
    static const char note[] = "\4\0\0\0Go\0";
    char start[4096];
    const size_t len = tracee_read_proc(tracee, "exe", start, sizeof(start));

    return memmem(start, len, note, sizeof(note)) != NULL;
}
