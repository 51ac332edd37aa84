"""Estimates from the CPU time of each thread with how many cores Apache ZooKeeper would overtake Terrarium.

The estimate gives each server its own machine, and lets nothing but CPU time limit it. A server can then finish an
operation as often as its busiest thread can, or as all its cores together can, whichever is less. The slowest server
limits the ensemble. This favours Apache: its pools of threads count as perfectly parallel, and locks cost nothing.
"""
from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

# Apache and the JVM start more of these threads with more cores. Linux keeps 15 characters of a name.
POOLS = ('NIOServerCxnFac', 'NIOWorkerThread', 'CommitProcWorkT', 'zkNetty-', 'epollEventLoopG', 'nioEventLoopGro',
         'GC Thread', 'G1 Conc', 'G1 Refine', 'C1 Compiler', 'C2 Compiler')
CORES_MAX = 1024

Ticks = Counter[tuple[int, int, str]]  # CPU time by process, thread and name; the thread 0 stands for the whole process


@dataclass(frozen=True)
class Cost:
    """CPU time per operation."""
    server_us: float  # of the busiest server
    thread_us: float  # of the busiest thread that belongs to no pool
    thread: str  # its name

    def with_cores_us(self, count: int) -> float:
        return max(self.thread_us, self.server_us / count)


def parse_stat(line: str) -> tuple[str, int]:
    """Returns the name and the CPU time in a line of /proc/PID/stat. A name can contain spaces and parentheses."""
    head, _, tail = line.rpartition(')')
    user, system = tail.split()[11:13]
    return head.partition('(')[2], int(user) + int(system)


def read_ticks(pids: Iterable[int]) -> Ticks:
    ticks: Ticks = Counter()
    for pid in pids:
        # Unlike the sum of its tasks, this includes the threads that have ended.
        ticks[pid, 0, ''] = parse_stat(Path(f'/proc/{pid}/stat').read_text(encoding='latin-1'))[1]
        for task in Path(f'/proc/{pid}/task').iterdir():
            try:
                name, used = parse_stat((task / 'stat').read_text(encoding='latin-1'))
            except (FileNotFoundError, ProcessLookupError):
                continue  # the thread has just ended
            ticks[pid, int(task.name), name] = used
    return ticks


def cost_of(used: Ticks, servers_us: float) -> Cost:
    """Divides the CPU time of all servers per operation in the proportions of `used`, which may cover a warm-up too."""
    servers = [ticks for (_, thread, _), ticks in used.items() if thread == 0]
    busiest, name = max((ticks, name) for (_, thread, name), ticks in used.items()
                        if thread != 0 and not name.startswith(POOLS))
    tick_us = servers_us / sum(servers)
    return Cost(round(max(servers) * tick_us, 3), round(busiest * tick_us, 3), name)


def cores_to_overtake(terrarium: Cost, apache: Cost) -> int | None:
    """The least number of cores per server with which Apache is faster, or None if one of its threads prevents that."""
    counts = range(1, CORES_MAX + 1)
    return next((count for count in counts if apache.with_cores_us(count) < terrarium.with_cores_us(count)), None)
