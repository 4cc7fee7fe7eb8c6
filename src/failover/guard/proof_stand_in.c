/* proof_stand_in.c - whether a replica can do its master's work.
 *
 * Many limits do not apply to a replica, so they show only after the promotion. The replica is
 * compared with the last report of its master. A few differences are known to fail clients, and
 * every other difference is a doubt.
 */
#include "proofs.h"

enum {
    HEADROOM_SHARE = 10,  /* a master needs up to a tenth of its maxmemory for its clients */
    TOLERANCE_SHARE = 20, /* limits that derive from similar hosts differ by less than this share */
    RESCUE_SHARE = 100,   /* saving this share of the keys is worth an outage */
    WRITE_BYTES = 30,     /* a short SET in the replication stream, and more than two PINGs */
};

/* Near its limit, the replica must behave as its master did. */
bool guard_has_memory(const struct promotion *p)
{
    const struct hs_guard_health *m = &p->master->report.info.health;
    const struct hs_guard_health *r = &p->replica->report.info.health;
    if (r->memory_max == 0 || r->memory < r->memory_max - r->memory_max / HEADROOM_SHARE)
        return true;
    return m->memory_max != 0 && r->policy == m->policy &&
           r->memory_max >= m->memory_max - m->memory_max / TOLERANCE_SHARE &&
           (r->evicts || r->memory <= r->memory_max || m->memory > m->memory_max);
}

/* A promoted replica that does not know of a migration hides the keys that have moved. An old
 * IMPORTING marker hides nothing, because clients reach a target only through its source. */
enum hs_guard_hold guard_prove_no_migration(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    bool is_known = is_resharding(p->master) ? m->info.knows_migrations && r->info.knows_migrations
                                             : m->listing.open_slots == r->listing.open_slots;
    if (is_known)
        return HS_GUARD_FREE;
    bool may_hide = m->listing.is_exporting || guard_has_migration_peer(p->g, p->master) ||
                    p->g->now - p->master->master.migrating_at < GUARD_MIGRATION_MS;
    return may_hide ? HS_GUARD_MIGRATING : HS_GUARD_FREE;
}

/* How many writes the master's snapshot lacks. Offsets alone would count an idle master's PINGs. */
static int64_t unsaved_writes(const struct promotion *p)
{
    const struct master_role *old = &p->master->master;
    int64_t loaded = p->master->report.info.offset, offset = p->replica->report.info.offset;
    int64_t unpolled = hs_max(0, offset - old->last_offset) / WRITE_BYTES;
    return loaded > 0 ? hs_min(old->last_writes + unpolled, (offset - loaded) / GUARD_KEY_BYTES_MIN)
                      : 0;
}

/* Many writes may concern one key, so they count only if the promotion loses no key. */
bool guard_is_rescue(const struct promotion *p)
{
    if (!is_restarted(p->master))
        return false;
    const struct hs_guard_info *r = &p->replica->report.info;
    double kept = (double)r->keys;
    if (r->health.evicts && r->health.memory_max > 0 && r->health.memory > r->health.memory_max)
        kept *= (double)r->health.memory_max / (double)r->health.memory;
    bool keeps_all = guard_has_memory(p) && guard_prove_same_data(p) == HS_GUARD_FREE &&
                     guard_prove_no_migration(p) == HS_GUARD_FREE;
    return (double)p->master->report.info.keys < kept - kept / RESCUE_SHARE ||
           (keeps_all && unsaved_writes(p) > r->keys / RESCUE_SHARE);
}

/* Whether the replica would have enough replicas of its own for min-replicas-to-write. If not,
 * writes resume only after the old master has returned and copied all data, which takes longer
 * than the old master's restart alone. */
static bool has_min_replicas(const struct hs_guard *g, const struct node *master,
                             const struct node *r)
{
    uint32_t needed = r->report.settings.min_replicas, others = 0;
    if (needed == 0)
        needed = r->report.info.needs_replicas;
    for (hs_ix ix = master->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *other = &g->nodes[ix];
        others += other != r && other->contact == CONTACT_UP && other->replica.has_copy &&
                  !other->report.info.is_syncing && !guard_has_moved(g, other);
    }
    return others >= needed;
}

