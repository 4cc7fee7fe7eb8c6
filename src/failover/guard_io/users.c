/* users.c - who can log in to a server, and with which permissions, from its ACL LIST.
 *
 * ACL SETUSER and CONFIG SET requirepass are not replicated, so a replica may refuse its master's
 * clients. The guard keeps only hashes.
 *
 * Redis before 7.0.6 blocks for up to a millisecond per user, so requests are paced by their cost.
 */
#include "guard_io_int.h"

enum {
    COST_SHARE = 600,      /* five guards take less than 1 % of a server's time */
    CHEAP_MS = 4,          /* such a request is part of every poll */
    CURRENT_MS = 10000,    /* a list that is read less often cannot prove that a user is missing */
    UNANSWERED_MS = 60000, /* the request itself may have stalled the server */
    ROLES_MAX = 256,       /* a further role counts as one that permits everything */
};

struct rights {
    bool has_keys, has_commands;
};

/* The roles of Valkey 9.2. A user has its own rights, and those of each of its roles. */
struct roles {
    uint32_t n;
    struct role {
        struct hs_arg name;
        struct rights rights;
    } v[ROLES_MAX];
};

/* A user that may not read the settings is not expected to read the users. */
void guard_io_users_request(struct hs_guard_io *p, struct conn *c)
{
    struct lane *l = &p->lanes[c->node];
    if (l->wrong_user || l->config.state != HS_GUARD_IO_GRANTED || p->now < l->users.retry_at)
        return;
    if (l->users.state == HS_GUARD_IO_UNTRIED ||
        (l->users.state == HS_GUARD_IO_GRANTED && l->users.retry_ms > CURRENT_MS))
        l->users.retry_at = p->now + UNANSWERED_MS;
    c->users_asked_at = p->now;
    guard_io_send(p, c, ASKED_USERS, (const char *const[]){"ACL", "LIST"}, 2);
}

static uint64_t seal(uint64_t sum)
{
    return hs_hash(&sum, sizeof(sum));
}

/* Adds the rules of a user, or of one selector. A later command rule overrides an earlier one, so
 * only neighbours with the same sign may change places. "sanitize-payload" depends on how the user
 * was loaded. */
static void add_rules(struct hs_arg name, struct hs_arg rules, struct hs_guard_settings *s)
{
    uint64_t sum = 0, order = 0, turns_n = 0;
    char sign = '\0';
    while (rules.n > 0) {
        struct hs_arg rule = hs_text_cut(&rules, ' ');
        if (rule.n == 0 || hs_text_is(rule, "sanitize-payload"))
            continue;
        sum += guard_io_hash_pair(name, rule);
        if (rule.p[0] != '+' && rule.p[0] != '-')
            continue;
        turns_n += rule.p[0] != sign;
        sign = rule.p[0];
        order += seal(guard_io_hash_pair(name, rule) + turns_n);
    }
    s->acl += seal(sum);
    s->acl_order += seal(sum + order);
}

/* "RULES (RULES) (RULES)". The order of the selectors means nothing. */
static void add_selectors(struct hs_arg name, struct hs_arg text, struct hs_guard_settings *s)
{
    for (size_t from = 0, at = 0; at <= text.n; at++) {
        if (at < text.n && (at == 0 || text.p[at] != '(' || text.p[at - 1] != ' '))
            continue;
        add_rules(name, (struct hs_arg){text.p + from, at - from}, s);
        from = at;
    }
}

static struct rights rights_in(struct hs_arg rules)
{
    return (struct rights){.has_keys = hs_text_contains(rules, "~"),
                           .has_commands =
                               hs_text_starts(rules, "+") || hs_text_contains(rules, " +")};
}

/* "role reader ~app:* -@all +@read" */
static void note_role(struct hs_arg line, struct roles *all)
{
    if (!hs_text_is(hs_text_cut(&line, ' '), "role") || all->n == ROLES_MAX)
        return;
    struct hs_arg name = hs_text_cut(&line, ' ');
    all->v[all->n++] = (struct role){name, rights_in(line)};
}

