/* config.c - CONFIG: directives by name, from conf's table.
 *
 * SET works on a copy of what is published: every pair is checked and the whole
 * is checked before the owner is asked to adopt it, so it takes all or nothing. */
#include "commands_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

enum {
    VALUE_MAX = 4096,
    PAIRS_MAX = 512, /* of one CONFIG SET; there are not so many directives */
};

static bool is_pattern(const struct hs_arg *a)
{
    for (size_t i = 0; i < a->n; i++)
        if (strchr("*?[", a->p[i]) != NULL)
            return true;
    return false;
}

/* The name to show a directive under, or an empty one if it was not asked for: its own if a
 * pattern found it, otherwise just as it was spelled. HS_NIL: it is one without effect. */
static struct hs_arg shown_as(const struct call *c, const char *name, uint32_t directive)
{
    for (size_t i = 2; i < c->argc; i++) {
        const struct hs_arg *a = &c->argv[i];
        if (is_pattern(a) && commands_arg_glob(a, name))
            return (struct hs_arg){.p = name, .n = strlen(name)};
        if (!is_pattern(a) && (directive != HS_NIL ? hs_conf_find(a->p, a->n) == directive
                                                   : commands_arg_is(a, name)))
            return *a;
    }
    return (struct hs_arg){.p = "", .n = 0};
}

/* All that were asked for; how many. */
static size_t put_directives(struct call *c, struct hs_resp_sink *out)
{
    char value[VALUE_MAX];
    const char *fixed, *name;
    size_t n = 0;
    for (uint32_t i = 0; i < hs_conf_count(); i++) {
        struct hs_arg shown = shown_as(c, hs_conf_name(i), i);
        if (shown.n == 0)
            continue;
        n++;
        hs_resp_bulk(out, shown.p, shown.n);
        if (c->view->topo->is_fleet && strcmp(hs_conf_name(i), "cluster-enabled") == 0)
            hs_resp_bulk_str(out, "no");
        else
            hs_resp_bulk(out, value, hs_conf_get(&c->view->conf, i, value, sizeof(value)));
    }
    for (uint32_t i = 0; (name = hs_conf_fixed(i, &fixed)) != NULL; i++) {
        struct hs_arg shown = shown_as(c, name, HS_NIL);
        if (shown.n == 0)
            continue;
        n++;
        hs_resp_bulk(out, shown.p, shown.n);
        /* StackExchange.Redis selects no database beyond this number. */
        bool has_any = c->view->topo->is_fleet && strcmp(name, "databases") == 0;
        hs_resp_bulk_str(out, has_any ? "16" : fixed);
    }
    return n;
}

void commands_config_get(struct call *c)
{
    struct hs_buffer text = {0};
    struct hs_resp_sink out = commands_text_sink(&text, c->out->proto);
    size_t n = put_directives(c, &out);
    if (text.failed) {
        commands_error(c->s, "ERR out of memory");
    } else {
        hs_resp_map(c->out, n);
        if (text.n > 0)
            c->out->put(c->out->ctx, text.p, text.n);
    }
    hs_buffer_free(&text);
}

static void set_failed(struct call *c, const struct hs_arg *name, const char *why)
{
    char word[129];
    commands_error(c->s, "ERR CONFIG SET failed (possibly related to argument '%s') - %s",
                   commands_arg_text(name, word, sizeof(word)), why);
}

static bool is_repeated(const struct call *c, size_t i)
{
    for (size_t k = 2; k < i; k += 2) {
        uint32_t ix = hs_conf_find(c->argv[k].p, c->argv[k].n);
        bool same_word = c->argv[k].n == c->argv[i].n &&
                         strncasecmp(c->argv[k].p, c->argv[i].p, c->argv[i].n) == 0;
        if (same_word || (ix != HS_NIL && ix == hs_conf_find(c->argv[i].p, c->argv[i].n)))
            return true;
    }
    return false;
}

/* One pair into the copy; one that is ignored needs only be known. False after an
 * error reply. */
