/* link_facts.c - the table of link descriptors and last errors. Each entry is one atomic word. */
#include "hearsay/link_facts.h"

#include "hearsay/tcp_sample.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>

enum {
    DRAINING_MS = 4000, /* a few retransmission timeouts of a distant link */
    ERRNO_MASK = 0xff,
    OUTCOME_SHIFT = 8,
    ERROR_MASK = 0x7ff, /* an errno, and an enum hs_dial_outcome above it */
};

struct link {
    _Atomic uint64_t socket;          /* the generation, and the descriptor + 1; 0 if closed */
    _Atomic uint64_t previous_period; /* the kernel's segments and retransmissions at its start */
    uint64_t period;
    struct timed_byte {
        uint32_t gen;
        uint64_t position;
        int64_t written_ms, waited_ms, previous_wait_ms;
    } timed; /* the owner's own */
};

struct hs_links {
    uint32_t links_max;
    _Atomic uint64_t errors[HS_LINK_ERRORS_MAX]; /* monotonic seconds, and tag_of() with an errno */
    struct link links[];
};

static uint64_t pair(uint32_t high, uint32_t low)
{
    return (uint64_t)high << 32 | low;
}

static uint32_t high_of(uint64_t word)
{
    return (uint32_t)(word >> 32);
}

static int fd_of(uint64_t socket)
{
    return (int)(uint32_t)socket - 1;
}

struct hs_links *hs_links_create(uint32_t links_max)
{
    struct hs_links *t = hs_reserve(sizeof(*t) + links_max * sizeof(t->links[0]));

    if (t != NULL)
        t->links_max = links_max;
    return t;
}

void hs_links_destroy(struct hs_links *t)
{
    hs_free(t);
}

void hs_links_open(struct hs_links *t, uint32_t ix, uint32_t gen, int fd)
{
    if (t == NULL)
        return;
    HS_ASSERT(ix < t->links_max);
    t->links[ix].period = 0;
    atomic_store(&t->links[ix].previous_period, 0);
    atomic_store(&t->links[ix].socket, pair(gen, (uint32_t)fd + 1));
}

void hs_links_close(struct hs_links *t, uint32_t ix)
{
    if (t != NULL)
        atomic_store(&t->links[ix].socket, 0);
}

void hs_links_begin_period(struct hs_links *t, uint32_t ix)
{
    if (t == NULL)
        return;
    struct link *l = &t->links[ix];
    struct hs_tcp_sample s = hs_tcp_sample_of(fd_of(atomic_load(&l->socket)));

    atomic_store(&l->previous_period, l->period);
    l->period = pair(s.segments_n, s.repeats_n);
}

/* A fleet dials a failed member by its address, without its ID. */
static uint64_t hash_of(const char *ip, uint16_t cport)
{
    return hs_hash(ip, strlen(ip)) + cport;
}

static uint32_t tag_of(uint64_t hash)
{
    return high_of(hash) & ~(uint32_t)ERROR_MASK;
}

static uint32_t now_s(void)
{
    return (uint32_t)(hs_clock().mono.ms / 1000);
}

void hs_links_fail(struct hs_links *t, const char *ip, uint16_t cport, enum hs_dial_outcome outcome,
                   int err)
{
    if (t == NULL || ip[0] == '\0' || err <= 0 || err > ERRNO_MASK || err == ECANCELED ||
        outcome == HS_DIAL_DEFERRED)
        return;
    uint64_t hash = hash_of(ip, cport);

    atomic_store(&t->errors[hash % HS_LINK_ERRORS_MAX],
                 pair(now_s(), tag_of(hash) | (uint32_t)outcome << OUTCOME_SHIFT | (uint32_t)err));
}

const char *hs_links_error_text(enum hs_dial_outcome outcome, int err)
{
    switch (outcome) {
    case HS_DIAL_SHED:
        return "Peer closed the TLS handshake";
    case HS_DIAL_HUNG:
        return "TLS handshake timed out";
    case HS_DIAL_SELF:
        return "Connected to this node itself";
    case HS_DIAL_EXCLUDED:
        return "This node's bus-allow excludes the address";
    default:
        return strerrordesc_np(err);
    }
}

