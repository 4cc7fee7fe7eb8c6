/* definitions.c - fetches, stores and serves the definitions that the members' summaries name.
 *
 * Definitions are stored by their hash, so members with equal definitions share one copy. An entry
 * is wanted until its definitions arrive, and then held until no snapshot has used it for a while.
 * A member that is asked for missing definitions wants them too, and answers once they arrive.
 */
#include "owner_int.h"

#include <search.h>
#include <string.h>

enum {
    ASKERS_MAX = 16, /* further members ask again */
    ASKING_MAX = 32, /* unanswered requests; bounds the replies that a link has to queue */
    WANTED_MAX = 2 * HS_NODES_MAX,
    REPLY_MS = 250,
    PAUSE_DOUBLINGS_MAX = 6, /* between rounds of attempts: up to 16 s */
    KEEP_MS = 10000,         /* slower members may still ask for replaced definitions */
    LIST_WAIT_MS = 3000,     /* without progress, after which a first list counts as complete */
    STORE_BYTES_MAX = 256 << 20,
};

struct request {
    struct hs_node_id member; /* whose summary has the hash */
    bool is_shared;           /* other members have the same hash */
    uint32_t attempts_n, askers_n;
    int64_t asked_ms, due_ms; /* mono */
    struct hs_link askers[ASKERS_MAX];
};

struct stored {
    uint64_t hash;
    struct hs_definitions *definitions; /* NULL until they arrive */
    struct request *request;            /* NULL once the entry is in the list `held` */
    int64_t used_ms;
    struct stored *next;
};

