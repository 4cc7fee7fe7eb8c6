/* owner_core.h - a core for the tests of the owner, which does what the test's script says.
 * Length: one fake for each function that the owner calls. */
#ifndef OWNER_CORE_H
#define OWNER_CORE_H

#include "hs_test.h"

#include "hearsay/core_checkpoint.h"
#include "owner_int.h"
#include "played_members.h"

#include "hearsay/core_diagnosis.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    SLOTS = 16,
    BACK_SLOTS = 32768,
    LINKS = 64,
    CACHE_BYTES = 1000,
    STEP_BYTES = 4096,
    ACTIONS = 64,
    WAIT_MS = 30000
};

struct hs_core {
    int unused;
};

static void (*script)(const struct hs_event *ev, struct hs_actions *out);
static atomic_uint_fast64_t version, steps[HS_EV_SAVED + 1];
static atomic_uint_fast64_t saved_seq_seen;
static atomic_uint_fast64_t caches_due, caches_frozen; /* a gossip cache is due so many times */
static atomic_uint_fast64_t renewals; /* of a view in which only times have moved */
static atomic_uint copy_stalls_ms;    /* the owner stands still so long in each copy */
static atomic_uint open_slots, known_nodes = 1;
static atomic_int_least64_t next_tick_ms = INT64_MAX / 2; /* as the core says never */

uint32_t hs_core_actions_max(const struct hs_core_opts *opts)
{
    (void)opts;
    return ACTIONS;
}

uint32_t hs_core_bytes_need(const struct hs_core *c)
{
    (void)c;
    return STEP_BYTES;
}

uint32_t hs_core_bytes_max(const struct hs_core_opts *opts)
{
    (void)opts;
    return STEP_BYTES;
}

uint32_t hs_core_publish_need(const struct hs_publish *p)
{
    return hs_wire_publish_len(p, false) + hs_wire_publish_len(p, true);
}

static atomic_bool cluster_is_behind;
static uint8_t runs[HS_FRAME_FLOOR + 1];

uint32_t hs_core_publish_window(const struct hs_core *c)
{
    (void)c;
    return HS_FRAME_FLOOR;
}

bool hs_core_is_leaving(const struct hs_core *c)
{
    (void)c;
    return false;
}

struct hs_topo_stream hs_core_last_stream(const struct hs_core *c)
{
    (void)c;
    return (struct hs_topo_stream){0};
}

bool hs_core_is_flushed(const struct hs_core *c)
{
    (void)c;
    return true;
}

/* The tests play the reactors themselves, so the owner must not run one. */
void hs_inline_work(struct hs_net *n)
{
    (void)n;
    ck_abort_msg("the owner ran an inline reactor");
}

void hs_inline_wait(struct hs_net *n, int64_t max_ms)
{
    (void)max_ms;
    hs_inline_work(n);
}

uint32_t hs_core_links_max(const struct hs_core *c)
{
    (void)c;
    return 0;
}

bool hs_core_link_at(const struct hs_core *c, uint32_t ix, struct hs_link *link,
                     struct hs_link_up *ends)
{
    (void)c, (void)ix, (void)link, (void)ends;
    return false;
}

struct hs_seed hs_core_peer_of(const struct hs_core *c, const struct hs_event *ev)
{
    (void)c, (void)ev;
    return (struct hs_seed){0};
}

const struct hs_node_id *hs_core_slowest_peer(const struct hs_core *c, bool *is_relay)
{
    (void)c;
    *is_relay = false;
    return NULL;
}

const struct hs_node_id *hs_core_lagging_peer(const struct hs_core *c, int64_t ms)
{
    (void)c, (void)ms;
    return NULL;
}

uint32_t hs_core_receivers(const struct hs_core *c, struct hs_receiver out[HS_RECEIVERS_MAX])
{
    (void)c, (void)out;
    return 0;
}

bool hs_core_port_is_tested(const struct hs_core *c)
{
    (void)c;
    return false;
}

void hs_net_renew_keyring(struct hs_net *n, const void *unique, size_t len)
{
    (void)n;
    (void)unique;
    (void)len;
}

int64_t hs_net_links_limited_ms(const struct hs_net *n)
{
    (void)n;
    return 0;
}

void hs_net_set_tree_stalls(struct hs_net *n, uint64_t total)
{
    (void)n, (void)total;
}

bool hs_core_link_crosses_zones(const struct hs_core *c, struct hs_link l)
{
    (void)c;
    (void)l;
    return false;
}

uint64_t hs_core_publish_stalls(const struct hs_core *c)
{
    (void)c;
    return 0;
}

hs_mono hs_core_busy_until(const struct hs_core *c)
{
    (void)c;
    return (hs_mono){0};
}

bool hs_core_may_publish(const struct hs_core *c, uint32_t len)
{
    (void)len;
    (void)c;
    return !atomic_load(&cluster_is_behind);
}

uint8_t *hs_core_runs(const struct hs_core *c)
{
    (void)c;
    return runs;
}

size_t hs_core_size(const struct hs_core_opts *opts)
{
    (void)opts;
    return sizeof(struct hs_core);
}

struct hs_core *hs_core_init(void *mem, const struct hs_core_opts *opts,
                             const struct hs_core_conf *conf, const struct hs_topo *boot,
                             struct hs_now now)
{
    (void)opts, (void)conf, (void)boot, (void)now;
    return mem;
}

