/* members.c - HEARSAY MEMBERS: the members of this node's own cluster, filtered by tags and state.
 *
 * A member's state changes only with the events +pfail, -pfail,
 * +fail, -fail, +left, -left and +address. A consumer can therefore list the members once, and
 * again after each event. */
#include "report.h"

#include "hearsay/catalog.h"
#include "hearsay/tags.h"

enum { FILTERS_MAX = HS_TAGS_MAX }; /* bounds the work per member; no member has more tags */
enum { MEMBER_PAIRS = 8 };

struct filters {
    struct hs_tag tags[FILTERS_MAX];
    size_t tags_n;
    enum hs_member_state state; /* HS_MEMBER_STATES for any */
    bool is_unstable, is_drained;
    const struct hs_arg *zone;      /* or NULL */
    const struct hs_topo_node *own; /* with OTHERKEYS, it stands for all members with its keys */
    char release[HS_RELEASE_SIZE], problem[HS_PROBLEM_CODE_SIZE]; /* "" for any */
};

static enum hs_member_state state_named(const struct hs_arg *name)
{
    int state = 0;
    while (state < HS_MEMBER_STATES &&
           !commands_arg_is(name, hs_member_state_name((enum hs_member_state)state)))
        state++;
    return (enum hs_member_state)state;
}

/* NULL, or the error. */
static const char *read_filters(const struct listing *l, struct filters *f)
{
    _Static_assert(FILTERS_MAX == 128, "an error names the limit");
    f->tags_n = 0;
    f->state = HS_MEMBER_STATES;
    f->is_unstable = f->is_drained = false;
    f->release[0] = f->problem[0] = '\0';
    f->own = NULL;
    f->zone = NULL;
    for (const struct hs_arg *a = l->argv + 2, *end = l->argv + l->argc; a < end;) {
        if (commands_arg_is(a, "tag") && end - a >= 3) {
            if (f->tags_n == FILTERS_MAX)
                return "at most 128 TAG filters are allowed";
            f->tags[f->tags_n++] = (struct hs_tag){a[1].p, a[2].p, a[1].n, a[2].n};
            a += 3;
        } else if (commands_arg_is(a, "otherkeys")) {
            f->own = &l->view->topo->nodes[0];
            a++;
        } else if (commands_arg_is(a, "release") && end - a >= 2) {
            commands_arg_text(&a[1], f->release, sizeof(f->release));
            a += 2;
        } else if (commands_arg_is(a, "zone") && end - a >= 2) {
            f->zone = &a[1];
            a += 2;
        } else if (commands_arg_is(a, "problem") && end - a >= 2) {
            commands_arg_text(&a[1], f->problem, sizeof(f->problem));
            a += 2;
        } else if (commands_arg_is(a, "state") && end - a >= 2 &&
                   commands_arg_is(&a[1], "drained")) {
            f->is_drained = true;
            a += 2;
        } else if (commands_arg_is(a, "state") && end - a >= 2 && f->state == HS_MEMBER_STATES) {
            f->is_unstable = commands_arg_is(&a[1], "unstable");
            f->state = f->is_unstable ? HS_MEMBER_PFAIL : state_named(&a[1]);
            if (f->state == HS_MEMBER_STATES)
                return "the state must be ok, pfail, fail or left; unstable selects a part of "
                       "pfail, and drained the drained members";
            a += 2;
        } else {
            return "syntax error: use HEARSAY MEMBERS [TAG key value]... [STATE state] [RELEASE "
                   "release] [PROBLEM code] [ZONE zone] [OTHERKEYS]";
        }
    }
    return NULL;
}

static bool is_unstable(const struct hs_topo_node *n)
{
    return n->is_unstable && hs_topo_member_state(n) == HS_MEMBER_PFAIL;
}

/* "1.10.0" also selects "1.10.0 or older", and a release also selects its later builds. */
static bool has_release(const struct hs_topo_node *n, const char *wanted)
{
    struct hs_self_report r = hs_self_report_of(n);
    size_t len = strlen(wanted);
    return strncmp(r.release, wanted, len) == 0 && strchr(" +", r.release[len]) != NULL;
}

/* The keys of a member that has left prove nothing, because it reads them again at its start. */
static bool has_own_keys(const struct hs_topo_node *n, const struct hs_topo_node *own)
{
    return own != NULL && n != own && !n->has_left && !own->has_left &&
           (n->flags & HS_NODE_HANDSHAKE) == 0 &&
           memcmp(&n->keys, &own->keys, sizeof(n->keys)) == 0;
}

static bool matches(const struct hs_topo_node *n, const struct filters *f)
{
    if (has_own_keys(n, f->own))
        return false;
    if ((n->flags & HS_NODE_HANDSHAKE) != 0 || (f->is_unstable && !is_unstable(n)) ||
        (f->state != HS_MEMBER_STATES && f->state != hs_topo_member_state(n)))
        return false;
    if ((f->is_drained && !n->is_drained) || !report_is_in_zone(n, f->zone) ||
        (f->release[0] != '\0' && !has_release(n, f->release)) ||
        (f->problem[0] != '\0' && !hs_self_report_has(n, f->problem)))
        return false;
    for (size_t i = 0; i < f->tags_n; i++)
        if (!hs_tags_have(hs_topo_tags(n), &f->tags[i]))
            return false;
    return true;
}

