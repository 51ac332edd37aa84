#!/usr/bin/env python3
"""Tests service=txn, txn-list-append and examples/transactions/. usage: transactions.py PROGRAM [CHECK...]"""
import json
import os
import re
import shutil
import sys
from pathlib import Path
from xml.etree import ElementTree

from harness import HERE, LONG, PYTHON, execute, main, objects, sim
from support.checks import ROOT, check, expect, expect_text

NODE = f'{HERE}/clients/glomers.py'
CLUSTER = 'cluster maelstrom workload=txn-list-append nodes=1 isolation='
SKEW = [('invoke', 0, [['r', '`x`', None], ['append', '<y>', 1]]), ('invoke', 1, [['r', '<y>'], ['append', '`x`', 1]]),
        ('ok', 0, [['r', '`x`', []], ['append', '<y>', 1]]), ('ok', 1, [['r', '<y>', None], ['append', '`x`', 1]])]


def node(mistake):
    return '--program', f'node={PYTHON} -IS {NODE} txn-list-append {mistake}'


def run(lines, *words, mistake='', level='serializable', code=0):
    Path('test.scn').write_text(f'{CLUSTER}{level}\n{lines}\n')
    return sim('run', 'test.scn', *node(mistake), *words, code=code)


def levels():
    """A run and the check of its history give the same result."""
    for mistake, level, code, text in (
            ('', 'strict-serializable', 0, ''),
            ('doubt', 'strict-serializable', 0, ''),
            ('snapshot', 'strong-snapshot-isolation', 0, 'allows.*G2-item'),
            ('snapshot', 'SERIALIZABLE', 1, r'(?s)G2-item, which serializable forbids.*T2: .*n\d.*before T1 \(rw\)'),
            ('blind', 'read-committed', 1, 'incompatible order|G0'),
            ('no-rollback', 'read-committed', 1, 'G1a'),
            ('stale', 'strong-session-serializable', 0, ''),
            ('stale', 'strong-serializable', 1, 'G-single-realtime')):
        output = sim('maelstrom', 'test', '-w', 'txn-list-append', '--consistency-models', level, '--node-count', 2,
                     '--time-limit', 1, '--rate', 150, '--concurrency', '2n', '--history', 'h.edn', '--bin', PYTHON,
                     '--', '-IS', NODE, 'txn-list-append', mistake, code=code)
        expect_text(f'{mistake} {level}', output, text)
        expect_text('its history', sim('check', '--strict', '--isolation', level, 'h.edn', code=code), text)


def written():
    skew = 'client c1\nclient c2\nat 1s c1 txn "r 1; append 2 5"\n c2 txn " read 2;append 1 6; "\nrun 2s'
    expect_text('an abort', run(skew), 'aborted by a conflict')
    expect_text('write skew', run(skew, '--plot', 'run.svg', mistake='snapshot', code=1),
                'T1 read key 1 without the 6 that T2 appended')
    expect('the edges in the plot', Path('run.svg').read_text().count('>rw<') >= 2, True)
    lines = 'client c1\nat 1s c1 txn "append 1 5; append 2 6; r 2; r 3; r 1" as t1\nwithin 1s expect returned t1 '
    run(lines + '"6 5"')
    run(lines + '"5 6"', code=1)
    expect_text('a wrong reply', run(lines + '5', mistake='number', code=1), 'a list of integers or null')
    for steps, text in (('append 1', 'expected steps'), ('r x', 'expected steps'), ('', 'expected steps'),
                        ('append 1 5; append 1 5', 'use a new value'), ('r 1;' * 65, 'at most 64')):
        expect_text(steps, run(f'client c1\nat 1s c1 txn "{steps}"\nrun 2s', '--strict', code=2), text)
    expect_text('an ambiguous level', run('run 1s', level='repeatable-read', code=2), 'use snapshot-isolation')
    run('workload clients=2 key-writes=1\nat 1s verify\nwithin 5s expect verified', '--history', 'h.edn')
    before, final = re.split(r':time 1\d{9},', Path('h.edn').read_text(), maxsplit=1)
    appended = set(re.findall(r':append (\d+)', before))
    check(len(appended) > 10 and appended <= set(re.findall(r':r (\d+)', final)), 'verify must read all keys')


