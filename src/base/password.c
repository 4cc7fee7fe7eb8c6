/* password.c - reads passwords from files, and keeps them out of messages. */
#include "hearsay/base.h"
#include "hearsay/text_file.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

static const char BLANKS[] = " \t\r\n";
static const char MASK[] = "***";

static bool is_digits_until(const char *p, const char *ends)
{
    size_t n = strspn(p, "0123456789");
    return n > 0 && strchr(ends, p[n]) != NULL;
}

/* How many bytes at p, just after "://", may be credentials. A mistyped password can contain
 * anything, so they reach to the text's last '@'. Without an '@', the host may have been left out
 * or cut off, and then what follows the colon is not a port. */
static size_t url_secret_len(const char *p)
{
    const char *at = strrchr(p, '@');
    if (at != NULL)
        return (size_t)(at - p);
    size_t host_n = strcspn(p, ":/? \t");
    bool has_password =
        p[0] != '[' && p[host_n] == ':' && !is_digits_until(p + host_n + 1, "/?,' ");
    return has_password ? strcspn(p, BLANKS) : 0;
}

/* The same at the start of a word: [USER:]PASSWORD@HOST:PORT or USER:PASSWORD@HOST, but not
 * IP:PORT@BUS. */
static size_t word_secret_len(const char *p)
{
    size_t n = strcspn(p, BLANKS);
    const char *last = memrchr(p, '@', n);
    if (last == NULL || memchr(p, ':', n - 1) == NULL || memmem(p, n, "://", 3) != NULL)
        return 0;
    for (const char *at = p; at <= last; at++)
        if (*at == '@' && !is_digits_until(at + 1, ",:') \t"))
            return (size_t)(last - p);
    return 0;
}

/* The length of a shared key or a private PEM key that starts at p, or 0. A truncated key counts
 * too. */
static size_t key_len(const char *p)
{
    enum { ID_OFF = 8, ID_LEN = 8, SECRET_OFF = ID_OFF + ID_LEN + 1, SECRET_MIN = 16 };
    static const char hex[] = "0123456789abcdefABCDEF", pem[] = "PRIVATE KEY-----";
    if (strncmp(p, pem, strlen(pem)) == 0)
        return strlen(p);
    if (strncasecmp(p, "hearsay-", ID_OFF) != 0 || strspn(p + ID_OFF, hex) != ID_LEN ||
        p[SECRET_OFF - 1] != '-')
        return 0;
    size_t n = strspn(p + SECRET_OFF, hex);
    return n >= SECRET_MIN ? SECRET_OFF + n : 0;
}

const char *hs_redact(const char *text, char *out, size_t size)
{
    size_t used = 0;
    bool in_url = false;
    HS_ASSERT(size > 0);
    for (const char *p = text; *p != '\0' && used + 1 < size;) {
        size_t secret_n = 0;
        if (used >= 3 && memcmp(out + used - 3, "://", 3) == 0) {
            in_url = true;
            secret_n = url_secret_len(p);
        } else if (in_url && out[used - 1] == '?') { /* ?password=... */
            secret_n = strcspn(p, BLANKS);
        } else if (used >= 9 && strncasecmp(out + used - 9, "password=", 9) == 0) {
            secret_n = strcspn(p, BLANKS); /* HOST:PORT,password=..., as .NET clients write it */
        } else if (*p != '\'' && (used == 0 || strchr(" \t'", out[used - 1]) != NULL)) {
            secret_n = word_secret_len(p);
        }
        if (secret_n == 0)
            secret_n = key_len(p);
        if (secret_n > 0 && used + sizeof(MASK) > size)
            break;
        size_t n = secret_n > 0 ? strlen(MASK) : 1;
        memcpy(out + used, secret_n > 0 ? MASK : p, n);
        used += n;
        p += secret_n > 0 ? secret_n : 1;
    }
    out[used] = '\0';
    return out;
}

const char *hs_password_parse(const char *s, size_t n, char out[HS_PASSWORD_LEN])
{
    /* Blank lines at the end are dropped. Spaces in the password's own line belong to it. */
    for (size_t i = n; i > 0 && memchr(BLANKS, s[i - 1], strlen(BLANKS)) != NULL; i--)
        if (s[i - 1] == '\n' || s[i - 1] == '\r')
            n = i - 1;
    if (n == 0)
        return "the file is empty";
    if (memchr(s, '\0', n) != NULL)
        return "the file has a NUL byte, but must be a text file";
    if (memchr(s, '\n', n) != NULL || memchr(s, '\r', n) != NULL)
        return "the file has several lines, but must hold only the password";
    if (n >= HS_PASSWORD_LEN)
        return "the password is longer than 4095 bytes";
    memcpy(out, s, n);
    out[n] = '\0';
    return NULL;
}

const char *hs_password_read(const char *path, char out[HS_PASSWORD_LEN])
{
    struct hs_buffer text = {0};
    /* The beginning of a larger file is enough to name its fault, also in UTF-16. */
    int err = hs_text_file_read(path, (size_t)4 * HS_PASSWORD_LEN, &text);
    const char *why =
        err == 0 || err == -EFBIG ? hs_password_parse(text.p, text.n, out) : strerror(-err);
    hs_buffer_free(&text);
    return why;
}
