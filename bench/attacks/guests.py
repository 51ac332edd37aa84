"""The benchmark's bugs, and the libraries of their guests."""
import functools
import os
import re
import shlex
import subprocess
from dataclasses import dataclass
from pathlib import Path

from catalogue import ROOT, BenchmarkError

HERE = Path(__file__).resolve().parent
HALVES = ("development", "held-out")
PBFT = "pbft"  # a further set: the planted bugs of the built-in guest
PUBLISHED, REPAIRED = "published", "none"
# The bugs of a released library: the value of its option `bug`, and further options of its worlds.
LIBRARY_BUGS = {"malachite-polka": ("polka-unmatched", "locking=off"), "malachite-evidence": ("evidence-repeated", "")}
# The warnings are those of cmake/flags.cmake.
FLAGS = ("-std=gnu23 -O2 -fPIC -fvisibility=hidden -fno-strict-aliasing -Wall -Wextra -Wpedantic -Wconversion -Wshadow "
         "-Wstrict-prototypes -Wmissing-prototypes -Wundef -Wvla -Wcast-qual -Wwrite-strings -Wformat=2").split()


@dataclass(frozen=True)
class Attack:
    name: str
    half: str
    bug: str = PUBLISHED  # the value of the cluster option `bug`
    options: str = ""  # further words for the cluster line

    @property
    def source(self) -> Path:
        return HERE / self.half / f"{self.name}.c"

    @property
    def scenario(self) -> Path:
        return self.source.with_suffix(".scn")


def all_attacks() -> list[Attack]:
    published = [Attack(path.stem, half, *LIBRARY_BUGS.get(path.stem, (PUBLISHED, "")))
                 for half in HALVES for path in sorted((HERE / half).glob("*.scn"))]
    rows = [line.split("\t") for line in (ROOT / "results/pbft.tsv").read_text().splitlines() if line[0] != "#"]
    return published + [Attack(row[0], PBFT, row[0]) for row in rows[1:]]


def compile_if_old(target: Path, inputs: list[Path], *options: str) -> Path:
    headers = [*HERE.glob("replica/*.h"), *ROOT.glob("sim/*.h"), *ROOT.glob("base/*.h")]
    if not target.exists() or any(path.stat().st_mtime > target.stat().st_mtime for path in inputs + headers):
        partial = target.with_suffix(f".{os.getpid()}")  # another run may be loading the target
        command = [os.environ.get("CC", "cc"), *FLAGS, f"-I{ROOT}", *options, "-o", str(partial), *map(str, inputs)]
        if subprocess.run(command).returncode != 0:
            raise BenchmarkError(f"cannot build {target}")
        partial.replace(target)
    return target


@functools.cache
def build_malachite() -> str:
    """A copy of the library in which both of its published bugs are fixed, unless `bug` selects one."""
    done = subprocess.run([ROOT / "examples/malachite/plant.py"], stdout=subprocess.PIPE, text=True,
                          env={"CARGO_TARGET_DIR": str(ROOT / "build/cargo"), **os.environ})
    if done.returncode != 0:
        raise BenchmarkError("cannot build examples/malachite")
    return shlex.quote(done.stdout.strip())


def guest_of(attack: Attack, cache: Path) -> str:
    """The argument of --guest. A library uses only the released interface, so every build can load it."""
    if attack.half == PBFT:
        return PBFT
    if attack.name in LIBRARY_BUGS:
        return build_malachite()
    cache.mkdir(parents=True, exist_ok=True)
    defined = re.search(r"^#define REPLICAS (\w+)", attack.source.read_text(), re.MULTILINE)
    replicas = defined[1] if defined else "4u"
    shared = [compile_if_old(cache / f"{source.stem}-{replicas}.o", [source], "-c", f"-DREPLICAS={replicas}")
              for source in sorted(HERE.glob("replica/*.c"))]
    return str(compile_if_old(cache.resolve() / f"{attack.name}.so", [attack.source, *shared], "-shared"))
