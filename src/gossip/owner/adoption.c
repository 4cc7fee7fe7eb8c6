/* adoption.c - gives an accepted bus connection to a reactor, unless bus-allow refuses it. */
#include "owner_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* A peer whose address equals the socket's local address is on this host, and skips bus-allow. */
static bool is_welcome(const struct hs_owner *o, const struct hs_conn_up *up)
{
    return strcmp(up->peer_ip, up->local_ip) == 0 || hs_conf_bus_allows(&o->conf, up->peer_ip);
}

/* Logs a refused peer, together with the command that would admit it. */
static void deny(struct hs_owner *o, const struct hs_conn_up *up)
{
    char now[HS_RANGES_MAX * HS_RANGE_LEN], more[48] = "";
    uint32_t dropped;
    o->counters[HS_OWNER_BUS_DENIED]++;
    if (!owner_bucket_take(&o->denied, o->now.mono.ms, &dropped)) {
        o->counters[HS_OWNER_NOTES_DROPPED]++;
        return;
    }
    hs_conf_get(&o->conf, hs_conf_find("bus-allow", strlen("bus-allow")), now, sizeof(now));
    if (dropped > 0)
        snprintf(more, sizeof(more), " [%" PRIu32 " more were not logged]", dropped);
    hs_log_with(HS_LOG_WARNING, &(struct hs_log_field){"peer", up->peer_ip}, 1,
                "Refused a cluster bus connection from %s: bus-allow is '%.300s', which does not "
                "include that address. If it is a node of this cluster: CONFIG SET bus-allow "
                "\"%.300s%s%s/%s\", the same "
                "in the configuration file, or its network instead; or 'tls-cluster yes'.%s",
                up->peer_ip, now, o->conf.bus_allow.automatic ? "private" : now,
                now[0] == '\0' ? "" : " ", up->peer_ip, strchr(up->peer_ip, ':') ? "128" : "32",
                more);
}

void owner_adopt(struct hs_owner *o, const struct hs_in *in)
{
    bool is_denied = !is_welcome(o, in->up);

    owner_troubles_accepted(o, in->up, is_denied);
    if (is_denied) {
        deny(o, in->up);
        hs_free(in->up);
        close(in->number);
        return;
    }
    uint32_t r = hs_net_reactor_for(o->net, in->up->peer_ip);
    hs_free(in->up);

    struct hs_out out = {
        .adopt = {.kind = HS_OUT_ADOPT, .fd = in->number, .listener = (enum hs_listen)in->dial}};
    if (owner_port_push(&o->ports[r], &out))
        return;
    o->counters[HS_OWNER_REFUSALS]++;
    close(in->number);
}
