#!/usr/bin/env python3
"""Compares the simulated disk with real file systems. usage: file_systems.py PROGRAM [ext4|xfs|btrfs...]

Each random sequence of calls runs on a mounted image, and a copy of that image stands for a power loss. The simulator
must be able to leave the same files. If it can also lose more, the sequence must have one of the manual's reasons.
Fixed sequences run on a full disk, and on one that cannot write.
SEQUENCES="3 17" chooses the seeds. It needs root and loop devices.
"""
import collections
import mmap
import os
import random
import shlex
import subprocess
import sys
from contextlib import contextmanager, suppress
from pathlib import Path

from harness import HERE, LONG, execute, main, printed, sim
from support.checks import ROOT, check, expect, expect_text

# In 2005, Btrfs logs the owner of a new file beside the synced one.
SEEDS = list(map(int, os.environ.get('SEQUENCES', '').split())) or [*range(1, 201 if LONG else 31), 2005]
SYSTEMS = 'ext4', 'xfs', 'btrfs'
SAME, IMPOSSIBLE, UNEXPLAINED = 'the same', 'impossible', 'unexplained'
COMMIT, LOG = 'Other changes in the same commit', 'Changes near a synced file'
LENGTH, DATA = 'The length of an unsynced append', 'Unsynced data of a renamed or truncated file'
DIRECT, RANGE = 'Direct writes', 'Pages near a synced range'
RANGE_SYNCS = 'dsync', 'osync', 'direct-dsync', 'msync', 'store-msync'
SYNCS = 'fsync', 'fdatasync', 'syncfs', *RANGE_SYNCS
FLUSHING = 'rename', 'exchange', 'remove', 'truncate', 'rewrite', 'punch', 'zero'
ON_PARTS = ['write', 'dsync', 'osync', 'store', 'store-msync', 'msync', 'write-back', 'allocate', 'reserve', 'punch',
            'zero']
CALLS = 4 * ['append', 'rename', 'fsync', 'write'] + 2 * ['fdatasync', 'dsync', 'sync-folder', 'exchange'] + [
    *ON_PARTS, 'rewrite', 'direct', 'direct-dsync', 'truncate', 'link', 'remove', 'mkdir', 'rmdir', 'chmod',
    'chown', 'rename-folder', 'unnamed', 'unnamed-fsync', 'symlink', 'mkfifo', 'syncfs']
# The model lacks the real outcomes of these sequences, which are left out. See "The disk" in the manual.
KNOWN_GAPS = {('btrfs', 159)}
# The rates of `disk`, and the number of power losses with them. The first row loses all that it can.
ATTEMPTS = [(0, 0, 1), (0, 0, 1), (100, 0, 1), (30, 70, 15), (60, 0, 20),
            *20 * [(30, 70, 50), (0, 60, 50), (60, 0, 50), (0, 90, 50), (50, 50, 50)]]


def random_call(choose, files, folders):
    """A call that succeeds, or None. It updates the two sets of names.

    Most writes are short, since random tears would hardly ever keep just the many sectors of a long one."""
    call, old, folder = choose(CALLS), choose(sorted(files)), choose(sorted(folders))
    new = choose(['', '', folder + '/']) + choose('abc')
    free = choose(sorted(set('defghijklm') - folders))
    offset = choose([0, 4096, 8192, 12288])
    if call in ON_PARTS or call.startswith('direct'):
        name = choose([old, min(files)])
        return f'{call} {name} {offset} 512' if call.startswith('direct') else \
            f'{call} {name} {offset + choose([0, 4000])} {choose([50, 200])}'
    if call in ('append', 'rewrite') or call.startswith('unnamed') and new not in files:
        files.add(new)
        return f'{call} {new} 0 {choose([100, 5000])}'
    if call == 'rename' and old != new or call == 'link' and new not in files:
        files -= {old} if call == 'rename' else set()
        files.add(new)
        return f'{call} {old} {new}'
    if call == 'exchange' and len(files) > 1:
        return f'exchange {old} {choose(sorted(files - {old}))}'
    if call in ('symlink', 'mkfifo'):
        return f'{call} {choose(["", folder + "/"])}{call}{choose(range(9999))}'
    if call == 'rmdir':
        return f'mkdir {free}; fsync .; remove {free}'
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
    return {'chown': f'chown {old}', 'syncfs': 'syncfs .', 'truncate': f'truncate {old} {choose([0, 60, 9000])}',
            'chmod': f'chmod {old}', 'fsync': f'fsync {old}', 'fdatasync': f'fdatasync {old}',
            'sync-folder': f'fsync {choose([".", folder])}'}.get(call)


