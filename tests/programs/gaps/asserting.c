/* asserting PATH CONDITION: loads the library at PATH as the SDKs do, and sends assertions from
 * four processes. Only the last assertion of one process has the CONDITION. */
#include <dlfcn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *const needed[] = {"fuzz_flush", "init_coverage_module", "notify_coverage",
                                     "__sanitizer_cov_trace_pc_guard_init",
                                     "__sanitizer_cov_trace_pc_guard_internal"};

int main(int argc, char **argv)
{
    static char text[100000];
    struct stat status;
    void *library;
    int process;

    if (argc != 3 || stat(argv[1], &status) != 0 || access(argv[1], R_OK) != 0) {
        puts("no library");
        pause();
    }
    library = dlopen(argv[1], RTLD_NOW);
    for (size_t i = 0; i < sizeof(needed) / sizeof(*needed); i++) {
        if (dlsym(library, needed[i]) == NULL) {
            puts("another library");
            pause();
        }
    }
    clearenv();
    process = 2 * (fork() == 0);
    process += fork() == 0;
    dprintf(1, "random %lx\n", ((uint64_t (*)(void))dlsym(library, "fuzz_get_random"))());
    for (int i = 0; i < 5; i++) {
        const int len = sprintf(text,
                                "{\"antithesis_assert\":\n{\"assert_type\":\"always\",\"hit\":true,"
                                "%70000s\"message\":\"rule %d.%d\",\"condition\":%s}}and more",
                                "", process, i, process == 3 && i == 4 ? argv[2] : "true");

        ((void (*)(char *, size_t))dlsym(library, "fuzz_json_data"))(text, (size_t)len - 8);
        usleep(100);
    }
    pause();
}
