/* fetching.c - fetches, stores and serves the definitions that the members' summaries name.
 *
 * Definitions are stored by their hash, so members with equal definitions share one copy. An entry
 * is wanted until its definitions arrive, and then held until no snapshot has used it for a while.
 * A member that is asked for missing definitions wants them too, and answers once they arrive. That
 * also holds for definitions that have been replaced, because a distant asker is always behind.
 *
 * A first attempt names the member's last definitions as a base, and may get a delta. A later
 * attempt names no base. Long definitions come in parts. The asker requests each part after the
 * last, so that a link queues no more than for short definitions.
 *
 * With 256 MiB of definitions stored, a reply is dropped, and
 * hearsay_owner_definitions_refused_total counts it.
 *
 * Length: the states of an entry belong together with the messages that change them.
 */
#include "fetcher_int.h"

#include "hearsay/deltas.h"

#include <string.h>

enum {
    ASKERS_MAX = 16, /* further members ask again */
    ASKING_MAX = 32, /* unanswered requests; bounds the replies that a link has to queue */
    WANTED_MAX = 2 * HS_NODES_MAX,
    REPLY_MS = 250,
    PAUSE_DOUBLINGS_MAX = 3, /* between rounds of attempts: up to 2 s */
    FUTILE_ROUNDS = 16,      /* after which the pause is FUTILE_PAUSE_MS */
    FUTILE_PAUSE_MS = 16000,
    RELAY_MS = 5000, /* how long a reply is awaited for other members alone */
    KEEP_MS = 10000, /* slower members may still ask for replaced definitions */
};

enum { BASE_LEN = 8, WISH_LEN = BASE_LEN + 4 }; /* a request may have a base, and then an offset */

struct asker {
    struct hs_link link;
    uint64_t base; /* 0: none */
    uint32_t from; /* the offset of the wanted part */
};

struct request {
    struct hs_node_id member; /* whose summary has the hash */
    bool is_shared;           /* other members have the same hash */
    uint64_t base;
    struct hs_buffer parts; /* that have arrived */
    uint32_t attempts_n, askers_n;
    int64_t asked_ms, due_ms, relays_until_ms;
    struct asker askers[ASKERS_MAX];
};

static uint32_t bucket_of(uint64_t hash)
{
    return (uint32_t)(hash >> 1) % BUCKETS; /* the lowest bit is always set */
}

static struct stored *find(const struct store *s, uint64_t hash)
{
    struct stored *e = s->buckets[bucket_of(hash)];
    while (e != NULL && e->hash != hash)
        e = e->in_bucket;
    return e;
}

struct hs_definitions *fetching_find(const struct store *s, uint64_t hash)
{
    const struct stored *e = find(s, hash);
    return e != NULL ? e->definitions : NULL;
}

static size_t size_of(const struct hs_definitions *d)
{
    return (size_t)(d->fields.end - (const char *)d);
}

static void free_request(struct stored *e)
{
    if (e->request != NULL)
        hs_buffer_free(&e->request->parts);
    hs_free(e->request);
    e->request = NULL;
}

static void destroy(struct stored *e)
{
    hs_definitions_drop(e->definitions);
    free_request(e);
    hs_free(e);
}

static void forget(struct store *s, struct stored *e)
{
    struct stored **at = &s->buckets[bucket_of(e->hash)];
    s->bytes -= e->definitions != NULL ? size_of(e->definitions) : 0;
    while (*at != e)
        at = &(*at)->in_bucket;
    *at = e->in_bucket;
    destroy(e);
}

void fetching_fini(struct store *s)
{
    struct stored *lists[] = {s->wanted, s->held};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        for (struct stored *e = lists[i], *next; e != NULL; e = next) {
            next = e->next;
            destroy(e);
        }
    }
}