def sequence(seed):
    """It has a sync among its last two calls, since a copy shows nothing else."""
    choose = random.Random(seed).choice
    while True:
        files, folders = {'a', 'b', 'd/a'}, {'d'}
        chosen = [random_call(choose, files, folders) for _ in range(choose(range(4, 10)))]
        calls = '; '.join(filter(None, chosen)).split('; ')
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
    """Yields the files after more and more power losses.

    On ext4 and XFS, the model can keep the changes up to any point. Real outcomes mostly end at a sync, so half of the
    attempts force such a commit, instead of waiting for it by chance."""
    ends = [at + 1 for at, call in enumerate(calls) if call.startswith(SYNCS)][::-1]
    for seed, (keep, tear, count) in enumerate(ATTEMPTS, 1):
        end = ends[seed // 4 % len(ends)]
        commit = ['commit'] if system != 'btrfs' and seed % 2 == 0 else []
        command = shlex.join(['./loss_calls', '{data}', 'show', 'reset', *calls[:end], *commit, *calls[end:], 'wait'])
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
        if system != 'btrfs' and real[name].startswith(least[name] + ',_'):
            found.add(LENGTH)
        elif any(call.startswith(('direct ', 'write-back')) for call in calls):
            found.add(DIRECT)
        elif any(call.startswith(FLUSHING) for call in calls):
            found.add(DATA if set(filter(str.islower, real[name])) - set(str(list(least.values()))) else COMMIT)
        elif any(call.startswith(RANGE_SYNCS) and call.split()[1] == name.split(':')[0] for call in calls):
            found.add(RANGE)
        else:
            found.add(UNEXPLAINED)
    return found


@contextmanager
def empty_image(system):
    execute('cc', '-O1', '-static', '-o', 'loss_calls', HERE / 'loss_calls.c')
    for folder in 'real', 'images':
        os.makedirs(folder, exist_ok=True)
    execute('mount', '-t', 'tmpfs', 'images', 'images')
    try:
        execute('truncate', '-s', '320M', 'images/new')
        execute(f'mkfs.{system}', '-q', *(['-b', 4096] if system == 'ext4' else []), 'images/new')
        execute('cp', '--sparse=always', 'images/new', 'images/empty')
        yield
    finally:
        execute('umount', 'images')


def compare(system):
    counts = collections.Counter()
    with empty_image(system):
        for seed in SEEDS:
            if (system, seed) in KNOWN_GAPS:
                print(f'{system} {seed}: a known gap')
                continue
            calls = sequence(seed)
            seen, real = on_linux(calls)
            states = in_model(system, calls)
            least = next(states)
            possible = real == least or real in states
            kinds = (reasons(system, calls, seen, real, least) or {SAME}) if possible else {IMPOSSIBLE}
            counts.update(kinds)
            if kinds & {IMPOSSIBLE, UNEXPLAINED}:
                print(f'{system} {seed} {kinds}: {"; ".join(calls)}\n  real  {real}\n  least {least}', flush=True)
    print(f'{system}: {dict(counts)}')
    check(counts[IMPOSSIBLE] + counts[UNEXPLAINED] == 0, f'the model differs from {system}')
    for kind in counts.keys() - {SAME}:
        expect_text('the manual', Path(ROOT, 'docs/understand/linux.md').read_text(), rf'\| {kind}')


# ---- faults ----

def real_calls(*calls):
    return execute('./loss_calls', 'real/top', *calls).splitlines()


@contextmanager
def prepared(system, in_place=False):
    """With `in_place`, Btrfs does not copy on write, so an overwrite reaches the file's old blocks."""
    execute('cp', '--sparse=never', 'images/empty', 'images/disk')
    with mounted('images/disk'):
        if system == 'btrfs' and in_place:
            execute('chattr', '+C', 'real/top')
        real_calls('reset', 'allocate b 0 8192', 'syncfs .')
        yield


def with_fault(system, fault, calls):
    """What the calls print in the model, and then the files after a power loss."""
    command = shlex.join(['./loss_calls', '{data}', 'show', 'reset', 'allocate b 0 8192', 'syncfs .', 'sleep', *calls,
                          'wait'])
    Path('fault.scn').write_text(f'cluster programs nodes=1\ndisk rules={system}\nat 100ms {fault}\n'
                                 'at 1s repair n1\nat 1s crash n1 power for 1ms\nat +100ms end\n')
    return printed(sim('run', 'fault.scn', '--program', f'node={command}', '--trace', 'messages'))[1:]


def full_disk():
    """What fails on Linux fails in the model. That also refuses every new name, and may not fill a last block."""
    every_call = ['try ' + call for call in (
        'write a 0 100', 'dsync a 4096 100', 'append a 0 9000', 'write b 4096 100', 'write a 40960 100',
        'allocate b 0 99999', 'truncate b 99999', 'store-msync a 0 10', 'rename b c', 'chmod a', 'append n 0 100',
        'unnamed u 0 100', 'exchange a c', 'fsync a', 'mkdir e', 'link a l', 'remove d/a')]
    for system in SYSTEMS:
        # A store into a mapping raises SIGBUS on a full Btrfs, which is a documented limit of the model.
        calls = [call for call in every_call if system != 'btrfs' or 'store-msync' not in call]
        with empty_image(system), prepared(system):
            with open('real/filler', 'wb') as filler:
                for step in 1 << 24, 1 << 20, 1 << 16, 4096:
                    with suppress(OSError):
                        while True:
                            os.posix_fallocate(filler.fileno(), os.fstat(filler.fileno()).st_size, step)
            real = real_calls(*calls)
        expect(system, set(with_fault(system, 'full n1', calls)[:-1]) - set(real) -
               {'try mkdir e: fails', 'try link a l: fails'}, set())


@contextmanager
def unwritable(content):
    """Writes to the blocks with this content fail, because they are holes of an image on a full tmpfs."""
    with open('images/disk', 'r+b') as file, mmap.mmap(file.fileno(), 0) as image:
        blocks = [at for at in range(0, len(image), 4096) if image[at:at + 4096] == content]
        for at in blocks:
            image.madvise(mmap.MADV_REMOVE, at, 4096)
        space = os.statvfs('images')
        execute('mount', '-o', f'remount,nr_blocks={space.f_blocks - space.f_bfree}', 'images')
        yield
        execute('mount', '-o', f'remount,nr_blocks={space.f_blocks}', 'images')
        for at in blocks:
            image[at:at + 4096] = content


def failed_syncs():
    """A sync fails for a file with old blocks. Its data stays readable, and a second sync does not save it."""
    for system in SYSTEMS:
        with empty_image(system):
            for failing in 'fsync a', 'fdatasync a', 'dsync a 0 50':
                before, after = ['write a 4096 100', f'try {failing}'], ['show', 'try fsync a', 'try fsync a']
                with prepared(system, in_place=True):
                    with unwritable(b'A' * 4096):
                        real = real_calls(*before)
                    real += real_calls(*after)
                    execute('cp', 'images/disk', 'images/copy')
                with mounted('images/copy'):
                    real += real_calls('show')
                model = with_fault(system, 'fail-fsync n1 nth=1', before + after)
                expect(f'{system}: {failing}', *([sorted(line.split()) for line in lines] for lines in (model, real)))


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
main([ext4, xfs, btrfs, full_disk, failed_syncs])
