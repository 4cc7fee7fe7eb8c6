/* dashboard_view.h - the part of a fleet that one dashboard shows: filtered, sorted and paged.
 *
 * The size of a view does not depend on the size of the fleet. Only the dashboard reads this JSON,
 * so its keys may change in any release.
 *
 * Threads: a search cache belongs to one thread. Nothing else has state.
 * Memory:  rendering takes 32 bytes for each member and for each instance of the chosen service.
 * Errors:  a failed allocation sets the buffer's `failed`.
 */
#ifndef HEARSAY_DASHBOARD_VIEW_H
#define HEARSAY_DASHBOARD_VIEW_H

#include "hearsay/dashboard.h"
#include "hearsay/selection.h"

enum {
    HS_VIEW_ROWS = 25,  /* members or instances on a page */
    HS_VIEW_CARDS = 15, /* services on a page */
    HS_VIEW_WORDS_MAX = 8,
    HS_VIEW_FILTER_MAX = 512, /* bytes; two instance IDs of the greatest length */
};

/* A member's state, in the order of the table. */
enum hs_view_state {
    HS_VIEW_FAILED,
    HS_VIEW_SUSPECTED,
    HS_VIEW_UNSTABLE,
    HS_VIEW_OK,
    HS_VIEW_LEFT,
    HS_VIEW_STATES
};

/* HS_VIEW_STATES during a handshake. */
enum hs_view_state hs_view_state(const struct hs_topo_node *n, const struct hs_health_node *health);
const char *hs_view_state_name(enum hs_view_state state);

enum hs_view_column {
    HS_VIEW_BY_STATE,
    HS_VIEW_BY_NAME,
    HS_VIEW_BY_ADDRESS,
    HS_VIEW_BY_ZONE,
    HS_VIEW_BY_SERVICES, /* members: the number of instances */
    HS_VIEW_BY_TAGS,     /* members */
    HS_VIEW_BY_ID,       /* instances */
    HS_VIEW_COLUMNS
};

/* Starts zeroed. The texts are borrowed, and NULL if they are absent. */
struct hs_view_query {
    const char *filter;        /* words that one instance and its member must all contain */
    const char *service, *tag; /* list these instances in place of the members */
    const char *reason;        /* only the instances with this hs_reason_name() */
    const char *node;          /* the ID of the member to describe in full */
    enum hs_view_column sort;
    bool is_descending;
    uint32_t from, services_from; /* the first row, and the first service */
};

/* Applies one parameter of the URL. Ignores an unknown key and an empty value. Returns NULL, or a
 * static sentence that names the parameter and its limit. */
const char *hs_view_query_set(struct hs_view_query *q, const char *key, const char *value);

/* Which instances contain each of the last 16 words that were searched, at 16 bytes for each word
 * and member. A repeated search reads only the definitions that have changed. NULL: no memory. */
struct hs_view_cache *hs_view_cache_create(void);
void hs_view_cache_destroy(struct hs_view_cache *c);

struct hs_view_source {
    const struct hs_topo *topo;
    const struct hs_dashboard_about *about; /* with the health report */
    struct hs_view_cache *cache;
    size_t search_max; /* bytes of definitions that one call may read */
    bool prefers_zone;
    hs_mono now;
};

/* Writes the view as a JSON object. Returns false, and writes nothing, if the search has reached
 * search_max. The next call continues that search. */
bool hs_view_put(struct hs_buffer *out, const struct hs_view_source *source,
                 const struct hs_view_query *q);

#endif
