/* fleet.h - the state of a fleet member. docs/internals/fleet.md has the rules.
 *
 * All times are mono ms.
 */
#ifndef HEARSAY_CORE_FLEET_H
#define HEARSAY_CORE_FLEET_H

#include "fleet/detector/member.h"
#include "overlay/mesh.h"

enum {
    QUORUM = 3,                         /* reports for a verdict; two members may share a fault */
    WATCHES_MAX = NEIGHBOURS_MAX + 128, /* further probes wait */
    ATTEMPTS_MAX = 8,                   /* further seeds and contacts wait for the next round */
    REFERRALS_MAX = 3,
    SCORE_MAX = 8,
    SMALL_FLEET_MAX = 16,     /* members, most of which are linked to each other */
    ADDRESS_TESTS_MAX = 3,    /* in a request: the proposed, the announced and a second choice */
    CANDIDATES_MAX = 8,       /* of the daemon's list; further addresses are ignored */
    LINKED_MAX = 8,           /* half of the saved contacts */
    UNCONFIRMED_TIMEOUTS = 3, /* a suspicion without a verdict lasts this long */
    /* Each suspect refutes when a partition heals. More suspicions than this at once therefore wait
     * for this many timeouts, which spares the fleet after a short partition. */
    MASS_MIN = 100,
    MASS_TIMEOUTS = 8,
    MEMORY_HOLDS = 10, /* a failure is remembered for this many times fleet-hold-down */
};

/* As the down time of a repeated verdict: the receiver's host keeps resetting (rule 11). */
#define DOWN_IN_A_LOOP UINT32_MAX

/* Another member, by node index. The times of a suspicion are in struct past. */
struct member {
    int64_t joined_at; /* as this node saw it; 0 for the members of its first table */
    uint16_t watch;    /* index into fleet.watches + 1; 0 for none */
    uint16_t reporters[QUORUM];
    uint16_t hold_s; /* from the member's record */
    uint8_t reporters_n;
    uint8_t crashes_n;       /* as in struct hs_topo_node */
    uint8_t state;           /* enum member_state */
    bool is_suspected : 1;   /* the member is in fleet.suspects */
    bool is_gone : 1;        /* the member's host has refused a connection during this suspicion */
    bool is_shared : 1;      /* the suspicion is the status of the entry, and no mere doubt */
    bool came_suspected : 1; /* the suspicion began before this process could hear of it */
    bool owes_reports : 1;   /* reports of other observers wait to be relayed */
    bool is_throttled : 1;   /* from the member's record */
    bool leaves_after_grace : 1; /* from the member's record */
    bool is_displaced : 1;       /* another node has answered at the address of this record */
    bool is_reporter : 1;        /* the member may be in another member's `reporters` */
    bool fell_silent : 1;        /* the last verdict followed a silence of the undrained member */
    bool keeps_resetting : 1;    /* the current process follows the second such verdict */
    bool is_witness : 1;   /* its process was trusted before this node's restart (restarts.c) */
    bool is_inherited : 1; /* this process may know the member only from checkpoints */
    bool is_excused : 1;   /* its host has refused a connection, which a restart may explain */
};

/* A member with which this node has a link, or wants a link. */
struct watch {
    int64_t wanted_until;
    int64_t dials_at;   /* a new link is not replaced before this time */
    int64_t refused_at; /* start of the last dial if that was refused, or 0 */
    int64_t closes_at;  /* deadline for the peer to close the outbound link, or 0 */
    uint16_t node;
    bool has_missed; /* the pending request is overdue */
};

/* This node's own health, and the hold that follows repeated failures (own_health.c). */
struct own_health {
    uint32_t score;
    uint32_t bad_beats_n;   /* in a row, in which this node was unhealthy or split off */
    uint32_t apart_beats_n; /* in a row, in which only unhealthy neighbours replied, and in time */
    bool is_unhealthy;
    int64_t refutes_until;      /* bad health delays no refutation until then */
    int64_t troubled_until;     /* a verdict about this node is believed until then */
    int64_t stalled_until;      /* the same, if the trouble is a stall */
    uint64_t suspected_version; /* the last record of this node that was suspected, */
    int64_t suspected_at;       /* and when this node first heard of that */
    uint64_t counted_version;   /* verdicts up to this version do not count as failures */
    int64_t failed_at;          /* the last verdict that counted, or 0 */
    int64_t steady_at;          /* the end of the hold, or 0 */
    int64_t announced_at;       /* steady_at as of the current record */
    /* For the health report: when the last troubles began, and when the last stalls ended. The
     * newest come first. */
    int64_t troubles_at[HS_TOPO_TROUBLES], stalls_at[2];
};

