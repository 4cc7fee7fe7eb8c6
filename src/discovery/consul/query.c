/* query.c - reads the path and the parameters of a read. */
#include "consul_int.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>

enum { WAIT_MS = 5 * 60 * 1000, WAIT_MAX_MS = 10 * 60 * 1000 }; /* as in Consul */
enum { BY_TAG = 1, BY_NODE_META = 2, BY_PASSING = 4, BY_NEAR = 8 };

static const struct route {
    const char *path; /* with a final slash if a name follows */
    enum endpoint endpoint;
    unsigned filters;
} routes[] = {
    {"/v1/health/service/", HEALTH_SERVICE, BY_TAG | BY_NODE_META | BY_PASSING | BY_NEAR},
    {"/v1/health/checks/", HEALTH_CHECKS, BY_NODE_META | BY_NEAR},
    {"/v1/health/state/", HEALTH_STATE, BY_NODE_META | BY_NEAR},
    {"/v1/health/node/", HEALTH_NODE, 0},
    {"/v1/catalog/service/", CATALOG_SERVICE, BY_TAG | BY_NODE_META | BY_NEAR},
    {"/v1/catalog/services", CATALOG_SERVICES, BY_NODE_META},
    {"/v1/catalog/nodes", CATALOG_NODES, BY_NODE_META | BY_NEAR},
    {"/v1/catalog/node/", CATALOG_NODE, 0},
    {"/v1/catalog/datacenters", CATALOG_DATACENTERS, 0},
    {"/v1/agent/self", AGENT_SELF, 0},
    {"/v1/agent/services", AGENT_SERVICES, 0},
    {"/v1/agent/service/", AGENT_SERVICE, 0},
    {"/v1/agent/checks", AGENT_CHECKS, 0},
    {"/v1/agent/members", AGENT_MEMBERS, 0},
    {"/v1/agent/health/service/id/", AGENT_HEALTH_ID, 0},
    {"/v1/agent/health/service/name/", AGENT_HEALTH_NAME, 0},
    {"/v1/status/leader", STATUS_LEADER, 0},
    {"/v1/status/peers", STATUS_PEERS, 0},
    {"/v1/kv/", KEYS, 0},
};

/* "" if the parameter is missing. */
static const char *parameter(struct MHD_Connection *c, const char *name)
{
    const char *value = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, name);
    return value != NULL ? value : "";
}

int query_flag(struct MHD_Connection *c, const char *name)
{
    const char *value = parameter(c, name);
    if (MHD_lookup_connection_value_n(c, MHD_GET_ARGUMENT_KIND, name, strlen(name), NULL, NULL) ==
            MHD_NO ||
        strcmp(value, "0") == 0 || strcasecmp(value, "false") == 0 || strcasecmp(value, "f") == 0)
        return 0;
    bool is_true = value[0] == '\0' || strcmp(value, "1") == 0 || strcasecmp(value, "true") == 0 ||
                   strcasecmp(value, "t") == 0;
    return is_true ? 1 : -1;
}

bool query_is_in_scope(struct MHD_Connection *c, const char *datacenter, struct refusal *r)
{
    static const char *const unsupported[] = {"filter", "peer", "sameness-group", "sg", "hash"};
    static const char *const scopes[][2] = {{"ns", "X-Consul-Namespace"},
                                            {"partition", "X-Consul-Partition"}};
    const char *dc = parameter(c, parameter(c, "dc")[0] != '\0' ? "dc" : "datacenter");
    if (dc[0] != '\0' && strcasecmp(dc, datacenter) != 0)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "dc '%.64s' is unknown: the only datacenter is '%s'",
                      dc, datacenter);
    for (size_t i = 0; i < sizeof(unsupported) / sizeof(unsupported[0]); i++)
        if (parameter(c, unsupported[i])[0] != '\0')
            return refuse(r, MHD_HTTP_BAD_REQUEST, "the parameter '%s' is not supported",
                          unsupported[i]);
    for (size_t i = 0; i < sizeof(scopes) / sizeof(scopes[0]); i++) {
        const char *scope = parameter(c, scopes[i][0]);
        if (scope[0] == '\0')
            scope = MHD_lookup_connection_value(c, MHD_HEADER_KIND, scopes[i][1]);
        if (scope != NULL && scope[0] != '\0' && strcmp(scope, "default") != 0)
            return refuse(r, MHD_HTTP_BAD_REQUEST, "the parameter '%s' is not supported",
                          scopes[i][0]);
    }
    return true;
}

