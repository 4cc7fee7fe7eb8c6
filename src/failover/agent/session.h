/* session.h - an observer's blocking connection to its local server.
 *
 * Errors: false. A problem that the operator can fix is logged once, until another one replaces it.
 */
#ifndef HEARSAY_AGENT_SESSION_H
#define HEARSAY_AGENT_SESSION_H

#include "agent_int.h"
#include "sockets.h"

#include "hearsay/session.h"

enum { SESSION_PROBLEM_LEN = 256 };

struct session {
    char known_ip[HS_IP_LEN];   /* where the server last answered; "" before that */
    struct addresses strangers; /* where other servers with the same port have answered since */
    struct server *server;
    bool uses_tls;
    int64_t deadline;
    struct listener listener; /* as the last session_open() found it; zeros: none */
    char problem[SESSION_PROBLEM_LEN];
    struct hs_session conn;
};

void session_init(struct session *s, struct server *server);
/* Connects, and waits for the answer to a PING. */
bool session_open(struct session *s);
bool session_log_in(struct session *s);
/* Waits for as long as the server stalls. The reply is valid until the next call. */
bool session_call(struct session *s, const char *const *words, size_t n, struct hs_reply *reply);
#define SESSION_CALL(s, reply, ...) \
    session_call(s, (const char *const[]){__VA_ARGS__}, \
                 sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *), reply)
/* Logs "Agent: the server on port N " and the text. Returns false. */
bool session_complain(struct session *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

#endif
