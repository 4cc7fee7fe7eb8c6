/* view.h - the steps from a query to a view: search, survey, order, and JSON. */
#ifndef DASHBOARD_VIEW_H
#define DASHBOARD_VIEW_H

#include "dashboard_int.h"

#include "hearsay/dashboard_view.h"

#define VIEW_BLANKS " \t\r\n"

/* Some of a member's instances, one bit each. */
enum { VIEW_SET_BITS = 64, VIEW_SET_WORDS = HS_INSTANCES_MAX / VIEW_SET_BITS };
struct view_set {
    uint64_t v[VIEW_SET_WORDS];
};

static inline void view_set_add(struct view_set *s, uint32_t index)
{
    s->v[index / VIEW_SET_BITS] |= UINT64_C(1) << index % VIEW_SET_BITS;
}

static inline bool view_set_has(const struct view_set *s, uint32_t index)
{
    return (s->v[index / VIEW_SET_BITS] >> index % VIEW_SET_BITS & 1) != 0;
}

static inline int view_set_count(const struct view_set *s)
{
    int n = 0;
    for (size_t i = 0; i < VIEW_SET_WORDS; i++)
        n += s->v[i] != 0 ? __builtin_popcountll(s->v[i]) : 0;
    return n;
}

/* ---- letters.c ---- */

/* Whether the n bytes at a and at b differ at most in case. */
bool letters_are_equal(const char *a, const char *b, size_t n);

/* ---- search.c: the words of the filter in the instances' definitions ---- */

/* A pass over a large fleet waits for memory, so it fetches this many elements ahead. */
enum { VIEW_AHEAD = 8 };

enum { VIEW_CACHED_WORDS = 2 * HS_VIEW_WORDS_MAX };

/* A member's instances that contain a word. */
struct view_hits {
    uint64_t key; /* a hash of what was searched; 0: nothing */
    struct view_set instances;
};

struct view_word {
    char text[HS_VIEW_FILTER_MAX + 1];
    size_t n;
    uint64_t turn;          /* of its last use */
    struct view_hits *hits; /* by the member's index */
    uint32_t hits_n;
};

struct hs_view_cache {
    struct view_word words[VIEW_CACHED_WORDS];
    uint64_t turns;
    struct hs_zone_memory zone_memory;
};

/* The entry for the n bytes of `text`, with room for the members of t. NULL: no memory. */
struct view_word *search_word(struct hs_view_cache *c, const struct hs_topo *t, const char *text,
                              size_t n);
/* Whether the n bytes of `text` contain the word, in any case. */
bool search_finds(const struct view_word *w, const char *text, size_t n);
/* Brings w->hits up to date, and subtracts the bytes that it reads from *budget. False if the
 * budget ends first. */
bool search_update(struct view_word *w, const struct hs_topo *t, size_t *budget);

/* ---- survey.c: one pass over the members, and one over the instances ---- */

struct view_member {
    struct view_set unused;  /* the instances that do not pass */
    struct view_set matches; /* the instances that the filter accepts */
    uint8_t words;           /* a bit for each word that the member itself contains */
    uint8_t state;           /* enum hs_view_state; HS_VIEW_STATES during a handshake */
};

struct view_service {
    const struct hs_catalog_service *service;
    uint32_t by_state[HS_INSTANCE_DOWN + 1];
    uint32_t maintenance_n; /* the drained instances whose member is not drained */
    uint32_t matches_n;
};

struct survey {
    const struct hs_view_source *source;
    const struct hs_view_query *query;
    const struct hs_topo *topo;
    struct view_word *words[HS_VIEW_WORDS_MAX];
    uint32_t words_n;
    uint8_t all_words;
    struct view_member *members;
    uint32_t by_state[HS_VIEW_STATES];
    struct view_service *services; /* all, or only the chosen service */
    uint32_t services_n;
    uint16_t chosen; /* the member of query->node, or HS_TOPO_NONE */
    uint8_t chosen_reasons[HS_INSTANCES_MAX];
};

enum survey_result { SURVEY_DONE, SURVEY_SEARCHING, SURVEY_NO_MEMORY };

/* Call survey_fini() after any result. */
enum survey_result survey_init(struct survey *s, const struct hs_view_source *source,
                               const struct hs_view_query *q);
void survey_fini(struct survey *s);

static inline uint64_t view_bit(uint32_t index)
{
    return UINT64_C(1) << index;
}

/* ---- order.c: one page of a sorted list ---- */

/* Rows are sorted by rank, text, name and index. Numbers in texts are compared by value. */
struct view_row {
    const char *text, *name;
    uint32_t rank, index;
};

struct view_page {
    const struct view_row *v;
    uint32_t n, from, all_n;
};

/* Sorts only the page that contains the row `from`, or else the last page. */
struct view_page order_page(struct view_row *rows, uint32_t n, uint32_t from, uint32_t page_max,
                            bool is_descending);

/* ---- parts.c ---- */

/* Opens an object with the page's position, and in it the array "rows". */
void view_open_page(struct hs_buffer *out, const char *key, struct view_page page);
void view_close_page(struct hs_buffer *out);
/* The keys that identify a member and give its state. */
void view_put_member(struct hs_buffer *out, const struct survey *s, uint32_t node);

/* ---- members.c and instances.c: keys of the view ---- */

void members_put_page(struct hs_buffer *out, const struct survey *s);
void members_put_chosen(struct hs_buffer *out, const struct survey *s);

/* The keys that identify an instance, and those of its tags and metadata. */
void instances_put_brief(struct hs_buffer *out, const struct hs_description *d);
void instances_put_labels(struct hs_buffer *out, const struct hs_description *d);
void instances_put_page(struct hs_buffer *out, const struct survey *s);

#endif
