/* consul.h - serves the discovery part of Consul's HTTP API (docs/reference/consul.md).
 *
 * The server reads the catalog of the newest snapshot, and submits registrations to checks.h.
 *
 * Threads: hs_consul_run() needs its own thread. Any thread may call hs_consul_stop(),
 *          hs_consul_set_token(), hs_consul_value(), hs_consul_refusal() and hs_consul_load_dir().
 * Bounds:  `connections_max` connections of up to 36 KiB each, 4 MiB of unfinished bodies, 64 MiB
 * of replies that nobody awaits, and 64 MiB of outdated replies to slow readers. Long lists have
 * the limit of renderer.h.
 */
#ifndef HEARSAY_CONSUL_H
#define HEARSAY_CONSUL_H

#include "hearsay/registry.h"
#include "hearsay/sync.h"
#include "hearsay/wire_checkpoint.h"

enum {
    HS_CONSUL_SPARE_CONNECTIONS = 32, /* no blocking query gets these, so heartbeats find room */
    HS_CONSUL_CONNECTIONS_MAX = 4096 + HS_CONSUL_SPARE_CONNECTIONS,
};

/* Each counts the clients that one limit has refused or disconnected. */
enum hs_consul_counter {
    HS_CONSUL_CONNECTIONS,
    HS_CONSUL_QUERIES,
    HS_CONSUL_BODIES,
    HS_CONSUL_REPLIES,
    HS_CONSUL_COUNTERS
};

struct hs_consul;

/* What writes act on. */
struct hs_consul_node {
    struct hs_registry *registry; /* NULL: the node has no instances of its own */
    uint64_t first_change;        /* the server lists nothing until the snapshot has this change */
    bool (*drain)(void *ctx, bool is_drained); /* false if the order cannot be given */
    void *ctx;
};

enum { HS_CONSUL_READERS = 2 }; /* the server's thread, and the thread that renders long lists */

/* `snapshot` holds a struct hs_published whose catalog has names. `reader` is the first of the
 * server's readers. NULL: no memory or descriptor. */
struct hs_consul *hs_consul_create(struct hs_snapshot *snapshot, uint32_t reader,
                                   uint32_t connections_max);
void hs_consul_destroy(struct hs_consul *s);
/* Takes over a listening socket, also after an error. Up to HS_DNS_BIND_MAX times, before the
 * thread runs. Returns 0 or a negative errno. */
int hs_consul_listen(struct hs_consul *s, int fd);
/* Post this for each changed snapshot, and use it as hs_registry_conf.progress. */
struct hs_wake *hs_consul_wake(struct hs_consul *s);
/* Before the thread runs. */
void hs_consul_attach(struct hs_consul *s, const struct hs_consul_node *node);
/* With consul-token-file, writes need this token from now on. */
void hs_consul_set_token(struct hs_consul *s, const char *token);
void hs_consul_run(struct hs_consul *s);
/* The thread answers the requests that have arrived, at most until the deadline. */
void hs_consul_stop(struct hs_consul *s, hs_mono deadline);
/* After the thread has ended: closes the listening sockets and all connections. */
void hs_consul_close(struct hs_consul *s);
/* Describes the latest refused registration that still matters, or writes "". */
void hs_consul_refusal(struct hs_consul *s, char *text, size_t size);
uint64_t hs_consul_value(const struct hs_consul *s, enum hs_consul_counter i);
const char *hs_consul_counter_name(enum hs_consul_counter i);
/* Whether a connection or a blocking query has recently found no room. Any thread. */
bool hs_consul_is_full(const struct hs_consul *s);

enum hs_consul_finding {
    HS_CONSUL_FAULTY,  /* a file that fails the whole directory */
    HS_CONSUL_SKIPPED, /* a definition, an entry of node_meta or a setting of the checks */
    HS_CONSUL_IGNORED, /* another setting */
};

struct hs_consul_dir_report {
    /* `key` names an ignored setting, and is otherwise empty. */
    void (*report)(void *ctx, enum hs_consul_finding kind, const char *key, const char *sentence);
    /* Returns NULL, or why the entry cannot be served. */
    const char *(*put_node_meta)(void *ctx, const char *key, const char *value);
    void *ctx;
};

/* Appends the definitions in the directory's *.json files, for hs_registry_configure(). Blocks.
 * Sets *tls as enable_agent_tls_for_checks says. After an error it returns false, and `fields` must
 * not be used. */
bool hs_consul_load_dir(const char *dir, struct hs_field_buffer *fields, struct hs_check_tls *tls,
                        const struct hs_consul_dir_report *to);
/* The result for "passing", "warning" or "critical", or -1; and the reverse. Any thread. */
int hs_consul_result(const char *status);
const char *hs_consul_status(uint16_t result);
/* These carry the refusals across a planned restart. hs_consul_run() must not be running. */
void hs_consul_checkpoint(const struct hs_consul *s, const struct hs_node_id *self,
                          struct hs_checkpoint_writer *w);
void hs_consul_restore(struct hs_consul *s, struct hs_checkpoint_reader r);

#endif
