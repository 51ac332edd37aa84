/* save.h - `--save`: the files of one finding, for every search. */
#ifndef SIM_FINDING_FILE_SAVE_H
#define SIM_FINDING_FILE_SAVE_H

#include "sim/finding/file/names.h"
#include "sim/finding/file/write.h"
#include "sim/search/limits.h"

struct finding_save {
    const struct search_limits *limits; /* has the folder */
    struct file_name name;
    bool shrinks;     /* otherwise NAME.scn has the whole world */
    bool keeps_guess; /* see struct shrink_options */
};
enum finding_saved : uint8_t {
    FINDING_SAVED,
    FINDING_DOES_NOT_REPLAY,
    FINDING_CANNOT_BE_WRITTEN,
};
/* Save `world` as the first finding of its group, and set group->file. With finding_tells_shrunk,
 * shrinking also sets group->shrunk, which the caller frees. On failure it prints the reason, and
 * group->file is "". */
enum finding_saved finding_save(const struct finding_save *save, const struct found_world *world,
                                struct finding_group *group);
/* Is the story of the shrunk world reported? It is for programs and for Byzantine findings, whose
 * worlds have dozens of faults. */
bool finding_tells_shrunk(const struct traits *traits, const struct finding_group *group);

#endif
