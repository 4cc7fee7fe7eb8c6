/* entry.c - which node to ask and how to log in, from the command line and the environment. */
#include "ctl.h"

#include <stdlib.h>
#include <string.h>

enum { DEFAULT_PORT = 6379, FLEET_PORT = 7380 };

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

const char *entry_join_port(const char *host, const char *word, char out[HS_PASSWORD_LEN])
{
    if (word == NULL || word[0] == '\0' || word[strspn(word, "0123456789")] != '\0')
        return NULL;
    if (snprintf(out, HS_PASSWORD_LEN, "%s %s", host, word) >= HS_PASSWORD_LEN)
        die(EXIT_CANNOT_ASK, "the address is longer than %d bytes", HS_PASSWORD_LEN - 1);
    return out;
}

/* Options override a URL. The first URL with credentials applies to the whole list. */
static void take_url(struct options *o, const struct hs_endpoint *e)
{
    static struct hs_endpoint kept;
    o->use_tls = o->use_tls || e->uses_tls;
    if (kept.user[0] != '\0' || kept.password[0] != '\0')
        return;
    kept = *e;
    if (o->user == NULL && kept.user[0] != '\0')
        o->user = kept.user;
    if (o->password == NULL && kept.password[0] != '\0')
        o->password = kept.password;
}

/* -p overrides the environment's port, but must not contradict a port in -h. */
static void take_list(struct options *o, const char *list, uint16_t port, bool is_option)
{
    const char *source = is_option ? "--host" : "HEARSAY_ADDR", *rest = list;
    char shown[HS_ENDPOINT_TEXT_LEN];
    struct hs_endpoint e;
    do {
        const char *why = hs_endpoint_shift(&rest, DEFAULT_PORT, &e);
        if (why != NULL)
            die(EXIT_CANNOT_ASK, "%s '%s': %s", source, hs_redact(list, shown, sizeof(shown)), why);
        if (is_option && e.has_port && port != 0 && port != e.port)
            die(EXIT_CANNOT_ASK, "-h has port %u, but -p has port %u. Give only one port.", e.port,
                port);
        if (o->entries_n == ENTRIES_MAX)
            die(EXIT_CANNOT_ASK, "%s has more than %d addresses", source, ENTRIES_MAX);
        struct entry_point *entry = &o->entries[o->entries_n++];
        memcpy(entry->host, e.host, sizeof(entry->host));
        entry->port = port != 0 ? port : e.port;
        take_url(o, &e);
    } while (*rest != '\0');
}

void entry_choose(struct options *o, const char *hosts, uint16_t port)
{
    const char *from_environment = o->remote.socket_path == NULL ? variable("HEARSAY_ADDR") : NULL;
    if (hosts != NULL)
        take_list(o, hosts, port, true);
    else
        take_list(o, from_environment != NULL ? from_environment : "127.0.0.1", port, false);
    o->is_unaddressed =
        hosts == NULL && port == 0 && from_environment == NULL && o->remote.socket_path == NULL;
    if (o->password == NULL)
        o->password = variable("REDISCLI_AUTH");
}

static bool accepts(const struct options *o, const struct entry_point *e)
{
    struct server s;
    if (server_connect(&s, o, e) != 0)
        return false;
    server_close(&s);
    return true;
}

/* hearsayd checks the number of arguments before the login, so no other server gets a password. */
static bool lacks_hearsayd(const struct options *o, const struct entry_point *e)
{
    struct server s;
    struct hs_reply reply;
    if (server_connect(&s, o, e) != 0)
        return true;
    bool is_other = HS_REMOTE_CALL(&s.remote, &reply, "HEARSAY") == 0 &&
                    (reply_is_unknown_command(&reply) || hs_reply_starts(&reply, "NOAUTH"));
    server_close(&s);
    return is_other;
}

void entry_find_local(struct options *o)
{
    struct entry_point fleet = o->entries[0];
    fleet.port = FLEET_PORT;
    bool has_member = accepts(o, &fleet);
    if (has_member && lacks_hearsayd(o, &o->entries[0]))
        o->entries[0] = fleet;
    else if (!has_member && !accepts(o, &o->entries[0]))
        o->entries[o->entries_n++] = fleet; /* a command may wait for the start of either node */
}
