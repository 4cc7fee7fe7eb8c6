/* check_json.c - turns the JSON of a check into fields. */
#include "reader.h"

#include <ctype.h>
#include <inttypes.h>

enum { TIMEOUT_MS = 10000, DEREGISTER_MIN_MS = 60000 }; /* as in Consul */
/* Consul raises a short interval to 1 s. hearsayd does so below its own minimum. */
enum { INTERVAL_MIN_MS = 50, INTERVAL_RAISED_MS = 1000 };
enum { THRESHOLD_MAX = 1000000 }; /* as in hs_check_fields_check() */

static const char IMPLEMENTED[] =
    "CheckID ID Name Notes ServiceID Status HTTP Method Header Body DisableRedirects TCP "
    "TCPUseTLS GRPC GRPCUseTLS TLSSkipVerify TLSServerName TTL Interval Timeout "
    "SuccessBeforePassing FailuresBeforeWarning FailuresBeforeCritical "
    "DeregisterCriticalServiceAfter";
/* These cannot change a result. Shell and H2PingUseTLS only qualify kinds that are refused. */
static const char IGNORED[] = "Token OutputMaxSize Shell H2PingUseTLS";

int hs_consul_result(const char *status)
{
    return strcasecmp(status, "passing") == 0    ? HS_CHECK_PASSED
           : strcasecmp(status, "warning") == 0  ? HS_CHECK_WARNED
           : strcasecmp(status, "critical") == 0 ? HS_CHECK_FAILED
                                                 : -1;
}

static void put_request(const struct reader *r, json_t *check)
{
    json_t *headers = reader_get(r, check, "Header", JSON_OBJECT);
    uint32_t start = r->out->n;
    reader_copy(r, check, "Method", "method");
    for (size_t i = start + strlen("method="); i < r->out->n; i++)
        r->out->p[i] = (char)toupper((unsigned char)r->out->p[i]);
    reader_copy(r, check, "Body", "body");
    if (!reader_lax_flag(r, check, "DisableRedirects"))
        hs_fields_put(r->out, "redirects=yes");
    for (void *it = json_object_iter(headers); it != NULL;
         it = json_object_iter_next(headers, it)) {
        json_t *values = json_object_iter_value(it);
        bool is_valid = json_is_array(values) || json_is_null(values);
        for (size_t i = 0; is_valid && i < json_array_size(values); i++)
            if ((is_valid = json_is_string(json_array_get(values, i))))
                hs_fields_put(r->out, "header=%s: %s", json_object_iter_key(it),
                              json_string_value(json_array_get(values, i)));
        if (!is_valid)
            reader_complain(r, "Header", "must map each name to an array of strings");
    }
}

/* In a request, an invalid threshold has no effect. Returns the threshold, or 0 for none. */
static json_int_t put_threshold(const struct reader *r, json_t *check, const char *key,
                                const char *field, json_int_t max)
{
    struct refusal ignored = {0};
    json_int_t n =
        reader_number(r->is_file ? r : &(struct reader){.refusal = &ignored}, check, key, 0);
    if (n == 0 || (!r->is_file && (n < 0 || n > max)))
        return 0;
    hs_fields_put(r->out, "%s=%lld", field, n);
    return n;
}

static void put_thresholds(const struct reader *r, json_t *check)
{
    put_threshold(r, check, "SuccessBeforePassing", "rise", THRESHOLD_MAX);
    json_int_t fall = put_threshold(r, check, "FailuresBeforeCritical", "fall", THRESHOLD_MAX);
    put_threshold(r, check, "FailuresBeforeWarning", "warn-after", fall);
}

