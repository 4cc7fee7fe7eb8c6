/* check_host_cpu_limit.c - the CPU limit in both versions of cgroups, and when it throttles. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/cpu_limit.h"
#include "hs_test.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static char root[64];

static void setup(void)
{
    snprintf(root, sizeof(root), "/tmp/hearsay-cgroup-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(root));
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st, (void)type, (void)ftw;
    return remove(path);
}

static void teardown(void)
{
    ck_assert_int_eq(nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static void put(const char *name, const char *text)
{
    char path[256];

    snprintf(path, sizeof(path), "%s/%s", root, name);
    for (char *p = strchr(path + strlen(root) + 1, '/'); p != NULL; p = strchr(p + 1, '/')) {
        *p = '\0';
        mkdir(path, 0700);
        *p = '/';
    }
    FILE *f = fopen(path, "w");

    ck_assert_ptr_nonnull(f);
    fputs(text, f);
    fclose(f);
}

static void assert_limit(const char *group, int64_t millicores, int64_t throttled_ms)
{
    struct hs_cpu_limit l = hs_cpu_limit_read(root);

    ck_assert_str_eq(l.group, group);
    ck_assert_int_eq(l.millicores, millicores);
    ck_assert_int_eq(l.throttled_ms, throttled_ms);
}

TEST(version_2_has_the_lowest_limit_of_the_group_and_its_ancestors)
{
    put("proc/self/cgroup", "0::/a/b/c\n");
    put("sys/fs/cgroup/a/b/c/cpu.max", "max 100000\n");
    assert_limit("", 0, 0);
    put("sys/fs/cgroup/a/b/cpu.max", "50000 100000\n");
    put("sys/fs/cgroup/a/cpu.max", "1000 200000\n");
    put("sys/fs/cgroup/a/cpu.stat", "usage_usec 9\nnr_throttled 4\nthrottled_usec 7000\n");
    assert_limit("/a", 5, 7);
}

TEST(version_1_goes_first_and_a_container_has_its_group_at_the_mount_point)
{
    put("proc/self/cgroup", "0::/x\n3:cpuset:/y\n2:cpu,cpuacct:/docker/1\n1:cpuacct:/z\n");
    put("sys/fs/cgroup/x/cpu.max", "1000 100000\n");
    put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    put("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
    assert_limit("", 0, 0);
    put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "25000\n");
    put("sys/fs/cgroup/cpu/cpu.stat", "nr_throttled 4\nthrottled_time 3000000\n");
    assert_limit("/", 250, 3);
}

TEST(missing_or_damaged_files_and_a_long_path_show_no_limit)
{
    char line[HS_CPU_GROUP_LEN + 8];

    assert_limit("", 0, 0);
    put("proc/self/cgroup", "nonsense\n0:\n0::/\n");
    put("sys/fs/cgroup/cpu.max", "1000\n");
    assert_limit("", 0, 0);
    put("sys/fs/cgroup/cpu.max", "99999999999999999999 1\n");
    assert_limit("", 0, 0);
    put("sys/fs/cgroup/cpu.max", "1000 100000\n");
    snprintf(line, sizeof(line), "0::/%0*d\n", HS_CPU_GROUP_LEN - 1, 0);
    put("proc/self/cgroup", line);
    assert_limit("", 0, 0);
}

static uint32_t look(struct hs_cpu_throttling *t, int64_t millicores, int64_t throttled_ms)
{
    struct hs_cpu_limit limit = {"/a", millicores, t->limit.throttled_ms + throttled_ms};

    hs_cpu_throttling_step(t, &limit, t->read_at + HS_CPU_LOOK_MS);
    return t->percent;
}

TEST(throttling_is_shown_from_5_percent_for_a_minute_or_until_the_limit_changes)
{
    struct hs_cpu_throttling t = {0};

    ck_assert_uint_eq(look(&t, 5, 9000), 0); /* that may have been long ago */
    ck_assert_uint_eq(look(&t, 5, 499), 0);
    ck_assert_uint_eq(look(&t, 5, 500), 5);
    for (int k = 1; k <= 6; k++)
        ck_assert_uint_eq(look(&t, 5, 0), k < 6 ? 5 : 0);
    ck_assert_uint_eq(look(&t, 5, 30000), 100);
    ck_assert_uint_eq(look(&t, 50, 9000), 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
