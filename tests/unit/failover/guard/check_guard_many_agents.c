/* check_guard_many_agents.c - guards find and keep each other among hundreds of agents. */
/* test: group=compute jobs=quick,asan-nightly */
#include "hs_test.h"

#include "hearsay/guard.h"

#include <stdio.h>
#include <string.h>

enum { AGENTS = 600, MEMBERS = 1 + AGENTS + 2, FOUND_MS = 11000, TICK_MS = 100 };

static struct hs_guard *g;
static hs_mono now = {1000000};

static void step(const struct hs_guard_event *e, struct hs_guard_actions *out)
{
    static struct hs_guard_actions unused;
    hs_guard_step(g, e, now, out != NULL ? out : &unused);
}

/* The two other guards have the highest indexes. */
static void answer(hs_ix node)
{
    struct hs_guard_answer a = {.word = HS_GUARD_WORD_OK, .acts = true, .guards = 3};
    step(&(struct hs_guard_event){.type = node > AGENTS ? HS_GUARD_EV_ANSWER : HS_GUARD_EV_NOGUARD,
                                  .node = node,
                                  .verb = HS_GUARD_MEET,
                                  .master = HS_NIL,
                                  .answer = &a},
         NULL);
}

TEST(guards_behind_hundreds_of_agents_are_found_and_stay_up)
{
    static struct hs_guard_actions actions;
    struct hs_guard_state s;
    struct hs_topo *servers = hs_topo_create(1, 0, 0), *own = hs_topo_create(MEMBERS, 0, 0);
    g = hs_guard_init(hs_alloc(hs_guard_size(MEMBERS)), MEMBERS,
                      &(struct hs_guard_conf){.acts = true, .node_timeout_ms = 15000}, now);
    servers->nodes_n = 0;
    own->nodes_n = MEMBERS;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        char id[HS_ID_LEN + 1];
        snprintf(id, sizeof(id), "%08x%032x", i * 2654435761u, i);
        memcpy(own->nodes[i].id.hex, id, HS_ID_LEN);
        own->nodes[i].flags = i == 0 ? HS_NODE_MASTER | HS_NODE_MYSELF : HS_NODE_MASTER;
        own->nodes[i].master = HS_TOPO_NONE;
    }
    step(&(struct hs_guard_event){.type = HS_GUARD_EV_VIEW, .topo = servers, .guards = own}, NULL);
    for (hs_ix ix = 1; ix < MEMBERS; ix++)
        step(&(struct hs_guard_event){.type = HS_GUARD_EV_ALIVE, .node = ix}, NULL);
    for (int ms = 0; ms < 3 * FOUND_MS; ms += TICK_MS) {
        now.ms += TICK_MS;
        step(&(struct hs_guard_event){.type = HS_GUARD_EV_TICK}, &actions);
        for (uint32_t i = 0; i < actions.n; i++)
            if (actions.v[i].type == HS_GUARD_ACT_ASK)
                answer(actions.v[i].node);
        hs_guard_state(g, now, &s);
        ck_assert(ms < FOUND_MS || (s.guards == 3 && s.guards_up == 3));
    }
    hs_topo_destroy(servers);
    hs_topo_destroy(own);
    hs_free(g);
}
