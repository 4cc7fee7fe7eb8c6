/* cluster_nodes.c - reads the lines of a reply to CLUSTER NODES.
 *
 * nodes.conf has similar lines and a parser of its own, which keeps more and refuses more.
 */
#include "hearsay/server_text.h"

#include "hearsay/node_line.h"

#include <string.h>

static bool small_number(struct hs_arg text, uint16_t max, uint16_t *out)
{
    uint64_t v = 0;
    bool ok = hs_text_number(text, max, &v);
    *out = (uint16_t)v;
    return ok;
}

bool hs_text_id(struct hs_arg text, struct hs_node_id *id)
{
    if (text.n != HS_ID_LEN || !hs_wire_id_valid((const uint8_t *)text.p))
        return false;
    memcpy(id->hex, text.p, HS_ID_LEN);
    return true;
}

static uint16_t flags_of(struct hs_arg words)
{
    uint16_t flags = 0;
    while (words.n > 0) {
        struct hs_arg word = hs_text_cut(&words, ',');
        flags |= hs_node_flag_parse(word.p, word.n);
    }
    return flags;
}

static void host(struct hs_arg text, char *out, size_t out_n)
{
    size_t n = text.n < out_n && hs_is_made_of(text.p, text.n, ".:-_%") ? text.n : 0;
    memcpy(out, text.p, n);
    out[n] = '\0';
}

/* An IPv6 address has no brackets, so the port follows the last colon. */
static bool address(struct hs_arg field, struct hs_nodes_line *out)
{
    struct hs_arg bus = hs_text_cut(&field, ',');
    struct hs_arg client = hs_text_cut(&bus, '@');
    const char *colon = memrchr(client.p, ':', client.n);
    if (colon == NULL)
        return false;
    struct hs_arg ip = {client.p, (size_t)(colon - client.p)};
    host(ip, out->ip, sizeof(out->ip));
    host(hs_text_cut(&field, ','), out->hostname, sizeof(out->hostname));
    return small_number((struct hs_arg){colon + 1, client.n - ip.n - 1}, UINT16_MAX, &out->port) &&
           small_number(bus, UINT16_MAX, &out->cport);
}

/* FIRST or FIRST-LAST */
static bool slot_range(struct hs_arg item, struct hs_nodes_slots *out)
{
    struct hs_arg first = hs_text_cut(&item, '-');
    out->kind = HS_SLOTS_OWNED;
    return small_number(first, HS_SLOTS - 1, &out->first) &&
           small_number(item.n > 0 ? item : first, HS_SLOTS - 1, &out->last) &&
           out->first <= out->last;
}

/* [SLOT->-ID] or [SLOT-<-ID] */
static bool open_slot(struct hs_arg item, struct hs_nodes_slots *out)
{
    hs_text_cut(&item, '[');
    bool has_slot = slot_range(hs_text_cut(&item, '-'), out);
    struct hs_arg arrow = hs_text_cut(&item, '-');
    out->kind = hs_text_is(arrow, ">") ? HS_SLOTS_MIGRATING : HS_SLOTS_IMPORTING;
    return has_slot && (hs_text_is(arrow, ">") || hs_text_is(arrow, "<")) &&
           hs_text_id(hs_text_cut(&item, ']'), &out->peer);
}

bool hs_nodes_next_slots(struct hs_nodes_line *line, struct hs_nodes_slots *out)
{
    while (line->slots.n > 0) {
        struct hs_arg item = hs_text_cut(&line->slots, ' ');
        if (hs_text_starts(item, "[") ? open_slot(item, out) : slot_range(item, out))
            return true;
    }
    return false;
}

/* Returns NULL, or what is wrong with the line. */
static const char *parse_line(struct hs_arg line, struct hs_nodes_line *out)
{
    uint64_t ping, pong;
    if (!hs_text_id(hs_text_cut(&line, ' '), &out->id))
        return "invalid node ID";
    if (!address(hs_text_cut(&line, ' '), out))
        return "invalid address";
    out->flags = flags_of(hs_text_cut(&line, ' '));
    if ((out->flags & HS_NODE_MASTER) != 0 && (out->flags & HS_NODE_SLAVE) != 0)
        return "both master and replica";
    out->has_master = hs_text_id(hs_text_cut(&line, ' '), &out->master);
    if (!hs_text_number(hs_text_cut(&line, ' '), INT64_MAX, &ping) ||
        !hs_text_number(hs_text_cut(&line, ' '), INT64_MAX, &pong) ||
        !hs_text_number(hs_text_cut(&line, ' '), UINT64_MAX, &out->config_epoch))
        return "invalid time or epoch";
    out->ping_sent_ms = (int64_t)ping;
    out->pong_received_ms = (int64_t)pong;
    struct hs_arg link = hs_text_cut(&line, ' ');
    out->is_connected = hs_text_is(link, "connected");
    if (!out->is_connected && !hs_text_is(link, "disconnected"))
        return "invalid link state";
    out->slots = line;
    for (out->slots_n = 0; line.n > 0;) {
        struct hs_nodes_slots range;
        struct hs_arg item = hs_text_cut(&line, ' ');
        if (item.n == 0 || item.p[0] == '[')
            continue;
        if (!slot_range(item, &range) || (out->slots_n += range.last - range.first + 1u) > HS_SLOTS)
            return "invalid or duplicate slot range";
    }
    return NULL;
}

bool hs_nodes_next(struct hs_nodes_reader *r, struct hs_nodes_line *out)
{
    while (r->rest.n > 0 && r->error == NULL) {
        struct hs_arg line = hs_text_cut(&r->rest, '\n');
        line.n -= line.n > 0 && line.p[line.n - 1] == '\r';
        r->line_n++;
        if (line.n > 0 && (r->error = parse_line(line, out)) == NULL)
            return true;
    }
    return false;
}

bool hs_nodes_self(struct hs_arg text, struct hs_nodes_line *out)
{
    for (struct hs_nodes_reader r = {.rest = text}; hs_nodes_next(&r, out);)
        if ((out->flags & HS_NODE_MYSELF) != 0)
            return true;
    return false;
}
