/* variables.c - the environment variables with which runtimes show their failures to the model. */
#include "sim/programs/kernel/kernel_in.h"

#include "base/array.h"

/* LeakSanitizer needs ptrace for itself, so it cannot work in a traced program. */
static const char *const defaults[] = {
    "GOTRACEBACK=crash",
    "GORACE=halt_on_error=1",
    "ASAN_OPTIONS=abort_on_error=1",
    "LSAN_OPTIONS=detect_leaks=0",
    "MSAN_OPTIONS=abort_on_error=1",
    "TSAN_OPTIONS=abort_on_error=1:halt_on_error=1",
    "UBSAN_OPTIONS=abort_on_error=1:halt_on_error=1:print_summary=1",
    ("ANTITHESIS_OUTPUT_DIR=" KERNEL_ASSERTIONS_FOLDER),
    (PROGRAM_ASSERTIONS_VARIABLE KERNEL_ASSERTIONS_FOLDER PROGRAM_ASSERTIONS_NAME),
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

void variables_list(const struct kernel *kernel, struct bytes *list)
{
    for (char *const *own = kernel->setup->environment; *own != NULL; own++) {
        add(list, *own);
    }
    for (uint32_t i = 0; !kernel->rules.before_06 && i < ARRAY_COUNT(defaults); i++) {
        if (variables_find(kernel, defaults[i]) == NULL) {
            add(list, defaults[i]);
        }
    }
    add(list, NULL);
}
