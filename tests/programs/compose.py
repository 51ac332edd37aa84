#!/usr/bin/env python3
"""Tests `sim new --compose` and `sim images`.

usage: compose.py PROGRAM [CHECK...]
"""
import contextlib
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
from pathlib import Path

from compose_projects import (UMOCI, cached, entries, in_folder, install, make, mock, mount, new, smoke_idle, tiny,
                              use_real_compose, waits, write_compose)
from harness import HERE, PROGRAM, execute, main
from image_builder import Layer, add_config, build
from support.checks import ROOT, check, expect, expect_text, wait_until

TESTS = '/opt/antithesis/test/v1'
SETUP = 'echo \'{"antithesis_setup":{"status":"complete"}}\' >>"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"'
AWKWARD = ['a b', "it's", '"x"', '{data} {here} {brace}', '$HOME $(shell false) `false`', '# no comment', 'end\\', '',
           'two\nlines\nnode = false', 'größe\u00a0\t\r', ';']


@in_folder
def conversion():
    Path('outside').write_text('app:x:666:666::/outside:\n')
    users = Layer().add('/inside/passwd', 'app:x:70:71::/home/app:\n').add('/etc/group', 'extra:x:9:app\nlog:x:4:\n')
    users.link('/etc/passwd', Path('outside').resolve()).link(Path('outside').resolve(), '../' * 20 + 'inside/passwd')
    build('docker-archive:db.tar', [users.add('/gone'), Layer().add('/.wh.gone')], '--config.user=app',
          '--config.entrypoint=/enter', '--config.cmd=serve', '--config.env=A=image', '--config.env=B=image',
          '--config.volume=/data/', '--config.volume=/conf', '--config.workingdir=/work')
    add_config('db.tar', {'Healthcheck': {'Test': ['CMD-SHELL', 'ask || exit 1'], 'Retries': 7}})
    build('oci-archive:tool.tar', [Layer().add('/bin/sh').add('/bin/sleep')], '--config.cmd=idle')
    Path('conf').mkdir()
    Path('conf/db.conf').touch()
    network = {'default': {'aliases': ['first.db'], 'ipv4_address': '10.1.0.5'}}
    write_compose({
        'N_1': {'image': 'db', 'hostname': 'one', 'networks': network, 'environment': {'A': 'file', 'B': None},
                'group_add': ['log'], 'restart': 'always', 'depends_on': waits(init='completed_successfully'),
                'volumes': [mount('own', '/log'), mount('both', '/both'), mount(Path.cwd() / 'conf', '/conf', 'bind'),
                            mount(Path.cwd() / 'missing', '/more', 'bind')]},
        'n2': {'image': 'db', 'entrypoint': ['/other'], 'user': '5:log', 'depends_on': waits(N_1='healthy')},
        'init': {'image': 'tool', 'volumes': [mount('both', '/mnt')]},
        'client': {'image': 'tool', 'command': ['proxy'], 'depends_on': waits(n2='started'), 'ports': [{}],
                   'post_start': [{'command': ['greet', 'a b']}]}})
    sources = ['--image', 'db=docker-archive:db.tar', '--image', 'tool=oci-archive:tool.tar']

    expect_text('progress', new('db', *sources, '--service', 'g-set'), 'db: unpacking')
    found = entries('db')
    path = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
    for key, value in {
            'n_1': '/enter serve', 'n_1.environment': f'{path} HOSTNAME=one HOME=/home/app A=file',
            'n_1.user': '70 71 9 4', 'n_1.directory': '/work', 'n_1.names': 'one N_1 first.db',
            'n_1.address': '10.1.0.5', 'n_1.disk': '/data /log /more', 'n_1.share': 'both /both',
            'n_1.copy': '{here}/../conf /conf', 'n_1.ready': "/bin/sh -c 'ask || exit 1'", 'n_1.after': 'init',
            'n2-host': '/other', 'n2-host.user': '5 4', 'n2-host.ready': None, 'init': 'idle', 'init.once': 'yes',
            'n_1.restart': 'always', 'n2-host.restart': None,
            'client-host.names': 'client', 'client-host.after': 'n2-host:started', 'n_1.health': 'required retries=7',
            'client-host.form': "greet 'a b'",
            'client': '{python} {here}/client.py'}.items():
        expect(key, found.get(key), value)
    expect('a layer removes a file', Path(found['n_1.root'].replace('{here}', 'db'), 'gone').exists(), False)
    expect_text('the scenario', Path('db/smoke.scn').read_text(),
                '(?s)names=n_1,n2-host others=client-host,init service=g-set date=.*eventual.*crash n_1 ')
    expect_text('--nodes', new('other', *sources, '--nodes', 'client'), 'nodes: client-host\n')
    expect_text('--nodes', new('wrong', *sources, '--nodes', 'init', code=2), 'no service that keeps running')


