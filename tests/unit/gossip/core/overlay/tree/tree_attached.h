/* tree_attached.h - further steps for tree_solo.h: a node with a parent and a standby. */
#ifndef TREE_ATTACHED_H
#define TREE_ATTACHED_H

#include "tree_steps.h"

enum { LAZY_MS = 500 };
enum { PARENT, STANDBY, OTHER }; /* the peers */

static inline void tells(uint32_t k, uint64_t next, uint32_t path, uint8_t flags)
{
    announces(k,
              (struct hs_announcement){
                  .flags = flags, .next = next, .held_n = (uint32_t)next, .path = path},
              0);
}

static inline void briefs(uint32_t k, uint64_t next)
{
    announces(k, (struct hs_announcement){.flags = HS_TREE_BRIEF, .next = next}, 0);
}

/* The stream's notice or announcement that the last step sent to the peer; its key is 0 for none.
 */
static inline struct hs_announcement item_to(uint32_t k, bool is_notice)
{
    for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++) {
        struct hs_announcement found;
        uint32_t off = HS_TREE_HDR_LEN;
        struct hs_view v;
        if (a->type != HS_ACT_SEND || a->send.link.ix != link_of(k).ix ||
            hs_wire_check(s.acts.bytes + a->send.off, a->send.len, &v) != HS_WIRE_OK ||
            v.type != HS_MSG_TREE)
            continue;
        while (hs_wire_announcement_next(&v, &off, &found))
            if (found.key == KEY && (found.flags == HS_TREE_NOTICE) == is_notice)
                return found;
    }
    return (struct hs_announcement){0};
}

static inline struct hs_announcement told_to(uint32_t k)
{
    return item_to(k, false);
}

/* Returns -1 if the peer gets no announcement within max_ms. */
static inline int64_t ms_until_told(uint32_t k, int64_t max_ms)
{
    for (int64_t ms = 1; ms <= max_ms; ms++) {
        solo_tick(&s, 1);
        if (told_to(k).key != 0)
            return ms;
    }
    return -1;
}

static inline int64_t ms_until_parent(uint32_t k)
{
    int64_t ms = 0;

    for (; stream()->parent != k && ms < 10 * REPAIR_MS; ms++)
        solo_tick(&s, 1);
    return ms;
}

/* The core has one message, by a path of 5 through its parent. The other paths are longer. */
static inline void start_attached(void)
{
    setup();
    for (uint32_t k = 0; k < PEERS; k++)
        tells(k, 0, HS_PATH_UNKNOWN, HS_TREE_ORPHAN);
    tells(PARENT, 1, 4, 0);
    ck_assert_uint_eq(run_arrives(PARENT, 0, 1, 1), 1);
    tells(STANDBY, 1, 5, 0);
    tells(OTHER, 1, 6, 0);
    pass_calm_ms(2 * LAZY_MS);
    ck_assert(stream()->parent == PARENT && stream()->standby == STANDBY && stream()->path == 5);
}

#endif
