#include "sim/search/limits.h"

#include "base/ensure.h"
#include "command/files.h"
#include "sim/search/workers.h"

#include <stdlib.h>
#include <string.h>

static bool take_jobs(struct search_limits *limits, const char *value)
{
    uint64_t jobs;

    if (!cli_number("jobs", value, 1, WORKERS_MAX, &jobs)) {
        return false;
    }
    limits->jobs = (uint32_t)jobs;
    return true;
}

static bool take_known(struct search_limits *limits, const char *path)
{
    const size_t len = strlen(limits->known_options);
    const char *mistake;
    struct cli_text file;
    struct text rest;
    uint32_t number;

    text_init(&rest, limits->known_options + len, sizeof(limits->known_options) - len);
    text_str(&rest, " --known ");
    cli_shell_word(&rest, path);
    if (!cli_read_text(path, &file)) {
        return false;
    }
    mistake = known_parse(span_make(file.at, file.len), &limits->known, &number);
    if (mistake != nullptr) {
        fprintf(cli_message(), "%s:%u: %s\n", path, number, mistake);
    }
    free(file.at);
    return mistake == nullptr;
}

static bool is_named(const struct cli_option *option, const char *name)
{
    return strcmp(option->name, name) == 0;
}

bool search_limits_take(struct search_limits *limits, const struct cli_option *option,
                        const char *value)
{
    if (is_named(option, "jobs")) {
        return take_jobs(limits, value);
    }
    if (is_named(option, "budget")) {
        return cli_time("budget", value, &limits->budget_us);
    }
    if (is_named(option, "findings")) {
        return cli_number("findings", value, 1, UINT64_MAX, &limits->findings);
    }
    if (is_named(option, "known")) {
        return take_known(limits, value);
    }
    if (is_named(option, "save")) {
        limits->save = value;
    } else if (is_named(option, "junit")) {
        limits->junit = value;
    } else if (is_named(option, "json")) {
        limits->json = true;
    } else {
        ENSURE(is_named(option, "strict") || is_named(option, "no-strict"));
        limits->strict = is_named(option, "strict");
    }
    return true;
}

void cli_seeds_warn_if_single(const char *value)
{
    char buffer[160];
    struct text why;
    uint64_t seed;

    if (text_parse_u64(text_trim(span_text(value)), &seed) == ERR_OK && seed > 1) {
        text_init(&why, buffer, sizeof(buffer));
        text_format(&why,
                    "%llu is one seed; write 1..%llu for that many, or %llu..%llu for that one",
                    (unsigned long long)seed, (unsigned long long)seed, (unsigned long long)seed,
                    (unsigned long long)seed);
        cli_option_warn("seeds", buffer);
    }
}
