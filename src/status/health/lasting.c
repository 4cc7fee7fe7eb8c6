/* lasting.c - decides whether a problem has lasted, and when a member tells its fleet about it.
 *
 * A problem shows once it has been seen for long enough without a break. A problem that comes and
 * goes is one problem, which clears when it has not been seen for long enough.
 */
#include "health_int.h"

#include "hearsay/buffer.h"

/* Each change of a member's record costs every member, so these delays are long. */
enum {
    TRAVELS_MS = 5000,        /* two reviews in a row */
    GONE_MS = 35000,          /* four reviews in a row */
    SPREAD_PER_MEMBER_MS = 8, /* if all members get a problem at once, 125 announce it per second */
};

bool hs_problem_step(struct hs_problem_clock *c, bool is_seen, int64_t now_ms,
                     struct hs_problem_delays delays)
{
    bool was_shown = c->is_shown;

    if (is_seen && !c->is_seen && !c->is_shown)
        c->from_ms = now_ms;
    if (is_seen)
        c->seen_ms = now_ms;
    c->is_seen = is_seen;
    c->is_shown = is_seen ? was_shown || now_ms - c->from_ms >= delays.shows_ms
                          : was_shown && now_ms - c->seen_ms < delays.clears_ms;
    return c->is_shown != was_shown;
}

void hs_health_announce(struct hs_health_announced *own, const struct hs_health_report *r,
                        uint32_t members_n, hs_mono now)
{
    int64_t spread_ms = (int64_t)((uint64_t)members_n * SPREAD_PER_MEMBER_MS * own->turn >> 16);
    struct hs_problem_delays delays = {TRAVELS_MS + spread_ms, GONE_MS + spread_ms};

    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++)
        hs_problem_step(&own->clocks[code],
                        r->counts[code] > 0 && hs_health_own_summary(code) != NULL, now.ms, delays);
}

void hs_health_self_report(const struct hs_health_announced *own, const char *release,
                           uint32_t node_timeout_ms, char text[HS_SELF_REPORT_SIZE])
{
    struct hs_buffer out = hs_buffer_fixed(text, HS_SELF_REPORT_SIZE);

    hs_buffer_printf(&out, "%s %u", release, node_timeout_ms);
    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++)
        if (own->clocks[code].is_shown && out.n + 1 + strlen(hs_health_code_name(code)) < out.max)
            hs_buffer_printf(&out, " %s", hs_health_code_name(code));
}
