/* voting.h - the voting power of servers, for claims that do not count heads. */
#ifndef SIM_SUPPORT_VOTING_H
#define SIM_SUPPORT_VOTING_H

#include "sim/guest.h"

constexpr uint32_t VOTING_SERVERS_MAX = 64;
constexpr uint32_t VOTING_SETS_MAX = 8; /* in a declaration */

struct validator_set {
    uint32_t power[VOTING_SERVERS_MAX];
    uint32_t total;
    uint32_t tolerated; /* the most power that may be faulty */
};

/* The sets that a guest declares. There are none if its votes are equal. */
struct voting {
    struct validator_set sets[VOTING_SETS_MAX];
    uint32_t count;
};

struct voting_cluster {
    const struct guest *guest;
    const struct guest_value *options;
    uint32_t servers;
};

/* These return false and set `why` if the text is invalid. */
bool voting_read(const struct voting_cluster *cluster, struct voting *voting, struct text *why);
bool voting_read_set(const struct voting_cluster *cluster, struct span text,
                     struct validator_set *set, struct text *why);
/* The set in which each server has one vote. */
struct validator_set voting_equal_set(const struct voting_cluster *cluster);

/* The index of the option that guest->voting_power names; SIM_NONE if there is none. */
uint32_t voting_option(const struct guest *guest);
/* `servers` has a bit for each. */
uint32_t voting_power_of(const struct validator_set *set, uint64_t servers);
/* The set in which these servers come closest to the tolerated power, or exceed it most. */
const struct validator_set *voting_worst_set(const struct validator_set *sets, uint32_t count,
                                             uint64_t servers);
/* A claim holds only while every set tolerates the faulty servers. */
bool voting_tolerates(const struct validator_set *sets, uint32_t count, uint64_t servers);

#endif
