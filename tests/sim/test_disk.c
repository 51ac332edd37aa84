#include "sim/help_guest.h"

#include <check.h>

static const char file_name[] = "log.1";

/* Append and sync four bytes at each wake-up, 10 ms apart. */
static void writer(struct guest_state *self, const struct input *in, struct fx *fx)
{
    if (in->kind == IN_BOOT) {
        self->number[1] = in->boot.count == 0 ? 0 : in->boot.files[0].size;
        self->number[2] = in->mono_us + 10000;
    }
    if (in->kind == IN_WAKE) {
        fx_append_lent(fx, DIR_LOG, span_text(file_name), self->number[1], span_text("abcd"), 0);
        fx_sync(fx, DIR_LOG, span_text(file_name), 7);
        self->number[1] += 4;
        self->number[2] = in->mono_us + 10000;
    }
    fx_wake(fx, self->number[2]);
}

/* Carries out a request: a letter, then a text.
 *     a TEXT append   s sync   t N truncate to N (a digit)   m TEXT rename to TEXT   r TEXT replace
 *     x end itself    w TEXT rewrite in DIR_DATA   u TEXT append there without a tag
 *     d remove        g read   f TEXT choose the file, its end by a second letter 0-9
 * IN_DONE errors by tag in number[tag]; tags: a 1, s 2, t 3, m 4, r 5, d 6 (+1 stored). */
static void clerk(struct guest_state *self, const struct input *in, struct fx *fx)
{
    struct span name = span_make(&self->number[6], 1);

    if (in->kind == IN_BOOT) {
        *(char *)&self->number[6] = 'f';
        self->number[7] = in->boot.count == 0 ? 0 : in->boot.files[0].size;
    }
    if (in->kind == IN_DONE && in->done.tag < 7) {
        self->conn = (uint32_t)in->done.tag;
    }
    if (in->kind == IN_DATA) {
        bytes_clear(&self->seen);
        bytes_raw(&self->seen, in->data.span.at, in->data.span.len);
    }
    if (in->kind != IN_ASK) {
        return;
    }
    for (size_t i = 0; i < in->ask.span.len;) {
        const uint8_t *at = in->ask.span.at + i;
        size_t len = 0;
        struct span text;

        while (i + len < in->ask.span.len && at[len] != ';') {
            len++;
        }
        text = span_make(at + 1, len - 1);
        i += len + 1;
        if (at[0] == 'a') {
            fx_append_lent(fx, DIR_LOG, name, self->number[7], fx_copy(fx, text), 1);
            self->number[7] += text.len;
        } else if (at[0] == 's') {
            fx_sync(fx, DIR_LOG, name, 2);
        } else if (at[0] == 't') {
            self->number[7] = (uint64_t)(at[1] - '0');
            fx_truncate(fx, DIR_LOG, name, self->number[7], 3);
        } else if (at[0] == 'm') {
            fx_rename(fx, DIR_LOG, name, text, 4);
        } else if (at[0] == 'r') {
            fx_replace(fx, DIR_LOG, name, text, 5);
        } else if (at[0] == 'w') {
            fx_rewrite(fx, DIR_DATA, span_text("m"), text, 5);
            self->number[5] = text.len;
        } else if (at[0] == 'u') {
            fx_append_lent(fx, DIR_DATA, span_text("m"), self->number[5], fx_copy(fx, text), 0);
            self->number[5] += text.len;
        } else if (at[0] == 'd') {
            fx_remove(fx, DIR_LOG, name, 6);
            self->number[7] = 0;
        } else if (at[0] == 'g') {
            fx_read(fx, DIR_LOG, name, 1, 1000, 9);
        } else if (at[0] == 'x') {
            fx_halt(fx, 0, text);
        } else if (at[0] == 'n') {
            fx_trace(fx, 1, 0, 0, 0, text);
        } else if (at[0] == 'f') {
            *(char *)&self->number[6] = (char)at[1];
            self->number[7] = (uint64_t)(at[2] - '0');
        }
    }
}

static void ask(struct sim *sim, const char *text)
{
    sim_ask(sim, 0, 1, span_text(text));
    sim_run(sim, sim_now(sim));
}

static void wait(struct sim *sim, uint64_t us)
{
    sim_run(sim, sim_now(sim) + us);
}

static struct sim *clerk_world(uint64_t seed)
{
    struct sim *sim = guest_world(seed);

    (void)guest_add(sim, "clerk", clerk);
    sim_start(sim, 0);
    sim_run(sim, 0);
    return sim;
}

