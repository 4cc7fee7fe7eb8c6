/* absences.c - a small table of refused registrations, searched in full. */
#include "absences.h"

#include <stdio.h>
#include <string.h>

void absences_note(struct absences *all, const char *kind, const char *id, const char *why,
                   hs_mono now)
{
    uint64_t subject = hs_hash(kind, strlen(kind)) - hs_hash(id, strlen(id));
    struct absence *oldest = all->v;
    for (struct absence *a = all->v; a < all->v + ABSENCES_MAX; a++) {
        if (a->subject == subject)
            a->until_ms = 0;
        if (a->until_ms < oldest->until_ms)
            oldest = a;
    }
    if (why == NULL)
        return;
    oldest->subject = subject;
    oldest->until_ms = now.ms + ABSENCE_MS;
    snprintf(oldest->text, sizeof(oldest->text), "the %s '%.128s': %s", kind, id, why);
    hs_make_printable(oldest->text);
}

const char *absences_latest(const struct absences *all, hs_mono now)
{
    const struct absence *latest = all->v;
    for (const struct absence *a = all->v; a < all->v + ABSENCES_MAX; a++)
        if (a->until_ms > latest->until_ms)
            latest = a;
    return now.ms < latest->until_ms ? latest->text : "";
}

enum { SUBJECT_LEN = 8 };

void absences_checkpoint(const struct absences *all, const struct hs_node_id *self,
                         struct hs_checkpoint_writer *w)
{
    for (const struct absence *a = all->v; a < all->v + ABSENCES_MAX; a++) {
        uint8_t data[SUBJECT_LEN + sizeof(a->text)];
        struct hs_checkpoint_entry e = {.type = HS_CHECKPOINT_REFUSAL,
                                        .id = *self,
                                        .numbers = {a->until_ms},
                                        .data = data,
                                        .data_len = SUBJECT_LEN + (uint32_t)strlen(a->text)};
        hs_put64(data, a->subject);
        memcpy(data + SUBJECT_LEN, a->text, sizeof(a->text));
        if (a->until_ms != 0)
            hs_wire_checkpoint_put(w, &e);
    }
}

void absences_restore(struct absences *all, struct hs_checkpoint_reader r)
{
    struct hs_checkpoint_entry e;
    struct absence *a = all->v;
    while (a < all->v + ABSENCES_MAX && hs_wire_checkpoint_next(&r, &e)) {
        if (e.type != HS_CHECKPOINT_REFUSAL || e.data_len < SUBJECT_LEN ||
            e.data_len >= SUBJECT_LEN + sizeof(a->text))
            continue;
        *a = (struct absence){.subject = hs_get64(e.data), .until_ms = e.numbers[0]};
        memcpy(a->text, e.data + SUBJECT_LEN, e.data_len - SUBJECT_LEN);
        hs_make_printable(a->text);
        a++;
    }
}
