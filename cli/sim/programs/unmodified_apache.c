/* unmodified_apache.c - `servers=apache:3.5.7`: lets Maven download that release, once. */
#include "cli/sim/programs/unmodified.h"

#include "command/command.h"
#include "command/places.h"
#include "command/spawn.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

/* Apache's own loggers would need a configuration, and the native library is large. */
#define WITHOUT_LOGGER "-DexcludeGroupIds=ch.qos.logback"
#define WITHOUT_EXTRAS \
    "-DexcludeArtifactIds=slf4j-log4j12,slf4j-reload4j,netty-tcnative-boringssl-static"

bool unmodified_is_release(const char *word)
{
    const size_t len = strlen(word);

    return len >= 3 && len < 20 && strspn(word, "0123456789.") == len && word[0] != '.' &&
           strchr(word, '.') != nullptr && access(word, F_OK) != 0;
}

static bool find_cache(const char *release, char folder[PATH_MAX])
{
    const char *cache = getenv("XDG_CACHE_HOME");
    const char *home = getenv("HOME");
    int len = PATH_MAX;

    if (cache != nullptr && cache[0] == '/') {
        len = snprintf(folder, PATH_MAX, "%s/terrarium/apache/%s", cache, release);
    } else if (home != nullptr && home[0] == '/') {
        len = snprintf(folder, PATH_MAX, "%s/.cache/terrarium/apache/%s", home, release);
    }
    return len < PATH_MAX;
}

/* Returns null, or why the download has failed. Maven prints only errors, to standard error. */
static const char *run_maven(const char *pom, const char *release, const char *folder)
{
    char wanted[64];
    char output[PATH_MAX + 64];
    const char *words[] = {
        "mvn",  "-B",           "-q",           "-f",   pom,
        wanted, WITHOUT_LOGGER, WITHOUT_EXTRAS, output, "dependency:copy-dependencies",
        nullptr};
    posix_spawn_file_actions_t actions;
    pid_t child = 0;
    int status = -1;
    int error = posix_spawn_file_actions_init(&actions);

    snprintf(wanted, sizeof wanted, "-Drelease=%s", release);
    snprintf(output, sizeof output, "-DoutputDirectory=%s", folder);
    if (error == 0) {
        error = posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
        error = error != 0 ? error : cli_spawn(&child, &actions, (char *const *)(uintptr_t)words);
        posix_spawn_file_actions_destroy(&actions);
    }
    if (error != 0) {
        return "cannot run mvn, which downloads the release; install Maven, or name an unpacked "
               "release with apache:DIR";
    }
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return status == 0 ? nullptr
                       : "Maven could not download this release (see above); check that it "
                         "exists, such as 3.5.7, and that Maven reaches its repository";
}

bool unmodified_fetch_apache(const char *place, const char *release, char folder[PATH_MAX])
{
    char pom[PATH_MAX];
    char partial[PATH_MAX + 32];
    const char *why;

    if (!find_cache(release, folder)) {
        cli_error(place, "set HOME or XDG_CACHE_HOME, below which the release is kept");
        return false;
    }
    if (access(folder, F_OK) == 0) {
        return true;
    }
    if (!cli_find_own("share/terrarium/apache/pom.xml", "../examples/apache-zookeeper/pom.xml",
                      pom)) {
        cli_error(place, "this installation lacks share/terrarium/apache/pom.xml");
        return false;
    }
    fprintf(cli_message(), "downloading Apache ZooKeeper %s with Maven into %s\n", release, folder);
    /* The folder appears only when it is complete. Another command may be first to finish. */
    snprintf(partial, sizeof partial, "%s.partial-%d", folder, (int)getpid());
    why = run_maven(pom, release, partial);
    if (why == nullptr && rename(partial, folder) != 0 && access(folder, F_OK) != 0) {
        why = strerror(errno);
    }
    if (why != nullptr) {
        cli_error(place, why);
    }
    return why == nullptr;
}
