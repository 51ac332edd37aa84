"""Measures how long one client's writes stall while other clients put the heaviest loads on the leader.

Three servers run with default settings, apart from the ports and commands that the loads need. All znodes are
children of one parent. The measuring client writes to the leader every 5 ms. The last row is the memory that a
standalone server with a budget of 64 MiB adds while many clients read one znode of 200 KB.

The exit code is 1 if the leader changes, a write takes longer than --limit, or that memory exceeds twice the budget.
The limit ignores the time in which the disk has also stalled an fsync of this script, but the results include it.
"""
import argparse
import multiprocessing
import os
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Callable
from multiprocessing.connection import Connection
from pathlib import Path

import raw
from servers import Ensemble, default_place
from support.ports import free_ports

BATCH = 5000
BUDGET = 64 << 20
DISK_STALL_S = 0.1


class DiskProbe:
    """Notices when a single fsync stalls, as on a shared virtual disk. Many short fsyncs in a row are no stall."""

    def __init__(self, path: Path) -> None:
        self.file = os.open(path, os.O_WRONLY | os.O_CREAT)
        self.stalls: list[tuple[float, float]] = []
        self.syncing = threading.Lock()
        threading.Thread(target=self.watch, daemon=True).start()

    def watch(self) -> None:
        while True:
            with self.syncing:
                began = time.monotonic()
                os.pwrite(self.file, b'x', 0)
                os.fdatasync(self.file)
                ended = time.monotonic()
                if ended - began > DISK_STALL_S:
                    self.stalls.append((began, ended))
            time.sleep(0.01)

    def stalled_seconds(self, began: float, ended: float) -> float:
        with self.syncing:
            return sum(max(0, min(ended, last) - max(began, first)) for first, last in self.stalls)


def measure_writes(port: int, work: Path, control: Connection) -> None:
    """Answers each message with the seconds of the slowest write since the last one, with and without disk stalls."""
    disk = DiskProbe(work / 'disk-probe')
    client = raw.connect(port)
    client.call(raw.CREATE, raw.create(b'/probe'))
    while True:
        slowest = without_disk = 0.0
        while not control.poll(0.005):
            began = time.monotonic()
            client.call(raw.SET_DATA, raw.sized(b'/probe') + raw.sized(b'x') + raw.ANY_VERSION)
            ended = time.monotonic()
            slowest = max(slowest, ended - began)
            if ended - began > without_disk:
                without_disk = max(without_disk, ended - began - disk.stalled_seconds(began, ended))
        control.recv()
        control.send((slowest, without_disk))


def ping(clients: list[raw.Client]) -> None:
    for first in range(0, len(clients), 200):
        for client in clients[first:first + 200]:
            client.send(raw.PING)
        for client in clients[first:first + 200]:
            client.frame()


def name_of(number: int) -> bytes:
    return b'/big/node-%d' % number


