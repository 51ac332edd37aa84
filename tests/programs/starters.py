#!/usr/bin/env python3
"""Uses the starters for programs with a copy of the installed files, as a user without privileges.

usage: starters.py PROGRAM [CHECK...]
"""
import importlib.util
import os
import resource
import runpy
import shutil
import sys
import tempfile
import zlib
from pathlib import Path

from harness import LONG, PROGRAM, execute, main
from support.checks import ROOT, cannot_run, check, expect, expect_text

NOBODY = 65534
USER = {'user': NOBODY, 'group': NOBODY, 'extra_groups': []} if os.geteuid() == 0 else {}
ENVIRONMENT = tempfile.TemporaryDirectory(dir='/var/tmp')  # simulated programs have a /tmp of their own
PYTHON = f'{ENVIRONMENT.name}/bin/python3'


def make_environment():
    """Copies kazoo to a new environment, because the user may be unable to read the one in the checkout."""
    kazoo = importlib.util.find_spec('kazoo') or cannot_run('kazoo')
    os.chmod(ENVIRONMENT.name, 0o755)
    execute(os.path.realpath(sys.executable), '-m', 'venv', '--without-pip', ENVIRONMENT.name)
    [packages] = Path(ENVIRONMENT.name).glob('lib/*/site-packages')
    shutil.copytree(Path(kazoo.origin).parent, packages / 'kazoo')
    try:
        execute(PYTHON, '-c', '', **USER)
    except PermissionError:
        print(f'cannot run here: only root can start {os.path.realpath(PYTHON)}')
        sys.exit(77)


def shell(command, code=0):
    """Returns the output and the CPU seconds of a command."""
    def cpu_seconds():
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

    before = cpu_seconds()
    jdk = Path(shutil.which('javac')).resolve().parent
    environment = {'PATH': f'{Path("../prefix/bin").resolve()}:{ENVIRONMENT.name}/bin:{jdk}:/usr/bin:/bin'}
    return execute('sh', '-c', command, code=code, env=environment, **USER), cpu_seconds() - before


def install(client):
    home = Path.cwd()
    (home / 'prefix/bin').mkdir(parents=True, exist_ok=True)
    shutil.copy(PROGRAM, home / 'prefix/bin/terrarium')
    for template in client, 'servers':  # the latter has the files that the starters share
        shutil.copytree(f'{ROOT}/examples/lease/{template}', home / 'prefix/share/terrarium/new' / template,
                        dirs_exist_ok=True)
    home.chmod(0o755)
    os.mkdir(client)
    os.chmod(client, 0o777)
    os.chdir(client)
    return home


def start(client):
    home = install(client)
    shell(f'terrarium sim new worker --client {client}')
    return home


def follow(client, app, worlds):
    """`app` is the command of the careful worker."""
    naive = f'--program app="{app} --ignore-suspension"'
    _, seconds = shell(f'cd worker && make -s test WORLDS={worlds}')
    print(f'{client}: {worlds} worlds without a finding in {seconds:.0f} CPU seconds')
    shell(f'cd worker && terrarium sim run scenarios/isolated.scn {naive}', code=1)
    output, _ = shell(f'cd worker && terrarium sim run scenarios/paused.scn --program app="{app}"', code=1)
    expect_text('a pause', output, 'two holders')
    output, seconds = shell(f'cd worker && terrarium sim fuzz scenarios/checks.scn --findings 1 --plain {naive} '
                            '--seeds 1..100 --jobs 1', code=1)
    print(f'{client}: the bug is found in {seconds:.0f} CPU seconds')
    if LONG:
        _, seconds = shell('cd worker && make -s bug')
        [saved] = Path('worker/found').glob('*.scn')
        lines = [line for line in saved.read_text().splitlines() if not line.startswith('#')]
        print(f'{client}: it is found and shrunk to {len(lines)} lines in {seconds:.0f} CPU seconds')
        check(len(lines) <= 10 and Path('worker/found/bug.svg').exists(), lines)
        expect_text('the fix', shell('cd worker && make -s replay')[0], r'passed \d+ nearby worlds')


