"""Decides whether hearsay made an episode worse.

An episode is WORSE if the side with hearsay does any of the following:
- It loses a confirmed write or a key, and the control loses none. If both sides lose keys, a
  quarter of the keys is tolerated.
- It loses over one second more of writes, or is down for over one second longer. Gaps under 0.35 s
  do not count.
- It ends with fewer synced copies.
- It lets a protected or replaced master acknowledge a write after its successor.
- It leaves a plain crash to the servers although no grace outlasts their timeout, or a hearsay
  process exits by itself.

The verdict is `exception` if exceptions.py finds a documented price. It is `inconclusive` if
hearsay did not act, or if machine load or the servers' timers explain the difference. Neither load
nor an exception excuses lost keys or confirmed writes. A run fails if over a quarter of its
episodes are inconclusive.

The fence may lengthen single outages, so runs of at least 50 episodes judge its total downtime. The
limit is the control's total, or three quarters of that total with faults of 60 s.
"""
import enum
import typing

import exceptions
from episode import KEYS, Episode, Setup
from measure import Figures, Loss
from record import Failure

OUTAGE_S = 1.0  # the servers reconnect and sync in a job that runs once a second
REPLICATION_LAG_S = 1.0  # a failover may lose this much of the writes that WAIT did not confirm
EVICTED_KEYS = KEYS // 4  # two servers with one memory limit evict different numbers of keys
ABSTAIN_S = 0.4  # a guard that waits for a CPU for about this long abstains
LONG_FAULTS_SHARE = 0.75  # of the control's downtime; measured totals are 0.4 to 0.7
BLIND_S = 1.0  # with more lag than this, a good result proves nothing either


class Verdict(enum.Enum):
    OK = "ok"
    EXCEPTION = "exception"  # worse in a way that the manual lists
    INCONCLUSIVE = "inconclusive"
    WORSE = "WORSE"
    ERROR = "ERROR"  # a side could not be played


class Finding(typing.NamedTuple):
    kind: str
    text: str
    excess_s: float = 0  # by how much an outage or a loss of writes exceeds what is allowed


class Judgement(typing.NamedTuple):
    verdict: Verdict
    reasons: typing.Sequence[str] = ()


def judge(episode: Episode, setup: Setup, guarded: Figures, control: Figures) -> Judgement:
    lag_s = max(guarded.lag_s, control.lag_s)
    verdicts = [(Verdict.INCONCLUSIVE, f"the harness lagged by {lag_s:.2f} s")] * (lag_s > BLIND_S)
    for finding in findings(episode, setup, guarded, control):
        if why := doubt(finding, episode, setup, guarded, control):
            verdicts.append((Verdict.INCONCLUSIVE, f"{finding.text}, but {why}"))
        elif why := exceptions.covering(finding.kind, episode, setup, guarded, control):
            verdicts.append((Verdict.EXCEPTION, f"{finding.text}: {why}"))
        else:
            verdicts.append((Verdict.WORSE, finding.text))
    worst = max((verdict for verdict, _ in verdicts), key=list(Verdict).index, default=Verdict.OK)
    return Judgement(worst, [text for _, text in verdicts])


def judge_failure(failure: Failure) -> Judgement:
    if failure.lag_s > BLIND_S:
        return Judgement(Verdict.INCONCLUSIVE,
                         [f"the harness lagged by {failure.lag_s:.2f} s, and a side failed"])
    return Judgement(Verdict.ERROR, [failure.text])


def findings(episode: Episode, setup: Setup, guarded: Figures,
             control: Figures) -> typing.Iterator[Finding]:
    for text in guarded.exits:
        yield Finding("exit", text)
    if guarded.late:
        yield Finding("late", f"a replaced master acknowledged {guarded.late} more writes")
    guards_come_first = setup.grace_ms(episode) < setup.node_timeout_ms
    if episode.is_plain_crash() and guards_come_first and not guarded.handled:
        yield Finding("unhandled", "the guards left a plain crash to the servers")
    ours, theirs = guarded.keys_lost or 0, control.keys_lost or 0
    if ours > theirs + (EVICTED_KEYS if theirs else 0):
        yield Finding("keys", f"{ours} keys are lost, against {theirs}")
    for number, (one, other) in enumerate(zip(guarded.shards, control.shards)):
        shard = f"shard {number}"
        if one.outage_s > other.outage_s + OUTAGE_S:
            yield Finding("outage", f"{shard} is down for {one.outage_s:.1f} s, against "
                          f"{other.outage_s:.1f} s", one.outage_s - other.outage_s - OUTAGE_S)
        if one.copies < other.copies:
            yield Finding("copies", f"{shard} has {one.copies} copies, against {other.copies}")
        if exceeds(one.confirmed_lost, other.confirmed_lost, is_strict=True):
            yield Finding("confirmed", f"{shard} lost {one.confirmed_lost.count} confirmed writes,"
                          f" against {other.confirmed_lost.count}")
        elif number == 0 and theirs:
            continue  # the control has evicted or lost data too, which the keys compare
        elif exceeds(one.lost, other.lost, is_strict=False):
            yield Finding("writes", f"{shard} lost {one.lost.seconds:.1f} s of writes, against "
                          f"{other.lost.seconds:.1f} s",
                          one.lost.seconds - other.lost.seconds - REPLICATION_LAG_S)


def exceeds(ours: Loss, theirs: Loss, is_strict: bool) -> bool:
    """If both sides lose writes, the counts also depend on how long each side had been writing."""
    slack_s = 0 if is_strict and not theirs.count else REPLICATION_LAG_S
    return ours.seconds > theirs.seconds + slack_s


def doubt(finding: Finding, episode: Episode, setup: Setup, guarded: Figures,
          control: Figures) -> str:
    """Why the difference may have another cause than hearsay, or an empty string."""
    lag_s = max(guarded.lag_s, control.lag_s)
    if not guarded.orders and not episode.has_agents and finding.kind not in ("exit", "unhandled"):
        return "the guards ordered nothing"
    if finding.kind == "unhandled" and guarded.lag_s > ABSTAIN_S or (
            finding.kind in ("outage", "writes")
            and (lag_s > BLIND_S or finding.excess_s < 2 * lag_s)):
        return f"the harness lagged by {lag_s:.2f} s"
    # Servers ping every half node timeout, and delay an election by up to a second at random.
    if (finding.kind == "outage" and guarded.has_timed_out and control.has_timed_out
            and finding.excess_s < setup.node_timeout_ms / 2000 + 1):
        return "the servers' own timers differ by as much"
    return ""


def judge_total(longest_s: float, guarded_s: float, control_s: float) -> typing.Optional[str]:
    """The fence must save more shard-seconds than it costs. Returns a complaint or None."""
    share = LONG_FAULTS_SHARE if longest_s >= 60 else 1
    if guarded_s > share * control_s:
        return (f"with faults of up to {longest_s:g} s, the fenced cluster may be down for at most "
                f"{share:.2f} of the control's time")
    return None
