"""Clients that pause, read large replies, or are far away."""
import contextlib
import time

from lib.resp import encode
from stage import program
from traffic import Reader, beside, publish, report

PAUSE_S = 1.5


def count_whole(client, expected_n):
    """The number of replies that arrive before the connection ends."""
    n = 0
    with contextlib.suppress(OSError):
        while n < expected_n:
            client.read()
            n += 1
    return n


@program
def paused_subscribers(stage):
    node, = stage.fleet(1)
    clients, job = [stage.subscriber(node, i) for i in range(50)], stage.client(node)
    for _ in range(30):
        job.send(b"".join(encode("PUBLISH", i, "x" * 50_000) for i in range(50)))
        count_whole(job, 50)
    time.sleep(PAUSE_S)
    received = [count_whole(client, 30) for client in clients]
    stage.fault("closed connections", sum(n < 30 for n in received))
    stage.fault("lost messages", 50 * 30 - sum(received))


@program
def late_readers(stage):
    node, = stage.fleet(1)
    clients = [stage.client(node) for _ in range(60)]
    for client in clients:
        client.send(encode("ECHO", "x" * 1_500_000))
    time.sleep(PAUSE_S)
    stage.fault("closed connections", sum(1 - count_whole(client, 1) for client in clients))


@program
def a_lagging_subscriber_at_a_stop(stage):
    node, _ = stage.fleet(2)
    inbox, job = stage.subscriber(node, "c"), stage.client(node)
    for _ in range(50):
        job.call("PUBLISH", "c", "x" * 20_000)
    began = time.monotonic()
    stage.answer("exit code", node.stop())
    stage.figure("stop, ms", 1000 * (time.monotonic() - began), 200)
    stage.fault("lost messages", 50 - count_whole(inbox, 50))


@program
def a_connection_per_command(stage):
    node, = stage.fleet(1)
    times = []
    for _ in range(1000):
        began = time.monotonic()
        reply = node.call("PUBLISH", "c", "m")
        times.append(time.monotonic() - began)
    stage.answer("reply", reply)
    stage.delays(times)


@program
def a_distant_subscriber_beside_light_publishers(stage):
    here, there = stage.sites(40)
    node = stage.member(here)
    light = [beside(publish, stage.client(node, there), "light", 20, 4, 1500) for _ in range(20)]
    time.sleep(1.5)
    reader = Reader(stage.subscriber(node, "c", there), 250)
    publish(stage.client(node), "c", 100, 2.5, 50_000)
    report(stage, [reader])
    for thread in light:
        thread.join()


@program
def distant_uploads(stage):
    here, there = stage.sites(20)
    node, times = stage.member(here), []

    def upload(client, delay_s):
        time.sleep(delay_s)
        for round_n in range(3):
            began = time.monotonic()
            client.call("PUBLISH", "c", "x" * 300_000)
            times.extend([time.monotonic() - began] * (round_n > 0))
            time.sleep(1.2)

    for thread in [beside(upload, stage.client(node, there), i / 16) for i in range(20)]:
        thread.join()
    stage.fault("failed uploads", 40 - len(times))
    stage.delays(times)


@program
def a_stream_between_zones(stage):
    """Long enough for a stall that comes every 10 s."""
    near, far = nodes = [stage.member(host, "--availability-zone", zone, "--join", "10.0.0.1")
                         for host, zone in zip(stage.sites(80), "ab")]
    stage.settle(nodes)
    publisher = stage.client(near)
    publish(publisher, "warm-up", 100, 2, 5000)
    reader = Reader(stage.subscriber(far, "c"), 1200)
    publish(publisher, "c", 100, 12, 5000)
    report(stage, [reader])
