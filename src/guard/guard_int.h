/* guard_int.h - what the files of this room share.
 *
 * A master on which there was a sign of trouble is a suspect: it has a look, which
 * gathers evidence until it is alive, replaced, or left to the servers. Of the suspects
 * that are known to be dead one at a time has the turn: the other guards are asked, its
 * replica is told, and the next follows when the winner is seen.
 */
#ifndef HEARSAY_GUARD_INT_H
#define HEARSAY_GUARD_INT_H

#include "hearsay/guard.h"

#include <string.h>

enum {
    GUARD_TICK_MS = 100,  /* a tick at least so often, or the process stood still */
    GUARD_STALL_MS = 500, /* then what was gathered is too old: it is gathered anew */
    GUARD_UNSURE_MS = 1000,
    GUARD_LOOK_MS = 3000,   /* a child that saves keeps connections open for 2.3 s */
    GUARD_REFUSALS = 2,     /* in a row, of each port */
    GUARD_FRESH_MS = 200,   /* what was known before is looked at anew */
    GUARD_SILENT_MS = 2000, /* the same of silence, which takes most of a second to show */
    GUARD_CLOSING_MS = 60,  /* a process that ends may accept for so long */
    GUARD_DOWN_MS = 25000,  /* a master that refuses clients is asked about it every ten seconds */
    GUARD_EMPTY_MS = 60000, /* after so long a master may stay empty */
    GUARD_ACCEPTS_MS = 100, /* so long: it lives; a process that ends may do it for a moment */
    GUARD_FENCE_MS = 1000,  /* between questions whether its host is off */
    GUARD_ANSWER_MS = 30,   /* so long a replica's word is waited for */
    GUARD_PARTED_MS = 2000, /* so long a replica may have been without its master */
    GUARD_VOTER_MS = 2000,  /* servers do not vote at once after their start */
    GUARD_PING_MS = 300,    /* voters are asked anew */
    GUARD_HEARD_MS = 1000,  /* who has said nothing for so long may not vote */
    GUARD_RANK_MS = 25,     /* a guard leaves each one before it so much time to begin */
    GUARD_ASK_MS = 2,       /* who was unsure is asked again */
    GUARD_TURN_MS = 60,     /* without a majority the turn is given up for another */
    GUARD_SLOW_MS = 300,    /* if one has not answered at all: it may be busy */
    GUARD_LEASE_MS = 500,   /* a grant ends by itself: its holder may be dead */
    GUARD_RENEW_MS = 150,
    GUARD_WIN_MS = 2000, /* an election that lasts longer is lost, or left alone */
    GUARD_NEAR_MS = 500, /* a replica on another host than its master is waited for */
    GUARD_MEET_MS = 1000,
    GUARD_KNOWN_MS = 1000, /* a new role reaches one more member in so long */
    GUARD_KNOWN_MAX_MS = 60000,
    GUARD_LOST_TIMEOUTS = 4,                 /* replicas do not stand again before */
    GUARD_VOTE_TIMEOUTS = 2,                 /* nor do voters vote about the same node */
    GUARD_AGAIN_MS = 3000,                   /* but these do, if told again */
    GUARD_ACTS_MAX = 1024,                   /* remembered of a minute; the setting's upper bound */
    GUARD_TURN_ROOM = 2 * HS_GUARDS_MAX + 8, /* actions of one turn */
};

/* What is known of a suspect. Moments are monotonic ms, 0 for none. */
struct look {
    int64_t since, ended; /* first sign; end of the silent connection */
    int64_t known;        /* that its process has ended */
    int64_t checked;      /* the same, once more: 0 while it is looked at anew */
    int64_t renewed;      /* it began anew: all has to be shown again */
    int64_t try_at;
    int64_t fence_at;                  /* next question whether its host is off */
    int64_t others_at, others_since;   /* the other guards: next question; asked since, */
    uint32_t others_silent;            /* bits: they do not reach it either */
    bool is_off;                       /* so it is said */
    bool is_empty;                     /* it lives, without its data: back.c */
    int64_t retry_at;                  /* the turn is not for it before */
    int64_t accepted;                  /* since when new connections are */
    uint8_t refused[2], unanswered[2]; /* in a row, of client port and bus port */
    enum hs_guard_hold held;           /* told last */
};

