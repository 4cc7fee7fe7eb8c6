/* coverage.h - establishes that the fence stops a server's clients, and lets its replicas pass.
 *
 * The rules see only sockets in the agent's network namespace. Behind a proxy or address
 * translation, replicas and clients share a source address. The agent therefore needs proof of
 * where the server's sockets are, and exempts each replica by its connection. The proof is the
 * server's process in the agent's namespace, or a socket that matches the agent's or a replica's
 * connection.
 */
#ifndef HEARSAY_AGENT_COVERAGE_H
#define HEARSAY_AGENT_COVERAGE_H

#include "replies.h"
#include "session.h"

enum place { PLACE_UNKNOWN, PLACE_HERE, PLACE_ELSEWHERE }; /* of the server's sockets */

struct coverage {
    enum place place;
    bool are_replicas_exempt;
    uint32_t replicas_n; /* at the last search for their connections */
    int64_t search_at;   /* the next search, unless the replicas change first */
    int64_t binds_at;
    uint64_t run; /* of the process whose addresses are known */
};

/* After a login. `pid` is the server's process, or 0. False: the session has failed. */
bool coverage_begin(struct coverage *c, struct session *s, pid_t pid);
/* After each INFO replication: updates f->replication, f->binds and f->state.flaw. False: the
 * session has failed. */
bool coverage_update(struct coverage *c, struct session *s, const struct info *replication,
                     struct facts *f);

/* Before the port of a demoted master opens: ends the connections on which the fence has held
 * replies back. Those replies may acknowledge writes that the new master lacks. */
void coverage_reset_waiting(struct session *s, const struct facts *f);

#endif
