#!/usr/bin/env python3
"""Runs the scenarios of the conformance suite against the guest in each language. README.md describes the suite.

usage: run.py TERRARIUM [LANGUAGE...]
"""

from __future__ import annotations

import difflib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
GUESTS = HERE / "guests"
PYTHON_SDK = ROOT / "sdk/python/src/terrarium_sim/__init__.py"
DIRECTIVES = (">", "!", "page", "exit", "line", "run", "service", "except", "varies")
TIMEOUT_S = 300


class Failure(Exception):
    pass


# ---- Languages ----

def build(*command: object, cwd: Path = ROOT) -> None:
    subprocess.run([str(word) for word in command], cwd=cwd, check=True)


def python_command(library_folder: Path) -> str:
    return shlex.join(["env", f"PYTHONPATH={library_folder}", sys.executable, str(GUESTS / "python/conform.py")])


def build_python(work: Path) -> str:
    return python_command(PYTHON_SDK.parent.parent)


def build_c(work: Path) -> str:
    """A library cannot read the environment, so there is one for each service."""
    for service in ("kv", "log"):
        build("cc", "-std=c11", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC", "-I.",
              f"-DCONFORM_SERVICE=SERVICE_{service.upper()}", "-o", work / f"conform-{service}.so",
              *sorted(GUESTS.glob("c/*.c")))
    return str(work / "conform-$CONFORM_SERVICE.so")


def build_go(work: Path) -> str:
    build("go", "build", "-buildvcs=false", "-o", work / "conform-go", ".", cwd=GUESTS / "go")
    return shlex.quote(str(work / "conform-go"))


def build_java(work: Path) -> str:
    build("javac", "-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-d", work / "classes",
          GUESTS / "java/Conform.java", ROOT / "sdk/java/src/main/java/terrarium/sim/TerrariumSim.java")
    return shlex.join(["java", "-XX:TieredStopAtLevel=1", "-cp", str(work / "classes"), "Conform"])


def build_rust(work: Path) -> str:
    target = Path(os.environ.get("CARGO_TARGET_DIR", work / "cargo")).resolve()
    build("cargo", "build", "--quiet", "--locked", "--target-dir", target, cwd=GUESTS / "rust")
    return shlex.quote(str(target / "debug/conform"))


class Language(NamedTuple):
    build: Callable[[Path], str]  # returns the value of --guest
    sources: str  # a pattern below guests/
    framings: tuple[str, ...]  # values of --pipe; "" for none


LANGUAGES = {
    "python": Language(build_python, "python/*.py", ("json",)),
    "c": Language(build_c, "c/*.c", ("",)),
    "go": Language(build_go, "go/*.go", ("json", "binary")),
    "java": Language(build_java, "java/*.java", ("json", "binary")),
    "rust": Language(build_rust, "rust/src/*.rs", ("json", "binary")),
}


# ---- Scenarios ----

class Scenario:
    def __init__(self, path: Path) -> None:
        self.name, self.path = path.stem, path
        self.directives = re.findall(r"^#(\S+) ?(.*)$", path.read_text(encoding="utf-8"), re.MULTILINE)
        for name, _ in self.directives:
            if name not in DIRECTIVES:
                sys.exit(f"{path}: unknown comment #{name}; expected one of: {' '.join(DIRECTIVES)}")

    def all(self, directive: str) -> list[str]:
        return [text for name, text in self.directives if name == directive]

    def one(self, directive: str, default: str) -> str:
        return (self.all(directive) or [default])[0]


def marked_line(language: str, mark: str) -> str:
    """FILE:LINE of the comment `mark` in the guest."""
    for source in sorted(GUESTS.glob(LANGUAGES[language].sources)):
        for number, line in enumerate(source.read_text(encoding="utf-8").splitlines(), 1):
            if re.search(rf"(#|//|/\*) {mark}\b", line):
                return f"{source.name}:{number}"
    raise Failure(f"the guest has no line with the comment {mark!r}")


def check_output(scenario: Scenario, language: str, output: str) -> None:
    at = 0
    for text in scenario.all(">"):
        at = output.find(text, at)
        if at < 0:
            raise Failure(f"the output lacks {text!r}, or has it too early")
        at += len(text)
    for text in scenario.all("!"):
        if text in output:
            raise Failure(f"the output contains {text!r}")
    for mark in scenario.all("line"):
        place = marked_line(language, mark)
        if not re.search(rf"\b{re.escape(place)}\b", output):
            raise Failure(f"the error does not name {place}")


def page_fields(recording: Path) -> list[str]:
    """Each change of a process's state on the web page, as "PROCESS GROUP NAME = VALUE"."""
    run = json.loads(recording.read_text(encoding="utf-8"))
    changes = [event[2:5] for event in run["events"] if event[0] == 6 and event[4] >= 0]
    return [f"{run['processes'][process]['name']} {' '.join(run['strings'][key].split())} = {run['strings'][value]}"
            for process, key, value in changes]


