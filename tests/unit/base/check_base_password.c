/* Passwords come from files as editors save them, and never appear in a message. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/base.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define COUNT(a) (int)(sizeof(a) / sizeof((a)[0]))

static const struct {
    const char *text, *shown;
} messages[] = {
    {"h:1,Password=secret is wrong", "h:1,Password=*** is wrong"},
    {"'monitor redis://u:secret@a:1': bad", "'monitor redis://***@a:1': bad"},
    {"redis://secret@a", "redis://***@a"},
    {"http://u:se cr/e@t@a", "http://***@a"},
    {"redis://u:secret", "redis://***"},
    {"redis://a:1?password=secret b", "redis://a:1?*** b"},
    {"secret@a:1", "***@a:1"},
    {"not 'u:secret@a:1'", "not '***@a:1'"},
    {"--target=u:se@1,cret@10.0.0.1", "***@10.0.0.1"},
    {"'redis://a:1' redis://[::1]:2", "'redis://a:1' redis://[::1]:2"},
    {"at 10.0.0.1:1@2: and a:1@2,b:3@4 or +@read?", "at 10.0.0.1:1@2: and a:1@2,b:3@4 or +@read?"},
};

TEST(credentials_are_masked_and_other_text_is_kept, .loops = COUNT(messages))
{
    char out[128];
    ck_assert_str_eq(hs_redact(messages[_i].text, out, sizeof(out)), messages[_i].shown);
    for (size_t size = 1; size < strlen(messages[_i].shown); size++) {
        hs_redact(messages[_i].text, out, size);
        ck_assert_uint_lt(strlen(out), size);
        ck_assert_mem_eq(out, messages[_i].shown, strlen(out));
    }
}

static const char *read_as_file(const char *bytes, size_t n, char password[HS_PASSWORD_LEN])
{
    char path[32];
    int fd = memfd_create("password", MFD_CLOEXEC);
    ck_assert_int_eq(write(fd, bytes, n), (ssize_t)n);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    const char *why = hs_password_read(path, password);
    close(fd);
    return why;
}

TEST(a_byte_order_mark_and_line_ends_are_not_part_of_the_password)
{
    static const char *const files[] = {" a b ", " a b \n", "\xef\xbb\xbf a b \r\n \t\r\n"};
    char password[HS_PASSWORD_LEN];
    for (int i = 0; i < COUNT(files); i++) {
        ck_assert_ptr_null(read_as_file(files[i], strlen(files[i]), password));
        ck_assert_str_eq(password, " a b ");
    }
    ck_assert_ptr_null(read_as_file("\xff\xfex\0\r\0\n\0", 8, password));
    ck_assert_str_eq(password, "x");
}

TEST(a_file_without_exactly_one_password_is_refused)
{
    static char password[HS_PASSWORD_LEN], longest[HS_PASSWORD_LEN];
    memset(longest, 'x', sizeof(longest));
    ck_assert_ptr_null(hs_password_parse(longest, sizeof(longest) - 1, password));
    ck_assert_ptr_nonnull(hs_password_parse(longest, sizeof(longest), password));
    ck_assert_ptr_nonnull(strstr(hs_password_parse("\r\n", 2, password), "empty"));
    ck_assert_ptr_nonnull(strstr(hs_password_parse("a\nb", 3, password), "several lines"));
    ck_assert_ptr_nonnull(strstr(hs_password_parse("x\0", 2, password), "NUL"));
    ck_assert_ptr_nonnull(strstr(hs_password_read("/", password), "directory"));
    ck_assert_ptr_nonnull(strstr(hs_password_read("/dev/zero", password), "NUL"));
}
