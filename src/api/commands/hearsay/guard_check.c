/* guard_check.c - HEARSAY GUARD CHECK: one line for each thing that a failover needs.
 */
#include "guard_report.h"

#include "hearsay/monitor.h"

#include <inttypes.h>

static void line(struct text *t, const char *verdict, const char *text)
{
    commands_text_printf(t, "%s%s\r\n", verdict, text);
}

static void require(struct text *t, bool ok, const char *good, const char *bad)
{
    line(t, ok ? CHECK_OK : CHECK_BAD, ok ? good : bad);
}

/* ---- the other guards, which have to agree ---- */

static const char *guard_problem(const struct hs_guard_peer *peer, enum hs_guard_io_link link)
{
    if (peer->up)
        return "cannot reach or log in to some servers. Run HEARSAY GUARD CHECK there";
    if (link == HS_GUARD_IO_LINK_OTHER_KEY)
        return "has a different requirepass. Set the same one on all guards";
    if (link == HS_GUARD_IO_LINK_UNSIGNED)
        return "runs an older release that cannot sign its answers. Upgrade it";
    return "does not answer. Start it and check its TLS settings, or run CLUSTER FORGET on every "
           "node that knows it if it was removed";
}

/* A node that has never proved itself does not count as a guard, but may be meant as one. */
static void check_unproven(struct text *t, struct hs_guard_io *p, const struct hs_guard *g)
{
    char name[CHECK_NAME_LEN];
    hs_mono heard;
    uint32_t shown = 0;
    for (hs_ix ix = 0; ix < hs_guard_nodes(g) && shown < CHECK_SHOWN_MAX; ix++) {
        enum hs_guard_io_link link = hs_guard_io_server(p, ix)->link;
        if (hs_guard_node(g, ix)->kind != HS_GUARD_OTHER || hs_guard_is_guard(g, ix, &heard) ||
            (link != HS_GUARD_IO_LINK_OTHER_KEY && link != HS_GUARD_IO_LINK_UNSIGNED))
            continue;
        shown++;
        commands_text_printf(
            t,
            CHECK_ADVICE "node %s does not count as a guard or an agent. If it is one, it needs "
                         "the same requirepass and the current release\r\n",
            check_name(hs_guard_node(g, ix), name));
    }
}

static void check_peers(struct text *t, struct hs_guard_io *p, uint64_t needed)
{
    struct hs_guard_peer peers[HS_GUARDS_MAX];
    char name[CHECK_NAME_LEN];
    const struct hs_guard *g = hs_guard_io_begin(p);
    uint32_t n = hs_guard_peers(g, peers), able = 0;
    for (uint32_t i = 0; i < n; i++)
        able += peers[i].up && !peers[i].is_hindered;
    for (uint32_t i = 0; i < n; i++)
        if (!peers[i].up || peers[i].is_hindered)
            commands_text_printf(
                t, "%sguard %s %s\r\n", able + 1 >= needed ? CHECK_ADVICE : CHECK_BAD,
                check_name(hs_guard_node(g, peers[i].node), name),
                guard_problem(&peers[i], hs_guard_io_server(p, peers[i].node)->link));
    check_unproven(t, p, g);
    hs_guard_io_end(p);
    if (able == n && n > 0)
        line(t, CHECK_OK, "the other guards answer and reach the servers");
}

