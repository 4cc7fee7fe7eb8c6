/* A file stays valid if a sandbox hides the boot ID from its writer or from its reader. */
/* test: group=compute jobs=quick,asan-nightly */
#include "hs_test.h"

#include "hearsay/boot.h"

static const struct {
    uint64_t written_id, read_id;
    bool is_recent;
} BOOTS[] = {{7, 7, true}, {7, 8, false}, {0, 7, true}, {7, 0, true}, {0, 0, true}};

TEST(only_the_clocks_decide_if_a_boot_id_is_hidden, .loops = ROWS(BOOTS))
{
    struct hs_boot_time then = {BOOTS[_i].written_id, 50000, 9000000};
    struct hs_boot_time now = {BOOTS[_i].read_id, 51000, 9001000};

    ck_assert_int_eq(hs_boot_age_ms(then, now), BOOTS[_i].is_recent ? 1000 : -1);
    now.wall_ms += 50000; /* a step, or the same uptime after a reboot */
    ck_assert_int_eq(hs_boot_age_ms(then, now), then.boot_id == 7 && now.boot_id == 7 ? 1000 : -1);
}
