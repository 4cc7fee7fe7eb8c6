/* journal.c - the last HS_JOURNAL_MAX events, for readers that come when they
 * can. The lock is held for the copy of one event; nobody on a frame's way
 * takes it.
 *
 * Texts are packed into a ring that has room for the longest ones. Most are far shorter,
 * so the part of the ring that no event uses any more is returned to the kernel.
 */
#include "events_int.h"

#include <string.h>

enum {
    BLOCK = 64 * 1024, /* of the ring, returned at once */
    /* One block is being written and one is partly expired. A text never spans two blocks. */
    RING = (HS_JOURNAL_MAX / (BLOCK / HS_EVENTS_TEXT_MAX) + 3) * BLOCK,
};

struct journal_entry {
    int64_t at_ms;
    uint32_t off; /* of its text in the ring */
    uint32_t position;
    uint16_t size, kind;
};

bool journal_init(struct journal *j, uint64_t before_first)
{
    j->first = before_first + 1;
    atomic_init(&j->newest, before_first);
    j->lock = hs_lock_create();
    j->v = hs_reserve(HS_JOURNAL_MAX * sizeof(j->v[0]));
    j->texts = hs_reserve(RING);
    return j->lock != NULL && j->v != NULL && j->texts != NULL;
}

void journal_fini(struct journal *j)
{
    if (j->lock != NULL)
        hs_lock_destroy(j->lock);
    hs_free(j->v);
    hs_free(j->texts);
}

void hs_events_follow_log(struct hs_events *w, const _Atomic uint32_t *log_end)
{
    w->journal.log_end = log_end;
}

static uint64_t newest(const struct journal *j)
{
    return atomic_load_explicit(&j->newest, memory_order_acquire);
}

static struct journal_entry *entry_of(const struct journal *j, uint64_t seq)
{
    return &j->v[(seq - j->first) % HS_JOURNAL_MAX];
}

static const char *text_of(const struct journal *j, const struct journal_entry *e)
{
    return j->texts + e->off;
}

static void expire(struct journal *j, uint64_t seq)
{
    size_t block = entry_of(j, seq)->off / BLOCK;
    if (entry_of(j, seq + 1)->off / BLOCK != block)
        hs_forget(j->texts + block * BLOCK, BLOCK);
}

static void add(struct journal *j, enum hs_events_kind kind, const char *text, int64_t at_ms)
{
    uint32_t len = (uint32_t)strnlen(text, HS_EVENTS_TEXT_MAX - 1);
    hs_lock_take(j->lock);
    uint64_t seq = newest(j) + 1;
    if (seq - j->first >= HS_JOURNAL_MAX)
        expire(j, seq - HS_JOURNAL_MAX);
    if (j->end % BLOCK + len + 1 > BLOCK)
        j->end += BLOCK - j->end % BLOCK;
    j->end %= RING;
    *entry_of(j, seq) =
        (struct journal_entry){.at_ms = at_ms,
                               .off = j->end,
                               .position = j->log_end != NULL ? atomic_load(j->log_end) : 0,
                               .size = (uint16_t)(len + 1),
                               .kind = (uint16_t)kind};
    memcpy(j->texts + j->end, text, len);
    j->texts[j->end + len] = '\0';
    j->end += len + 1;
    atomic_store_explicit(&j->newest, seq, memory_order_release);
    hs_lock_release(j->lock);
}

void events_tell(struct hs_events *w, const struct line *l)
{
    EVENTS_COUNT(w, events);
    add(&w->journal, l->kind, l->text, hs_clock().wall.ms);
}

void hs_events_tell(struct hs_events *w, enum hs_events_kind kind, const char *text)
{
    EVENTS_COUNT(w, events);
    add(&w->journal, kind, text, hs_clock().wall.ms);
    hs_wake_force(&w->wake);
}

void hs_events_tell_fields(struct hs_events *w, enum hs_events_kind kind,
                           const struct hs_log_field *fields, uint32_t n)
{
    struct line l;
    line_begin(&l, kind);
    for (uint32_t i = 0; i < n; i++)
        line_text(&l, fields[i].key, fields[i].value);
    hs_events_tell(w, kind, l.text);
}

/* Under the lock. */
static uint64_t oldest(const struct journal *j)
{
    uint64_t last = newest(j), n = last + 1 - j->first;
    return n <= HS_JOURNAL_MAX ? j->first - 1 : last - HS_JOURNAL_MAX;
}

uint64_t hs_events_newest(const struct hs_events *w)
{
    return newest(&w->journal);
}

uint64_t hs_events_first(const struct hs_events *w)
{
    return w->journal.first - 1;
}

uint64_t hs_events_oldest(struct hs_events *w)
{
    hs_lock_take(w->journal.lock);
    uint64_t seq = oldest(&w->journal);
    hs_lock_release(w->journal.lock);
    return seq;
}

bool hs_events_next(struct hs_events *w, uint64_t *seq, struct hs_events_entry *out, uint64_t *lost)
{
    struct journal *j = &w->journal;
    if (*seq >= newest(j))
        return false;
    hs_lock_take(j->lock);
    uint64_t from = oldest(j);
    if (*seq < from) {
        *lost += from - *seq;
        *seq = from;
    }
    ++*seq;
    const struct journal_entry *e = entry_of(j, *seq);
    out->seq = *seq;
    out->position = e->position;
    out->at_ms = e->at_ms;
    out->kind = (enum hs_events_kind)e->kind;
    memcpy(out->text, text_of(j, e), e->size);
    hs_lock_release(j->lock);
    return true;
}
