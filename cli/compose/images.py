"""Finds images with skopeo, and puts them into the cache."""
from __future__ import annotations

import hashlib
import json
import os
import shutil
import subprocess
from dataclasses import dataclass

import cache
from compose_file import Json
from messages import Refusal, capture, last_error, need_tools

FILE_TRANSPORTS = ('oci', 'oci-archive', 'docker-archive', 'dir')
OTHER_TRANSPORTS = ('docker', 'docker-daemon', 'containers-storage')
REGISTRY = 'docker://'


@dataclass
class Request:
    name: str
    source: str | None = None  # from --image
    local: bool = False  # a registry would have a stranger's image of this name
    digest: str | None = None  # the only acceptable one
    pulled: bool = False  # it came from a registry


@dataclass
class Image:
    name: str
    digest: str
    config: Json  # such as Env and Cmd
    facts: Json  # from rootfs.py
    pulled: bool


def name_of(project: str, name: str, service: Json) -> str:
    return str(service.get('image') or f'{project}-{name}')


def move_source(source: str, old_folder: str, new_folder: str) -> str:
    """Makes a relative path in a source relative to another folder."""
    transport, _, rest = source.partition(':')
    path, colon, tag = rest.partition(':')
    if transport not in FILE_TRANSPORTS or os.path.isabs(path):
        return source
    return f'{transport}:{os.path.relpath(os.path.join(old_folder, path), new_folder)}{colon}{tag}'


def sources_of(request: Request) -> list[str]:
    if request.source is not None:
        return [request.source]
    name, at, digest = request.name.partition('@')
    tagged = ':' in name.rpartition('/')[2]
    if at:  # skopeo refuses a tag together with a digest
        name = f'{name.rpartition(":")[0] if tagged else name}@{digest}'
    elif not tagged:
        name += ':latest'
    return [f'docker-daemon:{name}', f'containers-storage:{name}', *([] if request.local else [f'docker://{name}'])]


def inspect(source: str) -> tuple[str, subprocess.CompletedProcess[bytes]]:
    done = capture(*cache.SKOPEO, 'inspect', '--config', '--raw', source)
    return 'sha256:' + hashlib.sha256(done.stdout).hexdigest(), done


def is_in_docker(request: Request) -> bool:
    """skopeo reads a whole image from the daemon, but most daemons use the digest as its id."""
    return request.source is None and shutil.which('docker') is not None and capture(
        'docker', 'image', 'inspect', '--format={{.Id}}', '--', request.name).stdout.strip().decode() == request.digest


def find_local_digest(request: Request) -> str | None:
    """The digest that the image has now on this machine. No registry is contacted."""
    if is_in_docker(request):
        return request.digest
    for source in sources_of(request) if shutil.which('skopeo') else []:
        if not source.startswith(REGISTRY):
            digest, done = inspect(source)
            if done.returncode == 0:
                return digest
    return None


def find(request: Request) -> tuple[str, str, bytes]:
    """Returns the source, the digest and the configuration. Only the raw configuration has the health check."""
    need_tools('skopeo', 'umoci')
    failures = ''
    remedy = (f'build or pull it, or name its source, as in --image {request.name}=docker-archive:FILE for a file '
              'from `docker save`')
    for source in sources_of(request):
        digest, done = inspect(source)
        if done.returncode != 0:
            failures += f'\n  {source}: {last_error(done)}'
        elif request.digest in (None, digest):
            return source, digest, done.stdout
        else:
            failures += f'\n  {source}: this is {digest}, but the project uses {request.digest}'
            remedy = 'run `make update` to test the image that you have, or get the one that the project uses'
    raise Refusal(f'cannot find the image {request.name}; {remedy}{failures}')


def fetch(request: Request) -> Image:
    source, digest, raw = find(request)
    config = json.loads(raw)
    platform = f'{config.get("os")}/{config.get("architecture")}'
    if platform != 'linux/amd64':
        raise Refusal(f'the image {request.name} is for {platform}, but the simulator runs only linux/amd64; '
                      'build or pull it with --platform linux/amd64')
    cache.add(request.name, source, digest, raw)
    return Image(request.name, digest, config.get('config') or {}, cache.describe(digest), source.startswith(REGISTRY))


def load_all(requests: list[Request]) -> dict[str, Image]:
    """Reports all missing images at once."""
    need_tools('skopeo', 'umoci')
    images = {}
    problems: list[str] = []
    for request in requests:
        try:
            images[request.name] = fetch(request)
        except Refusal as refusal:
            problems += refusal.args
    if problems:
        raise Refusal(*dict.fromkeys(problems))
    return images
