"""The situations in which the manual admits that hearsay can be worse than the servers alone.

Each rule corresponds to an entry of docs/safety.md#harm-from-a-failover-by-guards, or to a
limit of the fence in docs/guides/host-agents.md. Add the entry before the rule.
"""
from episode import KEYS, Episode, Setup
from measure import Figures
from schedule import AWAY


def covering(kind: str, episode: Episode, setup: Setup, guarded: Figures, control: Figures) -> str:
    """Describes the exception that covers a finding of that kind, or returns an empty string."""
    if kind in ("outage", "copies") and guarded.has_rescue and control.keys_lost == KEYS:
        return "the guards acted to save the data of a master that restarted empty"
    if kind in ("outage", "copies") and control.keys_lost == KEYS and loses_successor(episode):
        return "the successor of a master that restarted empty stopped too"
    if not setup.grace_ms(episode):
        if kind == "writes" and is_restarted(episode):
            return "the restarted master had writes that no replica had"
        if kind in ("outage", "copies") and is_restarted(episode) and loses_successor(episode):
            return "a restart became a failover, and the successor stopped"
    if kind in ("late", "writes") and loses_rules_without_agent(episode):
        return "the fence's rules were removed while no agent could restore them"
    if kind == "outage" and episode.has_agents:
        return "the price of the fence, which is judged in total"
    return ""


def is_restarted(episode: Episode) -> bool:
    """Whether s0 stops, and comes back with its data."""
    return episode.settings.persistence != "none" and any(
        fault.stops("s0") and fault.seconds != AWAY and fault.variant != "without-data"
        for fault in episode.faults)


def loses_successor(episode: Episode) -> bool:
    """Whether s0 stops and comes back, and one of its replicas stops later."""
    return any(first.stops("s0") and first.seconds != AWAY
               and second.stops("s3", "s6") and second.at > first.at
               for first in episode.faults for second in episode.faults)


def loses_rules_without_agent(episode: Episode) -> bool:
    return any(
        flush.kind.startswith("firewall-") and absence.kind == "agent-crash"
        and f"a{flush.target[1:]}" in absence.target.split(",")
        and absence.at <= flush.at <= absence.at + absence.seconds
        for flush in episode.faults for absence in episode.faults)
