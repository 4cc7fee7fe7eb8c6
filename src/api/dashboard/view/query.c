/* query.c - reads the parameters of a view. */
#include "view.h"

#include <string.h>

enum { DIGITS_MAX = 9 }; /* any such number fits in 32 bits */

static const char *set_filter(struct hs_view_query *q, const char *text)
{
    uint32_t words_n = 0;
    _Static_assert(HS_VIEW_FILTER_MAX == 512 && HS_VIEW_WORDS_MAX == 8, "the error names both");
    for (const char *p = text; *(p += strspn(p, VIEW_BLANKS)) != '\0'; p += strcspn(p, VIEW_BLANKS))
        words_n++;
    if (words_n > HS_VIEW_WORDS_MAX || strlen(text) > HS_VIEW_FILTER_MAX)
        return "the filter (q=) can have at most 8 words and 512 bytes";
    q->filter = text;
    return NULL;
}

static const char *set_sort(struct hs_view_query *q, const char *text)
{
    static const char *const names[HS_VIEW_COLUMNS] = {"state",    "name", "address", "zone",
                                                       "services", "tags", "id"};
    q->is_descending = text[0] == '-';
    for (enum hs_view_column c = 0; c < HS_VIEW_COLUMNS; c++) {
        if (strcmp(text + q->is_descending, names[c]) == 0) {
            q->sort = c;
            return NULL;
        }
    }
    return "sort= must be state, name, address, zone, services, tags or id, with an optional '-'";
}

static const char *set_position(uint32_t *position, const char *text)
{
    size_t n = strspn(text, "0123456789");
    if (text[n] != '\0' || n > DIGITS_MAX)
        return "from= and services_from= must be numbers of at most 9 digits";
    for (*position = 0; *text != '\0'; text++)
        *position = *position * 10 + (uint32_t)(*text - '0');
    return NULL;
}

const char *hs_view_query_set(struct hs_view_query *q, const char *key, const char *value)
{
    if (value == NULL || value[0] == '\0')
        return NULL;
    if (strcmp(key, "q") == 0)
        return set_filter(q, value);
    if (strcmp(key, "sort") == 0)
        return set_sort(q, value);
    if (strcmp(key, "from") == 0)
        return set_position(&q->from, value);
    if (strcmp(key, "services_from") == 0)
        return set_position(&q->services_from, value);
    if (strcmp(key, "service") == 0)
        q->service = value;
    else if (strcmp(key, "tag") == 0)
        q->tag = value;
    else if (strcmp(key, "reason") == 0)
        q->reason = value;
    else if (strcmp(key, "node") == 0)
        q->node = value;
    return NULL;
}
