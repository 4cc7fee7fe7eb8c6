/* answer.c - the answer command: runs a program for each message, and replies with its output.
 *
 * A subscribed connection cannot send other commands, so each reply gets its own connection.
 */
#include "ctl.h"
#include "notices.h"
#include "program.h"

#include "hearsay/wire.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { RECONNECT_MS = 250, REAP_MS = 1, EXIT_POLL_MS = 20 };
enum { RUN_MS = 60000 }; /* no ask waits longer */

struct output {
    char bytes[HS_ASK_VALUE_MAX + 2]; /* a newline, and one byte that shows an excess */
    size_t n;
};

/* 0, or a negative errno. A rejected login ends the program. */
static int log_in(struct server *s, const struct options *o, const struct entry_point *e)
{
    struct hs_reply reply;
    int err = server_connect(s, o, e);
    if (err != 0 || o->password == NULL)
        return err;
    err = hs_remote_auth(&s->remote, o->user, o->password, &reply);
    if (err == 0)
        server_require_login(s, o, &reply);
    return err;
}

static bool has_exited(pid_t pid)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

/* False if the output has not ended in time, or does not fit. The output ends with the program,
 * because a child in the background may keep the pipe open. */
static bool read_output(int fd, pid_t pid, struct output *out, int64_t until_ms)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    for (out->n = 0; out->n < sizeof(out->bytes) && hs_clock().mono.ms < until_ms;) {
        bool is_over = has_exited(pid);
        if (poll(&p, 1, is_over ? 0 : EXIT_POLL_MS) <= 0) {
            if (is_over)
                return true;
            continue;
        }
        ssize_t got = read(fd, out->bytes + out->n, sizeof(out->bytes) - out->n);
        if (got <= 0)
            return true;
        out->n += (size_t)got;
    }
    return false;
}

/* Returns the program's status, as a shell does. */
static int await_program(pid_t pid, const char *name, int64_t until_ms)
{
    int status = 0;
    while (waitpid(pid, &status, WNOHANG) == 0) {
        if (hs_clock().mono.ms >= until_ms)
            kill(pid, SIGKILL);
        sleep_ms(REAP_MS);
    }
    status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    if (status != 0)
        warn("'%s' ended with status %d", name, status);
    return status;
}

/* The notice gets a line of its own, and displaces the end of a long output. */
static void add_notice(struct output *out, const char *notice)
{
    size_t n = strlen(notice);
    out->n = (size_t)hs_min((int64_t)out->n, HS_ASK_VALUE_MAX - (int64_t)n - 1);
    if (out->n > 0)
        out->bytes[out->n++] = '\n';
    memcpy(out->bytes + out->n, notice, n);
    out->n += n;
}

static void run_program(char **argv, const char *input, size_t n, struct output *out)
{
    int64_t until_ms = hs_clock().mono.ms + RUN_MS;
    int ends[2];
    pid_t pid = 0;
    int err = pipe2(ends, O_CLOEXEC) == 0 ? program_start(&pid, argv, input, n, ends[1]) : errno;
    if (err != 0)
        die(EXIT_CANNOT_ASK, "cannot run '%s': %s", argv[0], strerror(err));
    close(ends[1]);
    bool is_whole = read_output(ends[0], pid, out, until_ms);
    close(ends[0]);
    int status = await_program(pid, argv[0], until_ms);
    char failure[64];
    snprintf(failure, sizeof(failure), NOTICE_FAILED, status);
    out->n -= out->n > 0 && out->bytes[out->n - 1] == '\n';
    if (!is_whole || out->n > HS_ASK_VALUE_MAX)
        add_notice(out, NOTICE_CUT);
    else if (status != 0)
        add_notice(out, failure);
}