static struct rights rights_of_role(const struct roles *all, struct hs_arg name)
{
    for (const struct role *r = all->v; r < all->v + all->n; r++)
        if (r->name.n == name.n && memcmp(r->name.p, name.p, name.n) == 0)
            return r->rights;
    return (struct rights){.has_keys = true, .has_commands = true};
}

/* The rule "role=reader,writer" names a user's roles. */
static struct rights rights_of_user(const struct roles *all, struct hs_arg rules)
{
    struct rights sum = rights_in(rules);
    while (rules.n > 0) {
        struct hs_arg names = hs_text_cut(&rules, ' ');
        if (!hs_text_is(hs_text_cut(&names, '='), "role"))
            continue;
        while (names.n > 0) {
            struct rights more = rights_of_role(all, hs_text_cut(&names, ','));
            sum.has_keys |= more.has_keys;
            sum.has_commands |= more.has_commands;
        }
    }
    return sum;
}

/* "user app on #SHA256 ~* +@all". The flag "on" precedes the passwords. A role has neither, so its
 * line adds only its rules. */
static void add_user(struct hs_arg rules, const struct roles *roles, struct hs_guard_settings *s)
{
    hs_text_cut(&rules, ' ');
    struct hs_arg name = hs_text_cut(&rules, ' ');
    struct rights rights = rights_of_user(roles, rules);
    struct hs_guard_login login = {.user = (uint32_t)hs_hash(name.p, name.n),
                                   .has_keys = rights.has_keys};
    bool is_on = false;
    add_selectors(name, rules, s);
    while (rules.n > 0) {
        struct hs_arg rule = hs_text_cut(&rules, ' ');
        uint64_t hash = guard_io_hash_pair(name, rule);
        is_on |= hs_text_is(rule, "on");
        if (!is_on || !rights.has_commands ||
            !(hs_text_is(rule, "nopass") || hs_text_starts(rule, "#")))
            continue;
        login.password = hs_text_is(rule, "nopass") ? 0 : (uint32_t)(hash >> 32) | 1;
        if (s->users_n < HS_GUARD_LOGINS_MAX)
            s->logins[s->users_n] = login;
        s->users += hash;
        s->users_n++;
    }
}

uint32_t guard_io_parse_users(const struct hs_reply *r, struct hs_guard_settings *s)
{
    struct hs_reply users = *r, user;
    struct roles roles = {.n = 0};
    uint32_t n = 0;
    for (struct hs_reply lines = *r; !r->is_cut && hs_reply_shift(&lines, &user);)
        note_role((struct hs_arg){user.text, user.n}, &roles);
    s->acl = s->acl_order = s->users = s->users_n = 0;
    for (; !r->is_cut && hs_reply_shift(&users, &user); n++)
        add_user((struct hs_arg){user.text, user.n}, &roles, s);
    return n;
}

void guard_io_users_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r)
{
    struct lane *l = &p->lanes[c->node];
    l->users.retry_at = 0;
    if (r->type != HS_REPLY_ARRAY && !hs_reply_is_denial(r))
        return;
    int64_t users_n = guard_io_parse_users(r, &l->status.settings);
    int64_t cost_ms = p->now - c->users_asked_at;
    if (users_n < cost_ms && !r->is_cut) /* the rest is the network, or another client's command */
        cost_ms = users_n;
    int64_t pace_ms = cost_ms > CHEAP_MS ? cost_ms * COST_SHARE : 0;
    if (pace_ms > CURRENT_MS)
        l->status.settings.users_n = 0;
    if (hs_reply_is_denial(r))
        guard_io_permission_refused(p, &l->users);
    else
        l->users = (struct permission){HS_GUARD_IO_GRANTED, p->now + pace_ms, pace_ms};
}
