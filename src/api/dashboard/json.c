/* json.c - JSON that any reader takes, whoever chose the texts in it.
 *
 * It may also stand inside a <script> element, so nothing in it can end one.
 */
#include "dashboard_int.h"

#include "hearsay/tags.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Something stands before it in the same object or list. */
static void separate(struct hs_dashboard_text *out)
{
    if (out->n > 0 && strchr("{[:,\n ", out->p[out->n - 1]) == NULL)
        hs_dashboard_put(out, ",", 1);
}

void json_open(struct hs_dashboard_text *out, char bracket)
{
    separate(out);
    hs_dashboard_put(out, &bracket, 1);
}

void json_close(struct hs_dashboard_text *out, char bracket)
{
    hs_dashboard_put(out, &bracket, 1);
}

void json_key(struct hs_dashboard_text *out, const char *key)
{
    separate(out);
    hs_dashboard_put(out, "\"", 1);
    hs_dashboard_put(out, key, strlen(key));
    hs_dashboard_put(out, "\":", 2);
}

void json_int(struct hs_dashboard_text *out, int64_t v)
{
    separate(out);
    hs_dashboard_printf(out, "%" PRId64, v);
}

/* The length of the leading ASCII text that needs no escape. */
static size_t plain_length(const char *s, size_t n)
{
    size_t i = 0;
    while (i < n && s[i] >= ' ' && s[i] <= '~' && s[i] != '"' && s[i] != '\\' && s[i] != '<' &&
           s[i] != '>' && s[i] != '&')
        i++;
    return i;
}

void json_text(struct hs_dashboard_text *out, const char *s, size_t n)
{
    char escaped[HS_JSON_CHAR_MAX];
    separate(out);
    hs_dashboard_put(out, "\"", 1);
    for (size_t i = 0, taken; i < n; i += taken)
        if ((taken = plain_length(s + i, n - i)) > 0)
            hs_dashboard_put(out, s + i, taken);
        else
            hs_dashboard_put(out, escaped, hs_json_char(s + i, n - i, true, escaped, &taken));
    hs_dashboard_put(out, "\"", 1);
}

void json_str(struct hs_dashboard_text *out, const char *s)
{
    json_text(out, s, strlen(s));
}

void json_id(struct hs_dashboard_text *out, const struct hs_node_id *id)
{
    if (id != NULL) {
        json_text(out, id->hex, HS_ID_LEN);
        return;
    }
    separate(out);
    hs_dashboard_put(out, "null", 4);
}

void json_put_number(struct hs_dashboard_text *out, const char *key, int64_t v)
{
    json_key(out, key);
    json_int(out, v);
}

void json_put_text(struct hs_dashboard_text *out, const char *key, const char *s)
{
    json_key(out, key);
    json_str(out, s);
}

void json_put_bool(struct hs_dashboard_text *out, const char *key, bool v)
{
    json_key(out, key);
    hs_dashboard_printf(out, "%s", v ? "true" : "false");
}

void json_put_address(struct hs_dashboard_text *out, const struct hs_topo_node *n)
{
    char address[HS_IP_LEN + 16];
    snprintf(address, sizeof(address), "%s:%u@%u", n->ip, n->port != 0 ? n->port : n->tls_port,
             n->cport);
    json_put_text(out, "address", address);
}

void json_put_tags(struct hs_dashboard_text *out, const struct hs_topo_node *n)
{
    struct hs_tag tag;
    char key[HS_TAGS_BYTES_MAX + 1];
    json_key(out, "tags");
    json_open(out, '{');
    for (const char *at = hs_topo_tags(n); hs_tags_next(&at, &tag);) {
        snprintf(key, sizeof(key), "%.*s", (int)tag.key_n, tag.key); /* it needs no escapes */
        json_key(out, key);
        json_text(out, tag.value, tag.value_n);
    }
    json_close(out, '}');
}
