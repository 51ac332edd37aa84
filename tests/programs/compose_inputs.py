#!/usr/bin/env python3
"""Tests that a project from `sim new --compose` notices changes of its images and of its Compose file.

usage: compose_inputs.py PROGRAM [CHECK...]
"""
import json
import os
import shutil
from pathlib import Path

from compose_projects import (SKOPEO, entries, in_folder, install, make, mock, mount, new, tiny, use_real_compose,
                              write_compose)
from harness import main
from support.checks import expect, expect_text


def expect_stale(message, **options):
    """The tests fail until an update, and are quiet after it."""
    expect_text('a change', make('db', 'smoke', code=2, **options), f'(?s){message}.*run `make update`')
    make('db', 'update', **options)
    expect('after an update', make('db', '-s', 'images', **options), '')


@in_folder
def changed_images():
    write_compose({'db': {'image': 'db'}})
    new('db', f'--image=db={tiny()}')
    tiny(text='2')
    expect_stale('the image db is now sha256:')
    Path('db.tar').unlink()
    expect_text('a missing source', make('db', 'images'), 'cannot find the image db on this machine')


@in_folder
def changed_daemon():
    """Files stand for the daemon and the registry."""
    mock('skopeo', 'for word; do shift; case $word in\n'
                   f'docker-daemon:*) word=oci-archive:{Path.cwd()}/daemon.tar ;;\n'
                   f'docker://*) word=oci-archive:{Path.cwd()}/registry.tar ;;\n'
                   f'containers-storage:*) exit 1 ;; esac; set -- "$@" "$word"; done\nexec {SKOPEO} "$@"')
    write_compose({'db': {'image': 'db'}})
    tiny('oci-archive:registry.tar')
    new('db')
    tiny('oci-archive:registry.tar', text='2')
    expect('a tag that has moved in the registry', make('db', '-s', 'images'), '')
    tiny('oci-archive:daemon.tar', text='3')
    [image] = json.loads(Path('db/images.json').read_text())['images']
    mock('docker', f'[ "$1" = image ] && echo {image["digest"]}')
    expect("Docker's own answer", make('db', '-s', 'images'), '')
    mock('docker', '[ "$1" = image ] && echo sha256:other')
    expect_stale('the image db is now sha256:')


@in_folder
def changed_services():
    service = {'image': 'db', 'volumes': [mount(Path.cwd() / 'init', '/init', 'bind')]}
    write_compose({'db': service})
    new('db', f'--image=db={tiny()}')
    write_compose({'db': {**service, 'logging': {'driver': 'none'}}})
    expect('an ignored key', make('db', '-s', 'images'), '')
    Path('init').mkdir()
    Path('init/schema.sql').touch()
    expect_stale('the service db has changed')
    write_compose({'db': service, 'more': {'image': 'db'}})
    expect_stale('the service more is new')
    make('db', 'update', 'IMAGES=--without more')
    expect('a service that is left out', (entries('db').get('more'), make('db', '-s', 'images')), (None, ''))

    mock('docker-compose', 'exit 1')
    expect_text('without Compose', make('db', 'images'), 'without Docker Compose, changes')
    write_compose({'db': {'image': 'db'}})
    expect_text('without Compose', make('db', 'images', code=2), 'compose.json has changed')


@in_folder
def data_of_docker():
    """After `docker compose up`, an ordinary user cannot read the folder of a database."""
    Path('home').mkdir()
    os.chdir('home')
    write_compose({'db': {'image': 'db', 'volumes': [mount(Path.cwd() / 'data', '/data', 'bind')]}})
    new('db', f'--image=db={tiny()}')
    Path('data/base').mkdir(parents=True)
    os.chdir('..')
    user = install('home')
    Path('home/data').chmod(0)

    expect_text('an update', make('home/db', 'images', 'update', **user), '(?s)you may not read.*is unchanged')
    Path('home/data').chmod(0o700)


@in_folder
def without_record():
    write_compose({'web': {'image': 'db', 'ports': [{'target': 80}]}, 'db': {'image': 'db'}})
    new('db', f'--image=db={tiny()}', '--service=set', '--nodes=web,db')
    [image] = json.loads(Path('db/images.json').read_text())['images']
    Path('db/images.json').write_text(json.dumps({
        'programs': 'db.programs', 'compose': ['../compose.json'], 'workload': 'set', 'nodes': [],
        'images': [{key: image[key] for key in ('name', 'source', 'local', 'digest')}]}))

    expect_text('the missing record', make('db', 'images', code=2), 'sim new --compose')


@in_folder
def real_inputs():
    use_real_compose()
    files = {'compose.yaml': '''
include: [included.yaml]
services:
  db:
    extends: {file: base.yaml, service: base}
    env_file: db.env
    environment: [PASSED, "A=${FROM_FILE}", "B=${FROM_SHELL:-none}"]
    volumes: ["${PWD}/db.env:/db.env"]
    build: {context: ., args: [TOKEN]}
  extra: {image: db, profiles: [extra]}
''', 'included.yaml': 'services: {other: {image: db, command: [old]}}', '.env': 'FROM_FILE=old', 'db.env': 'C=old',
             'base.yaml': 'services: {base: {image: db, command: [old]}}'}
    for name, text in files.items():
        Path(name).write_text(text)
    chosen = {'COMPOSE_PROFILES': 'extra', 'FROM_SHELL': 'shell', 'PASSED': 'on'}
    new('db', f'--image=db={tiny()}', file='compose.yaml', env={**os.environ, **chosen, 'TOKEN': 'private'})

    expect('the variables', json.loads(Path('db/images.json').read_text())['inputs']['variables'],
           {**dict.fromkeys(chosen), 'COMPOSE_PROFILES': 'extra'})
    expect_text('another shell', make('db', 'update'), '(?s)values from images.json.*: COMPOSE_PROFILES.*is unchanged')
    environment = {**os.environ, **chosen, 'FROM_SHELL': 'other'}
    for name in ('.env', 'db.env'):
        Path(name).write_text(files[name].replace('old', 'new'))
    make('db', 'images', env=environment)
    expect('the values', [Path('db/.secrets', name).read_text() for name in ('FROM_SHELL', 'FROM_FILE', 'C')],
           ['other\n', 'new\n', 'new\n'])
    for name in ('included.yaml', 'base.yaml'):
        Path(name).write_text(files[name].replace('old', 'new'))
        expect_stale('has changed', env=environment)
    shutil.copytree('.', '../a clone', symlinks=True, ignore=shutil.ignore_patterns('cache', 'bin'))
    expect('a clone', make('../a clone/db', '-s', 'images', env=environment), '')

    Path('compose.override.yaml').write_text('services: {db: {command: [overridden]}}')
    expect_stale('the service db has changed', env=environment)
    expect('the override', entries('db')['db'], 'overridden')
    recipe = Path('db/images.json')
    recipe.write_text(recipe.read_text().replace('"override": true', '"override": false'))
    expect_text('no override', make('db', 'update'), 'compose.override.yaml is not merged')
    expect('no override', entries('db')['db'], 'new')
    Path('second.yaml').write_text('services: {db: {env_file: !reset null}}')
    expect_text('two files', new('two', '--compose=second.yaml', '--image=db=oci-archive:db.tar', file='compose.yaml'),
                'compose.override.yaml is not merged')
    expect('a key that is reset', 'C=' in entries('two')['db.environment'], False)


main([changed_images, changed_daemon, changed_services, data_of_docker, without_record, real_inputs])
