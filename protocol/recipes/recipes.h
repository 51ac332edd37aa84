/* recipes.h - a client with recipes on top: locks, elections, registries, barriers, queues,
 * counters.
 *
 * One process that contains a client (protocol/client/client.h). Each request of recipe_ask.h
 * becomes a small state machine that does its operations through that client, one at a time. All
 * other asks and answers pass through unchanged, so without recipes it behaves as the client alone.
 *
 *        program  --recipe_ask-->  recipe  --operation-->  client  --bytes-->  server
 *                 <-----------------------------------------------
 *
 * The configuration is that of the client. docs/reference/recipes.md says which nodes each recipe
 * creates, and what it guarantees. MEMBERS needs servers from 3.6 on (multiRead), the others from
 * 3.4 on. */
#ifndef PROTOCOL_RECIPES_RECIPES_H
#define PROTOCOL_RECIPES_RECIPES_H

#include "protocol/client/client.h"
#include "protocol/recipes/recipe_ask.h"

/* The first tag of operations of recipes; programs use smaller ones. */
#define RECIPE_INNER (1ull << 40)

extern const struct process_ops recipes_ops;

/* The client inside, for client_get_*. */
void *recipes_client(const void *self);

#endif
