/* played_core.h - a fetcher whose core is played by the test.
 *
 * The test announces summaries, records requests, and delivers replies. Only the main file of a
 * test program includes this header.
 */
#ifndef PLAYED_CORE_H
#define PLAYED_CORE_H

#include "counted_heap.h"
#include "fetcher_int.h"

#include <stdio.h>

enum { VERSIONS = 40, REPLY_MS = 250, OUTDATED_MS = 3000, STALLED_MS = 5000, WAIT_MS = 8000 };
enum { MEMBERS = 4, BACKLOG_MAX = 8, RELAY_MS = 5000 };

static struct hs_fetcher *v;
static struct hs_topo *seen;
static struct hs_definitions *versions[VERSIONS]; /* the first instance has the port 1000 + index */
static char summaries[MEMBERS][HS_SERVICES_SIZE];
static uint32_t asked_n[VERSIONS], sent_n[VERSIONS];
static bool is_failed[MEMBERS], is_unstable[MEMBERS], has_list, has_room;
static uint32_t order[MEMBERS]; /* the member at each index of the next topology */
static uint32_t asks_n, known_n;
static struct hs_cmd last_cmd; /* its pointers are stale */
static uint32_t last_attempt;
static struct hs_field_buffer last_data; /* of a request or a reply */

static inline struct hs_node_id id_of(uint32_t member)
{
    struct hs_node_id id;
    memset(id.hex, 'a' + (int)member, HS_ID_LEN);
    return id;
}

bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id)
{
    (void)c;
    return summaries[id->hex[0] - 'a'][0] != '\0';
}

const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node)
{
    static struct hs_node_id id;
    (void)c;
    id = id_of(node);
    return &id;
}

static inline bool may_step(void *ctx)
{
    (void)ctx;
    return has_room;
}

static inline void step(void *ctx, const struct hs_event *ev)
{
    const struct hs_definitions_message *m = ev->cmd->definitions.message;
    (void)ctx;
    last_cmd = *ev->cmd;
    if (ev->cmd->type == HS_CMD_SERVICES)
        return;
    last_attempt = m->attempt;
    asks_n += ev->cmd->type == HS_CMD_DEFINITIONS_ASK;
    known_n += ev->cmd->type == HS_CMD_DEFINITIONS_KNOWN;
    if (ev->cmd->type != HS_CMD_DEFINITIONS_KNOWN) {
        last_data.n = m->fields_n;
        memcpy(last_data.p, m->fields, m->fields_n);
    }
    for (uint32_t k = 0; k < VERSIONS; k++) {
        bool is_it = m->hash == versions[k]->hash;
        asked_n[k] += is_it && ev->cmd->type == HS_CMD_DEFINITIONS_ASK;
        sent_n[k] += is_it && ev->cmd->type == HS_CMD_DEFINITIONS_SEND;
    }
}

static inline void set_up(void)
{
    static struct hs_field_buffer fields;
    for (uint32_t k = 0; k < VERSIONS; k++) {
        hs_fields_clear(&fields);
        hs_fields_put(&fields, "service=web");
        hs_fields_put(&fields, "id=web");
        hs_fields_put(&fields, "port=%u", 1000 + k);
        hs_fields_put(&fields, "check=service:web");
        hs_fields_put(&fields, "service=unchanged");
        hs_fields_put(&fields, "id=unchanged");
        hs_fields_put(&fields, "port=1");
        ck_assert_ptr_nonnull(versions[k] = hs_definitions_create(hs_fields_of(&fields)));
        asked_n[k] = sent_n[k] = 0;
    }
    memset(summaries, 0, sizeof(summaries));
    for (uint32_t i = 0; i < MEMBERS; i++) {
        is_failed[i] = is_unstable[i] = false;
        order[i] = i;
    }
    has_list = has_room = true;
    asks_n = known_n = 0;
    ck_assert_ptr_nonnull(v = hs_alloc(sizeof(*v)));
    v->conf = (struct hs_fetcher_conf){.may_step = may_step, .step = step};
    v->now_ms = 1000000;
    seen = NULL;
}

static inline void tear_down(void)
{
    hs_topo_destroy(seen);
    listings_fini(&v->listings);
    fetching_fini(&v->store);
    hs_free(v);
    for (uint32_t k = 0; k < VERSIONS; k++)
        hs_definitions_drop(versions[k]);
    ck_heap_is_empty();
}

static inline struct hs_topo *next_topology(void)
{
    struct hs_topo *t = hs_topo_create(MEMBERS, 0, MEMBERS * HS_SERVICES_SIZE);
    ck_assert_ptr_nonnull(t);
    for (const uint32_t *m = order; m < order + MEMBERS; m++)
        t->nodes[t->nodes_n++] =
            (struct hs_topo_node){.id = id_of(*m),
                                  .flags = is_failed[*m] ? HS_NODE_FAIL : 0,
                                  .is_doubted = is_unstable[*m],
                                  .is_unstable = is_unstable[*m],
                                  .services = hs_topo_string(t, summaries[*m])};
    t->has_services = true;
    t->has_list = has_list;
    return t;
}

static inline void publish(void)
{
    struct hs_topo *t = next_topology();
    ck_assert(hs_fetcher_attach(v, (hs_mono){v->now_ms}, seen, t, false));
    hs_fetcher_await_first(v, t, WAIT_MS);
    hs_topo_destroy(seen);
    seen = t;
    fetching_advance(v);
}

/* Reviews at the end too, so that a deadline is exact. */
static inline void run(int64_t ms)
{
    for (int64_t end = v->now_ms + ms; v->now_ms < end;) {
        if (++v->now_ms == end)
            v->listings.review_ms = 0;
        fetching_advance(v);
        if (listings_review(v))
            publish();
    }
}

static inline void announce(uint32_t member, uint32_t version, uint16_t result)
{
    struct hs_services_summary s = {.hash = versions[version]->hash, .n = 1, .results = {result}};
    hs_services_put_summary(summaries[member], &s);
    publish();
}

/* Returns whether a listing has waited for the item, which is about member 1. */
static inline bool receive_on(struct hs_link link, struct hs_item item)
{
    uint8_t frame[1024] = {0};
    struct hs_node_id id = id_of(1);
    item.id = (const uint8_t *)id.hex;
    uint32_t len = HS_MESH_HDR_LEN + hs_wire_put_item(frame + HS_MESH_HDR_LEN, &item);
    bool is_awaited =
        hs_fetcher_receive(v, (hs_mono){v->now_ms}, link,
                           &(struct hs_view){.frame = frame, .len = len, .type = HS_MSG_MESH});
    fetching_advance(v);
    publish();
    return is_awaited;
}

static inline bool receive(struct hs_item item)
{
    return receive_on((struct hs_link){1, 1}, item);
}

static inline bool arrives(uint32_t version)
{
    struct hs_fields f = versions[version]->fields;
    return receive((struct hs_item){.type = HS_ITEM_DEFINITIONS,
                                    .number = versions[version]->hash,
                                    .data = (const uint8_t *)f.p,
                                    .data_len = (uint32_t)(f.end - f.p)});
}

static inline void ck_lists(uint32_t member, uint32_t version, uint16_t result)
{
    struct hs_service s;
    ck_assert(hs_catalog_instance_at(seen, member, 0, &s));
    ck_assert_uint_eq(s.port, 1000 + version);
    ck_assert_uint_eq(s.result, result);
}

static inline bool data_arrives(enum hs_item_type type, uint32_t version, const void *data,
                                uint32_t n)
{
    return receive((struct hs_item){
        .type = (uint16_t)type, .number = versions[version]->hash, .data = data, .data_len = n});
}

#endif
