/* sets.c - which nodes a phrase is about: "3", "0-4,7", "33% of masters", "zone 2".
 *
 * Who that is is settled when it happens; without a set to fill, only whether the words can
 * name one is looked at, and nothing is drawn.
 */
#include "sim_int.h"

enum { PER_HOST = 3, ZONES = 3 };

/* "3", "0-4", "0-2,5" */
static bool parse_list(const struct hs_sim *s, const char *word, uint8_t *set)
{
    for (int64_t first, last; *word != '\0'; word += *word == ',') {
        if (!words_range(&word, s->n - 1, &first, &last) ||
            (*word != '\0' && (*word != ',' || word[1] == '\0')))
            return false;
        if (set != NULL)
            memset(set + first, 1, (size_t)(last - first + 1));
    }
    return true;
}

static bool in_class(struct hs_sim *s, uint32_t i, const char *what)
{
    if (!s->nodes[i].running)
        return false;
    if (is(what, "nodes") || is(what, "node"))
        return true;
    return view_is_master(s, i) == (is(what, "masters") || is(what, "master"));
}

static bool is_class(const char *w)
{
    return is(w, "masters") || is(w, "master") || is(w, "replicas") || is(w, "replica") ||
           is(w, "nodes") || is(w, "node");
}

/* So many of a class, or per cent of it, drawn by lot. */
static void draw(struct hs_sim *s, const char *what, uint32_t n, bool per_cent, uint8_t *set)
{
    uint32_t *all = must(hs_alloc(s->n * sizeof(*all))), all_n = 0;

    for (uint32_t i = 0; i < s->n; i++)
        if (in_class(s, i, what))
            all[all_n++] = i;
    n = per_cent ? (uint32_t)((uint64_t)all_n * n / 100) : n;
    for (uint32_t k = 0; k < n && k < all_n; k++) {
        uint32_t pick = k + hs_prng_below(&s->prng, all_n - k);
        uint32_t i = all[pick];
        all[pick] = all[k];
        set[i] = 1;
    }
    hs_free(all);
}

/* As an operator would place them: masters take the zones in turn, and each further copy
 * of a shard is a zone on from the one before it. */
static uint32_t zone_of(const struct hs_sim *s, uint32_t i)
{
    return (i % s->opts.masters + i / s->opts.masters) % ZONES;
}

/* "zone Z", "host H": H is in zone H % 3, whose nodes take its hosts in turn. */
static bool at_place(const struct hs_sim *s, bool host, uint32_t of, uint8_t *set)
{
    uint32_t in_zone = 0, hosts, nth = 0;

    for (uint32_t i = 0; i < s->n; i++)
        in_zone += zone_of(s, i) == of % ZONES;
    hosts = (in_zone + PER_HOST - 1) / PER_HOST;
    if (of / ZONES >= (host ? hosts : 1))
        return false;
    for (uint32_t i = 0; set != NULL && i < s->n; i++)
        if (zone_of(s, i) == of % ZONES)
            set[i] = !host || nth++ % hosts == of / ZONES;
    return true;
}

static bool relatives(struct hs_sim *s, const char *what, int64_t of, uint8_t *set)
{
    if (of < 0 || of >= s->n)
        return false;
    if (is(what, "host") || is(what, "zone"))
        return at_place(s, is(what, "host"), (uint32_t)of, set);
    if (set == NULL)
        return true;
    for (uint32_t i = 0; i < s->n && is(what, "replicas"); i++)
        set[i] = s->nodes[i].running && view_master_of(s, i) == (uint32_t)of;
    if (is(what, "master") && s->nodes[of].running) {
        uint32_t m = view_master_of(s, (uint32_t)of);
        set[m == HS_NIL ? (uint32_t)of : m] = 1;
    }
    return true;
}

static bool in_availability_zone(const struct hs_sim *s, int64_t zone, uint8_t *set)
{
    for (uint32_t i = 0; set != NULL && i < s->n; i++)
        set[i] = zone_of_host(s, i) == zone;
    return zone >= 0 && zone < s->opts.zones_n;
}

/* The running member with the lowest ID in each availability zone. */
static bool roots(const struct hs_sim *s, uint8_t *set)
{
    for (uint32_t i = 0; set != NULL && i < s->n; i++) {
        set[i] = s->nodes[i].running;
        for (uint32_t k = 0; set[i] && k < s->n; k++)
            set[i] = !s->nodes[k].running || zone_of_host(s, k) != zone_of_host(s, i) ||
                     memcmp(&s->nodes[k].id, &s->nodes[i].id, HS_ID_LEN) >= 0;
    }
    return true;
}

/* Reads all of w[0..n) as a set of nodes; without a set, only whether it is one. */
bool sets_read(struct hs_sim *s, const char *const *w, uint32_t n, uint8_t *set)
{
    int64_t number;
    char digits[16];

    if (set != NULL)
        memset(set, n == 1 && is(w[0], "all"), s->n);
    if (n == 1 && is(w[0], "all"))
        return true;
    if (n == 1 && is(w[0], "roots"))
        return roots(s, set);
    if (n == 2 && (is(w[0], "host") || is(w[0], "zone")) && words_number(w[1], &number))
        return relatives(s, w[0], number, set);
    if (n == 2 && is(w[0], "az") && words_number(w[1], &number))
        return in_availability_zone(s, number, set);
    if (n == 3 && (is(w[0], "master") || is(w[0], "replicas")) && is(w[1], "of") &&
        words_number(w[2], &number))
        return relatives(s, w[0], number, set);
    if (n >= 1 && w[0][0] != '\0' && w[0][strlen(w[0]) - 1] == '%') {
        snprintf(digits, sizeof(digits), "%.*s", (int)strlen(w[0]) - 1, w[0]);
        const char *what = n == 1 ? "nodes" : w[n - 1];
        if (n > 3 || !is_class(what) || !words_number(digits, &number) || number < 0 ||
            number > 100)
            return false;
        if (set != NULL)
            draw(s, what, (uint32_t)number, true, set);
        return true;
    }
    if (n == 2 && is_class(w[1]) && words_number(w[0], &number) && number >= 0) {
        if (set != NULL)
            draw(s, w[1], (uint32_t)number, false, set);
        return true;
    }
    return n == 1 && parse_list(s, w[0], set);
}
