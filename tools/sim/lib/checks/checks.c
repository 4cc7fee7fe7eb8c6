/* checks.c - what must never happen, watched from outside.
 *
 * Nothing here calls the code it checks: it reads the frames that leave and
 * arrive, the notes, and the frozen views. This file checks FAIL verdicts.
 */
#include "sim_int.h"

#include "hearsay/buffer.h"

#include <stdarg.h>

enum {
    OBSERVERS_MAX = 64, /* up to so many nodes all are; of more, a sample */
    NOTES_COMPLETE_MAX = 200,
};

void violation(struct hs_sim *s, uint32_t i, const char *fmt, ...)
{
    va_list ap;

    if (s->failed)
        return; /* later failures may only follow from the first */
    s->failed = s->stop = true;
    struct hs_buffer error = hs_buffer_fixed(s->error, sizeof(s->error));
    hs_buffer_printf(&error, "at %lld.%03lld s, ", (long long)(s->now / SECOND),
                     (long long)(s->now % SECOND / MS));
    if (i != HS_NIL)
        hs_buffer_printf(&error, "node %u: ", i);
    va_start(ap, fmt);
    hs_buffer_vprintf(&error, fmt, ap);
    va_end(ap);
}

struct observer *checks_observer(struct hs_sim *s, uint32_t i)
{
    return s->opts.reap_after_ms == 0 && i % s->checks.stride == 0
               ? &s->checks.observers[i / s->checks.stride]
               : NULL;
}

bool checks_init(struct hs_sim *s)
{
    struct checks *k = &s->checks;
    uint32_t observers_n;

    k->stride = (s->n + OBSERVERS_MAX - 1) / OBSERVERS_MAX;
    if (s->n > 8 * OBSERVERS_MAX)
        k->stride = s->n / 8; /* each costs n^2 stamps */
    observers_n = (s->n + k->stride - 1) / k->stride;
    k->observers = hs_alloc(observers_n * sizeof(*k->observers));
    k->promises = hs_alloc(s->n * sizeof(*k->promises));
    k->claims = hs_alloc(CLAIMS_MAX * sizeof(*k->claims));
    k->by_id = hs_alloc(s->n * sizeof(*k->by_id));
    k->suspected = hs_alloc((size_t)s->n * s->n);
    if (k->by_id == NULL || k->suspected == NULL || k->observers == NULL || k->promises == NULL ||
        k->claims == NULL)
        return false;
    for (uint32_t i = 0; i < observers_n; i++) {
        struct observer *o = &k->observers[i];
        o->marks = hs_alloc(s->n);
        o->before = hs_alloc(s->n);
        o->accusers_n = hs_alloc(s->n * sizeof(*o->accusers_n));
        o->heard = hs_alloc((size_t)s->n * s->n * sizeof(*o->heard));
        o->tallied = hs_alloc((size_t)s->n * s->n * sizeof(*o->tallied));
        o->relayed = hs_alloc(s->n * sizeof(*o->relayed));
        if (o->marks == NULL || o->before == NULL || o->accusers_n == NULL || o->heard == NULL ||
            o->tallied == NULL || o->relayed == NULL)
            return false;
    }
    return true;
}

void checks_fini(struct hs_sim *s)
{
    struct checks *k = &s->checks;

    for (uint32_t i = 0; k->observers != NULL && i < (s->n + k->stride - 1) / k->stride; i++) {
        hs_free(k->observers[i].marks);
        hs_free(k->observers[i].before);
        hs_free(k->observers[i].accusers_n);
        hs_free(k->observers[i].heard);
        hs_free(k->observers[i].tallied);
        hs_free(k->observers[i].relayed);
    }
    for (uint32_t i = 0; k->promises != NULL && i < s->n; i++)
        hs_free(k->promises[i].votes);
    hs_free(k->observers);
    hs_free(k->promises);
    hs_free(k->claims);
    hs_free(k->by_id);
    hs_free(k->suspected);
}

/* Nodes are added in the order of their numbers. */
void checks_added(struct hs_sim *s, uint32_t i)
{
    uint32_t *by_id = s->checks.by_id, k = i;

    for (; k > 0 && memcmp(&s->nodes[by_id[k - 1]].id, &s->nodes[i].id, HS_ID_LEN) > 0; k--)
        by_id[k] = by_id[k - 1];
    by_id[k] = i;
}

/* ---- verdicts ---- */

