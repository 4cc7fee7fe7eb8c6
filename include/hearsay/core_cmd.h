/* core_cmd.h - the commands to the core (core.h), with one struct per kind, and their results.
 *
 * Threads: any thread may fill a command, and then hands it to the core's thread.
 * Memory:  pointers are borrowed for the step.
 */
#ifndef HEARSAY_CORE_CMD_H
#define HEARSAY_CORE_CMD_H

#include "hearsay/core_event.h"
#include "hearsay/offer.h"
#include "hearsay/topo.h"

struct hs_core_conf;

/* Each comment names the member of struct hs_cmd that has the arguments. */
enum hs_cmd_type {
    HS_CMD_MEET,     /* meet */
    HS_CMD_ADDSLOTS, /* slots */
    HS_CMD_DELSLOTS, /* slots */
    HS_CMD_FLUSHSLOTS,
    HS_CMD_SETSLOT_MIGRATING, /* setslot */
    HS_CMD_SETSLOT_IMPORTING, /* setslot */
    HS_CMD_SETSLOT_NODE,      /* setslot */
    HS_CMD_SETSLOT_STABLE,    /* setslot */
    HS_CMD_FORGET,            /* id */
    HS_CMD_REPLICATE,         /* id */
    HS_CMD_RESET,             /* reset */
    HS_CMD_SAVECONFIG,
    HS_CMD_SET_CONFIG_EPOCH, /* epoch */
    HS_CMD_BUMPEPOCH,
    HS_CMD_COUNT_REPORTS, /* id */
    HS_CMD_FAILOVER,      /* failover */
    HS_CMD_OFFSET,        /* offset */
    HS_CMD_CONF,          /* conf */
    HS_CMD_RESETSTAT,
    HS_CMD_KILL_LINK,     /* kill_link; a DEBUG command, like the next two */
    HS_CMD_DROP_FILTER,   /* dropped_type */
    HS_CMD_DROP_CLOSES,   /* closes_link */
    HS_CMD_PUBLISH,       /* publish; replies with the receiver count */
    HS_CMD_TAGS_SET,      /* tags; TAGS_SET and TAGS_DEL reply after the save */
    HS_CMD_TAGS_DEL,      /* tags, whose values are ignored */
    HS_CMD_PUBLISH_WAITS, /* waiting_bytes */
    HS_CMD_BACKLOG,       /* has_backlog */
    HS_CMD_SAVE_FAILED,   /* commands that wait for the disk get HS_CMD_ERR_NOT_SAVED */
    HS_CMD_FLUSH,         /* the process is about to stop: see hs_core_is_flushed() */
    HS_CMD_LEAVE,         /* is_stopping. HS_ACT_LEFT follows. */
    HS_CMD_RESTART,       /* restart. HS_ACT_LEFT follows. */
    HS_CMD_KEYS,          /* keys */
    HS_CMD_SERVICES,      /* offer; gets no reply */
    HS_CMD_DRAIN,         /* is_drained; the reply waits for the disk */
    HS_CMD_SELF_REPORT,   /* self_report; gets no reply */
    HS_CMD_NO_SEED,       /* `join` has found that this node is its only seed */
    HS_CMD_SEEDS,         /* seeds */
    HS_CMD_ADDRESS,       /* address */
    HS_CMD_TEST_PORT,     /* test_ip */
    /* definitions. These three get no reply. */
    HS_CMD_DEFINITIONS_ASK,
    HS_CMD_DEFINITIONS_SEND,
    HS_CMD_DEFINITIONS_KNOWN, /* marks the member as changed */
    HS_CMD_RESTORE,           /* the local store's data is intended, although replicas are ahead */
    HS_CMD_FILE_TAGS, /* tag_layers, of which only `lines` and `meta` count; gets no reply */
};

enum hs_failover { HS_FAILOVER_DEFAULT, HS_FAILOVER_FORCE, HS_FAILOVER_TAKEOVER };

struct hs_slot_range {
    uint16_t first, last; /* inclusive, first <= last < HS_SLOTS */
};

struct hs_seed {
    char ip[HS_IP_LEN];
    uint16_t port, cport;
    uint8_t group; /* one family of one name. The groups of a list count up from 0, without gaps */
};

enum { HS_DEFINITIONS_ATTEMPTS = 4 }; /* one round of requests, each to another kind of peer */

struct hs_definitions_message {
    uint64_t hash;
    uint32_t attempt;    /* ASK: below HS_DEFINITIONS_ATTEMPTS */
    struct hs_link link; /* SEND */
    const uint8_t *fields;
    uint32_t fields_n;
};

struct hs_cmd_meet {
    char ip[HS_IP_LEN];
    uint16_t port, cport;
    bool is_automatic; /* no operator has asked for the command */
};

struct hs_cmd_slots {
    const struct hs_slot_range *ranges; /* in the caller's order */
    uint32_t ranges_n;
    /* The argument after the last range was invalid. Errors in the ranges are reported first. */
    bool ranges_bad;
};

struct hs_cmd_setslot {
    struct hs_node_id id; /* not for HS_CMD_SETSLOT_STABLE */
    uint16_t slot;
};

struct hs_cmd_reset {
    struct hs_node_id id; /* the new ID, if hard */
    char shard_id[HS_ID_LEN];
    bool hard;
};

struct hs_cmd_kill_link {
    struct hs_node_id id;
    bool to, from;
};

struct hs_cmd_publish {
    const struct hs_publish *v; /* each at most HS_PUBLISH_MAX */
    uint32_t n;                 /* above 0 */
    struct hs_ask_mark ask;     /* for one unsharded message */
    bool sharded;
    bool has_value; /* of a subscriber's reply to an ask, which the owner handles */
};

