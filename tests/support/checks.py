"""Assertions and the main function of the Python tests. Each folder that uses this package has a link to it, named `support`.

`check`, `expect` and `wait_until` end the test. `complain` and `verify` record a failure and let the test continue; `finish` and
`run` then exit with code 1.
"""
import os
import re
import shlex
import sys
import tempfile
import time
import traceback
from collections.abc import Callable, Iterable
from pathlib import Path
from subprocess import CompletedProcess
from typing import NoReturn, TypeVar

ROOT = str(Path(__file__).resolve().parents[2])
PATIENCE_S = 120  # the deadline for everything that must happen; a correct server needs far less
Result = TypeVar('Result')
failures: list[str] = []


class Failure(Exception):
    pass


def check(good: object, what: str) -> None:
    if not good:
        raise Failure(what)


def expect(what: str, found: object, wanted: object = True) -> None:
    if found != wanted:
        raise Failure(f'{what}: expected {wanted!r}, found {found!r}')


def expect_text(what: str, text: str, pattern: str) -> None:
    check(re.search(pattern, text), f'{what}: expected {pattern!r} in {text!r}')


def wait_until(what: str, condition: Callable[[], Result | None], seconds: float = PATIENCE_S) -> Result:
    """Waits until `condition` returns something true, and returns that."""
    end = time.monotonic() + seconds
    pause = 0.02
    while not (result := condition()):
        check(time.monotonic() <= end, f'timed out after {seconds} s: {what}')
        time.sleep(pause)
        pause = min(pause * 1.2, 0.25)  # many conditions start a process, which must not starve the servers
    return result


def complain(*what: object) -> None:
    failures.append(' '.join(map(str, what)))
    print(failures[-1][:4500], flush=True)


def verify(good: object, *what: object) -> None:
    if not good:
        complain(f'line {sys._getframe(1).f_lineno}:', *what)


def verify_run(name: str, good: object, done: 'CompletedProcess[str]') -> None:
    """Like `verify`, but reports the command, the exit code and the output of `done`."""
    if not good:
        complain(f'{name}: exit {done.returncode}: {shlex.join(done.args)}\n{done.stdout[-2500:]}{done.stderr[-1500:]}')


def cpu_seconds() -> float:
    """Includes the child processes that have ended."""
    return sum(os.times()[:4])


def run_checks(checks: Iterable[Callable[..., object]], *arguments: object) -> None:
    """Calls each function with `arguments`. One that fails does not hide the others."""
    failed = []
    for one in checks:
        before = cpu_seconds()
        try:
            one(*arguments)
            print(f'ok     {one.__name__} ({cpu_seconds() - before:.1f} CPU seconds)', flush=True)
        except (Failure, OSError, ValueError) as error:
            failed.append(one.__name__)
            print(f'FAILED {one.__name__}: {error!r}', flush=True)
    check(not failed, ', '.join(failed))


def cannot_run(what: str, package: str = '') -> NoReturn:
    """Without a Debian package, `what` comes from requirements.txt."""
    remedy = f'Debian: apt-get install {package}' if package else './dev packages installs it'
    print(f'cannot run here: {what} is missing ({remedy})')
    sys.exit(77)


def finish() -> NoReturn:
    if failures:
        print(f'FAILED: {len(failures)} of the checks above')
    sys.exit(1 if failures else 0)


def run(main: Callable[[str, str], object]) -> NoReturn:
    """Runs main(program, directory) with a new directory. After an exception, it prints the end of each log there."""
    program = sys.argv[1] if len(sys.argv) > 1 else os.environ.get('TERRARIUM', ROOT + '/build/terrarium-server')
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory:
        try:
            main(os.path.abspath(program), directory)
        except Exception as error:
            for log in sorted(Path(directory).rglob('*.out')):
                lines = log.read_text(encoding='utf-8', errors='replace').splitlines()
                print(f'== {log.relative_to(directory)}', *lines[-20:], sep='\n')
            # The reason comes last, because the test runner shows only the end of the output.
            print('FAILED:', error if isinstance(error, Failure) else traceback.format_exc())
            sys.exit(1)
    finish()
