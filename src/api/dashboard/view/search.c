/* search.c - finds a word in the instances' names, IDs, ports, addresses, tags and metadata.
 *
 * A large fleet has tens of megabytes of definitions, and a dashboard repeats its search every
 * second. The results are therefore cached for each word and member, under the definitions' hash.
 */
#include "view.h"

#include <endian.h>
#include <limits.h>
#include <string.h>
#include <strings.h>

enum { CASE_BIT = 0x20 };

typedef uint8_t block __attribute__((vector_size(16)));

struct needle {
    const char *text;
    size_t n;
    const char *host; /* of a word that has the form NAME:PORT, ADDRESS:PORT or [ADDRESS]:PORT */
    size_t host_n;
    uint16_t port; /* 0 for any other word */
};

/* ---- the cache ---- */

struct hs_view_cache *hs_view_cache_create(void)
{
    return hs_alloc(sizeof(struct hs_view_cache));
}

void hs_view_cache_destroy(struct hs_view_cache *c)
{
    for (uint32_t i = 0; c != NULL && i < VIEW_CACHED_WORDS; i++)
        hs_free(c->words[i].hits);
    hs_free(c);
}

static bool is_word(const struct view_word *w, const char *text, size_t n)
{
    return strncasecmp(w->text, text, n) == 0 && w->text[n] == '\0';
}

struct view_word *search_word(struct hs_view_cache *c, const struct hs_topo *t, const char *text,
                              size_t n)
{
    HS_ASSERT(n > 0 && n <= HS_VIEW_FILTER_MAX);
    struct view_word *w = c->words;
    for (uint32_t i = 1; i < VIEW_CACHED_WORDS && !is_word(w, text, n); i++)
        if (is_word(&c->words[i], text, n) || c->words[i].turn < w->turn)
            w = &c->words[i];
    if (!is_word(w, text, n) || w->hits_n < t->nodes_n) {
        uint32_t hits_n = t->nodes_n + t->nodes_n / 4 + 1;
        hs_free(w->hits);
        *w = (struct view_word){.hits = hs_alloc(hits_n * sizeof(*w->hits))};
        if (w->hits == NULL)
            return NULL;
        w->hits_n = hits_n;
        w->n = n;
        memcpy(w->text, text, n);
    }
    w->turn = ++c->turns;
    return w;
}

/* ---- one text ---- */

/* The bits in which this byte can differ from its place in the other form of its letter. */
static uint8_t case_bits(char byte)
{
    return (uint8_t)byte < 0x80 ? CASE_BIT : 0x7f;
}

/* The needle at one of the 16 positions from p on, or NULL. Its first and last byte are compared at
 * all positions at once. */
static inline const char *find_in_block(const char *p, const struct needle *w)
{
    block first, last;
    uint64_t halves[2];
    memcpy(&first, p, sizeof(first));
    memcpy(&last, p + w->n - 1, sizeof(last));
    uint8_t first_bits = case_bits(w->text[0]), last_bits = case_bits(w->text[w->n - 1]);
    block fits = (block)(((first | first_bits) == (uint8_t)(w->text[0] | first_bits)) &
                         ((last | last_bits) == (uint8_t)(w->text[w->n - 1] | last_bits)));
    memcpy(halves, &fits, sizeof(halves));
    if ((halves[0] | halves[1]) == 0)
        return NULL;
    for (size_t half = 0; half < 2; half++) {
        uint64_t bits = le64toh(halves[half]) & UINT64_C(0x0101010101010101);
        for (; bits != 0; bits &= bits - 1) {
            const char *at = p + half * sizeof(bits) + __builtin_ctzll(bits) / CHAR_BIT;
            if (letters_are_equal(at, w->text, w->n))
                return at;
        }
    }
    return NULL;
}

/* Like memmem() in any case. strcasestr() would stop after each field, and is far slower. */
static const char *find(const char *p, const char *end, const struct needle *w)
{
    for (const char *at; (size_t)(end - p) >= w->n - 1 + sizeof(block); p += sizeof(block))
        if ((at = find_in_block(p, w)) != NULL)
            return at;
    for (; (size_t)(end - p) >= w->n; p++)
        if ((uint8_t)((p[0] ^ w->text[0]) & ~case_bits(w->text[0])) == 0 &&
            letters_are_equal(p, w->text, w->n))
            return p;
    return NULL;
}

bool search_finds(const struct view_word *w, const char *text, size_t n)
{
    return find(text, text + n, &(struct needle){.text = w->text, .n = w->n}) != NULL;
}

/* Whether the byte `at` is in a value that the dashboard shows. Metadata is shown with its key. */
static bool is_shown(struct hs_fields f, const char *at)
{
    static const char *const keys[] = {"tag=", "id=", "service=", "address=", "port=", "meta."};
    const char *field = memrchr(f.p, '\0', (size_t)(at - f.p));
    field = field != NULL ? field + 1 : f.p;
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
        if (strncmp(field, keys[i], strlen(keys[i])) == 0)
            return at >= field + strlen(keys[i]);
    return false;
}

