"""A client that writes to a cluster all the time, as applications do: it keeps a map of slots,
follows redirections, and tries another server when one does not answer.

Each write appends its number to a list; what was acknowledged must be in the list in the end.
"""
import threading
import time
import typing

from lib import owns, slot_of
from lib import resp
from lib.interop import process
from mixed import DATA_SLOTS

KEYS = 48
PACE_S = 0.004
ANSWER_S = 0.5


def data_keys(count: int = KEYS) -> typing.List[str]:
    """Keys in slots below DATA_SLOTS, a few of them in one slot."""
    tags = (f"k{i}" for i in range(10 * count))
    found = [tag for tag in tags if slot_of(tag) < DATA_SLOTS][:count * 3 // 4]
    return found + [f"{{{tag}}}too" for tag in found[:count - len(found)]]


class Writer(threading.Thread):
    def __init__(self, servers: typing.Sequence[process.InteropNode]) -> None:
        super().__init__(daemon=True)
        self.ports = [s.port for s in servers]
        self.keys = data_keys()
        self.acks: typing.Dict[str, typing.Set[int]] = {key: set() for key in self.keys}
        self.refused: typing.Dict[str, int] = {}
        self.total = 0
        self._owner: typing.Dict[int, int] = {}
        self._clients: typing.Dict[int, resp.Client] = {}
        self._ended = False

    def run(self) -> None:
        number = 0
        while not self._ended:
            number += 1
            key = self.keys[number % len(self.keys)]
            if self._write(key, number):
                self.acks[key].add(number)
                self.total += 1
            time.sleep(PACE_S)

    def end(self) -> None:
        self._ended = True
        self.join(10)

    def _write(self, key: str, number: int) -> bool:
        """Whether somebody acknowledged it. A write without an answer is not said again: it
        may have been done."""
        slot, asking = slot_of(key), False
        port = self._owner.get(slot, self.ports[number % len(self.ports)])
        for _ in range(6):
            try:
                client = self._client(port)
                if asking:
                    client.call("ASKING")
                client.call("RPUSH", key, number)
                return True
            except resp.Error as e:
                words = str(e).split(" ")
                self.refused[words[0]] = self.refused.get(words[0], 0) + 1
                if words[0] not in ("MOVED", "ASK"):
                    return False
                port, asking = int(words[2].rpartition(":")[2]), words[0] == "ASK"
                if not asking:
                    self._owner[slot] = port
            except (OSError, resp.ProtocolError) as e:
                self.refused[type(e).__name__] = self.refused.get(type(e).__name__, 0) + 1
                self._owner.pop(slot, None)
                lost = self._clients.pop(port, None)
                if lost:
                    lost.close()
                return False
        return False

    def _client(self, port: int) -> resp.Client:
        if port not in self._clients:
            self._clients[port] = resp.Client(port, timeout=ANSWER_S)
        return self._clients[port]

    def lost(self, nodes: typing.Sequence[process.InteropNode]) -> dict[str, list[int]]:
        """What was acknowledged and is not there; told once."""
        view, found = nodes[0].view(), {}
        for key, acks in self.acks.items():
            wanted = set(acks)
            owner = next(n for n in nodes if owns(view[n.id], slot_of(key)))
            held = set(map(int, owner.call("LRANGE", key, 0, -1)))
            if wanted - held:
                found[f"{key} (slot {slot_of(key)}, {owner.name})"] = sorted(wanted - held)
                acks -= wanted - held
        return found
