/* topics.c - renders the reply to each distinct query once per change, and gives it an index.
 *
 * All clients of a query share its reply. Beyond 64 MiB, the replies that no request waits for are
 * dropped.
 *
 * A query's basis is a digest of everything that its reply could depend on. When the basis changes,
 * the reply is written again. The waiting requests wake only if the hash of that reply has changed
 * too. Lists of more than 1,024 entries go to a second thread (renders.c). Each thread pauses this
 * work when it has used a quarter of the elapsed time (hs_render_resume_us()).
 *
 * A reply is written straight into its buffer, and costs about as much as it returns, because the
 * catalog saves the scan of all instances. health/state/warning and critical skip the members whose
 * checks all pass. A read by tag uses each instance's Bloom filter, and the digest for that service
 * and tag. tag_lists.c explains catalog/services.
 */
#include "consul_int.h"

#include <ctype.h>

enum {
    TOPIC_BYTES = 8 << 10, /* counted for each topic, which also bounds their number */
    SPARE_BYTES_MAX = 64 << 20,
};

uint64_t topics_state(const struct hs_topo *t)
{
    uint64_t state = hs_wire_mix(t->version, t->catalog != NULL ? t->catalog->version : 0);
    return hs_wire_mix(state, 2 * (uint64_t)t->kept_n + t->has_list) | 1;
}

/* A body, which lives until its topic and its last reader have let it go. */
struct short_text {
    struct topics *all;
    char *body;
    size_t n;
    uint32_t responses_n;
    bool is_json;
};

static void release(void *text)
{
    struct short_text *r = text;
    if (--r->responses_n > 0)
        return;
    r->all->bytes_outdated -= r->n;
    hs_free(r->body);
    hs_free(r);
}

static struct MHD_Response *respond_short(struct short_text *r, size_t n, uint64_t index)
{
    r->responses_n++;
    return reply_create(r->body, n, release, r, r->is_json ? "application/json" : REPLY_TEXT_TYPE,
                        index);
}

static void release_rendering(void *rendering)
{
    hs_rendering_drop(rendering);
}

static struct MHD_Response *respond_long(struct hs_rendering *x, uint64_t index)
{
    const struct hs_rendered *text = hs_rendering_result(x);
    return reply_create(text->text, text->n, release_rendering, hs_rendering_keep(x),
                        "application/json", index);
}

struct MHD_Response *topics_respond(struct topic *t, uint64_t index)
{
    HS_ASSERT(t->response != NULL);
    return t->text != NULL ? respond_long(t->text, index)
                           : respond_short(t->short_text, t->body_n, index);
}

void topics_retire(struct topics *all, struct topic *t)
{
    all->bytes -= t->body_n;
    all->bytes_outdated += t->text == NULL ? t->body_n : 0;
    if (t->response != NULL)
        MHD_destroy_response(t->response);
    t->response = NULL;
    t->text = NULL;
    t->short_text = NULL;
    t->body_n = 0;
}

/* A reply that is too large for the cache is rendered again for the next request. */
void topics_release(struct topics *all, struct topic *t)
{
    if (--t->requests_n > 0)
        return;
    hs_rendering_drop(t->next_text);
    t->next_text = NULL;
    if (t->body_n > SPARE_BYTES_MAX)
        topics_retire(all, t);
}

void topics_retire_rendered(struct topics *all)
{
    for (size_t i = 0; i < TOPIC_BUCKETS; i++)
        for (struct topic *t = all->buckets[i]; t != NULL; t = t->next)
            if (t->text != NULL)
                topics_retire(all, t);
}

void topics_evict(struct topics *all)
{
    for (size_t i = 0; i < TOPIC_BUCKETS; i++) {
        for (struct topic **at = &all->buckets[i], *t; (t = *at) != NULL;) {
            if (t->requests_n > 0) {
                at = &t->next;
                continue;
            }
            *at = t->next;
            all->bytes -= TOPIC_BYTES;
            topics_retire(all, t);
            hs_free(t);
        }
    }
    all->bytes_kept = all->bytes;
}

struct topic *topics_get(struct topics *all, const struct query *q)
{
    size_t n = (size_t)(q->key.end - q->key.p);
    struct topic **bucket = &all->buckets[hs_hash(q->key.p, n) % TOPIC_BUCKETS], *t;
    if (all->bytes > all->bytes_kept + SPARE_BYTES_MAX)
        topics_evict(all);
    for (t = *bucket; t != NULL; t = t->next)
        if (t->query.key.end - t->key == (ptrdiff_t)n && memcmp(t->key, q->key.p, n) == 0)
            return t;
    if ((t = hs_alloc(sizeof(*t) + n)) == NULL)
        return NULL;
    memcpy(t->key, q->key.p, n);
    t->query = (struct query){.endpoint = q->endpoint, .key = {t->key, t->key + n}};
    t->next = *bucket;
    all->bytes += TOPIC_BYTES;
    return *bucket = t;
}

/* Covers the service's instances with the filter's first tag, or else all its instances. Only with
 * near=_agent does the reply depend on the answering member. */
