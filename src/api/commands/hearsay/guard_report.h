/* guard_report.h - the lines of HEARSAY GUARD CHECK.
 */
#ifndef COMMANDS_GUARD_REPORT_H
#define COMMANDS_GUARD_REPORT_H

#include "commands_int.h"

/* BAD means that a failover could not happen now. */
#define CHECK_OK "ok   "
#define CHECK_ADVICE "ok, but "
#define CHECK_BAD "BAD  "

enum {
    CHECK_NAME_LEN = HS_IP_LEN + 8,
    CHECK_SHOWN_MAX = 8, /* nodes with the same problem; the rest are counted */
};

/* "ip:port", or the id of a node without an address. */
static inline const char *check_name(const struct hs_guard_node *n, char out[CHECK_NAME_LEN])
{
    if (n->ip[0] == '\0')
        snprintf(out, CHECK_NAME_LEN, "%.*s", HS_ID_LEN, n->id.hex);
    else
        snprintf(out, CHECK_NAME_LEN, "%s:%u", n->ip,
                 (unsigned)(n->port != 0 ? n->port : n->tls_port));
    return out;
}

/* One line for each setting or condition that some servers have. */
void commands_guard_check_servers(struct call *c, struct text *t);
/* Which masters a lease protects, and why the others have none. */
void commands_guard_check_leases(struct call *c, struct text *t);

#endif
