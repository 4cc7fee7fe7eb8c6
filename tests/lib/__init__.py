"""What all Python tests share. Each directory of tests has a symbolic link to this package.

    runner      main(), the entry point of every test file
    case        Case, which owns a test's processes and directories
    launcher    Server and spawn(), which start every process and add no flags
    waits       wait_until(), the only wait loop
    network     hosts as network namespaces on a switch
    namespaces  a network namespace and private mounts for the test itself
    ports       free_port()
    programs    the paths of the programs under test
    resp, certs, slots
                a RESP client, certificates, and hash slots

The fixtures build on those modules, and a test imports each fixture by its module's name:

    daemon          Node, one hearsayd on loopback
    fleet_case      FleetCase, the members of a fleet
    discovery_case  DiscoveryCase, members with services on hosts of their own
    consul_case     ConsulCase, such members with the Consul API
    page_case       PageTest and PageCluster, the dashboard in a browser
    browser, exposition
                    a headless Chromium, and a parser of the metrics page
    stored          the answers and clocks that belong to a release's state files
    interop         clusters with real Redis or Valkey servers
    guard           real servers with guards and agents
"""
from lib import certs, network, resp
from lib.case import Case
from lib.launcher import Server, discard, kill_with_children, scratch, spawn
from lib.namespaces import alone, is_alone, own_mounts, own_network
from lib.ports import free_port
from lib.programs import BENCH, BUILD, CTL, HEARSAYD, REDIS, ROOT, SANITIZED
from lib.runner import FEW, every_version, few, main
from lib.slots import SLOTS, owns, slot_of
from lib.waits import TimedOut, during, every, wait_until

__all__ = ["BENCH", "BUILD", "CTL", "FEW", "HEARSAYD", "REDIS", "ROOT", "SANITIZED", "SLOTS",
           "Case", "Server", "TimedOut", "alone", "certs", "discard", "during", "every",
           "every_version", "few", "free_port", "is_alone", "kill_with_children", "main", "network",
           "own_mounts", "own_network", "owns", "resp", "scratch", "slot_of", "spawn", "wait_until"]
