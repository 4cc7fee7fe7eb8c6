/* replies.c - what replies mean to the guard. */
#include "guard_io_int.h"

#include <stdio.h>

static void keep_refusal(struct hs_guard_io *p, const struct conn *c, const struct hs_reply *r)
{
    char text[HS_SESSION_ERROR_LEN];
    struct who server = guard_io_who(p, c->node);
    hs_reply_quote(r, text);
    hs_guard_io_begin(p);
    snprintf(p->refusal, sizeof(p->refusal), "%s said: %s", server.address, text);
    hs_guard_io_end(p);
}

static void keep_error(struct lane *l, const struct hs_reply *r)
{
    bool is_error = r->type == HS_REPLY_ERROR && !hs_reply_is_denial(r);
    snprintf(l->status.error, sizeof(l->status.error), "%.*s", is_error ? (int)r->n : 0, r->text);
}

/* Whoever has no password takes any for the default user, and says so. */
static void got_auth(struct hs_guard_io *p, struct conn *c, enum asked what,
                     const struct hs_reply *r)
{
    struct lane *l = &p->lanes[c->node];
    bool is_wrong =
        r->type == HS_REPLY_ERROR && !hs_reply_contains(r, "without any password configured");
    if (what == ASKED_AUTH)
        l->wrong_user = is_wrong;
    else
        l->old_user = is_wrong;
    if (is_wrong)
        keep_refusal(p, c, r);
    if (what == ASKED_AUTH_AGAIN) /* a new connection may have reached another node */
        guard_io_emit(p, c->node, HS_GUARD_EV_ALIVE);
}

static void got_right(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r)
{
    struct lane *l = &p->lanes[c->node];
    l->no_right = hs_reply_is_denial(r);
    if (l->no_right && !l->wrong_user)
        keep_refusal(p, c, r);
    guard_io_emit(p, c->node, HS_GUARD_EV_ALIVE);
}

/* A replica may know its master by another address than the view does, so only a change counts. */
static bool contradicts_view(const struct hs_guard_io *p, hs_ix node,
                             const struct hs_guard_info *old)
{
    const struct hs_guard_info *i = &p->lanes[node].info;
    return i->is_replica != (hs_guard_node(p->guard, node)->kind == HS_GUARD_REPLICA) ||
           (old->master_port != 0 &&
            (i->master_port != old->master_port || strcmp(i->master_ip, old->master_ip) != 0));
}

/* Adds what also depends on the settings. The rule for MISCONF is the servers'. Without the
 * settings, only the reply to a PING shows it. */
static void complete_health(struct lane *l, const struct conn *c, const struct info_extra *x)
{
    struct hs_guard_health *h = &l->info.health;
    const struct hs_guard_io_server *s = &l->status;
    bool stops_writes = s->has_settings ? !l->never_saves && !l->ignores_rdb_error
                                        : strncmp(s->error, "MISCONF", 7) == 0;
    h->has_disk_error = x->has_rdb_error || x->has_aof_error || x->has_rewrite_error;
    h->disk = l->disk;
    h->refuses_writes |= (x->has_rdb_error && stops_writes) || x->has_aof_error;
    h->refuses_clients = s->admission_error[0] != '\0' || s->refuses_connections ||
                         s->refuses_new_tls || s->failed_dials_n >= HS_GUARD_IO_FAILED_DIALS;
    h->links += x->replicas_n;
    h->is_volatile = l->never_saves && !h->has_aof;
    h->syncs_at_once = s->has_settings && hs_guard_io_syncs_at_once(s);
    h->sync_delay_s = s->has_settings ? s->diskless_delay_s : 0;
    if (x->clock_ms != 0) { /* the server read its clock between the request and now */
        h->clock_min_ms = x->clock_ms - hs_clock().mono.ms;
        h->clock_max_ms = x->clock_ms - c->asked_at;
    }
    l->status.health = *h;
    l->status.has_nothing_to_evict =
        l->info.keys == 0 || (l->info.keys > 0 && x->evicts_only_expiring && l->info.expiring == 0);
}

/* A server with an eviction policy answers OOM once nothing is left to evict. */
static void take_ooms(const struct hs_guard_io *p, struct lane *l, int64_t ooms_n)
{
    enum { FRESH_MS = 5000 }; /* the counter is read every two seconds */
    if (l->ooms_n >= 0 && ooms_n > l->ooms_n)
        l->oom_at = p->now;
    l->ooms_n = ooms_n >= 0 ? ooms_n : l->ooms_n;
    l->status.answers_oom = l->oom_at != 0 && p->now - l->oom_at <= FRESH_MS;
}

/* The master's offset was read earlier, so a lower offset is a real lag. A hearsayd node's offset
 * moves only when its store reports one. */
