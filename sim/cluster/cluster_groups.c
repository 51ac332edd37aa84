/* cluster_groups.c - the option groups=, and the order of the servers: the ZooKeeper ensemble, the
 * nodes, each further group, and then the servers of others=. */
#include "sim/cluster/cluster_in.h"

#include "sim/scenario/param_limits.h"
#include "sim/scenario/verbs.h"

#define NAME_BYTES_MIN 2u

/* "sentinel:3". Its validity is tested later, so that a wrong name gets the right message. */
static bool read_group(struct span text, struct cluster_group *group)
{
    const uint8_t *colon = text.len == 0 ? NULL : memchr(text.at, ':', text.len);
    struct span name = text_trim(span_make(text.at, colon == NULL ? 0 : (size_t)(colon - text.at)));
    uint64_t count;

    // NOLINTBEGIN(clang-analyzer-core.NullPointerArithm): without a colon, the name is empty
    if (name.len == 0 || name.len >= sizeof(group->name) ||
        text_parse_u64(text_trim(span_make(colon + 1, (size_t)(text.at + text.len - colon) - 1)),
                       &count) != ERR_OK ||
        count == 0 || count > CLUSTER_NODES_MAX) {
        return false;
    }
    // NOLINTEND(clang-analyzer-core.NullPointerArithm)
    *group = (struct cluster_group){.count = (uint32_t)count};
    memcpy(group->name, name.at, name.len);
    return true;
}

bool groups_read(struct span text, uint32_t ensemble_count, uint32_t node_count,
                 struct cluster_groups *groups)
{
    *groups = (struct cluster_groups){.at = {{"nodes", ensemble_count, node_count}},
                                      .count = 1,
                                      .end = ensemble_count + node_count};
    while (text.len > 0) {
        const uint8_t *comma = memchr(text.at, ',', text.len);
        size_t len = comma == NULL ? text.len : (size_t)(comma - text.at);
        struct cluster_group *group = &groups->at[groups->count];

        if (groups->count == CLUSTER_GROUPS_MAX || !read_group(span_make(text.at, len), group)) {
            return false;
        }
        group->first = groups->end;
        groups->end += group->count;
        groups->count++;
        len += comma == NULL ? 0 : 1;
        text = span_make(text.at + len, text.len - len);
    }
    return true;
}

static uint32_t count_names(struct span list)
{
    uint32_t count = 0;

    while (param_next_word(&list).len > 0) {
        count++;
    }
    return count;
}

static struct span name_at(struct span list, uint32_t nth)
{
    for (; nth > 0; nth--) {
        (void)param_next_word(&list);
    }
    return param_next_word(&list);
}

static bool groups_of_options(const struct guest_value *options, struct cluster_groups *groups)
{
    const uint32_t named = count_names(options[CLUSTER_NAMES].text);
    const uint32_t others = count_names(options[CLUSTER_OTHERS].text);

    if (!groups_read(options[CLUSTER_GROUPS].text, (uint32_t)options[CLUSTER_ZOOKEEPER].number,
                     named > 0 ? named : (uint32_t)options[CLUSTER_NODES].number, groups) ||
        (others > 0 && groups->count == CLUSTER_GROUPS_MAX)) {
        return false;
    }
    if (others > 0) {
        groups->at[groups->count++] =
            (struct cluster_group){CLUSTER_OTHERS_GROUP, groups->end, others};
        groups->end += others;
    }
    return true;
}

/* A group's name is also a role, a command and a placeholder. */
bool groups_name_is_taken(const struct guest *guest, const char *name)
{
    static const char *const words[] = {
        "node", "nodes", "client",  "servers", "leader", "holder", "zookeeper", "honest", "name",
        "id",   "data",  "address", "peers",   "hosts",  "config", "here",      NULL};
    const struct scn_verb *fault = scn_verb_find(span_text(name));
    bool taken = fault != NULL && !fault->yields_name;

    for (const char *const *word = words; *word != NULL; word++) {
        taken = taken || strcmp(name, *word) == 0;
    }
    for (uint32_t i = 0; i < scn_role_word_count; i++) {
        taken = taken || strcmp(name, scn_role_words[i].name) == 0;
    }
    /* A verb of the operator names its target, so it cannot be taken for a group. */
    for (uint32_t i = 0; i < guest->verb_count; i++) {
        taken = taken || (strcmp(name, guest->verbs[i].name) == 0 &&
                          param_with_flag(&guest->verbs[i], PARAM_TARGET) == NULL);
    }
    return taken;
}

