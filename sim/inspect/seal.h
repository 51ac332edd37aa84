/* seal.h - recognises a folder that Terrarium has written and that nobody has changed since, which
 * is the only kind that it may replace. */
#ifndef SIM_INSPECT_SEAL_H
#define SIM_INSPECT_SEAL_H

enum seal_state {
    SEAL_ABSENT,
    SEAL_BROKEN,
    SEAL_INTACT,
};

/* If this fails, the folder will not be replaced. */
void seal_write(const char *folder);
enum seal_state seal_check(const char *folder);

#endif
