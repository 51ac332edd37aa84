/* resolver.c - a fake name resolver that names.py preloads into servers.
 *
 * The file $TEST_NAMES has one line per name: NAME MILLISECONDS ADDRESS... A line without an
 * address simulates a name server that does not respond. The file is read at each lookup, so it
 * may change. The system resolves all other names.
 *
 * With $TEST_NAMES_GATE, each lookup first creates the file GATE.PID.NAME, and waits until the file
 * GATE exists. A lookup that begins after that never ends. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef int find(const char *, const char *, const struct addrinfo *, struct addrinfo **);

static int answer(char *addresses, find *system, const char *service, const struct addrinfo *hints,
                  struct addrinfo **found)
{
    struct addrinfo numeric = hints == NULL ? (struct addrinfo){0} : *hints;
    struct addrinfo **end = found;
    char *rest = NULL;

    *found = NULL;
    numeric.ai_flags |= AI_NUMERICHOST;
    for (char *one = strtok_r(addresses, " \n", &rest); one != NULL;
         one = strtok_r(NULL, " \n", &rest)) {
        if (system(one, service, &numeric, end) == 0) { /* else of the family not asked for */
            while (*end != NULL) {
                end = &(*end)->ai_next;
            }
        }
    }
    return *found == NULL ? EAI_AGAIN : 0;
}

static void pass_gate(const char *gate, const char *host)
{
    char path[512];

    while (access(gate, F_OK) == 0) {
        pause();
    }
    snprintf(path, sizeof path, "%s.%d.%s", gate, (int)getpid(), host);
    fclose(fopen(path, "we"));
    while (access(gate, F_OK) != 0) {
        usleep(10000);
    }
}

int getaddrinfo(const char *restrict host, const char *restrict service,
                const struct addrinfo *restrict hints, struct addrinfo **restrict found)
{
    find *system = (find *)dlsym(RTLD_NEXT, "getaddrinfo");
    const char *path = getenv("TEST_NAMES");
    FILE *file = path == NULL || host == NULL ? NULL : fopen(path, "re");
    char line[512];

    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        char name[128];
        unsigned wait_ms;
        int used = 0;

        if (sscanf(line, "%127s %u%n", name, &wait_ms, &used) == 2 && strcmp(name, host) == 0) {
            fclose(file);
            if (getenv("TEST_NAMES_GATE") != NULL) {
                pass_gate(getenv("TEST_NAMES_GATE"), host);
            }
            usleep(wait_ms * 1000);
            return answer(line + used, system, service, hints, found);
        }
    }
    if (file != NULL) {
        fclose(file);
    }
    return system(host, service, hints, found);
}
