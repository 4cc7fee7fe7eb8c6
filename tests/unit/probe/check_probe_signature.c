/* check_probe_signature.c - only a guard that knows requirepass can ask or answer as a guard, and
 * a recorded message is valid nowhere else. */
#include "probe_world.h"

static const char key[] = "the guards' secret";
static const char nonce[] = "0123456789abcdef0123456789abcdef";
static struct hs_probe_channel channel;
static char question[128], answer[HS_PROBE_SIGNED_LEN];

/* GUARD opens a channel to this node. */
static void hello(void)
{
    ck_assert(hs_probe_hello(&channel, &topo->nodes[SELF].id,
                             &(struct hs_arg){topo->nodes[GUARD].id.hex, HS_ID_LEN},
                             &(struct hs_arg){nonce, HS_PROBE_NONCE_LEN}));
}

static struct message meet_from(uint32_t asker)
{
    snprintf(question, sizeof(question), "meet %.40s - - 0 0 -", topo->nodes[asker].id.hex);
    return (struct message){DIRECTION_QUESTION, channel.sequence, {question, strlen(question)}};
}

static enum hs_probe_signed ask(const char signature[PROBE_SIGNATURE_LEN])
{
    const struct hs_arg args[] = {{signature, PROBE_SIGNATURE_LEN}, {question, strlen(question)}};
    return hs_probe_ask_signed(p, &channel, key, args, answer);
}

START_TEST(a_signed_question_is_answered_once)
{
    char signature[PROBE_SIGNATURE_LEN];
    look();
    hello();
    struct message m = meet_from(GUARD);
    ck_assert(probe_sign(&channel, key, &m, signature));
    ck_assert_int_eq(ask(signature), HS_PROBE_SIGNED_OK);
    const char *text = answer + PROBE_SIGNATURE_LEN;
    m = (struct message){DIRECTION_ANSWER, 0, {text, strlen(text)}};
    ck_assert(probe_verify(&channel, key, &m, &(struct hs_arg){answer, PROBE_SIGNATURE_LEN}));
    ck_assert_int_eq(ask(signature), HS_PROBE_SIGNED_FORGED);
    hello(); /* a replay of the whole connection */
    ck_assert_int_eq(ask(signature), HS_PROBE_SIGNED_FORGED);
}
END_TEST

START_TEST(a_signature_that_was_made_for_anything_else_is_refused)
{
    char signature[PROBE_SIGNATURE_LEN];
    look();
    hello();
    struct hs_probe_channel other = channel;
    struct message m = meet_from(GUARD);
    if (_i == 0) /* relayed by the node that it was meant for */
        other.answerer = topo->nodes[MASTER].id;
    if (_i == 1)
        other.asker = topo->nodes[MASTER].id;
    if (_i == 2) /* reflected */
        m.direction = DIRECTION_ANSWER;
    if (_i == 3)
        other.nonces[0][0] = 'x';
    ck_assert(probe_sign(&other, _i == 4 ? "another secret" : key, &m, signature));
    if (_i == 5)
        question[strlen(question) - 3] = '9';
    if (_i == 6)
        channel.is_open = false;
    ck_assert_int_eq(ask(signature), HS_PROBE_SIGNED_FORGED);
}
END_TEST

START_TEST(a_guard_cannot_ask_in_the_name_of_another_node)
{
    char signature[PROBE_SIGNATURE_LEN];
    look();
    hello();
    struct message m = meet_from(MASTER);
    ck_assert(probe_sign(&channel, key, &m, signature));
    ck_assert_int_eq(ask(signature), HS_PROBE_SIGNED_INVALID);
    ck_assert(!hs_probe_hello(&channel, &topo->nodes[SELF].id,
                              &(struct hs_arg){topo->nodes[SELF].id.hex, HS_ID_LEN},
                              &(struct hs_arg){nonce, HS_PROBE_NONCE_LEN}));
}
END_TEST

START_TEST(only_a_signed_answer_makes_a_node_a_guard)
{
    char text[128], reply[256], signature[PROBE_SIGNATURE_LEN];
    int listener = listen_on("127.0.0.1", 0);
    strcpy(conf.requirepass, key);
    move(GUARD, "127.0.0.1", port_of(listener));
    int fd = next_connection(listener);
    hs_ix node = hs_guard_find(p->guard, &topo->nodes[GUARD].id);
    hear(fd, "HELLO");
    snprintf(reply, sizeof(reply), "$32\r\n%s\r\n", nonce);
    say(fd, reply);
    wait_told(HS_GUARD_EV_ALIVE);
    probe_ask_guard(p,
                    &(struct hs_guard_action){.node = node, .master = HS_NIL, .replica = HS_NIL});
    hear(fd, "SIGNED");
    int n = snprintf(text, sizeof(text), "ok %.40s acts 3 0 0 -", topo->nodes[GUARD].id.hex);
    ck_assert(probe_sign(&p->lanes[node].ask->channel, _i == 0 ? key : "a guess",
                         &(struct message){DIRECTION_ANSWER, 0, {text, (size_t)n}}, signature));
    int signature_n = _i == 2 ? 0 : PROBE_SIGNATURE_LEN;
    snprintf(reply, sizeof(reply), "$%d\r\n%.*s%s\r\n", signature_n + n, signature_n, signature,
             text);
    p->events_n = 0;
    say(fd, reply);
    wait_told(_i == 0 ? HS_GUARD_EV_ANSWER : HS_GUARD_EV_ALIVE);
    ck_assert(was_told(HS_GUARD_EV_ANSWER) == (_i == 0));
    close(fd);
    close(listener);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("probe_signature");
    TCase *t = tcase_create("signature");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, a_signed_question_is_answered_once);
    tcase_add_loop_test(t, a_signature_that_was_made_for_anything_else_is_refused, 0, 7);
    tcase_add_test(t, a_guard_cannot_ask_in_the_name_of_another_node);
    tcase_add_loop_test(t, only_a_signed_answer_makes_a_node_a_guard, 0, 3);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
