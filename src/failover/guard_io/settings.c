/* settings.c - the settings of a server that decide whether and how fast it can fail over.
 *
 * Every refused command adds to the server's ACL LOG and error statistics. A server that has not
 * granted CONFIG GET therefore gets a single request, at growing intervals.
 */
#include "guard_io_int.h"

enum { RETRY_FIRST_MS = 30000, RETRY_MAX_MS = 3600000, RETRY_FACTOR = 4 };

/* A pattern makes the server scan all its settings, which delays a failover by a millisecond or
 * two. Redis 6.2 takes only one name or pattern per command. No pattern matches a password. */
static const char *const patterns[] = {
    "cluster-*", "repl-*",        "min-replicas-*", "appendonly", "crash-memcheck-enabled",
    "save",      "stop-writes-*", "masteruser"};
static const char *const by_name[] = {
    "CONFIG",
    "GET",
    "cluster-replica-no-failover",
    "cluster-replica-validity-factor",
    "cluster-replica-priority",
    "cluster-node-timeout",
    "cluster-manual-failover-timeout",
    "repl-ping-replica-period",
    "repl-diskless-sync",
    "repl-diskless-load",
    "repl-diskless-sync-delay",
    "min-replicas-to-write",
    "min-replicas-max-lag",
    "appendonly",
    "crash-memcheck-enabled",
    "save",
    "stop-writes-on-bgsave-error",
    "cluster-databases",
    "masteruser",
};

bool guard_io_permission_is_due(const struct hs_guard_io *p, const struct permission *m)
{
    return m->state != HS_GUARD_IO_REFUSED || p->now >= m->retry_at;
}

void guard_io_permission_refused(const struct hs_guard_io *p, struct permission *m)
{
    if (!guard_io_permission_is_due(p, m))
        return; /* another reply to the same batch */
    int64_t ms = m->state == HS_GUARD_IO_REFUSED ? m->retry_ms * RETRY_FACTOR : RETRY_FIRST_MS;
    m->state = HS_GUARD_IO_REFUSED;
    m->retry_ms = ms < RETRY_MAX_MS ? ms : RETRY_MAX_MS;
    m->retry_at = p->now + m->retry_ms;
}

enum { LISTING_MAX = 8 * 1024 * 1024 }; /* bytes kept of one reply; later lines are ignored */

bool guard_io_listing_request(struct hs_guard_io *p, struct conn *c)
{
    const struct lane *l = &p->lanes[c->node];
    if (l->wrong_user || !guard_io_permission_is_due(p, &l->listing) ||
        guard_io_is_pending(c, ASKED_NODES))
        return false;
    c->transport.replies.max = LISTING_MAX;
    return guard_io_send(p, c, ASKED_NODES, (const char *const[]){"CLUSTER", "NODES"}, 2);
}

/* A guard with an ACL user of its own never asks for another user's password. */
static bool has_servers_password(const struct hs_guard_io *p)
{
    return p->settings.guard_auth_user[0] == '\0' && p->settings.guard_auth_pass[0] != '\0';
}

void guard_io_settings_request(struct hs_guard_io *p, struct conn *c)
{
    const struct lane *l = &p->lanes[c->node];
    size_t n = l->config.state == HS_GUARD_IO_GRANTED ? sizeof(patterns) / sizeof(patterns[0]) : 1;
    if (l->wrong_user || !guard_io_permission_is_due(p, &l->config))
        return;
    if (l->config.state == HS_GUARD_IO_GRANTED && has_servers_password(p))
        guard_io_send(p, c, ASKED_CONFIG, (const char *const[]){"CONFIG", "GET", "masterauth"}, 3);
    if (l->major_version >= 7) {
        guard_io_send(p, c, ASKED_CONFIG_LAST, by_name, sizeof(by_name) / sizeof(by_name[0]));
        return;
    }
    for (size_t i = 0; i < n; i++)
        guard_io_send(p, c, i + 1 < n || n == 1 ? ASKED_CONFIG : ASKED_CONFIG_LAST,
                      (const char *const[]){"CONFIG", "GET", patterns[i]}, 3);
}

static uint32_t number(const struct hs_reply *value)
{
    int64_t n = guard_io_number(value->text, value->n);
    return n < 0 ? 0 : n > INT32_MAX ? INT32_MAX : (uint32_t)n;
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
    } else if (hs_reply_equals(name, "crash-memcheck-enabled")) {
        s->has_memcheck = yes;
    } else if (hs_reply_equals(name, "save")) {
        l->never_saves = value->n == 0;
    } else if (hs_reply_equals(name, "stop-writes-on-bgsave-error")) {
        l->ignores_rdb_error = !yes;
    } else if (hs_reply_equals(name, "repl-diskless-load")) {
        s->flushes_before_load = hs_reply_starts(value, "flush");
    } else if (hs_reply_equals(name, "cluster-databases")) {
        s->settings.databases = number(value);
    } else if (hs_reply_equals(name, "masteruser")) {
        l->user_hash = hs_hash(value->text, value->n);
    } else if (hs_reply_equals(name, "masterauth")) {
        l->password_hash = hs_hash(value->text, value->n);
    }
}

void guard_io_settings_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r,
                             bool is_last)
{
    struct lane *l = &p->lanes[c->node];
    struct hs_reply pairs = *r, name, value;
    if (r->type == HS_REPLY_ERROR && guard_io_is_denial(r)) {
        guard_io_permission_refused(p, &l->config);
        l->status.has_settings = false;
        l->status.settings = (struct hs_guard_settings){0};
    }
    if (r->type != HS_REPLY_ARRAY)
        return;
    if (l->config.state != HS_GUARD_IO_GRANTED)
        l->settings_at = p->now; /* now for the other patterns */
    l->config.state = HS_GUARD_IO_GRANTED;
    while (hs_reply_shift(&pairs, &name) && hs_reply_shift(&pairs, &value))
        take(l, &name, &value);
    l->status.settings.min_replicas = l->max_lag_s > 0 ? l->min_replicas : 0;
    if (!has_servers_password(p))
        l->status.settings.login = l->user_hash;
    else if (l->user_hash != 0 && l->password_hash != 0)
        l->status.settings.login = 3 * l->user_hash + l->password_hash;
    l->status.has_settings |= is_last;
}
