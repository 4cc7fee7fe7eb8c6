/* reports.c - stores failure reports: which accuser sees which suspect as PFAIL or FAIL.
 *
 * In a mass failure, every message carries hundreds of reports, so adding, dropping and counting
 * are O(1). Each suspect has a row with a one-byte stamp per accuser. A stamp is the number of a
 * time span (1/32 of the node timeout) modulo 255. The row counts its stamps per span, so expiry
 * subtracts whole spans. A parallel array holds the time of each first report, in seconds.
 *
 * As in Redis, a report is valid for two node timeouts, here rounded up to a whole span. Expired
 * stamps are swept before their numbers wrap. Rows outlive FAIL, for COUNT-FAILURE-REPORTS.
 *
 * Rows and accuser numbers are allocated on demand. The stamps are stored in tiles of 64 suspects
 * by 64 accusers, so that a few reports touch only a few pages.
 *
 * Length: one data structure, whose layout only this file knows.
 */
#include "cluster/calls.h"

enum {
    SPANS_PER_TIMEOUT = 32,
    SPANS_VALID = 2 * SPANS_PER_TIMEOUT, /* not counting the report's own span */
    STAMP_CYCLE = 255,
    SWEEP_SPANS = 128, /* so no stamp is older than 128 + 66 spans when swept */
    SINCE_CYCLE = 65535,
    SINCE_S_MAX = 60000, /* a sweep marks older first-report times as unknown */
    SQUARE = 64,         /* tile width: a row fills a cache line, and a tile fills a page */
};

/* Span numbers wrap at a multiple of both smaller cycles. The wrap expires all reports, which their
 * senders repeat within a few messages. */
#define SPAN_CYCLE ((uint32_t)STAMP_CYCLE * STAMPS * 131072)
_Static_assert(SPANS_VALID + 2 <= STAMPS, "every valid span has a count of its own");
_Static_assert(SPANS_VALID + 2 + SWEEP_SPANS < STAMP_CYCLE, "stamps do not come round unswept");

/* Rows for half of the nodes suffice, because no quorum is left if more nodes fail. */
size_t core_rows_max(const struct hs_core_opts *opts)
{
    return opts->nodes_max / 2 + 1;
}

uint32_t core_span_ms(const struct hs_core *c)
{
    uint32_t ms = c->conf.node_timeout_ms / SPANS_PER_TIMEOUT;

    return ms == 0 ? 1 : ms;
}

static uint32_t span_at(const struct hs_core *c, hs_mono at)
{
    return (uint32_t)(at.ms / core_span_ms(c) % SPAN_CYCLE);
}

static uint32_t span_now(const struct hs_core *c)
{
    return span_at(c, c->now.mono);
}

static uint8_t stamp_of(uint32_t span)
{
    return (uint8_t)(span % STAMP_CYCLE + 1);
}

/* ---- accusers ---- */

static uint32_t squares(uint32_t n)
{
    return (n + SQUARE - 1) / SQUARE;
}

size_t core_reports_max(const struct hs_core_opts *opts)
{
    return (size_t)squares((uint32_t)core_rows_max(opts)) * squares(opts->nodes_max) * SQUARE *
           SQUARE;
}

/* The index into reports.stamps and reports.since for accuser number `no`. */
static size_t place_of(const struct hs_core *c, const struct row *row, uint32_t no)
{
    uint32_t r = (uint32_t)(row - c->reports.rows);
    size_t square = (size_t)(r / SQUARE) * squares(c->opts.nodes_max) + no / SQUARE;

    return (square * SQUARE + r % SQUARE) * SQUARE + no % SQUARE;
}

/* Returns the node's accuser number, and allocates it on first use. Cannot fail. */
static uint32_t number_for(struct hs_core *c, uint16_t by)
{
    if (c->reports.accuser_no[by] == 0) {
        uint16_t no = c->reports.accuser_free;
        if (no != NIL16)
            c->reports.accuser_free = c->reports.accusers[no];
        else
            no = (uint16_t)c->reports.accusers_hi++;
        c->reports.accusers[no] = by;
        c->reports.accuser_no[by] = (uint16_t)(no + 1);
    }
    return c->reports.accuser_no[by] - 1U;
}

