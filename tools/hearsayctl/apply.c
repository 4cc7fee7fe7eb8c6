/* apply.c - carries out a plan.
 *
 * One atomic command gives a node its role, and masters come before replicas. Whatever part of
 * that sequence has run, plan_make() therefore accepts the result and continues from it. */
#include "create.h"

#include <stdio.h>
#include <string.h>

enum { EPOCH_WAIT_MS = 1000, EPOCH_NODES_MAX = 64 };

static bool takes_epochs(const struct plan *p)
{
    return p->seats_n <= EPOCH_NODES_MAX;
}

/* BUMPEPOCH changes nothing on a node that shares the highest epoch with the previous master. */
static bool can_exceed(const struct cluster *self, int64_t epoch)
{
    return epoch == 0 || self->epoch > epoch ||
           (self->epoch == epoch && self->nodes[0].epoch != epoch);
}

/* A master takes its epoch after it has heard of the previous master's, so that the epochs differ
 * and are announced at once. A collision is not an error, because the protocol resolves it, but
 * that takes several heartbeats. In a large cluster each master would wait for a broadcast, so
 * the masters keep the epochs that they got while joining. */
static void make_master(const struct plan *p, const struct options *o, uint32_t shard,
                        int64_t *epoch)
{
    struct server s;
    struct cluster self;
    struct range slots = plan_range(p, shard);
    char first[8], last[8];
    int64_t until = hs_clock().mono.ms + EPOCH_WAIT_MS;
    member_open(&s, o, p->masters[shard]->node, &self);
    while (takes_epochs(p) && !can_exceed(&self, *epoch) && hs_clock().mono.ms < until) {
        sleep_ms(2);
        member_reload(&s, o, &self);
    }
    /* A new epoch on a node that has gained slots since the survey could override a failover. */
    if (self.nodes[0].slots_n > 0 || self.nodes[0].is_replica)
        die(EXIT_REFUSED, "%s was given a role by someone else. Run create again.", s.address);
    snprintf(first, sizeof(first), "%u", slots.first);
    snprintf(last, sizeof(last), "%u", slots.last);
    if (takes_epochs(p))
        server_call(&s, WORDS("CLUSTER", "BUMPEPOCH"));
    server_call(&s, WORDS("CLUSTER", "ADDSLOTSRANGE", first, last));
    member_reload(&s, o, &self);
    *epoch = self.nodes[0].epoch;
    cluster_free(&self);
    server_close(&s);
}

static void make_replica(const struct plan *p, const struct options *o, const struct seat *seat)
{
    struct server s;
    struct cluster self;
    member_open(&s, o, seat->node, &self);
    server_call(&s, WORDS("CLUSTER", "REPLICATE", p->masters[seat->shard]->node->id));
    cluster_free(&self);
    server_close(&s);
}

void apply_plan(const struct plan *p, const struct options *o)
{
    int64_t epoch = 0;
    uint32_t replicas = 0;
    for (uint32_t shard = 0; shard < p->shards_n; shard++) {
        progress("Assigning slots: %u of %u masters", shard, p->shards_n);
        if (!p->masters[shard]->is_done)
            make_master(p, o, shard, &epoch);
    }
    for (const struct seat *s = p->seats; s < p->seats + p->seats_n; s++) {
        progress("Assigning replicas: %u of %u", replicas, p->seats_n - p->shards_n);
        replicas += !s->is_master;
        if (!s->is_master && !s->is_done)
            make_replica(p, o, s);
    }
}

static bool has_collision(const int64_t *epochs, uint32_t shards)
{
    for (uint32_t i = 0; i < shards; i++)
        for (uint32_t k = 0; k < i; k++)
            if (epochs[i] == epochs[k])
                return true;
    return false;
}

/* Every node knows its own role, so equal hashes mean that every node knows every role. In a small
 * cluster, the masters' epochs must differ too. */
void await_agreement(const struct plan *p, const struct options *o)
{
    char hash[HASH_LEN] = "";
    int64_t until = hs_clock().mono.ms + o->wait_ms;
    int64_t epochs[EPOCH_NODES_MAX] = {0}; /* by shard */
    uint32_t agreeing = 0;
    for (uint32_t i = 0; agreeing < p->seats_n;) {
        struct server s;
        struct cluster self;
        member_open(&s, o, p->seats[i].node, &self);
        server_close(&s);
        bool is_ok = self.state == CLUSTER_OK, is_same = strcmp(hash, self.hash) == 0;
        memcpy(hash, self.hash, sizeof(hash));
        if (takes_epochs(p) && p->seats[i].is_master)
            epochs[p->seats[i].shard] = self.nodes[0].epoch;
        cluster_free(&self);
        agreeing = !is_ok ? 0 : is_same ? agreeing + 1 : 1;
        i = is_ok ? (i + 1) % p->seats_n : i;
        progress("Waiting for agreement: %u of %u nodes", agreeing, p->seats_n);
        if (agreeing == p->seats_n && takes_epochs(p) && has_collision(epochs, p->shards_n)) {
            if (hs_clock().mono.ms >= until)
                die(EXIT_REFUSED,
                    "all roles are assigned, but after %s some masters still share a config epoch. "
                    "Run create again to keep waiting.",
                    duration_text(o->wait_ms));
            agreeing = 0;
            sleep_ms(POLL_MS);
        }
        if (is_ok && (is_same || p->seats_n == 1))
            continue;
        if (hs_clock().mono.ms >= until)
            die(EXIT_REFUSED,
                "all roles are assigned, but after %s %s still %s. See 'hearsayctl status', or run "
                "create again to keep waiting.",
                duration_text(o->wait_ms), s.address,
                is_ok ? "disagrees with other nodes" : "reports the cluster as down");
        sleep_ms(POLL_MS);
    }
}
