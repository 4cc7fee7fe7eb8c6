/* The index of patterns finds what a plain scan finds, in the same order, and tests few patterns.
 */
/* test: group=compute jobs=quick,asan */
#include "commands_fake.h"

enum { NAME_MAX_LEN = 2 * ANCHOR_MAX + 64, HELD_MAX = 400, MANY = 30000 };

/* A set of subscriptions, beside a plain list with the oldest first. */
static struct channels set;
static struct listening mine;
static struct subscription *held[HELD_MAX];
static uint32_t held_n;
static struct hs_prng prng;

/* Random bytes of the alphabet. Sometimes one end is about as long as the longest anchor. */
static struct hs_arg draw(char name[NAME_MAX_LEN], const char *alphabet, uint32_t alphabet_n)
{
    size_t n = 0;

    for (int part = 0; part < 3; part++) {
        if (part == 1) {
            for (uint32_t left = hs_prng_below(&prng, 8); left > 0; left--)
                name[n++] = alphabet[hs_prng_below(&prng, alphabet_n)];
        } else if (hs_prng_below(&prng, 16) == 0) {
            uint32_t long_n = ANCHOR_MAX - 2 + hs_prng_below(&prng, 4);
            memset(name + n, 'a', long_n);
            n += long_n;
        }
    }
    return (struct hs_arg){name, n};
}

static void add_one(void)
{
    static const char alphabet[] = "aaaabbb****??[[]]\\^-_\0\xff";
    char name[NAME_MAX_LEN];
    struct hs_arg a = draw(name, alphabet, sizeof(alphabet) - 1);

    if (held_n < HELD_MAX && channels_find(&set, TOPIC_PATTERN, a.p, a.n) == NULL)
        held[held_n++] = channels_subscribe(&set, TOPIC_PATTERN, fake.session, &mine, a.p, a.n);
}

static void remove_one(void)
{
    uint32_t ix = hs_prng_below(&prng, held_n);

    channels_unsubscribe(&set, &mine, held[ix]);
    memmove(&held[ix], &held[ix + 1], (--held_n - ix) * sizeof(struct subscription *));
}

/* Interrupts the search at random. */
static const struct topic *next_match(const struct hs_arg *channel)
{
    const struct topic *t = NULL;

    while (t == NULL && !patterns_search_has_ended(&set.search))
        t = patterns_next(&set.search, channel, &(int32_t){(int32_t)hs_prng_below(&prng, 4)});
    return t;
}

/* Returns the number of matches. */
static uint32_t compare_with_scan(uint64_t seed)
{
    static const char alphabet[] = "aaaaaaaabbbbbb*?[]\\^-__\0\xff";
    char name[NAME_MAX_LEN];
    struct hs_arg channel = draw(name, alphabet, sizeof(alphabet) - 1);
    uint32_t matches_n = 0;
    bool agrees = true;

    patterns_search(&set.patterns, &channel, &set.search);
    for (uint32_t i = 0; i < held_n; i++) {
        const struct topic *t = held[i]->topic;
        if (commands_glob(&(struct hs_arg){t->name, t->n}, &channel, false)) {
            agrees = agrees && next_match(&channel) == t;
            matches_n++;
        }
    }
    bool passes_filter = patterns_may_match(&set.patterns, hs_channel_hash(channel.p, channel.n));

    if (!agrees || next_match(&channel) != NULL || (matches_n > 0 && !passes_filter))
        ck_abort_msg("seed %d: wrong matches for '%.*s'", (int)seed, (int)channel.n, channel.p);
    return matches_n;
}

