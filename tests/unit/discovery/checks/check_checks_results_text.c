/* Which saved results a new process takes over. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "checks_int.h"
#include "hs_test.h"

enum { AGE_MAX_MS = 15000 };

static const struct hs_boot_time saved_at = {.boot_id = 7, .uptime_ms = 50000, .wall_ms = 9000000};
static const struct damping flapping = {HS_CHECK_FLAPS, 3, 2, 0, 4, true};

static struct check restore(const char *text, struct hs_boot_time now, struct check c)
{
    results_text_read(text, now, AGE_MAX_MS, (struct check *[]){&c}, 1);
    return c;
}

static size_t save(char text[RESULTS_TEXT_SIZE], struct check c)
{
    return results_text_write((struct check *[]){&c}, 1, (struct results_date){saved_at, 0}, text);
}

static const struct check fresh = {.target = UINT64_MAX, .damping.announced = HS_CHECK_PENDING};
static const struct check probed = {
    .target = UINT64_MAX, .own_ip = "fd00::1", .damping = {HS_CHECK_FLAPS, 3, 2, 0, 4, true}};

static const struct {
    struct hs_boot_time now;
    bool is_taken;
} starts[] = {
    {{7, 50000, 9000000}, true},  {{7, 65000, 9015000}, true},  {{7, 65001, 9015001}, false},
    {{8, 51000, 9001000}, false}, {{7, 49999, 9000000}, false}, {{7, 51000, 9002000}, true},
    {{7, 51000, 99000000}, true}, {{7, 52000, 0}, true},        {{0, 51000, 9002001}, false},
};

TEST(a_result_is_valid_in_one_boot_and_for_a_bounded_age, .loops = ROWS(starts))
{
    char text[RESULTS_TEXT_SIZE];
    save(text, probed);
    struct check c = restore(text, starts[_i].now, fresh);
    ck_assert_uint_eq(c.damping.announced, starts[_i].is_taken ? HS_CHECK_FLAPS : HS_CHECK_PENDING);
}

TEST(after_a_crash_an_old_result_lasts_only_until_the_first_probe)
{
    char text[RESULTS_TEXT_SIZE];
    struct check passing = fresh;
    struct hs_boot_time now = saved_at;
    passing.damping = (struct damping){.announced = HS_CHECK_PASSED, .successes = 9};
    results_text_write((struct check *[]){&passing}, 1, (struct results_date){saved_at, 60000},
                       text);
    now.uptime_ms += AGE_MAX_MS;
    ck_assert_uint_eq(restore(text, now, fresh).damping.successes, 9);
    now.uptime_ms += 60000;
    struct damping d = restore(text, now, fresh).damping;
    ck_assert_uint_eq(d.announced, HS_CHECK_PASSED);
    ck_assert(damping_step(&d, (struct thresholds){.fall = 3}, HS_CHECK_REFUSED));
    now.uptime_ms++;
    ck_assert_uint_eq(restore(text, now, fresh).damping.announced, HS_CHECK_PENDING);
}

TEST(a_check_keeps_its_damping_and_the_probed_address)
{
    char text[RESULTS_TEXT_SIZE];
    save(text, probed);
    struct check c = restore(text, saved_at, fresh);
    ck_assert(c.damping.age == flapping.age && c.damping.successes == flapping.successes &&
              c.damping.flaps == flapping.flaps && c.damping.is_damped);
    ck_assert_str_eq(c.own_ip, "fd00::1");
}

TEST(another_target_and_a_ttl_check_take_nothing)
{
    char text[RESULTS_TEXT_SIZE];
    struct check other = fresh, ttl = fresh;
    other.target--;
    ttl.ttl_ms = 1000;
    save(text, probed);
    ck_assert_uint_eq(restore(text, saved_at, other).damping.announced, HS_CHECK_PENDING);
    ck_assert_uint_eq(restore(text, saved_at, ttl).damping.announced, HS_CHECK_PENDING);
    ck_assert_uint_eq(save(text, fresh), 0);
}

TEST(a_file_that_is_cut_off_restores_nothing)
{
    char text[RESULTS_TEXT_SIZE];
    for (size_t n = save(text, probed); n-- > 0;) {
        text[n] = '\0';
        ck_assert_uint_eq(restore(text, saved_at, fresh).damping.announced, HS_CHECK_PENDING);
    }
}
