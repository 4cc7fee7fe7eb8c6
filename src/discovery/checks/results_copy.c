/* results_copy.c - a current copy of the file of results in shared memory, which outlasts a crash.
 *
 * The copy tells the next process when this process last ran. On a disk, even a time stamp that is
 * overwritten in place costs a transaction of the journal. A seal ties the copy to one text of the
 * file. The copy is therefore void if a crash has torn it, or if the file was replaced since.
 */
#include "checks_int.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

enum { COPY_MODE = 0600 };

struct copy {
    uint64_t seal;
    char text[RESULTS_TEXT_SIZE];
};

/* The name depends on the directory's inode, because containers share paths. Every user can create
 * files in /dev/shm, so a file of another user must not count. */
int results_copy_open(const char *stem)
{
    char path[64];
    struct stat st;
    if (stat(".", &st) != 0)
        return -1;
    const uint64_t place[] = {st.st_dev, st.st_ino, geteuid(), hs_hash(stem, strlen(stem))};
    snprintf(path, sizeof(path), "/dev/shm/hearsay-results-%016" PRIx64,
             hs_hash(place, sizeof(place)));
    int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, COPY_MODE);
    if (fd < 0)
        return -1;
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_uid == geteuid() && st.st_nlink == 1)
        return fd;
    close(fd);
    return -1;
}

void results_copy_close(int fd)
{
    if (fd >= 0)
        close(fd);
}

void results_copy_discard(int fd)
{
    if (fd >= 0 && ftruncate(fd, 0) != 0)
        hs_log(HS_LOG_VERBOSE, "Cannot empty the copy of the check results in /dev/shm.");
}

bool results_copy_write(int fd, uint64_t file_hash, const char *text, size_t n)
{
    HS_ASSERT(n < RESULTS_TEXT_SIZE);
    struct copy copy;
    size_t size = offsetof(struct copy, text) + n + 1;
    copy.seal = file_hash ^ hs_hash(text, n);
    memcpy(copy.text, text, n);
    copy.text[n] = '\0';
    return pwrite(fd, &copy, size, 0) == (ssize_t)size;
}

void results_copy_read(int fd, char text[RESULTS_TEXT_SIZE])
{
    struct copy copy = {0};
    if (fd < 0 || pread(fd, &copy, sizeof(copy) - 1, 0) <= 0)
        return;
    size_t n = strlen(copy.text);
    if (copy.seal == (hs_hash(text, strlen(text)) ^ hs_hash(copy.text, n)))
        memcpy(text, copy.text, n + 1);
}
