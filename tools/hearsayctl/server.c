/* server.c - a connection to one node, with errors that say what to do next. */
#include "ctl.h"

#include "hearsay/server_text.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#define FLEET_HINT "A fleet member usually has port 7380. The file " ADDRESS_FILE " sets a default."

enum { ERROR_LEN = 1024, RELEASE_LEN = 64 };

static void require_reply(const struct server *s, int err)
{
    const char *advice = "";
    if (err == -ETIMEDOUT && s->has_answered)
        advice = ". A long list may need a higher --timeout.";
    else if (err == -ECONNRESET && s->has_answered)
        advice = ". The node's log may have the reason.";
    else if (s->remote.conn.tls == NULL && (err == -ECONNRESET || err == -EPROTO))
        advice = ". Check that this is a client port, and whether it needs --tls.";
    if (err != 0)
        die(EXIT_CANNOT_ASK, "no reply from %s: %s%s", s->address, s->remote.error, advice);
}

/* REDISCLI_AUTH is often set for other servers. A node without a password needs none. */
static bool is_rejection(const struct hs_reply *reply)
{
    return reply->type == HS_REPLY_ERROR && !hs_reply_starts(reply, "ERR AUTH");
}

static bool has_outer_space(const char *text)
{
    size_t n = strlen(text);
    return n > 0 && (isspace((unsigned char)text[0]) || isspace((unsigned char)text[n - 1]));
}

/* host NULL: the Unix socket. */
static int connect_to(struct server *s, const struct options *o, const char *host, uint16_t port)
{
    struct hs_remote_conf conf = o->remote;
    s->has_answered = false;
    conf.host = host;
    conf.port = port;
    conf.peer_name = hs_remote_tls_peer_name(&o->tls, host, conf.sni);
    if (host != NULL) {
        conf.socket_path = NULL;
        hs_endpoint_text(host, port, s->address);
    } else {
        snprintf(s->address, sizeof(s->address), "%s", conf.socket_path);
    }
    return hs_remote_open(&s->remote, &conf);
}

int server_connect(struct server *s, const struct options *o, const struct entry_point *e)
{
    return connect_to(s, o, o->remote.socket_path == NULL ? e->host : NULL, e->port);
}

static void connect_to_entry(struct server *s, const struct options *o)
{
    char errors[1024] = "";
    int err = 0;
    for (const struct entry_point *e = o->entries; e < o->entries + o->entries_n; e++) {
        size_t n = strlen(errors);
        err = server_connect(s, o, e);
        if (err == 0)
            return;
        snprintf(errors + n, sizeof(errors) - n, "%s%s: %s", n > 0 ? "; " : "", s->address,
                 s->remote.error);
    }
    die(EXIT_CANNOT_ASK, "cannot connect to %s%s", errors,
        err == -ECONNREFUSED
            ? ". Name a running node with -h and -p, or in HEARSAY_ADDR. " FLEET_HINT
            : "");
}

/* Redis's own words for this fill a screen. */
static void require_admission(const struct server *s, const struct hs_reply *reply)
{
    if (reply->type == HS_REPLY_ERROR && hs_reply_starts(reply, "DENIED ") &&
        memmem(reply->text, reply->n, "is running in protected mode", 28) != NULL)
        die(EXIT_CANNOT_ASK,
            "%s denied access: in protected mode, it accepts clients only from its own host. Run "
            "hearsayctl there, or set 'requirepass' on that node.",
            s->address);
}

void server_require_login(const struct server *s, const struct options *o,
                          const struct hs_reply *reply)
{
    require_admission(s, reply);
    /* A server that does not know AUTH quotes the arguments in its error. */
    if (reply_is_unknown_command(reply))
        die(EXIT_CANNOT_ASK, "%s rejected the login: it has no AUTH command", s->address);
    if (is_rejection(reply))
        die(EXIT_CANNOT_ASK, "%s rejected the login: %.*s%s", s->address, REPLY_TEXT(*reply),
            has_outer_space(o->password) ? " The password begins or ends with white space." : "");
}

void server_open(struct server *s, const struct options *o, const char *host, uint16_t port)
{
    struct hs_reply reply;
    if (host == NULL)
        connect_to_entry(s, o);
    else if (connect_to(s, o, host, port) != 0)
        die(EXIT_CANNOT_ASK, "cannot connect to %s: %s", s->address, s->remote.error);
    if (o->password == NULL)
        return;
    require_reply(s, hs_remote_auth(&s->remote, o->user, o->password, &reply));
    server_require_login(s, o, &reply);
}

bool server_try_open(struct server *s, const struct options *o, const char *host, uint16_t port)
{
    struct hs_reply reply;
    if (connect_to(s, o, host, port) != 0)
        return false;
    if (o->password == NULL ||
        (hs_remote_auth(&s->remote, o->user, o->password, &reply) == 0 && !is_rejection(&reply)))
        return true;
    server_close(s);
    return false;
}

void server_close(struct server *s)
{
    hs_remote_close(&s->remote);
}

