/* contacts.c - the addresses through which a fleet member finds its fleet without a seed (rule 3).
 *
 * The contacts come from nodes.conf and from reaped members. When the list is full, the oldest
 * contact is dropped.
 */
#include "core_int.h"

enum {
    SAVED_MAX = 16,                    /* keeps nodes.conf within one disk block */
    ISOLATED_DIALS = 3,                /* parallel attempts of an isolated node */
    PAUSE_MS_MAX = 10000,              /* longest pause between an isolated node's attempts */
    PAUSE_MS_PER_MEMBER = 1000,        /* so the whole fleet makes about one attempt a second */
    LIFETIME_MS = 72 * 60 * 60 * 1000, /* a partition over a weekend heals without a seed */
};

static void drop(struct fleet *f, uint32_t i)
{
    memmove(&f->contacts[i], &f->contacts[i + 1], (--f->contacts_n - i) * sizeof(f->contacts[0]));
}

static void add(struct hs_core *c, const struct contact *contact)
{
    struct fleet *f = &c->fleet;

    if (contact->ip[0] == '\0' || contact->cport == 0)
        return;
    for (uint32_t i = f->contacts_n; i-- > 0;)
        if (f->contacts[i].cport == contact->cport && strcmp(f->contacts[i].ip, contact->ip) == 0)
            drop(f, i);
    if (f->contacts_n == HS_CONTACTS_MAX) {
        COUNT(c, contacts_full);
        drop(f, 0);
    }
    f->contacts[f->contacts_n] = *contact;
    f->contacts[f->contacts_n++].added_at = c->now.mono.ms;
}

static struct contact contact_of(const struct hs_core *c, uint16_t ix)
{
    const uint8_t *entry = cache_of(c, ix);
    struct contact contact = {.id = c->hot[ix].id,
                              .port = hs_get16(entry + HS_G_PORT),
                              .cport = hs_get16(entry + HS_G_CPORT)};

    hs_wire_ip(entry + HS_G_IP, contact.ip);
    return contact;
}

void core_contact_add(struct hs_core *c, uint16_t ix, bool is_urgent)
{
    struct contact contact = contact_of(c, ix);

    contact.is_urgent = is_urgent;
    add(c, &contact);
}

void core_contacts_load(struct hs_core *c, const struct hs_topo *boot)
{
    for (uint32_t i = 1; i < boot->nodes_n; i++) {
        const struct hs_topo_node *n = &boot->nodes[i];
        struct contact contact = {.id = n->id,
                                  .port = c->conf.tls_cluster ? n->tls_port : n->port,
                                  .cport = n->cport,
                                  .is_urgent = true};
        memcpy(contact.ip, n->ip, HS_IP_LEN);
        if ((n->flags & HS_NODE_FAIL) == 0 || c->fleet.contacts_n < HS_CONTACTS_MAX)
            add(c, &contact);
    }
}

bool core_is_contact(const struct hs_core *c, const uint8_t *id)
{
    for (uint32_t i = 0; i < c->fleet.contacts_n; i++)
        if (memcmp(c->fleet.contacts[i].id.hex, id, HS_ID_LEN) == 0)
            return true;
    return false;
}

/* ---- dialling ---- */

/* Starts a handshake. MEET waits for the peer's ID, as another cluster may own the address now. */
static void meet(struct hs_core *c, const struct contact *contact)
{
    uint16_t ix = core_handshake_start(c, contact->ip, contact->port, contact->cport, 0);

    if (ix != NIL16)
        c->past[ix].meet = MEET_CONTACT;
}

static void drop_obsolete(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    for (uint32_t i = f->contacts_n; i-- > 0;)
        if (core_index_find(c, f->contacts[i].id.hex) != NIL16 ||
            c->now.mono.ms - f->contacts[i].added_at > LIFETIME_MS)
            drop(f, i);
}

/* Returns whether the contact was urgent. */
static bool meet_next(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    for (uint32_t i = f->contacts_n; i-- > 0;) {
        if (f->contacts[i].is_urgent) {
            f->contacts[i].is_urgent = false;
            meet(c, &f->contacts[i]);
            return true;
        }
    }
    if (f->contacts_n > 0) /* members start at different contacts */
        meet(c, &f->contacts[(f->process + f->contact_ix++) % f->contacts_n]);
    return false;
}

void core_contacts_dial(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    int64_t beat_ms = core_mesh_beat_ms(c);
    bool is_isolated = f->life == HS_LIFE_JOINING, is_urgent = false;

    if (!is_isolated)
        drop_obsolete(c);
    for (uint32_t n = 0; n < (is_isolated ? ISOLATED_DIALS : 1) && n < f->contacts_n; n++)
        is_urgent = meet_next(c);
    if (is_urgent)
        f->dial_pause_ms = beat_ms;
    else if (is_isolated)
        f->dial_pause_ms = sooner(2 * f->dial_pause_ms + beat_ms, PAUSE_MS_MAX);
    else
        f->dial_pause_ms =
            (int64_t)PAUSE_MS_PER_MEMBER * later(c->members.n - (int64_t)c->mesh.down_n, 3);
    f->dial_at =
        c->now.mono.ms + f->dial_pause_ms / 2 + hs_prng_below(&c->prng, (uint32_t)f->dial_pause_ms);
}

/* ---- nodes.conf ---- */

static void show(const struct hs_core *c, struct contact contact, struct hs_topo *t)
{
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if (memcmp(&t->nodes[i].id, &contact.id, HS_ID_LEN) == 0)
            return;
    if (contact.ip[0] == '\0' || t->nodes_n > SAVED_MAX)
        return;
    HS_ASSERT(t->nodes_n < t->nodes_max);
    struct hs_topo_node *n = &t->nodes[t->nodes_n++];

    *n = (struct hs_topo_node){.id = contact.id,
                               .flags = HS_NODE_MASTER,
                               .master = HS_TOPO_NONE,
                               .port = c->conf.tls_cluster ? 0 : contact.port,
                               .tls_port = c->conf.tls_cluster ? contact.port : 0,
                               .cport = contact.cport};
    n->hostname = n->nodename = n->client_ipv4 = n->client_ipv6 = n->zone = "";
    memcpy(n->ip, contact.ip, HS_IP_LEN);
}

/* Lists the members after this node in ID order, so a fleet's nodes.conf files form a ring. */
static void show_members(const struct hs_core *c, bool are_alive, struct hs_topo *t)
{
    uint32_t rank = core_member_rank(c, SELF);

    for (uint32_t k = 1; k < c->members.n && t->nodes_n <= SAVED_MAX; k++) {
        uint16_t ix = c->members.nodes[(rank + k) % c->members.n];
        if (core_mesh_is_alive(c, ix) == are_alive)
            show(c, contact_of(c, ix), t);
    }
}

/* Appends the addresses that the next start tries. */
void core_contacts_show(const struct hs_core *c, struct hs_topo *t)
{
    show_members(c, true, t);
    show_members(c, false, t);
    for (uint32_t i = c->fleet.contacts_n; i-- > 0;)
        show(c, c->fleet.contacts[i], t);
}
