"""Stalls or slows down the disk of a server, with tests/live/clients/stall_disk.c. Its files are in the directory `top`."""
import contextlib
import os
import subprocess
from collections.abc import Iterator

from .checks import ROOT


def build_library(top: str) -> None:
    subprocess.run(['cc', '-Wall', '-Wextra', '-O1', '-shared', '-fPIC', '-o', top + '/stall.so',
                    ROOT + '/tests/live/clients/stall_disk.c'], check=True)


def slow_fsyncs_prefix(top: str, fsync_ms: int) -> list[str]:
    """The words before a server's command with which `stalled` delays each fsync, instead of blocking all writes."""
    return ['env', f'LD_PRELOAD={top}/stall.so', f'STALL_CONTROL={top}/stall', f'STALL_MS={fsync_ms}']


@contextlib.contextmanager
def stalled(top: str, path: str) -> Iterator[None]:
    with open(top + '/stall', 'w', encoding='utf-8') as file:
        file.write(path)
    try:
        yield
    finally:
        os.remove(top + '/stall')