static void free_number(struct hs_core *c, uint16_t by)
{
    uint16_t no = c->reports.accuser_no[by];

    if (no != 0) {
        c->reports.accusers[no - 1] = c->reports.accuser_free;
        c->reports.accuser_free = (uint16_t)(no - 1);
        c->reports.accuser_no[by] = 0;
    }
}

static void clear_stamps(struct hs_core *c, const struct row *row)
{
    for (uint32_t no = 0; no < c->reports.accusers_hi; no += SQUARE)
        memset(&c->reports.stamps[place_of(c, row, no)], 0, SQUARE);
}

/* ---- rows ---- */

static bool grow_by_row(struct hs_core *c)
{
    size_t n =
        (size_t)squares(c->reports.rows_used + 1) * squares(c->opts.nodes_max) * SQUARE * SQUARE;

    return core_grow(c, GROWING_STAMPS, n) && core_grow(c, GROWING_SINCE, n * sizeof(uint16_t));
}

/* The current time as a value of reports.since. 0 is reserved for "too old to represent". */
static uint16_t since_now(const struct hs_core *c)
{
    return (uint16_t)(c->now.mono.ms / 1000 % SINCE_CYCLE + 1);
}

static uint32_t seconds_since(uint16_t since, int64_t mono_ms)
{
    return (uint32_t)((mono_ms / 1000 % SINCE_CYCLE + SINCE_CYCLE + 1 - since) % SINCE_CYCLE);
}

/* How many spans ago a stamp was made, seen from `span`. */
static uint32_t age_of(uint8_t stamp, uint32_t span)
{
    return (span % STAMP_CYCLE + STAMP_CYCLE + 1 - stamp) % STAMP_CYCLE;
}

static void free_row(struct hs_core *c, struct row *row)
{
    c->hot[row->suspect].row = NIL16;
    c->reports.suspects_n--;
    core_cache_sync(c, row->suspect);
    row->suspect = c->reports.row_free;
    c->reports.row_free = (uint16_t)(row - c->reports.rows);
}

static void sweep(struct hs_core *c, struct row *row, uint32_t span)
{
    for (uint32_t no = 0; no < c->reports.accusers_hi; no++) {
        size_t i = place_of(c, row, no);
        if (c->reports.stamps[i] == 0)
            continue;
        if (age_of(c->reports.stamps[i], span) > SPANS_VALID + 1)
            c->reports.stamps[i] = 0;
        else if (c->reports.since[i] != 0 &&
                 seconds_since(c->reports.since[i], c->now.mono.ms) > SINCE_S_MAX)
            c->reports.since[i] = 0;
    }
    row->swept = span;
}

/* Subtracts the reports that have expired since the row's last update. */
static void expire(struct hs_core *c, struct row *row)
{
    uint32_t span = span_now(c);

    if (span - row->bucket >= STAMPS || span - row->swept >= STAMP_CYCLE - SPANS_VALID - 2) {
        memset(row->stamped_n, 0, sizeof(row->stamped_n)); /* every report has expired */
        clear_stamps(c, row);
        row->valid_n = 0;
        row->swept = span;
    }
    while (row->bucket != span && row->valid_n > 0) {
        row->bucket++;
        uint16_t *old = &row->stamped_n[(row->bucket - SPANS_VALID - 2) % STAMPS];
        row->valid_n = (uint16_t)(row->valid_n - *old);
        *old = 0;
    }
    row->bucket = span;
    if (span - row->swept >= SWEEP_SPANS)
        sweep(c, row, span);
}

static struct row *take_row(struct hs_core *c, uint16_t suspect)
{
    uint16_t ix = c->reports.row_free;
    struct row *row;

    if (ix != NIL16) {
        c->reports.row_free = c->reports.rows[ix].suspect;
    } else if (c->reports.rows_used < c->reports.rows_max && grow_by_row(c)) {
        ix = (uint16_t)c->reports.rows_used++;
    } else {
        COUNT(c, reports_refused); /* this can delay FAIL, but never cause it */
        return NULL;
    }
    row = &c->reports.rows[ix];
    *row = (struct row){.suspect = suspect, .bucket = span_now(c), .swept = span_now(c)};
    clear_stamps(c, row);
    c->hot[suspect].row = ix;
    c->reports.suspects_n++;
    core_cache_sync(c, suspect); /* gossip about the suspect now needs the slow path */
    return row;
}

