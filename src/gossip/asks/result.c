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

static int compare_mentions(const void *left, const void *right, void *audience)
{
    const struct mention *x = left, *y = right;

    if (x->value != y->value)
        return x->value - y->value;
    return memcmp(audience_at(audience, x->member)->member.id.hex,
                  audience_at(audience, y->member)->member.id.hex, HS_ID_LEN);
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

static const char *copy_name(const struct tally *t, uint32_t place, uint8_t **end)
{
    const char *name = audience_name(t->audience, place);
    size_t size = strlen(name) + 1;

    return memcpy(carve(end, size), name, size);
}

static bool is_missing(const struct tally *t, uint32_t place)
{
    return (t->outcomes.p[place] & (OUTCOME_CONFIRMED | OUTCOME_RETIRED)) == 0;
}

static bool is_unasked(const struct tally *t, uint32_t place)
{
    return (t->outcomes.p[place] & OUTCOME_UNASKED) != 0;
}

static uint32_t owed_by(const struct tally *t, uint32_t place)
{
    if (t->progress.n == 0)
        return 0;
    return (uint32_t)(tally_progress(t, place)->subscribers_n -
                      tally_progress(t, place)->replies_n);
}

/* The places to search for members that are missing, unasked or owe replies. A complete ask has
 * none. */
static uint32_t searched_n(const struct tally *t)
{
    bool has_all_replies =
        t->progress.n == 0 || t->mentions.n / sizeof(struct mention) == t->subscribers_n;

    return t->confirmed_n == t->members_n && t->unasked_n == 0 && has_all_replies ? 0
                                                                                  : t->outcomes.n;
}

static void list_members(const struct tally *t, struct hs_ask_absentee *missing,
                         struct hs_ask_debtor *unanswered, const char **unasked, uint8_t **end)
{
    for (uint32_t i = 0, n = searched_n(t); i < n; i++) {
        enum hs_ask_reason reason = (enum hs_ask_reason)(t->outcomes.p[i] & OUTCOME_REASON);
        if (is_missing(t, i))
            *missing++ = (struct hs_ask_absentee){copy_name(t, i, end), reason};
        else if (is_unasked(t, i))
            *unasked++ = copy_name(t, i, end);
        else if (owed_by(t, i) > 0)
            *unanswered++ = (struct hs_ask_debtor){copy_name(t, i, end), owed_by(t, i)};
    }
}

/* Lists the values that are not cut. `listed` has room for all mentions, and `bytes` for the
 * values and the names. */
static void list_answers(struct tally *t, struct hs_ask_result *r, struct hs_ask_answer *answers,
                         const char **listed, uint8_t *bytes)
{
    struct mention *m = (struct mention *)(void *)t->mentions.p;
    size_t mentions_n = t->mentions.n / sizeof(*m), k = 0;

    if (m != NULL)
        qsort_r(m, mentions_n, sizeof(*m), compare_mentions, t->audience);
    for (uint32_t i = 0; i < values_count(&t->values); i++) {
        const struct hs_ask_value *v = values_at(&t->values, i);
        struct hs_ask_answer answer = {.names = listed, .len = v->len, .count = *tally_count(t, i)};
        for (; k < mentions_n && m[k].value == i; k++)
            if (answer.names_n == 0 || m[k].member != m[k - 1].member)
                listed[answer.names_n++] = copy_name(t, m[k].member, &bytes);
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
    const struct mention *m = (const struct mention *)(const void *)t->mentions.p;
    size_t mentions_n = t->mentions.n / sizeof(*m), names_len = 0;
    uint32_t unanswered_n = 0;

    for (uint32_t i = 0, n = searched_n(t); i < n; i++) {
        unanswered_n += owed_by(t, i) > 0;
        if (is_missing(t, i) || is_unasked(t, i) || owed_by(t, i) > 0)
            names_len += strlen(audience_name(t->audience, i)) + 1;
    }
    for (size_t k = 0; k < mentions_n; k++)
        names_len += strlen(audience_name(t->audience, m[k].member)) + 1;
    size_t missing_len = (t->members_n - t->confirmed_n) * sizeof(struct hs_ask_absentee);
    size_t unanswered_len = unanswered_n * sizeof(struct hs_ask_debtor);
    size_t answers_len = values_count(&t->values) * sizeof(struct hs_ask_answer);
    size_t size = sizeof(struct hs_ask_result) + missing_len + unanswered_len + answers_len +
                  (mentions_n + t->unasked_n) * sizeof(char *) + names_len + t->values.bytes_n;
    uint8_t *end = hs_alloc_raw(size);

    if (end == NULL)
        return NULL;
    struct hs_ask_result *r = carve(&end, sizeof(*r));
    struct hs_ask_absentee *missing = carve(&end, missing_len);
    struct hs_ask_debtor *unanswered = carve(&end, unanswered_len);
    struct hs_ask_answer *answers = carve(&end, answers_len);
    const char **unasked = carve(&end, t->unasked_n * sizeof(char *));
    const char **listed = carve(&end, mentions_n * sizeof(char *));

    *r = (struct hs_ask_result){.size = size,
                                .subscribers_n = t->subscribers_n,
                                .members_n = t->members_n,
                                .confirmed_n = t->confirmed_n,
                                .unanswered_n = unanswered_n,
                                .is_truncated = t->is_truncated,
                                .missing = missing,
                                .unanswered = unanswered,
                                .unasked_n = t->unasked_n,
                                .unasked = unasked};
    list_members(t, missing, unanswered, unasked, &end);
    list_answers(t, r, answers, listed, end);
    return r;
}
