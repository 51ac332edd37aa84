"""Compares the operations per CPU second of the servers of two terrarium programs, with or without TLS.

usage: PYTHONPATH=tests python3 bench/efficiency.py OLD NEW [--tls] [--rounds N] WORKLOAD [OPTIONS OF terrarium bench]

Both ensembles keep running and take turns, and NEW generates all load. Unlike a throughput, the result tolerates a busy machine.
"""
import argparse
import contextlib
import json
import statistics
import subprocess

from servers import Ensemble, default_place
from workloads import System


def measure(program: str, system: System, load: list[str]) -> float:
    hosts = ','.join(f'127.0.0.1:{port}' for port in system.ports)
    command = [program, 'bench', *load, '--hosts', hosts, '--pids', system.ensemble.pids(), '--json', *system.client_options]
    run = json.loads(subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()[0])
    system.ensemble.purge(kept=1)
    return float(run['operations'] * 1e6 / run['servers_cpu_us'])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    parser.add_argument('old')
    parser.add_argument('new')
    parser.add_argument('--tls', action='store_true')
    parser.add_argument('--rounds', type=int, default=5)
    options, load = parser.parse_known_args()
    systems = []
    ratios = []
    with contextlib.ExitStack() as stack:
        for program in options.old, options.new:
            ensemble = Ensemble([program, 'server'], 3, default_place())
            stack.callback(ensemble.stop)
            systems.append(System(ensemble, options.tls))
        for turn in range(options.rounds):
            rates = {side: measure(options.new, systems[side], load) for side in (turn % 2, 1 - turn % 2)}
            ratios.append(rates[1] / rates[0])
            print(f'old {rates[0]:.0f}, new {rates[1]:.0f} operations per CPU second', flush=True)
    print(f'new / old: median {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})')


if __name__ == '__main__':
    main()