struct hs_cmd_restart {
    int64_t grace_ms;
    bool leaves_after_grace;
};

/* The addresses in a fleet member's `join`. */
struct hs_cmd_seeds {
    const struct hs_seed *v;
    uint32_t n;        /* at most HS_SEEDS_MAX */
    bool are_resolved; /* all names */
};

/* A fleet member's own address. */
struct hs_cmd_address {
    char ip[HS_IP_LEN];
    char routed_ip[HS_IP_LEN];        /* another address, from which connections start */
    const struct hs_seed *candidates; /* the host's addresses */
    uint32_t candidates_n;
    enum hs_address_source source;
    bool is_proposal;
};

struct hs_cmd_definitions {
    struct hs_node_id id; /* a member with that hash */
    const struct hs_definitions_message *message;
    bool is_for_all; /* HS_CMD_DEFINITIONS_KNOWN marks all members */
};

struct hs_cmd {
    enum hs_cmd_type type;
    uint64_t token; /* comes back in the reply */
    union {
        struct hs_cmd_meet meet;
        struct hs_cmd_slots slots;
        struct hs_cmd_setslot setslot;
        struct hs_cmd_reset reset;
        struct hs_cmd_kill_link kill_link;
        struct hs_cmd_publish publish;
        struct hs_cmd_restart restart;
        struct hs_cmd_seeds seeds;
        struct hs_cmd_address address;
        struct hs_cmd_definitions definitions;
        /* The commands with one argument: */
        struct hs_node_id id;
        int64_t epoch;
        enum hs_failover failover;
        int64_t offset; /* the local data store's replication offset */
        const struct hs_core_conf *conf;
        int64_t dropped_type;   /* a message type; -1 none, -2 all */
        bool closes_link;       /* whether a dropped message also closes its link */
        const char *tags;       /* a valid set (tags.h) */
        int64_t waiting_bytes;  /* which hs_core_may_publish() has just refused */
        bool has_backlog;       /* deliveries to local subscribers are piling up */
        bool is_stopping;       /* the process ends after the leave */
        struct hs_key_ids keys; /* the shared keys that this node has loaded */
        const struct hs_tag_layers *tag_layers;
        const struct hs_offer *offer;
        bool is_drained;
        const char *self_report; /* the text of self_report.h */
        char test_ip[HS_IP_LEN]; /* a fleet member invites its neighbours to connect there */
    };
};

/* Command results. The client port maps them to reply texts. */
enum hs_cmd_err {
    HS_CMD_OK,        /* number: an epoch or a count, depending on the command */
    HS_CMD_ERR_STILL, /* BUMPEPOCH changed nothing; number: the epoch */
    HS_CMD_ERR_UNKNOWN_NODE,
    HS_CMD_ERR_BAD_ADDRESS,
    HS_CMD_ERR_BAD_SLOT,
    HS_CMD_ERR_SLOT_BUSY,       /* number: slot */
    HS_CMD_ERR_SLOT_UNASSIGNED, /* number: slot */
    HS_CMD_ERR_SLOT_TWICE,      /* number: slot */
    HS_CMD_ERR_NOT_OWNER,       /* number: slot */
    HS_CMD_ERR_ALREADY_OWNER,   /* number: slot */
    HS_CMD_ERR_DONT_KNOW_NODE,
    HS_CMD_ERR_TARGET_NOT_MASTER,
    HS_CMD_ERR_NOT_MASTER, /* SETSLOT or RESTORE on a replica */
    HS_CMD_ERR_FORGET_MYSELF,
    HS_CMD_ERR_FORGET_MASTER,
    HS_CMD_ERR_REPLICATE_MYSELF,
    HS_CMD_ERR_REPLICATE_REPLICA,
    HS_CMD_ERR_NOT_EMPTY,  /* REPLICATE on a master with slots */
    HS_CMD_ERR_WATCH_ONLY, /* a watch-only node cannot take slots or a master */
    HS_CMD_ERR_EPOCH_KNOWN_NODES,
    HS_CMD_ERR_EPOCH_SET,
    HS_CMD_ERR_FAILOVER_ON_MASTER,
    HS_CMD_ERR_MASTER_UNKNOWN,
    HS_CMD_ERR_MASTER_DOWN,
    HS_CMD_ERR_NO_VOTERS,     /* FAILOVER where no master has slots */
    HS_CMD_ERR_TABLE_FULL,    /* MEET when nodes_max are known */
    HS_CMD_ERR_SAVES_WAITING, /* SAVECONFIG or TAGS: too many replies await a save */
    HS_CMD_ERR_CUT_OFF,       /* SETSLOT NODE, at a master that may have been replaced */
    HS_CMD_ERR_TAGS,          /* number: enum hs_tags_err */
    HS_CMD_ERR_NOT_SAVED,     /* SAVECONFIG or TAGS: a save has failed, and will be retried */
    HS_CMD_ERR_CONF_CHANGED,  /* owner thread: the configuration changed concurrently */
    HS_CMD_ERR_ASKS_FULL,     /* owner thread: too many open asks, or no memory for an ask */
    HS_CMD_ERR_ASK_HELD,      /* owner thread: backpressure has held an ask until its timeout */
    HS_CMD_ERR_NO_LIST,       /* owner thread: the audience of an ask is unknown */
    HS_CMD_ERR_LEFT,          /* owner thread: HS_OWN_LEFT; number: unpublished messages */
    HS_CMD_ERR_UNJOINED,      /* owner thread: HS_OWN_UNJOINED; number: the same */
    HS_CMD_ERR_NO_QUESTION,   /* owner thread: no ask awaits this reply */
    HS_CMD_ERR_STOPPING,      /* owner thread: shutting down; number: unpublished messages */
};

#endif
