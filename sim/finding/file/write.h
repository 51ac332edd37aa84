/* write.h - writes a world that has failed as a scenario file, whole or shrunk.
 *
 * Everything here works on the text of the world, so it is the same for every search. */
#ifndef SIM_FINDING_FILE_WRITE_H
#define SIM_FINDING_FILE_WRITE_H

#include "base/bytes.h"
#include "sim/finding/groups.h"
#include "sim/finding/known.h"

struct found_world {
    struct span text;    /* a scenario without comments; its `fuzz` line has the seed */
    uint64_t seed;       /* 0: it needs none */
    const char *command; /* of the search, such as "fuzz" */
    const char *options; /* with which that command finds it again */
    bool generated;      /* see struct shrink_options, like the next one */
    bool own_workload;
};
/* "seed 7" for messages, or "a finding" if it has no seed. */
struct found_label {
    char at[32];
};
struct found_label finding_label(const struct found_world *world);

/* Append the whole world, below the comments that make it a saved finding of this group. */
void finding_put_whole(const struct found_world *world, const struct finding_group *group,
                       struct bytes *out);

struct finding_file {
    const char *path;   /* ends in .scn */
    bool view;          /* also write the page of its run, with the ending .html */
    bool alone;         /* see struct cli_page */
    bool view_world;    /* also write the page of the world before shrinking */
    uint64_t shrink_us; /* of CPU time; 0: the default budget */
    uint32_t jobs;
    const struct known_findings *known; /* may be nullptr */
    bool keeps_guess;                   /* see struct shrink_options */
    bool has_reported;                  /* see struct cli_shrunk */
};
enum finding_written : uint8_t {
    FINDING_NOT_WRITTEN, /* the reason was printed */
    FINDING_WRITTEN,
    FINDING_WRITTEN_ROUGH /* shrinking was stopped early */
};
/* Write this text as it is. */
enum finding_written finding_write_text(struct span text, uint64_t seed,
                                        const struct finding_file *file);
enum finding_written finding_write_shrunk(const struct found_world *world,
                                          const struct finding_file *file);
/* The same in a worker process, since shrinking runs other scenarios, which may end the program. */
enum finding_written finding_write_apart(const struct found_world *world,
                                         const struct finding_file *file);

#endif
