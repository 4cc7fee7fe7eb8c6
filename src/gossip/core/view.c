/* view.c - read-only queries: topology snapshots and counters. */
#include "view.h"

uint64_t hs_core_version(const struct hs_core *c)
{
    return c->version;
}

void hs_core_epochs(const struct hs_core *c, uint64_t *current, uint64_t *last_vote)
{
    *current = c->current_epoch;
    *last_vote = c->vote.last_epoch;
}

const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node)
{
    HS_ASSERT(node < c->nodes_hi);
    return &c->hot[node].id;
}

static const char *const counter_names[] = {
#define X(name) #name,
    COUNTERS(X)
#undef X
};

uint32_t hs_core_counters(const struct hs_core *c, const uint64_t **values)
{
    *values = c->counters;
    return COUNTERS_N;
}

uint32_t hs_core_counters_n(void)
{
    return COUNTERS_N;
}

const char *hs_core_counter_name(uint32_t i)
{
    HS_ASSERT(i < COUNTERS_N);
    return counter_names[i];
}

const struct hs_histogram *hs_core_histogram(const struct hs_core *c, enum hs_core_histogram which)
{
    HS_ASSERT(which < HS_CORE_HISTOGRAMS);
    return &c->histograms[which];
}

static uint32_t text_size(const char *s)
{
    uint32_t n = 0;

    while (s[n] != '\0')
        n++;
    return n == 0 ? 0 : n + 1;
}

/* An upper bound for a record, which saves reading the record twice. */
static uint32_t texts_size(const struct hs_core *c, uint32_t ix)
{
    if (core_texts_are_in_record(c, ix))
        return c->mesh.entries[ix].record_len - (uint32_t)HS_RECORD_FIXED_LEN;
    if (ix != SELF && (cold_of(c, ix)->name_bits & (NAME_NAMES | NAME_TAGS)) == 0)
        return 0;
    struct member_texts t = core_texts_of(c, ix);

    return text_size(t.hostname) + text_size(t.nodename) + text_size(t.client_ipv4) +
           text_size(t.client_ipv6) + text_size(t.zone) + text_size(t.tags) +
           text_size(t.services) + text_size(t.self_report);
}

void hs_core_topo_need(const struct hs_core *c, uint32_t *nodes, uint32_t *open, uint32_t *strings)
{
    *nodes = c->nodes_n;
    *open =
        c->slots.migrating_n > c->slots.importing_n ? c->slots.migrating_n : c->slots.importing_n;
    *strings = 1;
    for (uint32_t i = 0; i < c->nodes_hi; i++)
        *strings += is_used(c, i) ? texts_size(c, i) : 0;
}

static void show_names(const struct hs_core *c, uint32_t ix, struct hs_topo *t,
                       struct hs_topo_node *n)
{
    struct member_texts texts = core_texts_of(c, ix);

    if (texts.shard_id != NULL)
        memcpy(n->shard_id, texts.shard_id, HS_ID_LEN);
    n->keys = texts.keys;
    n->tags = hs_topo_string(t, texts.tags);
    n->services = hs_topo_string(t, texts.services);
    n->self_report = hs_topo_string(t, texts.self_report);
    n->is_drained = texts.is_drained;
    n->hostname = hs_topo_string(t, texts.hostname);
    n->nodename = hs_topo_string(t, texts.nodename);
    n->client_ipv4 = hs_topo_string(t, texts.client_ipv4);
    n->client_ipv6 = hs_topo_string(t, texts.client_ipv6);
    n->zone = hs_topo_string(t, texts.zone);
    n->client_port = texts.client_port;
    n->client_tls_port = texts.client_tls_port;
    t->has_services = t->has_services || texts.services[0] != '\0';
    t->client_ips = t->client_ips || n->client_ipv4[0] != '\0' || n->client_ipv6[0] != '\0';
}

/* Returns past.split_with if that slot conflict still exists, and otherwise 0. */
static uint16_t split_with(const struct hs_core *c, uint32_t ix)
{
    const struct past *n = past_of(c, ix);
    uint16_t owner = c->slots.owner[n->split_slot];

    if (n->split_with == 0 || owner + 1 != n->split_with || has_flag(c, ix, HS_NODE_FAIL) ||
        !has_flag(c, ix, HS_NODE_MASTER) ||
        cold_of(c, owner)->config_epoch != cold_of(c, ix)->config_epoch)
        return 0;
    return n->split_with;
}

