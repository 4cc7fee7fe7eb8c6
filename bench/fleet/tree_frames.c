/* tree_frames.c - collects a peer's announcements into tree frames. */
#include "tree.h"

#include <string.h>

void peer_flush(struct fleet *f, struct tree_peer *p)
{
    uint8_t flags =
        HS_TREE_KEY_SUMS | (p->has_paths ? HS_TREE_PATHS : 0) | (p->owes_reset ? HS_TREE_RESET : 0);
    uint8_t *frame = p->is_urgent && p->link != NULL ? link_room(f, p->link, p->frame_len) : NULL;

    if (frame != NULL) {
        memcpy(frame, p->frame, p->frame_len);
        hs_wire_finish_tree(frame, p->received, flags, p->frame_len);
        link_send(f, p->link, p->frame_len);
        p->received = 0;
        p->owes_reset = false;
    }
    p->is_urgent = false;
    p->frame_len = HS_TREE_HDR_LEN;
}

void peer_put(struct fleet *f, struct tree_peer *p, struct hs_announcement *a)
{
    if (p->frame_len + HS_ANNOUNCEMENT_MAX > TREE_FRAME_BYTES)
        peer_flush(f, p);
    a->has_path = p->has_paths;
    p->frame_len += hs_wire_put_announcement(p->frame + p->frame_len, a);
    p->is_urgent = true;
}

void peer_announce(struct fleet *f, struct tree_peer *p, uint32_t ix, struct hs_announcement a)
{
    const struct message_stream *s = &f->tree->streams.all[ix];

    a.key = s->key;
    a.incarnation = f->tree->streams.incarnation;
    a.held_n = (uint32_t)hs_min((int64_t)a.next, UINT32_MAX);
    a.age_ms = (uint32_t)((f->now_ns - s->born_ns) / NS_PER_MS);
    p->edges[ix].unannounced_bytes = 0;
    peer_put(f, p, &a);
}

/* An equal digest spares the target the announcement of every idle stream. */
void peer_announce_digest(struct fleet *f, struct tree_peer *p)
{
    const struct streams *streams = &f->tree->streams;
    struct hs_announcement a = {.flags = HS_TREE_DIGEST};

    for (uint32_t ix = 0; ix < streams->n; ix++) {
        const struct message_stream *s = &streams->all[ix];
        bool is_child = !is_relay_of(f, p, ix) && p->edges[ix].state != CHILD_UNAWARE;
        uint64_t next = is_child ? p->edges[ix].receipt.next : s->next;
        if (next > 0 && f->now_ns - s->active_ns >= STREAM_IDLE_MS * NS_PER_MS)
            a.key += hs_wire_mix(hs_wire_mix(s->key, streams->incarnation), 2 * next);
    }
    p->owes_digest = false;
    peer_put(f, p, &a);
}
