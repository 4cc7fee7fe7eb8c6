/* line.c - an event's payload: key=value pairs, one blank between them.
 *
 * Names of nodes come from peers. Whatever they are, a line stays one line, its
 * pairs stay apart, and no shell or terminal finds anything to act on.
 */
#include "events_int.h"

#include "hearsay/buffer.h"
#include "hearsay/tags.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void line_begin(struct line *l, enum hs_events_kind kind)
{
    l->kind = kind;
    l->n = 0;
    l->text[0] = '\0';
}

/* Room for the longest field of a node, every byte escaped. */
enum { VALUE_MAX = 3 * (HS_HOSTNAME_MAX + 1) + 1 };

/* The keys, the ID, the address and the role of line_node() take less than 256 bytes. */
_Static_assert(256 + VALUE_MAX + 3 * HS_TAGS_BYTES_MAX + (sizeof(" tag.=") - 1 - 2) * HS_TAGS_MAX <=
                   HS_EVENTS_TEXT_MAX,
               "no tag is left out; the first byte of a key is never escaped");

/* The rest of the line's memory. */
static struct hs_buffer begin_pair(struct line *l)
{
    struct hs_buffer pair = hs_buffer_fixed(l->text + l->n, sizeof(l->text) - l->n);
    hs_buffer_puts(&pair, l->n > 0 ? " " : "");
    return pair;
}

static void end_pair(struct line *l, const struct hs_buffer *pair)
{
    l->n += pair->failed ? 0 : pair->n;
    l->text[l->n] = '\0';
}

/* Without snprintf(): one look may tell of thousands of links, on the core that answers them. */
void line_text(struct line *l, const char *key, const char *value)
{
    HS_ASSERT(events_has_field(l->kind, key));
    char safe[VALUE_MAX];
    struct hs_buffer pair = begin_pair(l);
    hs_buffer_puts(&pair, key);
    hs_buffer_puts(&pair, "=");
    hs_buffer_put(&pair, safe,
                  hs_percent_encode(value[0] != '\0' ? value : "-", safe, sizeof(safe)));
    end_pair(l, &pair);
}

void line_tags(struct line *l, const char *tags)
{
    char value[HS_TAGS_SIZE], safe[3 * HS_TAGS_BYTES_MAX];
    HS_ASSERT(events_has_field(l->kind, "tag.KEY"));
    for (struct hs_tag tag; hs_tags_next(&tags, &tag);) {
        struct hs_buffer pair = begin_pair(l);
        snprintf(value, sizeof(value), "%.*s", (int)tag.value_n, tag.value);
        hs_percent_encode(value, safe, sizeof(safe));
        hs_buffer_printf(&pair, "tag.%.*s=%s", (int)tag.key_n, tag.key,
                         strcmp(safe, "-") == 0 ? "%2D" : safe);
        HS_ASSERT(!pair.failed);
        end_pair(l, &pair);
    }
}

void line_int(struct line *l, const char *key, int64_t value)
{
    char text[24];
    snprintf(text, sizeof(text), "%" PRId64, value);
    line_text(l, key, text);
}

void line_id(struct line *l, const char *key, const struct hs_node_id *id)
{
    char text[HS_ID_LEN + 1] = "-";
    if (id != NULL)
        memcpy(text, id->hex, HS_ID_LEN);
    line_text(l, key, text);
}

const char *line_format_address(const char *ip, uint16_t port, uint16_t cport,
                                char out[LINE_ADDRESS_LEN])
{
    snprintf(out, LINE_ADDRESS_LEN, "%.*s:%u@%u", HS_IP_LEN, ip, port, cport);
    return out;
}

const char *line_node_address(const struct hs_topo_node *n, char out[LINE_ADDRESS_LEN])
{
    return line_format_address(n->ip, n->port != 0 ? n->port : n->tls_port, n->cport, out);
}

const char *line_node_role(const struct hs_topo_node *n)
{
    return (n->flags & HS_NODE_SLAVE) != 0 ? "replica" : "master";
}

void line_address(struct line *l, const char *key, const struct hs_topo_node *n)
{
    line_text(l, key, line_node_address(n, (char[LINE_ADDRESS_LEN]){0}));
}

void line_node(struct line *l, const struct hs_topo_node *n)
{
    line_id(l, "node", &n->id);
    line_text(l, "name", n->nodename);
    line_address(l, "address", n);
    line_text(l, "role", line_node_role(n));
}

bool hs_events_has(const struct hs_events_entry *e, const char *key, const char *value)
{
    size_t key_n = strlen(key), pair_n = key_n + 1 + strlen(value);
    for (const char *p = e->text; *p != '\0'; p += *p == ' ') {
        size_t n = strcspn(p, " ");
        if (n == pair_n && memcmp(p, key, key_n) == 0 && p[key_n] == '=' &&
            strncasecmp(p + key_n + 1, value, n - key_n - 1) == 0)
            return true;
        p += n;
    }
    return false;
}