void hs_core_step(struct hs_core *c, const struct hs_event *ev, struct hs_now now,
                  struct hs_actions *out)
{
    (void)c, (void)now;
    out->n = 0;
    out->bytes_n = 0;
    if (ev->type == HS_EV_COMMAND && ev->cmd != NULL &&
        (ev->cmd->type == HS_CMD_BACKLOG || ev->cmd->type == HS_CMD_PUBLISH_WAITS))
        return; /* their number depends on timing */
    atomic_fetch_add(&steps[ev->type], 1);
    if (ev->type == HS_EV_SAVED)
        atomic_store(&saved_seq_seen, ev->saved_seq);
    if (script != NULL)
        script(ev, out);
}

hs_mono hs_core_next_tick(const struct hs_core *c)
{
    (void)c;
    return (hs_mono){atomic_load(&next_tick_ms)};
}

/* No member of this world has definitions. */
uint32_t hs_core_links_lost(const struct hs_core *c)
{
    (void)c;
    return 0;
}

bool hs_core_checkpoint(const struct hs_core *c, struct hs_checkpoint_writer *w)
{
    (void)c;
    (void)w;
    return false;
}

bool hs_core_restore(struct hs_core *c, struct hs_checkpoint_reader r, struct hs_actions *scratch)
{
    (void)c;
    (void)r;
    (void)scratch;
    return false;
}

void hs_core_follow_restart(struct hs_core *c)
{
    (void)c;
}

bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id)
{
    (void)c;
    (void)id;
    return false;
}

uint64_t hs_core_version(const struct hs_core *c)
{
    (void)c;
    return atomic_load(&version);
}

static atomic_int_least64_t news_at_ms;

hs_mono hs_core_news_at(const struct hs_core *c)
{
    (void)c;
    return (hs_mono){atomic_load(&news_at_ms)};
}

enum hs_load_state hs_core_load_state(const struct hs_core *c)
{
    (void)c;
    return HS_LOAD_NORMAL;
}

static atomic_bool is_overloaded;

bool hs_core_is_overloaded(const struct hs_core *c)
{
    (void)c;
    return atomic_load(&is_overloaded);
}

void hs_core_epochs(const struct hs_core *c, uint64_t *current, uint64_t *last_vote)
{
    (void)c;
    *current = *last_vote = 0;
}

void hs_core_topo_need(const struct hs_core *c, uint32_t *nodes, uint32_t *open, uint32_t *strings)
{
    (void)c;
    *nodes = atomic_load(&known_nodes);
    *open = atomic_load(&open_slots);
    *strings = 0;
}

void hs_core_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    (void)c, (void)now;
    usleep(1000 * atomic_load(&copy_stalls_ms));
    t->nodes_n = atomic_load(&known_nodes);
    t->version = atomic_load(&version);
}

void hs_core_saved_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    hs_core_topology(c, now, t);
}

void hs_core_topology_again(const struct hs_core *c, struct hs_now now, struct hs_topo *t)
{
    atomic_fetch_add(&renewals, 1);
    hs_core_topology(c, now, t);
}

/* The simulator tests a fleet's snapshots with the real core. */
static atomic_bool has_places;

bool hs_core_has_places(const struct hs_core *c)
{
    (void)c;
    return has_places;
}

void hs_core_topology_placed(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                             struct hs_topo *t)
{
    (void)c, (void)now, (void)v, (void)t;
    ck_abort_msg("this core has no places");
}

bool hs_core_topology_patch(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                            struct hs_topo *t)
{
    hs_core_topology_placed(c, now, v, t);
    return false;
}

const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node)
{
    (void)c, (void)node;
    static const struct hs_node_id id;
    return &id;
}

uint32_t hs_core_accusers(const struct hs_core *c, const struct hs_node_id *suspect,
                          struct hs_now now, struct hs_accuser *out, uint32_t max)
{
    (void)c, (void)suspect, (void)now;
    if (max > 0)
        out[0] = (struct hs_accuser){.since_ms = 5, .last_ms = 6};
    return 1;
}

uint32_t hs_core_counters(const struct hs_core *c, const uint64_t **values)
{
    static const uint64_t none[1];
    (void)c;
    *values = none;
    return 0;
}

uint32_t hs_core_cache_max(const struct hs_core_opts *opts)
{
    (void)opts;
    return CACHE_BYTES;
}

bool hs_core_cache_due(const struct hs_core *c)
{
    (void)c;
    return atomic_load(&caches_due) > 0;
}

uint32_t hs_core_cache_freeze(struct hs_core *c, uint8_t *to)
{
    (void)c;
    atomic_fetch_sub(&caches_due, 1);
    memset(to, (int)atomic_load(&caches_frozen) + 1, CACHE_BYTES);
    atomic_fetch_add(&caches_frozen, 1);
    return CACHE_BYTES;
}

void hs_core_expect(const struct hs_core *c, struct hs_link link, const uint8_t *frame,
                    uint32_t len, uint32_t ahead)
{
    (void)c, (void)link, (void)frame, (void)len, (void)ahead;
}

static atomic_uint_fast64_t tables_due, tables_published;

bool hs_core_table_due(const struct hs_core *c)
{
    (void)c;
    return atomic_load(&tables_due) > 0;
}

size_t hs_core_table_size(const struct hs_core *c)
{
    (void)c;
    return hs_prefilter_table_size(1);
}

void hs_core_table_write(struct hs_core *c, struct hs_prefilter_table *t)
{
    (void)c;
    atomic_fetch_sub(&tables_due, 1);
    hs_prefilter_table_init(t, &(struct hs_prefilter_table_opts){.nodes_max = 1, .generation = 1});
}

bool hs_net_publish_table(struct hs_net *n, struct hs_prefilter_table *t)
{
    (void)n;
    hs_free(t);
    atomic_fetch_add(&tables_published, 1);
    return true;
}

const struct hs_histogram *hs_core_histogram(const struct hs_core *c, enum hs_core_histogram which)
{
    static const struct hs_histogram none;
    (void)c, (void)which;
    return &none;
}

#endif