/* Expires old reports and returns the suspect's row, or NULL if no report is left. */
static struct row *row_of(struct hs_core *c, uint16_t suspect)
{
    struct row *row;

    if (c->hot[suspect].row == NIL16)
        return NULL;
    row = &c->reports.rows[c->hot[suspect].row];
    expire(c, row);
    if (row->valid_n == 0) {
        free_row(c, row);
        return NULL;
    }
    return row;
}

/* Clears a stamp. Returns whether the report was still valid. */
static bool unstamp(struct row *row, uint8_t *stamp)
{
    uint32_t age = *stamp == 0 ? UINT32_MAX : age_of(*stamp, row->bucket);
    bool valid = age <= SPANS_VALID + 1;

    if (valid) {
        HS_ASSERT(row->stamped_n[(row->bucket - age) % STAMPS] > 0);
        row->stamped_n[(row->bucket - age) % STAMPS]--;
        row->valid_n--;
    }
    *stamp = 0;
    return valid;
}

/* Adds or renews a report, if reports from `by` count. Returns whether the report is new. */
bool core_report_add(struct hs_core *c, uint16_t suspect, uint16_t by)
{
    struct row *row;

    HS_ASSERT(suspect != by && suspect != SELF);
    if (!is_reporter(c, by))
        return false;
    row = row_of(c, suspect);
    if (row == NULL && (row = take_row(c, suspect)) == NULL)
        return false;
    size_t i = place_of(c, row, number_for(c, by));
    bool is_known = unstamp(row, &c->reports.stamps[i]);
    if (!is_known)
        c->reports.since[i] = since_now(c);
    c->reports.stamps[i] = stamp_of(row->bucket);
    row->stamped_n[row->bucket % STAMPS]++;
    row->valid_n++;
    COUNT(c, reports_added);
    return !is_known;
}

/* Returns whether a valid report was removed. */
bool core_report_drop(struct hs_core *c, uint16_t suspect, uint16_t by)
{
    struct row *row = row_of(c, suspect); /* also frees an expired row */

    if (row == NULL || c->reports.accuser_no[by] == 0)
        return false;
    bool was_valid =
        unstamp(row, &c->reports.stamps[place_of(c, row, c->reports.accuser_no[by] - 1U)]);
    if (row->valid_n == 0)
        free_row(c, row);
    if (was_valid)
        core_repeats_void(c);
    return was_valid;
}

uint32_t core_report_count(struct hs_core *c, uint16_t suspect)
{
    struct row *row = row_of(c, suspect);

    return row == NULL ? 0 : row->valid_n;
}

/* Read-only, so an expired report may still count. */
bool core_report_has(const struct hs_core *c, uint16_t suspect, uint16_t by)
{
    if (c->hot[suspect].row == NIL16 || c->reports.accuser_no[by] == 0)
        return false;
    const struct row *row = &c->reports.rows[c->hot[suspect].row];
    uint8_t stamp = c->reports.stamps[place_of(c, row, c->reports.accuser_no[by] - 1U)];

    return stamp != 0 && age_of(stamp, row->bucket) <= SPANS_VALID + 1;
}

/* Like core_report_count(), but read-only, so expired reports may still count. */
uint32_t core_report_peek(const struct hs_core *c, uint16_t suspect)
{
    return c->hot[suspect].row == NIL16 ? 0 : c->reports.rows[c->hot[suspect].row].valid_n;
}

uint32_t core_report_names(const struct hs_core *c, uint16_t suspect,
                           struct hs_topo_accuser out[HS_TOPO_ACCUSERS], uint32_t *looks)
{
    uint32_t n = 0, wanted = core_report_peek(c, suspect);

