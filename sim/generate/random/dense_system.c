#include "sim/generate/random/dense_system.h"
#include "sim/generate/random/fault_kinds.h"

/* The index of the name, or that of the final NULL. */
static uint32_t index_of(const char *const *names, const char *name)
{
    uint32_t index = 0;

    while (names[index] != NULL && strcmp(names[index], name) != 0) {
        index++;
    }
    return index;
}

bool dense_request_make(const struct world_options *ask, struct dense_request *request)
{
    const struct random_generator *generator = ask->traits.has_programs ? ask->guest->maker : NULL;

    if (generator == NULL || generator->describe_dense == NULL ||
        !generator->describe_dense(ask, &request->system)) {
        return false;
    }
    request->original = ask;
    request->guest = *ask->guest;
    request->guest.maker = NULL;
    request->guest.worlds = request->system.lines;
    request->ask = *ask;
    request->ask.guest = &request->guest;
    request->ask.request = request;
    request->ask.profile = index_of(random_any.profiles, generator->profiles[ask->profile]);
    request->ask.omit = ask->omit | ~(request->system.kinds & fault_kinds_for(generator->systems));
    return random_any.profiles[request->ask.profile] != NULL;
}
