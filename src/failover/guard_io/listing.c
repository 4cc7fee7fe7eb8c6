/* listing.c - requests CLUSTER NODES from a server, and reads the few fields that a guard needs.
 */
#include "guard_io_int.h"

enum {
    LISTING_MAX = 8 * 1024 * 1024, /* bytes kept of one reply; later lines are ignored */
    FIELDS = 9,                    /* the ninth is the first slot range */
};

bool guard_io_listing_request(struct hs_guard_io *p, struct conn *c)
{
    const struct lane *l = &p->lanes[c->node];
    if (l->wrong_user || !guard_io_permission_is_due(p, &l->listing) ||
        guard_io_is_pending(c, ASKED_NODES))
        return false;
    c->transport.replies.max = LISTING_MAX;
    return guard_io_send(p, c, ASKED_NODES, (const char *const[]){"CLUSTER", "NODES"}, 2);
}

static bool has_flag(const struct hs_arg *flags, const char *name)
{
    return memmem(flags->p, flags->n, name, strlen(name)) != NULL;
}

/* "ip:port@cport,hostname" */
static void take_address(const struct hs_arg *field, struct listed *out)
{
    const char *at = memchr(field->p, '@', field->n);
    size_t n = at != NULL ? (size_t)(at - field->p) : field->n;
    const char *colon = memrchr(field->p, ':', n);
    if (colon == NULL || colon - field->p >= HS_IP_LEN)
        return;
    size_t ip_n = (size_t)(colon - field->p);
    memcpy(out->address.ip, field->p, ip_n);
    out->address.port = (uint16_t)guard_io_number(colon + 1, n - ip_n - 1);
}

static bool parse_line(const char *p, const char *end, struct listed *out)
{
    struct hs_arg fields[FIELDS];
    uint32_t n = 0;
    while (n < FIELDS && p < end) {
        const char *blank = memchr(p, ' ', (size_t)(end - p));
        fields[n++] = (struct hs_arg){p, (size_t)((blank != NULL ? blank : end) - p)};
        p = blank != NULL ? blank + 1 : end;
    }
    if (n < FIELDS - 1 || fields[0].n != HS_ID_LEN)
        return false;
    *out = (struct listed){
        .is_myself = has_flag(&fields[2], "myself"),
        .no_failover = has_flag(&fields[2], "nofailover"),
        .has_slots = n == FIELDS && fields[8].n > 0 && fields[8].p[0] >= '0' &&
                     fields[8].p[0] <= '9' && has_flag(&fields[2], "master"),
    };
    memcpy(out->id.hex, fields[0].p, HS_ID_LEN);
    take_address(&fields[1], out);
    return true;
}

bool guard_io_listing_next(struct hs_reply *rest, struct listed *out)
{
    const char *end;
    while ((end = memchr(rest->text, '\n', rest->n)) != NULL) {
        const char *line = rest->text;
        rest->n -= (size_t)(end + 1 - line);
        rest->text = end + 1;
        if (parse_line(line, end, out))
            return true;
    }
    return false;
}

bool guard_io_listing_self(const struct hs_reply *r, struct listed *out)
{
    struct hs_reply rest = *r;
    while (guard_io_listing_next(&rest, out))
        if (out->is_myself)
            return true;
    return false;
}
