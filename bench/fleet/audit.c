/* audit.c - the final comparison of the target with the roster: members, hash and services.
 *
 * The audit waits until the target has read its backlog, and then compares every member and every
 * service. For the services of --host-services, it compares the number of passing instances.
 */
#include "fleet.h"

#include <stdlib.h>
#include <string.h>

enum {
    AGAIN_MS = 250,
    QUERY_AGAIN_MS = 1000,
    REPEATS_MAX = 16,    /* of the wait for agreement, each after a stall */
    REAP_SKEW_MS = 1000, /* the target may reap a member this much earlier than the roster */
};

static bool has_tags(struct hs_reply listed, const char *tags)
{
    struct hs_reply key, value;

    for (struct hs_tag t; hs_tags_next(&tags, &t);)
        if (!hs_reply_shift(&listed, &key) || !hs_reply_shift(&listed, &value) ||
            key.n != t.key_n || memcmp(key.text, t.key, key.n) != 0 || value.n != t.value_n ||
            memcmp(value.text, t.value, value.n) != 0)
            return false;
    return !hs_reply_shift(&listed, &key);
}

/* The field in which the listed member differs from the roster, or NULL. */
static const char *wrong_field(const struct roster *r, uint32_t place, struct hs_reply listed)
{
    const struct member *m = &r->members[place];
    struct hs_reply name = reply_value(listed, "name"), ip = reply_value(listed, "ip");
    struct hs_reply state = reply_value(listed, "state");
    char expected_name[MEMBER_NAME_SIZE], tags[HS_TAGS_SIZE];

    roster_member_name(r, place, expected_name);
    roster_tags(r, place, tags);
    if (!hs_reply_equals(&state, m->fate == FATE_ALIVE  ? "ok"
                                 : m->fate == FATE_LEFT ? "left"
                                                        : "fail"))
        return "state";
    if (!hs_reply_equals(&name, expected_name))
        return "name";
    if (m->fate == FATE_ALIVE && !hs_reply_equals(&ip, m->ip))
        return "address";
    return has_tags(reply_value(listed, "tags"), tags) ? NULL : "tags";
}

static bool may_be_reaped(const struct fleet *f, const struct member *m)
{
    int64_t kept_ns = (f->roster.reap_after_ms - REAP_SKEW_MS) * NS_PER_MS;

    return m->fate == FATE_NONE || (m->fate != FATE_ALIVE && mono_ns() - m->down_ns >= kept_ns);
}

/* Writes the first difference, and leaves `why` alone if there is none. */
static void compare_members(struct fleet *f, bool *is_listed, char why[ERROR_TEXT_MAX])
{
    const struct roster *r = &f->roster;
    struct hs_reply list;

    if (!TARGET_ASK(&f->target, &list, "HEARSAY", "MEMBERS")) {
        snprintf(why, ERROR_TEXT_MAX, "HEARSAY MEMBERS failed: %.200s", f->target.error);
        return;
    }
    for (struct hs_reply listed; why[0] == '\0' && hs_reply_shift(&list, &listed);) {
        struct hs_reply id = reply_value(listed, "id");
        if (id.n == HS_ID_LEN && memcmp(id.text, r->target_id.hex, HS_ID_LEN) == 0)
            continue;
        uint32_t place = id.n == HS_ID_LEN ? roster_find(r, id.text) : HS_NIL;
        const char *field = place == HS_NIL ? NULL : wrong_field(r, place, listed);
        if (place == HS_NIL || is_listed[place])
            snprintf(why, ERROR_TEXT_MAX, "the member list has %.*s twice, or after its removal",
                     (int)id.n, id.text);
        else if (field != NULL)
            snprintf(why, ERROR_TEXT_MAX, "the member list has the wrong %s for %.12s", field,
                     id.text);
        else
            is_listed[place] = true;
    }
    for (uint32_t place = 0; why[0] == '\0' && place < r->places_n; place++)
        if (!is_listed[place] && !may_be_reaped(f, &r->members[place]))
            snprintf(why, ERROR_TEXT_MAX, "the member list lacks %.12s", r->members[place].id.hex);
}

/* These services are too large for an answer of DNS. */
static void compare_host_services(struct fleet *f, char why[ERROR_TEXT_MAX])
{
    char name[HS_SERVICE_NAME_SIZE];

    for (uint32_t k = 0; k < f->roster.host_services_n && why[0] == '\0'; k++) {
        struct hs_reply list, row;
        roster_host_service_name(k, name);
        if (!TARGET_ASK(&f->target, &list, "HEARSAY", "SERVICES", name, "SUMMARY")) {
            snprintf(why, ERROR_TEXT_MAX, "HEARSAY SERVICES failed: %.200s", f->target.error);
            return;
        }
        long long passing_n = hs_reply_shift(&list, &row) ? reply_value(row, "passing").number : 0;
        if (passing_n != f->roster.alive_n)
            snprintf(why, ERROR_TEXT_MAX, "%s has %lld passing instances instead of %u", name,
                     passing_n, f->roster.alive_n);
    }
}

