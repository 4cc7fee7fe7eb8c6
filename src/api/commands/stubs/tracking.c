/* tracking.c - CLIENT TRACKING: clients with a cache of their own ask to be told when keys
 * change that they have read.
 *
 * There are no keys here, so nothing is ever told. What a client asked for is kept for
 * TRACKINGINFO and GETREDIR, and refused in the stock server's words where that refuses it. */
#include "commands_int.h"

#include <stdlib.h>

enum { PREFIXES_MAX = 1000, PREFIX_BYTES_MAX = 64 * 1024 }; /* of one client; more are refused */

enum { BCAST = 1, OPTIN = 2, OPTOUT = 4, NOLOOP = 8 };

static const struct {
    const char *word;
    uint8_t bit;
} modes[] = {{"bcast", BCAST}, {"optin", OPTIN}, {"optout", OPTOUT}, {"noloop", NOLOOP}};
enum { MODES = sizeof(modes) / sizeof(modes[0]) };

/* What a CLIENT TRACKING ON says. */
struct wanted {
    uint8_t modes;
    int64_t redirect;
    struct hs_arg *prefixes; /* those the client has, then the new ones */
    size_t old_n, n;
};

/* From their replies to arguments. */
static size_t read_prefixes(const struct tracking *t, struct hs_arg *to)
{
    const char *p = t->prefixes.p;
    for (uint32_t i = 0; i < t->prefixes_n; i++) {
        char *text;
        to[i].n = strtoul(p + 1, &text, 10);
        to[i].p = text + 2;
        p = to[i].p + to[i].n + 2;
    }
    return t->prefixes_n;
}

/* One of the n that begins as a does, or the other way round. */
static const struct hs_arg *overlapping(const struct hs_arg *a, const struct hs_arg *with, size_t n)
{
    for (const struct hs_arg *b = with; b < with + n; b++)
        if (memcmp(a->p, b->p, a->n < b->n ? a->n : b->n) == 0)
            return b;
    return NULL;
}

/* Else a client would be told twice of one key. False after an error reply. */
static bool are_apart(struct call *c, const struct wanted *w)
{
    char word[129], other[129];
    for (size_t i = w->old_n; i < w->n; i++) {
        const struct hs_arg *a = &w->prefixes[i];
        const struct hs_arg *old = overlapping(a, w->prefixes, w->old_n);
        const struct hs_arg *b = old != NULL ? old : overlapping(a, a + 1, w->n - i - 1);
        if (b == NULL)
            continue;
        commands_error(c->s,
                       "ERR Prefix '%s' overlaps with %s prefix '%s'. Prefixes for a single client "
                       "must not overlap.",
                       commands_arg_text(a, word, sizeof(word)),
                       old != NULL ? "an existing" : "another provided",
                       commands_arg_text(b, other, sizeof(other)));
        return false;
    }
    return true;
}

static bool is_client(struct hs_commands *a, int64_t id)
{
    bool found = false;
    hs_lock_take(a->clients_lock);
    for (const struct session *s = a->clients; s != NULL && !found; s = s->next)
        found = s->id == (uint64_t)id;
    hs_lock_release(a->clients_lock);
    return found;
}

static bool read_redirect(struct call *c, const struct hs_arg *id, struct wanted *w)
{
    if (!commands_call_int(c, id, &w->redirect))
        return false;
    if (w->redirect > 0 && is_client(c->a, w->redirect))
        return true;
    commands_error(c->s, "ERR The client ID you want redirect to does not exist");
    return false;
}

static bool read_options(struct call *c, struct wanted *w)
{
    for (size_t i = 3; i < c->argc; i++) {
        const struct hs_arg *value = i + 1 < c->argc ? &c->argv[i + 1] : NULL;
        size_t m = 0;
        while (m < MODES && !commands_arg_is(&c->argv[i], modes[m].word))
            m++;
        if (m < MODES) {
            w->modes |= modes[m].bit;
        } else if (value != NULL && commands_arg_is(&c->argv[i], "redirect")) {
            if (!read_redirect(c, value, w))
                return false;
            i++;
        } else if (value != NULL && commands_arg_is(&c->argv[i], "prefix")) {
            w->prefixes[w->n++] = *value;
            i++;
        } else {
            commands_syntax(c);
            return false;
        }
    }
    return true;
}

/* Why it cannot be so; NULL if it can. */
static const char *contradiction(const struct tracking *t, const struct wanted *w)
{
    bool is_on = t->redirect >= 0;
    if ((w->modes & BCAST) == 0 && w->n > w->old_n)
        return "PREFIX option requires BCAST mode to be enabled";
    if (is_on && ((t->modes ^ w->modes) & BCAST) != 0)
        return "You can't switch BCAST mode on/off before disabling tracking for this client, and "
               "then re-enabling it with a different mode.";
    if ((w->modes & BCAST) != 0 && (w->modes & (OPTIN | OPTOUT)) != 0)
        return "OPTIN and OPTOUT are not compatible with BCAST";
    if ((w->modes & OPTIN) != 0 && (w->modes & OPTOUT) != 0)
        return "You can't specify both OPTIN mode and OPTOUT mode";
    if (is_on && (((t->modes & OPTIN) != 0 && (w->modes & OPTOUT) != 0) ||
                  ((t->modes & OPTOUT) != 0 && (w->modes & OPTIN) != 0)))
        return "You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and "
               "then re-enabling it with a different mode.";
    size_t bytes = 0;
    for (size_t i = 0; i < w->n; i++)
        bytes += w->prefixes[i].n;
    if (w->n > PREFIXES_MAX || bytes > PREFIX_BYTES_MAX)
        return "a client can have 1000 prefixes at most, and 64 kB of them";
    return NULL;
}

