#include "sim/support/quirks.h"

#include "base/ensure.h"
#include "sim/support/release.h"

_Static_assert(QUIRKS <= 32, "struct quirks has a bit for each quirk");

struct quirks quirks_of_release(const char *release)
{
    static const char *const last_releases[QUIRKS] = {
#define X(name, until, sentence) until,
        QUIRK_MAP(X)
#undef X
    };
    const uint32_t index = release_index(release);
    struct quirks quirks = {0};

    for (uint32_t quirk = 0; quirk < QUIRKS; quirk++) {
        quirks.bits |= index <= release_index(last_releases[quirk]) ? 1u << quirk : 0;
    }
    ENSURE(quirks.bits == 0 || index < release_index(NULL));
    return quirks;
}
