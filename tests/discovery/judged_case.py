"""Plays faults on a FaultyFleet, while a judge checks each member's DNS answers."""
import heapq
import itertools
import pathlib
import subprocess
import tempfile
import time

import lib
from faulty_fleet import A, DATABASES, DB_PORT, HOLD_S, JOB_PORTS, PERMANENT, SRV, FaultyFleet
from lib.discovery_case import CTL, WEB, WEB_PORT, DiscoveryCase
from promises import Judge

SAMPLE_S = 0.5
SERVICES = {  # the name, and whether it selects an instance
    WEB: lambda _, port: port == WEB_PORT,
    "job.service.hearsay": lambda _, port: port in JOB_PORTS,
    "db.service.hearsay": lambda _, port: port == DB_PORT,
    "primary.db.service.hearsay": lambda i, port: port == DB_PORT and DATABASES[i] == "primary",
}


def lane(rng, *faults):
    """One fault after another. Each kind occurs once before any repeats."""
    while True:
        for fault in rng.sample(faults, len(faults)):
            yield from fault(rng)


class JudgedCase(DiscoveryCase):
    def create_fleet(self, binaries):
        self.began_at, self.lines, self.broken = time.monotonic(), [], {}
        self.judges, self.with_list, self.answers_n, self.hosts_of = {}, set(), 0, {}
        key = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "fleet.key")
        key.touch(0o600)
        key.write_bytes(subprocess.check_output([CTL, "keygen"]))
        self.fleet = FaultyFleet(self, key, binaries, self.tell)

    def tell(self, text):
        self.lines.append(f"{time.monotonic() - self.began_at:6.1f} s  {text}")

    def report(self, i, name, problems):
        """The time line gets the first of each series of violations."""
        for problem in problems:
            series, now = (i, name, problem.partition(":")[0]), time.monotonic()
            if now - self.broken.get(series, -HOLD_S) > 5:
                self.tell(f"BROKEN at member {i}, {name}: {problem}")
            self.broken[series] = now

    def resolve(self, machine, name, records):
        """The instances behind SRV records. A target may leave between two queries, but a target
        that is listed before and after its own query must resolve."""
        listed = set()
        for port, target in records:
            if addresses := machine.ask(target, A):
                self.hosts_of[target] = addresses[0]
            elif (port, target) in (machine.ask(name, SRV) or []) and not machine.ask(target, A):
                self.report(machine.number, name, [f"Closed: {target} has no address"])
            if target in self.hosts_of:
                listed.add((self.hosts_of[target], port))
        return listed

    def query(self, machine, judge, passing):
        """Yields each name, the instances that it selects, and those listed or None."""
        for name, selects in SERVICES.items():
            records = machine.ask(name, SRV)
            yield (name, {x for x in passing if selects(*x)},
                   None if records is None else self.resolve(machine, name, records))
        hosts = machine.ask(WEB, A)
        yield (f"{WEB} A", {x for x in passing if x[1] == WEB_PORT},
               None if hosts is None else {(i, WEB_PORT) for i in hosts})
        for i in judge.lost.keys() | judge.reached:
            hosts = machine.ask(f"m{i}.node.hearsay", A)
            yield f"m{i}.node.hearsay", {(i, 0)}, None if hosts is None else {(k, 0) for k in hosts}

    def observe(self):
        """Call after each action. Port 0 stands for a member itself."""
        fleet, now = self.fleet, time.monotonic()
        passing = fleet.passing() | {(i, 0): True for i in fleet.started}
        runs = {(i, fleet.machines[i].process.pid) for i in fleet.running()}
        self.judges = {run: self.judges.get(run) or Judge(run[0], HOLD_S, now) for run in runs}
        for judge, other in itertools.permutations(self.judges.values(), 2):
            if other.host in fleet.reached_by(judge.host) - judge.reached:
                judge.meet(other)
        for (i, _), judge in self.judges.items():
            judge.observe(now, set(fleet.started), fleet.reached_by(i), passing,
                          self.with_list & set(PERMANENT))  # only those are seeds
        return passing

    def sample(self):
        passing = self.observe()
        self.with_list = set()
        for (i, _), judge in self.judges.items():
            machine = self.fleet.machines[i]
            self.assertIsNone(machine.process.poll(), f"member {i} has ended")
            machine.accept_checks()
            for name, asked, listed in self.query(machine, judge, passing):
                if listed is None:
                    self.report(i, "any name", judge.refusal())
                    continue
                self.report(i, name, judge.answer(asked, listed))
                self.with_list.add(i)
                self.answers_n += 1

    def samples(self):
        while True:
            self.sample()
            yield SAMPLE_S

    def play(self, lanes, seconds):
        """Runs the lanes side by side, until one ends or the time is over."""
        order, began_at = itertools.count(), time.monotonic()
        due = [(0, next(order), one) for one in (*lanes, self.samples())]
        for _ in lib.during(seconds):
            at, _, one = heapq.heappop(due)
            time.sleep(max(0, began_at + at - time.monotonic()))
            if (pause_s := next(one, None)) is None:
                return
            self.observe()
            began_at = max(began_at, time.monotonic() - at - SAMPLE_S)  # a stall shortens no fault
            heapq.heappush(due, (at + pause_s, next(order), one))

    def start_fleet(self):
        self.fleet.start(*PERMANENT)
        for i in PERMANENT:
            machine = self.fleet.machines[i]
            self.becomes(lambda m=machine: sorted(m.ask(WEB, A) or []), list(PERMANENT))