void server_require_access(const struct server *s, const struct hs_reply *reply)
{
    static const char *const denials[] = {"NOPERM", "DENIED", "ERR max number of clients"};
    if (reply->is_cut)
        die(EXIT_CANNOT_ASK, "the reply from %s is larger than %zu MiB", s->address,
            s->remote.conn.replies.max >> 20);
    if (reply->type != HS_REPLY_ERROR)
        return;
    if (hs_reply_starts(reply, "NOAUTH"))
        die(EXIT_CANNOT_ASK, "%s requires a password: set REDISCLI_AUTH or use --pass-file",
            s->address);
    require_admission(s, reply);
    for (size_t i = 0; i < sizeof(denials) / sizeof(denials[0]); i++)
        if (hs_reply_starts(reply, denials[i]))
            die(EXIT_CANNOT_ASK, "%s denied access: %.*s", s->address, REPLY_TEXT(*reply));
}

struct hs_reply server_try(struct server *s, const char *const *words, size_t words_n)
{
    struct hs_reply reply;
    require_reply(s, hs_remote_call(&s->remote, words, words_n, &reply));
    s->has_answered = true;
    server_require_access(s, &reply);
    return reply;
}

bool reply_is_unknown_command(const struct hs_reply *reply)
{
    return reply->type == HS_REPLY_ERROR && (hs_reply_starts(reply, "ERR unknown command") ||
                                             hs_reply_starts(reply, "ERR unknown subcommand"));
}

/* hearsayctl sends only valid syntax, so the node lacks what such an error is about. */
static bool is_about_syntax(const char *error)
{
    return strstr(error, "unknown subcommand") != NULL || strstr(error, "syntax error") != NULL ||
           strstr(error, "wrong number of arguments") != NULL;
}

/* Leaves "" unless the node is a hearsayd that tells this user its release. */
static void ask_release(struct server *s, char release[RELEASE_LEN])
{
    struct hs_reply info;
    struct hs_arg found = {.p = ""};
    if (HS_REMOTE_CALL(&s->remote, &info, "INFO", "server") == 0 && info.type == HS_REPLY_BULK)
        found = hs_info_find((struct hs_arg){.p = info.text, .n = info.n}, "hearsay_build");
    snprintf(release, RELEASE_LEN, "%.*s", (int)found.n, found.n > 0 ? found.p : "");
}

_Noreturn static void reject_other_server(const struct server *s)
{
    die(EXIT_CANNOT_ASK,
        "%s is not a hearsayd node. Point -h and -p at a guard or another hearsayd "
        "node. " FLEET_HINT,
        s->address);
}

/* A server checks permissions only for a command that it knows, so NOPERM is a proof too. */
int server_identify(struct server *s)
{
    struct hs_reply reply;
    int err = HS_REMOTE_CALL(&s->remote, &reply, "HEARSAY", "HELP");
    if (err != 0 || reply.type == HS_REPLY_ARRAY || hs_reply_starts(&reply, "NOPERM"))
        return err;
    server_require_access(s, &reply);
    reject_other_server(s);
}

void server_open_hearsayd(struct server *s, const struct options *o)
{
    server_open(s, o, NULL, 0);
    require_reply(s, server_identify(s));
}

void server_require_success(struct server *s, const struct hs_reply *reply)
{
    char error[ERROR_LEN], release[RELEASE_LEN];
    if (reply->type != HS_REPLY_ERROR)
        return;
    if (hs_reply_starts(reply, "ERR unknown command"))
        reject_other_server(s);
    reply_copy(reply, error, sizeof(error));
    const char *why = error + (hs_reply_starts(reply, "ERR ") ? strlen("ERR ") : 0);
    bool lacks_command = reply_is_unknown_command(reply);
    ask_release(s, release);
    bool differs = release[0] != '\0' && strcmp(release, hs_build_version) != 0;
    if (differs && is_about_syntax(why))
        die(EXIT_CANNOT_ASK,
            "%s runs hearsay %s, which lacks this command or one of its arguments, so nothing was "
            "done. This hearsayctl is %s. Leave out the newer argument, or upgrade that node.",
            s->address, release, hs_build_version);
    if (lacks_command)
        die(EXIT_CANNOT_ASK,
            "the hearsayd at %s lacks this command: it is too old, or was built without that "
            "plug-in",
            s->address);
    if (differs)
        die(EXIT_REFUSED, "%s refused: %s (that node runs hearsay %s, and this hearsayctl is %s)",
            s->address, why, release, hs_build_version);
    die(EXIT_REFUSED, "%s refused: %s", s->address, why);
}

struct hs_reply server_call(struct server *s, const char *const *words, size_t words_n)
{
    struct hs_reply reply = server_try(s, words, words_n);
    server_require_success(s, &reply);
    return reply;
}

void reply_fields(struct hs_reply map, const char *const *keys, size_t n, struct hs_reply *values)
{
    struct hs_reply name, value;
    for (size_t i = 0; i < n; i++)
        values[i] = (struct hs_reply){.type = HS_REPLY_NIL, .text = ""};
    /* The keys before `first` are found. Keys in the order of the reply need one comparison. */
    for (size_t first = 0;
         first < n && hs_reply_shift(&map, &name) && hs_reply_shift(&map, &value);) {
        size_t i = first;
        while (i < n && !hs_reply_equals(&name, keys[i]))
            i++;
        if (i < n)
            values[i] = value;
        first += i == first;
    }
}

struct hs_reply reply_field(struct hs_reply map, const char *key)
{
    struct hs_reply value;
    reply_fields(map, &key, 1, &value);
    return value;
}

void reply_copy(const struct hs_reply *reply, char *to, size_t size)
{
    struct hs_buffer b = hs_buffer_fixed(to, size);
    hs_buffer_put(&b, reply->text, reply->n);
}

void sleep_ms(int ms)
{
    poll(NULL, 0, ms);
}