static const struct {
    const char *path, *advice;
} replacements[] = {
    {"/v1/agent/reload", "send SIGHUP to hearsayd"},
    {"/v1/agent/force-leave", "run 'hearsayctl forget MEMBER'"},
    {"/v1/agent/leave", "stop hearsayd, which then leaves its fleet"},
    {"/v1/agent/join", "set the directive 'join'"},
};

bool query_refuse_path(const char *path, struct refusal *r)
{
    if (strncmp(path, "/v1/", strlen("/v1/")) != 0)
        return refuse(r, MHD_HTTP_NOT_FOUND, "the paths of Consul's API start with /v1/");
    for (size_t i = 0; i < sizeof(replacements) / sizeof(replacements[0]); i++)
        if (strncmp(path, replacements[i].path, strlen(replacements[i].path)) == 0)
            return refuse(r, MHD_HTTP_NOT_IMPLEMENTED, "%s is not implemented: %s",
                          replacements[i].path, replacements[i].advice);
    return refuse(r, MHD_HTTP_NOT_IMPLEMENTED,
                  "%.80s is not implemented: hearsayd serves only service discovery, without the "
                  "key-value store, sessions, locks, Connect, ACLs, events and catalog writes",
                  path);
}

struct filters {
    struct hs_field_buffer *key;
    unsigned allowed;
};

static enum MHD_Result put_filter(void *filters, enum MHD_ValueKind kind, const char *name,
                                  const char *value)
{
    const struct filters *f = filters;
    unsigned filter = strcmp(name, "tag") == 0         ? BY_TAG
                      : strcmp(name, "node-meta") == 0 ? BY_NODE_META
                                                       : 0;
    (void)kind;
    if ((f->allowed & filter) != 0 && value != NULL && value[0] != '\0')
        hs_fields_put(f->key, "%s=%s", name, value);
    return MHD_YES;
}

static bool read_blocking(struct MHD_Connection *c, struct query *q, struct refusal *r)
{
    const char *index = parameter(c, "index"), *wait = parameter(c, "wait");
    int64_t us = 0;
    errno = 0;
    q->index = strtoull(index, NULL, 10);
    if (index[strspn(index, "0123456789")] != '\0' || errno != 0)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "'index' must be a number");
    if (wait[0] != '\0' && strcmp(wait, "0") != 0 && !hs_duration_parse(wait, 0, &us))
        return refuse(r, MHD_HTTP_BAD_REQUEST, "'wait' must be a duration such as 30s");
    q->wait_ms = us == 0 ? WAIT_MS : hs_min(us / HS_US_PER_MS, WAIT_MAX_MS);
    return true;
}

bool query_path_matches(const char *path, const char *route)
{
    size_t n = strlen(route);
    return strncmp(path, route, n) == 0 && (route[n - 1] == '/' || path[n] == '\0');
}

static const struct route *find_route(const char *path)
{
    for (const struct route *r = routes; r < routes + sizeof(routes) / sizeof(routes[0]); r++)
        if (query_path_matches(path, r->path))
            return r;
    return NULL;
}

/* Consul redirects to the clean path. A direct answer also works for writes, which many clients
 * repeat as a GET. */
const char *query_clean_path(const char *path, char buf[URL_BYTES_MAX + 1])
{
    size_t n = 0;
    while (path[0] == '/' && path[1] == '/')
        path++;
    if (path[0] != '/' || (strstr(path, "//") == NULL && strstr(path, "/.") == NULL))
        return path;
    if (query_path_matches(path, "/v1/agent/service/") ||
        query_path_matches(path, "/v1/agent/check/") ||
        query_path_matches(path, "/v1/agent/health/service/id/"))
        return path;
    HS_ASSERT(strlen(path) <= URL_BYTES_MAX);
    for (size_t len; *path != '\0'; path += len) {
        len = 1 + strcspn(path + 1, "/");
        if (len == strlen("/..") && strncmp(path, "/..", len) == 0) {
            const char *parent = memrchr(buf, '/', n);
            n = parent != NULL ? (size_t)(parent - buf) : 0;
        } else if (strncmp(path, "/.", len) != 0 || path[len] == '\0') {
            memcpy(buf + n, path, len);
            n += len;
        }
    }
    buf[n] = '\0';
    return buf;
}

