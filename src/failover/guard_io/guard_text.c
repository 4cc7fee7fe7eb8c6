/* guard_text.c - questions and answers between guards, as words.
 *
 *     HEARSAY GUARD ASK grant ASKER MASTER REPLICA 0 0 -
 *     agree ID acts 3 0 0 -
 *     ZONE
 *
 * The last three are the pause in force: its number, the milliseconds left, the reason. An
 * answer of two lines has the guard's zone in the second, and behind it " hindered" if that guard
 * does not reach the masters, or has no rights there. Otherwise " grace=MS" follows, if the guard
 * has a guard-restart-grace. A guard of 1.10.0 recognises " hindered" only as the whole remark.
 */
#include "guard_io_int.h"

#include <inttypes.h>
#include <stdio.h>

static const char *const verbs[HS_GUARD_VERBS] = {"meet", "grant", "done", "release"};
static const char *const words[HS_GUARD_WORDS] = {"ok",    "agree", "unsure",
                                                  "alive", "taken", "hold"};

static const char hindered[] = " hindered", grace[] = " grace=";

static uint32_t find(const struct hs_arg *a, const char *const *table, uint32_t n)
{
    uint32_t i = 0;
    while (i < n && !hs_text_is(*a, table[i]))
        i++;
    return i;
}

static const char *or_dash(const char *text)
{
    return text[0] != '\0' ? text : "-";
}

static bool get_id(const struct hs_arg *a, struct hs_node_id *id)
{
    return hs_text_is(*a, "-") || hs_text_id(*a, id);
}

static bool get_number(const struct hs_arg *a, uint64_t *v)
{
    return a->n <= 18 && hs_text_number(*a, INT64_MAX, v);
}

static bool get_pause(const struct hs_arg *args, struct hs_guard_pause *out)
{
    uint64_t left;
    if (!get_number(&args[0], &out->number) || !get_number(&args[1], &left))
        return false;
    out->left_ms = (int64_t)left;
    size_t n = args[2].n < sizeof(out->reason) ? args[2].n : sizeof(out->reason) - 1;
    if (!hs_text_is(args[2], "-"))
        memcpy(out->reason, args[2].p, n);
    return true;
}

size_t guard_io_put_question(char line[HS_CHANNEL_TEXT_LEN], const struct hs_guard_question *q)
{
    return (size_t)snprintf(
        line, HS_CHANNEL_TEXT_LEN, "%s %.*s %.*s %.*s %" PRIu64 " %" PRId64 " %s", verbs[q->verb],
        HS_ID_LEN, or_dash(q->asker.hex), HS_ID_LEN, or_dash(q->master.hex), HS_ID_LEN,
        or_dash(q->replica.hex), q->pause.number, q->pause.left_ms, or_dash(q->pause.reason));
}

bool guard_io_get_question(const struct hs_arg *args, size_t args_n, struct hs_guard_question *q)
{
    *q = (struct hs_guard_question){0};
    uint32_t verb =
        args_n == QUESTION_ARGS ? find(&args[0], verbs, HS_GUARD_VERBS) : HS_GUARD_VERBS;
    q->verb = (enum hs_guard_verb)verb;
    return verb < HS_GUARD_VERBS && get_id(&args[1], &q->asker) && get_id(&args[2], &q->master) &&
           get_id(&args[3], &q->replica) && get_pause(args + 4, &q->pause);
}

void guard_io_put_answer(char text[HS_CHANNEL_TEXT_LEN], const struct hs_guard_answer *a)
{
    char remark[24] = "";
    if (a->restart_grace_ms > 0)
        snprintf(remark, sizeof(remark), "%s%" PRIu32, grace, a->restart_grace_ms);
    snprintf(text, HS_CHANNEL_TEXT_LEN, "%s %.*s %s %" PRIu32 " %" PRIu64 " %" PRId64 " %s\n%s%s",
             words[a->word], HS_ID_LEN, a->id.hex, a->acts ? "acts" : "observes", a->guards,
             a->pause.number, a->pause.left_ms, or_dash(a->pause.reason), a->zone,
             a->is_hindered ? hindered : remark);
}

/* A zone has no blanks; people are to read it in a log. */
static void get_second_line(const char *p, const char *end, struct hs_guard_answer *a)
{
    for (uint32_t i = 0; i + 1 < HS_GUARD_ZONE_LEN && p < end && (uint8_t)*p > ' '; i++)
        a->zone[i] = *p++;
    struct hs_arg remark = {p, (size_t)(end - p)};
    uint64_t ms;
    a->is_hindered = hs_text_is(remark, hindered);
    if (hs_text_starts(remark, grace) &&
        hs_text_number(hs_text_value(remark, ' ', "grace"), UINT32_MAX, &ms))
        a->restart_grace_ms = (uint32_t)ms;
}

bool guard_io_split(const char *text, size_t n, struct hs_arg args[QUESTION_ARGS])
{
    struct hs_arg rest = {text, n};
    for (uint32_t i = 0; i + 1 < QUESTION_ARGS; i++)
        args[i] = hs_text_cut(&rest, ' ');
    args[QUESTION_ARGS - 1] = rest;
    return rest.p > args[QUESTION_ARGS - 2].p + args[QUESTION_ARGS - 2].n; /* it follows a blank */
}

bool guard_io_get_answer(const char *text, size_t n, struct hs_guard_answer *a)
{
    struct hs_arg args[QUESTION_ARGS];
    const char *line = memrchr(text, '\n', n);
    if (!guard_io_split(text, line != NULL ? (size_t)(line - text) : n, args))
        return false;
    uint64_t guards;
    *a = (struct hs_guard_answer){0};
    if (line != NULL)
        get_second_line(line + 1, text + n, a);
    uint32_t word = find(&args[0], words, HS_GUARD_WORDS);
    a->word = (enum hs_guard_word)word;
    a->acts = hs_text_is(args[2], "acts");
    bool ok = word < HS_GUARD_WORDS && get_id(&args[1], &a->id) && get_number(&args[3], &guards) &&
              get_pause(args + 4, &a->pause);
    a->guards = ok && guards <= HS_GUARDS_MAX + 1 ? (uint32_t)guards : 1;
    return ok;
}