static void look(struct hs_sim *s, uint32_t i, struct observer *o)
{
    const struct hs_topo *t;
    uint8_t *swap = o->before;

    if (hs_core_version(s->nodes[i].core) == o->version) {
        memcpy(o->before, o->marks, s->n);
        o->voters_before = o->voters;
        return;
    }
    t = view_of(s, i);
    o->version = t->version;
    o->before = o->marks;
    o->marks = swap;
    o->voters_before = o->voters;
    o->voters = 0;
    memset(o->marks, 0, s->n);
    for (uint32_t k = 0; k < t->nodes_n; k++) {
        const struct hs_topo_node *n = &t->nodes[k];
        uint32_t who = ids_find(s, &n->id);
        bool voter = (n->flags & HS_NODE_MASTER) != 0 && n->slots_n > 0;
        o->voters += voter;
        if (who != HS_NIL) {
            o->marks[who] = (uint8_t)(KNOWS | (voter ? VOTER : 0) |
                                      ((n->flags & HS_NODE_PFAIL) != 0 ? PFAIL : 0) |
                                      ((n->flags & HS_NODE_FAIL) != 0 ? FAIL : 0));
        }
    }
}

static bool next_tally(const struct hs_view *v, uint32_t *off, struct hs_item *item)
{
    while (v->type == HS_MSG_MESH && hs_wire_item_next(v, off, item))
        if (item->type == HS_ITEM_TALLY)
            return true;
    return false;
}

static bool accuses(const struct hs_view *v)
{
    uint32_t off = HS_MESH_HDR_LEN;
    struct hs_item item;

    if (next_tally(v, &off, &item))
        return true;
    if (v->type > HS_MSG_MEET || !hs_wire_gossip_valid(v))
        return false;
    for (uint32_t k = 0; k < v->gossip_n; k++)
        if ((hs_get16(hs_view_gossip(v, k) + HS_G_FLAGS) & (HS_NODE_PFAIL | HS_NODE_FAIL)) != 0)
            return true;
    return false;
}

static bool is_slotless(const struct observer *o)
{
    return o->voters == 0 && o->voters_before == 0;
}

/* Where the observer knows no slots, every member does. */
static bool has_a_vote(const struct observer *o, uint32_t i)
{
    return is_slotless(o) || ((o->marks[i] | o->before[i]) & VOTER) != 0;
}

/* A voter's accusation stands until it is two timeouts old or withdrawn. Where nobody accuses a
 * node, its row is not even read: that would take memory. */
static void hear_report(struct hs_sim *s, struct observer *o, uint32_t from, const uint8_t *id,
                        bool down)
{
    bool voter = has_a_vote(o, from);
    uint32_t about = ids_find(s, id);

    if (about != HS_NIL && (o->accusers_n[about] > 0 || (voter && down))) {
        int64_t *heard = &o->heard[(size_t)about * s->n + from];
        uint32_t before = *heard != 0;
        *heard = voter && down ? s->now : 0;
        o->accusers_n[about] += (*heard != 0) - before;
        o->heard_n += (*heard != 0) - before;
    }
}

/* Notes when the round of each report was opened. A bitmap is read over the observer's members. */
static void hear_tally(struct hs_sim *s, struct observer *o, const struct hs_item *item)
{
    uint32_t about = ids_find(s, item->id), rank = 0;
    int64_t opened_at = s->now - (int64_t)item->age_ms * MS;

    for (uint32_t k = 0; about != HS_NIL && k < s->n; k++) {
        uint32_t by = s->checks.by_id[k];
        if (item->small == HS_TALLY_IDS) {
            by = k < item->data_len / HS_ID_LEN ? ids_find(s, item->data + (size_t)k * HS_ID_LEN)
                                                : HS_NIL;
        } else if ((o->marks[by] & KNOWS) != 0) {
            by = rank / 8 < item->data_len && hs_slot_test(item->data, rank) ? by : HS_NIL;
            rank++;
        } else {
            continue;
        }
        if (by != HS_NIL && o->tallied[(size_t)about * s->n + by] < opened_at)
            o->tallied[(size_t)about * s->n + by] = opened_at;
    }
}

/* What one message of `from` says of others, as the protocol counts it. */
static void hear(struct hs_sim *s, struct observer *o, uint32_t from, const struct hs_view *v)
{
    uint32_t off = HS_MESH_HDR_LEN;
    struct hs_item item;

    while (next_tally(v, &off, &item))
        hear_tally(s, o, &item);
    for (uint32_t k = 0; k < v->gossip_n; k++) {
        const uint8_t *g = hs_view_gossip(v, k);
        hear_report(s, o, from, g + HS_G_ID,
                    (hs_get16(g + HS_G_FLAGS) & (HS_NODE_PFAIL | HS_NODE_FAIL)) != 0);
    }
}

/* A view is only looked at around a step that could use it: one that hears an
 * accusation. */
void checks_before(struct hs_sim *s, uint32_t i, const struct hs_event *ev)
{
    struct observer *o = checks_observer(s, i);

    if (o != NULL) {
        o->attentive = ev->type == HS_EV_RECV && accuses(ev->recv.msg);
        if (o->attentive)
            look(s, i, o);
    }
}

