/* announced.c - decides when a member tells its fleet about one of its own problems.
 *
 * Each change costs every member a record. A problem therefore travels only once it has lasted, and
 * a problem that comes and goes counts as one problem.
 */
#include "health_int.h"

#include "hearsay/buffer.h"

enum {
    LASTING_MS = 5000,        /* two reviews in a row */
    GONE_MS = 25000,          /* three reviews in a row */
    SPREAD_PER_MEMBER_MS = 8, /* if all members get a problem at once, 125 announce it per second */
};

void hs_health_announce(struct hs_health_announced *own, const struct hs_health_report *r,
                        uint32_t members_n, hs_mono now)
{
    int64_t spread_ms = (int64_t)((uint64_t)members_n * SPREAD_PER_MEMBER_MS * own->turn >> 16);

    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++) {
        bool holds = r->counts[code] > 0 && hs_health_own_summary(code) != NULL;
        int64_t *since = &own->differs_since[code];
        *since = holds == own->is_announced[code] ? 0 : *since != 0 ? *since : now.ms;
        if (*since == 0 || now.ms - *since < (holds ? LASTING_MS : GONE_MS) + spread_ms)
            continue;
        own->is_announced[code] = holds;
        *since = 0;
    }
}

void hs_health_self_report(const struct hs_health_announced *own, const char *release,
                           uint32_t node_timeout_ms, char text[HS_SELF_REPORT_SIZE])
{
    struct hs_buffer out = hs_buffer_fixed(text, HS_SELF_REPORT_SIZE);

    hs_buffer_printf(&out, "%s %u", release, node_timeout_ms);
    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++)
        if (own->is_announced[code] && out.n + 1 + strlen(hs_health_code_name(code)) < out.max)
            hs_buffer_printf(&out, " %s", hs_health_code_name(code));
}
