/* shrink_steps.c - shrinks a long sequence of faults in a world with programs, such as the episodes
 * of a dense world.
 *
 * The cause is mostly in one or two episodes, and a candidate with only those is cheap. Without the
 * others, though, all timing differs. So the likely candidates are tried in several variants before
 * single steps are removed. */
#include "sim/finding/shrink/shrink_sequence.h"

#include "base/hash.h"
#include "base/minmax.h"

#define BATCH       4u /* candidates at once; fixed, so that the workers do not change the result */
#define TRIED_MAX   1024u     /* a forgotten candidate only costs another run */
#define STEPS_FEW   4u        /* with so few, further variants are not worth their time */
#define LINES_FEW   9u        /* with so few, the triggers stay, because they explain the finding */
#define IDLE_ROUNDS 3u        /* variants to try, since a candidate can pass by chance */
#define LARGE_ROUNDS 3u       /* see remove_large_part */
#define WORLDS_MAX   12u      /* the cost of one search for episodes */
#define START_US     3000000u /* starting the programs costs about as much as this simulated time */

struct steps {
    struct sequence sequence;
    struct sequence_cut cuts[BATCH];
    uint32_t cut_count;
    uint64_t tried[TRIED_MAX]; /* hashes of candidates */
    uint32_t tried_count;
    uint64_t spent_us;
    bool trusts_symptom;
    bool found; /* a cut has been adopted, so further offers refer to an old text */
    struct sequence_cut adopted;
};

/* ---- trials ---- */

static void write_cut(void *context, uint32_t task)
{
    const struct steps *steps = context;

    (void)sequence_write(&steps->sequence, &steps->cuts[task]);
}

/* A candidate has its `run` line below the sequence. */
static uint32_t next_from(const struct sequence *sequence)
{
    const struct scn_line *run = sequence->shrink->parsed->run;

    return sequence->from - (run != NULL && run->number <= sequence->from ? 1 : 0);
}

static void try_batch(struct steps *steps)
{
    struct sequence *sequence = &steps->sequence;
    const uint32_t from = next_from(sequence);
    const uint32_t first = shrink_try_first(sequence->shrink, steps->cut_count, write_cut, steps);

    if (first < steps->cut_count) {
        steps->found = true;
        steps->adopted = steps->cuts[first];
        steps->tried_count -= steps->cut_count - first - 1;
        if (!sequence_read(sequence, from)) { /* it has gone, and this is the next one */
            sequence->to = sequence->tail = from;
        }
    }
    steps->cut_count = 0;
}

/* The alignment of the columns does not count. */
static uint64_t hash_text(const struct shrink_text *text)
{
    uint64_t hash = 0;

    for (uint32_t i = 0; i < text->count; i++) {
        for (size_t at = 0; at < text->lines[i].len; at++) {
            hash = text->lines[i].at[at] == ' ' ? hash : hash_u64(text->lines[i].at[at], hash);
        }
    }
    return hash;
}

static void offer(struct steps *steps, struct sequence_cut cut)
{
    struct shrink *shrink = steps->sequence.shrink;
    uint64_t length_us;
    uint64_t hash;

    if (steps->found || shrink->stop || shrink->parsed == NULL) {
        return;
    }
    length_us = sequence_write(&steps->sequence, &cut);
    hash = hash_text(&shrink->spare);
    if (hash == hash_text(&shrink->text) || shrink->spare.count > shrink->text.count) {
        return;
    }
    for (uint32_t i = 0; i < steps->tried_count && i < TRIED_MAX; i++) {
        if (steps->tried[i] == hash) {
            return;
        }
    }
    steps->tried[steps->tried_count++ % TRIED_MAX] = hash;
    steps->spent_us += length_us + START_US;
    steps->cuts[steps->cut_count++] = cut;
    if (steps->cut_count == BATCH) {
        try_batch(steps);
    }
}

/* Returns true if one of the offers since the last call has been adopted. */
static bool settle(struct steps *steps)
{
    bool found;

    if (steps->cut_count > 0) {
        try_batch(steps);
    }
    found = steps->found;
    steps->found = false;
    return found;
}

static struct sequence_cut whole(enum sequence_form form)
{
    return (struct sequence_cut){.kept = {{0, OUTCOMES_LINES}}, .form = form};
}

/* One pass, `size` steps at a time. It begins at the end, where a change leaves most of the run as
 * it was. */
