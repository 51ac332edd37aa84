"""Runs the chosen tests with ctest, and reports the result and the times of each.

`./dev test` calls it after the build, and tests/README.md describes the options. --print-groups only prints
the groups of the chosen tests, so that ./dev can install their packages.
"""
import argparse
import json
import os
import re
import signal
import subprocess
import sys
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from selection import PARTS, SETUP, SUITES, Refusal, Test, choose, part_of, read_groups, read_tests, with_fixtures

# For example " 3/20 Test  #7: unit.tree .......***Failed    0.52 sec".
ENDED = re.compile(r" *\d+/\d+ Test +#\d+: (\S+?) \.*(?:\*\*\*| +)(\D+?) +([\d.]+) sec")
STARTED = re.compile(r" *Start +\d+: (\S+)")
RESULTS = {"Passed": "ok", "Skipped": "skipped", "Timeout": "TIMEOUT", "Not Run": "NOT RUN"}
LOG_LINES = 40


@dataclass(frozen=True)
class Outcome:
    name: str
    group: str
    result: str
    wall_seconds: float
    cpu_seconds: float

    @property
    def failed(self) -> bool:
        return self.result not in ("ok", "skipped")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test", description=__doc__, allow_abbrev=False)
    parser.add_argument("names", nargs="*")
    for flag in ("gate", "release", "full", "failed", "list", "print-groups", *SUITES):
        parser.add_argument("--" + flag, action="store_true")
    for flag in ("group", "without"):
        parser.add_argument("--" + flag, action="append", default=[], choices=read_groups())
    parser.add_argument("--part", type=int, choices=PARTS)
    parser.add_argument("--changed")
    parser.add_argument("--products", nargs="*")
    parser.add_argument("--build", type=Path, default=Path("build"))
    return parser.parse_intermixed_args()


def print_list(tests: list[Test]) -> None:
    for name, group in read_groups().items():
        members = [test.name for test in tests if test.group == name]
        if members:
            print(f"{name}{' (in the gate)' if group.in_gate else ''}: {group.contents}", *members, sep="\n  ")


def log_end(records: Path, name: str, count: int) -> str:
    log = records / f"{name}.log"
    lines = log.read_text(encoding="utf-8", errors="replace").splitlines() if log.exists() else []
    return "".join(f"    {line[:400]}\n" for line in lines[-count:])


def record(records: Path, outcomes: list[Outcome], pending: set[str]) -> None:
    """A test of `pending` stays in the list of --failed until it passes, so a run that was killed can be continued."""
    results = json.dumps([asdict(one) for one in outcomes], indent=1)
    (records / "results.json").write_text(results + "\n", encoding="ascii")
    left = pending - {one.name for one in outcomes if not one.failed}
    (records / "failed").write_text("".join(name + "\n" for name in sorted(left)), encoding="ascii")


def run_ctest(build: Path, tests: list[Test], outcomes: list[Outcome], pending: set[str]) -> int:
    """Prints a line for each test that ends, and appends it to `outcomes`. Returns ctest's exit code."""
    records = build / "test"
    record(records, outcomes, pending)
    groups = {test.name: test.group for test in tests}
    for name in groups:
        for suffix in (".log", ".time"):
            (records / (name + suffix)).unlink(missing_ok=True)
    running: list[str] = []
    # The slots in resources.json limit how many tests run at once.
    command = ["ctest", "--test-dir", str(build), "--no-tests=error", "--parallel", "64", "--resource-spec-file",
               str(build.resolve() / "tests/resources.json"), "-R", "^(" + "|".join(map(re.escape, groups)) + ")$"]
    print(f"{'':36}{'group':12}{'result':8}{'wall':>9}{'CPU':>9}", flush=True)
    ctest = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    with ctest, open(records / "ctest.out", "w", encoding="utf-8") as transcript:
        assert ctest.stdout is not None
        for line in ctest.stdout:
            transcript.write(line)
            if sys.stdout.isatty():
                print("\r\033[K", end="")
            if started := STARTED.match(line):
                running.append(started[1])
            elif ended := ENDED.match(line):
                name, times = ended[1], records / f"{ended[1]}.time"
                cpu = float(times.read_text(encoding="ascii").split()[1]) if times.exists() else 0
                one = Outcome(name, groups[name], RESULTS.get(ended[2], "FAILED"), float(ended[3]), cpu)
                outcomes.append(one)
                record(records, outcomes, pending)
                running = [other for other in running if other != name]
                print(f"{name:35} {one.group:12}{one.result:8}{one.wall_seconds:7.1f} s{cpu:7.1f} s", flush=True)
            if sys.stdout.isatty() and running:
                progress = f"{len(outcomes)} of {len(tests)} done; running {', '.join(running)}"
                print(progress[:os.get_terminal_size().columns - 1], end="", flush=True)
    return ctest.returncode


