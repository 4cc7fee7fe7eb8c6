/* why_services.c - the part of HEARSAY WHY about a member's drain, checks and last report. */
#include "report.h"

#include "hearsay/catalog.h"

enum { NAMED_MAX = 5 };

static bool fails(const struct hs_service *s)
{
    return s->result != HS_CHECK_PASSED && s->result != HS_CHECK_MAINTENANCE;
}

bool why_has_faults(const struct hs_topo *t, const struct hs_topo_node *n,
                    const struct hs_health_report *r)
{
    struct hs_service s;
    for (uint32_t i = 0; t->is_fleet && i < r->problems_n; i++)
        if (r->problems[i].subject == n)
            return true;
    for (uint32_t i = 0; hs_catalog_instance_at(t, (uint32_t)(n - t->nodes), i, &s); i++)
        if (fails(&s))
            return true;
    return hs_self_report_of(n).problems[0] != '\0';
}

static void put_failing(struct hs_buffer *out, const struct hs_topo *t, uint32_t ix)
{
    struct hs_service s;
    char error[HS_CHECK_ERROR_SIZE];
    uint32_t n = 0;
    for (uint32_t i = 0; hs_catalog_instance_at(t, ix, i, &s); i++) {
        if (!fails(&s) || n++ >= NAMED_MAX)
            continue;
        hs_buffer_puts(out, n > 1        ? ", "
                            : out->n > 0 ? ". Failing instances: "
                                         : "Failing instances: ");
        hs_buffer_printf(out, "%s on port %u (%s)", s.name, s.port,
                         hs_services_error(s.result, error));
    }
    if (n > NAMED_MAX)
        hs_buffer_printf(out, " and %u more", n - NAMED_MAX);
}

/* The health report omits the problems of a member that is not up, because they may be outdated.
 * They often explain the member's failure. */
static void put_last_report(struct hs_buffer *out, const struct hs_topo_node *n)
{
    const char *rest = hs_self_report_of(n).problems;
    char name[HS_PROBLEM_CODE_SIZE];
    for (uint32_t i = 0; hs_self_report_next(&rest, name); i++) {
        enum hs_health_code code = hs_health_code_named(name);
        const char *summary = code < HS_HEALTH_CODES ? hs_health_own_summary(code) : NULL;
        hs_buffer_printf(out, "%s that %s (%s)", i == 0 ? ". The member last reported" : ", and",
                         summary != NULL ? summary : "it has a problem", name);
    }
}

void why_services(struct hs_buffer *out, const struct hs_topo *t, uint32_t ix)
{
    const char *reason = hs_catalog_drain_reason(t, ix);
    if (t->nodes[ix].has_left)
        return;
    if (hs_topo_member_state(&t->nodes[ix]) == HS_MEMBER_OK)
        put_failing(out, t, ix);
    else
        put_last_report(out, &t->nodes[ix]);
    if (t->nodes[ix].is_drained)
        hs_buffer_printf(out,
                         "%sThe member is drained%s%s%s, so its instances are out of rotation. Run "
                         "'hearsayctl undrain' on that member",
                         out->n > 0 ? ". " : "", reason[0] != '\0' ? " (" : "", reason,
                         reason[0] != '\0' ? ")" : "");
}
