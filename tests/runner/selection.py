"""Chooses the tests that the options of `./dev test` ask for."""
import argparse
import difflib
import fnmatch
import json
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

SETUP = "setup"  # the label of builds and downloads, which ctest adds when a test needs them
# The suites that existed before the groups.
SUITES = {"extended": ["simulation", "servers", "sanitizers", "install", "seeds", "memory", "libfuzzer"],
          "wide": ["browser", "libraries", "apache"], "valgrind": ["valgrind"]}
PARTS = (1, 2)  # of a release
SECOND_PART = ("programs", "databases", "record", "upstream", "analyzer")  # its groups
CHEAP_COST = 100000  # tests/ctest/register.cmake subtracts the seconds of a cheap test from this, to start it early


class Refusal(Exception):
    """The options are wrong."""


@dataclass(frozen=True)
class Group:
    in_gate: bool
    paths: tuple[str, ...]
    contents: str


@dataclass(frozen=True)
class Test:
    name: str
    group: str
    command: tuple[str, ...]
    fixtures: tuple[str, ...]
    seconds: float = 0  # as declared
    resource: str = "cores"
    alone: bool = False


def read_groups() -> dict[str, Group]:
    groups = {}
    for line in Path(__file__).with_name("groups.txt").read_text(encoding="utf-8").splitlines():
        if not line.startswith("#"):
            name, when, contents = (part.strip() for part in line.split("|"))
            groups[name] = Group(when == "gate", () if when == "gate" else tuple(when.split()), contents)
    return groups


def read_tests(build: Path) -> list[Test]:
    listing = subprocess.run(["ctest", "--test-dir", build, "--show-only=json-v1"], stdout=subprocess.PIPE, check=True)
    tests = []
    for entry in json.loads(listing.stdout)["tests"]:
        values = {one["name"]: one["value"] for one in entry["properties"]}
        tests.append(Test(entry["name"], values["LABELS"][0], tuple(entry["command"]),
                          tuple(values.get("FIXTURES_REQUIRED", ())), min(values["COST"], CHEAP_COST - values["COST"]),
                          values["RESOURCE_GROUPS"][0]["requirements"][0][".type"], values.get("RUN_SERIAL", False)))
    return tests


def changed_files(base: str) -> list[str]:
    """The files that differ from the last commit that HEAD shares with `base`, including new ones."""
    common = subprocess.run(["git", "merge-base", "--end-of-options", base, "HEAD"], capture_output=True, text=True,
                            check=False)
    if common.returncode != 0:
        raise Refusal(f"--changed: {base}: not a commit in this history; try --changed HEAD or --changed origin/main")
    names = subprocess.check_output(["git", "diff", "-z", "--name-only", "--no-renames", common.stdout.strip(), "--"])
    names += subprocess.check_output(["git", "ls-files", "-z", "--others", "--exclude-standard"])
    return sorted(os.fsdecode(name) for name in names.split(b"\0") if name)


def analyzed_files(changed: list[str]) -> list[str]:
    return [name for name in changed if name.endswith(".c") and not name.startswith(("tests/", "vendor/"))
            and os.path.exists(name)]


def by_name(tests: list[Test], pattern: str) -> set[str]:
    """`cli.sim` is one test. `cli` and `cli.*` are all tests whose names begin with `cli.`."""
    names = [test.name for test in tests]
    found = fnmatch.filter(names, pattern) or fnmatch.filter(names, pattern + ".*")
    if found:
        return set(found)
    if pattern in read_groups():
        raise Refusal(f"{pattern} is a group: use --group {pattern}")
    near = [name for name in names if name.endswith("." + pattern)] or difflib.get_close_matches(pattern, names, 1)
    raise Refusal(f"{pattern}: no such test; " + (f"did you mean {near[0]}?" if near else "--full --list shows all"))


def parse_exclusion(tests: list[Test], line: str) -> tuple[set[str], set[str]]:
    """Returns the tests that a line of release.txt excludes, and their shorter forms."""
    match = re.fullmatch(r"(\S[^|]*)\| (?:shorter: (\S.*)|reason: \S.*)", line)
    if match is None:
        raise Refusal("expected `TESTS | shorter: TESTS` or `TESTS | reason: TEXT`")
    excluded, shorter = ({name for pattern in patterns.split() for name in by_name(tests, pattern)}
                         for patterns in match.groups(""))
    return excluded, shorter


def release_tests(tests: list[Test]) -> list[Test]:
    """Every test that release.txt does not exclude."""
    excluded: set[str] = set()
    shorter: set[str] = set()
    for number, line in enumerate(Path(__file__).with_name("release.txt").read_text(encoding="utf-8").splitlines(), 1):
        if line.strip() and not line.startswith("#"):
            try:
                names, forms = parse_exclusion(tests, line)
            except Refusal as refusal:
                raise Refusal(f"release.txt:{number}: {refusal}") from None
            excluded |= names
            shorter |= forms
    gate = {name for name, group in read_groups().items() if group.in_gate}
    if wrong := excluded & {test.name for test in tests if test.group in gate}:
        raise Refusal(f"release.txt: {min(wrong)} is in the gate, so a release must run it")
    if wrong := excluded & shorter:
        raise Refusal(f"release.txt: the shorter form {min(wrong)} is excluded too")
    return [test for test in tests if test.group != SETUP and test.name not in excluded]


def part_of(test: Test) -> int:
    return 2 if test.group in SECOND_PART else 1


def choose(options: argparse.Namespace, tests: list[Test], failed: set[str]) -> tuple[list[Test], list[str]]:
    """Returns the tests, and the files to which the static analyzer is limited (none: no limit)."""
    groups = read_groups()
    wanted = {name for name, group in groups.items() if options.full or options.gate and group.in_gate}
    wanted.update(options.group)
    wanted.update(*(members for suite, members in SUITES.items() if getattr(options, suite)))
    patterns = options.names
    if options.products is not None:
        patterns = patterns + ["products." + name for name in options.products or ["*"]]
    names = set().union(*(by_name(tests, pattern) for pattern in patterns))
    analyzed = []
    if options.release:
        names |= {test.name for test in release_tests(tests)}
    if options.failed:
        names |= failed
    if options.changed is not None:
        changed = changed_files(options.changed)
        wanted |= {name for name, group in groups.items() if any(file.startswith(group.paths) for file in changed)}
        eligible = {name for name, group in groups.items() if group.in_gate or group.paths}
        names |= {test.name for test in tests if test.group in eligible and set(test.command) & set(changed)}
        if "analyzer" not in wanted and not options.release:
            analyzed = analyzed_files(changed)
        wanted |= {"fast", "analyzer"} if analyzed else {"fast"}
    if not (wanted or patterns or options.release or options.failed):
        wanted = {"fast"}
    return [test for test in tests if (test.group in wanted or test.name in names)
            and test.group not in options.without], analyzed


def with_fixtures(chosen: list[Test], tests: list[Test]) -> list[Test]:
    """Adds the builds and downloads that the chosen tests need. A fixture has the name of the test that sets it up."""
    names = {test.name for test in chosen}
    while more := {name for test in tests if test.name in names for name in test.fixtures} - names:
        names |= more
    return [test for test in tests if test.name in names]
