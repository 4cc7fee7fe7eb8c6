/* ask.c - the ask command: publishes a message, and shows who has confirmed it and replied. */
#include "ctl.h"
#include "notices.h"

#include "hearsay/wire.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    MARGIN_MS = 5000, /* for the node's reply, after the ask's timeout */
    CELL_MAX = 60,    /* a longer reply follows the table */
    NAMES_SHOWN = 4,
    PIECE_MAX = 1024, /* of one call of say() */
};

struct answer {
    struct hs_reply value, count, names;
};

static bool shift_answer(struct hs_reply *list, struct answer *a)
{
    struct hs_reply item;
    return hs_reply_shift(list, &item) && hs_reply_shift(&item, &a->value) &&
           hs_reply_shift(&item, &a->count) && hs_reply_shift(&item, &a->names);
}

static bool shift_pair(struct hs_reply *list, struct hs_reply *name, struct hs_reply *value)
{
    struct hs_reply item;
    return hs_reply_shift(list, &item) && hs_reply_shift(&item, name) &&
           hs_reply_shift(&item, value);
}

static int64_t replies_in(struct hs_reply result)
{
    struct hs_reply list = reply_field(result, "replies");
    int64_t n = 0;
    for (struct answer a; shift_answer(&list, &a);)
        n += a.count.number;
    return n;
}

static bool ends_with_notice(const struct hs_reply *value)
{
    const char *newline = value->n > 0 ? memrchr(value->text, '\n', value->n) : NULL;
    size_t off = newline != NULL ? (size_t)(newline + 1 - value->text) : 0;
    return value->n - off > strlen(NOTICE_START) && value->text[value->n - 1] == ']' &&
           memcmp(value->text + off, NOTICE_START, strlen(NOTICE_START)) == 0;
}

/* The replies whose program has failed, or was cut off. */
static int64_t failures_in(struct hs_reply result)
{
    struct hs_reply list = reply_field(result, "replies");
    int64_t n = 0;
    for (struct answer a; shift_answer(&list, &a);)
        n += ends_with_notice(&a.value) ? a.count.number : 0;
    return n;
}

static void json_unasked(struct hs_reply list)
{
    json_open("unasked", '[');
    for (struct hs_reply name; hs_reply_shift(&list, &name);)
        json_text(NULL, name.text, name.n);
    json_close(']');
}

static void json_unanswered(struct hs_reply list)
{
    json_open("unanswered", '[');
    for (struct hs_reply name, count; shift_pair(&list, &name, &count);) {
        json_open(NULL, '{');
        json_text("name", name.text, name.n);
        json_number("count", count.number);
        json_close('}');
    }
    json_close(']');
}

static void print_json(struct hs_reply result, bool ok)
{
    static const char *const counts[] = {"members", "confirmed", "subscribers"};
    struct hs_reply missing = reply_field(result, "missing"), name, reason;
    struct hs_reply replies = reply_field(result, "replies");
    json_open(NULL, '{');
    json_bool("ok", ok);
    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++)
        json_number(counts[i], reply_field(result, counts[i]).number);
    json_open("missing", '[');
    while (shift_pair(&missing, &name, &reason)) {
        json_open(NULL, '{');
        json_text("name", name.text, name.n);
        json_text("reason", reason.text, reason.n);
        json_close('}');
    }
    json_close(']');
    json_open("replies", '[');
    for (struct answer a; shift_answer(&replies, &a);) {
        json_open(NULL, '{');
        json_text("value", a.value.text, a.value.n);
        json_number("count", a.count.number);
        json_open("members", '[');
        while (hs_reply_shift(&a.names, &name))
            json_text(NULL, name.text, name.n);
        json_close(']');
        json_close('}');
    }
    json_close(']');
    json_bool("truncated", reply_field(result, "truncated").number != 0);
    json_unanswered(reply_field(result, "unanswered"));
    json_unasked(reply_field(result, "unasked"));
    json_number("failed", failures_in(result));
    json_close('}');
}

static bool fits_cell(const struct hs_reply *value)
{
    return value->n <= CELL_MAX && memchr(value->text, '\n', value->n) == NULL &&
           memchr(value->text, '\0', value->n) == NULL;
}

/* Prints the whole value, line by line. Unprintable bytes become question marks. */
static void print_long(const struct hs_reply *value)
{
    char piece[PIECE_MAX + 4];
    for (size_t at = 0, n = 0, len; at < value->n; at += len) {
        bool ends_line = value->text[at] == '\n';
        len = hs_printable_len(value->text + at, value->n - at);
        if (len > 0)
            memcpy(piece + n, value->text + at, len);
        else
            piece[n] = value->text[at] == '\t' ? ' ' : '?';
        len = len > 0 ? len : 1;
        n += ends_line ? 0 : len;
        if (ends_line || n >= PIECE_MAX || at + len == value->n) {
            say(PLAIN, "%.*s", (int)n, piece);
            n = 0;
        }
        if (ends_line || at + len == value->n)
            say_end();
    }
}

static void add_names(struct table *t, struct hs_reply names)
{
    char text[NAMES_SHOWN * (HS_HOSTNAME_MAX + 1) + 1] = "";
    struct hs_reply name;
    for (int k = 0; k < NAMES_SHOWN && hs_reply_shift(&names, &name); k++)
        snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s%.*s", k > 0 ? " " : "",
                 REPLY_TEXT(name));
    if (names.number > 0)
        table_add(t, PLAIN, "%s and %" PRId64 " more", text, names.number);
    else
        table_add(t, PLAIN, "%s", text);
}

