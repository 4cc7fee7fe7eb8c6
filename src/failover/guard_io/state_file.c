/* state_file.c - what a guard remembers across a restart: the pause, and the other guards.
 *
 *     pause NUMBER UNTIL REASON    UNTIL is in Unix milliseconds
 *     guard ID
 *
 * A short-lived thread writes the file, so a slow or hung disk never delays a decision.
 */
#include "guard_io_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    LINE_LEN = 512,
    SAVE_AGAIN_MS = 10000, /* after a failure */
    LAST_SAVE_MS = 2000,   /* shutdown waits this long for the disk */
};

/* ---- reading, at start ---- */

static void take_pause(struct hs_guard_io *p, const char *text)
{
    struct hs_guard_pause pause = {0};
    char *end;
    pause.number = strtoull(text, &end, 10);
    if (pause.number == 0) /* there was no pause yet */
        return;
    int64_t until = strtoll(end, &end, 10), now = hs_clock().wall.ms;
    pause.left_ms = until > now ? until - now : 0;
    end += *end == ' ';
    snprintf(pause.reason, sizeof(pause.reason), "%.*s", (int)strcspn(end, "\r\n"), end);
    p->saved.pause = pause.number;
    struct hs_guard_event e = {.type = HS_GUARD_EV_PAUSE, .ok = true, .pause = &pause};
    hs_guard_step(p->guard, &e, hs_clock().mono, &p->actions);
}

void guard_io_state_load(struct hs_guard_io *p)
{
    char line[LINE_LEN];
    FILE *f = fopen(p->conf.state_file, "re");
    if (f == NULL) {
        if (errno != ENOENT)
            hs_log(HS_LOG_WARNING, "Guard: cannot read '%s': %s. An earlier pause is not restored.",
                   p->conf.state_file, strerror(errno));
        return;
    }
    while (fgets(line, sizeof(line), f) != NULL) {
        if (strncmp(line, "pause ", 6) == 0)
            take_pause(p, line + 6);
        if (strncmp(line, "guard ", 6) == 0 && strlen(line) > 6 + HS_ID_LEN &&
            hs_wire_id_valid((const uint8_t *)line + 6) && p->saved.guards_n < HS_GUARDS_MAX) {
            struct hs_node_id *id = &p->saved.guards[p->saved.guards_n++];
            memcpy(id->hex, line + 6, HS_ID_LEN);
            hs_guard_know(p->guard, id);
        }
    }
    fclose(f);
}

/* ---- writing; errors are errno values ---- */

static void report(struct hs_guard_io *p, int err)
{
    int before = atomic_exchange(&p->save_error, err);
    p->save_at = err != 0 ? p->now + SAVE_AGAIN_MS : 0;
    if (err != 0 && before == 0)
        hs_log(HS_LOG_WARNING,
               "Guard: cannot write '%s': %s. A pause would not survive a restart of this guard.",
               p->conf.state_file, strerror(err));
    else if (err == 0 && before != 0)
        hs_log(HS_LOG_NOTICE, "Guard: '%s' is writable again", p->conf.state_file);
}

int hs_guard_io_save_error(const struct hs_guard_io *p)
{
    return atomic_load(&p->save_error);
}

/* False while a save is running. */
static bool collect(struct hs_guard_io *p)
{
    int err;
    if (!hs_save_collect(&p->save, &err))
        return p->save == NULL;
    if (err == 0)
        p->saved = p->saving;
    report(p, -err);
    return true;
}

static void begin_save(struct hs_guard_io *p, const struct saved *content,
                       const struct hs_guard_pause *pause)
{
    char text[LINE_LEN + HS_GUARDS_MAX * (HS_ID_LEN + 8)];
    int64_t until = pause->left_ms > 0 ? hs_clock().wall.ms + pause->left_ms : 0;
    size_t n = (size_t)snprintf(text, LINE_LEN, "pause %" PRIu64 " %" PRId64 " %s\n", pause->number,
                                until, pause->reason);
    for (uint32_t i = 0; i < content->guards_n; i++)
        n += (size_t)snprintf(text + n, sizeof(text) - n, "guard %.*s\n", HS_ID_LEN,
                              content->guards[i].hex);
    p->saving = *content;
    int err = hs_save_begin(&p->save, p->conf.state_file, text, n, -1);
    if (err != 0)
        report(p, -err);
}

void guard_io_state_save(struct hs_guard_io *p)
{
    struct hs_guard_peer peers[HS_GUARDS_MAX];
    struct hs_guard_question now = {0};
    struct saved content = p->saved;
    if (!collect(p) || p->now < p->save_at)
        return;
    const struct hs_guard *g = hs_guard_io_begin(p);
    hs_guard_question(g, HS_NIL, HS_NIL, &now); /* for the pause, in constant time */
    if (p->view_version != 0) {                 /* before that, remembered guards have no place */
        content.guards_n = hs_guard_peers(g, peers);
        for (uint32_t i = 0; i < content.guards_n; i++)
            content.guards[i] = hs_guard_node(g, peers[i].node)->id;
    }
    hs_guard_io_end(p);
    content.pause = now.pause.number;
    if (content.pause != p->saved.pause || content.guards_n != p->saved.guards_n ||
        memcmp(content.guards, p->saved.guards, content.guards_n * sizeof(content.guards[0])) != 0)
        begin_save(p, &content, &now.pause);
}

void guard_io_state_flush(struct hs_guard_io *p)
{
    int64_t until = hs_clock().mono.ms + LAST_SAVE_MS;
    guard_io_state_save(p);
    while (p->save != NULL && hs_clock().mono.ms < until) {
        hs_save_wait(p->save, (hs_mono){until});
        guard_io_state_save(p);
    }
}
