/* choice.c - decides when a fleet member changes its address. Pure.
 *
 * A member without a usable address takes the preferred address at once. Any other member moves
 * only when the host has changed, and the preferred address has been steady since. It never moves
 * to an address that a working link has refuted, or merely because it has other seeds.
 */
#include "host_int.h"

#include <stdio.h>
#include <string.h>

enum { ORDER_MS = 1000 }; /* until the member's view shows an order */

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

static struct hs_host_used *remember(struct hs_host_memory *m, const struct hs_host_facts *f,
                                     const char *ip)
{
    struct hs_host_used *used = find_used(m, ip);
    if (used != NULL)
        return used;
    m->used_n += m->used_n < HS_HOST_USED_MAX;
    used = &m->used[m->used_n - 1];
    *used = (struct hs_host_used){.created_cs = created_cs(f, ip)};
    copy(used->ip, ip);
    return used;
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

/* Notes why the member is not at the preferred address, if the host is not the cause. */
static void explain_difference(struct hs_host_memory *m, const struct hs_host_facts *f,
                               const char *preferred)
{
    if (m->taken[0] != '\0' && strcmp(m->taken, f->current) != 0 &&
        f->now_ms - m->taken_at >= ORDER_MS) {
        remember(m, f, m->taken)->is_refuted = strcmp(m->taken, preferred) == 0;
        m->taken[0] = '\0';
    }
    if (f->has_new_seeds && strcmp(m->preferred, f->current) == 0)
        copy(m->ignored, find_used(m, preferred) == NULL ? preferred : "");
}

/* The address at which a member with a usable address belongs. */
static struct hs_host_choice goal(struct hs_host_memory *m, const struct hs_host_facts *f,
                                  struct hs_host_choice preferred, bool is_reason_to_move)
{
    const struct hs_host_used *used = find_used(m, preferred.ip);
    if (is_reason_to_move && is_network(preferred.ip) && strcmp(preferred.ip, m->ignored) != 0 &&
        (used == NULL || !used->is_refuted))
        return preferred;
    struct hs_host_choice c = {.source = f->current_source};
    bool is_configured =
        f->current_source == HS_ADDRESS_BOUND || f->current_source == HS_ADDRESS_ANNOUNCED;
    copy(c.ip, is_configured ? f->current : host_stable(m, f->host, f->current));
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

static bool is_temporary(const struct hs_host_facts *f)
{
    const struct hs_host_address *a = host_find(f->host, f->current);
    return a != NULL && a->is_temporary && f->current_source != HS_ADDRESS_BOUND;
}

struct hs_host_choice hs_host_step(struct hs_host_memory *m, const struct hs_host_facts *f)
{
    bool is_valid = f->has_current && f->current_source != HS_ADDRESS_NONE;
    bool is_usable = is_valid && is_network(f->current), is_reason_to_move;
    if (is_usable)
        remember(m, f, f->current)->is_refuted = false;
    struct hs_host_choice c = prefer(m, f, &is_reason_to_move);
    if (is_usable)
        explain_difference(m, f, c.ip);
    else
        m->ignored[0] = '\0';
    copy(m->preferred, c.ip);
    if (is_usable) {
        c = goal(m, f, c, is_reason_to_move);
        bool is_elsewhere = c.ip[0] != '\0' && strcmp(c.ip, f->current) != 0;
        if (is_elsewhere && !is_steady(m, f, c.ip) && !is_temporary(f))
            return c;
        c.action = is_elsewhere ? HS_HOST_MOVE : HS_HOST_KEEP;
    } else if (is_valid ? is_network(c.ip)
                        : f->current_source != HS_ADDRESS_NONE || c.ip[0] != '\0') {
        c.action = HS_HOST_TAKE;
    }
    m->awaited[0] = '\0';
    if (c.action == HS_HOST_KEEP)
        return c;
    copy(m->taken, is_network(c.ip) ? c.ip : "");
    m->taken_at = f->now_ms;
    if (is_network(c.ip))
        remember(m, f, c.ip);
    return c;
}