/* Are these all files? `want` has the form "name=content name=content". */
static bool files_are(const struct sim *sim, const char *want)
{
    struct file_view view;
    char buffer[2048];
    struct text text;

    text_init(&text, buffer, sizeof(buffer));
    for (uint32_t i = 0; sim_file_at(sim, 0, i, &view); i++) {
        if (i > 0) {
            text_char(&text, ' ');
        }
        text_span(&text, view.name);
        text_char(&text, '=');
        text_quoted(&text, view.bytes);
    }
    if (strcmp(buffer, want) != 0) {
        ck_abort_msg("files are %s, not %s", buffer, want);
    }
    return true;
}

static void set_disk(struct sim *sim, struct sim_disk disk)
{
    struct sim_disk standard;

    sim_disk_default(&standard);
    disk.sync_min_us = standard.sync_min_us;
    disk.sync_max_us = standard.sync_max_us;
    disk.read_us = standard.read_us;
    sim_set_disk(sim, 0, &disk);
}

/* ---- power ---- */
START_TEST(test_synced_bytes_survive_a_power_loss)
{
    struct sim *sim = guest_world(0);
    uint32_t p = guest_add(sim, "p", writer);

    sim_start(sim, p);
    sim_run(sim, 30500); /* the third append is not synced yet */
    ck_assert(files_are(sim, "log.1=abcdabcdabcd"));
    ck_assert(guest_at(sim, p)->done == 2);
    sim_crash(sim, p, SIM_POWER);
    ck_assert(files_are(sim, "log.1=abcdabcd"));
    ck_assert(sim_self(sim, p) == NULL);
    sim_start(sim, p);
    sim_run(sim, 31000);

    ck_assert(guest_at(sim, p)->number[1] == 8);
    ck_assert(sim_incarnation(sim, p) == 2);
    sim_close(sim);
}
END_TEST

START_TEST(test_a_file_that_was_never_synced_vanishes)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aone;ff0;s");
    wait(sim, 5000);
    ask(sim, "fg0;atwo");
    wait(sim, 5000);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=one"));
    sim_close(sim);
}
END_TEST

START_TEST(test_a_disk_can_keep_what_was_not_synced)
{
    struct sim *sim = clerk_world(0);

    set_disk(sim, (struct sim_disk){.keep_ppm = 1000000});
    ask(sim, "aone;atwo");
    wait(sim, 5000);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=onetwo"));
    sim_start(sim, 0);
    set_disk(sim, (struct sim_disk){.keep_ppm = 0});
    wait(sim, 5000);
    sim_crash(sim, 0, SIM_POWER); /* what a disk has kept once is durable */
    ck_assert(files_are(sim, "f=onetwo"));
    sim_close(sim);
}
END_TEST

START_TEST(test_a_write_is_torn)
{
    struct sim *sim = clerk_world(0);

    set_disk(sim, (struct sim_disk){.tear_ppm = 1000000});
    ask(sim, "adurable;s");
    wait(sim, 5000);
    ask(sim, "a12345678");
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=durable1234"));
    sim_close(sim);
}
END_TEST

/* With a seed each unsynced write has its own fate: every byte is either what was written there, or
 * zero. */
START_TEST(test_a_torn_file_holds_nothing_but_its_bytes_and_zeros)
{
    uint32_t shorter = 0;
    uint32_t holes = 0;
    uint32_t whole = 0;

    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct sim *sim = clerk_world(seed);
        struct file_view view;
        char text[1201] = "a";

        for (size_t i = 1; i < 1200; i++) {
            text[i] = (char)('A' + i % 26);
        }
        set_disk(sim, (struct sim_disk){.keep_ppm = 300000, .tear_ppm = 400000});
        ask(sim, "as;s");
        wait(sim, 10000);
        ask(sim, text);
        ask(sim, text);
        ask(sim, text);
        sim_crash(sim, 0, SIM_POWER);
        ck_assert(sim_file_at(sim, 0, 0, &view));
        ck_assert(view.size >= 1 && view.bytes.at[0] == 's');
        ck_assert(view.size <= 1 + 3 * 1199);
        shorter += view.size < 1 + 3 * 1199 ? 1 : 0;
        whole += view.size == 1 + 3 * 1199 ? 1 : 0;
        for (uint64_t i = 1; i < view.size; i++) {
            uint8_t byte = view.bytes.at[i];

            ck_assert(byte == 0 || byte == (uint8_t)text[(i - 1) % 1199 + 1]);
            if (byte == 0) {
                holes++;
                break;
            }
        }
        sim_close(sim);
    }
    ck_assert(shorter > 50 && whole > 20 && holes > 20);
}
END_TEST

