#!/usr/bin/env python3
"""Tests that `sim run --live` survives more requests than a pipe holds, and ends on SIGTERM. usage: burst.py PROGRAM"""
import os
import signal
import subprocess
import sys
from pathlib import Path

from support.checks import PATIENCE_S, check, expect, run


def start(program, directory, ending):
    file = Path(directory, 'burst.scn')
    file.write_text('cluster zookeeper voters=1\nclient c1 timeout=30s\nwhen connected c1\n'
                    f'at +0s c1 create /n$n bytes=4096 times=300 as load1\n{ending}\n')
    return subprocess.Popen([program, 'sim', 'run', '--live', file], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                            text=True, env={**os.environ, 'TMPDIR': directory})


def finish(process):
    try:
        return process.communicate(timeout=PATIENCE_S)[0]
    finally:
        process.kill()


def main(program, directory):
    process = start(program, directory, 'within 100s expect load1 is acknowledged')
    output = finish(process)
    if 'namespaces' in output or '/dev/net/tun' in output:
        print(f'cannot run here: {output}')
        sys.exit(77)
    check(process.returncode == 0, output[-2000:])

    process = start(program, directory, 'run 1000s')
    check(any('load1' in line for line in process.stdout), 'the burst has not begun')
    for child in Path(f'/proc/{process.pid}/task/{process.pid}/children').read_text().split():
        os.kill(int(child), signal.SIGSTOP)
    process.terminate()
    finish(process)
    check(process.returncode in (-signal.SIGTERM, 128 + signal.SIGTERM), f'exit code {process.returncode}')
    expect('the files that are left', os.listdir(directory), ['burst.scn'])


run(main)
