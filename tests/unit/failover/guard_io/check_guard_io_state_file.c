/* check_guard_io_state_file.c - what a guard still knows after a restart. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "guard_io_int.h"
#include "hs_test.h"

#include "hearsay/boot.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static const char state_file[] = "check_probe_state_file.guard";

/* A pause is known by its number: who is away when the first one begins has to be behind it. */
static void flush(struct hs_guard_io *p)
{
    guard_io_state_flush(p, (hs_mono){INT64_MAX});
}

TEST(a_pause_keeps_its_number_and_none_has_no_number, .loops = 3)
{
    static const struct {
        const char *line;
        uint64_t number;
        bool is_paused;
    } rows[] = {
        {"pause 0 0 \n", 0, false},
        {"pause 3 0 \n", 3, false},
        {"pause 3 99999999999999 new kernels\n", 3, true},
    };
    struct hs_guard_state s;
    FILE *f = fopen(state_file, "w");
    ck_assert(f != NULL && fputs(rows[_i].line, f) >= 0 && fclose(f) == 0);
    struct hs_guard_io *p =
        hs_guard_io_create(&(struct hs_guard_io_conf){.nodes_max = 3, .state_file = state_file});
    ck_assert_ptr_nonnull(p);
    hs_guard_state(hs_guard_io_begin(p), hs_clock().mono, &s);
    hs_guard_io_end(p);
    ck_assert_uint_eq(s.pause.number, rows[_i].number);
    ck_assert((s.pause.left_ms > 0) == rows[_i].is_paused);
    hs_guard_io_destroy(p);
    unlink(state_file);
}

static struct hs_guard_pause restored_pause(void)
{
    struct hs_guard_state s;
    struct hs_guard_io *p =
        hs_guard_io_create(&(struct hs_guard_io_conf){.nodes_max = 3, .state_file = state_file});
    ck_assert_ptr_nonnull(p);
    hs_guard_state(hs_guard_io_begin(p), hs_clock().mono, &s);
    hs_guard_io_end(p);
    hs_guard_io_destroy(p);
    unlink(state_file);
    return s.pause;
}

enum writer { THIS_BOOT, OTHER_BOOT, OLDER_RELEASE };

/* A pause had 600 s left when it was saved, 5 s ago by the boot's clock. */
static const struct {
    enum writer writer;
    int64_t wall_age_s, left_s;
    uint64_t number;
} clocks[] = {
    {THIS_BOOT, 5, 595, 7},      {THIS_BOOT, 7200, 595, 7},      {THIS_BOOT, -7200, 595, 7},
    {OTHER_BOOT, 7200, 600, 7},  {OTHER_BOOT, -7200, 600, 7},    {OLDER_RELEASE, 100, 500, 7},
    {OLDER_RELEASE, 7200, 0, 6}, {OLDER_RELEASE, -7200, 600, 7},
};

TEST(only_a_known_downtime_shortens_a_pause, .loops = ROWS(clocks))
{
    struct hs_boot_time now = hs_boot_now();
    int64_t saved_ms = now.wall_ms - clocks[_i].wall_age_s * 1000;
    FILE *f = fopen(state_file, "w");
    ck_assert(f != NULL && now.boot_id != 0);
    fprintf(f, "hearsay-guard 1\npause 7 %" PRId64 " why\n", saved_ms + 600000);
    if (clocks[_i].writer != OLDER_RELEASE)
        fprintf(f, "boot %" PRIu64 " %" PRId64 "\n",
                now.boot_id + (clocks[_i].writer == OTHER_BOOT), now.uptime_ms - 5000);
    fprintf(f, "elections %" PRId64 " 0\nend\n", saved_ms);
    ck_assert_int_eq(fclose(f), 0);
    struct hs_guard_pause pause = restored_pause();
    ck_assert_uint_eq(pause.number, clocks[_i].number);
    ck_assert_int_le(pause.left_ms, clocks[_i].left_s * 1000);
    ck_assert_int_ge(pause.left_ms, (clocks[_i].left_s - 4) * 1000);
}

/* A reboot would otherwise bring the pause back. */
TEST(the_end_of_a_pause_is_saved)
{
    static struct hs_guard_actions actions;
    char text[256] = "";
    struct hs_guard_io *p =
        hs_guard_io_create(&(struct hs_guard_io_conf){.nodes_max = 3, .state_file = state_file});
    ck_assert_ptr_nonnull(p);
    hs_guard_io_pause(p, 60, "why");
    flush(p);
    hs_guard_step(p->guard, &(struct hs_guard_event){.type = HS_GUARD_EV_TICK},
                  (hs_mono){hs_clock().mono.ms + 60000}, &actions);
    flush(p);
    hs_guard_io_destroy(p);
    ck_assert_int_gt(hs_file_read(state_file, text, sizeof(text) - 1), 0);
    ck_assert_msg(strstr(text, " 0 why\n") != NULL, "%s", text);
    ck_assert_int_eq(restored_pause().left_ms, 0);
}

TEST(recent_elections_are_saved_again_with_the_time_that_is_left)
{
    struct hs_guard_elections e;
    FILE *f = fopen(state_file, "w");
    ck_assert_ptr_nonnull(f);
    fprintf(f, "hearsay-guard 1\npause 0 0 \nelections %lld 7\nelection %040d 600000 1000\nend\n",
            (long long)hs_clock().wall.ms - 100000, 1);
    ck_assert_int_eq(fclose(f), 0);
    for (int start = 0; start < 2; start++) {
        struct hs_guard_io *p = hs_guard_io_create(
            &(struct hs_guard_io_conf){.nodes_max = 3, .state_file = state_file});
        ck_assert_ptr_nonnull(p);
        hs_guard_elections(p->guard, &e);
        ck_assert(e.epoch == 7 && e.n == 1 && e.v[0].barred_ms == 0);
        ck_assert(e.v[0].blocked_ms > 400000 && e.v[0].blocked_ms <= 500000);
        unlink(state_file);
        hs_guard_io_pause(p, 60, "makes it save");
        flush(p);
        hs_guard_io_destroy(p);
    }
    unlink(state_file);
}

