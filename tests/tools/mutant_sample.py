#!/usr/bin/env python3
"""Tests that tools/mutants_sample gives each of its three results to a mutant that deserves it.

usage: mutant_sample.py PROGRAM
"""
import json
import subprocess
from pathlib import Path

from support.checks import ROOT, expect, expect_text, run

# The names are hashes of the changes. If one is gone, --list FUNCTION shows others.
WRONG_DIGEST = '25494c6c98'  # digest_finish leaves out the stat
SLOWER_EXPIRY = 'e17b2e0845'  # server_expire_locals looks for expired sessions although none is due
NO_MEMORY = 'a6629ff18d'  # learner_begin_stream ignores a failed allocation


def sample(*words, code=0):
    done = subprocess.run([f'{ROOT}/tools/mutants_sample', *words], capture_output=True, text=True)
    expect(f'the exit code of {words}, after {done.stderr}', done.returncode, code)
    return done


def listed(*words):
    return {part.split()[0] for part in sample('--list', *words).stdout.split('\n\n')}


def main(program, directory):
    small, large = listed('--seed', '5', '--count', '10'), listed('--seed', '5', '--count', '30')
    expect('the sizes of two samples', (len(small), len(large)), (10, 30))
    expect('a larger sample contains a smaller one', small < large)
    expect('another seed gives other mutants', small.isdisjoint(listed('--seed', '6', '--count', '10')))

    table = Path(directory, 'table.tsv')
    table.write_text(sample(WRONG_DIGEST, SLOWER_EXPIRY, NO_MEMORY, '--worlds', '10').stdout)
    rows = {row[0]: row for row in (line.split('\t') for line in table.read_text().splitlines())}
    expect('the results', [rows[name][1] for name in (WRONG_DIGEST, SLOWER_EXPIRY, NO_MEMORY)],
           ['detected', 'surviving', 'unreached'])
    expect_text('the score', table.read_text(), r'1 of 3 detected \(33.3 %\), 1 surviving, 1 unreached')
    expect('what is tried again', listed('--survivors', str(table)), {SLOWER_EXPIRY, NO_MEMORY})

    seed = rows[WRONG_DIGEST][7]
    clean = subprocess.run([program, 'sim', 'fuzz', '--no-strict', '--json', '--seeds', f'{seed}..{seed}'], capture_output=True)
    expect('the detecting world without the mutant', json.loads(clean.stdout.splitlines()[0])['verdict'], 'holds')
    expect_text('an unknown name', sample('no_such_function', code=2).stderr, 'no such mutant')


run(main)
