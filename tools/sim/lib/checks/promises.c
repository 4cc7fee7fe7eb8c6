/* promises.c - checks that a node keeps what its messages promised: epochs, votes and durability.
 *
 * The checker remembers a node's promises across restarts, so it notices a promise that a crash
 * breaks.
 */
#include "sim_int.h"

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

void promises_started(struct hs_sim *s, uint32_t i, const struct hs_topo *boot)
{
    struct promise *p = &s->checks.promises[i];

    p->boot_config = boot->nodes[0].config_epoch;
    p->boot_current = boot->current_epoch;
    p->boot_vote = boot->last_vote_epoch;
    p->current_epoch = larger(larger(p->config_epoch, p->voted_epoch), p->asked_epoch);
    p->checked_version = 0;
    p->is_sparse = false;
}

/* After a restart: everything the disk had is there again. */
void checks_restored(struct hs_sim *s, uint32_t i, const struct hs_topo *boot)
{
    const struct hs_topo *t = view_of(s, i);
    const struct promise *p = &s->checks.promises[i];

    if (boot->nodes[0].config_epoch < p->config_epoch) {
        violation(s, i, "was master with epoch %llu, its disk has %llu",
                  (unsigned long long)p->config_epoch,
                  (unsigned long long)boot->nodes[0].config_epoch);
    }
    if (memcmp(&t->nodes[0].id, &boot->nodes[0].id, sizeof(t->nodes[0].id)) != 0 ||
        t->nodes[0].config_epoch != boot->nodes[0].config_epoch ||
        t->current_epoch < boot->current_epoch || t->last_vote_epoch != boot->last_vote_epoch)
        violation(s, i, "did not take its id or epochs from its disk");
    for (uint32_t k = 0; k < boot->nodes_n; k++)
        if (hs_topo_find(t, &boot->nodes[k].id) == HS_TOPO_NONE)
            violation(s, i, "did not take all nodes from its disk");
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++) {
        uint16_t a = boot->owner[slot], b = t->owner[slot];
        if ((a == HS_TOPO_NONE) != (b == HS_TOPO_NONE) ||
            (a != HS_TOPO_NONE && memcmp(&boot->nodes[a].id, &t->nodes[b].id, HS_ID_LEN) != 0)) {
            violation(s, i, "did not take slot %u from its disk", slot);
            return;
        }
    }
}

static void check_durable(struct hs_sim *s, uint32_t i, const char *what, uint64_t said,
                          uint64_t boot, uint64_t synced)
{
    if (!s->opts.forget_disks && said > larger(boot, synced))
        violation(s, i, "%s %llu left before it was on disk", what, (unsigned long long)said);
}

/* The vote that node i has given in this epoch, if it is among the recent ones. */
const struct vote *promises_find_vote(const struct promise *p, uint64_t epoch)
{
    for (uint32_t k = 0; epoch <= p->voted_epoch && k < p->votes_n && k < VOTES_KEPT; k++)
        if (p->votes[k].epoch == epoch)
            return &p->votes[k];
    return NULL;
}

/* In a full mesh a voter's epochs ascend. A sparse voter gets requests in any order, so its epochs
 * only have to differ. */
static void sent_vote(struct hs_sim *s, uint32_t i, uint64_t epoch, uint32_t to)
{
    struct promise *p = &s->checks.promises[i];
    const struct snap *k = s->nodes[i].disk.synced;

    if (p->is_sparse ? promises_find_vote(p, epoch) != NULL : epoch <= p->voted_epoch) {
        violation(s, i, "votes for node %u in epoch %llu, and voted in %llu before", to,
                  (unsigned long long)epoch,
                  (unsigned long long)(p->is_sparse ? epoch : p->voted_epoch));
    }
    if (p->votes == NULL)
        p->votes = must(hs_alloc(VOTES_KEPT * sizeof(*p->votes)));
    p->votes[p->votes_n++ % VOTES_KEPT] = (struct vote){epoch, to};
    p->voted_epoch = larger(p->voted_epoch, epoch);
    check_durable(s, i, "a vote in epoch", epoch, p->boot_vote, k == NULL ? 0 : k->vote_epoch);
}

