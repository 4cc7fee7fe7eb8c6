#!/usr/bin/env python3
# test: group=compute jobs=quick
"""Drawing, measuring and judging, on made-up records. No server runs."""
import unittest

import episode
import judge
import lib
import measure
import schedule
from actions import Actions
from episode import Episode, Setup
from judge import Verdict
from measure import Figures, Loss, Shard
from record import Entry, Failure, Record, Remains, Write
from schedule import AWAY, Fault
from settings import Settings

ORDER = "Forced failover user request accepted."
SETUP = Setup("server", "other", "hearsayd", 5000)
STALL = Episode("guards", 1, Settings(), (Fault("stall", "s0", 1),))  # an odd seed has no grace


def writes(server, first, last, **more):
    """Ten a second. The first one follows a write of another server."""
    return [Write(n / 10, n / 10 - 0.001, server, f"{server}-{n}", took_over=n == round(10 * first),
                  **more) for n in range(round(10 * first), round(10 * last) + 1)]


def measured(first_shard, timeline=(), lost=()):
    every = sorted([*first_shard, *writes("s1", -1, 10), *writes("s2", -1, 10)])
    held = frozenset(w.value for w in every if w not in lost)
    return measure.measure(Record(every, list(timeline), [Remains(held, 2)] * 3, 0,
                                  {"id0": "s0"}, 10, 0, []))


def figures(shard=Shard(), **more):
    return Figures([shard, Shard(), Shard()], **{"orders": 1, **more})


class Drawing(unittest.TestCase):
    def test_a_seed_always_draws_the_same_episode(self):
        self.assertEqual(episode.draw("guards", 7), episode.draw("guards", 7))
        self.assertNotEqual(episode.draw("guards", 7)[2:], episode.draw("guards", 8)[2:])

    def test_every_kind_of_fault_is_drawn_and_has_an_action(self):
        kinds = {fault.kind for suite in schedule.SUITES for seed in range(500)
                 for fault in episode.draw(suite, seed).faults}
        self.assertEqual(sorted(kinds), schedule.KINDS)
        self.assertEqual([kind for kind in kinds if not hasattr(Actions, kind.replace("-", "_"))],
                         [])

    def test_faults_of_the_fence_keep_to_the_longest_length(self):
        for longest_s in (5, 60):
            lengths = [fault.seconds for seed in range(300)
                       for fault in episode.draw("fence", seed, longest_s).faults]
            self.assertTrue(0.9 * longest_s < max(lengths) <= longest_s)


