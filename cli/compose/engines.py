"""Gets local images from the user's own engine, whose client knows its socket, its version and its storage.

Only an engine that has answered can lack an image. After any other failure, another source could replace the user's
build with an older or a foreign image of the same name.
"""
from __future__ import annotations

import json
import os
import re
import shutil
from dataclasses import dataclass

from messages import Refusal, capture, last_error, report

ENGINES = ('docker', 'podman')
DEFAULT_SOCKET = '/var/run/docker.sock'
LACKS_IMAGE = re.compile(rb'no such image|image not known', re.IGNORECASE)


@dataclass
class Local:
    engine: str
    id: str  # hexadecimal; with containerd's store, it is not the digest of the configuration
    is_oci: bool  # Podman would rewrite its configuration for Docker's format

    def save(self, name: str, file: str) -> str:
        """Returns the source for skopeo. A name without a tag would select all of its tags, so this uses the id."""
        transport = 'oci-archive' if self.is_oci else 'docker-archive'
        report(f'{name}: reading it from {self.engine} ...')
        done = capture(self.engine, 'save', *([f'--format={transport}'] if self.is_oci else []), '-o', file, self.id)
        if done.returncode != 0:
            raise Refusal(f'{self.engine} has the image {name}, but cannot save it: {last_error(done)}')
        return f'{transport}:{file}'


def has_signs_of_daemon() -> bool:
    return bool(os.environ.get('DOCKER_HOST') or os.path.exists(DEFAULT_SOCKET) or shutil.which('dockerd'))


def is_only_client() -> bool:
    """Some machines have Docker's client without any daemon. Docker Desktop has another endpoint, even if stopped."""
    done = capture('docker', 'context', 'inspect', '--format={{.Endpoints.docker.Host}}')
    return done.stdout.strip() == f'unix://{DEFAULT_SOCKET}'.encode() and not has_signs_of_daemon()


def ask(engine: str, name: str) -> Local | None:
    done = capture(engine, 'image', 'inspect', '--', name)
    if done.returncode != 0:
        if LACKS_IMAGE.search(done.stderr) or (engine == 'docker' and is_only_client()):
            return None
        raise Refusal(f'cannot ask {engine} for the image {name}: {last_error(done)}')
    try:
        image = json.loads(done.stdout)[0]
        found = re.fullmatch('(?:sha256:)?([0-9a-f]{64})', image['Id'])
    except (ValueError, LookupError, TypeError):
        found = None
    if found is None:
        raise Refusal(f'cannot ask {engine} for the image {name}: `{engine} image inspect` has printed no id')
    return Local(engine, found[1], '.oci.' in image.get('ManifestType', ''))


def installed() -> list[str]:
    return [engine for engine in ENGINES if shutil.which(engine)]


def find(name: str) -> Local | None:
    """None if no engine of this machine has the image."""
    if not installed() and has_signs_of_daemon():
        raise Refusal(f'cannot ask Docker for the image {name}, because the command `docker` is not installed')
    for engine in installed():
        local = ask(engine, name)
        if local is not None:
            return local
    return None
