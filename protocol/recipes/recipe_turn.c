/* recipe_turn.c - locks and elections: a queue, in which each contender watches the one before it.
 *
 *   CREATE --lost--> SYNC --> FIND --none--> CREATE
 *     |                        | found
 *     +------------------------+--> LOOK --first--> OWN --> HELD --deleted--> lost
 *                                   ^  | others            |
 *                                   |  v                   | given back
 *                          event  WAIT <-- AHEAD           +--> LEAVE: delete
 *
 * Each contender is an ephemeral sequential node `GUID__lock__0000000007` below the path; the
 * lowest number holds the lock. If the answer to a create is lost, the node is looked for by its
 * guid after a sync: the session has moved to another connection, so it exists by then, or never
 * will. Source: kazoo.recipe.lock, Apache Curator LockInternals; ZooKeeper Recipes, "Locks". */
#include "base/strings.h"
#include "protocol/recipes/recipe.h"

enum turn_phase {
    TURN_CREATE,
    TURN_SYNC,
    TURN_FIND,
    TURN_LOOK,
    TURN_AHEAD,
    TURN_WAIT,
    TURN_OWN,
    TURN_HELD,
    TURN_LEAVE
};

/* The part of a name before the number. Both libraries recognise contenders by it, and ignore what
 * comes before. */
#define TURN_KAZOO   "__lock__"
#define TURN_SHARED  "__rlock__"
#define TURN_CURATOR "-lock-"

/* Is it the name of a contender? Sets its number, and whether its lock is shared. */
static bool turn_read(struct span name, uint32_t *sequence, bool *shared)
{
    if (!recipe_sequence(name, sequence)) {
        return false;
    }
    name.len -= 10;
    *shared = span_has_suffix(name, TURN_SHARED);
    return *shared || span_has_suffix(name, TURN_KAZOO) || span_has_suffix(name, TURN_CURATOR);
}

static struct span turn_own(struct recipe *recipe)
{
    return recipe_below(recipe, NULL, span_text(recipe->node));
}

static void turn_create(struct recipe *recipe)
{
    const char *end = recipe->op == RECIPE_OP_LOCK_SHARED
                          ? TURN_SHARED
                          : (recipe->curator ? TURN_CURATOR : TURN_KAZOO);
    char buffer[RECIPE_NODE_BYTES];
    struct text text;

    recipe->node[0] = '\0';
    text_init(&text, buffer, sizeof buffer);
    text_str(&text, recipe->guid);
    text_str(&text, end);
    recipe_do_create(recipe, recipe_below(recipe, NULL, span_make(buffer, text.len)), recipe->data,
                     MODE_EPHEMERAL_SEQUENTIAL);
}

/* Enter another phase instead when no claim is left, or when the node was deleted with its session.
 * False: the recipe has ended. */
static bool turn_settle(struct recipe *recipe)
{
    bool has_node = recipe->node[0] != '\0';

    if (recipe->phase == TURN_SYNC || recipe->phase == TURN_FIND) {
        return true;
    }
    if (!recipe->leaving) {
        recipe->phase = has_node ? recipe->phase : TURN_CREATE;
        return true;
    }
    recipe->phase = TURN_LEAVE;
    if (!has_node) {
        recipe_end(recipe, ZK_OK);
    }
    return has_node;
}

static void turn_go(struct recipe *recipe)
{
    if (!turn_settle(recipe)) {
        return;
    }
    switch ((enum turn_phase)recipe->phase) {
    case TURN_CREATE:
        turn_create(recipe);
        return;
    case TURN_SYNC:
        recipe_do(recipe, &(struct wire_request){.type = OP_SYNC, .path = recipe->path});
        return;
    case TURN_FIND:
    case TURN_LOOK:
        recipe_do_read(recipe, OP_GET_CHILDREN, recipe->path, false);
        return;
    case TURN_AHEAD:
        recipe_do_read(recipe, OP_GET_DATA, recipe_below(recipe, NULL, bytes_span(&recipe->names)),
                       true);
        return;
    case TURN_OWN:
        recipe_do_read(recipe, OP_GET_DATA, turn_own(recipe), true);
        return;
    case TURN_LEAVE:
        recipe_do_delete(recipe, turn_own(recipe));
        return;
    case TURN_WAIT:
    case TURN_HELD:
        return;
    }
}

static bool turn_keep_node(struct recipe *recipe, struct span name)
{
    if (name.len >= sizeof recipe->node) {
        return false;
    }
    memcpy(recipe->node, name.at, name.len);
    recipe->node[name.len] = '\0';
    return true;
}

static void turn_created(struct recipe *recipe, const struct client_answer *answer)
{
    size_t above = recipe->path.len + 1;
    struct span path = answer->reply.path;

    if (answer->code == ZK_CONNECTIONLOSS) {
        recipe_go(recipe, TURN_SYNC);
    } else if (answer->code == ZK_NONODE) {
        recipe_make(recipe, recipe->path);
    } else if (answer->code != ZK_OK) {
        recipe_fail(recipe, answer->code);
    } else if (path.len > above &&
               turn_keep_node(recipe, span_make(path.at + above, path.len - above))) {
        recipe_go(recipe, TURN_LOOK);
    } else { /* no Terrarium server responds like this */
        recipe_fail(recipe, ZK_MARSHALLINGERROR);
    }
}

