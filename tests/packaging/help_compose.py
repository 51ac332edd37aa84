"""The ensemble of packaging/compose.yaml, in real containers."""
import json
from pathlib import Path
from typing import Any

from help_clients import mode_at
from support import podman
from support.checks import ROOT, wait_until

SERVERS = (1, 2, 3)


def container(server: int) -> str:
    return f'terrarium-zoo{server}-1'


def host(server: int) -> str:
    """Its published port."""
    return f'127.0.0.1:{2180 + server}'


HOSTS = ','.join(map(host, SERVERS))


def make_project(work: Path, overrides: dict[int, dict[str, Any]] | None = None) -> podman.Compose:
    files = [Path(ROOT, 'packaging/compose.yaml')]
    if overrides:
        files.append(work / 'override.json')
        files[-1].write_text(json.dumps({'services': {f'zoo{server}': keys for server, keys in overrides.items()}}))
    return podman.Compose(work, *files)


def mode(server: int) -> str | None:
    address = podman.address(container(server))
    return mode_at(address) if address else None


def wait_for_leader() -> int:
    """Waits until all servers serve."""
    def find() -> int | None:
        modes = {server: mode(server) for server in SERVERS}
        leaders = [server for server in SERVERS if modes[server] == 'leader']
        return leaders[0] if len(leaders) == 1 and all(modes.values()) else None
    return wait_until('three servers to serve', find)


def up(project: podman.Compose) -> int:
    project.call('up', '--detach', '--no-build')
    return wait_for_leader()