static void put_keys(struct hs_resp_sink *out, const struct hs_key_ids *keys)
{
    size_t n = 0;
    while (n < HS_KEYS_MAX && keys->v[n] != 0)
        n++;
    hs_resp_bulk_str(out, "keys");
    hs_resp_array(out, n);
    for (size_t i = 0; i < n; i++) {
        char id[16];
        snprintf(id, sizeof(id), "%08x", keys->v[i]);
        hs_resp_bulk_str(out, id);
    }
}

static size_t self_report_pairs(const struct hs_topo *t, const struct hs_topo_node *n)
{
    return t->is_fleet ? 2 + (size_t)n->is_drained : 0;
}

static void put_self_report(struct hs_resp_sink *out, const struct hs_topo *t, uint32_t ix)
{
    struct hs_self_report r = hs_self_report_of(&t->nodes[ix]);
    char code[HS_PROBLEM_CODE_SIZE];
    size_t n = 0;
    report_text(out, "release", r.release);
    for (const char *rest = r.problems; hs_self_report_next(&rest, code);)
        n++;
    hs_resp_bulk_str(out, "problems");
    hs_resp_array(out, n);
    while (hs_self_report_next(&r.problems, code))
        hs_resp_bulk_str(out, code);
    if (t->nodes[ix].is_drained)
        report_text(out, "drained", hs_catalog_drain_reason(t, ix));
}

static uint32_t count_same_keys(const struct hs_topo *t, const struct hs_topo_node *own)
{
    uint32_t n = 0;
    for (uint32_t i = 0; own != NULL && i < t->nodes_n; i++)
        n += has_own_keys(&t->nodes[i], own);
    return n;
}

static void put_member(struct hs_resp_sink *out, const struct hs_topo *t, uint32_t ix,
                       bool has_keys, uint32_t same_keys_n)
{
    const struct hs_topo_node *n = &t->nodes[ix];
    bool has_list = t->has_list;
    char address[HS_ENDPOINT_TEXT_LEN];
    bool has_zone = n->zone != NULL && n->zone[0] != '\0';
    hs_endpoint_text(n->ip, n->port != 0 ? n->port : n->tls_port, address);
    hs_resp_map(out, MEMBER_PAIRS + (size_t)has_keys + (size_t)!has_list + (size_t)is_unstable(n) +
                         (size_t)n->is_restarting + (size_t)has_zone + self_report_pairs(t, n) +
                         (same_keys_n > 0));
    hs_resp_bulk_str(out, "id");
    hs_resp_bulk(out, n->id.hex, HS_ID_LEN);
    report_text(out, "name", n->nodename);
    report_text(out, "address", address);
    report_text(out, "ip", n->ip);
    report_text(out, "hostname", n->hostname);
    report_text(out, "role", (n->flags & HS_NODE_SLAVE) != 0 ? "replica" : "master");
    report_text(out, "state", hs_member_state_name(hs_topo_member_state(n)));
    report_tags(out, n);
    if (has_keys)
        put_keys(out, &n->keys);
    if (same_keys_n > 0)
        report_number(out, "same-keys", same_keys_n);
    if (has_zone)
        report_text(out, "zone", n->zone);
    if (t->is_fleet)
        put_self_report(out, t, ix);
    if (!has_list) /* the notes come last, where programs look for them */
        report_text(out, "warning", HS_CATALOG_NO_LIST);
    if (is_unstable(n))
        report_number(out, "unstable", 1);
    if (n->is_restarting)
        report_number(out, "restarting", 1);
}

static size_t count(const struct hs_topo *t, const struct filters *f)
{
    size_t n = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        n += matches(&t->nodes[i], f);
    return n;
}

static const char *put_members(const struct listing *l)
{
    const struct hs_topo *t = l->view->topo;
    struct filters f;
    const char *wrong = read_filters(l, &f);
    if (wrong != NULL)
        return wrong;
    hs_resp_array(l->out, count(t, &f));
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if (matches(&t->nodes[i], &f))
            put_member(l->out, t, i, hs_conf_has_key(&l->view->conf),
                       i == 0 ? count_same_keys(t, f.own) : 0);
    return NULL;
}

/* A few members of a large fleet make a short listing. */
void commands_hearsay_members(struct call *c)
{
    const struct hs_topo *t = c->view->topo;
    struct listing l = commands_listing_of(c);
    struct filters f;
    size_t n = t->nodes_n;
    if (n > HS_RENDER_INLINE_MAX && c->argc > 2)
        n = read_filters(&l, &f) == NULL ? count(t, &f) : 0;
    commands_list(c, n, put_members, FROM_NODES);
}
