"""What Python tests share. Each directory of tests has a symbolic link to this package."""
from lib import certs, resp
from lib.namespaces import alone, is_alone, own_mounts, own_network
from lib.ports import free_port
from lib.programs import BENCH, BUILD, CTL, HEARSAYD, REDIS, ROOT, SANITIZED
from lib.runner import FEW, every_version, few, main
from lib.slots import SLOTS, owns, slot_of
from lib.waits import during, wait_until

__all__ = ["BENCH", "BUILD", "CTL", "FEW", "HEARSAYD", "REDIS", "ROOT", "SANITIZED",
           "SLOTS", "alone", "certs", "during", "every_version", "few", "free_port", "is_alone",
           "main", "own_mounts", "own_network", "owns", "resp", "slot_of", "wait_until"]