static int compare(const void *left, const void *right)
{
    const struct stored *a = left, *b = right;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

static struct stored *find(const struct owner_definitions *s, uint64_t hash)
{
    struct stored *const *found = tfind(&(struct stored){.hash = hash}, &s->tree, compare);
    return found != NULL ? *found : NULL;
}

static size_t size_of(const struct hs_definitions *d)
{
    return (size_t)(d->fields.end - (const char *)d);
}

static void destroy(void *entry)
{
    struct stored *e = entry;
    hs_definitions_drop(e->definitions);
    hs_free(e->request);
    hs_free(e);
}

static void forget(struct owner_definitions *s, struct stored *e)
{
    s->bytes -= e->definitions != NULL ? size_of(e->definitions) : 0;
    tdelete(e, &s->tree, compare);
    destroy(e);
}

void owner_definitions_fini(struct owner_definitions *s)
{
    tdestroy(s->tree, destroy);
}

/* Finds the entry, or adds a wanted entry. NULL at the limit, or if out of memory. */
static struct stored *want(struct hs_owner *o, uint64_t hash, const struct hs_node_id *member)
{
    struct owner_definitions *s = &o->definitions;
    struct stored *e = find(s, hash);
    if (e != NULL)
        return e;
    e = s->wanted_n < WANTED_MAX ? hs_alloc(sizeof(*e)) : NULL;
    if (e != NULL) {
        e->hash = hash;
        e->request = hs_alloc(sizeof(*e->request));
    }
    if (e == NULL || e->request == NULL || tsearch(e, &s->tree, compare) == NULL) {
        o->counters[HS_OWNER_DEFINITIONS_REFUSED]++;
        if (e != NULL)
            destroy(e);
        return NULL;
    }
    e->request->member = *member;
    *(s->wanted != NULL ? &s->wanted_last->next : &s->wanted) = e;
    s->wanted_last = e;
    s->wanted_n++;
    s->due_ms = o->now.mono.ms;
    return e;
}

static void fill(struct hs_owner *o, struct stored *e, struct hs_definitions *d)
{
    e->definitions = d;
    o->definitions.bytes += size_of(d);
    o->definitions.due_ms = o->definitions.progress_ms = o->now.mono.ms;
}

void owner_definitions_add(struct hs_owner *o, struct hs_definitions *d)
{
    struct stored *e = want(o, d->hash, &o->seen->nodes[0].id);
    if (e != NULL && e->definitions == NULL)
        fill(o, e, hs_definitions_keep(d));
    if (e != NULL)
        e->used_ms = o->now.mono.ms;
}

/* ---- messages ---- */

static void command(struct hs_owner *o, enum hs_cmd_type type, const struct hs_node_id *member,
                    bool is_shared, struct hs_definitions_message m)
{
    struct hs_cmd cmd = {.type = type, .id = *member, .hard = is_shared, .definitions = &m};
    owner_step(o, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

/* Without room, the asker has to ask again. */
static void answer(struct hs_owner *o, const struct stored *e, const struct hs_node_id *member,
                   struct hs_link to)
{
    struct hs_fields f = e->definitions->fields;
    if (owner_may_step(o))
        command(o, HS_CMD_DEFINITIONS_SEND, member, false,
                (struct hs_definitions_message){.hash = e->hash,
                                                .link = to,
                                                .fields = (const uint8_t *)f.p,
                                                .fields_n = (uint32_t)(f.end - f.p)});
}

static void take_request(struct hs_owner *o, struct hs_link from, const struct hs_item *item)
{
    struct stored *e = find(&o->definitions, item->number);
    struct hs_node_id member;
    memcpy(member.hex, item->id, HS_ID_LEN);
    if (e == NULL && hs_core_definitions_of(o->core, &member) == item->number)
        e = want(o, item->number, &member);
    if (e != NULL && e->definitions != NULL)
        answer(o, e, &member, from);
    if (e == NULL || e->definitions != NULL)
        return;
    struct request *r = e->request;
    for (uint32_t i = 0; i < r->askers_n; i++)
        if (r->askers[i].ix == from.ix && r->askers[i].gen == from.gen)
            return;
    if (r->askers_n < ASKERS_MAX)
        r->askers[r->askers_n++] = from;
}

static void take_reply(struct hs_owner *o, const struct hs_item *item)
{
    struct stored *e = find(&o->definitions, item->number);
    struct hs_fields f = {(const char *)item->data, (const char *)item->data + item->data_len};
    if (e == NULL || e->definitions != NULL)
        return;
    bool is_valid = o->definitions.bytes < STORE_BYTES_MAX && hs_definitions_check(f) == NULL;
    struct hs_definitions *d = is_valid ? hs_definitions_create(f) : NULL;
    if (d != NULL && d->hash == e->hash) {
        fill(o, e, d);
        return;
    }
    hs_definitions_drop(d);
    o->counters[HS_OWNER_DEFINITIONS_REFUSED]++;
}

void owner_definitions_receive(struct hs_owner *o, struct hs_link from, const struct hs_view *v)
{
    uint32_t off = HS_MESH_HDR_LEN;
    struct hs_item item;
    o->definitions.has_message = false;
    hs_wire_item_next(v, &off, &item);
    if (item.type == HS_ITEM_DEFINITIONS)
        take_reply(o, &item);
    else
        take_request(o, from, &item);
}

/* ---- timed work ---- */

static void ask(struct hs_owner *o, struct stored *e)
{
    struct request *r = e->request;
    uint32_t attempt = r->attempts_n % HS_DEFINITIONS_ATTEMPTS;
    int64_t rounds_n = ++r->attempts_n / HS_DEFINITIONS_ATTEMPTS;
    bool ends_round = attempt == HS_DEFINITIONS_ATTEMPTS - 1;
    r->asked_ms = o->now.mono.ms;
    r->due_ms = r->asked_ms +
                ((int64_t)REPLY_MS << (ends_round ? hs_min(rounds_n - 1, PAUSE_DOUBLINGS_MAX) : 0));
    command(o, HS_CMD_DEFINITIONS_ASK, &r->member, false,
            (struct hs_definitions_message){.hash = e->hash, .attempt = attempt});
}

/* The definitions have arrived, or their member has replaced them. The next snapshot looks at the
 * members with that hash again, and repeats the request if a member still needs that hash. */
static void end_request(struct hs_owner *o, struct stored *e)
{
    struct owner_definitions *s = &o->definitions;
    struct request *r = e->request;
    command(o, HS_CMD_DEFINITIONS_KNOWN, &r->member, r->is_shared,
            (struct hs_definitions_message){.hash = e->hash});
    s->wanted_n--;
    if (e->definitions == NULL) {
        forget(s, e);
        return;
    }
    for (uint32_t i = 0; i < r->askers_n; i++)
        answer(o, e, &r->member, r->askers[i]);
    hs_free(r);
    e->request = NULL;
    e->used_ms = o->now.mono.ms;
    e->next = s->held;
    s->held = e;
}

static void advance_requests(struct hs_owner *o)
{
    struct owner_definitions *s = &o->definitions;
    int64_t now = o->now.mono.ms;
    struct stored *before = NULL;
    uint32_t asking_n = 0;
    s->due_ms = now + REPLY_MS;
    for (struct stored **at = &s->wanted, *e; (e = *at) != NULL && asking_n < ASKING_MAX;) {
        struct request *r = e->request;
        bool is_due = now >= r->due_ms;
        if (!owner_may_step(o))
            return;
        if (e->definitions != NULL ||
            (is_due && hs_core_definitions_of(o->core, &r->member) != e->hash)) {
            *at = e->next;
            s->wanted_last = s->wanted_last == e ? before : s->wanted_last;
            end_request(o, e);
            continue;
        }
        if (is_due)
            ask(o, e);
        asking_n += now < r->asked_ms + REPLY_MS;
        s->due_ms = hs_min(s->due_ms, r->due_ms);
        before = e;
        at = &e->next;
    }
    s->due_ms = s->wanted != NULL ? s->due_ms : 0;
}

static void sweep(struct owner_definitions *s, int64_t now)
{
    s->swept_ms = now;
    for (struct stored **at = &s->held, *e; (e = *at) != NULL;) {
        e->used_ms = atomic_load(&e->definitions->keepers) > 1 ? now : e->used_ms;
        if (now - e->used_ms < KEEP_MS) {
            at = &e->next;
            continue;
        }
        *at = e->next;
        forget(s, e);
    }
}

void owner_definitions_advance(struct hs_owner *o)
{
    struct owner_definitions *s = &o->definitions;
    int64_t now = o->now.mono.ms;
    if (s->due_ms != 0 && now >= s->due_ms) {
        advance_requests(o);
        o->published_stale |= !s->is_complete && now - s->progress_ms >= LIST_WAIT_MS;
    }
    if (s->held != NULL && now - s->swept_ms >= KEEP_MS)
        sweep(s, now);
}

/* ---- the listings of a snapshot ---- */

static struct hs_listing *listing_of_plain(const char *list)
{
    struct hs_field_buffer fields;
    uint16_t results[HS_SERVICES_MAX];
    struct hs_service s;
    hs_fields_clear(&fields);
    hs_definitions_put_plain(&fields, list);
    for (uint32_t i = 0; hs_services_next(&list, &s); i++)
        results[i] = s.result;
    struct hs_definitions *d = fields.n > 0 && hs_definitions_check_buffer(&fields) == NULL
                                   ? hs_definitions_create(hs_fields_of(&fields))
                                   : NULL;
    struct hs_listing *l = d != NULL ? hs_listing_create(d, results) : NULL;
    hs_definitions_drop(d);
    return l;
}

/* While its new definitions are missing, a member keeps the instances of the last snapshot. */
static void keep_last(const struct hs_topo *seen, struct hs_topo *t, uint32_t node)
{
    const struct hs_node_id *id = &t->nodes[node].id;
    uint32_t was = seen == NULL || node >= seen->nodes_n               ? HS_TOPO_NONE
                   : memcmp(&seen->nodes[node].id, id, HS_ID_LEN) == 0 ? node
                                                                       : hs_topo_find(seen, id);
    hs_listing_assign(&t->listings[node], was != HS_TOPO_NONE ? hs_topo_listing(seen, was) : NULL);
    if (was != HS_TOPO_NONE && t->listings[node] == NULL)
        t->listings[node] = listing_of_plain(hs_topo_services(&seen->nodes[was]));
}

/* Prefers to ask a member that can answer. */
static void note_member(struct hs_owner *o, struct request *r, const struct hs_topo_node *n)
{
    r->is_shared = r->is_shared || memcmp(&r->member, &n->id, HS_ID_LEN) != 0;
    if (hs_topo_member_state(n) != HS_MEMBER_OK)
        return;
    r->member = n->id;
    r->due_ms = hs_min(r->due_ms, r->asked_ms + REPLY_MS);
    o->definitions.due_ms = o->now.mono.ms;
}

static bool attach(struct hs_owner *o, struct hs_topo *t, uint32_t node)
{
    struct hs_services_summary summary;
    if (node >= t->nodes_n ||
        !hs_services_read_summary(hs_topo_services(&t->nodes[node]), &summary)) {
        if (t->listings != NULL && node < t->nodes_max)
            hs_listing_assign(&t->listings[node], NULL);
        return true;
    }
    if (t->listings == NULL && !hs_topo_add_listings(t))
        return false;
    struct stored *e = want(o, summary.hash, &t->nodes[node].id);
    struct hs_definitions *d = e != NULL ? e->definitions : NULL;
    const struct hs_listing *old = t->listings[node];
    if (e != NULL && d == NULL)
        note_member(o, e->request, &t->nodes[node]);
    if (d == NULL || d->checks_n != summary.n) {
        keep_last(o->seen, t, node);
    } else if (old == NULL || old->definitions != d ||
               memcmp(old->results, summary.results, summary.n * sizeof(old->results[0])) != 0) {
        hs_listing_drop(t->listings[node]);
        t->listings[node] = hs_listing_create(d, summary.results);
        return t->listings[node] != NULL;
    }
    return true;
}

/* A list without the first definitions would lack instances, so the node does not have it yet. */
static void await_first_list(struct hs_owner *o, struct hs_topo *t)
{
    struct owner_definitions *s = &o->definitions;
    if (!t->has_list || s->progress_ms == 0)
        s->progress_ms = t->has_list ? o->now.mono.ms : 0;
    s->is_complete = t->has_list && (s->is_complete || s->wanted_n == 0 ||
                                     o->now.mono.ms - s->progress_ms >= LIST_WAIT_MS);
    t->has_list = s->is_complete;
}

bool owner_definitions_attach(struct hs_owner *o, struct hs_topo *t)
{
    const struct hs_topo *seen = o->seen;
    struct hs_topo_changes changes = hs_topo_changes(seen, t);
    if (seen != NULL && seen->listings != NULL && t->listings == NULL && !hs_topo_add_listings(t))
        return false;
    for (uint32_t i = 0; t->listings != NULL && i < t->nodes_max; i++) {
        struct hs_listing *l = seen != NULL && i < seen->nodes_n ? hs_topo_listing(seen, i) : NULL;
        if (t->listings[i] != l)
            hs_listing_assign(&t->listings[i], l);
    }
    for (uint32_t i = 0; (t->has_services || t->listings != NULL) && i < changes.n; i++)
        if (!attach(o, t, hs_topo_changed(changes, i)))
            return false;
    await_first_list(o, t);
    return true;
}