/* The first two belong to a round over the seeds (join.c). */
enum target_kind { TARGET_SEED, TARGET_REFERRAL, TARGET_CONTACT, TARGET_MEET };

/* A connection to an address whose member is not known yet (attempts.c). */
struct attempt {
    uint16_t node; /* a placeholder; SELF if the element is unused */
    enum target_kind kind;
    struct hs_seed target;
    struct hs_node_id peer; /* zeros until the peer has answered */
    int64_t started_at;
    bool is_repeated; /* the placeholder waits for its next dial */
};

struct join {
    struct hs_seed seeds[HS_SEEDS_MAX], referrals[REFERRALS_MAX];
    uint32_t seeds_n, referrals_n;
    bool knows_seeds; /* every name in `join` is resolved */
    struct hs_topo_seeds results;
    bool has_other_seed;         /* the current round has found a seed to wait for */
    bool is_seed;                /* the current round has found this node */
    bool has_found_itself;       /* any round has */
    uint32_t seed_ix, untried_n; /* the current round */
    uint32_t group_ix, contact_ix;
    int64_t round_at, round_pause_ms, contacts_at, contacts_pause_ms;
    int64_t seeds_at; /* no seed is tried before this time */
    struct attempt attempts[ATTEMPTS_MAX];
};

/* The wait for the fleet's member list (list.c). */
struct list_wait {
    int64_t started_at;
    int64_t table_at;   /* when a neighbour's whole table had arrived, or 0 */
    int64_t peer_until; /* a peer that may have the list is reachable until then */
    int64_t founds_at;  /* when this node may declare its own list complete */
    int64_t requested_at;
    uint32_t awaited_n; /* contacts that were awaited at the start */
    int64_t current_at; /* when the checkpoint's list was current; 0 without a complete list */
    int64_t peers_restart_until; /* a contact that refuses may be part of this node's rollout */
};

/* This node's own planned restart (restarts.c). */
struct restart {
    bool is_catching_up;   /* this process has a checkpoint, and no neighbour's table yet */
    bool awaits_witness;   /* no witness has accepted this process's settings yet */
    bool is_rejected;      /* a TLS handshake with a witness has failed */
    bool has_excused;      /* a member's refusal has been excused */
    bool was_linked;       /* when the last restart was announced */
    int64_t stopped_at;    /* when the checkpoint was written */
    int64_t resumed_at;    /* the first review with the checkpoint, or 0 */
    int64_t excuses_until; /* a grace that began while no process ran may last until then */
};

enum address_standing {
    ADDRESS_SETTLED, /* a member has connected to the address, or no route has chosen it */
    ADDRESS_GUESSED, /* from the route towards a seed */
    ADDRESS_ASSUMED, /* a link to a member has started in the address's network */
};

/* The request that neighbours connect to this node (address_proof.c). A move resets it. */
struct address_test {
    char proposed_ip[HS_IP_LEN]; /* the daemon prefers this address, or "" */
    enum hs_address_source proposed_source;
    char link_ip[HS_IP_LEN]; /* another address from which a working link has started, or "" */
    int64_t requests_at;     /* 0 before the first request */
    uint32_t requests_n;
    uint32_t second_ix; /* the next second choice to test */
    bool has_witness;   /* a member on another host could have connected */
    bool is_agreed;     /* by a neighbour */
    enum hs_address_test outcome;
};

