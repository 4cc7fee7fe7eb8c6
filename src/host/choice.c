/* choice.c - decides when a fleet member should change its address. Pure.
 *
 * A member without a usable address takes the preferred address at once. Any other member only gets
 * a proposal, once the preferred address has been steady. Other seeds alone cause no proposal.
 */
#include "host_int.h"

#include <stdio.h>
#include <string.h>

static bool is_network(const char *ip)
{
    return ip[0] != '\0' && !hs_wire_ip_is_loopback(ip);
}

static void copy(char to[HS_IP_LEN], const char *ip)
{
    snprintf(to, HS_IP_LEN, "%s", ip);
}

static struct hs_host_used *find_used(struct hs_host_memory *m, const char *ip)
{
    for (uint32_t i = 0; i < m->used_n; i++)
        if (strcmp(m->used[i].ip, ip) == 0)
            return &m->used[i];
    return NULL;
}

static uint32_t created_cs(const struct hs_host_facts *f, const char *ip)
{
    const struct hs_host_address *a = host_find(f->host, ip);
    return a != NULL ? a->created_cs : UINT32_MAX;
}

static void remember(struct hs_host_memory *m, const struct hs_host_facts *f, const char *ip)
{
    if (find_used(m, ip) != NULL)
        return;
    m->used_n += m->used_n < HS_HOST_USED_MAX;
    m->used[m->used_n - 1].created_cs = created_cs(f, ip);
    copy(m->used[m->used_n - 1].ip, ip);
}

/* The routes towards members stand in for those towards seeds, but they change with the members.
 * They therefore only lead back to an earlier address. */
static struct hs_host_choice prefer(struct hs_host_memory *m, const struct hs_host_facts *f,
                                    bool *is_reason_to_move)
{
    bool is_virtual;
    struct hs_host_choice c = host_prefer(m, f, f->seeds, f->seeds_n, &is_virtual);
    *is_reason_to_move = !is_virtual;
    if (is_network(c.ip) || !is_network(f->current))
        return c;
    c = host_prefer(m, f, f->members, f->members_n, &is_virtual);
    const struct hs_host_used *used = find_used(m, c.ip), *current = find_used(m, f->current);
    *is_reason_to_move = used != NULL && used < current;
    return c;
}

/* The address at which a member with a usable address belongs. */
static struct hs_host_choice goal(struct hs_host_memory *m, const struct hs_host_facts *f,
                                  struct hs_host_choice preferred, bool is_reason_to_move)
{
    if (f->has_new_seeds && strcmp(m->preferred, f->current) == 0)
        copy(m->ignored, find_used(m, preferred.ip) == NULL ? preferred.ip : "");
    if (is_reason_to_move && is_network(preferred.ip) && strcmp(preferred.ip, m->ignored) != 0)
        return preferred;
    struct hs_host_choice c = {.source = f->current_source};
    bool is_configured =
        f->current_source == HS_ADDRESS_BOUND || f->current_source == HS_ADDRESS_ANNOUNCED;
    copy(c.ip,
         is_configured ? f->current : host_stable(m, f->host, f->current, HOST_ANY_INTERFACE));
    return c;
}

/* An address that has left and returned between two steps has a new creation time. */
static bool is_steady(struct hs_host_memory *m, const struct hs_host_facts *f, const char *ip)
{
    if (strcmp(m->awaited, ip) != 0 || m->awaited_created_cs != created_cs(f, ip)) {
        copy(m->awaited, ip);
        m->awaited_created_cs = created_cs(f, ip);
        m->awaited_at = f->now_ms;
    }
    return f->now_ms - m->awaited_at >= HS_HOST_STEADY_MS;
}

static struct hs_host_choice propose(struct hs_host_memory *m, const struct hs_host_facts *f,
                                     struct hs_host_choice c)
{
    bool was_proposed = m->is_proposed;
    bool is_elsewhere = c.ip[0] != '\0' && strcmp(c.ip, f->current) != 0;
    if (!is_elsewhere)
        m->awaited[0] = '\0';
    m->is_proposed = is_elsewhere && is_steady(m, f, c.ip);
    if (!m->is_proposed)
        c.ip[0] = '\0';
    c.action = m->is_proposed || was_proposed ? HS_HOST_PROPOSE : HS_HOST_KEEP;
    return c;
}

/* A loopback or temporary address gives way only to a network address. A loss is reported once. */
static struct hs_host_choice take(struct hs_host_memory *m, const struct hs_host_facts *f,
                                  struct hs_host_choice c)
{
    bool has_source = f->current_source != HS_ADDRESS_NONE;
    m->ignored[0] = m->awaited[0] = '\0';
    m->is_proposed = false;
    if (has_source && f->has_current && c.ip[0] == '\0' && is_network(f->current)) {
        copy(c.ip, host_stable(m, f->host, f->current, HOST_SAME_INTERFACE));
        c.source = f->current_source;
    }
    if (has_source && f->has_current ? is_network(c.ip) : has_source || c.ip[0] != '\0')
        c.action = HS_HOST_TAKE;
    if (is_network(c.ip))
        remember(m, f, c.ip);
    return c;
}

struct hs_host_choice hs_host_step(struct hs_host_memory *m, const struct hs_host_facts *f)
{
    bool is_usable = host_has_usable_address(f), is_reason_to_move;
    if (is_usable)
        remember(m, f, f->current);
    struct hs_host_choice preferred = prefer(m, f, &is_reason_to_move);
    struct hs_host_choice c =
        is_usable ? propose(m, f, goal(m, f, preferred, is_reason_to_move)) : take(m, f, preferred);
    copy(m->preferred, preferred.ip);
    return c;
}
