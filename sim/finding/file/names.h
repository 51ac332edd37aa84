/* names.h - chooses names for the files of a finding that replace no other file. */
#ifndef SIM_FINDING_FILE_NAMES_H
#define SIM_FINDING_FILE_NAMES_H

#include "base/span.h"

#define FILE_STEM_BYTES 480u

/* What the files of a finding are called, without their endings. */
struct file_name {
    char at[220];     /* leaves room for a number and an ending */
    bool is_numbered; /* even the first one gets a number */
};
/* NAME-ID, from the name of a finding and that of its world, such as its check and its seed. */
struct file_name file_name_of(const char *name, const char *id);

struct file_claim {
    const char *directory;
    struct file_name name;
    const char *ending; /* of the file with the whole world */
    struct span world;  /* its text */
    /* An earlier search has saved the same world. Can its files stand for this one's? NULL: yes. */
    bool (*is_usable)(void *context, const char *stem);
    void *context;
};
enum file_claimed {
    FILE_UNCLAIMED, /* the reason was printed */
    FILE_CLAIMED,   /* the world was written, and no other file has this stem */
    FILE_SAVED_BEFORE
};
/* Sets `stem` to DIRECTORY/NAME, or to that with -2, -3 and so on. */
enum file_claimed file_claim(const struct file_claim *claim, char stem[FILE_STEM_BYTES]);

/* Remove all files of a claimed name, after its scenario could not be written. */
void file_unclaim(const char *stem);

#endif
