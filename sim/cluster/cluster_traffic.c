/* cluster_traffic.c - what a Maelstrom workload costs: messages, and the time until a value is
 * visible everywhere. As in Maelstrom, the messages of services count, and those of clients do
 * not. */
#include "sim/cluster/cluster_in.h"

#include "sim/scenario/param_limits.h"
#include "sim/scenario/scenario.h"

#define SECOND_US 1000000u

bool traffic_count(struct guest_run *run, struct text *why)
{
    const struct guest_value *flood = &run->options[CLUSTER_FLOOD];
    struct cluster_run *cluster = cluster_run(run);

    if (sim_now(run->sim) - cluster->second_us >= SECOND_US) {
        cluster->second_us = sim_now(run->sim);
        cluster->second_messages = cluster->messages;
    }
    cluster->messages++;
    if (!flood->given || cluster->messages - cluster->second_messages <= (uint64_t)flood->number) {
        return true;
    }
    text_format(why,
                "floods the network, which has had more than flood=%lld messages in one second; "
                "look for a message that is forwarded or retried without end",
                (long long)flood->number);
    return false;
}

struct workload_traffic traffic_measure(const struct guest_run *run)
{
    struct workload_traffic traffic = {service_operations(run),
                                       .messages = cluster_run(run)->messages};

    traffic.per_hundred = traffic.operations == 0 ? 0 : traffic.messages * 100 / traffic.operations;
    traffic.has_stable = service_stable_us(run, traffic.stable_us);
    return traffic;
}

const struct guest_param traffic_messages_params[2] = {
    {"COMPARISON", GUEST_CHOICE, 0, "<|<=", NULL, NULL},
    {"BOUND", GUEST_NUMBER, PARAM_LIMITED, "0..1000000", NULL, NULL},
};
const struct guest_param traffic_stable_params[3] = {
    {"RANK", GUEST_CHOICE, 0, "p50|max", NULL, NULL},
    {"COMPARISON", GUEST_CHOICE, 0, "<|<=", NULL, NULL},
    {"BOUND", GUEST_TIME, 0, NULL, NULL, NULL},
};

static enum guest_truth compare(uint64_t value, const struct guest_value *sign, uint64_t bound)
{
    return value < bound || (value == bound && sign->number == 1) ? GUEST_HOLDS : GUEST_NOT_YET;
}

enum guest_truth traffic_ask_messages(struct guest_run *run, const struct guest_value *values,
                                      struct guest_answer *answer)
{
    struct workload_traffic traffic = traffic_measure(run);

    if (traffic.operations == 0) {
        text_str(answer->why, "no operation has begun");
        return GUEST_NOT_YET;
    }
    text_format(answer->why, "there were %llu.", (unsigned long long)traffic.per_hundred / 100);
    text_padded(answer->why, (int64_t)(traffic.per_hundred % 100), 2);
    text_str(answer->why, " messages per operation");
    return compare(traffic.messages, &values[0], (uint64_t)values[1].number * traffic.operations);
}

enum guest_truth traffic_ask_stable(struct guest_run *run, const struct guest_value *values,
                                    struct guest_answer *answer)
{
    struct workload_traffic traffic = traffic_measure(run);
    uint64_t took_us = traffic.stable_us[values[0].number];

    if (!traffic.has_stable || took_us == UINT64_MAX) {
        text_str(answer->why, !traffic.has_stable ? "no value was acknowledged"
                                                  : "a value is missing from the last read; use "
                                                    "`finally expect`, and end with `verify`");
        return GUEST_NOT_YET;
    }
    text_str(answer->why, "it was ");
    scenario_print_time(answer->why, (int64_t)took_us);
    return compare(took_us, &values[1], (uint64_t)values[2].number);
}
