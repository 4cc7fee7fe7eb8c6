"""Publishers and readers that run beside a program."""
import contextlib
import threading
import time


def paced(rate, seconds):
    """Yields the numbers of a steady stream, each at its time."""
    began = time.monotonic()
    for number in range(int(rate * seconds)):
        time.sleep(max(0, began + number / rate - time.monotonic()))
        yield number


def beside(function, *args):
    thread = threading.Thread(target=function, args=args, daemon=True)
    thread.start()
    return thread


def publish(client, channel, rate, seconds, size=100):
    """Each message has its number and its time."""
    for number in paced(rate, seconds):
        client.call("PUBLISH", channel, f"{number} {time.monotonic()} ".ljust(size))


class Reader:
    """Reads that many messages of publish(), or until the connection ends or falls silent."""

    def __init__(self, client, expected_n):
        self.numbers, self.delays, self.expected_n = [], [], expected_n
        client.sock.settimeout(5)
        self.thread = beside(self.read, client)

    def read(self, client):
        with contextlib.suppress(OSError):
            while len(self.numbers) < self.expected_n:
                number, sent = client.read()[-1].split()
                self.numbers.append(int(number))
                self.delays.append(time.monotonic() - float(sent))


def report(stage, readers, is_ordered=True):
    for reader in readers:
        reader.thread.join()
    stage.fault("lost messages", sum(r.expected_n - len(r.numbers) for r in readers))
    if is_ordered:
        stage.fault("readers out of order", sum(r.numbers != sorted(r.numbers) for r in readers))
    if delays := [delay for reader in readers for delay in reader.delays]:
        stage.delays(delays)
