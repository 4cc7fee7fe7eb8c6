# test: group=waiting load=10 jobs=rest
"""Emulated members publish through a fleet member, and the tool checks what the member relays."""
import contextlib
import json
import socket
import socketserver
import struct
import subprocess
import threading

import lib
from hosts import BUILD, HEARSAYD, BenchCase

FLEET = ("--fleet", "test", "--cluster-node-timeout", 2000)
RELAY = ("--mode", "fleet", "--rate", 500, "--duration", "1s")
RUN_TYPE, RUN_FIRST, HIT = 0x6875, 32, 100


class Tamperer(socketserver.ThreadingTCPServer):
    """A proxy for the target's bus. Once, it replaces two consecutive runs on one link."""
    daemon_threads = True

    def __init__(self, bus_port, replace):
        super().__init__(("127.0.0.1", 0), None)
        self.bus_port, self.replace, self.unused = bus_port, replace, threading.Semaphore()
        self.messages_n = 0  # of the first replaced run

    def finish_request(self, request, client_address):
        with socket.create_connection(("127.0.0.1", self.bus_port), None,
                                      (client_address[0], 0)) as bus:
            threading.Thread(target=self.pass_back, args=(bus, request), daemon=True).start()
            with contextlib.suppress(OSError):
                while data := request.recv(1 << 16):
                    bus.sendall(data)
                bus.shutdown(socket.SHUT_RDWR)

    def pass_back(self, bus, member):
        held = None
        with contextlib.suppress(OSError), bus.makefile("rb") as frames:
            while start := frames.read(8):
                frame = start + frames.read(int.from_bytes(start[4:]) - 8)
                if int.from_bytes(frame[12:14]) & 0x7fff != RUN_TYPE:
                    member.sendall(frame)
                    continue
                first, count = struct.unpack_from(">QH", frame, RUN_FIRST)
                if held is not None:
                    frame, held = self.replace(held, frame), None
                elif first >= HIT and self.unused.acquire(blocking=False):
                    frame, held, self.messages_n = b"", frame, count
                if frame is None:
                    break
                member.sendall(frame)
            member.shutdown(socket.SHUT_RDWR)


class Relay(BenchCase):
    def test_every_message_reaches_every_child_with_a_key_while_members_change(self):
        key = self.directory() / "key"
        key.touch(mode=0o600)
        key.write_text(subprocess.check_output([BUILD / "hearsayctl", "keygen"], text=True))
        node = self.node(HEARSAYD, *FLEET, "--cluster-key-file", key, is_local=True)
        run = self.measure(node.target, *RELAY, "--cluster-key-file", key, "--publishers", 4,
                           "--payload", 20000, "--idle-streams", 300, "--churn", 50)
        self.assertEqual((run["lost"], run["out_of_order"], run["wrong_answers"]), (0, 0, 0))
        self.assertEqual(run["relayed"], run["published"])
        self.assertGreater(run["relayed"] + run["unsent"], 450)
        self.assertGreater(run["bus_bytes_from_target_per_s"], 2 * run["bytes_to_target_per_s"])
        self.assertTrue(0 < run["relay_p50_us"] <= run["relay_p99_us"], run)
        self.assertGreater(run["cpu_per_message_us"], 0)
        self.assert_fresh(node)

    def test_all_members_publish_at_the_planned_rate(self):
        node = self.node(HEARSAYD, *FLEET, is_local=True)
        run = self.measure(node.target, *RELAY, "--peers", 1200, "--publishers", 1200,
                           "--rate", 1500)
        self.assertEqual((run["lost"], run["out_of_order"], run["unsent"]), (0, 0, 0))
        self.assertEqual(run["relayed"], run["published"])
        self.assertGreater(run["relayed"], 1200)

    def test_a_rate_beyond_the_send_window_is_unsent_and_not_lost(self):
        node = self.node(HEARSAYD, *FLEET, is_local=True)
        run = self.measure(node.target, *RELAY, "--rate", 100000000, "--payload", 1000,
                           "--duration", "300ms", "--clients", 2, "--window", 2)
        self.assertIn("fleet mode ignores --window, --clients.", run["text"])
        self.assertEqual((run["lost"], run["out_of_order"], run["changes"]), (0, 0, 0))
        self.assertGreater(run["relayed"], 0)
        self.assertGreater(run["unsent"], run["relayed"])

    def tampered(self, replace, status, text=""):
        """The figures of a run through a Tamperer, and the messages in the first replaced run."""
        node, path = self.node(HEARSAYD, *FLEET, is_local=True), self.directory() / "json"
        proxy = self.enterContext(Tamperer(node.port + 10000, replace))
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        self.finish(self.start(node.target, *RELAY, "--bus-port", proxy.server_address[1],
                               "--json", path), status, text)
        self.assertGreater(proxy.messages_n, 0)
        return json.loads(path.read_text()), proxy.messages_n

    def test_a_dropped_run_is_lost(self):
        run, count = self.tampered(lambda _, second: second, 1, "lost or reordered")
        self.assertEqual((run["lost"], run["out_of_order"]), (count, 0))
        self.assertEqual(run["relayed"], run["published"] - count)

    def test_swapped_runs_are_out_of_order(self):
        run, count = self.tampered(lambda first, second: second + first, 1, "lost or reordered")
        self.assertEqual((run["lost"], run["out_of_order"]), (0, count))

    def test_a_changed_message_is_a_wrong_reply(self):
        run, _ = self.tampered(lambda first, second: first[:-1] + b"?" + second, 1,
                               "another content")
        self.assertEqual((run["lost"], run["out_of_order"], run["wrong_answers"]), (0, 0, 1))

    def test_a_child_whose_link_breaks_gets_the_missed_messages_again(self):
        run, _ = self.tampered(lambda *_: None, 0)
        self.assertEqual((run["lost"], run["out_of_order"]), (0, 0))
        self.assertEqual(run["relayed"], run["published"])


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=3)
