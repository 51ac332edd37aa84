"""Runs random patterns of the search of lasting faults on real servers, each in a network namespace. It needs root.

It takes samples from the patterns of three voters that have a bound (tests/availability/patterns.py):

    uniform     any of them, so most cause no outage
    unsettled   the outsider leads, or the leader hands over or restarts
    slow        the simulator sees a gap of more than 5 s
    behaviours  the outsider leads, and is deaf, mute or dead, or flaps

No sample has an outsider that falls silent at a certain packet. Apache cannot hand over, so its leader restarts
instead. On a busy machine, its gaps then consist mostly of the start of a JVM. A trickle counts headers and
retransmissions, unlike the simulator's.

Each member of the quorum has a client that writes once a second. The tables have the longest gap between acknowledged
writes in seconds. A pattern lasts 60 s, or until a gap has ended, and `>120` means that it had not ended after 120 s.
A rule such as `1>3:2888 dropped` affects the connections that server 1 opens to that port of server 3.
If BENCH_LOGS names a directory, the logs of all servers are kept there.

The exit code is 1 if `new` exceeds a bound. The run fails if a probe shows that a fault is not in effect.
"""
import argparse
import contextlib
import http.client
import itertools
import math
import os
import random
import shutil
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import hosts
import raw
from outage_trials import NEVER, session, set_root
from outages import progress, shown
from servers import ROOT, apache_command, default_place
from support import launcher
from support.checks import cannot_run, check, expect, wait_until

sys.path.insert(0, str(ROOT / 'tests/availability'))
import patterns  # noqa: E402
import search  # noqa: E402

SERVERS = (1, 2, 3)
CLIENT_PORT, ADMIN_PORT = 2181, 8080
RUN_S, CAP_S, SLOW_S = 60, 120, 5
WRITE_EVERY_S, RETRY_S, SESSION_S = 1, 0.25, 40
HANDSHAKE_S = 5  # Apache never responds on a connection that it accepts shortly before it is ready
FLAPS = {'flaps quickly': (0.6, 1.7), 'flaps slowly': (0.1, 12)}  # the seconds with and without links, as in search.py
BEHAVIOURS = ('deaf', 'mute', 'dead', *FLAPS)
now = time.monotonic
starting = threading.Semaphore(1)  # many JVMs that start at once would delay the patterns that are running


@dataclass(frozen=True)
class System:
    name: str
    command: list[str]
    hands_over: bool = True


# ---- the samples ----

def simulated_gaps(program: str, chosen: list[patterns.Pattern]) -> list[float]:
    return [result['workload']['write_gap']['seconds'] for _, _, result in search.run_batch(program, chosen)]


def slow_ones(program: str, candidates: list[patterns.Pattern]) -> Iterator[patterns.Pattern]:
    for batch in itertools.batched(candidates, search.BATCH, strict=False):
        yield from (one for one, gap_s in zip(batch, simulated_gaps(program, list(batch))) if gap_s > SLOW_S)


def samples(program: str, seed: int, count: int) -> dict[str, list[patterns.Pattern]]:
    behaving = [one for one in patterns.behaviours() if one.behaviour in BEHAVIOURS]
    everything = [*patterns.same_links(), *patterns.different_links(), *behaving]

    def shuffled(name: str, candidates: list[patterns.Pattern]) -> list[patterns.Pattern]:
        return random.Random(f'{name} {seed}').sample(candidates, len(candidates))

    unsettled = [one for one in everything if one.leader in one.outsiders or one.event != 'none']
    return {'uniform': shuffled('uniform', everything)[:count],
            'unsettled': shuffled('unsettled', unsettled)[:count],
            'slow': list(itertools.islice(slow_ones(program, shuffled('slow', everything)), count)),
            'behaviours': shuffled('behaviours', [one for one in behaving if one.leader in one.outsiders])[:count]}


# ---- one pattern ----