static void remove_steps(struct steps *steps, struct sequence_cut cut, uint32_t size)
{
    for (uint32_t end = steps->sequence.step_count; end > 0;) {
        for (uint32_t to = end; to > 0; to = cut.kept[0].to) {
            cut.kept[0].to = to > size ? to - size : 0;
            cut.kept[1].from = to;
            cut.kept[1].to = OUTCOMES_LINES;
            offer(steps, cut);
        }
        end = settle(steps) ? steps->adopted.kept[0].to : 0;
        end = MIN(end, steps->sequence.step_count);
    }
}

/* ---- episodes ---- */

static uint32_t steps_to_symptom(const struct steps *steps)
{
    const struct sequence *sequence = &steps->sequence;
    uint32_t count = sequence->step_count;

    while (steps->trusts_symptom && count > 0 &&
           sequence->steps[count - 1].from_us > sequence->shrink->outcomes->symptom_us) {
        count--;
    }
    return count;
}

/* Does one of these steps aim at the blamed server, or with `others`, only at other servers? */
static bool aims(const struct sequence *sequence, uint32_t from, uint32_t to, bool others)
{
    const struct line_outcomes *outcomes = sequence->shrink->outcomes;

    for (uint32_t i = from; i < to; i++) {
        const uint64_t hits = outcomes->lines[sequence->steps[i].line].hits;

        if (hits != 0 && ((hits & outcomes->blamed) == 0) == others) {
            return true;
        }
    }
    return false;
}

static void offer_last(struct steps *steps, struct sequence_cut cut, uint32_t from)
{
    cut.kept[1].from = from;
    cut.with_open = true;
    if (cut.only_blamed ? aims(&steps->sequence, from, cut.kept[1].to, true)
                        : 4 * from >= cut.kept[1].to) {
        offer(steps, cut);
    }
}

/* The damage may be much older than the episode that exposes it. The first episode comes first,
 * because it runs exactly as before. */
static void offer_pairs(struct steps *steps, struct sequence_cut cut, uint32_t exposing)
{
    const struct sequence *sequence = &steps->sequence;
    uint32_t count = 0;

    while (count < sequence->episode_count && sequence->episodes[count] < exposing) {
        count++;
    }
    cut.kept[1].from = exposing;
    for (uint32_t i = 0; i < count && count > 1 && !steps->found; i++) {
        const uint32_t episode = i == 0 ? 0 : count - i;

        cut.kept[0].from = sequence->episodes[episode];
        cut.kept[0].to = episode + 1 < count ? sequence->episodes[episode + 1] : exposing;
        if (aims(sequence, cut.kept[0].from, cut.kept[0].to, false)) {
            offer(steps, cut);
        }
    }
    if (count > 3 && cut.variant < 2 && !steps->found) {
        cut.kept[0].from = 0;
        cut.kept[0].to = sequence->episodes[count * (2 + cut.variant) / 4];
        cut.variant = 0;
        offer(steps, cut);
    }
}

/* If only the final checks have shown the symptom, no episode is more likely than another. */
static bool offer_any_episode(struct steps *steps, struct sequence_cut cut)
{
    const struct sequence *sequence = &steps->sequence;
    uint32_t exposing = cut.kept[1].to;

    if (sequence->tail == sequence->to ||
        sequence->done_us[sequence->tail] > sequence->shrink->outcomes->symptom_us) {
        return false;
    }
    while (exposing > 0 && sequence->steps[exposing - 1].line > sequence->tail) {
        exposing--;
    }
    offer_pairs(steps, cut, exposing);
    return sequence->episode_count > 4;
}

/* The episode in which a write got lost, alone and with the last one. Returns false if unknown. */
static bool offer_loss(struct steps *steps, struct sequence_cut cut, uint32_t last)
{
    const struct sequence *sequence = &steps->sequence;
    uint32_t episode = 0;

    while (episode < last && sequence->steps[sequence->episodes[episode + 1]].from_us <=
                                 sequence->shrink->outcomes->missed_us) {
        episode++;
    }
    if (episode == last) {
        return false;
    }
    cut.kept[0].from = sequence->episodes[episode];
    cut.kept[0].to = sequence->episodes[episode + 1];
    cut.kept[1].from = cut.kept[1].to;
    offer(steps, cut);
    cut.kept[1].from = sequence->episodes[last];
    offer(steps, cut);
    return true;
}

