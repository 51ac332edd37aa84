#include "sim/help_guest.h"

#include <check.h>

/* When the last data that a link accepted while it was slow has arrived. */

#define SLOW_US 3000000u

/* Listens and takes everything. */
static void server_does(struct guest_state *self, const struct input *in, struct fx *fx)
{
    (void)self;
    if (in->kind == IN_BOOT) {
        fx_listen(fx, 1, span_text("server:7"));
    }
}

/* Connects, and sends the texts that it is asked for; "close" closes the connection. */
static void client_does(struct guest_state *self, const struct input *in, struct fx *fx)
{
    (void)self;
    if (in->kind == IN_BOOT) {
        fx_dial(fx, 1, span_text("server:7"));
    } else if (in->kind == IN_ASK && span_is(in->ask.span, "close")) {
        fx_close(fx, 1, false);
    } else if (in->kind == IN_ASK) {
        fx_send(fx, 1, in->ask.span);
    }
}

static void ask_client(struct sim *sim, uint32_t client, const char *text)
{
    sim_ask(sim, client, 1, span_text(text));
    sim_run(sim, sim_now(sim) + 1);
}

/* At 10 ms the client sends something over a slow link, which recovers 1 ms later. */
static struct sim *world_open(uint32_t *server, uint32_t *client)
{
    struct sim *sim = guest_world(0);
    struct sim_link well;
    struct sim_link slow;

    *server = guest_add(sim, "server", server_does);
    *client = guest_add(sim, "client", client_does);
    sim_start(sim, *server);
    sim_start(sim, *client);
    sim_run(sim, 10000);
    sim_get_link(sim, *client, *server, &well);
    slow = well;
    slow.delay_min_us = SLOW_US;
    slow.delay_max_us = SLOW_US;
    sim_set_link(sim, *client, *server, &slow);
    ask_client(sim, *client, "slow");
    sim_run(sim, 11000);
    sim_set_link(sim, *client, *server, &well);
    return sim;
}

START_TEST(test_a_link_is_settled_when_the_last_has_arrived)
{
    uint32_t server;
    uint32_t client;
    struct sim *sim = world_open(&server, &client);

    ck_assert_uint_eq(sim_settled_us(sim, client, server), 10000 + SLOW_US);
    ck_assert_uint_lt(sim_settled_us(sim, server, client), 11000); /* it was never slow */
    sim_run(sim, 20000);
    ask_client(sim, client, "behind");
    sim_run(sim, 10000 + SLOW_US - 1);
    ck_assert_uint_eq(guest_at(sim, server)->bytes_in, 0);
    sim_run(sim, 10000 + SLOW_US);
    ck_assert_uint_eq(guest_at(sim, server)->bytes_in, 10);

    ask_client(sim, client, "later"); /* new data take no longer than they should */
    ck_assert_uint_eq(sim_settled_us(sim, client, server), 10000 + SLOW_US);
    sim_close(sim);
}
END_TEST

START_TEST(test_what_a_closed_connection_carries_holds_nobody_up)
{
    uint32_t server;
    uint32_t client;
    struct sim *sim = world_open(&server, &client);

    sim_run(sim, 20000);
    ask_client(sim, client, "close");

    ck_assert_uint_eq(sim_settled_us(sim, client, server), 20000);
    ck_assert_uint_eq(sim_all_settled_us(sim), 10000 + SLOW_US); /* but it arrives */
    ck_assert_uint_eq(sim_delivered_us(sim, client, server), 10000 + SLOW_US);
    sim_run(sim, 10000 + SLOW_US);
    ck_assert_uint_eq(guest_at(sim, server)->bytes_in, 4);
    sim_close(sim);
}
END_TEST

Suite *suite_settled(void);
Suite *suite_settled(void)
{
    Suite *suite = suite_create("settled");
    TCase *tcase = tcase_create("settled");

    tcase_add_test(tcase, test_a_link_is_settled_when_the_last_has_arrived);
    tcase_add_test(tcase, test_what_a_closed_connection_carries_holds_nobody_up);
    suite_add_tcase(suite, tcase);
    return suite;
}
