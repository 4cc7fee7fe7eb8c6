/* receipt.c - a node that is cut off accepts a change, but its consumers elsewhere never see it.
 *
 * One member's receipt is enough, because that member passes the change on.
 */
#include "receipt.h"
#include "member.h"

#include <string.h>

enum {
    RECEIPT_MS = 10000, /* covers the rate limit for changes, a peer's restart, and a heartbeat */
    RECEIPT_POLL_MS = 20,
};

static struct hs_reply status_of(struct server *s)
{
    return server_call(s, WORDS("HEARSAY", "STATUS", "MYSELF"));
}

bool receipt_is_in(struct hs_reply status)
{
    return reply_field(status, "confirmed-version").number >=
           reply_field(status, "record-version").number;
}

/* Later changes raise the record's version, and must not prolong the wait. */
static bool await_record(struct server *s)
{
    int64_t version = INT64_MAX;
    for (int64_t until = hs_clock().mono.ms + RECEIPT_MS; hs_clock().mono.ms < until;) {
        struct hs_reply status = status_of(s);
        version = hs_min(version, reply_field(status, "record-version").number);
        if (reply_field(status, "confirmed-version").number >= version)
            return true;
        sleep_ms(RECEIPT_POLL_MS);
    }
    return false;
}

static int64_t pongs_of(struct server *s)
{
    static const char key[] = "cluster_stats_messages_pong_received:";
    struct hs_reply info = server_call(s, WORDS("CLUSTER", "INFO"));
    const char *found = info.n > 0 ? memmem(info.text, info.n, key, strlen(key)) : NULL;
    int64_t n = 0;
    for (const char *p = found != NULL ? found + strlen(key) : NULL;
         p != NULL && p < info.text + info.n && *p >= '0' && *p <= '9' && n < INT64_MAX / 100; p++)
        n = 10 * n + (*p - '0');
    return n;
}

bool receipt_await_contact(struct server *s)
{
    int64_t before_n = pongs_of(s);
    for (int64_t until = hs_clock().mono.ms + RECEIPT_MS; hs_clock().mono.ms < until;) {
        sleep_ms(RECEIPT_POLL_MS);
        if (pongs_of(s) != before_n)
            return true;
    }
    return false;
}

/* Outside a fleet, a node sends its change at once, and has no version that a peer could confirm.
 */
enum exit_status receipt_report(struct server *s, const char *done)
{
    char message[MESSAGE_LEN];
    struct hs_reply status = status_of(s);
    bool ok = reply_field(status, "fleet").n > 0
                  ? await_record(s)
                  : reply_field(status, "known").number <= 1 || receipt_await_contact(s);
    snprintf(message, sizeof(message),
             "%s has saved the change, but no other member has confirmed it within %s. They get it "
             "when they reach that node again. See 'hearsayctl status'.",
             s->address, duration_text(RECEIPT_MS));
    server_close(s);
    return say_outcome(ok, ok ? done : message);
}