static void offer_episodes(struct steps *steps, uint32_t variant)
{
    const uint32_t *episodes = steps->sequence.episodes;
    const uint32_t count = steps_to_symptom(steps);
    struct sequence_cut cut = {
        .kept[1].to = count, .to_symptom = steps->trusts_symptom, .variant = variant};
    struct sequence_cut plain = cut;
    struct sequence_cut blamed = cut;
    uint32_t last = steps->sequence.episode_count - 1;
    bool knows_loss;

    while (last > 0 && episodes[last] >= count) {
        last--;
    }
    blamed.only_blamed = true;
    cut.brief = variant % 3 != 1;
    knows_loss = offer_loss(steps, plain, last);
    if (knows_loss && (variant == 1 || variant == 2)) {
        return;
    }
    for (uint32_t kept = 2; !steps->found && kept + 1 < count - episodes[last]; kept *= 2) {
        offer_last(steps, cut, count - kept);
    }
    offer_last(steps, cut, episodes[last]);
    if (variant % 3 == 0) {
        offer_last(steps, blamed, episodes[last > 2 ? last - 2 : 0]);
    }
    if (steps->found || (knows_loss && variant == 0) ||
        (offer_any_episode(steps, plain) && variant % 3 != 1)) {
        return;
    }
    for (uint32_t back = 1; back < last && back <= 1u << variant % 3; back *= 2) {
        offer_last(steps, cut, episodes[last - back]);
    }
    if (variant % 3 == 2) {
        plain.variant = blamed.variant = variant / 3;
        offer_pairs(steps, plain, episodes[last]);
        offer_last(steps, blamed, 0);
    }
}

static void cut_at_symptom(struct steps *steps)
{
    struct sequence_cut cut = {.to_symptom = true};

    steps->trusts_symptom = true;
    cut.kept[1].to = steps_to_symptom(steps);
    if (cut.kept[1].to < steps->sequence.step_count) {
        offer(steps, cut);
        steps->trusts_symptom = settle(steps);
    }
}

/* The guesses keep so little that all of them can miss. So each of their first rounds is followed
 * by an attempt to remove a half, a quarter or an eighth, which also makes later trials cheaper. */
static bool remove_large_part(struct steps *steps, uint32_t round)
{
    const uint32_t before = steps->sequence.step_count;
    const uint32_t size = round < LARGE_ROUNDS ? before >> (round + 1) : 0;

    if (size >= STEPS_FEW) {
        remove_steps(steps, whole(SEQUENCE_ADAPTIVE), size);
    }
    return steps->sequence.step_count < before;
}

/* A short sequence is likely to be needed as a whole, and gets fewer variants. */
static bool keep_likely_episodes(struct steps *steps)
{
    const uint32_t before = steps->sequence.step_count;
    const uint32_t variants = before <= STEPS_FEW ? 0 : before <= 2 * STEPS_FEW ? 1 : before / 2;
    const uint64_t limit_us = WORLDS_MAX * (steps->sequence.shrink->until_us + START_US);

    steps->spent_us = 0;
    for (uint32_t variant = 0;
         variant < variants && steps->sequence.step_count > 0 && steps->spent_us < limit_us;
         variant++) {
        offer_episodes(steps, variant);
        if (settle(steps) || remove_large_part(steps, variant)) {
            return true;
        }
        if (variant == 1 && steps->sequence.tail - steps->sequence.from > 4 * before) {
            offer(steps, whole(SEQUENCE_ADAPTIVE)); /* for the saved file, in a long search */
            (void)settle(steps);
        }
    }
    return false;
}

/* A long outage would make each further trial slow. */
static void shorten_outages(struct steps *steps)
{
    struct sequence_cut cut = whole(SEQUENCE_ADAPTIVE);
    const uint64_t length_us = sequence_write(&steps->sequence, &cut);

    cut.brief = true;
    if (2 * sequence_write(&steps->sequence, &cut) < length_us) {
        for (; cut.variant < IDLE_ROUNDS; cut.variant++) {
            offer(steps, cut);
        }
        (void)settle(steps);
    }
}

/* ---- single steps ---- */

static void remove_all_steps(struct steps *steps, enum sequence_form form)
{
    struct sequence_cut cut = whole(form);

    do {
        const uint32_t before = steps->sequence.step_count;

        for (uint32_t size = before / 3; size > 1; size /= 2) {
            remove_steps(steps, cut, size);
        }
        remove_steps(steps, cut, 1);
        cut.variant = steps->sequence.step_count < before ? 0 : cut.variant + 1;
    } while (steps->sequence.step_count > STEPS_FEW && cut.variant < IDLE_ROUNDS);
}

