/* cpu_limit.c - reads the CPU limit and the throttled time of this process's cgroups. */
#include "hearsay/cpu_limit.h"

#include "hearsay/file.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TEXT_LEN = 4096 };

/* A file that cannot be read is empty. */
static const char *read_text(const char *dir, const char *name, char text[TEXT_LEN])
{
    char path[PATH_MAX + NAME_MAX];

    snprintf(path, sizeof(path), "%s/%s", dir, name);
    text[hs_max(hs_file_read(path, text, TEXT_LEN - 1), 0)] = '\0';
    return text;
}

static int64_t number_after(const char *text, const char *key)
{
    const char *at = strstr(text, key);

    return at == NULL ? 0 : strtoll(at + strlen(key), NULL, 10);
}

/* Without a limit, the quota is "max" in version 2, and -1 in version 1. */
static int64_t read_millicores(const char *dir, bool is_v1)
{
    char text[TEXT_LEN];
    int64_t quota_us =
        number_after(read_text(dir, is_v1 ? "cpu.cfs_quota_us" : "cpu.max", text), "");

    if (quota_us <= 0 || quota_us > INT64_MAX / 1000)
        return 0;
    int64_t period_us = is_v1 ? number_after(read_text(dir, "cpu.cfs_period_us", text), "")
                              : number_after(text, " ");

    return period_us <= 0 ? 0 : hs_max(quota_us * 1000 / period_us, 1);
}

static int64_t read_throttled_ms(const char *dir, bool is_v1)
{
    char text[TEXT_LEN];

    read_text(dir, "cpu.stat", text);
    return is_v1 ? number_after(text, "throttled_time ") / 1000000
                 : number_after(text, "throttled_usec ") / 1000;
}

/* A line is "ID:CONTROLLERS:PATH". Version 2 has no controllers, and counts only without a version
 * 1 that has the controller `cpu`. Returns NULL if there is neither. */
static char *find_group(char *text, bool *is_v1)
{
    char *group = NULL, *rest = NULL, list[128];

    for (char *line = strtok_r(text, "\n", &rest); line != NULL && !*is_v1;
         line = strtok_r(NULL, "\n", &rest)) {
        char *first = strchr(line, ':'), *second = first == NULL ? NULL : strchr(first + 1, ':');
        if (second == NULL)
            continue;
        snprintf(list, sizeof(list), ",%.*s,", (int)(second - first - 1), first + 1);
        *is_v1 = strstr(list, ",cpu,") != NULL;
        if (*is_v1 || second == first + 1)
            group = second + 1;
    }
    return group != NULL && strlen(group) < HS_CPU_GROUP_LEN ? group : NULL;
}

/* A container may have its own group at the mount point, so the walk ends there. */
struct hs_cpu_limit hs_cpu_limit_read(const char *root)
{
    struct hs_cpu_limit lowest = {0};
    char text[TEXT_LEN], dir[PATH_MAX];
    bool is_v1 = false;

    read_text(root, "proc/self/cgroup", text);
    char *group = find_group(text, &is_v1);

    for (char *end = group == NULL ? NULL : group + strlen(group); end != NULL;
         end = strrchr(group, '/')) {
        *end = '\0';
        snprintf(dir, sizeof(dir), "%s/sys/fs/cgroup%s%s", root, is_v1 ? "/cpu" : "", group);
        int64_t millicores = read_millicores(dir, is_v1);

        if (millicores == 0 || (lowest.millicores != 0 && millicores >= lowest.millicores))
            continue;
        snprintf(lowest.group, sizeof(lowest.group), "%s", group[0] == '\0' ? "/" : group);
        lowest.millicores = millicores;
        lowest.throttled_ms = read_throttled_ms(dir, is_v1);
    }
    return lowest;
}

/* A new limit ends the report, because the operator may have applied the remedy. The kernel adds up
 * the throttled time of all cores. */
void hs_cpu_throttling_step(struct hs_cpu_throttling *t, const struct hs_cpu_limit *limit,
                            int64_t now_ms)
{
    bool is_same = limit->millicores != 0 && limit->millicores == t->limit.millicores &&
                   strcmp(limit->group, t->limit.group) == 0;
    int64_t percent =
        100 * (limit->throttled_ms - t->limit.throttled_ms) / hs_max(now_ms - t->read_at, 1);

    if (is_same && percent >= HS_CPU_PERCENT_MIN) {
        t->percent = (uint32_t)hs_min(percent, 100);
        t->seen_at = now_ms;
    } else if (!is_same || now_ms - t->seen_at >= HS_CPU_SHOWN_MS) {
        t->percent = 0;
    }
    t->limit = *limit;
    t->read_at = now_ms;
}
