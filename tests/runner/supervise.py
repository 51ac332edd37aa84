"""Runs the command of one test. ctest calls it for every test. usage: supervise.py RECORD COMMAND...

The output goes to RECORD.log, and the wall and CPU seconds to RECORD.time. The test gets a range of ports that no other
test has, and processes that outlive it are killed.

A test that cannot run exits with 77. A test that leaves out a part prints a line that begins with "skipped: ". Both
count as skipped, or as failed if the environment variable CI is set.
"""
import ctypes
import os
import re
import resource
import signal
import socket
import sys
import time

SKIPPED = 77
# Below the ports that Linux assigns by itself.
FIRST_PORT, LAST_PORT, PORTS_PER_TEST = 10000, 32000, 1000
PR_SET_CHILD_SUBREAPER = 36


def reserve_ports(holder: socket.socket) -> str:
    """The reservation is an abstract socket name, so other checkouts see it too, and it ends with this process."""
    while True:
        for first in range(FIRST_PORT, LAST_PORT, PORTS_PER_TEST):
            try:
                holder.bind(f"\0terrarium-test-ports-{first}")
            except OSError:
                continue
            return f"{first}..{first + PORTS_PER_TEST - 1}"
        time.sleep(0.1)


def children() -> list[int]:
    found = []
    for name in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{name}/stat", "rb") as file:
                parent = int(file.read().rpartition(b")")[2].split()[1])
        except (OSError, IndexError):
            continue  # it has exited
        if parent == os.getpid():
            found.append(int(name))
    return found


def run(command: list[str], environment: dict[str, str], log: str) -> int:
    """Returns the exit code as a shell reports it."""
    # Servers that detach from the test become children of this process, which can then count and end them.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.signal(signal.SIGINT, lambda *_: None)  # Ctrl-C ends the test, and this process cleans up
    try:
        test = os.posix_spawnp(command[0], command, environment, file_actions=[
            (os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
            (os.POSIX_SPAWN_OPEN, 1, log, os.O_WRONLY | os.O_APPEND, 0),
            (os.POSIX_SPAWN_DUP2, 1, 2)], setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))  # Python ignores these two
    except OSError as error:
        with open(log, "a", encoding="utf-8") as file:
            print(f"cannot start {command[0]}: {error.strerror}", file=file)
        return 127
    ended = status = 0
    while ended != test:
        ended, status = os.wait()
    while orphans := children():
        for orphan in orphans:
            os.kill(orphan, signal.SIGKILL)
            os.waitpid(orphan, 0)
    code = os.waitstatus_to_exitcode(status)
    return code if code >= 0 else 128 - code


def main(record: str, command: list[str]) -> int:
    os.makedirs(os.path.dirname(record), exist_ok=True)
    with socket.socket(socket.AF_UNIX) as holder, open(record + ".log", "w+b") as log:
        # libcheck's limits only guard against hangs, so they are generous.
        environment = {"CK_TIMEOUT_MULTIPLIER": "5", **os.environ, "LC_ALL": "C.UTF-8",
                       "TERRARIUM_TEST_PORTS": reserve_ports(holder)}
        environment.pop("TERRARIUM", None)  # the scripts of bin/ would run that program instead of this build
        began = time.monotonic()
        code = run(command, environment, log.name)
        used = resource.getrusage(resource.RUSAGE_CHILDREN)
        with open(record + ".time", "w", encoding="ascii") as file:
            print(f"{time.monotonic() - began:.1f} {used.ru_utime + used.ru_stime:.1f}", file=file)
        output = log.read()
        ending = b""
        if code == 0 and (parts := re.findall(rb"^skipped: .*\n?", output, re.M)):
            code, ending = SKIPPED, b"".join(dict.fromkeys(parts))  # the runner shows the last line as the reason
        if code == SKIPPED and os.environ.get("CI"):
            code, ending = 1, ending + b"CI is set, so a test that cannot run counts as failed.\n"
        log.write(ending)
    sys.stdout.buffer.write(output + ending)
    return code


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1], sys.argv[2:]))
