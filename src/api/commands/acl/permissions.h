/* permissions.h - who may log in, and run which commands.
 */
#ifndef ADMIN_RIGHTS_H
#define ADMIN_RIGHTS_H

#include "hearsay/conf.h"
#include "hearsay/resp.h"

struct admin_cmd;
struct call;
struct session;

/* A command that somebody gives, or might. */
struct admin_order {
    const struct admin_cmd *top, *cmd;
    const struct hs_arg *argv;
    size_t argc;
};

enum { ADMIN_DENIAL_LEN = 512 };

bool admin_is_user(const struct hs_conf *conf, const struct hs_arg *name);
/* Whether "default" has no password: then protected mode is for it. */
bool admin_needs_no_password(const struct hs_conf *conf);
/* Whether a new connection may speak without AUTH. */
bool admin_begins_authenticated(const struct hs_conf *conf);
bool admin_may_log_in(const struct hs_conf *conf, const struct hs_arg *name,
                      const struct hs_arg *password);
void admin_set_user(struct session *s, const struct hs_arg *name);
/* False with why, in the words of stock servers. */
bool admin_user_may(const struct hs_conf *conf, const char *user, const struct admin_order *o,
                    char why[ADMIN_DENIAL_LEN]);
/* The same for a call; false after an error reply, or if the session ends. */
bool admin_may(struct call *c);
/* False if its user is gone, or may not listen any more to what it listens to. */
bool admin_may_stay(const struct session *s, const struct hs_conf *conf);
/* What is wrong with the command or category of a rule, or NULL. */
const char *admin_rule_wrong(const struct hs_arg *rule);

#endif
