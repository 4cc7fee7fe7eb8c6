/* guards.c - whether the guards could agree and act. */
#include "rules.h"

static bool is_able(const struct hs_health_member *m)
{
    return m->is_guard && m->peer.up && !m->peer.is_hindered;
}

static void add_unable(struct assessment *a, const struct hs_health_member *m, bool is_needed)
{
    const char *what = "does not answer";
    const char *remedy = NULL;
    if (m->peer.up) {
        what = "cannot reach or log in to some servers";
        remedy = "Run HEARSAY GUARD CHECK there";
    } else if (m->link == HS_GUARD_IO_LINK_OTHER_KEY) {
        what = "has a different requirepass";
        remedy = "Set the same one on all guards";
    } else if (m->link == HS_GUARD_IO_LINK_UNSIGNED) {
        what = "refuses the exchange that signs its answers";
        remedy = "Check its log, and that its users may run HEARSAY GUARD";
    }
    health_add_cause(a, is_needed ? HS_HEALTH_GUARD_NEEDED : HS_HEALTH_GUARD_DOWN, m->node, remedy,
                     "guard %s %s", ADDRESS(m->node), what);
}

static void compare_settings(struct assessment *a, const struct hs_health_member *m)
{
    const struct hs_guard_conf *own = &a->guard->state.conf;
    if (own->acts && !m->peer.acts)
        health_add_cause(a, HS_HEALTH_GUARD_SETTING, NULL, "Run CONFIG SET guard yes on it",
                         "guard %s only observes. It confirms crashes, but promotes no replica",
                         ADDRESS(m->node));
    if (m->peer.restart_grace_ms != own->restart_grace_ms)
        health_add_cause(
            a, HS_HEALTH_GUARD_SETTING, NULL, "Set the same value on all guards",
            "guard %s has guard-restart-grace %u, and this guard has %u. A failover waits "
            "until a quorum of the guards has passed its grace",
            ADDRESS(m->node), m->peer.restart_grace_ms, own->restart_grace_ms);
}

/* A node that has never proved itself does not count as a guard, but may be meant as one. */
static void judge_other(struct assessment *a, const struct hs_health_member *m)
{
    if (m->link == HS_GUARD_IO_LINK_OTHER_KEY || m->link == HS_GUARD_IO_LINK_UNSIGNED)
        health_add_cause(a, HS_HEALTH_GUARD_DOWN, m->node,
                         "If it is one, it needs the same requirepass and the current release",
                         "node %s does not count as a guard or an agent", ADDRESS(m->node));
    else if (m->servers_n > 0 && m->reported_n == 0)
        health_add(a, HS_HEALTH_AGENT_DOWN, m->node, "agent %s no longer reports to this guard",
                   ADDRESS(m->node));
}

static void judge_members(struct assessment *a)
{
    const struct hs_health_guard *g = a->guard;
    const struct hs_health_member *end = g->members + g->members_n;
    uint32_t able_n = 1;
    for (const struct hs_health_member *m = g->members; m < end; m++)
        able_n += !m->is_self && is_able(m);
    for (const struct hs_health_member *m = g->members; m < end; m++) {
        if (m->is_self)
            continue;
        if (!m->is_guard)
            judge_other(a, m);
        else if (is_able(m))
            compare_settings(a, m);
        else
            add_unable(a, m, able_n < g->state.quorum);
    }
}

static void judge_readiness(struct assessment *a)
{
    const struct hs_guard_state *s = &a->guard->state;
    if (a->guard->mode == HS_GUARD_NO)
        health_add(a, HS_HEALTH_GUARD_OFF, NULL, "this guard is turned off");
    else if (a->guard->mode != HS_GUARD_YES)
        health_add(a, HS_HEALTH_GUARD_OBSERVES, NULL,
                   "this guard only observes and promotes no replica");
    if (s->guards_up < s->quorum)
        health_add(a, HS_HEALTH_NO_QUORUM, NULL, "too few guards answer for a quorum");
    if (s->pause.left_ms > 0)
        health_add(a, HS_HEALTH_PAUSED, NULL, "guards are paused for another %" PRId64 " s",
                   (s->pause.left_ms + 999) / 1000);
    if (s->acted > 0 && s->acted >= s->conf.failovers_max)
        health_add(a, HS_HEALTH_RATE_LIMITED, NULL,
                   "guard-max-failovers is reached for the last minute");
    if (s->is_stalled)
        health_add(a, HS_HEALTH_GUARD_STALLED, NULL,
                   "this guard stalled a moment ago and is re-checking");
}

static void advise(struct assessment *a)
{
    const struct hs_health_guard *g = a->guard;
    const enum hs_health_code code = HS_HEALTH_GUARD_SETTING;
    if (g->state.guards < 3)
        health_add_cause(a, code, NULL, "Run at least three",
                         "there are fewer than three guards, so no guard may fail");
    if (!g->is_spread)
        health_add_cause(a, code, NULL, "", "%s", g->zones);
    if (!g->has_key)
        health_add_cause(a, code, NULL, "Set the same requirepass on all guards",
                         "guards do not authenticate each other");
    else if (g->shares_key)
        health_add_cause(
            a, code, NULL, "Use two different secrets",
            "requirepass equals guard-auth-pass, so the servers' password also controls "
            "the guards");
    if (a->facts->monitor == NULL)
        health_add_cause(
            a, code, NULL, "Use monitor instead",
            "this guard is a cluster member. Clients that contact every master (such as "
            "Lettuce) and Kubernetes operators take it for a server, and it needs the "
            "applications' ACL users");
}

static void judge_saves(struct assessment *a)
{
    const char *error = a->facts->save_error != NULL ? a->facts->save_error : a->guard->save_error;
    if (error != NULL)
        health_add_cause(
            a, HS_HEALTH_SAVE_FAILS, NULL, "",
            "this guard cannot save its state, and may forget a pause or the cluster when "
            "it restarts: %s",
            error);
}

void health_judge_guards(struct assessment *a)
{
    judge_saves(a);
    judge_readiness(a);
    judge_members(a);
    advise(a);
}
