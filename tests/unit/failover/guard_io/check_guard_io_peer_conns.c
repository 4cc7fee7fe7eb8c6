/* check_guard_io_peer_conns.c - a connection for questions is opened anew when something changed
 * that it depends on, or may have. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_world.h"

#include <netinet/tcp.h>

#define WRONG "-WRONGPASS invalid username-password pair or user is disabled.\r\n"
#define NOAUTH "-NOAUTH Authentication required.\r\n"

TEST(a_user_that_was_refused_is_tried_again)
{
    int listener = listen_on("127.0.0.1", 0);
    strcpy(conf.guard_auth_user, "guard");
    move(MASTER, "127.0.0.1", port_of(listener));
    int first = next_connection(listener);
    hear(first, "AUTH");
    say(first, WRONG NOAUTH NOAUTH NOAUTH);
    wait_told(HS_GUARD_EV_DENIED);
    ck_assert(!was_told(HS_GUARD_EV_INFO));
    pass(10000);
    int second = next_connection(listener);
    hear(second, "AUTH");
    say(second, "+OK\r\n" GREETING);
    wait_told(HS_GUARD_EV_INFO);
    turn();
    ck_assert_uint_eq(atomic_load(&p->denied), 0);
    close(first);
    close(second);
    close(listener);
}

TEST(a_port_that_refuses_the_command_connection_is_shown_until_one_is_accepted)
{
    int listener = listen_on("127.0.0.1", 0);
    move(MASTER, "127.0.0.2", port_of(listener));
    hs_ix node = hs_guard_find(p->guard, &topo->nodes[MASTER].id);
    wait_told(HS_GUARD_EV_TRIED);
    ck_assert(p->servers[node].refuses_connections);
    move(MASTER, "127.0.0.1", port_of(listener));
    pass(1000);
    int fd = next_connection(listener);
    hear(fd, "INFO");
    ck_assert(!p->servers[node].refuses_connections);
    close(fd);
    close(listener);
}

TEST(new_connections_that_time_out_are_counted_and_are_no_evidence)
{
    bool is_refused;
    int listener = listen_on("127.0.0.1", 0);
    move(MASTER, "127.0.0.1", port_of(listener));
    hs_ix node = hs_guard_find(p->guard, &topo->nodes[MASTER].id);
    for (uint32_t i = 1; i <= 3; i++) {
        guard_io_dial(p, USE_ADMISSION, node, port_of(listener), false, &is_refused);
        pass(GUARD_IO_DIAL_MS + 1);
        guard_io_reap(p);
        ck_assert_uint_eq(p->servers[node].failed_dials_n, i);
    }
    ck_assert_uint_eq(p->events_n, 0);
    int fd = next_connection(listener);
    while (p->servers[node].failed_dials_n > 0)
        turn();
    close(fd);
    close(listener);
}

/* Servers go on with who is connected: without this nobody would know until the next restart. */
TEST(a_password_that_was_changed_on_a_server_is_noticed_while_the_old_one_still_works)
{
    int listener = listen_on("127.0.0.1", 0);
    strcpy(conf.guard_auth_pass, "old");
    move(MASTER, "127.0.0.1", port_of(listener));
    int fd = next_connection(listener);
    hear(fd, "MAY-I");
    say(fd, "+OK\r\n" GREETING "-ERR syntax error\r\n");
    wait_told(HS_GUARD_EV_INFO);
    pass(10000);
    p->events_n = 0;
    hear(fd, "AUTH\r\n$3\r\nold");
    say(fd, "$0\r\n\r\n" WRONG "$0\r\n\r\n"); /* it was polled first, and is asked about errors */
    while (atomic_load(&p->denied) == 0)
        turn();
    ck_assert(strstr(p->refusal, "WRONGPASS") != NULL);
    pass(1000);
    hear(fd, "replication");
    say(fd, "$0\r\n\r\n");
    while (p->lanes[hs_guard_find(p->guard, &topo->nodes[MASTER].id)].ask->session.pending_n > 0)
        turn();
    ck_assert(was_told(HS_GUARD_EV_INFO));
    ck_assert(!was_told(HS_GUARD_EV_DENIED) && !was_told(HS_GUARD_EV_LOST));
    close(fd);
    close(listener);
}

