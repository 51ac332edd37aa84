#!/usr/bin/env python3
"""Shows that every expectation in the shipped scenarios can fail (mutants/README.md).

usage: perturb.py TERRARIUM FILE...

For each expectation, the test runs a copy of its file with expectations that contradict it. Each of them must be
violated. Otherwise the expectation has survived, and survivors.txt must give the reason.
"""
import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

SURVIVORS = Path(__file__).with_name("survivors.txt")
ROOT = Path(__file__).resolve().parents[2]
BATCH = 100  # files for one process

WORD = re.compile(r'(?:"(?:\\.|[^"\\])*"|\{[^}]*\}|[^\s"#{])+|#.*')
# A condition that holds at once, and so reports when a line is reached.
ARRIVAL = "within 1s expect everyone == everyone"
END = "at +0s end"

# For each word of a condition, the words that cannot be true at the same time.
FATES = {"acknowledged": ["failed", "unknown", "open"], "failed": ["acknowledged"], "unknown": ["acknowledged"],
         "open": ["acknowledged"], "over": ["open"]}
STATES = {"down": ["up"], "leading": ["down", "following"], "following": ["down", "leading"]}
COMPARISONS = {"==": "!=", "!=": "==", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}
CHOICES = {
    "leader": {"ready": ["none"], "none": ["ready"]},
    "session": {"open": ["gone", "local"], "gone": ["open"], "local": ["open"], "expired": ["closed"],
                "closed": ["expired"]},
    "claim": {"held": ["doubt", "lost", "back"], "doubt": ["held"], "lost": ["held", "back"], "back": ["held", "lost"]},
    "synced": {"diff": ["trunc", "snap"], "trunc": ["diff", "snap"], "snap": ["diff", "trunc"]},
    "obeyed": {"attack": ["retreat"], "retreat": ["attack"]},
    "decided": {"commit": ["abort"], "abort": ["commit"]},
}
# The position of the word that a condition compares exactly.
NUMBERS = {"epoch": 1, "round": 1, "zxid": 1, "ephemerals": 2, "fired": 3}
TEXTS = {"value": 2, "returned": 2, "members": 1}
# These conditions search for the text, so a shorter or similar text may be found as well.
SEARCHES = {"stored": 1, "chosen": 1, "has": 1}


def words_of(line):
    return [word for word in WORD.findall(line) if not word.startswith("#")]


def off_by_one(word):
    """The neighbours of the number that ends `word`, as in 7, 1:7 and version=7."""
    match = re.fullmatch(r"(|.*[:=])(\d+)", word)
    if not match:
        return []
    return [f"{match[1]}{number}" for number in (int(match[2]) + 1, int(match[2]) - 1) if 0 <= number < 2**32]


def longer(word):
    return '"' + (word[1:-1] if word.startswith('"') else word) + '~"'


def similar_texts(word):
    """A longer text, a shorter one, and one of the same length."""
    text = word[1:-1] if word.startswith('"') else word
    return [longer(word)] + ([f'"{text[:-1]}"', f'"{text[:-1]}~"'] if text and "\\" not in text[-4:] else [])


def replacements(words):
    """Yields (position, word) for each change of one word that makes a true condition false."""
    name, last = words[0], len(words) - 1
    for at, word in enumerate(words):
        if word in ("is", "are") and at == last - 1:
            yield from ((last, other) for other in FATES.get(words[last]) or STATES.get(words[last], ["down"]))
            return
        if word in COMPARISONS:
            yield at, COMPARISONS[word]
            return
    for at, word in enumerate(words[1:], 1):
        yield from ((at, other) for other in CHOICES.get(name, {}).get(word, []))
        if at == NUMBERS.get(name) or (name in ("stat", "members") and "=" in word):
            yield from ((at, other) for other in off_by_one(word))
        elif at == TEXTS.get(name):
            yield from ((at, other) for other in similar_texts(word))
        elif at == SEARCHES.get(name):
            yield at, longer(word)
    if name in ("present", "absent"):
        yield 0, "absent" if name == "present" else "present"
    elif name == "answered" and last == 2 and words[2].isupper():
        yield 2, "NONODE" if words[2] == "OK" else "OK"
    elif name == "connected" and "to" in words:
        yield last, words[1]


def other_values(words):
    return [words[:at] + [word] + words[at + 1:] for at, word in replacements(words)]


def addressed(words):
    """A condition on the memory of servers is false while they are down or do not exist, and so is this one."""
    return [["present", "/", "at", words[at + 1]] for at, word in enumerate(words[:-1])
            if word in ("at", "by") and not {"synced", "logged", "stored"} & set(words)]


def negation(words):
    return words[1:] if words[0] == "not" else ["not"] + words