void checks_after(struct hs_sim *s, uint32_t i, const struct hs_event *ev, uint32_t from)
{
    struct observer *o = checks_observer(s, i);

    s->checks.step_from = from;
    if (o == NULL)
        return;
    if (o->attentive)
        look(s, i, o);
    if (o->attentive || (o->heard_n > 0 && ev->type == HS_EV_RECV &&
                         ev->recv.msg->type <= HS_MSG_MEET && hs_wire_gossip_valid(ev->recv.msg)))
        hear(s, o, from, ev->recv.msg);
}

/* Whether a node has ever flagged the suspect. One step of a larger cluster can drop its notes. */
static bool has_suspected(const struct hs_sim *s, uint32_t by, uint32_t suspect)
{
    return s->n > NOTES_COMPLETE_MAX || s->checks.suspected[(size_t)suspect * s->n + by] != 0;
}

/* A verdict of its own needs a majority of the voters it knows, accusations no
 * older than two timeouts (and the grain they are kept in), itself among them. A tally
 * may be older by the delays of the overlay, at most one more timeout. Without slots, a verdict
 * needs at least two members. */
static void check_verdict(struct hs_sim *s, uint32_t i, uint32_t suspect)
{
    struct observer *o = checks_observer(s, i);
    int64_t timeout = (int64_t)s->opts.node_timeout_ms * MS;
    int64_t oldest = s->now - 2 * timeout - timeout / 8;
    uint32_t voters, votes = 0;

    if (o == NULL)
        return;
    if (!o->attentive)
        look(s, i, o);
    voters = o->voters < o->voters_before ? o->voters : o->voters_before;
    for (uint32_t k = 0; k < s->n; k++) {
        int64_t heard = o->heard[(size_t)suspect * s->n + k];
        int64_t tallied = o->tallied[(size_t)suspect * s->n + k];
        bool is_voter = has_a_vote(o, k);
        bool is_tallied =
            is_voter && tallied != 0 && tallied >= oldest - timeout && has_suspected(s, k, suspect);
        votes += k == i ? is_voter : is_tallied || (heard != 0 && heard >= oldest);
    }
    if (votes < (is_slotless(o) ? 2 : voters / 2 + 1)) {
        violation(s, i, "held node %u for failed with %u of %u voters behind it", suspect, votes,
                  voters);
    }
}

/* A while after the last fault others have no excuse for holding it failed. One
 * fault may end while a pause lasts. */
void checks_sick_until(struct hs_sim *s, uint32_t i, int64_t end)
{
    struct node *n = &s->nodes[i];
    int64_t until = end + 3 * (int64_t)s->opts.node_timeout_ms * MS + 2 * SECOND;

    n->sick_until = until > n->sick_until ? until : n->sick_until;
}

/* Something is wrong with a node (+1) or is no longer (-1). */
void checks_sick(struct hs_sim *s, uint32_t i, int add)
{
    struct node *n = &s->nodes[i];

    n->sick = n->sick + (uint64_t)(int64_t)add;
    if (n->sick == 0) {
        n->well_at = s->now;
        checks_sick_until(s, i, s->now);
    }
}

/* Nothing has been wrong with the suspect for three timeouts. Who has just come back
 * may look for one that moved where its file has it. */
static bool is_false(const struct hs_sim *s, const struct node *accuser, const struct node *suspect)
{
    return suspect->running && suspect->sick == 0 && s->now > suspect->sick_until &&
           !(suspect->moved && s->now <= accuser->sick_until);
}

void checks_note(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    uint32_t suspect;

    if ((a->note.what != HS_NOTE_FAIL && a->note.what != HS_NOTE_PFAIL) ||
        (suspect = ids_find(s, &a->note.id)) == HS_NIL)
        return;
    s->checks.suspected[(size_t)suspect * s->n + i] = 1;
    if (a->note.what == HS_NOTE_PFAIL)
        return;
    s->accused[suspect] = 1;
    if (a->note.other == HS_NIL) {
        check_verdict(s, i, suspect);
        s->r.false_fails += is_false(s, &s->nodes[i], &s->nodes[suspect]);
    }
}

void checks_started(struct hs_sim *s, uint32_t i)
{
    struct observer *o = checks_observer(s, i);

    if (o == NULL)
        return;
    if (o->heard_n > 0) {
        memset(o->heard, 0, (size_t)s->n * s->n * sizeof(*o->heard));
        memset(o->accusers_n, 0, s->n * sizeof(*o->accusers_n));
        o->heard_n = 0;
    }
    memset(o->relayed, 0, s->n * sizeof(*o->relayed));
    o->version = UINT64_MAX;
    look(s, i, o);
    memcpy(o->before, o->marks, s->n);
    o->voters_before = o->voters;
}
