"""Real hearsayd and Redis processes, scripted servers, and a way to run hearsayctl on them."""
import json
import os
import subprocess

import lib
from lib import BUILD, ROOT, free_port  # noqa: F401

ENV = {k: v for k, v in os.environ.items()
       if k not in ("HEARSAY_ADDR", "REDISCLI_AUTH", "NO_COLOR")}


def command(port, *words):
    """port None: without -p."""
    return [str(word) for word in (lib.CTL, *(("-p", port) if port else ()), *words)]


def ctl(port, *words, stdin="", **env):
    return subprocess.run(command(port, *words), input=stdin, capture_output=True, text=True,
                          env={**ENV, **env}, timeout=200, check=False)


def report(port, *words):
    done = ctl(port, "--json", *words)
    result = json.loads(done.stdout)
    assert result["ok"] == (done.returncode == 0), done
    return result


def until(condition):
    return lib.wait_until(condition, 60)


def encode(value):
    if isinstance(value, dict):
        value = [item for pair in value.items() for item in pair]
    if isinstance(value, list):
        return b"*%d\r\n" % len(value) + b"".join(map(encode, value))
    if isinstance(value, int):
        return b":%d\r\n" % value
    data = value.encode() if isinstance(value, str) else value
    return b"$%d\r\n%s\r\n" % (len(data), data)


class CtlNode(lib.Server):
    def __init__(self, program, host, options):
        super().__init__(os.path.basename(program))
        self.host, self.address = host, f"{host}:{self.port}"
        self.args = [program, "--port", self.port, "--bind", host, "--dir", self.dir,
                     "--cluster-enabled", "yes", "--cluster-announce-ip", host,
                     "--cluster-node-timeout", 3000, *options]


class CtlCase(lib.Case):
    def node(self, *options, host="127.0.0.1", program=lib.HEARSAYD):
        return self.keep(CtlNode(program, host, options)).start()

    def redis(self):
        return self.node("--save", "", "--repl-diskless-sync-delay", 0, program=lib.REDIS)

    def joined(self, n):
        first = self.node()
        return [first] + [self.node("--join", first.address) for _ in range(n - 1)]

    def expect(self, done, status, text=""):
        self.assertEqual(done.returncode, status, done)
        self.assertIn(text, done.stdout + done.stderr)
        return done.stdout
