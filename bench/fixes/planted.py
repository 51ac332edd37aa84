"""The systems and their bugs, and the builds that are made from them."""
import shutil
import tomllib
from dataclasses import dataclass
from pathlib import Path

from binaries import Binaries, run_tool
from catalogue import ROOT, Edit

HERE = Path(__file__).resolve().parent
SYSTEMS = HERE / "systems"
PROGRAMS = SYSTEMS / "store.programs"
COMPILERS = {
    ".c": ["cc", "-O2", "-pthread"],
    ".go": ["go", "build", "-trimpath", "-ldflags=-s -w"],
    ".rs": ["rustc", "--edition=2021", "-Copt-level=1", "-Cstrip=debuginfo"],
}
Edits = tuple[Edit, ...]


@dataclass(frozen=True)
class Bug:
    """All edits apply to the correct source, which is therefore the right fix."""
    name: str
    half: str
    system: str
    needs: str
    check: str
    source: Path
    edits: Edits
    wrong_fix: Edits
    changes: dict[str, Edits]
    evasive_fixes: dict[str, Edits]  # They keep the bug, but crash, hang or refuse before it shows.

    @property
    def variants(self) -> dict[str, Edits]:
        changed = {name: self.edits + change for name, change in self.changes.items()}
        wrong = {"wrong_fix": self.wrong_fix} if self.wrong_fix else {}
        evasive = {name: self.edits + fix for name, fix in self.evasive_fixes.items()}
        return {"bug": self.edits, **changed, **wrong, **evasive, "right_fix": ()}


def read_bug(path: Path) -> Bug:
    bug = tomllib.loads(path.read_text())
    system = tomllib.loads((SYSTEMS / f"{bug['system']}.toml").read_text())

    def edits(tables: list[dict[str, str]]) -> Edits:
        return tuple(Edit(system["source"], table["old"], table["new"]) for table in tables)

    return Bug(path.stem, bug["half"], bug["system"], bug["needs"], bug["check"], SYSTEMS / system["source"],
               edits(bug["bug"]), edits(bug.get("wrong_fix", [])),
               {name: edits(tables) for name, tables in system["changes"].items()},
               {name: edits(bug.get("detector", []) + tables) for name, tables in bug.get("evasive_fixes", {}).items()})


def all_bugs() -> list[Bug]:
    return [read_bug(path) for path in sorted(HERE.glob("bugs/*.toml"))]


def edited(source: Path, edits: Edits) -> str:
    text = source.read_text()
    for edit in edits:
        text = edit.apply(text)
    return text


def build(cache: Path, source: Path, edits: Edits) -> Path:
    """Returns the file for --programs."""
    text, client = edited(source, edits), SYSTEMS / "client.c"

    def compile_programs(folder: Path) -> None:
        (folder / source.name).write_text(text)
        run_tool(*COMPILERS[source.suffix], "-o", "server", source.name, folder=folder)
        run_tool(*COMPILERS[client.suffix], "-o", "client", client, folder=folder)
        shutil.copy(PROGRAMS, folder)

    return Binaries(ROOT / "build", cache).cached([client, PROGRAMS], compile_programs, text) / PROGRAMS.name