struct node {
    struct hs_guard_node is;
    bool spoke;                   /* it told us itself what it is */
    bool seen;                    /* in this view */
    bool is_failed;               /* by the servers' own verdict */
    hs_ix next_replica, replicas; /* of the same master; of this one */
    hs_ix suspect;                /* its place among the suspects */
    int64_t replica_since;        /* 0: as long as we know it */
    int64_t follows_since;        /* this master: the same */
    bool has_copy;                /* a replica: of what its master has, however old by now */
    bool was_copying;             /* when it was without its link, and has not had it since */
    int64_t answered, back;       /* anything, 0 if the connection ended; after it had been gone */
    int64_t heard;                /* the same, whatever ended since */
    int64_t met;                  /* when it was asked whether it is a guard */
    int64_t alive;                /* a look ended well */
    int64_t blocked;              /* until then nothing is done about it */
    struct hs_guard_info info;
    int64_t info_at, data_at;  /* data: when it last spoke of it */
    int64_t gone, reborn;      /* a master: its silent connection ended; another process answers */
    int64_t cut;               /* the same, and none stands since */
    bool dead_told;            /* that its process has ended: the same */
    int64_t offset, offset_at; /* a master: its writes, looked at every two seconds; */
    int64_t due_offset;        /* those before that, which its replicas have if they keep up */
    int64_t downs, refused_at; /* it said last; when it said more than before */
    int64_t crashed_at;        /* first sign of a proven crash; 0 once it answers again */
    bool denied, is_quiet, downs_known;
    struct look look;
};

struct peer { /* another guard */
    hs_ix node;
    bool up, acts, is_hindered;
    int64_t heard;
    uint32_t guards; /* it knows */
    char zone[HS_GUARD_ZONE_LEN];
};

enum turn_stage { TURN_NONE, TURN_ASKING, TURN_ORDERED };

struct turn { /* ours */
    enum turn_stage stage;
    hs_ix master, replica;
    int64_t since, known; /* the look's, which may have ended */
    int64_t began, asked, agreed, told, polled;
    uint32_t agree, heard; /* bits: peers; heard: those that said anything */
};

struct switchover { /* an operator's */
    bool runs;
    struct hs_node_id master, replica;
    int64_t began, told, polled;
    int64_t offset; /* of the master's writes after it began; -1: not said yet */
};

struct lease {    /* what we granted, to ourselves too */
    hs_ix holder; /* HS_NIL: nobody */
    hs_ix master;
    int64_t until;
};

struct hs_guard {
    struct hs_guard_conf conf;
    int64_t now;
    int64_t ran;     /* when what connections show was last looked at */
    int64_t stalled; /* until then our word counts for nothing */
    uint32_t nodes_max, nodes_n;
    hs_ix vacant; /* no place before it is */
    struct node *nodes;
    hs_ix *buckets; /* by id; open addressing */
    uint32_t buckets_n;
    hs_ix *suspects;
    uint32_t suspects_n;
    struct peer peers[HS_GUARDS_MAX];
    uint32_t peers_n;
    struct hs_node_id known[HS_GUARDS_MAX]; /* guards, as an earlier life left them */
    uint32_t known_n;
    struct turn turn;
    struct switchover switchover;
    struct lease lease;
    int64_t free_at;  /* when the last grant ended */
    uint32_t to_free; /* bits: peers whose grant we do not need any more */
    int64_t meet_at;
    enum hs_guard_zoning zones, zones_told; /* as seen last; as told last */
    uint32_t zones_lasted;                  /* looks that saw the same */
    hs_ix self;
    bool has_view, is_monitoring;
    uint32_t members_n;
    int64_t ended;   /* the last silent connection to a master */
    int64_t pinged;  /* when the voters were asked */
    bool ping_now;   /* they have to be */
    hs_ix ping_next; /* who of them is still to be asked */
    struct hs_guard_pause pause;
    int64_t pause_until;
    bool pause_is_saved;          /* by an earlier life: its clock may have jumped since */
    int64_t acts[GUARD_ACTS_MAX]; /* moments of orders, a ring */
    uint32_t acts_n;
    int64_t due;
    struct hs_guard_actions *out; /* of this step */
};

static inline int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* ---- actions.c ---- */
static inline bool has_room(const struct hs_guard *g, uint32_t n)
{
    return g->out->n + n <= HS_GUARD_ACTIONS_MAX;
}

/* The action to be filled in. There must be room. */
struct hs_guard_action *guard_act(struct hs_guard *g, enum hs_guard_action_type type, hs_ix node);
/* One about a suspect; left out if there is no room. */
void guard_note(struct hs_guard *g, enum hs_guard_note note, hs_ix master, enum hs_guard_hold hold);

/* ---- nodes.c ---- */
struct node *guard_node(struct hs_guard *g, hs_ix ix, enum hs_guard_kind kind); /* or NULL */
hs_ix guard_node_add(struct hs_guard *g, const struct hs_node_id *id); /* HS_NIL: no place */
void guard_node_remove(struct hs_guard *g, hs_ix ix);
/* Whether this replica said last that its link to its master is up. */
bool guard_is_linked(const struct hs_guard *g, const struct node *r);
/* Whether this replica follows another member than the view says, which is behind then. */
bool guard_has_moved(const struct hs_guard *g, const struct node *r);

/* ---- view.c ---- */
void guard_view(struct hs_guard *g, const struct hs_topo *t, const struct hs_topo *guards);

/* ---- suspects.c ---- */
void guard_suspect(struct hs_guard *g, hs_ix ix);
void guard_clear(struct hs_guard *g, hs_ix ix);