class Trial:
    def __init__(self, system: System, pattern: patterns.Pattern, work: str, network: hosts.Network) -> None:
        self.system, self.pattern, self.network = system, pattern, network
        self.outsider: int = pattern.outsiders[0]
        self.running: set[int] = set()
        self.acknowledged: list[float] = []
        self.over = threading.Event()
        config = pattern.config
        lines = [f'tickTime={config.tick_s * 1000}', f'initLimit={config.init_ticks}', f'syncLimit={config.sync_ticks}',
                 'maxClientCnxns=0', f'admin.enableServer={str(system.hands_over).lower()}',
                 *(f'server.{one}={hosts.address(one)}:{patterns.QUORUM_PORT}:{patterns.ELECTION_PORT}'
                   for one in SERVERS)]
        self.servers = {one: launcher.Server(None, f'{work}/{one}', CLIENT_PORT, lines, one, '') for one in SERVERS}
        for server in self.servers.values():
            server.command = system.command

    def start(self, server: int) -> None:
        with self.network.inside(server):
            self.servers[server].start()
        self.running.add(server)

    def kill(self, *servers: int) -> None:
        for server in self.running.intersection(servers):
            self.servers[server].kill()
            self.running.remove(server)

    def mode(self, server: int) -> str | None:
        with self.network.inside(server):
            return launcher.mode(CLIENT_PORT, 1)

    def join(self, *servers: int) -> None:
        for server in servers:
            self.start(server)
        wait_until('the servers to serve', lambda: all(map(self.mode, self.running)))

    def write(self, server: int, records: list[bytes]) -> None:
        with self.network.inside(server), session(CLIENT_PORT) as client:
            for record in records:
                client.call(raw.CREATE, record)

    def elect(self) -> None:
        """The wanted leader wins against a smaller id. Server 1 needs a write that its rival has missed."""
        leader = self.pattern.leader
        rival, third = (one for one in SERVERS if one != leader)
        if leader == 1:
            self.join(leader, third)
            self.join(rival)
            self.kill(rival)
            self.write(leader, [raw.create(b'/newer')])
            self.kill(third)
            self.join(rival)
        else:
            self.join(leader, rival)
        self.join(third)
        expect('the roles', [self.mode(one) for one in (leader, rival, third)], ['leader', 'follower', 'follower'])

    def lag(self) -> None:
        if self.pattern.laggard:
            self.kill(self.pattern.laggard)
            value = os.urandom(patterns.BACKLOG_BYTES // 10)
            self.write(self.pattern.leader, [raw.create(b'/big%d' % number, value) for number in range(10)])

    def keep_writing(self, server: int) -> None:
        with self.network.inside(server):
            while not self.over.is_set():
                with contextlib.suppress(OSError), session(CLIENT_PORT, HANDSHAKE_S, SESSION_S) as client:
                    client.socket.settimeout(SESSION_S * 2 / 3)
                    while not self.over.is_set():
                        sent = now()
                        client.send(raw.SET_DATA, set_root(b'value'))
                        if client.code() == 0:
                            self.acknowledged.append(now())
                        self.over.wait(sent + WRITE_EVERY_S - now())
                self.over.wait(RETRY_S)

    def cuts(self) -> list[tuple[int, int]]:
        inward = [(member, self.outsider) for member in self.pattern.quorum]
        outward = [(self.outsider, member) for member in self.pattern.quorum]
        return {'deaf': inward, 'mute': outward}.get(self.pattern.behaviour, inward + outward)

    def flap(self, linked_s: float, isolated_s: float) -> None:
        while not self.over.wait(isolated_s):
            self.network.set_cuts([])
            self.over.wait(linked_s)
            self.network.set_cuts(self.cuts())

    def hand_over(self) -> None:
        identity = launcher.token(self.servers[self.pattern.leader].data) or {'Authorization': 'ip'}  # 0.9 has no token
        with self.network.inside(self.pattern.leader), contextlib.closing(
                http.client.HTTPConnection('127.0.0.1', ADMIN_PORT, timeout=CAP_S)) as admin:
            admin.request('POST', '/commands/hand_over', headers=identity)
            # The faults may have deposed the leader already (409), or may prevent the transfer (503).
            status = admin.getresponse().status
            check(status in (200, 409, 503), f'hand_over returned {status}')

    def begin_faults(self) -> list[Callable[[], None]]:
        """Returns the work that must continue in the background."""
        pattern = self.pattern
        work: list[Callable[[], None]] = []
        if pattern.behaviour:
            self.network.set_cuts(self.cuts())
        else:
            self.network.set_modes({hosts.Path(one.dialer, one.target, one.port): one.mode for one in pattern.rules})
            work.append(self.network.expect_old_connections)
        if pattern.behaviour in FLAPS:
            work.append(lambda: self.flap(*FLAPS[pattern.behaviour]))
        alive = set(pattern.quorum if pattern.behaviour == 'dead' else SERVERS)
        self.kill(*set(SERVERS) - alive)
        if pattern.event == 'hand-over' and self.system.hands_over and pattern.leader in alive:
            work.append(self.hand_over)
        elif pattern.event != 'none':
            self.kill(pattern.leader)
        for server in alive - self.running:
            self.start(server)
        return work

    def longest_gap(self, began: float) -> float:
        time.sleep(began + RUN_S - now())
        ended = now()
        while self.acknowledged[-1] < ended:
            if now() > self.acknowledged[-1] + CAP_S:
                return NEVER
            time.sleep(RETRY_S)
        return max(later - earlier for earlier, later in itertools.pairwise(sorted(self.acknowledged)) if later > began)

    def run(self) -> float:
        with ThreadPoolExecutor(8) as pool:
            try:
                with starting:
                    self.elect()
                    self.lag()
                tasks = [pool.submit(self.keep_writing, member) for member in self.pattern.quorum]
                wait_until('the first writes', lambda: len(self.acknowledged) > 2)
                began = now()
                tasks += map(pool.submit, self.begin_faults())
                gap_s = self.longest_gap(began)
                for server in self.running:
                    check(self.servers[server].process.poll() is None, f'server {server} has exited')
            finally:
                self.over.set()
                self.kill(*SERVERS)
        for task in tasks:
            task.result()
        if not self.pattern.behaviour:
            self.network.expect_new_connections()
        return gap_s


def measure(system: System, label: str, pattern: patterns.Pattern) -> float:
    ports = patterns.QUORUM_PORT, patterns.ELECTION_PORT
    with (tempfile.TemporaryDirectory(prefix='terrarium-bench.', dir=default_place()) as work,
          contextlib.closing(hosts.Network(len(SERVERS), ports, patterns.TRICKLE_KIB_S * 1024)) as network):
        try:
            gap_s = Trial(system, pattern, work, network).run()
        except Exception as error:
            progress(f'{system.name} {label}: {error!r}')
            raise
        finally:
            if kept := os.environ.get('BENCH_LOGS'):
                shutil.copytree(work, f'{kept}/{system.name}-{label}', ignore=shutil.ignore_patterns('version-2'),
                                dirs_exist_ok=True)
    progress(f'{system.name} {label}: {shown(gap_s, CAP_S)} s, with a bound of {pattern.bound_s} s')
    return gap_s


# ---- the tables ----

def described(pattern: patterns.Pattern) -> list[object]:
    rules = ', '.join(f'{rule.dialer}>{rule.target}:{rule.port} {rule.mode}' for rule in pattern.rules)
    return [pattern.config.name, pattern.outsiders[0], pattern.leader, pattern.laggard or '-', pattern.event,
            pattern.behaviour or rules or '-', pattern.bound_s]


def print_tables(chosen: dict[str, patterns.Pattern], gaps: dict[str, dict[str, float]]) -> None:
    print('\n# samples\nsample\tsystem\tpatterns\tmedian\tlongest\tabove the bound\tnever ended')
    for sample, group in itertools.groupby(chosen, lambda label: label.partition('-')[0]):
        labels = list(group)
        for system, gap_of in gaps.items():
            times = [gap_of[label] for label in labels]
            print(sample, system, len(times), shown(statistics.median(times), CAP_S), shown(max(times), CAP_S),
                  sum(gap_of[label] > chosen[label].bound_s for label in labels), sum(map(math.isinf, times)), sep='\t')
    print('\n# patterns\npattern\tsettings\toutsider\tleader\tlaggard\tevent\tfaults\tbound', *gaps, sep='\t')
    for label, pattern in chosen.items():
        print(label, *described(pattern), *(shown(gap_of[label], CAP_S) for gap_of in gaps.values()), sep='\t')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('program', help='the terrarium program, called `new` in the tables')
    parser.add_argument('old', nargs='?', help='an earlier release to compare with')
    parser.add_argument('--seed', type=int, default=1, help='chooses the samples (default: 1)')
    parser.add_argument('--count', type=int, default=20, help='patterns in each sample (default: 20)')
    parser.add_argument('--only', nargs='+', metavar='NAME', help='samples or patterns, such as uniform or slow-7')
    parser.add_argument('--no-apache', action='store_true')
    parser.add_argument('--jobs', type=int, default=20, help='patterns that run at once (default: 20)')
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error('only root can create network namespaces')
    for tool, package in ('tc', 'iproute2'), ('iptables-restore', 'iptables'):
        if not shutil.which(tool):
            cannot_run(tool, package)
    systems = [System('new', [options.program, 'server'])]
    if options.old:
        systems.append(System('old', [options.old, 'server']))
    if not options.no_apache:
        if not launcher.class_path():
            cannot_run('Apache ZooKeeper', 'libzookeeper-java')
        systems.append(System('apache', apache_command(*launcher.BRIEF_JVM), hands_over=False))
    chosen = {f'{sample}-{number}': pattern
              for sample, members in samples(options.program, options.seed, options.count).items()
              for number, pattern in enumerate(members, 1)
              if not options.only or {sample, f'{sample}-{number}'} & set(options.only)}
    if not chosen:
        parser.error('no pattern is chosen')
    raw.allow_many_sockets()
    gaps = {'simulated': dict(zip(chosen, simulated_gaps(options.program, list(chosen.values()))))}
    for system in systems:
        with ThreadPoolExecutor(options.jobs) as pool:
            gaps[system.name] = dict(zip(chosen, pool.map(measure, [system] * len(chosen), chosen, chosen.values())))
    print_tables(chosen, gaps)
    if late := [label for label, pattern in chosen.items() if gaps['new'][label] > pattern.bound_s]:
        sys.exit(f'lasting_faults: these patterns exceed their bound: {" ".join(late)}')


if __name__ == '__main__':
    main()
