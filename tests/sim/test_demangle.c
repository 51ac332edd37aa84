/* The readable names of C++ and Rust functions (sim/support/demangle.h). */
#include "sim/support/demangle.h"

#include "base/array.h"

#include <check.h>
#include <stdlib.h>
#include <string.h>

static const char *const cases[][2] = {
    {"main.(*log).apply", "main.(*log).apply"},
    {"_Zero", "_Zero"},
    {"_RNG", "_RNG"},
    {"_ZL5applyi", "apply"},
    {"_ZNK5store3Log4nameB5cxx11Ev", "store::Log::name"},
    {"_ZN5store3LogISt6vectorIiSaIiEELi12ELNS_4ModeE2EED2Ev", "store::Log::~Log"},
    {"_ZN12_GLOBAL__N_13LogixEm", "{anonymous}::Log::operator[]"},
    {"_ZZN3Log5applyERK5EntryENKUliE0_clEi", "Log::apply::{lambda}::operator()"},
    {"_ZN5store3LogISt6vec", "store::Log..."},
    {"_ZN5store3Log5apply17h0123456789abcdefE", "store::Log::apply"},
    {"_ZN38_$LT$db..Log$u20$as$u20$db..Append$GT$3put17h0123456789abcdefE.llvm.7",
     "<db::Log as db::Append>::put"},
    {"_RNvMCs1a_5storeNtB2_3Log5apply", "store::Log::apply"},
    {"_RNCNvXCs1a_5storeINtB4_3LogTmReEKj8_ENtB4_6Append3put0B4_", "store::Log::put::{{closure}}"},
    {"_RNvB_4loop", "_RNvB_4loop"},
};

START_TEST(test_symbol_becomes_its_name)
{
    char buffer[200];
    struct text name;

    text_init(&name, buffer, sizeof(buffer));
    demangle_put(&name, cases[_i][0]);
    ck_assert_str_eq(buffer, cases[_i][1]);
}
END_TEST

START_TEST(test_every_start_of_a_symbol_has_a_name)
{
    for (size_t len = 1; len < strlen(cases[_i][0]); len++) {
        char *start = strndup(cases[_i][0], len);
        char buffer[200];
        struct text name;

        text_init(&name, buffer, sizeof(buffer));
        demangle_put(&name, start);
        free(start);
        ck_assert(name.len > 0 && !name.cut);
    }
}
END_TEST

Suite *suite_demangle(void)
{
    Suite *suite = suite_create("demangle");
    TCase *tcase = tcase_create("names");

    tcase_add_loop_test(tcase, test_symbol_becomes_its_name, 0, ARRAY_COUNT(cases));
    tcase_add_loop_test(tcase, test_every_start_of_a_symbol_has_a_name, 0, ARRAY_COUNT(cases));
    suite_add_tcase(suite, tcase);
    return suite;
}
