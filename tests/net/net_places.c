/* Who gets a place when there are many: clients as many as are allowed, and peers theirs. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_toy.h"

static void setup(void)
{
    fix_conf();
    toy_clients();
}

static void start(void)
{
    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT, "127.0.0.1", client_port);
    fix_start();
}

static void greet(int fd)
{
    say(fd, "echo x\n");
    expect(fd, "x\n");
}

TEST(one_client_too_many_is_told_so)
{
    int fds[3];
    char byte;

    net_conf.tune.clients_max = 3;
    start();
    for (int i = 0; i < 3; i++) {
        fds[i] = peer_connect(client_port);
        greet(fds[i]);
    }
    int late = peer_connect(client_port);
    expect(late, "-ERR max number of clients reached\r\n");
    ck_assert_int_le(recv(late, &byte, 1, 0), 0);
    close(late);
    close(fds[0]);
    FIX_UNTIL(atomic_load(&closed_n) == 1);
    fds[0] = peer_connect(client_port);
    greet(fds[0]);
    for (int i = 0; i < 3; i++)
        close(fds[i]);
    fix_stop();
}

TEST(clients_and_peers_do_not_take_each_others_places)
{
    enum { CLIENTS_N = 40, LINKS_N = 8, INBOUND_N = LINKS_N - LINKS_N / 4 };
    int clients[CLIENTS_N], links[INBOUND_N];

    net_conf.conns_max = CLIENTS_N + LINKS_N;
    net_conf.client_places = net_conf.tune.clients_max = CLIENTS_N;
    start();
    for (int i = 0; i < CLIENTS_N; i++) {
        clients[i] = peer_connect(client_port);
        greet(clients[i]);
    }
    for (uint32_t i = 0; i < INBOUND_N; i++) {
        links[i] = peer_connect(bus_port);
        FIX_UNTIL(seen.up_n == i + 1);
    }
    close(clients[0]); /* while links have all places they can have */
    FIX_UNTIL(atomic_load(&closed_n) == 1);
    clients[0] = peer_connect(client_port);
    greet(clients[0]);
    ck_assert_uint_eq(fix_count("clients_refused") + fix_count("conns_refused"), 0);
    ck_assert_uint_eq(seen.down_n, 0);
    for (int i = 0; i < CLIENTS_N; i++)
        close(clients[i]);
    for (int i = 0; i < INBOUND_N; i++)
        close(links[i]);
    fix_stop();
}

TEST(a_burst_of_links_is_spread_before_any_reactor_has_run)
{
    uint32_t links_n[4] = {0};

    net_conf.reactors = 4;
    fix_create();
    for (int i = 0; i < 400; i++)
        links_n[hs_net_reactor_for(net, "192.0.2.1")]++;
    for (int i = 0; i < 4; i++)
        ck_assert_uint_ge(links_n[i], 90);
    fix_start();
    fix_stop();
}

FIXTURE(.setup = setup, .timeout_s = 120);
