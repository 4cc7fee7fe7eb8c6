/* peers.c - the guards and agents that a guard knows, and the failovers that they ordered. */
#include "cluster.h"

#include <inttypes.h>
#include <string.h>

enum { PEERS_SHOWN = 12 };

static const char *name_of(const struct cluster *c, const char *id)
{
    for (const struct node *n = c->nodes; n < c->nodes + c->nodes_n; n++)
        if (strcmp(n->id, id) == 0)
            return n->address;
    for (uint32_t i = 0; i < c->report.peers_n; i++)
        if (strcmp(c->report.peers[i].id, id) == 0)
            return c->report.peers[i].address;
    return id;
}

void peers_print_failover(const struct cluster *c, const char *label, const char *node)
{
    for (uint32_t i = 0; i < c->report.failovers_n; i++) {
        const struct failover *f = &c->report.failovers[i];
        if (node != NULL && strcmp(f->master, node) != 0 && strcmp(f->replica, node) != 0)
            continue;
        say_line(PLAIN, "%sguard %s told %s to replace %s, %s ago", label, name_of(c, f->guard),
                 name_of(c, f->replica), name_of(c, f->master), duration_text(f->ago_ms));
        return;
    }
}

/* Those with a problem, then the guards, then the agents. */
static int rank_of(const struct peer *p)
{
    return strcmp(p->state, "ok") != 0 ? 0 : peer_is_guard(p) ? 1 : 2;
}

bool peer_is_guard(const struct peer *p)
{
    return strcmp(p->role, "agent") != 0 && strcmp(p->role, "member") != 0;
}

void peers_print(const struct report *r, bool all)
{
    struct table t;
    uint32_t shown = 0;
    table_init(&t, WORDS("GUARD/AGENT", "NAME", "ADDRESS", "ROLE", "STATE", "SERVERS"));
    for (int rank = 0; rank < 3; rank++) {
        for (const struct peer *p = r->peers; p < r->peers + r->peers_n; p++) {
            if (rank_of(p) != rank || (!all && shown == PEERS_SHOWN))
                continue;
            shown++;
            table_add(&t, PLAIN, "%.*s", SHORT_ID, p->id);
            table_add(&t, PLAIN, "%s", p->name);
            table_add(&t, PLAIN, "%s", p->address);
            table_add(&t, PLAIN, "%s", p->role);
            table_add(&t, rank == 0 ? RED : GREEN, "%s", p->state);
            table_add(&t, PLAIN, "%.0" PRId64, p->servers); /* nothing for 0 */
        }
    }
    say_end();
    table_print(&t);
    if (shown < r->peers_n)
        say_line(PLAIN, "... and %u more. Use --all to list them.", r->peers_n - shown);
}

void peers_json(const struct report *r)
{
    json_open("members", '[');
    for (uint32_t i = 0; i < r->peers_n; i++) {
        const struct peer *p = &r->peers[i];
        json_open(NULL, '{');
        json_string("id", p->id);
        json_string("name", p->name[0] != '\0' ? p->name : NULL);
        json_string("address", p->address);
        json_string("role", p->role);
        json_string("state", p->state);
        json_number("servers", p->servers);
        json_close('}');
    }
    json_close(']');
    json_open("failovers", '[');
    for (uint32_t i = 0; i < r->failovers_n; i++) {
        json_open(NULL, '{');
        json_string("guard", r->failovers[i].guard);
        json_string("master", r->failovers[i].master);
        json_string("replica", r->failovers[i].replica);
        json_number("ago_ms", r->failovers[i].ago_ms);
        json_close('}');
    }
    json_close(']');
}