void commands_tracking_off(struct session *s)
{
    hs_buffer_free(&s->tracking.prefixes);
    s->tracking.prefixes_n = 0;
    s->tracking.modes = 0;
    atomic_store_explicit(&s->tracking.redirect, -1, memory_order_relaxed);
}

static int compare(const void *one, const void *another)
{
    const struct hs_arg *a = one, *b = another;
    int c = memcmp(a->p, b->p, a->n < b->n ? a->n : b->n);
    return c != 0 ? c : (a->n > b->n) - (a->n < b->n);
}

/* In the order in which stock servers show them. */
static bool keep(struct tracking *t, struct wanted *w)
{
    struct hs_buffer text = {0};
    struct hs_resp_sink out = commands_text_sink(&text, 2);
    qsort(w->prefixes, w->n, sizeof(w->prefixes[0]), compare);
    for (size_t i = 0; i < w->n; i++)
        hs_resp_bulk(&out, w->prefixes[i].p, w->prefixes[i].n);
    if (text.failed) {
        hs_buffer_free(&text);
        return false;
    }
    hs_buffer_free(&t->prefixes);
    t->prefixes = text;
    t->prefixes_n = (uint32_t)w->n;
    return true;
}

static void turn_on(struct call *c, struct wanted *w)
{
    struct tracking *t = &c->s->tracking;
    const char *why = contradiction(t, w);
    if (why != NULL) {
        commands_error(c->s, "ERR %s", why);
        return;
    }
    if (!are_apart(c, w))
        return;
    /* Without any it is told of all keys, beside those it may have named before. */
    if ((w->modes & BCAST) != 0 && w->n == w->old_n && (w->n == 0 || w->prefixes[0].n > 0))
        w->prefixes[w->n++] = (struct hs_arg){.p = "", .n = 0};
    if (!keep(t, w)) {
        commands_error(c->s, "ERR out of memory");
        return;
    }
    t->modes = w->modes;
    atomic_store_explicit(&t->redirect, w->redirect, memory_order_relaxed);
    commands_ok(c);
}

void commands_client_tracking(struct call *c)
{
    const struct tracking *t = &c->s->tracking;
    struct wanted w = {.prefixes = hs_alloc((t->prefixes_n + c->argc) * sizeof(w.prefixes[0]))};
    bool on = commands_arg_is(&c->argv[2], "on");
    if (w.prefixes == NULL) {
        commands_error(c->s, "ERR out of memory");
        return;
    }
    w.n = w.old_n = read_prefixes(t, w.prefixes);
    if (!on && !commands_arg_is(&c->argv[2], "off")) {
        commands_syntax(c);
    } else if (read_options(c, &w) && on) {
        turn_on(c, &w);
    } else if (!c->s->erred) {
        commands_tracking_off(c->s);
        commands_ok(c);
    }
    hs_free(w.prefixes);
}

void commands_client_trackinginfo(struct call *c)
{
    const struct tracking *t = &c->s->tracking;
    size_t n = 1;
    for (size_t m = 0; m < MODES; m++)
        n += (t->modes & modes[m].bit) != 0;
    hs_resp_map(c->out, 3);
    hs_resp_bulk_str(c->out, "flags");
    hs_resp_set(c->out, n);
    hs_resp_bulk_str(c->out, t->redirect >= 0 ? "on" : "off");
    for (size_t m = 0; m < MODES; m++)
        if ((t->modes & modes[m].bit) != 0)
            hs_resp_bulk_str(c->out, modes[m].word);
    report_number(c->out, "redirect", t->redirect);
    hs_resp_bulk_str(c->out, "prefixes");
    hs_resp_array(c->out, t->prefixes_n);
    if (t->prefixes_n > 0)
        c->out->put(c->out->ctx, t->prefixes.p, t->prefixes.n);
}

void commands_client_getredir(struct call *c)
{
    hs_resp_int(c->out, c->s->tracking.redirect);
}

/* Whether the keys of the next command are to be tracked. */
void commands_client_caching(struct call *c)
{
    bool yes = commands_arg_is(&c->argv[2], "yes");
    uint8_t modes_now = c->s->tracking.modes;
    if (!yes && !commands_arg_is(&c->argv[2], "no"))
        commands_syntax(c);
    else if ((modes_now & (OPTIN | OPTOUT)) == 0)
        commands_error(c->s, "ERR CLIENT CACHING can be called only when the client is in tracking "
                             "mode with OPTIN or OPTOUT mode enabled");
    else if (yes && (modes_now & OPTIN) == 0)
        commands_error(
            c->s, "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
    else if (!yes && (modes_now & OPTOUT) == 0)
        commands_error(c->s,
                       "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT "
                       "mode.");
    else
        commands_ok(c);
}
