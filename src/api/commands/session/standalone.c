/* standalone.c - the commands that a fleet member refuses, because it is a standalone server.
 *
 * A library that detects a cluster connects to every member, and its messages then lose their
 * order. Several libraries recognise a standalone server by the exact text of its refusal.
 */
#include "commands_int.h"

static bool is_for_cluster(const struct call *c)
{
    static const char *const kept[] = {"count-failure-reports",
                                       "forget",
                                       "help",
                                       "info",
                                       "links",
                                       "meet",
                                       "myid",
                                       "reset",
                                       "saveconfig"};
    if (c->top->subs != commands_cluster_subs)
        return strcmp(c->cmd->name, "asking") == 0;
    for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++)
        if (strcmp(c->cmd->name, kept[i]) == 0)
            return false;
    return true;
}

static bool runs_script(const struct call *c)
{
    return c->cmd->run == commands_keys_run && strcmp(c->cmd->group, "scripting") == 0;
}

/* phpredis raises no exception for an error that begins with ERR or NOSCRIPT. */
bool commands_refuse_in_fleet(struct call *c)
{
    if (is_for_cluster(c)) {
        commands_error(c->s, "ERR This instance has cluster support disabled");
        return true;
    }
    if (!runs_script(c))
        return false;
    hs_problem_observe(
        c->a->conf.status,
        (struct hs_observation){
            .code = HS_HEALTH_SCRIPTS_REFUSED, .is_seen = true, .is_over = true},
        "this member has lately refused EVAL, EVALSHA or FCALL, which published nothing");
    commands_error(c->s, "UNSUPPORTED a fleet member runs no scripts, so nothing was published. "
                         "Send PUBLISH itself");
    return true;
}
