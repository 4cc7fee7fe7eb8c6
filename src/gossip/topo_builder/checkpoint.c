/* checkpoint.c - a checkpoint of the core, the outages and the fetcher together. */
#include "topo_builder_int.h"

#include "hearsay/core_checkpoint.h"

#include <string.h>

bool hs_topo_builder_checkpoint(const struct hs_topo_builder *v, const struct hs_topo *t,
                                struct hs_checkpoint_writer *w)
{
    if (!hs_core_checkpoint(v->core, w))
        return false;
    for (const struct outage *o = v->outages; o < v->outages + v->outages_n; o++)
        hs_wire_checkpoint_put(
            w, &(struct hs_checkpoint_entry){.type = HS_CHECKPOINT_OUTAGE,
                                             .id = o->member,
                                             .data = (const uint8_t *)o->service,
                                             .data_len = (uint32_t)strlen(o->service)});
    hs_fetcher_checkpoint(v->fetcher, t, w);
    return true;
}

static void restore_outage(struct hs_topo_builder *v, const struct hs_checkpoint_entry *e)
{
    if (v->outages_n == HS_OUTAGES_MAX || e->data_len >= HS_OUTAGE_NAME_SIZE)
        return;
    struct outage *o = &v->outages[v->outages_n++];
    *o = (struct outage){.member = e->id};
    memcpy(o->service, e->data, e->data_len);
}

bool hs_topo_builder_restore(struct hs_topo_builder *v, hs_mono now, struct hs_checkpoint_reader r,
                             struct hs_actions *scratch)
{
    struct hs_checkpoint_entry e;
    if (!hs_core_restore(v->core, r, scratch))
        return false;
    hs_fetcher_restore(v->fetcher, now, r);
    while (hs_wire_checkpoint_next(&r, &e))
        if (e.type == HS_CHECKPOINT_OUTAGE)
            restore_outage(v, &e);
    return true;
}
