"""Writes the results of searches to results/search-HALF.tsv."""
import datetime
import fcntl
import os
import platform
import re
from pathlib import Path

from catalogue import ROOT, Bug
from simulator import Search

COLUMNS = ["label", "commit", "bug", "system", "category", "found", "CPU seconds", "worlds", "seed", "check",
           "uncounted"]


def machine() -> str:
    model = re.search(r"^model name[^:]*: *(.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return f"{model[1] if model else platform.machine()}, {os.process_cpu_count()} cores"


def cells(bug: Bug, search: Search) -> list[str]:
    found = search.detection
    return [bug.name, bug.system, bug.category, "yes" if found else "no", f"{search.cpu_seconds:.1f}",
            str(search.worlds), str(found.seed) if found else "-", found.check if found else "-",
            "; ".join(f"{world.seed}: {world.check}" for world in search.uncounted) or "-"]


def record(label: str, commit: str, command: str, bug: Bug, search: Search) -> None:
    """Replaces the row of this label and bug, and the comment of this label. Several runs may share the file."""
    with (ROOT / f"results/search-{bug.half}.tsv").open("a+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        lines = file.read().splitlines()
        comments = [line for line in lines if line.startswith("#") and not line.startswith(f"# {label}: ")]
        comments.append(f"# {label}: {command}; date: {datetime.date.today()}; machine: {machine()}")
        rows = [line.split("\t") for line in lines if not line.startswith("#")][1:]
        rows = [row for row in rows if (row[0], row[2]) != (label, bug.name)] + [[label, commit, *cells(bug, search)]]
        rows.sort(key=lambda row: (row[0], row[2]))
        file.truncate(0)
        print(*sorted(comments), *("\t".join(row) for row in [COLUMNS, *rows]), sep="\n", file=file)