static bool set_pair(struct call *c, size_t i, struct hs_conf *conf)
{
    char why[512] = "";
    char word[129];
    const struct hs_arg *name = &c->argv[i];
    const struct hs_arg *value = &c->argv[i + 1];
    uint32_t ix = hs_conf_find(name->p, name->n);
    if (ix == HS_NIL && !hs_conf_is_ignored(name->p, name->n)) {
        commands_error(c->s, "ERR Unknown option or number of arguments for CONFIG SET - '%s'",
                       commands_arg_text(name, word, sizeof(word)));
        return false;
    }
    if (ix != HS_NIL && !hs_conf_is_live(ix))
        set_failed(c, name, "can't set immutable config");
    else if (is_repeated(c, i))
        set_failed(c, name, "duplicate parameter");
    else if (ix != HS_NIL && hs_conf_set(conf, ix, value->p, value->n, why, sizeof(why)) != 0)
        set_failed(c, name, why);
    else
        return true;
    return false;
}

/* The rules that span directives, and what was sized at start. */
static bool is_whole_ok(const struct call *c, const struct hs_conf *conf, char *why, size_t why_n)
{
    if (hs_conf_check_values(conf, why, why_n) != 0)
        return false;
    if (conf->maxclients <= c->a->conf.clients_max)
        return true;
    snprintf(why, why_n,
             "maxclients can be at most %" PRIu32
             " until a restart, because its tables are sized at start-up",
             c->a->conf.clients_max);
    return false;
}

/* Puts every pair into the copy. If the whole is wrong then, the pair that made it
 * so for good is named. False after an error reply. */
static bool set_all(struct call *c, struct hs_conf *conf)
{
    char why[512];
    size_t culprit = 0;
    for (size_t i = 2; i < c->argc; i += 2) {
        if (!set_pair(c, i, conf))
            return false;
        if (is_whole_ok(c, conf, why, sizeof(why)))
            culprit = 0;
        else if (culprit == 0)
            culprit = i;
    }
    if (culprit != 0)
        set_failed(c, &c->argv[culprit], why);
    return culprit == 0;
}

/* Whatever names a file is named to have it read again, changed or not. */
static bool names_tls(const struct call *c)
{
    for (size_t i = 2; i < c->argc; i += 2) {
        uint32_t ix = hs_conf_find(c->argv[i].p, c->argv[i].n);
        if (ix != HS_NIL && hs_conf_is_tls(ix))
            return true;
    }
    return false;
}

static void answer_set(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        hs_resp_simple(out, "OK");
    else
        commands_error(s, "ERR CONFIG SET failed - another CONFIG SET came first; try again");
}

/* ---- files of TLS ----
 *
 * They are read by a thread of their own, since this one has links to answer on. Then the
 * request goes to the owner, with the keys. */

static void answer_unread(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    (void)out;
    hs_log(HS_LOG_WARNING, "CONFIG SET keeps the old certificates and keys: %s.", r->base.why);
    commands_error(
        s,
        "ERR CONFIG SET failed (possibly related to argument 'tls-cert-file') - Unable to "
        "update TLS configuration: %s",
        r->base.why);
}

/* The client has named these files, and learns that waiting will not make them valid. */
static void refuse_expired(struct hs_request *r)
{
    if (r->keys == NULL || !hs_tls_keys_have_expired(r->keys))
        return;
    snprintf(r->why, HS_WHY_MAX, "%s", hs_tls_keys_date_fault(r->keys));
    hs_tls_keys_free(r->keys);
    r->keys = NULL;
}

void commands_config_read(struct hs_commands *a, uint32_t reactor)
{
    struct session *s = a->reactors[reactor].reader;
    if (s == NULL ||
        !hs_tls_loader_take(a->loader, &s->reads->base.keys, s->reads->base.why, HS_WHY_MAX))
        return;
    struct commands_request *r = s->reads;
    a->reactors[reactor].reader = NULL;
    s->reads = NULL;
    refuse_expired(&r->base);
    r->has_read = r->base.keys != NULL;
    if (!r->has_read) {
        r->names_tls = false;
        r->answer = answer_unread;
    } else if (hs_tls_keys_warning(r->base.keys)[0] != '\0') {
        hs_log(HS_LOG_WARNING, "%s.", hs_tls_keys_warning(r->base.keys));
    }
    if (a->conf.tls == NULL) { /* only checked: the metrics port reads the files itself */
        hs_tls_keys_free(r->base.keys);
        r->base.keys = NULL;
    }
    hs_client_answer(*a->conf.net, r->base.conn, r);
}

