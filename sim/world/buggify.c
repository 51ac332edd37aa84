/* buggify.c - decides whether a process takes a rare branch (FoundationDB's BUGGIFY). */

#include "sim/guest.h"
#include "sim/world/faults.h"
#include "sim/world/world.h"

/* The SDKs use the same generator, so a process takes the same branches in every language. */
#define BUGGIFY_SALT 0x62756767696679u

/* guest_buggify is called deep inside the code under test, which has no handle of its world. */
static struct sim *running;

void sim_set_buggify(struct sim *sim, const char *const *sites, const uint32_t *rates_ppm,
                     uint32_t count)
{
    sim->buggify = (struct sim_buggify){.sites = sites, .rates_ppm = rates_ppm, .count = count};
}

void sim_buggify_enter(struct sim *sim)
{
    running = sim;
}

void sim_buggify_close(const struct sim *sim)
{
    running = running == sim ? NULL : running;
}

void sim_buggify_boot(struct sim_process *p, uint64_t seed)
{
    /* The pipe passes only the upper 52 bits, which a JSON number can hold. */
    p->buggify_state = seed >> 12 ^ BUGGIFY_SALT;
}

/* Source: Steele, Lea and Flood, "Fast splittable pseudorandom number generators" (SplitMix64). */
static uint64_t buggify_next(struct sim_process *p)
{
    uint64_t x = p->buggify_state += 0x9e3779b97f4a7c15u;

    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
    return x ^ (x >> 31);
}

static void buggify_refuse(struct sim *sim, const char *site)
{
    char buffer[240];
    struct text why;

    text_init(&why, buffer, sizeof(buffer));
    text_str(&why, sim->stepping->name);
    text_str(&why, " calls guest_buggify with a site that is not in the guest's buggify_sites: \"");
    text_quoted(&why, span_text(site == NULL ? "" : site));
    text_char(&why, '"');
    sim_misuse(sim, sim->stepping->index, MISUSE_GUEST, span_make(why.at, why.len));
}

bool guest_buggify(const char *site)
{
    struct sim *sim = running;

    if (sim == NULL || sim->stepping == NULL) {
        return false;
    }
    for (uint32_t i = 0; site != NULL && i < sim->buggify.count; i++) {
        if (strcmp(site, sim->buggify.sites[i]) == 0) {
            uint32_t ppm = sim->buggify.rates_ppm[i];
            /* During `make` the process has no seed yet. */
            bool taken =
                ppm != 0 && !sim->stepping->starting && buggify_next(sim->stepping) % 1000000 < ppm;

            sim->buggify.taken |= taken ? 1ull << i % 64 : 0;
            return taken;
        }
    }
    buggify_refuse(sim, site);
    return false;
}

bool sim_has_buggified(const struct sim *sim, uint32_t site)
{
    return (sim->buggify.taken >> site % 64 & 1) != 0;
}

void sim_buggify_elsewhere(struct sim *sim)
{
    sim->buggify.taken = UINT64_MAX;
}