static uint64_t service_basis(const struct query *q, const struct filter *f, uint64_t namesakes)
{
    const struct hs_topo *topo = f->topo;
    const struct hs_catalog_service *s = hs_catalog_find(topo, hs_fields_get(q->key, "name=", ""));
    const struct hs_topo_node *own = &topo->nodes[0];
    uint64_t origin = hs_hash("", 0);
    if (hs_fields_number(q->key, "near=", 0) == 1)
        origin = hs_wire_mix(hs_hash(&own->id, HS_ID_LEN), hs_hash(own->zone, strlen(own->zone)));
    uint64_t digest = s != NULL ? s->digest : 0;
    if (s != NULL && f->tag_keys.n > 0)
        digest =
            hs_wire_mix(topo->catalog->tag_digests[hs_tag_digest_ix(s->name, f->tag_keys.v[0])],
                        s->needs_reserve);
    return hs_wire_mix(digest, namesakes + origin);
}

/* Clients wait for changes that the body may not show, such as an instance's new port: Spring Cloud
 * on catalog/services, and Fabio on health/state/any. */
static uint64_t body_hash(const struct query *q, const struct hs_topo *topo,
                          const struct body *body)
{
    bool follows_instances = q->endpoint == CATALOG_SERVICES ||
                             (q->endpoint == HEALTH_STATE && check_status_of(q) < CHECK_WARNING);
    return hs_catalog_hash(follows_instances ? topo->catalog->definitions_digest : 0, body->text,
                           body->n);
}

static uint64_t subject_of(const struct query *q)
{
    uint64_t subject = 0;
    if (q->endpoint > CATALOG_SERVICE)
        return hs_hash(q->key.p, (size_t)(q->key.end - q->key.p));
    for (const char *p = hs_fields_get(q->key, "name=", ""); *p != '\0'; p++)
        subject = hs_wire_mix(subject, (uint64_t)tolower((unsigned char)*p));
    return subject;
}

static uint64_t basis_of(const struct query *q, const struct hs_topo *topo, uint64_t namesakes)
{
    struct filter f = filter_of(topo, q);
    if (q->endpoint == CATALOG_SERVICES && !f.has_node_meta)
        return topo->catalog->definitions_digest;
    return q->endpoint <= CATALOG_SERVICE ? service_basis(q, &f, namesakes) : topics_state(topo);
}

struct edition edition_of(const struct query *q, const struct hs_published *view,
                          uint64_t namesakes, const struct body *body)
{
    struct edition e = {.version = view->version,
                        .basis = basis_of(q, view->topo, namesakes),
                        .own_checks = body->own_checks,
                        .hash = body->text != NULL ? body_hash(q, view->topo, body) : 0};
    e.subject_hash = q->endpoint <= CATALOG_SERVICE
                         ? service_basis(q, &(struct filter){.topo = view->topo}, namesakes)
                         : e.hash;
    return e;
}

static uint64_t namesakes_of(struct topics *all, const struct hs_topo *topo)
{
    if (all->state != topics_state(topo))
        all->namesakes = hs_catalog_namesakes(topo);
    all->state = topics_state(topo);
    return all->namesakes;
}

/* Some replies also have checks or outputs that are in no snapshot. */
bool topics_is_current(struct topics *all, const struct topic *t, const struct hs_topo *topo)
{
    bool has_own_checks = t->query.endpoint == HEALTH_STATE || t->query.endpoint == HEALTH_NODE;
    bool has_outputs = t->query.endpoint >= AGENT_CHECKS && t->query.endpoint <= AGENT_HEALTH_NAME;
    return t->index != 0 && !has_outputs &&
           (!has_own_checks || t->edition.own_checks >= all->own_checks) &&
           t->edition.basis == basis_of(&t->query, topo, namesakes_of(all, topo));
}

/* One change of a service raises its stamp once, however many queries about it change. */
static uint64_t index_for(struct topics *all, const struct topic *t, struct edition e)
{
    struct last_index *last = &all->last[subject_of(&t->query) % TOPIC_BUCKETS];
    if (t->index != 0 && e.hash == t->edition.hash)
        return t->index;
    return index_of_part(index_next(last, e.subject_hash, hs_clock().wall), e.hash);
}

static bool install(struct topics *all, struct topic *t, struct MHD_Response *response,
                    size_t body_n, struct edition e, uint64_t index)
{
    if (response == NULL)
        return false;
    topics_retire(all, t);
    all->bytes += body_n;
    t->response = response;
    t->edition = e;
    t->index = index;
    t->body_n = body_n;
    return true;
}

bool topics_render(struct topics *all, struct topic *t, const struct hs_published *view,
                   struct hs_registry *registry)
{
    struct source from = {view->topo, &view->conf, namesakes_of(all, view->topo), registry, NULL};
    struct body body = lists_render(&from, &t->query, NULL);
    if (body.text == NULL)
        return false;
    hs_rendering_drop(t->next_text); /* the list has become short */
    t->next_text = NULL;
    struct edition e = edition_of(&t->query, view, from.namesakes, &body);
    uint64_t index = index_for(all, t, e);
    t->status = body.status;
    t->is_long = false;
    struct short_text *r = hs_alloc(sizeof(*r));
    if (r == NULL) {
        hs_free(body.text);
        return false;
    }
    *r = (struct short_text){.all = all, .body = body.text, .is_json = body.is_json};
    if (!install(all, t, respond_short(r, body.n, index), body.n, e, index))
        return false;
    r->n = body.n; /* counts as outdated once the topic retires it */
    t->short_text = r;
    return true;
}

bool topics_install_rendering(struct topics *all, struct topic *t, struct hs_rendering *x,
                              struct edition edition)
{
    uint64_t index = index_for(all, t, edition);
    if (!install(all, t, respond_long(x, index), hs_rendering_result(x)->n, edition, index))
        return false;
    t->text = x;
    t->is_long = true;
    t->status = MHD_HTTP_OK;
    return true;
}