/* The output may contain any bytes, so it cannot be a word of hs_remote_call(). */
static void send_reply(const struct options *o, const struct entry_point *e, const char *token,
                       const struct output *out)
{
    struct server s;
    struct hs_reply reply;
    char head[96];
    int n = snprintf(head, sizeof(head),
                     "*4\r\n$7\r\nHEARSAY\r\n$5\r\nREPLY\r\n$%d\r\n%.*s\r\n$%zu\r\n",
                     HS_ASK_TOKEN_LEN, HS_ASK_TOKEN_LEN, token, out->n);
    if (log_in(&s, o, e) != 0 || hs_remote_write(&s.remote, head, (size_t)n) != 0 ||
        hs_remote_write(&s.remote, out->bytes, out->n) != 0 ||
        hs_remote_write(&s.remote, "\r\n", 2) != 0 || hs_remote_receive(&s.remote, &reply) != 0)
        warn("cannot reply at %s: %s", s.address, s.remote.error);
    else if (reply.type == HS_REPLY_ERROR)
        warn("%s refused a reply: %.*s", s.address, REPLY_TEXT(reply));
    server_close(&s);
}

static bool has_token(const struct hs_reply *message)
{
    size_t n = strlen("ask:");
    if (message->n <= HS_ASK_TOKEN_LEN || memcmp(message->text, "ask:", n) != 0)
        return false;
    while (n < HS_ASK_TOKEN_LEN && memchr("0123456789abcdef", message->text[n], 16) != NULL)
        n++;
    return n == HS_ASK_TOKEN_LEN && message->text[n] == ' ';
}

/* A backlog of questions that nobody awaits would make every later question time out too. */
static bool has_expired(const struct options *o, const struct entry_point *e, const char *token)
{
    struct server s;
    struct hs_reply reply;
    char id[HS_ASK_TOKEN_LEN + 1];
    snprintf(id, sizeof(id), "%.*s", HS_ASK_TOKEN_LEN, token);
    bool is_refused = log_in(&s, o, e) == 0 &&
                      HS_REMOTE_CALL(&s.remote, &reply, "HEARSAY", "REPLY", id) == 0 &&
                      hs_reply_starts(&reply, "ERR no question");
    server_close(&s);
    if (is_refused)
        warn("skipping the question %s, whose ask has ended", id);
    return is_refused;
}

static void handle(const struct options *o, const struct entry_point *e, struct hs_reply push)
{
    static struct output out;
    struct hs_reply kind, channel, message;
    if (!hs_reply_shift(&push, &kind) || !hs_reply_equals(&kind, "message") ||
        !hs_reply_shift(&push, &channel) || !hs_reply_shift(&push, &message))
        return;
    size_t skipped_n = has_token(&message) ? HS_ASK_TOKEN_LEN + 1 : 0;
    if (skipped_n > 0 && has_expired(o, e, message.text))
        return;
    run_program(o->args + 1, message.text + skipped_n, message.n - skipped_n, &out);
    if (skipped_n > 0)
        send_reply(o, e, message.text, &out);
}

/* Returns when the connection fails. False if it never had the subscription. */
static bool serve(struct server *s, const struct options *o, const struct entry_point *e)
{
    struct hs_reply reply;
    if (log_in(s, o, e) != 0 || server_identify(s) != 0 ||
        HS_REMOTE_CALL(&s->remote, &reply, "SUBSCRIBE", o->args[0]) != 0)
        return false;
    if (hs_reply_starts(&reply, "ERR this node has left")) { /* until its restart */
        snprintf(s->remote.error, sizeof(s->remote.error), "the node has left its fleet");
        return false;
    }
    server_require_access(s, &reply);
    server_require_success(s, &reply);
    fprintf(stderr, "hearsayctl: subscribed at %s\n", s->address);
    for (;;) {
        int err = hs_remote_receive(&s->remote, &reply);
        if (err == -ETIMEDOUT)
            err = HS_REMOTE_CALL(&s->remote, &reply, "PING");
        if (err != 0)
            return true;
        handle(o, e, reply);
    }
}

enum exit_status run_answer(const struct options *o)
{
    struct server s;
    program_prepare();
    for (uint32_t k = 0;; k++) {
        if (serve(&s, o, &o->entries[k % o->entries_n]) || k == 0)
            warn("waiting for %s: %s", s.address, s.remote.error);
        server_close(&s);
        sleep_ms(RECONNECT_MS);
    }
}
