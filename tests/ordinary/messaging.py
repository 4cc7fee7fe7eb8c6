"""Programs that publish and subscribe on a fleet."""
import itertools
import select
import signal
import time

import redis

from lib.resp import encode
from stage import program
from traffic import Reader, beside, paced, publish, report


def call_and_reply(stage, events_per_s):
    """One caller and one server, both with redis-py."""
    near, far = (stage.enterContext(redis.Redis(port=node.port)) for node in stage.fleet(2))
    replies, requests = (stage.enterContext(c.pubsub(ignore_subscribe_messages=True))
                         for c in (near, far))
    replies.subscribe("reply")
    requests.subscribe("request")
    replies.get_message(timeout=5)
    requests.get_message(timeout=5)

    def serve():
        for request in itertools.islice(requests.listen(), 300):
            far.publish("reply", request["data"])

    threads, times, wrong_n = [beside(serve)], [], 0
    if events_per_s:
        threads += [beside(publish, stage.client(node), "events", events_per_s, 2.5)
                    for node in stage.kept]
        time.sleep(0.3)
    for number, answer in zip(range(300), itertools.repeat(replies.listen())):
        began = time.monotonic()
        near.publish("request", number)
        wrong_n += int(next(answer)["data"]) != number
        times.append(time.monotonic() - began)
    for thread in threads:
        thread.join()
    stage.fault("wrong replies", wrong_n)
    stage.delays(times)


@program
def lone_caller(stage):
    call_and_reply(stage, 0)


@program
def calls_beside_a_stream(stage):
    call_and_reply(stage, 300)


@program
def invalidation_before_a_call(stage):
    """A writer publishes an invalidation, and calls the cache's host 2 ms later."""
    near, far = stage.fleet(2)
    writer, cache = stage.client(near), stage.subscriber(far, "keys").sock
    wire_n, received_n, stale_n = len(encode("message", "keys", "key")), 0, 0
    for sent_n in range(1, 501):
        writer.call("PUBLISH", "keys", "key")
        time.sleep(0.002)
        if select.select([cache], [], [], 0)[0]:
            received_n += len(cache.recv(65536))
        stale_n += received_n < sent_n * wire_n
    stage.figure("calls that come first, %", stale_n / 5, 5)


def stream(stage, members_n, rate, seconds, size=100):
    nodes = stage.fleet(members_n)
    readers = [Reader(stage.subscriber(node, "c"), rate * seconds) for node in nodes[1:]]
    publish(stage.client(nodes[0]), "c", rate, seconds, size)
    report(stage, readers)


@program
def occasional_messages(stage):
    stream(stage, 4, 50, 2)


@program
def steady_stream(stage):
    stream(stage, 3, 1000, 2)


@program
def large_messages(stage):
    stream(stage, 3, 25, 2, 500_000)


@program
def every_member_publishes(stage):
    nodes = stage.fleet(12)
    readers = [Reader(stage.subscriber(node, "c"), 20 * len(nodes)) for node in nodes[:3]]
    for node in nodes:
        beside(publish, stage.client(node), "c", 10, 2)
    report(stage, readers, is_ordered=False)


@program
def many_subscribers(stage):
    node, = stage.fleet(1)
    clients = [stage.subscriber(node, "c") for _ in range(500)]
    publisher = stage.client(node)
    stage.answer("receivers", {publisher.call("PUBLISH", "c", i) for i in paced(50, 1)})
    stage.fault("readers out of order", sum(
        [int(client.read()[2]) for _ in range(50)] != [*range(50)] for client in clients))


@program
def a_pattern_per_document(stage):
    node, = stage.fleet(1)
    client = stage.enterContext(redis.Redis(port=node.port))
    inbox = stage.enterContext(client.pubsub(ignore_subscribe_messages=True))
    inbox.psubscribe("doc:*:title", *(f"doc:{i}:*" for i in range(2000)), "*:title")
    stage.wait(lambda: client.pubsub_numpat() == 2002)
    stage.answer("receivers", {client.publish(f"doc:{i}:title", i) for i in range(2000)})
    stage.answer("order of matches", [message["pattern"].decode()[:6] for message in
                                      itertools.islice(inbox.listen(), 3)])


@program
def asks(stage):
    nodes = stage.fleet(3)
    for node in nodes:
        stage.subscriber(node, "c")
    asker, times = stage.client(nodes[0]), []
    stage.wait(lambda: isinstance(nodes[0].text("HEARSAY", "SERVICES"), list))
    for _ in range(50):
        began = time.monotonic()
        reply = asker.call("HEARSAY", "ASK", "c", "m")
        times.append(time.monotonic() - began)
    stage.answer("fields", reply[::2])
    stage.delays(times)


@program
def a_publisher_that_restarts(stage):
    near, far = stage.fleet(2)
    reader = Reader(stage.subscriber(far, "c"), 200)
    for _ in range(2):
        publish(stage.client(near), "c", 500, 0.2)
        stage.answer("exit code", near.stop(signal.SIGUSR2))
        stage.settle([near.start(), far])
    report(stage, [reader], is_ordered=False)
