#include "tree/path.h"

#include "base/ensure.h"
#include "base/utf8.h"

/* Length in bytes of the character at the start of `rest` if it is allowed in a path, else 0.
 *
 * Java tests UTF-16 units after decoding: malformed input has become U+FFFD, and a character beyond
 * U+FFFF is two surrogates. Both are forbidden, so every four-byte sequence is rejected. */
static size_t path_char(struct span rest)
{
    const uint8_t first = rest.at[0];
    uint32_t code = 0;
    size_t size;

    if (first < 0x80) {
        return first >= 0x20 && first != 0x7f ? 1 : 0;
    }
    size = utf8_decode(rest, &code);
    if (code <= 0x9f || (code >= 0xd800 && code <= 0xf8ff) || code >= 0xfff0) {
        return 0;
    }
    return size;
}

/* Validate the component in [start, end). */
static bool path_component_valid(struct span path, size_t start, size_t end)
{
    size_t len = end - start;

    if (len == 0) {
        return false;
    }
    if (len <= 2 && path.at[start] == '.' && path.at[end - 1] == '.') {
        return false;
    }
    return true;
}

bool path_valid(struct span path)
{
    size_t start = 1;
    size_t at = 1;

    if (path.len == 0 || path.at[0] != '/') {
        return false;
    }
    if (path.len == 1) {
        return true;
    }
    while (at < path.len) {
        size_t len;

        if (path.at[at] == '/') {
            if (!path_component_valid(path, start, at)) {
                return false;
            }
            start = at + 1;
        }
        len = path_char(span_make(path.at + at, path.len - at));
        if (len == 0) {
            return false;
        }
        at += len;
    }
    ENSURE(at == path.len);
    return path_component_valid(path, start, at);
}

bool path_plausible(struct span path)
{
    return path.len > 0 && memchr(path.at, '/', path.len) != NULL &&
           memchr(path.at, 0, path.len) == NULL;
}

bool path_split(struct span path, struct span *parent, struct span *name)
{
    size_t start = path.len;

    while (start > 0 && path.at[start - 1] != '/') {
        start--;
    }
    if (start == 0 || start == path.len) {
        return false;
    }
    *parent = span_make(path.at, start - 1);
    *name = span_make(path.at + start, path.len - start);
    return true;
}

struct span path_parent(struct span path)
{
    struct span parent;
    struct span name;

    if (!path_split(path, &parent, &name) || parent.len == 0) {
        return span_text("/");
    }
    return parent;
}

struct span path_canonical(struct span path)
{
    return path.len == 1 && path.at[0] == '/' ? span_make(path.at, 0) : path;
}

bool path_special(struct span path)
{
    return span_is(path, "/") || span_is(path, PATH_ZOOKEEPER) || span_is(path, PATH_QUOTA) ||
           span_is(path, PATH_CONFIG);
}

bool path_undigested(struct span path)
{
    static const char below[] = PATH_ZOOKEEPER "/";

    return path.len >= sizeof(below) - 1 && memcmp(path.at, below, sizeof(below) - 1) == 0;
}
