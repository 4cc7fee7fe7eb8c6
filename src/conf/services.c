/* services.c - the directive `service`, whose lines add up to a node's definitions. */
#include "conf_int.h"

#include <inttypes.h>
#include <strings.h>

enum { PATH_MAX_N = 127, WEIGHT_MAX = 65535 };

struct line {
    char name[HS_SERVICE_NAME_SIZE], id[HS_INSTANCE_ID_SIZE + 1];
    uint16_t port;
    const char *check;
    const struct hs_arg *options;
    int options_n;
};

static bool starts_with(const char *word, const char *prefix)
{
    return strncmp(word, prefix, strlen(prefix)) == 0;
}

static bool is_url(const char *word)
{
    return starts_with(word, "http://") || starts_with(word, "https://");
}

static bool is_grpc(const char *word)
{
    return starts_with(word, "grpc://") || starts_with(word, "grpcs://");
}

static bool is_check(const char *word)
{
    return word[0] == '/' || is_url(word) || is_grpc(word) || strchr(word, '=') == NULL;
}

static const char *put_check(struct hs_field_buffer *b, const char *word)
{
    if (word[0] == '/' && strlen(word) > PATH_MAX_N)
        return "the path is limited to 127 characters";
    for (const char *p = word; (word[0] == '/' || is_url(word)) && *p != '\0'; p++)
        if (*p <= ' ' || *p > '~' || strchr("\"'", *p) != NULL)
            return "the path must be ASCII without blanks or quotes; use %XX for other bytes";
    if (word[0] == '/' || is_url(word))
        hs_fields_put(b, "http=%s", word);
    else if (strcasecmp(word, "tcp") == 0)
        hs_fields_put(b, "tcp=");
    else if (starts_with(word, "tcp://") && word[strlen("tcp://")] != '\0')
        hs_fields_put(b, "tcp=%s", word + strlen("tcp://"));
    else if (is_grpc(word))
        hs_fields_put(b, "grpc=%s", strstr(word, "//") + 2);
    else if (strcasecmp(word, "none") != 0)
        return "the check must be tcp, none, an HTTP path such as /health, or a URL that starts "
               "with http://, https://, tcp://, grpc:// or grpcs://";
    if (starts_with(word, "grpcs://"))
        hs_fields_put(b, "tls=yes");
    return NULL;
}

static bool is_announced(const char *option)
{
    return starts_with(option, "address=") || starts_with(option, "tag=") ||
           starts_with(option, "meta.");
}

static const char *put_weight(struct hs_field_buffer *b, const char *text)
{
    uint64_t weight;
    if (!hs_number_parse(text, strlen(text), WEIGHT_MAX, &weight) || weight == 0)
        return "weight= takes a number from 1 to 65535";
    if (weight != 1)
        hs_fields_put(b, "weight-passing=%" PRIu64, weight);
    return NULL;
}

static const char *put_tls_file(struct hs_field_buffer *b, const char *check, const char *word)
{
    bool is_ca = starts_with(word, "ca=");
    if (!starts_with(check, "https://") && !starts_with(check, "grpcs://"))
        return is_ca ? "ca= needs an https:// or grpcs:// check"
                     : "cert= and key= need an https:// or grpcs:// check";
    if (strchr(word, '=')[1] == '\0')
        return is_ca ? "ca= takes the name of a file" : "cert= and key= take the name of a file";
    hs_fields_put(b, "%s", word);
    return NULL;
}

