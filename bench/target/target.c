/* target.c - the control connection to the target, and the parsing of its replies. */
#include "target.h"

#include "hearsay/buffer.h"
#include "hearsay/server_text.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    CONNECT_MS = 4000,    /* enough for a SYN and two retransmissions */
    REPLY_MS = 20000,     /* a target under load can be slow */
    REPLY_MAX = 16 << 20, /* above CLUSTER NODES for the largest cluster */
};

static const char *hint(const struct target *t, int err)
{
    bool may_want_tls = !t->o->use_tls && (err == -ECONNRESET || err == -EPROTO);

    return may_want_tls ? ". Check that this is a client port, and whether it needs --tls" : "";
}

static bool dial(const struct target *t, struct hs_remote *r, char why[ERROR_TEXT_MAX])
{
    const struct options *o = t->o;
    char ip[NI_MAXHOST] = "";
    struct hs_remote_conf conf = {.host = ip,
                                  .port = (uint16_t)o->port,
                                  .tls = o->use_tls ? t->tls : NULL,
                                  .sni = o->sni,
                                  .peer_name = hs_remote_tls_peer_name(&o->tls, o->host, o->sni),
                                  .connect_ms = CONNECT_MS,
                                  .reply_ms = t->probe_ms > 0 ? t->probe_ms : REPLY_MS,
                                  .reply_max = REPLY_MAX,
                                  .stop = t->cancel};
    struct hs_reply reply = {.type = HS_REPLY_SIMPLE}, pong = {.text = ""};

    (void)getnameinfo(&t->address.any, address_len(&t->address), ip, sizeof(ip), NULL, 0,
                      NI_NUMERICHOST);
    int err = hs_remote_open(r, &conf);
    if (err == 0 && o->password != NULL)
        err = hs_remote_auth(r, o->user, o->password, &reply);
    else if (err == 0 && t->probe_ms > 0) /* the kernel accepts connections for a frozen process */
        err = hs_remote_call(r, (const char *const[]){"PING"}, 1, &pong);
    /* Protected mode and maxclients close the connection. */
    if (err == 0 && (hs_reply_starts(&pong, "DENIED") || hs_reply_starts(&pong, "ERR max")))
        reply = pong;
    /* REDISCLI_AUTH is often set for other servers. A node without a password needs none. */
    if (err == 0 && (reply.type != HS_REPLY_ERROR || hs_reply_starts(&reply, "ERR AUTH")))
        return true;
    if (err != 0)
        snprintf(why, ERROR_TEXT_MAX, "%s%s", r->error, hint(t, err));
    else
        snprintf(why, ERROR_TEXT_MAX, "%.*s", (int)reply.n, reply.text);
    hs_remote_close(r);
    return false;
}

/* Turns the connection into a stream. */
static bool release(struct hs_remote *r, struct stream *s, char why[ERROR_TEXT_MAX])
{
    struct ssl_st *ssl = r->conn.tls != NULL ? hs_tls_release(r->conn.tls, r->conn.fd) : NULL;
    bool ok = r->conn.tls == NULL || ssl != NULL;

    if (ok) {
        *s = (struct stream){.fd = r->conn.fd, .ssl = ssl};
        r->conn.fd = -1;
    } else {
        snprintf(why, ERROR_TEXT_MAX, "out of memory");
    }
    hs_remote_close(r);
    return ok;
}

bool target_dial(const struct target *t, struct stream *s, char why[ERROR_TEXT_MAX])
{
    struct hs_remote r;

    return dial(t, &r, why) && release(&r, s, why);
}

bool target_subscribe(const struct target *t, struct stream *s, const char *channel,
                      char why[ERROR_TEXT_MAX])
{
    struct hs_remote r;
    struct hs_reply reply;

    if (!dial(t, &r, why))
        return false;
    if (HS_REMOTE_CALL(&r, &reply, "SUBSCRIBE", channel) != 0)
        snprintf(why, ERROR_TEXT_MAX, "%s", r.error);
    else if (reply.type != HS_REPLY_ARRAY)
        snprintf(why, ERROR_TEXT_MAX, "%.*s", (int)reply.n, reply.text);
    else
        return release(&r, s, why);
    hs_remote_close(&r);
    return false;
}

