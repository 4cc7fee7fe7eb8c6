/* Any configuration file either is refused with a reason, or loads, and then
 * every value goes out and in again unchanged, one by one and with the whole file that
 * CONFIG REWRITE makes of it. The input is also read as an ACL file.
 */
#include "hearsay/conf.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static char path[] = "/tmp/fuzz_conf_XXXXXX";

static bool includes(const uint8_t *data, size_t n)
{
    /* Would read files that are not the input's. */
    for (size_t i = 0; i + 7 <= n; i++)
        if (strncasecmp((const char *)data + i, "include", 7) == 0 ||
            strncasecmp((const char *)data + i, "aclfile", 7) == 0)
            return true;
    return false;
}

static void goes_around(struct hs_conf *c, uint32_t i)
{
    char first[4096], second[4096], why[256];
    size_t first_n = hs_conf_get(c, i, first, sizeof(first));
    HS_ASSERT(hs_conf_set(c, i, first, first_n, why, sizeof(why)) == 0);
    hs_conf_get(c, i, second, sizeof(second));
    HS_ASSERT(strcmp(first, second) == 0);
}

static void write_file(int fd, const void *p, size_t n)
{
    HS_ASSERT(ftruncate(fd, 0) == 0 && pwrite(fd, p, n, 0) == (ssize_t)n);
}

static void is_rewritten(const struct hs_conf *conf, const uint8_t *data, size_t n, int fd)
{
    static struct hs_conf_files disk;
    static struct hs_conf again;
    static struct hs_conf_result result;
    char *argv[] = {"hearsayd", path, NULL};
    size_t out_n = 0;
    HS_ASSERT(hs_conf_load(&disk.conf, 2, argv, &disk.loaded) == 0);
    char *out = hs_conf_rewrite_text(conf, &disk, (const char *)data, n, &out_n, NULL, 0);
    HS_ASSERT(out != NULL);
    write_file(fd, out, out_n);
    hs_free(out);
    HS_ASSERT(hs_conf_load(&again, 2, argv, &result) == 0);
    for (uint32_t i = 0; i < hs_conf_count(); i++) {
        char before[4096], after[4096];
        hs_conf_get(conf, i, before, sizeof(before));
        hs_conf_get(&again, i, after, sizeof(after));
        HS_ASSERT(strcmp(before, after) == 0);
    }
}

static void is_read_as_acl_file(char *option, struct hs_conf *conf, struct hs_conf_result *result)
{
    char *argv[] = {"hearsayd", option, path, NULL};
    if (hs_conf_load(conf, 3, argv, result) != 0)
        HS_ASSERT(result->why[0] != '\0');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    static int fd = -1;
    static struct hs_conf conf;
    static struct hs_conf_result result;
    char why[256], *argv[] = {"hearsayd", path, NULL};
    if (includes(data, n))
        return 0;
    if (fd < 0)
        fd = mkstemp(path);
    write_file(fd, data, n);
    is_read_as_acl_file("--aclfile", &conf, &result);
    is_read_as_acl_file("--include", &conf, &result);
    if (hs_conf_load(&conf, 2, argv, &result) != 0) {
        HS_ASSERT(result.why[0] != '\0');
        return 0;
    }
    for (uint32_t i = 0; i < hs_conf_count(); i++)
        goes_around(&conf, i);
    is_rewritten(&conf, data, n, fd);
    hs_conf_check(&conf, &result, why, sizeof(why));
    return 0;
}
