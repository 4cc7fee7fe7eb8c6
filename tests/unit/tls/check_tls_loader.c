/* Keys that a thread of their own reads: whoever asked goes on, also when the disk does not. A
 * pipe is such a disk: who opens it waits for somebody at the other end. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "tls_ends.h"

#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <sys/stat.h>

static sem_t read_n;
static char pipe_path[HS_PATH_MAX];

static void say_done(void *ctx)
{
    ck_assert_ptr_eq(ctx, &read_n);
    sem_post(&read_n);
}

static void set_up_loader(void)
{
    setup();
    sem_init(&read_n, 0, 0);
    path_to(pipe_path, "pipe");
    ck_assert_int_eq(mkfifo(pipe_path, 0600), 0);
}

static int begin(struct hs_tls_loader *l)
{
    return hs_tls_loader_begin(l, &conf, say_done, &read_n);
}

static void begin_hanging(struct hs_tls_loader *l)
{
    struct hs_conf before = conf;
    memcpy(conf.tls_cert_file, pipe_path, sizeof(pipe_path));
    ck_assert_int_eq(begin(l), 0);
    conf = before;
}

/* The thread finds an empty file. */
static void let_go(void)
{
    int fd = open(pipe_path, O_WRONLY | O_CLOEXEC);
    ck_assert_int_ge(fd, 0);
    close(fd);
}

TEST(keys_are_there_once_when_they_are_read)
{
    struct hs_tls_keys *keys = NULL;
    struct hs_tls_loader *l = hs_tls_loader_create();
    ck_assert(!hs_tls_loader_take(l, &keys, why, sizeof(why)));
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(begin(l), 0);
        sem_wait(&read_n);
        ck_assert_int_eq(begin(l), -EBUSY); /* nobody has taken them */
        ck_assert(hs_tls_loader_take(l, &keys, why, sizeof(why)));
        ck_assert(!hs_tls_loader_take(l, &keys, why, sizeof(why)));
        hs_tls_adopt(tls, keys);
    }
    use(&conf, "none");
    ck_assert_int_eq(begin(l), 0);
    sem_wait(&read_n);
    ck_assert(hs_tls_loader_take(l, &keys, why, sizeof(why)));
    ck_assert_ptr_null(keys);
    ck_assert_msg(strstr(why, "No such file") != NULL, "%s", why);
    ck_assert_int_eq(begin(l), 0);
    sem_wait(&read_n);
    hs_tls_loader_destroy(l);
}

TEST(one_read_hangs_at_most_and_is_forgotten_when_nobody_waits)
{
    struct hs_tls_keys *keys = NULL;
    struct hs_tls_loader *l = hs_tls_loader_create();
    begin_hanging(l);
    ck_assert_int_eq(begin(l), -EBUSY);
    hs_tls_loader_forget(l);
    ck_assert_int_eq(begin(l), -EBUSY);
    let_go();
    while (begin(l) == -EBUSY)
        usleep(1000);
    sem_wait(&read_n);
    ck_assert(hs_tls_loader_take(l, &keys, why, sizeof(why)));
    ck_assert_msg(keys != NULL, "%s", why); /* of the second one, not of the pipe */
    hs_tls_keys_free(keys);
    ck_assert_int_eq(sem_trywait(&read_n), -1);
    begin_hanging(l);
    hs_tls_loader_destroy(l); /* or the test would hang, too */
    let_go();
}

static struct hs_tls_loader *loader_at_exit;
static int pipe_at_exit;

/* main() registers this handler first, so it runs after any exit handler of OpenSSL. */
static void finish_read_at_exit(void)
{
    if (loader_at_exit == NULL)
        return;
    close(pipe_at_exit);
    sem_wait(&read_n);
    if (!hs_tls_loader_take(loader_at_exit, &(struct hs_tls_keys *){NULL}, why, sizeof(why)) ||
        strstr(why, "no start line") == NULL)
        _exit(EXIT_FAILURE);
    hs_tls_loader_destroy(loader_at_exit);
}

TEST(a_read_may_end_while_the_process_exits)
{
    loader_at_exit = hs_tls_loader_create();
    begin_hanging(loader_at_exit);
    pipe_at_exit = open(pipe_path, O_WRONLY | O_CLOEXEC);
    ck_assert_int_ge(pipe_at_exit, 0);
}

static void prepare(void)
{
    atexit(finish_read_at_exit);
}

FIXTURE(.prepare = prepare, .setup = set_up_loader, .teardown = teardown, .timeout_s = 120);
