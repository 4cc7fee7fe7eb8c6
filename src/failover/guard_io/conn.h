/* conn.h - one connection of the guard thread, and the commands that await their replies on it.
 */
#ifndef GUARD_IO_CONN_H
#define GUARD_IO_CONN_H

#include "hearsay/guard_io.h"
#include "hearsay/session.h"

#include <sys/queue.h>

/* Bytes kept of one reply; the rest is skipped. */
enum { GUARD_IO_REPLY_MAX = 16384, GUARD_IO_LIST_MAX = 8 * 1024 * 1024 };

enum use {
    USE_ASK,
    USE_TELL,
    USE_SILENT,
    USE_TRY_CLIENT,
    USE_TRY_BUS,
    USE_ADMISSION,
    USES
}; /* TELL: once, to a bus port */

enum asked {
    ASKED_AUTH,
    ASKED_AUTH_AGAIN, /* whether the next connection would be let in, too */
    ASKED_PING,
    ASKED_ERROR,     /* a PING whose reply is only shown, and is no evidence */
    ASKED_ANONYMOUS, /* a PING to a server that may not receive the credentials */
    ASKED_INFO,
    ASKED_MORE,          /* an INFO section, reported with the next ASKED_INFO */
    ASKED_INFO_ALL,      /* all sections that guards use */
    ASKED_INFO_SETTINGS, /* the same, and the settings were requested just before */
    ASKED_CONFIG,
    ASKED_CONFIG_LAST, /* completes a full set of settings */
    ASKED_NODES,
    ASKED_USERS,
    ASKED_SAVE, /* CLUSTER SAVECONFIG */
    ASKED_HELLO,
    ASKED_GUARD,
    ASKED_LEASE,
    ASKED_ORDER,
    ASKED_CLOCK, /* before an order that runs out */
    ASKED_SWITCH,
    ASKED_RIGHT, /* to give that order */
};

struct conn {
    enum use use;
    hs_ix node;
    uint32_t life;
    bool up;        /* the connection was established; stays set after the close */
    bool closed;    /* freed after the events at hand */
    bool wants_out; /* epoll is asked for room to send */
    bool has_replied;
    uint64_t digest, login; /* of the settings in the replies so far */
    bool has_config_error;  /* in one of those replies */
    uint32_t redis_version; /* 0 until a reply on this connection has shown the version */
    int64_t users_asked_at;
    int64_t asked_at; /* no request that awaits its reply was sent earlier */
    int64_t since;    /* it was dialed; then: it came up */
    bool is_due;      /* in the list of those that are */
    LIST_ENTRY(conn) entry;
    int64_t heard;             /* the last answer, or when one was waited for again */
    struct hs_channel channel; /* to a guard */
    struct hs_session session; /* the kind of a request is an enum asked */
};

#endif
