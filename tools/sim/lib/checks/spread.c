/* spread.c - measures the time from the writing of a fleet member's record until all members have
 * that record, or a later record of that member.
 *
 * A member counts if it had been running for SETTLED_US when the record was written. A younger
 * member gets the record with its first list.
 */
#include "sim_int.h"

#include <stdlib.h>

#define SETTLED_US (5 * SECOND)

enum { NEWS_MAX = 16384 }; /* later records are not measured */

void spread_start(struct hs_sim *s)
{
    struct spread *p = &s->spread;

    spread_fini(p);
    p->news = must(hs_reserve(NEWS_MAX * sizeof(*p->news)));
    p->knows = must(hs_reserve((size_t)NEWS_MAX * s->n));
    p->started_at = s->now;
}

void spread_fini(struct spread *p)
{
    hs_free(p->news);
    hs_free(p->knows);
    *p = (struct spread){0};
}

/* A record's version is twice its member's wall time in ms. */
static int64_t written_at(struct hs_sim *s, const struct fleet_id *id, uint64_t version)
{
    return s->now - (clocks_now(s, id->node).wall.ms - (int64_t)(version / 2)) * MS;
}

static void note_record(struct hs_sim *s, uint32_t host, const struct hs_item *item)
{
    struct spread *p = &s->spread;
    struct fleet_id *id = fleet_id_of(s, (const struct hs_node_id *)item->id);
    int64_t at = written_at(s, id, item->number);
    uint32_t last =
        id->last_news <= p->n && id->last_news > 0 && p->news[id->last_news - 1].key == id->key
            ? id->last_news
            : 0;

    if (at >= p->started_at && p->n < NEWS_MAX &&
        (last == 0 || p->news[last - 1].version < item->number)) {
        bool is_join = at - s->nodes[id->node].fleet.started_at < SETTLED_US &&
                       fleet_host_of(s, (const struct hs_node_id *)item->id) != HS_NIL;
        p->news[p->n++] = (struct news){id->key, item->number, at, at, last, is_join};
        last = id->last_news = p->n;
    }
    for (; last != 0; last = p->news[last - 1].earlier) {
        struct news *n = &p->news[last - 1];
        bool *knows = &p->knows[(size_t)(last - 1) * s->n + host];
        if (n->version > item->number)
            continue;
        if (*knows)
            break;
        *knows = true;
        if (host != id->node && n->written_at - s->nodes[host].fleet.started_at >= SETTLED_US)
            n->known_at = s->now;
    }
}

void spread_frame(struct hs_sim *s, uint32_t host, const struct hs_view *frame)
{
    uint32_t off = HS_MESH_HDR_LEN;
    bool has_record = false;

    if (s->spread.news == NULL || frame->type != HS_MSG_MESH)
        return;
    for (struct hs_item item; hs_wire_item_next(frame, &off, &item);) {
        if (item.type != HS_ITEM_MEMBER)
            continue;
        note_record(s, host, &item);
        has_record = true;
    }
    uint64_t flags = hs_get64(frame->frame + HS_OFF_MESH_FLAGS);
    s->spread.frames_n += has_record && (flags & (HS_MESH_WANTS_REPLY | HS_MESH_REPLY)) == 0;
}

struct hs_sim_spread spread_of(const struct hs_sim *s, bool of_joins)
{
    const struct spread *p = &s->spread;
    int64_t us[NEWS_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < p->n; i++)
        if (p->news[i].is_join == of_joins)
            us[n++] = p->news[i].known_at - p->news[i].written_at;
    if (n == 0)
        return (struct hs_sim_spread){0};
    qsort(us, n, sizeof(us[0]), hs_compare_int64);
    return (struct hs_sim_spread){n, us[n / 2] / MS, us[(n * 99 + 99) / 100 - 1] / MS};
}