@dataclass(eq=False)
class Expectation:
    file: "Scenario"
    index: int  # in file.lines
    indent: str
    head: list  # the words before `expect`
    condition: list
    tail: list  # `as NAME` or `from TIME`
    on_arrival: bool = False  # a `within` line did not have to wait

    def text(self):
        return " ".join(self.head + ["expect"] + self.condition + self.tail)

    def key(self):
        """The name in survivors.txt. It has no line number, so that other edits of the file do not affect it."""
        same = [other for other in self.file.expectations if other.text() == self.text()]
        nth = [other.index for other in same].index(self.index) + 1
        return f"{self.file.name}: {self.text()}" + (f" ({nth})" if len(same) > 1 else "")

    def contradictions(self):
        kind, condition = self.head[0], self.condition
        if kind == "sometimes":
            return [["never", "expect"] + condition]
        if kind == "never":
            values = addressed(condition)
        elif condition[0] == "not":
            values = [negation(other) for other in addressed(condition)]
        else:
            values = other_values(condition)
        if kind != "within":
            return [[kind, "expect"] + other + self.tail for other in values + [negation(condition)]]
        # While a line waits, its opposite is true. So the contradictions apply to the instant at which it holds.
        tail = self.tail if "from" in self.tail else []
        lines = [["within", "0s", "expect"] + other + tail for other in values + [negation(condition)]]
        if self.on_arrival:  # it may have seen only the state before the action that it is meant to test
            lines[-1][1] = self.head[1]
        return lines

    def copies(self):
        """A run with a seed ends at the first violation, so it needs a copy for each contradiction."""
        probes = [" ".join(words) for words in self.contradictions()]
        if any(line.startswith("fuzz ") for line in self.file.lines):
            return [Copy(self, [probe]) for probe in probes]
        return [Copy(self, probes)]

    def without_waiting(self):
        """The file, changed to end when this line is reached."""
        lines = self.file.with_one_seed()
        return lines[:self.index] + [self.indent + END] + lines[self.index:]


@dataclass
class Copy:
    """A file in which the `probes` replace an expectation, or follow it if it is a `within` line."""
    expectation: Expectation
    probes: list

    def first_index(self):
        return self.expectation.index + (self.expectation.head[0] == "within")

    def lines(self):
        one = self.expectation
        lines = one.file.lines if one.head[0] == "sometimes" else one.file.with_one_seed()
        added = [one.indent + line for line in self.probes + [END] * (one.head[0] == "within")]
        return lines[:self.first_index()] + added + lines[one.index + 1:]

    def survival(self, report):
        """How the expectation survived; None if it did not."""
        for number, probe in enumerate(self.probes, self.first_index() + 1):
            verdicts = verdicts_at(report, number)
            if not any(verdict["verdict"] == "VIOLATED" for verdict in verdicts):
                return f"`{probe}` is not violated: " + ", ".join(f"{it['verdict']} at {it['at']}" for it in verdicts)
        return "the run passes with a violated expectation" if report["verdict"] == "holds" else None


class Scenario:
    def __init__(self, path):
        self.name = os.path.relpath(Path(path).resolve(), ROOT)
        self.lines = Path(path).read_text().split("\n")
        self.expectations = []
        for index, line in enumerate(self.lines):
            words = words_of(line)
            if "expect" in words[1:3] or words[2:5] == ["of", "progress", "expect"]:
                at = words.index("expect")
                end = -2 if len(words) > at + 3 and words[-2] in ("as", "from") else len(words)
                indent = line[:len(line) - len(line.lstrip())]
                self.expectations.append(Expectation(self, index, indent, words[:at], words[at + 1:end], words[end:]))

    def with_one_seed(self):
        return [re.sub(r"^(fuzz .*seeds=\d+)\.\.\d+", r"\1", line) for line in self.lines]

    def with_arrivals(self):
        """The file with an ARRIVAL line before each `within` line, and the new line number of each expectation."""
        lines, numbers = self.with_one_seed(), []
        for expectation in self.expectations:
            added = len(lines) - len(self.lines)
            if expectation.head[0] == "within":
                lines.insert(expectation.index + added, expectation.indent + ARRIVAL)
                added += 1
            numbers.append(expectation.index + added + 1)
        return lines, numbers


def run_batch(terrarium, paths):
    """The report of the last run of each file; None for a file that is invalid."""
    done = subprocess.run([terrarium, "sim", "run", "--json", "--no-strict", *paths],  # ARRIVAL lines test nothing
                          capture_output=True, text=True, errors="replace")
    if done.returncode < 0:
        sys.exit(f"terrarium was killed by signal {-done.returncode}:\n{done.stderr[-2000:]}")
    if done.stdout or len(paths) == 1:
        reports = {report.get("file"): report for report in map(json.loads, done.stdout.splitlines())}
        return [reports.get(path) for path in paths]
    half = len(paths) // 2  # one invalid file keeps all from running
    return run_batch(terrarium, paths[:half]) + run_batch(terrarium, paths[half:])


