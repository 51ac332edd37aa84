#!/usr/bin/env python3
"""Tests that a frequent bug hides no others. usage: steering.py PROGRAM [CHECK...]"""
import re
import shlex
from pathlib import Path

from harness import HERE, PROGRAM, execute, main, objects, sim
from support.checks import check, expect, expect_text

LOST = 'linearizable: lost write'


def store(*bugs):
    """The words for a search of the store with these bugs."""
    if not Path('store').exists():
        execute('cc', '-O1', '-o', 'store', HERE / 'two_bugs.c')
    Path('base.scn').write_text('cluster programs nodes=1 service=kv\n')
    return 'base.scn', '--program', f'node=./store {{data}} {" ".join(bugs)}', '--program', 'client=./store'


def decisive_faults():
    """Two bugs with one title are two groups, and --known can name one of them."""
    words = *store('unchecked-write', 'no-folder-sync'), '--plain', '--profile', 'disk', '--seeds', '1..8'
    output = sim('fuzz', *words, code=1)
    for fault in 'a power loss', 'a disk error':
        expect_text(fault, output, rf'\d+  {LOST}, probably from {fault} \(first')
    check(not re.search('violates .*probably', output), f'a title has the guess: {output}')
    Path('known.txt').write_text(f'{LOST}, probably from a power loss\n')
    summary = objects(sim('fuzz', *words, '--known', 'known.txt', '--json', '--quiet', code=1))[-1]
    check(summary['known'][0]['count'] > 0, summary['known'])
    faults = [finding['story']['decisive'] for finding in summary['findings']]
    check('a disk error' in faults and 'a power loss' not in faults, faults)


def search_with_frequent_bug(*options):
    words = *store('unchecked-write', 'no-folder-sync'), '--profile', 'disk', '--plain', '--json'
    *worlds, summary = objects(sim('fuzz', *words, '--seeds', '1..60', *options, code=1))
    return words, worlds, summary


def later_worlds():
    words, worlds, summary = search_with_frequent_bug('-j1')
    check(summary.get('avoid'), 'the search has avoided nothing')
    steered = [world for world in worlds if world.get('avoid') == summary['avoid']]
    avoid = [word for pair in summary['avoid'] for word in ('--avoid', pair)]
    seeds = f'{steered[0]["seed"]}..{steered[-1]["seed"]}'
    *again, _ = objects(sim('fuzz', *words, *avoid, '--seeds', seeds, code=(0, 1)))
    expect('--avoid repeats the worlds', [it['events'] for it in again], [it['events'] for it in steered])
    saved = [world for world in steered if world['exit'] == 0
             and objects(sim('fuzz', *words, '--seeds', world['seed'], code=(0, 1)))[0]['exit'] == 1]
    check(saved, 'no world has passed because of the steering')
    _, parallel, _ = search_with_frequent_bug('-j3')
    expect('three jobs', [it['events'] for it in parallel], [it['events'] for it in worlds])


def replay():
    """The commands of a finding, also those of merged shards, name the pairs that its world has avoided."""
    words = *store('no-folder-sync', 'torn-exit'), '--plain', '--profile', 'crash', '--json', '--quiet'
    Path('shard.jsonl').write_text(sim('fuzz', *words, '--seeds', '2..24', code=1))
    for output in Path('shard.jsonl').read_text(), sim('fuzz', '--merge', 'shard.jsonl', '--json', code=1):
        findings = [it for first in objects(output)[-1]['findings'] for it in (first, *first['others'])]
        finding = next((it for it in findings if 'avoid' in it), None)
        check(finding, f'no finding follows a change of the worlds: {findings}')
        expect_text('the command', finding['timeline'], re.escape(f'--avoid {shlex.quote(finding["avoid"][0])}'))
    timeline = execute(PROGRAM, *shlex.split(finding['timeline'])[1:], code=1)
    expect_text('the replay', timeline, rf'{finding["story"]["at"]:.6f} .*VIOLATED')


def wrong_pairs():
    for pair in 'eio appends "missing"', 'flood appends "log"', '':
        expect_text(pair, sim('fuzz', *store(), '--avoid', pair, '--seeds', '4..4', code=2), 'have no pair')
    expect_text('too many', sim('fuzz', *store(), *9 * ['--avoid=eio x'], code=2), 'at most 8 pairs')


def contention():
    """One world in sixteen pauses the clients at their messages, while they compete for a few keys."""
    world = sim('fuzz', *store(), '--seeds', 6, '--print')
    expect_text('the workload', world, r'workload +clients=[456] .*keys=[123] ')
    timeline = sim('fuzz', *store(), '--seeds', 6, '--timeline')
    check(len(re.findall(r'\d +c\d +pause', timeline)) >= 10, timeline[-3000:])
    check('pause' not in sim('fuzz', *store(), '--seeds', 6, '--print', '--omit', 'pause'), 'a pause remains')


main([decisive_faults, later_worlds, replay, wrong_pairs, contention])
