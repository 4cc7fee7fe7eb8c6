#!/usr/bin/env python3
"""Measures fleets in alternating rounds, and rewrites a table of the manual.

    fleets.py sizes [PEERS...]   one member among emulated members (1000 16000)
    fleets.py changes [MEMBERS]  the cost of a change beside Consul and Serf (54); needs both
    fleets.py serf [MEMBERS]     real members beside Serf agents (100); needs serf and nftables
    fleets.py nats [MEMBERS]     a broadcast beside NATS (30); `tools/dev bench all` fetches NATS
    fleets.py thousand [MEMBERS]   real members join, rest and lose hosts (1000); needs nftables
    fleets.py hop [MEMBERS]      single small broadcasts beside Valkey with TLS (30)
    fleets.py paced [MEMBERS]    single messages at rising rates, beside NATS and Valkey (8)
    fleets.py relay [PEERS]      the broadcasts that one member relays among emulated members (5000)
    fleets.py subscribers [CLIENTS...]   one node's subscribers, beside Valkey (1000 9000)
    fleets.py restart [PEERS]    the pause in the answers of a member that restarts (5000)
    fleets.py dns                DNS answers beside gdnsd; needs gdnsd, dnsperf and bind9-dnsutils

Every fleet with several members has a key. Valkey comes from `tools/dev peers`, and the other
programs are Debian packages. Each cell has the median and the range of the rounds. A ratio divides
the first by the second column, round by round.
"""
import argparse
import pathlib
import resource
import subprocess
import sys

import fleet_changes
import fleet_dns
import fleet_hop
import fleet_nats
import fleet_paced
import fleet_relay
import fleet_restart
import fleet_serf
import fleet_sizes
import fleet_subscribers
import fleet_thousand
import published
from bench_runs import BUILD, NATS, VALKEY, Failure
from crowd import Failed, enter_namespaces

VERBS = {"sizes": (fleet_sizes.measure, [1000, 16000]),
         "serf": (fleet_serf.measure, [100]), "nats": (fleet_nats.measure, [30]),
         "relay": (fleet_relay.measure, [5000]),
         "paced": (fleet_paced.measure, [8]), "changes": (fleet_changes.measure, [54]),
         "subscribers": (fleet_subscribers.measure, [1000, 9000]),
         "restart": (fleet_restart.measure, [5000]), "thousand": (fleet_thousand.measure, [1000]),
         "dns": (fleet_dns.measure, [1]), "hop": (fleet_hop.measure, [30])}


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("verb", choices=VERBS)
    p.add_argument("sizes", type=int, nargs="*", metavar="N")
    p.add_argument("--serf", default="serf", metavar="PROGRAM")
    p.add_argument("--consul", default="consul", metavar="PROGRAM")
    p.add_argument("--nats", default=NATS, metavar="PROGRAM")
    p.add_argument("--gdnsd", default="/usr/sbin/gdnsd", metavar="PROGRAM")
    p.add_argument("--valkey", default=VALKEY, metavar="PROGRAM")
    p.add_argument("--rounds", type=int, default=3)
    p.add_argument("--listing-seconds", type=float, default=25, metavar="S",
                   help="the time for all listings among 16,000 members (25)")
    p.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    p.add_argument("--log", type=pathlib.Path, default=BUILD / "bench-fleets.log")
    p.add_argument("--tiny", action="store_true", help="use short runs, to test this program")
    p.set_defaults(build=BUILD, key=True, args="", reserve=1, upgrade_from=None)
    options = p.parse_intermixed_args()
    if options.rounds < 1 or min(options.sizes, default=12) < 12:
        p.error("use at least one round and 12 members")
    published.split(options.page, options.verb)
    measure, default_sizes = VERBS[options.verb]
    options.sizes = options.sizes or default_sizes
    options.nodes = options.sizes[0]
    enter_namespaces()
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    text = measure(options)
    print(text)
    published.write_table(options.page, options.verb, text)


if __name__ == "__main__":
    try:
        main()
    except (Failed, Failure, OSError, EOFError, subprocess.SubprocessError) as error:
        sys.exit(f"fleets.py: {str(error) or type(error).__name__}")
