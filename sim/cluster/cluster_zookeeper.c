/* cluster_zookeeper.c - the layer below `cluster programs zookeeper=N`: a ZooKeeper ensemble.
 *
 * The ZooKeeper guest runs unchanged. Being the lowest layer, it finds its servers at the start of
 * the processes, and its states and checks at the start of their tables. All other processes are
 * its applications, so the layer leaves out the words of ZooKeeper's own clients. */
#include "sim/cluster/cluster_in.h"

#include "base/array.h"
#include "base/ensure.h"

#define TABLE_MAX 80u
#define LEADER    "zookeeper-leader" /* `leader` is the word of the cluster */

static struct cluster_ensemble ensemble;

/* These options of `cluster zookeeper` follow the cluster's own. The others are zero. */
static const char *const passed[] = {"tick", "init", "sync", "snapcount", "config"};

void cluster_set_ensemble(struct cluster_ensemble zookeeper)
{
    ensemble = zookeeper;
}

/* ---- roles ---- */

static void resolve_all(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    (void)index;
    for (uint32_t process = 0; process < cluster_run(run)->groups.at[0].first; process++) {
        guest_set_add(set, process);
    }
}

const struct guest_role ensemble_role = {"zookeeper", false, "all ZooKeeper servers", resolve_all};

static void resolve_leader(struct guest_run *run, uint32_t index, struct guest_set *set)
{
    ensemble.guest->roles[0].resolve(&layers_get(run, LAYER_ENSEMBLE)->guest_run, index, set);
}

struct guest_role ensemble_leader_role(void)
{
    struct guest_role role = ensemble.guest->roles[0];

    ENSURE(strcmp(role.name, "leader") == 0);
    role.name = LEADER;
    role.resolve = resolve_leader;
    return role;
}

/* ---- the layer; its tables are the same for every variant ---- */

static uint32_t option_index(const char *name)
{
    uint32_t index = 0;

    while (strcmp(ensemble.guest->options[index].name, name) != 0) {
        index++;
        ENSURE(index < ensemble.guest->option_count);
    }
    return index;
}

static void pass_options(struct guest *cluster)
{
    static struct guest_param options[TABLE_MAX];

    ENSURE(cluster->option_count + ARRAY_COUNT(passed) <= TABLE_MAX);
    memcpy(options, cluster->options, cluster->option_count * sizeof(*options));
    for (uint32_t i = 0; i < ARRAY_COUNT(passed); i++) {
        options[cluster->option_count++] = ensemble.guest->options[option_index(passed[i])];
    }
    cluster->options = options;
}

/* The layer gets the value of zookeeper= in the place of voters=. */
static void take_options(struct guest *guest)
{
    static struct guest_param options[TABLE_MAX];

    ENSURE(ensemble.guest->option_count <= TABLE_MAX);
    memcpy(options, ensemble.guest->options, ensemble.guest->option_count * sizeof(*options));
    options[option_index("voters")].name = programs_guest.options[CLUSTER_ZOOKEEPER].name;
    guest->options = options;
    guest->option_count = ensemble.guest->option_count;
}

/* The operations of this run are those of the service, which ZooKeeper does not know. */
static void take_conditions(struct guest *guest)
{
    static struct guest_condition conditions[TABLE_MAX];

    ENSURE(ensemble.guest->condition_count <= TABLE_MAX);
    guest->conditions = conditions;
    for (uint32_t i = 0; i < ensemble.guest->condition_count; i++) {
        struct guest_condition it = ensemble.guest->conditions[i];

        if (it.param_count == 0 || it.params[0].kind != GUEST_OP) {
            it.name = strcmp(it.name, "leader") == 0 ? LEADER : it.name;
            conditions[guest->condition_count++] = it;
        }
    }
}

bool ensemble_join(struct layer *layer, struct guest *cluster)
{
    static struct guest guest;

    if (ensemble.guest == NULL) {
        return false;
    }
    guest = *ensemble.guest;
    guest.role_count = 0;
    guest.verb_count = 0;
    guest.setup_count = 0;
    guest.condition_count = 0;
    guest.server_name = NULL;
    guest.add_client = NULL;
    guest.waits = NULL;
    guest.about = NULL;
    take_options(&guest);
    take_conditions(&guest);
    pass_options(cluster);
    *layer = (struct layer){
        .kind = LAYER_ENSEMBLE, .guest = &guest, .unrecorded = true, .adopt = ensemble.adopt};
    return true;
}