static void find_difference(struct fleet *f, char why[ERROR_TEXT_MAX])
{
    bool *is_listed = calloc(f->roster.places_n, sizeof(*is_listed));

    why[0] = '\0';
    if (is_listed == NULL)
        snprintf(why, ERROR_TEXT_MAX, "this tool has no memory to compare the member list");
    else if (f->target_hash != f->roster.hash)
        snprintf(why, ERROR_TEXT_MAX, "the target's hash of all entries differs");
    else
        compare_members(f, is_listed, why);
    compare_host_services(f, why);
    watchers_compare(f, why);
    free(is_listed);
}

/* UDP may lose a query, so each one is repeated until it is answered. */
static void ask_for_all_services(struct fleet *f, int64_t limit_ns)
{
    for (uint32_t service = 0; service < roster_services_n(&f->roster) && !must_stop(f);) {
        uint64_t before = f->counts[N_REPLIES] + f->faults;
        int64_t again_ns = f->now_ns + QUERY_AGAIN_MS * NS_PER_MS;
        uint32_t stalled_n = stalls_n(f);
        queries_ask(f, (struct question){service, TRACK_ANY}, f->now_ns);
        do
            loop_once(f, f->dns_fd >= 0 ? again_ns : 0);
        while (f->counts[N_REPLIES] + f->faults == before && f->now_ns < again_ns);
        if (f->counts[N_REPLIES] + f->faults > before) {
            service++;
            limit_ns = f->now_ns + f->o->loss_ms * NS_PER_MS;
        } else if (stalls_n(f) != stalled_n) {
            limit_ns = f->now_ns + f->o->loss_ms * NS_PER_MS;
        } else if (f->now_ns > limit_ns) {
            fleet_fault(f, "DNS has stopped answering");
            return;
        }
    }
}

/* A heartbeat follows all changes on its link, so its reply shows that the target has read them. */
static void await_backlog(struct fleet *f)
{
    int64_t limit_ns = f->now_ns + f->o->form_ms * NS_PER_MS;

    for (uint32_t k = 0; k < f->relays_n; k++) {
        for (bool has_asked = false; f->relays[k] != NULL && f->relays[k]->is_neighbour;) {
            if (must_stop(f) || (has_asked && !f->relays[k]->is_asking))
                break;
            if (!f->relays[k]->is_asking) {
                f->relays[k]->is_asking = has_asked = true;
                send_heartbeat(f, f->relays[k], HS_MESH_WANTS_REPLY);
            }
            loop_once(f, limit_ns);
            if (f->now_ns >= limit_ns) {
                (void)refuse("the target has not read its backlog within --form-timeout");
                f->is_aborted = true;
            }
        }
    }
}

void audit_run(struct fleet *f)
{
    char why[ERROR_TEXT_MAX];
    bool has_stalled;
    uint32_t repeats_n = 0;

    schedule_stop(&f->schedule);
    await_backlog(f);
    while ((schedule_has_verdicts(&f->schedule) || f->judge.awaited_n > 0) && !must_stop(f))
        loop_once(f, INT64_MAX);
    f->queries_began_ns = 0;
    int64_t limit_ns = f->now_ns + f->o->loss_ms * NS_PER_MS;
    do {
        uint64_t reaped_n = f->schedule.reap_at;
        uint32_t stalled_n = stalls_n(f);
        /* Only a summary repairs news that a closing link has lost, and the usual pause between
         * summaries can outlast --loss-timeout. */
        f->beat_ns = f->summary_ns = f->now_ns;
        if (!loop_until(f, f->now_ns + AGAIN_MS * NS_PER_MS))
            return;
        find_difference(f, why);
        stalls_notice(f, mono_ns());
        has_stalled = stalls_n(f) != stalled_n;
        /* The target reaps slightly later, so the lists may differ until the last removal. */
        if (f->schedule.reap_at != reaped_n || (has_stalled && ++repeats_n <= REPEATS_MAX))
            limit_ns = f->awake_ns + f->o->loss_ms * NS_PER_MS;
    } while ((why[0] != '\0' || has_stalled) && f->now_ns < limit_ns);
    if (why[0] != '\0') {
        fleet_fault(f, "at the end, %s", why);
        return;
    }
    f->judge.is_suspended = has_stalled;
    judge_settle(&f->judge, f->now_ns);
    ask_for_all_services(f, mono_ns() + f->o->loss_ms * NS_PER_MS);
}
