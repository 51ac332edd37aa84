/* protocol_traits.h - how ZooKeeper differs from the protocols of users, for the code that serves
 * both. All members are false for a user's protocol. */
#ifndef SIM_SUPPORT_PROTOCOL_TRAITS_H
#define SIM_SUPPORT_PROTOCOL_TRAITS_H

#include "sim/guest.h"

struct protocol_traits {
    bool is_default;        /* the commands and their help assume it, and its code is trusted */
    bool has_own_generator; /* with its own profiles, and no template */
    bool has_sessions;      /* it knows whether a client has connected */
    bool tests_clients;     /* they can be applications, whose failures are findings */
    bool reports_elections; /* so no service is needed to measure a failover */
    bool has_own_byzantine; /* it makes its own twins, and judges Byzantine nodes itself */
    bool has_exact_words;   /* its verbs always act, and its conditions allow for stopped servers */
    bool judges_data_losses; /* its checks know which disks the cluster can spare */
};

static inline struct protocol_traits protocol_traits_of(const struct guest *guest)
{
    const struct protocol_traits zookeeper = {
        .is_default = true,
        .has_own_generator = true,
        .has_sessions = true,
        .tests_clients = true,
        .reports_elections = true,
        .has_own_byzantine = true,
        .has_exact_words = true,
        .judges_data_losses = true,
    };

    return guest->maker != NULL ? zookeeper : (struct protocol_traits){0};
}

#endif
