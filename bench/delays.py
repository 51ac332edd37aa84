"""Measures how late real clients get replies and watch events, beside Apache ZooKeeper, in milliseconds.

Each client is a process with a session timeout T of 6 s at a follower, with or without an ephemeral node.
    reply    the slowest of its writes, each after 3/4 T without a request
    event    the slowest of the watch events that are due up to 3/4 T after those writes
    stream   the slowest event when four come per second for 3 T and the client sends no request;
             `lost` if one never comes
The last row gives the time from the death of the leader to the next write, when every fsync takes 0.5 s.

The exit code is 1 if a reply or event is over 50 ms later than with Apache, or if the failover takes over
1.5 times as long.
"""
import argparse
import ctypes
import logging
import queue
import re
import statistics
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import raw
from servers import Ensemble, apache_command, default_place

TIMEOUT_S = 6
ROUNDS, EVENTS, STREAM = 5, 6, 72  # the first round only warms up
LOST = float('inf')
SLOW_FSYNC = r'''
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
static void delay(void) { if (access(getenv("SLOW_WHILE"), F_OK) == 0) usleep(500000); }
int fsync(int file) { delay(); return syscall(SYS_fsync, file); }
int fdatasync(int file) { delay(); return syscall(SYS_fdatasync, file); }
'''


def say(line: str) -> None:
    sys.stdout.write(line + '\n')
    sys.stdout.flush()


def serve_kazoo(host: str) -> None:
    """These two understand the few commands of zkCli.sh that Client sends, and print what it prints."""
    from kazoo.client import KazooClient
    logging.disable(logging.CRITICAL)
    client = KazooClient(host, timeout=TIMEOUT_S)
    client.start(60)
    for words in map(str.split, sys.stdin):
        if words[0] == 'create':
            say('Created ' + client.create(words[-1], ephemeral='-e' in words))
        else:
            client.exists(words[-1], lambda event: say(f'path:{event.path}'))


def serve_c(host: str) -> None:
    library = ctypes.CDLL('libzookeeper_mt.so.2')
    library.zookeeper_init.restype = ctypes.c_void_p
    library.zoo_set_debug_level(0)
    kind = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_int, ctypes.c_int, ctypes.c_char_p, ctypes.c_void_p)
    watcher = kind(lambda handle, event, state, path, context: say(f'path:{path.decode()}'))
    client = ctypes.c_void_p(library.zookeeper_init(host.encode(), watcher, TIMEOUT_S * 1000, None, None, 0))
    acl = ctypes.byref(ctypes.c_int.in_dll(library, 'ZOO_OPEN_ACL_UNSAFE'))
    for words in map(str.split, sys.stdin):
        if words[0] != 'create':
            library.zoo_exists(client, words[-1].encode(), 1, None)
        elif library.zoo_create(client, words[-1].encode(), b'', 0, acl, int('-e' in words), None, 0) == 0:
            say('Created ' + words[-1])


class Client:
    def __init__(self, library: str, owner: bool, port: int) -> None:
        host = f'127.0.0.1:{port}'
        command = [sys.executable, __file__, '--serve', library, host]
        if library == 'java':
            command = [*apache_command()[:-1], 'org.apache.zookeeper.ZooKeeperMain', '-server', host,
                       '-timeout', str(TIMEOUT_S * 1000)]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, text=True)
        self.prefix = f'/{library}-{int(owner)}-'
        self.lines: queue.Queue[tuple[float, str]] = queue.Queue()
        self.heard: dict[str, float] = {}
        self.writer = raw.connect(port)
        threading.Thread(target=self.listen, daemon=True).start()
        for i in range(ROUNDS * EVENTS + STREAM):
            self.tell(f'stat -w {self.prefix}w{i}')
        self.create('ready', '-e ' if owner else '')

    def listen(self) -> None:
        assert self.process.stdout is not None
        for line in self.process.stdout:
            if line.startswith('Created'):
                self.lines.put((time.monotonic(), line))
            elif event := re.search(r'path:(/\S+)', line):
                self.heard[event[1]] = time.monotonic()

    def tell(self, line: str) -> None:
        assert self.process.stdin is not None
        self.process.stdin.write(line + '\n')
        self.process.stdin.flush()

    def create(self, name: str, flags: str = '') -> float:
        began = time.monotonic()
        self.tell(f'create {flags}{self.prefix}{name}')
        return self.lines.get(timeout=60)[0] - began

    def fire(self, first: int, count: int, gap_s: float) -> dict[str, float]:
        sent = {}
        began = time.monotonic()
        for i in range(count):
            time.sleep(max(0.0, began + (i + 1) * gap_s - time.monotonic()))
            sent[path := f'{self.prefix}w{first + i}'] = time.monotonic()
            self.writer.call(raw.CREATE, raw.create(path.encode()))
        return sent

    def measure(self) -> list[float]:
        replies, events = [], []
        for i in range(ROUNDS):
            replies.append(self.create(f'r{i}'))
            events.append(self.fire(i * EVENTS, EVENTS, 0.74 * TIMEOUT_S / EVENTS))
        self.create('last')
        stream = self.fire(ROUNDS * EVENTS, STREAM, 0.25)
        time.sleep(TIMEOUT_S / 2)
        late = [max(self.heard.get(path, LOST) - at for path, at in sent.items()) for sent in [*events[1:], stream]]
        return [1000 * seconds for seconds in (max(replies[1:]), max(late[:-1]), late[-1])]