static void put_probe(const struct reader *r, json_t *check)
{
    const char *http = reader_copy(r, check, "HTTP", "http");
    bool is_tcp = reader_copy(r, check, "TCP", "tcp")[0] != '\0';
    bool is_grpc = reader_copy(r, check, "GRPC", "grpc")[0] != '\0';
    int64_t ttl_ms = reader_duration(r, check, "TTL");
    int64_t interval_ms = reader_duration(r, check, "Interval");
    int64_t timeout_ms = reader_duration(r, check, "Timeout");
    if (ttl_ms != 0)
        hs_fields_put(r->out, "ttl=%" PRId64, ttl_ms);
    if (http[0] == '\0' && !is_tcp && !is_grpc) {
        if (ttl_ms == 0)
            reader_complain(r, "Check", "needs one of HTTP, TCP, GRPC and TTL");
        return;
    }
    if (http[0] == '/')
        reader_complain(r, "HTTP", "must be a URL");
    if (interval_ms == 0 && ttl_ms == 0)
        reader_complain(r, "Interval", "is needed for an HTTP, TCP or GRPC check");
    hs_fields_put(r->out, "interval=%" PRId64,
                  interval_ms < INTERVAL_MIN_MS ? INTERVAL_RAISED_MS : interval_ms);
    hs_fields_put(r->out, "timeout=%" PRId64, timeout_ms != 0 ? timeout_ms : TIMEOUT_MS);
    put_thresholds(r, check);
    bool uses_tls = (is_tcp && reader_flag(r, check, "TCPUseTLS")) ||
                    (is_grpc && reader_flag(r, check, "GRPCUseTLS"));
    if (uses_tls)
        hs_fields_put(r->out, "tls=yes");
    if ((uses_tls || http[0] != '\0') && reader_lax_flag(r, check, "TLSSkipVerify"))
        hs_fields_put(r->out, "verify=no");
    if (uses_tls || http[0] != '\0')
        reader_copy(r, check, "TLSServerName", "server-name");
    if (http[0] != '\0')
        put_request(r, check);
}

/* `start` is the offset of the field "check=", which the rest follows. */
static void put_rest(const struct reader *r, json_t *check, uint32_t start)
{
    script_json_refuse(
        r, check,
        hs_fields_get((struct hs_fields){r->out->p + start, hs_fields_of(r->out).end},
                      "check=", ""));
    const char *status = reader_text(r, check, "Status");
    int result = status[0] != '\0' ? hs_consul_result(status) : HS_CHECK_PENDING;
    int64_t deregister_ms = reader_duration(r, check, "DeregisterCriticalServiceAfter");
    reader_refuse_others(r, check, IMPLEMENTED, IGNORED);
    reader_copy(r, check, "Name", "check-name");
    reader_copy(r, check, "Notes", "check-notes");
    put_probe(r, check);
    if (result < 0)
        reader_complain(r, "Status", "must be passing, warning or critical");
    hs_fields_put(r->out, "result=%03d", result == HS_CHECK_FAILED ? HS_CHECK_PENDING : result);
    if (deregister_ms != 0)
        hs_fields_put(r->out, "deregister-after=%" PRId64,
                      hs_max(deregister_ms, DEREGISTER_MIN_MS));
}

static bool put_id(const struct reader *r, json_t *check, const char *key)
{
    return reader_copy(r, check, key, "check")[0] != '\0';
}

/* `number` counts from 1, and is 0 for an instance's only check. */
static void put_nested(const struct reader *r, json_t *check, const char *instance, size_t number)
{
    uint32_t start = r->out->n;
    bool has_id = put_id(r, check, "CheckID") || (r->is_file && put_id(r, check, "ID"));
    if (!has_id && number == 0)
        hs_fields_put(r->out, "check=service:%s", instance);
    else if (!has_id)
        hs_fields_put(r->out, "check=service:%s:%zu", instance, number);
    put_rest(r, check, start);
}

/* Consul numbers "Check" before "Checks" in a request, and after them in a file. */
void check_json_put_nested(const struct reader *r, json_t *service, const char *id)
{
    json_t *single = reader_get(r, service, "Check", JSON_OBJECT);
    json_t *list = reader_get(r, service, "Checks", JSON_ARRAY);
    size_t list_n = json_array_size(list), n = list_n + !reader_is_empty(single);
    size_t list_at = r->is_file ? 0 : n - list_n;
    if (n > HS_CHECKS_MAX)
        reader_complain(r, "Checks", "exceeds the limit of 512 checks per node");
    for (size_t i = 0; i < n && r->refusal->status == 0; i++) {
        json_t *check =
            i >= list_at && i - list_at < list_n ? json_array_get(list, i - list_at) : single;
        if (!json_is_object(check))
            reader_complain(r, "Checks", "must be an array of objects");
        put_nested(r, check, id, n > 1 ? i + 1 : 0);
    }
}

void check_json_put(const struct reader *r, json_t *check)
{
    const char *start = hs_fields_of(r->out).end;
    if (!put_id(r, check, "ID") && !put_id(r, check, "CheckID") && !put_id(r, check, "Name"))
        reader_complain(r, "Name", "is needed for a check");
    put_rest(r, check, (uint32_t)(start - r->out->p));
    if (r->out->is_full)
        reader_complain(r, "Check", "exceeds the limit of 384 KiB of definitions per node");
    if (r->refusal->status != 0)
        return;
    const char *why = hs_check_fields_check((struct hs_fields){start, hs_fields_of(r->out).end});
    if (why != NULL)
        refuse(r->refusal, MHD_HTTP_BAD_REQUEST, "%s", why);
}
