/* session.c - reconnects to a node, and tells the user once that it waits. */
#include "session.h"

#include "hearsay/catalog.h"

static void report_wait(struct session *w, const char *why)
{
    if (!w->is_waiting)
        fprintf(stderr, "hearsayctl: waiting for %s: %s\n", w->server.address, why);
    w->is_waiting = true;
}

static bool is_temporary(const struct hs_reply *reply)
{
    return hs_reply_starts(reply, "ERR " HS_CATALOG_NO_LIST) ||
           hs_reply_starts(reply, "ERR max number of clients") ||
           hs_reply_starts(reply, "ERR out of memory") ||
           hs_reply_starts(reply, "ERR replies that other clients have not read");
}

const struct entry_point *session_entry(const struct session *w)
{
    return &w->options->entries[(w->connects_n - 1) % w->options->entries_n];
}

bool session_try(struct session *w, const char *const *words, size_t words_n,
                 struct hs_reply *reply)
{
    const struct options *o = w->options;
    struct server *s = &w->server;
    int err =
        w->is_connected ? 0 : server_connect(s, o, &o->entries[w->connects_n++ % o->entries_n]);
    *reply = (struct hs_reply){.type = HS_REPLY_NIL, .text = ""};
    if (err == 0 && !w->is_connected && o->password != NULL)
        err = hs_remote_auth(&s->remote, o->user, o->password, reply);
    if (err == 0 && !is_temporary(reply)) {
        server_require_login(s, o, reply);
        err = hs_remote_call(&s->remote, words, words_n, reply);
    }
    w->is_connected = err == 0 && !is_temporary(reply);
    if (!w->is_connected) {
        report_wait(w, err != 0 ? s->remote.error : "the node cannot give the member list yet");
        server_close(s);
        return false;
    }
    server_require_access(s, reply);
    if (w->is_waiting)
        fprintf(stderr, "hearsayctl: %s answers\n", s->address);
    w->is_waiting = false;
    return true;
}

bool session_call(struct session *w, const char *const *words, size_t words_n,
                  struct hs_reply *reply)
{
    struct server *s = &w->server;
    if (!session_try(w, words, words_n, reply))
        return false;
    server_require_success(s, reply);
    if (reply->type != HS_REPLY_ARRAY)
        die(EXIT_CANNOT_ASK, "%s sent a malformed reply to %s %s", s->address, words[0], words[1]);
    return true;
}
