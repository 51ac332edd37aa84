#!/usr/bin/env python3
"""Finds the two deliberate bugs of the job queue in docs/your-system/applications.md, and none without them.

usage: jobs.py PROGRAM [CHECK...]
"""
import re
import shutil

from harness import LONG, PYTHON, main, sim
from support.checks import ROOT, expect_text

APP = f'app={PYTHON} jobs.py {{hosts}} {{name}} {{data}}'
CHECKER = ('--check', f'{PYTHON} check_jobs.py')


def prepare():
    shutil.copytree(f'{ROOT}/examples/lease/kazoo', '.', dirs_exist_ok=True)


def find(options, findings):
    prepare()
    for bug, finding in zip(('duplicate', 'lose'), findings):
        for first in (1, 1001, 2001) if LONG else (1,):
            output = sim('fuzz', *options, '--seeds', f'{first}..{first + 19}', '--findings', '1', '--plain',
                         '--strict', '--program', f'{APP} --bug {bug}', code=1)
            expect_text(f'{bug} from seed {first}', output, finding)
            print(f'{bug}: seed', re.search(r'first: seed (\d+)', output)[1])


def conditions():
    find(('scenarios/jobs.scn',), ('violates once ', 'violates finished '))


def checker():
    find(CHECKER, ('has run twice', 'was lost'))


def correct():
    prepare()
    output = sim('fuzz', 'scenarios/jobs.scn', *CHECKER, '--strict', '--seeds', '1..200' if LONG else '1..10',
                 '--program', APP)
    print(output.splitlines()[-1])
    print(sim('explore', 'scenarios/few_jobs.scn', '--strict', '--program', APP).splitlines()[-1])


if __name__ == '__main__':
    main([conditions, checker, correct])