static void check_guards(struct call *c, struct text *t, const uint64_t *v)
{
    char zones[HS_GUARD_IO_ZONES_LEN];
    const struct hs_conf *conf = &c->view->conf;
    require(t, conf->guard == HS_GUARD_YES, "this guard promotes replicas",
            conf->guard == HS_GUARD_NO
                ? "this guard is turned off. Run CONFIG SET guard yes"
                : "this guard only observes and promotes no replica. To enable failover, run "
                  "CONFIG SET guard yes on each guard");
    require(t, v[HS_GUARD_IO_QUORUM] != 0, "a quorum of guards answers",
            "too few guards answer for a quorum. Check that they are running, have joined each "
            "other and have the same requirepass");
    if (v[HS_GUARD_IO_GUARDS_KNOWN] < 3)
        line(t, CHECK_ADVICE,
             "there are fewer than three guards, so no guard may fail. Run at least three");
    bool is_spread = hs_guard_io_zones(c->a->conf.guard_io, zones);
    line(t, is_spread ? CHECK_OK : CHECK_ADVICE, zones);
    check_peers(t, c->a->conf.guard_io, v[HS_GUARD_IO_GUARDS_NEEDED]);
    if (conf->requirepass[0] == '\0')
        line(t, CHECK_ADVICE,
             "guards do not authenticate each other. Set the same requirepass on all guards");
    else if (strcmp(conf->requirepass, conf->guard_auth_pass) == 0)
        line(t, CHECK_ADVICE,
             "requirepass equals guard-auth-pass, so the servers' password also controls the "
             "guards. Use two different secrets");
}

/* ---- the masters, which have to vote, and their replicas ---- */

static const char *silent(const struct hs_guard *g, hs_ix ix)
{
    return hs_guard_answers(g, ix) ? NULL : "it is down, stalled or unreachable";
}

static const char *refusing(const struct hs_guard *g, hs_ix ix)
{
    return hs_guard_refuses(g, ix) ? "it considers the cluster down. If it was importing a slot, "
                                     "name the new owner with CLUSTER SETSLOT SLOT NODE ID"
                                   : NULL;
}

/* A shard in such a state has a working replica, which the servers promote after their node
 * timeout. Other lines report masters that do not answer. */
static bool is_precaution(enum hs_guard_hold why)
{
    return why == HS_GUARD_BEHIND || (why >= HS_GUARD_AHEAD && why <= HS_GUARD_MIGRATING &&
                                      why != HS_GUARD_NO_WRITES && why != HS_GUARD_TOO_NEW);
}

static const char *irreplaceable(const struct hs_guard *g, hs_ix ix)
{
    enum hs_guard_hold why;
    bool is_held = hs_guard_candidate(g, ix, &why) == HS_NIL;
    return is_held && !is_precaution(why) ? hs_guard_hold_text(why) : NULL;
}

static const char *left_to_servers(const struct hs_guard *g, hs_ix ix)
{
    enum hs_guard_hold why;
    hs_guard_candidate(g, ix, &why);
    return is_precaution(why) ? hs_guard_hold_text(why) : NULL;
}

/* Lists the masters for which reason() is not NULL. Returns how many there are. */
static uint32_t list_masters(struct text *t, struct hs_guard_io *p, const char *verdict,
                             const char *what,
                             const char *(*reason)(const struct hs_guard *g, hs_ix ix))
{
    char name[CHECK_NAME_LEN];
    uint32_t n = 0;
    const struct hs_guard *g = hs_guard_io_begin(p);
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        const char *why = hs_guard_node(g, ix)->kind == HS_GUARD_MASTER ? reason(g, ix) : NULL;
        if (why != NULL && n++ < CHECK_SHOWN_MAX)
            commands_text_printf(t, "%smaster %s %s: %s\r\n", verdict,
                                 check_name(hs_guard_node(g, ix), name), what, why);
    }
    hs_guard_io_end(p);
    if (n > CHECK_SHOWN_MAX)
        commands_text_printf(t, "%sand %" PRIu32 " more like these\r\n", verdict,
                             n - CHECK_SHOWN_MAX);
    return n;
}

static void list_stranded(struct text *t, struct hs_guard_io *p)
{
    char master[CHECK_NAME_LEN], replica[CHECK_NAME_LEN];
    uint32_t n = 0;
    const struct hs_guard *g = hs_guard_io_begin(p);
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        hs_ix survivor = hs_guard_survivor(g, ix);
        if (survivor != HS_NIL && n++ < CHECK_SHOWN_MAX)
            commands_text_printf(
                t,
                CHECK_BAD
                "master %s is down, and nobody will promote its replica %s, which has data. Start "
                "the master, or accept that data with CLUSTER FAILOVER FORCE on the replica\r\n",
                check_name(hs_guard_node(g, ix), master),
                check_name(hs_guard_node(g, survivor), replica));
    }
    hs_guard_io_end(p);
}