static const char *put_check_option(struct hs_field_buffer *b, const char *check, const char *word)
{
    const char *value = word + strcspn(word, "=") + 1;
    bool is_http = check[0] == '/' || is_url(check);
    int64_t us;
    if (starts_with(word, "timeout=") || starts_with(word, "interval=")) {
        if (!hs_duration_parse(value, 0, &us))
            return "timeout= and interval= take a duration with a unit, such as 500ms or 5s";
        hs_fields_put(b, "%.*s%" PRId64, (int)(value - word), word, us / HS_US_PER_MS);
    } else if (starts_with(word, "fall=") || starts_with(word, "rise=")) {
        hs_fields_put(b, "%s", word);
    } else if (starts_with(word, "ca=") || starts_with(word, "cert=") ||
               starts_with(word, "key=")) {
        return put_tls_file(b, check, word);
    } else if (starts_with(word, "host=")) {
        if (!is_http)
            return "host= needs an HTTP check";
        hs_fields_put(b, "header=Host: %s", value);
    } else if (!starts_with(word, "verify=")) {
        return "the options are id=, address=, tag=, meta.KEY=, weight=, timeout=, interval=, "
               "fall=, rise=, host=, ca=, cert=, key= and verify=";
    } else if (!is_http && !starts_with(check, "grpcs://")) {
        return "verify= needs an HTTP check or a grpcs:// check";
    } else if (strcasecmp(value, "no") == 0) {
        hs_fields_put(b, "verify=no");
    } else if (strcasecmp(value, "yes") != 0) {
        return "verify= takes yes or no";
    }
    return NULL;
}

static bool is_repeated(const struct line *l, int i)
{
    const char *word = l->options[i].p;
    for (int k = 0; k < i && !starts_with(word, "tag="); k++)
        if (strncmp(l->options[k].p, word, strcspn(word, "=") + 1) == 0)
            return true;
    return false;
}

static const char *option_of(const struct line *l, const char *prefix, const char *otherwise)
{
    for (int i = 0; i < l->options_n; i++)
        if (starts_with(l->options[i].p, prefix))
            return l->options[i].p + strlen(prefix);
    return otherwise;
}

static const char *put_instance(struct hs_field_buffer *b, const struct line *l)
{
    hs_fields_put(b, "service=%s", l->name);
    hs_fields_put(b, "id=%s", l->id);
    hs_fields_put(b, "port=%u", l->port);
    for (int i = 0; i < l->options_n; i++) {
        if (is_repeated(l, i))
            return "only tag= may be repeated";
        if (strlen(l->options[i].p) != l->options[i].n)
            return "an option cannot contain a NUL byte";
        if (is_announced(l->options[i].p))
            hs_fields_put(b, "%s", l->options[i].p);
    }
    const char *why = put_weight(b, option_of(l, "weight=", "1"));
    if (option_of(l, "key=", NULL) != NULL && option_of(l, "cert=", NULL) == NULL)
        why = "key= needs cert=";
    hs_fields_put(b, "check=service:%s", l->id);
    why = why != NULL ? why : put_check(b, l->check);
    for (const struct hs_arg *o = l->options; why == NULL && o < l->options + l->options_n; o++)
        if (!is_announced(o->p) && !starts_with(o->p, "id=") && !starts_with(o->p, "weight="))
            why = put_check_option(b, l->check, o->p);
    return why;
}

/* Whether an instance at another place has the line's ID. */
static bool is_taken(const struct line *l, struct hs_fields all)
{
    struct hs_fields same;
    return hs_fields_find(all, "service=", "id=", l->id, &same) &&
           (hs_fields_number(same, "port=", 0) != l->port ||
            strcmp(hs_fields_get(same, "service=", ""), l->name) != 0 ||
            strcasecmp(hs_fields_get(same, "address=", ""), option_of(l, "address=", "")) != 0);
}

/* Without id=, the ID is the name. If that is taken, the ID is NAME:PORT for another port, and
 * NAME:ADDRESS:PORT for another address. */
static void choose_id(struct line *l, struct hs_fields all)
{
    struct hs_fields first;
    const char *id = option_of(l, "id=", NULL);
    snprintf(l->id, sizeof(l->id), "%s", id != NULL ? id : l->name);
    if (id != NULL || !is_taken(l, all))
        return;
    hs_fields_find(all, "service=", "id=", l->name, &first);
    bool has_same_port = hs_fields_number(first, "port=", 0) == l->port &&
                         strcmp(hs_fields_get(first, "service=", ""), l->name) == 0;
    snprintf(l->id, sizeof(l->id), "%s:%u", l->name, l->port);
    if (has_same_port || is_taken(l, all))
        snprintf(l->id, sizeof(l->id), "%s:%s:%u", l->name, option_of(l, "address=", ""), l->port);
}