/* Of the errors, the first one is kept: it belongs to the preferred address. A frozen
 * target is probed only once. */
static bool dial_any(struct target *t, const struct addrinfo *all, int family)
{
    char why[ERROR_TEXT_MAX];

    for (const struct addrinfo *a = all; a != NULL; a = a->ai_next) {
        if (a->ai_family != family || (t->probe_ms > 0 && t->control.was_accepted))
            continue;
        memcpy(&t->address, a->ai_addr, a->ai_addrlen);
        if (dial(t, &t->control, t->error[0] == '\0' ? t->error : why))
            return true;
    }
    return false;
}

static bool open_control(struct target *t, const struct options *o, uint32_t probe_ms)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *all;
    socklen_t len = sizeof(t->local);

    *t = (struct target){.o = o, .probe_ms = probe_ms, .cancel = &is_interrupted};
    if (o->use_tls || o->tls.cert_file != NULL) {
        t->tls = hs_remote_tls_create(&o->tls, t->error, sizeof(t->error));
        if (t->tls == NULL)
            return false;
    }
    int code = getaddrinfo(o->host, NULL, &hints, &all);
    if (code != 0) {
        snprintf(t->error, sizeof(t->error), "%s", gai_strerror(code));
        return false;
    }
    /* IPv4 comes first, because peers on IPv4 loopback need fewer descriptors. */
    bool is_open = dial_any(t, all, AF_INET) || dial_any(t, all, AF_INET6);
    freeaddrinfo(all);
    return is_open && getsockname(t->control.conn.fd, &t->local.any, &len) == 0;
}

bool target_open(struct target *t, const struct options *o)
{
    return open_control(t, o, 0);
}

int target_attach(struct target *t, const struct options *o)
{
    if (!open_control(t, o, CONNECT_MS))
        return refuse("cannot connect to %s port %u: %s", o->host, o->port, t->error);
    t->control.reply_ms = t->probe_ms = REPLY_MS;
    /* An ACL user needs no permission for INFO. */
    if (target_identify(t) == NULL && strncmp(t->error, "NOAUTH", 6) == 0)
        return refuse("cannot use %s port %u: %s Set REDISCLI_AUTH or use --pass.", o->host,
                      o->port, t->error);
    if (t->is_hearsay)
        target_await_founding(t);
    return 0;
}

void target_await_founding(struct target *t)
{
    enum { FOUNDED_S = 7, POLL_MS = 100 };

    for (struct hs_reply status; !is_interrupted; sleep_ms(POLL_MS)) {
        const char *info = TARGET_CALL(t, "INFO", "server");
        if (info == NULL || info_number(info, "uptime_in_seconds") >= FOUNDED_S ||
            !TARGET_ASK(t, &status, "HEARSAY", "STATUS", "MYSELF") ||
            reply_value(status, "fleet").n == 0 || reply_value(status, "has-list").number != 0)
            return;
    }
}

void target_close(struct target *t)
{
    hs_remote_close(&t->control);
    hs_remote_tls_destroy(t->tls);
    hs_keyring_destroy(t->keyring);
    free(t->reply);
}

bool target_secure_link(const struct target *t, struct stream *s, bool is_server)
{
    if (t->keyring != NULL)
        return stream_start_keyed(s, t->keyring, is_server);
    return !t->is_bus_tls || stream_start_tls(s, t->tls, is_server);
}

