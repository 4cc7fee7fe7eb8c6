/* The parsers of typed input and the escapers. An accepted address reads back from its printed
 * form, its password does not survive redaction, and escaped text is printable. */
#include "hearsay/base.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

enum { INPUT_MAX = 6000, ESCAPED_MAX = HS_JSON_CHAR_MAX * INPUT_MAX + 1 };

static void require(bool condition)
{
    if (!condition)
        abort();
}

static void check_addresses(const char *list, uint16_t default_port)
{
    struct hs_endpoint e, again;
    char text[HS_ENDPOINT_TEXT_LEN];
    for (const char *before = list; hs_endpoint_shift(&list, default_port, &e) == NULL;
         before = list) {
        require(list > before);
        hs_endpoint_text(e.host, e.port, text);
        require(hs_endpoint_parse(text, 0, &again) == NULL);
        require(strcmp(e.host, again.host) == 0 && e.port == again.port);
    }
}

/* Whatever the password is, the redacted URL is the same. */
static void check_redaction(const char *password)
{
    static char url[INPUT_MAX + 64], out[ESCAPED_MAX];
    hs_redact(password, out, sizeof(out));
    snprintf(url, sizeof(url), "redis://user:%s@db:1", password);
    require(strcmp(hs_redact(url, out, sizeof(out)), "redis://***@db:1") == 0);
}

static void check_printable(const char *s, size_t n)
{
    for (size_t i = 0, len; i < n; i += len) {
        len = hs_printable_len(s + i, n - i);
        require(len > 0);
    }
}

static void check_escapes(char *text)
{
    static char escaped[ESCAPED_MAX], back[INPUT_MAX + 1];
    size_t n = strlen(text), used = hs_percent_encode(text, escaped, sizeof(escaped));
    require(hs_percent_decode(escaped, used, back, sizeof(back)) == n && strcmp(back, text) == 0);
    used = 0;
    for (size_t i = 0, taken; i < n; i += taken)
        used += hs_json_char(text + i, n - i, true, escaped + used, &taken);
    check_printable(escaped, used);
    hs_make_printable(text);
    check_printable(text, n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    char password[HS_PASSWORD_LEN];
    int64_t us;
    if (n > INPUT_MAX)
        return 0;
    const uint8_t *end = memchr(data, '\0', n);
    size_t text_n = end != NULL ? (size_t)(end - data) : n;
    char *text = calloc(1, text_n + 1);
    require(text != NULL);
    memcpy(text, data, text_n);
    check_addresses(text, 6379);
    check_addresses(text, 0);
    check_redaction(text);
    require(!hs_duration_parse(text, HS_US_PER_S, &us) || us >= 0);
    if (hs_password_parse((const char *)data, n, password) == NULL)
        require(password[0] != '\0' && strpbrk(password, "\r\n") == NULL);
    check_escapes(text);
    free(text);
    return 0;
}
