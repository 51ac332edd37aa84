"""A server reads a log that is not in the page cache only once. usage: cold_start.py [PROGRAM]"""
import contextlib
import os
import re
import tempfile
from pathlib import Path

from help_flow import raw
from support.checks import check, run, wait_until
from support.launcher import Ensemble


def main(program, _):
    # The usual temporary directory may be a tmpfs, whose pages are always cached.
    with tempfile.TemporaryDirectory(dir='/var/tmp') as directory, Ensemble(directory, program, 1) as ensemble:
        ensemble.start(1)
        wait_until('the server to serve', lambda: ensemble.mode(1))
        with contextlib.closing(raw.connect(ensemble.port(1))) as client:
            for _ in range(40):
                client.call(raw.SET_DATA, raw.sized(b'/') + raw.sized(b'x' * 500000) + raw.ANY_VERSION)
        ensemble.stop(1)
        log, = Path(ensemble.directory(1)).glob('version-2/log.*')
        with open(log, 'rb') as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        ensemble.start(1)
        wait_until('the server to serve', lambda: ensemble.mode(1))
        read = int(re.search(r'rchar: (\d+)', Path(f'/proc/{ensemble.running[1].pid}/io').read_text())[1])
        times = read / log.stat().st_size
        check(0.5 < times < 1.5, f'the server has read its log {times:.1f} times')
        print(f'ok: the server has read its log {times:.2f} times')


run(main)
