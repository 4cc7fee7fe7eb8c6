/* agent.c - the writes below /v1/agent/. Each becomes one change of checks.h, or a drain. */
#include "reader.h"

#include "hearsay/text_file.h"

struct write {
    struct hs_consul *server;
    struct request *request;
    const char *id; /* the rest of the path */
    json_t *body;   /* an object, if the route takes a body */
    int result;
    struct reader reader;
};

/* Returns NULL, or why the change was refused. */
static const char *accept_change(const struct write *w, const char *id,
                                 struct hs_registry_change change)
{
    w->request->change = hs_registry_ticket(w->server->node.registry, change.number);
    if (change.why != NULL)
        refuse(w->reader.refusal, change.is_unknown ? MHD_HTTP_NOT_FOUND : MHD_HTTP_BAD_REQUEST,
               "'%.128s': %s", id, change.why);
    return change.why;
}

static bool is_refused(const struct write *w)
{
    return w->reader.refusal->status != 0;
}

static const char *parameter(const struct write *w, const char *name)
{
    return MHD_lookup_connection_value(w->request->connection, MHD_GET_ARGUMENT_KIND, name);
}

static bool read_flag(const struct write *w, const char *name)
{
    int flag = query_flag(w->request->connection, name);
    if (flag < 0 || parameter(w, name) == NULL)
        reader_complain(&w->reader, name, "must be true or false");
    return flag == 1;
}

static void note_absence(const struct write *w, const char *kind, const char *id, const char *why)
{
    hs_lock_take(w->server->lock);
    absences_note(&w->server->absences, kind, id, why, hs_clock().mono);
    hs_lock_release(w->server->lock);
}

static void register_service(const struct write *w)
{
    struct hs_registry *registry = w->server->node.registry;
    bool replaces_checks = query_flag(w->request->connection, "replace-existing-checks") == 1;
    service_json_put(&w->reader, w->body);
    struct hs_fields f = hs_fields_of(w->reader.out);
    const char *id = hs_fields_get(f, "id=", ""), *why = w->reader.refusal->why;
    if (!is_refused(w))
        why = accept_change(w, id,
                            replaces_checks ? hs_registry_replace(registry, f)
                                            : hs_registry_register(registry, f));
    note_absence(w, "instance", id, why);
}

static void deregister_service(const struct write *w)
{
    accept_change(w, w->id, hs_registry_deregister(w->server->node.registry, w->id));
    note_absence(w, "instance", w->id, NULL);
}

static const char *reason_of(const struct write *w)
{
    return parameter(w, "reason") != NULL ? parameter(w, "reason") : "";
}

static void maintain_service(const struct write *w)
{
    bool enables = read_flag(w, "enable");
    if (!is_refused(w))
        accept_change(
            w, w->id,
            hs_registry_maintain(w->server->node.registry, w->id, enables ? reason_of(w) : NULL));
}

bool agent_follow_drain(struct hs_consul *s)
{
    const struct hs_published *view = consul_view(s);
    bool is_drained = view->topo->nodes[0].is_drained;
    hs_published_drop(view);
    if (!is_drained && !s->is_undrained && s->node.registry != NULL)
        hs_registry_explain_drain(s->node.registry, "");
    s->is_undrained = !is_drained;
    return is_drained;
}

/* As in Consul, a member that is drained already keeps its reason. */
static void maintain_member(const struct write *w)
{
    const struct hs_consul_node *node = &w->server->node;
    bool enables = read_flag(w, "enable"), was_drained = agent_follow_drain(w->server);
    w->request->effect = EFFECT_DRAIN;
    if (!is_refused(w) && !node->drain(node->ctx, enables))
        refuse(w->reader.refusal, MHD_HTTP_SERVICE_UNAVAILABLE, "the owner thread is stalled");
    if (!is_refused(w))
        w->server->wants_drain = enables;
    if (!is_refused(w) && enables && !was_drained)
        hs_registry_explain_drain(node->registry, reason_of(w));
}

static void register_check(const struct write *w)
{
    const char *instance = reader_text(&w->reader, w->body, "ServiceID");
    check_json_put(&w->reader, w->body);
    struct hs_fields f = hs_fields_of(w->reader.out);
    const char *id = hs_fields_get(f, "check=", ""), *why = w->reader.refusal->why;
    if (!is_refused(w)) {
        struct hs_registry_change change = hs_registry_add(w->server->node.registry, instance, f);
        why = accept_change(w, change.is_unknown ? instance : id, change);
    }
    note_absence(w, "check", id, why);
}

static void deregister_check(const struct write *w)
{
    accept_change(w, w->id, hs_registry_remove(w->server->node.registry, w->id));
    note_absence(w, "check", w->id, NULL);
}

