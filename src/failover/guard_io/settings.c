/* settings.c - the settings of a server that decide whether and how fast it can fail over.
 *
 * Every refused command adds to the server's ACL LOG and error statistics. A server that has not
 * granted CONFIG GET therefore gets a single request, at growing intervals.
 */
#include "guard_io_int.h"

enum { RETRY_FIRST_MS = 30000, RETRY_MAX_MS = 3600000, RETRY_FACTOR = 4 };

/* A guard with an ACL user of its own never asks for a password. Together, these patterns match
 * every name that ends in neither "ass" nor "uth". Redis 6.2 takes one pattern per command. */
static const char *const patterns[] = {"*[^sh]", "*[^s]s", "*[^a]ss", "*[^t]h", "*[^u]th"};

static bool is_due(const struct hs_guard_io *p, const struct permission *m)
{
    return m->state != HS_GUARD_IO_REFUSED || p->now >= m->retry_at;
}

void guard_io_permission_refused(const struct hs_guard_io *p, struct permission *m)
{
    if (!is_due(p, m))
        return; /* another reply to the same batch */
    int64_t ms = m->state == HS_GUARD_IO_REFUSED ? m->retry_ms * RETRY_FACTOR : RETRY_FIRST_MS;
    m->state = HS_GUARD_IO_REFUSED;
    m->retry_ms = hs_min(ms, RETRY_MAX_MS);
    m->retry_at = p->now + m->retry_ms;
}

bool guard_io_listing_request(struct hs_guard_io *p, struct conn *c)
{
    const struct lane *l = &p->lanes[c->node];
    if (l->wrong_user || !is_due(p, &l->listing) || hs_session_is_pending(&c->session, ASKED_NODES))
        return false;
    c->session.transport.replies.max = GUARD_IO_LIST_MAX;
    return guard_io_send(p, c, ASKED_NODES, (const char *const[]){"CLUSTER", "NODES"}, 2);
}

void guard_io_settings_request(struct hs_guard_io *p, struct conn *c)
{
    const struct lane *l = &p->lanes[c->node];
    bool reads_all = p->settings.guard_auth_user[0] == '\0';
    size_t n = reads_all ? 1 : sizeof(patterns) / sizeof(patterns[0]);
    if (l->wrong_user || !is_due(p, &l->config))
        return;
    c->digest = c->login = 0;
    c->has_config_error = false;
    for (size_t i = 0; i < (l->config.state == HS_GUARD_IO_GRANTED ? n : 1); i++)
        guard_io_send(p, c, i + 1 < n ? ASKED_CONFIG : ASKED_CONFIG_LAST,
                      (const char *const[]){"CONFIG", "GET", reads_all ? "*" : patterns[i]}, 3);
}

static uint32_t number(const struct hs_reply *value)
{
    uint64_t n;
    if (!hs_text_number((struct hs_arg){value->text, value->n}, UINT64_MAX, &n))
        return 0;
    return n > INT32_MAX ? INT32_MAX : (uint32_t)n;
}