static void check_shards(struct call *c, struct text *t, const uint64_t *v)
{
    char refusal[HS_GUARD_IO_REFUSAL_LEN];
    struct hs_guard_io *p = c->a->conf.guard_io;
    if (v[HS_GUARD_IO_VOTERS_KNOWN] == 0)
        line(t, CHECK_BAD,
             c->a->conf.monitored != NULL
                 ? "this guard knows no master: check the addresses in monitor"
                 : "this guard knows no master: name a server of the cluster in monitor");
    else
        require(t, v[HS_GUARD_IO_VOTERS_UP] > v[HS_GUARD_IO_VOTERS_KNOWN] / 2,
                "most masters answer", "too few masters answer this guard to elect a replica");
    list_masters(t, p, CHECK_BAD, "does not answer this guard", silent);
    list_masters(t, p, CHECK_BAD, "refuses clients", refusing);
    require(t, v[HS_GUARD_IO_VOTERS_KNOWN] >= 3, "there are enough masters",
            "there are fewer than three masters: if one fails, the others have no majority");
    hs_guard_io_refusal(p, refusal, sizeof(refusal));
    if (v[HS_GUARD_IO_DENIED] > 0)
        commands_text_printf(t,
                             CHECK_BAD
                             "servers refuse this guard's user. Check guard-auth-user and "
                             "guard-auth-pass, and grant +ping +info +cluster|failover. "
                             "%s\r\n",
                             refusal);
    else if (v[HS_GUARD_IO_VOTERS_UP] > 0)
        line(t, CHECK_OK, "no server refuses this guard's user");
    list_stranded(t, p);
    list_masters(t, p, CHECK_BAD, "could not be replaced now", irreplaceable);
    list_masters(t, p, CHECK_ADVICE, "would be left to the servers' own failover", left_to_servers);
    if (v[HS_GUARD_IO_SHARDS_BARE] == 0 && v[HS_GUARD_IO_SHARDS] > 0)
        line(t, CHECK_OK, "every shard has a replica that can be promoted");
}

/* ---- this guard's own state ---- */

static void check_limits(struct call *c, struct text *t)
{
    struct hs_guard_state s;
    struct hs_guard_io *p = c->a->conf.guard_io;
    int err = hs_guard_io_save_error(p);
    hs_guard_state(hs_guard_io_begin(p), hs_clock().mono, &s);
    hs_guard_io_end(p);
    if (s.pause.left_ms > 0)
        commands_text_printf(t,
                             CHECK_BAD "guards are paused for another %" PRId64
                                       " s. HEARSAY GUARD RESUME ends the pause\r\n",
                             (s.pause.left_ms + 999) / 1000);
    else
        line(t, CHECK_OK, "guards are not paused");
    if (s.acted > 0 && s.acted >= s.conf.failovers_max)
        line(t, CHECK_BAD,
             "guard-max-failovers is reached for the last minute. Wait, or raise it on each guard");
    if (s.is_stalled)
        line(t, CHECK_BAD, "this guard stalled a moment ago and is re-checking. Give it more CPU");
    if (c->view->save_error[0] != '\0' || err != 0)
        commands_text_printf(t,
                             CHECK_ADVICE
                             "this guard cannot save its state, and may forget a pause "
                             "or the cluster when it restarts: %s\r\n",
                             c->view->save_error[0] != '\0' ? c->view->save_error : strerror(err));
}

static void check_monitor(struct hs_monitor *monitor, struct text *t)
{
    struct hs_monitor_status s;
    hs_monitor_status(monitor, &s);
    bool is_blocked = s.problems_n > 0 && s.problems[0].is_blocking;
    if (s.state == HS_MONITOR_FOLLOWING && !is_blocked)
        commands_text_printf(t, CHECK_OK "this guard monitors a cluster of %" PRIu32 " nodes\r\n",
                             s.nodes_n);
    else if (!is_blocked)
        commands_text_printf(t, CHECK_BAD "the monitor has no current view of the cluster (%s)\r\n",
                             hs_monitor_state_name(s.state));
    for (uint32_t i = 0; i < s.problems_n; i++)
        line(t, s.problems[i].is_blocking ? CHECK_BAD : CHECK_ADVICE, s.problems[i].text);
}

