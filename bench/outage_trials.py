"""Single trials in which a healthy quorum must continue to serve. outages.py repeats them with the usual settings, and
tests/live/outages.py runs short forms.

A system is the command of a server. Servers are numbered from 0. An outage that outlasts its `cap_s` is NEVER.
"""
import contextlib
import math
import os
import shutil
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

import raw
from relays import ELECTION, QUORUM, RelayedEnsemble
from servers import Ensemble, default_place
from support.disks import build_library, slow_fsyncs_prefix, stalled
from support.links import Link
from support.ports import free_ports

NEVER = math.inf
RETRY_S = 0.005
VALUE_BYTES, NODE_BYTES, WIDE_RATE = 10_000, 500_000, 1e9
Settings = dict[str, str]
now = time.monotonic


@contextlib.contextmanager
def stopping[AnyEnsemble: Ensemble](ensemble: AnyEnsemble) -> Iterator[AnyEnsemble]:
    """Stops the ensemble afterwards. If BENCH_LOGS names a directory, the logs of the servers are copied there."""
    try:
        yield ensemble
    finally:
        if kept := os.environ.get('BENCH_LOGS'):
            shutil.copytree(ensemble.work, f'{kept}/{ensemble.work.name}', ignore=shutil.ignore_patterns('version-2'))
            print(f'logs: {kept}/{ensemble.work.name}', file=sys.stderr)
        ensemble.stop()


@contextlib.contextmanager
def session(port: int, patience_s: float = raw.PATIENCE_S, timeout_s: float = 30) -> Iterator[raw.Client]:
    with contextlib.closing(raw.Client(port, patience_s)) as client:
        yield client.greet(timeout_s).greeted()


def set_root(data: bytes) -> bytes:
    return raw.sized(b'/') + raw.sized(data) + raw.ANY_VERSION


def first_write(ports: list[int], end: float, attempt_s: float) -> float:
    """The time at which a new session at one of `ports` has first written `new` to the root."""
    times: list[float] = []
    over = threading.Event()

    def attempts(port: int) -> None:
        while not over.is_set():
            with contextlib.suppress(OSError), session(port, attempt_s) as client:
                client.send(raw.SET_DATA, set_root(b'new'))
                if client.code() == 0:
                    times.append(now())
                    over.set()
            over.wait(RETRY_S if now() < began + 1 else 10 * RETRY_S)

    began = now()
    for port in ports:
        threading.Thread(target=attempts, args=(port,), daemon=True).start()
    over.wait(end - began)
    over.set()
    return min(times, default=NEVER)


# ---- the leader dies ----

def make_leader(ensemble: Ensemble, wanted: int) -> None:
    """Among three servers. It lets `wanted` run for election against a server that has missed a write."""
    while (leader := ensemble.leader()) != wanted:
        third = 3 - leader - wanted
        ensemble.kill(third)
        first_write([ensemble.ports[wanted]], now() + raw.PATIENCE_S, 1)
        ensemble.kill(leader)
        ensemble.start_group([third])
        ensemble.start_group([leader])


def fail_over(ensemble: Ensemble, cap_s: float) -> tuple[int, float]:
    """Kills the leader, and later starts it again. Returns that server, and the time until a write succeeded."""
    leader = ensemble.leader()
    survivors = [i for i in ensemble.running() if i != leader]
    time.sleep(1)  # the messages of the last election have arrived
    began = now()
    ensemble.kill(leader)
    # Apache never responds on a connection that it accepts shortly before it is ready.
    outage_s = first_write([ensemble.ports[i] for i in survivors], began + cap_s, 1) - began
    if outage_s == NEVER:
        for i in survivors:
            ensemble.kill(i)
        ensemble.start_all()
    else:
        ensemble.start_group([leader])
    return leader, outage_s


# ---- a follower lags, and another one dies ----

@dataclass(frozen=True)
class Lag:
    """The first servers lag, and all others are just a quorum. Rates are in bytes per second."""
    seconds: float
    write_rate: int
    link_rate: float = WIDE_RATE
    fsync_ms: int = 0
    tree_bytes: int = 0
    servers: int = 3
    deaths: int = 1
    settings: Settings = field(default_factory=dict)


def write_steadily(client: raw.Client, rate: int, seconds: float) -> None:
    """Writes `rate` times `seconds` bytes, even if a busy machine needs longer for them."""
    began, count = now(), rate // VALUE_BYTES // 5
    for step in range(round(5 * seconds)):
        for _ in range(count):
            client.send(raw.SET_DATA, set_root(bytes(VALUE_BYTES)))
        if any([client.code() for _ in range(count)]):
            raise SystemExit('a write has failed although a quorum was fast')
        time.sleep(max(0.0, began + (step + 1) / 5 - now()))


def narrow_links(ensemble: Ensemble, slow: range, stack: contextlib.ExitStack) -> list[Link]:
    links = []
    for i in slow:
        for server in ensemble.servers.servers[len(slow):]:
            links.append(stack.enter_context(contextlib.closing(Link(ensemble.servers.quorum_port(server), WIDE_RATE))))
            ports = f'{links[-1].port}:{ensemble.servers.election_port(server)}'
            ensemble.set_keys(i, {f'server.{server}': '127.0.0.1:' + ports})
    return links


