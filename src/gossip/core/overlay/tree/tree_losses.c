/* tree_losses.c - reports the messages that this node's subscribers will not get.
 *
 * A long partition loses messages of every publisher. Only 64 reports per minute name their
 * publishers. Further losses share one report per second, and a report also precedes the next
 * message of such a stream. A possible loss has the number 0, and counts nowhere.
 */
#include "tree.h"

enum {
    NAMED_MAX = 64,   /* reports with a publisher per RETENTION_MS */
    MERGED_MS = 1000, /* between two shared reports, unless a delivery needs the report */
};

static void renew_names(struct hs_core *c)
{
    struct losses *l = &c->mesh.tree->losses;

    if (c->now.mono.ms >= l->named_until) {
        l->named_until = c->now.mono.ms + RETENTION_MS;
        l->named_n = 0;
    }
}

/* Counts lost messages of the stream. The next tick reports them. */
void tree_stream_lose(struct hs_core *c, struct stream *s, uint64_t messages_n)
{
    struct losses *l = &c->mesh.tree->losses;

    if (messages_n == 0)
        return;
    c->counters[COUNT_mesh_relays_dropped] += messages_n;
    renew_names(c);
    if (s->missed_n > 0 || l->named_n < NAMED_MAX) {
        l->named_n += s->missed_n == 0;
        s->missed_n += messages_n;
        tree_stream_list(c, s);
    } else {
        l->merged_n += messages_n;
        s->merged_in = l->reports_n + 1;
    }
    tree_schedule(c);
}

static void note_missed(struct hs_core *c, struct hs_node_id id, uint64_t *messages_n)
{
    core_note_id(c, *messages_n > 0 ? HS_NOTE_MISSED : HS_NOTE_MAY_HAVE_MISSED, id.hex, HS_NIL,
                 (int64_t)(*messages_n & INT64_MAX));
    core_act(c, HS_ACT_MISSED)->missed = (struct hs_act_missed){id, *messages_n & INT64_MAX};
    *messages_n = 0;
}

/* Reports the losses that name the stream's publisher. False if this step has no room. */
bool tree_report_missed(struct hs_core *c, struct stream *s)
{
    if (s->missed_n > 0 && c->notes_n < NOTES_MAX) {
        uint16_t ix = tree_publisher_of(c, s);
        note_missed(c, ix == NIL16 ? s->publisher : c->hot[ix].id, &s->missed_n);
    }
    return s->missed_n == 0;
}

static void report_own_gap(struct hs_core *c)
{
    struct losses *l = &c->mesh.tree->losses;

    if (l->has_own_gap)
        core_act(c, HS_ACT_OWN_GAP);
    l->has_own_gap = false;
}

/* Sends the shared report if it is due. False if losses remain for a later report. */
bool tree_report_merged(struct hs_core *c)
{
    struct losses *l = &c->mesh.tree->losses;

    report_own_gap(c);
    if ((l->merged_n > 0 || l->has_unknown) && c->notes_n < NOTES_MAX &&
        c->now.mono.ms >= l->due_at) {
        l->has_unknown &= l->merged_n > 0;
        note_missed(c, (struct hs_node_id){{0}}, &l->merged_n);
        l->reports_n++;
        l->due_at = c->now.mono.ms + MERGED_MS;
    }
    return l->merged_n == 0 && !l->has_unknown;
}

/* Call before a delivery: subscribers must hear of a gap before its end. */
void tree_report_gap(struct hs_core *c, struct stream *s)
{
    struct losses *l = &c->mesh.tree->losses;

    report_own_gap(c);
    tree_report_missed(c, s);
    if (s->merged_in > l->reports_n) {
        l->due_at = c->now.mono.ms;
        tree_report_merged(c);
    }
}

/* Reports a possible loss of a member's messages, or with NIL16 of any member's. */
void core_tree_may_have_missed(struct hs_core *c, uint16_t publisher)
{
    if (c->mesh.tree == NULL)
        return;
    struct losses *l = &c->mesh.tree->losses;

    renew_names(c);
    if (publisher != NIL16 && l->named_n < NAMED_MAX && c->notes_n < NOTES_MAX) {
        l->named_n++;
        note_missed(c, c->hot[publisher].id, &(uint64_t){0});
    } else {
        l->has_unknown = true;
        tree_schedule(c);
    }
}
