/* call.c - one command, one reply. */
#include "client_int.h"

#include <errno.h>
#include <string.h>

/* Written twice: first without a buffer to measure it, so that it leaves in one segment. */
struct request {
    char *p;
    size_t n;
};

static void append(void *ctx, const void *p, size_t n)
{
    struct request *request = ctx;
    if (request->p != NULL)
        memcpy(request->p + request->n, p, n);
    request->n += n;
}

static int send_command(struct hs_remote *r, const char *const *words, size_t words_n)
{
    struct request request = {0};
    struct hs_resp_sink sink = {.put = append, .ctx = &request, .proto = 2};
    hs_resp_command(&sink, words, words_n);
    request = (struct request){.p = hs_alloc(request.n)};
    if (request.p == NULL)
        return client_fail_errno(r, -ENOMEM);
    hs_resp_command(&sink, words, words_n);
    int err = client_send(r, request.p, request.n);
    hs_forget(request.p, request.n); /* it may hold a password */
    hs_free(request.p);
    return err;
}

/* The reader's limit bounds a reply, but not the remainder of an earlier one that is being
 * discarded. That is bounded by the deadline. */
static int receive_reply(struct hs_remote *r, struct hs_reply *reply)
{
    enum hs_reply_status status;
    while ((status = hs_reply_next(&r->reader, reply)) == HS_REPLY_MORE) {
        size_t n;
        if (r->reader.is_skipping && hs_clock().mono.ms >= r->until_ms)
            return client_fail_errno(r, -ETIMEDOUT);
        char *room = hs_reply_room(&r->reader, &n);
        int err = room != NULL ? client_receive(r, room, n, &n) : client_fail_errno(r, -ENOMEM);
        if (err != 0)
            return err;
        hs_reply_add(&r->reader, n);
    }
    return status == HS_REPLY_OK ? 0 : client_fail(r, -EPROTO, "the reply is not valid RESP");
}

int hs_remote_call(struct hs_remote *r, const char *const *words, size_t words_n,
                   struct hs_reply *reply)
{
    client_deadline(r, r->reply_ms);
    int err = send_command(r, words, words_n);
    return err != 0 ? err : receive_reply(r, reply);
}

int hs_remote_auth(struct hs_remote *r, const char *user, const char *password,
                   struct hs_reply *reply)
{
    if (user == NULL || user[0] == '\0')
        return HS_REMOTE_CALL(r, reply, "AUTH", password);
    return HS_REMOTE_CALL(r, reply, "AUTH", user, password);
}