TEST(a_user_that_may_not_fail_over_is_noticed_before_it_has_to)
{
    int listener = listen_on("127.0.0.1", 0);
    move(MASTER, "127.0.0.1", port_of(listener));
    int fd = next_connection(listener);
    char refusal[HS_GUARD_IO_REFUSAL_LEN];
    snprintf(refusal, sizeof(refusal), "127.0.0.1:%u said: NOPERM no permissions",
             (unsigned)port_of(listener));
    hear(fd, "FAILOVER\r\n$5\r\nMAY-I");
    say(fd, GREETING "-NOPERM no permissions\r\n");
    while (atomic_load(&p->denied) == 0)
        turn();
    ck_assert_str_eq(p->refusal, refusal);
    pass(10000);
    hear(fd, "FAILOVER");
    say(fd, "$0\r\n\r\n-ERR syntax error\r\n");
    while (atomic_load(&p->denied) != 0)
        turn();
    close(fd);
    close(listener);
}

/* What each member is told at first, before and after. */
TEST(another_password_is_tried_at_once, .loops = 3)
{
    static const struct {
        uint32_t member;
        size_t setting;
        const char *greeting;
    } rows[] = {
        {MASTER, offsetof(struct hs_conf, guard_auth_user), "AUTH\r\n$3\r\nnew\r\n"},
        {MASTER, offsetof(struct hs_conf, guard_auth_pass), "AUTH\r\n$3\r\nnew\r\n"},
        {GUARD, offsetof(struct hs_conf, requirepass), "HELLO"},
    };
    int listener = listen_on("127.0.0.1", 0);
    move(rows[_i].member, "127.0.0.1", port_of(listener));
    int first = next_connection(listener);
    hear(first, rows[_i].member == GUARD ? "PING" : "INFO");
    strcpy((char *)&conf + rows[_i].setting, "new");
    look();
    int second = next_connection(listener);
    hear(second, rows[_i].greeting);
    wait_end(first);
    close(first);
    close(second);
    close(listener);
}

TEST(a_member_that_moved_is_asked_at_its_new_address)
{
    int old, ip, port = listen_on("127.0.0.1", 0);
    do
        old = listen_on("127.0.0.1", 0);
    while ((ip = listen_on("127.0.0.2", port_of(old))) < 0 && close(old) == 0);
    move(MASTER, "127.0.0.1", port_of(old));
    int first = next_connection(old);
    move(MASTER, "127.0.0.2", port_of(old));
    int second = next_connection(ip);
    wait_end(first);
    hear(second, "INFO");
    move(MASTER, "127.0.0.1", port_of(port));
    int third = next_connection(port);
    wait_end(second);
    hear(third, "INFO");
    const int fds[] = {first, second, third, old, ip, port};
    for (size_t i = 0; i < sizeof(fds) / sizeof(fds[0]); i++)
        close(fds[i]);
}

/* The kernel's limit is for hosts that are gone: whoever is busy has its kernel acknowledge. */
TEST(a_vanished_host_is_given_up_and_stays_quiet)
{
    int listener = listen_on("127.0.0.1", 0), limit_ms = 0;
    socklen_t len = sizeof(limit_ms);
    move(MASTER, "127.0.0.1", port_of(listener));
    guard_io_care(p); /* the test does not look whether it is accepted */
    int fd = p->lanes[hs_guard_find(p->guard, &topo->nodes[MASTER].id)].ask->session.transport.fd;
    ck_assert_int_eq(getsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, &len), 0);
    ck_assert_int_eq(limit_ms, GUARD_IO_GONE_MS);
    ck_assert(!was_told(HS_GUARD_EV_QUIET));
    pass(GUARD_IO_DIAL_MS + 1);
    guard_io_reap(p);
    ck_assert(was_told(HS_GUARD_EV_QUIET));
    close(listener);
}

