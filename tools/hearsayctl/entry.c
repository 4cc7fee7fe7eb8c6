/* entry.c - which node to ask and how to log in, from the command line, the environment and the
 * host's address file.
 *
 * The choice never depends on which ports answer. A command would otherwise reach a Redis server on
 * the same host whenever the member restarts.
 */
#include "ctl.h"

#include "hearsay/text_file.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { DEFAULT_PORT = 6379, ADDRESS_FILE_MAX = 4096 };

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
static void take_list(struct options *o, const char *source, const char *list, uint16_t port)
{
    const char *rest = list;
    bool is_option = source[0] == '-';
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

/* The first line of the file, or this host without the file. */
static void take_address_file(struct options *o)
{
    struct hs_buffer text = {0};
    int err = hs_text_file_read(ADDRESS_FILE, ADDRESS_FILE_MAX, &text);
    if (err != 0 && access(ADDRESS_FILE, F_OK) == 0)
        die(EXIT_CANNOT_ASK, "cannot read " ADDRESS_FILE ": %s. Name the node with -p",
            strerror(-err));
    if (text.n > 0)
        text.p[strcspn(text.p, "\r\n")] = '\0';
    take_list(o, ADDRESS_FILE, text.n > 0 ? text.p : "127.0.0.1", 0);
    hs_buffer_free(&text);
}

void entry_choose(struct options *o, const char *hosts, uint16_t port)
{
    const char *from_environment = o->remote.socket_path == NULL ? variable("HEARSAY_ADDR") : NULL;
    if (hosts != NULL)
        take_list(o, "--host", hosts, port);
    else if (from_environment != NULL)
        take_list(o, "HEARSAY_ADDR", from_environment, port);
    else if (port != 0 || o->remote.socket_path != NULL)
        take_list(o, "--port", "127.0.0.1", port);
    else
        take_address_file(o);
    if (o->password == NULL)
        o->password = variable("REDISCLI_AUTH");
}
