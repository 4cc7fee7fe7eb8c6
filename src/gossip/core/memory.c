/* memory.c - the layout of a core's memory block.
 *
 * All sizes follow from the options. The growing tables (table/growing.h) come last, and the rest
 * is committed at the start.
 */
#include "core_int.h"

static size_t align64(size_t n)
{
    return (n + 63) & ~(size_t)63;
}

static uint32_t index_slots(const struct hs_core_opts *o)
{
    uint32_t n = 16;

    while (n < 2 * o->nodes_max)
        n *= 2; /* at most half full: probes stay short */
    return n;
}

/* The parts of the block, in order. Sizes only depend on the options. */
enum part {
    CORE,
    HOT,
    DETAILS,
    COLD,
    PAST,
    FREE_COLDS,
    FREE_PASTS,
    WHEEL_PLACES,
    ADDRESSES,
    IP_TAILS,
    SHARDS,
    CACHE,
    SUMMARIES,
    TAGS,
    CACHE_NODES,
    MEMBERS,
    ORDER,
    INDEX,
    FREE,
    FAIL_QUEUE,
    FOUND,
    REPEATS,
    LINKS,
    UNBOUND_SENDERS,
    FAILED_HANDSHAKES,
    BLACKLIST,
    BLACKLIST_ORDER,
    ROWS,
    ACCUSERS,
    ENTRIES,
    MESH_BUCKETS,
    OWN_RECORD,
    NEIGHBOURS,
    OWED,
    OWED_BANS,
    TALLIES,
    VOTED,
    TREE,
    FLEET_MEMBERS,
    SUSPECTS,
    WATCHES,
    FIXED_PARTS,
    NAMES = FIXED_PARTS + GROWING_NAMES,
    MEMBER_TAGS = FIXED_PARTS + GROWING_TAGS,
    MEMBER_SERVICES = FIXED_PARTS + GROWING_SERVICES,
    TALLY_BITS = FIXED_PARTS + GROWING_TALLY_BITS,
    STAMPS_ = FIXED_PARTS + GROWING_STAMPS,
    SINCE = FIXED_PARTS + GROWING_SINCE,
    ARENA = FIXED_PARTS + GROWING_ARENA,
    STREAMS = FIXED_PARTS + GROWING_STREAMS,
    PARTS = FIXED_PARTS + GROWING_TABLES
};

static size_t mesh_part_size(const struct hs_core_opts *o, enum part part)
{
    switch (part) {
    case ENTRIES:
        return o->nodes_max * sizeof(struct entry);
    case MESH_BUCKETS:
        return HS_MESH_BUCKETS * sizeof(uint32_t);
    case OWN_RECORD:
        return HS_RECORD_MAX;
    case NEIGHBOURS:
        return NEIGHBOURS_MAX * sizeof(struct neighbour);
    case OWED:
        return (size_t)NEIGHBOURS_MAX * core_owed_stride(o);
    case OWED_BANS:
        return (size_t)NEIGHBOURS_MAX * core_owed_bans_stride(o);
    case ARENA:
        return core_arena_size(o);
    case TALLIES:
        return sizeof(struct tally) * TALLY_KINDS * o->nodes_max;
    case TALLY_BITS:
        return (size_t)o->nodes_max * TALLY_KINDS * core_tally_stride(o);
    case FLEET_MEMBERS:
        return o->nodes_max * sizeof(struct member);
    case SUSPECTS:
        return o->nodes_max * sizeof(uint16_t);
    case WATCHES:
        return WATCHES_MAX * sizeof(struct watch);
    case VOTED:
        return VOTED_MAX * sizeof(uint64_t);
    default:
        return 0;
    }
}

static size_t overlay_part_size(const struct hs_core_opts *o, enum part part)
{
    if (part == TREE)
        return core_tree_size(o);
    if (part == STREAMS)
        return core_tree_streams_size(o);
    return o->mesh_nodes == 0 ? 0 : mesh_part_size(o, part);
}

static size_t part_size(const struct hs_core_opts *o, enum part part)
{
    switch (part) {
    case CORE:
        return sizeof(struct hs_core);
    case HOT:
        return o->nodes_max * sizeof(struct hot);
    case DETAILS:
        return o->nodes_max * sizeof(struct details);
    case COLD:
        return (o->nodes_max + 1) * sizeof(struct cold);
    case PAST:
        return (o->nodes_max + 1) * sizeof(struct past);
    case WHEEL_PLACES:
        return o->nodes_max * sizeof(struct wheel_place);
    case ADDRESSES:
        return o->nodes_max * sizeof(struct short_address);
    case IP_TAILS:
        return o->nodes_max * sizeof(struct ip_tail);
    case SHARDS:
        return o->nodes_max * sizeof(struct hs_node_id);
    case NAMES:
        return o->nodes_max * sizeof(struct names);
    case MEMBER_SERVICES:
        return o->nodes_max * sizeof(struct member_services);
    case MEMBER_TAGS:
        return o->nodes_max * sizeof(struct member_tags);
    case CACHE:
        return (size_t)o->nodes_max * HS_GOSSIP_LEN;
    case SUMMARIES:
        return o->nodes_max * sizeof(struct summary);
    case ORDER:
    case ACCUSERS:
        return 2 * o->nodes_max * sizeof(uint16_t);
    case TAGS:
        return o->nodes_max * sizeof(uint64_t);
    case CACHE_NODES:
    case MEMBERS:
    case FREE:
    case FREE_COLDS:
    case FREE_PASTS:
    case FAIL_QUEUE:
    case FOUND:
        return o->nodes_max * sizeof(uint16_t);
    case REPEATS:
        return o->nodes_max * sizeof(struct repeat);
    case INDEX:
        return index_slots(o) * sizeof(uint32_t);
    case LINKS:
        return o->links_max * sizeof(struct link);
    case UNBOUND_SENDERS:
        return o->links_max * sizeof(struct unbound_sender);
    case FAILED_HANDSHAKES:
        return FAILED_HANDSHAKES_MAX * sizeof(struct failed_handshake);
    case BLACKLIST:
        return core_blacklist_max(o) * sizeof(struct blacklisted);
    case BLACKLIST_ORDER:
        return core_blacklist_max(o) * sizeof(uint16_t);
    case ROWS:
        return core_rows_max(o) * sizeof(struct row);
    case STAMPS_:
        return core_reports_max(o);
    case SINCE:
        return core_reports_max(o) * sizeof(uint16_t);
    default:
        return overlay_part_size(o, part);
    }
}