/* After two node timeouts at most the master's kernel probes it, and a firewall may answer. */
TEST(a_silent_connection_that_could_not_be_renewed_shows_nothing_when_it_ends, .loops = 5)
{
    static const struct {
        uint32_t node_timeout_ms;
        int64_t age_ms;
        bool shows;
    } rows[] = {{15000, 1000, true},
                {15000, 14000, true},
                {15000, 15000, false},
                {2500, 4000, false},
                {500, 1200, true}};
    int listener = listen_on("127.0.0.1", 0);
    topo->nodes[MASTER].cport = port_of(listener);
    move(MASTER, "127.0.0.1", 1); /* nobody is there */
    int bus = next_connection(listener);
    struct lane *l = &p->lanes[hs_guard_find(p->guard, &topo->nodes[MASTER].id)];
    while (l->fresh == NULL || !l->fresh->up)
        turn();
    pass(GUARD_IO_STANDS_MS);
    close(listener);
    while (l->silent == NULL)
        turn();
    p->settings.node_timeout_ms = rows[_i].node_timeout_ms;
    pass(rows[_i].age_ms - GUARD_IO_STANDS_MS);
    close(bus);
    while (l->silent != NULL)
        turn();
    ck_assert(was_told(HS_GUARD_EV_ENDED) == rows[_i].shows);
}

TEST(a_trial_connection_tells_a_proxy_that_closes_from_a_server_that_stays, .loops = 2)
{
    int listener = listen_on("127.0.0.1", 0);
    topo->nodes[MASTER].cport = port_of(listener);
    move(MASTER, "127.0.0.1", 0);
    hs_ix node = hs_guard_find(p->guard, &topo->nodes[MASTER].id);
    p->lanes[node].silent_at = INT64_MAX;
    guard_io_try(p, node);
    int fd = next_connection(listener);
    while (!p->lanes[node].tries[1]->up)
        turn();
    ck_assert(!was_told(HS_GUARD_EV_TRIED));
    if (_i == 0)
        shutdown(fd, SHUT_RDWR);
    else
        pass(GUARD_IO_HOLD_MS);
    wait_told(HS_GUARD_EV_TRIED);
    ck_assert_uint_eq(p->events_n, 1);
    ck_assert_int_eq(p->events[p->events_first].e.tried,
                     _i == 0 ? HS_GUARD_CLOSED : HS_GUARD_ACCEPTED);
    close(fd);
    close(listener);
}

/* A child process that saves keeps the old socket open after the master has crashed. */
TEST(a_stuck_connection_to_a_suspect_is_replaced_without_an_event)
{
    int listener = listen_on("127.0.0.1", 0);
    move(MASTER, "127.0.0.1", port_of(listener));
    int first = next_connection(listener);
    hs_ix node = hs_guard_find(p->guard, &topo->nodes[MASTER].id);
    hear(first, "MAY-I");
    pass(999);
    ck_assert(!guard_io_reconnect(p, node));
    pass(1);
    ck_assert(guard_io_reconnect(p, node));
    int second = next_connection(listener);
    hear(second, "INFO");
    ck_assert(!was_told(HS_GUARD_EV_LOST));
    close(first);
    close(second);
    close(listener);
}

TEST(another_node_at_the_address_is_not_taken_for_the_server, .loops = 2)
{
    char line[160], reply[192];
    int listener = listen_on("127.0.0.1", 0);
    move(MASTER, "127.0.0.1", port_of(listener));
    int fd = next_connection(listener);
    hear(fd, "MAY-I");
    int n = snprintf(line, sizeof(line), "%.*s 127.0.0.1:1@2 myself,master - 0 0 1 connected 0-5\n",
                     HS_ID_LEN, topo->nodes[_i ? MASTER : GUARD].id.hex);
    snprintf(reply, sizeof(reply), "$%d\r\n%s\r\n", n, line);
    say(fd, reply);
    if (_i)
        say(fd, NO_CONFIG EMPTY);
    wait_told(_i ? HS_GUARD_EV_INFO : HS_GUARD_EV_LOST);
    ck_assert(p->lanes[hs_guard_find(p->guard, &topo->nodes[MASTER].id)].is_mistaken == !_i);
    close(fd);
    close(listener);
}

FIXTURE(.setup = setup, .teardown = teardown);
