/* thread_load.h - how busy a thread of this process is. Any thread may call the function. */
#ifndef HEARSAY_THREAD_LOAD_H
#define HEARSAY_THREAD_LOAD_H

#include <stdint.h>

/* The total time for which the thread has run or waited for a CPU. Returns 0 if the kernel does not
 * tell. The kernel keeps this figure anyway, so the measured thread pays nothing. */
int64_t hs_thread_busy_ns(int tid);

#endif
