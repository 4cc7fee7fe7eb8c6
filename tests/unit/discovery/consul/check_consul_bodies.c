/* After any sequence of changes, each reply equals one that is computed from scratch. */
/* test: group=compute jobs=quick,asan */
#include "consul_int.h"
#include "written_fields.h"

enum { NODES = 12, ROUNDS = 400, INSTANCES = 3, KEY_SIZE = 128 };

static const struct {
    enum endpoint endpoint;
    const char *key;
} queries[] = {
    {CATALOG_SERVICES, "name=|"},
    {CATALOG_SERVICES, "name=|node-meta=rack:a|"},
    {HEALTH_STATE, "name=any|"},
    {HEALTH_STATE, "name=passing|"},
    {HEALTH_STATE, "name=warning|"},
    {HEALTH_STATE, "name=critical|"},
    {HEALTH_STATE, "name=critical|node-meta=rack:a|near=1|"},
    {HEALTH_SERVICE, "name=web|"},
    {HEALTH_SERVICE, "name=web|passing=1|tag=A|"},
    {HEALTH_SERVICE, "name=WEB|tag=a|tag=b|near=1|"},
    {HEALTH_CHECKS, "name=db|"},
    {CATALOG_SERVICE, "name=db|"},
    {CATALOG_SERVICE, "name=db|tag=x.c|node-meta=rack:a|"},
    {CATALOG_NODES, "name=|"},
    {CATALOG_NODE, "name=A|"},
    {HEALTH_NODE, "name=b|"},
};

static struct hs_prng prng;
static struct hs_published view;
static bool has_clones; /* members share two names and three addresses */

enum { QUERIES = sizeof(queries) / sizeof(queries[0]) };

#define PICK(v) (v)[hs_prng_below(&prng, sizeof(v) / sizeof((v)[0]))]

static bool one_in(uint32_t n)
{
    return hs_prng_below(&prng, n) == 0;
}

static void report_randomly(struct hs_topo *t, uint32_t node, struct hs_definitions *d)
{
    static const uint16_t kinds[] = {HS_CHECK_PASSED, HS_CHECK_PASSED,  HS_CHECK_PASSED,
                                     HS_CHECK_PASSED, HS_CHECK_PASSED,  HS_CHECK_FLAPS,
                                     HS_CHECK_WARNED, HS_CHECK_PENDING, HS_CHECK_REFUSED};
    uint16_t results[2 * INSTANCES];
    for (uint32_t i = 0; i < d->checks_n; i++)
        results[i] = PICK(kinds);
    struct hs_listing *l = hs_listing_create(d, results);
    hs_listing_assign(&t->listings[node], l);
    hs_listing_drop(l);
}

static void define_randomly(struct hs_topo *t, uint32_t node)
{
    static const char *const names[] = {"web", "Web", "db", "rare"};
    static const char *const tags[] = {"", "tag=a|", "tag=b|tag=a|", "tag=x.c|tag=\"<é>\"|"};
    char text[1024];
    struct hs_buffer b = hs_buffer_fixed(text, sizeof(text));
    for (uint32_t i = 0, n = 1 + hs_prng_below(&prng, INSTANCES); i < n; i++) {
        hs_buffer_printf(&b, "service=%s|id=i%u|port=%u|%s%s", PICK(names), i, 80 + i, PICK(tags),
                         one_in(8) ? "maintenance=m|" : "");
        for (uint32_t k = hs_prng_below(&prng, 3); k > 0; k--)
            hs_buffer_printf(&b, "check=c%u-%u|", i, k);
    }
    struct hs_definitions *d = hs_definitions_create(fields_of(text));
    report_randomly(t, node, d);
    hs_definitions_drop(d);
    t->nodes[node].services = "#";
}

