#include "sim/runner/review/runner_attack.h"

#include "sim/byzantine.h"
#include "sim/runner/byzantine/runner_attack_log.h"
#include "sim/runner/runner_role.h"
#include "sim/support/excerpt.h"

void run_tell_attack(struct run *run, const struct run_report *report, struct run_story *story)
{
    const struct guest_byzantine *byzantine = run->scenario->guest->byzantine;
    const struct guest_set *all = &report->claim.processes;
    struct run_story_attack *attack = &story->attack;
    struct guest_set faulty = {0};
    struct text text;

    for (uint32_t p = guest_set_next(all, 0); p < sim_count(run->sim);
         p = guest_set_next(all, p + 1)) {
        guest_set_add(&faulty, p);
    }
    text_init(&text, attack->faulty, sizeof(attack->faulty));
    run_set_text(run, &faulty, &text);
    excerpt_end_at_word(&text);
    text_init(&text, attack->round, sizeof(attack->round));
    text_str(&text, byzantine == NULL || byzantine->round == NULL ? "" : byzantine->round);
    attack->acted = report->claim.misdeeds > 0 || run->scenario->twin_count > 0;
    attack->incomplete = run_attack_log_of(run)->full_us <= story->at_us;
    run_tell_messages(run, story->at_us, attack);
    run_tell_contradictions(run, story->at_us, attack);
    run_tell_partitions(run, story->at_us, attack);
}
