/* check_lease_io_channel.c - only a node that knows the key can ask or answer, and a recorded
 * message is valid nowhere else. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/channel.h"

#include <string.h>

static const char key[] = "the guards' secret";
static const struct hs_arg request = {"renew 7", 7}, granted = {"granted", 7};
static struct hs_node_id ids[3];
static struct hs_channel asker, answerer;
static struct hs_channel_command hello, command;

static void accept_hello(void)
{
    ck_assert(hs_channel_accept(&answerer, &ids[1], &hello.args[3], &hello.args[4]));
}

static void setup(void)
{
    for (int i = 0; i < 3; i++)
        memset(ids[i].hex, 'a' + i, HS_ID_LEN);
    ck_assert(hs_channel_hello(&asker, &ids[0], &ids[1], &hello));
    ck_assert(!hs_channel_request(&asker, key, request, &command));
    accept_hello();
    ck_assert(hs_channel_open(&asker, &(struct hs_reply){.type = HS_REPLY_BULK,
                                                         .text = answerer.nonces[1],
                                                         .n = HS_CHANNEL_NONCE_LEN}));
}

static bool verify(void)
{
    return hs_channel_verify(&answerer, key, &command.args[3], command.args[4]);
}

/* The signed reply to one more request. */
static struct hs_reply exchange(char out[HS_CHANNEL_SIGNATURE_LEN + 7])
{
    ck_assert(hs_channel_request(&asker, key, request, &command));
    ck_assert(verify());
    ck_assert(hs_channel_sign(&answerer, key, granted, out));
    memcpy(out + HS_CHANNEL_SIGNATURE_LEN, granted.p, granted.n);
    return (struct hs_reply){.type = HS_REPLY_BULK, .text = out, .n = HS_CHANNEL_SIGNATURE_LEN + 7};
}

TEST(a_request_and_its_reply_are_valid_once)
{
    char bytes[HS_CHANNEL_SIGNATURE_LEN + 7];
    struct hs_arg text;
    struct hs_reply reply = exchange(bytes);
    ck_assert_int_eq(hs_channel_reply(&asker, key, &reply, &text), HS_CHANNEL_OK);
    ck_assert(text.n == granted.n && memcmp(text.p, granted.p, text.n) == 0);
    ck_assert_int_eq(hs_channel_reply(&asker, key, &reply, &text), HS_CHANNEL_REFUSED);
    ck_assert(!verify());
    accept_hello(); /* a replay of the whole connection */
    ck_assert(!verify());
}

TEST(an_error_between_pipelined_replies_keeps_their_order)
{
    char bytes[HS_CHANNEL_SIGNATURE_LEN + 7];
    struct hs_arg text;
    struct hs_reply error = {.type = HS_REPLY_ERROR, .text = "ERR invalid", .n = 11};
    exchange(bytes);
    struct hs_reply second = exchange(bytes);
    ck_assert_int_eq(hs_channel_reply(&asker, key, &error, &text), HS_CHANNEL_UNSERVED);
    ck_assert_int_eq(hs_channel_reply(&asker, key, &second, &text), HS_CHANNEL_OK);
}

TEST(a_signature_that_was_made_for_anything_else_is_refused, .loops = 8)
{
    if (_i == 0) /* relayed by the node that it was meant for */
        asker.answerer = ids[2];
    if (_i == 1)
        asker.asker = ids[2];
    if (_i == 2)
        asker.nonces[0][0] = 'x';
    ck_assert(hs_channel_request(&asker, _i == 3 ? "another secret" : key, request, &command));
    if (_i == 4) /* a reply is reflected as a request */
        ck_assert(hs_channel_sign(&asker, key, request, command.signature));
    if (_i == 5)
        command.args[4] = (struct hs_arg){"renew 8", 7};
    if (_i == 6)
        answerer.is_open = false;
    if (_i == 7)
        command.args[3].n--;
    ck_assert(!verify());
}

TEST(an_unsigned_reply_counts_only_without_a_key)
{
    struct hs_arg text;
    struct hs_reply plain = {.type = HS_REPLY_BULK, .text = granted.p, .n = granted.n};
    ck_assert_int_eq(hs_channel_reply(&asker, key, &plain, &text), HS_CHANNEL_REFUSED);
    asker = (struct hs_channel){0};
    ck_assert(hs_channel_request(&asker, "", request, &command));
    ck_assert_uint_eq(command.args_n, 4);
    ck_assert_int_eq(hs_channel_reply(&asker, "", &plain, &text), HS_CHANNEL_OK);
    ck_assert_uint_eq(text.n, granted.n);
}

TEST(a_node_does_not_open_a_channel_to_itself)
{
    ck_assert(!hs_channel_accept(&answerer, &ids[0], &hello.args[3], &hello.args[4]));
}

FIXTURE(.setup = setup);
