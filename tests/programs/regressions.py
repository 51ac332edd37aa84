#!/usr/bin/env python3
"""Tests that a saved finding fails before the fix and passes after it. usage: regressions.py PROGRAM [CHECK...]"""
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

from harness import HERE, PROGRAM, PYTHON, execute, main, objects, sim
from support import releases
from support.checks import check, expect, expect_text

SERVICE = f'{PYTHON} -IS {HERE}/clients/service.py'
# It fails with about one seed in three.
UNLUCKY = ('[ $(od -An -N1 -tu1 /dev/urandom) -lt 85 ] && [ -e $1/a ] && echo BUG\n'
           ': >$1/a; echo up >/dev/udp/n2/9; echo up >/dev/udp/n1/9; sleep 999\n')


def save(lines, *words):
    """Returns the file, and the words of the printed command."""
    shutil.rmtree('found', ignore_errors=True)
    Path('base.scn').write_text(lines)
    output = sim('fuzz', 'base.scn', '--findings', '1', '--plain', '--save', 'found', *words, code=1)
    command, = set(re.findall('terrarium sim (.*)', output))
    return str(*Path('found').glob('*.scn')), shlex.split(command)


def needs():
    Path('check.sh').write_text('echo wrong; exit 1\n')
    node = ('--program', 'node=sleep 999')
    file, command = save('cluster programs nodes=1\n', '--profile', 'quiet', '--check', 'sh check.sh', *node)
    sim(*command, code=1)
    Path(file).with_suffix('.depends').unlink()
    for text in Path(file).read_text(), '\ufeff' + Path(file).read_text().replace('\n', '\r\n'):
        Path(file).write_bytes(text.encode())
        expect_text('no checker', sim('run', file, *node, code=2), 'add --check')
        expect_text('no program', sim('run', file, '--check', 'true', code=2), r'--programs found/\S*\.programs')
    # The built-in server would pass in the place of the real one.
    Path('real.scn').write_text('cluster zookeeper voters=1\nnever expect leader ready\nrun 5s\n')
    sim('shrink', 'real.scn', '-o', 'small.scn', '--program', 'servers=binary')
    expect_text('no server', sim('run', 'small.scn', code=2), 'needs --program servers')


def commands():
    os.makedirs('project/my system')
    os.chdir('project')
    Path('my system/node.sh').write_text('echo "$@" "$(cat $2)" | tr "\\n" "|"; echo BUG; sleep 999\n')
    Path('my system/all').write_text('node = sh {here}/node.sh "a # b" {config}/a\nnode.file = {config}/a\n'
                                     '  {here}\n\n    # two\n')
    file, command = save('cluster programs nodes=1\nnever expect printed n1 "BUG"\n', '--profile', 'quiet',
                         '--programs', 'my system/all', '--program', 'node.init=echo #1 \\')
    output = sim(*command, code=1)
    check(not re.search('(may differ|note: this)(?!.*RDRAND)', output), f'the replay is not exact:\n{output}')
    Path('own.programs').write_text('mine')
    output = sim('shrink', file, '-o', 'own.scn', '--programs', 'my system/all')
    expect("the user's file", Path('own.programs').read_text(), 'mine')
    sim(*shlex.split(re.search('replay: terrarium sim (.*)', output)[1]), code=1)
    os.rename('../project', '../moved')
    expect_text('a moved project', sim(*command, code=1), 'moved/my system')
    os.chdir('..')


def fixed_program():
    client = ('--program', f'client={SERVICE} client')
    for bug in 'forgetful', 'once':
        file, _ = save('cluster programs nodes=1 service=set\nalways expect linearizable responsive\n',
                       '--profile', 'crash', '--program', f'node={SERVICE} server {{data}} {bug}', *client)
        sim('run', file, '--strict', '--program', f'node={SERVICE} server {{data}}', *client)


def early_crash():
    """The saved run ends before the fixed server can answer."""
    client = ('--program', f'client={SERVICE} client')
    file, _ = save('cluster programs nodes=1 service=set\nworkload clients=1\nwarmup 0s\n', '--profile', 'quiet',
                   '--program', 'node=sh -c "sleep 0.5; kill -SEGV $$"', *client)
    sim('run', file, '--nearby', 0, '--program', f'node=sh -c "sleep 9; exec {SERVICE} server {{data}}"', *client)


def notes():
    Path('node.sh').write_text(UNLUCKY)
    file, command = save('cluster programs nodes=2\nnever expect printed n1 "BUG"\nat 1s restart n1\nwarmup 0s\n',
                         '--profile', 'quiet', '--program', 'node=bash node.sh {data}')
    expect_text('the rate', Path(file).read_text(), r'fail in the same way: \d of \d+')
    check('fingerprint is' not in sim(*command, code=1) + sim(*command, '--json', code=1), 'nothing has changed')
    for reads in range(1, 20):  # a change that is no fix
        Path('node.sh').write_text('head -c1 /dev/urandom >/dev/null\n' * reads + UNLUCKY)
        done = subprocess.run([PROGRAM, 'sim', *command, '--json', '--strict', '--nearby', '0'], capture_output=True,
                              text=True)
        if done.returncode == 0:
            break
    expect('the lines of JSON', len(objects(done.stdout)), len(done.stdout.splitlines()))
    expect_text('the notes', done.stderr, '(?s)its fingerprint is.*confirms no fix')
    expect_text('the nearby worlds', sim(*command, code=1), 'STILL FAILS in')


def old_findings():
    """A finding that the previous release has saved still violates the same check at the same time."""
    Path('unlucky.sh').write_text(UNLUCKY)
    searches = {
        'cluster programs nodes=1 service=set\nalways expect linearizable\n':
            ('--program', f'node={SERVICE} server {{data}} forgetful', '--program', f'client={SERVICE} client'),
        'cluster programs nodes=2\nnever expect printed n1 "BUG"\n': ('--program', 'node=sh unlucky.sh {data}'),
    }
    old = releases.previous_program()
    for lines, programs in searches.items():
        shutil.rmtree('found', ignore_errors=True)
        Path('base.scn').write_text(lines)
        execute(old, 'sim', 'fuzz', 'base.scn', '--profile', 'crash', '--findings', '1', '--jobs', '1', '--plain',
                '--save', 'found', *programs, code=1)
        file, = Path('found').glob('*.scn')
        now, then = (re.findall(r'([\d.]+) +-- +VIOLATED: ([\w-]+)', execute(it, 'sim', 'run', file, *programs, code=1))
                     for it in (PROGRAM, old))
        check(now == then != [], f'the previous release reports {then}, and this build {now}:\n{file.read_text()}')


main([needs, commands, fixed_program, early_crash, notes, old_findings])