void commands_config_forget(struct session *s)
{
    if (s->reactor->reader == s) {
        hs_tls_loader_forget(s->admin->loader);
        commands_request_free(s->reads);
        s->reactor->reader = NULL;
    }
    if (s->request != NULL) /* read, and not with the owner yet */
        commands_request_free(s->request);
}

/* On the thread that has read. */
static void wake_all(void *ctx)
{
    struct hs_commands *a = ctx;
    for (uint32_t i = 0; i < a->conf.reactors; i++)
        hs_net_wake(*a->conf.net, i);
}

static void read_keys(struct call *c, struct commands_request *r)
{
    r->bytes = hs_alloc(HS_WHY_MAX);
    r->base.why = (char *)r->bytes;
    int err = r->bytes != NULL ? hs_tls_loader_begin(c->a->loader, r->base.conf, wake_all, c->a)
                               : -ENOMEM;
    if (err == 0) {
        c->s->reactor->reader = c->s;
        c->s->reads = r;
        return;
    }
    if (err == -EBUSY)
        commands_error(c->s,
                       "ERR CONFIG SET failed - certificates and keys are still being read for "
                       "another one; try again, and if that goes on look after their disk");
    else
        commands_error(c->s, "ERR CONFIG SET failed - certificates and keys cannot be read now: %s",
                       strerror(-err));
    c->s->request = NULL;
    commands_request_free(r);
}

void commands_config_set(struct call *c)
{
    if (c->argc % 2 != 0) {
        commands_syntax(c);
        return;
    }
    if (c->argc / 2 - 1 > PAIRS_MAX) {
        commands_wrong_arity(c);
        return;
    }
    struct hs_conf *conf = hs_reserve(sizeof(*conf));
    if (conf == NULL) {
        commands_error(c->s, "ERR out of memory");
        return;
    }
    hs_conf_copy(conf, &c->view->conf);
    struct commands_request *r = set_all(c, conf) ? commands_request_new(c, HS_REQ_CONF) : NULL;
    if (r == NULL) {
        hs_free(conf);
        return;
    }
    r->base.conf = conf;
    r->base.conf_n = c->view->conf_n;
    r->names_tls = names_tls(c);
    r->answer = answer_set;
    if (r->names_tls && (c->a->conf.tls != NULL || conf->metrics_tls))
        read_keys(c, r);
}

void commands_config_resetstat(struct call *c)
{
    struct commands_request *r = commands_request_new(c, HS_REQ_COMMAND);
    if (r == NULL)
        return;
    r->base.cmd.type = HS_CMD_RESETSTAT;
    r->answer = commands_answer_ok;
    commands_cmdstats_reset(c->a);
    for (uint32_t i = 0; i < c->a->conf.reactors; i++) {
        struct reactor *x = &c->a->reactors[i];
        atomic_store_explicit(&x->commands, 0, memory_order_relaxed);
        atomic_store_explicit(&x->bytes_in, 0, memory_order_relaxed);
        atomic_store_explicit(&x->connections, 0, memory_order_relaxed);
        for (uint32_t e = 0; e < HS_COMMANDS_ERROR_CODES; e++)
            atomic_store_explicit(&x->errors[e], 0, memory_order_relaxed);
    }
}

static void answer_rewrite(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (r->base.number == 0)
        hs_resp_simple(out, "OK");
    else
        commands_error(s, "ERR Rewriting config file: %s", r->base.why);
}

void commands_config_rewrite(struct call *c)
{
    if (c->a->conf.config_file[0] == '\0') {
        commands_error(c->s, "ERR The server is running without a config file");
        return;
    }
    uint8_t *why = hs_alloc(HS_WHY_MAX);
    struct commands_request *r = NULL;
    if (why == NULL)
        commands_error(c->s, "ERR out of memory");
    else
        r = commands_request_new(c, HS_REQ_REWRITE);
    if (r == NULL) {
        hs_free(why);
        return;
    }
    r->base.why = (char *)why;
    r->bytes = why;
    r->answer = answer_rewrite;
}