def print_summary(records: Path, outcomes: list[Outcome], seconds: float) -> None:
    """The failures come last, because a CI service may keep only the end of the output."""
    skipped = [one for one in outcomes if one.result == "skipped"]
    failed = [one for one in outcomes if one.failed]
    for one in skipped:
        print(f"\nskipped: {one.name}\n{log_end(records, one.name, 1)}", end="")
    for one in failed:
        if one.result == "NOT RUN":
            print(f"\nNOT RUN: {one.name}, because a build or download that it needs has failed")
        else:
            print(f"\n{one.result}: {one.name} ({records}/{one.name}.log)")
            print(log_end(records, one.name, LOG_LINES), end="")
    print(f"\n{len(outcomes) - len(skipped) - len(failed)} passed, {len(failed)} failed, {len(skipped)} skipped in "
          f"{seconds:.0f} s ({sum(one.cpu_seconds for one in outcomes):.0f} CPU seconds)")
    if failed:
        print("failed:", *(one.name for one in failed))
        print("To repeat only these, run: ./dev test --failed")


def run(build: Path, tests: list[Test], failed_before: set[str]) -> int:
    records = build / "test"
    records.mkdir(exist_ok=True)
    outcomes: list[Outcome] = []
    began = time.monotonic()
    signal.signal(signal.SIGINT, lambda *_: None)  # Ctrl-C ends ctest, and the finished tests are still reported
    code = run_ctest(build, tests, outcomes, failed_before | {test.name for test in tests})
    print_summary(records, outcomes, time.monotonic() - began)
    if len(outcomes) < len(tests):
        print(f"{len(tests) - len(outcomes)} tests did not finish; the output of ctest is in {records}/ctest.out")
        print("To continue, run: ./dev test --failed")
        return 130 if code == -signal.SIGINT else 1
    return 1 if code != 0 or any(one.failed for one in outcomes) else 0


def main() -> int:
    options = parse_options()
    tests = read_tests(options.build)
    listed = options.build / "test/failed"
    failed = set(listed.read_text(encoding="ascii").split()) if listed.exists() else set()
    try:
        chosen, analyzed = choose(options, tests, failed)
        if options.part is not None:
            if not options.release:
                raise Refusal("--part needs --release")
            chosen = [test for test in chosen if part_of(test) == options.part]
        if not chosen:
            raise Refusal("no test has failed since its last run" if options.failed else "these options select no test")
    except Refusal as refusal:
        print(f"dev: test: {refusal}", file=sys.stderr)
        return 2
    if options.list:
        print_list(chosen)
        return 0
    groups = list(dict.fromkeys(test.group for test in chosen if test.group != SETUP))
    if options.print_groups:
        print(*groups)
        return 0
    if analyzed:
        os.environ["TERRARIUM_ANALYZED"] = "\n".join(analyzed)
    print(f"{len(chosen)} {'test' if len(chosen) == 1 else 'tests'} from:", *groups)
    return run(options.build, with_fixtures(chosen, tests), failed)


if __name__ == "__main__":
    sys.exit(main())