@in_folder
def refusals():
    image = ['--image', f'db={tiny()}']
    with contextlib.closing(socket.socket(socket.AF_UNIX)) as listener:
        listener.bind('socket')
    for service, message in [
            ({'volumes': [mount(Path.cwd() / 'socket', '/s', 'bind')]}, 'mounts the socket'),
            ({'user': 'ghost'}, 'no user "ghost"'),
            ({'hostname': 'a\nb = \x1b[0m'}, r'\\x1b\[0m" is no host name'),
            ({'entrypoint': []}, 'has a command'),
            ({'command': ['x' * 5000]}, 'more than 4000 bytes')]:
        write_compose({'db': {'image': 'db', **service}})
        expect_text('a refusal', new('db', *image, code=2), message)
    write_compose({'db': {'image': 'db'}, 'own': {'build': {'context': '.'}}})
    output = new('db', code=2)
    expect_text('the default sources', output, '(?s)docker://db:latest: no such image.*test-own in docker or podman;')
    check('docker://test-own' not in output, output)
    write_compose({'db': {'image': 'db'}})
    build('oci-archive:arm.tar', [Layer().add('/file')], '--architecture=arm64')
    expect_text('another machine', new('db', '--image', 'db=oci-archive:arm.tar', code=2), 'is for linux/arm64')
    expect_text('a wrong name', new('db', '--image', 'bd=oci-archive:db.tar', code=2), 'expected one of: db')
    expect_text('a wrong source', new('db', '--image', 'db=db.tar', code=2), 'expected NAME=SOURCE')
    for tool in ('python3', 'sed'):
        Path('bin', tool).symlink_to(f'/usr/bin/{tool}')
    few_tools = {**os.environ, 'PATH': f'{Path.cwd()}/bin'}
    expect_text('a missing tool', new('db', *image, code=2, env=few_tools), 'apt-get install umoci')
    mock('docker-compose', 'echo 1.29.2')
    expect_text('an old Compose', new('db', *image, code=2), 'Docker Compose 2 or later')


@in_folder
def interruption():
    write_compose({'db': {'image': 'db'}})
    image = f'--image=db={tiny()}'
    mock('umoci', f'{UMOCI} "$@" && touch {Path.cwd()}/unpacked && sleep 100')
    with subprocess.Popen([PROGRAM, 'sim', 'new', 'db', '--compose=compose.json', image], start_new_session=True,
                          stderr=subprocess.DEVNULL) as process:
        wait_until('umoci', lambda: Path('unpacked').exists() or process.poll() is not None)
        os.killpg(process.pid, signal.SIGKILL)
    expect('after a kill', [path.name for path in cached()], ['partial'])
    mock('umoci', f'{UMOCI} "$@"; exit 1')
    new('db', image, code=2)
    expect('after a failure', cached(), [])
    Path('bin/umoci').unlink()
    new('db', image)
    expect('the image', [(root / 'version').read_text() for root in cached()], ['1'])


@in_folder
def colleague():
    """An ordinary user has the installed files, a clone in another place, and an empty cache."""
    write_compose({'db': {'image': 'db'}})
    new('db', '--image', f'db={tiny()}')
    first = entries('db')['db.root']
    with open('db/db.programs', 'a') as file:
        file.write('db.once = yes\n')
    shutil.copytree('db', 'a clone/db', ignore=lambda *_: ['images'])
    for name in ('compose.json', 'db.tar'):
        shutil.copy(name, 'a clone')
    user = install('a clone')

    make('a clone/db', 'images', **user)
    expect('the clone', Path(first.replace('{here}', 'a clone/db'), 'version').read_text(), '1')
    tiny(text='2')
    shutil.rmtree('cache')
    expect_text('another image', make('db', 'images', code=2), 'run `make update`')
    expect_text('the update', make('db', 'update'), 'db is now sha256:')
    expect('the new image', Path(entries('db')['db.root'].replace('{here}', 'db'), 'version').read_text(), '2')
    expect('an own entry', entries('db')['db.once'], 'yes')