START_TEST(test_a_lying_disk_takes_what_was_synced)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aold;s");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.lie = true});
    ask(sim, "anew;s");
    wait(sim, 5000);
    ck_assert(guest_at(sim, 0)->last_err == ERR_OK && guest_at(sim, 0)->conn == 2);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=old"));
    sim_start(sim, 0);
    wait(sim, 1000);
    ask(sim, "anew;s");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.lie = false});
    ask(sim, "as;s"); /* an honest sync also makes earlier data durable */
    wait(sim, 5000);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=oldnews"));
    sim_close(sim);
}
END_TEST

/* After a failed sync the operating system regards its pages as written: a process can read them,
 * but they are not on disk, and no later sync writes them. */
START_TEST(test_a_failed_sync_is_never_made_good)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aold;s");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.fail_sync = true});
    ask(sim, "anew;s");
    wait(sim, 5000);
    ck_assert(guest_at(sim, 0)->last_err == ERR_IO);
    set_disk(sim, (struct sim_disk){.fail_sync = false});
    ask(sim, "aend;s");
    wait(sim, 5000);
    ck_assert(files_are(sim, "f=oldnewend"));
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=old\\x00\\x00\\x00end"));
    sim_close(sim);
}
END_TEST

START_TEST(test_what_is_cut_off_after_a_failed_sync_is_written_anew)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aold;s");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.fail_sync = true});
    ask(sim, "anew;s");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.fail_sync = false});
    ask(sim, "t3;aend;s");
    wait(sim, 9000);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=oldend"));
    sim_close(sim);
}
END_TEST

START_TEST(test_a_sector_goes_to_the_wrong_place)
{
    struct sim *sim = clerk_world(0);
    struct file_view view;
    char text[1500];

    memset(text, 'a', 512);
    memset(text + 512, 'b', 512);
    memset(text + 1024, 'c', sizeof(text) - 1024);
    ck_assert(sim_file_put(sim, 0, DIR_LOG, span_text("f"), span_make(text, sizeof(text))) ==
              ERR_OK);
    ck_assert(sim_file_at(sim, 0, 0, &view));
    ck_assert(sim_file_misdirect(sim, 0, &view, 1499, 600) == ERR_OK);
    ck_assert(view.bytes.at[511] == 'a' && view.bytes.at[512] == 'c' && view.bytes.at[987] == 'c');
    ck_assert(view.bytes.at[988] == 'b' && view.bytes.at[1024] == 0 && view.bytes.at[1499] == 0);
    ck_assert(sim_file_misdirect(sim, 0, &view, 1500, 0) == ERR_RANGE);
    sim_close(sim);
}
END_TEST

START_TEST(test_a_file_is_blanked_and_cut_short)
{
    struct sim *sim = clerk_world(0);
    struct file_view view;

    ck_assert(sim_file_put(sim, 0, DIR_LOG, span_text("f"), span_text("0123456789")) == ERR_OK);
    ck_assert(sim_file_at(sim, 0, 0, &view));
    ck_assert(sim_file_blank(sim, 0, &view, 3, 2) == ERR_OK);
    ck_assert(memcmp(view.bytes.at,
                     "012\0\0"
                     "56789",
                     10) == 0);
    ck_assert(sim_file_blank(sim, 0, &view, 8, 512) == ERR_OK);
    ck_assert(memcmp(view.bytes.at,
                     "012\0\0"
                     "567\0\0",
                     10) == 0);
    ck_assert(sim_file_blank(sim, 0, &view, 10, 1) == ERR_RANGE);
    sim_crash(sim, 0, SIM_KILL);
    ck_assert(sim_file_shorten(sim, 0, &view, 10) == ERR_RANGE);
    ck_assert(sim_file_shorten(sim, 0, &view, 6) == ERR_OK);
    ck_assert(sim_file_at(sim, 0, 0, &view) && view.size == 6 && view.bytes.at[5] == '5');
    view.name = span_text("g");
    ck_assert(sim_file_shorten(sim, 0, &view, 1) == ERR_MISSING);
    ck_assert(sim_file_blank(sim, 0, &view, 0, 1) == ERR_MISSING);
    sim_close(sim);
}
END_TEST

/* ---- kill ---- */
START_TEST(test_a_kill_keeps_what_the_process_wrote)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aone;atwo");
    sim_crash(sim, 0, SIM_KILL);
    ck_assert(files_are(sim, "f=onetwo"));
    sim_crash(sim, 0, SIM_POWER); /* and then the machine loses power */
    ck_assert(files_are(sim, ""));
    sim_close(sim);
}
END_TEST

