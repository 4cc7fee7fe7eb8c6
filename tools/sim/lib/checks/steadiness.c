/* steadiness.c - measures how steady a fleet's member lists are while some members are faulty.
 *
 * A change is a step between `ok` and any other state, because DNS and load balancers see only
 * that step. The lists of a few healthy watchers are sampled. The notes of all healthy nodes also
 * count as accusations, so that an accusation between two samples is not missed.
 */
#include "sim_int.h"

/* "blame SET": from now on, only these hosts may leave `ok`. */
void steadiness_start(struct hs_sim *s, const uint8_t *faulty)
{
    struct steadiness *m = &s->steadiness;

    hs_free(m->hosts);
    *m = (struct steadiness){.hosts = must(hs_alloc(s->n * sizeof(*m->hosts)))};
    for (uint32_t i = s->n; i-- > 0;) {
        m->hosts[i].is_faulty = faulty[i] != 0;
        if (faulty[i] == 0 && m->watchers_n < WATCHERS_MAX)
            m->watchers[m->watchers_n++] = i;
    }
}

static void accuse(struct hs_sim *s, uint32_t by, uint32_t host)
{
    struct steadiness *m = &s->steadiness;

    if (m->hosts == NULL || m->hosts[by].is_faulty || m->hosts[host].is_faulty ||
        m->accusation[0] != '\0')
        return;
    snprintf(m->accusation, sizeof(m->accusation), "node %u accused node %u at %lld ms", by, host,
             (long long)(s->now / MS));
}

void steadiness_note(struct hs_sim *s, uint32_t i, const struct hs_action *a)
{
    bool accuses = a->note.what == HS_NOTE_PFAIL || a->note.what == HS_NOTE_FAIL ||
                   a->note.what == HS_NOTE_UNSTABLE;

    if (accuses && fleet_host_of(s, &a->note.id) != HS_NIL)
        accuse(s, i, fleet_host_of(s, &a->note.id));
}

static void sample_watcher(struct hs_sim *s, uint32_t k)
{
    struct steadiness *m = &s->steadiness;
    const struct hs_topo *t = view_of(s, m->watchers[k]);

    m->versions[k] = t->version;
    m->faulty_n[k] = m->faulty_ok_n[k] = 0;
    for (const struct hs_topo_node *n = t->nodes + 1; n < t->nodes + t->nodes_n; n++) {
        uint32_t host = (n->flags & HS_NODE_HANDSHAKE) != 0 ? HS_NIL : fleet_host_of(s, &n->id);
        if (host == HS_NIL)
            continue;
        struct watched_host *h = &m->hosts[host];
        bool is_out = hs_topo_member_state(n) != HS_MEMBER_OK;

        if (is_out)
            accuse(s, m->watchers[k], host);
        h->changes_n[k] += is_out != h->is_out[k];
        h->is_out[k] = is_out;
        m->changes_max = h->changes_n[k] > m->changes_max ? h->changes_n[k] : m->changes_max;
        m->faulty_n[k] += h->is_faulty;
        m->faulty_ok_n[k] += h->is_faulty && !is_out;
    }
}

void steadiness_sample(struct hs_sim *s)
{
    struct steadiness *m = &s->steadiness;

    for (uint32_t k = 0; k < m->watchers_n; k++) {
        const struct node *n = &s->nodes[m->watchers[k]];
        if (n->running && hs_core_version(n->core) != m->versions[k])
            sample_watcher(s, k);
        m->samples_n += m->faulty_n[k];
        m->listed_n += m->faulty_ok_n[k];
    }
}

/* "no accusations", "changes below N", "listed below PERCENT" or "connections below N". */
bool steadiness_holds(const struct hs_sim *s, const struct words *w, bool *known, char *why,
                      size_t n)
{
    const struct steadiness *m = &s->steadiness;
    int64_t limit = 0;
    bool has_limit = is(w->w[1], "below") && words_number(w->w[2], &limit);

    *known = has_limit || is(w->w[1], "accusations");
    if (!*known)
        return false;
    if (is(w->w[0], "connections")) {
        snprintf(why, n, "%.1f were opened per node", (double)s->r.connections / s->n);
        return s->r.connections < (uint64_t)limit * s->n;
    }
    if (is(w->w[0], "spread") || is(w->w[0], "joins")) {
        struct hs_sim_spread spread = spread_of(s, is(w->w[0], "joins"));
        snprintf(why, n, "the p99 of %u records is %lld ms", spread.records_n,
                 (long long)spread.p99_ms);
        return spread.records_n > 0 && spread.p99_ms < limit;
    }
    if (is(w->w[0], "frames")) {
        uint64_t copies_n = (uint64_t)s->spread.n * s->n;
        snprintf(why, n, "%u records took %llu frames", s->spread.n,
                 (unsigned long long)s->spread.frames_n);
        return 100 * s->spread.frames_n < (uint64_t)limit * copies_n;
    }
    if (m->hosts == NULL)
        return hs_refuse(why, n, "no `blame` statement has started the measurement");
    if (is(w->w[0], "changes")) {
        snprintf(why, n, "a member changed %u times", m->changes_max);
        return m->changes_max < limit;
    }
    if (is(w->w[0], "listed")) {
        snprintf(why, n, "faulty members were ok in %llu of %llu samples",
                 (unsigned long long)m->listed_n, (unsigned long long)m->samples_n);
        return 100 * m->listed_n < (uint64_t)limit * m->samples_n;
    }
    snprintf(why, n, "%s", m->accusation);
    return m->accusation[0] == '\0';
}
