"""Partitions a server from the others, and measures the effect on its clients, which use kazoo.

For each fault and session timeout, one client holds an ephemeral node on that server and can reach no other. A second client writes
to that server but knows all servers. The columns are medians, in seconds:

    stall    from the fault until the second client has written again
    margin   how long before the ephemeral node was deleted its holder was notified of the disconnection;
             a negative margin means that two clients could hold one lock for that long

If Apache does not recover within 90 s, that time is recorded. If Terrarium does not, the benchmark fails.

`idle` measures instead what confirmed heartbeats cost a client that is idle between its requests.
"""
import argparse
import logging
import random
import statistics
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

from kazoo.client import KazooClient

from raw import allow_many_sockets
from relays import ELECTION, QUORUM, RelayedEnsemble
from servers import Ensemble, apache_command, default_place

# Each fault by name: whether it affects the leader, which ports it affects, and what happens to their connections.
FAULTS = {'reset link': (False, (QUORUM,), 'reset'), 'silent link': (False, (QUORUM,), 'silent'),
          'isolated follower': (False, (QUORUM, ELECTION), 'silent'), 'isolated leader': (True, (QUORUM, ELECTION), 'silent'),
          'deaf leader': (True, (QUORUM, ELECTION), 'deaf')}
KEY_OFF = {'terrarium.confirmHeartbeats': 'false'}
POLL_S = 0.05
PATIENCE_S = 90
IDLE_CLIENTS, IDLE_SAMPLES, IDLE_TIMEOUT_S = 20, 15, 4


def connect(hosts: str, timeout_s: float) -> Any:
    client = KazooClient(hosts, timeout=timeout_s, randomize_hosts=False, connection_retry={'max_tries': -1, 'max_delay': 0.2})
    client.start(PATIENCE_S)
    return client


def retry_until(action: Callable[[], Any], required: bool) -> float:
    """The time at which `action` first returns true. If that never happens and is not `required`, the end of the wait."""
    end = time.monotonic() + PATIENCE_S
    while time.monotonic() < end:
        try:
            if action():
                return time.monotonic()
        except Exception:  # every kind of lost connection, and kazoo's own timeout
            pass
        time.sleep(POLL_S)
    if required:
        raise SystemExit(f'partition: a client saw no progress for {PATIENCE_S} s')
    return end


class Trial:
    """The clients with one session timeout."""

    def __init__(self, ensemble: RelayedEnsemble, victim: int, timeout_s: float) -> None:
        others = ','.join(ensemble.host(server) for server in range(3) if server != victim)
        self.holder = connect(ensemble.host(victim), timeout_s)
        self.writer = connect(f'{ensemble.host(victim)},{others}', timeout_s)
        self.rival = connect(others, 20 * timeout_s)
        self.lock = self.holder.create('/lock-', ephemeral=True, sequence=True)
        self.must_recover = ensemble.command != apache_command()  # with a deaf leader, Apache has stalled for longer
        self.told: list[float] = []
        self.holder.add_listener(lambda state: self.told.append(time.monotonic()))

    def write(self) -> bool:
        return bool(self.writer.set_async('/', b'').get(timeout=PATIENCE_S))

    def measure(self, began: float) -> tuple[float, float]:
        with ThreadPoolExecutor() as pool:
            wrote = pool.submit(retry_until, self.write, self.must_recover)
            deleted = retry_until(lambda: self.rival.exists_async(self.lock).get(timeout=1) is None, self.must_recover)
        retry_until(lambda: self.told, True)
        return wrote.result() - began, deleted - self.told[0]

    def close(self) -> None:
        for client in (self.holder, self.writer, self.rival):
            client.stop()
            client.close()


def run_round(ensemble: RelayedEnsemble, fault: str, timeouts: list[float]) -> list[tuple[float, float]]:
    hits_leader, kinds, state = FAULTS[fault]
    ensemble.wait_served()
    victim = (ensemble.leader() + (0 if hits_leader else 1)) % 3
    trials = [Trial(ensemble, victim, timeout_s) for timeout_s in timeouts]
    until = time.monotonic() + random.uniform(0.5, max(timeouts) / 3)  # any moment between two pings
    while time.monotonic() < until:
        for trial in trials:
            trial.write()
        time.sleep(POLL_S)
    ensemble.set_links(victim, kinds, state)
    began = time.monotonic()
    with ThreadPoolExecutor(len(trials)) as pool:
        results = list(pool.map(Trial.measure, trials, [began] * len(trials)))
    ensemble.set_links(victim, kinds, 'up')
    for trial in trials:
        trial.close()
    return results


