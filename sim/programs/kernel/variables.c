/* variables.c - the environment variables that the model adds, and the files that they name. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"

static const uint8_t locks_library[] = {
#embed "locks.so"
};

#define ASSERTIONS_FOLDER "/tmp/simulated-assertions"
#define PRELOAD           "LD_PRELOAD="
#define LOCKS_LIBRARY     "/tmp/.simulator/locks.so"

/* LeakSanitizer needs ptrace for itself, so it cannot work in a traced program. */
static const char *const defaults[] = {
    "GOTRACEBACK=crash",
    "GORACE=halt_on_error=1",
    "ASAN_OPTIONS=abort_on_error=1:verify_asan_link_order=0",
    "LSAN_OPTIONS=detect_leaks=0",
    "MSAN_OPTIONS=abort_on_error=1",
    "TSAN_OPTIONS=abort_on_error=1:halt_on_error=1",
    "UBSAN_OPTIONS=abort_on_error=1:halt_on_error=1:print_summary=1",
    ("ANTITHESIS_OUTPUT_DIR=" ASSERTIONS_FOLDER),
    (PROGRAM_ASSERTIONS_VARIABLE ASSERTIONS_FOLDER PROGRAM_ASSERTIONS_NAME),
};

const char *variables_find(const struct kernel *kernel, const char *entry)
{
    const size_t len = strcspn(entry, "=") + 1;

    for (char *const *own = kernel->setup->environment; *own != NULL; own++) {
        if (strncmp(*own, entry, len) == 0) {
            return *own + len;
        }
    }
    return NULL;
}

static void add(struct bytes *list, const char *entry)
{
    bytes_raw(list, &entry, sizeof(entry));
}

/* The user's libraries stay first. */
static const char *preload_entry(struct kernel *kernel)
{
    const char *own = variables_find(kernel, PRELOAD);
    const size_t size = sizeof(PRELOAD ":" LOCKS_LIBRARY) + (own == NULL ? 0 : strlen(own));
    struct text entry;

    text_init(&entry, (char *)kernel_scratch(kernel, size), size);
    text_format(&entry, PRELOAD "%s%s" LOCKS_LIBRARY, own == NULL ? "" : own,
                own == NULL ? "" : ":");
    return entry.at;
}

void variables_list(struct kernel *kernel, struct bytes *list)
{
    for (char *const *own = kernel->setup->environment; *own != NULL; own++) {
        if (!kernel->rules.lock_switches || strncmp(*own, PRELOAD, strlen(PRELOAD)) != 0) {
            add(list, *own);
        }
    }
    if (kernel->rules.lock_switches) {
        add(list, preload_entry(kernel));
    }
    for (uint32_t i = 0; i < ARRAY_COUNT(defaults); i++) {
        if (variables_find(kernel, defaults[i]) == NULL) {
            add(list, defaults[i]);
        }
    }
    add(list, NULL);
}

void variables_list_files(const struct kernel *kernel, struct bytes *files)
{
    const struct tracer_file library = {.path = LOCKS_LIBRARY,
                                        .bytes = span_make(locks_library, sizeof(locks_library))};
    const struct tracer_file folder = {.path = ASSERTIONS_FOLDER "/",
                                       .has_status = true,
                                       .mode = 0777, /* the program may change its user */
                                       .user = SIM_OWN_ID,
                                       .group = SIM_OWN_ID};

    if (kernel->rules.lock_switches) {
        bytes_raw(files, &library, sizeof(library));
    }
    bytes_raw(files, &folder, sizeof(folder));
    sdk_library_list(files);
}
