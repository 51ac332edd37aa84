/* testing_record.h - records a run of `test-server` as a scenario file that replays it exactly.
 *
 * The world is deterministic, so its inputs determine the run. Every input must therefore pass
 * through testing_record_ask or testing_record_fault. The recording also lists the bytes that the
 * clients received, which the replay verifies (sim/zk/checks/zk_replay.h).
 * docs/your-system/test-server.md */
#ifndef CLI_TESTSERVER_TESTING_RECORD_H
#define CLI_TESTSERVER_TESTING_RECORD_H

#include "base/bytes.h"
#include "cli/testserver/testing_spool.h"

struct testing;
struct testing_conn;
struct testing_record;
struct testing_record_image;

/* ---- testing_record.c ---- */
/* Begin before the world's first event, and before other taps are added. `files`: the disks have
 * been filled from data directories. Returns false if memory ran out. */
bool testing_record_open(struct testing *testing, bool files);
void testing_record_close(struct testing *testing);
/* Record a message for the door (sim/world/door.h), and send it. */
void testing_record_ask(struct testing *testing, uint32_t world, struct span message);
/* Record an action of the scenario language, which the caller must then run at once. */
void testing_record_fault(struct testing *testing, struct span words);
/* Record bytes that were written to a client's socket. */
void testing_record_delivered(struct testing *testing, uint32_t world, struct span bytes);
/* Record a frame of a client that is not forwarded to the server. */
void testing_record_withheld(struct testing *testing, uint32_t world, struct span frame);
/* Write the whole scenario file. */
void testing_record_print(struct testing *testing, struct testing_spool *out);
/* Has a client connected, or a fault been injected, since the start or the last restore? */
bool testing_record_has_news(const struct testing *testing);

/* Copy the recording, to continue it after the world is restored. NULL when out of memory. */
struct testing_record_image *testing_record_save(struct testing *testing);
void testing_record_back(struct testing *testing, const struct testing_record_image *image);
void testing_record_image_drop(struct testing_record_image *image); /* NULL is allowed */

/* Begin a line of the timeline with its time. The timeline keeps only its newest lines. */
void testing_timeline_begin(struct testing *testing, uint64_t at_us);
/* Add a comment for a command that the scenario language does not have. Its effects are recorded
 * separately. The command also appears in the timeline. */
void testing_record_command(struct testing *testing, struct span words);
/* Add a request to the timeline. */
void testing_record_request(struct testing *testing, const struct testing_conn *conn, int32_t type,
                            struct span record);

/* ---- testing_record_file.c ---- */
/* Write the lines that set up the world. */
void testing_record_header(const struct testing *testing, bool files, struct bytes *out);
/* Check the value of --save. Prints an error on failure. */
bool testing_record_can_store(const char *path);
/* Write the recording to the path of --save, if there is one. A folder gets a new file before each
 * restore, a file is written only `at_exit`. Prints an error on failure. */
bool testing_record_store(struct testing *testing, bool at_exit);

#endif