struct stored *fetching_want(struct hs_fetcher *v, uint64_t hash, const struct hs_node_id *member)
{
    struct store *s = &v->store;
    struct stored *e = find(s, hash);
    if (e != NULL && e->request != NULL && memcmp(&e->request->member, member, HS_ID_LEN) != 0)
        e->request->is_shared = true;
    if (e != NULL)
        return e;
    e = s->wanted_n < WANTED_MAX ? hs_alloc(sizeof(*e)) : NULL;
    if (e != NULL) {
        e->hash = hash;
        e->request = hs_alloc(sizeof(*e->request));
    }
    if (e == NULL || e->request == NULL) {
        v->store.refused_n++;
        if (e != NULL)
            destroy(e);
        return NULL;
    }
    e->request->member = *member;
    e->in_bucket = s->buckets[bucket_of(hash)];
    s->buckets[bucket_of(hash)] = e;
    *(s->wanted != NULL ? &s->wanted_last->next : &s->wanted) = e;
    s->wanted_last = e;
    s->wanted_n++;
    s->due_ms = v->now_ms;
    return e;
}

/* A pause between rounds ends when the member changes, because it may just have returned. */
void fetching_redirect(struct hs_fetcher *v, struct stored *e, const struct hs_node_id *member,
                       uint64_t base)
{
    struct request *r = e->request;
    if (r == NULL)
        return;
    r->base = base;
    r->member = *member;
    r->due_ms = hs_min(r->due_ms, r->asked_ms + REPLY_MS);
    v->store.due_ms = v->now_ms;
}

static void fill(struct hs_fetcher *v, struct stored *e, struct hs_definitions *d)
{
    e->definitions = d;
    v->store.bytes += size_of(d);
    v->store.due_ms = v->now_ms;
}

void fetching_add(struct hs_fetcher *v, struct hs_definitions *d)
{
    if (d == NULL)
        return;
    struct stored *e = fetching_want(v, d->hash, hs_core_node_id(v->conf.core, 0));
    if (e != NULL && e->definitions == NULL)
        fill(v, e, hs_definitions_keep(d));
    if (e != NULL)
        e->used_ms = v->now_ms;
}

