/* scenario_groups.c - finds the group of a server from its name and the cluster line. */
#include "sim/scenario/param_limits.h"
#include "sim/scenario/scenario.h"

static bool is_listed(const struct scenario *scenario, const char *option, struct span server)
{
    const struct scn_arg *list = scenario_cluster_option(scenario, option);
    struct span rest = list == NULL ? (struct span){0} : list->text;
    struct span name;

    do {
        name = param_next_word(&rest);
    } while (name.len > 0 && !span_equal(name, server));
    return name.len > 0;
}

struct span scenario_group_of(const struct scenario *scenario, struct span server)
{
    if (is_listed(scenario, "names", server)) {
        return span_text("node");
    }
    if (is_listed(scenario, "others", server)) {
        return span_text("others");
    }
    while (server.len > 0 && server.at[server.len - 1] >= '0' && server.at[server.len - 1] <= '9') {
        server.len--;
    }
    if (span_is(server, "n") || span_is(server, "s")) {
        return span_text(span_is(server, "n") ? "node" : "servers");
    }
    return server;
}
