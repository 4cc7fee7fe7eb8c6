/* nodes.conf into a topology: the file, its lines, its vars line.
 *
 * A file is loaded whole or refused. Every stock version writes the vars line
 * last, so asking for it means that no file cut short is ever taken for the
 * cluster's state. (Stock loaders accept a missing vars line; the vote and the
 * nodes that were on the lost tail are then forgotten, which is how a node votes
 * twice in one epoch.)
 */
#include "store_int.h"

#include "hearsay/text_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Bytes of a vars line that we do not know, and keep. */
enum { VARS_KEPT_N = 1024 };

static bool is_word(const struct hs_arg *a, const char *word)
{
    return a->n == strlen(word) && memcmp(a->p, word, a->n) == 0;
}

/* Four numbers with commas between them. A damaged value is ignored, since a node can do without.
 */
static struct hs_topo_stream stream_of(const char *text)
{
    uint64_t v[4];
    for (int i = 0; i < 4; i++) {
        size_t n = strcspn(text, ",");
        if (!hs_number_parse(text, n, UINT64_MAX, &v[i]))
            return (struct hs_topo_stream){0};
        text += n + (text[n] == ',');
    }
    return (struct hs_topo_stream){v[0], v[1], v[2], v[3]};
}

/* vars NAME VALUE ...: names we do not know are a later version's, and kept. */
static bool vars_line(struct nodesconf *p, int args_n)
{
    struct hs_topo *t = p->t;
    HS_ASSERT(t != NULL); /* parse() has seen to it */
    if (p->vars_seen)
        return nodesconf_refuse(p, "a second vars line");
    if (args_n % 2 == 0)
        return nodesconf_refuse(p, "the vars line has a name without a value");
    p->vars_seen = true;
    char kept[VARS_KEPT_N] = "";
    for (int i = 1; i < args_n; i += 2) {
        const struct hs_arg *name = &p->args[i], *value = &p->args[i + 1];
        uint64_t *into = NULL;
        const char **tags = nodesconf_tags_var(p, name);
        if (tags != NULL) {
            if (!nodesconf_tags_read(p, value, tags))
                return false;
        } else if (is_word(name, NODESCONF_DRAINED)) {
            p->is_drained = strcmp(value->p, "0") != 0;
        } else if (is_word(name, "currentEpoch")) {
            into = &t->current_epoch;
        } else if (is_word(name, "lastVoteEpoch")) {
            into = &t->last_vote_epoch;
        } else if (is_word(name, "hearsayStream")) {
            t->last_stream = stream_of(value->p);
        } else if (nodesconf_word_valid(name->p) && nodesconf_word_valid(value->p)) {
            size_t used = strlen(kept);
            if (used + name->n + value->n + 3 <= sizeof(kept))
                snprintf(kept + used, sizeof(kept) - used, " %s %s", name->p, value->p);
        }
        if (into != NULL && !hs_number_parse(value->p, value->n, UINT64_MAX, into)) {
            return nodesconf_refuse(p, "'%.*s' is not an epoch", nodesconf_clip(value->n),
                                    value->p);
        }
    }
    t->kept_vars = hs_topo_string(t, kept);
    return true;
}

/* All that can be missing are digits of the last vote. No vote was beyond the current epoch,
 * so a node that gives none up to there never votes twice. */
static bool lacks_digits_at_most(const struct nodesconf *p, int args_n)
{
    return args_n == 5 && is_word(&p->args[0], "vars") && is_word(&p->args[1], "currentEpoch") &&
           is_word(&p->args[3], "lastVoteEpoch");
}

