#!/usr/bin/env python3
"""Replays a finding of unmodified programs, and compares its fingerprint with the saved one.

usage: saved_run.py PROGRAM [renew]

The finding is in saved_run/, so every machine that runs this test compares itself with the one that has saved it.
Its only program is that of Debian's busybox-static. `renew` saves the present fingerprint, and the hash of that file.
"""
import os
import re
import sys
from pathlib import Path

from harness import HERE, PROGRAM, execute, main, objects
from support.checks import Failure, expect, expect_text

SCENARIO = HERE / 'saved_run/tickets.scn'
DEPENDS = SCENARIO.with_suffix('.depends')
FINGERPRINT = re.compile(r'(?<=^# Fingerprint when it was written: )\w+', re.MULTILINE)
BUSYBOX = re.compile(r'^file \w+ /bin/busybox$', re.MULTILINE)
RENEW = f'PYTHONPATH=tests python3 tests/programs/saved_run.py {sys.argv[1]} renew'


def run(command, *words, code=0):
    """Programs inherit the user, the working directory and some variables, so those are the same everywhere."""
    as_root = [] if os.geteuid() == 0 else ['unshare', '--map-root-user']  # BusyBox makes further calls for other users
    return execute(*as_root, PROGRAM, 'sim', command, SCENARIO, '--programs', SCENARIO.with_suffix('.programs'), *words,
                   code=code, cwd='/', env={'PATH': '/usr/bin:/bin'})


def replay():
    """Returns the fingerprint, and whether BusyBox differs from the saved one."""
    output = run('run', '--json', '--nearby', 0, code=1)
    result = objects(output)[0]
    expect('the verdict', result['verdict'], 'VIOLATED')
    expect_text('the finding', result['findings'][0]['why'], 'it was printed twice')
    return result['fingerprint'], '/bin/busybox has changed' in output


def same_run():
    saved, = FINGERPRINT.findall(SCENARIO.read_text())
    fingerprint, other_package = replay()
    if fingerprint == saved:
        return
    difference = f'the fingerprint is {fingerprint} instead of {saved}'
    if not other_package:
        raise Failure(f'{difference}, with the same BusyBox. If you have changed the model on purpose, run: {RENEW}. '
                      'Otherwise the run depends on this machine, which is a bug.')
    print(f'skipped: only the verdict was checked. /bin/busybox is not the saved one, and {difference}. '
          f'If Debian 12 has updated busybox-static, run: {RENEW}')


def present_depends():
    run('shrink', '--budget', '1s', '--jobs', 1, '-o', Path('again.scn').resolve())
    return Path('again.depends').read_text()


def own_executable():
    """BusyBox executes /proc/self/exe. Outside the world that is the simulator, which each build changes."""
    expect('the files in /proc', re.findall(r' /proc/.*', present_depends()), [])


def renew():
    fingerprint, _ = replay()
    busybox, = BUSYBOX.findall(present_depends())
    DEPENDS.write_text(BUSYBOX.sub(busybox, DEPENDS.read_text()))
    SCENARIO.write_text(FINGERPRINT.sub(fingerprint, SCENARIO.read_text()))


main([renew] if 'renew' in sys.argv[2:] else [same_run, own_executable])
