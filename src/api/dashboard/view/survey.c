/* survey.c - counts the members and instances by state, and applies the filter to them.
 *
 * The pass over the instances reads only the catalog's compact entries and the cached search.
 */
#include "view.h"

#include "hearsay/self_report.h"

#include <string.h>
#include <strings.h>

enum { ID_PREFIX_MIN = 4 }; /* a shorter word would match many node IDs by chance */

/* The words that a state or the result of a check contains, as bits. */
struct state_words {
    uint8_t by_member[HS_VIEW_STATES];
    uint8_t by_instance[HS_INSTANCE_DOWN + 1];
    uint8_t by_result[HS_CHECK_STATUS_MAX + 1];
};

_Static_assert(HS_VIEW_WORDS_MAX <= 8, "a byte has a bit for each word");
_Static_assert(HS_INSTANCES_MAX % VIEW_SET_BITS == 0, "a set has a bit for each instance");

const char *hs_view_state_name(enum hs_view_state state)
{
    static const char *const names[] = {"failed", "suspected", "unstable", "ok", "left"};
    HS_ASSERT(state < HS_VIEW_STATES);
    return names[state];
}

static uint8_t words_in(const struct survey *s, const char *text)
{
    uint8_t words = 0;
    size_t n = text != NULL ? strlen(text) : 0;
    for (uint32_t i = 0; n > 0 && i < s->words_n; i++)
        words |= search_finds(s->words[i], text, n) ? (uint8_t)view_bit(i) : 0;
    return words;
}

static void find_state_words(const struct survey *s, struct state_words *out)
{
    char buf[HS_CHECK_ERROR_SIZE];
    for (enum hs_view_state state = 0; state < HS_VIEW_STATES; state++)
        out->by_member[state] = words_in(s, hs_view_state_name(state));
    out->by_member[HS_VIEW_SUSPECTED] |= words_in(s, hs_member_state_name(HS_MEMBER_PFAIL));
    for (enum hs_instance_state state = 0; state <= HS_INSTANCE_DOWN; state++)
        out->by_instance[state] = words_in(s, hs_catalog_state_name(state));
    for (uint32_t result = 0; result <= HS_CHECK_STATUS_MAX; result++)
        out->by_result[result] = words_in(s, hs_services_error((uint16_t)result, buf));
}

/* ---- members ---- */

enum hs_view_state hs_view_state(const struct hs_topo_node *n, const struct hs_health_node *health)
{
    enum hs_health_state state = health->state;
    if ((n->flags & HS_NODE_HANDSHAKE) != 0)
        return HS_VIEW_STATES;
    if (state == HS_HEALTH_NODE_OK || state == HS_HEALTH_NODE_UNKNOWN)
        return HS_VIEW_OK;
    if (state == HS_HEALTH_NODE_LEFT)
        return HS_VIEW_LEFT;
    if (state == HS_HEALTH_NODE_FAIL || state == HS_HEALTH_NODE_CRASHED)
        return HS_VIEW_FAILED;
    return n->is_unstable ? HS_VIEW_UNSTABLE : HS_VIEW_SUSPECTED;
}

static uint8_t words_of_report(const struct survey *s, const struct hs_topo_node *n)
{
    struct hs_self_report report = hs_self_report_of(n);
    uint8_t words = words_in(s, report.problems) | words_in(s, n->is_drained ? "drained" : "");
    for (uint32_t i = 0; s->topo->is_fleet && i < s->words_n; i++) /* part of it could be a port */
        if (strchr(s->words[i]->text, '.') != NULL &&
            strncmp(report.release, s->words[i]->text, s->words[i]->n) == 0)
            words |= (uint8_t)view_bit(i);
    return words;
}

static uint8_t words_of_member(const struct survey *s, uint32_t node)
{
    const struct hs_topo_node *n = &s->topo->nodes[node];
    const char *ip = hs_catalog_address(s->topo, node);
    uint8_t words = words_in(s, n->nodename) | words_in(s, n->hostname) | words_in(s, ip) |
                    words_in(s, n->zone) | words_in(s, n->tags) | words_of_report(s, n);
    if (n->is_drained)
        words |= words_in(s, hs_catalog_drain_reason(s->topo, node));
    for (uint32_t i = 0; i < s->words_n; i++) {
        const char *word = s->words[i]->text;
        size_t word_n = s->words[i]->n;
        char address[HS_IP_LEN + sizeof(":65535@65535")] = "";
        uint16_t port = n->port != 0 ? n->port : n->tls_port, sought;
        if (strpbrk(word, ":@") != NULL || (hs_port_parse(word, word_n, &sought) && sought == port))
            snprintf(address, sizeof(address), "%s:%u@%u", ip, port, n->cport);
        if ((word_n >= ID_PREFIX_MIN && word_n <= HS_ID_LEN &&
             strncasecmp(n->id.hex, word, word_n) == 0) ||
            search_finds(s->words[i], address, strlen(address)))
            words |= (uint8_t)view_bit(i);
    }
    return words;
}

/* The member's instances whose definitions contain each word that is not in `words`. */
static struct view_set instances_with_rest(const struct survey *s, uint32_t node, uint8_t words)
{
    struct view_set instances;
    memset(&instances, UINT8_MAX, sizeof(instances));
    for (uint32_t i = 0; i < s->words_n; i++)
        for (size_t k = 0; (words & view_bit(i)) == 0 && k < VIEW_SET_WORDS; k++)
            instances.v[k] &= s->words[i]->hits[node].instances.v[k];
    return instances;
}

