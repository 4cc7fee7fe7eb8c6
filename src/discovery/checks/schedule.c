/* schedule.c - decides when one check is probed, and what follows from its results. */
#include "checks_int.h"

#include "hearsay/catalog.h"
#include "hearsay/published.h"

enum {
    TIMEOUT_MS = 2000,
    ADDRESS_RETRY_MS = 100, /* a joining node learns its address from the first peer */
};

/* A flapping check is logged once, until it passes again. */
void schedule_log(struct check *c)
{
    char buf[HS_CHECK_ERROR_SIZE];
    const struct hs_definition *d = c->instance;
    const char *address = d->address[0] != '\0' ? d->address : "this node's address";
    if (c->is_flapping && c->damping.announced != HS_CHECK_PASSED)
        return;
    c->is_flapping = c->damping.is_damped;
    if (strcmp(c->instance->name, HS_REGISTRY_MEMBER) == 0 &&
        c->damping.announced == HS_CHECK_PASSED)
        hs_log(HS_LOG_NOTICE, "The check %s of this node is passing.", c->id);
    else if (strcmp(c->instance->name, HS_REGISTRY_MEMBER) == 0)
        hs_log(HS_LOG_WARNING, "The check %s of this node is failing for all instances: %s.", c->id,
               hs_services_error(c->damping.announced, buf));
    else if (c->damping.announced == HS_CHECK_PASSED)
        hs_log(HS_LOG_NOTICE, "The service %s on port %u is passing. Instance: %s at %s.", d->name,
               d->port, d->id, address);
    else
        hs_log(HS_LOG_WARNING, "The service %s at %s is failing: %s. Instance: %s at %s, port %u.",
               d->name, c->probe.target[0] != '\0' ? c->probe.target : c->id,
               hs_services_error(c->damping.announced, buf), d->id, address, d->port);
}

/* A fleet member that has just started shows its saved address, until it has chosen an address. */
static bool knows_address(const struct hs_topo *t)
{
    const char *ip = t->nodes[0].ip;
    return t->has_list ||
           (ip[0] != '\0' && (!t->is_fleet || t->local_ip[0] != '\0' || hs_address_is_local(ip)));
}

/* A check uses the address that consumers get, so a service that listens elsewhere fails. If this
 * host does not own that address, as behind NAT, the check must not reach the host that does. */
static bool read_address(const struct hs_checks *k, char ip[HS_IP_LEN])
{
    const struct hs_published *p = hs_snapshot_begin(k->conf.snapshot, k->conf.reader);
    bool is_known = p != NULL && knows_address(p->topo);
    if (is_known) {
        const char *announced = hs_catalog_address(p->topo, 0), *local = p->topo->local_ip;
        snprintf(ip, HS_IP_LEN, "%s",
                 hs_address_is_local(announced) ? announced
                 : hs_address_is_local(local)   ? local
                                                : p->topo->lone_ip);
    }
    hs_snapshot_end(k->conf.snapshot, k->conf.reader);
    return is_known;
}

/* The time at which the instance is due for removal, or INT64_MAX. */
static int64_t deadline_of(const struct check *c)
{
    return c->failing_at != 0 && c->deregister_ms != 0 ? c->failing_at + c->deregister_ms
                                                       : INT64_MAX;
}

/* `seen_at` is the latest time at which `result` is known to be true. The mere passing of time
 * removes no instance. */
static void note_result(struct hs_checks *k, struct check *c, uint16_t result, int64_t seen_at,
                        int64_t now)
{
    bool fails = hs_services_is_critical(result) && hs_services_is_critical(c->damping.announced);
    if (fails != (c->failing_at != 0)) {
        c->failing_at = fails ? now : 0;
        hs_registry_note_failure(k->registry, c->target, c->failing_at);
    }
    if (seen_at >= deadline_of(c) &&
        hs_registry_reap(k->registry, c->instance->id, c->target, &c->failing_at))
        hs_log(HS_LOG_WARNING, "Deregistered the instance %s: its check %s has failed for %lld s.",
               c->instance->id, c->id, (long long)(c->deregister_ms / 1000));
}