static void change_randomly(struct hs_topo *t, uint32_t node, bool is_new)
{
    static const char *const lists[] = {"", "web 80 0\n", "db 1 0\nweb 80 2\n"};
    static const char *const names[] = {"", "a", "b", "c", "d", "e", "f", "g"};
    struct hs_topo_node *n = &t->nodes[node];
    uint32_t what = is_new ? 0 : hs_prng_below(&prng, 9);
    if (what == 0) {
        *n = (struct hs_topo_node){.nodename = has_clones ? names[1 + one_in(4)] : PICK(names),
                                   .zone = one_in(2) ? "z" : ""};
        for (size_t i = 0; i < HS_ID_LEN; i++)
            n->id.hex[i] = "0123456789abcdef"[hs_prng_below(&prng, 16)];
    }
    if (what <= 1) {
        snprintf(n->ip, sizeof(n->ip), "10.0.0.%u", hs_prng_below(&prng, has_clones ? 3 : 250));
        n->tags = one_in(2) ? "rack=a\n" : "";
    }
    if (what == 0 || what == 2) {
        n->services = PICK(lists);
        hs_listing_assign(&t->listings[node], NULL);
    }
    if (what == 3 || what == 4)
        define_randomly(t, node);
    if (what == 5 && t->listings[node] != NULL)
        report_randomly(t, node, t->listings[node]->definitions);
    if (what == 6)
        n->tags = one_in(2) ? "rack=a\n" : "rack=b\n";
    if (what == 7 || (has_clones && one_in(3))) {
        n->is_doubted = one_in(2);
        n->is_unstable = n->is_doubted && one_in(2);
        n->is_kept = n->is_doubted && one_in(4);
        n->is_drained = one_in(5);
    }
    if (what == 8)
        n->self_report = one_in(2) ? "2.0.0 5000" : "2.1.0 5000";
}

/* Frees t, which may be NULL. */
static struct hs_topo *next_topology(struct hs_topo *t)
{
    struct hs_topo *next = hs_topo_create(NODES, 0, 0);
    ck_assert(next != NULL && hs_catalog_add_listings(next));
    uint32_t old_n = t != NULL ? t->nodes_n : 0;
    if (t != NULL) {
        hs_topo_follow(next, t);
        next->base_serial = t->serial;
        next->catalog = hs_catalog_clone(t->catalog);
    }
    next->version = next->serial = next->base_serial + 1;
    next->has_list = next->is_fleet = true;
    next->is_patch = !one_in(5);
    next->doubts_reach = one_in(10);
    next->nodes_n = t == NULL || one_in(20) ? NODES / 2 + hs_prng_below(&prng, NODES / 2) : old_n;
    for (uint32_t i = 0; i < NODES; i++) {
        bool was = i < old_n, is = i < next->nodes_n;
        if (was && is)
            hs_listing_assign(&next->listings[i], t->listings[i]);
        if (was == is && (!is || !one_in(NODES / 2)))
            continue;
        if (is)
            change_randomly(next, i, !was);
        next->changed[next->changed_n++] = (uint16_t)i;
    }
    ck_assert(hs_catalog_update(&next->catalog, t, next, true));
    hs_topo_destroy(t);
    return next;
}

static struct body render(const struct hs_topo *t, const struct query *q, struct tag_memo *memo)
{
    struct source from = {t, &view.conf, hs_catalog_namesakes(t), NULL, memo};
    struct body body = lists_render(&from, q, NULL);
    ck_assert_ptr_nonnull(body.text);
    return body;
}

/* From a new catalog, in which no count and no Bloom filter lets the reader skip anything. */
static struct body render_from_scratch(struct hs_topo *t, const struct query *q)
{
    struct hs_catalog *kept = t->catalog, *c = NULL;
    ck_assert(hs_catalog_update(&c, NULL, t, true));
    ck_assert_uint_eq(c->definitions_digest, kept->definitions_digest);
    ck_assert_mem_eq(c->tag_digests, kept->tag_digests, sizeof(c->tag_digests));
    uint32_t served_n = 0;
    for (uint32_t i = 0; i < c->services_n; i++)
        served_n += hs_catalog_passing(c->services[i]) > 0;
    ck_assert_uint_eq(kept->served_n, served_n);
    memset(c->alerts, 1, c->alerts_max * sizeof(c->alerts[0]));
    for (uint32_t i = 0; i < c->services_n; i++)
        for (uint32_t k = 0; k < c->services[i]->instances.n; k++)
            c->services[i]->instances.v[k].tag_bits = UINT32_MAX;
    t->catalog = c;
    struct body body = render(t, q, NULL);
    t->catalog = kept;
    hs_catalog_destroy(c);
    return body;
}