bool target_ask(struct target *t, struct hs_reply *reply, const char *const *words, size_t words_n)
{
    int err = hs_remote_call(&t->control, words, words_n, reply);

    if (err == -ENOTCONN || err == -ECONNRESET || err == -EPIPE) { /* idle clients may be closed */
        hs_remote_close(&t->control);
        if (!dial(t, &t->control, t->error))
            return false;
        err = hs_remote_call(&t->control, words, words_n, reply);
    }
    if (err != 0) {
        snprintf(t->error, sizeof(t->error), "%s%s", t->control.error, hint(t, err));
        hs_remote_close(&t->control);
        return false;
    }
    if (reply->is_cut)
        snprintf(t->error, sizeof(t->error), "the reply exceeds %d bytes", REPLY_MAX);
    else if (reply->type == HS_REPLY_ERROR)
        snprintf(t->error, sizeof(t->error), "%.*s", (int)reply->n, reply->text);
    return !reply->is_cut && reply->type != HS_REPLY_ERROR;
}

const char *target_call(struct target *t, const char *const *words, size_t words_n)
{
    struct hs_reply reply;

    if (!target_ask(t, &reply, words, words_n))
        return NULL;
    struct hs_reply array = reply;
    for (struct hs_reply element; hs_reply_shift(&array, &element);)
        reply = element;
    free(t->reply);
    t->reply = strndup(reply.n > 0 ? reply.text : "", reply.n);
    return t->reply;
}

struct hs_reply reply_value(struct hs_reply map, const char *key)
{
    for (struct hs_reply name, value; hs_reply_shift(&map, &name) && hs_reply_shift(&map, &value);)
        if (hs_reply_equals(&name, key))
            return value;
    return (struct hs_reply){.type = HS_REPLY_NIL, .text = ""};
}

double info_number(const char *info, const char *name)
{
    struct hs_arg value = hs_info_find((struct hs_arg){info, strlen(info)}, name);

    return value.n > 0 ? strtod(value.p, NULL) : 0;
}

/* A process on this machine counts only if it is the one that answers INFO. */
static pid_t find_process(const struct target *t, const char *info)
{
    char ours[HS_IP_LEN], theirs[HS_IP_LEN];
    bool is_local = address_is_ipv4_loopback(&t->address) ||
                    strcmp(address_ip(&t->local, ours), address_ip(&t->address, theirs)) == 0;
    pid_t pid = is_local ? proc_listening_on(t->o->port) : 0;

    return pid == (pid_t)info_number(info, "process_id") ? pid : 0;
}

const char *target_identify(struct target *t)
{
    /* All servers have redis_version, so that field comes last. */
    static const char *const fields[] = {"hearsay_version", "valkey_version", "redis_version"};
    const char *info = TARGET_CALL(t, "INFO");

    if (info == NULL)
        return NULL;
    t->is_hearsay = strstr(info, "\nserver_name:hearsay\r") != NULL;
    t->pid = t->o->target_pid != 0 ? (pid_t)t->o->target_pid : find_process(t, info);
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]) && t->version[0] == '\0'; i++) {
        struct hs_arg v = hs_info_find((struct hs_arg){info, strlen(info)}, fields[i]);
        if (v.n > 0)
            snprintf(t->version, sizeof(t->version), "%.*s %.*s", (int)strcspn(fields[i], "_"),
                     fields[i], (int)v.n, v.p);
    }
    hs_make_printable(t->version);
    return info;
}

uint32_t target_setting(struct target *t, const char *directive)
{
    const char *value = TARGET_CALL(t, "CONFIG", "GET", directive);

    return value != NULL ? (uint32_t)strtoul(value, NULL, 10) : 0;
}

bool target_is_fleet(struct target *t)
{
    t->error[0] = '\0';
    const char *name = TARGET_CALL(t, "CONFIG", "GET", "fleet");

    return name != NULL && name[0] != '\0';
}

static void count_member(const struct hs_nodes_line *line, struct members *m)
{
    const char *mark = line->id.hex + HS_ID_LEN - PEER_ID_MARK_LEN;

    m->suspected_n += (line->flags & HS_NODE_PFAIL) != 0;
    m->failed_n += (line->flags & HS_NODE_FAIL) != 0;
    if ((line->flags & HS_NODE_MYSELF) != 0) {
        m->id = line->id;
        m->has_master = line->has_master;
        m->has_slots = line->slots.n > 0;
        m->port = line->port;
        m->bus_port = line->cport;
    } else if ((line->flags & HS_NODE_HANDSHAKE) != 0) {
        m->handshake_n++;
    } else if (memcmp(mark, PEER_ID_MARK, PEER_ID_MARK_LEN) == 0) {
        m->emulated_n++;
    } else {
        m->real_n++;
    }
}

