/* kept.c - what a newer server wrote about nodes, and this version does not know.
 *
 * Nobody but the file has it, so the store lays it by when it reads the file, and adds it
 * to whatever is saved as long as the node is there. */
#include "store_int.h"

#include <stdlib.h>
#include <string.h>

static int by_id(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct hs_node_id)); /* the first member of both */
}

/* NULL for no text, and then *room did not move. */
static const char *lay_by(char **room, const char *text)
{
    if (text == NULL || text[0] == '\0')
        return NULL;
    size_t n = strlen(text) + 1;
    char *copy = memcpy(*room, text, n);
    *room += n;
    return copy;
}

static size_t size_of(const char *text)
{
    return text == NULL || text[0] == '\0' ? 0 : strlen(text) + 1;
}

bool store_kept_read(struct store_kept *k, const struct hs_topo *t)
{
    size_t texts = size_of(t->kept_vars);
    uint32_t n = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        texts += size_of(t->nodes[i].kept);
        n += size_of(t->nodes[i].kept) > 0;
    }
    if (texts == 0)
        return true;
    k->v = hs_alloc(n * sizeof(*k->v) + texts);
    if (k->v == NULL)
        return false;
    char *room = (char *)(k->v + n);
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const char *text = lay_by(&room, t->nodes[i].kept);
        if (text != NULL)
            k->v[k->n++] = (struct store_kept_node){t->nodes[i].id, text};
    }
    k->vars = lay_by(&room, t->kept_vars);
    qsort(k->v, k->n, sizeof(*k->v), by_id);
    return true;
}

void store_kept_add(const struct store_kept *k, struct hs_topo *t)
{
    t->kept_vars = k->vars;
    for (uint32_t i = 0; k->n > 0 && i < t->nodes_n; i++) {
        const struct store_kept_node *found =
            bsearch(&t->nodes[i].id, k->v, k->n, sizeof(*k->v), by_id);
        t->nodes[i].kept = found != NULL ? found->text : NULL;
    }
}