def run_awkward_values():
    """The values reach the program unchanged, and the template of an image is the workload."""
    keep = 'printf "%s|" "$VALUE" "$@" >/data/values; touch /tmp/up; exec sleep 9999'
    build('oci-archive:db.tar', [Layer().busybox()], '--config.volume=/data')
    build('docker-archive:tests.tar', [Layer().busybox().add(f'{TESTS}/main/parallel_driver_ok', '#!/bin/sh\n')])
    write_compose({
        'db': {'image': 'db', 'command': ['sh', '-c', keep, 'sh', *AWKWARD], 'environment': {'VALUE': ''.join(AWKWARD)},
               'healthcheck': {'test': ['CMD', 'test', '-f', '/tmp/up']}},
        'client': {'image': 'tests', 'command': ['sh', '-c', f'{SETUP}; exec sleep 9999'],
                   'depends_on': waits(db='healthy')}})
    if Path('bin/docker-compose').is_symlink():
        Path('compose.json').write_text(Path('compose.json').read_text().replace('$', '$$'))
    new('db', '--image=db=oci-archive:db.tar', '--image=tests=docker-archive:tests.tar')
    expect_text('the template', smoke_idle('db'), 'test commands: 1 of 1 have succeeded')
    [kept] = Path('db/smoke-run').rglob('values')
    expect('the values', kept.read_bytes().decode(), '|'.join([''.join(AWKWARD), *AWKWARD, '']))


@in_folder
def templates():
    run_awkward_values()


@in_folder
def entrypoints():
    build('oci-archive:db.tar', [Layer().busybox().folder('/opt/antithesis')])
    write_compose({name: {'image': 'db', 'command': ['sleep', '9999']} for name in ('crash', 'n1', 'leader')})
    expect_text('the workload', new('db', '--image=db=oci-archive:db.tar'), 'entrypoints are the workload')
    smoke_idle('db')


@in_folder
def real_compose():
    use_real_compose()
    run_awkward_values()


REDIS_COMPOSE = '''
services:
  redis: {image: 'redis:7', command: redis-server --protected-mode no --appendonly yes, volumes: ['data:/data']}
volumes: {data: {}}
'''
REDIS_CLIENT = r'''
import socket
import driver

def call(host, request, timeout):
    with socket.create_connection((host, 6379), timeout) as connection:
        replies = connection.makefile()
        if request['type'] == 'add':
            connection.sendall(b'SADD numbers %d\r\n' % request['element'])
            if not replies.readline().startswith(':'):
                raise OSError('no acknowledgement')
            return {'type': 'add_ok'}
        connection.sendall(b'SMEMBERS numbers\r\n')
        lines = [replies.readline() for _ in range(2 * int(replies.readline()[1:]))]
        if not all(line.endswith('\n') for line in lines):
            raise OSError('an incomplete reply')
        return {'type': 'read_ok', 'value': [int(line) for line in lines[1::2]]}

driver.run(call)
'''


