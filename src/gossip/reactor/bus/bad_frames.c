/* bad_frames.c - counts dropped frames, and logs the first drop per peer and reason.
 *
 * A peer whose frames are dropped is soon suspected of failure, and its own log shows no cause.
 * Peers are identified by address and claimed node ID. The last DROPPERS_MAX peers are remembered.
 * Any host can send bad frames, so at most one line per second is logged.
 */
#include "bus/bus.h"

#include <string.h>

_Static_assert(HS_WIRE_ERRS <= 32, "a bit for each reason");

/* Each text completes the log line "Dropped a TYPE from PEER: ...". */
static const char *const REASONS[HS_WIRE_ERRS] = {
    [HS_WIRE_SIGNATURE] = "it is not a cluster bus message (a client, or TLS on only one side)",
    [HS_WIRE_SHORT] = "it is shorter than its header",
    [HS_WIRE_TOO_LONG] = "it exceeds the size that cluster-nodes-max allows; raise that limit",
    [HS_WIRE_VERSION] = "its protocol version is not supported",
    [HS_WIRE_LIGHT_TYPE] = "its type cannot have a short header",
    [HS_WIRE_LENGTH] = "its length does not match its type",
    [HS_WIRE_COUNT] = "it is too short for its gossip entry count",
    [HS_WIRE_EXTENSION] = "the length of an extension is wrong",
    [HS_WIRE_PAYLOAD] = "the lengths of its parts do not add up",
};

static struct dropper *find(struct hs_reactor *r, const char *ip, const char *id)
{
    for (uint32_t i = 0; i < DROPPERS_MAX; i++) {
        struct dropper *d = &r->droppers[i];
        if (strcmp(d->ip, ip) == 0 && strcmp(d->id, id) == 0)
            return d;
    }
    return NULL;
}

static void remember(struct hs_reactor *r, const char *ip, const char *id, uint32_t reason)
{
    struct dropper *d = find(r, ip, id);

    if (d == NULL) {
        d = &r->droppers[r->droppers_next++ % DROPPERS_MAX];
        *d = (struct dropper){0};
        snprintf(d->ip, sizeof(d->ip), "%s", ip);
        snprintf(d->id, sizeof(d->id), "%s", id);
    }
    d->reasons |= reason;
}

/* Extracts the sender's node ID, or "" if the header is incomplete or has no ID. */
static void sender_of(const uint8_t *frame, size_t n, char id[HS_ID_LEN + 1])
{
    id[0] = '\0';
    if (n < HS_HDR_LEN)
        return;
    for (uint32_t i = 0; i < HS_ID_LEN; i++) {
        char c = (char)frame[HS_OFF_SENDER + i];
        if ((c < '0' || c > '9') && (c < 'a' || c > 'f'))
            c = '\0';
        id[i] = c;
    }
    id[HS_ID_LEN] = '\0';
}

/* Returns the name of the frame's type, or "message" if the type is unreadable. */
static const char *type_of(const uint8_t *frame, size_t n, enum hs_wire_err why)
{
    const char *name = NULL;

    if (why != HS_WIRE_SIGNATURE && n >= HS_FRAME_PEEK) /* the top bit flags a light header */
        name = hs_wire_type_name(hs_get16(frame + HS_OFF_TYPE) & 0x7fff);
    return name == NULL ? "message" : name;
}

static const char *reason_of(enum hs_wire_err why, bool closes)
{
    if (why == HS_WIRE_TOO_LONG && !closes)
        return "its payload exceeds the limit of 1 MiB for published messages";
    return REASONS[why] == NULL ? hs_wire_err_str(why) : REASONS[why];
}

void bad_frame_report(struct hs_reactor *r, const struct conn *c, const uint8_t *frame, size_t n,
                      enum hs_wire_err why, bool closes)
{
    char ip[HS_IP_LEN], id[HS_ID_LEN + 1], more[48];
    uint32_t reason = (uint32_t)1 << why;
    uint16_t port;

    count_add(r->verdicts, (enum net_counter)why, 1);
    conn_address(c->fd, true, ip, sizeof(ip), &port);
    sender_of(frame, n, id);
    const struct dropper *known = find(r, ip, id);
    if ((known != NULL && (known->reasons & reason) != 0) ||
        !net_may_log(r, &r->dropped_limit, more, sizeof(more)))
        return;
    remember(r, ip, id, reason);
    const struct hs_log_field fields[] = {{"peer", ip}, {"node", id}};
    hs_log_with(HS_LOG_WARNING, fields, id[0] == '\0' ? 1 : 2,
                "Dropped a %s from %s%s%s: %s. %s This is logged once per peer and reason; "
                "net_wire_* in INFO hearsay counts every drop.%s",
                type_of(frame, n, why), ip, id[0] == '\0' ? "" : ", node ", id,
                reason_of(why, closes),
                closes ? "The connection was closed."
                       : "The message was ignored. A node whose messages are all "
                         "dropped will be marked as failed.",
                more);
}
