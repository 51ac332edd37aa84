#include "sim/zk/language/zk_settings.h"

#include "sim/zk/zk_guest.h"

#include <inttypes.h>

/* Later lines of a configuration take precedence. */
static enum err append_config(struct guest_run *run, uint32_t process, const struct text *lines)
{
    struct span before = sim_config(run->sim, process);
    struct bytes config;
    bool failed;

    bytes_init(&config, run->mem);
    bytes_raw(&config, before.at, before.len);
    bytes_raw(&config, lines->at, lines->len);
    failed = config.failed;
    if (!failed) {
        sim_set_config(run->sim, process, bytes_span(&config));
    }
    bytes_drop(&config);
    return failed ? ERR_MEMORY : ERR_OK;
}

enum err zk_settings_append(struct guest_run *run, const struct guest_set *who,
                            const struct text *lines)
{
    enum err err = ERR_OK;

    for (uint32_t p = guest_set_next(who, 0); err == ERR_OK && p != SIM_NONE;
         p = guest_set_next(who, p + 1)) {
        err = guest_is_client(run, p) ? ERR_RANGE : append_config(run, p, lines);
    }
    return err;
}

const struct guest_param zk_limit_tree_params[2] = {
    {.name = "WHO", .kind = GUEST_ROLE},
    {.name = "BYTES", .kind = GUEST_NUMBER},
};

enum err zk_run_limit_tree(struct guest_run *run, const struct guest_call *call)
{
    struct zk_run *zk = run->state;
    char buffer[64];
    struct text line;

    text_init(&line, buffer, sizeof(buffer));
    text_format(&line, "terrarium.maxTreeBytes=%" PRId64 "\n", call->values[1].number);
    zk->has_own_tree_limits = true;
    return zk_settings_append(run, &call->values[0].set, &line);
}
