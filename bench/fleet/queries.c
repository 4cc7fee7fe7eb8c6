/* queries.c - asks the target for the instances of services, and has the answers judged.
 *
 * While a change is awaited, the planned queries ask for its service. Watching the changes thus
 * adds no load. A target without DNS is asked on its client port, and only for awaited changes.
 *
 * Queries ask for A records, or for SRV records if the target is not on IPv4 loopback. An answer
 * that shows a change is followed at once by a query for the next change, so a low rate can be
 * exceeded.
 */
#include "fleet.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <linux/sock_diag.h>
#include <resolv.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    DATAGRAM_MAX = 1232,
    NAME_SIZE = 2 * HOST_MAX,
    RECEIVE_BUFFER = 4 << 20,
    RECEIVES_MAX = 256, /* before the links get their turn */
    SENDS_MAX = 256,
    SRV_PORT_OFF = 4,
    QUESTIONS_OFF = 4, /* two counts in the header */
    ADDITIONALS_OFF = 10,
    OPT_LEN = 1 + NS_RRFIXEDSZ, /* the EDNS record, whose name is the root */
};

/* A backlog can outlast all DNS IDs. A reply repeats the case of its question, so the case of this
 * label carries the generation of the query's ID. */
#define MARKED_LABEL "service"

int queries_open(struct fleet *f)
{
    struct target *t = &f->target;
    const char *domain = TARGET_CALL(t, "CONFIG", "GET", "dns-domain");
    int size = RECEIVE_BUFFER;

    snprintf(f->domain, sizeof(f->domain), "%s", domain != NULL ? domain : "");
    uint32_t port = target_setting(t, "dns-port");
    if (port == 0 && f->o->mode == MODE_FLEET && f->o->queries > 0 && options_has(f->o, "queries"))
        fputs("hearsay-bench: the target has no dns-port, so --queries only sets how often the "
              "tool looks for a change.\n",
              stderr);
    if (port == 0 || f->o->queries == 0)
        return 0;
    union address to = address_with_port(&t->address, port);
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = &f->dns};
    f->dns.kind = HANDLE_CLIENT;
    f->queries = calloc(DNS_IDS, sizeof(*f->queries));
    f->dns_fd = socket(to.any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (f->queries == NULL || f->dns_fd < 0 || connect(f->dns_fd, &to.any, address_len(&to)) != 0 ||
        epoll_ctl(f->epoll_fd, EPOLL_CTL_ADD, f->dns_fd, &e) != 0)
        return refuse("cannot open a socket for DNS: %s", strerror(errno));
    (void)setsockopt(f->dns_fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
    return 0;
}

void queries_close(struct fleet *f)
{
    if (f->dns_fd >= 0)
        close(f->dns_fd);
    free(f->queries);
}

uint32_t queries_dropped(const struct fleet *f)
{
    uint32_t figures[SK_MEMINFO_VARS] = {0};
    socklen_t size = sizeof(figures);

    if (f->dns_fd >= 0)
        (void)getsockopt(f->dns_fd, SOL_SOCKET, SO_MEMINFO, figures, &size);
    return figures[SK_MEMINFO_DROPS];
}

static void report_wrong(struct fleet *f, struct question q, uint32_t place)
{
    static const char *const fates[] = {"reaped", "alive", "gone", "crashed", "lost"};
    const struct roster *r = &f->roster;
    const struct member *m = &r->members[place];
    bool has_tag = q.track == TRACK_ANY || q.track == roster_track(r, place);
    bool is_wanted = has_tag && roster_is_passing(r, q.service, place);
    bool is_registered = q.service / r->groups_n < roster_instances_n(r, place);
    char name[HS_SERVICE_NAME_SIZE];

    roster_service_name(q.service, name);
    fleet_fault(f, "the answer for %s%s %s the member %.12s, which is %s%s", name,
                q.track == TRACK_ANY ? "" : " by tag", is_wanted ? "lacks" : "has", m->id.hex,
                fates[m->fate],
                m->fate != FATE_ALIVE || is_wanted ? ""
                : !has_tag                         ? " without that tag"
                : !is_registered                   ? " without that instance"
                                                   : " with a failing check");
}

/* Returns whether the answer shows an awaited change. */
static bool take_answer(struct fleet *f, const struct query *q, uint32_t slots)
{
    int64_t now_ns = mono_ns();

    stalls_notice(f, now_ns);
    struct verdict v = judge_answer(&f->judge, q->question, slots, q->asked_ns, now_ns);

    f->counts[N_REPLIES]++;
    if (q->is_measured)
        histogram_record(&f->replies, (uint64_t)(now_ns - q->planned_ns));
    if (v.wrong_place != HS_NIL)
        report_wrong(f, q->question, v.wrong_place);
    return v.shown_n > 0;
}

/* Leaving such a query out of the latencies would hide a stall. */
static void count_unanswered(struct fleet *f, const struct query *q)
{
    if (q->asked_ns == 0 || !q->is_measured)
        return;
    f->counts[N_UNANSWERED]++;
    histogram_record(&f->replies, (uint64_t)(f->o->loss_ms * NS_PER_MS));
}

void queries_give_up(struct fleet *f)
{
    for (uint32_t id = 0; f->queries != NULL && id < DNS_IDS; id++) {
        count_unanswered(f, &f->queries[id]);
        f->queries[id].is_measured = false;
    }
}

/* ---- the client port ---- */

static bool is_on_track(struct hs_reply instance, enum track track)
{
    struct hs_reply tags = reply_value(instance, "service_tags"), first;

    return track == TRACK_ANY ||
           (hs_reply_shift(&tags, &first) && hs_reply_equals(&first, roster_track_tag(track)));
}

static void ask_client_port(struct fleet *f, const struct query *q)
{
    char name[HS_SERVICE_NAME_SIZE];
    struct hs_reply list;
    uint32_t slots = 0;

    roster_service_name(q->question.service, name);
    links_flush(f); /* the call blocks, and must not hold back the change that it looks for */
    bool is_answered = TARGET_ASK(&f->target, &list, "HEARSAY", "SERVICES", name);

    f->unblocked_ns = mono_ns();
    if (!is_answered) {
        count_unanswered(f, q);
        return;
    }
    for (struct hs_reply instance; hs_reply_shift(&list, &instance);) {
        struct hs_reply state = reply_value(instance, "state");
        if (hs_reply_equals(&state, "passing") && is_on_track(instance, q->question.track))
            slots |= 1U << roster_slot_of_port((uint32_t)reply_value(instance, "port").number);
    }
    (void)take_answer(f, q, slots);
}

/* ---- DNS ---- */

/* Members that share an address differ only in their ports, which an A record lacks. */
static uint16_t query_type(const struct fleet *f)
{
    return f->endpoints.is_loopback ? ns_t_a : ns_t_srv;
}

static void write_name(const struct fleet *f, const struct query *q, char name[NAME_SIZE])
{
    char service[HS_SERVICE_NAME_SIZE], label[] = MARKED_LABEL;
    bool has_tag = q->question.track != TRACK_ANY;

    roster_service_name(q->question.service, service);
    for (size_t i = 0; label[i] != '\0'; i++)
        label[i] = (char)((q->generation >> i & 1) != 0 ? toupper(label[i]) : label[i]);
    snprintf(name, NAME_SIZE, "%s%s%s.%s.%s", has_tag ? roster_track_tag(q->question.track) : "",
             has_tag ? "." : "", service, label, f->domain);
}

/* `wire` has zeros. Returns the length, or 0 for an invalid name. */
static size_t write_query(const struct fleet *f, const char *name, uint8_t wire[NS_PACKETSZ])
{
    int name_n = dn_comp(name, wire + NS_HFIXEDSZ, NS_MAXCDNAME, NULL, NULL);

    if (name_n < 0)
        return 0;
    uint8_t *question = wire + NS_HFIXEDSZ + name_n, *opt = question + NS_QFIXEDSZ;
    ns_put16(f->query_id, wire);
    ns_put16(1, wire + QUESTIONS_OFF);
    ns_put16(1, wire + ADDITIONALS_OFF);
    ns_put16(query_type(f), question);
    ns_put16(ns_c_in, question + NS_INT16SZ);
    ns_put16(ns_t_opt, opt + 1);
    ns_put16(DATAGRAM_MAX, opt + 1 + NS_INT16SZ);
    return (size_t)(opt + OPT_LEN - wire);
}

static void ask_dns(struct fleet *f, struct query *q)
{
    char name[NAME_SIZE];
    uint8_t wire[NS_PACKETSZ] = {0};

    q->generation = f->queries[++f->query_id].generation + 1;
    write_name(f, q, name);
    size_t n = write_query(f, name, wire);
    if (n > 0) {
        count_unanswered(f, &f->queries[f->query_id]);
        f->queries[f->query_id] = *q;
    }
    f->counts[N_UNSENT] += n == 0 || send(f->dns_fd, wire, n, 0) < 0;
}

void queries_ask(struct fleet *f, struct question question, int64_t planned_ns)
{
    struct query q = {planned_ns, mono_ns(), question, f->is_measuring, 0};

    f->counts[N_ASKED]++;
    if (f->dns_fd >= 0)
        ask_dns(f, &q);
    else
        ask_client_port(f, &q);
}

/* HS_NIL if the record names no instance of the service. */
static uint32_t slot_of(const struct fleet *f, uint32_t service, const ns_rr *rr)
{
    if (rr->type != query_type(f))
        return HS_NIL;
    if (rr->type == ns_t_srv)
        return rr->rdlength < SRV_PORT_OFF + NS_INT16SZ
                   ? HS_NIL
                   : roster_slot_of_port(ns_get16(rr->rdata + SRV_PORT_OFF));
    if (rr->rdlength != NS_INADDRSZ)
        return HS_NIL;
    uint32_t place = endpoint_peer_at(&f->endpoints, (uint32_t)ns_get32(rr->rdata));
    uint32_t slot = place / f->roster.groups_n;
    return place != HS_NIL && roster_instance(&f->roster, service, slot) == place ? slot : HS_NIL;
}

/* Whether the reply is for an earlier query with the same ID, which has counted as unanswered. */
static bool is_outdated(const struct fleet *f, ns_msg *reply, const struct query *q)
{
    ns_rr question;
    char name[NAME_SIZE];

    if (f->counts[N_ASKED] <= DNS_IDS || ns_parserr(reply, ns_s_qd, 0, &question) != 0)
        return false;
    write_name(f, q, name);
    return strncmp(name, question.name, strlen(name) - strlen(f->domain)) != 0;
}

/* Returns whether the reply shows an awaited change. */
static bool take_reply(struct fleet *f, ns_msg *reply)
{
    struct query q = f->queries[ns_msg_id(*reply)];
    ns_rr record;
    int code = ns_msg_getflag(*reply, ns_f_rcode);
    uint32_t slots = 0;

    if (is_outdated(f, reply, &q))
        return false;
    f->queries[ns_msg_id(*reply)].asked_ns = 0;
    if (code == ns_r_servfail) { /* the target lacks the list, as after a long stall */
        count_unanswered(f, &q);
        return false;
    }
    if (q.asked_ns == 0 || ns_msg_getflag(*reply, ns_f_tc) != 0 ||
        (code != ns_r_noerror && code != ns_r_nxdomain)) {
        fleet_fault(f, "a DNS reply is unrequested, truncated or an error (RCODE %d)", code);
        return false;
    }
    for (int i = 0; i < ns_msg_count(*reply, ns_s_an); i++) {
        uint32_t slot = ns_parserr(reply, ns_s_an, i, &record) == 0
                            ? slot_of(f, q.question.service, &record)
                            : HS_NIL;
        if (slot == HS_NIL || (slots >> slot & 1) != 0)
            fleet_fault(f, "a DNS answer has a record twice, or a record of another service");
        else
            slots |= 1U << slot;
    }
    return take_answer(f, &q, slots);
}

/* False if no change is awaited. */
static bool ask_awaited(struct fleet *f, int64_t planned_ns)
{
    uint32_t place = judge_next_awaited(&f->judge);

    if (place == HS_NIL)
        return false;
    const struct expectation *e = &f->judge.expected[place];
    if (f->now_ns - e->since_ns > f->o->loss_ms * NS_PER_MS) {
        /* The target may only be behind. The audit finds a change that it has lost. */
        f->counts[N_OVERDUE]++;
        if (e->is_timed)
            histogram_record(&f->judge.visible, (uint64_t)(f->now_ns - e->since_ns));
        judge_give_up(&f->judge, place);
    }
    queries_ask(f, (struct question){e->service, roster_track(&f->roster, place)}, planned_ns);
    return true;
}

void queries_receive(struct fleet *f)
{
    uint8_t wire[DATAGRAM_MAX];
    ssize_t n;

    for (int i = 0; i < RECEIVES_MAX && (n = recv(f->dns_fd, wire, sizeof(wire), 0)) >= 0; i++) {
        ns_msg reply;
        f->counts[N_REPLY_BYTES] += (size_t)n;
        if (ns_initparse(wire, (int)n, &reply) != 0)
            fleet_fault(f, "a DNS reply is malformed");
        else if (take_reply(f, &reply) && ask_awaited(f, f->now_ns))
            f->queries_ahead++; /* changes become visible in batches */
    }
}

static struct question draw_question(struct fleet *f)
{
    struct question q = {hs_prng_below(&f->prng, roster_services_n(&f->roster)), TRACK_ANY};

    if (f->roster.instance_tags_n > 0)
        q.track = (enum track)hs_prng_below(&f->prng, TRACKS);
    return q;
}

void queries_restart(struct fleet *f)
{
    f->queries_began_ns = f->now_ns;
    f->queries_planned = f->queries_ahead = 0;
}

int64_t queries_tick(struct fleet *f)
{
    if (f->queries_began_ns == 0)
        return INT64_MAX;
    for (int sent_n = 0;; f->queries_planned++) {
        int64_t at_ns =
            f->queries_began_ns + (int64_t)((double)f->queries_planned * 1e9 / f->load.queries);
        if (at_ns > f->now_ns || sent_n == SENDS_MAX)
            return at_ns;
        /* The client port answers one query at a time, so late queries are not made up for. */
        if (f->dns_fd < 0 && (double)(f->now_ns - at_ns) * f->load.queries > 1e9)
            continue;
        sent_n++;
        fleet_record_lag(f, at_ns);
        if (ask_awaited(f, at_ns) || f->dns_fd < 0)
            continue;
        if (f->queries_ahead > 0)
            f->queries_ahead--;
        else
            queries_ask(f, draw_question(f), at_ns);
    }
}