/* Fills in the fields that change without a new topology version. */
void core_show_moving(const struct hs_core *c, uint32_t ix, struct hs_topo_node *n)
{
    const struct hot *hot = &c->hot[ix];
    const struct cold *cold = cold_of(c, ix);

    n->ping_sent_ms = wall_of(c, hot->ping_sent);
    n->pong_received_ms = wall_of(c, pong_at(c, ix));
    n->heard_to_ms = wall_of(c, cold->data_received[true]);
    n->heard_from_ms = wall_of(c, cold->data_received[false]);
    n->down_ms = is_overlay(c, ix) ? wall_of(c, past_of(c, ix)->down_at) : 0;
    n->link_from_ms = cold->has_inbound ? wall_of(c, cold->inbound_at) : 0;
    n->link_from = (struct hs_topo_link){cold->inbound.ix, cold->inbound.gen};
    n->link_to_ms = cold->link_state == LINK_UP ? wall_of(c, cold->link_up_at) : 0;
    n->link_to = (struct hs_topo_link){cold->outbound.ix, cold->outbound.gen};
    n->repl_offset = cold->repl_offset;
    n->mesh = !is_overlay(c, ix)         ? HS_TOPO_FULL_MESH
              : has_standing_link(c, ix) ? HS_TOPO_NEIGHBOUR
                                         : HS_TOPO_INDIRECT;
    n->has_rtt = cold->has_rtt;
    n->rtt_ms = cold->rtt_ms;
    n->rtt_min_ms = cold->rtt_min_ms;
    n->rtt_smooth_8 = cold->rtt_smooth;
}

void core_show_node(const struct hs_core *c, uint32_t ix, const uint16_t *place, struct hs_topo *t)
{
    const uint16_t shown = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_PFAIL | HS_NODE_FAIL |
                           HS_NODE_MYSELF | HS_NODE_HANDSHAKE | HS_NODE_NOADDR | HS_NODE_NOFAILOVER;
    const struct hot *hot = &c->hot[ix];
    const struct cold *cold = cold_of(c, ix);
    const struct past *past = past_of(c, ix);
    struct address address = core_known_address(c, ix);
    uint16_t port = address.port, pport = address.pport;
    uint16_t split = split_with(c, ix);
    struct hs_topo_node *n = &t->nodes[place[ix]];

    *n = (struct hs_topo_node){
        .id = hot->id,
        .port = c->conf.tls_cluster ? pport : port,
        .tls_port = c->conf.tls_cluster ? port : pport,
        .cport = address.cport,
        .flags = hot->flags & shown,
        .master = cold->master == NIL16 ? HS_TOPO_NONE : place[cold->master],
        .slots_n = cold->slots_n,
        .config_epoch = cold->config_epoch,
        .pfail_ms = wall_of(c, past->pfail_at),
        .fail_ms = wall_of(c, past->fail_at),
        .split_with = split == 0 ? 0 : (uint16_t)(place[split - 1] + 1),
        .split_slot = past->split_slot,
    };
    c->protocol->show_node(c, (uint16_t)ix, n);
    memcpy(n->ip, address.ip, HS_IP_LEN);
    show_names(c, ix, t, n);
}

void core_show_reports(const struct hs_core *c, uint16_t ix, const uint16_t *place,
                       struct hs_topo_node *n, uint32_t *looks)
{
    n->accusers_n = 0;
    c->protocol->show_reports(c, ix, n, looks);
    for (uint32_t k = 0; k < n->accusers_n; k++)
        n->accusers[k].node = place[n->accusers[k].node];
}

uint32_t hs_core_accusers(const struct hs_core *c, const struct hs_node_id *suspect,
                          struct hs_now now, struct hs_accuser *out, uint32_t max)
{
    uint16_t ix = core_index_find(c, suspect->hex);

    return ix == NIL16 ? 0 : c->protocol->accusers(c, ix, now, out, max);
}

static void show_open_slots(const struct hs_core *c, const uint16_t *place, struct hs_topo *t)
{
    for (uint32_t s = 0; s < HS_SLOTS; s++) {
        if (c->slots.migrating[s] != 0) {
            t->migrating[t->migrating_n++] =
                (struct hs_topo_open){(uint16_t)s, place[c->slots.migrating[s] - 1]};
        }
        if (c->slots.importing[s] != 0) {
            t->importing[t->importing_n++] =
                (struct hs_topo_open){(uint16_t)s, place[c->slots.importing[s] - 1]};
        }
    }
}

/* Owners come in long runs, so most blocks of slots have a single owner. */
static void show_slots(const struct hs_core *c, const uint16_t *place, struct hs_topo *t)
{
    enum { BLOCK = 128, BYTES = BLOCK * sizeof(uint16_t) };

    for (uint32_t s = 0; s < HS_SLOTS; s += BLOCK) {
        const uint16_t *from = &c->slots.owner[s];
        uint16_t *to = &t->owner[s];
        if (s > 0 && memcmp(from, from - BLOCK, BYTES) == 0)
            memcpy(to, to - BLOCK, BYTES);
        else
            for (uint32_t k = 0; k < BLOCK; k++)
                to[k] = from[k] == NIL16 ? HS_TOPO_NONE : place[from[k]];
    }
    if (c->slots.migrating_n > 0 || c->slots.importing_n > 0)
        show_open_slots(c, place, t);
}

static void show_strangers(const struct hs_core *c, struct hs_topo *t)
{
    for (uint32_t i = 0; i < c->strangers_n; i++) {
        const struct stranger *s = &c->strangers[i];
        t->foreign[i] = (struct hs_topo_foreign){
            .id = s->id,
            .first_ms = wall_of(c, s->first_at),
            .last_ms = wall_of(c, s->last_at),
            .frames = s->frames_n,
        };
        memcpy(t->foreign[i].ip, s->ip, sizeof(t->foreign[i].ip));
    }
    t->foreign_n = c->strangers_n;
}

