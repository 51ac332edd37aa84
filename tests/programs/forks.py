#!/usr/bin/env python3
"""Tests what the simulator reports after a fork has used epochs and zxids again. usage: forks.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import main, objects, sim
from support.checks import check, expect

BINARY = ('--program', 'servers=binary')
# s3 keeps w1 from the second epoch. s1 and s2 then begin again, and give w2 a zxid of the first one.
FORK = '''cluster zookeeper voters=3 tick=200ms
client c1 servers=s3
client c2 servers=s1 start=20s
when converged all
at +0s c1 create /a "first" as w0
within 5s expect w0 is acknowledged
at +0s crash all for 100ms
within 9s expect converged all
at +0s c1 set /a "kept" as w1
within 9s expect w1 is acknowledged
at +1s allow-fork
at +0s stop {s1, s2, s3, c1}
at +0s wipe {s1, s2}
at +1s start {s1, s2}
when connected c2
at +0s c2 create /a "other" as w2
within 5s expect w2 is acknowledged
at +100ms
'''
ALLOWED = FORK.replace('at +0s wipe {s1, s2}\n', '').replace('c2 create', 'c2 set')


def run(lines, *words, code=0, begun=FORK):
    Path('test.scn').write_text(f'{begun}{lines}\n')
    return sim('run', 'test.scn', *words, code=code)


def refused(lines, *words):
    expect(lines, objects(run(lines, '--json', *words, code=2))[0]['verdict'], 'INVALID')


def roles():
    """The leader of the new history has a lower epoch than the old one had."""
    for words in (), BINARY:
        run('within 1s expect leader ready\nwithin 1s expect follows follower leader\nwithin 1s expect epoch 1', *words)


def transactions():
    """w0 and w2 have the same zxid."""
    for condition in 'logged w0 at s1', 'applied w0 at s1', 'committed w0':
        refused(f'within 1s expect {condition}')
    run('within 1s expect logged w0 at s1', begun=ALLOWED)


def trees():
    """The tree of a built-in server is read from its memory, but that of an unmodified one is derived from zxids."""
    run('within 1s expect value /a "other" at s1\nwithin 1s expect converged {s1, s2}')
    for condition in 'converged {s1, s2}', 'value /a "first" at s1', 'present /a', 'not absent /a':
        refused(f'within 1s expect {condition}', *BINARY)
    run('within 1s expect value /a "other" at s1', *BINARY, begun=ALLOWED)


def timeline():
    for words in (), BINARY:
        later = run('', '--trace', 'messages', *words).split('wipe', 1)[1]
        check(not re.search(r'(commits|applies) w0|w2.*on disk at.*s3', later), later)


main([roles, transactions, trees, timeline])
