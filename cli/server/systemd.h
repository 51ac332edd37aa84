/* systemd.h - status messages to systemd, without its library: the two protocols are environment
 * variables and a datagram (man sd_notify, man sd-daemon). */
#ifndef CLI_SERVER_SYSTEMD_H
#define CLI_SERVER_SYSTEMD_H

#include <stdint.h>

/* Is `fd` connected to the journal? Then lines begin with <PRIORITY>. */
bool systemd_is_journal(int fd);
/* The rest does nothing without NOTIFY_SOCKET. */

/* Set the text for `systemctl status`; `ready`: the start is complete. */
void systemd_tell(bool ready, const char *status);
/* Report the start and the end of a reload. Both do nothing until startup is complete. */
void systemd_reload_begin(void);
void systemd_reload_end(void);
/* The interval at which systemd_beat must be called to satisfy the watchdog (WatchdogSec); 0 if the
 * watchdog is off. */
uint64_t systemd_beat_ms(void);
void systemd_beat(void);

#endif
