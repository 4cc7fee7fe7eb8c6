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
