/* lease_text.c - lease requests and replies as one line of words.
 *
 *     lease VERB guard|witness FROM SERVER TERM NUMBER STAMP LEAVING TERMS FENCED_MS SERVER_STATE
 *     lease VERB guard|witness FROM SERVER TERM NUMBER STAMP LEAVING TERMS WORD
 *           [1 SOURCE_PORT IS_CUT_OFF [IS_UNREPLACED]]
 *
 *     TERMS         LEASE_MS REOPEN_MS GUARDS_N WITNESSES_N ID...
 *     SERVER_STATE  ROLE PROCESS RUN FENCE HAS_UNIX_SOCKET [FLAW 1 [HAS_RESTARTED]]
 *
 * The two words `1` only keep the later words in their positions.
 *
 * A reader ignores further words, so a later release can append fields. One function describes
 * each message for both directions, so the reader and the writer cannot disagree.
 */
#include "hearsay/channel.h"

#include "hearsay/server_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *const verbs[HS_LEASE_VERBS] = {
    [HS_LEASE_REPORT] = "report", [HS_LEASE_OFFER] = "offer",   [HS_LEASE_RENEW] = "renew",
    [HS_LEASE_DISARM] = "disarm", [HS_LEASE_REVOKE] = "revoke", [HS_LEASE_RELEASE] = "release",
};
static const char *const words[HS_LEASE_WORDS] = {
    [HS_LEASE_YES] = "yes",
    [HS_LEASE_NO] = "no",
    [HS_LEASE_WAIT] = "wait",
    [HS_LEASE_REVOKED] = "revoked",
};
static const char *const roles[HS_LEASE_ROLES] = {
    [HS_LEASE_ROLE_UNKNOWN] = "unknown",
    [HS_LEASE_MASTER] = "master",
    [HS_LEASE_REPLICA] = "replica",
};
static const char *const processes[HS_LEASE_PROCESSES] = {
    [HS_LEASE_RUNNING] = "running",
    [HS_LEASE_EXITING] = "exiting",
    [HS_LEASE_EXITED] = "exited",
};
static const char *const fences[HS_LEASE_FENCES] = {
    [HS_LEASE_FENCE_NO] = "no",
    [HS_LEASE_FENCE_BROKEN] = "broken",
    [HS_LEASE_FENCE_READY] = "ready",
};
static const char *const prefix[] = {"lease"}, *const parties[] = {"guard", "witness"};

/* Writes to `out`, or reads from `in` if that is NULL. Each function returns the field's value. */
struct coder {
    char *out;
    size_t out_n;
    struct hs_arg in;
    bool is_invalid;
};

static struct hs_arg word(struct coder *c, struct hs_arg w)
{
    if (c->out != NULL) {
        HS_ASSERT(c->out_n + w.n < HS_CHANNEL_TEXT_LEN);
        memcpy(c->out + c->out_n, w.p, w.n);
        c->out_n += w.n;
        c->out[c->out_n++] = ' ';
        return w;
    }
    w = hs_text_cut(&c->in, ' ');
    c->is_invalid |= w.n == 0;
    return w;
}

static uint64_t number(struct coder *c, uint64_t value, uint64_t max)
{
    char digits[24];
    int n = snprintf(digits, sizeof(digits), "%" PRIu64, value);
    c->is_invalid |= !hs_text_number(word(c, (struct hs_arg){digits, (size_t)n}), max, &value);
    return c->is_invalid ? 0 : value;
}

/* A field that a stored lease of 1.3 or older may lack. It reads as 0 if it is missing or above
 * `max`. */
static uint64_t later_number(struct coder *c, uint64_t value, uint64_t max)
{
    if (c->out == NULL && c->in.n == 0)
        return 0;
    value = number(c, value, UINT64_MAX);
    return value <= max ? value : 0;
}

static uint32_t choice(struct coder *c, uint32_t value, const char *const *names, uint32_t names_n)
{
    HS_ASSERT(value < names_n);
    struct hs_arg w = word(c, (struct hs_arg){names[value], strlen(names[value])});
    for (uint32_t i = 0; i < names_n; i++)
        if (hs_text_is(w, names[i]))
            return i;
    c->is_invalid = true;
    return 0;
}

/* An ID of zeros is written as "-". */
static void node_id(struct coder *c, struct hs_node_id *id)
{
    struct hs_node_id old = *id; /* hs_text_id() must not copy an ID onto itself */
    struct hs_arg w =
        word(c, old.hex[0] != '\0' ? (struct hs_arg){old.hex, HS_ID_LEN} : (struct hs_arg){"-", 1});
    c->is_invalid |= !hs_text_is(w, "-") && !hs_text_id(w, id);
}

