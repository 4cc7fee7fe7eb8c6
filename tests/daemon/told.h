/* told.h - what a test tells a library in a process that runs: a number in a file that the
 * test writes and the library has mapped.
 */
#ifndef TOLD_H
#define TOLD_H

#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* The first number. Further numbers follow it, and are 0 unless the file has them. */
static inline const volatile int64_t *told_number(void)
{
    const char *path = getenv("HS_TOLD");
    int fd = path == NULL ? -1 : openat(AT_FDCWD, path, O_RDONLY | O_CLOEXEC);
    void *p = fd < 0 ? MAP_FAILED : mmap(NULL, sizeof(int64_t), PROT_READ, MAP_SHARED, fd, 0);

    if (p == MAP_FAILED)
        abort(); /* a test that changes nothing would prove nothing */
    close(fd);
    return p;
}

#endif
