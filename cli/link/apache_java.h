/* apache_java.h - the parts of the command line that starts Apache's server. */
#ifndef CLI_LINK_APACHE_JAVA_H
#define CLI_LINK_APACHE_JAVA_H

#include <limits.h>
#include <stdio.h>

#define APACHE_DEBIAN_JAR "/usr/share/java/zookeeper.jar"
#define APACHE_MAIN       "org.apache.zookeeper.server.quorum.QuorumPeerMain"

struct apache_java {
    char java[PATH_MAX + 16];
    char class_path[3 * PATH_MAX + 32];
};

/* `folder` is an unpacked release, or NULL for Debian's package. `home` is JAVA_HOME, or NULL. */
static inline void apache_java_init(struct apache_java *to, const char *folder, const char *home)
{
    *to = (struct apache_java){"java", "/usr/share/java/slf4j-simple.jar:" APACHE_DEBIAN_JAR};
    if (folder != NULL) {
        snprintf(to->class_path, sizeof(to->class_path), "%s/*:%s/lib/*:%s/conf", folder, folder,
                 folder);
    }
    if (home != NULL && home[0] != 0) {
        snprintf(to->java, sizeof(to->java), "%s/bin/java", home);
    }
}

#endif