START_TEST(test_with_a_seed_a_kill_keeps_a_prefix)
{
    bool seen[4] = {false};

    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct sim *sim = clerk_world(seed);
        struct file_view view;

        ask(sim, "aone;atwo;aend");
        sim_crash(sim, 0, SIM_KILL);
        ck_assert(sim_file_at(sim, 0, 0, &view));
        ck_assert(view.size % 3 == 0 && view.size <= 9);
        ck_assert(memcmp(view.bytes.at, "onetwoend", view.size) == 0);
        seen[view.size / 3] = true;
        sim_close(sim);
    }
    ck_assert(seen[0] && seen[1] && seen[2] && seen[3]);
}
END_TEST

START_TEST(test_a_kill_keeps_what_a_lying_disk_reported)
{
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct sim *sim = clerk_world(seed);
        struct file_view view;

        set_disk(sim, (struct sim_disk){.lie = true});
        ask(sim, "aone;atwo;s;r123");
        wait(sim, 20000);
        sim_crash(sim, 0, SIM_KILL);
        ck_assert(files_are(sim, "f=123"));
        ck_assert(sim_file_at(sim, 0, 0, &view));
        sim_close(sim);
    }
}
END_TEST

/* Whatever a process finds after a kill stays there at the next kill, durable or not. */
START_TEST(test_a_second_kill_takes_nothing_back)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct sim *sim = clerk_world(seed);
        struct file_view view;
        uint64_t size;

        ask(sim, "aone;atwo;aend;r123");
        sim_crash(sim, 0, SIM_KILL);
        size = sim_file_at(sim, 0, 0, &view) ? view.size : 0;
        sim_start(sim, 0);
        sim_crash(sim, 0, SIM_KILL);
        ck_assert(size == (sim_file_at(sim, 0, 0, &view) ? view.size : 0));
        sim_close(sim);
    }
}
END_TEST

/* A failed write concerns the process that requested it, but not the next one. */
START_TEST(test_a_new_process_can_sync_after_a_failed_append)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aone;s");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.full = true});
    ask(sim, "atwo");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.full = false});
    ask(sim, "x");
    sim_start(sim, 0);
    sim_run(sim, sim_now(sim));
    ask(sim, "s");
    wait(sim, 5000);
    ck_assert(guest_at(sim, 0)->done == 1 && guest_at(sim, 0)->last_err == ERR_OK);
    sim_close(sim);
}
END_TEST

/* ---- truncate, rename, remove, replace ---- */
START_TEST(test_a_truncation_is_durable_when_done)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aabcdef;s");
    wait(sim, 5000);
    ask(sim, "t2");
    ck_assert(files_are(sim, "f=ab"));
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=abcdef"));
    sim_start(sim, 0);
    wait(sim, 1000);
    ask(sim, "t2;aXY"); /* the append comes after the truncation and is not synced */
    wait(sim, 5000);
    ck_assert(files_are(sim, "f=abXY"));
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=ab"));
    sim_close(sim);
}
END_TEST

START_TEST(test_a_lost_truncation_shows_the_old_bytes_again)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aabcdef;s");
    wait(sim, 5000);
    ask(sim, "t1;aXY;t2;aZ");
    ck_assert(files_are(sim, "f=aXZ"));
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=abcdef"));
    sim_close(sim);
}
END_TEST

START_TEST(test_a_rename_is_durable_when_done)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aold;s;fg0;anew;s");
    wait(sim, 5000);
    ask(sim, "mf"); /* g over f */
    ck_assert(files_are(sim, "f=new"));
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=old g=new"));
    sim_start(sim, 0);
    wait(sim, 1000);
    ask(sim, "fg3;mf");
    wait(sim, 5000);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=new"));
    sim_close(sim);
}
END_TEST

START_TEST(test_renaming_does_not_make_content_durable)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "fg0;anew;mf");
    wait(sim, 5000);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f="));
    sim_close(sim);
}
END_TEST

START_TEST(test_a_removal_is_durable_when_done)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aold;s");
    wait(sim, 5000);
    ask(sim, "d;anew"); /* a new file of the same name, not synced */
    ck_assert(files_are(sim, "f=new"));
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=old"));
    sim_start(sim, 0);
    wait(sim, 1000);
    ask(sim, "d");
    wait(sim, 5000);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, ""));
    sim_close(sim);
}
END_TEST

static enum sim_verdict trace_tap(void *context, struct sim *sim, const struct sim_event *event)
{
    struct text *text = context;

