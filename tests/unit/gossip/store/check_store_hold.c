/* check_store_hold.c - a hold of the store's tasks gives up while a task hangs. */
/* test: group=waiting load=5 jobs=quick,asan,tsan */
#include "hs_test.h"
#include "store_int.h"

#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static sem_t has_begun, may_end;

static void hang(void *ctx)
{
    (void)ctx;
    sem_post(&has_begun);
    sem_wait(&may_end);
}

static void *run(void *store)
{
    hs_store_run(store);
    return NULL;
}

TEST(a_hold_fails_during_a_task_and_succeeds_after_it)
{
    char dir[] = "/tmp/check_store_XXXXXX", path[64], why[256];
    struct hs_topo *boot = NULL;
    struct hs_wake owner;
    pthread_t thread;
    int code;

    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/nodes.conf", dir);
    struct hs_store *store = hs_store_open(path, 1, &boot, why, sizeof(why), &code);
    ck_assert_msg(store != NULL, "%s", why);
    ck_assert_int_eq(hs_wake_init(&owner), 0);
    hs_store_notify(store, &owner);
    sem_init(&has_begun, 0, 0);
    sem_init(&may_end, 0, 0);
    ck_assert_int_eq(pthread_create(&thread, NULL, run, store), 0);

    hs_store_ask(store, hang, NULL);
    sem_wait(&has_begun);
    ck_assert(!hs_store_hold_tasks(store, 1));
    sem_post(&may_end);
    ck_assert(hs_store_hold_tasks(store, 30));
    hs_store_release_tasks(store);

    hs_store_stop(store);
    pthread_join(thread, NULL);
    hs_store_close(store);
    hs_wake_fini(&owner);
    unlink(path);
    rmdir(dir);
}

FIXTURE(.timeout_s = 120);
