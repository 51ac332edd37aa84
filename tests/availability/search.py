#!/usr/bin/env python3
"""Simulates lasting faults around a connected quorum, and fails if an outage exceeds the guaranteed bound."""
import argparse
import itertools
import json
import random
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import patterns

BATCH = 250
FAULTS_AT_S = 3


def names(servers):
    return '{' + ', '.join(f's{server}' for server in servers) + '}'


def rule_line(rule):
    mode = {'refused': ' refuse', 'dropped': '', 'trickles': f' trickle={patterns.TRICKLE_KIB_S}'}[rule.mode]
    return f'firewall s{rule.dialer} -> s{rule.target} {rule.port}{mode} optional'


def behaviour_lines(behaviour, server):
    """These begin a sequence of their own."""
    at = f'at {FAULTS_AT_S}s'
    match behaviour.split():
        case ['deaf']:
            return [f'{at} cut all -> {server} optional']
        case ['mute']:
            return [f'{at} cut {server} -> all optional']
        case ['dead']:
            return [f'{at} crash {server} power optional']
        case ['flaps', 'quickly']:
            return [at, f'every 2300ms isolate {server} for 1700ms optional']
        case ['flaps', 'slowly']:
            return [f'{at} isolate {server} for 12s optional', f'every 12100ms isolate {server} for 12s optional']
        case ['silent', 'after', 'it', verb, packet]:
            return [at, f'on {server} {verb} {packet} within 20s optional', f'    isolate {server} optional']
    return []


def event_lines(pattern):
    leader = f's{pattern.leader}'
    return {'none': [], 'hand-over': [f'{leader} hand-over optional'], 'restart': [f'restart {leader}']}[pattern.event]


def observer_lines(pattern, end_s):
    """The observers have lost the leader a little earlier than the voters, or a little later."""
    first = pattern.voters + 1
    if pattern.rules or pattern.outsiders != (pattern.leader,):
        return []
    return [f'at {FAULTS_AT_S - 1}s cut s{pattern.leader} -> s{first} optional',
            f'at {FAULTS_AT_S + 1}s', f'within {end_s}s expect leader != s{pattern.leader}',
            f'within {pattern.config.tick_s}s expect follows {names((first, first + 1))} leader']


def scenario_of(pattern):
    config = pattern.config
    end_s = FAULTS_AT_S + pattern.bound_s * (3 if 'flaps' in pattern.behaviour else 1) + 10
    others = [server for server in range(1, pattern.voters + pattern.observers + 1) if server != pattern.leader]
    clients = '{' + ', '.join(f'c{server}' for server in pattern.quorum) + '}'
    lines = [f'# {config.name}: {names(pattern.quorum)} reach each other.',
             f'cluster zookeeper voters={pattern.voters} observers={pattern.observers} tick={config.tick_s}s '
             f'init={config.init_ticks} sync={config.sync_ticks}',
             f'history s{pattern.leader} zxid=2', f'history {names(others)} zxid=1',
             *(f'client c{server} servers=s{server} timeout=40s reopen=yes' for server in pattern.quorum),
             f'at 1500ms\nwithin 1ms expect follows {names(others)} s{pattern.leader}',
             f'every 1s {clients} set / "$n"']
    if pattern.laggard:
        writer = next(server for server in pattern.quorum if server != pattern.laggard)
        lines += [f'at 2s crash s{pattern.laggard}',
                  f'    c{writer} create /big -s bytes={patterns.BACKLOG_BYTES // 10} times=10']
    if pattern.empty:
        lines += [f'at 2900ms stop s{pattern.empty} optional', f'    wipe s{pattern.empty}']
    for outsider in pattern.outsiders:
        lines += behaviour_lines(pattern.behaviour, f's{outsider}')
    down = sorted({pattern.laggard, pattern.empty} - {0})
    actions = [*map(rule_line, pattern.rules), *(f'start s{server} optional' for server in down), *event_lines(pattern)]
    if pattern.behaviour == 'dead':
        actions = [action for action in actions if not any(f'start s{dead}' in action for dead in pattern.outsiders)]
    lines += [f'at {FAULTS_AT_S}s', *(f'    {action}' for action in actions)]
    if pattern.observers:
        lines += observer_lines(pattern, end_s)
    if pattern.empty:
        lines += [f'at {end_s}s heal optional', 'within 60s expect converged all', 'at +0s end']
    else:
        lines += [f'at {end_s}s end', f'finally expect write-gap <= {pattern.bound_s}s']
    return '\n'.join([*lines, 'run 300s', ''])


def run_batch(program, batch):
    """Returns the pattern, its scenario and its result for each of them."""
    texts = [scenario_of(pattern) for pattern in batch]
    with tempfile.TemporaryDirectory() as folder:
        files = [Path(folder, f'{index:04}.scn') for index in range(len(batch))]
        for file, text in zip(files, texts, strict=True):
            file.write_text(text)
        done = subprocess.run([program, 'sim', 'run', '--json', '--trace', 'none', *files],
                              capture_output=True, text=True, check=False)
    results = [result for line in done.stdout.splitlines() if 'file' in (result := json.loads(line))]
    if len(results) != len(batch):
        sys.exit(f'{program} reported {len(results)} of {len(batch)} runs:\n{done.stderr[-2000:]}')
    return list(zip(batch, texts, results, strict=True))


def search(options, family):
    """Prints a row of the table, and returns the number of patterns that failed."""
    chosen = list(patterns.FAMILIES[family]())
    if options.sample:
        chosen = random.Random(options.seed).sample(chosen, min(options.sample, len(chosen)))
    count, failed, longest_s = 0, 0, 0
    with ThreadPoolExecutor(options.jobs) as pool:
        batches = pool.map(lambda batch: run_batch(options.program, batch),
                           itertools.batched(chosen, BATCH, strict=False), buffersize=options.jobs)
        for pattern, text, result in itertools.chain.from_iterable(batches):
            count += 1
            if not pattern.empty:
                longest_s = max(longest_s, result.get('workload', {}).get('write_gap', {}).get('seconds', 0))
            if result['exit'] != 0:
                failed += 1
                if failed <= options.keep:
                    file = Path(tempfile.gettempdir(), f'availability-{family}-{failed}.scn')
                    file.write_text(text)
                    print(f'{result["verdict"]}: {options.program} sim run {file}', file=sys.stderr)
    print(f'{family}\t{count}\t{failed}\t{f"{longest_s:.1f}" if longest_s else "-"}', flush=True)
    return failed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('program', help='such as build/terrarium')
    parser.add_argument('families', nargs='*', choices=patterns.FAMILIES, help='default: all')
    parser.add_argument('--sample', type=int, metavar='N', help='run only N random patterns of each family')
    parser.add_argument('--seed', type=int, default=1, help='chooses the sample')
    parser.add_argument('--jobs', type=int, default=1)
    parser.add_argument('--keep', type=int, default=3, metavar='N', help='save N failing scenarios of each family')
    options = parser.parse_args()
    print('family\tpatterns\tfailed\tlongest_outage_s')
    sys.exit(1 if sum(search(options, family) for family in options.families or patterns.FAMILIES) else 0)


if __name__ == '__main__':
    main()
