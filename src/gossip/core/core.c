/* core.c - initialises a core and dispatches its events. */
#include "core_int.h"

/* Heartbeat periods per node timeout. A fleet has a short timeout, and no elections. */
enum { CLUSTER_BEATS = 10, FLEET_BEATS = 3 };

/* ---- init ---- */

static void take_names(struct hs_core *c, uint16_t ix, const struct hs_topo_node *from)
{
    struct names *n = &c->names[ix];
    const struct {
        char *dst;
        size_t max;
        const char *src;
        uint8_t bit;
    } texts[] = {{n->hostname, sizeof(n->hostname), from->hostname, NAME_HOST},
                 {n->nodename, sizeof(n->nodename), from->nodename, NAME_NODE},
                 {n->client_ipv4, sizeof(n->client_ipv4), from->client_ipv4, NAME_IPV4},
                 {n->client_ipv6, sizeof(n->client_ipv6), from->client_ipv6, NAME_IPV6},
                 {n->zone, sizeof(n->zone), from->zone, NAME_ZONE}};

    for (uint32_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        const char *s = texts[i].src == NULL ? "" : texts[i].src;
        for (size_t k = 0; s[k] != '\0' && k < texts[i].max - 1; k++) {
            texts[i].dst[k] = s[k];
            edit_cold(c, ix)->name_bits |= texts[i].bit;
        }
    }
    n->client_port = from->client_port;
    n->client_tls_port = from->client_tls_port;
    if (from->client_port != 0 || from->client_tls_port != 0)
        edit_cold(c, ix)->name_bits |= NAME_PORTS;
    if (from->shard_id[0] != '\0') {
        memcpy(c->shards[ix].hex, from->shard_id, HS_ID_LEN);
        edit_cold(c, ix)->name_bits |= NAME_SHARD;
    }
}

/* Adds a node from nodes.conf, with its timestamps reset to now. Keeps FAIL but, unlike Redis,
 * drops PFAIL. Otherwise, masters that restart together could fail a node before it can answer. */
static void load_node(struct hs_core *c, const struct hs_topo_node *from)
{
    const uint16_t kept = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_FAIL | HS_NODE_MYSELF |
                          HS_NODE_NOADDR | HS_NODE_NOFAILOVER;
    bool no_address = from->ip[0] == '\0' || from->cport == 0;
    uint16_t flags = from->flags & kept;
    bool tls = c->conf.tls_cluster;
    uint16_t ix;

    if (no_address && (flags & HS_NODE_MYSELF) == 0)
        flags |= HS_NODE_NOADDR;
    ix = core_node_add(c, &from->id, flags);
    HS_ASSERT(ix != NIL16);
    core_node_address(c, ix, from->ip, tls ? from->tls_port : from->port,
                      tls ? from->port : from->tls_port, from->cport);
    take_names(c, ix, from);
    edit_cold(c, ix)->config_epoch = from->config_epoch;
    edit_past(c, ix)->pfail_at = c->now.mono.ms;
    edit_past(c, ix)->fail_at = c->now.mono.ms;
    if (ix != SELF) {
        bool waited_for = from->ping_sent_ms != 0 || (flags & HS_NODE_NOADDR) != 0;
        c->hot[ix].ping_sent = waited_for ? c->now.mono.ms : 0;
        c->hot[ix].pong_received = from->pong_received_ms == 0 ? 0 : c->now.mono.ms;
    }
    core_cache_sync(c, ix);
}

/* A fleet member takes only its own identity from nodes.conf. */
static void load_fleet_member(struct hs_core *c, const struct hs_topo *boot)
{
    HS_ASSERT(c->conf.watch_only && c->conf.cluster_name != 0 && core_mesh_is_enabled(c));
    load_node(c, &boot->nodes[0]);
    core_contacts_load(c, boot);
    c->vote.last_epoch = boot->last_vote_epoch;
    c->current_epoch = boot->current_epoch;
    if (cold_of(c, SELF)->config_epoch > c->current_epoch)
        c->current_epoch = cold_of(c, SELF)->config_epoch;
    c->own.life = HS_LIFE_JOINING;
    c->fleet.standing = HS_OWN_STARTING;
    if (boot->last_stream.incarnation != 0)
        c->own.predecessor =
            boot->last_stream.messages_n == 0 ? HS_PREDECESSOR_INTERRUPTED : HS_PREDECESSOR_STOPPED;
    core_fleet_conf_address(c);
}