    (void)sim;
    text_span(text, event->effect->bytes);
    return SIM_GO;
}

START_TEST(test_a_replace_is_a_barrier)
{
    struct sim *sim = clerk_world(0);
    char buffer[64];
    struct text trace_events;

    text_init(&trace_events, buffer, sizeof(buffer));
    sim_add_tap(sim, 1u << SIM_AT_TRACE, trace_tap, &trace_events);
    ask(sim, "nA;rone;nB;rtwo;nC");
    sim_ask(sim, 0, 1, span_text("nD"));
    wait(sim, 999);
    ck_assert(strcmp(buffer, "A") == 0);
    ck_assert(guest_at(sim, 0)->asks == 1 && guest_at(sim, 0)->done == 0);
    wait(sim, 1);
    ck_assert(strcmp(buffer, "AB") == 0);
    ck_assert(files_are(sim, "f=two")); /* the second one is in progress */
    ck_assert(guest_at(sim, 0)->done == 0);
    wait(sim, 1000);

    ck_assert(strcmp(buffer, "ABCD") == 0);
    ck_assert(guest_at(sim, 0)->done == 2 && guest_at(sim, 0)->asks == 2);
    sim_close(sim);
}
END_TEST

START_TEST(test_a_replace_is_atomic)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "rone");
    wait(sim, 5000);
    ask(sim, "rtwo");
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=one"));
    sim_start(sim, 0);
    wait(sim, 1000);
    ask(sim, "rtwo");
    wait(sim, 5000);
    sim_crash(sim, 0, SIM_POWER);
    ck_assert(files_are(sim, "f=two"));
    sim_close(sim);
}
END_TEST

START_TEST(test_what_stands_behind_a_failed_replace_is_dropped)
{
    struct sim *sim = clerk_world(0);
    char buffer[64];
    struct text trace_events;

    text_init(&trace_events, buffer, sizeof(buffer));
    sim_add_tap(sim, 1u << SIM_AT_TRACE, trace_tap, &trace_events);
    set_disk(sim, (struct sim_disk){.eio = true});
    ask(sim, "nA;rone;nB");
    wait(sim, 5000);

    ck_assert(strcmp(buffer, "A") == 0);
    ck_assert(guest_at(sim, 0)->done == 1 && guest_at(sim, 0)->last_err == ERR_IO);
    ck_assert(files_are(sim, ""));
    sim_close(sim);
}
END_TEST

static enum sim_verdict count_done_tap(void *context, struct sim *sim,
                                       const struct sim_event *event)
{
    (void)event;
    *(uint64_t *)context = guest_at(sim, 0)->done;
    return SIM_GO;
}

/* Until it hears of the failure, the process believes that the dropped effects have happened. */
START_TEST(test_a_failed_replace_is_the_next_input)
{
    struct sim *sim = clerk_world(0);
    uint64_t done_before_request = 0;

    sim_add_tap(sim, 1u << SIM_AT_TRACE, count_done_tap, &done_before_request);
    set_disk(sim, (struct sim_disk){.eio = true, .stall = true});
    ask(sim, "rone");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.eio = true});
    ask(sim, "nB"); /* due at the same time as the failure */

    ck_assert_uint_eq(done_before_request, 1);
    sim_close(sim);
}
END_TEST

START_TEST(test_a_pause_keeps_the_rest_of_a_replace_waiting)
{
    struct sim *sim = clerk_world(0);
    char buffer[64];
    struct text trace_events;

    text_init(&trace_events, buffer, sizeof(buffer));
    sim_add_tap(sim, 1u << SIM_AT_TRACE, trace_tap, &trace_events);
    ask(sim, "rone;nB");
    sim_pause(sim, 0);
    wait(sim, 5000);
    ck_assert(strcmp(buffer, "") == 0);
    sim_resume(sim, 0);
    wait(sim, 0);

    ck_assert(strcmp(buffer, "B") == 0);
    ck_assert(guest_at(sim, 0)->done == 1);
    sim_close(sim);
}
END_TEST

/* ---- errors ---- */
START_TEST(test_every_effect_fails_on_a_broken_disk)
{
    static const char *const asks[] = {"ax", "s", "t0", "mq", "rx", "d"};
    struct sim *sim = clerk_world(0);

    ask(sim, "aold;s");
    wait(sim, 5000);
    for (uint32_t i = 0; i < 6; i++) {
        uint64_t done = guest_at(sim, 0)->done;

        set_disk(sim, (struct sim_disk){.eio = true});
        ask(sim, asks[i]);
        wait(sim, 5000);
        ck_assert(guest_at(sim, 0)->done == done + 1);
        ck_assert(guest_at(sim, 0)->last_err == ERR_IO);
        ck_assert(guest_at(sim, 0)->conn == i + 1);
    }
    ask(sim, "g");
    wait(sim, 5000);
    ck_assert(guest_at(sim, 0)->data == 1 && guest_at(sim, 0)->last_err == ERR_IO);
    ck_assert(files_are(sim, "f=old"));
    sim_close(sim);
}
END_TEST