static const char *find_mistake(const struct guest *guest, const struct cluster_groups *groups,
                                uint32_t index)
{
    const char *name = groups->at[index].name;

    if (strlen(name) < NAME_BYTES_MIN || name[strspn(name, "abcdefghijklmnopqrstuvwxyz")] != 0) {
        return "needs a name of two or more lower-case letters";
    }
    if (groups_name_is_taken(guest, name)) {
        return "needs another name, because this word has a meaning already";
    }
    for (uint32_t other = 1; other < index; other++) {
        if (strcmp(name, groups->at[other].name) == 0) {
            return "is listed twice";
        }
    }
    return NULL;
}

bool groups_take(struct guest_run *run, struct text *why)
{
    struct cluster_groups *groups = &cluster_run(run)->groups;

    if (!groups_of_options(run->options, groups) || groups->end > CLUSTER_NODES_MAX) {
        text_str(why, "expected at most four groups, as in groups=sentinel:3,proxy:1, with names "
                      "of at most 20 letters, and at most 64 servers in all");
        return false;
    }
    cluster_run(run)->node_count = groups->at[0].count;
    for (uint32_t i = 1; i + (run->options[CLUSTER_OTHERS].given ? 1 : 0) < groups->count; i++) {
        const char *mistake = find_mistake(run->guest, groups, i);

        if (mistake != NULL) {
            text_str(why, "the group \"");
            text_quoted(why, span_text(groups->at[i].name));
            text_format(why, "\" %s", mistake);
            return false;
        }
    }
    return hosts_check_names(run, why);
}

uint32_t groups_find(const struct cluster_groups *groups, uint32_t process)
{
    for (uint32_t i = 0; i < groups->count; i++) {
        if (process - groups->at[i].first < groups->at[i].count) {
            return i;
        }
    }
    return SIM_NONE;
}

bool groups_name(const struct guest_value *options, uint32_t index, char name[32])
{
    struct cluster_groups groups;
    struct text text;
    uint32_t group;

    (void)groups_of_options(options, &groups);
    group = groups_find(&groups, index);
    text_init(&text, name, 32);
    if (group == SIM_NONE) {
        text_format(&text, "s%u", index + 1);
    } else if (group == 0 && options[CLUSTER_NAMES].given) {
        text_span(&text, name_at(options[CLUSTER_NAMES].text, index - groups.at[0].first));
    } else if (group > 0 && group + 1 == groups.count && options[CLUSTER_OTHERS].given) {
        text_span(&text, name_at(options[CLUSTER_OTHERS].text, index - groups.at[group].first));
    } else {
        text_format(&text, "%s%u", group == 0 ? "n" : groups.at[group].name,
                    index - groups.at[group].first + 1);
    }
    return index < groups.end;
}

/* ---- roles ---- */

static void resolve(struct guest_run *run, uint32_t group, struct guest_set *set)
{
    const struct cluster_group *members = &cluster_run(run)->groups.at[group];

    for (uint32_t i = 0; i < members->count; i++) {
        guest_set_add(set, members->first + i);
    }
}

/* The function of a role does not learn for which role it is called. */
#define GROUP_MAP(X) X(0) X(1) X(2) X(3) X(4)
#define X(group)                                                                              \
    static void resolve_##group(struct guest_run *run, uint32_t index, struct guest_set *set) \
    {                                                                                         \
        (void)index;                                                                          \
        resolve(run, (group), set);                                                           \
    }
GROUP_MAP(X)
#undef X

struct guest_role groups_role(const struct cluster_groups *groups, uint32_t index)
{
    static const struct guest_role roles[CLUSTER_GROUPS_MAX] = {
#define X(group) {.help = "all servers of this group", .resolve = resolve_##group},
        GROUP_MAP(X)
#undef X
    };
    struct guest_role role = roles[index];

    role.name = groups->at[index].name;
    return role;
}
