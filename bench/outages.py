"""Measures the outages of ensembles that have a healthy quorum, compared with an earlier release and with Apache.

    proxies    failovers with HAProxy (retries 0) on the quorum and election links of one, two or three servers
    mixed      the same with mixed ensembles, and with the other systems alone
    failovers  failovers without a proxy, alternating with the earlier release
    lag        a follower lags behind a slow link or disk, and the quorum then needs it because another one dies
    disks      every fsync takes 6 s, during writes and a reconfiguration, with syncLimit=30
    deserted   the leader is cut off from its followers but not from its client, with syncLimit=30

An outage lasts from kill -9 until a new session has written. Times are in seconds, and `>N` means that the wait ended
after N seconds. Other settings are those of zoo_sample.cfg. The tables go to standard output, and the progress to
standard error. If BENCH_LOGS names a directory, the logs of all servers are kept there.

tests/live/build_release.sh does not optimise, so name a release build of the earlier release for a fair `failovers`.

The exit code is 1 if a failover behind proxies takes over 3 s, or over 30 s in a mixed ensemble with a new survivor.
"""
import argparse
import contextlib
import os
import statistics
import sys
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from outage_trials import NEVER, Lag, deserted_leader, fail_over, make_leader, needed_follower, slow_disks, stopping
from relays import ProxiedEnsemble, find_haproxy
from servers import Ensemble, apache_command, default_place
from support import releases
from support.launcher import BRIEF_JVM

Row = list[object]
FAILOVER_CAP_S, LAG_CAP_S, DESERTED_CAP_S = 60, 360, 90
PROXIES_GOAL_S, MIXED_GOAL_S = 3, 30
LONG_SYNC_LIMIT = {'syncLimit': '30'}
# Each load is twice as fast as the follower. A log is written with one fsync for each MiB.
LINK = Lag(seconds=60, write_rate=400_000, link_rate=200_000)
DISK = Lag(seconds=60, write_rate=1_000_000, fsync_ms=2000)
LAGS = {  # each cause, and for how many seconds the follower lags
    'link': (LINK, (60, 300)),
    'fsync of 2 s': (DISK, (24, 60, 300)),
    'fsync of 3 s': (replace(DISK, write_rate=700_000, fsync_ms=3000), (60, 300)),
    'fsync of 4 s': (replace(DISK, write_rate=500_000, fsync_ms=4000), (60, 300)),
    'link, tree of 8 MB': (replace(LINK, tree_bytes=8_000_000), (60,)),
    'link, 5 servers, 1 dies': (replace(LINK, servers=5), (60,)),
    'link, 5 servers, 2 die': (replace(LINK, servers=5, deaths=2), (60,)),
    'fsync of 2 s, 5 servers, 1 dies': (replace(DISK, servers=5), (60,)),
    'fsync of 2 s, 5 servers, 2 die': (replace(DISK, servers=5, deaths=2), (60,)),
}


def progress(*words: object) -> None:
    sys.stderr.write(' '.join(map(str, words)) + '\n')


def shown(seconds: float, cap_s: float, digits: int = 1) -> str:
    return f'>{cap_s}' if seconds == NEVER else f'{seconds:.{digits}f}'


def table[Case](columns: str, measure: Callable[[Case], Row], cases: Iterable[Case], jobs: int = 32) -> None:
    """Measures several cases at once, because they mostly wait."""
    def reported(case: Case) -> Row:
        row = measure(case)
        progress('done:', ' | '.join(map(str, row)))
        return row

    print(columns.replace(', ', '\t'))
    with ThreadPoolExecutor(jobs) as pool:
        for row in pool.map(reported, cases):
            print(*row, sep='\t', flush=True)


def summary(outages: list[float], goal_s: float) -> Row:
    return [len(outages), sum(outage <= goal_s for outage in outages),
            shown(statistics.median(outages), FAILOVER_CAP_S, 3), shown(max(outages), FAILOVER_CAP_S, 3)]


