"""The cache of unpacked images. The folder sha256-HEX is the root of the image whose configuration has that digest."""
from __future__ import annotations

import fcntl
import functools
import json
import os
import subprocess
import sys
import time
from pathlib import Path

from compose_file import Json
from messages import Refusal, capture, last_error, need_tools, note, report, succeeds

SKOPEO = ['skopeo', '--override-os', 'linux', '--override-arch', 'amd64']
ALL_USERS = ['unshare', '--map-auto', '--map-root-user']
ONE_USER = ['unshare', '--map-root-user']
PROGRESS_EVERY_S = 5


def folder() -> Path:
    base = os.environ.get('XDG_CACHE_HOME', '')
    return (Path(base) if os.path.isabs(base) else Path.home() / '.cache') / 'terrarium/images'


def root(digest: str) -> Path:
    return folder() / digest.replace(':', '-')


def make_folder() -> None:
    """Images have set-user-ID programs, which other users of this machine must not reach."""
    folder().mkdir(mode=0o700, parents=True, exist_ok=True)


def recall_config(engine_id: str) -> bytes | None:
    """An engine shows the raw configuration only as a part of the whole image, which takes long to read."""
    try:
        return (folder() / f'id-{engine_id}.json').read_bytes()
    except FileNotFoundError:
        return None


def remember_config(engine_id: str, config: bytes) -> None:
    make_folder()
    temporary = folder() / f'id-{engine_id}.{os.getpid()}'
    temporary.write_bytes(config)
    temporary.replace(temporary.with_suffix('.json'))


@functools.cache
def namespace() -> list[str]:
    if os.geteuid() == 0:
        return []
    for command in (ALL_USERS, ONE_USER):
        if succeeds(*command, 'true'):
            return command
    raise Refusal('cannot create a user namespace with `unshare --map-root-user`; allow that as '
                  'docs/your-system/applications.md describes, or run this as root')


def rootfs_command(*words: object) -> list[str]:
    return [*namespace(), sys.executable, '-BI', str(Path(__file__).with_name('rootfs.py')), *map(str, words)]


def run_rootfs(*words: object) -> bytes:
    done = capture(*rootfs_command(*words))
    if done.returncode != 0:
        raise Refusal(f'cannot {words[0]} {words[1]}: {last_error(done)}')
    return done.stdout


def describe(digest: str) -> Json:
    facts: Json = json.loads(run_rootfs('describe', root(digest)))
    return facts


def run_step(what: str, command: list[str], lock: int) -> None:
    """The step inherits the lock, so nothing removes its files if it outlives this process."""
    report(f'{what} ...')
    began = time.monotonic()
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=sys.stderr, pass_fds=[lock]) as process:
        while process.returncode is None:
            try:
                process.wait(PROGRESS_EVERY_S)
            except subprocess.TimeoutExpired:
                report(f'{what} ... {time.monotonic() - began:.0f} s')
    if process.returncode != 0:
        raise Refusal(f'{what} has failed with the error above; the cache in {folder()} is unchanged')


def fill(name: str, source: str, digest: str, config: bytes, lock: int) -> None:
    layout = folder() / 'partial/layout'
    run_step(f'{name}: copying', [*SKOPEO, 'copy', '--remove-signatures', '--dest-compress-format=gzip',
                                  '--dest-compress-level=1', source, f'oci:{layout}:image'], lock)
    copied = capture(*SKOPEO, 'inspect', '--config', '--raw', f'oci:{layout}:image')
    if copied.returncode != 0 or json.loads(copied.stdout)['rootfs'] != json.loads(config)['rootfs']:
        raise Refusal(f'{name}: the image has changed while it was copied; try again')
    options = ['--rootless'] if namespace() == ONE_USER else []
    if options:
        note(f'all files of {name} will belong to one user, so an entrypoint that changes its user fails. To avoid '
             f'that, install uidmap, get a range in /etc/subuid and /etc/subgid, and delete {root(digest)}')
    root(digest).with_suffix('.json').write_bytes(config)
    run_step(f'{name}: unpacking', rootfs_command('unpack', layout, root(digest), *options), lock)


def add(name: str, source: str, digest: str, config: bytes) -> None:
    if root(digest).is_dir():
        return
    need_tools('skopeo', 'umoci')
    if ':' in str(folder()):
        raise Refusal(f'skopeo cannot write to {folder()}; set XDG_CACHE_HOME to a path without a colon')
    make_folder()
    partial = folder() / 'partial'
    with open(folder() / 'lock', 'w') as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            report(f'{name}: waiting for another process that unpacks an image ...')
            fcntl.flock(lock, fcntl.LOCK_EX)
        if partial.exists():
            run_rootfs('remove', partial)
        if not root(digest).is_dir():
            partial.mkdir()
            try:
                fill(name, source, digest, config, lock.fileno())
            finally:
                capture(*rootfs_command('remove', partial))
