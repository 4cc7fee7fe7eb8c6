/* session.h - a connection for the commands that outlast their node's restarts. */
#ifndef HEARSAYCTL_SESSION_H
#define HEARSAYCTL_SESSION_H

#include "ctl.h"

enum { RECONNECT_MS = 250 };

/* Starts zeroed, apart from the options. */
struct session {
    const struct options *options;
    struct server server;
    uint32_t connects_n; /* each attempt uses the next address */
    bool is_connected;
    bool is_waiting; /* the user has been told that the node does not answer */
};

/* Connects if necessary, and sends a command. Returns false if the node cannot answer now. A denial
 * of access ends the program. */
bool session_try(struct session *w, const char *const *words, size_t words_n,
                 struct hs_reply *reply);
/* The same for a command whose reply is an array. Any other reply ends the program. */
bool session_call(struct session *w, const char *const *words, size_t words_n,
                  struct hs_reply *reply);

/* The address of the last connection. */
const struct entry_point *session_entry(const struct session *w);

#endif
