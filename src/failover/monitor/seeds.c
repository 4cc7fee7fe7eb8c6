/* seeds.c - the addresses of the `monitor` directive.
 *
 * Seeds are polled often while the panel needs them, and otherwise only to notice that one has
 * left the cluster. All guards have the same seeds, so that must be rare in a large cluster.
 */
#include "monitor_int.h"

#include <netdb.h>
#include <string.h>

enum {
    NEEDED_MS = 500,
    RETRY_MS = 250,
    REFUSED_MS = 2000, /* a refused login is recorded in the server's ACL log */
    CHECK_MS = 3000,
    CHECK_MS_PER_NODE = 50,
};

/* A node with certificates tries TLS first, then plain text. There is no such fallback once TLS has
 * worked, or if tls-cluster says that the network is not to be trusted with the password. */
static bool may_try_plain(const struct hs_monitor *m, const struct source *s)
{
    return !s->has_spoken_tls && !(m->own.conf.tls_cluster && source_sends_password(m, s->ip));
}

void seeds_failed(struct hs_monitor *m, struct source *s)
{
    bool lacks_tls = s->session.transport.state == HS_TRANSPORT_HANDSHAKING;
    bool was_answering = s->view != NULL;
    if (s->state == SOURCE_IDLE) /* servers close idle clients; the next attempt tells more */
        s->why[0] = '\0';
    s->tries_plain = lacks_tls && may_try_plain(m, s);
    s->attempts += !was_answering && !s->tries_plain;
    s->failed_at = m->now.mono;
    m->is_stale = m->is_stale || s->attempts <= 1;
    monitor_count(m, HS_MONITOR_POLL_ERRORS);
    source_close(s);
}

static bool has_address(const struct addresses *found, const char *ip)
{
    for (uint32_t i = 0; i < found->n; i++)
        if (strcmp(found->ips[i], ip) == 0)
            return true;
    return false;
}

static void open_seed(struct hs_monitor *m, struct source *s, const struct addresses *found)
{
    if (found->n == 0) {
        if (found->error != 0)
            source_fail(s, false, "the name cannot be resolved (%s)", gai_strerror(found->error));
        return;
    }
    memcpy(s->ip, found->ips[s->attempts % found->n], sizeof(s->ip));
    s->port = s->seed->port;
    s->is_tls = m->wiring.tls != NULL && !s->tries_plain;
    if (!source_open(m, s, 0))
        seeds_failed(m, s);
}

static int64_t pause_ms(const struct hs_monitor *m, const struct source *s, bool is_needed)
{
    if (s->state == SOURCE_CLOSED && s->is_refusal && !s->tries_plain)
        return REFUSED_MS;
    if (s->state == SOURCE_CLOSED)
        return is_needed ? RETRY_MS : CHECK_MS;
    if (is_needed)
        return NEEDED_MS;
    int64_t ms = (int64_t)m->known->topo->nodes_n * CHECK_MS_PER_NODE;
    return ms > CHECK_MS ? ms : CHECK_MS;
}

static void step(struct hs_monitor *m, struct source *s, bool is_needed)
{
    struct addresses found;
    int64_t max_age_ms = s->is_ours ? RESOLVER_FRESH_MS : RESOLVER_URGENT_MS;
    resolver_get(&m->resolver, s->seed->name, max_age_ms, m->now.mono, &found);
    if (s->state == SOURCE_IDLE && !has_address(&found, s->ip))
        source_close(s);
    s->is_wanted = s->is_wanted && is_needed;
    bool is_ok = true;
    if (s->state == SOURCE_CLOSED && monitor_since(m, s->failed_at) >= pause_ms(m, s, is_needed))
        open_seed(m, s, &found);
    else if (s->state == SOURCE_IDLE && monitor_since(m, s->asked_at) >= pause_ms(m, s, is_needed))
        is_ok = source_poll(m, s);
    else
        is_ok = panel_poll_wanted(m, s);
    if (!is_ok)
        seeds_failed(m, s);
}

void seeds_step(struct hs_monitor *m)
{
    bool is_needed = m->known == NULL || panel_needs_seeds(m);
    for (struct source *s = &m->sources[SEATS]; s < &m->sources[m->sources_n]; s++)
        step(m, s, is_needed);
}