/* The abridger has taken the Output from the body. */
static void report(const struct write *w)
{
    struct hs_registry *registry = w->server->node.registry;
    struct hs_output *output = &w->request->abridger->output;
    const char *note = w->body == NULL ? parameter(w, "note") : NULL;
    int result =
        w->body != NULL ? hs_consul_result(reader_text(&w->reader, w->body, "Status")) : w->result;
    w->request->effect = EFFECT_REPORT;
    if (note != NULL)
        hs_output_add(output, note, strlen(note));
    if (result < 0)
        reader_complain(&w->reader, "Status", "must be passing, warning or critical");
    else if (accept_change(w, w->id, hs_registry_report(registry, w->id, (uint16_t)result)) == NULL)
        hs_registry_set_output(registry, w->id, output);
}

static const struct route {
    const char *path; /* with a final slash if an ID follows */
    void (*submit)(const struct write *w);
    bool has_body;
    int result;
} routes[] = {
    {"/v1/agent/service/register", register_service, true, 0},
    {"/v1/agent/service/deregister/", deregister_service, false, 0},
    {"/v1/agent/service/maintenance/", maintain_service, false, 0},
    {"/v1/agent/maintenance", maintain_member, false, 0},
    {"/v1/agent/check/register", register_check, true, 0},
    {"/v1/agent/check/deregister/", deregister_check, false, 0},
    {"/v1/agent/check/pass/", report, false, HS_CHECK_PASSED},
    {"/v1/agent/check/warn/", report, false, HS_CHECK_WARNED},
    {"/v1/agent/check/fail/", report, false, HS_CHECK_FAILED},
    {"/v1/agent/check/update/", report, true, 0},
};

static const struct route *find_route(const char *path)
{
    for (const struct route *r = routes; r < routes + sizeof(routes) / sizeof(routes[0]); r++)
        if (query_path_matches(path, r->path))
            return r;
    return NULL;
}

bool agent_has_route(const char *path)
{
    return find_route(path) != NULL;
}

bool agent_is_report(const char *path)
{
    const struct route *route = find_route(path);
    return route != NULL && route->submit == report;
}

/* .NET clients can begin the body with a byte order mark. */
static json_t *read_body(const struct request *q, struct refusal *r)
{
    json_error_t error;
    const char *text = q->body != NULL ? q->body : "";
    size_t mark_n = hs_text_mark_len(text, q->body_n);
    json_t *body = json_loadb(text + mark_n, q->body_n - mark_n, 0, &error);
    if (body == NULL)
        refuse(r, MHD_HTTP_BAD_REQUEST, "the body is not JSON: %s at byte %d",
               reader_syntax_error(&error), error.position);
    else if (!json_is_object(body))
        refuse(r, MHD_HTTP_BAD_REQUEST, "the body must be a JSON object");
    return body;
}

void agent_submit(struct hs_consul *s, struct request *q, const char *path, struct refusal *r)
{
    const struct route *route = find_route(path);
    if (route == NULL) {
        query_refuse_path(path, r);
        return;
    }
    const struct write w = {.server = s,
                            .request = q,
                            .id = path + strlen(route->path),
                            .body = route->has_body ? read_body(q, r) : NULL,
                            .result = route->result,
                            .reader = {.out = &s->scratch, .refusal = r}};
    hs_fields_clear(&s->scratch);
    if (!is_refused(&w))
        route->submit(&w);
    json_decref(w.body);
}

/* A drain or its end that a later request has replaced is done when that request is done. */
static enum hs_registry_progress read_progress(const struct hs_consul *s, const struct request *q)
{
    if (q->effect == EFFECT_CHANGE)
        return hs_registry_progress(s->node.registry, q->change);
    if (q->effect == EFFECT_REPORT) /* a reporter that waited for the disk would miss its TTL */
        return hs_registry_is_shown(s->node.registry, q->change.number) ? HS_CHANGE_DONE
                                                                        : HS_CHANGE_PENDING;
    const struct hs_published *view = consul_view(s);
    bool is_shown = view->topo->nodes[0].is_drained == s->wants_drain;
    enum hs_registry_progress progress = HS_CHANGE_PENDING;
    if (is_shown && view->is_drain_saved)
        progress = HS_CHANGE_DONE;
    else if (is_shown && view->save_error[0] != '\0')
        progress = HS_CHANGE_UNSAVED;
    hs_published_drop(view);
    return progress;
}

enum hs_registry_progress agent_progress(const struct hs_consul *s, struct request *q)
{
    if (q->progress == HS_CHANGE_PENDING)
        q->progress = read_progress(s, q);
    return q->progress;
}