def redirection():
    """Shells open the target of > with O_CREAT, which Linux checks more strictly."""
    home = start('kazoo')
    Path('null.scn').write_text('cluster programs nodes=1\nwithin 1s expect printed n1 "written"\n')
    shell('terrarium sim run null.scn --program "node=sh -c \'echo >/dev/null && echo written; sleep 9\'"')
    os.chdir(home)
    shutil.rmtree('kazoo')
    shutil.rmtree('prefix')


def skeleton():
    """Each starter keeps its findings, replays them, and has a README and a CI job."""
    for name, words, package in (('a', '--client kazoo', 'python3-kazoo'), ('b', '--client curator', 'libcurator'),
                                 ('c', '--service kv', 'python3'), ('d', '--service tests', 'python3'),
                                 ('e', '--lang c', 'GITHUB_PATH'), ('f', '--lang python', 'python3'),
                                 ('g', '--lang go', 'golang'), ('h', '--lang java', 'jdk'),
                                 ('i', '--lang java --sdk', 'jdk'), ('j', '--lang rust', 'cargo')):
        execute(PROGRAM, 'sim', 'new', name, *words.split())
        execute('git', 'init', '-q', name)
        check(' run found' not in execute('make', '-nC', name, 'test'), f'{words} replays an empty folder')
        Path(name, 'found').mkdir()
        Path(name, 'found/saved.scn').touch()
        execute('git', '-C', name, 'check-ignore', 'found/saved.scn', code=1)
        expect_text(words, execute('make', '-nC', name, 'test', 'SEED=7', 'BUDGET=9m'),
                    r'(?s) run found .*--seeds 7\.\. --budget 9m .*--save found')
        expect_text(words, Path(name, '.github/workflows/terrarium.yml').read_text(), f'- run: .*{package}')
        expect_text(words, Path(name, 'README.md').read_text(), 'make replay')


def kazoo():
    home, app = start('kazoo'), f'{PYTHON} worker.py {{hosts}}'
    follow('kazoo', app, 200 if LONG else 2)
    output, _ = shell(f'cd worker && terrarium sim run scenarios/fenced.scn --program app="{app} --store store1" '
                      f'--program store="{PYTHON} store.py"', code=1)
    expect_text('a store that does not check tokens', output, 'store1 has printed 0 after store1 printed 1')
    if LONG:
        Path('minute.scn').write_text(''.join(f'client c{i} program=app\n' for i in (1, 2, 3)) + 'run 60s\n')
        _, seconds = shell(f'cd worker && terrarium sim run ../minute.scn --program app="{app}"')
        print(f'three kazoo clients: {seconds:.2f} CPU seconds for a minute')
    os.chdir(home)


def curator():
    jars = ':'.join(f'/usr/share/java/{name}.jar' for name in (
        'slf4j-nop', 'curator-recipes', 'curator-framework', 'curator-client', 'zookeeper', 'guava'))
    home = start('curator')
    follow('curator', f'java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp build:{jars} Worker {{hosts}}',
           200 if LONG else 2)
    os.chdir(home)


