/* key_ids.c - the IDs of the keys in a key file or a pipe. */
#include "membership.h"

#include "hearsay/keyring.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PIPED_MAX = 32 << 10 }; /* more than a keyring accepts, so no cut text passes */
enum { WHY_LEN = 1024 };

/* A keyring reads only regular files, and `kubectl exec -i` gives a pipe. */
static int copy_to_memory(const char *path)
{
    static char text[PIPED_MAX];
    FILE *from = strcmp(path, "/dev/stdin") == 0 ? stdin : fopen(path, "re");
    size_t n = from != NULL ? fread(text, 1, sizeof(text), from) : 0;
    int fd = from != NULL && !ferror(from) ? memfd_create("keys", MFD_CLOEXEC) : -1;
    if (fd < 0 || write(fd, text, n) != (ssize_t)n)
        die(EXIT_CANNOT_ASK, "--expect cannot read %s: %s", path, strerror(errno));
    fclose(from);
    return fd;
}

struct hs_key_ids key_ids_read(const char *path)
{
    char why[WHY_LEN] = "out of memory", copy[sizeof("/proc/self/fd/-2147483648")];
    struct stat st;
    int fd = stat(path, &st) == 0 && !S_ISREG(st.st_mode) ? copy_to_memory(path) : -1;
    snprintf(copy, sizeof(copy), "/proc/self/fd/%d", fd);
    struct hs_keyring *keyring = hs_keyring_create();
    if (keyring == NULL || !hs_keyring_load(keyring, fd < 0 ? path : copy, why, sizeof(why)))
        die(EXIT_CANNOT_ASK, "--expect: %s", why);
    struct hs_key_ids ids = hs_keyring_ids(keyring);
    hs_keyring_destroy(keyring);
    if (fd >= 0)
        close(fd);
    return ids;
}
