#include "sim/support/voting.h"

#include "base/ensure.h"
#include "sim/byzantine.h"

static uint32_t find_option(const struct guest *guest, const char *name)
{
    for (uint32_t i = 0; i < guest->option_count; i++) {
        if (strcmp(guest->options[i].name, name) == 0) {
            return i;
        }
    }
    return SIM_NONE;
}

uint32_t voting_option(const struct guest *guest)
{
    return guest->voting_power == nullptr ? SIM_NONE : find_option(guest, guest->voting_power);
}

/* Remove the text up to the separator, and return it. `more` tells whether there was one. */
static struct span take_until(struct span *text, uint8_t separator, bool *more)
{
    size_t len = 0;
    struct span taken;

    while (len < text->len && text->at[len] != separator) {
        len++;
    }
    taken = span_make(text->at, len);
    *more = len < text->len;
    if (*more) {
        *text = span_make(text->at + len + 1, text->len - len - 1);
    }
    return taken;
}

/* Further servers, such as proxies, come after the nodes and need no entry. */
static bool lists_all_nodes(const struct voting_cluster *cluster, uint32_t count)
{
    const uint32_t nodes = find_option(cluster->guest, "nodes");

    return count == cluster->servers || (count < cluster->servers && nodes != SIM_NONE &&
                                         cluster->options[nodes].number == count);
}

bool voting_read_set(const struct voting_cluster *cluster, struct span text,
                     struct validator_set *set, struct text *why)
{
    uint64_t total = 0;
    uint32_t count = 0;

    *set = (struct validator_set){};
    for (bool more = true; more; count++) {
        uint64_t power;

        if (count == VOTING_SERVERS_MAX ||
            text_parse_u64(text_trim(take_until(&text, ',', &more)), &power) != ERR_OK) {
            text_str(why, "the voting power must be up to 64 integers with commas, as in 4,1,1,1");
            return false;
        }
        if (power > UINT32_MAX - total) {
            text_str(why, "the total voting power must be below 2^32; use a larger unit");
            return false;
        }
        set->power[count] = (uint32_t)power;
        total += power;
    }
    if (!lists_all_nodes(cluster, count)) {
        text_format(why, "the voting power has %u entries, but the cluster has %u servers", count,
                    cluster->servers);
        return false;
    }
    if (total == 0) {
        text_str(why, "no server of a validator set has voting power");
        return false;
    }
    set->total = (uint32_t)total;
    set->tolerated = cluster->guest->byzantine->tolerates(cluster->options, set->total);
    return true;
}

struct validator_set voting_equal_set(const struct voting_cluster *cluster)
{
    struct validator_set set = {};

    while (set.total < cluster->servers && set.total < VOTING_SERVERS_MAX) {
        set.power[set.total++] = 1;
    }
    set.tolerated = cluster->guest->byzantine->tolerates(cluster->options, set.total);
    return set;
}

bool voting_read(const struct voting_cluster *cluster, struct voting *voting, struct text *why)
{
    const struct guest *guest = cluster->guest;
    const uint32_t option = voting_option(guest);
    struct span text;

    voting->count = 0;
    if (guest->voting_power == nullptr || !guest_has_claim(guest) ||
        (option != SIM_NONE && !cluster->options[option].given)) {
        return true;
    }
    text = option == SIM_NONE ? span_text(guest->voting_power) : cluster->options[option].text;
    for (bool more = true; more; voting->count++) {
        if (voting->count == VOTING_SETS_MAX) {
            text_str(why, "the voting power has more than 8 validator sets");
            return false;
        }
        if (!voting_read_set(cluster, take_until(&text, '/', &more), &voting->sets[voting->count],
                             why)) {
            return false;
        }
    }
    return true;
}

uint32_t voting_power_of(const struct validator_set *set, uint64_t servers)
{
    uint32_t power = 0;

    for (; servers != 0; servers &= servers - 1) {
        power += set->power[__builtin_ctzll(servers)];
    }
    return power;
}

static int64_t excess_of(const struct validator_set *set, uint64_t servers)
{
    return (int64_t)voting_power_of(set, servers) - set->tolerated;
}

const struct validator_set *voting_worst_set(const struct validator_set *sets, uint32_t count,
                                             uint64_t servers)
{
    const struct validator_set *worst = sets;

    ENSURE(count > 0);
    for (uint32_t i = 1; i < count; i++) {
        worst = excess_of(&sets[i], servers) > excess_of(worst, servers) ? &sets[i] : worst;
    }
    return worst;
}

bool voting_tolerates(const struct validator_set *sets, uint32_t count, uint64_t servers)
{
    return excess_of(voting_worst_set(sets, count, servers), servers) <= 0;
}
