#!/usr/bin/env python3
"""Real client libraries get nothing but the URL of a fleet member, with a database number.
Run by `tools/dev clients`; HS_NODE_MODULES is a directory where npm has installed its clients."""
import os
import subprocess

import lib
from lib.fleet_case import FleetCase

NODE = ("node", "-e")
# Each program publishes "hello" on the channel "news". URL stands for the member's URL.
PUBLISHERS = {
    "ioredis": (*NODE, "const c = new (require('ioredis'))('URL');"
                       "c.publish('news', 'hello').then(() => c.quit())"),
    "ioredis 6": (*NODE, "const c = new (require('ioredis6'))('URL');"
                         "c.publish('news', 'hello').then(() => c.quit())"),
    "node-redis": (*NODE, "require('redis').createClient({url: 'URL'}).connect()"
                          ".then(c => c.publish('news', 'hello').then(() => c.quit()))"),
    "redis-py": ("/usr/bin/python3", "-c",
                 "import redis; redis.from_url('URL').publish('news', 'hello')"),
    "redis-rb": ("ruby", "-rredis", "-e", "Redis.new(url: 'URL').publish('news', 'hello')"),
    "Predis": ("php", "-r", "require 'Predis/autoload.php';"
                            "(new Predis\\Client('URL'))->publish('news', 'hello');"),
    "redis-cli": ("redis-cli", "-u", "URL", "publish", "news", "hello"),
    "phpredis": ("php", "-r", "$u = parse_url('URL'); $c = new Redis();"
                              "$c->connect($u['host'], $u['port']);"
                              "$c->select((int)substr($u['path'], 1)) or exit(1);"
                              "$c->publish('news', 'hello');"),
}
# Action Cable subscribes through its Redis adapter, and prints the first message.
CABLE = """
require 'active_support/all'
require 'action_cable'
require 'action_cable/subscription_adapter/redis'
$stdout.sync = true
server = ActionCable::Server::Base.new(config: ActionCable::Server::Configuration.new)
server.config.cable = {url: 'URL'}.with_indifferent_access
server.config.logger = Logger.new($stderr)
messages = Queue.new
ActionCable::SubscriptionAdapter::Redis.new(server).subscribe(
  'news', ->(message) { messages << message }, -> { puts 'subscribed' })
puts messages.pop
"""
SCRIPT = ("php", "-r", "$u = parse_url('URL'); $c = new Redis();"
                       "$c->connect($u['host'], $u['port']);"
                       "try { $c->eval('return 1'); } catch (RedisException $e) { exit(0); }"
                       "exit(1);")


class PlainClients(FleetCase):
    def run_client(self, words, node):
        url = f"redis://127.0.0.1:{node.port}/1"
        done = subprocess.run([word.replace("URL", url) for word in words], text=True, timeout=60,
                              cwd=os.environ["HS_NODE_MODULES"], capture_output=True, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)

    def test_each_library_publishes_to_another_member(self):
        near, far = self.cluster(2, "--fleet", "test")
        inbox = self.enterContext(far.client())
        inbox.call("SUBSCRIBE", "news")
        for name, words in PUBLISHERS.items():
            with self.subTest(name):
                self.run_client(words, near)
                self.assertEqual(inbox.read(), ["message", "news", "hello"])

    def test_action_cable_gets_a_message_from_another_member(self):
        near, far = self.cluster(2, "--fleet", "test")
        cable = self.spawn("ruby", "-e", CABLE.replace("URL", f"redis://127.0.0.1:{near.port}/1"),
                           stdout=subprocess.PIPE, text=True)
        self.assertEqual(cable.stdout.readline(), "subscribed\n")
        far.call("PUBLISH", "news", "hello")
        self.assertEqual(cable.communicate(timeout=60)[0], "hello\n")

    def test_phpredis_raises_the_refusal_of_a_script(self):
        self.run_client(SCRIPT, self.node("--fleet", "test").start())


if __name__ == "__main__":
    lib.main()