static void print_replies(struct hs_reply replies)
{
    static const char *const headings[] = {"COUNT", "REPLY", "MEMBERS"};
    struct hs_reply rest = replies;
    struct table t;
    struct answer a;
    size_t long_n = 0;
    say_end();
    table_init(&t, headings, sizeof(headings) / sizeof(headings[0]));
    while (shift_answer(&rest, &a)) {
        table_add(&t, PLAIN, "%" PRId64, a.count.number);
        if (fits_cell(&a.value))
            table_add(&t, PLAIN, "%.*s", REPLY_TEXT(a.value));
        else
            table_add(&t, PLAIN, "(long reply %zu)", ++long_n);
        add_names(&t, a.names);
    }
    table_print(&t);
    for (long_n = 0; shift_answer(&replies, &a);) {
        if (fits_cell(&a.value))
            continue;
        say_end();
        say_line(BOLD, "Long reply %zu:", ++long_n);
        print_long(&a.value);
    }
}

static void print_missing(struct hs_reply missing)
{
    static const char *const headings[] = {"MISSING", "REASON"};
    struct table t;
    say_end();
    table_init(&t, headings, sizeof(headings) / sizeof(headings[0]));
    for (struct hs_reply name, reason; shift_pair(&missing, &name, &reason);) {
        table_add(&t, PLAIN, "%.*s", REPLY_TEXT(name));
        table_add(&t, RED, "%.*s", REPLY_TEXT(reason));
    }
    table_print(&t);
}

static void print_unanswered(struct hs_reply list)
{
    static const char *const headings[] = {"UNANSWERED", "SUBSCRIBERS"};
    struct table t;
    say_end();
    table_init(&t, headings, sizeof(headings) / sizeof(headings[0]));
    for (struct hs_reply name, count; shift_pair(&list, &name, &count);) {
        table_add(&t, PLAIN, "%.*s", REPLY_TEXT(name));
        table_add(&t, YELLOW, "%" PRId64, count.number);
    }
    table_print(&t);
}

static void print_unasked(struct hs_reply list)
{
    struct table t;
    say_end();
    table_init(&t, WORDS("NOT ASKED", "REASON"));
    for (struct hs_reply name; hs_reply_shift(&list, &name);) {
        table_add(&t, PLAIN, "%.*s", REPLY_TEXT(name));
        table_add(&t, YELLOW, "failed before the ask");
    }
    table_print(&t);
}

static void print_text(struct hs_reply result, bool ok, bool wants_replies)
{
    int64_t subscribers_n = reply_field(result, "subscribers").number;
    bool is_truncated = reply_field(result, "truncated").number != 0;
    say(ok ? GREEN : RED, "%" PRId64 " of %" PRId64 " members confirmed",
        reply_field(result, "confirmed").number, reply_field(result, "members").number);
    if (wants_replies)
        say_line(replies_in(result) < subscribers_n ? YELLOW : PLAIN,
                 ", and %s%" PRId64 " of %" PRId64 " subscribers replied",
                 is_truncated ? "at least " : "", replies_in(result), subscribers_n);
    else
        say_line(PLAIN, ", with %" PRId64 " subscriber%s", subscribers_n,
                 plural((size_t)subscribers_n));
    if (is_truncated)
        say_line(YELLOW, "The replies exceeded a limit, so some replies or names are not listed");
    if (failures_in(result) > 0)
        say_line(RED, "The program of %" PRId64 " subscriber%s failed, or its reply was cut",
                 failures_in(result), plural((size_t)failures_in(result)));
    if (reply_field(result, "replies").number > 0)
        print_replies(reply_field(result, "replies"));
    if (reply_field(result, "missing").number > 0)
        print_missing(reply_field(result, "missing"));
    if (reply_field(result, "unanswered").number > 0)
        print_unanswered(reply_field(result, "unanswered"));
    if (reply_field(result, "unasked").number > 0)
        print_unasked(reply_field(result, "unasked"));
}

/* A user who may not read the tolerance has none. */
static bool tolerates(const struct options *o, int64_t failed_n)
{
    struct server s; /* a further call on the ask's connection would overwrite its result */
    struct hs_reply status;
    server_open(&s, o, NULL, 0);
    bool ok = HS_REMOTE_CALL(&s.remote, &status, "HEARSAY", "STATUS", "MYSELF") == 0 &&
              failed_n <= reply_field(status, "tolerate-failed").number;
    server_close(&s);
    return ok;
}

/* A truncated result may hide a failed program. */
static bool is_whole(struct hs_reply result)
{
    return reply_field(result, "missing").number == 0 &&
           reply_field(result, "unanswered").number == 0 &&
           reply_field(result, "truncated").number == 0 && failures_in(result) == 0;
}

enum exit_status run_ask(const struct options *o)
{
    char timeout[24];
    const char *words[] = {"HEARSAY", "ASK", o->args[0], o->args[1], "TIMEOUT", timeout, "REPLIES"};
    struct server s;
    snprintf(timeout, sizeof(timeout), "%" PRId64, o->remote.reply_ms);
    server_open(&s, o, NULL, 0);
    s.remote.reply_ms += MARGIN_MS;
    struct hs_reply result = server_call(&s, words, sizeof(words) / sizeof(words[0]) - !o->replies);
    if (reply_field(result, "missing").type != HS_REPLY_ARRAY)
        die(EXIT_CANNOT_ASK, "%s sent a malformed reply to HEARSAY ASK", s.address);
    int64_t unasked_n = reply_field(result, "unasked").number;
    bool ok = is_whole(result) && (unasked_n == 0 || tolerates(o, unasked_n));
    if (output_is_json())
        print_json(result, ok);
    else
        print_text(result, ok, o->replies);
    server_close(&s);
    return ok ? EXIT_OK : EXIT_REFUSED;
}
