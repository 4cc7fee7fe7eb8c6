/* The end of a client: every state, cause and combination of facts. */
/* test: group=compute jobs=quick,asan */
#include "hs_test.h"

#include "clients/end_rules.h"

enum { OUTPUT = 1, UNSENT = 2, UNREAD = 4, DISMISSING = 8, EXIT = 16, FACTS_N = 32 };
enum { STATES_N = LIFE_CLOSING + 1 };

/* The states in their order: open, broken, draining, shut, doomed (X) and closing. */
static const char LETTERS[] = "OBDSXC";

/* `next` has the following state for each state, if the client has output. */
static const struct {
    const char *next;
    enum net_counter counter;
    bool is_forced;
} EXPECTED[END_CAUSES] = {
    [END_NONE] = {"OBDSXC", COUNTERS_N, false},
    [END_SOCKET_ERROR] = {"BBXXXC", COUNTERS_N, true},
    [END_REFUSED] = {"DXDSXC", COUNTERS_N, false},
    [END_QUIT] = {"DXDSXC", COUNTERS_N, false},
    [END_EOF] = {"DXDSXC", COUNTERS_N, false},
    [END_OVERFLOW] = {"DXDSXC", COUNT_clients_over, false},
    [END_GAP] = {"DXDSXC", COUNT_clients_missed, false},
    [END_DISMISSED] = {"DXDSXC", COUNTERS_N, false},
    [END_STOP] = {"DXDSXC", COUNTERS_N, false},
    [END_SLOW] = {"XXXXXC", COUNT_clients_slow, true},
    [END_EVICTED] = {"XXXXXC", COUNT_clients_evicted, true},
    [END_IDLE] = {"XXXXXC", COUNT_clients_idle, true},
    [END_KILLED] = {"XXXXXC", COUNTERS_N, true},
    [END_SENT] = {"CCCCCC", COUNTERS_N, false},
    [END_DROPPED] = {"CCCCCC", COUNTERS_N, true},
    [END_STALLED] = {"CCCCCC", COUNT_links_stalled, true},
    [END_STOP_OVER] = {"CCCCCC", COUNTERS_N, false},
    [END_FAULT] = {"CCCCCC", COUNTERS_N, true},
};

static struct end_facts facts_of(int bits)
{
    return (struct end_facts){(bits & OUTPUT) != 0, (bits & UNSENT) != 0, (bits & UNREAD) != 0,
                              (bits & DISMISSING) != 0, (bits & EXIT) != 0};
}

static const char *next_states(enum end_cause cause, int bits)
{
    if (cause == END_EOF && (bits & (OUTPUT | UNSENT)) == 0)
        return "XXXXXC";
    if (cause == END_SENT && (bits & (UNSENT | DISMISSING | EXIT)) == (UNSENT | DISMISSING))
        return "SSSSXC";
    return EXPECTED[cause].next;
}

static void check_step(enum life_state life, enum end_cause cause, int bits)
{
    struct end_step step = end_decide(life, END_KILLED, cause, facts_of(bits));
    bool moves = step.life != life;
    bool drops_output = (bits & UNREAD) != 0 || (EXPECTED[cause].is_forced && (bits & UNSENT) != 0);

    ck_assert_msg(LETTERS[step.life] == next_states(cause, bits)[life], "%c, facts %d: %c",
                  LETTERS[life], bits, LETTERS[step.life]);
    ck_assert_int_eq(step.counter, moves ? EXPECTED[cause].counter : COUNTERS_N);
    ck_assert_int_eq(step.resets, moves && step.life == LIFE_CLOSING && drops_output);
    ck_assert(!moves || step.cause == cause);
    if (!end_needs_facts(cause))
        ck_assert_int_eq(end_decide(life, END_KILLED, cause, facts_of(0)).life, step.life);
}

TEST(each_cause_has_its_step_in_every_state, .loops = END_CAUSES)
{
    enum end_cause cause = (enum end_cause)_i;

    ck_assert_ptr_nonnull(EXPECTED[cause].next);
    for (int life = 0; life < STATES_N; life++)
        for (int bits = 0; bits < FACTS_N; bits++)
            check_step((enum life_state)life, cause, bits);
    ck_assert_int_eq(end_has_time_limit(cause), cause == END_OVERFLOW || cause == END_GAP);
    ck_assert_int_eq(end_is_left_to_exit(cause, true), !EXPECTED[cause].is_forced);
    ck_assert(!end_is_left_to_exit(cause, false));
}

TEST(an_overflow_limits_the_time_before_and_after_another_cause)
{
    struct end_facts f = facts_of(OUTPUT);

    ck_assert(end_has_time_limit(end_decide(LIFE_DRAINING, END_QUIT, END_OVERFLOW, f).cause));
    ck_assert(end_has_time_limit(end_decide(LIFE_DRAINING, END_OVERFLOW, END_STOP, f).cause));
}
