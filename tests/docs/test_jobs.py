#!/usr/bin/env python3
# test: group=waiting load=30 jobs=rest
"""The guide to joining servers, and the broadcast guide's subscriber, work as printed.

on_hosts.py runs the jobs that need systemd.
"""
import re
import signal
import sys

import lib
from lib.fleet_case import FleetCase, join
from pages import ON_PATH, PageCase, guide

# A cluster of three servers with their own CA and a password, the first at 10.0.0.1:6379.
SERVERS = """```sh
ip address add 10.0.0.1/32 dev lo
new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"
$new -subj /CN=ca -keyout ca.key -out ca.crt
$new -subj /CN=server -keyout server.key -out server.crt -CA ca.crt -CAkey ca.key
export REDISCLI_AUTH='two words'
cli="redis-cli -h 10.0.0.1 --tls --cacert ca.crt --cert server.crt --key server.key"
for port in 6379 6380 6381; do
  mkdir $port
  SERVER --port 0 --tls-port $port --tls-cluster yes --tls-cert-file "$PWD/server.crt" \\
      --tls-key-file "$PWD/server.key" --tls-ca-cert-file "$PWD/ca.crt" --cluster-enabled yes \\
      --requirepass "$REDISCLI_AUTH" --cluster-node-timeout 5000 --dir $port --save "" >/dev/null &
  until $cli -p $port ping; do sleep 0.1; done
done
$cli --cluster create 10.0.0.1:{6379..6381} --cluster-yes
```
""".replace("SERVER", lib.REDIS)
ALL_LIST_THE_MEMBER = """```sh
for port in 6379 6380 6381; do
  until [[ $($cli -p $port cluster nodes) = *@17390* ]]; do sleep 0.1; done
done
```
"""
NONE_LISTS_THE_MEMBER = """```sh
for port in 6379 6380 6381; do [[ $($cli -p $port cluster nodes) != *@17390* ]] || exit 1; done
kill $(jobs -p)
```
"""

# Runs the subscriber with a cache that prints what it is told.
RECORDING = """
class Cache:
    def clear(self): print("clear", flush=True)
    def pop(self, key, _): print("pop", key.decode(), flush=True)
"""


class Join(PageCase):
    def test_a_member_joins_and_leaves_servers_with_tls_and_a_password(self):
        steps, mark, undo = guide("join").partition("## Undo")
        self.check(ON_PATH + SERVERS + steps + ALL_LIST_THE_MEMBER + mark + undo
                   + NONE_LISTS_THE_MEMBER)


class Subscriber(FleetCase):
    def subscribe(self, port):
        """Returns a function that gives the calls to the cache so far."""
        code = re.search(r"^```python\n(.*?)^```", guide("broadcast"), re.M | re.S)[1]
        self.assertEqual((code.count("cache = {}"), code.count("port=7380")), (1, 1))
        code = code.replace("cache = {}", "cache = Cache()").replace("port=7380", f"port={port}")
        log = self.directory() / "calls"
        with log.open("w") as out:
            self.spawn(sys.executable, "-c", RECORDING + code, stdout=out)
        return lambda: log.read_text().splitlines()

    def test_the_cache_follows_a_planned_restart_and_a_crash_of_its_member(self):
        publisher, = self.cluster(1, "--fleet", "prod")
        member = self.node("--fleet", "prod", *join(publisher)).start()
        calls = self.subscribe(member.port)

        def is_invalidated(key):
            publisher.call("PUBLISH", "invalidate", key)
            return f"pop {key}" in calls()

        self.wait(lambda: is_invalidated("first"))
        for how in signal.SIGUSR2, signal.SIGKILL:
            before = len(calls())
            member.stop(how)
            self.wait(lambda n=before: "clear" in calls()[n:])  # while the member is down
            member.start()
            self.wait(lambda key=how.name: is_invalidated(key))


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
