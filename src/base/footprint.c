/* footprint.c - keeps a process's memory independent of the host's settings. */
#include "base_int.h"

#include <pthread.h>
#include <sys/prctl.h>

/* Strict overcommit charges a whole stack. The largest frame, of CONFIG REWRITE, has 0.3 MiB. */
enum { STACK_BYTES = 2 << 20 };

static bool has_refused; /* huge pages, which the parent process allowed */

/* A huge page makes 2 MiB resident for one byte. */
void hs_limit_heap_pages(void)
{
    base_commit_heap_lazily();
    has_refused =
        prctl(PR_GET_THP_DISABLE, 0, 0, 0, 0) == 0 && prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0) == 0;
}

void base_allow_huge_pages(bool allows)
{
    if (has_refused)
        prctl(PR_SET_THP_DISABLE, !allows, 0, 0, 0);
}

void hs_limit_thread_stacks(void)
{
    pthread_attr_t attributes;

    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);
    pthread_setattr_default_np(&attributes);
    pthread_attr_destroy(&attributes);
}