size_t hs_core_size(const struct hs_core_opts *opts)
{
    size_t n = 0;

    for (enum part p = CORE; p < PARTS; p++)
        n += align64(part_size(opts, p));
    return n;
}

bool core_carve(struct hs_core *c, const struct hs_core_opts *o)
{
    uint8_t *at[PARTS];
    uint8_t *p = (uint8_t *)c;

    for (enum part i = CORE; i < PARTS; i++) {
        at[i] = p;
        p += align64(part_size(o, i));
    }
    if (o->commit != NULL && !o->commit(c, (size_t)(at[FIXED_PARTS] - at[CORE])))
        return false;
    c->opts = *o;
    for (enum part i = FIXED_PARTS; i < PARTS; i++)
        c->growing[i - FIXED_PARTS] = (struct growing){.bytes = at[i], .size = part_size(o, i)};
    c->hot = (struct hot *)(void *)at[HOT];
    c->details = (struct details *)(void *)at[DETAILS];
    c->colds = (struct cold *)(void *)at[COLD];
    c->pasts = (struct past *)(void *)at[PAST];
    c->cold_pool.free = (uint16_t *)(void *)at[FREE_COLDS];
    c->past_pool.free = (uint16_t *)(void *)at[FREE_PASTS];
    c->wheel.places = (struct wheel_place *)(void *)at[WHEEL_PLACES];
    c->addresses = (struct short_address *)(void *)at[ADDRESSES];
    c->ip_tails = (struct ip_tail *)(void *)at[IP_TAILS];
    c->shards = (struct hs_node_id *)(void *)at[SHARDS];
    c->names = (struct names *)(void *)at[NAMES];
    c->tags = (struct member_tags *)(void *)at[MEMBER_TAGS];
    c->services = (struct member_services *)(void *)at[MEMBER_SERVICES];
    c->cache.entries = at[CACHE];
    c->cache.summaries = (struct summary *)(void *)at[SUMMARIES];
    c->cache.tags = (uint64_t *)(void *)at[TAGS];
    c->cache.nodes = (uint16_t *)(void *)at[CACHE_NODES];
    c->members.nodes = (uint16_t *)(void *)at[MEMBERS];
    c->order.places = (uint16_t *)(void *)at[ORDER];
    c->index.slots = (uint32_t *)(void *)at[INDEX];
    c->index.mask = index_slots(o) - 1;
    c->free_nodes = (uint16_t *)(void *)at[FREE];
    c->fails.queue = (uint16_t *)(void *)at[FAIL_QUEUE];
    c->found = (uint16_t *)(void *)at[FOUND];
    c->parsing.repeats = (struct repeat *)(void *)at[REPEATS];
    c->links = (struct link *)(void *)at[LINKS];
    c->unbound_senders = (struct unbound_sender *)(void *)at[UNBOUND_SENDERS];
    c->failed_handshakes = (struct failed_handshake *)(void *)at[FAILED_HANDSHAKES];
    c->blacklist.v = (struct blacklisted *)(void *)at[BLACKLIST];
    c->blacklist.by_id = (uint16_t *)(void *)at[BLACKLIST_ORDER];
    c->reports.rows = (struct row *)(void *)at[ROWS];
    c->reports.rows_max = (uint32_t)core_rows_max(o);
    c->reports.accusers = (uint16_t *)(void *)at[ACCUSERS];
    c->reports.accuser_no = c->reports.accusers + o->nodes_max;
    c->reports.stamps = at[STAMPS_];
    c->reports.since = (uint16_t *)(void *)at[SINCE];
    c->mesh.entries = (struct entry *)(void *)at[ENTRIES];
    c->mesh.buckets = (uint32_t *)(void *)at[MESH_BUCKETS];
    c->mesh.own = at[OWN_RECORD];
    c->mesh.neighbours = (struct neighbour *)(void *)at[NEIGHBOURS];
    c->mesh.owed = at[OWED];
    c->mesh.owed_bans = at[OWED_BANS];
    c->mesh.arena = at[ARENA];
    c->mesh.tallies = (struct tally *)(void *)at[TALLIES];
    c->mesh.tally_bits = at[TALLY_BITS];
    c->mesh.voted = (uint64_t *)(void *)at[VOTED];
    c->fleet.members = (struct member *)(void *)at[FLEET_MEMBERS];
    c->fleet.suspects = (uint16_t *)(void *)at[SUSPECTS];
    c->fleet.watches = (struct watch *)(void *)at[WATCHES];
    c->mesh.tree = core_tree_size(o) == 0 ? NULL : core_tree_init(at[TREE], at[STREAMS], o);
    return core_grow(c, GROWING_STREAMS, 1); /* a full table must have a stream to evict */
}