/* n bytes and a NUL, its end included. Some editors leave out the last one, as a crash does. */
static bool one_line(struct nodesconf *p, char *line, size_t n)
{
    char *end = line + n - 1;
    bool ended = *end == '\n' || *end == '\r';
    if (memchr(line, '\0', n) != NULL)
        return nodesconf_refuse(
            p, "it has NUL bytes, probably from an incomplete write; restore it from a copy");
    if (ended)
        *end = '\0';
    int args_n = hs_resp_split(line, p->args, NODESCONF_ARGS_MAX);
    p->vote_unsure = !ended && args_n != 0;
    if (p->vote_unsure && !lacks_digits_at_most(p, args_n))
        return nodesconf_refuse(p, "it ends in the middle of a line: it was cut short; restore it "
                                   "from a copy, or, if only the last newline is missing, add it");
    if (args_n < 0)
        return nodesconf_refuse(p, "unbalanced quotes, or more fields than a line can have");
    if (args_n == 0)
        return true;
    if (is_word(&p->args[0], "vars"))
        return vars_line(p, args_n);
    return nodesconf_node_line(p, args_n);
}

static uint32_t count(const char *text, size_t n, char c)
{
    uint32_t found = 0;
    for (size_t i = 0; i < n; i++)
        found += text[i] == c;
    return found;
}

static uint32_t count_lines(const char *text, size_t n)
{
    uint32_t found = 0;
    for (size_t at = 0; at < n; found++)
        at += hs_text_line_len(text + at, n - at);
    return found;
}

/* Modifies the terminated text. A missing part is reported at the last line. */
static bool all_lines(struct nodesconf *p, char *text, size_t n)
{
    for (size_t at = 0; at < n;) {
        size_t len = hs_text_line_len(text + at, n - at);
        p->line++;
        if (!one_line(p, text + at, len))
            return false;
        at += len;
    }
    if (p->myself == HS_TOPO_NONE)
        return nodesconf_refuse(p, "no line has the flag 'myself'");
    if (!p->vars_seen) {
        return nodesconf_refuse(p, "it has no vars line, which comes last: it was cut short; "
                                   "restore it from a copy, or end it with 'vars currentEpoch "
                                   "N lastVoteEpoch N'");
    }
    return true;
}

static uint16_t swapped(uint16_t ix, uint16_t with)
{
    return ix == with ? 0 : ix == 0 ? with : ix;
}

/* The local node is nodes[0], wherever its line was. */
static void myself_first(struct nodesconf *p)
{
    struct hs_topo *t = p->t;
    uint16_t me = p->myself;
    struct hs_topo_node node = t->nodes[0];
    t->nodes[0] = t->nodes[me];
    t->nodes[me] = node;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        t->nodes[i].master = swapped(t->nodes[i].master, me);
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++) {
        t->owner[slot] = swapped(t->owner[slot], me);
        p->migrating[slot] = swapped(p->migrating[slot], me);
        p->importing[slot] = swapped(p->importing[slot], me);
    }
}

static uint32_t list_open(struct hs_topo_open *list, const uint16_t by_slot[HS_SLOTS])
{
    uint32_t n = 0;
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        if (by_slot[slot] != HS_TOPO_NONE)
            list[n++] = (struct hs_topo_open){(uint16_t)slot, by_slot[slot]};
    return n;
}

static void say_what_changed(struct nodesconf *p)
{
    struct hs_buffer out = hs_buffer_fixed(p->err->text, sizeof(p->err->text));
    if (p->vote_unsure)
        hs_buffer_printf(
            &out,
            "the last newline is missing, and digits of the last vote may be: this node will not "
            "vote up to epoch %" PRIu64,
            p->t->current_epoch);
    if (p->shards_mended > 0)
        hs_buffer_printf(
            &out,
            "%s%u replicas had a different shard-id from their master, and now have their master's",
            out.n > 0 ? "; " : "", (unsigned)p->shards_mended);
    if (p->flags_dropped > 0)
        hs_buffer_printf(&out, "%s%u flags of a newer server were ignored ('%s'%s)",
                         out.n > 0 ? "; " : "", (unsigned)p->flags_dropped, p->flag_dropped,
                         p->flags_dropped > 1 ? ", ..." : "");
}

