/* Replaces libcheck's _mark_point, which runs after each passed assertion. The original writes
 * to a file every time, and the parent reads it all back, which took more than half of the time
 * in suites with loops. This version reports each location only once. If a test crashes,
 * libcheck therefore names the last location that was new. */
#undef _mark_point /* tests/CMakeLists.txt renames it to tests_mark_point everywhere else */
#include <check.h>
#include <stdint.h>

#define PLACES 65536u

void tests_mark_point(const char *file, int line)
{
    static bool passed[PLACES];
    uint32_t place = ((uint32_t)(uintptr_t)file * 31u + (uint32_t)line) % PLACES;

    if (!passed[place]) {
        passed[place] = true;
        _mark_point(file, line);
    }
}