def searched():
    def search(lines, *words, code=0):
        Path('base.scn').write_text(f'{CLUSTER}{lines}\nrun 1s\n')
        return sim('fuzz', 'base.scn', *node('snapshot'), '--profile', 'quiet', '--seeds', '1..2', '--jobs', 1, *words,
                   code=code)

    busy = '\nworkload clients=4 burst=3'
    expect_text('no conflicts', search('serializable\nworkload clients=1', '--strict', code=2),
                'no transactions conflicted')
    Path('shard.json').write_text(search('snapshot-isolation' + busy, '--strict', '--json'))
    expect_text('a merged pass', sim('fuzz', '--merge', 'shard.json'), 'allows.*G2-item')
    output = search('serializable' + busy, '--findings', 1, '--save', 'found', code=1)
    saved = re.search(r'saved: (\S+)', output)[1]
    expect_text('the shrunk finding', sim('run', saved, *node('snapshot'), code=1), 'G2-item')
    Path('known').write_text('isolated: G2-item\n')
    expect_text('a known finding', search('serializable' + busy, '--known', 'known', code=3), '0 findings.* 2 known')
    Path('known').write_text('isolated: G1a\n')
    search('serializable' + busy, '--known', 'known', '--plain', code=1)


def files():
    def judge(text, *words, code):
        Path('h').write_bytes(text.encode())
        return sim('check', 'h', *words, code=code)

    skew = ''.join(json.dumps({'type': kind, 'f': 'txn', 'process': process, 'value': steps}) + '\n'
                   for kind, process, steps in SKEW)
    level = '--isolation', 'serializable'
    log = ''.join(f'{process}\t:{kind}\t:txn\t{json.dumps(steps)}\n' for kind, process, steps in SKEW)
    for text in (skew, '\ufeff' + skew.replace('\n', '\r\n'), log):
        finding, = objects(judge(text, *level, '--json', code=1))[0]['findings']
        expect('the finding', (finding['anomaly'], finding['conflict']), ('G2-item', [3, 4]))
    judge(skew, *level, '--plot', 'cycle.svg', code=1)
    expect_text('the picture', ''.join(ElementTree.parse('cycle.svg').getroot().itertext()), 'r "`x`".*append "<y>" 1')
    expect_text('no level', judge(skew, code=2), 'add --isolation')
    expect_text('nothing read', judge(skew, '--isolation', 'Read Committed', '--strict', code=2), 'no transaction read')
    for text, message in ((skew[:-9], 'h:4:.*never'), (skew + skew, 'h:5:.*unique values'),
                          (skew.replace('[]', '3'), 'h:3:.*a list or nil'),
                          (skew.replace('"<y>", null', '"z", null'), 'h:4:.*steps differ'),
                          (skew.replace('<y>', 'y' * 5000), 'h:1:.*4096 bytes'),
                          (skew.split('\n', 1)[1], 'h:2:.*no operation to complete')):
        expect_text(message, judge(text, *level, code=2), message)


# ---- real databases ----

def copy_example():
    for name in ('transactions', 'systems/patroni'):
        shutil.copytree(Path(ROOT, 'examples', name), name, ignore=shutil.ignore_patterns('prepared*'),
                        dirs_exist_ok=True)
    os.chmod('.', 0o755)  # for the user postgres


