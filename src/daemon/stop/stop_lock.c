/* stop_lock.c - lets a start wait for the exit of a predecessor that is stopping.
 *
 * A stopping node closes its client port long before it releases its state file and its other
 * ports. A script takes the closed port for the exit, and starts the next process. The stopping
 * process therefore holds a read lock on its directory. The state file's name selects the locked
 * byte, because several nodes can share a directory.
 *
 * Without that lock, the start goes on, and the state file's own lock refuses a second node.
 */
#include "daemon_int.h"

#include <fcntl.h>
#include <string.h>
#include <time.h>

enum { WAIT_MS = 30000, STEP_NS = 5000000 };
_Static_assert((int)WAIT_MS > (int)DAEMON_STOP_MS, "a start outwaits every stop");

static struct flock lock_of(const struct daemon *d, short type)
{
    const char *name = d->conf.cluster_config_file;

    return (struct flock){.l_type = type,
                          .l_whence = SEEK_SET,
                          .l_start = (off_t)(hs_hash(name, strlen(name)) % INT32_MAX),
                          .l_len = 1};
}

static bool is_locked(const struct daemon *d)
{
    struct flock lock = lock_of(d, F_WRLCK);

    return fcntl(d->dir_fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void daemon_await_predecessor(struct daemon *d)
{
    int64_t until_ms = hs_clock().mono.ms + WAIT_MS;

    d->dir_fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (!is_locked(d))
        return;
    hs_log(HS_LOG_NOTICE,
           "The previous process is still stopping. Waiting up to %d s for its exit.",
           WAIT_MS / 1000);
    while (is_locked(d) && hs_clock().mono.ms < until_ms)
        nanosleep(&(struct timespec){.tv_nsec = STEP_NS}, NULL);
}

void daemon_lock_stop(const struct daemon *d)
{
    struct flock lock = lock_of(d, F_RDLCK);

    fcntl(d->dir_fd, F_OFD_SETLK, &lock);
}