static void take(struct lane *l, const struct hs_reply *name, const struct hs_reply *value)
{
    struct hs_guard_io_server *s = &l->status;
    bool yes = hs_reply_equals(value, "yes");
    if (hs_reply_equals(name, "cluster-replica-no-failover")) {
        s->settings.knows_no_failover = true;
        s->settings.no_failover = yes;
    } else if (hs_reply_equals(name, "cluster-replica-validity-factor")) {
        s->settings.knows_validity = true;
        s->settings.validity_factor = number(value);
    } else if (hs_reply_equals(name, "replica-read-only")) {
        l->is_read_only = yes;
    } else if (hs_reply_equals(name, "replica-ignore-maxmemory")) {
        s->settings.replica_evicts = !yes;
    } else if (hs_reply_equals(name, "cluster-replica-priority")) {
        s->settings.priority = number(value);
    } else if (hs_reply_equals(name, "cluster-node-timeout")) {
        s->settings.node_timeout_ms = number(value);
    } else if (hs_reply_equals(name, "cluster-manual-failover-timeout")) {
        s->settings.manual_failover_ms = number(value);
    } else if (hs_reply_equals(name, "repl-ping-replica-period")) {
        s->settings.ping_period_s = number(value);
    } else if (hs_reply_equals(name, "repl-diskless-sync")) {
        s->is_diskless = yes;
    } else if (hs_reply_equals(name, "repl-diskless-sync-delay")) {
        s->diskless_delay_s = number(value);
    } else if (hs_reply_equals(name, "min-replicas-to-write")) {
        l->min_replicas = number(value);
    } else if (hs_reply_equals(name, "min-replicas-max-lag")) {
        l->max_lag_s = number(value);
    } else if (hs_reply_equals(name, "appendonly")) {
        s->has_aof = yes;
    } else if (hs_reply_equals(name, "appendfsync")) {
        l->syncs_each_write = hs_reply_equals(value, "always");
    } else if (hs_reply_equals(name, "no-appendfsync-on-rewrite")) {
        l->suspends_syncs = yes;
    } else if (hs_reply_equals(name, "crash-memcheck-enabled")) {
        s->has_memcheck = yes;
    } else if (hs_reply_equals(name, "save")) {
        l->never_saves = value->n == 0;
    } else if (hs_reply_equals(name, "stop-writes-on-bgsave-error")) {
        l->ignores_rdb_error = !yes;
    } else if (hs_reply_equals(name, "repl-diskless-load")) {
        s->flushes_before_load = hs_reply_starts(value, "flush");
        s->settings.stores_syncs = hs_reply_equals(value, "disabled");
    } else if (hs_reply_equals(name, "cluster-databases")) {
        s->settings.databases = number(value);
    } else if (hs_reply_equals(name, "repl-diskless-sync-max-replicas")) {
        s->diskless_replicas_max = number(value);
    }
}

static void take_all(struct hs_guard_io *p, struct conn *c, struct hs_reply pairs)
{
    struct lane *l = &p->lanes[c->node];
    hs_lock_take(p->lock);
    if (c->digest == 0)
        memset(l->values, 0, sizeof(l->values));
    for (struct hs_reply name, value;
         hs_reply_shift(&pairs, &name) && hs_reply_shift(&pairs, &value);) {
        uint64_t term =
            guard_io_digest(p->setting_names, l->values, (struct hs_arg){name.text, name.n},
                            (struct hs_arg){value.text, value.n});
        c->digest += term;
        if (hs_reply_equals(&name, "masteruser") || hs_reply_equals(&name, "masterauth"))
            c->login += term;
        take(l, &name, &value);
    }
    hs_lock_release(p->lock);
}

void guard_io_settings_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r,
                             bool is_last)
{
    struct lane *l = &p->lanes[c->node];
    if (hs_reply_is_denial(r)) {
        guard_io_permission_refused(p, &l->config);
        l->status.has_settings = l->never_saves = false;
        l->status.settings = (struct hs_guard_settings){0};
    }
    c->has_config_error |= r->type != HS_REPLY_ARRAY;
    if (c->has_config_error)
        return;
    if (l->config.state != HS_GUARD_IO_GRANTED)
        l->settings_at = p->now; /* now for the other patterns, and the users */
    l->config.state = HS_GUARD_IO_GRANTED;
    take_all(p, c, *r);
    if (!is_last)
        return;
    l->status.settings.min_replicas = l->max_lag_s > 0 ? l->min_replicas : 0;
    l->status.settings.only_master_deletes = l->is_read_only && !l->status.flushes_before_load;
    l->status.settings.syncs_always = l->syncs_each_write && !l->suspends_syncs;
    l->status.settings.digest = c->digest;
    l->status.settings.login = c->login;
    l->status.has_settings = true;
}
