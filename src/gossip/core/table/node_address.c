/* node_address.c - stores and compares the addresses of nodes. */
#include "table/table.h"

/* Ignores the case of IPv6 hex digits. */
static bool same_ip(const char *a, const char *b)
{
    for (uint32_t i = 0; i < HS_IP_LEN; i++) {
        uint8_t x = (uint8_t)a[i], y = (uint8_t)b[i];
        x |= x >= 'A' && x <= 'F' ? 0x20 : 0;
        y |= y >= 'A' && y <= 'F' ? 0x20 : 0;
        if (x != y)
            return false;
        if (x == '\0')
            break;
    }
    return true;
}

bool core_node_address_is(const struct hs_core *c, uint16_t ix, const char *ip, uint16_t port,
                          uint16_t pport, uint16_t cport)
{
    struct address a = core_known_address(c, ix);

    return a.port == port && a.pport == pport && a.cport == cport && same_ip(a.ip, ip);
}

/* `port` is the TLS port under tls-cluster, else the plain port. `pport` is the other port. */
void core_node_address(struct hs_core *c, uint16_t ix, const char *ip, uint16_t port,
                       uint16_t pport, uint16_t cport)
{
    struct short_address *s = &c->addresses[ix];
    char padded[HS_IP_LEN] = {0};

    for (uint32_t i = 0; i < HS_IP_LEN - 1 && ip[i] != '\0'; i++)
        padded[i] = ip[i];
    *s = (struct short_address){.port = port, .pport = pport, .cport = cport};
    memcpy(s->ip_head, padded, IP_HEAD_LEN);
    if (s->ip_head[IP_HEAD_LEN - 1] != '\0')
        memcpy(c->ip_tails[ix].text, padded + IP_HEAD_LEN, sizeof(struct ip_tail));
    core_cache_encode(c, ix);
    core_node_changed(c, ix);
}
