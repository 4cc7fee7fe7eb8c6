/* pulse.c - sends one heartbeat at a time, and dials again if the link closes.
 *
 *     CLOSED -> CONNECTING -> GREETING -> RESTING <-> ASKING
 */
#include "pulse.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>

enum {
    WAIT_MS_MAX = 20, /* before the thread notices the end of the run or a shorter gap */
    INPUT_MAX = 64 << 10,
    READ_MIN = 16 << 10,
};

enum state { CLOSED, CONNECTING, GREETING, RESTING, ASKING };

struct probe {
    struct pulse *pulse;
    enum state state;
    struct stream stream;
    int awaited;        /* the poll event that the link waits for */
    int64_t last_ns;    /* when the last reply came */
    int64_t planned_ns; /* of the unanswered heartbeat, or 0; it outlasts a closed link */
    bool is_measured;
    size_t in_n;
    uint8_t in[INPUT_MAX];
};

static void hang_up(struct probe *b)
{
    stream_close(&b->stream);
    b->state = CLOSED;
    b->in_n = 0;
}

static void dial(struct probe *b)
{
    const struct pulse *p = b->pulse;
    int one = 1;

    b->stream.fd = endpoint_dial(p->endpoints, p->place, p->target);
    b->state = CONNECTING;
    b->awaited = POLLOUT;
    if (setsockopt(b->stream.fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)) != 0 ||
        !target_secure_link(p->target, &b->stream, false))
        hang_up(b);
}

/* At most one frame is in flight, so the socket has room for all of it. */
static void send_frame(struct probe *b, uint8_t *frame, size_t len, enum state next)
{
    b->state = next;
    b->awaited = POLLIN;
    if (stream_write(&b->stream, &(struct iovec){frame, len}, 1) != (ssize_t)len)
        hang_up(b);
}

static void ask(struct probe *b)
{
    struct pulse *p = b->pulse;
    uint8_t frame[HS_MESH_HDR_LEN];
    uint64_t members = atomic_load(&p->members_hash) & ~(uint64_t)HS_MESH_FLAGS;

    hs_wire_finish_mesh(frame,
                        &(struct hs_mesh_hdr){.flags = members | HS_MESH_WANTS_REPLY,
                                              .hash = atomic_load(&p->hash),
                                              .wall_s = peer_wall_s()},
                        sizeof(frame));
    send_frame(b, frame, sizeof(frame), ASKING);
}

static void end_heartbeat(struct probe *b)
{
    b->last_ns = mono_ns();
    if (b->planned_ns != 0 && (b->is_measured || atomic_load(&b->pulse->is_measuring)))
        histogram_record(&b->pulse->replies, (uint64_t)(b->last_ns - b->planned_ns));
    b->planned_ns = 0;
}

static void take_frame(struct probe *b, const struct hs_view *v)
{
    if (b->state == GREETING && v->type == HS_MSG_PONG) {
        b->state = RESTING;
    } else if (b->state == ASKING && v->type == HS_MSG_MESH &&
               (hs_get64(v->frame + HS_OFF_MESH_FLAGS) & HS_MESH_REPLY) != 0) {
        b->state = RESTING;
        end_heartbeat(b);
    }
}

static void receive(struct probe *b)
{
    ssize_t n = stream_read(&b->stream, b->in + b->in_n, sizeof(b->in) - b->in_n);
    enum hs_wire_err err;
    struct hs_view v;
    uint32_t len;

    b->in_n += n > 0 ? (size_t)n : 0;
    while ((err = hs_wire_frame_len(b->in, b->in_n, INPUT_MAX - READ_MIN, &len)) == HS_WIRE_OK &&
           len <= b->in_n && (err = hs_wire_check(b->in, len, &v)) == HS_WIRE_OK) {
        take_frame(b, &v);
        b->in_n -= len;
        memmove(b->in, b->in + len, b->in_n);
    }
    if ((n <= 0 && n != -EAGAIN) || (err != HS_WIRE_OK && err != HS_WIRE_MORE))
        hang_up(b);
}

static void handle(struct probe *b)
{
    if (b->state != CONNECTING) {
        receive(b);
        return;
    }
    b->awaited = stream_handshake(&b->stream);
    if (b->awaited < 0)
        hang_up(b);
    else if (b->awaited == 0)
        send_frame(b, b->pulse->greeting, HS_HDR_LEN, GREETING);
}

/* Sends a heartbeat that is due, and returns the time until the next one. */
static int64_t beat(struct probe *b)
{
    struct pulse *p = b->pulse;
    int64_t due_ns = b->last_ns + atomic_load(&p->gap_ns), now_ns = mono_ns();

    if (b->planned_ns == 0 && now_ns >= due_ns) {
        b->planned_ns = due_ns;
        b->is_measured = atomic_load(&p->is_measuring);
        if (b->is_measured)
            histogram_record(&p->lateness, (uint64_t)(now_ns - due_ns));
    }
    if (b->planned_ns != 0 && b->state == RESTING)
        ask(b);
    return b->planned_ns != 0 ? INT64_MAX : due_ns - now_ns;
}

static void *run_probe(void *arg)
{
    struct probe b = {.pulse = arg, .stream = {.fd = -1}, .last_ns = mono_ns()};

    while (!atomic_load(&b.pulse->must_stop)) {
        if (b.state == CLOSED)
            dial(&b);
        int64_t wait_ns = hs_min(beat(&b), WAIT_MS_MAX * INT64_C(1000000));
        struct pollfd event = {.fd = b.stream.fd, .events = (short)b.awaited};
        if (ppoll(&event, 1, &(struct timespec){.tv_nsec = wait_ns}, NULL) > 0)
            handle(&b);
        if (b.state == CLOSED)
            sleep_ms(1);
    }
    end_heartbeat(&b);
    hang_up(&b);
    return NULL;
}

bool pulse_start(struct pulse *p)
{
    p->is_running = pthread_create(&p->thread, NULL, run_probe, p) == 0;
    return p->is_running;
}

void pulse_stop(struct pulse *p)
{
    atomic_store(&p->must_stop, true);
    if (p->is_running)
        pthread_join(p->thread, NULL);
    p->is_running = false;
}
