"""Runs a test of containers in namespaces and control groups of its own, so that it leaves nothing on the machine.

Inside, the only network is loopback. /run is empty, and /sys/fs/cgroup shows only the test's groups. When the test's
main function ends, the kernel ends all of its processes and removes its mounts and networks. It needs root.
"""
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

from .checks import PATIENCE_S, Failure, cannot_run, wait_until

CGROUPS = Path('/sys/fs/cgroup')
WORK = 'TERRARIUM_SANDBOX'  # set inside, to the test's directory
type Word = str | int | Path


def attempt(*words: Word, feed: str | None = None, seconds: float = PATIENCE_S) -> subprocess.CompletedProcess[str]:
    return subprocess.run([str(word) for word in words], input=feed or '', capture_output=True, text=True,
                          timeout=seconds)


def call(*words: Word, feed: str | None = None, seconds: float = PATIENCE_S) -> str:
    """Returns the output of a command that must succeed."""
    done = attempt(*words, feed=feed, seconds=seconds)
    if done.returncode != 0:
        raise Failure(f'{" ".join(done.args)}: exit {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}')
    return done.stdout.strip()


def start(log: Path, *words: Word) -> subprocess.Popen[bytes]:
    """Starts a daemon. If `log` is NAME.out in the test's directory, its end is printed after a failure."""
    with log.open('ab') as file:
        return subprocess.Popen([str(word) for word in words], stdin=subprocess.DEVNULL, stdout=file, stderr=file)


def cover_directory(path: Path | str) -> None:
    call('mount', '-t', 'tmpfs', '-o', 'mode=755', 'tmpfs', path)


def cover_file(path: Path | str, text: str) -> None:
    """Inside the sandbox, the file has this text, and writes do not reach the real one."""
    with tempfile.NamedTemporaryFile('w', dir=os.environ[WORK], delete=False) as file:
        file.write(text)
    os.chmod(file.name, 0o644)
    call('mount', '--bind', file.name, path)


def hierarchies() -> dict[str, Path]:
    """For the controllers of each hierarchy, the parent of the test's group. Version 2 has the key ''."""
    if (CGROUPS / 'cgroup.controllers').exists():
        return {'': CGROUPS}  # a group that has processes cannot pass its controllers on
    found = {}
    for line in Path('/proc/self/cgroup').read_text().splitlines():
        _, controllers, path = line.split(':', 2)
        if controllers:
            found[controllers] = CGROUPS / controllers.removeprefix('name=') / path.lstrip('/')
    return found


def make_group(group: Path) -> None:
    group.mkdir()
    for name in ('cpuset.cpus', 'cpuset.mems'):  # in version 1, a new group has none
        if (group / name).exists() and (group.parent / name).exists():
            (group / name).write_text((group.parent / name).read_text())


def remove_group(group: Path) -> bool:
    try:
        for directory, _, _ in group.walk(top_down=False):
            directory.rmdir()
    except OSError:
        return False  # a process is still exiting
    return True


def mount_groups() -> None:
    names = list(hierarchies())
    call('umount', '--recursive', '--lazy', CGROUPS)
    if names == ['']:
        call('mount', '-t', 'cgroup2', 'cgroup2', CGROUPS)
        (CGROUPS / 'test').mkdir()
        for process in (CGROUPS / 'cgroup.procs').read_text().split():
            (CGROUPS / 'test/cgroup.procs').write_text(process)
        for controller in (CGROUPS / 'cgroup.controllers').read_text().split():
            (CGROUPS / 'cgroup.subtree_control').write_text('+' + controller)
        return
    cover_directory(CGROUPS)
    for name in names:
        directory = CGROUPS / name.removeprefix('name=')
        directory.mkdir()
        call('mount', '-t', 'cgroup', '-o', f'none,{name}' if name.startswith('name=') else name, 'cgroup', directory)


def run_inside(main: Callable[[Path], object], work: Path) -> NoReturn:
    try:
        mount_groups()
        cover_file('/etc/resolv.conf', 'nameserver 127.0.0.1\n')
        for directory in ('/run', '/dev/shm'):
            cover_directory(directory)
        call('ip', 'link', 'set', 'lo', 'up')
        main(work)
    except Exception as error:
        for log in sorted(work.glob('*.out')):
            print(f'== {log.name}', *log.read_text(errors='replace').splitlines()[-15:], sep='\n')
        print('FAILED:', error if isinstance(error, Failure) else traceback.format_exc(), flush=True)
        os._exit(1)  # the threads of clients must not delay the end
    sys.stdout.flush()
    os._exit(0)


def need(programs: dict[str, str]) -> None:
    """Ends the test as skipped without root, or without one of the programs. The values are Debian's packages."""
    if os.geteuid() != 0:
        print('cannot run here: it needs root')
        sys.exit(77)
    for program, package in programs.items():
        if not shutil.which(program):
            cannot_run(program, package)


def is_inside() -> bool:
    return WORK in os.environ


def run(main: Callable[[Path], object]) -> NoReturn:
    """Runs this script again in a sandbox, and there calls main(directory)."""
    if is_inside():
        run_inside(main, Path(os.environ[WORK]))
    need({'catatonit': 'catatonit', 'ip': 'iproute2'})
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    groups = [parent / f'terrarium-test-{os.getpid()}' for parent in hierarchies().values()]
    # Only the first process inside joins the groups, and the root of its namespace is the group that it is in.
    join = 'while [ "$1" != -- ]; do echo 0 >"$1/cgroup.procs"; shift; done; shift; exec unshare --cgroup "$@"'
    command = ['unshare', '--net', '--mount', '--uts', '--ipc', '--pid', '--fork', '--mount-proc', '--kill-child',
               'sh', '-ec', join, 'sh', *groups, '--', 'catatonit', '--', sys.executable, '-u', *sys.argv]
    with tempfile.TemporaryDirectory(prefix='terrarium-', dir='/var/tmp') as work:
        os.chmod(work, 0o755)
        try:
            for group in groups:
                make_group(group)
            sys.exit(subprocess.run(command, env={**os.environ, WORK: work}).returncode)
        finally:
            wait_until('the removal of the control groups', lambda: all([remove_group(group) for group in groups]))
