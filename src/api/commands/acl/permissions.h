/* permissions.h - who may log in, and run which commands.
 */
#ifndef COMMANDS_RIGHTS_H
#define COMMANDS_RIGHTS_H

#include "hearsay/conf.h"
#include "hearsay/resp.h"

struct commands_cmd;
struct call;
struct session;

/* A command that somebody gives, or might. */
struct commands_order {
    const struct commands_cmd *top, *cmd;
    const struct hs_arg *argv;
    size_t argc;
};

enum { COMMANDS_DENIAL_LEN = 512 };

bool commands_is_user(const struct hs_conf *conf, const struct hs_arg *name);
/* Whether "default" has no password: then protected mode is for it. */
bool commands_needs_no_password(const struct hs_conf *conf);
/* Whether a new connection may speak without AUTH. */
bool commands_begins_authenticated(const struct hs_conf *conf);
bool commands_may_log_in(const struct hs_conf *conf, const struct hs_arg *name,
                         const struct hs_arg *password);
void commands_set_user(struct session *s, const struct hs_arg *name);
/* False with why, in the words of stock servers. */
bool commands_user_may(const struct hs_conf *conf, const char *user, const struct commands_order *o,
                       char why[COMMANDS_DENIAL_LEN]);
/* The same for a call; false after an error reply, or if the session ends. */
bool commands_may(struct call *c);
/* False if its user is gone, or may not listen any more to what it listens to. */
bool commands_may_stay(const struct session *s, const struct hs_conf *conf);
/* What is wrong with the command or category of a rule, or NULL. */
const char *commands_rule_wrong(const struct hs_arg *rule);
/* Whether an existing user is enabled and may run the command, on any channel. */
bool commands_user_may_run(const struct hs_conf *conf, const char *user,
                           const struct commands_order *o);

#endif
