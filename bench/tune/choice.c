/* choice.c - see choice.h.
 *
 * Each line must earn its place. A single line is judged against the file, and two lines against
 * the best variant with fewer lines.
 */
#include "choice.h"

#include <math.h>

enum { LINES_MAX = 2 };

double choice_spread(const struct measured *without, const struct measured *with)
{
    return fmax(spread_width(without->cpu), spread_width(with->cpu));
}

static enum finding judge_gain(const struct measured *without, const struct measured *with,
                               enum machine machine)
{
    double share = machine == MACHINE_STARVED ? STARVED_GAIN_SHARE_MIN : GAIN_SHARE_MIN;
    double needed = fmax(GAIN_PERCENT_MIN, share * without->cpu.median);
    double gain = without->cpu.median - with->cpu.median;

    if (gain >= needed && gain > choice_spread(without, with))
        return FINDING_SAVES;
    if (machine == MACHINE_STARVED)
        return FINDING_UNCLEAR;
    return without->cpu.highest - with->cpu.lowest >= needed ? FINDING_UNCLEAR : FINDING_NO_GAIN;
}

static enum finding judge(const struct measured *rival, const struct measured *v, double within_us,
                          enum machine machine)
{
    enum finding gain = judge_gain(rival, v, machine);

    if (v->wait_us >= within_us)
        return FINDING_WAITS;
    if (v->has_fewer_threads && v->cpu.median > FEWER_THREADS_PERCENT_MAX)
        return FINDING_NO_ROOM;
    if (machine == MACHINE_QUIET && rival->latency_us.lowest > within_us &&
        v->latency_us.highest <= within_us)
        return FINDING_RESCUES;
    return gain == FINDING_NO_GAIN || v->latency_us.median <= within_us ? gain : FINDING_TOO_SLOW;
}

static bool is_better(enum finding f)
{
    return f == FINDING_SAVES || f == FINDING_RESCUES;
}

static enum answer answer_of(const struct choice *c, const struct measured *variants, uint32_t n,
                             double within_us, enum machine machine)
{
    bool is_missed = variants[0].latency_us.median > within_us, is_doubtful = is_missed;

    if (c->chosen != 0)
        return ANSWER_ADD;
    for (uint32_t i = 1; i < n; i++)
        is_doubtful |= c->findings[i] == FINDING_UNCLEAR || c->findings[i] == FINDING_TOO_SLOW;
    if (machine == MACHINE_STARVED || (is_doubtful && machine == MACHINE_BUSY))
        return ANSWER_TOO_BUSY;
    return is_missed ? ANSWER_TOO_HIGH : ANSWER_KEEP;
}

struct choice choice_make(const struct measured *variants, uint32_t n, double within_us,
                          enum machine machine)
{
    struct choice c = {0};

    for (uint32_t lines_n = 1; lines_n <= LINES_MAX; lines_n++) {
        uint32_t rival = c.chosen;

        for (uint32_t i = 1; i < n; i++) {
            if (variants[i].lines_n != lines_n)
                continue;
            c.rivals[i] = rival;
            c.findings[i] = judge(&variants[rival], &variants[i], within_us, machine);
            if (is_better(c.findings[i]) &&
                (c.chosen == rival || variants[i].cpu.median < variants[c.chosen].cpu.median))
                c.chosen = i;
        }
    }
    for (uint32_t i = 1; i < n; i++)
        if (i != c.chosen && is_better(c.findings[i]))
            c.findings[i] = FINDING_SURPASSED;
    c.answer = answer_of(&c, variants, n, within_us, machine);
    return c;
}