struct own_address {
    char ip[HS_IP_LEN]; /* the address of this host that the node has chosen */
    enum hs_address_source source;
    enum address_standing standing;
    bool is_announced;         /* cluster-announce-ip overrides `ip` */
    char routed_ip[HS_IP_LEN]; /* the kernel's source address in the network of a guess */
    char lost_ip[HS_IP_LEN];   /* the last working address that has left the host */
    char candidates[CANDIDATES_MAX][HS_IP_LEN]; /* may include `ip`; the best comes first */
    uint32_t candidates_n;
    int64_t moved_at; /* when `ip` last changed */
    struct address_test test;
};

struct successor {
    uint16_t node; /* SELF for none */
    bool is_due;   /* look for a nearer successor */
};

/* The search for living members (search.c). */
struct search {
    int64_t started_at;
    uint32_t silent_n;  /* members that have missed a reply */
    uint32_t reached_n; /* successful dials */
};

/* The next member of this node's zone (zone_link.c). */
struct zone_link {
    int64_t chosen_at;
    uint16_t node;        /* SELF for none */
    bool is_large;        /* the zone can spread a record by itself */
    uint16_t adjacent[4]; /* the trusted members next to this node on ring 0, and in its zone */
    uint8_t unlinked_n;   /* beats in a row in which one of those members had no link */
};

/* A CLUSTER RESET that waits for the member's leave (fleet_commands.c). */
struct waiting_reset {
    struct hs_cmd_reset cmd;
    uint64_t token;
    bool is_set;
};

struct fleet {
    enum hs_own_standing standing;
    int64_t contact_at;  /* see hs_topo.contact_ms */
    bool is_port_tested; /* see hs_core_port_is_tested() */
    struct member *members;
    uint16_t *suspects; /* the suspected members, by ascending past.lost_at */
    struct watch *watches;
    uint32_t suspects_n, watches_n;
    uint32_t counts[MEMBER_STATES];
    bool is_split;           /* at least half of the members are silent */
    bool doubts_reach;       /* see hs_topo.doubts_reach */
    bool doubts_await_table; /* see fleet_end_doubt() */
    bool has_loss;           /* a member was lost since the shunning was last reviewed */
    bool must_test_links;    /* the next review tests all links */
    int64_t review_at, reviewed_at;
    int64_t alarm_at;         /* when a suspicion last made this node test all links */
    int64_t relay_at;         /* when the waiting reports are relayed, or 0 */
    int64_t join_burst_until; /* see core_fleet_has_join_burst() */
    int64_t graces_end_at;    /* no restarting member's grace ends before this time */
    int64_t rebalance_at;
    int64_t unshuns_at; /* no loss ends the shunning before this time */
    uint32_t size_at_beat;
    struct search search;
    struct successor rings[RINGS];
    struct zone_link zone_link;
    struct own_health health;
    struct join join;
    struct list_wait list;
    struct restart restart;
    struct own_address address;
    struct waiting_reset waiting_reset;
    uint16_t linked[LINKED_MAX]; /* the last working neighbours (saved_contacts.c); SELF for none */

    bool is_reset;  /* by CLUSTER RESET, and no leave has followed */
    bool was_apart; /* this node has reaped members that probably ran, and none has returned */
    uint32_t rival; /* the last other process seen using this node's ID */
    bool has_outbid_twice; /* that process */
    uint32_t clones_n;
    bool was_removed;            /* the fleet removed this node, which has not rejoined yet */
    bool was_ever_removed;       /* as was_removed, but a rejoin does not clear it */
    bool is_rejected;            /* a TLS handshake has failed since this node last joined */
    bool is_leave_confirmed;     /* by another member, unless there was none */
    bool is_stopping;            /* the process exits once it has left the fleet */
    bool stops_in_service;       /* that stop did not follow a leave */
    bool is_unlisted, is_cloned; /* removed by the fleet; duplicate ID. Handled at step end. */
    int64_t released_at;         /* deadline of the DRAINING or LEAVING state */
    int64_t announced_at;        /* start of the LEAVING state */
    int64_t joined_at, sweep_at;
    int64_t carried_at;                /* when the last routine record came (change_tree.c) */
    int64_t poll_at;                   /* when their flow counts as stopped, or 0 */
    int64_t stalled_at, backlog_until; /* start of the last stall; end of its input backlog */
};

#endif
