#!/usr/bin/env python3
"""Tests the late timers of idle threads, and their safeguard. usage: timers.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import HERE, execute, main, objects, printed, sim
from support.checks import check, expect, expect_text

LATE = 'timer-slack=25ms'
BASE = 'cluster programs nodes=1 {}\nwarmup 1s optional\nnever expect printed all "BUG"\nrun 8s\n'


def node(mode):
    if not Path('ticking').exists():
        execute('cc', '-O1', '-pthread', '-o', 'ticking', HERE / 'ticking.c')
    return '--program', f'node=./ticking {mode}'


def fuzz(mode, *words, option='', code=0):
    Path('base.scn').write_text(BASE.format(option))
    # A pause would really break a lease that is counted in ticks.
    return sim('fuzz', 'base.scn', *node(mode), '--profile', 'crash', '--omit', 'pause', '--jobs', 1, *words, code=code)


def wakeups():
    def counts(option):
        Path('test.scn').write_text(f'cluster programs nodes=1 {option}\nwithin 3s expect printed n1 "woke"\nrun 3s\n')
        lines = printed(sim('run', 'test.scn', *node('count'), '--seed', 1, '--trace', 'messages'))
        return {line.split()[0]: int(line.split()[2]) for line in lines}

    exact, late = counts(''), counts(LATE)
    expect('no slack', counts('timer-slack=0s'), exact)
    for way in 'sleep', 'condition', 'poll':
        check(exact[way] > 1900 and 2000 / 26 < late[way] < 100, f'{way}: {exact} and {late}')
    for way in 'long', 'busy':
        check(late[way] > 0.99 * exact[way], f'{way}: {exact} and {late}')


def generated():
    def is_late(seed, *words, mode='clock', **options):
        return LATE in fuzz(mode, '--print', '--seeds', seed, *words, **options)

    expect('the late worlds', [seed for seed in range(1, 13) if is_late(seed)], [2, 3, 4, 5, 7, 8, 10, 12])
    check(not is_late(2, option='timer-slack=0s'), 'the file must decide')
    check(not is_late(2, '--with', 'timer-slack=1ms'), '--with must decide')
    check(not is_late(2, mode='sleep'), 'this program does not tick')


def counted_lease():
    """The program is correct with exact timers, and wrong with late ones."""
    output = fuzz('ticks', '--seeds', 2)
    expect_text('the note', output, r'(?s)seed 2: note: .*late timers.*BUG.*timers: 0 worlds passed .* 1 more.*PASSED')
    expect_text('the world of the note', fuzz('ticks', '--seeds', 2, '--timeline', code=1), 'outlasted its term')
    world, summary = objects(fuzz('ticks', '--seeds', 2, '--json'))
    check('BUG' in world['unconfirmed'] and summary['search']['unconfirmed'] == 1, str(world))
    expect_text('a lease on the clock', fuzz('clock', '--seeds', 2), r'timers: 1 world passed .* 0 more')
    fuzz('ticks', '--seeds', 2, option=LATE, code=1)


def real_bug():
    """A finding is reported, replayed and saved with exact timers."""
    output = fuzz('clock {data}/file', '--seeds', '2..5', '--findings', 1, '--save', 'found', code=1)
    check('note: this violation' not in output, output)
    saved = [path.read_text() for path in Path('found').glob('*.scn')]
    check(len(saved) > 0 and not any('timer-slack' in text for text in saved), str(saved))
    expect_text('the finding', output, 'the file is empty')
    expect_text('its origin', ''.join(saved), '--only exact-')
    sim('run', re.search(r'saved: (\S+)', output)[1], *node('clock {data}/file'), code=1)


def nearby_worlds():
    """Each has other times, and its saved file is the run that has failed."""
    worlds = [fuzz('clock {data}/file', '--seeds', 4, '--print', '--only', only)
              for only in ('exact-timers', 'exact-nearby-1', 'exact-nearby-2', 'exact-nearby-3')]
    times = {tuple(re.findall(r'(?m)^at +(\S+)', world)) for world in worlds}
    check(len(times) > 1 and not any('timer-slack' in world for world in worlds), str(worlds))
    output = fuzz('clock {data}/file', '--seeds', '2..5', '--findings', 1, '--only', 'exact-nearby-2', '--save', 'near',
                  code=1)
    check('not shrunk' not in output and 'no effect' not in output, output)
    sim('run', re.search(r'saved: (\S+)', output)[1], *node('clock {data}/file'), code=1)


main([wakeups, generated, counted_lease, real_bug, nearby_worlds])
