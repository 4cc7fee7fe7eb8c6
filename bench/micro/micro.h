/* micro.h - a harness for micro-benchmarks.
 *
 * Without arguments, a program times each case in its table. --list names the cases. --only NAME
 * --count N runs one case inside micro_measured(), for callgrind's repeatable instruction
 * counts.
 */
#ifndef HEARSAY_MICRO_H
#define HEARSAY_MICRO_H

#include <stdint.h>

struct micro_case {
    const char *name;
    void (*body)(void *ctx, uint64_t n); /* runs n iterations */
    void *(*setup)(uint64_t size);       /* runs once, before the case */
    uint64_t size;                       /* nodes or bytes, depending on the case */
};

int micro_main(int argc, char **argv, const struct micro_case *cases, uint32_t cases_n);

/* Keeps the compiler from optimizing away the writes to p. */
static inline void micro_keep(const void *p)
{
    __asm__ volatile("" : : "r"(p) : "memory");
}

#endif
