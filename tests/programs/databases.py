#!/usr/bin/python3
"""Tests the real systems of examples/systems/. usage: databases.py PROGRAM [CHECK...]"""
import os
import re
import resource
import shlex
import shutil
from pathlib import Path

from harness import PYTHON, execute, main, sim
from support.checks import ROOT, check, expect_text

EXAMPLES = Path(ROOT, 'examples/systems')


def sizes():
    """An example must stay short enough to copy."""
    for folder in EXAMPLES.iterdir():
        files = [path for path in folder.iterdir() if path.suffix in ('.py', '.programs', '.scn')]
        client, rest = (sum(len(path.read_text().splitlines()) for path in files if (path.suffix == '.py') == python)
                        for python in (True, False))
        check(0 < client <= 60 and 0 < rest <= 40, f'{folder.name} has {client} lines of client and {rest} others')


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def copy(name):
    return Path(shutil.copytree(EXAMPLES / name, name)).resolve()


def example(name, worlds, loss='still lacks'):
    """Runs the command in the first line of the scenario, with and without its optional part."""
    os.chdir(name)
    header, cluster = re.match(r'# terrarium sim (.*)\n(?:#.*\n)*(cluster.*)', Path(f'{name}.scn').read_text()).groups()
    safe, unsafe = (shlex.split(re.sub(r'\[(.*)\]', part, header)) for part in ('', r'\1'))
    failover = 'at 3s crash zookeeper-leader power for 2s\n' if 'zookeeper=' in cluster else ''
    Path('power.scn').write_text(f'{cluster}\nworkload clients=1 every=500ms\nwarmup 2m\nat 2s crash n1 power for 1s\n'
                                 f'{failover}at 10s verify\nwithin 2m expect verified\nat +0s end\nrun 3m\n')
    sim('twice', 'power.scn', '--programs', f'{name}.programs')
    sim('run', 'power.scn', '--programs', f'{name}.programs')
    before = cpu_seconds()
    output = sim(*unsafe, '--plain', '--jobs', '1', '--findings', '1', '--seeds', '1..100', code=1)
    seconds = cpu_seconds() - before
    expect_text('the unsafe set-up', output, loss)
    check(seconds < 900, f'the loss was found only after {seconds:.0f} CPU seconds')
    print(f'{name}: the loss was found in {seconds:.0f} CPU seconds')
    print(sim(*safe, '--plain', '--seeds', f'1..{worlds}'))
    os.chdir('..')


def redis():
    folder = copy('redis')
    (folder / 'redis-server').symlink_to('/usr/bin/redis-check-rdb')  # as in the package that would start a server
    os.environ['PATH'] += f':{folder}'
    example('redis', 30)


def nats():
    folder = copy('nats')
    execute(f'{ROOT}/tools/recent_go', 'install', 'github.com/nats-io/nats-server/v2@v2.12.1',
            env={**os.environ, 'GOBIN': str(folder)})
    execute(PYTHON, '-m', 'venv', 'venv')
    execute('venv/bin/pip', 'install', '--quiet', '--target', folder / 'lib', 'nats-py==2.17.0')
    example('nats', 30)


def sqlite():
    copy('sqlite')
    example('sqlite', 30, loss='lacks .* had completed before|acknowledged writes are lost')


def kafka():
    execute('mvn', '-B', '-q', '-f', f'{ROOT}/tests/products/kafka/pom.xml', '-DincludeScope=runtime',
            f'-DoutputDirectory={copy("kafka")}/libs',
            'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies')
    example('kafka', 10)


main([sizes, redis, nats, sqlite, kafka])
