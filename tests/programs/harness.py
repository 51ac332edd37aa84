"""Shared by the tests of unmodified programs. Their usage is: PROGRAM [CHECK...] [--without CHECK...]"""
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from support.checks import ROOT, Failure, run_checks

PROGRAM = os.path.realpath(sys.argv[1])
HERE = Path(ROOT, 'tests/programs')
LONG = 'TERRARIUM_LONG' in os.environ
PYTHON = sys.executable
DEBIAN_PYTHON = '/usr/bin/python3'
JAVA = 'java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData'


def execute(*words, code=0, **options):
    """Returns both outputs of a command, which must exit with `code`, or with one of a tuple of codes."""
    words = [str(word) for word in words]
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors='replace',
                          **options)
    if done.returncode not in (code if isinstance(code, tuple) else (code,)):
        raise Failure(f'exit {done.returncode} instead of {code}: {shlex.join(words)}\n{done.stdout[-3000:]}')
    return done.stdout


def sim(command, *words, **options):
    """Most of these scenarios only drive a program, and test nothing themselves, so they run with --no-strict.

    A test of the evidence passes --strict, which comes later and therefore wins, or expects exit code 2.
    """
    explores = command in ('run', 'fuzz', 'explore', 'check') and options.get('code') != 2
    output = execute(PROGRAM, 'sim', command, *(['--no-strict'] if explores else []), *words, **options)
    # A slow calibration reports its progress on stderr, which would become a part of a printed world.
    return re.sub(r'(?m)^calibrating: .*\n', '', output)


def objects(output):
    return [json.loads(line) for line in output.splitlines() if line.startswith('{')]


def play(lines, command, *words, code=0, clients=1):
    """Runs the scenario `lines` with one server, and clients that run `command`."""
    header = 'cluster zookeeper voters=1\n' + ''.join(f'client c{i + 1} program=app\n' for i in range(clients))
    Path('test.scn').write_text(header + lines + '\n')
    return sim('run', 'test.scn', '--program', 'app=' + command, *words, code=code)


def printed(output):
    """The lines of the programs in a timeline."""
    return re.findall(r'^ *[\d.]+ +\w+ +prints: (.*)$', output, re.MULTILINE)


def script(text):
    """The command for a Python program."""
    Path('app.py').write_text(text)
    return f'{PYTHON} -IS app.py {{name}} {{data}}'


def unpack(package):
    """Installing the package would start its server."""
    execute('apt-get', '-qq', 'download', package)
    execute('dpkg', '-x', *Path().glob(f'{package}_*.deb'), package)
    return Path(package).resolve()


def main(checks):
    known = [check.__name__ for check in checks]
    named, _, omitted = (part.split() for part in ' '.join(sys.argv[2:]).partition('--without'))
    chosen = [check for check in checks if check.__name__ in (named or known) and check.__name__ not in omitted]
    if not chosen or not {*named, *omitted} <= set(known):
        sys.exit(f'expected some of: {" ".join(known)}')
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        try:
            run_checks(chosen)
        except Failure as error:
            sys.exit(f'FAILED: {error}')
