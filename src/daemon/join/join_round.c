/* join_round.c - asks every seed that is not a member yet, and meets those that are safe to meet.
 */
#include "join_int.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

enum { ORDER_STEP_NS = 1000000 };

/* Loaded for each round that needs it, so that renewed certificates are used. */
static bool load_tls(struct join *j)
{
    char why[JOIN_WHY_LEN];
    bool is_loaded = join_asker_load_tls(&j->asker, why);
    if (!is_loaded)
        join_report(&j->reports, HS_LOG_WARNING, "over TLS", why);
    return is_loaded;
}

static void ask_all(struct join *j)
{
    for (struct seed *s = j->seeds; s < j->seeds + j->seeds_n && !join_is_stopped(j); s++)
        if (s->verdict != JOIN_MEMBER && load_tls(j) && join_ask(&j->asker, s))
            s->verdict = s->has_other_name ? JOIN_OTHER_NAME : JOIN_ASKED;
    hs_remote_tls_destroy(j->asker.tls);
    j->asker.tls = NULL;
}

void join_order(const struct join *j, const struct hs_cmd *cmd)
{
    while (!hs_owner_order(j->d->owner, cmd) && !join_is_stopped(j))
        nanosleep(&(struct timespec){.tv_nsec = ORDER_STEP_NS}, NULL);
}

static void meet(struct join *j, const struct seed *s)
{
    struct hs_cmd cmd = {.type = HS_CMD_MEET,
                         .meet.port = s->port,
                         .meet.cport = s->cport,
                         .meet.is_automatic = true};
    memcpy(cmd.meet.ip, s->ip, sizeof(cmd.meet.ip));
    if (!j->self.is_monitor && join_is_binding(&j->self, s))
        j->chosen = s->id;
    join_order(j, &cmd);
}

static void act(struct join *j, const struct seed *s)
{
    char text[2 * JOIN_WHY_LEN];
    bool is_welcome = s->verdict == JOIN_MEET || s->verdict == JOIN_MEMBER;
    if (is_welcome)
        daemon_tell_seed(j->d, s->ip, s->port);
    if (s->verdict == JOIN_MEET) {
        bool is_guess = s->why[0] != '\0';
        snprintf(j->reports.warning, sizeof(j->reports.warning),
                 "the seed %s:%u answers, but has not admitted this node. The seed must be able to "
                 "connect to this node's bus port, and needs room in its table",
                 s->ip, (unsigned)s->port);
        if (s->is_dialled_by_core)
            return;
        snprintf(text, sizeof(text), "meeting %s, bus port %u%s%s%s", s->ip, (unsigned)s->cport,
                 is_guess ? " (assumed, because " : "", s->why, is_guess ? ")" : "");
        join_report(&j->reports, HS_LOG_NOTICE, s->name, text);
        meet(j, s);
    } else if (s->verdict == JOIN_SILENT && s->why[0] != '\0') {
        snprintf(text, sizeof(text), "%s: %s", s->ip, s->why);
        join_report(&j->reports, HS_LOG_WARNING, s->name, text);
    } else if (s->verdict == JOIN_EMPTY) {
        snprintf(text, sizeof(text), "skipping %s:%u, which is not in a cluster with slots yet",
                 s->ip, (unsigned)s->port);
        join_report(&j->reports, HS_LOG_NOTICE, s->name, text);
    } else if (s->verdict != JOIN_SILENT && s->verdict != JOIN_MEMBER) {
        join_refuse(&j->reports, j->d->watch, j->seeds, s);
    }
}

uint32_t join_round(struct join *j)
{
    uint32_t pending = 0;
    join_read_view(j);
    if (j->is_departing)
        j->seeds_n = 0;
    ask_all(j);
    if (join_is_stopped(j))
        return HS_NIL;
    join_read_view(j); /* asking takes time, and other nodes may have met this one meanwhile */
    /* The view does not show the chosen cluster yet, so other clusters are not recognisable. */
    if (j->chosen.hex[0] != '\0' && !j->self.is_settled && j->has_handshake)
        return 1;
    join_plan(&j->self, j->seeds, j->seeds_n);
    for (uint32_t i = 0; i < j->seeds_n; i++) {
        act(j, &j->seeds[i]);
        pending += j->seeds[i].verdict == JOIN_MEET;
    }
    j->seeds_n = 0;
    hs_status_set_join_error(j->d->status, j->reports.warning);
    return pending;
}
