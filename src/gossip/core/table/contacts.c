/* contacts.c - the addresses of former members, from nodes.conf and from removals.
 *
 * When the list is full, the oldest contact is dropped.
 */
#include "table/table.h"

void core_contact_drop(struct contacts *f, uint32_t i)
{
    memmove(&f->v[i], &f->v[i + 1], (--f->n - i) * sizeof(f->v[0]));
}

void core_contact_put(struct hs_core *c, const struct contact *contact)
{
    struct contacts *f = &c->contacts;

    if (contact->ip[0] == '\0' || contact->cport == 0)
        return;
    for (uint32_t i = f->n; i-- > 0;)
        if (f->v[i].cport == contact->cport && strcmp(f->v[i].ip, contact->ip) == 0)
            core_contact_drop(f, i);
    if (f->n == HS_CONTACTS_MAX) {
        COUNT(c, contacts_full);
        core_contact_drop(f, 0);
    }
    f->v[f->n] = *contact;
    f->v[f->n++].added_at = c->now.mono.ms;
}

struct contact core_contact_of(const struct hs_core *c, uint16_t ix)
{
    struct address address = core_known_address(c, ix);
    struct contact contact = {.id = c->hot[ix].id, .port = address.port, .cport = address.cport};

    memcpy(contact.ip, address.ip, HS_IP_LEN);
    return contact;
}

void core_contact_add(struct hs_core *c, uint16_t ix, bool is_urgent)
{
    struct contact contact = core_contact_of(c, ix);

    contact.is_urgent = contact.is_awaited = is_urgent;
    core_contact_put(c, &contact);
}

static void reverse(struct contacts *f)
{
    for (uint32_t i = 0; i < f->n / 2; i++) {
        struct contact early = f->v[i];
        f->v[i] = f->v[f->n - 1 - i];
        f->v[f->n - 1 - i] = early;
    }
}

/* The file starts with the best contacts. Those become the newest, which are tried first. */
void core_contacts_load(struct hs_core *c, const struct hs_topo *boot)
{
    for (uint32_t i = 1; i < boot->nodes_n; i++) {
        const struct hs_topo_node *n = &boot->nodes[i];
        struct contact contact = {.id = n->id,
                                  .port = c->conf.tls_cluster ? n->tls_port : n->port,
                                  .cport = n->cport,
                                  .is_urgent = true,
                                  .is_awaited = (n->flags & HS_NODE_FAIL) == 0};
        memcpy(contact.ip, n->ip, HS_IP_LEN);
        if ((n->flags & HS_NODE_FAIL) == 0 || c->contacts.n < HS_CONTACTS_MAX)
            core_contact_put(c, &contact);
    }
    reverse(&c->contacts);
}

bool core_is_contact(const struct hs_core *c, const uint8_t *id)
{
    for (uint32_t i = 0; i < c->contacts.n; i++)
        if (memcmp(c->contacts.v[i].id.hex, id, HS_ID_LEN) == 0)
            return true;
    return false;
}
