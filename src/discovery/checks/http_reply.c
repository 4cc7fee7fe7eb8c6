/* http_reply.c - finds the status and the end of an HTTP/1.x reply, without storing the reply.
 *
 * A check reads the whole reply. A server that hangs after its status line is not healthy, and a
 * connection that closes early makes many servers log an error.
 */
#include "checks_int.h"

#include <stdlib.h>
#include <strings.h>

static uint16_t result_of(const struct http_reply *r)
{
    return r->status / 100 == 2 ? HS_CHECK_PASSED : r->status;
}

static uint16_t read_status(struct http_reply *r)
{
    const char *digits = r->line + strlen("HTTP/1.1 ");
    if (strncmp(r->line, "HTTP/1.1 ", 9) != 0 && strncmp(r->line, "HTTP/1.0 ", 9) != 0)
        return HS_CHECK_NOT_HTTP;
    if (strspn(digits, "0123456789") != 3 || digits[0] == '0')
        return HS_CHECK_NOT_HTTP;
    r->status = (uint16_t)strtoul(digits, NULL, 10);
    r->state = REPLY_HEADERS;
    r->body = REPLY_OPEN_BODY;
    return CHECK_RUNS;
}

static uint16_t read_length(struct http_reply *r, const char *text, int base)
{
    char *end;
    r->left_n = strtoul(text, &end, base);
    if (end == text)
        return HS_CHECK_NOT_HTTP;
    return r->left_n > REPLY_BYTES_MAX ? HS_CHECK_TOO_LONG : CHECK_RUNS;
}

static const char *value_of(const struct http_reply *r, const char *header)
{
    return strncasecmp(r->line, header, strlen(header)) == 0 ? r->line + strlen(header) : NULL;
}

static uint16_t read_header(struct http_reply *r)
{
    const char *length = value_of(r, "Content-Length:");
    const char *coding = value_of(r, "Transfer-Encoding:");
    if (coding != NULL && strcasestr(coding, "chunked") != NULL)
        r->body = REPLY_CHUNK_SIZE;
    if (length == NULL || r->body == REPLY_CHUNK_SIZE)
        return CHECK_RUNS;
    r->body = REPLY_SIZED_BODY;
    return read_length(r, length, 10);
}

static uint16_t end_headers(struct http_reply *r)
{
    r->state = r->status < 200 ? REPLY_STATUS : r->body; /* the real reply follows a 1xx */
    bool is_empty = r->state == REPLY_SIZED_BODY && r->left_n == 0;
    return is_empty || r->status == 204 || r->status == 304 ? result_of(r) : CHECK_RUNS;
}

static uint16_t read_chunk_size(struct http_reply *r)
{
    uint16_t result = read_length(r, r->line, 16);
    r->state = REPLY_CHUNK;
    return result == CHECK_RUNS && r->left_n == 0 ? result_of(r) : result;
}

static uint16_t read_line_byte(struct http_reply *r, char byte)
{
    if (byte != '\n') {
        if (byte != '\r' && r->line_n + 1 < sizeof(r->line))
            r->line[r->line_n++] = byte;
        return r->state == REPLY_STATUS && r->line[0] != 'H' ? HS_CHECK_NOT_HTTP : CHECK_RUNS;
    }
    bool is_empty = r->line_n == 0;
    r->line[r->line_n] = '\0';
    r->line_n = 0;
    if (r->state == REPLY_STATUS)
        return read_status(r);
    if (r->state == REPLY_HEADERS)
        return is_empty ? end_headers(r) : read_header(r);
    return is_empty ? CHECK_RUNS : read_chunk_size(r);
}

uint16_t http_reply_read(struct http_reply *r, const char *p, size_t n)
{
    uint16_t result = CHECK_RUNS;
    if (n == 0)
        return r->state == REPLY_OPEN_BODY ? result_of(r) : HS_CHECK_CLOSED;
    r->read_n += n;
    for (size_t i = 0; i < n && result == CHECK_RUNS && r->state != REPLY_OPEN_BODY;) {
        if (r->state != REPLY_SIZED_BODY && r->state != REPLY_CHUNK) {
            result = read_line_byte(r, p[i++]);
            continue;
        }
        size_t skipped_n = n - i < r->left_n ? n - i : r->left_n;
        i += skipped_n;
        r->left_n -= skipped_n;
        if (r->left_n == 0 && r->state == REPLY_SIZED_BODY)
            result = result_of(r);
        else if (r->left_n == 0)
            r->state = REPLY_CHUNK_SIZE;
    }
    return result == CHECK_RUNS && r->read_n > REPLY_BYTES_MAX ? HS_CHECK_TOO_LONG : result;
}
