/* One value between its text and its field, in both directions. The error
 * texts are the stock server's, because CONFIG SET shows them to clients. */
#include "conf_int.h"

#include <inttypes.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static void store(struct hs_conf *c, const struct conf_row *row, int64_t v)
{
    char *field = (char *)c + row->off;
    uint16_t v16 = (uint16_t)v;
    uint32_t v32 = (uint32_t)v;
    switch (row->size) {
    case sizeof(v16):
        memcpy(field, &v16, sizeof(v16));
        break;
    case sizeof(v32):
        memcpy(field, &v32, sizeof(v32));
        break;
    default:
        HS_ASSERT(row->size == sizeof(v));
        memcpy(field, &v, sizeof(v));
    }
}

static int64_t load(const struct hs_conf *c, const struct conf_row *row)
{
    const char *field = (const char *)c + row->off;
    uint16_t v16;
    uint32_t v32;
    int64_t v;
    if (row->size == sizeof(v16)) {
        memcpy(&v16, field, sizeof(v16));
        return v16;
    }
    if (row->size == sizeof(v32)) {
        memcpy(&v32, field, sizeof(v32));
        return v32;
    }
    memcpy(&v, field, sizeof(v));
    return v;
}

bool conf_is_duration(const struct conf_row *row)
{
    return strcmp(row->unit, "us") == 0 || strcmp(row->unit, "ms") == 0 ||
           strcmp(row->unit, "s") == 0;
}

bool conf_is_capped(const struct conf_row *row)
{
    return row->off == offsetof(struct hs_conf, guard_max_failovers) ||
           row->off == offsetof(struct hs_conf, guard_block_period_s);
}

/* Redis accepts a percentage of maxmemory here, and hearsayd has no maxmemory. */
static bool is_share_of_maxmemory(const struct conf_row *row, const char *text)
{
    size_t digits_n = strspn(text, "0123456789");
    return strcmp(row->name, "maxmemory-clients") == 0 && digits_n > 0 &&
           strcmp(text + digits_n, "%") == 0;
}

static bool set_number(struct hs_conf *c, const struct conf_row *row, const char *text, char *why,
                       size_t why_n)
{
    int64_t v = 0;
    if (is_share_of_maxmemory(row, text))
        text = row->initial;
    if (row->kind == CONF_MEMORY && !conf_memory(text, &v))
        return hs_refuse(why, why_n, "argument must be a memory value");
    if (row->kind == CONF_OCTAL && !conf_whole(text, 8, &v))
        return hs_refuse(why, why_n, "argument couldn't be parsed as an octal number");
    if (row->kind == CONF_INT &&
        !(conf_is_duration(row) ? conf_duration(text, row->unit, &v) : conf_whole(text, 10, &v)))
        return hs_refuse(why, why_n, "argument couldn't be parsed into an integer");
    if (conf_is_capped(row) && v > row->max && v <= INT32_MAX)
        v = row->max;
    if (v < row->min || v > row->max)
        return hs_refuse(why, why_n,
                         row->kind == CONF_OCTAL
                             ? "argument must be between %" PRIo64 " and %" PRIo64 " inclusive"
                             : "argument must be between %" PRId64 " and %" PRId64 " inclusive",
                         row->min, row->max);
    store(c, row, v);
    return true;
}

static bool set_share(struct hs_conf *c, const struct conf_row *row, const char *text, char *why,
                      size_t why_n)
{
    if (conf_share(text, row->max, (void *)((char *)c + row->off)))
        return true;
    return hs_refuse(why, why_n,
                     "argument must be a number up to %" PRId64
                     ", or a percentage such as 1%% or 0.25%%",
                     row->max);
}

static bool set_bool(struct hs_conf *c, const struct conf_row *row, const char *text, char *why,
                     size_t why_n)
{
    bool yes = strcasecmp(text, "yes") == 0;
    if (!yes && strcasecmp(text, "no") != 0)
        return hs_refuse(why, why_n, "argument must be 'yes' or 'no'");
    memcpy((char *)c + row->off, &yes, sizeof(yes));
    return true;
}

static bool set_word(struct hs_conf *c, const struct conf_row *row, const char *text, char *why,
                     size_t why_n)
{
    for (const struct conf_word *w = row->words; w->word != NULL; w++) {
        if (strcasecmp(w->word, text) == 0) {
            store(c, row, w->value);
            return true;
        }
    }
    struct hs_buffer out = hs_buffer_fixed(why, why_n);
    hs_buffer_puts(&out, "argument(s) must be one of the following: ");
    for (const struct conf_word *w = row->words; w->word != NULL; w++)
        hs_buffer_printf(&out, "%s%s", w == row->words ? "" : ", ", w->word);
    return false;
}

