"""Reads a Compose file with Docker Compose, and refuses the keys that the simulator cannot honour."""
from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from typing import Any

from messages import MANUAL, Refusal, capture, report

Json = dict[str, Any]

CONVERTED = {'image', 'entrypoint', 'command', 'environment', 'env_file', 'working_dir', 'user', 'group_add',
             'hostname', 'container_name', 'networks', 'volumes', 'depends_on', 'healthcheck', 'post_start',
             'restart', 'labels', 'annotations'}
IGNORED = {'ports', 'expose', 'init', 'platform', 'pull_policy', 'build', 'develop', 'logging', 'profiles', 'tmpfs'}
NETWORK_KEYS = {'aliases', 'ipv4_address'}
HOOK_KEYS = {'command', 'user'}


def find_compose() -> list[str]:
    for command in (['docker', 'compose'], ['docker-compose']):
        if shutil.which(command[0]) is not None:
            done = capture(*command, 'version', '--short')
            if done.returncode == 0 and not done.stdout.startswith(b'1.'):
                return command
    raise Refusal('cannot find Docker Compose 2 or later, as `docker compose` or `docker-compose`; install it from '
                  "Docker's packages or from conda-forge. It needs no Docker daemon for this")


def unknown_keys(part: Json, known: set[str]) -> list[str]:
    return sorted(key for key, value in part.items() if key not in known and not key.startswith('x-')
                  and value is not None)


def unsupported_keys(service: Json) -> Iterator[str]:
    yield from unknown_keys(service, CONVERTED | IGNORED)
    for network in (service.get('networks') or {}).values():
        yield from (f'networks.{key}' for key in unknown_keys(network or {}, NETWORK_KEYS))
    for hook in service.get('post_start') or []:
        yield from (f'post_start.{key}' for key in unknown_keys(hook, HOOK_KEYS))
    for mount in service.get('volumes') or []:
        if mount['type'] not in ('bind', 'volume', 'tmpfs'):
            yield f'volumes.type: {mount["type"]}'
        yield from (f'volumes.volume.{key}' for key in ('subpath', 'nocopy') if (mount.get('volume') or {}).get(key))


def find_problems(model: Json) -> Iterator[str]:
    remedy = f'if the test does not need it, remove it from a copy of the file ({MANUAL})'
    services = model.get('services') or {}
    if not services:
        yield 'the Compose file has no service; if all have profiles, select one with COMPOSE_PROFILES'
    for name, service in services.items():
        for key in unsupported_keys(service):
            yield f'service {name}: the key "{key}" is not supported; {remedy}'
    for name, volume in (model.get('volumes') or {}).items():
        if (volume or {}).get('driver_opts'):
            yield f'volume {name}: the key "driver_opts" is not supported; {remedy}'
    networks = sorted({name for service in services.values() for name in service.get('networks') or {}})
    if len(networks) > 1:
        yield f'the services use several networks ({", ".join(networks)}), but a world has one; put them all on one'


def read(files: list[str]) -> Json:
    """Returns the merged files in Compose's canonical form, with variables replaced and paths absolute."""
    done = capture(*find_compose(), *(f'--file={file}' for file in files), 'config', '--format', 'json')
    errors = done.stderr.decode(errors='replace').strip()
    if done.returncode != 0:
        raise Refusal(f'Docker Compose cannot read {", ".join(files)}:\n{errors}')
    if errors:
        report(errors)
    # The output is itself a Compose file, so each dollar sign is doubled.
    model: Json = json.loads(done.stdout.replace(b'$$', b'$'))
    problems = list(find_problems(model))
    if problems:
        raise Refusal(*problems)
    return model