    wanted = wanted < HS_TOPO_ACCUSERS ? wanted : HS_TOPO_ACCUSERS;
    for (uint32_t no = 0; n < wanted && no<c->reports.accusers_hi && * looks> 0; no++, --*looks) {
        const struct row *row = &c->reports.rows[c->hot[suspect].row];
        size_t i = place_of(c, row, no);
        if (c->reports.stamps[i] != 0 &&
            age_of(c->reports.stamps[i], row->bucket) <= SPANS_VALID + 1) {
            uint32_t for_s = seconds_since(c->reports.since[i], c->now.mono.ms);
            out[n++] = (struct hs_topo_accuser){
                c->reports.accusers[no], c->reports.since[i] == 0 ? UINT16_MAX : (uint16_t)for_s};
        }
    }
    return n;
}

uint32_t core_report_accusers(const struct hs_core *c, uint16_t ix, struct hs_now now,
                              struct hs_accuser *out, uint32_t max)
{
    uint32_t span = span_at(c, now.mono), n = 0;

    if (c->hot[ix].row == NIL16)
        return 0;
    const struct row *row = &c->reports.rows[c->hot[ix].row];
    if (span - row->bucket >= STAMPS || span - row->swept >= STAMP_CYCLE - SPANS_VALID - 2)
        return 0; /* all too old: the next report clears the row */
    for (uint32_t no = 0; no < c->reports.accusers_hi; no++) {
        size_t i = place_of(c, row, no);
        uint32_t age = c->reports.stamps[i] == 0 ? UINT32_MAX : age_of(c->reports.stamps[i], span);
        if (age > SPANS_VALID + 1)
            continue;
        if (n < max) {
            int64_t since_ms = (int64_t)seconds_since(c->reports.since[i], now.mono.ms) * 1000;
            out[n] = (struct hs_accuser){
                .id = c->hot[c->reports.accusers[no]].id,
                .since_ms = c->reports.since[i] == 0 ? 0 : now.wall.ms - since_ms,
                .last_ms = now.wall.ms - (int64_t)age * core_span_ms(c),
            };
        }
        n++;
    }
    return n;
}

void core_reports_about(struct hs_core *c, uint16_t suspect)
{
    core_repeats_void(c);
    if (c->hot[suspect].row != NIL16)
        free_row(c, &c->reports.rows[c->hot[suspect].row]);
}

/* Drops all reports that a node has made. */
void core_reports_by(struct hs_core *c, uint16_t by)
{
    if (c->reports.accuser_no[by] == 0)
        return; /* the node has reported nobody */
    for (uint16_t i = 0; i < c->nodes_hi; i++)
        if (is_used(c, i) && c->hot[i].row != NIL16)
            core_report_drop(c, i, by);
    free_number(c, by);
}

/* Drops all reports, as when a new node timeout invalidates the stamps. Senders repeat them. */
void core_reports_reset(struct hs_core *c)
{
    for (uint16_t i = 0; i < c->nodes_hi; i++)
        if (is_used(c, i))
            core_reports_about(c, i);
}

/* ---- invariants ---- */

static uint32_t valid_stamps(const struct hs_core *c, const struct row *row)
{
    uint32_t n = 0;

    for (uint32_t no = 0; no < c->reports.accusers_hi; no++) {
        uint8_t stamp = c->reports.stamps[place_of(c, row, no)];
        n += stamp != 0 && age_of(stamp, row->bucket) <= SPANS_VALID + 1;
    }
    return n;
}

void core_reports_check(const struct hs_core *c)
{
    uint32_t numbers = 0;

    for (uint16_t no = c->reports.accuser_free; no != NIL16; no = c->reports.accusers[no]) {
        numbers++;
        HS_ASSERT(no < c->reports.accusers_hi && numbers <= c->reports.accusers_hi);
    }
    for (uint16_t i = 0; i < c->nodes_hi; i++) {
        if (c->reports.accuser_no[i] != 0) {
            HS_ASSERT(is_used(c, i) && c->reports.accusers[c->reports.accuser_no[i] - 1] == i);
            numbers++;
        }
        if (is_used(c, i) && c->hot[i].row != NIL16) {
            const struct row *row = &c->reports.rows[c->hot[i].row];
            HS_ASSERT(valid_stamps(c, row) == row->valid_n);
        }
    }
    HS_ASSERT(numbers == c->reports.accusers_hi);
}
