/* runner_byz_bytes.c - the alterations that treat a record as raw bytes. */
#include "sim/runner/byzantine/runner_byz_in.h"

#include "base/rand.h"

#define LIE_DRAW 0x6c69657321ull

/* ---- noise ---- */

static uint64_t noise_draw(const struct run_byz *lie, uint32_t which)
{
    return rand_keyed((uint64_t)lie->line->lie->value, LIE_DRAW, which, lie->seen);
}

/* Boundary values for lengths, counts and codes. */
static void noise_number(struct bytes *bytes, uint64_t draw, size_t at)
{
    static const uint32_t numbers[] = {0,      1,          0x7fffffff, 0x80000000, 0xffffffff,
                                       0xffff, 0x00ffffff, 0x00100000, 0xfffffffe, 0x40000000};
    uint32_t number = numbers[draw % (sizeof(numbers) / sizeof(numbers[0]))];

    for (uint32_t i = 0; i < 4 && at + i < bytes->len; i++) {
        bytes->at[at + i] = (uint8_t)(number >> (24 - 8 * i));
    }
}

static void noise_longer(const struct run_byz *lie, struct bytes *bytes, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        bytes_u8(bytes, (uint8_t)noise_draw(lie, 16 + (uint32_t)i));
    }
}

/* Corrupt the record, with random values keyed by the noise number and the record's position. Small
 * changes are more frequent than large ones, since a record that is rejected at once tests
 * little. */
static void noise_put(const struct run_byz *lie, struct bytes *bytes)
{
    uint64_t draw = noise_draw(lie, 1);
    size_t at = (size_t)rand_scale(noise_draw(lie, 2), bytes->len);

    switch (noise_draw(lie, 3) % 10) {
    case 0:
    case 1:
        bytes->at[at] ^= (uint8_t)(1u << draw % 8);
        return;
    case 2:
        bytes->at[at] = (uint8_t)draw;
        return;
    case 3:
    case 4:
        noise_number(bytes, draw, at & ~(size_t)3);
        return;
    case 5: /* the beginning, where lengths and types are */
        noise_number(bytes, draw, (at & 31) & ~(size_t)3);
        return;
    case 6:
        bytes->len = at + 1;
        return;
    case 7:
        noise_longer(lie, bytes, 1 + draw % 64);
        return;
    case 8:
        for (size_t i = at; i < bytes->len && i < at + 16; i++) {
            bytes->at[i] = (uint8_t)noise_draw(lie, 16 + (uint32_t)(i - at));
        }
        return;
    default:
        bytes_clear(bytes);
        noise_longer(lie, bytes, 1 + draw % 200);
        return;
    }
}

bool run_byz_noise(const struct run_byz *lie, struct bytes *bytes)
{
    if (rand_scale(noise_draw(lie, 0), 1000000) >= lie->line->lie->rate_ppm || bytes->len == 0) {
        return false;
    }
    noise_put(lie, bytes);
    return true;
}

/* ---- texts ---- */

bool run_byz_swap(const struct scn_byz *how, struct bytes *bytes)
{
    bool any = false;

    for (size_t at = 0; at + how->old.len <= bytes->len; at++) {
        if (memcmp(bytes->at + at, how->old.at, how->old.len) == 0) {
            memcpy(bytes->at + at, how->new.at, how->new.len);
            at += how->old.len - 1;
            any = true;
        }
    }
    return any;
}

/* ---- replays ---- */

/* Send the record that came `lie->value` before this one again after it, or instead of it for
 * datagrams. */
bool run_byz_replay(struct run_byz *lie, const struct sim_event *event, struct bytes *bytes)
{
    struct span record = event->bytes;
    uint64_t back = (uint64_t)lie->line->lie->value;
    struct bytes *kept = &lie->kept[lie->seen % RUN_BYZ_KEPT].bytes;
    const struct bytes *old = &lie->kept[(lie->seen - back) % RUN_BYZ_KEPT].bytes;

    bytes_clear(kept);
    if (record.len <= LIE_KEPT_BYTES) {
        bytes_raw(kept, record.at, record.len);
    }
    if (lie->seen <= back || old->len == 0) {
        return false;
    }
    if (event->port == 0) {
        bytes_clear(bytes);
    }
    bytes_raw(bytes, old->at, old->len);
    return true;
}
