/* What a start may find where nodes.conf is: a disk that does not read, leftovers of
 * others, no right to look. This test brings pread(), instead of the C library's.
 */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "store_int.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { NOBODY = 65534 };

static const char file_text[] =
    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 127.0.0.1:7000@17000 myself,master - 0 0 1 connected "
    "0-99\nvars currentEpoch 1 lastVoteEpoch 0\n";

static char dir[] = "/tmp/check_store_XXXXXX";
static char path[PATH_MAX];
static struct store_file file;

static int read_error;   /* errno of the next pread(), 0 for none */
static bool read_is_end; /* it finds the end at once */

ssize_t pread(int fd, void *p, size_t n, off_t off)
{
    if (read_is_end)
        return 0;
    if (read_error == 0)
        return syscall(SYS_pread64, fd, p, n < 50 ? n : 50, off);
    errno = read_error;
    read_error = 0;
    return -1;
}

static void write_file(const char *name, const char *text)
{
    char at[PATH_MAX + 64];

    snprintf(at, sizeof(at), "%s/%s", dir, name);
    FILE *f = fopen(at, "w");
    ck_assert_ptr_nonnull(f);
    fputs(text, f);
    fclose(f);
}

static bool exists(const char *name)
{
    char at[PATH_MAX + 64];

    snprintf(at, sizeof(at), "%s/%s", dir, name);
    return access(at, F_OK) == 0;
}

static void setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/nodes.conf", dir);
    write_file("nodes.conf", file_text);
}

static void teardown(void)
{
    char command[PATH_MAX + 16];

    snprintf(command, sizeof(command), "rm -rf %s", dir);
    ck_assert_int_eq(system(command), 0);
}

/* The reason why it does not open, or "". */
static const char *open_store(void)
{
    static char why[1024];
    struct hs_topo *boot;
    int code;

    why[0] = '\0';
    struct hs_store *s = hs_store_open(path, 1, &boot, why, sizeof(why), &code);
    ck_assert_int_eq(code, s == NULL ? 2 : 0);
    if (s != NULL) {
        ck_assert_uint_eq(boot->current_epoch, 1);
        hs_topo_destroy(boot);
        hs_store_close(s);
    }
    return why;
}

/* Or the node would begin anew, under another id. */
TEST(a_file_that_cannot_be_read_is_not_taken_for_an_empty_one)
{
    read_error = EIO;
    ck_assert_ptr_nonnull(strstr(open_store(), "Input/output error"));
    read_is_end = true; /* it was longer a moment ago */
    ck_assert_ptr_nonnull(strstr(open_store(), "Input/output error"));
    read_is_end = false;
    read_error = EINTR;
    ck_assert_str_eq(open_store(), "");
}

TEST(the_last_descriptor_is_not_enough_and_the_file_is_let_go)
{
    struct rlimit had, limit;
    int next = dup(0);

    close(next);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &had), 0);
    limit = (struct rlimit){.rlim_cur = (rlim_t)next + 1, .rlim_max = had.rlim_max};
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    ck_assert_str_eq(open_store(), "eventfd: Too many open files");
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &had), 0);
    ck_assert_str_eq(open_store(), "");
}

/* In a container every process may have the same number. */
TEST(what_an_earlier_process_of_our_number_left_is_swept)
{
    char name[64];

    snprintf(name, sizeof(name), "nodes.conf.tmp-%d", (int)getpid());
    write_file(name, "half a li");
    ck_assert_str_eq(open_store(), "");
    ck_assert(!exists(name));
}

/* Another process has the number 1 now, and it does not hold the lock. */
TEST(a_leftover_is_swept_whoever_has_its_number_and_an_unlisted_folder_opens)
{
    bool root = geteuid() == 0;

    write_file("nodes.conf.tmp-1", "");
    if (root) {
        ck_assert_int_eq(chown(dir, NOBODY, NOBODY), 0);
        ck_assert_int_eq(chown(path, NOBODY, NOBODY), 0);
        ck_assert_int_eq(setresuid(NOBODY, NOBODY, 0), 0);
    }
    ck_assert_str_eq(open_store(), "");
    ck_assert(!exists("nodes.conf.tmp-1"));
    ck_assert_int_eq(chmod(dir, 0300), 0); /* not to be listed */
    ck_assert_str_eq(open_store(), "");
    ck_assert_int_eq(chmod(dir, 0700), 0);
    if (root)
        ck_assert_int_eq(setresuid(0, 0, 0), 0);
}

