"""Shared by the tools that build and measure mutants: patches, builds, searches, result tables and errors."""
import argparse
import datetime
import functools
import json
import os
import platform
import re
import shlex
import shutil
import subprocess
import sys
import threading
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NoReturn

ROOT = Path(__file__).resolve().parent.parent
PROGRAM = ROOT / "build/terrarium"
WORK = ROOT / "build-mutants"
PATCHES = sorted(ROOT.glob("mutants/*/*.patch"))
TOOL = "dev mutants" if Path(sys.argv[0]).name == "mutants" else Path(sys.argv[0]).name
TODAY = datetime.datetime.now(datetime.UTC).date()


def fail(message: str, code: int = 2, source: str = TOOL) -> NoReturn:
    print(f"{source}: {message}", file=sys.stderr)
    sys.exit(code)


def start(main: Callable[[], int | None]) -> NoReturn:
    try:
        sys.exit(main())
    except OSError as error:
        fail(str(error))
    except KeyboardInterrupt:
        sys.exit(130)


def positive(word: str) -> int:
    if not word.isdecimal() or int(word) == 0:
        raise argparse.ArgumentTypeError(f'expected a positive number, found "{word}"')
    return int(word)


def capture(*words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([str(word) for word in words], capture_output=True, text=True, errors="replace")


def in_parallel[Item, Result](work: Callable[[Item], Result], items: Iterable[Item], jobs: int) -> list[Result]:
    """Returns the results in order. No further item starts after a failure or Ctrl-C."""
    stopped = threading.Event()

    def guarded(item: Item) -> Any:
        try:
            return None if stopped.is_set() else work(item)
        except BaseException:
            stopped.set()
            raise

    with ThreadPoolExecutor(jobs) as pool:
        return list(pool.map(guarded, items))


def all_pass(check: Callable[[Path], object], patches: list[Path]) -> bool:
    """Checks the patches on all cores. A check fails by exiting, which does not stop the others."""
    def passes(patch: Path) -> bool:
        try:
            check(patch)
        except SystemExit:
            return False
        return True

    return all(in_parallel(passes, patches, os.process_cpu_count() or 2))


def choose(names: list[str]) -> list[Path]:
    """The patches of these mutants or families. Without names, all except the family held-out."""
    chosen = [] if names else [patch for patch in PATCHES if patch.parent.name != "held-out"]
    for name in names:
        found = [patch for patch in PATCHES if name in (patch.stem, patch.parent.name)]
        chosen += found or fail(f"{name}: no such mutant or family; ls mutants/* lists all mutants")
    return list(dict.fromkeys(chosen))


def profile_of(patch: Path) -> str:
    return "byzantine" if patch.parent.name == "byzantine" else "all"


@functools.cache
def compile_commands(checkout: Path = ROOT) -> dict[str, str]:
    entries = json.loads((checkout / "build/compile_commands.json").read_text())
    return {entry["file"]: entry["command"].rpartition(" -o ")[0] for entry in entries}


@functools.cache
def command_of(target: str, checkout: Path = ROOT) -> str:
    return capture("ninja", "-C", checkout / "build", "-t", "commands", target).stdout.strip().rpartition("\n")[2]


def patched_files(patch: Path) -> list[str]:
    return sorted(set(re.findall(r"^--- a/(.*)", patch.read_text(), re.MULTILINE)))


def build(patch: Path, to: Path, check_only: bool = False, target: str = "terrarium") -> Path:
    """Builds a mutant as tools/mutant_build describes, and returns its form of the program build/TARGET."""
    def require(condition: object, problem: str) -> None:
        if not condition:
            fail(problem, 1, f"mutant {patch.stem}")

    def run(command: str, problem: str, directory: Path = ROOT / "build") -> None:
        require(command and subprocess.run(command, shell=True, cwd=directory).returncode == 0, problem)

    at, name = shlex.quote(str(to)), Path(target).name
    files = patched_files(patch)
    require(files, "the patch changes no file")
    for file in files:
        require(re.match(r"(base|tree|protocol|live)/.*\.c$", file),
                f"{file}: only the product's .c files can be mutated")
        require((ROOT / file).is_file(), f"{file} does not exist")
        (to / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / file, to / file)
    # Hide the repository from git, so that the patch's paths are relative to the directory.
    run(f"GIT_CEILING_DIRECTORIES={shlex.quote(str(to.parent))} git apply {shlex.quote(str(patch))}",
        "the patch no longer applies: update it", to)
    for file in files:
        command = compile_commands().get(str(ROOT / file))
        require(command, f"{file} is not compiled by the release build")
        run(f"{command} {'-fsyntax-only' if check_only else ''} -o {at}/{file}.o -c {at}/{file}",
            f"{file} does not compile")
    if not check_only:
        # The mutated objects come first, so the linker does not take the originals from the libraries.
        objects = " ".join(f"{at}/{file}.o" for file in files)
        run(command_of(target).replace(f" -o {target} ", f" -fno-lto -o {at}/{name} {objects} "), "does not link")
    return to / name


def json_lines(text: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in text.splitlines()]


def run_fuzz(program: Path, first: int, count: int, findings: int, *options: str) -> subprocess.CompletedProcess[str]:
    """Only the results of the worlds count, since a few of them may leave obligations open."""
    return capture("nice", program, "sim", "fuzz", "--table", 0, "--json", "--jobs", 1, "--no-strict",
                   "--seeds", f"{first}..{first + count - 1}", "--findings", findings, *options)


def fuzz(program: Path, first: int, count: int, findings: int, *options: str, code: int = 1) -> list[dict[str, Any]]:
    """Runs at most `count` seeds on one core, and returns each world's result. Exits with `code` if it is cut short."""
    done = run_fuzz(program, first, count, findings, *options)
    if done.returncode == 2 or not re.search(r'^\{"summary"', done.stdout, re.MULTILINE):
        fail(f"{program.parent.name}: interrupted: {done.stderr.strip()}", code)
    return [world for world in json_lines(done.stdout) if "summary" not in world]


def check_of(world: dict[str, Any]) -> str:
    """The failed check, without the values that an expectation lists."""
    return re.split(r'[",}]| \{', world["check"])[0].strip()


def name_of_check(world: dict[str, Any]) -> str:
    """The same without the place of an assertion, which changes with every edit."""
    return re.sub(r"^\S*\.c:\d*: ", "assertion: ", check_of(world))


def commit(*command: str, checkout: Path = ROOT) -> str:
    return capture("git", "-C", checkout, *(command or ("rev-parse", "--short=12", "HEAD"))).stdout.strip() or "unknown"


def machine() -> str:
    model = re.search(r"^model name[^:]*: *(.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return f"{model[1] if model else platform.machine()}, {os.process_cpu_count()} cores"


def heading(command: str, note: str, checkout: Path = ROOT) -> list[str]:
    """The comments above a table of measurements."""
    return [command, f"commit: {commit(checkout=checkout)}", f"date: {TODAY}",
            f"machine: {machine()}, {platform.system()} {platform.release()}; one core is used", note]


def read_table(text: str) -> list[list[str]]:
    """The rows, without the comments and the names of the columns."""
    return [line.split("\t") for line in text.splitlines() if line and line[0] != "#"][1:]


def write_table(path: Path, comments: list[str], rows: Iterable[Sequence[str]]) -> None:
    path.write_text("".join([f"# {comment}\n" for comment in comments] + ["\t".join(row) + "\n" for row in rows]))