static void log_shortage(const struct check *c, bool is_unsent)
{
    hs_log(HS_LOG_WARNING,
           "Cannot check the service %s: %s. A passing instance stays in rotation for %d s. %s. "
           "Instance: %s.",
           c->instance->name,
           is_unsent ? "the resolver does not answer"
                     : "this node lacks file descriptors or memory, or its host lacks ports",
           STAND_IN_MS / 1000,
           is_unsent ? "Check /etc/resolv.conf"
                     : "Raise 'ulimit -n' or net.ipv4.ip_local_port_range",
           c->instance->id);
}

/* An operator who takes an instance out of rotation may restart it at will. */
static bool is_out_of_rotation(const struct hs_checks *k, const struct check *c)
{
    const struct hs_published *p = hs_snapshot_begin(k->conf.snapshot, k->conf.reader);
    bool is_drained = p != NULL && p->topo->nodes[0].is_drained;
    hs_snapshot_end(k->conf.snapshot, k->conf.reader);
    return is_drained || c->instance->is_in_maintenance;
}

void schedule_await(struct check *c, int64_t now)
{
    c->awaited_at = now;
    if (hs_services_is_critical(c->damping.announced) && !damping_is_counting(&c->damping))
        c->next_at = hs_min(c->next_at, c->started_at + RETRY_MIN_MS);
}

/* An early probe follows only a failure that is announced, so it hastens no threshold. */
static void plan_next(struct check *c, uint16_t result, int64_t now)
{
    if (result == HS_CHECK_PASSED || hs_services_is_warning(result))
        c->awaited_at = 0;
    if (c->awaited_at != 0 && !c->is_starved && hs_services_is_critical(c->damping.announced))
        c->next_at = hs_min(c->next_at, now + evidence_retry_ms(now - c->awaited_at));
    if (c->unproved_at != 0 && damping_keeps(&c->damping))
        c->next_at = hs_min(c->next_at, c->unproved_at + STAND_IN_MS);
    c->next_at = hs_min(c->next_at, deadline_of(c));
}

/* The reply of a passing probe explains nothing, and would only cost time and memory. */
static void keep_output(struct hs_checks *k, struct check *c, uint16_t result)
{
    struct hs_output *o = &c->probe.output;
    if (result == HS_CHECK_PASSED)
        o->n = 0;
    if (o->n > 0 || c->has_output)
        hs_registry_note_output(k->registry, c->target, o);
    c->has_output = o->n > 0;
}

static void end_probe(struct hs_checks *k, struct check *c, uint16_t result, int64_t now)
{
    bool is_starved = result == CHECK_UNSENT || result == HS_CHECK_NO_RESOURCES;
    enum addresses addresses = c->probe.addresses_state;
    probe_close(&c->probe, &k->transfers);
    c->probe.used_answer = c->probe.answer;
    if (atomic_load(&k->ignores_probes))
        return;
    if (is_starved && !c->is_starved)
        log_shortage(c, result == CHECK_UNSENT);
    c->is_starved = is_starved;
    if (c->is_inherited && !c->is_starved) {
        c->is_inherited = false;
        hs_saved_file_mark(&k->results.file, 0);
    }
    if (evidence_is_proof(result, addresses))
        c->unproved_at = 0;
    else if (c->unproved_at == 0)
        c->unproved_at = now;
    keep_output(k, c, result);
    result = evidence_weigh(&c->damping, result, addresses, now - c->unproved_at);
    if (damping_step(&c->damping, c->thresholds, result)) {
        schedule_log(c);
        k->must_announce = true;
    }
    if (c->damping.flaps > 0 && is_out_of_rotation(k, c))
        c->damping.flaps = 0;
    note_result(k, c, result, c->started_at, now);
    if (result == HS_CHECK_PASSED)
        hs_registry_note_pass(k->registry, c->target);
    plan_next(c, result, now);
}

