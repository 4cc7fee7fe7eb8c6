"""Judges one member's answers by the four promises of the discovery reference. No I/O.

An instance is a pair of a host's number and a port. The test tells the judge what is true, and the
judge measures for how long it has been true for that member.
"""
import math

WORKS_S, FAILED_S, LOST_S, AVAILABLE_S = 10, 10, 15, 15


class Since(dict):
    """For each key that holds now, the time since which it has held."""

    def note(self, keys, now):
        kept = {key: self.get(key, now) for key in keys}
        self.clear()
        self.update(kept)

    def lasts(self, key, now):
        return now - self.get(key, math.inf)


class Judge:
    """One for each uninterrupted run of a member. A pause ends a run."""

    def __init__(self, host, hold_s, now):
        self.host, self.hold_s, self.now = host, hold_s, now
        self.working, self.failed, self.lost, self.helped = Since(), Since(), Since(), Since()
        self.reached, self.losses, self.answered_at = set(), [], now
        self.reached_at = {}

    def meet(self, other):
        """A healed partition brings the other member's news. The time starts again for a lost host
        that the other member reached later than this member did, and may still list."""
        for host, at in other.reached_at.items():
            if at > max(self.reached_at.get(host, -math.inf), other.now - LOST_S):
                self.lost.pop(host, None)

    def observe(self, now, hosts, reached, passing, with_list):
        """`hosts` have ever run a member, and this member can reach the members on `reached`.
        `passing` tells for every instance that ever existed whether it should serve now."""
        missed = hosts - reached
        if newly := missed - self.lost.keys():
            self.losses.append((now, newly, self.reached | reached | newly))
        self.now, self.reached = now, reached
        self.reached_at.update(dict.fromkeys(reached, now))
        self.lost.note(missed, now)
        near = [x for x in passing if x[0] in reached]
        self.working.note([x for x in near if passing[x]], now)
        self.failed.note([x for x in near if not passing[x]], now)
        others = reached - {self.host}
        self.helped.note([*(others & with_list), *["most"] * (len(others) >= len(missed))], now)

    def loss_bound_s(self, host):
        """Hosts are lost together if the first could still have lacked its verdict. The hold
        of such hosts starts with their verdicts."""
        at, _, present = next(loss for loss in reversed(self.losses) if host in loss[1])
        near = [loss for loss in self.losses if abs(loss[0] - at) < LOST_S]
        together = set().union(*(newly for _, newly, _ in near))
        return LOST_S + (self.hold_s if 2 * len(together) >= len(present | together) else 0)

    def answer(self, asked, listed):
        """Yields what is wrong with listing these instances for a query that selects `asked`."""
        self.answered_at = self.now
        working = {x for x in asked if self.working.lasts(x, self.now) >= WORKS_S}
        # An instance that has just started or failed counts too, but a kept instance does not.
        counted = {x for x in listed if self.lost.lasts(x[0], self.now) <= LOST_S}
        if len(working - listed) > len(counted):
            yield f"Enough: lists {sorted(listed)}, but {sorted(working)} work"
        for x in sorted(listed):
            failed_s, lost_s = self.failed.lasts(x, self.now), self.lost.lasts(x[0], self.now)
            if x not in asked:
                yield f"Nothing dead: lists {x}, which the query does not select"
            elif failed_s > FAILED_S:
                yield f"Nothing dead: lists {x}, which failed {failed_s:.0f} s ago"
            elif lost_s > LOST_S and lost_s > self.loss_bound_s(x[0]):
                yield f"Nothing dead: lists {x}, whose host was lost {lost_s:.0f} s ago"

    def refusal(self):
        """Yields what is wrong with giving no answer."""
        helped_s = max((self.helped.lasts(key, self.now) for key in self.helped), default=0)
        if helped_s > AVAILABLE_S:
            yield f"Available: no answer, although it has reached its peers for {helped_s:.0f} s"
        elif self.now - self.answered_at > self.hold_s + 1:  # one second for the samples
            yield f"Available: no answer for {self.now - self.answered_at:.0f} s"