/* Lists only confirmed duplicates, not address changes that are still being verified. */
static void show_second_addresses(const struct hs_core *c, const uint16_t *place, struct hs_topo *t)
{
    t->second_n = 0;
    for (uint32_t i = 0; i < c->second_addresses_n; i++) {
        const struct second_address *s = &c->second_addresses[i];
        const struct address *a = &s->address;
        if (!s->is_twin)
            continue;
        struct hs_topo_second *to = &t->second[t->second_n++];
        *to = (struct hs_topo_second){.node = place[s->node],
                                      .port = c->conf.tls_cluster ? a->pport : a->port,
                                      .tls_port = c->conf.tls_cluster ? a->port : a->pport,
                                      .cport = a->cport};
        memcpy(to->ip, a->ip, sizeof(to->ip));
    }
}

static void count_slots(const struct hs_core *c, struct hs_topo *t)
{
    uint32_t pfail_n = 0;

    for (uint32_t i = 0; i < c->nodes_hi; i++)
        if (is_used(c, i) && has_flag(c, i, HS_NODE_PFAIL) && !has_flag(c, i, HS_NODE_FAIL))
            pfail_n += cold_of(c, i)->slots_n;
    t->slots_assigned = c->slots.assigned_n;
    t->slots_fail = c->slots.failed_n;
    t->slots_pfail = pfail_n;
    t->slots_ok = c->slots.assigned_n - c->slots.failed_n - pfail_n;
}

/* Fills in everything but the nodes and the slots. */
void core_show_totals(const struct hs_core *c, struct hs_now now, const uint16_t *place,
                      struct hs_topo *t)
{
    c->protocol->show_totals(c, now, place, t);
    t->is_table_full = c->list.cut_until != 0;
    t->has_list = t->has_list && !t->is_table_full;
    show_strangers(c, t);
    core_mesh_show_clock(c, place, t);
    show_second_addresses(c, place, t);
    memcpy(t->sent, c->sent, sizeof(t->sent));
    memcpy(t->received, c->received, sizeof(t->received));
    t->taken_ms = now.wall.ms;
    t->nodes_n = c->nodes_n;
    t->version = c->version;
    t->current_epoch = c->current_epoch;
    t->last_vote_epoch = c->vote.last_epoch;
    t->ok = c->state.ok;
    t->is_paused = i_am_master(c) && c->manual.end_at != 0;
    t->hold = c->comparison.hold;
    t->withholds_master = c->withholding.is_active;
    t->size = c->state.size;
    if (c->slots.assigned_n == 0)
        t->slots_assigned = t->slots_ok = t->slots_pfail = t->slots_fail = 0;
    t->life = c->own.life;
    t->tag_layers = c->own.tag_layers;
}

/* Limits the report stamps examined per snapshot, to bound the work during a mass failure. */
enum { ACCUSER_LOOKS = 65536 };

static void show(const struct hs_core *c, struct hs_now now, struct hs_topo *t, bool is_known)
{
    uint16_t place[HS_NODES_MAX]; /* maps a node index to its dense index in t */
    uint16_t n = 0;
    uint32_t looks = ACCUSER_LOOKS;

    for (uint32_t i = 0; i < c->nodes_hi; i++)
        if (is_used(c, i))
            place[i] = n++;
    for (uint32_t i = 0; i < c->nodes_hi; i++) {
        if (is_used(c, i)) {
            if (!is_known)
                core_show_node(c, i, place, t);
            core_show_moving(c, i, &t->nodes[place[i]]);
            core_show_reports(c, (uint16_t)i, place, &t->nodes[place[i]], &looks);
        }
    }
    if (!is_known) {
        show_slots(c, place, t);
        count_slots(c, t);
    }
    core_show_totals(c, now, place, t);
    t->is_patch = false;
}

void hs_core_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    HS_ASSERT(t->nodes_max >= c->nodes_n && t->open_max >= c->slots.migrating_n &&
              t->open_max >= c->slots.importing_n);
    t->strings_n = t->migrating_n = t->importing_n = 0;
    t->client_ips = t->has_services = false;
    show(c, now, t, false);
}

void hs_core_saved_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    if (c->protocol->show_contacts == NULL) {
        hs_core_topology(c, now, t);
        return;
    }
    t->strings_n = t->migrating_n = t->importing_n = 0;
    memset(t->owner, 0xff, sizeof(t->owner));
    core_show_node(c, SELF, (const uint16_t[]){0}, t);
    t->tag_layers = c->own.tag_layers;
    t->nodes_n = 1;
    c->protocol->show_contacts(c, t);
    t->last_stream = core_tree_open_stream(c);
    hs_core_epochs(c, &t->current_epoch, &t->last_vote_epoch);
}

void hs_core_topology_again(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    HS_ASSERT(t->version == c->version && t->nodes_n == c->nodes_n);
    show(c, now, t, true);
}
