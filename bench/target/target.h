/* target.h - the node under test: the control connection, admission and cleanup.
 *
 * Functions that return an int return 0, or the exit status 2 after printing the reason.
 */
#ifndef HEARSAY_BENCH_TARGET_H
#define HEARSAY_BENCH_TARGET_H

#include "cli/options.h"
#include "hearsay/client.h"
#include "hearsay/keyring.h"
#include "os/sys.h"
#include "output/result.h"

/* Every emulated peer's ID ends with this mark, so that leftovers of any run are recognized. */
#define PEER_ID_MARK "be0c4be0"

/* Adds the marks of a hearsayd in a sparse mesh to an emulated peer's header. */
static inline void peer_put_marks(uint8_t header[HS_HDR_LEN])
{
    header[HS_OFF_READS_FOLDED] = header[HS_OFF_READS_ASKS] = 1;
    header[HS_OFF_ABILITIES] |= HS_ABLE_STREAMS;
    header[HS_OFF_MESH] = HS_MESH_SPARSE;
}

/* The clock in an emulated peer's mesh frames. */
static inline uint32_t peer_wall_s(void)
{
    return (uint32_t)(hs_clock().wall.ms / 1000);
}

enum {
    PEER_ID_MARK_LEN = sizeof(PEER_ID_MARK) - 1,
    ERROR_TEXT_MAX = 320,
};

/* A summary of the target's CLUSTER NODES. */
struct members {
    struct hs_node_id id; /* the first fields describe the target itself */
    uint32_t port, bus_port;
    bool has_master, has_slots;
    uint32_t emulated_n, handshake_n, real_n; /* the other nodes */
    uint32_t suspected_n, failed_n;
};

struct target {
    const struct options *o;
    union address address; /* resolved once, so that all connections reach one node */
    union address local;   /* this machine's address on the route to the target */
    struct ssl_ctx_st *tls;
    struct hs_keyring *keyring; /* NULL unless the bus uses a shared key */
    bool is_bus_tls, is_hearsay;
    char version[VERSION_TEXT_SIZE];
    uint32_t bus_port;
    uint32_t cluster_name; /* the hash in its headers */
    uint32_t probe_ms;     /* if not 0, a new connection must answer within this time */
    struct members self;   /* as of the start of the run */
    pid_t pid;             /* 0: CPU time and memory come from INFO */
    /* Stays open for the whole run, because Redis counts bus links against maxclients. */
    struct hs_remote control;
    const atomic_bool *cancel; /* ends waits for the target; NULL once cleanup is needed */
    char *reply;               /* the last reply as text */
    char error[ERROR_TEXT_MAX];
};

/* ---- target.c ---- */

/* Connects and authenticates. On failure, returns false with the reason in t->error. Call
 * target_close() in either case. */
bool target_open(struct target *t, const struct options *o);
/* Opens and identifies a target that the run will not change. A frozen target fails in seconds. */
int target_attach(struct target *t, const struct options *o);
/* A fleet member that has just started may need 5 s for its member list. */
void target_await_founding(struct target *t);
void target_close(struct target *t);
/* Opens another authenticated client connection. Any thread may call it. */
bool target_dial(const struct target *t, struct stream *s, char why[ERROR_TEXT_MAX]);
/* The same, with a confirmed subscription. Nothing may be published on the channel meanwhile. */
bool target_subscribe(const struct target *t, struct stream *s, const char *channel,
                      char why[ERROR_TEXT_MAX]);
/* Starts TLS on a bus link, if the target's bus needs it. False: out of memory. */
bool target_secure_link(const struct target *t, struct stream *s, bool is_server);
/* Sends a command. The reply is valid until the next command. Returns false with the reason in
 * t->error for an error reply or a failure. */
bool target_ask(struct target *t, struct hs_reply *reply, const char *const *words, size_t words_n);
#define TARGET_ASK(t, reply, ...) \
    target_ask(t, reply, (const char *const[]){__VA_ARGS__}, \
               sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))
/* Sends a command. Returns the reply's text, or the last element of an array, which is valid until
 * the next command. Returns NULL with the reason in t->error for an error reply or a failure. */
const char *target_call(struct target *t, const char *const *words, size_t words_n);
#define TARGET_CALL(t, ...) \
    target_call(t, (const char *const[]){__VA_ARGS__}, \
                sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))
/* The value of a key in a reply that is a map; an empty text if there is none. */
struct hs_reply reply_value(struct hs_reply map, const char *key);
/* The number in the line "name:number" of an INFO reply, or 0. */
double info_number(const char *info, const char *name);
/* Reads the kind, the version and the process of the target. Returns its INFO, or NULL. */
const char *target_identify(struct target *t);
/* The value of a numeric directive, or 0. */
uint32_t target_setting(struct target *t, const char *directive);
/* Leaves t->error empty if the target has answered. */
bool target_is_fleet(struct target *t);
bool target_members(struct target *t, struct members *m);
bool target_usage(struct target *t, struct usage *u);

/* ---- describe.c ---- */

/* The directives that set the cost of a load. None names a file, an address or a secret. The list
 * ends with NULL. */
extern const char *const cost_directives[];
/* Records the target's version and flags in the result, and its process for the plot. */
void target_describe(struct target *t, struct result *r);

/* ---- admit.c ---- */

/* Checks that the target is an empty node that nobody depends on. Changes nothing. */
int target_admit(struct target *t);

/* ---- reset.c ---- */

/* The first change to an admitted target. It proves that target_clean() will be permitted. */
int target_claim(struct target *t);
/* Removes the emulated peers. Their links must be closed. */
int target_clean(struct target *t);

#endif
