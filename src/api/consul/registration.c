/* registration.c - turns the JSON of agent/service/register into the fields of an instance.
 *
 * Client libraries differ in the case of keys, and send empty values for the features that they do
 * not use. Any other value of an unknown key is refused. definitions.h then checks the limits.
 */
#include "consul_int.h"

#include <ctype.h>
#include <inttypes.h>

enum {
    TIMEOUT_MS = 10000, /* as in Consul, like the next two */
    DEREGISTER_MIN_MS = 60000,
    WEIGHT_MAX = 65535,
    NS_PER_MS = 1000000,
};

/* After the first error, the remaining steps have no effect on the outcome. */
struct reader {
    struct hs_field_buffer *out;
    struct refusal *refusal;
};

static void complain(const struct reader *r, const char *key, const char *why)
{
    if (r->refusal->status == 0)
        refuse(r->refusal, MHD_HTTP_BAD_REQUEST, "'%.64s' %s", key, why);
}

static bool is_key(const char *given, const char *key)
{
    for (; *given != '\0'; given++)
        if (*given != '_' && tolower((unsigned char)*given) != tolower((unsigned char)*key++))
            return false;
    return *key == '\0';
}

json_t *registration_get(json_t *object, const char *key)
{
    for (void *it = json_object_iter(object); it != NULL; it = json_object_iter_next(object, it))
        if (is_key(json_object_iter_key(it), key) && !json_is_null(json_object_iter_value(it)))
            return json_object_iter_value(it);
    return NULL;
}

/* Jansson limits the depth of a value, and so of this recursion. */
static bool is_empty(json_t *v)
{
    for (void *it = json_object_iter(v); it != NULL; it = json_object_iter_next(v, it))
        if (!is_empty(json_object_iter_value(it)))
            return false;
    return !json_is_true(v) && json_string_length(v) == 0 && json_array_size(v) == 0 &&
           json_integer_value(v) == 0 && !json_is_real(v);
}

/* `known` ends with NULL. */
static void refuse_others(const struct reader *r, json_t *object, const char *const *known)
{
    for (void *it = json_object_iter(object); it != NULL; it = json_object_iter_next(object, it)) {
        const char *const *key = known;
        while (*key != NULL && !is_key(json_object_iter_key(it), *key))
            key++;
        if (*key == NULL && !is_empty(json_object_iter_value(it)))
            complain(r, json_object_iter_key(it), "is not supported");
    }
}

/* NULL if the key is missing, or has another type. */
static json_t *get(const struct reader *r, json_t *object, const char *key, json_type type)
{
    json_t *v = registration_get(object, key);
    if (v == NULL || json_typeof(v) == type)
        return v;
    complain(r, key,
             type == JSON_STRING    ? "must be a string"
             : type == JSON_INTEGER ? "must be a whole number"
             : type == JSON_ARRAY   ? "must be an array"
                                    : "must be an object");
    return NULL;
}

static const char *get_text(const struct reader *r, json_t *object, const char *key)
{
    json_t *v = get(r, object, key, JSON_STRING);
    return v != NULL ? json_string_value(v) : "";
}

/* Writes the field unless the text is empty, and returns the text. */
static const char *copy_text(const struct reader *r, json_t *object, const char *key,
                             const char *field)
{
    const char *text = get_text(r, object, key);
    if (text[0] != '\0')
        hs_fields_put(r->out, "%s=%s", field, text);
    return text;
}

/* In ms, rounded up; 0 if the key is missing. A number counts nanoseconds. */
static int64_t get_duration(const struct reader *r, json_t *object, const char *key)
{
    json_t *v = registration_get(object, key);
    int64_t us = 0;
    if (json_is_integer(v) && json_integer_value(v) >= 0)
        return json_integer_value(v) / NS_PER_MS + (json_integer_value(v) % NS_PER_MS != 0);
    const char *text = get_text(r, object, key);
    if (text[0] != '\0' && strcmp(text, "0") != 0 && !hs_duration_parse(text, 0, &us))
        complain(r, key, "must be a duration such as 10s");
    return us / HS_US_PER_MS + (us % HS_US_PER_MS != 0);
}

