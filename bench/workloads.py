"""Measures each workload in several forms on three servers of Terrarium and of Apache, for bench/compare.

Both ensembles keep running, so the JVMs keep their compiled code. Before each measurement, Apache gets that same load until it
stops getting faster.
"""
from __future__ import annotations

import contextlib
import json
import statistics
import subprocess
import sys
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import asdict, dataclass
from typing import Any

import cores
from servers import Ensemble, apache_command, default_place
from support.ports import free_ports

Row = dict[str, Any]

OWN_CLIENT, C_CLIENT = 'terrarium bench', "Apache's C client"
KINDS = ('write', 'read', 'mixed', 'create', 'multi', 'list', 'lock', 'watch', 'idle')
PIPELINED, ONE, LARGE, TLS, TLS_LARGE = '64 in flight', '1 in flight', '100 KB', 'TLS', 'TLS, 100 KB'
LARGE_VALUES = {'size': 100_000, 'outstanding': 2}  # with 64, a fifth of Apache's heap would be in flight
FORMS: dict[str, dict[str, int]] = {
    PIPELINED: {},
    ONE: {'outstanding': 1},
    LARGE: LARGE_VALUES,
    TLS: {},
    TLS_LARGE: LARGE_VALUES,
}
IDLE_RATE = 2000  # pings are always an open loop
FIRST_WINDOW, LATER_WINDOW = 10, 2  # slices; new JVMs speed up slowly, because their compilers share the cores with the load
SLICE_S = 3
GAIN_IGNORED = 1.03


@dataclass(frozen=True)
class Cell:
    client: str
    kind: str
    form: str

    def options(self) -> dict[str, int]:
        if self.kind == 'idle':
            return {**FORMS[self.form], 'rate': IDLE_RATE}
        if self.kind == 'list' and self.form in (LARGE, TLS_LARGE):
            return {'children': 7000, 'outstanding': 2}  # a name takes 14 bytes
        return FORMS[self.form]

    def speed(self, run: Row) -> float:
        """Operations per second. At a fixed rate, a lower median latency counts as faster."""
        return float(1e6 / run['p50_us'] if self.kind == 'idle' else run['per_second'])


OWN_CELLS = [Cell(OWN_CLIENT, kind, form) for form in FORMS for kind in KINDS
             if not (kind in ('lock', 'idle') and form not in (PIPELINED, TLS))]  # they have no values, and never fill a pipeline
C_CELLS = [Cell(C_CLIENT, kind, form) for form in (PIPELINED, ONE, LARGE) for kind in ('write', 'read')]


class System:
    """Three running servers. With TLS, it protects the connections of the clients and those between the servers."""

    def __init__(self, ensemble: Ensemble, tls: bool) -> None:
        self.ensemble = ensemble
        self.ports = free_ports(3) if tls else ensemble.ports
        self.client_options = ['--client-configuration', self.enable_tls()] if tls else []
        ensemble.start_all()

    def enable_tls(self) -> str:
        """Returns the file with the client's settings."""
        key, certificate, both = (self.ensemble.work / f'{name}.pem' for name in ('key', 'certificate', 'both'))
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=localhost', '-addext',
                        'subjectAltName=IP:127.0.0.1,DNS:localhost', '-keyout', key, '-out', certificate],
                       check=True, capture_output=True)
        both.write_text(key.read_text() + certificate.read_text())

        def stores(prefix: str) -> str:
            return f'{prefix}keyStore.location={both}\n{prefix}trustStore.location={certificate}\n'

        for i, port in enumerate(self.ports):
            self.ensemble.configure(i, f'secureClientPort={port}\nsslQuorum=true\n{stores("ssl.")}{stores("ssl.quorum.")}'
                                       'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n')
        settings = self.ensemble.work / 'client.cfg'
        settings.write_text(f'zookeeper.client.secure=true\n{stores("zookeeper.ssl.")}')
        return str(settings)

    def cpu_ticks(self) -> cores.Ticks:
        return cores.read_ticks(self.ensemble.process(i).pid for i in self.ensemble.running())

    def load(self, build: str, cell: Cell, seconds: int, warm: int) -> Row:
        hosts = ','.join(f'127.0.0.1:{port}' for port in self.ports)
        options = {**cell.options(), 'seconds': seconds, 'warm': warm, 'pids': self.ensemble.pids()}
        if cell.client == C_CLIENT:
            command = [f'{build}/bench/bench_apache', hosts, f'reads={100 if cell.kind == "read" else 0}',
                       *(f'{name}={value}' for name, value in options.items())]
        else:
            command = [f'{build}/terrarium', 'bench', cell.kind, '--hosts', hosts, '--json', *self.client_options,
                       *(word for name, value in options.items() for word in (f'--{name}', str(value)))]
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
        self.ensemble.purge(kept=1)
        run: Row = json.loads(done.stdout.splitlines()[0]) if done.stdout.startswith('{') else {}
        if not run.get('operations'):
            sys.exit(f'bench/compare: this command completed no operation: {" ".join(command)}')
        return run


