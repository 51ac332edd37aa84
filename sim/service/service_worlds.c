#include "sim/service/service_in.h"

#include "sim/scenario/scenario.h"
#include "sim/world/program.h"

/* service_worlds.c - completes the template of a guest's random worlds. */

#define LINES_ADDED        5u
#define RECOVERIES_AWAITED 5u
#define MINUTE_US          60000000u
/* Anomalies need few keys. The first append to a key is an insert, which has bugs of its own. Dense
 * worlds copy the line from burst= on. */
#define TXN_OPTIONS                                                                \
    " burst=[1|2|3] keys=[2|3|3|4|8] reads=[35|50|50|65]% txn-length=[2|4|4|4|6] " \
    "key-writes=[2|4|4|8|32]"

/* True if a line begins with the word, or does after a share such as "30% ". */
static bool has_line(const char *const *lines, const char *word)
{
    size_t len = strlen(word);

    for (; lines != NULL && *lines != NULL; lines++) {
        const char *line = *lines + strspn(*lines, "0123456789% ");

        if (strncmp(line, word, len) == 0 && (line[len] == ' ' || line[len] == 0)) {
            return true;
        }
    }
    return false;
}

/* The pace follows the timeout, which is all that the guest has said about its speed. */
static void put_workload(const struct service_whole *whole, struct text *line)
{
    const struct service *service = &whole->service;
    const struct custom_workload *custom = whole->form.custom;

    /* Worlds with programs are costly, so they get fewer clients. */
    text_format(line, "workload  clients=[%s] every=[",
                service_is_txn(whole)            ? "4..6"
                : whole->form.add_client == NULL ? "2..6"
                                                 : "2..4");
    scenario_print_time(line, (int64_t)(service->timeout_us / 25 + 999) / 1000 * 1000);
    text_str(line, "..");
    scenario_print_time(line, (int64_t)service->timeout_us);
    text_str(line, "]");
    if (service_is_txn(whole)) {
        text_str(line, " until=[calm] seed=[1000..999999]" TXN_OPTIONS);
        return;
    }
    if (service->kind == SERVICE_KV || service->kind == SERVICE_LOCK ||
        (custom != NULL && custom->keyed)) {
        text_str(line, " keys=[1|1|2|3]");
    }
    if (service->kind != SERVICE_LOCK && (custom == NULL || custom->keyed)) {
        text_str(line, " reads=[20|50|50|80]%");
    }
    text_str(line, " until=[calm] seed=[1000..999999]");
}

void service_put_recovered_line(uint64_t recovery_us, struct text *line)
{
    text_format(line, "within %um expect recovered",
                (uint32_t)((RECOVERIES_AWAITED * recovery_us + MINUTE_US - 1) / MINUTE_US));
}

static const char *take_line(struct service_whole *whole, struct text *line)
{
    struct span copy = bump_copy(&whole->tables, span_make(line->at, line->len));

    text_init(line, line->at, line->room);
    return (const char *)copy.at;
}

const char *const *service_worlds(struct service_whole *whole)
{
    const char *const *own = whole->inner->worlds;
    /* The connections of programs may still be waiting to retransmit when the faults end. */
    const uint64_t back_off_us = whole->form.add_client == NULL ? 0 : SIM_TCP_BACK_OFF_MAX_US;
    uint32_t own_count = 0;
    uint32_t count = 0;
    const char **lines;
    char buffer[300];
    struct text line;

    while (own != NULL && own[own_count] != NULL) {
        own_count++;
    }
    lines = mem_get_zero(&whole->tables.mem, (own_count + LINES_ADDED + 1) * sizeof(*lines));
    if (lines == NULL) {
        return NULL;
    }
    text_init(&line, buffer, sizeof(buffer));
    if (!has_line(own, "cluster")) {
        text_format(&line, "cluster   %s", whole->inner->name);
        lines[count++] = take_line(whole, &line);
    }
    for (uint32_t i = 0; i < own_count; i++) {
        lines[count++] = own[i];
    }
    if (!has_line(own, "workload")) {
        put_workload(whole, &line);
        lines[count++] = take_line(whole, &line);
    }
    lines[count++] = "at +0s    verify";
    text_str(&line, "within ");
    scenario_print_time(&line,
                        (int64_t)(whole->service.recovery_us + VERIFY_MARGIN_US + back_off_us));
    text_str(&line, " expect verified");
    lines[count++] = take_line(whole, &line);
    if (whole->form.add_client != NULL) { /* a program may have exited in the meantime */
        service_put_recovered_line(whole->service.recovery_us, &line);
        lines[count++] = take_line(whole, &line);
    }
    return whole->tables.mem.refused > 0 ? NULL : lines;
}
