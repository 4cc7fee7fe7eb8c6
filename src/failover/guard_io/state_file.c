/* state_file.c - what a guard remembers across a restart: the pause, the other guards, recent
 * elections, and damaged replicas.
 *
 *     hearsay-guard 1              optional, like `elections`; a file that has it ends with `end`
 *     pause NUMBER UNTIL REASON    UNTIL is in Unix milliseconds
 *     guard ID
 *     boot ID UPTIME               the boot's clock at SAVED; optional
 *     elections SAVED EPOCH        SAVED is in Unix milliseconds
 *     election ID BLOCKED BARRED   milliseconds from SAVED
 *     damage ID KIND LINKED RUN HISTORY MASTER_RUN FULL PARTIAL
 *     end
 *
 * `damage` is a struct hs_guard_damage in decimal numbers, with a word of `kinds` for its kind.
 * Unknown lines are skipped.
 * The file thus gives the time that was left of each deadline. A start subtracts the downtime if
 * the host has not rebooted. After a reboot the wall clock may be wrong, so nothing is subtracted.
 * A short-lived thread writes the file, so a slow or hung disk never delays a decision.
 */
#include "guard_io_int.h"

#include "hearsay/boot.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

enum {
    LINE_LEN = 512,
    FILE_LEN = 2 * LINE_LEN + (HS_GUARDS_MAX + HS_GUARD_ELECTIONS_MAX) * (HS_ID_LEN + 56) +
               HS_GUARD_DAMAGED_MAX * (HS_ID_LEN + 136),
    SAVE_AGAIN_MS = 10000, /* after a failure */
    RENEW_MS = 60000,      /* while a deadline runs; a power loss prolongs it by at most this */
};

static const char *const kinds[HS_GUARD_DAMAGE_KINDS] = {
    [HS_GUARD_INTACT] = "intact",     [HS_GUARD_DOUBTED] = "doubted",
    [HS_GUARD_REPORTED] = "reported", [HS_GUARD_EVICTED] = "evicted",
    [HS_GUARD_REJECTED] = "rejected", [HS_GUARD_LACKS_KEYS] = "lacks-keys",
};

/* ---- reading, at start ---- */

struct reading {
    bool has_header, has_pause, has_boot, has_end;
    struct hs_boot_time saved_at;
    struct hs_guard_pause pause;
    int64_t pause_until_ms;
    struct hs_guard_elections elections;
    struct hs_guard_damaged damaged;
};

static bool cut_number(struct hs_arg *rest, int64_t *out)
{
    return hs_text_integer(hs_text_cut(rest, ' '), 0, INT64_MAX / 4, out);
}

static bool take_pause(struct reading *r, struct hs_arg rest)
{
    int64_t number;
    if (!cut_number(&rest, &number) || !cut_number(&rest, &r->pause_until_ms))
        return false;
    r->pause.number = (uint64_t)number;
    snprintf(r->pause.reason, sizeof(r->pause.reason), "%.*s", (int)rest.n, rest.p);
    return true;
}

static bool take_boot(struct reading *r, struct hs_arg rest)
{
    r->has_boot = hs_text_number(hs_text_cut(&rest, ' '), UINT64_MAX, &r->saved_at.boot_id) &&
                  cut_number(&rest, &r->saved_at.uptime_ms);
    return r->has_boot;
}

static bool take_guard(struct hs_guard_io *p, struct hs_arg rest)
{
    struct hs_node_id id;
    if (!hs_text_id(hs_text_cut(&rest, ' '), &id))
        return false;
    if (p->saved.guards_n < HS_GUARDS_MAX) {
        p->saved.guards[p->saved.guards_n++] = id;
        hs_guard_know(p->guard, &id);
    }
    return true;
}

static bool take_elections(struct reading *r, struct hs_arg rest)
{
    return cut_number(&rest, &r->saved_at.wall_ms) &&
           hs_text_number(rest, UINT64_MAX, &r->elections.epoch);
}

static bool take_election(struct reading *r, struct hs_arg rest)
{
    struct hs_guard_election e;
    if (!hs_text_id(hs_text_cut(&rest, ' '), &e.id) || !cut_number(&rest, &e.blocked_ms) ||
        !cut_number(&rest, &e.barred_ms))
        return false;
    if (r->elections.n < HS_GUARD_ELECTIONS_MAX)
        r->elections.v[r->elections.n++] = e;
    return true;
}