static bool set_text(struct hs_conf *c, const struct conf_row *row, const char *text, char *why,
                     size_t why_n)
{
    size_t n = strlen(text);
    const char *wrong = row->valid == NULL ? NULL : row->valid(text);
    if (wrong != NULL)
        return hs_refuse(why, why_n, "%s", wrong);
    if (n >= row->size)
        return hs_refuse(why, why_n, "argument must be less than %zu characters", row->size);
    memcpy((char *)c + row->off, text, n + 1);
    return true;
}

/* What is wrong with it, or NULL. The interface of fe80::1%eth0 may come later than we do. */
static const char *bind_wrong(const char *address)
{
    char ip[HS_IP_LEN];
    if (address[0] == '-')
        address++;
    size_t n = strcspn(address, "%");
    snprintf(ip, sizeof(ip), "%.*s", (int)(n < sizeof(ip) ? n : 0), address);
    bool is_ip = hs_wire_ip_valid(ip);
    bool is_link_local = is_ip && strncasecmp(ip, "fe", 2) == 0 &&
                         strchr("89abAB", ip[2]) != NULL && ip[3] != ':' && ip[4] == ':';
    size_t interface_n = address[n] == '%' ? strlen(address + n + 1) : 0;
    if (is_link_local && interface_n == 0)
        return "a link-local address needs its interface, as in fe80::1%eth0";
    if (is_ip && strchr(ip, ':') != NULL && interface_n > 0)
        return interface_n < IF_NAMESIZE ? NULL : "the name of an interface has at most 15 bytes";
    if (strcmp(address, "*") == 0 || strcmp(address, "::*") == 0 || hs_wire_ip_valid(address) ||
        hs_wire_hostname_valid(address))
        return NULL;
    return "bind takes addresses, host names, '*' and '::*'";
}

static bool set_bind(struct hs_conf *c, const char *text, char *why, size_t why_n)
{
    char list[HS_BIND_MAX][sizeof(c->bind[0])] = {{0}};
    uint32_t n = 0;
    for (text += strspn(text, " \t"); *text != '\0'; text += strspn(text, " \t")) {
        size_t len = strcspn(text, " \t");
        if (n == HS_BIND_MAX)
            return hs_refuse(why, why_n, "Too many bind addresses specified.");
        if (len >= sizeof(list[0]))
            return hs_refuse(why, why_n, "a bind address is longer than 255 characters");
        memcpy(list[n], text, len);
        const char *wrong = bind_wrong(list[n]);
        if (wrong != NULL)
            return hs_refuse(why, why_n, "%s", wrong);
        n++;
        text += len;
    }
    memcpy(c->bind, list, sizeof(list));
    c->bind_n = n;
    return true;
}

static bool set_hosts(struct hs_conf *c, const struct conf_row *row, const char *text, char *why,
                      size_t why_n)
{
    if (row->off == offsetof(struct hs_conf, join))
        return conf_hosts_parse(c->join, &c->join_n, text, why, why_n);
    return conf_hosts_parse(c->monitor, &c->monitor_n, text, why, why_n);
}

/* The whole set, as CONFIG GET shows it. */
static bool set_tags(struct hs_conf *c, const char *text, char *why, size_t why_n)
{
    char line[CONF_VALUE_MAX], tags[HS_TAGS_SIZE] = "";
    struct hs_arg args[2 * HS_TAGS_MAX];
    snprintf(line, sizeof(line), "%s", text);
    int n = hs_resp_split(line, args, 2 * HS_TAGS_MAX);
    if (n < 0 || n % 2 != 0)
        return hs_refuse(why, why_n, "argument must be pairs of a key and a value");
    for (int i = 0; i < n; i += 2) {
        const char *wrong = conf_tags_add(tags, args + i, 2);
        if (wrong != NULL)
            return hs_refuse(why, why_n, "%s", wrong);
    }
    memcpy(c->announce_tags, tags, sizeof(tags));
    return true;
}

static bool set_services(struct hs_conf *c, const char *text, char *why, size_t why_n)
{
    const char *wrong = conf_services_parse(&c->services, text);
    return wrong == NULL || hs_refuse(why, why_n, "%s", wrong);
}

bool conf_value_set(struct hs_conf *c, const struct conf_row *row, const char *text, char *why,
                    size_t why_n)
{
    switch (row->kind) {
    case CONF_BOOL:
        return set_bool(c, row, text, why, why_n);
    case CONF_ENUM:
        return set_word(c, row, text, why, why_n);
    case CONF_TEXT:
        return set_text(c, row, text, why, why_n);
    case CONF_BIND:
        return set_bind(c, text, why, why_n);
    case CONF_LIMITS:
        return conf_limits_set(c, text, why, why_n);
    case CONF_HOSTS:
        return set_hosts(c, row, text, why, why_n);
    case CONF_PORTS:
        return conf_ports_parse(c, text, why, why_n);
    case CONF_RANGES:
        return conf_ranges_parse((void *)((char *)c + row->off), text, why, why_n);
    case CONF_SERVICES:
        return set_services(c, text, why, why_n);
    case CONF_TAGS:
        return set_tags(c, text, why, why_n);
    case CONF_SHARE:
        return set_share(c, row, text, why, why_n);
    default:
        return set_number(c, row, text, why, why_n);
    }
}

