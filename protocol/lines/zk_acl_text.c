#include "protocol/lines/zk_acl_text.h"

static const struct {
    char letter;
    int32_t perm;
} perm_letters[] = {
    {'c', PERM_CREATE}, {'d', PERM_DELETE}, {'r', PERM_READ}, {'w', PERM_WRITE}, {'a', PERM_ADMIN}};
#define PERM_LETTERS (sizeof(perm_letters) / sizeof(perm_letters[0]))

int32_t zk_perm_of_letter(uint8_t letter)
{
    for (size_t l = 0; l < PERM_LETTERS; l++) {
        if (letter == (uint8_t)perm_letters[l].letter) {
            return perm_letters[l].perm;
        }
    }
    return 0;
}

void zk_acl_text(struct bytes *out, struct acl_list list)
{
    struct acl acl;
    bool first = true;

    while (acl_next(&list, &acl)) {
        if (!first) {
            bytes_u8(out, ',');
        }
        first = false;
        bytes_raw(out, acl.scheme.at, acl.scheme.len);
        bytes_u8(out, ':');
        bytes_raw(out, acl.id.at, acl.id.len);
        bytes_u8(out, ':');
        for (size_t l = 0; l < PERM_LETTERS; l++) {
            if ((acl.perms & perm_letters[l].perm) != 0) {
                bytes_u8(out, (uint8_t)perm_letters[l].letter);
            }
        }
    }
}
