"""Ensembles on this machine for benchmarks: of any build of Terrarium or of Apache ZooKeeper, with equal settings.

The benchmarks number servers from 0; the launcher in tests/support/, which runs them, numbers them from 1.
"""
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from pathlib import Path

from support import launcher

ROOT = Path(__file__).resolve().parent.parent
PATIENCE_S = 60

signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))  # and on the way out servers are stopped


def apache_command(*options: str) -> list[str]:
    """For the release in APACHE_JARS, or else Debian's. Unlike the tests, benchmarks keep the JVM's default compilers."""
    return ['java', *options, '-cp', launcher.class_path() or '', launcher.APACHE_MAIN]


def default_place() -> str:
    """A directory on a disk: /tmp is in memory on many machines."""
    return os.environ.get('BENCH_DIRECTORY') or os.environ.get('TMPDIR') or '/var/tmp'


def zxid_of(path: Path) -> int:
    return int(path.name.split('.')[1], 16)


class Ensemble:
    """Servers with fresh directories below `place`; `command` runs one when a configuration file is added.

    For a mixed ensemble, replace items of `commands`."""

    def __init__(self, command: list[str], count: int, place: str) -> None:
        self.command = command
        self.commands = [command] * count
        self.work = Path(tempfile.mkdtemp(prefix='terrarium-bench.', dir=place))
        self.servers = launcher.Ensemble(str(self.work), command[0], count, launcher.STANDARD + 'maxClientCnxns=0\n')
        self.ports = self.servers.ports[:count]

    def configure(self, i: int, lines: str) -> None:
        """Adds lines to a server's zoo.cfg."""
        self.servers.configure(i + 1, lines)

    def set_keys(self, i: int, settings: dict[str, str]) -> None:
        """Adds keys to a server's zoo.cfg, and replaces its lines with the same keys."""
        path = Path(self.servers.config(i + 1))
        lines = dict(line.split('=', 1) for line in path.read_text(encoding='ascii').split())
        path.write_text(''.join(f'{key}={value}\n' for key, value in (lines | settings).items()), encoding='ascii')

    def start(self, i: int) -> None:
        self.servers.start(i + 1, command=[*self.commands[i], self.servers.config(i + 1)])

    def process(self, i: int) -> 'subprocess.Popen[bytes]':
        return self.servers.running[i + 1]

    def start_all(self) -> None:
        self.start_group(range(len(self.ports)))

    def start_group(self, group: Iterable[int]) -> None:
        """Starts some servers, which must form a quorum with those that run, and waits until they serve."""
        for i in group:
            self.start(i)
        self.wait_served()

    def running(self) -> list[int]:
        return [server - 1 for server in sorted(self.servers.running)]

    def wait_served(self, meanwhile: Callable[[float], object] = time.sleep, pause: float = 0.1) -> None:
        """Waits until every started server serves clients. Between attempts it calls meanwhile(pause)."""
        end = time.monotonic() + PATIENCE_S
        while not all(self.mode(i) in ('leader', 'follower', 'observer', 'standalone') for i in self.running()):
            if time.monotonic() > end:
                tail = self.servers.log(self.running()[0] + 1)[-2000:]
                raise SystemExit(f'{tail}\n{self.command[0]} is not serving requests; the lines above are the end of the log of its first server')
            meanwhile(pause)

    def mode(self, i: int) -> str:
        return self.servers.mode(i + 1) or ''

    def leader(self) -> int:
        """Finds the leader, even if an election is in progress."""
        end = time.monotonic() + PATIENCE_S
        while time.monotonic() < end:
            modes = [self.mode(i) for i in range(len(self.ports))]
            if 'leader' in modes:
                return modes.index('leader')
            time.sleep(0.01)
        raise SystemExit(f'{self.command[0]}: no leader was elected within {PATIENCE_S} s')

    def hosts(self) -> str:
        """Followers come first, so that a single session connects to a follower."""
        order = sorted(range(len(self.ports)), key=lambda i: self.mode(i) == 'leader')
        return ','.join(f'127.0.0.1:{self.ports[i]}' for i in order)

    def pids(self) -> str:
        return ','.join(str(process.pid) for _, process in sorted(self.servers.running.items()))

    def kill(self, i: int) -> None:
        if i + 1 in self.servers.running:
            self.process(i).kill()
            self.process(i).wait()  # a wait with a timeout polls, which would delay the caller's measurement
            self.servers.forget(i + 1)

    def purge(self, kept: int) -> None:
        """Removes what `zkCleanup.sh -n KEPT` removes: a minute of load leaves 20 GB otherwise."""
        for data in self.work.glob('*/version-2'):
            snapshots = sorted(data.glob('snapshot.*'), key=zxid_of)
            if len(snapshots) <= kept:
                continue
            oldest = zxid_of(snapshots[-kept])
            logs = sorted(data.glob('log.*'), key=zxid_of)
            needed = max((zxid_of(log) for log in logs if zxid_of(log) <= oldest), default=0)
            for path in [*snapshots[:-kept], *(log for log in logs if zxid_of(log) < needed)]:
                path.unlink(missing_ok=True)

    def stop(self) -> None:
        for i in range(len(self.ports)):
            self.kill(i)
        shutil.rmtree(self.work)
