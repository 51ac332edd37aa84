"""Errors and notes for the user, and the other programs that the converter runs."""
from __future__ import annotations

import shutil
import subprocess
import sys

MANUAL = 'docs/your-system/containers.md'


class Refusal(Exception):
    """Each argument is one problem, with its remedy."""


def report(text: str) -> None:
    """Text from a Compose file or an image must not control the terminal."""
    print(''.join(it if it.isprintable() or it == '\n' else ascii(it)[1:-1] for it in text), file=sys.stderr,
          flush=True)


def note(text: str) -> None:
    report(f'note: {text}')


def need_tools(*tools: str) -> None:
    missing = [tool for tool in tools if shutil.which(tool) is None]
    if missing:
        raise Refusal(f'cannot unpack images without {" and ".join(missing)}; install that, for example with: '
                      f'apt-get install {" ".join(missing)}')


def capture(*words: str) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True)


def succeeds(*words: str) -> bool:
    return shutil.which(words[0]) is not None and capture(*words).returncode == 0


def last_error(done: subprocess.CompletedProcess[bytes]) -> str:
    lines = done.stderr.decode(errors='replace').strip().splitlines()
    return lines[-1] if lines else f'exit code {done.returncode}'
