/* reader.c - typed access to the JSON objects of registrations and definition files.
 *
 * Client libraries differ in the case of keys, and send empty values for the features that they do
 * not use. Any other value of a key without a class is refused.
 */
#include "reader.h"

#include <ctype.h>
#include <stdlib.h>

enum { NS_PER_MS = 1000000 };

void reader_complain(const struct reader *r, const char *key, const char *why)
{
    if (r->refusal->status == 0)
        refuse(r->refusal, MHD_HTTP_BAD_REQUEST, "'%.64s' %s", key, why);
}

const char *reader_syntax_error(json_error_t *error)
{
    char *quotation = strstr(error->text, " near '");
    if (json_error_code(error) == json_error_null_character)
        return "a string has a NUL character";
    if (quotation != NULL)
        *quotation = '\0';
    return error->text;
}

/* `key` ends at a blank. */
static bool is_key(const char *given, const char *key)
{
    for (; *given != '\0'; given++)
        if (*given != '_' &&
            (*key == ' ' || tolower((unsigned char)*given) != tolower((unsigned char)*key++)))
            return false;
    return *key == '\0' || *key == ' ';
}

json_t *reader_find(json_t *object, const char *key)
{
    json_t *found = NULL;
    for (void *it = json_object_iter(object); it != NULL; it = json_object_iter_next(object, it)) {
        json_t *v = json_object_iter_value(it);
        if (is_key(json_object_iter_key(it), key) && !json_is_null(v) &&
            (found == NULL || !reader_is_empty(v)))
            found = v;
    }
    return found;
}

/* Jansson limits the depth of a value, and so of this recursion. */
bool reader_is_empty(json_t *v)
{
    for (void *it = json_object_iter(v); it != NULL; it = json_object_iter_next(v, it))
        if (!reader_is_empty(json_object_iter_value(it)))
            return false;
    return !json_is_true(v) && json_string_length(v) == 0 && json_array_size(v) == 0 &&
           json_integer_value(v) == 0 && !json_is_real(v);
}

static const char *next_key(const char *keys)
{
    keys += strcspn(keys, " ");
    return keys + (*keys == ' ');
}

bool reader_is_among(const char *given, const char *keys)
{
    while (*keys != '\0' && !is_key(given, keys))
        keys = next_key(keys);
    return *keys != '\0';
}

void reader_refuse_twins(const struct reader *r, json_t *object, const char *keys)
{
    for (; *keys != '\0'; keys = next_key(keys)) {
        json_t *found = reader_find(object, keys);
        for (void *it = json_object_iter(object); it != NULL;
             it = json_object_iter_next(object, it)) {
            json_t *v = json_object_iter_value(it);
            if (is_key(json_object_iter_key(it), keys) && !reader_is_empty(v) &&
                !json_equal(v, found))
                reader_complain(r, json_object_iter_key(it),
                                "occurs again in another spelling, with another value");
        }
    }
}

void reader_refuse_others(const struct reader *r, json_t *object, const char *implemented,
                          const char *ignored)
{
    reader_refuse_twins(r, object, implemented);
    for (void *it = json_object_iter(object); it != NULL; it = json_object_iter_next(object, it)) {
        const char *key = json_object_iter_key(it);
        json_t *v = json_object_iter_value(it);
        bool is_default = reader_is_among(key, "Namespace Partition") && json_is_string(v) &&
                          strcmp(json_string_value(v), "default") == 0;
        if (is_default || reader_is_among(key, implemented) || reader_is_empty(v))
            continue;
        if (!reader_is_among(key, ignored))
            reader_complain(r, key, "is not supported");
        else if (r->file != NULL)
            dir_file_ignore(r->file, key);
    }
}

json_t *reader_object(const struct reader *r, json_t *v)
{
    return r->is_file && json_array_size(v) == 1 ? json_array_get(v, 0) : v;
}

json_t *reader_get(const struct reader *r, json_t *object, const char *key, json_type type)
{
    json_t *v = reader_find(object, key);
    v = type == JSON_OBJECT ? reader_object(r, v) : v;
    if (v == NULL || json_typeof(v) == type)
        return v;
    /* PHP and Lua write an empty map as an empty array. */
    if (type != JSON_OBJECT || !json_is_array(v) || json_array_size(v) > 0)
        reader_complain(r, key,
                        type == JSON_STRING    ? "must be a string"
                        : type == JSON_INTEGER ? "must be a whole number"
                        : type == JSON_ARRAY   ? "must be an array"
                                               : "must be an object");
    return NULL;
}

const char *reader_text(const struct reader *r, json_t *object, const char *key)
{
    json_t *v = reader_get(r, object, key, JSON_STRING);
    return v != NULL ? json_string_value(v) : "";
}

json_int_t reader_number(const struct reader *r, json_t *object, const char *key,
                         json_int_t otherwise)
{
    json_t *v = reader_find(object, key);
    double real = json_real_value(v);
    if (json_is_real(v) && real >= 0 && real <= INT32_MAX && real == (double)(int32_t)real)
        return (int32_t)real;
    v = reader_get(r, object, key, JSON_INTEGER);
    return v != NULL ? json_integer_value(v) : otherwise;
}

bool reader_flag(const struct reader *r, json_t *object, const char *key)
{
    json_t *v = reader_find(object, key);
    if (!json_is_boolean(v) && !reader_is_empty(v))
        reader_complain(r, key, "must be true or false");
    return json_is_true(v);
}

bool reader_lax_flag(const struct reader *r, json_t *object, const char *key)
{
    return r->is_file ? reader_flag(r, object, key) : json_is_true(reader_find(object, key));
}

const char *reader_copy(const struct reader *r, json_t *object, const char *key, const char *field)
{
    const char *text = reader_text(r, object, key);
    if (text[0] != '\0')
        hs_fields_put(r->out, "%s=%s", field, text);
    return text;
}

/* Go prints durations to the nanosecond, which is finer than hs_duration_parse() reads. Returns
 * nanoseconds, or -1. */
static double parse_go_duration(const char *text)
{
    static const struct {
        const char *name;
        double ns;
    } units[] = {{"ns", 1},  {"us", 1e3}, {"\u00b5s", 1e3}, {"ms", 1e6},
                 {"s", 1e9}, {"m", 6e10}, {"h", 36e11}};
    const size_t units_n = sizeof(units) / sizeof(units[0]);
    double ns = 0;
    while (*text != '\0') {
        char *end;
        double number = strtod(text, &end);
        size_t i = 0;
        while (i < units_n && strncmp(end, units[i].name, strlen(units[i].name)) != 0)
            i++;
        if (i == units_n || end == text || end != text + strspn(text, "0123456789."))
            return -1;
        ns += number * units[i].ns;
        text = end + strlen(units[i].name);
    }
    return ns;
}

int64_t reader_duration(const struct reader *r, json_t *object, const char *key)
{
    const double ns_max = 1e19; /* beyond Go's longest duration */
    json_t *v = reader_find(object, key);
    const char *text = json_is_number(v) ? "" : reader_text(r, object, key);
    int64_t us;
    if (hs_duration_parse(text, 0, &us))
        return us / HS_US_PER_MS + (us % HS_US_PER_MS != 0);
    double ns = json_is_number(v)        ? json_number_value(v)
                : strcmp(text, "0") == 0 ? 0
                                         : parse_go_duration(text);
    if (ns >= 0 && ns < ns_max)
        return (int64_t)((ns + NS_PER_MS - 1) / NS_PER_MS);
    reader_complain(r, key, "must be a duration such as 10s");
    return 0;
}
