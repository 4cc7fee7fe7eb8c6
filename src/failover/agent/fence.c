/* fence.c - owns the agent's table, and sends it commands.
 *
 * Length: the table, its pin and the commands share one lock and one netlink socket.
 */
#include "fence.h"

#include "reserve.h"
#include "sockets.h"

#include "hearsay/lease.h"
#include "hearsay/sync.h"

#include <errno.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

enum { READBACK_TRIES = 4 }; /* a transaction of another program disturbs a dump */

_Static_assert(HS_AGENT_FOR_MAX <= 1 << (32 - HS_LEASE_TAG_BITS), "a key of `terms` has 32 bits");

struct fence {
    int command_fd, own_port_fd;
    int claims[HS_AGENT_FOR_MAX];
    uint32_t claims_n;
    uint32_t ticket_base; /* random, so that an earlier process's tickets never match */
    struct hs_lock *lock; /* of the rest; only the commands' thread changes `rules` */
    struct mnl_socket *nl;
    struct ruleset rules;
    struct exemption exemptions[HS_AGENT_FOR_MAX];
    bool has_exemptions; /* until then, those of an earlier process stay */
    bool is_intact;      /* as of `generation` */
    uint32_t generation;
    uint64_t fingerprint;
    bool is_pinned;
    uint16_t pins_n; /* starts at a random number, and names the pin */
};

/* ---- the table ---- */

/* -EAGAIN: other programs kept changing their tables. */
static int read_back(struct fence *f, uint64_t *fingerprint, uint32_t *generation)
{
    for (int i = 0; i < READBACK_TRIES; i++) {
        uint32_t after = 0;
        int err = readback_generation(f->nl, generation);
        if (err == 0)
            err = readback_fingerprint(f->nl, &f->rules, fingerprint);
        if (err == 0)
            err = readback_generation(f->nl, &after);
        if (err != 0 || after == *generation)
            return err;
    }
    return -EAGAIN;
}

static bool verify(struct fence *f)
{
    uint64_t fingerprint = 0;
    uint32_t generation = 0;
    if (!f->is_intact ||
        (readback_generation(f->nl, &generation) == 0 && generation == f->generation))
        return f->is_intact;
    int err = read_back(f, &fingerprint, &generation);
    if (err == -EAGAIN)
        return true; /* the next call looks again, and every command checks its own rule */
    f->is_intact = err == 0 && fingerprint == f->fingerprint;
    f->generation = generation;
    return f->is_intact;
}

/* After a transaction of ours, with its result. */
static int remember(struct fence *f, int err)
{
    if (err == 0)
        err = read_back(f, &f->fingerprint, &f->generation);
    f->is_intact = err == 0;
    return err;
}

static int install(struct fence *f)
{
    int err = ruleset_install(f->nl, &f->rules, false);
    /* An object with one of our names has another type. */
    if (err == -EEXIST || err == -EOPNOTSUPP || err == -EINVAL)
        err = ruleset_install(f->nl, &f->rules, true);
    if (err == 0 && f->has_exemptions)
        err = ruleset_exempt(f->nl, &f->rules, f->exemptions, HS_AGENT_FOR_MAX);
    return remember(f, err);
}

static struct ruleset pin_of(const struct fence *f)
{
    struct ruleset pin = f->rules;
    size_t n = strlen(pin.name);
    snprintf(pin.name + n, sizeof(pin.name) - n, "_pin%u", f->pins_n);
    pin.is_pin = true;
    return pin;
}

static void unpin(struct fence *f)
{
    struct ruleset pin = pin_of(f);
    f->is_pinned = ruleset_remove(f->nl, &pin) != 0 && f->is_pinned;
}

/* A pin without the current exemptions would cut the replicas off. */
static void install_pin(struct fence *f)
{
    struct ruleset pin = pin_of(f);
    f->is_pinned = ruleset_install(f->nl, &pin, false) == 0 || f->is_pinned;
    if (f->is_pinned && ruleset_exempt(f->nl, &pin, f->exemptions, HS_AGENT_FOR_MAX) != 0)
        unpin(f);
}

bool fence_pin(struct fence *f)
{
    hs_lock_take(f->lock);
    bool is_due = !f->is_pinned && f->has_exemptions;
    if (is_due) {
        f->pins_n++;
        install_pin(f);
    }
    bool is_new = is_due && f->is_pinned;
    hs_lock_release(f->lock);
    return is_new;
}

void fence_unpin(struct fence *f)
{
    hs_lock_take(f->lock);
    if (f->is_pinned)
        unpin(f);
    hs_lock_release(f->lock);
}

bool fence_verify(struct fence *f)
{
    hs_lock_take(f->lock);
    bool is_intact = verify(f);
    hs_lock_release(f->lock);
    return is_intact;
}

int fence_repair(struct fence *f)
{
    hs_lock_take(f->lock);
    int err = install(f);
    hs_lock_release(f->lock);
    return err;
}

