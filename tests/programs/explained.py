#!/usr/bin/python3
"""Tests what a finding says, when it comes, and its group. usage: explained.py PROGRAM [CHECK...]"""
from pathlib import Path

from harness import main, objects, sim
from support.checks import check, expect, expect_text

STARTS_ONCE = '[ -e $1/began ] && { echo "fatal: bad log"; exit 1; }; touch $1/began; exec sleep 999'
REPAIRS = 'heal\n repair all\n start all'


def run(lines, *words, node='exec sleep 999', cluster='', code=1):
    Path('node.sh').write_text(node + '\n')
    Path('test.scn').write_text(f'cluster programs nodes=3 {cluster}\n{lines}\n')
    return sim('run', 'test.scn', '--program', 'node=sh node.sh {data}', *words, code=code)


def story(lines, *words, **options):
    return objects(run(lines, '--json', *words, **options))[0]['findings'][0]['story']


def lost_world():
    def told(lines):
        return story(f'at 1s crash n1 for 1s\n{lines}\nwithin 1m expect recovered\nrun 5m', node=STARTS_ONCE,
                     cluster='watchdog=on recovery=3s')

    outage = 'at +2s cut n2 <-> n3\nwithin 40s await n3 is down'
    for lines in (f'{outage}\nat +0s crash n2\nat +40s {REPAIRS}', f'at +1s {REPAIRS}\n{outage}\nat +0s heal',
                  f'every 1s until 40s pause n2 for 1ms\nat 30s crash n2\nat 40s {REPAIRS}\nat 41s start all'):
        found = told(lines)
        check(found['at'] < 15 and 2 <= found['since'] < 2.1 and found['process'] == 'n1', f'{lines}\n{found}')
        expect_text('the first failure', found['what'], r'program-exit.* 2\.0\d\ds')
    for lines in f'{outage}\nwithin 1s expect n3 is up\nat +0s {REPAIRS}', f'at +0s isolate n1\nat +40s {REPAIRS}':
        expect(f'nothing is skipped in\n{lines}', told(lines)['at'] > 40, True)


main([lost_world])