@in_folder
def lost_write():
    """A client program finds a lost write in Redis, which another user and another machine replay exactly."""
    use_real_compose()
    Path('compose.yaml').write_text(REDIS_COMPOSE)
    layer = Layer().programs('redis-check-rdb').link('/bin/redis-server', 'redis-check-rdb').folder('/data')
    build('docker-archive:redis.tar', [layer], '--config.workingdir=/data', '--config.volume=/data')
    new('mydb', '--service', 'set', '--image', 'redis:7=docker-archive:redis.tar', file='compose.yaml')
    expect_text('the unchanged client', make('mydb', 'smoke', code=2), 'rewrite the function `call`')
    Path('mydb/client.py').write_text(REDIS_CLIENT)

    output = make('mydb', 'test', 'FAULTS=--profile crash --omit tear', code=2)
    expect_text('the lost write', output, '(?s)violates linearizable.*power loss of redis')
    [saved] = Path('mydb/found').glob('*.programs')
    expect_text('the digest', saved.read_text(), 'sha256-[0-9a-f]{64}')
    shutil.copytree('mydb', 'clone/mydb', ignore=lambda *_: ['images'])
    for name in ('compose.yaml', 'redis.tar'):
        shutil.copy(name, 'clone')
    user = install('clone')
    outputs = make('mydb', 'replay', code=2), make('clone/mydb', 'replay', code=2, **user)
    own, other = (re.findall(r'VIOLATED seed .* fingerprint (\w+)', output) for output in outputs)
    check(own and own == other, f'the replay of another user differs: {outputs}')
    Path('replay').write_text(f'cd mydb; {shlex.quote(PROGRAM)} sim run found --programs mydb.programs --quiet')
    expect_text('the replay on another machine', execute(HERE / 'other_machine', 'replay'),
                f'VIOLATED seed .* fingerprint {own[0]}')
    Path('compose.yaml').write_text(REDIS_COMPOSE.replace(' yes', ' yes --appendfsync always'))
    output = make('mydb', 'update', 'replay')
    expect_text('the fix', output, 'would have failed before')


ZOOKEEPER_CLIENT = '''
import driver
from kazoo.client import KazooClient

def call(host, request, timeout):
    client = KazooClient(host + ':2181')
    try:
        client.start(timeout)
        if request['type'] == 'add':
            client.create_async(f'/e{request["element"]}').get(timeout=timeout)
            return {'type': 'add_ok'}
        client.create_async('/reader', sequence=True).get(timeout=timeout)
        names = client.get_children_async('/').get(timeout=timeout)
        return {'type': 'read_ok', 'value': [int(name[1:]) for name in names if name[0] == 'e']}
    finally:
        client.stop()
        client.close()

driver.run(call)
'''


@in_folder
def own_image():
    """packaging/compose.yaml, with the entrypoint, the user and the settings of packaging/Dockerfile."""
    use_real_compose()
    server = os.path.abspath(shutil.copy(f'{PROGRAM}-server', 'terrarium'))  # the image has no simulator
    layer = Layer().programs(server, *'bash sh env id find chown setpriv mkdir grep cat dirname basename readlink sed '
                                      'test true tr awk cut tail head uname sync mv rm'.split())
    layer.link('/usr/bin', '../bin').add('/docker-entrypoint.sh', Path(ROOT, 'packaging/entrypoint.sh').read_bytes())
    for script in Path(ROOT, 'bin').iterdir():
        layer.add(f'/bin/{script.name}', script.read_bytes())
    layer.add('/etc/passwd', 'root:x:0:0::/root:\nzookeeper:x:1000:1000::/:\n').add('/etc/group', 'zookeeper:x:1000:\n')
    for folder in ('/conf', '/data', '/datalog', '/logs'):
        layer.folder(folder, owner=1000)
    variables = re.findall(r'\bZOO\w+=\S+', Path(ROOT, 'packaging/Dockerfile').read_text())
    build('docker-archive:own.tar', [layer], '--config.entrypoint=/docker-entrypoint.sh', '--config.cmd=zkServer.sh',
          '--config.cmd=start-foreground', '--config.volume=/logs', *(f'--config.env={it}' for it in variables))
    new('own', '--service=set', '--image=terrarium=docker-archive:own.tar', file=f'{ROOT}/packaging/compose.yaml')
    Path('own/client.py').write_text(ZOOKEEPER_CLIENT)
    smoke = Path('own/smoke.scn')
    smoke.write_text(smoke.read_text().replace('crash zoo1 kill', 'crash all power').replace('start zoo1', 'start all'))
    with open('own/own.programs', 'a') as programs:  # the entrypoint syncs the zoo.cfg that it generates
        programs.writelines(f'zoo{number}.disk = /conf /data /datalog /logs\n' for number in (1, 2, 3))

    expect_text('a power loss', make('own', 'smoke'), 'smoke.scn holds')


main([conversion, refusals, interruption, colleague, templates, entrypoints, real_compose, lost_write, own_image])