/* A kind that a later release has added counts as a doubt. */
static bool take_damage(struct reading *r, struct hs_arg rest)
{
    struct hs_guard_damaged_node v = {.damage.kind = HS_GUARD_DOUBTED};
    struct hs_guard_link *link = &v.damage.link;
    int64_t is_linked = 0;
    bool has_id = hs_text_id(hs_text_cut(&rest, ' '), &v.id);
    struct hs_arg kind = hs_text_cut(&rest, ' ');
    if (!has_id || !cut_number(&rest, &is_linked) ||
        !hs_text_number(hs_text_cut(&rest, ' '), UINT64_MAX, &link->run) ||
        !hs_text_number(hs_text_cut(&rest, ' '), UINT64_MAX, &link->history) ||
        !hs_text_number(hs_text_cut(&rest, ' '), UINT64_MAX, &link->master_run) ||
        !hs_text_integer(hs_text_cut(&rest, ' '), 0, INT64_MAX, &link->full_n) ||
        !hs_text_integer(hs_text_cut(&rest, ' '), 0, INT64_MAX, &link->partial_n))
        return false;
    for (int k = 0; k < HS_GUARD_DAMAGE_KINDS; k++)
        if (k != HS_GUARD_INTACT && hs_text_is(kind, kinds[k]))
            v.damage.kind = (enum hs_guard_damage_kind)k;
    v.damage.is_linked = is_linked != 0;
    if (r->damaged.n < HS_GUARD_DAMAGED_MAX)
        r->damaged.v[r->damaged.n++] = v;
    return true;
}

/* False if the line is damaged. */
static bool take_line(struct hs_guard_io *p, struct reading *r, struct hs_arg line)
{
    line.n -= line.n > 0 && line.p[line.n - 1] == '\r';
    struct hs_arg word = hs_text_cut(&line, ' ');
    r->has_end |= hs_text_is(word, "end");
    r->has_pause |= hs_text_is(word, "pause");
    r->has_header |= hs_text_is(word, "hearsay-guard");
    if (hs_text_is(word, "hearsay-guard"))
        return hs_text_is(line, "1");
    if (hs_text_is(word, "pause"))
        return take_pause(r, line);
    if (hs_text_is(word, "boot"))
        return take_boot(r, line);
    if (hs_text_is(word, "guard"))
        return take_guard(p, line);
    if (hs_text_is(word, "elections"))
        return take_elections(r, line);
    if (hs_text_is(word, "damage"))
        return take_damage(r, line);
    return !hs_text_is(word, "election") || take_election(r, line);
}

/* Older releases did not save the end of a deadline, so only the wall clock can date their files.
 */
static bool has_boot_clock(const struct reading *r)
{
    return r->has_boot && r->saved_at.wall_ms != 0;
}

static int64_t downtime_ms(const struct reading *r)
{
    struct hs_boot_time now = hs_boot_now();
    return hs_max(0, has_boot_clock(r) ? hs_boot_age_ms(r->saved_at, now)
                                       : now.wall_ms - r->saved_at.wall_ms);
}

/* If only the wall clock says that the pause is over, a lower number lets other guards decide. */
static void restore_pause(struct hs_guard_io *p, struct reading *r, int64_t down_ms)
{
    r->pause.left_ms = hs_max(0, r->pause_until_ms - r->saved_at.wall_ms - down_ms);
    if (r->pause.number > 0 && r->pause_until_ms != 0 && r->pause.left_ms == 0 &&
        !has_boot_clock(r))
        r->pause.number--;
    if (r->pause.number == 0) /* there was no pause yet */
        return;
    struct hs_guard_event e = {.type = HS_GUARD_EV_PAUSE, .ok = true, .pause = &r->pause};
    hs_guard_step(p->guard, &e, hs_clock().mono, &p->actions);
}

/* Keeps every line that can be read. False if the file is not whole. */
static bool take_file(struct hs_guard_io *p, struct hs_arg text)
{
    struct reading r = {0};
    bool is_whole =
        text.n > 0 && text.p[text.n - 1] == '\n' && memchr(text.p, '\0', text.n) == NULL;
    while (text.n > 0)
        is_whole &= take_line(p, &r, hs_text_cut(&text, '\n'));
    int64_t down_ms = downtime_ms(&r);
    restore_pause(p, &r, down_ms);
    for (uint32_t i = 0; i < r.elections.n; i++) {
        r.elections.v[i].blocked_ms -= down_ms;
        r.elections.v[i].barred_ms -= down_ms;
    }
    p->saved.pause = r.pause.number;
    if (r.pause_until_ms != 0 || r.elections.n > 0)
        hs_saved_file_mark(&p->file, 0);
    hs_guard_recall(p->guard, &r.elections);
    hs_guard_recall_damage(p->guard, &r.damaged);
    return is_whole && r.has_pause && (r.has_end || !r.has_header);
}

static void load(struct hs_guard_io *p)
{
    char text[FILE_LEN];
    ssize_t n = hs_file_load(p->conf.state_file, text, sizeof(text));
    if (n < 0 && n != -ENOENT)
        hs_log(HS_LOG_WARNING, "Guard: cannot read '%s': %s. An earlier pause is not restored.",
               p->conf.state_file, strerror((int)-n));
    if (n >= 0 && !take_file(p, (struct hs_arg){text, (size_t)n}))
        hs_log(HS_LOG_WARNING,
               "Guard: '%s' is damaged or has an unknown format. A pause, other guards, recent "
               "elections or diverged replicas may be forgotten. HEARSAY GUARD shows whether a "
               "pause is in force.",
               p->conf.state_file);
}

/* ---- writing ---- */

