/* cluster_processes.c - finds the command of each process, and fills in its placeholders. */
#include "sim/cluster/cluster_in.h"

#include "sim/service/service_client.h"
#include "sim/world/twin.h"

#define DATA_FOLDER PROGRAM_DISK "/data"

enum {
    AT_NAME,
    AT_ID,
    AT_ADDRESS,
    AT_END
};
/* The placeholders of one process that also apply inside {peers:...}. */
struct identity {
    struct program_placeholder table[AT_END + 1];
    char name[32], id[12], address[16];
};

static void identity_init(struct identity *identity, const char *name, uint32_t id, uint32_t host)
{
    struct text text;

    text_init(&text, identity->name, sizeof(identity->name));
    text_str(&text, name);
    text_init(&text, identity->id, sizeof(identity->id));
    text_u64(&text, id);
    text_init(&text, identity->address, sizeof(identity->address));
    text_format(&text, "10.0.%u.%u", (host + 1) / 256, (host + 1) % 256);
    identity->table[AT_NAME] =
        (struct program_placeholder){"{name}", span_text(identity->name), NULL};
    identity->table[AT_ID] = (struct program_placeholder){"{id}", span_text(identity->id), NULL};
    identity->table[AT_ADDRESS] =
        (struct program_placeholder){"{address}", span_text(identity->address), NULL};
    identity->table[AT_END] = (struct program_placeholder){0};
}

/* NULL, with the reason in `why`, if the process has no command or memory has run out. */
static struct sim_program *prepare(struct guest_run *run, const char *name, const char *kind,
                                   const struct identity *own, struct text *why)
{
    static const struct program_setup setup = {.folders = {[DIR_DATA] = DATA_FOLDER "/"}};
    const struct cluster_run *cluster = cluster_run(run);
    const struct program_command *command = programs_find(span_text(name));
    char room[CLUSTER_NODES_MAX * 4];
    struct text peers;

    command = command == NULL ? programs_find(span_text(kind)) : command;
    if (command == NULL || command->kind != PROGRAM_APPLICATION) {
        text_format(why, "%s has no command; add --program %s=\"COMMAND\" (docs/any-service.md)",
                    name, kind);
        return NULL;
    }
    text_init(&peers, room, sizeof(room));
    for (uint32_t node = 0; node < cluster->node_count; node++) {
        text_format(&peers, "%sn%u", node == 0 ? "" : ",", node + cluster->first);
    }
    return programs_prepare(
        run, command, &setup,
        (const struct program_placeholder[]){own->table[AT_NAME],
                                             own->table[AT_ID],
                                             own->table[AT_ADDRESS],
                                             {"{data}", span_text(DATA_FOLDER), NULL},
                                             {"{peers}", span_text(room), NULL},
                                             {"{peers:", {0}, cluster->peers},
                                             {0}});
}

static enum err add(struct guest_run *run, const char *name, struct sim_program *program,
                    const struct text *why)
{
    if (program == NULL) {
        return why->len > 0 ? ERR_UNKNOWN : ERR_MEMORY;
    }
    sim_add_program(run->sim, name, program, (struct span){0});
    return ERR_OK;
}

enum err cluster_add_nodes(struct guest_run *run, struct text *why)
{
    struct cluster_run *cluster = cluster_run(run);
    uint32_t count = cluster->node_count;
    struct identity *nodes = mem_get(run->mem, count * sizeof(*nodes));
    const struct program_placeholder **peers = mem_get_zero(run->mem, (count + 1) * sizeof(void *));
    enum err err = ERR_OK;

    if (nodes == NULL || peers == NULL) {
        return ERR_MEMORY;
    }
    for (uint32_t node = 0; node < count; node++) {
        char name[32];

        (void)run->guest->server_name(run->options, node, name);
        identity_init(&nodes[node], name, node + cluster->first, node);
        peers[node] = nodes[node].table;
    }
    cluster->peers = peers;
    for (uint32_t node = 0; node < count && err == ERR_OK; node++) {
        struct sim_program *program = prepare(run, nodes[node].name, "node", &nodes[node], why);

        err = add(run, nodes[node].name,
                  cluster->maelstrom ? cluster_bridge(run, node, program) : program, why);
    }
    return err;
}

enum err cluster_add_client(struct guest_run *run, const char *name, struct text *why)
{
    const struct cluster_run *cluster = cluster_run(run);
    const uint32_t process = sim_count(run->sim);
    struct sim_program *program;
    struct identity own;

    if (cluster->maelstrom) {
        sim_add(run->sim, name, &service_client_ops, (struct span){0});
        return ERR_OK;
    }
    identity_init(&own, name, process + cluster->first, process);
    program = prepare(run, name, "client", &own, why);
    return add(run, name,
               cluster->workload->kind == 0 ? program : cluster_bridge(run, process, program), why);
}

uint32_t cluster_add_twin(struct guest_run *run, const char *name, uint32_t original)
{
    const struct cluster_run *cluster = cluster_run(run);
    const bool apart = !cluster->maelstrom && run->options[CLUSTER_TWINS].number == 1;
    const char *first = sim_name(run->sim, original);
    struct sim_program *program;
    struct identity own;
    char room[8];
    struct text why;

    text_init(&why, room, sizeof(room));
    identity_init(&own, apart ? name : first, original + cluster->first,
                  apart ? sim_count_with_twins(run->sim) : original);
    program = prepare(run, first, "node", &own, &why);
    program = cluster->maelstrom ? cluster_bridge(run, original, program) : program;
    return program == NULL ? SIM_NONE
                           : sim_add_program_twin(run->sim, name, original, program, apart);
}