class Benchmark:
    def __init__(self, options: argparse.Namespace) -> None:
        self.rounds: int = options.rounds
        self.late = 0
        self.systems = {'new': [options.program, 'server'], 'old': [options.old, 'server'],
                        'apache': apache_command(*BRIEF_JVM)}  # many JVMs start at once, and none gets much load

    def behind_proxies(self, names: tuple[str, ...], proxied: tuple[int, ...], rounds: int) -> list[float]:
        """Each server leads in turn if all are new. Otherwise the elections decide, so servers 3 and 2 alternate."""
        outages = []
        with stopping(ProxiedEnsemble(self.systems[names[0]], default_place(), proxied)) as ensemble:
            ensemble.commands = [self.systems[name] for name in names]
            ensemble.start_all()
            for number in range(rounds):
                if set(names) == {'new'}:
                    make_leader(ensemble, (2 - number) % 3)
                leader, outage_s = fail_over(ensemble, FAILOVER_CAP_S)
                progress(*names, f'with proxies at {[i + 1 for i in proxied]}: leader {leader + 1} died,',
                         shown(outage_s, FAILOVER_CAP_S, 3), 's')
                outages.append(outage_s)
                if 'new' in names[:leader] + names[leader + 1:]:
                    self.late += outage_s > (PROXIES_GOAL_S if set(names) == {'new'} else MIXED_GOAL_S)
        return outages

    def proxies(self) -> None:
        def measure(count: int) -> Row:
            choices = [tuple((first + i) % 3 for i in range(count)) for first in range(3)]
            outages = [outage for proxied in choices
                       for outage in self.behind_proxies(('new',) * 3, proxied, -(-self.rounds // 3))]
            return [count, *summary(outages, PROXIES_GOAL_S)]

        table(f'proxied servers, failovers, within {PROXIES_GOAL_S} s, median, longest', measure, (1, 2, 3))

    def mixed(self) -> None:
        def measure(case: tuple[tuple[str, ...], tuple[int, ...]]) -> Row:
            names, proxied = case
            outages = self.behind_proxies(names, proxied, 4 if 'new' in names else 2)
            return [' '.join(names), ' '.join(str(i + 1) for i in proxied), *summary(outages, MIXED_GOAL_S)]

        # Server 1 survives, and the other survivor is the candidate.
        mixes = [(first, rest, rest) for other in ('old', 'apache')
                 for first, rest in (('new', other), (other, 'new'), (other, other))]
        table(f'servers 1 to 3, proxied, failovers, within {MIXED_GOAL_S} s, median, longest', measure,
              [(names, proxied) for names in mixes for proxied in ((0,), (1,), (0, 1), (0, 1, 2))], jobs=6)

    def failovers(self) -> None:
        outages: dict[str, list[float]] = {'new': [], 'old': []}
        with contextlib.ExitStack() as stack:
            ensembles = {name: stack.enter_context(stopping(Ensemble(self.systems[name], 3, default_place())))
                         for name in outages}
            for ensemble in ensembles.values():
                ensemble.start_all()
            for number in range(2 * self.rounds):
                for name in sorted(ensembles, reverse=number % 4 < 2):
                    outages[name].append(fail_over(ensembles[name], FAILOVER_CAP_S)[1])
                    progress(f'round {number + 1}, {name}:', shown(outages[name][-1], FAILOVER_CAP_S, 3), 's')
        print('system\tfailovers\tfirst quartile\tmedian\tthird quartile\tlongest')
        for name, times in outages.items():
            figures = [*statistics.quantiles(times), max(times)]
            print(name, len(times), *(shown(one, FAILOVER_CAP_S, 3) for one in figures), sep='\t')

    def lag(self) -> None:
        def measure(case: tuple[str, int, str]) -> Row:
            cause, seconds, name = case
            progress(f'{cause}, {name}: lagging for {seconds} s')
            outage_s = needed_follower(self.systems[name], replace(LAGS[cause][0], seconds=seconds), LAG_CAP_S)
            return [*case, shown(outage_s, LAG_CAP_S)]

        cases = [(cause, seconds, name) for cause in LAGS for seconds in LAGS[cause][1] for name in ('new', 'old')]
        table('cause, seconds of lag, system, outage', measure, [*cases, ('link', 60, 'apache')])

    def disks(self) -> None:
        def measure(name: str) -> Row:
            progress(f'{name}: writing with fsyncs of 6 s')
            result = slow_disks(self.systems[name], LONG_SYNC_LIMIT, 6000, 5)
            times = ['failed' if one == NEVER else f'{one:.1f}' for one in (result.reconfig_s, result.longest_write_s)]
            return [name, 'yes' if result.kept_leader else 'no', *times]

        table('system, kept its leader, reconfiguration, longest write', measure, self.systems)

    def deserted(self) -> None:
        def measure(names: tuple[str, str]) -> Row:
            progress(f'cutting off the {names[0]} leader of {names[1]} followers')
            result = deserted_leader(self.systems[names[0]], self.systems[names[1]], LONG_SYNC_LIMIT, DESERTED_CAP_S)
            times = result.others_wrote_s, result.stopped_s, max(0, result.last_read_s - result.others_wrote_s)
            return [*names, *(shown(one, DESERTED_CAP_S) for one in times)]

        table('leader, followers, others wrote after, leader stopped after, old data for', measure,
              [*((name, name) for name in self.systems), ('new', 'old'), ('new', 'apache')])


def main() -> None:
    parts = ('proxies', 'mixed', 'failovers', 'lag', 'disks', 'deserted')
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('program', help='the terrarium program, called `new` in the tables')
    parser.add_argument('old', nargs='?', default=str(releases.previous_program()),
                        help='an earlier release (default: the last one, as tests/live/build_release.sh has built it)')
    parser.add_argument('--only', nargs='+', choices=parts, default=parts, metavar='PART', help='(default: all)')
    parser.add_argument('--rounds', type=int, default=30,
                        help='failovers for each row of `proxies`; `failovers` has twice as many (default: 30)')
    options = parser.parse_args()
    if set(options.only) != {'proxies'} and not os.access(options.old, os.X_OK):
        parser.error(f'{options.old} is no program; tests/live/build_release.sh COMMIT builds an earlier release')
    if {'proxies', 'mixed'} & set(options.only):
        find_haproxy()
    benchmark = Benchmark(options)
    for part in options.only:
        print(f'\n# {part}', flush=True)
        getattr(benchmark, part)()
    if benchmark.late:
        sys.exit(f'outages: {benchmark.late} failovers behind proxies have missed their goal')


if __name__ == '__main__':
    main()
