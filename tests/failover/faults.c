/* faults.c - the faults that the search can inject before a step. */
#include "tests/failover/search.h"

#include <stdio.h>

/* Longer than the waits of an election and than a new leader's first deadline. */
#define LONG_US 1500000u

uint32_t faults_list(struct fault faults[CHOICES_MAX])
{
    struct fault fault = {.step = world.step};
    uint32_t count = 0;

    for (fault.host = 0; fault.host < world.host_count; fault.host++) {
        if (!world.hosts[fault.host].up) {
            continue;
        }
        for (fault.kind = FAULT_KILL; fault.kind <= FAULT_POWER_LONG; fault.kind++) {
            faults[count++] = fault;
        }
        fault.kind = FAULT_RESET;
        for (fault.other = fault.host + 1; fault.other < world.host_count; fault.other++) {
            if (world.hosts[fault.other].up && net_is_linked(fault.host, fault.other)) {
                faults[count++] = fault;
            }
        }
    }
    if (model_is_busy() && model_next_timer_us() <= world.now_us + LONG_US) {
        faults[count++] = (struct fault){.step = world.step, .kind = FAULT_TIMER};
    }
    if (net_can_strand()) {
        faults[count++] = (struct fault){.step = world.step, .kind = FAULT_SILENCE};
    }
    ENSURE(count <= CHOICES_MAX);
    return count;
}

void fault_inject(struct fault fault)
{
    char word[WORD_MAX];

    if (model_prints) {
        model_print(HOSTS_MAX, "FAULT %s", fault_word(fault, word));
    }
    switch (fault.kind) {
    case FAULT_KILL:
    case FAULT_POWER:
        model_crash(fault.host, fault.kind == FAULT_POWER, world.now_us);
        break;
    case FAULT_KILL_LONG:
    case FAULT_POWER_LONG:
        model_crash(fault.host, fault.kind == FAULT_POWER_LONG, world.now_us + LONG_US);
        break;
    case FAULT_RESET:
        net_reset_link(fault.host, fault.other);
        break;
    case FAULT_TIMER:
        world.now_us = model_next_timer_us();
        break;
    case FAULT_SILENCE:
        net_strand(world.now_us + LONG_US);
        break;
    }
    world.fault_us = world.now_us;
    world.instant_step = world.step;
    world.step++;
}

const char *fault_word(struct fault fault, char buffer[WORD_MAX])
{
    static const char *const crashes[] = {[FAULT_KILL] = "kill",
                                          [FAULT_KILL_LONG] = "kill-long",
                                          [FAULT_POWER] = "power",
                                          [FAULT_POWER_LONG] = "power-long"};

    if (fault.kind == FAULT_TIMER) {
        snprintf(buffer, WORD_MAX, "%u:timer", fault.step);
    } else if (fault.kind == FAULT_SILENCE) {
        snprintf(buffer, WORD_MAX, "%u:silence", fault.step);
    } else if (fault.kind == FAULT_RESET) {
        snprintf(buffer, WORD_MAX, "%u:reset:s%u:s%u", fault.step, fault.host + 1, fault.other + 1);
    } else {
        snprintf(buffer, WORD_MAX, "%u:%s:s%u", fault.step, crashes[fault.kind], fault.host + 1);
    }
    return buffer;
}