/* What needs the whole file: who is first, and what follows from others. */
static void complete(struct nodesconf *p)
{
    struct hs_topo *t = p->t;
    myself_first(p);
    nodesconf_tags_complete(p);
    t->nodes[0].is_drained = p->is_drained;
    t->migrating_n = list_open(t->migrating, p->migrating);
    t->importing_n = list_open(t->importing, p->importing);
    t->taken_ms = p->now_ms;
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        struct hs_topo_node *node = &t->nodes[i];
        if (t->current_epoch < node->config_epoch)
            t->current_epoch = node->config_epoch;
        if (node->master == HS_TOPO_NONE)
            continue;
        /* A replica's epoch and shard are its master's. */
        node->config_epoch = 0;
        const struct hs_topo_node *master = &t->nodes[node->master];
        if (master->shard_id[0] == '\0')
            continue;
        p->shards_mended +=
            node->shard_id[0] != '\0' && memcmp(node->shard_id, master->shard_id, HS_ID_LEN) != 0;
        memcpy(node->shard_id, master->shard_id, HS_ID_LEN);
    }
    if (p->vote_unsure)
        t->last_vote_epoch = t->current_epoch;
    say_what_changed(p);
}

static struct nodesconf *parser_create(const char *text, size_t n)
{
    /* Each line can name its own node and a master, each [ one more. */
    uint64_t nodes_max = 2 * (uint64_t)count_lines(text, n) + count(text, n, '[') + 1;
    if (nodes_max > HS_TOPO_NONE)
        nodes_max = HS_TOPO_NONE;
    uint32_t table_n = 16;
    while (table_n < 2 * nodes_max)
        table_n *= 2;
    struct nodesconf *p = hs_alloc(sizeof(*p));
    if (p == NULL)
        return NULL;
    p->myself = HS_TOPO_NONE;
    p->table_mask = table_n - 1;
    memset(p->migrating, 0xff, sizeof(p->migrating));
    memset(p->importing, 0xff, sizeof(p->importing));
    p->t = hs_topo_create((uint32_t)nodes_max, HS_SLOTS, (uint32_t)n + 1);
    p->line_seen = hs_alloc(nodes_max * sizeof(*p->line_seen));
    p->table = hs_alloc(table_n * sizeof(*p->table));
    p->args = hs_alloc(NODESCONF_ARGS_MAX * sizeof(*p->args));
    return p;
}

static void parser_destroy(struct nodesconf *p)
{
    if (p == NULL)
        return;
    hs_free(p->line_seen);
    hs_free(p->table);
    hs_free(p->args);
    hs_free(p);
}

static struct hs_topo *parse(struct nodesconf *p, char *text, size_t n)
{
    bool has_memory = p->t != NULL && p->line_seen != NULL && p->table != NULL && p->args != NULL;
    bool ok = has_memory ? all_lines(p, text, n) : nodesconf_refuse(p, NODESCONF_NO_MEMORY);
    if (!ok) {
        hs_topo_destroy(p->t);
        return NULL;
    }
    complete(p);
    return p->t;
}

struct hs_topo *hs_nodesconf_parse(const char *text, size_t n, int64_t now_ms,
                                   struct hs_conf_error *err)
{
    *err = (struct hs_conf_error){.line = 0};
    if (n == 0 || n > NODESCONF_MAX) {
        snprintf(err->text, sizeof(err->text), "%s",
                 n == 0 ? "it is empty" : "it is larger than any nodes.conf can be (64 MiB)");
        return NULL;
    }
    struct hs_buffer copy = {0};
    hs_text_decode(text, n, &copy);
    struct nodesconf *p = copy.failed ? NULL : parser_create(copy.p, copy.n);
    if (p == NULL) {
        hs_buffer_free(&copy);
        snprintf(err->text, sizeof(err->text), NODESCONF_NO_MEMORY);
        return NULL;
    }
    p->err = err;
    p->now_ms = now_ms;
    struct hs_topo *t = parse(p, copy.p, copy.n);
    parser_destroy(p);
    hs_buffer_free(&copy);
    return t;
}