static void load(struct hs_core *c, const struct hs_topo *boot)
{
    for (uint32_t i = 0; i < boot->nodes_n; i++)
        load_node(c, &boot->nodes[i]);
    for (uint16_t i = 0; i < boot->nodes_n; i++) {
        if (boot->nodes[i].master != HS_TOPO_NONE)
            core_node_set_master(c, i, boot->nodes[i].master);
        core_reschedule(c, i);
    }
    for (uint32_t s = 0; s < HS_SLOTS; s++)
        if (boot->owner[s] != HS_TOPO_NONE)
            core_slot_set(c, s, boot->owner[s]);
    for (uint32_t i = 0; i < boot->migrating_n; i++)
        core_set_migrating(c, boot->migrating[i].slot, boot->migrating[i].node);
    for (uint32_t i = 0; i < boot->importing_n; i++)
        core_set_importing(c, boot->importing[i].slot, boot->importing[i].node);
    c->current_epoch = boot->current_epoch;
    c->vote.last_epoch = boot->last_vote_epoch;
    for (uint32_t i = 0; i < boot->nodes_n; i++)
        if (boot->nodes[i].config_epoch > c->current_epoch)
            c->current_epoch = boot->nodes[i].config_epoch;
}

static void clear_tables(struct hs_core *c)
{
    for (uint32_t s = 0; s < HS_SLOTS; s++)
        c->slots.owner[s] = NIL16;
    for (uint32_t i = 0; i < WHEEL_SLOTS; i++)
        c->wheel.slots[i] = NIL16;
    core_details_init(c);
    c->wheel.put_off = NIL16;
    c->reports.row_free = NIL16;
    c->reports.accuser_free = NIL16;
    c->manual.replica = NIL16;
    c->local_ips_n = 1; /* index 0 means no address */
    c->drop.type = -1;
}

struct hs_core *hs_core_init(void *mem, const struct hs_core_opts *opts,
                             const struct hs_core_conf *conf, const struct hs_topo *boot,
                             struct hs_now now)
{
    struct hs_core *c = mem;

    HS_ASSERT(((uintptr_t)mem & 63) == 0);
    HS_ASSERT(opts->nodes_max >= 2 && opts->nodes_max <= HS_NODES_MAX);
    HS_ASSERT(boot->nodes_n >= 1 && (boot->nodes_n <= opts->nodes_max || conf->reap_after_ms != 0));
    HS_ASSERT(now.mono.ms > 0); /* a timestamp of 0 means "never" */

    if (!core_carve(c, opts) || !core_grow_for_nodes(c, boot->nodes_n))
        return NULL;
    hs_prng_seed(&c->prng, opts->seed);
    c->index.seed = hs_prng_next(&c->prng);
    c->now = now;
    c->wall_ahead_ms = now.wall.ms - now.mono.ms;
    c->wheel.at = now.mono.ms / TICK_MS * TICK_MS;
    c->state.started_at = now.mono.ms;
    c->pause.next_tick_at = now.mono.ms + TICK_MS;
    c->tick.random_ping_at = now.mono.ms + hs_prng_below(&c->prng, 1000);
    c->conf = *conf;
    c->above = core_above(core_mode(c));
    c->mesh.beats_per_timeout = is_fleet(c) ? FLEET_BEATS : CLUSTER_BEATS;
    clear_tables(c);
    c->own.process = (uint32_t)hs_wire_mix(opts->seed, 1) | 1;
    if (is_fleet(c))
        load_fleet_member(c, boot);
    else
        load(c, boot);
    core_tree_join(c);
    core_tree_restore(c, &boot->last_stream);
    if (!has_flag(c, SELF, HS_NODE_SLAVE))
        core_node_flags(c, SELF, HS_NODE_MASTER, 0);
    core_node_flags(c, SELF, HS_NODE_MYSELF, HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR);
    if ((cold_of(c, SELF)->name_bits & NAME_SHARD) == 0) { /* Redis 7.0 saves no shard ID */
        struct hs_node_id shard;
        core_random_id(c, &shard);
        core_set_shard(c, SELF, shard.hex);
    }
    c->own.tag_layers = boot->tag_layers;
    core_tags_apply(c);
    core_services_set_drained(c, boot->nodes[0].is_drained);
    if (boot->nodes[0].self_report != NULL)
        core_self_report_set(c, boot->nodes[0].self_report);
    if (is_fleet(c))
        core_fleet_list_reset(c);
    else
        core_list_reset(c, !conf->has_seeds);
    core_conf_apply(c);
    c->state.size = c->voters_n;
    c->sent_epoch = c->current_epoch;
    c->saves.sync_wanted = false;
    core_hdr_refresh(c);
    core_comparison_begin(c);
    c->withholding.master = MASTER_UNHEARD;
    core_roll_start(c);
    if (c->members.n >= opts->mesh_nodes || is_fleet(c))
        core_mesh_start(c, true);
    if (is_fleet(c))
        c->fleet.health.counted_version = c->mesh.entries[SELF].version - 1;
    core_want_sync(c); /* persist this node's identity before peers rely on it */
    return c;
}

