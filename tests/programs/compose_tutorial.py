#!/usr/bin/env python3
"""Follows docs/how-to/test-your-containers.md, with images that are built from this machine's programs.

usage: compose_tutorial.py PROGRAM
"""
import importlib.util
import os
import re
import shlex
import shutil
import sys
import sysconfig
from pathlib import Path

from compose_projects import in_folder, make, new, use_real_compose
from harness import main
from image_builder import Layer, build
from support.checks import ROOT, cannot_run, check, expect_text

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


def build_app():
    python, library = Path(sys.executable).resolve(), Path(sysconfig.get_path('stdlib')).resolve()
    packages = Path(sysconfig.get_path('platlib')).resolve()
    files = [file for file in library.rglob('*')
             if not re.match('test/|config-|site-packages/', str(file.relative_to(library)))]
    files += [file for module in MODULES for file in packages.glob(f'{module}*/**/*')]
    layer = Layer().files(python, *files).link('/usr/bin/python3', python)
    layer.add('/app/app.py', Path('app.py').read_bytes())
    return build('oci-archive:app.tar', [layer], '--config.workingdir=/app', f'--config.env=PYTHONPATH={packages}')


def expect_shown(block, output):
    """Each line that the page shows is in the output, apart from its numbers."""
    def plain(text):
        return re.sub(r'\s+', ' ', re.sub(r'[\d.]+', '0', text))

    for line in block.splitlines():
        check(line.strip() == '...' or plain(line.strip()) in plain(output), f'"{line}" is missing in:\n{output}')


@in_folder
def tutorial():
    use_real_compose()
    page = Path(ROOT, 'docs/how-to/test-your-containers.md').read_text()
    [functions], [fix], [created, finding, stale, confirmed] = (
        re.findall(f'(?s)```{kind}\n(.*?)```', page) for kind in ('bash', 'python', 'text'))
    [name, _, file] = shlex.split(re.search('^terrarium sim new (.*)', page, re.MULTILINE)[1])
    variable, password = re.search(r'^export (\w+)=(.*)', page, re.MULTILINE).groups()
    os.environ[variable] = password
    shutil.copytree(f'{ROOT}/examples/reports', '.', dirs_exist_ok=True)
    app = build_app()
    images = {'postgres:15': build_postgres(), 'redis:7': build_redis(), 'reports-web': app, 'reports-worker': app}

    expect_shown(created, new(name, *(f'--image={image}={source}' for image, source in images.items()), file=file))
    expect_text('the first template', make(name, 'smoke'), 'smoke.scn holds')
    Path(name, 'tests/web/helper_app.sh').write_text(functions)
    output = make(name, 'test', code=2)
    expect_shown(finding.splitlines()[0], output)  # the faults depend on the images
    expect_text('the lost job', output, r'report \d+ is not done')
    [saved] = Path(name, 'found').glob('*.programs')

    Path('app.py').write_text(re.sub('    reports = .*\n', fix, Path('app.py').read_text()))
    build_app()
    expect_shown(stale, make(name, 'test', code=2))
    expect_shown(confirmed, make(name, 'update', 'replay'))
    [old, now] = (re.search(r'web\.root = .*(sha256-\w+)', it.read_text())[1]
                  for it in (saved, Path(name, f'{name}.programs')))
    check(old != now and os.path.isdir(f'{name}/images/{old}'), 'the finding has lost its image')
    for file in Path(name, f'{name}.programs'), *Path(name, 'found').iterdir():
        check(password not in file.read_text(errors='replace'), f'{file} has the password')


if not (POSTGRES and shutil.which('redis-check-rdb')):
    cannot_run('PostgreSQL or Redis', 'postgresql redis-tools')
if not all(map(importlib.util.find_spec, MODULES)):
    cannot_run('psycopg2 or redis')
main([tutorial])
