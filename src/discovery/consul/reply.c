/* reply.c - responses with Consul's headers. */
#include "consul_int.h"

#include <inttypes.h>
#include <stdarg.h>

bool refuse(struct refusal *r, unsigned status, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vsnprintf(r->why, sizeof(r->why), fmt, args);
    va_end(args);
    hs_make_printable(r->why);
    r->status = status;
    return false;
}

const char *refusal_text(const struct refusal *r, char text[2 * WHY_SIZE])
{
    size_t n = strlen(r->why), word_n = strlen(REFUSAL_COMMAND);
    bool has_command =
        r->command[0] != '\0' && n >= word_n && strcmp(r->why + n - word_n, REFUSAL_COMMAND) == 0;
    snprintf(text, 2 * (size_t)WHY_SIZE, "%.*s%s", (int)(has_command ? n - word_n : n), r->why,
             has_command ? r->command : "");
    return text;
}

struct MHD_Response *reply_create(char *body, size_t n, void (*release)(void *), void *owner,
                                  const char *type, uint64_t index)
{
    char number[24];
    struct MHD_Response *r =
        MHD_create_response_from_buffer_with_free_callback_cls(n, body, release, owner);
    if (r == NULL) {
        release(owner);
        return NULL;
    }
    snprintf(number, sizeof(number), "%" PRIu64, index);
    bool ok =
        MHD_add_response_header(r, "Content-Type", type) == MHD_YES &&
        MHD_add_response_header(r, "X-Content-Type-Options", "nosniff") == MHD_YES &&
        (index == 0 || (MHD_add_response_header(r, "X-Consul-Index", number) == MHD_YES &&
                        MHD_add_response_header(r, "X-Consul-KnownLeader", "true") == MHD_YES &&
                        MHD_add_response_header(r, "X-Consul-LastContact", "0") == MHD_YES));
    if (ok)
        return r;
    MHD_destroy_response(r);
    return NULL;
}

bool reply_set_apart(struct MHD_Response *r, const struct hs_topo *t)
{
    char number[24];
    snprintf(number, sizeof(number), "%" PRId64, hs_max(hs_clock().wall.ms - t->contact_ms, 1));
    return MHD_del_response_header(r, "X-Consul-KnownLeader", "true") == MHD_YES &&
           MHD_del_response_header(r, "X-Consul-LastContact", "0") == MHD_YES &&
           MHD_add_response_header(r, "X-Consul-KnownLeader", "false") == MHD_YES &&
           MHD_add_response_header(r, "X-Consul-LastContact", number) == MHD_YES;
}

enum MHD_Result reply_text(struct MHD_Connection *c, unsigned status, const char *text,
                           uint64_t index)
{
    char *body = hs_alloc_raw(strlen(text) + 1);
    if (body != NULL)
        memcpy(body, text, strlen(text) + 1);
    struct MHD_Response *r =
        body != NULL ? reply_create(body, strlen(text), hs_free, body, REPLY_TEXT_TYPE, index)
                     : NULL;
    if (r == NULL)
        return MHD_NO;
    if (status == MHD_HTTP_TOO_MANY_REQUESTS) /* a retry may then get a lower descriptor */
        MHD_add_response_header(r, "Connection", "close");
    enum MHD_Result queued = MHD_queue_response(c, status, r);
    MHD_destroy_response(r);
    return queued;
}
