#!/usr/bin/env python3
# test: group=waiting load=30 jobs=rest
"""The guides to joining and guarding servers, and the sample subscriber, work as printed.

on_hosts.py runs the jobs that need systemd.
"""
import re
import signal
import sys

import lib
from lib.fleet_case import FleetCase, join
from pages import ON_PATH, PageCase, configuration, guide, section, shell

# A cluster of three servers with their own CA and a password, the first at 10.0.0.1:6379.
SERVERS = """```sh
ip address replace 10.0.0.1/32 dev lo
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

# Six servers with a password on 10.0.0.1 to 10.0.0.6, and a guard on each of 10.0.1.1 to 10.0.1.3.
GUARDED_SERVERS = """
export REDISCLI_AUTH=SERVERS_PASSWORD
for ip in 10.0.0.{1..6}; do
  ip address replace $ip/32 dev lo; mkdir $ip
  SERVER --bind $ip --bind-source-addr $ip --cluster-enabled yes --dir $ip --save "" \\
      --requirepass $REDISCLI_AUTH --masterauth $REDISCLI_AUTH >/dev/null &
  until redis-cli -h $ip ping; do sleep 0.1; done
done
redis-cli --cluster create 10.0.0.{1..6}:6379 --cluster-replicas 1 --cluster-yes
export REDISCLI_AUTH=GUARDS_PASSWORD
(umask 077; hearsayctl keygen > guards.key)
for i in 1 2 3; do
  ip address replace 10.0.1.$i/32 dev lo; mkdir $i
  sed "s/^guard-zone a/guard-zone $i/; s,/etc/hearsay,$PWD," guard.conf > $i/guard.conf
  hearsayd $i/guard.conf --bind 10.0.1.$i --bind-source-addr 10.0.1.$i --dir $i --pidfile pid \\
      --daemonize yes
done
check="hearsayctl -h 10.0.1.1 -p 7379 check"
until [[ $($check | grep BAD) =~ ^[^$'\\n']*observe[^$'\\n']*$ ]]; do sleep 0.2; done
sed -i 's/^guard observe/guard yes/' [123]/guard.conf
kill -HUP $(cat [123]/pid)
until $check; do sleep 0.2; done
hearsayctl -h 10.0.1.1 -p 7379 keys --expect guards.key
kill $(cat [123]/pid) $(jobs -p)
""".replace("SERVER ", f"{lib.REDIS} ")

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


class Guards(PageCase):
    def test_guards_observe_and_then_protect_servers_with_a_password(self):
        (self.home / "guard.conf").write_text(
            configuration(section(guide("failover-guards"), "Steps")))
        self.check(ON_PATH + shell(GUARDED_SERVERS))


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