def run_all(terrarium, files):
    reports = []
    with tempfile.TemporaryDirectory() as directory:
        for first in range(0, len(files), BATCH):
            paths = []
            for lines in files[first:first + BATCH]:
                paths.append(f"{directory}/{len(paths)}.scn")
                Path(paths[-1]).write_text("\n".join(lines))
            reports += run_batch(terrarium, paths)
    return reports


def verdicts_at(report, number):
    """A line that is repeated has several verdicts."""
    return [verdict for verdict in report["expectations"] if verdict["line"] == number]


def select(terrarium, scenarios):
    """Runs the unchanged files. Returns the expectations to perturb, and the number of the others."""
    marked = [scenario.with_arrivals() for scenario in scenarios]
    selected, left_out = [], 0
    for scenario, (_, numbers), report in zip(scenarios, marked, run_all(terrarium, [lines for lines, _ in marked])):
        if report is None:
            sys.exit(f"{scenario.name} is invalid")
        must_fail = "/canary/" in scenario.name or report["verdict"] == "fails-as-it-must"
        if report["exit"] != 0 and not must_fail:
            sys.exit(f"{scenario.name} fails without a perturbation")
        arrivals = {number - 1 for number, one in zip(numbers, scenario.expectations) if one.head[0] == "within"}
        if {verdict["line"] for verdict in report["expectations"]} != set(numbers) | arrivals:
            sys.exit(f"{scenario.name}: this test does not recognise all of its expectations")
        for expectation, number in zip(scenario.expectations, numbers):
            verdict = verdicts_at(report, number)[0]
            if must_fail and verdict["verdict"] != "held":
                left_out += 1
                continue
            if number - 1 in arrivals:
                expectation.on_arrival = verdicts_at(report, number - 1)[0]["at"] == verdict["at"]
            selected.append(expectation)
    return selected, left_out


def perturb(terrarium, expectations):
    """Returns the number of contradictions that ran, and how each survivor survived."""
    copies = [copy for expectation in expectations for copy in expectation.copies()]
    results = list(zip(copies, run_all(terrarium, [copy.lines() for copy in copies])))
    # A guest may lack one of the other values, such as a state. The remaining contradictions still count.
    copies = [Copy(copy.expectation, [probe]) for copy, report in results if report is None for probe in copy.probes]
    results += zip(copies, run_all(terrarium, [copy.lines() for copy in copies]))
    results = [(copy, report) for copy, report in results if report is not None]

    survivors = {expectation: "no perturbed file is valid" for expectation in expectations}
    for copy, _ in results:
        survivors.pop(copy.expectation, None)
    survivors.update({copy.expectation: copy.survival(report) for copy, report in results if copy.survival(report)})
    return sum(len(copy.probes) for copy, _ in results), survivors


def waited_within_an_instant(terrarium, expectations):
    """Many events have the same time, so a line that holds at its time of arrival may still have waited."""
    reports = run_all(terrarium, [expectation.without_waiting() for expectation in expectations])
    return [expectation for expectation, report in zip(expectations, reports)
            if report is not None and verdicts_at(report, expectation.index + 2)[0]["verdict"] == "VIOLATED"]


def read_justified():
    """In survivors.txt, each indented reason applies to the expectations above it."""
    justified, waiting = set(), []
    for line in SURVIVORS.read_text().splitlines():
        if line.startswith(" "):
            justified.update(waiting)
            waiting = []
        elif line and not line.startswith("#"):
            waiting.append(line)
        elif waiting:
            break
    if waiting:
        sys.exit(f"{SURVIVORS}: no reason follows {waiting[-1]}")
    return justified


def main(terrarium, paths):
    scenarios = [Scenario(path) for path in paths]
    expectations, left_out = select(terrarium, scenarios)
    ways, survived = perturb(terrarium, expectations)
    waited = waited_within_an_instant(terrarium, [one for one in survived if one.on_arrival])
    for expectation in waited:
        expectation.on_arrival = False
        del survived[expectation]
    survived.update(perturb(terrarium, waited)[1])

    survivors = {expectation.key(): how for expectation, how in survived.items()}
    names = {scenario.name for scenario in scenarios}
    justified = {key for key in read_justified()
                 if key.split(":")[0] in names or not (ROOT / key.split(":")[0]).exists()}
    for key in sorted(survivors.keys() - justified):
        print(f"{key}\n    survived: {survivors[key]}")
    for key in sorted(justified - survivors.keys()):
        print(f"{key}\n    is not a survivor; remove it from {SURVIVORS.name}")
    kinds = Counter(expectation.head[0] for expectation in expectations)
    print(f"{len(expectations)} expectations perturbed ({', '.join(f'{n} {kind}' for kind, n in kinds.most_common())}) "
          f"in {ways} ways; "
          f"{len(survivors)} survived, {len(survivors.keys() & justified)} of them justified")
    print(f"{left_out} more are violated or cut short in scenarios that must fail")
    return 0 if expectations and survivors.keys() == justified else 1


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1], sys.argv[2:]))