class Suite:
    def __init__(self, terrarium: str, work: Path) -> None:
        self.terrarium, self.work = terrarium, work
        self.scenarios = {path.stem: Scenario(path) for path in sorted(HERE.glob("scenarios/*.scn"))}
        self.first: dict[str, tuple[str, str]] = {}  # by scenario: the first language that passed, and its timeline

    def run(self, scenario: Scenario, language: str, guest: str, framing: str) -> tuple[str, list[str]]:
        """Returns the timeline and the fingerprints of a run that meets the scenario's requirements."""
        file, service, recording = scenario.path.name, scenario.one("service", "kv"), self.work / "page.json"
        command = [self.terrarium, "sim", *scenario.one("run", "run --strict FILE").replace("FILE", file).split(),
                   "--guest", guest.replace("$CONFORM_SERVICE", service), *(["--pipe", framing] if framing else []),
                   *(["--view", str(recording)] if scenario.all("page") else [])]
        environment = {**os.environ, "CONFORM_SERVICE": service, "PYTHONPYCACHEPREFIX": str(self.work / "pycache")}
        for name in ("PYTHONHASHSEED", "PYTHONDONTWRITEBYTECODE"):
            environment.pop(name, None)
        result = subprocess.run(command, cwd=scenario.path.parent, env=environment, timeout=TIMEOUT_S,
                                capture_output=True, check=False)
        output = result.stdout.decode(errors="replace")
        try:
            if output.encode() != result.stdout:
                raise Failure("the output is not valid UTF-8")
            if result.returncode != int(scenario.one("exit", "0")):
                raise Failure(f"the exit code is {result.returncode}")
            check_output(scenario, language, output)
            fields = page_fields(recording) if scenario.all("page") else []
            for field in scenario.all("page"):
                if field not in fields:
                    raise Failure(f"the page lacks {field!r}; it has {fields}")
        except Failure as failure:
            raise Failure(f"{failure}\n{shlex.join(command)}\n{output}{result.stderr.decode(errors='replace')}")
        # The summary has the wall-clock time, and a fingerprint that depends on how the language encodes messages.
        timeline = [line for line in output.splitlines() if not line.startswith((file, "again:"))]
        return "\n".join(timeline + fields), re.findall(r"fingerprint (\w+)", output)

    def check(self, scenario: Scenario, language: str, guest: str) -> None:
        runs = [self.run(scenario, language, guest, framing) for framing in LANGUAGES[language].framings]
        if any(fingerprints != runs[0][1] for _, fingerprints in runs):
            raise Failure(f"the framings give different fingerprints: {[fingerprints for _, fingerprints in runs]}")
        for timeline, _ in [] if scenario.all("varies") else runs:
            other, expected = self.first.setdefault(scenario.name, (language, timeline))
            if timeline != expected:
                difference = difflib.unified_diff(expected.splitlines(), timeline.splitlines(), other, language,
                                                  lineterm="")
                raise Failure("the timelines differ\n" + "\n".join(difference))

    def check_language(self, language: str) -> int:
        """Returns the number of failures."""
        guest = LANGUAGES[language].build(self.work)
        scenarios = [one for one in self.scenarios.values() if language not in one.all("except")]
        failures = 0
        for scenario in scenarios:
            try:
                self.check(scenario, language, guest)
            except Failure as failure:
                print(f"FAILED {language} {scenario.name}: {failure}")
                failures += 1
        print(f"{language}: {len(scenarios) - failures} of {len(scenarios)} scenarios pass", flush=True)
        return failures

    def passes_with(self, name: str, library: str) -> bool:
        """True if the scenario passes with this text as the Python SDK."""
        compile(library, name, "exec")  # a syntax error would fail every scenario
        folder = Path(tempfile.mkdtemp(dir=self.work))
        (folder / "terrarium_sim.py").write_text(library, encoding="utf-8")
        try:
            self.check(self.scenarios[name], "python", python_command(folder))
        except Failure:
            return False
        return True

    def check_planted_bugs(self) -> int:
        """Returns the number of bugs in planted.txt that the suite misses."""
        source = PYTHON_SDK.read_text(encoding="utf-8")
        rows = [line for line in (HERE / "planted.txt").read_text().splitlines() if line and line[0] != "#"]
        if not self.passes_with("outcomes", source):
            sys.exit("an unchanged copy of the Python SDK fails, so the planted bugs would prove nothing")
        missed = 0
        for row in rows:
            name, correct, broken = (cell.strip() for cell in row.split(" | "))
            if source.count(correct) != 1:
                sys.exit(f"planted.txt: the Python SDK must contain {correct!r} exactly once")
            if self.passes_with(name, source.replace(correct, broken)):
                print(f"FAILED: the scenario misses this bug: {row}")
                missed += 1
        print(f"planted bugs: {len(rows) - missed} of {len(rows)} are found")
        return missed


def main() -> int:
    languages = sys.argv[2:] or list(LANGUAGES)
    if len(sys.argv) < 2 or not set(languages) <= set(LANGUAGES):
        sys.exit(f"usage: run.py TERRARIUM [{'|'.join(LANGUAGES)}]...")
    with tempfile.TemporaryDirectory(prefix="conformance.") as work:
        suite = Suite(os.path.realpath(sys.argv[1]), Path(work))
        failures = sum(suite.check_language(language) for language in languages)
        if "python" in languages and failures == 0:
            failures = suite.check_planted_bugs()
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