START_TEST(test_a_full_disk_takes_no_appends)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aold;s");
    wait(sim, 5000);
    set_disk(sim, (struct sim_disk){.full = true});
    ask(sim, "anew;aer"); /* the second one follows the failed one */
    wait(sim, 5000);
    ck_assert(guest_at(sim, 0)->last_err == ERR_NO_SPACE);
    ask(sim, "s"); /* a sync must not report them as durable */
    wait(sim, 5000);
    ck_assert(guest_at(sim, 0)->last_err == ERR_IO && guest_at(sim, 0)->conn == 2);
    ck_assert(files_are(sim, "f=old"));
    set_disk(sim, (struct sim_disk){.full = false});
    ask(sim, "ff3;anews;s");
    wait(sim, 5000);

    ck_assert(guest_at(sim, 0)->last_err == ERR_OK);
    ck_assert(files_are(sim, "f=oldnews"));
    sim_close(sim);
}
END_TEST

/* The first append makes the file, and fails; the second one was sent behind it. */
START_TEST(test_an_append_behind_one_that_made_no_file_fails)
{
    struct sim *sim = clerk_world(0);

    set_disk(sim, (struct sim_disk){.eio = true});
    ask(sim, "aone");
    set_disk(sim, (struct sim_disk){.eio = false});
    ask(sim, "atwo");
    wait(sim, 5000);

    ck_assert(guest_at(sim, 0)->done == 2 && guest_at(sim, 0)->last_err == ERR_IO);
    ck_assert(files_are(sim, ""));
    sim_close(sim);
}
END_TEST

/* The process appends at the new end before it can know that the truncation has failed. */
START_TEST(test_an_append_behind_a_failed_truncation_fails)
{
    struct sim *sim = clerk_world(0);
    struct sim_finding finding;

    ask(sim, "atorn");
    set_disk(sim, (struct sim_disk){.eio = true});
    ask(sim, "t2");
    set_disk(sim, (struct sim_disk){.eio = false});
    ask(sim, "anew");
    wait(sim, 5000);

    ck_assert(!sim_get_finding(sim, &finding));
    ck_assert(guest_at(sim, 0)->done == 3 && guest_at(sim, 0)->last_err == ERR_IO);
    ck_assert(files_are(sim, "f=torn"));
    sim_close(sim);
}
END_TEST

START_TEST(test_a_stalled_disk_completes_nothing)
{
    struct sim *sim = clerk_world(0);

    set_disk(sim, (struct sim_disk){.stall = true});
    ask(sim, "ax;s;g");
    wait(sim, 60000000);
    ck_assert(guest_at(sim, 0)->done == 0 && guest_at(sim, 0)->data == 0);
    set_disk(sim, (struct sim_disk){.stall = false});
    wait(sim, 0);

    ck_assert(guest_at(sim, 0)->done == 2 && guest_at(sim, 0)->data == 1);
    sim_close(sim);
}
END_TEST

START_TEST(test_separate_devices_stall_alone)
{
    struct sim *sim = clerk_world(0);

    set_disk(sim, (struct sim_disk){.separate = true, .stall_dirs = 1u << DIR_DATA});
    ask(sim, "wnew;ax;s;mg");
    wait(sim, 60000000);
    ck_assert_uint_eq(guest_at(sim, 0)->done, 3);

    sim_crash(sim, 0, SIM_POWER);

    ck_assert(files_are(sim, "g=x")); /* the later rename has not made the rewrite durable */
    sim_close(sim);
}
END_TEST

/* Writes without a tag survive a kill, unless their device was stalled. */
START_TEST(test_a_kill_may_take_quick_writes_during_a_stall)
{
    uint32_t lost = 0;

    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct sim *sim = clerk_world(seed);
        struct file_view view;

        wait(sim, 1000);
        ask(sim, "ax"); /* an earlier write that completes */
        wait(sim, 1000);
        set_disk(sim, (struct sim_disk){.stall = _i == 1});
        ask(sim, "wa;ub");
        sim_crash(sim, 0, SIM_KILL);
        lost += sim_file_at(sim, 0, 0, &view) && span_is(view.bytes, "ab") ? 0 : 1;
        sim_close(sim);
    }
    ck_assert(_i == 1 ? lost > 0 : lost == 0);
}
END_TEST

