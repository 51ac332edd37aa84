/* browser.h - the simulator as a WebAssembly module: the functions that a web page calls.
 *
 * The module is built from the same sources as the program (cmake/browser.cmake), and its runs have
 * the same fingerprints. It needs nothing from the page: no clock, files or random numbers.
 *
 *     terrarium_room -> the page writes the text of a scenario there -> terrarium_play
 *
 * A response is a JSON object in UTF-8. It stays valid in the module's memory until the next call
 * of any of these functions. A bug in the simulator itself causes a trap, after which only
 * terrarium_why may be called. */
#ifndef SIM_BROWSER_BROWSER_H
#define SIM_BROWSER_BROWSER_H

#include <stdint.h>

#define BROWSER_EXPORT(name) [[clang::export_name(#name)]]

struct browser_answer {
    uint32_t len;
    uint8_t json[];
};

/* A buffer for a text of `bytes` bytes; NULL when out of memory. */
BROWSER_EXPORT(terrarium_room) uint8_t *terrarium_room(uint32_t bytes);
/* Run the scenario `text` with the 64-bit seed given in two halves (0: no seed). The response is
 * the recording of the run (sim/report/view/README.md). For an invalid scenario it is
 *     {"problems": [{"line": 1, "column": 1, "text": "...", "warning": false}, ...]}
 */
BROWSER_EXPORT(terrarium_play)
const struct browser_answer *terrarium_play(const uint8_t *text, uint32_t len, uint32_t seed_low,
                                            uint32_t seed_high);
/* Like terrarium_play, but without a recording and several times faster. The response has result,
 * end, events_played, fingerprint, finding and verdicts. If the result is "undecided", the member
 * `undecided` has the reason. */
BROWSER_EXPORT(terrarium_judge)
const struct browser_answer *terrarium_judge(const uint8_t *text, uint32_t len, uint32_t seed_low,
                                             uint32_t seed_high);
/* After a trap: {"defect": "base/map.c:12: assertion failed: ..."}. The module cannot be used any
 * further. */
BROWSER_EXPORT(terrarium_why) const struct browser_answer *terrarium_why(void);

#endif