/* A later line with the same ID replaces the earlier line. */
static const char *insert(struct hs_field_buffer *all, struct line *l)
{
    struct hs_fields old = hs_fields_of(all), same;
    struct hs_field_buffer *next = hs_reserve(sizeof(*next));
    if (next == NULL)
        return "out of memory";
    choose_id(l, old);
    if (!hs_fields_find(old, "service=", "id=", l->id, &same))
        same = (struct hs_fields){old.end, old.end};
    hs_fields_append(next, (struct hs_fields){old.p, same.p});
    const char *why = put_instance(next, l);
    hs_fields_append(next, (struct hs_fields){same.end, old.end});
    why = why != NULL ? why : hs_definitions_check_buffer(next);
    if (why == NULL) {
        hs_fields_clear(all);
        hs_fields_append(all, hs_fields_of(next));
    }
    hs_free(next);
    return why;
}

const char *conf_services_add(struct hs_conf_services *all, const struct hs_arg *args, int n)
{
    struct hs_arg words[CONF_WORDS_MAX];
    char text[CONF_VALUE_MAX];
    struct line l;
    if (n == 1 && conf_words_join(args, 1, text)) { /* --service="web 80" */
        n = hs_resp_split(text, words, CONF_WORDS_MAX);
        args = words;
    }
    bool has_check = n > 2 && is_check(args[2].p);
    bool is_complete = n >= 2;
    for (int i = 2 + has_check; i < n; i++)
        is_complete = is_complete && strchr(args[i].p, '=') != NULL;
    if (!is_complete)
        return "it takes NAME PORT [CHECK] [OPTION=VALUE...]";
    if (!conf_read_label(args[0].p, args[0].n, l.name))
        return "the name must be a DNS label: up to 63 letters, digits and inner hyphens";
    if (!hs_port_parse(args[1].p, args[1].n, &l.port))
        return "the port must be a number from 1 to 65535";
    if (has_check && strlen(args[2].p) != args[2].n)
        return "the check cannot contain a NUL byte";
    l.check = has_check ? args[2].p : "tcp";
    l.options = args + 2 + has_check;
    l.options_n = n - 2 - has_check;
    return insert(&all->fields, &l);
}

const char *conf_services_parse(struct hs_conf_services *out, const char *text)
{
    struct hs_conf_services *all = hs_reserve(sizeof(*all));
    struct hs_arg args[CONF_WORDS_MAX];
    char line[CONF_VALUE_MAX];
    snprintf(line, sizeof(line), "%s", text);
    if (all == NULL)
        return "out of memory";
    int n = hs_resp_split(line, args, CONF_WORDS_MAX);
    const char *why = n % 3 != 0 ? "argument must be groups of a name, a port and a check" : NULL;
    for (int i = 0; i < n && why == NULL; i += 3)
        why = conf_services_add(all, args + i, 3);
    if (why == NULL) {
        hs_fields_clear(&out->fields);
        hs_fields_append(&out->fields, hs_fields_of(&all->fields));
    }
    hs_free(all);
    return why;
}

/* Readers expect three words per instance, so the options are left out. */
void conf_services_text(const struct hs_conf_services *all, char *buf, size_t n)
{
    char shown[CONF_VALUE_MAX];
    struct hs_buffer out = hs_buffer_fixed(buf, n);
    struct hs_fields rest = hs_fields_of(&all->fields), f;
    while (hs_fields_shift(&rest, "service=", &f)) {
        const char *grpc = hs_fields_get(f, "grpc=", NULL);
        const char *target = grpc != NULL ? grpc : hs_fields_get(f, "tcp=", NULL);
        const char *check = target == NULL                    ? hs_fields_get(f, "http=", "none")
                            : grpc == NULL                    ? "tcp"
                            : hs_fields_count(f, "tls=") == 0 ? "grpc"
                                                              : "grpcs";
        bool has_target = target != NULL && target[0] != '\0';
        hs_buffer_printf(&out, "%s%s %s %s%s%s", out.n == 0 ? "" : " ",
                         hs_fields_get(f, "service=", ""), hs_fields_get(f, "port=", ""),
                         is_url(check) ? hs_redact(check, shown, sizeof(shown)) : check,
                         has_target ? "://" : "", has_target ? target : "");
    }
}