/* Returns the form that the text then has. */
static enum sequence_form compact(struct steps *steps)
{
    offer(steps, whole(SEQUENCE_FUSED));
    if (steps->cut_count == 0) {
        return SEQUENCE_FUSED;
    }
    offer(steps, whole(SEQUENCE_TIMED));
    return settle(steps) ? steps->adopted.form : SEQUENCE_ADAPTIVE;
}

static void polish(struct steps *steps)
{
    struct sequence_cut cut = whole(SEQUENCE_FUSED);

    cut.rounds = true;
    cut.hurries = true;
    offer(steps, cut);
    cut.hurries = false;
    offer(steps, cut);
    (void)settle(steps);
    cut.rounds = false;
    cut.runs_out = true;
    if (steps->sequence.to - steps->sequence.from > LINES_FEW) {
        cut.form = SEQUENCE_BARE;
        offer(steps, cut);
    }
    cut.form = SEQUENCE_FUSED;
    offer(steps, cut);
    (void)settle(steps);
}

static struct steps *steps_make(struct shrink *shrink)
{
    struct steps *steps = mem_get_zero(&shrink->bump.mem, sizeof(*steps));

    shrink->memory_failed = shrink->memory_failed || steps == NULL;
    if (steps != NULL) {
        steps->sequence.shrink = shrink;
    }
    return steps;
}

bool shrink_steps(struct shrink *shrink, uint32_t from)
{
    struct steps *steps = steps_make(shrink);
    uint32_t before;

    if (steps == NULL || !sequence_read(&steps->sequence, from)) {
        return false;
    }
    /* Any wait may be what a correct program needs for its deadline, unless an ending follows. */
    if (shrink_needs_repairs(shrink) &&
        (steps->sequence.tail == steps->sequence.to ||
         steps->sequence.done_us[steps->sequence.tail] == OUTCOMES_NEVER)) {
        return true;
    }
    steps->sequence.is_main = true;
    cut_at_symptom(steps);
    do {
        before = steps->sequence.step_count;
    } while (keep_likely_episodes(steps) && steps->sequence.step_count < before);
    shorten_outages(steps);
    remove_all_steps(steps, compact(steps));
    polish(steps);
    shrink->spare_rotation = 0;
    return true;
}

/* ---- triggers without an action ---- */

static bool has_bare_trigger(struct shrink *shrink, uint32_t from, uint32_t to)
{
    for (uint32_t at = from; at < to; at++) {
        const enum scn_kind kind = shrink_line(shrink, at)->kind;

        if ((kind == SCN_ON || kind == SCN_WHENEVER) &&
            shrink_line(shrink, at + 1)->kind != SCN_ACTION) {
            return true;
        }
    }
    return false;
}

static bool replace_triggers(const struct sequence *sequence)
{
    struct sequence_cut cut = whole(SEQUENCE_TIMED);

    for (uint32_t attempt = 0; attempt < 2; attempt++, cut.rounds = true) {
        (void)sequence_write(sequence, &cut);
        if (shrink_try_anyway(sequence->shrink, &sequence->shrink->spare)) {
            return true;
        }
    }
    return false;
}

void shrink_triggers(struct shrink *shrink)
{
    struct steps *steps = steps_make(shrink);

    for (uint32_t at = 0; steps != NULL && at < shrink->text.count;) {
        struct sequence *sequence = &steps->sequence;

        if (sequence_read(sequence, at) && has_bare_trigger(shrink, at, sequence->to) &&
            replace_triggers(sequence)) {
            at = 0;
        } else {
            at = sequence->to > at ? sequence->to : at + 1;
        }
    }
}

/* ---- counted triggers ---- */

static bool has_counted_trigger(struct shrink *shrink, uint32_t from, uint32_t to)
{
    for (uint32_t at = from; at < to; at++) {
        if (shrink_line(shrink, at)->kind == SCN_ON && shrink_line(shrink, at)->pattern->nth > 1) {
            return true;
        }
    }
    return false;
}

void shrink_counted_triggers(struct shrink *shrink)
{
    struct steps *steps = steps_make(shrink);

    for (uint32_t at = 0; steps != NULL && at < shrink->text.count;) {
        struct sequence *sequence = &steps->sequence;
        struct sequence_cut cut = whole(SEQUENCE_BARE);

        if (sequence_read(sequence, at) && has_counted_trigger(shrink, at, sequence->to)) {
            cut.rounds = true;
            offer(steps, cut);
            cut.rounds = false;
            offer(steps, cut);
            (void)settle(steps);
        }
        at = sequence->to > at ? sequence->to : at + 1;
    }
    shrink->spare_rotation = 0;
}
