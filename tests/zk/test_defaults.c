/* The `release` line restores every default of an earlier release
 * (tests/cli/released_defaults.txt). */
#include "protocol/config/config.h"
#include "sim/support/release.h"
#include "sim/zk/setup/zk_defaults.h"
#include "sim/zk/zk_guest.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#define VALUE_MAX 200u

struct setting {
    const char *key;
    const char *text; /* NULL for a number */
    long long number;
};
#define NUMBER(field, key, initial, least, most) {key, NULL, initial},
#define RATIO(field, key, initial)               {key, NULL, initial},
#define FLAG(field, key, initial)                {key, (initial) ? "true" : "false", 0},
#define TEXT(field, key, initial)                {key, initial, 0},
#define TLS_FLAG(field, key, initial)            FLAG(field, "ssl." key, initial)
#define TLS_TEXT(field, key, initial)            TEXT(field, "ssl." key, initial)
/* clang-format off */
static const struct setting settings[] = {
    CONFIG_NUMBER_MAP(NUMBER)
    CONFIG_RATIO_MAP(RATIO)
    CONFIG_FLAG_MAP(FLAG)
    CONFIG_TEXT_MAP(TEXT)
    CONFIG_TLS_FLAG_MAP(TLS_FLAG)
    CONFIG_TLS_TEXT_MAP(TLS_TEXT)
};
/* clang-format on */

/* If `line` begins with "KEY=", copy the rest of the line. */
static bool take_value(const char *line, const char *key, char value[VALUE_MAX])
{
    size_t len = strlen(key);

    if (strncmp(line, key, len) != 0 || line[len] != '=') {
        return false;
    }
    snprintf(value, VALUE_MAX, "%.*s", (int)strcspn(line + len + 1, "\n"), line + len + 1);
    return true;
}

static bool released_value(const char *release, const char *key, char value[VALUE_MAX])
{
    FILE *file = fopen(SOURCE_DIR "/tests/cli/released_defaults.txt", "r");
    char line[VALUE_MAX];
    bool found = false;

    ck_assert_ptr_nonnull(file);
    while (fgets(line, sizeof(line), file) != NULL) {
        size_t len = strcspn(line, " ");
        const char *since = release_find(span_make(line, len));

        if (since != NULL && release_index(since) <= release_index(release)) {
            found = take_value(line + len + 1, key, value) || found;
        }
    }
    fclose(file);
    return found;
}

static bool restored_value(const char *release, const char *config, const char *key,
                           char value[VALUE_MAX])
{
    const struct guest_value options[ZK_OPTIONS] = {
        [ZK_OPTION_CONFIG] = {.given = true, .text = span_text(config)}};
    char lines[1000];
    struct text text;

    text_init(&text, lines, sizeof(lines));
    zk_old_defaults(release, options, &text);
    for (const char *line = lines; *line != 0; line = strchr(line, '\n') + 1) {
        if (take_value(line, key, value)) {
            return true;
        }
    }
    return false;
}

static void expect_restored(const char *release, const struct setting *setting)
{
    char value[VALUE_MAX];
    char released[VALUE_MAX];
    bool has_row;

    if (setting->text == NULL) {
        snprintf(value, sizeof(value), "%lld", setting->number);
    } else {
        snprintf(value, sizeof(value), "%s", setting->text);
    }
    has_row = restored_value(release, "", setting->key, value);
    if (!released_value(release, setting->key, released)) {
        ck_assert_msg(has_row,
                      "%s is newer than release %s. If its default changes behaviour, add a row to "
                      "zk_defaults.c. Otherwise list it in released_defaults.txt.",
                      setting->key, release);
        return;
    }
    ck_assert_msg(strcmp(value, released) == 0,
                  "%s was %s in release %s, but is %s now. Add a row to zk_defaults.c.",
                  setting->key, released, release, value);
}

START_TEST(test_every_changed_default_has_a_row)
{
    for (uint32_t release = 0; release < release_index(NULL); release++) {
        for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
            expect_restored(release_names[release], &settings[i]);
        }
    }
}
END_TEST

START_TEST(test_the_current_release_changes_nothing)
{
    char value[VALUE_MAX];

    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        ck_assert(!restored_value(RELEASE_CURRENT, "", settings[i].key, value));
    }
}
END_TEST

START_TEST(test_a_key_of_the_file_is_left_alone)
{
    static const char key[] = "terrarium.keepClients";
    char value[VALUE_MAX];

    ck_assert(!restored_value("0.1", "a=b\nterrarium.keepClients=true", key, value));
    ck_assert(!restored_value("0.1", " zookeeper.terrarium.keepClients : true", key, value));
    ck_assert(restored_value("0.1", "#terrarium.keepClients=true", key, value));
}
END_TEST

Suite *suite_defaults(void);
Suite *suite_defaults(void)
{
    Suite *suite = suite_create("defaults");
    TCase *tests = tcase_create("releases");

    tcase_add_test(tests, test_every_changed_default_has_a_row);
    tcase_add_test(tests, test_the_current_release_changes_nothing);
    tcase_add_test(tests, test_a_key_of_the_file_is_left_alone);
    suite_add_tcase(suite, tests);
    return suite;
}
