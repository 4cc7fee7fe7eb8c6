"""Programs that register services, and programs that read them."""
import signal
import socket
import time

from lib.discovery_case import answers
from stage import program
from traffic import beside

PORT = 8080


def register(node, name, checked_port=PORT):
    node.api.register(Name=name, Port=PORT,
                      Check={"TCP": f"127.0.0.1:{checked_port}", "Interval": "1s"})


def await_status(stage, node, name, status):
    stage.wait(lambda: node.api.health(name) == {name: ["passing", status]})


def listen(stage, port=PORT):
    return stage.enterContext(socket.create_server(("127.0.0.1", port), backlog=512))


def count_missing(stage, node, *names):
    stage.fault("deleted registrations", len({*names} - {*node.api.get("agent/services")}))


@program
def a_server_that_registers_at_each_start(stage):
    node, listener = stage.agent(), listen(stage)
    register(node, "provisioned")
    register(node, "own")
    await_status(stage, node, "provisioned", "passing")
    node.api.put("service/deregister/own")
    listener.close()
    await_status(stage, node, "provisioned", "critical")
    register(node, "own")
    count_missing(stage, node, "provisioned", "own")


@program
def a_proxy_that_gains_a_site(stage):
    node, _, shop = stage.agent(), listen(stage), listen(stage, PORT + 1)
    register(node, "blog")
    register(node, "shop", PORT + 1)
    await_status(stage, node, "shop", "passing")
    shop.close()
    await_status(stage, node, "shop", "critical")
    register(node, "wiki")
    count_missing(stage, node, "blog", "shop", "wiki")


@program
def a_dns_reader_across_a_restart(stage):
    node, _ = stage.agent(), listen(stage)
    register(node, "web")
    await_status(stage, node, "web", "passing")
    stage.answer("before", answers(node, "web.service.hearsay"))
    node.stop(signal.SIGUSR2)
    began = time.monotonic()
    node.start()
    stage.answer("after", stage.wait(lambda: answers(node, "web.service.hearsay")))
    stage.figure("first answer, ms", 1000 * (time.monotonic() - began), 300)


@program
def consul_readers(stage):
    """A poller, and a blocking query that a registration ends."""
    node, times, changed = stage.agent(), [], []
    for i in range(30):
        node.api.register(Name="web", ID=f"web{i:02}", Port=9000 + i, Tags=["a", "b"])
    for _ in range(200):
        began = time.monotonic()
        index, entries = node.api.indexed("health/service/web?passing")
        times.append(time.monotonic() - began)
    stage.answer("instances", len(entries))
    stage.answer("fields", sorted(entries[0]["Service"]))
    stage.delays(times)
    waiter = beside(lambda: changed.extend(node.api.get(f"health/service/web?index={index}")))
    node.api.register(Name="web", ID="new", Port=8999)
    waiter.join()
    stage.answer("instances after the change", len(changed))