/* Check whether a create without a response did create the node. */
static void turn_found(struct recipe *recipe, const struct client_answer *answer)
{
    struct wire_vector cursor = answer->reply.strings;
    struct span name;

    if (answer->code == ZK_CONNECTIONLOSS) {
        recipe_go(recipe, TURN_SYNC);
        return;
    }
    while (answer->code == ZK_OK && wire_next_string(&cursor, &name)) {
        if (name.len > 32 && memcmp(name.at, recipe->guid, 32) == 0 &&
            turn_keep_node(recipe, name)) {
            recipe_go(recipe, TURN_LOOK);
            return;
        }
    }
    recipe_go(recipe, TURN_CREATE);
}

/* Store the preceding contender to wait for in `names`. Returns false if this recipe's node does
 * not exist. */
static bool turn_look(struct recipe *recipe, struct wire_vector cursor)
{
    bool we_share = recipe->op == RECIPE_OP_LOCK_SHARED;
    struct span ahead = {0};
    uint32_t ahead_sequence = 0;
    uint32_t own_sequence;
    uint32_t sequence;
    struct span name;
    bool found = false;
    bool shared;

    if (!recipe_sequence(span_text(recipe->node), &own_sequence)) {
        return false;
    }
    while (wire_next_string(&cursor, &name)) {
        if (!turn_read(name, &sequence, &shared)) {
            continue;
        }
        found = found || span_is(name, recipe->node);
        if (sequence < own_sequence && !(we_share && shared) &&
            (ahead.len == 0 || sequence > ahead_sequence)) {
            ahead = name;
            ahead_sequence = sequence;
        }
    }
    bytes_clear(&recipe->names);
    bytes_raw(&recipe->names, ahead.at, ahead.len);
    return found;
}

static void turn_looked(struct recipe *recipe, const struct client_answer *answer)
{
    if (answer->code == ZK_CONNECTIONLOSS) {
        recipe_go(recipe, TURN_LOOK);
    } else if (answer->code != ZK_OK && answer->code != ZK_NONODE) {
        recipe_fail(recipe, answer->code);
    } else if (answer->code == ZK_NONODE || !turn_look(recipe, answer->reply.strings)) {
        recipe_go(recipe, TURN_CREATE); /* it was deleted: queue up again */
    } else {
        recipe_go(recipe, recipe->names.len == 0 ? TURN_OWN : TURN_AHEAD);
    }
}

static void turn_is_behind(struct recipe *recipe, const struct client_answer *answer)
{
    if (answer->code == ZK_CONNECTIONLOSS) {
        recipe_go(recipe, TURN_AHEAD);
    } else if (answer->code == ZK_NONODE) { /* gone meanwhile */
        recipe_go(recipe, TURN_LOOK);
    } else if (answer->code != ZK_OK) {
        recipe_fail(recipe, answer->code);
    } else if (recipe->leaving) {
        recipe_go(recipe, TURN_LEAVE);
    } else if (recipe_may_wait(recipe)) {
        recipe->phase = TURN_WAIT;
        recipe_watch(recipe, recipe_below(recipe, NULL, bytes_span(&recipe->names)));
    }
}

/* This contender is first. The lock counts as held once there is a watch on its own node. */
static void turn_is_first(struct recipe *recipe, const struct client_answer *answer)
{
    if (recipe->leaving) {
        recipe_go(recipe, TURN_LEAVE);
    } else if (answer->code == ZK_CONNECTIONLOSS) {
        recipe_go(recipe, TURN_OWN);
    } else if (answer->code == ZK_NONODE && recipe->held) {
        recipe_lose(recipe);
    } else if (answer->code == ZK_NONODE) {
        recipe_go(recipe, TURN_CREATE);
    } else if (answer->code != ZK_OK) {
        recipe_fail(recipe, answer->code);
    } else {
        recipe->phase = TURN_HELD;
        recipe_watch(recipe, turn_own(recipe));
        if (!recipe->held) {
            recipe_hold(recipe, answer->reply.stat.czxid);
        }
    }
}

static void turn_heard(struct recipe *recipe, const struct client_answer *answer)
{
    switch ((enum turn_phase)recipe->phase) {
    case TURN_CREATE:
        turn_created(recipe, answer);
        return;
    case TURN_SYNC:
        recipe_go(recipe, answer->code == ZK_CONNECTIONLOSS ? TURN_SYNC : TURN_FIND);
        return;
    case TURN_FIND:
        turn_found(recipe, answer);
        return;
    case TURN_LOOK:
        turn_looked(recipe, answer);
        return;
    case TURN_AHEAD:
        turn_is_behind(recipe, answer);
        return;
    case TURN_OWN:
        turn_is_first(recipe, answer);
        return;
    case TURN_LEAVE:
        if (answer->code == ZK_CONNECTIONLOSS) {
            recipe_go(recipe, TURN_LEAVE);
        } else {
            recipe_end(recipe, answer->code == ZK_NONODE ? ZK_OK : answer->code);
        }
        return;
    case TURN_WAIT:
    case TURN_HELD:
        return;
    }
}

static void turn_event(struct recipe *recipe, int32_t type)
{
    if (!recipe->held) {
        recipe_go(recipe, TURN_LOOK);
    } else if (type == EVENT_DELETED) {
        recipe_lose(recipe);
    } else { /* its data was set, which consumed the watch */
        recipe_go(recipe, TURN_OWN);
    }
}

const struct recipe_kind recipe_turn = {.go = turn_go, .heard = turn_heard, .event = turn_event};
