/* thread_load.c - reads a thread's times from the scheduler's statistics. */
#include "hearsay/thread_load.h"

#include "hearsay/base.h"
#include "hearsay/file.h"

#include <stdio.h>
#include <stdlib.h>

int64_t hs_thread_busy_ns(int tid)
{
    char path[64], text[96], *rest;

    snprintf(path, sizeof(path), "/proc/self/task/%d/schedstat", tid);
    text[hs_max(hs_file_read(path, text, sizeof(text) - 1), 0)] = '\0';
    int64_t running_ns = strtoll(text, &rest, 10);

    return running_ns + strtoll(rest, NULL, 10);
}
