#include "sim/source/random/settings.h"

#include "base/strings.h"
#include "command/command.h"

#include <string.h>

void campaign_options_print(const struct campaign_settings *settings, char *text, size_t capacity)
{
    FILE *out = fmemopen(text, capacity, "w");
    char buffer[STEERING_OPTIONS_BYTES];
    struct text avoided;

    text[0] = 0;
    if (out == NULL) {
        return;
    }
    fprintf(out, "--profile %s", settings->profile);
    if (settings->omit != 0) {
        fprintf(out, " --omit ");
        campaign_kinds_print(out, settings->omit, ",");
    }
    if (settings->only != CAMPAIGN_ROW_SEVERAL) {
        fprintf(out, " --only %s", campaign_only_name(settings->only));
    }
    if (settings->ask.servers != 0) {
        fprintf(out, " --servers %u", settings->ask.servers);
    }
    if (settings->ask.rounds != 0) {
        fprintf(out, " --enumerate %u..%u", settings->ask.first_round,
                settings->ask.first_round + settings->ask.rounds - 1);
    }
    if (settings->ask.faulty != 0) {
        fprintf(out, " --faulty %u", settings->ask.faulty);
    }
    if (settings->ask.with != NULL) {
        char with[CAMPAIGN_WORLD_BYTES];
        struct text word;

        text_init(&word, with, sizeof(with));
        cli_shell_word(&word, settings->ask.with);
        fprintf(out, " --with %s", with);
    }
    text_init(&avoided, buffer, sizeof(buffer));
    avoided_put_options(&settings->avoided, &avoided);
    fputs(buffer, out);
    if (!settings->limits.strict &&
        !settings->merge) { /* with programs, it also changes the worlds */
        fprintf(out, " --no-strict");
    }
    if (settings->ask.base != NULL) {
        char file[CAMPAIGN_WORLD_BYTES];
        struct text word;

        text_init(&word, file, sizeof(file));
        cli_shell_word(&word, settings->ask.base->file);
        fprintf(out, " %s", file);
    }
    fclose(out);
}

/* The last value that `words` give the option, or else its default. */
static struct span find_value(const char *words, const struct guest_param *option)
{
    struct span value = span_text(option->standard);

    for (; *words != 0; words += strspn(words, " ")) {
        struct span word = span_make(words, strcspn(words, " "));

        words += word.len;
        if (span_cut_prefix(&word, option->name) && span_cut_prefix(&word, "=")) {
            value = word;
        }
    }
    return value;
}

bool campaign_plants_bug(const struct campaign_settings *settings)
{
    const struct guest *guest = settings->ask.guest;

    for (uint32_t i = 0; settings->ask.with != NULL && i < guest->option_count; i++) {
        const struct guest_param *option = &guest->options[i];

        if ((option->flags & GUEST_PLANTED) != 0 && option->standard != NULL &&
            !span_is(find_value(settings->ask.with, option), option->standard)) {
            return true;
        }
    }
    return false;
}
