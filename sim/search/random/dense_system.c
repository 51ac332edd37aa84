#include "sim/search/random/dense_system.h"

/* The index of the name, or that of the final NULL. */
static uint32_t index_of(const char *const *names, const char *name)
{
    uint32_t index = 0;

    while (names[index] != NULL && strcmp(names[index], name) != 0) {
        index++;
    }
    return index;
}

static uint64_t translate(uint64_t kinds, const char *const *from, const char *const *to)
{
    uint64_t result = 0;

    for (uint32_t i = 0; from[i] != NULL; i++) {
        if ((kinds >> i & 1) != 0) {
            const uint32_t index = index_of(to, from[i]);

            result |= to[index] != NULL ? 1ull << index : 0;
        }
    }
    return result;
}

bool dense_request_make(const struct random_ask *ask, struct dense_request *request)
{
    const struct random_maker *maker = ask->traits.has_programs ? ask->guest->maker : NULL;

    if (maker == NULL || maker->describe_dense == NULL ||
        !maker->describe_dense(ask, &request->system)) {
        return false;
    }
    request->original = ask;
    request->guest = *ask->guest;
    request->guest.maker = NULL;
    request->guest.worlds = request->system.lines;
    request->ask = *ask;
    request->ask.guest = &request->guest;
    request->ask.request = request;
    request->ask.profile = index_of(random_any.profiles, maker->profiles[ask->profile]);
    request->ask.omit =
        ~translate(request->system.kinds & ~ask->omit, maker->kinds, random_any.kinds);
    return random_any.profiles[request->ask.profile] != NULL;
}

uint64_t dense_request_own_kinds(const struct dense_request *request, uint64_t kinds)
{
    return translate(kinds, random_any.kinds, request->original->guest->maker->kinds);
}