/* The link to a crashed master has freed one place, which the first client would take. */
static int64_t free_places(const struct hs_guard_info *i)
{
    const struct hs_guard_health *h = &i->health;
    return h->clients_max == 0 ? INT64_MAX : h->clients_max - h->clients - h->links - !i->link_up;
}

/* If the master refused this guard's new connections too, the fault may lie with the guard. */
bool guard_admits_clients(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    const struct hs_guard_health *mh = &m->info.health, *rh = &r->info.health;
    return free_places(&r->info) > 0 && (!rh->refuses_clients || mh->refuses_clients) &&
           (rh->clients_max == 0 || rh->clients_max >= mh->clients_max ||
            rh->clients_max > mh->clients + mh->links) &&
           (r->settings.databases == 0 || r->settings.databases >= m->settings.databases);
}

static bool accepts(const struct hs_guard_settings *s, const struct hs_guard_login *login)
{
    for (const struct hs_guard_login *l = s->logins; l < s->logins + s->users_n; l++)
        if (l->user == login->user && (l->password == 0 || l->password == login->password))
            return l->has_keys || !login->has_keys;
    return false;
}

static bool lacks_users(const struct hs_guard_settings *m, const struct hs_guard_settings *r)
{
    if (r->users_n > HS_GUARD_LOGINS_MAX)
        return r->users != m->users && r->users_n <= m->users_n;
    for (uint32_t i = 0; i < m->users_n && r->users_n != 0; i++)
        if (i == HS_GUARD_LOGINS_MAX || !accepts(r, &m->logins[i]))
            return true;
    return false;
}

enum hs_guard_hold guard_prove_service(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    if (m->is_denied && !m->info.health.is_known)
        return HS_GUARD_NO_RIGHTS;
    if (!guard_has_memory(p))
        return HS_GUARD_NO_MEMORY;
    if (r->info.health.refuses_writes)
        return HS_GUARD_READ_ONLY;
    if (!has_min_replicas(p->g, p->master, p->replica))
        return HS_GUARD_NO_WRITES;
    if (!guard_admits_clients(p))
        return HS_GUARD_NO_ROOM;
    return lacks_users(&m->settings, &r->settings) ? HS_GUARD_NO_USERS : HS_GUARD_FREE;
}

/* A fact that neither server reveals is 0 on both. INFO has some settings without CONFIG GET. */
const char *guard_difference(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    const struct hs_guard_health *mh = &m->info.health, *rh = &r->info.health;
    const struct {
        bool applies;
        const char *name;
    } differences[] = {
        {guard_has_other_keys(p->master, p->replica), "key count"},
        {rh->rejected_n > 0, "unexpected_error_replies"},
        {rh->has_disk_error, "a failed save"},
        {rh->refuses_clients || free_places(&r->info) < rh->clients_max / HEADROOM_SHARE,
         "room for new clients"},
        {m->settings.digest != r->settings.digest && !r->info.is_hearsayd, "settings"},
        {m->settings.acl != r->settings.acl, "ACL users or their permissions"},
        {mh->memory_max != rh->memory_max, "maxmemory"},
        {mh->policy != rh->policy, "maxmemory-policy"},
        {mh->clients_max != rh->clients_max, "maxclients"},
        {mh->has_aof != rh->has_aof, "appendonly"},
        {m->listing.open_slots != r->listing.open_slots && !is_resharding(p->master), "open slots"},
    };
    for (size_t i = 0; i < sizeof(differences) / sizeof(differences[0]); i++)
        if (differences[i].applies)
            return differences[i].name;
    return NULL;
}

enum hs_guard_hold guard_prove_identical(const struct promotion *p)
{
    const struct report *m = &p->master->report, *r = &p->replica->report;
    const struct hs_guard_health *mh = &m->info.health, *rh = &r->info.health;
    if ((mh->has_aof && !rh->has_aof) || (rh->is_volatile && !mh->is_volatile))
        return HS_GUARD_NO_DISK;
    if (m->info.version != r->info.version)
        return HS_GUARD_VERSION;
    if (mh->modules != rh->modules)
        return HS_GUARD_MODULES;
    if (m->settings.login != 0 && r->settings.login != 0 && m->settings.login != r->settings.login)
        return HS_GUARD_LOGIN;
    return guard_difference(p) != NULL ? HS_GUARD_DIFFERS : HS_GUARD_FREE;
}
