#include "base/minmax.h"
#include "cli/shell/shell.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

/* In the format of java.util.Date: "Sun Nov 22 18:46:57 UTC 2026". */
static void print_date(const char *label, int64_t ms)
{
    time_t seconds = (time_t)(ms / 1000 - (ms % 1000 < 0 ? 1 : 0));
    struct tm parts;
    char text[80];

    if (localtime_r(&seconds, &parts) == NULL ||
        strftime(text, sizeof text, "%a %b %d %H:%M:%S %Z %Y", &parts) == 0) {
        printf("%s = %" PRId64 "\n", label, ms);
        return;
    }
    printf("%s = %s\n", label, text);
}

void shell_print_stat(const struct zk_stat *stat)
{
    printf("cZxid = 0x%" PRIx64 "\n", (uint64_t)stat->czxid);
    print_date("ctime", stat->ctime);
    printf("mZxid = 0x%" PRIx64 "\n", (uint64_t)stat->mzxid);
    print_date("mtime", stat->mtime);
    printf("pZxid = 0x%" PRIx64 "\n", (uint64_t)stat->pzxid);
    printf("cversion = %" PRId32 "\n", stat->cversion);
    printf("dataVersion = %" PRId32 "\n", stat->version);
    printf("aclVersion = %" PRId32 "\n", stat->aversion);
    printf("ephemeralOwner = 0x%" PRIx64 "\n", (uint64_t)stat->ephemeral_owner);
    printf("dataLength = %" PRId32 "\n", stat->data_length);
    printf("numChildren = %" PRId32 "\n", stat->num_children);
}

static const struct {
    char letter;
    int32_t bit;
} print_perms[] = {
    {'c', PERM_CREATE}, {'d', PERM_DELETE}, {'r', PERM_READ}, {'w', PERM_WRITE}, {'a', PERM_ADMIN}};

#define PERM_COUNT (sizeof(print_perms) / sizeof(print_perms[0]))

/* Apache's text of an Id ends with a newline, so the permissions are on the next line. */
void shell_print_acl(struct acl_list list)
{
    struct acl_list rest = list;
    struct acl acl;

    while (acl_next(&rest, &acl)) {
        printf("'%.*s,'%.*s\n: ", (int)acl.scheme.len, (const char *)acl.scheme.at, (int)acl.id.len,
               (const char *)acl.id.at);
        for (size_t i = 0; i < PERM_COUNT; i++) {
            if ((acl.perms & print_perms[i].bit) != 0) {
                putchar(print_perms[i].letter);
            }
        }
        putchar('\n');
    }
}

void shell_print_data(struct span data)
{
    if (wire_is_null(data)) {
        data = span_text("null");
    }
    (void)fwrite(data.at, 1, data.len, stdout);
    putchar('\n');
}

/* Source: Netty's ByteBufUtil.prettyHexDump. */
void shell_print_hex(struct span data)
{
    static const char rule[] =
        "+--------+-------------------------------------------------+----------------+";

    if (data.len == 0) {
        putchar('\n');
        return;
    }
    printf("         +-------------------------------------------------+\n"
           "         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n%s\n",
           rule);
    for (size_t row = 0; row < data.len; row += 16) {
        size_t count = MIN(data.len - row, 16);
        char letters[17] = "";

        printf("|%08zx|", row);
        for (size_t i = 0; i < count; i++) {
            uint8_t byte = data.at[row + i];

            printf(" %02x", byte);
            letters[i] = (char)(byte >= ' ' && byte <= '~' ? byte : '.');
        }
        printf("%*s |%-16s|\n", (int)(16 - count) * 3, "", letters);
    }
    printf("%s\n", rule);
}

void shell_print_event(struct shell *shell, const char *state, const char *type, struct span path)
{
    if (!shell->print_watches) {
        return;
    }
    if (wire_is_null(path)) {
        path = span_text("null");
    }
    if (shell->edit != NULL) {
        shell_edit_pause(shell->edit);
    }
    printf("\nWATCHER::\n\nWatchedEvent state:%s type:%s path:%.*s\n", state, type, (int)path.len,
           (const char *)path.at);
    (void)fflush(stdout);
    if (shell->edit != NULL) {
        shell_edit_resume(shell->edit);
    }
}

static int32_t parse_perms(struct span text)
{
    int32_t perms = 0;

    for (size_t i = 0; i < text.len; i++) {
        size_t at = 0;

        while (at < PERM_COUNT && print_perms[at].letter != (char)text.at[i]) {
            at++;
        }
        if (at == PERM_COUNT) {
            fprintf(stderr, "Unknown perm type: %c\n", (char)text.at[i]);
        } else {
            perms |= print_perms[at].bit;
        }
    }
    return perms;
}

/* Parse one "scheme:id:perms"; the id may contain colons. */
static bool parse_acl_item(struct span item, struct bytes *raw)
{
    size_t first = item.len;
    size_t last = item.len;

    for (size_t i = 0; i < item.len; i++) {
        if (item.at[i] == ':') {
            first = first == item.len ? i : first;
            last = i;
        }
    }
    if (first == last) {
        fprintf(stderr, "%.*s does not have the form scheme:id:perm\n", (int)item.len,
                (const char *)item.at);
        return false;
    }
    acl_write_item(raw,
                   (struct acl){
                       .perms = parse_perms(span_make(item.at + last + 1, item.len - last - 1)),
                       .scheme = span_make(item.at, first),
                       .id = span_make(item.at + first + 1, last - first - 1),
                   });
    return true;
}

struct acl_list shell_parse_acl(const char *text, struct bytes *raw)
{
    struct acl_list list = {0};
    bool more = true;

    while (more) {
        size_t len = strcspn(text, ",");

        more = text[len] == ',';
        if (len > 0 || !more) { /* Java's split ignores empty parts at the end */
            list.count += parse_acl_item(span_make(text, len), raw) ? 1 : 0;
        }
        text += len + (more ? 1 : 0);
        more = more && *text != '\0';
    }
    list.raw = bytes_span(raw);
    return list;
}
