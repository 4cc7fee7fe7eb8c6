/* check_core_dials.c - dials whose handshakes get no CPU time, at either end. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { PEER = 10 };

static const struct {
    int64_t ms;
    enum hs_dial_outcome end;
    bool is_suspect, is_miss;
} ends[] = {{HS_HANDSHAKE_SILENT_MS, HS_DIAL_DEFERRED, false, false},
            {HS_HANDSHAKE_START_MS, HS_DIAL_SHED, false, false},
            {HS_HANDSHAKE_START_MS - 1, HS_DIAL_SHED, false, true},
            {HS_HANDSHAKE_START_MS, HS_DIAL_SHED, true, true},
            {HS_HANDSHAKE_PEER_MS, HS_DIAL_HUNG, false, true}};

TEST(a_handshake_without_cpu_time_is_no_miss_unless_the_peer_may_be_dead, .loops = ROWS(ends))
{
    s.conf.has_key = true;
    silence(PEER, PEER);
    start_calm(PEER - 1);
    record_arrives(PEER);
    fleet_want(s.core, ix_of(PEER), 2 * (int64_t)HS_HANDSHAKE_PEER_MS);
    RUN_UNTIL(peers[PEER].dials_n == 1);
    run(cold_of(s.core, ix_of(PEER))->reconnect_at + 10 - s.now.mono.ms);
    step((struct hs_event){.type = HS_EV_SECURING, .securing = peers[PEER].dial});
    run(ends[_i].ms - 10);
    if (ends[_i].is_suspect)
        status_arrives(PEER, HS_MESH_SUSPECT);
    dial_fails(PEER, (struct hs_event){.dial_failed.outcome = (uint8_t)ends[_i].end});
    ck_assert_uint_eq(cold_of(s.core, ix_of(PEER))->dial_fails, ends[_i].is_miss);
    run(BEAT_MS / 2);
    ck_assert_uint_ge(peers[PEER].dials_n, 2);
    ck_assert_int_eq(fleet_is_trusted(s.core, ix_of(PEER)), !ends[_i].is_miss);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
