#!/usr/bin/env python3
"""Tests that tools/same notices a planted change in each of its groups. usage: same.py PROGRAM [GROUP...]"""
import subprocess
import sys
from pathlib import Path

from support.checks import ROOT, run, verify_run

# For one case of each group, a change to the program's output as a sed script.
PLANTED = {
    'runs': ('acl/names_are_masked', 's/"verdict":"held"/"verdict":"skipped"/'),
    'timelines': ('acl/names_are_masked', '/as expected/d'),
    'worlds': ('paxos --profile crash', '/heal/d'),
    'words': ('^c: fault end', 's/sim_seconds":/&1/'),
    'programs': ('^programs: a run', 's/fingerprint /&0/'),
    'summaries': ('twophase', 's/"judged":/&1/'),
    'shrunk': ('pause.scn', 's/"lines":/&1/'),
    'help': ('^shrink', '/--budget/d'),
}


def main(program, directory):
    def compare(what, script, group, code):
        new = Path(directory, 'new')
        new.write_text(f'#!/bin/bash\nset -o pipefail\n{program} "$@" {script}\n')
        new.chmod(0o755)
        done = subprocess.run([f'{ROOT}/tools/same', program, str(new), '--group', group, '--only', PLANTED[group][0],
                               '--seeds', '1..3', '--cache', f'{directory}/cache'], capture_output=True, text=True)
        verify_run(f'{group}: {what}', done.returncode == code and 'cases differ' in done.stdout, done)

    for group in sys.argv[2:] or PLANTED:
        compare('no change', '| cat', group, 0)
        compare('another output', f"| sed '{PLANTED[group][1]}'", group, 1)
    compare('another exit code', '; [ "$2" != run ]', 'runs', 1)
    compare('a message on the standard error', '&& echo runtime error >&2', 'runs', 1)


run(main)
