#!/usr/bin/python3
"""Compares the simulated disk with real file systems. usage: file_systems.py PROGRAM [ext4|xfs|btrfs...]

Each random sequence of calls runs on a mounted image, and a copy of that image stands for a power loss. The simulator
must be able to leave the same files. If it can also lose more, the sequence must have one of the manual's reasons.
SEQUENCES="3 17" chooses the seeds. It needs root and loop devices.
"""
import collections
import os
import random
import shlex
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

from harness import HERE, LONG, execute, main, printed, sim
from support.checks import ROOT, check, expect_text

SEEDS = list(map(int, os.environ.get('SEQUENCES', '').split())) or range(1, 201 if LONG else 31)
SAME, IMPOSSIBLE, UNEXPLAINED = 'the same', 'impossible', 'unexplained'
COMMIT, LOG = 'Other changes in the same commit', 'Changes near a synced file'
LENGTH, DATA = 'The length of an unsynced append', 'Unsynced data of a renamed or truncated file'
SYNCS = 'fsync', 'fdatasync'
CALLS = 3 * ['append', 'rename', 'fsync'] + 2 * ['fdatasync'] + [
    'overwrite', 'truncate', 'link', 'remove', 'mkdir', 'chmod', 'rename-folder', 'sync-folder']
# The rates of `disk`, and the number of power losses with them. The first row loses all that it can.
ATTEMPTS = [(0, 0, 1), (100, 0, 1), (60, 0, 8), (50, 0, 20), *15 * [(30, 70, 50), (60, 0, 50), (50, 50, 50)]]


def random_call(choose, files, folders):
    """A call that succeeds, or None. It updates the two sets of names."""
    call, old, folder = choose(CALLS), choose(sorted(files)), choose(sorted(folders))
    new = choose(['', '', folder + '/']) + choose('abc')
    free = choose(sorted(set('defghijklm') - folders))
    if call == 'append':
        files.add(new)
        return f'append {new} {choose([100, 5000])}'
    if call == 'rename' and old != new or call == 'link' and new not in files:
        files -= {old} if call == 'rename' else set()
        files.add(new)
        return f'{call} {old} {new}'
    if call == 'remove' and len(files) > 1:
        files.remove(old)
        return f'remove {old}'
    if call == 'mkdir':
        folders.add(free)
        return f'mkdir {free}'
    if call == 'rename-folder':
        folders ^= {folder, free}
        files ^= {name for file in files if file.startswith(folder + '/') for name in (file, free + file[1:])}
        return f'rename {folder} {free}'
    return {'overwrite': f'overwrite {old} 50', 'truncate': f'truncate {old} {choose([0, 60, 9000])}',
            'chmod': f'chmod {old}', 'fsync': f'fsync {old}', 'fdatasync': f'fdatasync {old}',
            'sync-folder': f'fsync {choose([".", folder])}'}.get(call)


def sequence(seed):
    """It has a sync among its last two calls, since a copy shows nothing else."""
    choose = random.Random(seed).choice
    while True:
        files, folders = {'a', 'b', 'd/a'}, {'d'}
        calls = list(filter(None, (random_call(choose, files, folders) for _ in range(choose(range(4, 10))))))
        if any(call.startswith(SYNCS) for call in calls[-2:]):
            return calls


def trees(lines):
    return [dict(word.split('=') for word in line.split()[1:]) for line in lines if line.startswith('files')]


@contextmanager
def mounted(image):
    execute('mount', '-o', 'loop,noatime', image, 'real')
    try:
        os.makedirs('real/top', exist_ok=True)
        yield
    finally:
        execute('umount', 'real')


def on_linux(calls):
    """The files after each call, and those after the power loss."""
    execute('cp', 'images/empty', 'images/disk')
    with mounted('images/disk'):
        seen = execute('./loss_calls', 'real/top', 'reset', *(word for call in calls for word in (call, 'show')))
        execute('cp', 'images/disk', 'images/copy')
    with mounted('images/copy'):
        return trees(seen.splitlines()), trees([execute('./loss_calls', 'real/top', 'show')])[0]


def in_model(system, calls):
    """Yields the files after more and more power losses."""
    command = shlex.join(['./loss_calls', '{data}', 'show', 'reset', *calls, 'wait'])
    for seed, (keep, tear, count) in enumerate(ATTEMPTS, 1):
        Path('loss.scn').write_text(
            f'cluster programs nodes=1 lock-switches=off\ndisk rules={system} sync=1us keep={keep}% tear={tear}%\n' +
            'at +100ms crash n1 power for 1ms\n' * count + 'at +100ms end\n')
        output = sim('run', 'loss.scn', '--program', f'node={command}', '--seed', seed, '--trace', 'messages')
        yield from trees(printed(output))[1:]


def reasons(system, calls, seen, real, least):
    """The rows of the manual's table that explain why `real` has more than `least`."""
    synced = [tree for call, tree in zip(calls, seen) if call.startswith(SYNCS)]
    found = set()
    if real.keys() != least.keys():
        whole = any(tree.keys() == real.keys() for tree in synced)
        found.add(COMMIT if whole else LOG if system == 'btrfs' else UNEXPLAINED)
    for name in real.keys() & least.keys():
        if real[name] == least[name]:
            continue
        if system == 'ext4' and real[name].startswith(least[name] + ',_'):
            found.add(LENGTH)
        elif any(call.startswith(('rename', 'truncate', 'remove')) for call in calls):
            found.add(DATA if set(filter(str.islower, real[name])) - set(str(list(least.values()))) else COMMIT)
        else:
            found.add(UNEXPLAINED)
    return found


def compare(system):
    execute('cc', '-O1', '-static', '-o', 'loss_calls', HERE / 'loss_calls.c')
    counts = collections.Counter()
    for folder in 'real', 'images':
        os.makedirs(folder, exist_ok=True)
    execute('mount', '-t', 'tmpfs', 'images', 'images')
    try:
        execute('truncate', '-s', '320M', 'images/new')
        execute(f'mkfs.{system}', '-q', *(['-b', 4096] if system == 'ext4' else []), 'images/new')
        execute('cp', '--sparse=always', 'images/new', 'images/empty')
        for seed in SEEDS:
            calls = sequence(seed)
            seen, real = on_linux(calls)
            states = in_model(system, calls)
            least = next(states)
            possible = real == least or real in states
            kinds = (reasons(system, calls, seen, real, least) or {SAME}) if possible else {IMPOSSIBLE}
            counts.update(kinds)
            if kinds & {IMPOSSIBLE, UNEXPLAINED}:
                print(f'{system} {seed} {kinds}: {"; ".join(calls)}\n  real  {real}\n  least {least}', flush=True)
    finally:
        execute('umount', 'images')
    print(f'{system}: {dict(counts)}')
    check(counts[IMPOSSIBLE] + counts[UNEXPLAINED] == 0, f'the model differs from {system}')
    for kind in counts.keys() - {SAME}:
        expect_text('the manual', Path(ROOT, 'docs/simulate/linux.md').read_text(), rf'\| {kind}')


def ext4():
    compare('ext4')


def xfs():
    compare('xfs')


def btrfs():
    compare('btrfs')


if os.geteuid() != 0 or not os.path.exists('/dev/loop-control'):
    print('skipped: mounting an image needs root and loop devices')
    sys.exit(77)
if 'OWN_MOUNTS' not in os.environ:
    sys.exit(subprocess.call(['unshare', '--mount', 'env', 'OWN_MOUNTS=1', sys.executable, '-B', *sys.argv]))
main([ext4, xfs, btrfs])