/* ---- what would be lost with one host or one zone ---- */

static void check_places(struct text *t, const struct hs_topo *topo, enum hs_topo_places by)
{
    const char *place = by == HS_TOPO_HOSTS ? "host" : "zone";
    struct hs_topo_crowd c;
    hs_topo_crowd(topo, by, &c);
    for (uint32_t i = 0; i < c.shards_n && i < HS_TOPO_CROWD_SHOWN; i++) {
        const struct hs_topo_node *n = &topo->nodes[c.shards[i]];
        commands_text_printf(
            t,
            CHECK_ADVICE "%s:%u and all its replicas share %s %s: its failure would "
                         "take down the shard. Move a replica elsewhere\r\n",
            n->ip, (unsigned)(n->port != 0 ? n->port : n->tls_port), place, hs_topo_place(n, by));
    }
    if (c.shards_n > HS_TOPO_CROWD_SHOWN)
        commands_text_printf(t, CHECK_ADVICE "%" PRIu32 " more shards each depend on one %s\r\n",
                             c.shards_n - HS_TOPO_CROWD_SHOWN, place);
    if (c.masters_n > 0)
        commands_text_printf(
            t,
            CHECK_ADVICE "%" PRIu32 " of %" PRIu32 " masters share %s %s: its "
                         "failure would leave no majority. Spread them with HEARSAY "
                         "GUARD SWITCHOVER\r\n",
            c.masters_n, c.voters_n, place, hs_topo_place(&topo->nodes[c.master], by));
    else if (c.is_spread && c.shards_n == 0)
        commands_text_printf(t, CHECK_OK "no %s has a whole shard, or half of the masters\r\n",
                             place);
}

static void check_placement(struct call *c, struct text *t)
{
    struct hs_snapshot *monitored = c->a->conf.monitored;
    const struct hs_published *servers =
        monitored != NULL ? hs_snapshot_begin(monitored, c->s->info.reactor) : c->view;
    if (servers != NULL) {
        check_places(t, servers->topo, HS_TOPO_HOSTS);
        check_places(t, servers->topo, HS_TOPO_ZONES);
    }
    if (monitored != NULL)
        hs_snapshot_end(monitored, c->s->info.reactor);
}

void commands_guard_check(struct call *c, struct text *t)
{
    uint64_t v[HS_GUARD_IO_VALUES];
    hs_guard_io_recheck(c->a->conf.guard_io);
    hs_guard_io_values(c->a->conf.guard_io, v);
    commands_text_printf(t,
                         "%" PRIu64 " of %" PRIu64 " guards answer, %" PRIu64
                         " have to agree; %" PRIu64 " of %" PRIu64 " masters answer; %" PRIu64
                         " of %" PRIu64 " shards have no replica that can be promoted\r\n",
                         v[HS_GUARD_IO_GUARDS_UP], v[HS_GUARD_IO_GUARDS_KNOWN],
                         v[HS_GUARD_IO_GUARDS_NEEDED], v[HS_GUARD_IO_VOTERS_UP],
                         v[HS_GUARD_IO_VOTERS_KNOWN], v[HS_GUARD_IO_SHARDS_BARE],
                         v[HS_GUARD_IO_SHARDS]);
    if (c->a->conf.monitor != NULL)
        check_monitor(c->a->conf.monitor, t);
    check_guards(c, t, v);
    check_shards(c, t, v);
    check_limits(c, t);
    commands_guard_check_servers(c, t);
    check_placement(c, t);
    if (c->a->conf.monitored != NULL)
        commands_guard_check_leases(c, t);
    else
        line(t, CHECK_ADVICE,
             "this guard is a cluster member. Clients that contact every master (such as Lettuce) "
             "and Kubernetes operators take it for a server, and it needs the applications' ACL "
             "users. Use monitor instead");
}
