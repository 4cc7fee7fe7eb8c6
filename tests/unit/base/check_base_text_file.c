/* A text file gives the same text, however it was saved. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/text_file.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

/* The bytes after the first n are not part of the file. */
static const struct {
    const char *text;
    size_t n, mark_n, line_n;
    bool is_utf16;
} files[] = {
    {"\n", 0, 0, 0, false},
    {"\xef\xbb\xbfx", 3, 3, 3, false},
    {"\xef\xbb\xbfx", 4, 3, 4, false},
    {"\xef\xbb\xbf", 2, 0, 2, false},
    {"\xef\xbb\xbe", 3, 0, 3, false},
    {"\xff\xfex", 2, 0, 2, true},
    {"\xfe\xff\0x", 4, 0, 4, true},
    {"\xfe\xffx", 3, 0, 3, false},
    {"\xff\xfe", 1, 0, 1, false},
    {"a\0b\0", 4, 0, 4, true},
    {"\0a\0b", 4, 0, 4, true},
    {"a\0b\0", 3, 0, 3, false},
    {"a\0bc", 4, 0, 4, false},
    {"a\0\0\0", 4, 0, 4, false},
    {"\0\0\0\0", 4, 0, 4, false},
    {"\nab", 3, 0, 1, false},
    {"ab\nc", 4, 0, 3, false},
    {"ab\rc", 4, 0, 3, false},
    {"ab\r\nc", 5, 0, 4, false},
    {"a\r\n", 3, 0, 3, false},
    {"a\r\n", 2, 0, 2, false},
    {"ab\n", 2, 0, 2, false},
};

TEST(a_file_has_a_mark_an_encoding_and_a_first_line)
{
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        const char *text = files[i].text;
        ck_assert_msg(hs_text_mark_len(text, files[i].n) == files[i].mark_n &&
                          hs_text_line_len(text, files[i].n) == files[i].line_n &&
                          hs_text_is_utf16(text, files[i].n) == files[i].is_utf16,
                      "file %zu", i);
    }
}

static int read_as_file(const char *bytes, size_t n, size_t max, struct hs_buffer *out)
{
    char path[32];
    int fd = memfd_create("text", MFD_CLOEXEC);
    ck_assert_int_eq(write(fd, bytes, n), (ssize_t)n);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    int err = hs_text_file_read(path, max, out);
    close(fd);
    return err;
}

#define BYTES(literal) literal, sizeof(literal) - 1
#define WIDTHS "a\xc3\xbc\xe2\x82\xac\xf0\x9f\x94\xa7\r\n" /* of 1, 2, 3 and 4 bytes */

static const struct {
    const char *bytes;
    size_t n;
    const char *text;
} forms[] = {
    {BYTES(""), ""},
    {BYTES("\xff\xfe"), ""},
    {BYTES(WIDTHS), WIDTHS},
    {BYTES(HS_TEXT_MARK WIDTHS), WIDTHS},
    {BYTES("\xff\xfe\x61\0\xfc\0\xac\x20\x3d\xd8\x27\xdd\r\0\n\0"), WIDTHS},
    {BYTES("\xfe\xff\0\x61\0\xfc\x20\xac\xd8\x3d\xdd\x27\0\r\0\n"), WIDTHS},
    {BYTES("x\0y\0"), "xy"},
    {BYTES("\0x\0y"), "xy"},
    {BYTES("\xff\xfex\0\xff\xfey\0\n"), "xy"}, /* a second mark, half a unit */
    {BYTES("\xff\xfe\x27\xddx\0\x3d\xd8"), "\xef\xbf\xbdx\xef\xbf\xbd"}, /* lone surrogates */
    {BYTES("\xff\xfe\xfcx"), "\xff\xfe\xfcx"},
};

TEST(each_form_gives_utf8_without_a_mark, .loops = ROWS(forms))
{
    struct hs_buffer text = {0};
    ck_assert_int_eq(read_as_file(forms[_i].bytes, forms[_i].n, forms[_i].n, &text), 0);
    ck_assert_str_eq(text.p, forms[_i].text);
    ck_assert_uint_eq(text.n, strlen(forms[_i].text));
    hs_buffer_free(&text);
}

TEST(a_fault_has_its_errno)
{
    static char large[10000];
    struct hs_buffer text = {0};
    ck_assert_int_eq(read_as_file(large, sizeof(large), sizeof(large), &text), 0);
    ck_assert_uint_eq(text.n, sizeof(large));
    ck_assert_int_eq(read_as_file(large, sizeof(large), sizeof(large) - 1, &text), -EFBIG);
    ck_assert_int_eq(hs_text_file_read("/dev/zero", sizeof(large), &text), -EFBIG);
    ck_assert_int_eq(hs_text_file_read("/", sizeof(large), &text), -EISDIR);
    ck_assert_int_eq(hs_text_file_read("", sizeof(large), &text), -ENOENT);
    hs_buffer_free(&text);
}