static bool ends_with_host(const char *text, const struct needle *w)
{
    size_t n = strlen(text);
    return n >= w->host_n && strncasecmp(text + n - w->host_n, w->host, w->host_n) == 0;
}

static bool is_endpoint(const struct needle *w, const char *name, const char *address,
                        uint16_t port)
{
    return w->port != 0 && w->port == port &&
           (ends_with_host(name, w) || ends_with_host(address, w));
}

/* ---- one member ---- */

/* The instances' fields follow each other, so one search covers all. */
static struct view_set search_definitions(const struct hs_definitions *all, const char *address,
                                          const struct needle *w)
{
    struct view_set found = {0};
    const char *at = all->fields.p;
    for (uint32_t i = 0; all->n > 0 && (at = find(at, all->fields.end, w)) != NULL;) {
        while (i + 1 < all->n && at >= all->v[i + 1].fields.p)
            i++;
        struct hs_fields own = all->v[i].fields;
        bool is_hit = at >= own.p && at < own.end && is_shown(own, at);
        if (is_hit)
            view_set_add(&found, i);
        at = is_hit ? own.end : at + 1;
    }
    for (uint32_t i = 0; w->port != 0 && i < all->n; i++) {
        const struct hs_definition *d = &all->v[i];
        if (is_endpoint(w, d->name, d->address[0] != '\0' ? d->address : address, d->port))
            view_set_add(&found, i);
    }
    return found;
}

static struct view_set search_plain(const char *list, const char *address, const struct needle *w)
{
    struct view_set found = {0};
    const char *line = list;
    struct hs_service s;
    for (uint32_t i = 0; hs_services_next(&list, &s); i++, line = list) {
        const char *result = memrchr(line, ' ', (size_t)(list - line));
        if (find(line, result, w) != NULL || is_endpoint(w, s.name, address, s.port))
            view_set_add(&found, i);
    }
    return found;
}

static struct needle needle_of(const char *text)
{
    struct needle w = {.text = text, .n = strlen(text), .host = text};
    const char *colon = strrchr(text, ':');
    if (colon != NULL && hs_port_parse(colon + 1, strlen(colon + 1), &w.port))
        w.host_n = (size_t)(colon - text);
    else
        w.port = 0;
    if (w.host_n > 2 && text[0] == '[' && text[w.host_n - 1] == ']') {
        w.host++;
        w.host_n -= 2;
    }
    return w;
}

static void fetch_ahead(const struct hs_topo *t, uint32_t node)
{
    if (node + 2 * VIEW_AHEAD >= t->nodes_n)
        return;
    const struct hs_listing *near = hs_topo_listing(t, node + VIEW_AHEAD);
    __builtin_prefetch(hs_topo_listing(t, node + 2 * VIEW_AHEAD));
    __builtin_prefetch(near != NULL ? near->definitions : NULL);
}

/* A new word needs the definitions of every member. */
static void fetch_fields(const struct hs_topo *t, uint32_t node)
{
    enum { LINE = 64, BYTES_MAX = 4096 };
    const struct hs_listing *l = node < t->nodes_n ? hs_topo_listing(t, node) : NULL;
    size_t n = l != NULL ? (size_t)(l->definitions->fields.end - l->definitions->fields.p) : 0;
    for (size_t at = 0; at < n && at < BYTES_MAX; at += LINE)
        __builtin_prefetch(l->definitions->fields.p + at);
}

bool search_update(struct view_word *w, const struct hs_topo *t, size_t *budget)
{
    const struct needle needle = needle_of(w->text);
    HS_ASSERT(w->hits_n >= t->nodes_n);
    for (uint32_t node = 0; node < t->nodes_n; node++) {
        fetch_ahead(t, node);
        const struct hs_listing *l = hs_topo_listing(t, node);
        const struct hs_definitions *d = l != NULL ? l->definitions : NULL;
        const char *list = d != NULL ? "" : hs_topo_services(&t->nodes[node]);
        const char *address = needle.port != 0 ? hs_catalog_address(t, node) : "";
        uint64_t key = hs_wire_mix(d != NULL ? d->hash : hs_hash(list, strlen(list)),
                                   hs_hash(address, strlen(address))) |
                       1;
        if (w->hits[node].key == key)
            continue;
        if (*budget == 0)
            return false;
        fetch_fields(t, node + 1);
        size_t size = d != NULL ? (size_t)(d->fields.end - d->fields.p) : strlen(list);
        *budget -= size < *budget ? size : *budget;
        w->hits[node] = (struct view_hits){key, d != NULL ? search_definitions(d, address, &needle)
                                                          : search_plain(list, address, &needle)};
    }
    return true;
}