/* ---- the step ---- */

/* Tracks the offset that converts monotonic timestamps to wall time. Small changes are sampling
 * jitter and are ignored, so that a link's displayed creation time stays constant. */
static void follow_wall(struct hs_core *c)
{
    int64_t ahead_ms = c->now.wall.ms - c->now.mono.ms;
    int64_t off_ms = ahead_ms - c->wall_ahead_ms;

    if (off_ms > WALL_SLACK_MS || off_ms < -WALL_SLACK_MS)
        core_cache_wall(c, ahead_ms);
}

static void tick(struct hs_core *c)
{
    core_tick(c);
    mode_of(c)->tick(c);
    core_tree_tick(c);
    if (c->conf.cluster_name != 0 && c->mesh.is_sparse)
        core_reap(c);
}

hs_mono hs_core_next_tick(const struct hs_core *c)
{
    int64_t at = sooner(mode_of(c)->tick_at(c), core_tree_tick_at(c));

    return (hs_mono){core_tick_at(c, at)};
}

static void link_down(struct hs_core *c, struct hs_link l)
{
    const struct link *link = core_link(c, l);
    bool is_stillborn = link != NULL && link->outbound && !link->has_header;
    uint16_t ix = is_stillborn ? link->node : SELF;

    core_link_down(c, l);
    /* Back off, or a peer that closes every link would cause a loop. */
    if (core_fleet_covers(c, ix))
        core_fleet_dial_failed(c, ix, false);
}

static void end_step(struct hs_core *c)
{
    mode_of(c)->end_step(c);
    core_tree_step_end(c);
    core_review_refusals(c);
    if (c->state.is_due)
        core_state_update(c);
}

static void apply(struct hs_core *c, const struct hs_event *ev)
{
    switch (ev->type) {
    case HS_EV_TICK:
        mode_of(c)->observe_delay(c, core_notice_late_reads(c, ev->tick.deaf_ms));
        tick(c);
        break;
    case HS_EV_LINK_UP:
        if (core_link_up(c, ev->link_up.link, ev->link_up.up))
            core_dial_linked(c, ev->link_up.link, ev->link_up.up->dial.node);
        break;
    case HS_EV_LINK_DOWN:
        link_down(c, ev->link_down);
        break;
    case HS_EV_DIAL_FAILED:
        COUNT(c, dials_failed);
        if (core_dial_is_current(c, ev->dial_failed.dial))
            core_dial_ended(c, &ev->dial_failed);
        break;
    case HS_EV_SECURING:
        if (core_dial_is_current(c, ev->securing))
            core_dial_connected(c, ev->securing.node);
        break;
    case HS_EV_RECV:
        core_recv(c, ev);
        break;
    case HS_EV_RECEIVING:
        core_tree_receiving(c, ev->receiving);
        break;
    case HS_EV_COMMAND:
        core_command(c, ev->cmd);
        break;
    case HS_EV_SAVED:
        core_saved(c, ev->saved_seq);
        break;
    }
}

void hs_core_step(struct hs_core *c, const struct hs_event *ev, struct hs_now now,
                  struct hs_actions *out)
{
    HS_ASSERT(now.mono.ms >= c->now.mono.ms);
    HS_ASSERT(out->max >= hs_core_actions_max(&c->opts));
    HS_ASSERT(out->bytes_max >= hs_core_bytes_need(c));

    out->n = 0;
    out->bytes_n = 0;
    c->now = now;
    c->out = out;
    c->notes_n = 0;
    COUNT(c, steps);
    follow_wall(c);
    mode_of(c)->notice_pause(c, c->now.mono.ms - c->pause.next_tick_at);
    apply(c, ev);
    end_step(c);
    core_save(c, ev->type == HS_EV_COMMAND);
    c->out = NULL;
    /* A tick that is already overdue must not count as a stall in the next step. */
    int64_t tick_at = hs_core_next_tick(c).ms;
    c->pause.next_tick_at = tick_at > now.mono.ms ? tick_at : now.mono.ms;
}