TEST(the_index_agrees_with_the_plain_scan_while_patterns_come_and_go)
{
    uint32_t matches_n = 0;

    for (uint64_t seed = 1; seed <= 24; seed++) {
        uint32_t size = seed % 3 == 0 ? HELD_MAX : seed % 3 == 1 ? 40 : 3;

        hs_prng_seed(&prng, seed);
        channels_init(&set, hs_prng_next(&prng));
        for (int round = 0; round < 1500; round++) {
            if (hs_prng_below(&prng, 2 * size) < held_n)
                remove_one();
            else
                add_one();
            matches_n += compare_with_scan(seed);
        }
        while (held_n > 0)
            remove_one();
        ck_assert(!patterns_may_match(&set.patterns, hs_channel_hash("a", 1)));
        channels_fini(&set);
    }
    ck_assert_uint_gt(matches_n, 50000);
}

/* Returns the number of receivers, and adds the steps to *taken_n. */
static uint32_t deliver(const char *channel, const char *readable, int32_t *taken_n)
{
    struct hs_delivery d = {.message = {.channel = (const uint8_t *)readable,
                                        .channel_len = (uint32_t)strlen(channel),
                                        .message = (const uint8_t *)""},
                            .channel_hash = hs_channel_hash(channel, strlen(channel))};
    int32_t steps_n = INT32_MAX;

    fake.out.n = fake.pushes_n = 0;
    ck_assert(fake.ops.deliver(fake.ops.ctx, 0, &d, 1, &steps_n));
    hs_encoded_release(d.encoded);
    *taken_n += INT32_MAX - steps_n;
    return d.receivers_n;
}

TEST(a_message_costs_a_few_steps_among_many_patterns)
{
    static const char *const shapes[][2] = {
        {"doc:", ":*"}, {"*:doc:", ""}, {"app:*:doc:", ""}, {"doc:", ":*:x"}, {"[a-z]*\\:", ""}};

    for (size_t k = 0; k < sizeof(shapes) / sizeof(shapes[0]); k++) {
        char text[64];
        int32_t steps_n = 0;

        for (int i = 0; i < MANY; i++) {
            snprintf(text, sizeof(text), "PSUBSCRIBE %s%d%s", shapes[k][0], i, shapes[k][1]);
            fake_run(text);
        }
        for (int i = 0; i < MANY; i += MANY / 100) {
            snprintf(text, sizeof(text), shapes[k][1][0] != '\0' ? "doc:%d:a:x" : "app:a:doc:%d",
                     i);
            ck_assert_uint_eq(deliver(text, text, &steps_n), 1);
        }
        ck_assert_int_le(steps_n, 100 * 30);
        fake_run("PUNSUBSCRIBE");
    }
}

TEST(a_client_gets_its_matches_in_the_order_of_their_first_subscription)
{
    static const char *const patterns[] = {"*c", "ab*", "*", "a*", "abc", "?b?", "a*c"};
    char line[96];

    for (size_t i = 0; i < 7; i++) {
        snprintf(line, sizeof(line), "PSUBSCRIBE %s", patterns[i]);
        fake_run(line);
    }
    ck_assert_uint_eq(deliver("abc", "abc", &(int32_t){0}), 7);
    const char *at = fake.out.p;

    for (size_t i = 0; i < 7; i++) {
        snprintf(line, sizeof(line), "pmessage\r\n$%zu\r\n%s\r\n", strlen(patterns[i]),
                 patterns[i]);
        ck_assert_ptr_nonnull(at = strstr(at, line));
    }
}

TEST(the_filter_passes_over_a_message_without_reading_its_channel)
{
    fake_run("SUBSCRIBE news");
    fake_run("PSUBSCRIBE __hearsay__:* doc:*");
    ck_assert_uint_eq(deliver("cache:1", NULL, &(int32_t){0}), 0);
    ck_assert_uint_eq(deliver("news", "news", &(int32_t){0}), 1);
    ck_assert_uint_eq(deliver("doc:1", "doc:1", &(int32_t){0}), 1);
    fake_run("PSUBSCRIBE *:1");
    ck_assert_uint_eq(deliver("cache:1", "cache:1", &(int32_t){0}), 1);
    fake_run("PUNSUBSCRIBE *:1");
    ck_assert_uint_eq(deliver("cache:1", NULL, &(int32_t){0}), 0);
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