int fence_exempt(struct fence *f, const struct exemption v[HS_AGENT_FOR_MAX])
{
    int err = 0;
    hs_lock_take(f->lock);
    if (memcmp(f->exemptions, v, sizeof(f->exemptions)) != 0) {
        memcpy(f->exemptions, v, sizeof(f->exemptions));
        f->has_exemptions = true;
        if (verify(f)) /* otherwise the repair installs them */
            err = remember(f, ruleset_exempt(f->nl, &f->rules, v, HS_AGENT_FOR_MAX));
        if (f->is_pinned)
            install_pin(f);
    }
    hs_lock_release(f->lock);
    return err;
}

int fence_remove(struct fence *f)
{
    hs_lock_take(f->lock);
    int err = ruleset_remove(f->nl, &f->rules);
    hs_lock_release(f->lock);
    return err;
}

uint32_t fence_enforced_ms(struct fence *f, uint16_t port)
{
    hs_lock_take(f->lock);
    uint32_t ms = readback_enforced_ms(f->nl, &f->rules, port);
    hs_lock_release(f->lock);
    return ms;
}

uint32_t fence_term_tag(struct fence *f, uint32_t server)
{
    hs_lock_take(f->lock);
    uint32_t tag = readback_term_tag(f->nl, &f->rules, server);
    hs_lock_release(f->lock);
    return tag;
}

/* ---- commands ---- */

static bool send_command(const struct fence *f, struct command *c)
{
    memcpy(c->secret, f->rules.secret, sizeof(c->secret));
    return send(f->command_fd, c, sizeof(*c), 0) < 0 && errno == EPERM;
}

static bool send_for_ports(const struct fence *f, struct command *c, const struct ports *ports)
{
    bool ok = true;
    for (uint32_t i = 0; i < ports->n; i++) {
        c->port = htons(ports->v[i]);
        ok = send_command(f, c) && ok;
    }
    return ok;
}

static struct command with_ticket(const struct fence *f, enum command_verb verb, uint32_t server,
                                  uint64_t ticket)
{
    struct command c = {.verb = (uint8_t)verb};
    HS_ASSERT(server < HS_AGENT_FOR_MAX);
    for (uint32_t tier = 0; tier < RULESET_TIERS; tier++)
        c.tickets[tier] = (uint32_t)(f->ticket_base +
                                     (ticket * HS_AGENT_FOR_MAX + server) * RULESET_TIERS + tier);
    return c;
}

bool fence_ticket(struct fence *f, uint32_t server, uint64_t ticket)
{
    struct command c = with_ticket(f, COMMAND_TICKET, server, ticket);
    return send_command(f, &c);
}

bool fence_open(struct fence *f, uint32_t server, uint64_t ticket, const struct ports *ports)
{
    struct command c = with_ticket(f, COMMAND_OPEN, server, ticket);
    return send_for_ports(f, &c, ports);
}

/* The duration is part of a rule. A damaged table is left to fence_repair(), so that the damage
 * is noticed. */
static bool set_extension(struct fence *f, uint32_t server, uint32_t ms)
{
    hs_lock_take(f->lock);
    f->rules.extend_ms[server] = ms;
    bool ok = verify(f) && remember(f, ruleset_install(f->nl, &f->rules, false)) == 0;
    if (f->is_pinned)
        install_pin(f);
    hs_lock_release(f->lock);
    return ok;
}

bool fence_extend(struct fence *f, uint32_t server, uint32_t ms, uint32_t term_tag,
                  const struct ports *ports)
{
    HS_ASSERT(server < HS_AGENT_FOR_MAX);
    HS_ASSERT(ms > 0);
    if (f->rules.extend_ms[server] != ms && !set_extension(f, server, ms))
        return false;
    struct command c = {.verb = COMMAND_EXTEND,
                        .server = (uint8_t)server,
                        .term = term_tag * HS_AGENT_FOR_MAX + server};
    return send_for_ports(f, &c, ports);
}

bool fence_lift(struct fence *f, uint32_t server, uint32_t term_tag, const struct ports *ports)
{
    return send_for_ports(
        f, &(struct command){.verb = COMMAND_LIFT, .term = term_tag * HS_AGENT_FOR_MAX + server},
        ports);
}

/* ---- start and end ---- */

static int claim(struct fence *f, uint16_t port)
{
    int fd = reserve_fence(port);
    if (fd >= 0)
        f->claims[f->claims_n++] = fd;
    return fd < 0 ? fd : 0;
}

static int prepare(struct fence *f)
{
    f->lock = hs_lock_create();
    if (f->lock == NULL)
        return -ENOMEM;
    if (getrandom(f->rules.secret, sizeof(f->rules.secret), 0) < 0 ||
        getrandom(&f->ticket_base, sizeof(f->ticket_base), 0) < 0)
        return -errno;
    f->pins_n = (uint16_t)f->ticket_base;
    f->command_fd = reserve_command_socket(&f->rules.command_port);
    if (f->command_fd < 0)
        return f->command_fd;
    f->own_port_fd = reserve_source_port(&f->rules.own_port);
    return f->own_port_fd < 0 ? f->own_port_fd : 0;
}

