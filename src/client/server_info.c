/* server_info.c - reads a server's version, process and settings. */
#include "hearsay/server_text.h"

#include "hearsay/base.h"

#include <string.h>

#define COUNT_MAX UINT64_C(999999999999) /* a number of seconds that fits as microseconds */

enum { MICROSECOND_DIGITS = 6 };

int64_t hs_text_count(struct hs_arg text)
{
    uint64_t v = 0;
    return hs_text_number(text, COUNT_MAX, &v) ? (int64_t)v : 0;
}

bool hs_text_integer(struct hs_arg text, int64_t min, int64_t max, int64_t *out)
{
    uint64_t magnitude;
    bool is_negative = hs_text_starts(text, "-");
    if (is_negative)
        hs_text_cut(&text, '-');
    if (!hs_text_number(text, (uint64_t)INT64_MAX + is_negative, &magnitude))
        return false;
    int64_t v = (int64_t)(is_negative ? 0 - magnitude : magnitude);
    if (v < min || v > max)
        return false;
    *out = v;
    return true;
}

uint64_t hs_info_hash(struct hs_arg text, const char *name)
{
    struct hs_arg value = hs_info_find(text, name);
    return value.n > 0 ? hs_hash(value.p, value.n) : 0;
}

bool hs_info_differs(struct hs_arg text, const char *name, const char *value)
{
    struct hs_arg found = hs_info_find(text, name);
    return found.n > 0 && !hs_text_is(found, value);
}

/* "8.1.3" is 801; 0 if the text is no version. */
static uint32_t version_of(struct hs_arg text)
{
    uint64_t major, minor;
    if (!hs_text_number(hs_text_cut(&text, '.'), 999, &major) ||
        !hs_text_number(hs_text_cut(&text, '.'), 99, &minor))
        return 0;
    return (uint32_t)(100 * major + minor);
}

bool hs_info_is_item(struct hs_arg name, const char *prefix)
{
    size_t n = strlen(prefix);
    return hs_text_starts(name, prefix) && name.n > n && name.p[n] >= '0' && name.p[n] <= '9';
}

static int64_t microseconds(struct hs_arg text)
{
    int64_t seconds = hs_text_count(hs_text_cut(&text, '.'));
    return text.n == MICROSECOND_DIGITS ? seconds * 1000000 + hs_text_count(text) : 0;
}

struct hs_server_info hs_info_server(const struct hs_reply *info)
{
    struct hs_arg text = hs_text_lines(info);
    struct hs_arg role = hs_info_find(text, "role");
    int64_t port = hs_text_count(hs_info_find(text, "tcp_port"));
    return (struct hs_server_info){
        .redis_version = version_of(hs_info_find(text, "redis_version")),
        .valkey_version = version_of(hs_info_find(text, "valkey_version")),
        .release = hs_info_hash(text, "redis_version") + 2 * hs_info_hash(text, "valkey_version"),
        .port = port <= UINT16_MAX ? (uint16_t)port : 0,
        .is_hearsayd = hs_info_find(text, "hearsay_version").n > 0,
        .has_zone = hs_info_find(text, "availability_zone").n > 0,
        .run = hs_info_hash(text, "run_id"),
        .pid = hs_text_count(hs_info_find(text, "process_id")),
        .uptime_s = hs_text_count(hs_info_find(text, "uptime_in_seconds")),
        .cpu_us = microseconds(hs_info_find(text, "used_cpu_sys")) +
                  microseconds(hs_info_find(text, "used_cpu_user")),
        .is_master = hs_text_is(role, "master"),
        .is_replica = hs_text_is(role, "slave") || hs_text_is(role, "replica"),
    };
}

struct hs_arg hs_setting_find(const struct hs_reply *settings, const char *name)
{
    struct hs_reply rest = *settings, key, value;
    while (hs_reply_shift(&rest, &key) && hs_reply_shift(&rest, &value))
        if (hs_reply_equals(&key, name))
            return hs_text_lines(&value);
    return (struct hs_arg){"", 0};
}