START_TEST(test_appends_after_a_failed_rewrite_leave_the_old_file)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "uold");
    set_disk(sim, (struct sim_disk){.fail_sync = true});
    ask(sim, "wa;ub;ax");
    wait(sim, 5000);

    ck_assert(files_are(sim, "m=old f=x"));
    sim_close(sim);
}
END_TEST

START_TEST(test_an_append_elsewhere_than_at_the_end_is_the_process_s_fault)
{
    struct sim *sim = clerk_world(0);
    struct sim_finding finding;

    ask(sim, "aold");
    ask(sim, "ff7;anew");
    wait(sim, 1000);

    ck_assert(sim_get_finding(sim, &finding));
    ck_assert(finding.assertion && strcmp(finding.check, "step contract") == 0);
    sim_close(sim);
}
END_TEST

/* ---- reading ---- */
START_TEST(test_a_read_sees_what_stands_before_it_in_the_list)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aabc;g;adef"); /* at most 1,000 bytes from 1 */
    wait(sim, 99);
    ck_assert(guest_at(sim, 0)->data == 0);
    wait(sim, 1);

    ck_assert(span_is(bytes_span(&guest_at(sim, 0)->seen), "bc"));
    ask(sim, "fq0;g");
    wait(sim, 100);
    ck_assert(guest_at(sim, 0)->last_err == ERR_MISSING);
    sim_close(sim);
}
END_TEST

/* Notes every file that it finds at its start. */
static void librarian(struct guest_state *self, const struct input *in, struct fx *fx)
{
    for (uint32_t i = 0; in->kind == IN_BOOT && i < in->boot.count; i++) {
        const struct file_view *file = &in->boot.files[i];

        bytes_u8(&self->seen, (uint8_t)('0' + (int)file->dir));
        bytes_raw(&self->seen, file->name.at, file->name.len);
        bytes_u8(&self->seen, file->whole ? '!' : '?');
        self->number[0] += file->size;
        self->number[1] += file->bytes.len;
    }
    (void)fx;
}

START_TEST(test_boot_shows_files_by_directory_and_name)
{
    static uint8_t big[65537];
    struct sim *sim = guest_world(0);
    uint32_t p = guest_add(sim, "p", librarian);

    ck_assert(sim_file_put(sim, p, DIR_CONF, span_text("a"), span_text("1")) == ERR_OK);
    ck_assert(sim_file_put(sim, p, DIR_DATA, span_text("b"), span_text("22")) == ERR_OK);
    ck_assert(sim_file_put(sim, p, DIR_DATA, span_text("ab"), span_make(big, 65536)) == ERR_OK);
    ck_assert(sim_file_put(sim, p, DIR_LOG, span_text("z"), span_make(big, 65537)) == ERR_OK);
    ck_assert(sim_file_put(sim, p, DIR_LOG, span_text("y"), span_text("")) == ERR_OK);
    ck_assert(sim_file_put(sim, p, DIR_LOG, span_text("x"), span_text("")) == ERR_OK);
    ck_assert(sim_file_remove(sim, p, DIR_LOG, span_text("x")) == ERR_OK);
    ck_assert(sim_file_remove(sim, p, DIR_LOG, span_text("x")) == ERR_MISSING);
    sim_start(sim, p);
    sim_run(sim, 0);

    ck_assert(span_is(bytes_span(&guest_at(sim, p)->seen), "0ab!0b!1y!1z?2a!"));
    ck_assert(guest_at(sim, p)->number[0] == 1 + 2 + 65536 + 65537);
    ck_assert(guest_at(sim, p)->number[1] == 1 + 2 + 65536);
    sim_crash(sim, p, SIM_KILL);
    sim_disk_wipe(sim, p, false);
    sim_start(sim, p);
    sim_run(sim, 0);
    ck_assert(span_is(bytes_span(&guest_at(sim, p)->seen), "2a!"));
    sim_crash(sim, p, SIM_KILL);
    sim_disk_wipe(sim, p, true);
    sim_start(sim, p);
    sim_run(sim, 0);
    ck_assert(guest_at(sim, p)->seen.len == 0);
    sim_close(sim);
}
END_TEST

