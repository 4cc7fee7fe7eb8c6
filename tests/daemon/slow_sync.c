/* slow_sync.c - preloaded into a server: while its directory has a file "busy", each fdatasync
 * takes as long as it does on a busy volume.
 */
#include <sys/syscall.h>
#include <unistd.h>

enum { SYNC_US = 1500000 }; /* servers hold writes back for at most 2 s */

int fdatasync(int fildes)
{
    if (access("busy", F_OK) == 0)
        usleep(SYNC_US);
    return (int)syscall(SYS_fdatasync, fildes);
}