static const char *word_of(const struct hs_conf *c, const struct conf_row *row)
{
    int64_t v = load(c, row);
    for (const struct conf_word *w = row->words; w->word != NULL; w++)
        if (w->value == v)
            return w->word;
    return "unknown";
}

static void get_bind(const struct hs_conf *c, char *buf, size_t n)
{
    struct hs_buffer out = hs_buffer_fixed(buf, n);
    for (uint32_t i = 0; i < c->bind_n; i++)
        hs_buffer_printf(&out, "%s%s", i == 0 ? "" : " ", c->bind[i]);
}

size_t conf_value_get(const struct hs_conf *c, const struct conf_row *row, char *buf, size_t n)
{
    const char *field = (const char *)c + row->off;
    bool yes;
    HS_ASSERT(n > 0);
    switch (row->kind) {
    case CONF_BOOL:
        memcpy(&yes, field, sizeof(yes));
        snprintf(buf, n, "%s", yes ? "yes" : "no");
        break;
    case CONF_ENUM:
        snprintf(buf, n, "%s", word_of(c, row));
        break;
    case CONF_TEXT:
        snprintf(buf, n, "%s", field);
        break;
    case CONF_BIND:
        get_bind(c, buf, n);
        break;
    case CONF_LIMITS:
        conf_limits_get(c, buf, n);
        break;
    case CONF_HOSTS:
        conf_hosts_text((const void *)field,
                        row->off == offsetof(struct hs_conf, join) ? c->join_n : c->monitor_n, buf,
                        n);
        break;
    case CONF_PORTS:
        conf_ports_text(c, buf, n);
        break;
    case CONF_RANGES:
        conf_ranges_text((const void *)field, buf, n);
        break;
    case CONF_SERVICES:
        conf_services_text(&c->services, buf, n);
        break;
    case CONF_TAGS:
        conf_tags_text(field, buf, n);
        break;
    case CONF_SHARE:
        conf_share_text((const void *)field, buf, n);
        break;
    case CONF_OCTAL:
        snprintf(buf, n, "%" PRIo64, (uint64_t)load(c, row));
        break;
    default:
        snprintf(buf, n, "%" PRId64, load(c, row));
    }
    return strlen(buf);
}

void conf_value_range(const struct conf_row *row, char *buf, size_t n)
{
    struct hs_buffer out = hs_buffer_fixed(buf, n);
    switch (row->kind) {
    case CONF_BOOL:
        snprintf(buf, n, "yes|no");
        break;
    case CONF_ENUM:
        for (const struct conf_word *w = row->words; w->word != NULL; w++)
            hs_buffer_printf(&out, "%s%s", out.n == 0 ? "" : "|", w->word);
        break;
    case CONF_TEXT:
        snprintf(buf, n, "up to %zu characters", row->size - 1);
        break;
    case CONF_LIMITS:
        snprintf(buf, n, "normal|replica|pubsub <hard> <soft> <seconds> ...");
        break;
    case CONF_BIND:
        snprintf(buf, n, "up to %d", HS_BIND_MAX);
        break;
    case CONF_HOSTS:
        snprintf(buf, n, "up to %d HOST[:PORT]", HS_JOIN_MAX);
        break;
    case CONF_PORTS:
        snprintf(buf, n, "up to %d", HS_AGENT_FOR_MAX);
        break;
    case CONF_SERVICES:
        snprintf(buf, n, "NAME PORT [CHECK] [OPTION=VALUE...], up to %d", HS_INSTANCES_MAX);
        break;
    case CONF_TAGS:
        snprintf(buf, n, "KEY VALUE, up to %d bytes in total", HS_TAGS_BYTES_MAX);
        break;
    case CONF_RANGES:
        snprintf(buf, n, "%s or up to %d", row->initial[0] != '\0' ? "auto, private," : "private,",
                 HS_RANGES_MAX);
        break;
    case CONF_SHARE:
        snprintf(buf, n, "0-%" PRId64 " or 0%%-100%%", row->max);
        break;
    case CONF_OCTAL:
        snprintf(buf, n, "%" PRIo64 "-%" PRIo64, (uint64_t)row->min, (uint64_t)row->max);
        break;
    default:
        snprintf(buf, n, "%" PRId64 "%s%" PRId64, row->min, row->min < 0 ? " to " : "-", row->max);
    }
}
