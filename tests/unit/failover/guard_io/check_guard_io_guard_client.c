/* check_guard_io_guard_client.c - only a node that knows requirepass can ask or answer as a guard.
 */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_world.h"

static const char key[] = "the guards' secret";
static const char nonce[] = "0123456789abcdef0123456789abcdef";

TEST(a_guard_cannot_ask_in_the_name_of_another_node)
{
    char line[128], answer[HS_CHANNEL_TEXT_LEN];
    look();
    int n = snprintf(line, sizeof(line), "meet %.40s - - 0 0 -", topo->nodes[GUARD].id.hex);
    struct hs_arg question = {line, (size_t)n};
    ck_assert(hs_guard_io_ask_signed(p, &topo->nodes[GUARD].id, question, answer));
    ck_assert(!hs_guard_io_ask_signed(p, &topo->nodes[MASTER].id, question, answer));
}

TEST(only_a_signed_answer_makes_a_node_a_guard, .loops = 3)
{
    char text[128], reply[256], signature[HS_CHANNEL_SIGNATURE_LEN];
    int listener = listen_on("127.0.0.1", 0);
    strcpy(conf.requirepass, key);
    move(GUARD, "127.0.0.1", port_of(listener));
    int fd = next_connection(listener);
    hs_ix node = hs_guard_find(p->guard, &topo->nodes[GUARD].id);
    hear(fd, "HELLO");
    snprintf(reply, sizeof(reply), "$32\r\n%s\r\n", nonce);
    say(fd, reply);
    wait_told(HS_GUARD_EV_ALIVE);
    guard_io_ask_guard(
        p, &(struct hs_guard_action){.node = node, .master = HS_NIL, .replica = HS_NIL});
    hear(fd, "SIGNED");
    int n = snprintf(text, sizeof(text), "ok %.40s acts 3 0 0 -", topo->nodes[GUARD].id.hex);
    ck_assert(hs_channel_sign(&p->lanes[node].ask->channel, _i == 0 ? key : "a guess",
                              (struct hs_arg){text, (size_t)n}, signature));
    int signature_n = _i == 2 ? 0 : HS_CHANNEL_SIGNATURE_LEN;
    snprintf(reply, sizeof(reply), "$%d\r\n%.*s%s\r\n", signature_n + n, signature_n, signature,
             text);
    p->events_n = 0;
    say(fd, reply);
    wait_told(_i == 0 ? HS_GUARD_EV_ANSWER : HS_GUARD_EV_ALIVE);
    ck_assert(was_told(HS_GUARD_EV_ANSWER) == (_i == 0));
    close(fd);
    close(listener);
}

FIXTURE(.setup = setup, .teardown = teardown);
