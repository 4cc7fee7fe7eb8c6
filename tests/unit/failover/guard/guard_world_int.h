/* guard_world_int.h - what the files of the guards' world share. */
#ifndef GUARD_WORLD_INT_H
#define GUARD_WORLD_INT_H

#include "guard_world.h"

enum { FAILED_MS = 20000, FIRST_PORT = 7000 };

#define WORLD_IP "10.0.0.1"

enum happening {
    TICK,
    HEARD,
    ARRIVES,
    QUESTION,
    CONNECT,
    VIEW,
    ELECTED,
    START,
    COPY,
    MISSED,
    CHILD_EXITS
};

struct occurrence {
    int64_t at;
    uint64_t seq;
    struct occurrence *next_spare;
    enum happening what;
    int guard, node; /* node: a server, or another guard */
    struct hs_guard_event event;
    struct hs_guard_info info;
    struct hs_guard_question question;
    struct hs_guard_answer answer;
    enum hs_guard_action_type action;
    uint64_t run;
    bool with_data, with_settings, with_listing, reconnect;
};

/* guard_world.c */
void world_push(struct world *w, struct occurrence o, int64_t delay);
int64_t world_delay(struct world *w); /* of a message, drawn */
void world_hear(struct world *w, int guard, int server, struct hs_guard_event e, int64_t after);
void world_breach(struct world *w, const char *what, int node);

/* guard_world_checks.c */
bool world_guard_works(const struct world *w, int i);
/* Whether most masters vote. seen: only those count that answer guards. */
bool world_voters_ok(const struct world *w, bool seen);
void world_remember(struct world *w);
bool world_is_linked(const struct world *w, const struct server *s);
int64_t world_written(const struct world *w, const struct server *s);
bool world_was_voted_about(const struct world *w, const struct server *m);
/* Whether a Redis replica would ignore an order because of its last election. */
bool world_is_barred(const struct world *w, const struct server *r);
void world_check_order(struct world *w, int guard, int replica);

/* guard_world_servers.c */
void world_copy(struct world *w, int master, uint64_t run);
void world_elected(struct world *w, int replica);
void world_child_exits(struct world *w, int server);
void world_missed(struct world *w, int master, uint64_t run);

/* guard_world_replies.c */
void world_arrives(struct world *w, struct occurrence *o);

/* guard_world_guards.c */
void world_show(struct world *w, uint32_t within_ms);            /* a new view, to all guards */
void world_look(struct world *w, int guard);                     /* it sees one */
hs_ix world_place(const struct world *w, int guard, int server); /* its index at that guard */
/* Whether the guard knows the replica under its present master. */
bool world_is_in_view(const struct world *w, int guard, int replica);
void world_step(struct world *w, int guard, struct hs_guard_event *e);
void world_question(struct world *w, struct occurrence *o);
void world_heard(struct world *w, struct occurrence *o);
void world_reconnect(struct world *w, int guard);

#endif
