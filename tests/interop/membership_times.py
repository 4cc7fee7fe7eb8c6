#!/usr/bin/env python3
"""membership_times.py NODES [ROUNDS] - how fast news reaches all nodes of a cluster without slots.

Starts NODES hearsayd processes with default settings in a private network namespace. Each round
changes a tag of one node and kills another node. A time ends when the last node has sent its event
to a subscriber.
"""
import pathlib
import selectors
import statistics
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import lib  # noqa: E402  (after the path it is found on)

NODE_TIMEOUT_MS, PAUSE_S, DEADLINE_S = 15000, 0.5, 120


def time_until_all_tell(nodes, event, about, action):
    with selectors.DefaultSelector() as waiting:
        for node in nodes:
            client = node.client()
            client.call("SUBSCRIBE", f"__hearsay__:{event}")
            waiting.register(client.sock, selectors.EVENT_READ, client)
        time.sleep(PAUSE_S)
        start, told = time.monotonic(), []
        action()
        while waiting.get_map():
            ready = waiting.select(DEADLINE_S)
            assert ready, f"{len(waiting.get_map())} nodes sent no {event}"
            for key, _ in ready:
                assert about.id.encode() in key.fileobj.recv(65536), f"{event} of another node"
                told.append(waiting.unregister(key.fileobj).data)
        seconds = time.monotonic() - start
    for client in told:
        client.close()
    return seconds


def main(n, rounds=5):
    with lib.Run() as run:
        nodes = [lib.process.Hearsay(f"n{i}", NODE_TIMEOUT_MS, port=7000 + i,
                                     conf={"join": "127.0.0.1:7000", "loglevel": "notice",
                                           "cluster-announce-tag": "service web"})
                 for i in range(n)]
        run.owned_nodes += nodes
        for node in nodes:
            node.start()
        for node in nodes:
            lib.wait_until(lambda: node.call("HEARSAY", "MEMBERS", "TAG", "service", "web", "STATE",
                                             "ok")[n - 1:], DEADLINE_S, "all know all")
        time.sleep(5)  # the epoch collisions of the new masters end
        tags = [time_until_all_tell(nodes, "+tags", x,
                                    lambda: x.call("HEARSAY", "TAG", "SET", "v", 2))
                for x in nodes[1:rounds + 1]]
        kills = [time_until_all_tell(nodes[:-k], "+fail", nodes[-k], nodes[-k].kill)
                 for k in range(1, rounds + 1)]
    for what, times in (("a changed tag", tags), ("a killed member", kills)):
        print(f"{what}, {n} nodes: median {statistics.median(times):.3f} s, "
              f"longest {max(times):.3f} s")


if __name__ == "__main__":
    lib.alone()
    main(*map(int, sys.argv[1:]))