int registration_result(const char *status)
{
    return strcmp(status, "passing") == 0    ? HS_CHECK_PASSED
           : strcmp(status, "warning") == 0  ? HS_CHECK_WARNED
           : strcmp(status, "critical") == 0 ? HS_CHECK_FAILED
                                             : -1;
}

/* ---- checks ---- */

static void put_request(const struct reader *r, json_t *check)
{
    json_t *headers = get(r, check, "Header", JSON_OBJECT);
    copy_text(r, check, "Method", "method");
    copy_text(r, check, "Body", "body");
    if (json_is_true(registration_get(check, "TLSSkipVerify")))
        hs_fields_put(r->out, "verify=no");
    if (!json_is_true(registration_get(check, "DisableRedirects")))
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
            complain(r, "Header", "must map each name to an array of strings");
    }
}

static void put_probe(const struct reader *r, json_t *check)
{
    const char *http = copy_text(r, check, "HTTP", "http"),
               *tcp = copy_text(r, check, "TCP", "tcp");
    int64_t ttl_ms = get_duration(r, check, "TTL"),
            interval_ms = get_duration(r, check, "Interval");
    int64_t timeout_ms = get_duration(r, check, "Timeout");
    if (ttl_ms != 0)
        hs_fields_put(r->out, "ttl=%" PRId64, ttl_ms);
    if (http[0] == '\0' && tcp[0] == '\0') {
        if (ttl_ms == 0)
            complain(r, "Check", "needs one of HTTP, TCP and TTL");
        return;
    }
    if (http[0] == '/')
        complain(r, "HTTP", "must be a URL");
    if (interval_ms == 0 && ttl_ms == 0)
        complain(r, "Interval", "is needed for an HTTP or TCP check");
    hs_fields_put(r->out, "interval=%" PRId64, interval_ms);
    hs_fields_put(r->out, "timeout=%" PRId64, timeout_ms != 0 ? timeout_ms : TIMEOUT_MS);
    if (http[0] != '\0')
        put_request(r, check);
}

/* `number` counts from 1, and is 0 for an instance's only check. */
static void put_check(const struct reader *r, json_t *check, const char *instance, size_t number)
{
    static const char *const known[] = {
        "CheckID", "ID", "Name", "Notes", "HTTP", "Method", "Header", "Body", "TLSSkipVerify",
        "DisableRedirects", "TCP", "TTL", "Interval", "Timeout", "Status",
        "DeregisterCriticalServiceAfter",
        /* These have no effect. */
        "ServiceID", "Shell", "OutputMaxSize", "SuccessBeforePassing", "FailuresBeforeWarning",
        "FailuresBeforeCritical", NULL};
    const char *status = get_text(r, check, "Status");
    int result = status[0] != '\0' ? registration_result(status) : HS_CHECK_PENDING;
    int64_t deregister_ms = get_duration(r, check, "DeregisterCriticalServiceAfter");
    refuse_others(r, check, known);
    if (copy_text(r, check, "CheckID", "check")[0] == '\0') {
        if (number == 0)
            hs_fields_put(r->out, "check=service:%s", instance);
        else
            hs_fields_put(r->out, "check=service:%s:%zu", instance, number);
    }
    copy_text(r, check, "Name", "check-name");
    copy_text(r, check, "Notes", "check-notes");
    put_probe(r, check);
    if (result < 0)
        complain(r, "Status", "must be passing, warning or critical");
    hs_fields_put(r->out, "result=%03d", result == HS_CHECK_FAILED ? HS_CHECK_PENDING : result);
    if (deregister_ms != 0)
        hs_fields_put(r->out, "deregister-after=%" PRId64,
                      hs_max(deregister_ms, DEREGISTER_MIN_MS));
}

static void put_checks(const struct reader *r, json_t *service, const char *id)
{
    json_t *single = get(r, service, "Check", JSON_OBJECT),
           *list = get(r, service, "Checks", JSON_ARRAY);
    size_t first = single != NULL && !is_empty(single), n = first + json_array_size(list);
    if (n > HS_CHECKS_MAX)
        complain(r, "Checks", "exceeds the limit of 128 checks per node");
    for (size_t i = 0; i < n && r->refusal->status == 0; i++) {
        json_t *check = i < first ? single : json_array_get(list, i - first);
        if (!json_is_object(check))
            complain(r, "Checks", "must be an array of objects");
        put_check(r, check, id, n > 1 ? i + 1 : 0);
    }
}

