#include "cli/store/log_apache.h"

#include "base/text.h"
#include "base/utf8.h"
#include "cli/print.h"

#include <inttypes.h>
#include <time.h>
#include <unistd.h>

/* Bytes as Java prints them after decoding them as UTF-8. */
static void apache_text(struct span text, bool terminal)
{
    if (terminal) {
        print_plain(stdout, text);
        return;
    }
    for (size_t at = 0, size; at < text.len; at += size) {
        struct span rest = span_make(text.at + at, text.len - at);

        size = rest.at[0] < 0x80 ? 1 : text_utf8_size(rest);
        if (size > 0) {
            fwrite(rest.at, 1, size, stdout);
        } else {
            fputs("\xef\xbf\xbd", stdout);
            size = utf8_malformed_size(rest);
        }
    }
}

/* A string in jute's notation: a leading quote, and %XX for the characters that jute uses. */
static void apache_string(struct span text, bool terminal)
{
    size_t start = 0;

    putchar('\'');
    for (size_t at = 0; at < text.len; at++) {
        if (text.at[at] == '\0' || strchr("\n\r,}%", text.at[at]) != NULL) {
            apache_text(span_make(text.at + start, at - start), terminal);
            printf("%%%02X", (unsigned int)text.at[at]);
            start = at + 1;
        }
    }
    if (start < text.len) {
        apache_text(span_make(text.at + start, text.len - start), terminal);
    }
}

static void apache_acl_entry(const struct acl *acl, bool terminal)
{
    printf("%" PRId32 ",s{", acl->perms);
    apache_string(acl->scheme, terminal);
    putchar(',');
    apache_string(acl->id, terminal);
    putchar('}');
}

static void apache_create(const struct txn *txn, bool terminal)
{
    const struct txn_create *create = &txn->create;
    struct acl_list rest = create->acl;
    struct acl acl;

    apache_text(create->path, terminal);
    putchar(',');
    apache_text(create->data.span, terminal);
    fputs(",[", stdout);
    for (bool first = true; acl_next(&rest, &acl); first = false) {
        fputs(first ? "" : ", ", stdout);
        apache_acl_entry(&acl, terminal);
        putchar('\n');
    }
    putchar(']');
    if (txn->header.type == OP_CREATE || txn->header.type == OP_CREATE2) {
        fputs(create->ephemeral ? ",true" : ",false", stdout);
    }
    printf(",%" PRId32, create->parent_cversion);
    if (txn->header.type == OP_CREATE_TTL) {
        printf(",%" PRId64, create->ttl);
    }
}

static void apache_set_acl(const struct txn_set_acl *set, bool terminal)
{
    struct acl_list rest = set->acl;
    struct acl acl;

    apache_string(set->path, terminal);
    fputs(",v{", stdout);
    for (bool first = true; acl_next(&rest, &acl); first = false) {
        fputs(first ? "s{" : ",s{", stdout);
        apache_acl_entry(&acl, terminal);
        putchar('}');
    }
    printf("},%" PRId32, set->version);
}

static void apache_close(const struct txn_close *close, bool terminal)
{
    struct txn_paths rest = close->paths;
    struct span path;

    if (close->absent) {
        return;
    }
    fputs("v{", stdout);
    for (bool first = true; txn_paths_next(&rest, &path); first = false) {
        fputs(first ? "" : ",", stdout);
        apache_string(path, terminal);
    }
    putchar('}');
}

/* Apache does not decode the operations of a multi. It prints their bytes as text. */
static void apache_multi(const struct txn_multi *multi, bool terminal)
{
    const uint8_t *at = multi->raw.at;

    for (uint32_t i = 0; i < multi->count; i++) { /* txn_decode has checked the lengths */
        struct span record = span_make(at + 8, peek_u32(at + 4));

        printf("%s%s:", i == 0 ? "" : ";", zk_op_name((int32_t)peek_u32(at)));
        apache_text(record, terminal);
        at = record.at + record.len;
        if (i + 1 == multi->count && !terminal && record.len > 0 && at[-1] == '\n') {
            return; /* Apache adds no second newline */
        }
    }
    putchar('\n');
}

/* "11/22/26, 6:40:06 PM UTC", as Java 11 and 17 print it in an English locale. */
static void apache_time(int64_t wall_ms)
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;
    char rest[64];

    if (localtime_r(&seconds, &parts) == NULL ||
        strftime(rest, sizeof rest, "%M:%S %p %Z", &parts) == 0) {
        printf("%" PRId64 "ms", wall_ms);
        return;
    }
    printf("%d/%d/%02d, %d:%s", parts.tm_mon + 1, parts.tm_mday, parts.tm_year % 100,
           (parts.tm_hour + 11) % 12 + 1, rest);
}

void log_apache_print(const struct txn *txn)
{
    const struct txn_header *header = &txn->header;
    bool terminal = isatty(STDOUT_FILENO) == 1;

    apache_time(header->time);
    printf(" session 0x%" PRIx64 " cxid 0x%" PRIx64 " zxid 0x%" PRIx64 " %s ",
           (uint64_t)header->client_id, (uint64_t)(int64_t)header->cxid, (uint64_t)header->zxid,
           zk_op_name(header->type));
    switch (header->type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        apache_create(txn, terminal);
        break;
    case OP_DELETE:
    case OP_DELETE_CONTAINER:
        apache_string(txn->path, terminal);
        break;
    case OP_SET_DATA:
    case OP_RECONFIG:
        apache_text(txn->set.path, terminal);
        putchar(',');
        apache_text(txn->set.data.span, terminal);
        printf(",%" PRId32, txn->set.version);
        break;
    case OP_SET_ACL:
        apache_set_acl(&txn->set_acl, terminal);
        break;
    case OP_CREATE_SESSION:
        printf("%" PRId32, txn->timeout_ms);
        break;
    case OP_CLOSE_SESSION:
        apache_close(&txn->close, terminal);
        break;
    case OP_ERROR:
        printf("%" PRId32, txn->error);
        break;
    case OP_MULTI:
        apache_multi(&txn->multi, terminal);
        return;
    default:
        break;
    }
    putchar('\n');
}