static struct query query_at(int i, char key[KEY_SIZE])
{
    struct hs_fields f = fields_of(queries[i].key);
    memcpy(key, f.p, (size_t)(f.end - f.p));
    return (struct query){.endpoint = queries[i].endpoint, .key = {key, key + (f.end - f.p)}};
}

static bool follows_instances(const struct query *q)
{
    return q->endpoint == CATALOG_SERVICES ||
           (q->endpoint == HEALTH_STATE && check_status_of(q) < CHECK_WARNING);
}

TEST(a_reply_equals_one_from_scratch_and_its_hash_changes_with_it, .loops = 2 * QUERIES)
{
    struct query q = query_at(_i % QUERIES, (char[KEY_SIZE]){0});
    struct tag_memo memo = {0};
    struct body last = {0};
    struct edition before = {0};
    uint32_t changes_n = 0;
    hs_prng_seed(&prng, (uint64_t)_i + 1);
    has_clones = _i >= QUERIES;
    view.topo = NULL;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        struct hs_topo *t = view.topo = next_topology(view.topo);
        struct body body = render(t, &q, &memo), scratch = render_from_scratch(t, &q);
        struct edition e = edition_of(&q, &view, hs_catalog_namesakes(t), &body);
        json_t *parsed = json_loads(body.text, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, NULL);
        ck_assert_ptr_nonnull(parsed);
        ck_assert_str_eq(body.text, scratch.text);
        bool has_changed = last.text == NULL || strcmp(last.text, body.text) != 0;
        if (has_changed)
            ck_assert(e.basis != before.basis && e.subject_hash != before.subject_hash &&
                      e.hash != before.hash);
        else if (!follows_instances(&q) || strcmp(queries[_i % QUERIES].key, "name=any|") == 0)
            ck_assert_uint_eq(e.hash, before.hash);
        changes_n += has_changed;
        json_decref(parsed);
        hs_free(scratch.text);
        hs_free(last.text);
        last = body;
        before = e;
    }
    ck_assert(changes_n > 5 && changes_n < ROUNDS);
    hs_free(last.text);
    tag_memo_free(&memo);
    hs_topo_destroy(view.topo);
}

/* Both catalogs are new, so only the releases differ. */
TEST(an_upgrade_wakes_only_the_queries_that_show_a_release, .loops = QUERIES)
{
    struct query q = query_at(_i, (char[KEY_SIZE]){0});
    struct edition editions[2];
    bool shows_release = false;
    hs_prng_seed(&prng, 1);
    has_clones = false;
    view.topo = NULL;
    for (uint32_t round = 0; round < 20; round++)
        view.topo = next_topology(view.topo);
    for (size_t k = 0; k < 2; k++) {
        struct hs_topo *t = view.topo;
        for (uint32_t i = 0; i < t->nodes_n; i++)
            t->nodes[i].self_report = k == 0 ? "3.0.0 5000" : "3.1.0 5000";
        hs_catalog_destroy(t->catalog);
        t->catalog = NULL;
        ck_assert(hs_catalog_update(&t->catalog, NULL, t, true));
        struct body body = render(t, &q, NULL);
        editions[k] = edition_of(&q, &view, hs_catalog_namesakes(t), &body);
        shows_release = strstr(body.text, "hearsay-release") != NULL;
        hs_free(body.text);
    }
    ck_assert(shows_release || q.endpoint != CATALOG_NODES);
    ck_assert_int_eq(editions[0].hash != editions[1].hash, shows_release);
    hs_topo_destroy(view.topo);
}

TEST(a_lasting_load_gets_a_quarter_of_the_time_and_a_burst_does_not_wait)
{
    enum { CREDIT_MS = 100, WORK_MS = 10, START_MS = 5000, END_MS = 65000 };
    int64_t resume_us = 0, worked_ms = 0;
    for (hs_mono now = {START_MS}; now.ms < END_MS; worked_ms += WORK_MS) {
        ck_assert(worked_ms > CREDIT_MS || now.ms == START_MS + worked_ms);
        resume_us = hs_render_resume_us(resume_us, now, INT64_C(1000000) * WORK_MS, CREDIT_MS);
        now.ms = hs_max(now.ms + WORK_MS, resume_us / 1000);
    }
    ck_assert_int_eq(worked_ms, (END_MS - START_MS) / 4 + CREDIT_MS);
}

FIXTURE(.timeout_s = 60);