/* ---- the instance ---- */

static void put_labels(const struct reader *r, json_t *service)
{
    json_t *tags = get(r, service, "Tags", JSON_ARRAY),
           *meta = get(r, service, "Meta", JSON_OBJECT);
    size_t start = r->out->n;
    for (size_t i = 0; i < json_array_size(tags); i++)
        if (json_is_string(json_array_get(tags, i)))
            hs_fields_put(r->out, "tag=%s", json_string_value(json_array_get(tags, i)));
        else
            complain(r, "Tags", "must be an array of strings");
    for (void *it = json_object_iter(meta); it != NULL; it = json_object_iter_next(meta, it)) {
        const char *value = json_string_value(json_object_iter_value(it));
        if (value == NULL && !json_is_null(json_object_iter_value(it)))
            complain(r, "Meta", "must have strings as its values");
        if (strchr(json_object_iter_key(it), '=') != NULL)
            complain(r, "Meta", "has a key with '='");
        hs_fields_put(r->out, "meta.%s=%s", json_object_iter_key(it), value != NULL ? value : "");
    }
    if (r->out->is_full || r->out->n - start > HS_MEMBER_LABELS_MAX)
        complain(r, "Tags", "and 'Meta' exceed the limit of 4 KiB (4096 bytes) per instance");
}

static void put_weights(const struct reader *r, json_t *service)
{
    json_t *weights = get(r, service, "Weights", JSON_OBJECT);
    if (weights == NULL || is_empty(weights))
        return;
    json_int_t passing = json_integer_value(get(r, weights, "Passing", JSON_INTEGER));
    json_int_t warning = json_integer_value(get(r, weights, "Warning", JSON_INTEGER));
    if (passing < 1 || passing > WEIGHT_MAX || warning < 0 || warning > WEIGHT_MAX)
        complain(r, "Weights", "needs Passing from 1 to 65535, and Warning from 0 to 65535");
    if (passing != 1)
        hs_fields_put(r->out, "weight-passing=%lld", passing);
    if (warning != 1)
        hs_fields_put(r->out, "weight-warning=%lld", warning);
}

static void put_service(const struct reader *r, json_t *service)
{
    static const char *const known[] = {"ID", "Name", "Tags", "Address", "Port", "Meta", "Weights",
                                        "Check", "Checks",
                                        /* These have no effect. */
                                        "EnableTagOverride", "Token", NULL};
    const char *name = get_text(r, service, "Name"), *id = get_text(r, service, "ID");
    id = id[0] != '\0' ? id : name;
    refuse_others(r, service, known);
    hs_fields_put(r->out, "service=%s", name);
    hs_fields_put(r->out, "id=%s", id);
    hs_fields_put(r->out, "port=%lld", json_integer_value(get(r, service, "Port", JSON_INTEGER)));
    const char *address = copy_text(r, service, "Address", "address");
    if (address[0] != '\0' && address[strspn(address, "0.:")] == '\0')
        complain(r, "Address", "is a wildcard; leave it out to announce this member's address");
    put_labels(r, service);
    put_weights(r, service);
    put_checks(r, service, id);
}

bool registration_read(const char *body, size_t n, struct hs_field_buffer *out, struct refusal *r)
{
    json_error_t error;
    json_t *service = json_loadb(body, n, 0, &error);
    hs_fields_clear(out);
    if (service == NULL)
        return refuse(r, MHD_HTTP_BAD_REQUEST, "the body is not JSON: %s at byte %d", error.text,
                      error.position);
    if (json_is_object(service))
        put_service(&(struct reader){out, r}, service);
    else
        refuse(r, MHD_HTTP_BAD_REQUEST, "the body must be a JSON object");
    json_decref(service);
    const char *why = r->status == 0 ? hs_definitions_check_buffer(out) : NULL;
    return why != NULL ? refuse(r, MHD_HTTP_BAD_REQUEST, "%s", why) : r->status == 0;
}