class Measuring(unittest.TestCase):
    def test_an_outage_counts_until_a_successor_writes_or_the_episode_ends(self):
        for successor, outage_s in ((writes("s3", 4, 10), 2.9), ([], 8.9)):
            self.assertAlmostEqual(measured(writes("s0", -1, 1) + successor).outage_s, outage_s)

    def test_a_local_writer_does_not_hide_an_outage(self):
        local = writes("s0", -1, 10, is_local=True)
        self.assertAlmostEqual(measured(writes("s0", -1, 1) + local).outage_s, 8.9)

    def test_confirmed_losses_are_counted_apart(self):
        confirmed, others = writes("s0", -1, 1, is_confirmed=True), writes("s0", 1.1, 2)
        shard = measured(confirmed + others, lost=confirmed[-2:] + others).shards[0]
        self.assertEqual((shard.lost.count, shard.confirmed_lost.count), (12, 2))

    def test_a_crash_is_handled_only_if_an_order_ends_its_outage(self):
        crash, order = Entry(1.05, "s0", "fault", "killed"), Entry(1.1, "s3", "log", ORDER)
        for successor, timeline, handled in (("s3", [crash, order], 1), ("s3", [crash], 0),
                                             ("s6", [crash, order], 0)):
            seen = measured(writes("s0", -1, 1) + writes(successor, 2, 10), timeline)
            self.assertEqual((seen.crashes, seen.handled), (1, handled))

    def test_a_delayed_writer_or_signal_does_not_hide_a_handled_crash(self):
        timeline = [Entry(0.01, "s0", "fault", "killed"), Entry(0.25, "s3", "log", ORDER)]
        for last in (-0.4, 0.2):
            seen = measured(writes("s0", -1, last) + writes("s3", 0.3, 10), timeline)
            self.assertEqual((seen.outage_s, seen.crashes, seen.handled), (0, 1, 1))

    def test_a_crash_is_not_handled_if_the_master_returns_first(self):
        timeline = [Entry(1.05, "s0", "fault", "killed"), Entry(1.5, "s0", "fault", "started"),
                    Entry(4, "s3", "log", ORDER)]
        seen = measured(writes("s0", -1, 1) + writes("s0", 2, 3) + writes("s3", 5, 10), timeline)
        self.assertEqual((seen.crashes, seen.handled), (1, 0))

    def test_a_write_is_late_only_if_its_master_was_protected(self):
        both = writes("s0", -1, 3) + writes("s3", 2.5, 10)
        leased = Entry(-1, "g0", "event", "+guard-leased node=id0")
        unleased = Entry(1, "g0", "event", "-guard-leased node=id0")
        for timeline, late in (([Entry(2.4, "s3", "log", ORDER)], 5), ([leased], 5),
                               ([leased, unleased], 0), ([], 0)):
            self.assertEqual(measured(both, timeline).late, late)

    def test_a_master_that_is_promoted_again_is_not_late(self):
        terms = writes("s0", -1, 2) + writes("s3", 2.5, 5) + writes("s0", 5.5, 10)
        orders = [Entry(2.4, "s3", "log", ORDER), Entry(5.4, "s0", "log", ORDER)]
        self.assertEqual(measured(terms, orders).late, 0)
        rescued = [w._replace(took_over=w.took_over and w.acked < 5) for w in terms]
        self.assertEqual(measured(rescued, orders).late, 0)
        self.assertGreater(measured(rescued, orders[:1]).late, 0)
        first = Write(5.52, 5.45, "s0", "first", took_over=True, position=70)
        for position, late in ((71, 0), (31, 1)):
            other = Write(5.51, 5.46, "s0", "other", position=position)
            raced = writes("s0", -1, 2) + writes("s3", 2.5, 5) + [other, first]
            self.assertEqual(measured(raced, orders[:1]).late, late)


