/* bus_access.c - applies bus-allow to accepted connections, to dials and to open links. */
#include "owner_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* A peer whose address equals the socket's local address is on this host, and skips bus-allow. */
static bool is_welcome(const struct hs_owner *o, const char *peer_ip, const char *local_ip)
{
    return strcmp(peer_ip, local_ip) == 0 || hs_conf_bus_allows(&o->conf, peer_ip);
}

/* Logs an excluded peer, together with the command that would admit it. */
static void deny(struct hs_owner *o, const char *what, const char *ip)
{
    char now[HS_RANGES_MAX * HS_RANGE_LEN], more[48] = "";
    bool is_auto = o->conf.bus_allow.automatic;
    uint32_t dropped;
    o->counters[HS_OWNER_BUS_DENIED]++;
    if (!owner_bucket_take(&o->denied, o->now.mono.ms, &dropped)) {
        o->counters[HS_OWNER_NOTES_DROPPED]++;
        return;
    }
    hs_conf_get(&o->conf, hs_conf_find("bus-allow", strlen("bus-allow")), now, sizeof(now));
    if (dropped > 0)
        snprintf(more, sizeof(more), " [%" PRIu32 " more were not logged]", dropped);
    hs_log_with(HS_LOG_WARNING, &(struct hs_log_field){"peer", ip}, 1,
                "%s %s: bus-allow is '%.300s', which does not include that address. If it is a "
                "node of this cluster: CONFIG SET bus-allow \"%.300s%s%s/%s\", the same in the "
                "configuration file, or its network instead%s.%s",
                what, ip, now, is_auto ? "private" : now, now[0] == '\0' ? "" : " ", ip,
                strchr(ip, ':') ? "128" : "32", is_auto ? "; or 'tls-cluster yes'" : "", more);
}

bool owner_may_dial(struct hs_owner *o, const char *ip)
{
    if (hs_conf_may_dial(&o->conf.bus_allow, ip))
        return true;
    deny(o, "Did not connect to the cluster bus at", ip);
    return false;
}

bool owner_may_keep(struct hs_owner *o, const struct hs_link_up *ends)
{
    if (is_welcome(o, ends->peer_ip, ends->local_ip) ||
        (ends->outbound && hs_conf_may_dial(&o->conf.bus_allow, ends->peer_ip)))
        return true;
    deny(o, "Closed the cluster bus link with", ends->peer_ip);
    return false;
}

/* Evidence for troubles.c. A connection from this host counts only after an invitation, because all
 * members may share the host. */
static void note_accepted(struct hs_owner *o, const struct hs_conn_up *up, bool is_denied)
{
    struct troubles *t = &o->troubles;

    if (is_denied) {
        t->shown.denied_ms = o->now.mono.ms;
        memcpy(t->shown.denied_ip, up->peer_ip, HS_IP_LEN);
    }
    t->accepted_ms = o->now.mono.ms;
    if (strcmp(up->peer_ip, up->local_ip) != 0 || t->port == PORT_INVITED)
        t->port = PORT_REACHED;
}

void owner_adopt(struct hs_owner *o, const struct hs_in *in)
{
    bool is_denied = !is_welcome(o, in->accepted.about->peer_ip, in->accepted.about->local_ip);

    note_accepted(o, in->accepted.about, is_denied);
    if (is_denied) {
        deny(o, "Refused a cluster bus connection from", in->accepted.about->peer_ip);
        hs_free(in->accepted.about);
        close(in->accepted.fd);
        return;
    }
    uint32_t r = hs_net_reactor_for(o->net, in->accepted.about->peer_ip);
    hs_free(in->accepted.about);

    struct hs_out out = {.adopt = {.kind = HS_OUT_ADOPT,
                                   .fd = in->accepted.fd,
                                   .listener = (enum hs_listen)in->accepted.listener}};
    if (owner_port_push(&o->ports[r], &out))
        return;
    o->counters[HS_OWNER_REFUSALS]++;
    close(in->accepted.fd);
}
