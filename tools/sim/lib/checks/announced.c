/* announced.c - checks that each record of a fleet member has instances that the member really had.
 *
 * A record may be late, but it never combines the parts of several states.
 */
#include "sim_int.h"

#include "hearsay/services.h"

static uint64_t hash_of(const char *services)
{
    return services[0] != '\0' ? hs_hash(services, strlen(services)) : 0;
}

void announced_offer(struct answers_host *h, const char *services)
{
    h->states[h->states_n++ % STATES_KEPT] = hash_of(services);
}

static const char *services_in(const struct hs_item *member)
{
    struct hs_record_fields f;

    hs_wire_record_read(member->data, member->data_len, &f);
    size_t off = f.tags != NULL ? strlen(f.tags) + 2 : 0; /* the NUL, and the byte of flags */

    return f.tags != NULL && off < f.tags_len
               ? hs_services_in_wire(f.tags + off, f.tags_len - (uint32_t)off)
               : "";
}

/* The unused states stand for no instances, with which every host begins. */
static bool had_state(const struct answers_host *h, uint64_t hash)
{
    for (uint32_t k = 0; k < STATES_KEPT; k++)
        if (h->states[k] == hash)
            return true;
    return false;
}

/* Checks the sender's own record, if the frame has that record. */
void announced_frame(struct hs_sim *s, uint32_t sender, const struct hs_view *frame)
{
    uint32_t off = HS_MESH_HDR_LEN;

    if (s->answers.hosts == NULL || frame->type != HS_MSG_MESH)
        return;
    for (struct hs_item item; hs_wire_item_next(frame, &off, &item);)
        if (item.type == HS_ITEM_MEMBER && item.data_len > 0 &&
            memcmp(item.id, s->nodes[sender].id.hex, HS_ID_LEN) == 0 &&
            !had_state(&s->answers.hosts[sender], hash_of(services_in(&item))))
            violation(s, sender, "announces instances that it never had together");
}