class Loads:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.ensemble = Ensemble([options.program, 'server'], 3, default_place())
        self.secure_ports, self.admin_ports = free_ports(3), free_ports(3)
        self.watchers: list[raw.Client] = []
        self.leader = 0

    def start(self) -> None:
        work = self.ensemble.work
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=localhost', '-keyout',
                        work / 'key.pem', '-out', work / 'cert.pem'], check=True, capture_output=True)
        (work / 'both.pem').write_bytes((work / 'key.pem').read_bytes() + (work / 'cert.pem').read_bytes())
        # One thread plays all TLS clients, so it leaves some of them waiting for longer than the default of 5 s.
        for i in range(3):
            self.ensemble.configure(i, f'4lw.commands.whitelist=*\nadmin.enableServer=true\nterrarium.adminRemote=*\n'
                                       f'admin.serverAddress=127.0.0.1\nadmin.serverPort={self.admin_ports[i]}\n'
                                       f'secureClientPort={self.secure_ports[i]}\n'
                                       'ssl.handshakeDetectionTimeoutMillis=60000\n'
                                       f'ssl.keyStore.location={work}/both.pem\nssl.clientAuth=none\n')
        self.ensemble.start_all()
        self.leader = self.ensemble.leader()
        client = raw.connect(self.port())
        client.call(raw.CREATE, raw.create(b'/big'))
        for first in range(0, self.options.nodes, BATCH):
            client.call(raw.MULTI, raw.multi(raw.CREATE, [raw.create(name_of(k)) for k in range(first, first + BATCH)]))

    def port(self, offset: int = 0) -> int:
        return self.ensemble.ports[(self.leader + offset) % 3]

    def epoch(self) -> str:
        return (self.ensemble.work / str(self.leader + 1) / 'version-2/currentEpoch').read_text(encoding='ascii')

    def idle(self) -> None:
        time.sleep(2)

    def move(self) -> None:
        clients = raw.connect_many(self.port(1), self.options.sessions)
        requests = [raw.set_watches([name_of((200 * i + k) % self.options.nodes) for k in range(200)])
                    for i in range(len(clients))]
        for client in clients:
            client.close()
        self.watchers = [raw.Client(self.port()).greet(40, client.session) for client in clients]
        for client, request in zip(self.watchers, requests):
            client.send(raw.SET_WATCHES, request)
        for client in self.watchers:
            client.greeted().frame()

    def admin(self) -> None:
        for word in 'wchp', 'wchc', 'dump', 'cons', 'mntr':
            ping(self.watchers)
            with socket.create_connection(('127.0.0.1', self.port()), raw.PATIENCE_S) as conn:
                conn.sendall(word.encode())
                conn.shutdown(socket.SHUT_WR)
                lines = sum(part.count(b'\n') for part in iter(lambda: conn.recv(1 << 20), b''))
            if word.startswith('wch') and lines < 200 * len(self.watchers):
                raise SystemExit(f'{word} has only {lines} lines')
            with urllib.request.urlopen(f'http://127.0.0.1:{self.admin_ports[self.leader]}/commands/{word}') as answer:
                if b'"error" : null' not in answer.read()[-100:]:
                    raise SystemExit(f'the answer to {word} is incomplete')

    def leave(self) -> None:
        for client in self.watchers:
            client.close()
        time.sleep(2)

    def reads(self) -> None:
        client = raw.connect(self.port())
        client.call(raw.CREATE, raw.create(b'/large', bytes(1000000)))
        client.call(raw.CREATE, raw.create(b'/zookeeper/quota/big'))
        client.call(raw.CREATE, raw.create(b'/zookeeper/quota/big/zookeeper_limits', b'count=-1,bytes=-1'))
        client.call(raw.CREATE, raw.create(b'/zookeeper/quota/big/zookeeper_stats', b'count=0,bytes=0'))
        watches = raw.set_watches([name_of(k % self.options.nodes) for k in range(0, 45000 * 41, 41)])
        for _ in range(5):
            for op, record in [(raw.GET_CHILDREN, raw.sized(b'/big') + b'\0'), (raw.SET_WATCHES, watches),
                               (raw.MULTI_READ, raw.multi(raw.GET_DATA, [raw.sized(b'/large') + b'\0'] * 8)),
                               *[(raw.GET_ALL_CHILDREN_NUMBER, raw.sized(b'/big'))] * 100,
                               *[(raw.GET_DATA, raw.sized(b'/large') + b'\0')] * 100]:
                client.send(op, record)
            if any(client.code() for _ in range(203)):
                raise SystemExit('a read has failed')

    def expiry(self) -> None:
        observer = raw.connect(self.port())
        clients = raw.connect_many(self.port(), self.options.sessions // 5, 10)
        for i, client in enumerate(clients):
            creates = [raw.create(b'/big/e%d-%d' % (i, k), flags=1) for k in range(100)]
            client.call(raw.MULTI, raw.multi(raw.CREATE, creates))
            if i % 500 == 0:
                ping(clients)
        ping(clients)
        for client in clients:
            client.close()
        for i in range(len(clients)):
            while observer.exists(b'/big/e%d-0' % i):
                time.sleep(0.1)

    def handshakes(self) -> None:
        context = ssl.create_default_context(cafile=self.ensemble.work / 'cert.pem')
        address = ('127.0.0.1', self.secure_ports[self.leader])
        sockets = [context.wrap_socket(socket.create_connection(address), server_hostname='localhost',
                                       do_handshake_on_connect=False)
                   for _ in range(self.options.sessions * 15 // 100)]
        for conn in sockets:
            conn.setblocking(False)
            try:
                conn.do_handshake()
            except ssl.SSLWantReadError:
                pass
        for conn in sockets:
            conn.settimeout(raw.PATIENCE_S)
            conn.do_handshake()
            conn.close()


def run_loads(options: argparse.Namespace) -> bool:
    loads = Loads(options)
    sessions = options.sessions
    rows: list[tuple[str, Callable[[], None]]] = [
        ('no load', loads.idle), (f'{sessions} sessions move, with 200 watches each', loads.move),
        ('wchp, wchc, dump, cons and mntr, as words and by HTTP', loads.admin),
        ('those clients disconnect', loads.leave),
        ('the largest getChildren, setWatches, multiRead and getData; a new quota', loads.reads),
        (f'{sessions // 5} sessions expire, with 100 ephemeral nodes each', loads.expiry),
        (f'{sessions * 15 // 100} TLS handshakes with RSA 2048', loads.handshakes)]
    ours, theirs = multiprocessing.Pipe()
    good = True
    try:
        loads.start()
        epoch = loads.epoch()
        multiprocessing.Process(target=measure_writes, args=(loads.port(), loads.ensemble.work, theirs),
                                daemon=True).start()
        theirs.close()
        for name, load in rows:
            began = time.monotonic()
            load()
            ours.send(None)
            slowest_ms, without_disk_ms = (1000 * seconds for seconds in ours.recv())
            print(f'{name}\t{time.monotonic() - began:.1f}\t{slowest_ms:.0f}\tms for the slowest write', flush=True)
            if without_disk_ms < slowest_ms:
                print(f'stalls: without stalls of the disk, it is {without_disk_ms:.0f} ms', file=sys.stderr)
            good = good and without_disk_ms < options.limit and loads.epoch() == epoch
    finally:
        for child in multiprocessing.active_children():
            child.kill()
        loads.ensemble.stop()
    return good


def memory_of(pid: int, field: str) -> int:
    lines = Path(f'/proc/{pid}/status').read_text(encoding='ascii').splitlines()
    return next(int(line.split()[1]) << 10 for line in lines if line.startswith(field))


def run_herd(options: argparse.Namespace) -> bool:
    ensemble = Ensemble([options.program, 'server'], 1, default_place())
    ensemble.configure(0, f'terrarium.bufferBytes={BUDGET}\n')
    try:
        ensemble.start_all()
        server = ensemble.process(0)
        assert server is not None
        clients = raw.connect_many(ensemble.ports[0], options.sessions // 4)
        clients[0].call(raw.CREATE, raw.create(b'/conf', bytes(200000)))
        began, before = time.monotonic(), memory_of(server.pid, 'VmRSS')
        server.send_signal(signal.SIGSTOP)  # so that the requests arrive together
        for client in clients:
            client.send(raw.GET_DATA, raw.sized(b'/conf') + b'\1')
        server.send_signal(signal.SIGCONT)
        if any(client.code() for client in clients):
            raise SystemExit('a read has failed')
        added = memory_of(server.pid, 'VmHWM') - before
    finally:
        ensemble.stop()
    print(f'{len(clients)} clients read one znode\t{time.monotonic() - began:.1f}\t{added >> 20}\tMiB of added memory')
    return added <= 2 * BUDGET


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('program', help='the terrarium program')
    parser.add_argument('--nodes', type=int, default=2000000, help='znodes in the tree (default: 2000000)')
    parser.add_argument('--sessions', type=int, default=10000,
                        help='sessions that move; the other loads are in proportion (default: 10000)')
    parser.add_argument('--limit', type=float, default=200, help='the slowest acceptable write in ms (default: 200)')
    options = parser.parse_args()
    raw.allow_many_sockets()
    print('load\tseconds\tresult\tunit', flush=True)
    if all([run_loads(options), run_herd(options)]):
        return 0
    print('stalls: the leader has changed, or a result is above its limit', file=sys.stderr)
    return 1


multiprocessing.set_start_method('fork')  # the children use the objects of this process
sys.exit(main())
