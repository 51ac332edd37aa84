"""The benchmark's bugs, and the libraries of their guests."""
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from catalogue import ROOT, BenchmarkError

HERE = Path(__file__).resolve().parent
HALVES = ("development", "held-out")
PBFT = "pbft"  # a further set: the planted bugs of the built-in guest
PUBLISHED, REPAIRED = "published", "none"
# The warnings are those of cmake/flags.cmake.
FLAGS = ("-std=gnu23 -O2 -fPIC -fvisibility=hidden -fno-strict-aliasing -Wall -Wextra -Wpedantic -Wconversion -Wshadow "
         "-Wstrict-prototypes -Wmissing-prototypes -Wundef -Wvla -Wcast-qual -Wwrite-strings -Wformat=2").split()


@dataclass(frozen=True)
class Attack:
    name: str
    half: str
    bug: str = PUBLISHED  # the value of the cluster option `bug`

    @property
    def source(self) -> Path:
        return HERE / self.half / f"{self.name}.c"

    @property
    def scenario(self) -> Path:
        return self.source.with_suffix(".scn")


def all_attacks() -> list[Attack]:
    published = [Attack(source.stem, half) for half in HALVES for source in sorted((HERE / half).glob("*.c"))]
    rows = [line.split("\t") for line in (ROOT / "results/pbft.tsv").read_text().splitlines() if line[0] != "#"]
    return published + [Attack(row[0], PBFT, row[0]) for row in rows[1:]]


def compile_if_old(target: Path, inputs: list[Path], option: str) -> Path:
    headers = [*HERE.glob("replica/*.h"), *ROOT.glob("sim/*.h"), *ROOT.glob("base/*.h")]
    if not target.exists() or any(path.stat().st_mtime > target.stat().st_mtime for path in inputs + headers):
        partial = target.with_suffix(f".{os.getpid()}")  # another run may be loading the target
        command = [os.environ.get("CC", "cc"), *FLAGS, f"-I{ROOT}", option, "-o", str(partial), *map(str, inputs)]
        if subprocess.run(command).returncode != 0:
            raise BenchmarkError(f"cannot build {target}")
        partial.replace(target)
    return target


def guest_of(attack: Attack, cache: Path) -> str:
    """The argument of --guest. A library uses only the released interface, so every build can load it."""
    if attack.half == PBFT:
        return PBFT
    cache.mkdir(parents=True, exist_ok=True)
    shared = [compile_if_old(cache / f"{source.stem}.o", [source], "-c") for source in sorted(HERE.glob("replica/*.c"))]
    return str(compile_if_old(cache.resolve() / f"{attack.name}.so", [attack.source, *shared], "-shared"))