def measure_clients(command: list[str]) -> dict[tuple[str, bool], list[float]]:
    ensemble = Ensemble(command, 3, default_place())
    clients = {}
    try:
        ensemble.start_all()
        port = ensemble.ports[(ensemble.leader() + 1) % 3]
        for library in 'kazoo', 'java', 'c':
            for owner in False, True:
                clients[library, owner] = Client(library, owner, port)
        with ThreadPoolExecutor(len(clients)) as pool:
            return dict(zip(clients, pool.map(Client.measure, clients.values())))
    finally:
        for client in clients.values():
            client.process.kill()
        ensemble.stop()


def write_somewhere(ports: list[int], client: Any) -> None:
    """Like a client library, it keeps its connection while that lasts, and then moves its session."""
    for attempt in range(6000):
        try:
            if attempt > 0:
                client = raw.Client(ports[attempt % len(ports)]).greet(40, client.session).greeted()
            client.call(raw.SET_DATA, raw.sized(b'/') + raw.sized(b'x') + raw.ANY_VERSION)
            return
        except OSError:
            time.sleep(0.01)
    raise SystemExit('no server has accepted a write after the failover')


def measure_failover(command: list[str], kills: int) -> float:
    ensemble = Ensemble(command, 3, default_place())
    slow = Path(ensemble.work / 'slow')
    subprocess.run(['cc', '-shared', '-fPIC', '-o', f'{slow}.so',
                   '-x', 'c', '-'], input=SLOW_FSYNC.encode(), check=True)
    ensemble.command = ['env', f'LD_PRELOAD={slow}.so', f'SLOW_WHILE={slow}', *command]
    times = []
    try:
        ensemble.start_all()
        for _ in range(kills):
            leader = ensemble.leader()
            ports = [port for i, port in enumerate(ensemble.ports) if i != leader]
            client = raw.connect(ports[0])
            time.sleep(1.5)
            slow.touch()
            began = time.monotonic()
            ensemble.kill(leader)
            write_somewhere(ports, client)
            times.append(time.monotonic() - began)
            slow.unlink()
            ensemble.start(leader)
            ensemble.wait_served()
    finally:
        ensemble.stop()
    return 1000 * statistics.median(times)


def show(ms: float) -> str:
    return 'lost' if ms == LOST else f'{ms:.0f}'


def main() -> int:
    if sys.argv[1:2] == ['--serve']:
        {'kazoo': serve_kazoo, 'c': serve_c}[sys.argv[2]](sys.argv[3])
        return 0
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('program', help='the terrarium program')
    parser.add_argument('--kills', type=int, default=3, help='failovers; the median counts (default: 3)')
    options = parser.parse_args()
    commands = [[options.program, 'server'], apache_command()]
    good = True
    print('client\tephemeral\tmeasure\tterrarium_ms\tapache_ms', flush=True)
    ours, theirs = map(measure_clients, commands)
    for (library, owner), delays in ours.items():
        for name, our, their in zip(('reply', 'event', 'stream'), delays, theirs[library, owner]):
            print(f'{library}\t{"yes" if owner else "no"}\t{name}\t{show(our)}\t{show(their)}', flush=True)
            good = good and (name == 'stream' or our <= their + 50)
    our, their = (measure_failover(command, options.kills) for command in commands)
    print(f'any\tno\tfailover\t{our:.0f}\t{their:.0f}')
    if good and our <= 1.5 * their:
        return 0
    print('delays: a result is above its limit', file=sys.stderr)
    return 1


sys.exit(main())
