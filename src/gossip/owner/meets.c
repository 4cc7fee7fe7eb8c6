/* meets.c - logs why a CLUSTER MEET failed.
 *
 * As in Redis, the command replies OK before connecting, so only the log can report a failure. The
 * line gives the address, the error and the usual cause: a bus port other than port + 10000. Only
 * the last OWNER_MEETS_MAX commands are tracked.
 */
#include "owner_int.h"

#include "hearsay/link_facts.h"

#include <string.h>

void owner_meet_asked(struct hs_owner *o, const struct hs_cmd *cmd)
{
    struct owner_meet *m = &o->meets[o->meets_n++ % OWNER_MEETS_MAX];

    *m = (struct owner_meet){.port = cmd->meet.port, .cport = cmd->meet.cport, .node = HS_NIL};
    memcpy(m->ip, cmd->meet.ip, sizeof(m->ip));
}

static struct owner_meet *meet_of(struct hs_owner *o, hs_ix node)
{
    for (uint32_t i = 0; i < OWNER_MEETS_MAX; i++)
        if (o->meets[i].port != 0 && o->meets[i].node == node)
            return &o->meets[i];
    return NULL;
}

void owner_meet_dialed(struct hs_owner *o, const char *ip, uint16_t cport, hs_ix node)
{
    for (uint32_t i = 0; i < OWNER_MEETS_MAX; i++) {
        struct owner_meet *m = &o->meets[i];
        if (m->port != 0 && m->node == HS_NIL && m->cport == cport && strcmp(m->ip, ip) == 0)
            m->node = node;
    }
}

void owner_meet_failed(struct hs_owner *o, hs_ix node, const struct hs_in_dial_failed *failure)
{
    struct owner_meet *m = meet_of(o, node);

    if (m == NULL)
        return;
    bool is_stalled = failure->outcome == HS_DIAL_SHED || failure->outcome == HS_DIAL_HUNG;
    if (is_stalled && !m->is_stalled)
        hs_log_with(HS_LOG_NOTICE, &(struct hs_log_field){"peer", m->ip}, 1,
                    "CLUSTER MEET %s %u: port %u accepted the connection, but did not finish the "
                    "TLS handshake. That node is overloaded or does not use tls-cluster. Retrying "
                    "for up to 5 minutes.",
                    m->ip, (unsigned)m->port, (unsigned)m->cport);
    m->is_stalled = is_stalled;
    m->error = hs_links_error_text(failure->outcome, failure->err);
}

static struct owner_meet *meet_at(struct hs_owner *o, const char *ip, uint16_t cport)
{
    for (uint32_t i = 0; i < OWNER_MEETS_MAX; i++) {
        struct owner_meet *m = &o->meets[i];
        if (m->port != 0 && m->cport == cport && strcmp(m->ip, ip) == 0)
            return m;
    }
    return NULL;
}

bool owner_meet_told(struct hs_owner *o, const struct hs_action *a)
{
    if (a->note.what == HS_NOTE_HANDSHAKE_DONE && a->note.node != HS_NIL) {
        struct owner_meet *done = meet_of(o, a->note.node);
        if (done != NULL)
            *done = (struct owner_meet){0};
    }
    if (a->note.what != HS_NOTE_MEET_UNANSWERED || a->note.ip_size == 0)
        return false;
    struct owner_meet *m = meet_at(o, (const char *)o->acts.bytes + a->note.ip_off, a->note.port);
    if (m == NULL)
        return false;
    hs_log_with(HS_LOG_NOTICE, &(struct hs_log_field){"peer", m->ip}, 1,
                "CLUSTER MEET %s %u reached no node: tried its cluster bus at port %u: %s. If the "
                "bus uses another port, give that port as the third argument: CLUSTER MEET %s %u "
                "BUS-PORT.",
                m->ip, (unsigned)m->port, (unsigned)m->cport,
                m->error == NULL ? "no node answered" : m->error, m->ip, (unsigned)m->port);
    *m = (struct owner_meet){0};
    return true;
}