static void explain(int err, char *why, size_t why_n)
{
    if (err == -EPERM)
        snprintf(why, why_n,
                 "this process lacks CAP_NET_ADMIN. Set AmbientCapabilities=CAP_NET_ADMIN in the "
                 "systemd unit, or add NET_ADMIN to the container's capabilities");
    else if (err == -EAFNOSUPPORT || err == -EACCES)
        snprintf(why, why_n,
                 "netlink sockets are forbidden (%s). Allow AF_NETLINK, for example in "
                 "RestrictAddressFamilies= of the systemd unit",
                 strerror(-err));
    else
        snprintf(why, why_n,
                 "the kernel refused the rules (%s). They need Linux 5.4 or later with the modules "
                 "nf_tables and nft_reject_inet",
                 strerror(-err));
}

/* A reply that is held back must never follow a demotion, so the agent must be able to end its
 * connection. */
static int install_first(struct fence *f)
{
    f->rules.resets_clients = sockets_can_reset();
    int err = install(f);
    if (err != -EPERM || !f->rules.resets_clients)
        return err;
    f->rules.resets_clients = false;
    return install(f);
}

/* An earlier process may have had fewer ports, so its table may be named after any of them. True if
 * such a table exists. */
static bool name_table(const uint16_t *ports, uint32_t ports_n, char name[RULESET_NAME_LEN])
{
    struct mnl_socket *nl = netlink_open(NETLINK_NETFILTER);
    uint16_t lowest = UINT16_MAX;
    bool is_left = false;
    for (uint32_t i = 0; i < ports_n && !is_left; i++) {
        lowest = ports[i] < lowest ? ports[i] : lowest;
        snprintf(name, RULESET_NAME_LEN, "hearsay_%u", ports[i]);
        is_left = nl != NULL && readback_table(nl, name) == 0;
    }
    if (!is_left)
        snprintf(name, RULESET_NAME_LEN, "hearsay_%u", lowest);
    if (nl != NULL)
        mnl_socket_close(nl);
    return is_left;
}

bool fence_is_left(const uint16_t *ports, uint32_t ports_n)
{
    char name[RULESET_NAME_LEN];
    return name_table(ports, ports_n, name);
}

static bool start(struct fence *f, const uint16_t *ports, uint32_t ports_n, char *why, size_t why_n)
{
    int err = 0;
    for (uint32_t i = 0; i < ports_n && err == 0; i++) {
        err = claim(f, ports[i]);
        if (err == -EADDRINUSE) {
            return hs_refuse(why, why_n,
                             "another agent already fences port %u. Stop that agent first",
                             ports[i]);
        }
    }
    name_table(ports, ports_n, f->rules.name);
    if (err == 0)
        err = prepare(f);
    if (err != 0) {
        return hs_refuse(why, why_n, "cannot open its Unix socket, or its sockets on 127.0.0.1: %s",
                         strerror(-err));
    }
    f->nl = netlink_open(NETLINK_NETFILTER);
    err = f->nl != NULL ? install_first(f) : -errno;
    if (err != 0) {
        explain(err, why, why_n);
        return false;
    }
    snprintf(why, why_n, "the rules are installed, but the kernel does not run them");
    return fence_ticket(f, 0, 0);
}

struct fence *fence_create(const uint16_t *ports, uint32_t ports_n, uint32_t lease_ms, char *why,
                           size_t why_n)
{
    HS_ASSERT(ports_n > 0);
    HS_ASSERT(ports_n <= HS_AGENT_FOR_MAX);
    struct fence *f = hs_alloc(sizeof(*f));
    if (f == NULL) {
        snprintf(why, why_n, "out of memory");
        return NULL;
    }
    f->command_fd = f->own_port_fd = -1;
    f->rules.lease_ms = lease_ms;
    if (start(f, ports, ports_n, why, why_n))
        return f;
    fence_destroy(f);
    return NULL;
}

void fence_destroy(struct fence *f)
{
    if (f == NULL)
        return;
    for (uint32_t i = 0; i < f->claims_n; i++)
        close(f->claims[i]);
    if (f->command_fd >= 0)
        close(f->command_fd);
    if (f->own_port_fd >= 0)
        close(f->own_port_fd);
    if (f->nl != NULL)
        mnl_socket_close(f->nl);
    if (f->lock != NULL)
        hs_lock_destroy(f->lock);
    hs_free(f);
}

const char *fence_table(const struct fence *f)
{
    return f->rules.name;
}

bool fence_resets_clients(const struct fence *f)
{
    return f->rules.resets_clients;
}

uint16_t fence_own_port(const struct fence *f)
{
    return f->rules.own_port;
}