static bool is_stuck(const struct hs_guard_io *p, hs_ix node)
{
    const struct lane *l = &p->lanes[node];
    hs_ix master = hs_guard_node(p->guard, node)->master;
    return master != HS_NIL && l->info.is_replica && l->info.link_up && !l->info.is_hearsayd &&
           l->info.offset == l->status.replication.offset &&
           l->info.history == p->lanes[master].info.history &&
           l->info.offset < p->lanes[master].info.offset;
}

static void take_replication(struct hs_guard_io *p, hs_ix node)
{
    struct lane *l = &p->lanes[node];
    const struct hs_guard_info *i = &l->info;
    if (!is_stuck(p, node))
        l->stuck_at = 0;
    else if (l->stuck_at == 0)
        l->stuck_at = p->now;
    l->status.replication = (struct hs_guard_io_replication){
        .is_known = true,
        .is_replica = i->is_replica,
        .link_up = i->link_up,
        .is_syncing = i->is_syncing,
        .is_loading = i->is_loading,
        .offset = i->offset,
        .heard_s = i->heard_s,
        .good_replicas = i->good_replicas,
        .stuck_ms = l->stuck_at != 0 ? p->now - l->stuck_at : 0,
    };
}

/* Only a later count of the master can prove that its replica lacks keys. The sooner that count
 * follows, the less the writes in between explain. */
static void count_master(struct hs_guard_io *p, hs_ix node)
{
    const struct hs_guard_node *n = hs_guard_node(p->guard, node);
    if (n->kind == HS_GUARD_REPLICA && n->master != HS_NIL && p->lanes[node].info.link_up)
        guard_io_inquire(p,
                         &(struct hs_guard_action){.type = HS_GUARD_ACT_DATA, .node = n->master});
}

/* No proof may rest on a guessed number, so the server counts as one that cannot report now. */
static void drop_report(struct hs_guard_io *p, hs_ix node, const char *field)
{
    struct lane *l = &p->lanes[node];
    snprintf(l->status.error, sizeof(l->status.error), "INFO has no readable number for '%s'",
             field);
    l->status.replication.is_known = false;
    l->info.has_listing = false;
    guard_io_emit(p, node, HS_GUARD_EV_UNFIT);
}

static void got_info(struct hs_guard_io *p, struct conn *c, enum asked what,
                     const struct hs_reply *r)
{
    struct lane *l = &p->lanes[c->node];
    if (r->type == HS_REPLY_ERROR || !l->status.health.has_disk_error ||
        strncmp(l->status.error, "MISCONF", 7) != 0) /* INFO works in spite of MISCONF */
        keep_error(l, r);
    if (r->type == HS_REPLY_ERROR || l->wrong_user) {
        l->status.replication.is_known = false;
        l->denied = l->wrong_user || hs_reply_is_denial(r);
        l->info.has_listing = false;
        if (l->denied && !l->wrong_user && guard_io_is_asked(l->kind))
            keep_refusal(p, c, r);
        guard_io_emit(p, c->node, l->denied ? HS_GUARD_EV_DENIED : HS_GUARD_EV_UNFIT);
        return;
    }
    l->denied = false;
    struct info_extra extra;
    struct hs_guard_info old = l->info;
    bool is_readable = guard_io_parse_info(r, p->conf.is_write, &l->info, &extra);
    if (extra.redis_version != 0)
        c->redis_version = extra.redis_version;
    if (!is_readable) {
        drop_report(p, c->node, extra.unreadable);
        return;
    }
    take_replication(p, c->node);
    take_ooms(p, l, extra.ooms_n);
    l->status.is_hearsayd = l->info.is_hearsayd;
    l->status.needs_replicas = l->info.needs_replicas;
    if (extra.port != 0) /* tcp_port names the plain port if there is one */
        l->status.is_proxied = c->session.transport.tls == NULL && extra.port != l->port;
    if (what == ASKED_MORE)
        return;
    l->status.has_no_replicas =
        !l->info.is_replica && !l->info.is_hearsayd && extra.replicas_n == 0;
    if (what != ASKED_INFO)
        complete_health(l, c, &extra);
    guard_io_trust_info(p, c->node, &extra);
    if (contradicts_view(p, c->node, &old))
        guard_io_refresh(p, c->node);
    struct event e = {.e = {.type = HS_GUARD_EV_INFO, .node = c->node}, .info = l->info};
    e.info.has_settings = what == ASKED_INFO_SETTINGS;
    e.info.settings = l->status.settings;
    guard_io_tell(p, &e);
    if (what == ASKED_INFO_SETTINGS)
        count_master(p, c->node);
    l->info.has_listing = false;
    l->info.keys = l->info.changes = l->info.downs = -1; /* the next reply may lack them */
    if (l->config.state != HS_GUARD_IO_GRANTED) /* a flag from CLUSTER NODES is not refreshed */
        l->status.settings = (struct hs_guard_settings){0};
}