def needed_follower(system: list[str], lag: Lag, cap_s: float) -> float:
    """The load ends and fast followers die. Returns the time until a write succeeded."""
    slow, fast = range(lag.servers // 2), range(lag.servers // 2, lag.servers)
    with stopping(Ensemble(system, lag.servers, default_place())) as ensemble, contextlib.ExitStack() as stack:
        links = narrow_links(ensemble, slow, stack) if lag.link_rate < WIDE_RATE else []
        top = str(ensemble.work.resolve())
        for i in range(lag.servers):
            ensemble.set_keys(i, lag.settings)
        if lag.fsync_ms:
            build_library(top)
            ensemble.commands[:len(slow)] = [slow_fsyncs_prefix(top, lag.fsync_ms) + system] * len(slow)
        ensemble.start_group(fast)
        leader = ensemble.leader()
        with session(ensemble.ports[leader]) as client:
            for number in range(lag.tree_bytes // NODE_BYTES):
                client.call(raw.CREATE, raw.create(b'/n%d' % number, os.urandom(NODE_BYTES)))
        ensemble.start_group(slow)
        for link in links:
            link.rate = lag.link_rate
        stack.enter_context(stalled(top, top))
        with session(ensemble.ports[leader]) as client:
            write_steadily(client, lag.write_rate, lag.seconds)
        began = now()
        for i in [i for i in fast if i != leader][:lag.deaths]:
            ensemble.kill(i)
        wrote = first_write([ensemble.ports[leader]], began + cap_s, 5 + 5 * lag.fsync_ms / 1000)
    return wrote - began


# ---- all disks are slow ----

@dataclass(frozen=True)
class SlowDisks:
    kept_leader: bool
    longest_write_s: float
    reconfig_s: float


def timed_request(client: raw.Client, op: int, record: bytes) -> tuple[float, int]:
    """Returns the duration, and the epoch of the reply; NEVER and -1 if the request has failed."""
    began = now()
    with contextlib.suppress(OSError):
        client.send(op, record)
        reply = client.frame()
        if reply[12:16] == bytes(4):
            return now() - began, int.from_bytes(reply[4:8], 'big')
    return NEVER, -1


def slow_disks(system: list[str], settings: Settings, fsync_ms: int, writes: int) -> SlowDisks:
    """A client of the leader writes, adds an observer to the membership, and writes again."""
    settings = settings | {'reconfigEnabled': 'true', 'skipACL': 'yes', 'maxSessionTimeout': '600000'}
    with stopping(Ensemble(system, 3, default_place())) as ensemble:
        top = str(ensemble.work.resolve())
        build_library(top)
        for i in range(3):
            ensemble.set_keys(i, settings)
            ensemble.commands[i] = slow_fsyncs_prefix(top, fsync_ms) + system
        ensemble.start_all()
        observer = b'server.4=127.0.0.1:%d:%d:observer;%d' % tuple(free_ports(3))
        reconfig = raw.sized(observer) + 2 * raw.ANY_VERSION + b'\xff' * 8  # no other list, and any version
        with session(ensemble.ports[ensemble.leader()], 300, 600) as client:
            first = timed_request(client, raw.SET_DATA, set_root(b''))
            with stalled(top, top):
                before = [timed_request(client, raw.SET_DATA, set_root(b'')) for _ in range(writes)]
                change = timed_request(client, raw.RECONFIG, reconfig)
                after = [timed_request(client, raw.SET_DATA, set_root(b'')) for _ in range(writes)]
    return SlowDisks(kept_leader=first[1] > 0 and all(epoch == first[1] for _, epoch in [*before, change, *after]),
                     longest_write_s=max(took for took, _ in before + after), reconfig_s=change[0])


# ---- the leader is cut off ----

@dataclass(frozen=True)
class Desertion:
    """In seconds after the cut."""
    others_wrote_s: float
    last_read_s: float  # at the old leader
    stopped_s: float  # it no longer reported that it leads


def last_read(client: raw.Client, end: float) -> float:
    """The time at which the last successful read was sent."""
    last = now()
    while (sent := now()) < end and timed_request(client, raw.GET_DATA, raw.sized(b'/') + b'\0')[0] < NEVER:
        last = sent
        time.sleep(0.1)
    return last


def end_of_leadership(ensemble: Ensemble, leader: int, end: float) -> float:
    while ensemble.mode(leader) == 'leader':
        if now() > end:
            return NEVER
        time.sleep(0.1)
    return now()


def deserted_leader(leading: list[str], following: list[str], settings: Settings, cap_s: float) -> Desertion:
    """All links between the leader and its followers fall silent. Its client can still reach it."""
    with stopping(RelayedEnsemble(following, default_place(), settings)) as ensemble, ThreadPoolExecutor() as pool:
        ensemble.commands[2] = leading
        ensemble.start_group([2, 0])
        ensemble.start_group([1])
        make_leader(ensemble, 2)
        with session(ensemble.ports[2], 5) as reader:
            reader.call(raw.SET_DATA, set_root(b'old'))
            ensemble.set_links(2, (QUORUM, ELECTION), 'silent')
            began = now()
            times = [pool.submit(first_write, ensemble.ports[:2], began + cap_s, 1),
                     pool.submit(last_read, reader, began + cap_s),
                     pool.submit(end_of_leadership, ensemble, 2, began + cap_s)]
            return Desertion(*(one.result() - began for one in times))