static bool is_hearsay(struct target *t)
{
    const char *info = TARGET_CALL(t, "INFO", "server");

    return info != NULL && strstr(info, "\nserver_name:hearsay\r") != NULL;
}

/* Writes a member of HEARSAY MEMBERS as a line of CLUSTER NODES. Only the target's bus port is
 * known, and a member that has left counts as failed. */
static void put_line(struct hs_buffer *out, struct hs_reply member, const char *own_id,
                     int64_t bus_port)
{
    struct hs_reply id = reply_value(member, "id"), ip = reply_value(member, "ip");
    struct hs_reply state = reply_value(member, "state"), address = reply_value(member, "address");
    const char *port = memrchr(address.text, ':', address.n);
    bool is_own = hs_reply_equals(&id, own_id);

    hs_buffer_printf(out, "%.*s %.*s:%ld@%d %smaster%s - 0 0 0 connected\n", (int)id.n, id.text,
                     (int)ip.n, ip.text, port != NULL ? strtol(port + 1, NULL, 10) : 0,
                     is_own ? (int)bus_port : 0, is_own ? "myself," : "",
                     is_own || hs_reply_equals(&state, "ok") ? ""
                     : hs_reply_equals(&state, "pfail")      ? ",fail?"
                                                             : ",fail");
}

/* Leaves the members in t->reply, as CLUSTER NODES would. */
static bool list_fleet(struct target *t, struct members *m)
{
    struct hs_reply reply;
    struct hs_buffer text = {0};

    if (!TARGET_ASK(t, &reply, "HEARSAY", "STATUS", "MYSELF"))
        return false;
    int64_t bus_port = reply_value(reply, "bus-port").number;
    m->handshake_n = (uint32_t)reply_value(reply, "handshakes").number;
    const char *own_id = TARGET_CALL(t, "CLUSTER", "MYID");
    if (own_id == NULL || !TARGET_ASK(t, &reply, "HEARSAY", "MEMBERS"))
        return false;
    for (struct hs_reply member; hs_reply_shift(&reply, &member);)
        put_line(&text, member, own_id, bus_port);
    free(t->reply);
    t->reply = text.failed || text.n == 0 ? NULL : strndup(text.p, text.n);
    hs_buffer_free(&text);
    return t->reply != NULL;
}

bool target_members(struct target *t, struct members *m)
{
    *m = (struct members){0};
    if (TARGET_CALL(t, "CLUSTER", "NODES") == NULL &&
        !(strstr(t->error, "cluster support disabled") != NULL && is_hearsay(t) &&
          list_fleet(t, m)))
        return false;
    struct hs_nodes_reader r = {.rest = {t->reply, strlen(t->reply)}};
    for (struct hs_nodes_line line; hs_nodes_next(&r, &line);)
        count_member(&line, m);
    if (r.error == NULL && m->id.hex[0] != '\0')
        return true;
    snprintf(t->error, sizeof(t->error), "the reply is not a list of nodes");
    return false;
}

bool target_usage(struct target *t, struct usage *u)
{
    const char *info;

    if (t->pid != 0)
        return proc_usage(t->pid, u);
    if ((info = TARGET_CALL(t, "INFO")) == NULL)
        return false;
    *u = (struct usage){.user_s = info_number(info, "used_cpu_user"),
                        .system_s = info_number(info, "used_cpu_sys"),
                        .rss_kb = (uint64_t)(info_number(info, "used_memory_rss") / 1024),
                        .peak_kb = (uint64_t)(info_number(info, "used_memory_peak") / 1024)};
    u->cpu_s = u->user_s + u->system_s;
    if (u->peak_kb < u->rss_kb) /* Redis reports the peak of its allocator */
        u->peak_kb = u->rss_kb;
    return true;
}
