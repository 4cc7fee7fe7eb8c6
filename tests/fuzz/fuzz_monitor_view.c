/* The input is replies to CLUSTER NODES, separated by '|'. They are combined one more at a time.
 * Every result must be consistent, and must survive the state file. */
#include "view.h"

#include <string.h>

enum { NODES_MAX = 64 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(const struct view *v)
{
    char why[VIEW_WHY_LEN];
    const struct hs_topo *t = v->topo;
    struct hs_buffer text = {0};
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *node = &t->nodes[i];
        HS_ASSERT(view_find(v, &node->id) == i);
        HS_ASSERT(node->master == HS_TOPO_NONE || (node->master < t->nodes_n && node->master != i));
        HS_ASSERT(node->slots_n == 0 || (node->flags & HS_NODE_MASTER) != 0);
        HS_ASSERT((node->flags & HS_NODE_MYSELF) == 0);
    }
    hs_buffer_puts(&text, "");
    view_text(v, &text);
    struct view *again = view_parse(text.p, text.n, NODES_MAX, why);
    HS_ASSERT(again != NULL);
    HS_ASSERT(again->topo->slots_assigned == t->slots_assigned);
    HS_ASSERT(memcmp(again->topo->owner, t->owner, sizeof(t->owner)) == 0);
    view_destroy(again);
    hs_buffer_free(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    struct view *views[VIEWS_MAX], *last = NULL;
    struct hs_now now = {{1}, {1}};
    char why[VIEW_WHY_LEN];
    uint32_t views_n = 0;
    const char *text = (const char *)data;
    for (size_t at = 0, len; at < n && views_n < VIEWS_MAX; at += len + 1) {
        const char *end = memchr(text + at, '|', n - at);
        len = end != NULL ? (size_t)(end - text) - at : n - at;
        views[views_n] = view_parse(text + at, len, NODES_MAX, why);
        if (views[views_n] == NULL)
            continue;
        if (last != NULL && view_relation(last, views[views_n]) == RELATION_FOREIGN)
            view_has_same_addresses(last, views[views_n]);
        now.mono.ms += 1500;
        views[views_n++]->asked_at = now.mono;
        struct view *next =
            view_combine(last, (const struct view *const *)views, views_n, NODES_MAX, now);
        if (next == NULL)
            continue;
        check(next);
        view_destroy(last);
        last = next;
    }
    view_destroy(last);
    while (views_n > 0)
        view_destroy(views[--views_n]);
    return 0;
}
