/* text_file.c - from a file's bytes to UTF-8. iconv() is no option, because it loads modules at run
 * time. */
#include "hearsay/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum { READ_LEN = 4096, MARK = 0xfeff, REPLACEMENT = 0xfffd };

size_t hs_text_mark_len(const char *bytes, size_t n)
{
    size_t len = strlen(HS_TEXT_MARK);
    return n >= len && memcmp(bytes, HS_TEXT_MARK, len) == 0 ? len : 0;
}

/* In UTF-16, each ASCII character has a zero byte. A mark without any zero may begin a binary
 * password. A single zero is no sign either, because a torn file can have zeros anywhere. */
bool hs_text_is_utf16(const char *bytes, size_t n)
{
    if (n >= 2 && (memcmp(bytes, "\xff\xfe", 2) == 0 || memcmp(bytes, "\xfe\xff", 2) == 0))
        return n == 2 || memchr(bytes, '\0', n) != NULL;
    bool is_zero[4];
    for (size_t i = 0; i < 4; i++)
        is_zero[i] = n >= 4 && bytes[i] == '\0';
    return is_zero[0] != is_zero[1] && is_zero[0] == is_zero[2] && is_zero[1] == is_zero[3];
}

static void put_utf8(struct hs_buffer *out, uint32_t code)
{
    static const uint8_t first_bits[] = {0, 0xc0, 0xe0, 0xf0};
    uint8_t bytes[4];
    size_t last = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    for (size_t i = last; i > 0; i--, code >>= 6)
        bytes[i] = (uint8_t)(0x80 | (code & 0x3f));
    bytes[0] = (uint8_t)(first_bits[last] | code);
    hs_buffer_put(out, bytes, last + 1);
}

/* Drops all marks, because concatenated files have several. */
static void put_utf16(struct hs_buffer *out, const uint8_t *p, size_t n)
{
    size_t high = p[0] == 0xfe || p[0] == 0 ? 0 : 1; /* the place of a unit's high byte */
    for (size_t i = 0; i + 1 < n; i += 2) {
        uint32_t code = (uint32_t)p[i + high] << 8 | p[i + 1 - high];
        uint32_t next = i + 3 < n ? (uint32_t)p[i + 2 + high] << 8 | p[i + 3 - high] : 0;
        if ((code & 0xfc00) == 0xd800 && (next & 0xfc00) == 0xdc00) { /* a surrogate pair */
            put_utf8(out, 0x10000 + ((code & 0x3ff) << 10 | (next & 0x3ff)));
            i += 2;
        } else if (code != MARK) {
            put_utf8(out, (code & 0xf800) == 0xd800 ? REPLACEMENT : code);
        }
    }
}

void hs_text_decode(const char *bytes, size_t n, struct hs_buffer *out)
{
    size_t mark_n = hs_text_mark_len(bytes, n);
    hs_buffer_put(out, "", 0); /* an empty file gives an empty string */
    if (hs_text_is_utf16(bytes, n))
        put_utf16(out, (const uint8_t *)bytes, n);
    else if (n > 0)
        hs_buffer_put(out, bytes + mark_n, n - mark_n);
}

int hs_text_read_bytes(int fd, size_t max, struct hs_buffer *out)
{
    for (size_t total = 0; total <= max;) {
        size_t room = max - total < READ_LEN ? max - total + 1 : READ_LEN;
        if (!hs_buffer_reserve(out, room))
            return -ENOMEM;
        ssize_t n = read(fd, out->p + out->n, room);
        if (n <= 0)
            return n < 0 ? -errno : 0;
        hs_buffer_advance(out, (size_t)n);
        total += (size_t)n;
    }
    return -EFBIG;
}

int hs_text_file_read(const char *path, size_t max, struct hs_buffer *out)
{
    struct hs_buffer bytes = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    int err = hs_text_read_bytes(fd, max, &bytes);
    close(fd);
    hs_text_decode(bytes.p, bytes.n, out);
    hs_buffer_free(&bytes);
    return out->failed ? -ENOMEM : err;
}

size_t hs_text_line_len(const char *text, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (text[i] == '\n' || (text[i] == '\r' && (i + 1 == n || text[i + 1] != '\n')))
            return i + 1;
    return n;
}
