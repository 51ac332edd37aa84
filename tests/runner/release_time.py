"""Checks release.txt, and that each part of a release fits into its time. usage: release_time.py BUILD-DIRECTORY"""
import math
import sys
from pathlib import Path

from selection import PARTS, Refusal, Test, part_of, read_tests, release_tests, with_fixtures

MINUTES_MAX = 150
SLOTS = {"cores": 2, "ensembles": 4}  # those of tests/ctest/register.cmake, on two cores


def minutes(tests: list[Test]) -> int:
    """An estimate from the declared durations. It assumes that the slots of the busier resource are never idle."""
    shared = max(sum(test.seconds for test in tests if test.resource == resource and not test.alone) / slots
                 for resource, slots in SLOTS.items())
    return math.ceil((shared + sum(test.seconds for test in tests if test.alone)) / 60)


def main(build: Path) -> None:
    tests = read_tests(build)
    try:
        release = release_tests(tests)
    except Refusal as refusal:
        sys.exit(str(refusal))
    estimates = []
    for part in PARTS:
        chosen = [test for test in release if part_of(test) == part]
        estimates.append(minutes(with_fixtures(chosen, tests)))
        print(f"part {part}: {len(chosen)} tests, {estimates[-1]} minutes")
    if max(estimates) > MINUTES_MAX:
        sys.exit(f"a part of a release may take at most {MINUTES_MAX} minutes; see tests/runner/release.txt")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]))
