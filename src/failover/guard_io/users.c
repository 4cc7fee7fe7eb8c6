/* users.c - who can log in to a server, from its ACL LIST.
 *
 * ACL SETUSER and CONFIG SET requirepass are not replicated, so a replica may refuse its master's
 * clients. Only names and passwords are compared, because each server version words the same
 * permissions differently. The guard keeps one hash over all users.
 */
#include "guard_io_int.h"

/* Redis 6.2 blocks for a millisecond or more to list one user. Later versions cache the text. */
enum { REDIS_6_FORMAT = 9, REDIS_6_USERS_MAX = 8 };

/* A user that may not read the settings is not expected to read the users. */
void guard_io_users_request(struct hs_guard_io *p, struct conn *c)
{
    struct lane *l = &p->lanes[c->node];
    struct hs_guard_settings *s = &l->status.settings;
    if (l->info.format == REDIS_6_FORMAT && s->users_n > REDIS_6_USERS_MAX) {
        l->users = (struct permission){.state = HS_GUARD_IO_REFUSED, .retry_at = INT64_MAX};
        s->users = s->users_n = 0;
    }
    if (!l->wrong_user && l->config.state == HS_GUARD_IO_GRANTED &&
        guard_io_permission_is_due(p, &l->users))
        guard_io_send(p, c, ASKED_USERS, (const char *const[]){"ACL", "LIST"}, 2);
}

/* "user app on #SHA256 ~* +@all". The flag "on" precedes the passwords. */
static void add_user(struct hs_arg rules, struct hs_guard_settings *s)
{
    hs_text_cut(&rules, ' ');
    struct hs_arg name = hs_text_cut(&rules, ' ');
    bool is_on = false;
    while (rules.n > 0) {
        struct hs_arg rule = hs_text_cut(&rules, ' ');
        is_on |= hs_text_is(rule, "on");
        if (!is_on || !(hs_text_is(rule, "nopass") || hs_text_starts(rule, "#")))
            continue;
        s->users += (hs_hash(name.p, name.n) | 1) * hs_hash(rule.p, rule.n);
        s->users_n++;
    }
}

void guard_io_parse_users(const struct hs_reply *r, struct hs_guard_settings *s)
{
    struct hs_reply users = *r, user;
    s->users = s->users_n = 0;
    while (!r->is_cut && hs_reply_shift(&users, &user))
        add_user((struct hs_arg){user.text, user.n}, s);
}

void guard_io_users_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r)
{
    struct lane *l = &p->lanes[c->node];
    struct hs_guard_settings *s = &l->status.settings;
    s->is_acl_refused = guard_io_is_denial(r);
    if (s->is_acl_refused)
        guard_io_permission_refused(p, &l->users);
    else if (r->type == HS_REPLY_ARRAY)
        l->users.state = HS_GUARD_IO_GRANTED;
    else
        return;
    guard_io_parse_users(r, s);
}
