/* session.h - a conversation with one server: the login, pipelined requests and their replies.
 *
 * The monitor, the guard and the agent talk to servers through a session. The caller dials and
 * polls the session's transport. The session pairs each reply with its request.
 *
 * Threads: a session belongs to one thread.
 * Errors:  as in transport.h.
 */
#ifndef HEARSAY_SESSION_H
#define HEARSAY_SESSION_H

#include "hearsay/server_text.h"
#include "hearsay/transport.h"

enum {
    HS_SESSION_PENDING_MAX = 32, /* a further request is refused */
    HS_SESSION_WORDS_MAX = 20,
    HS_SESSION_ERROR_LEN = 128, /* longer errors are cut */
    HS_SESSION_UNASKED = -1,    /* `kind` of an unsolicited reply, such as the maxclients error */
};

/* What the caller needs in order to interpret a reply. */
struct hs_session_request {
    int kind, detail;
    struct hs_node_id about;
    bool is_login; /* set by hs_session_log_in() */
};

struct hs_session {
    struct hs_session_request pending[HS_SESSION_PENDING_MAX];
    uint32_t pending_ix, pending_n;
    char login_error[HS_SESSION_ERROR_LEN]; /* the refusal of the last AUTH, or "" */
    struct hs_transport transport;
};

void hs_session_init(struct hs_session *s, size_t reply_max);
/* Closes the transport, and forgets the requests and the login. */
void hs_session_close(struct hs_session *s);

/* These queue a request, also before the connection is open. False: the session or its transport
 * is full, and nothing is queued. */
bool hs_session_send(struct hs_session *s, const struct hs_session_request *q,
                     const struct hs_arg *args, size_t args_n);
bool hs_session_ask(struct hs_session *s, int kind, const char *const *words, size_t words_n);
#define HS_SESSION_ASK(s, kind, ...) \
    hs_session_ask(s, kind, (const char *const[]){__VA_ARGS__}, \
                   sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))
/* Queues AUTH. Returns false if the queue is full, or if user and password are both empty. */
bool hs_session_log_in(struct hs_session *s, int kind, const char *user, const char *password);
bool hs_session_is_pending(const struct hs_session *s, int kind);

/* After poll() has reported the transport: completes the connection, and returns 1 with the next
 * reply, which is valid until the next call. If no reply is ready, it sends what is queued and
 * returns 0. */
int hs_session_next(struct hs_session *s, struct hs_session_request *q, struct hs_reply *reply);

/* Explains an error reply as a clause with a remedy. `permission` is the command's ACL rule. True
 * if the cause lies in the credentials, the permissions or the server's mode. */
bool hs_session_explain(const struct hs_session *s, const struct hs_reply *error,
                        const char *command, const char *permission, char *out, size_t out_n);

bool hs_reply_contains(const struct hs_reply *r, const char *text);
/* Whether this client may not run the command. */
bool hs_reply_is_denial(const struct hs_reply *r);
/* Whether the error is temporary and affects every client, such as BUSY or LOADING. */
bool hs_reply_is_busy(const struct hs_reply *r);
/* An error as printable text, without echoed arguments and without a final period. */
void hs_reply_quote(const struct hs_reply *r, char out[HS_SESSION_ERROR_LEN]);

#endif
