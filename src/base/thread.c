/* thread.c - a detached thread that runs one task. */
#include "hearsay/base.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>

struct task {
    void (*run)(void *arg);
    void *arg;
    char name[16]; /* as long as the kernel keeps one */
};

static void *run(void *p)
{
    struct task task = *(struct task *)p;
    hs_free(p);
    pthread_setname_np(pthread_self(), task.name);
    task.run(task.arg);
    return NULL;
}

int hs_thread_begin(const char *name, void (*task)(void *arg), void *arg)
{
    pthread_t thread;
    struct task *t = hs_alloc(sizeof(*t));
    if (t == NULL)
        return -ENOMEM;
    *t = (struct task){.run = task, .arg = arg};
    snprintf(t->name, sizeof(t->name), "%s", name);
    int err = pthread_create(&thread, NULL, run, t);
    if (err == 0)
        pthread_detach(thread);
    else
        hs_free(t);
    return -err;
}
