/* standing.c - reads from HEARSAY STATUS whether a node has joined and has the member list. */
#include "standing.h"

struct standing standing_ask(struct server *s)
{
    struct standing standing = {.has_list = true};
    struct hs_reply status, problem;
    if (HS_REMOTE_CALL(&s->remote, &status, "HEARSAY", "STATUS", "MYSELF") != 0)
        return standing; /* the next call reports the broken connection */
    s->has_answered = true;
    if (!hs_reply_starts(&status, "NOPERM"))
        server_require_access(s, &status);
    struct hs_reply has_list = reply_field(status, "has-list");
    struct hs_reply problems = reply_field(reply_field(status, "health"), "problems");
    standing.is_fleet = reply_field(status, "fleet").n > 0;
    standing.has_list = has_list.type == HS_REPLY_NIL || has_list.number != 0;
    standing.outdated_n = reply_field(status, "outdated-members").number;
    while (hs_reply_shift(&problems, &problem)) {
        struct hs_reply code = reply_field(problem, "code");
        struct hs_reply evidence = reply_field(problem, "evidence");
        if (hs_reply_equals(&code, hs_health_code_name(HS_HEALTH_NOT_JOINED)))
            reply_copy(&evidence, standing.not_joined, sizeof(standing.not_joined));
    }
    return standing;
}

void standing_update(struct standing *standing, struct hs_reply members)
{
    struct hs_reply first;
    if (hs_reply_shift(&members, &first) && reply_field(first, "warning").n > 0)
        standing->has_list = false;
}

bool standing_is_sound(const struct standing *standing)
{
    return standing->has_list && standing->not_joined[0] == '\0';
}

void standing_warn(const struct standing *standing, const struct server *s)
{
    if (standing->not_joined[0] != '\0')
        warn("%s: %s", s->address, standing->not_joined);
    if (!standing->has_list)
        warn("the list may be incomplete, because %s has not yet received the member list, or has "
             "no room for it. "
             "See 'hearsayctl status'.",
             s->address);
}
