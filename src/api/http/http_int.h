/* http_int.h - shared inside the module: the table, where its values come from, and text. */
#ifndef HTTP_INT_H
#define HTTP_INT_H

#include "hearsay/buffer.h"
#include "hearsay/http.h"

#include "hearsay/metrics.h"
#include "hearsay/owner.h"

enum { VALUES_MAX = 128 }; /* of one source; asserted */
enum { GROUPS_MAX = 8 };   /* of all plug-ins together; asserted */

/* Why the HTTP server refused a request. */
enum http_limit { LIMIT_LISTENERS, LIMIT_CONNECTIONS, LIMIT_HEADERS, LIMIT_REPLIES, HTTP_LIMITS };

/* ---- values.c: where values come from ---- */

enum metrics_source {
    FROM_CLUSTER, /* the published topology, under the names of CLUSTER INFO */
    FROM_CLIENTS, /* the client port, under the names of INFO */
    FROM_PROCESS,
    FROM_NET, /* the counters of these four rooms */
    FROM_OWNER,
    FROM_CORE,
    FROM_WATCH,
    FROM_PLUGINS, /* one source for each group */
    METRICS_SOURCES = FROM_PLUGINS + GROUPS_MAX
};

/* Everything there is to tell at one moment. */
enum { LINK_GROUPS_MAX = 64 }; /* the last group takes all further peers, with the labels "other" */

/* The peers of each zone, by a second label. */
struct link_groups {
    uint32_t n;
    struct link_group {
        const char *zone;
        char label[48];
        uint32_t peers_n;
        struct hs_link_facts sum;
    } v[LINK_GROUPS_MAX];
};

struct metrics_now {
    const struct hs_published *view;    /* of this node */
    const struct hs_published *cluster; /* the monitored cluster, or the same as view */
    struct hs_status_report *health;
    struct hs_now now;
    uint64_t values[METRICS_SOURCES][VALUES_MAX];
    uint64_t errors[HS_COMMANDS_ERROR_CODES];
    const uint64_t *http_refused; /* by enum http_limit */
    struct hs_reactor_load loads[HS_REACTORS_MAX];
    uint32_t reactors_n;
    struct link_groups open_links, failed_links;
    bool is_omitted[METRICS_SOURCES];
};

/* Fills view, cluster, health and now, which are valid until metrics_end(). False: out of memory.
 */
bool metrics_begin(const struct hs_http_conf *conf, struct metrics_now *now);
void metrics_end(const struct hs_http_conf *conf, struct metrics_now *now);
/* Names of a source's values; how many there are. */
uint32_t metrics_names(const struct hs_http_conf *conf, enum metrics_source from,
                       const char **names);
void metrics_gather(const struct hs_http_conf *conf, struct metrics_now *now);

/* ---- table.c: every metric ---- */

enum metrics_type { GAUGE, COUNTER, HISTOGRAM };

struct hs_buffer;

struct metrics_row {
    const char *name; /* the one before again: another series of the same metric */
    enum metrics_type type;
    const char *unit;  /* for people; "" for plain numbers */
    const char *label; /* type="ping"; "" for none */
    enum metrics_source from;
    const char *key;   /* which of its values; NULL for the next two */
    double scale;      /* 0: an integer as it is */
    const char *where; /* what the page says of the source, if it is not a value */
    /* Writes the series of a metric whose labels are not known beforehand. */
    void (*put)(struct hs_buffer *out, const struct metrics_row *row,
                const struct metrics_now *now);
    const struct hs_histogram *(*histogram)(const struct hs_published *view);
    uint32_t bucket_first, bucket_last; /* a histogram's bounds are 2^first .. 2^last */
    const char *help;
    const struct hs_metric *origin; /* of a plug-in's row */
};

uint32_t metrics_table_n(void);
const struct metrics_row *metrics_table_row(uint32_t i);
/* Whether the row begins a metric: HELP and TYPE are told once. */
bool metrics_row_is_first(uint32_t i);

/* ---- rows_plugins.c ---- */

/* NULL unless a plug-in has added that source. */
const struct hs_metric_group *metrics_group(enum metrics_source from);

/* ---- text.c: the exposition format ---- */

struct hs_series {
    struct hs_buffer *text;
    const char *name;
};

/* A label's value: escaped, and what is no UTF-8 replaced, since a scraper
 * refuses the whole page for one such byte. */
void metrics_put_escaped(struct hs_buffer *t, const char *s);
void metrics_put_histogram(struct hs_buffer *t, const struct metrics_row *row,
                           const struct hs_histogram *h);
/* ix: for each row, which value of its source it shows. */
void metrics_put_all(struct hs_buffer *t, const uint16_t *ix, const struct metrics_now *now);
/* Fills ix, one per row of the table. A row whose value does not exist is a bug. */
void metrics_resolve(const struct hs_http_conf *conf, uint16_t *ix);

/* link_groups.c, links.c */
void metrics_gather_links(struct metrics_now *now);
void metrics_put_link_peers(struct hs_buffer *t, const struct metrics_row *row,
                            const struct metrics_now *now);
void metrics_put_link_rtt(struct hs_buffer *t, const struct metrics_row *row,
                          const struct metrics_now *now);
void metrics_put_link_retransmitted(struct hs_buffer *t, const struct metrics_row *row,
                                    const struct metrics_now *now);
void metrics_put_link_unsent(struct hs_buffer *t, const struct metrics_row *row,
                             const struct metrics_now *now);
void metrics_put_link_errors(struct hs_buffer *t, const struct metrics_row *row,
                             const struct metrics_now *now);

/* families.c: the put functions of the table */
void metrics_put_messages_sent(struct hs_buffer *t, const struct metrics_row *row,
                               const struct metrics_now *now);
void metrics_put_messages_received(struct hs_buffer *t, const struct metrics_row *row,
                                   const struct metrics_now *now);
void metrics_put_errors(struct hs_buffer *t, const struct metrics_row *row,
                        const struct metrics_now *now);
void metrics_put_http_refused(struct hs_buffer *t, const struct metrics_row *row,
                              const struct metrics_now *now);
void metrics_put_reactor_busy(struct hs_buffer *t, const struct metrics_row *row,
                              const struct metrics_now *now);
void metrics_put_reactor_connections(struct hs_buffer *t, const struct metrics_row *row,
                                     const struct metrics_now *now);
void metrics_put_build(struct hs_buffer *t, const struct metrics_row *row,
                       const struct metrics_now *now);
void metrics_put_instance(struct hs_buffer *t, const struct metrics_row *row,
                          const struct metrics_now *now);
void metrics_put_node(struct hs_buffer *t, const struct metrics_row *row,
                      const struct metrics_now *now);
void metrics_put_nodes(struct hs_buffer *t, const struct metrics_row *row,
                       const struct metrics_now *now);

/* report.c */
void metrics_put_health(struct hs_buffer *t, const struct metrics_row *row,
                        const struct metrics_now *now);
void metrics_put_problems(struct hs_buffer *t, const struct metrics_row *row,
                          const struct metrics_now *now);

/* ---- health.c ---- */

/* True, or false with the reason, one line. */
bool http_is_healthy(const struct hs_status_report *h, char *why, size_t n);
bool http_is_ready(const struct hs_status_report *h, char *why, size_t n);

#endif