static int remove_once(int fd)
{
    static bool removed;

    if (!removed)
        ck_assert_int_eq(unlink(path), 0);
    removed = true;
    return store_io_real.lock(fd);
}

TEST(what_a_newer_server_wrote_of_a_node_stays_as_long_as_the_node)
{
    static const char newer[] =
        "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 127.0.0.1:7000@17000,,new=a,er=b myself,master - "
        "0 0 1 connected 0-99\n"
        "cccccccccccccccccccccccccccccccccccccccc 127.0.0.1:7001@17001,,new=c master - 0 0 0 "
        "disconnected\n"
        "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb 127.0.0.1:7001@17001,,new=d master - 0 0 0 "
        "disconnected\nvars currentEpoch 1 lastVoteEpoch 0 newest 1\n";
    char why[256], text[1024] = "";
    int code = 0;
    struct hs_topo *boot = NULL;
    write_file("nodes.conf", newer);
    struct hs_store *s = hs_store_open(path, 1, &boot, why, sizeof(why), &code);
    ck_assert_msg(s != NULL, "%s", why);
    /* As the core shows it, which has heard of none of this. */
    boot->kept_vars = NULL;
    for (uint32_t i = 0; i < boot->nodes_n; i++)
        boot->nodes[i].kept = NULL;
    struct hs_wake owner;
    ck_assert_int_eq(hs_wake_init(&owner), 0);
    hs_store_notify(s, &owner);
    hs_store_submit(s, boot, 1, true);
    ck_assert(hs_store_flush(s));
    FILE *f = fopen(path, "r");
    ck_assert_uint_gt(fread(text, 1, sizeof(text) - 1, f), 0);
    fclose(f);
    ck_assert_str_eq(text, newer);
    hs_store_close(s);
    hs_wake_fini(&owner);
}

TEST(a_file_removed_before_its_lock_is_made_again)
{
    struct store_io io = store_io_real;

    io.lock = remove_once;
    ck_assert_int_eq(store_file_open(&file, &io, path), 0);
    ck_assert(exists("nodes.conf"));
    store_file_close(&file);
}

/* It may lead to a volume, and the directory that has it may not outlive a container. */
TEST(a_link_stays_one_and_its_file_is_replaced_where_that_is)
{
    char volume[PATH_MAX + 8], target[PATH_MAX + 32];
    const char *step;
    struct stat st;
    struct store_file other;

    snprintf(volume, sizeof(volume), "%s/volume", dir);
    snprintf(target, sizeof(target), "%s/nodes.conf", volume);
    ck_assert_int_eq(mkdir(volume, 0700), 0);
    ck_assert_int_eq(rename(path, target), 0);
    ck_assert_int_eq(symlink("volume/nodes.conf", path), 0);
    ck_assert_int_eq(store_file_open(&file, &store_io_real, path), 0);
    ck_assert_int_eq(store_file_replace(&file, "new", 3, &step), 0);
    ck_assert(lstat(path, &st) == 0 && S_ISLNK(st.st_mode));
    ck_assert(stat(target, &st) == 0 && st.st_size == 3);
    ck_assert_int_eq(store_file_open(&other, &store_io_real, target), -EWOULDBLOCK);
    store_file_close(&file);
}

static int refuse(const char *p, int flags, mode_t mode)
{
    (void)p, (void)flags, (void)mode;
    errno = EACCES;
    return -1;
}

TEST(the_directory_of_a_file_in_the_root_is_the_root)
{
    struct store_io io = store_io_real;

    io.open = refuse;
    ck_assert_int_eq(store_file_open(&file, &io, "/nodes.conf"), -EACCES);
    ck_assert_str_eq(file.dir, "/");
}

FIXTURE(.setup = setup, .teardown = teardown);
