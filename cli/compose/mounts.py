"""Decides for each mount whether it is on the simulated disk, shared between hosts, or a copy of the user's files."""
from __future__ import annotations

import os
import posixpath
import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from compose_file import Json
from messages import Refusal, note
from rootfs import PREFIXES, TESTS, has_commands

PLACEHOLDERS = {'.gitkeep', '.keep', '.gitignore'}  # which keep an empty folder in Git


@dataclass
class Mounts:
    disks: list[str] = field(default_factory=list)
    shares: dict[str, str] = field(default_factory=dict)  # the volume at each target
    copies: dict[str, Path] = field(default_factory=dict)  # the source of each target
    memory: list[str] = field(default_factory=list)
    unfilled: set[str] = field(default_factory=set)  # targets that must not get the files of the image
    fills: list[str] = field(default_factory=list)  # targets that get them: see contents.py

    def add_image_volumes(self, volumes: list[str]) -> None:
        taken = {*self.disks, *self.shares, *self.copies, *self.memory}
        disks = {*self.disks, *({clean(path) for path in volumes} - taken)}
        self.disks = sorted(path for path in disks if not is_provided(path))

    def has_commands(self) -> bool:
        for target, source in self.copies.items():
            if Path(TESTS).is_relative_to(target):
                found = has_commands(source.resolve(), os.path.relpath(TESTS, target))
            else:
                found = Path(target).is_relative_to(TESTS) and (
                    Path(target).name.startswith(PREFIXES) or has_commands(source.resolve(), '/'))
            if found:
                return True
        return False


def clean(path: str) -> str:
    return posixpath.normpath('/' + path.lstrip('/'))


def is_provided(path: str) -> bool:
    """The simulator gives each host its own folders there."""
    return path in ('/', '/tmp') or path.split('/')[1] in ('dev', 'proc', 'sys')


def has_files(source: str) -> bool:
    """A folder that the user may not read has the data of a container."""
    try:
        return bool(set(os.listdir(source)) - PLACEHOLDERS)
    except OSError:
        return os.path.isfile(source)


def is_copy(service: str, mount: Json) -> bool:
    """Docker creates a missing source as an empty folder, which serves as a volume."""
    if mount['type'] != 'bind':
        return False
    source = Path(mount['source'])
    real = Path(os.path.realpath(source))
    if source.suffix == '.sock' or source.is_socket():
        raise Refusal(f'service {service} mounts the socket {source}, but a world cannot reach your machine; leave '
                      f'the service out with --without {service}, or remove that mount')
    if real.parts[1:2] in ((), ('dev',), ('proc',), ('sys',)) or (
            source.exists() and not source.is_dir() and not source.is_file()):
        raise Refusal(f'service {service} mounts {source}, which cannot be copied into a world; leave the service '
                      f'out with --without {service}, or remove that mount')
    if not source.exists() and mount.get('read_only'):
        note(f'service {service} mounts {source}, which does not exist, so it gets an empty folder')
    if source.is_dir() and not os.access(source, os.R_OK):
        note(f'service {service} mounts {source}, which you may not read, so it gets an empty folder')
    return has_files(str(source))


def name_volume(source: str, names: dict[str, str]) -> str:
    if source not in names:
        name = 'v' + re.sub(r'[^\w-]', '-', source.rpartition('/')[2], flags=re.ASCII)[:24]
        name = name[1:] if name[1:2].isalnum() else name
        names[source] = name if name not in names.values() else f'{name}.{len(names)}'
    return names[source]


def plan(services: dict[str, Json]) -> dict[str, Mounts]:
    uses = Counter(mount.get('source') for service in services.values() for mount in service.get('volumes') or [])
    volumes: dict[str, str] = {}
    writable: Counter[str] = Counter()
    plans = {}
    for name, service in services.items():
        mounts = plans[name] = Mounts(memory=[clean(it.partition(':')[0]) for it in service.get('tmpfs') or []])
        for mount in service.get('volumes') or []:
            source, target = mount.get('source'), clean(mount['target'])
            # A volume whose driver binds a folder keeps its key `volume`, and Docker fills it.
            if (mount['type'] == 'bind' and 'volume' not in mount) or (mount.get('volume') or {}).get('nocopy'):
                mounts.unfilled.add(target)
            if mount['type'] == 'tmpfs':
                mounts.memory.append(target)
            elif is_copy(name, mount):
                mounts.copies[target] = Path(source)
                writable[source] += Path(source).is_dir() and not mount.get('read_only')
            elif source and uses[source] > 1:
                mounts.shares[target] = name_volume(source, volumes)
            else:
                mounts.disks.append(target)
        for target in filter(is_provided, [*mounts.shares, *mounts.copies]):
            raise Refusal(f'service {name} has a mount at {target}, which the simulator provides; choose another path')
        for target in filter(is_provided, mounts.disks):
            note(f'service {name}: the volume at {target} is left out, so it gets no disk faults')
    if volumes:
        note(f'these volumes are shared, so disk faults and power losses spare them: {", ".join(volumes.values())}')
    for source in (source for source, count in writable.items() if count > 0):
        note(f'{source} is not empty, so each service gets a private copy without disk faults; if it is for data, '
             'empty it or use a named volume')
    return plans