static void end_save(void *guard_io, int err)
{
    struct hs_guard_io *p = guard_io;
    atomic_store(&p->save_error, -err);
    if (err != 0 && p->file.error == 0)
        hs_log(HS_LOG_WARNING,
               "Guard: cannot write '%s': %s. A pause would not survive a restart of this guard.",
               p->conf.state_file, strerror(-err));
    else if (err == 0 && p->file.error != 0)
        hs_log(HS_LOG_NOTICE, "Guard: '%s' is writable again", p->conf.state_file);
}

int hs_guard_io_save_error(const struct hs_guard_io *p)
{
    return atomic_load(&p->save_error);
}

/* The file has to show when a deadline has passed, or a reboot would bring the deadline back. */
static void renew_within(struct hs_guard_io *p, int64_t left_ms)
{
    if (left_ms > 0)
        hs_saved_file_mark(&p->file, hs_clock().mono.ms + hs_min(left_ms, RENEW_MS));
}

static void put_memory(struct hs_guard_io *p, struct hs_boot_time now, struct hs_buffer *text)
{
    struct hs_guard_elections e;
    struct hs_guard_damaged d;
    hs_guard_elections(hs_guard_io_begin(p), &e);
    hs_guard_damaged(p->guard, &d);
    hs_guard_io_end(p);
    hs_buffer_printf(text, "boot %" PRIu64 " %" PRId64 "\nelections %" PRId64 " %" PRIu64 "\n",
                     now.boot_id, now.uptime_ms, now.wall_ms, e.epoch);
    for (uint32_t i = 0; i < e.n; i++) {
        hs_buffer_printf(text, "election %.*s %" PRId64 " %" PRId64 "\n", HS_ID_LEN, e.v[i].id.hex,
                         e.v[i].blocked_ms, e.v[i].barred_ms);
        renew_within(p, hs_max(e.v[i].blocked_ms, e.v[i].barred_ms));
    }
    for (const struct hs_guard_damaged_node *v = d.v; v < d.v + d.n; v++) {
        const struct hs_guard_link *l = &v->damage.link;
        hs_buffer_printf(
            text, "damage %.*s %s %d %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRId64 " %" PRId64 "\n",
            HS_ID_LEN, v->id.hex, kinds[v->damage.kind], v->damage.is_linked, l->run, l->history,
            l->master_run, l->full_n, l->partial_n);
    }
}

static struct saved current_content(struct hs_guard_io *p, struct hs_guard_pause *pause)
{
    struct hs_guard_peer peers[HS_GUARDS_MAX];
    struct hs_guard_question now = {0};
    struct saved content = p->saved;
    const struct hs_guard *g = hs_guard_io_begin(p);
    hs_guard_question(g, HS_NIL, HS_NIL, &now); /* for the pause, in constant time */
    if (p->view_version != 0) {                 /* before that, remembered guards have no place */
        content.guards_n = hs_guard_peers(g, peers);
        for (uint32_t i = 0; i < content.guards_n; i++)
            content.guards[i] = hs_guard_node(g, peers[i].node)->id;
    }
    content.memory = hs_guard_memory_version(g);
    hs_guard_io_end(p);
    content.pause = now.pause.number;
    content.is_paused = now.pause.left_ms > 0;
    *pause = now.pause;
    return content;
}

static bool write_text(void *guard_io, struct hs_buffer *text)
{
    struct hs_guard_io *p = guard_io;
    struct hs_guard_pause pause;
    p->saved = current_content(p, &pause);
    struct hs_boot_time now = hs_boot_now();
    renew_within(p, pause.left_ms);
    hs_buffer_printf(text, "hearsay-guard 1\npause %" PRIu64 " %" PRId64 " %s\n", pause.number,
                     pause.left_ms > 0 ? now.wall_ms + pause.left_ms : 0, pause.reason);
    for (uint32_t i = 0; i < p->saved.guards_n; i++)
        hs_buffer_printf(text, "guard %.*s\n", HS_ID_LEN, p->saved.guards[i].hex);
    put_memory(p, now, text);
    hs_buffer_puts(text, "end\n");
    return true;
}

void guard_io_state_load(struct hs_guard_io *p)
{
    p->file = (struct hs_saved_file){.path = p->conf.state_file,
                                     .done_fd = -1,
                                     .retry_ms = SAVE_AGAIN_MS,
                                     .write = write_text,
                                     .ended = end_save,
                                     .ctx = p};
    load(p);
}

void guard_io_state_save(struct hs_guard_io *p)
{
    struct hs_guard_pause pause;
    struct saved content = current_content(p, &pause);
    if (content.pause != p->saved.pause || content.is_paused != p->saved.is_paused ||
        content.memory != p->saved.memory || content.guards_n != p->saved.guards_n ||
        memcmp(content.guards, p->saved.guards, content.guards_n * sizeof(content.guards[0])) != 0)
        hs_saved_file_mark(&p->file, 0);
    hs_saved_file_step(&p->file, p->now);
}

void guard_io_state_flush(struct hs_guard_io *p, hs_mono deadline)
{
    guard_io_state_save(p);
    hs_saved_file_finish(&p->file, deadline);
}
