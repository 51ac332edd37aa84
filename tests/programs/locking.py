#!/usr/bin/env python3
"""Tests lone decisions and their random worlds, with PBFT as a program. usage: locking.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import PROGRAM, execute, main, objects, sim
from support.checks import ROOT, check, expect, expect_text

CLUSTER = 'cluster programs nodes=4 tolerates=1\n'
AGREE = 'always expect agree "committed sequence={key} request={value}" by=honest\n'
# n1 has the fastest links, so it decides first.
UNTIL_FIRST = 'at 1500ms delay all -> {n2, n3, n4} 20ms\nwhen decided all servers=1 as First\n'


def node(bug='none'):
    if not Path('server').exists():
        build = Path(PROGRAM).parent
        execute('cc', '-O2', '-fno-lto', '-I', ROOT, '-o', 'server', f'{ROOT}/bench/search/systems/pbft_server.c',
                build / 'examples/libguest_pbft.a', build / 'libbase.a')
    return '--program', f'node=./server {{id}} {{peers}} {{data}} {bug}'


def run(lines, *words, header=CLUSTER + AGREE, code=0):
    Path('test.scn').write_text(f'{header}{lines}\n')
    return sim('run', 'test.scn', *node(), *words, code=code)


def fuzz(*words, bug='none', lines=AGREE + 'run 15s\n', code=0):
    Path('base.scn').write_text(CLUSTER + lines)
    return sim('fuzz', 'base.scn', *node(bug), *words, code=code)


def verdict(output):
    return ' '.join(output[output.index('Verdict:'):].split())


def condition():
    run(UNTIL_FIRST + 'within 1ms expect First == n1', '--strict')
    run('at 1500ms isolate n4\nwithin 3s expect decided all servers=3 keys=2', '--strict')
    expect_text('a server that is cut off', run('at 1500ms isolate n4\nwithin 3s expect decided all', code=1),
                'too few new keys were decided by n4')
    run('at 1500ms\nwithin 1s expect decided all keys=2', code=1)
    run('at 1500ms isolate n4\nat +1s heal\n  crash {n1, n2}\nwithin 3s expect printed n4 "committed" again')
    run('at 1500ms isolate n4\nat +1s heal\n  crash {n1, n2}\nwithin 3s expect decided n4', code=1)
    expect_text('no pattern', run('when decided all', header=CLUSTER, code=2), 'needs a line .* agree')


def counting():
    alone = UNTIL_FIRST + '  isolate First\n  cut all <-> all for 1s'
    for what, lines, wanted in (
            ('no fault', '', 0),
            ('a server that catches up', 'at 1500ms isolate n4 for 2s', 0),
            ('one that hears it from others', 'at 1500ms cut n1 -> n4', 0),
            ('votes that were on their way', UNTIL_FIRST + '  isolate First', 0),
            ('a new view', alone, 1),
            ('a crash', UNTIL_FIRST + '  crash First\n  cut all <-> all for 1s', 1),
            ('a faulty first server', 'twin n1 from 1h\n' + alone, 0)):
        counts = objects(run(lines + '\nrun 7s', '--json'))[0]['byzantine']
        check(counts['decisions'] >= 5, f'{what}: {counts}')
        expect(what, counts['lone_decisions'], wanted)


def verdicts():
    seeds = ('--profile', 'byzantine', '--seeds', '1..8')
    whole = verdict(fuzz(*seeds))
    expect_text('a correct server', whole, r'No finding\. The search covered .* At \d+ of \d+ heights, in [4-8] worlds')
    for shard in 0, 1:
        Path(f'{shard}.json').write_text(fuzz(*seeds, '--json', '--shard', f'{shard}/2'))
    expect('merged shards', verdict(sim('fuzz', '--merge', '0.json', '1.json')), whole)
    twins = ('--profile', 'twins', '--seeds', '2..3')
    expect_text('no partitions', verdict(fuzz(*twins, '--omit', 'round-cut')), 'LOCKING was NOT TESTED: no honest')
    expect_text('no pattern', verdict(fuzz(*twins, lines='finally expect printed n1 "committed"\nrun 3s\n')),
                'LOCKING was NOT TESTED, because no decision')


def worlds():
    def printed(*words):
        return fuzz('--print', '--seeds', '2..2', *words, lines=AGREE + 'run 200s\n')

    text = printed('--profile', 'twins', '--with', 'nodes=7 tolerates=2')
    for line in r'await decided .* as First9', r'receives .*\n +(cut|hold) \w+ -> ', 'break all':
        expect_text('the profile twins', text, line)
    check(1 <= len(re.findall('^twin ', text, re.MULTILINE)) <= 2, 'the twins are within the claim')
    expect('faults of other profiles', re.findall(r'\b(?:crash|restore|forget)\b', text), [])
    text = printed('--profile', 'byzantine', '--omit', 'twin,amnesia,crash,break,hold,delay')
    expect('omitted kinds', re.findall(r' (?:n\db\b|(?:restore|crash|break|hold|delay) )', text.partition('\n')[2]), [])


def forks():
    """The bug needs a lone decision, a restart of an honest node, and a faulty node."""
    search = ('--profile', 'byzantine', '--seeds', '1..200', '--findings', '1')
    expect_text('amnesia', fuzz(*search, '--omit', 'twin', '--plain', bug='forgets-votes', code=1), 'two values for')
    fuzz(*search, '--omit', 'amnesia', '--save', 'found', bug='forgets-votes', code=1)
    saved, = Path('found').glob('*.scn')
    lines = [line for line in saved.read_text().splitlines() if not line.startswith('#')]
    check(len(lines) <= 15, f'the fork has {len(lines)} lines')
    sim('run', saved, '--nearby', 0, *node())
    sim('run', saved, *node('forgets-votes'), '--plot', 'fork.svg', code=1)
    expect('decisions in the plot', len(set(re.findall('prints: committed[^<]*', Path('fork.svg').read_text()))), 2)


def long_lines():
    Path('test.scn').write_text(f'{CLUSTER}{AGREE}run 1s\n')
    command = f'node=sh -c "echo {"prefix " * 20} committed sequence=7 request=r{{id}}; sleep 9"'
    sim('run', 'test.scn', '--program', command, '--plot', 'fork.svg', code=1)
    expect('values in the plot', len(set(re.findall(r'decides 7: r\d', Path('fork.svg').read_text()))), 2)


if __name__ == '__main__':
    main([condition, counting, verdicts, worlds, forks, long_lines])