/* Resets the check if the member's address has changed, because a result belongs to one address. */
static void follow_address(struct hs_checks *k, struct check *c, const char *ip)
{
    if (c->own_ip[0] == '\0' || strcmp(ip, c->own_ip) == 0)
        return;
    probe_close(&c->probe, &k->transfers);
    c->damping = (struct damping){.announced = HS_CHECK_PENDING};
    c->is_flapping = false;
    c->own_ip[0] = '\0';
    c->next_at = c->failing_at = c->unproved_at = 0;
    schedule_await(c, hs_clock().mono.ms);
    hs_registry_note_failure(k->registry, c->target, 0);
    k->must_announce = true;
}

void schedule_follow_move(struct hs_checks *k)
{
    char ip[HS_IP_LEN];
    if (!read_address(k, ip))
        return;
    for (uint32_t i = 0; i < k->n; i++)
        follow_address(k, k->v[i], ip);
}

static uint16_t send_probe(struct hs_checks *k, struct check *c, bool may_use_loopback, int64_t now)
{
    const struct hs_definition *d = c->instance;
    c->timeout_at = now + hs_fields_ms(c->fields, "timeout=", TIMEOUT_MS);
    c->probe.may_use_loopback = may_use_loopback;
    return probe_start(&c->probe, &k->transfers, c->fields,
                       d->address[0] != '\0' ? d->address : c->own_ip, d->port);
}

/* A firewall, or the address translation of a container's port, may stop a connection from the
 * loopback address. Only a probe from the usual address can therefore fail. */
static bool needs_usual_source(const struct probe *p, uint16_t result, int64_t now)
{
    return p->loopback_until != 0 &&
           (result == CHECK_RUNS ? now >= p->loopback_until : result != HS_CHECK_PASSED);
}

static uint16_t start_probe(struct hs_checks *k, struct check *c, int64_t now)
{
    const struct hs_definition *d = c->instance;
    char ip[HS_IP_LEN] = "";
    if (d->address[0] == '\0' && probe_needs_host(c->fields) && !read_address(k, ip)) {
        c->next_at = now + ADDRESS_RETRY_MS;
        return CHECK_RUNS;
    }
    follow_address(k, c, ip);
    memcpy(c->own_ip, ip, sizeof(ip));
    c->started_at = now;
    c->next_at = now + c->interval_ms;
    return send_probe(k, c, true, now);
}

void schedule_advance(struct hs_checks *k, struct check *c, bool is_ready, int64_t now)
{
    uint16_t result = CHECK_RUNS;
    if (c->ttl_ms != 0) {
        if (now >= c->next_at)
            c->next_at = hs_registry_expire(k->registry, c->target, now);
        note_result(k, c, c->damping.announced, now, now);
    } else if (c->probe.state == PROBE_RESOLVING) {
        result = transfer_resolve(&c->probe, &k->transfers, c->fields, now >= c->timeout_at);
        /* The resolver's time is not the service's fault. */
        if (c->probe.state != PROBE_RESOLVING &&
            (c->probe.redirects_n == 0 || now >= c->timeout_at))
            c->timeout_at = now + hs_fields_ms(c->fields, "timeout=", TIMEOUT_MS);
    } else if (c->probe.state != PROBE_IDLE) {
        result = probe_continue(&c->probe, &k->transfers, c->fields, is_ready);
        if (result == CHECK_RUNS && now >= c->timeout_at)
            result = probe_time_out(&c->probe);
    } else if (now >= c->next_at) {
        result = start_probe(k, c, now);
    }
    if (needs_usual_source(&c->probe, result, now)) {
        probe_close(&c->probe, &k->transfers);
        result = send_probe(k, c, false, now);
    }
    if (result != CHECK_RUNS)
        end_probe(k, c, result, now);
}

int64_t schedule_next_at(const struct check *c)
{
    if (c->ttl_ms != 0)
        return hs_min(c->next_at, deadline_of(c));
    if (c->probe.loopback_until != 0)
        return hs_min(c->timeout_at, c->probe.loopback_until);
    return c->probe.state == PROBE_IDLE ? c->next_at : c->timeout_at;
}
