/* combine.c - several servers' views into one: who votes, and who is a member.
 *
 * Only slot ownership has a version in the protocol, the config epoch (owners.c). Everything else
 * is decided by majority, and a tie keeps the previous result, so one server changes nothing.
 *
 * A server that flags half of the masters as failing votes only if all polled servers do. nodes.c
 * and owners.c have the rules for roles and slots. Open slots come only from the polled servers, so
 * their list may be incomplete.
 */
#include "ballot.h"

#include <string.h>

static void choose_voters(struct ballot *b)
{
    const struct view *last = b->views[LAST];
    for (uint32_t c = 0; c < b->views_n; c++) {
        b->votes[c] = !view_is_isolated(b->views[c]);
        b->connected_n += b->votes[c];
    }
    for (uint32_t c = 0; c < b->views_n && b->connected_n == 0; c++)
        b->votes[c] = true;
    b->voters_n = b->connected_n > 0 ? b->connected_n : b->views_n;
    b->is_held = last != NULL && b->voters_n == 1 && last->plural_at.ms != 0 &&
                 hs_mono_since(b->now.mono, last->plural_at) < VIEW_HOLD_MS;
}

static void add_row(struct ballot *b, const struct hs_node_id *id)
{
    struct row *r = &b->rows[b->rows_n];
    r->own = LAST;
    for (uint32_t c = 0; c <= LAST; c++) {
        r->at[c] = b->views[c] != NULL ? view_find(b->views[c], id) : HS_TOPO_NONE;
        if (r->at[c] == HS_TOPO_NONE)
            continue;
        b->row_of[c][r->at[c]] = b->rows_n;
        if (c != LAST && b->views[c]->self == r->at[c])
            r->own = (uint8_t)c;
    }
    b->rows_n++;
}

static uint32_t size_of(const struct view *v)
{
    return v != NULL ? v->topo->nodes_n : 0;
}

/* The previous result comes first, so that its nodes keep their order. */
static bool build_rows(struct ballot *b)
{
    size_t lines = 0;
    for (uint32_t c = 0; c <= LAST; c++)
        lines += size_of(b->views[c]);
    uint32_t *row_of = hs_alloc(lines * (sizeof(uint32_t) + sizeof(struct row)));
    if (row_of == NULL)
        return false;
    memset(row_of, 0xff, lines * sizeof(uint32_t));
    b->rows = (struct row *)(void *)(row_of + lines);
    for (uint32_t c = 0; c <= LAST; c++) {
        b->row_of[c] = row_of;
        row_of += size_of(b->views[c]);
    }
    for (uint32_t i = 0; i <= LAST; i++) {
        uint32_t c = i == 0 ? LAST : i - 1;
        for (uint32_t ix = 0; ix < size_of(b->views[c]); ix++)
            if (b->row_of[c][ix] == HS_NIL)
                add_row(b, &b->views[c]->topo->nodes[ix].id);
    }
    return true;
}

/* A node has no vote on itself: after CLUSTER FORGET it still lists itself. */
static bool is_member(const struct ballot *b, const struct row *r)
{
    uint32_t yes = 0, no = 0;
    bool is_first = b->views[LAST] == NULL, was = r->at[LAST] != HS_TOPO_NONE;
    if (b->is_held || (!is_first && b->voters_n == 1 && b->connected_n == 0))
        return was;
    for (uint32_t c = 0; c < b->views_n; c++) {
        if (!b->votes[c] || c == r->own)
            continue;
        yes += r->at[c] != HS_TOPO_NONE;
        no += r->at[c] == HS_TOPO_NONE;
    }
    return ballot_carries(yes, no, was || is_first);
}

static const struct hs_node_id *id_of(const struct ballot *b, const struct row *r)
{
    uint32_t c = 0;
    while (r->at[c] == HS_TOPO_NONE)
        c++;
    return &ballot_line(b, r, c)->id;
}

static struct view *create_members(struct ballot *b, uint32_t nodes_max)
{
    uint32_t members = 0, open = 0, strings = 0;
    for (uint32_t i = 0; i < b->rows_n; i++)
        b->rows[i].out = is_member(b, &b->rows[i]) ? (uint16_t)members++ : HS_TOPO_NONE;
    if (members == 0 || members > nodes_max)
        return NULL;
    for (uint32_t c = 0; c <= LAST; c++) {
        const struct hs_topo *t = b->views[c] != NULL ? b->views[c]->topo : NULL;
        open += t != NULL ? t->migrating_n + t->importing_n : 0;
        strings += t != NULL ? t->strings_n : 0;
    }
    struct view *out = view_create(members, open < HS_SLOTS ? open : HS_SLOTS, strings);
    for (uint32_t i = 0; out != NULL && i < b->rows_n; i++)
        if (b->rows[i].out != HS_TOPO_NONE)
            view_add(out, id_of(b, &b->rows[i]));
    return out;
}

struct view *view_combine(const struct view *last, const struct view *const *views,
                          uint32_t views_n, uint32_t nodes_max, struct hs_now now)
{
    HS_ASSERT(views_n >= 1);
    HS_ASSERT(views_n <= VIEWS_MAX);
    struct ballot b = {.views_n = views_n, .now = now};
    for (uint32_t c = 0; c < views_n; c++)
        b.views[c] = views[c];
    b.views[LAST] = last;
    choose_voters(&b);
    if (!build_rows(&b))
        return NULL;
    b.out = create_members(&b, nodes_max);
    if (b.out != NULL) {
        b.out->moved_at = last != NULL ? last->moved_at : now.mono;
        b.out->plural_at = b.voters_n > 1 ? now.mono
                           : last != NULL ? last->plural_at
                                          : (hs_mono){0};
        owners_decide(&b);
        for (uint32_t i = 0; i < b.rows_n; i++)
            if (b.rows[i].out != HS_TOPO_NONE)
                nodes_decide(&b, &b.rows[i]);
        b.out->topo->taken_ms = now.wall.ms;
        view_finish(b.out);
    }
    hs_free(b.row_of[0]);
    return b.out;
}
