/* load.c - shows other threads how busy each reactor is. */
#include "conn/conn.h"

#include "hearsay/thread_load.h"

uint32_t hs_net_loads(const struct hs_net *n, struct hs_reactor_load loads[HS_REACTORS_MAX])
{
    for (uint32_t i = 0; i < n->conf.reactors; i++) {
        const struct hs_reactor *r = &n->reactors[i];
        loads[i] = (struct hs_reactor_load){.busy_ns = hs_thread_busy_ns(r->tid),
                                            .links_n = r->counts[COUNT_buses_now],
                                            .clients_n = r->counts[COUNT_clients_now]};
    }
    return n->conf.reactors;
}
