/* reply.c - what every HTTP answer has, and answers of one line. */
#include "server.h"

#include <stdio.h>

enum MHD_Result http_queue(struct MHD_Connection *c, unsigned status, struct MHD_Response *r)
{
    enum MHD_Result queued = r == NULL ? MHD_NO : MHD_queue_response(c, status, r);
    return queued; /* MHD_NO: no memory, the connection is closed */
}

enum MHD_Result http_answer_once(struct MHD_Connection *c, struct MHD_Response *r)
{
    enum MHD_Result queued = http_queue(c, MHD_HTTP_OK, r);
    if (r != NULL)
        MHD_destroy_response(r);
    return queued;
}

/* What no answer of ours is for: other sites, frames, guessing of types. */
void http_guard_headers(struct MHD_Response *r)
{
    MHD_add_response_header(r, "X-Content-Type-Options", "nosniff");
    MHD_add_response_header(r, "Cross-Origin-Resource-Policy", "same-origin");
    MHD_add_response_header(r, "Referrer-Policy", "no-referrer");
}

struct MHD_Response *http_text_response(const char *text)
{
    char line[512];
    int n = snprintf(line, sizeof(line), "%s\n", text);
    size_t len = (size_t)n < sizeof(line) ? (size_t)n : sizeof(line) - 1;
    struct MHD_Response *r = MHD_create_response_from_buffer(len, line, MHD_RESPMEM_MUST_COPY);
    if (r == NULL)
        return NULL;
    MHD_add_response_header(r, "Content-Type", "text/plain; charset=utf-8");
    MHD_add_response_header(r, "Cache-Control", "no-store");
    http_guard_headers(r);
    return r;
}

enum MHD_Result http_answer_text(struct MHD_Connection *c, unsigned status, const char *text,
                                 const char *header, const char *value)
{
    struct MHD_Response *r = http_text_response(text);
    if (r == NULL)
        return MHD_NO;
    if (header != NULL)
        MHD_add_response_header(r, header, value);
    enum MHD_Result queued = http_queue(c, status, r);
    MHD_destroy_response(r);
    return queued;
}
