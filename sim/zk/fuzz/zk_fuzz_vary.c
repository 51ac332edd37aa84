/* zk_fuzz_vary.c - multiplies the themes of calm worlds with the shared settings and faults.
 *
 * A theme writes a whole scenario, with expectations that are exact for it. Settings that no client
 * can notice leave those valid. One more fault does not, so the world is then treated as by `sim
 * explore`: its deadlines only wait, the checks judge, and all faults are healed at the end. */
#include "base/strings.h"
#include "sim/zk/fuzz/zk_fuzz_in.h"

#define FAULTS_MS 30000u

static bool has_text(const struct bytes *text, size_t from, size_t to, const char *words)
{
    return fuzz_find(text, from, span_text(words)) < to;
}

/* A cluster option of one digit. */
static uint32_t option_of(const struct bytes *theme, size_t end, const char *key, uint32_t standard)
{
    size_t at = fuzz_find(theme, 0, span_text(key));

    return at < end ? (uint32_t)(theme->at[at + strlen(key)] - '0') : standard;
}

static void put_part(struct fuzz *fuzz, const struct bytes *theme, size_t from, size_t to)
{
    bytes_raw(fuzz->out, theme->at + from, to - from);
}

/* The theme's own settings come last, so they count. */
static void put_cluster(struct fuzz *fuzz, const struct bytes *theme, size_t end)
{
    static const char key[] = " config=\"";
    size_t config = fuzz_find(theme, 0, span_text(key));
    size_t from = config < end ? config + strlen(key) : end;
    size_t to = config < end ? fuzz_find(theme, from, span_text("\"")) : end;
    size_t first;

    put_part(fuzz, theme, 0, config < end ? config : end);
    fuzz_put(fuzz, key);
    first = fuzz->out->len;
    fuzz_put_settings(fuzz);
    fuzz_put(fuzz, from < to ? "\\n" : "");
    put_part(fuzz, theme, from, to);
    fuzz_drop_overridden(fuzz->out);
    if (fuzz->out->len == first) {
        fuzz->out->len -= strlen(key);
    } else if (!fuzz->out->failed) { /* remove the first separator */
        fuzz->out->len -= 2;
        memmove(fuzz->out->at + first, fuzz->out->at + first + 2, fuzz->out->len - first);
        fuzz_put(fuzz, "\"");
    }
    put_part(fuzz, theme, to < end ? to + 1 : end, end + 1);
}

static void put_relaxed(struct fuzz *fuzz, const struct bytes *theme, size_t at)
{
    for (size_t end; at < theme->len; at = end + 1) {
        size_t expect;

        end = fuzz_find(theme, at, span_text("\n"));
        expect = fuzz_find(theme, at, span_text(" expect "));
        if (span_has_prefix(bytes_tail(theme, at), "within ") && expect < end) {
            put_part(fuzz, theme, at, expect);
            fuzz_put(fuzz, " await ");
            put_part(fuzz, theme, expect + strlen(" expect "), end);
        } else if (expect < end || span_has_prefix(bytes_tail(theme, at), "run ")) {
            continue;
        } else {
            put_part(fuzz, theme, at,
                     span_has_prefix(bytes_tail(theme, end - 4), " end") ? end - 4 : end);
        }
        fuzz_put(fuzz, "\n");
    }
}

/* A process may still exit because of the last fault, so all are started twice. */
static void put_ending(struct fuzz *fuzz, bool reconfigures)
{
    fuzz_print(fuzz, "at end by #ms heal\n", (uint64_t)FAULTS_MS);
    fuzz_put(fuzz, "          repair all\n          start everyone\n          resume everyone\n"
                   "at +5s    start all\nwithin 90s expect leader ready\n"
                   "within 90s expect converged ");
    fuzz_put(fuzz, reconfigures ? "{leader, followers}" : "all");
    fuzz_put_last_write(fuzz, NULL);
    fuzz_put(fuzz, "\n" FUZZ_CALM_END);
}

void fuzz_write_varied(struct fuzz *fuzz, const struct bytes *theme, bool fragile)
{
    size_t end = fuzz_find(theme, 0, span_text("\n"));
    bool reconfigures = has_text(theme, 0, end, "reconfigEnabled");
    bool has_ending = has_text(theme, end, theme->len, "\nrun ");

    if (theme->failed) {
        fuzz->out->failed = true;
        return;
    }
    fuzz->voters = option_of(theme, end, " voters=", 3);
    fuzz->observers = option_of(theme, end, " observers=", 0);
    fuzz->own_members = reconfigures || has_text(theme, 0, end, "group.");
    /* Requests pile up during an outage, and would not fit into a small memory. */
    fuzz->exact = has_ending && (fragile || has_text(theme, 0, end, " memory=") ||
                                 (fuzz->drawn >> KIND_EVENT & 1) == 0);
    put_cluster(fuzz, theme, end);
    if (fuzz->exact) {
        put_part(fuzz, theme, end + 1, theme->len);
        return;
    }
    put_relaxed(fuzz, theme, end + 1);
    fuzz->faults_ms = FAULTS_MS;
    random_part_enter(&fuzz->draws, PART_THEME_FAULT);
    if (fuzz_has(fuzz, 1ull << KIND_EVENT)) {
        fuzz_put_event(fuzz, fuzz_spread(fuzz, 1, 8000));
    }
    fuzz_write_part(fuzz, PART_HOLDER);
    if (has_text(theme, 0, end, "lagMemoryBytes")) {
        fuzz_put_lag_fault(fuzz);
    }
    put_ending(fuzz, reconfigures);
}
