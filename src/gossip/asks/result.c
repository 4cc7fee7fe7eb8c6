/* result.c - turns a tally into one block that another thread can read. */
#include "asks_int.h"

#include <stdlib.h>

const char *hs_ask_reason_name(enum hs_ask_reason reason)
{
    static const char *const names[HS_MISSING_REASONS] = {
        [HS_MISSING_TIMEOUT] = "timeout", [HS_MISSING_FAILED] = "failed",
        [HS_MISSING_LEFT] = "left",       [HS_MISSING_RESTARTED] = "restarted",
        [HS_MISSING_SKIPPED] = "skipped", [HS_MISSING_UNSUPPORTED] = "unsupported"};

    HS_ASSERT(reason < HS_MISSING_REASONS);
    return names[reason];
}

static int compare_mentions(const void *left, const void *right)
{
    const struct mention *x = left, *y = right;

    return x->value != y->value ? x->value - y->value : x->member - y->member;
}

static int compare_answers(const void *left, const void *right)
{
    const struct hs_ask_answer *x = left, *y = right;

    if (x->count != y->count)
        return x->count > y->count ? -1 : 1;
    int order = memcmp(x->bytes, y->bytes, (size_t)hs_min(x->len, y->len));

    return order != 0 ? order : (int)x->len - (int)y->len;
}

static void *carve(uint8_t **end, size_t len)
{
    *end += len;
    return *end - len;
}

static void list_missing(const struct tally *t, struct hs_ask_result *r, const char *names,
                         struct hs_ask_absentee *missing)
{
    r->missing = missing;
    for (uint32_t i = 0; i < r->members_n; i++) {
        const struct outcome *o = tally_outcome(t, i);
        r->subscribers_n += o->subscribers_n;
        if (!o->is_confirmed)
            *missing++ = (struct hs_ask_absentee){names + audience_at(t->audience, i)->name_off,
                                                  (enum hs_ask_reason)o->reason};
    }
}

/* Lists the values that are not cut. `listed` has room for all mentions, and `bytes` for the
 * values.
 */
static void list_answers(struct tally *t, struct hs_ask_result *r, const char *names,
                         struct hs_ask_answer *answers, const char **listed, uint8_t *bytes)
{
    struct mention *m = (struct mention *)(void *)t->mentions.p;
    size_t mentions_n = t->mentions.n / sizeof(*m), k = 0;

    if (m != NULL)
        qsort(m, mentions_n, sizeof(*m), compare_mentions);
    for (uint32_t i = 0; i < values_count(&t->values); i++) {
        const struct hs_ask_value *v = values_at(&t->values, i);
        struct hs_ask_answer answer = {.names = listed, .len = v->len, .count = *tally_count(t, i)};
        for (; k < mentions_n && m[k].value == i; k++)
            if (answer.names_n == 0 || m[k].member != m[k - 1].member)
                listed[answer.names_n++] = names + audience_at(t->audience, m[k].member)->name_off;
        r->is_truncated |= v->bytes == NULL;
        if (v->bytes == NULL)
            continue;
        listed += answer.names_n;
        answer.bytes = memcpy(carve(&bytes, v->len), v->bytes, v->len);
        answers[r->answers_n++] = answer;
    }
    qsort(answers, r->answers_n, sizeof(*answers), compare_answers);
    r->answers = answers;
}

/* NULL if there is no memory. */
struct hs_ask_result *result_create(struct tally *t)
{
    const struct audience *u = t->audience;
    uint32_t confirmed_n = 0;

    for (uint32_t i = 0; i < u->n; i++)
        confirmed_n += tally_outcome(t, i)->is_confirmed;
    size_t missing_len = (u->n - confirmed_n) * sizeof(struct hs_ask_absentee);
    size_t answers_len = values_count(&t->values) * sizeof(struct hs_ask_answer);
    size_t listed_len = t->mentions.n / sizeof(struct mention) * sizeof(char *);
    size_t names_len = missing_len + listed_len > 0 ? u->names.n : 0;
    uint8_t *end = hs_alloc_raw(sizeof(struct hs_ask_result) + missing_len + answers_len +
                                listed_len + names_len + t->values.bytes_n);

    if (end == NULL)
        return NULL;
    struct hs_ask_result *r = carve(&end, sizeof(*r));
    struct hs_ask_absentee *missing = carve(&end, missing_len);
    struct hs_ask_answer *answers = carve(&end, answers_len);
    const char **listed = carve(&end, listed_len);
    const char *names = memcpy(carve(&end, names_len), u->names.p, names_len);

    *r = (struct hs_ask_result){
        .members_n = u->n, .confirmed_n = confirmed_n, .is_truncated = t->is_truncated};
    list_missing(t, r, names, missing);
    list_answers(t, r, names, answers, listed, end);
    return r;
}