static void fetch_member(const struct hs_topo *t, uint32_t node)
{
    const struct hs_topo_node *far = &t->nodes[node + 2 * VIEW_AHEAD];
    const struct hs_topo_node *near = &t->nodes[node + VIEW_AHEAD];
    __builtin_prefetch(&far->flags);
    __builtin_prefetch(far->ip);
    __builtin_prefetch(&far->nodename);
    __builtin_prefetch(&far->tags);
    __builtin_prefetch(near->nodename);
    __builtin_prefetch(near->tags);
}

static void survey_members(struct survey *s, const struct state_words *words)
{
    for (uint32_t node = 0; node < s->topo->nodes_n; node++) {
        struct view_member *m = &s->members[node];
        if (node + 2 * VIEW_AHEAD < s->topo->nodes_n)
            fetch_member(s->topo, node);
        enum hs_view_state state =
            hs_view_state(&s->topo->nodes[node], &s->source->about->report->nodes[node]);
        m->state = (uint8_t)state;
        if (state == HS_VIEW_STATES)
            continue;
        s->by_state[state]++;
        if (s->words_n == 0)
            continue;
        m->words = words->by_member[state] | words_of_member(s, node);
        if (state != HS_VIEW_LEFT)
            m->matches = instances_with_rest(s, node, m->words);
    }
}

/* ---- instances ---- */

static void survey_service(struct survey *s, struct view_service *v, const struct state_words *w)
{
    const struct hs_selection all =
        hs_select(&(struct hs_query){.topo = s->topo, .service = v->service});
    for (const struct hs_instance *in = all.v; in < all.v + all.n; in++) {
        struct view_member *m = &s->members[in->node];
        enum hs_instance_state state = hs_selection_state(&all, in);
        v->by_state[state]++;
        v->maintenance_n += state == HS_INSTANCE_DRAINED && !s->topo->nodes[in->node].is_drained;
        if (state != HS_INSTANCE_PASSING)
            view_set_add(&m->unused, in->index);
        if (in->node == s->chosen)
            s->chosen_reasons[in->index] = (uint8_t)hs_selection_reason(&all, in);
        if (s->words_n == 0)
            continue;
        uint8_t words = w->by_instance[state] |
                        (in->result <= HS_CHECK_STATUS_MAX ? w->by_result[in->result] : 0);
        if (words != 0) {
            struct view_set rest = instances_with_rest(s, in->node, m->words | words);
            if (view_set_has(&rest, in->index))
                view_set_add(&m->matches, in->index);
        }
        v->matches_n += view_set_has(&m->matches, in->index);
    }
}

static void survey_services(struct survey *s, const struct hs_catalog_service *const *all,
                            const struct state_words *words)
{
    enum { LINE = 64, LINES = 4 }; /* the processor follows a longer list by itself */
    for (uint32_t i = 0; i < s->services_n; i++) {
        if (i + 2 * VIEW_AHEAD < s->services_n) {
            const struct hs_instances *near = &all[i + VIEW_AHEAD]->instances;
            __builtin_prefetch(all[i + 2 * VIEW_AHEAD]);
            for (size_t at = 0; at < near->n * sizeof(*near->v) && at < (size_t)LINES * LINE;
                 at += LINE)
                __builtin_prefetch((const char *)near->v + at);
        }
        s->services[i].service = all[i];
        survey_service(s, &s->services[i], words);
    }
}

/* ---- the survey ---- */

static enum survey_result search(struct survey *s)
{
    size_t budget = s->source->search_max;
    const char *p = s->query->filter != NULL ? s->query->filter : "";
    for (size_t n; *(p += strspn(p, VIEW_BLANKS)) != '\0'; p += n) {
        HS_ASSERT(s->words_n < HS_VIEW_WORDS_MAX);
        n = strcspn(p, VIEW_BLANKS);
        struct view_word *w = search_word(s->source->cache, s->topo, p, n);
        if (w == NULL)
            return SURVEY_NO_MEMORY;
        if (!search_update(w, s->topo, &budget))
            return SURVEY_SEARCHING;
        s->all_words |= (uint8_t)view_bit(s->words_n);
        s->words[s->words_n++] = w;
    }
    return SURVEY_DONE;
}

static uint16_t find_chosen(const struct hs_topo *t, const char *text)
{
    struct hs_node_id id;
    if (text == NULL || strlen(text) != HS_ID_LEN)
        return HS_TOPO_NONE;
    memcpy(id.hex, text, HS_ID_LEN);
    return hs_topo_find(t, &id);
}

enum survey_result survey_init(struct survey *s, const struct hs_view_source *source,
                               const struct hs_view_query *q)
{
    const struct hs_topo *t = source->topo;
    struct state_words words = {0};
    *s = (struct survey){.source = source, .query = q, .topo = t};
    enum survey_result result = search(s);
    if (result != SURVEY_DONE)
        return result;
    s->chosen = find_chosen(t, q->node);
    const char *only = s->chosen == HS_TOPO_NONE ? q->service : NULL;
    const struct hs_catalog_service *const *all = hs_catalog_select(t, only, &s->services_n);
    s->members = hs_alloc((t->nodes_n + 1) * sizeof(*s->members));
    s->services = hs_alloc((s->services_n + 1) * sizeof(*s->services));
    if (s->members == NULL || s->services == NULL)
        return SURVEY_NO_MEMORY;
    if (s->words_n > 0)
        find_state_words(s, &words);
    survey_members(s, &words);
    survey_services(s, all, &words);
    return SURVEY_DONE;
}

void survey_fini(struct survey *s)
{
    hs_free(s->members);
    hs_free(s->services);
}
