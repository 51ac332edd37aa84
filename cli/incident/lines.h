/* lines.h - splits a line of a log into its time, its source and its message.
 *
 * A collector may have put a prefix before the server's own line:
 *
 *     [pod/zk-0/zookeeper] 2027-01-09T21:30:05.123456789Z     kubectl logs --prefix --timestamps
 *     zk1  |                                                  docker compose logs
 *     Jan 09 21:30:05 zk1 java[812]:                          journalctl, syslog
 *     2027-01-09T21:30:05+0100 zk1 java[812]:                 journalctl -o short-iso
 *
 * The server's own line has one of these layouts, except that Terrarium gives the journal only the
 * message:
 *
 *     2027-01-09 21:30:05,123 INFO  MESSAGE
 *     2027-01-09 21:30:05,123 [myid:1] - INFO  [THREAD:CLASS@LINE] - MESSAGE
 *     [2027-01-09 21:30:05,123] INFO MESSAGE */
#ifndef CLI_INCIDENT_LINES_H
#define CLI_INCIDENT_LINES_H

#include "base/span.h"

enum line_clock : uint8_t {
    LINE_UNDATED,
    LINE_COLLECTOR,
    LINE_OWN
};

/* The spans point into the text. */
struct log_line {
    enum line_clock clock; /* what has written `ms` */
    int64_t ms;
    struct span source; /* the pod, or the host and the program; may be empty */
    struct span header; /* between the time and the message */
    struct span message;
};

/* `written_ms` is when the file was last changed, which gives the year that syslog leaves out. */
struct log_line lines_split(struct span text, int64_t written_ms);
/* The text after the first occurrence of `marker`. False if there is none. */
bool lines_find(struct span text, const char *marker, struct span *rest);

#endif