/* Other members have the replaced definitions in their records until the next record arrives. */
void hs_fetcher_announce(struct hs_fetcher *v, hs_mono now, const struct hs_offer *o)
{
    struct hs_cmd cmd = {.type = HS_CMD_SERVICES, .offer = o};
    v->now_ms = now.ms;
    fetching_add(v, v->own);
    fetching_add(v, o->definitions);
    struct hs_definitions *d =
        o->definitions != NULL ? fetching_find(&v->store, o->definitions->hash) : NULL;
    hs_definitions_drop(v->own); /* the store has a reference too */
    v->own = d != NULL ? hs_definitions_keep(d) : NULL;
    v->conf.step(v->conf.ctx, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

/* ---- messages ---- */

static void command(struct hs_fetcher *v, enum hs_cmd_type type, const struct hs_node_id *member,
                    bool is_shared, struct hs_definitions_message m)
{
    struct hs_cmd cmd = {.type = type,
                         .definitions.id = *member,
                         .definitions.is_for_all = is_shared,
                         .definitions.message = &m};
    v->conf.step(v->conf.ctx, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
}

void fetching_revisit(struct hs_fetcher *v, const struct hs_node_id *member)
{
    command(v, HS_CMD_DEFINITIONS_KNOWN, member, false, (struct hs_definitions_message){0});
}

/* Without room, the asker has to ask again. */
static void answer(struct hs_fetcher *v, const struct stored *e, const struct hs_node_id *member,
                   struct asker to)
{
    const struct hs_definitions *base = fetching_find(&v->store, to.base);
    struct hs_fields f = e->definitions->fields;
    if ((base != NULL && hs_deltas_write(&v->store.scratch, base, e->definitions)) ||
        (f.end - f.p > HS_DEFINITIONS_PART_MAX && hs_parts_write(&v->store.scratch, f, to.from)))
        f = hs_fields_of(&v->store.scratch);
    else if (f.end - f.p > HS_DEFINITIONS_PART_MAX)
        return;
    if (v->conf.may_step(v->conf.ctx))
        command(v, HS_CMD_DEFINITIONS_SEND, member, false,
                (struct hs_definitions_message){.hash = e->hash,
                                                .link = to.link,
                                                .fields = (const uint8_t *)f.p,
                                                .fields_n = (uint32_t)(f.end - f.p)});
}

static void take_request(struct hs_fetcher *v, struct hs_link from, const struct hs_item *item)
{
    struct stored *e = find(&v->store, item->number);
    struct asker asker = {from, item->data_len >= BASE_LEN ? hs_get64(item->data) : 0,
                          item->data_len >= WISH_LEN ? hs_get32(item->data + BASE_LEN) : 0};
    struct hs_node_id member;
    memcpy(member.hex, item->id, HS_ID_LEN);
    if (e == NULL && hs_core_has_member(v->conf.core, &member))
        e = fetching_want(v, item->number, &member);
    if (e != NULL && e->definitions != NULL)
        answer(v, e, &member, asker);
    if (e == NULL || e->definitions != NULL)
        return;
    struct request *r = e->request;
    r->relays_until_ms = v->now_ms + RELAY_MS;
    r->base = r->base != 0 ? r->base : asker.base;
    uint32_t i = 0;
    while (i < r->askers_n &&
           (r->askers[i].link.ix != from.ix || r->askers[i].link.gen != from.gen))
        i++;
    if (i == ASKERS_MAX)
        return;
    r->askers[i] = asker;
    r->askers_n += i == r->askers_n;
}

/* Returns whether a listing waits for the reply. */
static bool take_reply(struct hs_fetcher *v, const struct hs_item *item)
{
    struct stored *e = find(&v->store, item->number);
    struct hs_fields f = {(const char *)item->data, (const char *)item->data + item->data_len};
    if (e == NULL || e->definitions != NULL)
        return false;
    const struct hs_definitions *base = fetching_find(&v->store, hs_deltas_base(f));
    struct request *r = e->request;
    enum hs_parts_step step = hs_parts_take(&r->parts, f);
    if (step == HS_PARTS_MORE) {
        r->attempts_n = 0;
        r->due_ms = v->store.due_ms = v->now_ms;
    }
    if (step == HS_PARTS_MORE || step == HS_PARTS_IGNORED)
        return false;
    if (step == HS_PARTS_DONE)
        f = (struct hs_fields){r->parts.p, r->parts.p + r->parts.n};
    else if (base != NULL && hs_deltas_apply(&v->store.scratch, base->fields, f))
        f = hs_fields_of(&v->store.scratch); /* any other delta fails the check */
    bool is_valid = v->store.bytes < HS_FETCHER_BYTES_MAX && hs_definitions_check(f) == NULL;
    struct hs_definitions *d = is_valid ? hs_definitions_create(f) : NULL;
    r->parts.n = 0;
    if (d != NULL && d->hash == e->hash) {
        fill(v, e, d);
        return e->waiters_n > 0;
    }
    hs_definitions_drop(d);
    v->store.refused_n++;
    return false;
}

bool hs_fetcher_receive(struct hs_fetcher *v, hs_mono now, struct hs_link from,
                        const struct hs_view *frame)
{
    uint32_t off = HS_MESH_HDR_LEN;
    struct hs_item item;
    v->now_ms = now.ms;
    hs_wire_item_next(frame, &off, &item);
    if (item.type == HS_ITEM_DEFINITIONS)
        return take_reply(v, &item);
    take_request(v, from, &item);
    return false;
}

/* ---- timed work ---- */

static int64_t pause_ms(uint32_t attempts_n)
{
    uint32_t rounds_n = attempts_n / HS_DEFINITIONS_ATTEMPTS;
    if (attempts_n % HS_DEFINITIONS_ATTEMPTS != 0)
        return REPLY_MS;
    return rounds_n >= FUTILE_ROUNDS
               ? FUTILE_PAUSE_MS
               : (int64_t)REPLY_MS << hs_min(rounds_n - 1, PAUSE_DOUBLINGS_MAX);
}

static void send_request(struct hs_fetcher *v, const struct stored *e)
{
    const struct request *r = e->request;
    uint32_t attempt = (r->attempts_n - 1) % HS_DEFINITIONS_ATTEMPTS;
    bool has_base = r->attempts_n == 1 && fetching_find(&v->store, r->base) != NULL;
    uint8_t wish[WISH_LEN];
    hs_put64(wish, r->parts.n == 0 ? r->base : 0);
    hs_put32(wish + BASE_LEN, (uint32_t)r->parts.n);
    command(v, HS_CMD_DEFINITIONS_ASK, &r->member, false,
            (struct hs_definitions_message){.hash = e->hash,
                                            .attempt = attempt,
                                            .fields = wish,
                                            .fields_n = r->parts.n > 0 ? WISH_LEN
                                                        : has_base     ? BASE_LEN
                                                                       : 0});
}

/* Only this node's own need repeats a request. The askers repeat theirs. */
static void ask(struct hs_fetcher *v, struct stored *e)
{
    struct request *r = e->request;
    if (e->waiters_n == 0 && r->attempts_n > 0) {
        r->due_ms = r->relays_until_ms;
        return;
    }
    r->asked_ms = v->now_ms;
    r->due_ms = r->asked_ms + pause_ms(++r->attempts_n);
    send_request(v, e);
}

void fetching_ask_again(struct hs_fetcher *v)
{
    for (const struct stored *e = v->store.wanted; e != NULL; e = e->next)
        if (e->definitions == NULL && e->request->attempts_n == 1 &&
            v->now_ms < e->request->asked_ms + REPLY_MS && v->conf.may_step(v->conf.ctx))
            send_request(v, e);
}

/* The definitions have arrived, or nobody needs them any more. */
static void end_request(struct hs_fetcher *v, struct stored *e)
{
    struct store *s = &v->store;
    struct request *r = e->request;
    s->wanted_n--;
    if (e->definitions == NULL) {
        forget(s, e);
        return;
    }
    if (e->waiters_n > 0)
        command(v, HS_CMD_DEFINITIONS_KNOWN, &r->member, r->is_shared,
                (struct hs_definitions_message){.hash = e->hash});
    for (uint32_t i = 0; i < r->askers_n; i++)
        answer(v, e, &r->member, r->askers[i]);
    free_request(e);
    e->used_ms = v->now_ms;
    e->next = s->held;
    s->held = e;
}

static void advance_requests(struct hs_fetcher *v)
{
    struct store *s = &v->store;
    int64_t now = v->now_ms;
    struct stored *before = NULL;
    uint32_t asking_n = 0;
    s->due_ms = now + REPLY_MS;
    for (struct stored **at = &s->wanted, *e; (e = *at) != NULL && asking_n < ASKING_MAX;) {
        struct request *r = e->request;
        bool is_due = now >= r->due_ms;
        if (!v->conf.may_step(v->conf.ctx))
            return;
        if (e->definitions != NULL || (is_due && e->waiters_n == 0 && now >= r->relays_until_ms)) {
            *at = e->next;
            s->wanted_last = s->wanted_last == e ? before : s->wanted_last;
            end_request(v, e);
            continue;
        }
        if (is_due)
            ask(v, e);
        asking_n += now < r->asked_ms + REPLY_MS;
        s->due_ms = hs_min(s->due_ms, r->due_ms);
        before = e;
        at = &e->next;
    }
    s->due_ms = s->wanted != NULL ? s->due_ms : 0;
}

static void sweep(struct store *s, int64_t now)
{
    s->swept_ms = now;
    for (struct stored **at = &s->held, *e; (e = *at) != NULL;) {
        e->used_ms =
            e->waiters_n > 0 || atomic_load(&e->definitions->keepers) > 1 ? now : e->used_ms;
        if (now - e->used_ms < KEEP_MS) {
            at = &e->next;
            continue;
        }
        *at = e->next;
        forget(s, e);
    }
}

void fetching_advance(struct hs_fetcher *v)
{
    struct store *s = &v->store;
    if (s->due_ms != 0 && v->now_ms >= s->due_ms)
        advance_requests(v);
    if (s->held != NULL && v->now_ms - s->swept_ms >= KEEP_MS)
        sweep(s, v->now_ms);
}

bool hs_fetcher_has_definitions(const struct hs_fetcher *v)
{
    return v->store.wanted != NULL || v->store.held != NULL;
}

uint64_t hs_fetcher_refused(const struct hs_fetcher *v)
{
    return v->store.refused_n;
}
