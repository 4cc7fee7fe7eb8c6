"""The situations in which the manual admits that hearsay can be worse than the servers alone.

Each rule corresponds to a row under "Exceptions" in docs/guides/failover-guards.md, or under "The
price of the fence" in docs/guides/host-agents.md. Add the row before the rule.
"""
from episode import KEYS, Episode, Setup
from measure import Figures
from schedule import AWAY


def covering(kind: str, episode: Episode, setup: Setup, guarded: Figures, control: Figures) -> str:
    """Describes the exception that covers a finding of that kind, or returns an empty string."""
    if kind in ("outage", "copies") and guarded.has_rescue and control.keys_lost == KEYS:
        return "the guards acted to save the data of a master that restarted empty"
    if not int(str(setup.guard_conf.get("guard-restart-grace", 0))):
        if kind == "writes" and is_restarted(episode):
            return "the restarted master had writes that no replica had"
        if kind in ("outage", "copies") and is_restarted(episode, loses_successor=True):
            return "a restart became a failover, and the successor stopped"
    if kind == "outage" and episode.has_agents:
        return "the price of the fence, which is judged in total"
    return ""


def is_restarted(episode: Episode, loses_successor: bool = False) -> bool:
    """Whether s0 stops, and comes back with its data."""
    return episode.settings.persistence != "none" and any(
        fault.stops("s0") and fault.seconds != AWAY and fault.variant != "without-data"
        and (not loses_successor or any(f.stops("s3", "s6") and f.at > fault.at
                                        for f in episode.faults))
        for fault in episode.faults)