/* ---- looks.c ---- */
void guard_look_event(struct hs_guard *g, const struct hs_guard_event *e);
/* Whether it is dead as of now; if that was found a while ago, it is looked at again. */
bool guard_is_dead(struct hs_guard *g, hs_ix ix);
/* Whether we have tried new connections to both its ports, and got no answer. */
bool guard_is_silent(const struct hs_guard *g, hs_ix master);
/* What is due about suspects. */
void guard_look(struct hs_guard *g);
/* After a standstill nothing that was counted holds. */
void guard_forget_looks(struct hs_guard *g);

/* ---- fence.c ---- */
/* It is silent, and no replica hears it. */
void guard_fence(struct hs_guard *g, hs_ix ix);
void guard_fence_answer(struct hs_guard *g, uint32_t peer, enum hs_guard_word word, hs_ix master);

/* ---- back.c: masters that came back without their data ---- */
void guard_informed(struct hs_guard *g, hs_ix ix, const struct hs_guard_info *info);
/* Looks at it, if its process ended and another one has nothing. */
void guard_suspect_empty(struct hs_guard *g, hs_ix ix);
/* The look's evidence, as of now. */
enum back { BACK_UNKNOWN, BACK_WELL, BACK_EMPTY };
enum back guard_back(const struct hs_guard *g, const struct node *master);
/* Whether this replica still has what such a master had when it ended. */
bool guard_kept_data(const struct node *master, const struct node *r);

/* ---- voters.c ---- */
void guard_ping_voters(struct hs_guard *g);
uint32_t guard_voters(const struct hs_guard *g, uint32_t *up);

/* ---- candidate.c ---- */
/* Why nothing may be done about this master now; with who would be told. */
enum hs_guard_hold guard_hold(const struct hs_guard *g, hs_ix master, hs_ix *replica);
/* The same of the switchover at hand, as far as it is the replicas' affair. */
enum hs_guard_hold guard_hold_switch(const struct hs_guard *g, hs_ix master, hs_ix *replica);

/* ---- peers.c ---- */
uint32_t guard_peer_place(const struct hs_guard *g, hs_ix node); /* peers_n for none */
void guard_peer_lost(struct hs_guard *g, hs_ix node);
/* A new member: perhaps we knew it as a guard. */
void guard_peer_back(struct hs_guard *g, hs_ix node);
void guard_meet(struct hs_guard *g);
uint32_t guard_quorum(const struct hs_guard *g);
/* How many guards are to begin before us. */
uint32_t guard_rank(const struct hs_guard *g);
bool guard_is_before(const struct hs_guard *g, hs_ix peer);
/* Those of `peers` (bits) that are up. */
void guard_ask(struct hs_guard *g, enum hs_guard_verb verb, uint32_t peers, hs_ix master,
               hs_ix replica);

/* ---- answers.c ---- */
void guard_peer_event(struct hs_guard *g, const struct hs_guard_event *e);
void guard_peer_gone(struct hs_guard *g, hs_ix node);

/* ---- zones.c ---- */
/* Told when it has lasted, once. */
void guard_look_at_zones(struct hs_guard *g);

/* ---- questions.c ---- */
void guard_asked(struct hs_guard *g, const struct hs_guard_event *e);

/* ---- grants.c ---- */
/* Whether another than `who` has it. */
bool guard_is_taken(struct hs_guard *g, hs_ix who);
void guard_grant(struct hs_guard *g, hs_ix who, hs_ix master);
void guard_free(struct hs_guard *g, hs_ix who);
/* An order was given about it, by us or another. */
void guard_acted(struct hs_guard *g, hs_ix master, int64_t block_ms);
/* The same, but the replica did not win: it is told again later. */
void guard_not_elected(struct hs_guard *g, hs_ix master);
uint32_t guard_acted_n(const struct hs_guard *g);
int64_t guard_block_ms(const struct hs_guard *g);

/* ---- pause.c ---- */
bool guard_is_paused(const struct hs_guard *g);
void guard_pause_heard(struct hs_guard *g, const struct hs_guard_pause *p);
void guard_pause_event(struct hs_guard *g, const struct hs_guard_pause *p, bool is_saved);
void guard_pause_tell(const struct hs_guard *g, struct hs_guard_pause *out);
void guard_pause_end(struct hs_guard *g);

/* ---- switchover.c ---- */
void guard_switch_event(struct hs_guard *g, const struct hs_guard_event *e);
void guard_switch(struct hs_guard *g);

/* ---- turn.c ---- */
void guard_turn(struct hs_guard *g);
void guard_turn_answer(struct hs_guard *g, uint32_t peer, enum hs_guard_word word, hs_ix master);
void guard_turn_ordered(struct hs_guard *g, hs_ix replica, bool ok);
/* Nobody was told. */
void guard_turn_late(struct hs_guard *g, hs_ix replica);
/* Gives up what has not got as far as an order. */
void guard_turn_drop(struct hs_guard *g);
/* The same for a guard that comes before us; false if it has to wait. */
bool guard_turn_yield(struct hs_guard *g, hs_ix to);

#endif