def fuzz(scenario, programs, *words, finds=None, worlds=1):
    files = [word for name in programs.split() for word in ('--programs', f'transactions/{name}.programs')]
    seeds = 20 if finds or LONG else worlds
    output = sim('fuzz', f'transactions/{scenario}.scn', *files, *words, '--plain', '--jobs', 1, '--findings', 1,
                 '--strict', '--seeds', f'1..{seeds}', code=1 if finds else 0)
    print(output, flush=True)
    expect_text(f'{programs} at {scenario}', output, finds or 'in conflict')
    return output


def sqlite():
    copy_example()
    fuzz('serializable', 'sqlite', '--profile', 'crash', worlds=2)


def postgres():
    """The levels are those of Hermitage's table."""
    copy_example()
    execute('transactions/prepare')
    written_run = 'run', 'transactions/write_skew.scn', '--programs', 'transactions/postgres.programs'
    for own, kept, broken, anomaly in (
            ('read-committed', 'read-committed', 'snapshot-isolation', 'lost update|non-repeatable read|G-single'),
            ('repeatable-read', 'snapshot-isolation', 'serializable', 'G2-item')):
        client = '--program', f'client=transactions/client.py postgres {own}'
        expect_text(own, fuzz(kept, 'postgres', *client, '--profile', 'quiet'), f'allows.*({anomaly})')
        fuzz(broken, 'postgres', *client, '--profile', 'quiet', finds=anomaly)
        sim(*written_run, *client, code=1)
    sim(*written_run, '--strict')
    fuzz('serializable', 'postgres', '--profile', 'crash')


def mariadb():
    copy_example()
    fuzz('snapshot-isolation', 'mariadb', '--profile', 'quiet', finds='lost update|non-repeatable read|G-single')
    expect_text('the anomalies', fuzz('read-committed', 'mariadb', '--profile', 'quiet'), 'allows.*lost update')
    fuzz('snapshot-isolation', 'mariadb mariadb-snapshots', '--profile', 'quiet')


def prepare_mysql():
    if not any(map(shutil.which, ('micromamba', 'mamba', 'conda'))):
        print('skipped: MySQL comes from conda-forge, so install micromamba')
        sys.exit(77)
    copy_example()
    execute('transactions/prepare-mysql')


def mysql():
    """Each level has the anomalies of Hermitage's table, and none of the weaker levels."""
    prepare_mysql()
    for own, kept, anomalies in (('read-uncommitted', 'read-uncommitted', ['G1[abc]']),
                                 ('read-committed', 'read-committed', ['lost update', 'G-single']),
                                 ('repeatable-read', 'read-committed', ['lost update']),
                                 ('serializable', 'serializable', [])):
        client = f'client={PYTHON} transactions/client.py mariadb {own}'
        output = fuzz(kept, 'mysql', '--program', client, '--profile', 'quiet')
        for anomaly in anomalies:
            expect_text(own, output, f'allows.*{anomaly}')


def mysql_crashes():
    """Runs random worlds without torn writes. With them, the verdict depends on the prepared database, which is new
    in each run of this test."""
    prepare_mysql()
    files = '--programs', 'transactions/mysql.programs'
    timelines = ''
    for seed in range(1, 21 if LONG else 3):
        world = sim('fuzz', 'transactions/serializable.scn', *files, '--profile', 'crash', '--seeds', f'{seed}..{seed}',
                    '--print')
        Path('world.scn').write_text(re.sub(r' tear=\S+', '', world.replace('disk=tear', 'power')))
        timeline = sim('run', 'world.scn', *files, '--seed', seed, '--strict')
        expect_text(f'seed {seed}', timeline, 'in conflict')
        timelines += timeline
    expect_text('a power loss', timelines, r'n1 +crash power')


def patroni():
    copy_example()
    safe = '../systems/patroni/patroni patroni'
    fuzz('patroni', f'{safe} ../systems/patroni/unsafe', '--profile', 'network', finds='which serializable forbids')
    fuzz('patroni', safe, '--profile', 'network', worlds=5)


main([levels, written, searched, files, sqlite, postgres, mariadb, mysql, mysql_crashes, patroni])
