/* tree_asks.c - the emulated members confirm the asks of the target's own clients.
 *
 * Every neighbour is a child in the target's own streams, so an ask needs no reminder.
 *
 * That holds with --rate. Without that option, the members confirm an ask at its first reminder,
 * after 250 ms.
 */
#include "tree.h"

#include <string.h>

static void announce_position(struct fleet *f, struct tree_peer *p, const struct hs_ask_id *stream,
                              uint8_t flags)
{
    struct hs_announcement a = {.key = stream->key,
                                .incarnation = stream->incarnation,
                                .next = stream->number,
                                .key_sum = f->roster.members[p->place].entry.key,
                                .has_key_sum = true,
                                .path = 1,
                                .flags = HS_TREE_PARENT | flags};

    memset(a.lows, 0xff, sizeof(a.lows));
    a.lows[0] = a.next;
    peer_put(f, p, &a);
}

void asks_read_announcement(struct fleet *f, struct tree_peer *p, const struct hs_announcement *a)
{
    if (hs_announcement_is_short(a))
        return;
    struct hs_ask_id *stream = &p->target_streams[hs_tree_has_counts(a->incarnation)];
    bool is_new = stream->incarnation != a->incarnation;

    if (is_new)
        *stream = (struct hs_ask_id){a->key, a->incarnation, a->next - a->held_n};
    if (is_new || (a->flags & HS_TREE_ASK) != 0)
        announce_position(f, p, stream, is_new ? HS_TREE_RESEND : 0);
}

void asks_read_run(struct fleet *f, struct tree_peer *p, const struct hs_view *v)
{
    struct hs_run run;

    hs_wire_run(v, &run);
    struct hs_ask_id *stream = &p->target_streams[hs_tree_has_counts(run.incarnation)];

    *stream = (struct hs_ask_id){run.key, run.incarnation, run.first + run.messages_n};
    if (run.is_marked || run.first == 0)
        announce_position(f, p, stream, 0);
    if (hs_wire_ask_mark(v->frame).timeout_ms != 0 && p->link != NULL)
        send_confirmations(f, p->link,
                           (struct hs_ask_header){.id = {run.key, run.incarnation, run.first}});
}