def run_fault(ensemble: RelayedEnsemble, fault: str, options: argparse.Namespace) -> list[tuple[float, float, float]]:
    """For each timeout: the median stall, the median margin and the least margin."""
    try:
        ensemble.start_all()
        rounds = [run_round(ensemble, fault, options.timeouts) for _ in range(options.rounds)]
    finally:
        ensemble.stop()
    return [(statistics.median(stall for stall, _ in column), statistics.median(margin for _, margin in column),
             min(margin for _, margin in column)) for column in zip(*rounds)]


def partitions(options: argparse.Namespace) -> int:
    """Returns how many results break a promise of docs/operate/guarantees.md."""
    ours = [options.program, 'server']
    systems: dict[str, tuple[list[str], dict[str, str]]] = {'terrarium': (ours, {})}
    if not options.alone:
        systems.update({'terrarium, key off': (ours, KEY_OFF), 'apache': (apache_command(), {})})
    common = {'tickTime': str(options.tick), 'syncLimit': str(options.sync_limit)}
    broken = 0
    print('fault\ttimeout\tsystem\tstall\tmargin\tleast margin')
    with ThreadPoolExecutor(len(FAULTS) * len(systems)) as pool:  # all at once: they mostly wait
        runs = {(fault, name): pool.submit(run_fault, RelayedEnsemble(command, default_place(), common | settings), fault, options)
                for fault in FAULTS for name, (command, settings) in systems.items()}
    for fault in FAULTS:
        for column, timeout_s in enumerate(options.timeouts):
            for name in systems:
                stall, margin, least = runs[fault, name].result()[column]
                print(f'{fault}\t{timeout_s:g}\t{name}\t{stall:.1f}\t{margin:.1f}\t{least:.1f}')
                broken += name == 'terrarium' and (least < 0 or (fault == 'reset link' and stall > options.tick / 1000 + 2))
    return broken


def idle_client(ensemble: Ensemble, writer: Any, number: int) -> tuple[list[float], list[float]]:
    client = connect(ensemble.hosts().split(',')[0], IDLE_TIMEOUT_S)
    path = client.create(f'/idle-{number}')
    reads, watches = [], []
    fired = threading.Event()
    for _ in range(IDLE_SAMPLES):
        time.sleep(random.uniform(0, IDLE_TIMEOUT_S * 2 / 3))
        began = time.monotonic()
        client.get(path, watch=lambda event: fired.set())
        reads.append(time.monotonic() - began)
        time.sleep(random.uniform(0, IDLE_TIMEOUT_S * 2 / 3))
        began = time.monotonic()
        writer.set_async(path, b'')
        if not fired.wait(PATIENCE_S):
            raise SystemExit('partition: a watch did not fire')
        watches.append(time.monotonic() - began)
        fired.clear()
    client.stop()
    return reads, watches


def idle_run(program: str, key: str) -> list[tuple[list[float], list[float]]]:
    ensemble = Ensemble([program, 'server', '--set', f'terrarium.confirmHeartbeats={key}'], 3, default_place())
    try:
        ensemble.start_all()
        writer = connect(ensemble.hosts().split(',')[-1], 30)
        with ThreadPoolExecutor(IDLE_CLIENTS) as pool:
            return list(pool.map(lambda number: idle_client(ensemble, writer, number), range(IDLE_CLIENTS)))
    finally:
        ensemble.stop()


def idle(options: argparse.Namespace) -> None:
    print('confirmHeartbeats\tlatency\tmedian ms\tp90 ms\tp99 ms')
    with ThreadPoolExecutor() as pool:
        runs = {key: pool.submit(idle_run, options.program, key) for key in ('true', 'false')}
    for key, run in runs.items():
        for what, column in zip(('read', 'write to watch event'), zip(*run.result())):
            cuts = statistics.quantiles([1000 * sample for samples in column for sample in samples], n=100)
            print(f'{key}\t{what}\t{cuts[49]:.2f}\t{cuts[89]:.2f}\t{cuts[98]:.2f}')


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('program', help='the terrarium program')
    parser.add_argument('what', nargs='?', choices=('partitions', 'idle'), default='partitions')
    parser.add_argument('--rounds', type=int, default=5, help='repetitions of each fault (default: 5)')
    parser.add_argument('--timeouts', type=float, nargs='+', default=[6, 15, 30], help='session timeouts in seconds (default: 6 15 30)')
    parser.add_argument('--tick', type=int, default=2000, help='tickTime (default: 2000)')
    parser.add_argument('--sync-limit', type=int, default=5, help='syncLimit (default: 5)')
    parser.add_argument('--alone', action='store_true', help="measure only Terrarium with its default settings, without Apache")
    options = parser.parse_args()
    logging.disable(logging.CRITICAL)
    allow_many_sockets()
    if options.what == 'idle':
        idle(options)
    elif partitions(options) > 0:
        print('partition: a lock holder was notified too late, or a client could not move to another server in time', file=sys.stderr)
        return 1
    return 0


sys.exit(main())