/* The reactor may close the descriptor at any time, so the entry is checked again afterwards. */
static struct hs_tcp_sample add_link(const struct hs_links *t, struct hs_topo_link id,
                                     struct hs_link_facts *f)
{
    char name[sizeof(f->congestion_control)] = "";
    uint64_t socket = id.ix < t->links_max ? atomic_load(&t->links[id.ix].socket) : 0;

    if (socket == 0 || high_of(socket) != id.gen)
        return (struct hs_tcp_sample){0};
    uint64_t before = atomic_load(&t->links[id.ix].previous_period);
    struct hs_tcp_sample s = hs_tcp_sample_of(fd_of(socket));
    uint32_t segments_n = s.segments_n - high_of(before);

    getsockopt(fd_of(socket), IPPROTO_TCP, TCP_CONGESTION, name, &(socklen_t){sizeof(name) - 1});
    if (!s.is_valid || atomic_load(&t->links[id.ix].socket) != socket)
        return (struct hs_tcp_sample){0};
    if (segments_n >= f->segments_n)
        memcpy(f->congestion_control, name, sizeof(name));
    f->is_open = true;
    f->rtt_us = s.rtt_us > f->rtt_us ? s.rtt_us : f->rtt_us;
    f->segments_n += segments_n;
    f->repeats_n += s.repeats_n - (uint32_t)before;
    f->unsent_bytes += s.unsent_bytes;
    return s;
}

struct hs_link_facts hs_links_read(const struct hs_links *t, const struct hs_topo_node *peer)
{
    struct hs_link_facts f = {0};

    if (t == NULL)
        return f;
    uint64_t hash = hash_of(peer->ip, peer->cport);
    uint64_t error = atomic_load(&t->errors[hash % HS_LINK_ERRORS_MAX]);

    if (error != 0 && ((uint32_t)error & ~(uint32_t)ERROR_MASK) == tag_of(hash)) {
        f.error =
            hs_links_error_text((error & ERROR_MASK) >> OUTCOME_SHIFT, (int)(error & ERRNO_MASK));
        f.error_age_ms = (int64_t)(now_s() - high_of(error)) * 1000;
    }
    if (peer->link_from_ms != 0)
        add_link(t, peer->link_from, &f);
    if (peer->link_to_ms != 0) {
        struct hs_tcp_sample s = add_link(t, peer->link_to, &f);
        f.is_draining = s.unsent_bytes > 0 && s.unacked_n > 0 && s.acked_ms < DRAINING_MS;
    }
    return f;
}

enum hs_one_way hs_links_one_way(const struct hs_links *t, const struct hs_topo_node *peer,
                                 int64_t now_ms, int64_t timeout_ms)
{
    enum hs_one_way way = hs_topo_one_way(peer, now_ms, timeout_ms);

    return way == HS_ONE_WAY_TO && hs_links_read(t, peer).is_draining ? HS_ONE_WAY_NO : way;
}

/* Follows the newest byte until its acknowledgement, and then takes the next newest byte. */
int64_t hs_links_delay_ms(struct hs_links *t, struct hs_topo_link id)
{
    struct hs_tcp_sample s =
        t != NULL ? add_link(t, id, &(struct hs_link_facts){0}) : (struct hs_tcp_sample){0};

    if (!s.is_valid || s.unacked_n + s.unsent_bytes == 0)
        return 0;
    struct timed_byte *b = &t->links[id.ix].timed;
    int64_t now_ms = hs_clock().mono.ms;

    if (b->gen != id.gen || s.acked_bytes >= b->position)
        *b = (struct timed_byte){.gen = id.gen,
                                 .position = s.written_bytes,
                                 .written_ms = now_ms,
                                 .previous_wait_ms = b->gen == id.gen ? b->waited_ms : 0};
    b->waited_ms = now_ms - b->written_ms;
    return hs_max(b->waited_ms, b->previous_wait_ms);
}
