"""Runs a command with a limit on the CPU time of all its processes, so that other load does not shorten the run."""
import os
import subprocess
import tempfile
import threading
import time
from dataclasses import dataclass
from pathlib import Path

POLL_SECONDS = 0.25
GRACE_SECONDS = 20
cancelled = threading.Event()  # ends all commands


@dataclass(frozen=True)
class Outcome:
    output: str
    errors: str
    cpu_seconds: float
    exit_code: int | None  # None if the command was stopped at the limit


def tree_cpu_seconds(pid: int) -> float:
    """Includes the descendants that have exited. A parent is read before its children, so none counts twice."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        children = " ".join(file.read_text() for file in Path(f"/proc/{pid}/task").glob("*/children")).split()
    except (FileNotFoundError, ProcessLookupError):
        return 0
    ticks = sum(map(int, fields[11:15]))  # utime, stime, cutime and cstime
    return ticks / os.sysconf("SC_CLK_TCK") + sum(tree_cpu_seconds(int(child)) for child in children)


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(GRACE_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


def run_limited(command: list[str], cpu_seconds: float) -> Outcome:
    """Sends SIGTERM at the limit. `sim fuzz` then abandons its current world, and flushes its output."""
    with tempfile.NamedTemporaryFile() as output, tempfile.NamedTemporaryFile() as errors:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=errors)
        try:
            used, exited = 0.0, False
            while not exited and used < cpu_seconds:
                time.sleep(POLL_SECONDS)
                if cancelled.is_set():
                    raise KeyboardInterrupt
                # WNOWAIT keeps the times of an exited process readable.
                exited = os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None
                used = max(used, tree_cpu_seconds(process.pid))
        finally:
            stop(process)
        return Outcome(Path(output.name).read_text(errors="replace"), Path(errors.name).read_text(errors="replace"),
                       used, process.returncode if exited else None)