static bool wants_text(struct MHD_Connection *c)
{
    const char *format = parameter(c, "format");
    const char *accept = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Accept");
    if (format[0] != '\0' || accept == NULL)
        return strcmp(format, "text") == 0;
    return strncmp(accept, "text/plain", strlen("text/plain")) == 0;
}

/* A fleet has one pool of members, and no servers that could form a WAN pool. */
static bool selects_a_pool(struct MHD_Connection *c)
{
    const char *segment = parameter(c, "segment");
    return query_flag(c, "wan") >= 0 && (segment[0] == '\0' || strcmp(segment, "_all") == 0);
}

/* Fabio always watches its keys. */
static bool serves_key(const struct hs_conf *conf, const char *key)
{
    return conf->consul_kv == HS_CONSUL_KV_EMPTY || query_path_matches(key, "fabio/");
}

bool query_read(struct hs_consul *s, struct MHD_Connection *c, const char *path,
                const struct hs_conf *conf, struct query *q, struct refusal *r)
{
    struct hs_field_buffer *scratch = &s->scratch;
    const struct route *route = find_route(path);
    if (route == NULL)
        return query_refuse_path(path, r);
    const char *name = path + strlen(route->path);
    if (route->endpoint == KEYS && !serves_key(conf, name))
        return refuse(
            r, MHD_HTTP_NOT_IMPLEMENTED,
            "%.80s is not implemented: hearsayd has no key-value store. If the client has "
            "defaults for all its keys, set 'consul-kv empty'",
            path);
    int passing = (route->filters & BY_PASSING) != 0 ? query_flag(c, "passing") : 0;
    if (name[-1] == '/' && name[0] == '\0' && route->endpoint != KEYS)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "a name must follow %s", route->path);
    if (route->endpoint == HEALTH_STATE && strcmp(name, "any") != 0 && hs_consul_result(name) < 0)
        return refuse(r, MHD_HTTP_BAD_REQUEST,
                      "the state must be any, passing, warning or critical");
    if (passing < 0)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "'passing' must be true or false");
    if (route->endpoint == AGENT_MEMBERS && !selects_a_pool(c))
        return refuse(r, MHD_HTTP_BAD_REQUEST,
                      "'wan' must be true or false, and 'segment' is not supported");
    hs_fields_clear(scratch);
    hs_fields_put(scratch, "endpoint=%u", (unsigned)route->endpoint);
    hs_fields_put(scratch, "name=%s", name);
    hs_fields_put(scratch, "passing=%d", passing);
    if ((route->filters & BY_NEAR) != 0 && strcmp(parameter(c, "near"), "_agent") == 0)
        hs_fields_put(scratch, "near=1");
    if (route->endpoint == AGENT_MEMBERS)
        hs_fields_put(scratch, "wan=%d", query_flag(c, "wan"));
    if (route->endpoint == AGENT_HEALTH_ID || route->endpoint == AGENT_HEALTH_NAME)
        hs_fields_put(scratch, "text=%d", wants_text(c));
    if (route->endpoint >= AGENT_CHECKS && route->endpoint <= AGENT_HEALTH_NAME &&
        access_is_local(s, c, conf))
        hs_fields_put(scratch, "output=1");
    MHD_get_connection_values(c, MHD_GET_ARGUMENT_KIND, put_filter,
                              &(struct filters){scratch, route->filters});
    HS_ASSERT(!scratch->is_full); /* a whole request is far smaller */
    *q = (struct query){.endpoint = route->endpoint, .key = hs_fields_of(scratch)};
    return read_blocking(c, q, r);
}
