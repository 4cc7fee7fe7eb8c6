/* order.c - finds one page of a sorted list in linear time: a quicksort that skips other pages. */
#include "view.h"

#include <stdlib.h>
#include <string.h>

struct order {
    struct view_row *rows;
    struct hs_prng prng; /* chooses the pivots, so that no usual order of the rows is slow */
    bool is_descending;
};

static int compare_texts(const char *a, const char *b)
{
    return a == b ? 0 : strverscmp(a != NULL ? a : "", b != NULL ? b : "");
}

static int compare(const void *left, const void *right, void *order)
{
    bool is_descending = ((const struct order *)order)->is_descending;
    const struct view_row *a = is_descending ? right : left, *b = is_descending ? left : right;
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    int result = compare_texts(a->text, b->text);
    if (result == 0)
        result = compare_texts(a->name, b->name);
    return result != 0 ? result : (a->index > b->index) - (a->index < b->index);
}

static void swap(struct view_row *a, struct view_row *b)
{
    struct view_row kept = *a;
    *a = *b;
    *b = kept;
}

/* Moves the smallest of the rows from `low` to `end` before the position `at`. */
static void split(struct order *o, uint32_t low, uint32_t end, uint32_t at)
{
    struct view_row *v = o->rows;
    while (low < at && at < end) {
        uint32_t smaller = low;
        swap(&v[low + hs_prng_below(&o->prng, end - low)], &v[end - 1]);
        for (uint32_t i = low; i < end - 1; i++)
            if (compare(&v[i], &v[end - 1], o) < 0)
                swap(&v[i], &v[smaller++]);
        swap(&v[smaller], &v[end - 1]);
        if (smaller < at)
            low = smaller + 1;
        else
            end = smaller;
    }
}

struct view_page order_page(struct view_row *rows, uint32_t n, uint32_t from, uint32_t page_max,
                            bool is_descending)
{
    struct order o = {.rows = rows, .is_descending = is_descending};
    if (n == 0)
        return (struct view_page){.v = rows};
    from = (from < n ? from : n - 1) / page_max * page_max;
    uint32_t end = n - from < page_max ? n : from + page_max;
    hs_prng_seed(&o.prng, n);
    split(&o, 0, n, end);
    split(&o, 0, end, from);
    qsort_r(rows + from, end - from, sizeof(*rows), compare, &o);
    return (struct view_page){.v = rows + from, .n = end - from, .from = from, .all_n = n};
}