/* Who is no replica any more has won already. */
static bool takes_order(const struct hs_reply *r)
{
    return r->type == HS_REPLY_SIMPLE || hs_reply_contains(r, "to a replica") ||
           hs_reply_contains(r, "to a slave");
}

static void got_order(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r)
{
    struct event e = {.e = {.type = HS_GUARD_EV_ORDERED, .node = c->node}};
    e.e.ok = takes_order(r);
    if (!e.e.ok)
        hs_log(HS_LOG_WARNING, "Guard: a replica refused CLUSTER FAILOVER FORCE: %.*s",
               (int)(r->n < 200 ? r->n : 200), r->text);
    guard_io_tell(p, &e);
}

/* A text is the script's own: CLUSTER FAILOVER says a status, or an error. */
static void got_switch(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r)
{
    char text[HS_SESSION_ERROR_LEN];
    hs_reply_quote(r, text);
    if (r->type == HS_REPLY_BULK)
        guard_io_refused(p, c->node, "the replica stalled, and the command expired");
    else if (!takes_order(r))
        guard_io_refused(p, c->node, text);
}

static void dispatch(struct hs_guard_io *p, struct conn *c, const struct hs_session_request *q,
                     const struct hs_reply *r)
{
    enum asked what = (enum asked)q->kind;
    switch (what) {
    case ASKED_AUTH:
    case ASKED_AUTH_AGAIN:
        got_auth(p, c, what, r);
        break;
    case ASKED_PING:
        guard_io_emit(p, c->node,
                      r->type == HS_REPLY_ERROR && !hs_reply_is_denial(r) ? HS_GUARD_EV_UNFIT
                                                                          : HS_GUARD_EV_ALIVE);
        break;
    case ASKED_SAVE:
        if (r->type == HS_REPLY_SIMPLE || hs_reply_starts(r, "ERR error saving"))
            p->lanes[c->node].disk =
                r->type == HS_REPLY_SIMPLE ? HS_GUARD_DISK_WORKS : HS_GUARD_DISK_FAILS;
        break;
    case ASKED_ERROR:
        keep_error(&p->lanes[c->node], r);
        break;
    case ASKED_INFO:
    case ASKED_INFO_ALL:
    case ASKED_INFO_SETTINGS:
    case ASKED_MORE:
        got_info(p, c, what, r);
        break;
    case ASKED_CONFIG:
    case ASKED_CONFIG_LAST:
        guard_io_settings_reply(p, c, r, what == ASKED_CONFIG_LAST);
        break;
    case ASKED_NODES:
        guard_io_listing_reply(p, c, r);
        break;
    case ASKED_USERS:
        guard_io_users_reply(p, c, r);
        break;
    case ASKED_RIGHT:
        got_right(p, c, r);
        break;
    case ASKED_ANONYMOUS:
        guard_io_emit(p, c->node, HS_GUARD_EV_DENIED);
        break;
    case ASKED_HELLO:
        guard_io_got_hello(p, c, r);
        break;
    case ASKED_GUARD:
        guard_io_got_answer(p, c, q, r);
        break;
    case ASKED_LEASE:
        guard_io_lease_reply(p, c, r);
        break;
    case ASKED_ORDER:
        got_order(p, c, r);
        break;
    case ASKED_CLOCK:
        guard_io_got_clock(p, c->node, r);
        break;
    case ASKED_SWITCH:
        got_switch(p, c, r);
    }
}

/* A member guard meets the servers without slots when it looks for other guards. */
static bool is_from_server(const struct hs_session_request *q, const struct hs_reply *r)
{
    return (q->kind == ASKED_HELLO || q->kind == ASKED_GUARD) && r->type == HS_REPLY_ERROR &&
           (hs_reply_starts(r, "ERR unknown command") || hs_reply_starts(r, "NOAUTH"));
}

void guard_io_reply(struct hs_guard_io *p, struct conn *c, const struct hs_session_request *q,
                    const struct hs_reply *r)
{
    if (!c->has_replied && c->use != USE_TELL)
        guard_io_admission(p, c, r, false);
    if (c->use == USE_ADMISSION)
        return;
    c->has_replied = true;
    p->trust.has_reply |= p->lanes[c->node].is_trusted && p->lanes[c->node].may_log_in;
    p->lanes[c->node].status.link = HS_GUARD_IO_LINK_OK;
    if (q->kind == HS_SESSION_UNASKED)
        return;
    c->heard = p->now;
    guard_io_crash_remove(p, c->node);
    dispatch(p, c, q, r);
    if (p->conf.monitored == NULL && is_from_server(q, r)) /* without a login */
        guard_io_inquire(p, &(struct hs_guard_action){.type = HS_GUARD_ACT_INFO, .node = c->node});
    guard_io_publish(p, c->node);
}