TEST(the_longest_list_of_damage_is_saved_again_whole)
{
    static const char *const kinds[] = {"doubted",  "reported",   "evicted",
                                        "rejected", "lacks-keys", "newer"};
    static struct hs_guard_damaged d;
    FILE *f = fopen(state_file, "w");
    ck_assert_ptr_nonnull(f);
    fputs("hearsay-guard 1\npause 0 0 \n", f);
    for (int i = 0; i <= HS_GUARD_DAMAGED_MAX; i++)
        fprintf(f, "damage %040d %s 1 %ju %ju %ju 1000000000000000 999999999999999\n", i,
                kinds[i % 6], (uintmax_t)UINT64_MAX, (uintmax_t)UINT64_MAX - 1,
                (uintmax_t)UINT64_MAX - 2);
    ck_assert(fputs("end\n", f) >= 0 && fclose(f) == 0);
    for (int start = 0; start < 2; start++) {
        struct hs_guard_io *p = hs_guard_io_create(
            &(struct hs_guard_io_conf){.nodes_max = 3, .state_file = state_file});
        ck_assert_ptr_nonnull(p);
        hs_guard_damaged(p->guard, &d);
        ck_assert_uint_eq(d.n, HS_GUARD_DAMAGED_MAX);
        for (uint32_t i = 0; i < d.n; i++) {
            const struct hs_guard_link *l = &d.v[i].damage.link;
            ck_assert_uint_eq(d.v[i].damage.kind, HS_GUARD_DOUBTED + i % 6 % 5);
            ck_assert(d.v[i].damage.is_linked && l->run == UINT64_MAX && l->history == l->run - 1);
            ck_assert(l->master_run == l->run - 2 && l->full_n == l->partial_n + 1);
        }
        unlink(state_file);
        hs_guard_io_pause(p, 60, "makes it save");
        flush(p);
        hs_guard_io_destroy(p);
    }
    unlink(state_file);
}

/* So the last word holds, whichever guard was given it. */
TEST(an_order_is_numbered_by_the_time_it_was_given)
{
    static const uint64_t hour_ms = 3600000; /* the clock may be set meanwhile */
    struct hs_guard_state s;
    struct hs_guard_io *p =
        hs_guard_io_create(&(struct hs_guard_io_conf){.nodes_max = 3, .state_file = state_file});
    ck_assert_ptr_nonnull(p);
    hs_guard_io_pause(p, 60, "new kernels");
    hs_guard_state(hs_guard_io_begin(p), hs_clock().mono, &s);
    hs_guard_io_end(p);
    ck_assert_int_gt(s.pause.left_ms, 0);
    ck_assert_uint_gt(s.pause.number + hour_ms, (uint64_t)hs_clock().wall.ms);
    ck_assert_uint_lt(s.pause.number, (uint64_t)hs_clock().wall.ms + hour_ms);
    hs_guard_io_destroy(p);
}

/* A disk that was full has room again. */
TEST(what_could_not_be_written_is_written_later)
{
    char dir[] = "/tmp/hearsay-memory-XXXXXX", path[64];
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/later/guard", dir);
    struct hs_guard_io *p =
        hs_guard_io_create(&(struct hs_guard_io_conf){.nodes_max = 3, .state_file = path});
    ck_assert_ptr_nonnull(p);
    p->now = hs_clock().mono.ms;
    hs_guard_io_pause(p, 60, "new kernels");
    flush(p);
    path[strlen(path) - strlen("/guard")] = '\0';
    ck_assert_int_eq(hs_guard_io_save_error(p), ENOENT);
    ck_assert_int_eq(mkdir(path, 0700), 0);
    path[strlen(path)] = '/';
    flush(p);
    ck_assert_int_ne(access(path, F_OK), 0); /* not at each look */
    p->now = hs_clock().mono.ms + 10000;
    flush(p);
    ck_assert_int_eq(access(path, F_OK), 0);
    hs_guard_io_destroy(p);
    unlink(path);
    path[strlen(path) - strlen("/guard")] = '\0';
    rmdir(path);
    rmdir(dir);
}

/* Opening a FIFO blocks until it has a reader, as a write to a hung disk does. */
TEST(a_hung_disk_does_not_block_the_probe)
{
    char dir[] = "/tmp/hearsay-state-XXXXXX", path[64], fifo[72];
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/guard", dir);
    snprintf(fifo, sizeof(fifo), "%s.tmp", path);
    ck_assert_int_eq(mkfifo(fifo, 0600), 0);
    struct hs_guard_io *p =
        hs_guard_io_create(&(struct hs_guard_io_conf){.nodes_max = 3, .state_file = path});
    ck_assert_ptr_nonnull(p);
    hs_guard_io_pause(p, 60, "new kernels");
    p->now = hs_clock().mono.ms; /* a flush reads the real clock */
    guard_io_state_save(p);
    guard_io_state_save(p);
    ck_assert_ptr_nonnull(p->file.save);
    int fd = open(fifo, O_RDONLY | O_CLOEXEC);
    flush(p);
    ck_assert_int_eq(hs_guard_io_save_error(p), ESPIPE); /* a FIFO has no offsets */
    hs_guard_io_destroy(p);
    close(fd);
    unlink(fifo);
    rmdir(dir);
}