def warm_up(measure: Callable[[], float], window: int) -> list[float]:
    """Measures until two windows in a row are no faster than the best one before them, and returns the mean of each window."""
    means: list[float] = []
    while len(means) < 3 or max(means[-2:]) > GAIN_IGNORED * max(means[:-2]):
        means.append(statistics.mean(measure() for _ in range(window)))
    return means


def measure_cell(build: str, cell: Cell, systems: dict[str, System], first: bool, rounds: int, seconds: int) -> Row:
    window = FIRST_WINDOW if first else LATER_WINDOW
    warming = warm_up(lambda: cell.speed(systems['Apache'].load(build, cell, SLICE_S, 0)), window)
    runs: dict[str, list[Row]] = {name: [] for name in systems}
    used: dict[str, cores.Ticks] = {name: Counter() for name in systems}
    for turn in range(rounds):
        for name in sorted(systems, reverse=turn % 2 == 0):
            before = systems[name].cpu_ticks()
            runs[name].append(systems[name].load(build, cell, seconds, 1))
            used[name] += systems[name].cpu_ticks() - before
    ratios = [cell.speed(ours) / cell.speed(theirs) for ours, theirs in zip(runs['Terrarium'], runs['Apache'])]
    row: Row = {'row': 'cell', 'client': cell.client, 'workload': cell.kind, 'form': cell.form,
                'median': round(statistics.median(ratios), 3), 'low': round(min(ratios), 3), 'high': round(max(ratios), 3),
                'warm_seconds': len(warming) * window * SLICE_S, 'warm_speeds': [round(mean) for mean in warming]}
    for name, own in runs.items():
        row[name] = {key: [run.get(key, 0) for run in own] for key in (
            'per_second', 'p50_us', 'p99_us', 'operations', 'errors', 'unanswered', 'servers_cpu_us', 'cpu_us')}
    if cell.kind != 'idle':  # its fixed rate leaves the threads mostly idle
        costs = {name: cores.cost_of(used[name], sum(row[name]['servers_cpu_us']) / sum(row[name]['operations'])) for name in systems}
        row['costs'] = {name: asdict(cost) for name, cost in costs.items()}
        row['cores_to_overtake'] = cores.cores_to_overtake(costs['Terrarium'], costs['Apache'])
    return row


@contextlib.contextmanager
def both_systems(build: str, tls: bool) -> Iterator[dict[str, System]]:
    with contextlib.ExitStack() as stack:
        systems = {}
        for name, command in ('Terrarium', [f'{build}/terrarium', 'server']), ('Apache', apache_command('-Xmx1000m')):
            ensemble = Ensemble(command, 3, default_place())
            stack.callback(ensemble.stop)
            systems[name] = System(ensemble, tls)
        yield systems


def measure(build: str, cells: Sequence[Cell], rounds: int, seconds: int) -> list[Row]:
    rows: list[Row] = []
    for tls in False, True:
        chosen = [cell for cell in cells if (cell.form in (TLS, TLS_LARGE)) == tls]
        if not chosen:
            continue
        print('starting Apache, and warming it up for some minutes', flush=True)
        with both_systems(build, tls) as systems:
            for cell in chosen:
                rows.append(measure_cell(build, cell, systems, cell == chosen[0], rounds, seconds))
                print('{} of {}: {workload}, {form}, {client}: {median} times as fast ({low} to {high}), after {warm_seconds} s '
                      'of warm-up'.format(len(rows), len(cells), **rows[-1]), flush=True)
    return rows
