/* status_line.c - the line that `systemctl status` shows, from the same report as /readyz. */
#include "daemon_int.h"

#include <string.h>

static void describe(const struct hs_health_report *r, bool is_ready, char *line, size_t n)
{
    if (!is_ready)
        snprintf(line, n, "Waiting for the member list: %s", r->summary);
    else if (r->verdict == HS_HEALTH_HEALTHY)
        snprintf(line, n, "Ready");
    else
        snprintf(line, n, "%s %s: %s",
                 r->verdict == HS_HEALTH_DEGRADED ? "Ready, but" : "Running, but",
                 hs_health_verdict_name(r->verdict), r->summary);
    hs_make_printable(line);
}

void daemon_status_review(struct daemon *d, enum status_phase phase)
{
    uint32_t reader = daemon_reader(d, READER_MAIN);
    char line[sizeof(d->status_line)] = "Out of memory";

    if (!daemon_has_systemd(&d->conf))
        return;
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);
    struct hs_status_report *h = hs_status_begin_verdict(d->status, view, reader);

    if (h != NULL && h->report.counts[HS_HEALTH_OWNER_STALLED] > 0) {
        /* In a large cluster, a snapshot gets old while no client requests a new one. */
        h->facts.silent_ms = hs_clock().mono.ms - hs_owner_ticked_ms(d->owner);
        hs_health_assess(&h->facts, h->report.nodes, &h->report);
    }
    if (h != NULL) {
        describe(&h->report, phase != STATUS_WAITS, line, sizeof(line));
        hs_status_end(h);
    }
    hs_snapshot_end(d->snapshot, reader);
    if (phase == STATUS_BECOMES_READY || strcmp(line, d->status_line) != 0)
        daemon_supervise_status(memcpy(d->status_line, line, sizeof(line)),
                                phase == STATUS_BECOMES_READY);
}
