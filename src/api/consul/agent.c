/* agent.c - the writes below /v1/agent/, each of which becomes one change of checks.h. */
#include "consul_int.h"

/* The rest of the path after the prefix, or NULL. */
static const char *after(const char *path, const char *prefix)
{
    return strncmp(path, prefix, strlen(prefix)) == 0 ? path + strlen(prefix) : NULL;
}

static bool accept_change(struct request *q, const char *id, struct hs_checks_change change,
                          struct refusal *r)
{
    q->change = change.number;
    return change.why == NULL ||
           refuse(r, change.is_unknown ? MHD_HTTP_NOT_FOUND : MHD_HTTP_BAD_REQUEST, "'%.128s': %s",
                  id, change.why);
}

static bool submit_maintenance(struct hs_consul *s, struct request *q, const char *id,
                               struct refusal *r)
{
    const char *reason =
        MHD_lookup_connection_value(q->connection, MHD_GET_ARGUMENT_KIND, "reason");
    int enable = query_flag(q->connection, "enable");
    if (enable < 0 ||
        MHD_lookup_connection_value(q->connection, MHD_GET_ARGUMENT_KIND, "enable") == NULL)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "'enable' must be true or false");
    reason = reason != NULL ? reason : "";
    return accept_change(q, id, hs_checks_maintain(s->checks, id, enable == 1 ? reason : NULL), r);
}

/* The body's Output is dropped, like the note of a heartbeat: it would change the record each time.
 */
static int result_of_update(const struct request *q)
{
    json_t *update = json_loadb(q->body != NULL ? q->body : "", q->body_n, 0, NULL);
    const char *status = json_string_value(registration_get(update, "Status"));
    int result = status != NULL ? registration_result(status) : -1;
    json_decref(update);
    return result;
}

bool agent_submit(struct hs_consul *s, struct request *q, const char *path, struct refusal *r)
{
    const char *id;
    int result;
    if (strcmp(path, "/v1/agent/service/register") == 0)
        return registration_read(q->body != NULL ? q->body : "", q->body_n, &s->scratch, r) &&
               accept_change(q, hs_fields_get(hs_fields_of(&s->scratch), "id=", ""),
                             hs_checks_register(s->checks, hs_fields_of(&s->scratch)), r);
    if ((id = after(path, "/v1/agent/service/deregister/")) != NULL)
        return accept_change(q, id, hs_checks_deregister(s->checks, id), r);
    if ((id = after(path, "/v1/agent/service/maintenance/")) != NULL)
        return submit_maintenance(s, q, id, r);
    if ((id = after(path, "/v1/agent/check/pass/")) != NULL)
        result = HS_CHECK_PASSED;
    else if ((id = after(path, "/v1/agent/check/warn/")) != NULL)
        result = HS_CHECK_WARNED;
    else if ((id = after(path, "/v1/agent/check/fail/")) != NULL)
        result = HS_CHECK_FAILED;
    else if ((id = after(path, "/v1/agent/check/update/")) != NULL)
        result = result_of_update(q);
    else
        return query_refuse_path(path, r);
    if (result < 0)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "'Status' must be passing, warning or critical");
    return accept_change(q, id, hs_checks_report(s->checks, id, (uint16_t)result), r);
}
