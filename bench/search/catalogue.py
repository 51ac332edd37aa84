"""The bugs of the benchmark."""
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
HALVES = ("tuning", "held-out")
BFT = "bft"  # a further set, whose bugs have an argument instead of a witness
BFT_SYSTEMS = ("cometbft", "pbft")
JVM = "jvm"  # a further set of published bugs
WITNESSED = (*HALVES, JVM)
STORE = "store"  # a system and its set, which has a mutant for each checked call and each sync
# The next call reports the first two errors. A synced file needs no close, and an old log is never read.
HARMLESS = ("snapshot-create-result", "log-create-result", "snapshot-close-result", "log-remove-result")
SYSTEMS = ("raft", "terrarium", STORE, *BFT_SYSTEMS)


class BenchmarkError(Exception):
    """The benchmark cannot continue."""


@dataclass(frozen=True)
class Edit:
    """Replaces a text that occurs `count` times in a source file. raft/FILE is a file of that Go library."""
    file: str
    old: str
    new: str
    count: int = 1

    def apply(self, text: str) -> str:
        if text.count(self.old) != self.count:
            raise BenchmarkError(f"{self.file} has {self.old!r} {text.count(self.old)} times, not {self.count}")
        return text.replace(self.old, self.new)


@dataclass(frozen=True)
class Releases:
    """Two versions of a library, of which the second fixes a published bug."""
    installer: str  # go, cargo, pip or maven
    package: str
    buggy: str
    fixed: str


@dataclass(frozen=True)
class Bug:
    name: str
    half: str
    system: str
    category: str
    edits: tuple[Edit, ...] = ()  # for the systems raft and cometbft
    patch: str = ""  # for the system terrarium
    option: str = ""  # for the systems pbft and store
    releases: Releases | None = None  # for a published bug
    omit: tuple[str, ...] = ()  # the kinds of faults that its fixed release does not survive
    symptom: str = ""  # a regular expression for the report and the timeline of a world that shows it

    @property
    def scenario(self) -> Path:
        """The lines of every random world. The system's other files are in the same folder."""
        return (HERE / self.half if self.releases else HERE) / f"systems/{self.system}.scn"

    @property
    def control(self) -> str:
        """Names the servers without this bug, which several bugs may share."""
        return f"{self.name}, fixed" if self.releases else self.system

    @property
    def witness(self) -> Path:
        return HERE / self.half / f"{self.name}.scn"


def read_bug(path: Path) -> Bug:
    entries = tomllib.loads(path.read_text())
    edits = tuple(Edit(**edit) for edit in entries.get("edit", []))
    releases = Releases(**entries["releases"]) if "releases" in entries else None
    return Bug(path.stem, path.parent.name, entries["system"], entries["category"], edits, entries.get("patch", ""),
               entries.get("option", ""), releases, tuple(entries.get("omit", [])), entries.get("symptom", ""))


def store_mutants() -> list[Bug]:
    names = re.findall(r'"([a-z-]+-(?:result|sync))"', (HERE / "systems/store.c").read_text())
    return [Bug(name, STORE, STORE, "harmless" if name in HARMLESS else "harmful", option=name) for name in names]


def all_bugs() -> list[Bug]:
    files = [path for half in (*HALVES, BFT, JVM) for path in sorted((HERE / half).glob("*.toml"))]
    return [read_bug(path) for path in files] + store_mutants()
