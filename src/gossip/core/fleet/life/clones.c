/* clones.c - handles other writers of this node's ID: predecessors, clones, and its own past.
 *
 * A record names its process with a random number. A memory snapshot copies that number, so the
 * number proves nothing if this process never wrote the record, or the stream, that has the number.
 * The process then ends its stream and draws a new number, and so becomes an ordinary rival of its
 * copy. After a revert, no copy answers.
 *
 * A node that sees a living rival with its own ID takes a new ID if it has had its address for less
 * than two node timeouts, or if it has already outbid that rival. With a new ID, it also draws a
 * new nonce (tls/keyring.c). A record becomes suspect if another record has the same version, or if
 * another ID answers at its address. A living member then writes a new record.
 */
#include "fleet/fleet_calls.h"

static bool is_unwritten(const struct hs_core *c, const struct hs_item *item)
{
    const struct mesh *m = &c->mesh;

    return item->number > m->entries[SELF].version || item->data_len != m->own_len ||
           memcmp(item->data, m->own, m->own_len) != 0;
}

static bool is_elsewhere(const struct hs_core *c, const struct hs_item *item)
{
    struct address own = core_known_address(c, SELF);

    return own.ip[0] != '\0' && item->ip[0] != '\0' && strcmp(item->ip, own.ip) != 0;
}

/* A process that has found its stream copied is probably the one from the past, so the other waits
 * one more round. */
static bool was_outbid(const struct hs_core *c, const struct hs_life_ext *life)
{
    bool waits = life->predecessor == HS_PREDECESSOR_INTERRUPTED && c->own.former_process == 0;

    return life->process == c->fleet.rival && (!waits || c->fleet.has_outbid_twice);
}

/* Handles a received record that carries this node's own ID. The copy of a running process has a
 * new address, so a move makes a process young again. */
void core_fleet_own_record(struct hs_core *c, const struct hs_item *item,
                           const struct hs_item *status)
{
    struct fleet *f = &c->fleet;

    if (item->number < c->mesh.entries[SELF].version)
        return;
    struct hs_life_ext life = fleet_life_of(item);
    bool is_copy = life.process == c->own.process;
    bool may_be_own_past = is_copy && !is_elsewhere(c, item);
    struct life_rival rival = {.is_down = status != NULL || life.has_left || may_be_own_past,
                               .was_outbid = was_outbid(c, &life),
                               .uptime_ms =
                                   c->now.mono.ms - later(c->state.started_at, f->address.moved_at),
                               .timeout_ms = c->conf.node_timeout_ms};

    if (life.reap_after_ms == 0 ||
        (is_copy ? !is_unwritten(c, item) : item->number <= c->mesh.heard_version))
        return;
    c->own.is_copied |= is_copy;
    f->is_cloned = f->is_cloned || (life_yields(&rival) && !core_is_departing(c));
    f->has_outbid_twice = life.process == f->rival;
    if (!is_copy || may_be_own_past) /* otherwise the copy that has moved gives up first */
        f->rival = life.process;
    if (item->number > c->mesh.heard_version)
        c->mesh.heard_version = item->number;
    c->mesh.must_refute = true;
}

/* Copies have equal generators. Their addresses differ, or else the moments of their findings. */
void fleet_stir_randomness(struct hs_core *c)
{
    uint64_t place = hs_hash(c->fleet.address.ip, HS_IP_LEN);
    uint64_t time = hs_wire_mix((uint64_t)c->now.mono.ms, (uint64_t)c->now.wall.ms);
    uint64_t past = hs_wire_mix(hs_prng_next(&c->prng), c->counters[COUNT_steps]);

    hs_prng_seed(&c->prng, hs_wire_mix(hs_wire_mix(place, time), past));
}

/* Members take this process's messages for duplicates of its copy's, so its stream must end. The
 * new record makes every member report the loss. */
void fleet_renew_process(struct hs_core *c)
{
    core_note(c, HS_NOTE_COPIED, HS_NIL, HS_NIL, 0);
    c->own.predecessor = HS_PREDECESSOR_UNKNOWN;
    core_tree_end_own(c);
    fleet_stir_randomness(c);
    c->own.former_process = c->own.process;
    c->own.process = (uint32_t)hs_prng_next(&c->prng) | 1;
    c->hdr_due = c->mesh.must_refute = true;
    c->mesh.own_at = c->now.mono.ms;
}
