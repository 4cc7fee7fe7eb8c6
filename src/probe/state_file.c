/* state_file.c - what a guard remembers over a restart: the pause, and who the others are.
 *
 *     pause NUMBER UNTIL REASON    until: Unix milliseconds
 *     guard ID
 */
#include "probe_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { LINE_LEN = 512, SAVE_AGAIN_MS = 10000 };

static void take_pause(struct hs_probe *p, const char *text)
{
    struct event e = {.e = {.type = HS_GUARD_EV_PAUSE, .ok = true}};
    struct hs_guard_pause pause = {0};
    char *end;
    pause.number = strtoull(text, &end, 10);
    if (pause.number == 0) /* there was none yet: the first one is still to be taken from others */
        return;
    pause.left_ms = strtoll(end, &end, 10) - hs_clock().wall.ms;
    pause.left_ms = pause.left_ms > 0 ? pause.left_ms : 0;
    end += *end == ' ';
    snprintf(pause.reason, sizeof(pause.reason), "%.*s", (int)strcspn(end, "\r\n"), end);
    p->saved_pause = pause.number;
    e.e.pause = &pause;
    hs_guard_step(p->guard, &e.e, hs_clock().mono, &p->actions);
}

void probe_remember(struct hs_probe *p)
{
    char line[LINE_LEN];
    struct hs_node_id id;
    FILE *f = fopen(p->conf.state_file, "re");
    if (f == NULL) {
        if (errno != ENOENT)
            hs_log(HS_LOG_WARNING, "Guard: cannot read '%s': %s. A pause from before is not known.",
                   p->conf.state_file, strerror(errno));
        return;
    }
    while (fgets(line, sizeof(line), f) != NULL) {
        if (strncmp(line, "pause ", 6) == 0)
            take_pause(p, line + 6);
        if (strncmp(line, "guard ", 6) == 0 && strlen(line) > 6 + HS_ID_LEN &&
            hs_wire_id_valid((const uint8_t *)line + 6)) {
            memcpy(id.hex, line + 6, HS_ID_LEN);
            hs_guard_know(p->guard, &id);
            p->saved_guards++;
        }
    }
    fclose(f);
}

static bool write_all(const struct hs_probe *p, FILE *f, const struct hs_guard_state *s)
{
    hs_mono heard;
    int64_t until = s->pause.left_ms > 0 ? hs_clock().wall.ms + s->pause.left_ms : 0;
    bool ok = fprintf(f, "pause %" PRIu64 " %" PRId64 " %s\n", s->pause.number, until,
                      s->pause.reason) > 0;
    for (hs_ix ix = 0; ix < hs_guard_nodes(p->guard) && ok; ix++)
        if (hs_guard_is_guard(p->guard, ix, &heard))
            ok = fprintf(f, "guard %.*s\n", HS_ID_LEN, hs_guard_node(p->guard, ix)->id.hex) > 0;
    return ok && fflush(f) == 0 && fsync(fileno(f)) == 0;
}

void probe_save_if_new(struct hs_probe *p)
{
    char path[HS_PATH_MAX + 8];
    struct hs_guard_state s;
    hs_guard_state(hs_probe_begin(p), hs_clock().mono, &s);
    hs_probe_end(p);
    if ((s.pause.number == p->saved_pause && s.guards - 1 == p->saved_guards) ||
        p->now < p->save_at)
        return;
    snprintf(path, sizeof(path), "%s.tmp", p->conf.state_file);
    FILE *f = fopen(path, "we");
    bool ok = f != NULL && write_all(p, f, &s);
    if (f != NULL)
        ok = fclose(f) == 0 && ok;
    if (ok && rename(path, p->conf.state_file) == 0) {
        p->saved_pause = s.pause.number;
        p->saved_guards = s.guards - 1;
        if (p->save_at != 0)
            hs_log(HS_LOG_NOTICE, "Guard: '%s' can be written again", p->conf.state_file);
        p->save_at = 0;
        return;
    }
    if (p->save_at == 0)
        hs_log(HS_LOG_WARNING,
               "Guard: cannot write '%s': %s. A pause would not outlast a restart of this guard.",
               p->conf.state_file, strerror(errno));
    p->save_at = p->now + SAVE_AGAIN_MS;
}