def servers():
    home = install('servers')
    for service in 'kv', 'set', 'g-set', 'counter', 'log', 'lock', 'txn':
        name = 'my' + service.replace('-', '')
        output, _ = shell(f'terrarium sim new {name} --service {service} && make -C {name} smoke')
        check('no effect' not in output and 'warning' not in output, output)
        expect_text('the smoke test', output, r'n1 +crash .*power')
        expect_text('the scenario', Path(name, 'search.scn').read_text(), f'service={service}')
        if service == 'kv' or LONG:
            search = f'cd {name} && terrarium sim fuzz search.scn --programs {name}.programs --strict --plain --jobs 1'
            output, _ = shell(f'{search} --findings 1 --seeds 1..20', code=1)
            expect_text(service, output, '(?s)violates (linearizable|eventual|isolated).*values.json')
            shell(f'sed -i "/^node/s/$/ --fixed/" {name}/{name}.programs && {search} --seeds 1..{8 if LONG else 1}')
    for words in 'run mykv.programs', 'fuzz mykv.programs', 'fuzz search.scn mykv.programs':
        expect_text(words, shell(f'cd mykv && terrarium sim {words}', code=2)[0], 'put --programs before it')
    output, _ = shell('sed -i s/store.execute/stor.execute/ mykv/client.py && make -C mykv smoke', code=2)
    expect_text('a mistake in the client', output, 'NameError')
    for words, text in (('a --service sets', 'nearest: "set"'), ('a --service kv --lang go', 'cannot be combined'),
                        ('mykv --service kv', 'already exists')):
        expect_text(words, shell(f'terrarium sim new {words}', code=2)[0], text)
    os.chdir(home)


def padding():
    """Large values stay large in a server that compresses them."""
    driver = runpy.run_path(f'{ROOT}/examples/lease/servers/driver.py')
    values = [driver['pad'](value, {'bytes': 9000}) for value in (0, 1001, 1002)]
    values += [driver['filler']({'bytes': 9000, 'msg_id': number}) for number in (1, 2)]
    expect('the sizes', {len(value) for value in values}, {9000})
    check(len(zlib.compress(''.join(values).encode())) > 0.7 * 9000 * len(values), 'the padding compresses')
    expect('another request', driver['pad'](1001, {'bytes': 9000, 'msg_id': 3}), values[1])
    for size in 0, 3, 5, 6, 9000:
        expect(f'{size} bytes', driver['unpad'](driver['pad'](1001, {'bytes': size})), '1001')


def scripts():
    """The steps of docs/your-system/scripts.md."""
    home = Path.cwd()
    home.chmod(0o755)
    os.mkdir('scripts')
    os.chdir('scripts')
    install('tests')
    output, _ = shell('terrarium sim new bank --service tests && make -C bank smoke')
    expect_text('the set-up', output, 'test commands: 4 of 4 have succeeded')
    bug = 'violates test-command: .*check_total.sh: error: the accounts have N in all'
    if LONG:
        expect_text('the search', shell('make -C bank search', code=2)[0], f'(?s){bug}.*power loss of n1')
        output, _ = shell('sed -i "/^node/s/$/ --fixed/" bank/bank.programs && make -C bank test BUDGET=30s')
        expect_text('the fix', output, '(?s)would have failed before.*PASSED')
    else:
        expect_text('the search', shell('cd bank && terrarium sim fuzz search.scn --programs bank.programs --plain '
                                        '--findings 1 --seeds 1..20 --jobs 1', code=1)[0], bug)
    os.chdir(home)


def loop():
    """The steps of the README, with a python3 that works only outside the simulator."""
    home = Path.cwd()
    home.chmod(0o755)
    os.mkdir('loop')
    os.chdir('loop')
    install('servers')
    shell('terrarium sim new db --service kv')
    Path('shims').mkdir()
    Path('shims/python3').write_text(f'#!/bin/sh\n: >{Path.cwd()}/asked && exec {PYTHON} "$@"\n')
    Path('shims/python3').chmod(0o755)
    make = f'PATH={Path.cwd()}/shims:$PATH make -C db'
    output, _ = shell(f'{make} test', code=2)
    expect_text('one fault', output, r'faults before it.*\n.*power loss of n1.*\n.*values.json.*\n  last output')
    expect_text('the bug', shell(f'{make} replay', code=2)[0], 'VIOLATED')
    output, _ = shell(f'sed -i "/^node/s/$/ --fixed/" db/db.programs && {make} replay')
    check('would have failed' in output and 'weak' not in output and 'another failure' not in output, output)
    os.chdir(home)


with ENVIRONMENT:
    make_environment()
    main([skeleton, redirection, kazoo, curator, servers, padding, scripts, loop])
