#!/usr/bin/env python3
"""Follows docs/your-system/containers.md, as an ordinary user with podman.

Podman builds the application from its Dockerfile. Images from this machine's programs replace the published ones.

usage: compose_tutorial.py PROGRAM
"""
import importlib.util
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

import compose_user
from compose_projects import make
from harness import execute
from image_builder import Layer, build
from support import podman
from support.checks import ROOT, cannot_run, check, expect_text, wait_until

POSTGRES = max(Path('/usr/lib/postgresql').glob('*/bin/postgres'), default=None)
START_POSTGRES = '''#!/bin/sh -e
if ! test -e "$PGDATA/ready"; then
    initdb --auth=trust --no-locale
    echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
    touch "$PGDATA/ready"
    busybox sync
fi
exec postgres -c listen_addresses='*' -c unix_socket_directories= -c jit=off
'''
MODULES = 'psycopg2', 'redis'


def build_postgres():
    data = '/var/lib/postgresql/data'
    layer = Layer().busybox().add('/start', START_POSTGRES).add('/etc/passwd', 'postgres:x:999:999::/:\n')
    layer.files(*(POSTGRES.with_name(name) for name in ('postgres', 'initdb', 'pg_isready')),
                *(POSTGRES.parents[1] / f'lib/{name}.so' for name in ('plpgsql', 'dict_snowball')),
                *Path('/usr/share/postgresql', POSTGRES.parents[1].name).rglob('*'), '/usr/share/zoneinfo/UTC')
    return build('oci-archive:postgres.tar', [layer.folder(data, owner=999)], '--config.cmd=/start',
                 '--config.user=postgres', f'--config.env=PGDATA={data}', f'--config.env=PATH=/bin:{POSTGRES.parent}')


def build_redis():
    """The published image has turned the protected mode off too."""
    layer = Layer().programs('redis-check-rdb').link('/bin/redis-server', 'redis-check-rdb').folder('/data')
    return build('oci-archive:redis.tar', [layer], '--config.workingdir=/data', '--config.volume=/data',
                 *(f'--config.cmd={word}' for word in ('redis-server', '--protected-mode', 'no')))


def build_python():
    """It has the application's packages, so the Dockerfile's pip needs no network."""
    python, library = Path(sys.executable).resolve(), Path(sysconfig.get_path('stdlib')).resolve()
    packages = Path(sysconfig.get_path('platlib')).resolve()
    files = [file for file in library.rglob('*')
             if not re.match('test/|config-|site-packages/', str(file.relative_to(library)))]
    files += [file for module in (*MODULES, 'pip') for file in packages.glob(f'{module}*/**/*')]
    layer = Layer().busybox().files(python, *files).link('/usr/bin/python3', python).add('/tmp', kind=b'5', mode=0o1777)
    layer.add('/usr/bin/pip', '#!/bin/sh\nexec python3 -m pip --disable-pip-version-check "$@"\n')
    return build('oci-archive:python.tar', [layer], f'--config.env=PYTHONPATH={packages}',
                 '--config.env=PATH=/usr/bin:/bin')


def start_podman(work, user):
    """The user's own podman gets the published images, and serves Docker's API for Compose."""
    podman.set_up(work)
    Path('/etc/containers/storage.conf').write_text('[storage]\ndriver = "overlay"\n')  # in the user's folders
    Path('/dev/shm').chmod(0o1777)
    runtime = Path(f'/run/user/{compose_user.USER}')
    runtime.mkdir(0o700, parents=True)
    os.chown(runtime, compose_user.USER, compose_user.USER)
    # Podman has no BuildKit.
    user['env'].update(XDG_RUNTIME_DIR=str(runtime), DOCKER_HOST=f'unix://{runtime}/podman.sock', DOCKER_BUILDKIT='0')
    for name, source in {'postgres:15': build_postgres(), 'redis:7': build_redis(),
                         'python:3.15-slim': build_python()}.items():
        execute('podman', 'tag', execute('podman', 'pull', '--quiet', source, **user).split()[-1],
                f'docker.io/library/{name}', **user)
    with open(work / 'podman.out', 'w') as log:
        subprocess.Popen(['podman', 'system', 'service', '--time=0', user['env']['DOCKER_HOST']], stdout=log,
                         stderr=log, **user)
    wait_until("podman's socket", (runtime / 'podman.sock').exists)


def expect_shown(block, output):
    """Each line that the page shows is in the output, apart from its numbers."""
    def plain(text):
        return re.sub(r'\s+', ' ', re.sub(r'[\d.]+', '0', text))

    for line in block.splitlines():
        check(line.strip() == '...' or plain(line.strip()) in plain(output), f'"{line}" is missing in:\n{output}')


def tutorial(work):
    page = Path(ROOT, 'docs/your-system/containers.md').read_text()
    [functions], [fix], [created, finding, stale, confirmed] = (
        re.findall(f'(?s)```{kind}\n(.*?)```', page) for kind in ('bash', 'python', 'text'))
    [name, *words] = shlex.split(re.search('^terrarium sim new (.*)', page, re.MULTILINE)[1])
    variable, password = re.search(r'^export (\w+)=(.*)', page, re.MULTILINE).groups()
    shutil.copytree(f'{ROOT}/examples/reports', 'home/reports')
    user = compose_user.add(work, **{variable: password})
    start_podman(work, user)
    os.chdir('home/reports')

    execute('docker-compose', 'build', **user)
    output = execute(user['env']['TERRARIUM'], 'sim', 'new', name, *words, **user)
    expect_shown(created, output)
    expect_text('the origins', output, '(?s)(from podman.*){4}')
    expect_text('the first template', make(name, 'smoke', **user), 'smoke.scn holds')
    Path(name, 'tests/web/helper_app.sh').write_text(functions)
    output = make(name, 'test', code=2, **user)
    expect_shown(finding.splitlines()[0], output)  # the faults depend on the images
    expect_text('the lost job', output, r'report \d+ is not done')
    [saved] = Path(name, 'found').glob('*.programs')

    Path('app.py').write_text(re.sub('    reports = .*\n', fix, Path('app.py').read_text()))
    execute('docker-compose', 'build', **user)
    expect_shown(stale, make(name, 'test', code=2, **user))
    expect_shown(confirmed, make(name, 'update', 'replay', **user))
    [old, now] = (re.search(r'web\.root = .*(sha256-\w+)', it.read_text())[1]
                  for it in (saved, Path(name, f'{name}.programs')))
    check(old != now and os.path.isdir(f'{name}/images/{old}'), 'the finding has lost its image')
    for file in Path(name, f'{name}.programs'), *Path(name, 'found').iterdir():
        check(password not in file.read_text(errors='replace'), f'{file} has the password')


if not (POSTGRES and shutil.which('redis-check-rdb')):
    cannot_run('PostgreSQL or Redis', 'postgresql redis-tools')
if not all(map(importlib.util.find_spec, MODULES)):
    cannot_run('psycopg2 or redis')
compose_user.run(tutorial)
