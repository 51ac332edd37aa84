#include "sim/report/assertions.h"

#include "sim/report/evidence.h"
#include "sim/runner/story.h"

static uint32_t count_hit(const struct assertions *all)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < all->count; i++) {
        count += all->at[i].hit ? 1 : 0;
    }
    return count;
}

void cli_assertions_print(FILE *out, const struct assertions *all)
{
    uint32_t unnamed = 0;

    if (all == NULL || all->count == 0) {
        return;
    }
    fprintf(out, "assertions: %u hit, of the %s%u that the programs have reported\n",
            count_hit(all), all->full ? "first " : "", all->count);
    for (uint32_t i = 0; i < all->count; i++) {
        const char *text = all->texts + all->at[i].text_at;

        if (all->at[i].awaited && text[0] != 0) {
            fprintf(out, "  never held: %s\n", text);
        }
        unnamed += all->at[i].awaited && text[0] == 0 ? 1 : 0;
    }
    if (unnamed > 0) {
        fprintf(out, "  never held: %u more\n", unnamed);
    }
}

void cli_assertions_json(struct json *json, const struct assertions *all)
{
    if (all == NULL || all->count == 0) {
        return;
    }
    json_put_map(json, "assertions");
    json_put_u64(json, "hit", count_hit(all));
    json_put_flag(json, "incomplete", all->full);
    json_put_list(json, "reported");
    for (uint32_t i = 0; i < all->count; i++) {
        json_put_map(json, NULL);
        json_put_hex(json, "id", all->at[i].id, 16);
        json_put_bool(json, "hit", all->at[i].hit);
        if (all->at[i].awaited) {
            json_put_bool(json, "never_held", true);
            json_put_str(json, "text", all->texts + all->at[i].text_at);
        }
        json_map_end(json);
    }
    json_list_end(json);
    json_map_end(json);
}

void cli_assertions_read(const struct json_value *object, struct assertions *all)
{
    const struct json_value list = json_member(object, "reported");
    struct json_reader in;
    struct json_value item;

    all->full = json_is_true(object, "incomplete");
    json_open(&in, &list);
    while (json_next_item(&in, &item)) {
        struct assertion one = {.hit = json_is_true(&item, "hit"),
                                .awaited = json_is_true(&item, "never_held")};
        char text[RUN_STORY_TEXT_BYTES];

        (void)text_parse_hex(json_member(&item, "id").text, &one.id);
        cli_json_line(&item, "text", text, sizeof(text));
        assertions_add(all, one, text);
    }
}
