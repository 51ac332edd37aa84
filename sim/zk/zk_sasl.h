/* zk_sasl.h - turns the SASL options of a scenario into the configuration of its servers.
 *
 * A scenario writes credentials as NAME:PASSWORD. The servers get them as a JAAS text in the key
 * terrarium.jaas, as a real server gets the content of its JAAS file. */
#ifndef SIM_ZK_ZK_SASL_H
#define SIM_ZK_ZK_SASL_H

#include "sim/guest.h"
#include "sim/zk/oracle/zk_access.h"

/* Short, because the messages that contain it are cut after about 200 bytes. */
#define ZK_SASL_FORM "NAME:PASSWORD (NAME: letters, digits, -_.; PASSWORD: ASCII, no comma or ${)"

struct zk_sasl_user {
    struct span name, password;
};

/* Take the first user off a comma-separated list. Returns false if it is not ZK_SASL_FORM. */
bool zk_sasl_user_take(struct span *list, struct zk_sasl_user *user);
/* The same for a text that must be one user. */
bool zk_sasl_user_read(struct span text, struct zk_sasl_user *user);

/* Print the zoo.cfg lines for the options users=, quorum-login= and jaas= of the cluster line.
 * Returns false and sets `why` if one is invalid. */
bool zk_sasl_print(const struct guest_value *options, struct text *config, struct text *why);
/* Print the line with the JAAS text of a server that has the cluster's users=, but its own
 * quorum-login= and jaas=. Returns false if a user is invalid. */
bool zk_sasl_print_jaas(const struct guest_value *users, const struct guest_value *peer,
                        const struct guest_value *jaas, struct text *config);

/* The verbs: language/zk_verbs_sasl.c. */
enum err zk_run_login(struct guest_run *run, const struct guest_call *call);
enum err zk_run_logout(struct guest_run *run, const struct guest_call *call);
enum err zk_run_quorum_login(struct guest_run *run, const struct guest_call *call);
extern const struct guest_param zk_login_params[1];
extern const struct guest_param zk_quorum_login_params[4];

#define ZK_VERBS_SASL                                                                   \
    {"login",                                                                           \
     GUEST_ON_CLIENT,                                                                   \
     true,                                                                              \
     false,                                                                             \
     zk_login_params,                                                                   \
     1,                                                                                 \
     "log in with SASL as {USER}, on this and all later connections",                   \
     zk_run_login},                                                                     \
        {"logout",                                                                      \
         GUEST_ON_CLIENT,                                                               \
         true,                                                                          \
         false,                                                                         \
         NULL,                                                                          \
         0,                                                                             \
         "forget the SASL credentials, so that later connections do not log in",        \
         zk_run_logout},                                                                \
    {                                                                                   \
        "quorum-login", GUEST_ON_NONE, false, false, zk_quorum_login_params, 4,         \
            "change the quorum SASL settings of {WHO} from the next start on[, to the " \
            "credentials "                                                              \
            "{USER}][, with the keys {config}][, with the JAAS sections {jaas}]",       \
            zk_run_quorum_login                                                         \
    }

#endif
