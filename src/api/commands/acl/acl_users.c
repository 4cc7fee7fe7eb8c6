/* acl_users.c - ACL SETUSER and DELUSER: users are part of the configuration, so they are
 * changed as by CONFIG SET, and kept by CONFIG REWRITE. */
#include "commands_int.h"

void hs_commands_review_clients(struct hs_commands *a)
{
    for (uint32_t i = 0; i < a->conf.reactors; i++) {
        atomic_store(&a->reactors[i].judges, true);
        hs_net_wake(*a->conf.net, i);
    }
}

/* Closes each client that has lost a permission that it uses, on every reactor. */
static void judge_all(struct session *s, const struct hs_conf *conf)
{
    s->leaves = s->leaves || !commands_may_stay(s, conf); /* after this reply */
    hs_commands_review_clients(s->admin);
}

static bool is_adopted(struct session *s, const struct commands_request *r)
{
    if (r->base.err == HS_CMD_OK)
        judge_all(s, r->base.conf);
    else
        commands_error(s, "ERR the configuration was changed at the same time; try again");
    return r->base.err == HS_CMD_OK;
}

static void answer_set(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (is_adopted(s, r))
        hs_resp_simple(out, "OK");
}

static void answer_deleted(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    if (is_adopted(s, r))
        hs_resp_int(out, r->deleted);
}

/* A copy to be changed; NULL after an error reply. */
static struct hs_conf *copy_conf(struct call *c)
{
    struct hs_conf *conf = hs_reserve(sizeof(*conf));
    if (conf != NULL)
        hs_conf_copy(conf, &c->view->conf);
    else
        commands_error(c->s, "ERR out of memory");
    return conf;
}

/* Takes conf over. */
static struct commands_request *ask(struct call *c, struct hs_conf *conf)
{
    struct commands_request *r = commands_request_new(c, HS_REQ_CONF);
    if (r == NULL) {
        hs_free(conf);
        return NULL;
    }
    r->base.conf = conf;
    r->base.conf_n = c->view->conf_n;
    r->answer = answer_set;
    return r;
}

static bool apply(struct call *c, struct hs_conf *conf)
{
    struct hs_user u;
    char word[129];
    const struct hs_arg *name = &c->argv[2];
    hs_user_get(conf, name->p, name->n, &u);
    for (size_t i = 3; i < c->argc; i++) {
        const char *why = commands_rule_wrong(&c->argv[i]);
        if (why == NULL)
            why = hs_user_rule(&u, c->argv[i].p, c->argv[i].n);
        if (why != NULL) {
            commands_error(c->s, "ERR Error in ACL SETUSER modifier '%s': %s",
                           commands_arg_text(&c->argv[i], word, sizeof(word)), why);
            return false;
        }
    }
    const char *why = hs_user_put(conf, name->p, name->n, &u);
    if (why != NULL)
        commands_error(c->s, "ERR %s", why);
    return why == NULL;
}

void commands_acl_setuser(struct call *c)
{
    struct hs_conf *conf = copy_conf(c);
    if (conf != NULL && apply(c, conf))
        ask(c, conf);
    else
        hs_free(conf);
}

void commands_acl_deluser(struct call *c)
{
    struct hs_conf *conf = copy_conf(c);
    int64_t deleted = 0;
    for (size_t i = 2; i < c->argc && conf != NULL; i++) {
        const struct hs_arg *name = &c->argv[i];
        if (name->n == 7 && memcmp(name->p, "default", 7) == 0) {
            commands_error(c->s, "ERR The 'default' user cannot be removed");
            hs_free(conf);
            return;
        }
        deleted += hs_conf_user(conf, name->p, name->n) != NULL;
        hs_user_drop(conf, name->p, name->n);
    }
    if (deleted > 0) {
        struct commands_request *r = ask(c, conf);
        if (r != NULL) {
            r->deleted = deleted;
            r->answer = answer_deleted;
        }
    } else if (conf != NULL) {
        hs_free(conf);
        hs_resp_int(c->out, 0);
    }
}

void commands_acl_refused(struct call *c)
{
    if (c->view->conf.aclfile[0] != '\0')
        commands_error(c->s, "ERR hearsayd reads aclfile at its start, and never writes it: edit "
                             "the file, and then restart the node or use ACL SETUSER");
    else
        commands_error(c->s,
                       "ERR users are in the configuration file here, not in one of their own: "
                       "CONFIG REWRITE writes them there");
}