class Judging(unittest.TestCase):
    def expect(self, verdict, guarded, control=figures(), played=STALL, setup=SETUP):
        judgement = judge.judge(played, setup, guarded, control)
        self.assertEqual(judgement.verdict, verdict, judgement.reasons)

    def test_each_figure_has_a_limit(self):
        one = Loss(1, 0.1)
        for allowed, worse in (
                (figures(Shard(outage_s=1.0)), figures(Shard(outage_s=1.1))),
                (figures(Shard(lost=Loss(10, 1.0))), figures(Shard(lost=Loss(11, 1.1)))),
                (figures(Shard(lost=one)), figures(Shard(lost=one, confirmed_lost=one))),
                (figures(Shard(copies=3)), figures(Shard(copies=1))),
                (figures(keys_lost=0), figures(keys_lost=1)),
                (figures(late=0), figures(late=1)),
                (figures(exits=[]), figures(exits=["g0 ended"], orders=0))):
            self.expect(Verdict.OK, allowed)
            self.expect(Verdict.WORSE, worse)

    def test_a_loss_that_the_control_shares_is_not_worse(self):
        wiped = figures(Shard(lost=Loss(30, 3), confirmed_lost=Loss(30, 3)), keys_lost=episode.KEYS)
        self.expect(Verdict.OK, wiped, wiped)
        more = figures(Shard(lost=Loss(50, 5), confirmed_lost=Loss(50, 5)), keys_lost=episode.KEYS)
        self.expect(Verdict.WORSE, more, wiped)

    def test_a_plain_crash_must_be_handled(self):
        crash = STALL._replace(faults=(Fault("crash", "s0", AWAY),))
        self.expect(Verdict.OK, figures(crashes=1, handled=1), played=crash)
        self.expect(Verdict.WORSE, figures(crashes=1, orders=0), played=crash)

    def test_only_a_grace_beyond_the_node_timeout_leaves_a_crash_to_the_servers(self):
        crash = STALL._replace(seed=2, faults=(Fault("crash", "s0", AWAY),))
        left = figures(crashes=1, orders=0)
        self.expect(Verdict.OK, left, played=crash)
        self.expect(Verdict.WORSE, left, played=crash, setup=SETUP._replace(node_timeout_ms=15000))
        self.expect(Verdict.WORSE, left, played=crash._replace(settings=Settings(1, "none")))

    def test_lag_excuses_a_delay_but_never_a_confirmed_loss(self):
        one = Loss(1, 0.1)
        self.expect(Verdict.INCONCLUSIVE, figures(Shard(outage_s=1.5), lag_s=0.3))
        self.expect(Verdict.WORSE, figures(Shard(outage_s=2), lag_s=0.3))
        self.expect(Verdict.INCONCLUSIVE, figures(), figures(lag_s=1.1))
        self.expect(Verdict.WORSE, figures(Shard(lost=one, confirmed_lost=one), lag_s=5))

    def test_a_failed_side_is_an_error_unless_it_lagged(self):
        self.assertEqual(judge.judge_failure(Failure("", 0.5)).verdict, Verdict.ERROR)
        self.assertEqual(judge.judge_failure(Failure("", 1.5)).verdict, Verdict.INCONCLUSIVE)

    def test_the_servers_own_randomness_is_inconclusive(self):
        self.expect(Verdict.INCONCLUSIVE, figures(Shard(outage_s=9), orders=0))
        elected = figures(Shard(outage_s=7), has_timed_out=True)
        for verdict, outage_s in ((Verdict.INCONCLUSIVE, 11), (Verdict.WORSE, 12)):
            self.expect(verdict, figures(Shard(outage_s=outage_s), has_timed_out=True), elected)

    def test_a_rescue_may_take_longer_than_a_total_loss(self):
        slow, wiped = figures(Shard(outage_s=9), has_rescue=True), figures(keys_lost=episode.KEYS)
        self.expect(Verdict.EXCEPTION, slow, wiped)
        self.expect(Verdict.WORSE, slow)
        self.expect(Verdict.WORSE, slow._replace(has_rescue=False), wiped)

    def test_a_second_outage_is_accepted_only_against_a_total_loss(self):
        both = STALL._replace(faults=(Fault("restart", "s0", 1, variant="without-data"),
                                      Fault("crash", "s3", 1, at=2)))
        slow = figures(Shard(outage_s=9))
        self.expect(Verdict.EXCEPTION, slow, figures(keys_lost=episode.KEYS), played=both)
        self.expect(Verdict.WORSE, slow, played=both)

    def test_the_exceptions_of_restarts_end_with_the_grace_period(self):
        restart, crash = Fault("restart", "s0", 1), Fault("crash", "s3", AWAY, at=2)
        both, patient = STALL._replace(faults=(restart, crash)), SETUP._replace(
            guard_conf={"guard-restart-grace": "10000"})
        for worse in (figures(Shard(outage_s=30)), figures(Shard(lost=Loss(20, 2)))):
            self.expect(Verdict.EXCEPTION, worse, played=both)
            self.expect(Verdict.WORSE, worse, played=both, setup=patient)
            self.expect(Verdict.WORSE, worse, played=both._replace(seed=2))
        self.expect(Verdict.WORSE, figures(Shard(outage_s=30)),
                    played=STALL._replace(faults=(restart,)))
        self.expect(Verdict.WORSE, figures(keys_lost=1), played=both)

    def test_late_writes_are_an_exception_only_after_a_flush_without_an_agent(self):
        for verdict, agent, flushed_at in ((Verdict.EXCEPTION, "a0", 1), (Verdict.WORSE, "a0", 3),
                                           (Verdict.WORSE, "a3", 1)):
            faults = (Fault("agent-crash", agent, 2),
                      Fault("firewall-flush", "s0", 0, at=flushed_at))
            self.expect(verdict, figures(late=1), played=Episode("fence", 0, Settings(), faults))

    def test_the_total_of_the_fence(self):
        for longest_s, allowed_s in ((5, 90), (60, 67.5)):
            self.assertIsNone(judge.judge_total(longest_s, allowed_s, 90))
            self.assertIsNotNone(judge.judge_total(longest_s, allowed_s + 1, 90))


if __name__ == "__main__":
    lib.main()
