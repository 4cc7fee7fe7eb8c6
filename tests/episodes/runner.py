"""Plays both sides of episodes at the same time, each in a process and a network of its own."""
import concurrent.futures
import os
import pathlib
import pickle
import subprocess
import sys
import tempfile
import typing
from subprocess import PIPE

import judge
import measure
from episode import Episode, Setup
from judge import Judgement
from measure import Figures
from record import Failure, Record
from stage import lib

SIDE_S = 600  # the most that one side may take
PLAY = pathlib.Path(__file__).with_name("play.py")


class Outcome(typing.NamedTuple):
    episode: Episode
    judgement: Judgement
    figures: typing.Sequence[Figures] = ()  # with hearsay, then the control; none after an error
    records: typing.Sequence[Record] = ()


class Runner:
    def __init__(self, setup: Setup) -> None:
        self.setup = setup
        self._sides: typing.Set["subprocess.Popen[bytes]"] = set()

    def play_all(self, episodes: typing.Iterable[Episode], jobs: int) -> typing.Iterator[Outcome]:
        """Yields the outcomes as the episodes end."""
        pool = concurrent.futures.ThreadPoolExecutor(jobs)
        try:
            for done in concurrent.futures.as_completed(
                    [pool.submit(self.play, episode) for episode in episodes]):
                yield done.result()
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
            for side in list(self._sides):
                side.kill()

    def play(self, episode: Episode) -> Outcome:
        with concurrent.futures.ThreadPoolExecutor(2) as sides:
            records = list(sides.map(self._play_side, (episode, episode), (True, False)))
        for record in records:
            if isinstance(record, Failure):
                return Outcome(episode, judge.judge_failure(record))
        figures = [measure.measure(record) for record in records]
        return Outcome(episode, judge.judge(episode, self.setup, *figures), figures, records)

    def _play_side(self, episode: Episode, with_hearsay: bool) -> typing.Union[Record, Failure]:
        scratch = tempfile.TemporaryDirectory(prefix="episode-", ignore_cleanup_errors=True)
        env = {**os.environ, "TMPDIR": scratch.name, "HS_REDIS_SERVER": self.setup.server}
        # Linux may share the CPUs between sessions. All sides in one session would then get no
        # more time than a single compiler in another.
        with scratch, lib.spawn(sys.executable, PLAY, inside=lib.own_network(), env=env,
                                start_new_session=True, stdin=PIPE, stdout=PIPE,
                                stderr=PIPE) as side:
            self._sides.add(side)
            try:
                result, errors = side.communicate(
                    pickle.dumps((episode, self.setup, with_hearsay)), SIDE_S)
            except subprocess.TimeoutExpired:
                side.kill()
                return Failure(f"a side did not finish within {SIDE_S} s")
            finally:
                self._sides.remove(side)
        if side.returncode != 0:
            return Failure(f"a side ended with status {side.returncode}: {errors.decode()}")
        return pickle.loads(result)
