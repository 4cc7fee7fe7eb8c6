/* self_report.c - keeps a fleet member's report about itself current (self_report.h). */
#include "daemon_int.h"

#include <string.h>

void daemon_self_report_begin(struct daemon *d)
{
    struct self_report *s = &d->self_report;

    if (!hs_conf_is_fleet(&d->conf))
        return;
    hs_health_self_report(&(struct hs_health_announced){0}, hs_build_version,
                          d->conf.node_timeout_ms, s->texts[0]);
    d->boot->nodes[0].self_report = s->texts[0];
}

/* The owner borrows the text. It has finished with one order when it accepts the next, so two
 * buffers are enough. A refused order is repeated at the next review. */
static void order(struct daemon *d, const char text[HS_SELF_REPORT_SIZE])
{
    struct self_report *s = &d->self_report;
    char *lent = s->texts[(s->orders_n + 1) % 2];

    if (strcmp(text, s->texts[s->orders_n % 2]) == 0)
        return;
    memcpy(lent, text, HS_SELF_REPORT_SIZE);
    s->orders_n +=
        hs_owner_order(d->owner, &(struct hs_cmd){.type = HS_CMD_SELF_REPORT, .self_report = lent});
}

void daemon_self_report_review(struct daemon *d)
{
    uint32_t reader = daemon_reader(d, READER_MAIN);
    char text[HS_SELF_REPORT_SIZE];
    const struct hs_published *view = hs_snapshot_begin(d->snapshot, reader);

    hs_status_review(d->status, view, reader, hs_build_version, text);
    hs_snapshot_end(d->snapshot, reader);
    if (hs_conf_is_fleet(&d->conf))
        order(d, text);
}
