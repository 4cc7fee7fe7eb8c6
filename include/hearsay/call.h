/* call.h - how a plug-in adds subcommands to HEARSAY, and answers them.
 *
 * The server does the rest for such a subcommand: arity, ACL, MULTI, HELP, COMMAND and statistics.
 *
 * Threads: a handler runs on the client's reactor, and must not block.
 * Errors:  error replies.
 * Memory:  a call, its arguments and its view are valid until the handler returns.
 */
#ifndef HEARSAY_CALL_H
#define HEARSAY_CALL_H

#include "hearsay/commands.h"
#include "hearsay/resp.h"

struct hs_call {
    const struct hs_arg *argv; /* begins with HEARSAY and the subcommand */
    size_t argc;
    const struct hs_published *view; /* a call never waits for the owner to publish a newer view */
    struct hs_resp_sink *out;        /* takes the reply */
};

/* Who may make a call. */
enum hs_call_access {
    HS_CALL_ADMIN,  /* users with @admin */
    HS_CALL_READ,   /* users with @read */
    HS_CALL_PEER,   /* users with @admin, and the peers of a guard or an agent */
    HS_CALL_SIGNED, /* anybody, because the handler checks a proof in the arguments */
};

struct hs_subcommand {
    const char *name; /* in lower case; NULL ends a table */
    int arity;        /* counts all of argv; negative: at least that many */
    const char *help; /* "usage: what it does"; the usage may be empty */
    void (*run)(struct hs_call *c);
    /* Gets only argv and argc. NULL means HS_CALL_ADMIN. */
    enum hs_call_access (*access)(const struct hs_call *c);
};

enum { HS_SUBCOMMANDS_MAX = 16 }; /* of all plug-ins together; asserted */
/* Call before the configuration is read. The table must stay valid. */
void hs_commands_add(const struct hs_subcommand *table);
/* Whether a server's command changes data. The name is as in INFO, such as "xgroup|create". */
bool hs_commands_is_write(struct hs_arg name);

/* ---- arguments; the first two are false for an argument that is missing ---- */

bool hs_call_is(const struct hs_call *c, size_t i, const char *word); /* in any case */
bool hs_call_int(const struct hs_call *c, size_t i, int64_t *out);
/* Copies at most n - 1 bytes, and returns buf. */
const char *hs_call_text(const struct hs_call *c, size_t i, char *buf, size_t n);

/* ---- replies, besides those to `out` ---- */

/* Appends to a text, which is the reply unless an error follows. */
void hs_call_printf(struct hs_call *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The text begins with the error's code, such as ERR. */
void hs_call_error(struct hs_call *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void hs_call_syntax_error(struct hs_call *c);

/* Makes the client wait, unless an error follows. Each turn of the reactor calls `poll`, until that
 * returns true with the reply. hs_net_wake() causes a turn. Returns false after an error reply. */
enum { HS_CALL_RESULT_LEN = 384 };
typedef bool hs_call_poll(bool *ok, char text[HS_CALL_RESULT_LEN]);
bool hs_call_defer(struct hs_call *c, hs_call_poll *poll);

/* ---- the connection and the node ---- */

/* This subcommand's memory for this connection. It begins as zeros, and lasts until RESET or the
 * close. `size` must not change. Returns NULL after an error reply. */
void *hs_call_state(struct hs_call *c, size_t size);
/* Records a failed login in ACL LOG. */
void hs_call_log_denial(struct hs_call *c);
/* Returns NULL after an error reply. End the report with hs_status_end(). */
struct hs_status_report *hs_call_health(struct hs_call *c);

#endif
