#!/usr/bin/env python3
"""Tests the option features= of the `cluster` line. usage: features.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import main, objects, sim
from support.checks import check, expect, expect_text

NAMES = ['put', 'delete', 'compact', 'watch', 'slow-watch', 'lease']
# Its bug needs two features, and a third one hides it.
BUGGY = 'sh -c "case {features} in *lease*) ;; *delete*compact*) echo BUG; esac; echo uses {features}; sleep 9999"'
NODE = '--program', f'node={BUGGY}'


def write(features=','.join(NAMES), cluster='programs nodes=1'):
    Path('base.scn').write_text(f'cluster {cluster} features={features}  # all of them\n'
                                'warmup 1s optional\nnever expect printed everyone "BUG"\nrun 2s\n')


def features_of(text):
    return re.search(r'(?m)^cluster .*features=(\S+)', text)[1]


def subsets():
    for cluster, program in ('programs nodes=1', NODE), ('zookeeper', ('--program', f'app={BUGGY}')):
        write(cluster=cluster)
        lists = [features_of(sim('fuzz', 'base.scn', *program, '--print', '--seeds', seed)) for seed in range(1, 17)]
        for name in NAMES:
            check(0 < sum(name in names.split(',') for names in lists) < 16, f'{name} does not vary in {lists}')
    write()
    world = 'fuzz', 'base.scn', *NODE, '--print', '--seeds'
    expect('a calibration run', features_of(sim(*world, 1000000000000001)), ','.join(NAMES))
    expect('--with', {features_of(sim(*world, seed, '--with', 'features=put,watch')) for seed in range(1, 5)},
           {'put,watch'})
    write('put')
    expect('one feature', {features_of(sim(*world, seed)) for seed in range(1, 9)}, {'put', 'none'})


def finding():
    write()
    sim('run', 'base.scn', *NODE)
    search = 'fuzz', 'base.scn', *NODE, '--seeds', '1..60', '--findings', 1, '--plain'
    output = sim(*search, '--json', '--save', 'found', code=1)
    found = objects(output)[-1]['findings'][0]
    check(found['story']['features'].count(',') > 1, f'the world has nothing to shrink: {found}')
    expect('the shrunk features', features_of(Path(found['file']).read_text()), 'delete,compact')
    sim('run', found['file'], *NODE, code=1)
    Path('shard.json').write_text(output)
    for report in sim(*search, code=1), sim('fuzz', '--merge', 'shard.json', code=1):
        expect_text('the report', report, f'features: {found["story"]["features"]}\n')


def mistakes():
    for features, message in (('a,,b', 'with commas but no spaces'), ('a, b', 'no spaces'), ('a;b', 'names of letters'),
                              ('a,b,a', 'only once'), ('none,a', 'either features or `none`'),
                              (','.join(f'f{i}' for i in range(65)), 'at most 64'), ('a' * 512, 'at most 511')):
        write(features)
        expect_text(features, sim('run', 'base.scn', *NODE, code=2), message)
    write(','.join(f'f{i}' for i in range(64)))
    expect_text('the most', sim('run', 'base.scn', *NODE, '--trace', 'full'), 'uses f0,f1,.*,f63')
    unused = '--program', 'node=sh -c "echo up; sleep 9999"', '--strict'
    for command in ('run',), ('fuzz', '--seeds', '1..2'):
        expect_text('no placeholder', sim(*command, 'base.scn', *unused, code=(2, 3)), 'features= has no effect')
    Path('base.scn').write_text('cluster programs nodes=1\nwithin 1s expect printed n1 "uses {features}"\n')
    sim('run', 'base.scn', *NODE)
    for command in ('run',), ('fuzz', '--seeds', '1..2'):
        expect_text('no option', sim(*command, 'base.scn', *NODE, '--strict', code=(2, 3)), 'add features= to')


main([subsets, finding, mistakes])
