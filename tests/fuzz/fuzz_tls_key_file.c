/* fuzz_tls_key_file.c - the input is a key file. It yields keys, or an error that names the file.
 */
#include "tls_int.h"

#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char path[64], why[1024];
    struct tls_key_set keys;
    int fd = memfd_create("keys", 0);
    HS_ASSERT(fd >= 0 && write(fd, data, size) == (ssize_t)size);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (tls_key_file_read(path, &keys, why, sizeof(why)))
        HS_ASSERT(keys.n >= 1 && keys.n <= HS_KEYS_MAX);
    else
        HS_ASSERT(strstr(why, path) != NULL);
    close(fd);
    return 0;
}