/* A relayed vote names its candidate, so it may pass through the voter again. */
void promises_relayed_vote(struct hs_sim *s, uint32_t i, uint64_t epoch, uint32_t candidate)
{
    const struct vote *before = promises_find_vote(&s->checks.promises[i], epoch);

    if (before == NULL || before->candidate != candidate)
        sent_vote(s, i, epoch, candidate);
}

/* Stock servers may count what a master without slots says of others. In a cluster with
 * digests or without slots only who is told decides, which is not seen here. */
static void check_accusations(struct hs_sim *s, uint32_t i, const uint8_t *frame)
{
    static const uint8_t none[HS_SLOTS_BYTES];

    if (hs_get64(frame + HS_OFF_MEMBERS) != 0 ||
        (hs_wire_marks(frame).abilities & HS_ABLE_SLOTLESS) != 0 ||
        (hs_get16(frame + HS_OFF_FLAGS) & HS_NODE_MASTER) == 0 ||
        memcmp(frame + HS_OFF_SLOTS, none, sizeof(none)) != 0)
        return;
    for (uint32_t k = 0; k < hs_get16(frame + HS_OFF_COUNT); k++) {
        const uint8_t *g = frame + HS_HDR_LEN + (size_t)k * HS_GOSSIP_LEN;
        if ((hs_get16(g + HS_G_FLAGS) & HS_NODE_PFAIL) != 0)
            violation(s, i, "accuses node %u and has no slots", ids_find(s, g + HS_G_ID));
    }
}

void promises_request(struct hs_sim *s, uint32_t i, uint64_t epoch)
{
    struct promise *p = &s->checks.promises[i];
    const struct snap *k = s->nodes[i].disk.synced;

    p->asked_epoch = larger(p->asked_epoch, epoch);
    check_durable(s, i, "an election's epoch", epoch, p->boot_current,
                  k == NULL ? 0 : k->current_epoch);
}

void promises_current_epoch(struct hs_sim *s, uint32_t i, uint64_t current)
{
    struct promise *p = &s->checks.promises[i];

    if (current < p->current_epoch) {
        violation(s, i, "told of current epoch %llu after %llu", (unsigned long long)current,
                  (unsigned long long)p->current_epoch);
    }
    p->current_epoch = larger(p->current_epoch, current);
}

/* `header` is an ordinary header or an expanded record. Records are batched and may lag behind
 * headers, so a record is compared with earlier records. */
void promises_config_epoch(struct hs_sim *s, uint32_t i, const uint8_t *header, bool is_record)
{
    struct promise *p = &s->checks.promises[i];
    const struct snap *k = s->nodes[i].disk.synced;
    uint64_t config = hs_get64(header + HS_OFF_CONFIG_EPOCH);
    uint64_t before = is_record ? p->record_epoch : p->config_epoch;

    if ((hs_get16(header + HS_OFF_FLAGS) & HS_NODE_MASTER) == 0)
        return;
    if (config < before) {
        violation(s, i, "claims its slots with epoch %llu after %llu", (unsigned long long)config,
                  (unsigned long long)before);
    }
    p->record_epoch = is_record ? config : p->record_epoch;
    p->config_epoch = larger(p->config_epoch, config);
    check_durable(s, i, "a claim with epoch", config, p->boot_config,
                  k == NULL ? 0 : k->config_epoch);
}

/* A frame with an ordinary header leaves: the header binds the sender. */
void checks_sent(struct hs_sim *s, uint32_t i, const uint8_t *frame, uint32_t to)
{
    uint16_t type = hs_get16(frame + HS_OFF_TYPE);
    uint64_t current = hs_get64(frame + HS_OFF_CURRENT_EPOCH);

    s->checks.promises[i].is_sparse |= hs_wire_marks(frame).mesh == HS_MESH_SPARSE;
    if (type <= HS_MSG_MEET)
        check_accusations(s, i, frame);
    if (type == HS_MSG_AUTH_ACK) {
        sent_vote(s, i, current, to);
        return;
    }
    if (type == HS_MSG_AUTH_REQUEST)
        promises_request(s, i, current);
    promises_current_epoch(s, i, current);
    promises_config_epoch(s, i, frame, false);
}
