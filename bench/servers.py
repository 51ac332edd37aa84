"""Ensembles on this machine for benchmarks: of any build of Terrarium or of Apache ZooKeeper, with equal settings.

Imported by bench/compare and bench/versions.
"""
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
APACHE = ['java', '-cp', '/usr/share/java/zookeeper.jar:/usr/share/java/*', 'org.apache.zookeeper.server.quorum.QuorumPeerMain']
PATIENCE_S = 60
SNAPSHOTS_KEPT = 3
given_ports: set[int] = set()

signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))  # and on the way out servers are stopped


def default_place() -> str:
    """A directory on a disk: /tmp is in memory on many machines."""
    return os.environ.get('BENCH_DIRECTORY') or os.environ.get('TMPDIR') or '/var/tmp'


def free_ports(count: int) -> list[int]:
    """Ports that are free, and were not returned before: the servers of an earlier ensemble may not listen yet."""
    ports: set[int] = set()
    while len(ports) < count:
        tool = ['/usr/bin/python3', str(ROOT / 'tests/live/help_ports.py'), str(count - len(ports))]
        ports |= {int(port) for port in subprocess.check_output(tool, text=True).split()} - given_ports
    given_ports.update(ports)
    return list(ports)


def zxid_of(path: Path) -> int:
    return int(path.name.split('.')[1], 16)


class Ensemble:
    """Servers with fresh directories below `place`; `command` runs one when a configuration file is added."""

    def __init__(self, command: list[str], count: int, place: str) -> None:
        self.command = command
        self.work = Path(tempfile.mkdtemp(prefix='terrarium-bench.', dir=place))
        ports = free_ports(3 * count)
        self.ports = ports[:count]
        self.processes: list[subprocess.Popen[bytes] | None] = [None] * count
        members = ''.join(f'server.{i + 1}=127.0.0.1:{ports[count + i]}:{ports[2 * count + i]}\n' for i in range(count))
        for i, port in enumerate(self.ports):
            data = self.work / str(i + 1)
            data.mkdir()
            (data / 'myid').write_text(f'{i + 1}\n', encoding='ascii')
            (data / 'zoo.cfg').write_text(
                f'tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={data}\nclientPort={port}\nmaxClientCnxns=0\n'
                f'admin.enableServer=false\n{members if count > 1 else ""}', encoding='ascii')

    def configure(self, i: int, lines: str) -> None:
        """Adds lines to a server's zoo.cfg."""
        with open(self.work / str(i + 1) / 'zoo.cfg', 'a', encoding='ascii') as file:
            file.write(lines)

    def start(self, i: int) -> None:
        data = self.work / str(i + 1)
        with open(data / 'log', 'ab') as log:
            self.processes[i] = subprocess.Popen([*self.command, str(data / 'zoo.cfg')], stdout=log, stderr=log)

    def start_all(self) -> None:
        for i in range(len(self.ports)):
            self.start(i)
        self.wait_served()

    def wait_served(self) -> None:
        """Waits until every server is a leader, a follower or standalone."""
        end = time.monotonic() + PATIENCE_S
        while not all(self.mode(i) in ('leader', 'follower', 'standalone') for i in range(len(self.ports))):
            if time.monotonic() > end:
                tail = (self.work / '1' / 'log').read_text(encoding='utf-8', errors='replace')[-2000:]
                raise SystemExit(f'{tail}\n{self.command[0]} is not serving requests; the lines above are the end of the log of server 1')
            time.sleep(0.1)

    def mode(self, i: int) -> str:
        try:
            with socket.create_connection(('127.0.0.1', self.ports[i]), 5) as conn:
                conn.sendall(b'srvr')
                text = b''
                while part := conn.recv(4096):
                    text += part
        except OSError:
            return ''
        return text.partition(b'Mode: ')[2].partition(b'\n')[0].decode()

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
        return ','.join(str(process.pid) for process in self.processes if process is not None)

    def kill(self, i: int) -> None:
        process = self.processes[i]
        if process is not None:
            process.kill()
            process.wait()
        self.processes[i] = None

    def purge(self) -> None:
        """Remove what zkCleanup.sh removes: a minute of load leaves 20 GB otherwise."""
        for data in self.work.glob('*/version-2'):
            snapshots = sorted(data.glob('snapshot.*'), key=zxid_of)
            if len(snapshots) <= SNAPSHOTS_KEPT:
                continue
            oldest = zxid_of(snapshots[-SNAPSHOTS_KEPT])
            logs = sorted(data.glob('log.*'), key=zxid_of)
            needed = max((zxid_of(log) for log in logs if zxid_of(log) <= oldest), default=0)
            for path in [*snapshots[:-SNAPSHOTS_KEPT], *(log for log in logs if zxid_of(log) < needed)]:
                path.unlink(missing_ok=True)

    def stop(self) -> None:
        for i in range(len(self.ports)):
            self.kill(i)
        shutil.rmtree(self.work)
