#include "sim/support/portable.h"

#include "base/array.h"
#include "base/minmax.h"
#include "base/strings.h"

#include <string.h>

#define DELIMITERS " \"'`()[]<>=,;:"

/* Other paths, such as those of a URL or of the simulated disk, are the same everywhere. */
static bool depends_on_machine(struct span path)
{
    static const char *const places[] = {"/home/",    "/root/",   "/Users/", "/tmp/",
                                         "/var/tmp/", "/mnt/",    "/opt/",   "/srv/",
                                         "/build/",   "/builds/", "/nix/",   "/workspace/"};
    static const char *const sources[] = {".c",  ".h",  ".cc", ".cpp", ".hpp", ".rs",  ".go", ".py",
                                          ".js", ".ts", ".rb", ".sh",  ".zig", ".jar", ".so"};
    bool depends = false;

    for (size_t i = 0; i < ARRAY_COUNT(places); i++) {
        depends = depends || span_has_prefix(path, places[i]);
    }
    for (size_t i = 0; i < ARRAY_COUNT(sources); i++) {
        depends = depends || span_has_suffix(path, sources[i]);
    }
    return path.len > 0 && path.at[0] == '/' && depends;
}

static size_t word_length(struct span words)
{
    size_t len = 0;

    while (len < words.len && strchr(DELIMITERS, words.at[len]) == nullptr) {
        len++;
    }
    return len;
}

void portable_put(struct text *text, struct span words)
{
    while (words.len > 0) {
        const size_t len = word_length(words);
        const size_t end = MIN(len + 1, words.len); /* with its delimiter */
        size_t from = depends_on_machine(span_make(words.at, len)) ? len : 0;

        while (from > 0 && words.at[from - 1] != '/') {
            from--;
        }
        text_span(text, span_make(words.at + from, end - from));
        words = span_make(words.at + end, words.len - end);
    }
}