static void terms(struct coder *c, struct hs_lease_terms *t)
{
    t->lease_ms = (uint32_t)number(c, t->lease_ms, HS_LEASE_MS_MAX);
    t->reopen_ms = (uint32_t)number(c, t->reopen_ms, UINT32_MAX);
    t->guards_n = (uint32_t)number(c, t->guards_n, HS_LEASE_GUARDS_MAX);
    t->witnesses_n = (uint32_t)number(c, t->witnesses_n, HS_LEASE_WITNESSES_MAX);
    for (uint32_t i = 0; i < t->guards_n + t->witnesses_n; i++)
        node_id(c, &t->grantors[i]);
}

static void request(struct coder *c, struct hs_lease_request *q)
{
    choice(c, 0, prefix, 1);
    q->verb = choice(c, q->verb, verbs, HS_LEASE_VERBS);
    q->is_for_witness = choice(c, q->is_for_witness, parties, 2);
    node_id(c, &q->from);
    node_id(c, &q->server);
    q->term = number(c, q->term, INT64_MAX);
    q->number = number(c, q->number, UINT64_MAX);
    q->stamp = number(c, q->stamp, UINT64_MAX);
    q->is_leaving = number(c, q->is_leaving, 1);
    terms(c, &q->terms);
    q->fenced_ms = (uint32_t)number(c, q->fenced_ms, UINT32_MAX);
    q->state.role = choice(c, q->state.role, roles, HS_LEASE_ROLES);
    q->state.process = choice(c, q->state.process, processes, HS_LEASE_PROCESSES);
    q->state.run = number(c, q->state.run, UINT64_MAX);
    q->state.fence = choice(c, q->state.fence, fences, HS_LEASE_FENCES);
    q->state.has_unix_socket = number(c, q->state.has_unix_socket, 1);
    q->state.flaw = (enum hs_lease_flaw)later_number(c, q->state.flaw, HS_LEASE_FLAWS - 1);
    later_number(c, 1, 1); /* unused */
    q->has_restarted = later_number(c, q->has_restarted, 1);
}

static void reply(struct coder *c, struct hs_lease_reply *r)
{
    choice(c, 0, prefix, 1);
    r->verb = choice(c, r->verb, verbs, HS_LEASE_VERBS);
    r->is_from_witness = choice(c, r->is_from_witness, parties, 2);
    node_id(c, &r->from);
    node_id(c, &r->server);
    r->term = number(c, r->term, INT64_MAX);
    r->number = number(c, r->number, UINT64_MAX);
    r->stamp = number(c, r->stamp, UINT64_MAX);
    r->is_leaving = number(c, r->is_leaving, 1);
    terms(c, &r->terms);
    r->word = choice(c, r->word, words, HS_LEASE_WORDS);
    later_number(c, 1, 1); /* unused */
    r->source_port = (uint16_t)later_number(c, r->source_port, UINT16_MAX);
    r->is_cut_off = later_number(c, r->is_cut_off, 1);
    r->is_unreplaced = later_number(c, r->is_unreplaced, 1);
}

static struct hs_arg finish(const struct coder *c)
{
    c->out[c->out_n - 1] = '\0';
    return (struct hs_arg){c->out, c->out_n - 1};
}

struct hs_arg hs_channel_put_request(const struct hs_lease_request *q,
                                     char out[HS_CHANNEL_TEXT_LEN])
{
    struct coder c = {.out = out};
    struct hs_lease_request copy = *q;
    request(&c, &copy);
    return finish(&c);
}

bool hs_channel_get_request(struct hs_arg text, struct hs_lease_request *out)
{
    struct coder c = {.in = text};
    *out = (struct hs_lease_request){0};
    request(&c, out);
    return !c.is_invalid;
}

struct hs_arg hs_channel_put_reply(const struct hs_lease_reply *r, char out[HS_CHANNEL_TEXT_LEN])
{
    struct coder c = {.out = out};
    struct hs_lease_reply copy = *r;
    reply(&c, &copy);
    return finish(&c);
}

bool hs_channel_get_reply(struct hs_arg text, struct hs_lease_reply *out)
{
    struct coder c = {.in = text};
    *out = (struct hs_lease_reply){0};
    reply(&c, out);
    return !c.is_invalid;
}
