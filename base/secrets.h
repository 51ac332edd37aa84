/* secrets.h - recognises the passwords in a configuration, so that no output shows them. */
#ifndef BASE_SECRETS_H
#define BASE_SECRETS_H

#include "base/span.h"
#include "base/text.h"

#define SECRETS_MASK "***"

/* The offset after the first word in `text` that announces a secret; 0 if there is none. */
size_t secrets_find(struct span text);
/* Must the value of this key be hidden? It can contain a secret under a harmless key: a JAAS entry,
 * a trailing comment, or a line that was joined to it. A path such as /run/secrets/key.pem is no
 * secret. */
bool secrets_hide(struct span key, struct span value);
/* Print a message that may quote a user's settings, with the mask for each value that is assigned
 * to a secret key. */
void secrets_print(struct text *out, struct span message);

#endif