START_TEST(test_rot_flips_one_bit_of_a_durable_file)
{
    struct sim *sim = clerk_world(0);
    uint32_t p = 0;
    struct file_view view;

    ck_assert_int_eq(sim_file_put(sim, p, DIR_DATA, span_text("a"), span_text("222")), ERR_OK);
    ck_assert(sim_file_rot(sim, p, DIR_DATA, span_text("a"), 1) == ERR_OK);
    ck_assert(sim_file_at(sim, p, 0, &view) && span_is(view.bytes, "232"));
    ck_assert(sim_file_rot(sim, p, DIR_DATA, span_text("a"), 3) == ERR_RANGE);
    ck_assert(sim_file_rot(sim, p, DIR_LOG, span_text("a"), 0) == ERR_MISSING);
    sim_close(sim);
}
END_TEST

START_TEST(test_completions_do_not_reach_the_next_incarnation)
{
    struct sim *sim = clerk_world(0);

    ask(sim, "aabc;s;g");
    sim_crash(sim, 0, SIM_KILL);
    sim_start(sim, 0);
    wait(sim, 5000);

    ck_assert(guest_at(sim, 0)->done == 0 && guest_at(sim, 0)->data == 0);
    ck_assert(guest_at(sim, 0)->number[7] == 3);
    sim_close(sim);
}
END_TEST

Suite *suite_disk(void)
{
    Suite *suite = suite_create("disk");
    TCase *tcase = tcase_create("all");

    suite_add_tcase(suite, tcase);
    tcase_add_test(tcase, test_synced_bytes_survive_a_power_loss);
    tcase_add_test(tcase, test_a_file_that_was_never_synced_vanishes);
    tcase_add_test(tcase, test_a_disk_can_keep_what_was_not_synced);
    tcase_add_test(tcase, test_a_write_is_torn);
    tcase_add_test(tcase, test_a_torn_file_holds_nothing_but_its_bytes_and_zeros);
    tcase_add_test(tcase, test_a_lying_disk_takes_what_was_synced);
    tcase_add_test(tcase, test_a_failed_sync_is_never_made_good);
    tcase_add_test(tcase, test_what_is_cut_off_after_a_failed_sync_is_written_anew);
    tcase_add_test(tcase, test_a_sector_goes_to_the_wrong_place);
    tcase_add_test(tcase, test_a_file_is_blanked_and_cut_short);
    tcase_add_test(tcase, test_a_kill_keeps_what_the_process_wrote);
    tcase_add_test(tcase, test_with_a_seed_a_kill_keeps_a_prefix);
    tcase_add_test(tcase, test_a_kill_keeps_what_a_lying_disk_reported);
    tcase_add_test(tcase, test_a_new_process_can_sync_after_a_failed_append);
    tcase_add_test(tcase, test_a_second_kill_takes_nothing_back);
    tcase_add_test(tcase, test_a_truncation_is_durable_when_done);
    tcase_add_test(tcase, test_a_lost_truncation_shows_the_old_bytes_again);
    tcase_add_test(tcase, test_a_rename_is_durable_when_done);
    tcase_add_test(tcase, test_renaming_does_not_make_content_durable);
    tcase_add_test(tcase, test_a_removal_is_durable_when_done);
    tcase_add_test(tcase, test_a_replace_is_a_barrier);
    tcase_add_test(tcase, test_a_replace_is_atomic);
    tcase_add_test(tcase, test_what_stands_behind_a_failed_replace_is_dropped);
    tcase_add_test(tcase, test_a_failed_replace_is_the_next_input);
    tcase_add_test(tcase, test_a_pause_keeps_the_rest_of_a_replace_waiting);
    tcase_add_test(tcase, test_every_effect_fails_on_a_broken_disk);
    tcase_add_test(tcase, test_a_full_disk_takes_no_appends);
    tcase_add_test(tcase, test_an_append_behind_one_that_made_no_file_fails);
    tcase_add_test(tcase, test_a_stalled_disk_completes_nothing);
    tcase_add_test(tcase, test_an_append_behind_a_failed_truncation_fails);
    tcase_add_test(tcase, test_separate_devices_stall_alone);
    tcase_add_loop_test(tcase, test_a_kill_may_take_quick_writes_during_a_stall, 0, 2);
    tcase_add_test(tcase, test_appends_after_a_failed_rewrite_leave_the_old_file);
    tcase_add_test(tcase, test_an_append_elsewhere_than_at_the_end_is_the_process_s_fault);
    tcase_add_test(tcase, test_a_read_sees_what_stands_before_it_in_the_list);
    tcase_add_test(tcase, test_boot_shows_files_by_directory_and_name);
    tcase_add_test(tcase, test_rot_flips_one_bit_of_a_durable_file);
    tcase_add_test(tcase, test_completions_do_not_reach_the_next_incarnation);
    return suite;
}
