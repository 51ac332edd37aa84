#!/usr/bin/env python3
"""Compares what `terrarium incident` reports about the incidents of generate.py with what the simulator knows.

usage: score.py TERRARIUM FOLDER [--apache] NUMBER...

The drafts run on Terrarium. With --apache, those of incidents of Apache run on their own release.
It prints a line for each incident and the totals, and exits with 1 if an observation is wrong or missing.
"""

import json
import re
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import pairwise
from pathlib import Path
from typing import Any

type Entry = dict[str, Any]

WORLD_BEGINS_MS = 1_700_000_000_000
TOLERANCE_MS = 150
NOT_WRITES = ("createSession", "closeSession", "error")
# For each inferred fault, the injected ones that it stands for. Apache's log does not show a planned stop.
FITTING = {
    "crash": {"crash", "shutdown"},
    "power": {"power"},
    "stop": {"shutdown"},
    "freeze": {"pause"},
    "partition": {"isolate"},
    "freeze-or-partition": {"pause", "isolate"},
    "freeze-partition-or-power": {"pause", "isolate", "power"},
}


@dataclass
class Line:
    ms: float
    who: str
    text: str


def parse_timeline(text: str) -> list[Line]:
    return [
        Line(float(at) * 1000, who, words)
        for at, who, words in re.findall(r"^ *(\d+\.\d{6}) +(\S+) +(.*)$", text, re.MULTILINE)
    ]


def leaders_in(timeline: list[Line]) -> list[tuple[int, int]]:
    """Pairs of epoch and server."""
    return [
        (int(found[1]), int(line.who[1:]))
        for line in timeline
        if (found := re.match(r"becomes the leader of epoch (\d+)", line.text))
    ]


class Truth:
    def __init__(self, folder: Path) -> None:
        self.incident = json.loads((folder / "incident.json").read_text())
        self.timeline = parse_timeline((folder / "timeline.txt").read_text())
        self.leaders = leaders_in(self.timeline)
        self.txns = [
            line for line in map(json.loads, (folder / "history.jsonl").read_text().splitlines()) if "time_ms" in line
        ]
        self.writes = [txn for txn in self.txns if txn["type"] not in NOT_WRITES]
        self.expiries = {txn["session"]: txn for txn in self.txns if txn["type"] == "closeSession" and txn["cxid"] == 0}
        self.files = folder.parent / "files"

    def ms_of(self, time: str, server: int = 1) -> float:
        """The simulated time at which that server's log shows `time`."""
        wall_ms = datetime.fromisoformat(time).replace(tzinfo=UTC).timestamp() * 1000
        return float(wall_ms - WORLD_BEGINS_MS - self.incident["zone_ms"] - self.incident["offsets_ms"][server - 1])

    def is_time_of(self, txn: Entry, time: str) -> bool:
        leader = dict(self.leaders)[int(txn["zxid"], 16) >> 32]
        return bool(
            abs(txn["time_ms"] - WORLD_BEGINS_MS - self.incident["offsets_ms"][leader - 1] - self.ms_of(time))
            <= TOLERANCE_MS
        )

    def has(self, entry: Entry, pattern: str, early_ms: float = 0, late_ms: float = 0) -> bool:
        """Does the timeline have such a line of the entry's server, at its time?"""
        ms = self.ms_of(entry["time"])
        return any(
            line.who == f"s{entry['server']}"
            and re.match(pattern, line.text)
            and -early_ms - TOLERANCE_MS <= line.ms - ms <= late_ms + TOLERANCE_MS
            for line in self.timeline
        )

    def injected(self) -> list[tuple[str, int, float, float]]:
        """The faults of servers, each with its kind, server, beginning and end."""
        faults = []
        for fault in self.incident["faults"]:
            for line in self.timeline:
                named = re.match(r"(s\d) (?:crash|pause|receives SIGTERM)|-- isolate (s\d)", f"{line.who} {line.text}")
                if named and abs(line.ms - fault["at_ms"]) <= 2:
                    faults.append((fault["kind"], int((named[1] or named[2])[1:]), line.ms, line.ms + fault["for_ms"]))
        return faults

    def log_times(self, server: int) -> list[float]:
        (host,) = [myid.parent.parent for myid in self.files.glob("*/data/myid") if int(myid.read_text()) == server]
        stamps = re.findall(
            r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}", (host / "zookeeper.log").read_text(), re.MULTILINE
        )
        return [self.ms_of(stamp, server) for stamp in stamps]

    # ---- one rule for each kind of observation ----

    def expiry(self, entry: Entry) -> bool:
        own = [txn for txn in self.txns if txn["session"] == entry["session"]]
        paths = sorted(
            txn["path"] for txn in own if txn["type"].startswith("create") and "path" in txn
        )  # these clients create only ephemerals
        is_described = (
            entry["timeout_ms"] == own[0]["timeout"]
            and sorted(entry["ephemerals"]) == paths
            and entry["ephemeral_count"] == len(paths)
        )
        clients = [int(line.who[1:]) for line in self.timeline if line.who[0] == "c" and entry["session"] in line.text]
        is_named = (
            "client" not in entry or not clients or entry["client"] == f"10.0.0.{self.incident['voters'] + clients[0]}"
        )
        return (
            entry["session"] in self.expiries and self.is_time_of(own[-1], entry["time"]) and is_described and is_named
        )

    def gap(self, entry: Entry) -> bool:
        return any(
            (before["zxid"], after["zxid"]) == (entry["zxid_before"], entry["zxid_after"])
            and self.is_time_of(before, entry["time"])
            and self.is_time_of(after, entry["until"])
            for before, after in pairwise(self.writes)
        )

    def silence(self, entry: Entry) -> bool:
        begin, end = self.ms_of(entry["since"]) + TOLERANCE_MS, self.ms_of(entry["time"]) - TOLERANCE_MS
        return not any(begin < ms < end for ms in self.log_times(entry["server"]))

    def pause(self, entry: Entry) -> bool:
        lengths = [
            end - begin for kind, server, begin, end in self.injected() if kind == "pause" and server == entry["server"]
        ]
        return self.has(entry, "end of pause") and any(
            entry["least_ms"] <= length <= entry["most_ms"] for length in lengths
        )

    def uncommitted(self, entry: Entry) -> bool:
        committed = self.expiries.get(entry["session"])
        return committed is None or not self.is_time_of(committed, entry["time"])

    def loses_follower(self, entry: Entry) -> bool:
        """One of the two had a fault, during the timeout that the entry reports."""
        ms, limit_ms = self.ms_of(entry["time"]), self.incident["tick_ms"] * self.incident["sync"]
        return any(
            server in (entry["server"], entry["follower"]) and begin < ms < end + 2 * limit_ms
            for _, server, begin, end in self.injected()
        )

    def is_true(self, entry: Entry) -> bool:
        rules: dict[str, Callable[[Entry], bool]] = {
            "leader": lambda one: self.has(one, rf"becomes the leader of epoch {one['epoch']}\b"),
            "steps-down": lambda one: self.has(one, "stops leading"),
            "joins": lambda one: self.has(one, "follows s"),
            # The simulator sees that only in the server's next vote, which can take seconds if it is cut off.
            "loses-leader": lambda one: self.has(one, "stops following", late_ms=6000),
            "loses-follower": self.loses_follower,
            "start": lambda one: self.has(one, r"start\b(?!s)"),
            "stop": lambda one: self.has(one, "receives SIGTERM"),
            "failure": lambda one: self.has(one, "halts"),
            "hand-over": lambda one: self.has(one, "receives SIGTERM", early_ms=3000),
            "pause": self.pause,
            "slow-fsync": lambda one: self.has(one, "end of pause"),
            "silence": self.silence,
            "gap": self.gap,
            "expiry": self.expiry,
            "uncommitted-expiry": self.uncommitted,
        }
        return rules[entry["kind"]](entry)


def mistakes_of(truth: Truth, report: Entry) -> list[str]:
    observed = report["observed"]
    mistakes = [f"false: {entry['time']} {entry['text']}" for entry in observed if not truth.is_true(entry)]
    if (
        leaders := [(entry["epoch"], entry["server"]) for entry in observed if entry["kind"] == "leader"]
    ) != truth.leaders:
        mistakes.append(f"leaders {leaders}, not {truth.leaders}")
    if (expired := {entry["session"] for entry in observed if entry["kind"] == "expiry"}) != set(truth.expiries):
        mistakes.append(f"expiries {expired}, not {set(truth.expiries)}")
    offsets = truth.incident["offsets_ms"]
    for server in report["servers"]:
        if (
            server["offset_ms"] is not None
            and abs(server["offset_ms"] - offsets[server["id"] - 1] + offsets[0]) > TOLERANCE_MS
        ):
            mistakes.append(f"the offset of server {server['id']}")
    return mistakes


def is_reproduced(truth: Truth, draft: Path, command: list[str]) -> bool:
    """Runs the draft, and judges its timeline and its transactions. The verdicts of `incident` play no part."""
    if not draft.exists():
        return len(truth.leaders) == 1 and not truth.expiries
    history = draft.with_suffix(".jsonl")
    timeline = parse_timeline(
        subprocess.run([*command, "--history", str(history)], capture_output=True, text=True, check=False).stdout
    )
    lines = list(map(json.loads, history.read_text().splitlines()))
    sessions = dict(re.findall(r"# Session (\w+) (?:expired|survived).*\n(?:#.*\n)*client (c\d+)", draft.read_text()))
    clients = {line["session"]: line["client"] for line in lines if line.get("state") == "connected"}
    expired = {
        clients.get(line["session"]) for line in lines if line.get("type") == "closeSession" and line["cxid"] == 0
    }
    has_leaders = [server for _, server in leaders_in(timeline)] == [server for _, server in truth.leaders]
    return has_leaders and expired - {"W", None} == {sessions.get(session, "missing") for session in truth.expiries}


def score(program: str, folder: Path, number: int, on_apache: bool) -> Counter[str]:
    truth = Truth(folder / str(number) / "truth")
    servers = (
        f"apache:{folder / 'apache' / truth.incident['release']}"
        if on_apache and truth.incident["release"]
        else "builtin"
    )
    with tempfile.TemporaryDirectory() as scratch:
        draft = Path(scratch) / "draft.scn"
        command = [program, "incident", str(truth.files), "--json", "--draft", str(draft), "--servers", servers]
        report = json.loads(subprocess.run(command, capture_output=True, text=True, check=True).stdout)
        reproduced = is_reproduced(
            truth, draft, [program, "sim", "run", str(draft), "--no-strict", "--program", f"servers={servers}"]
        )
        has_secret = draft.exists() and re.search("secret|/lock", draft.read_text())
    mistakes = mistakes_of(truth, report) + ["the draft has a value or a path"] * bool(has_secret)
    events = report["replay"]["events"] if report["replay"] else []
    inferred = [entry for entry in report["inferred"] if entry["kind"] == "fault" and entry["fault"] != "hand-over"]
    right = [
        entry
        for entry in inferred
        if any(
            server == entry["server"]
            and kind in FITTING.get(entry["fault"], ())
            and begin - 3000 <= truth.ms_of(entry["time"]) <= end + 3500
            for kind, server, begin, end in truth.injected()
        )
    ]
    totals = Counter(
        incidents=1,
        leaders=len(truth.leaders),
        expiries=len(truth.expiries),
        observations=len(report["observed"]),
        mistakes=len(mistakes),
    )
    totals.update(
        reproduced=reproduced,
        claimed=all(event["reproduced"] for event in events),
        paused_clients=sum("pauses its" in event["text"] for event in events),
    )
    totals.update(injected_faults=len(truth.injected()), inferred_faults=len(inferred), right_faults=len(right))
    print(
        number,
        truth.incident["release"] or "Terrarium",
        *(f"{name}={count:d}" for name, count in totals.items() if name != "incidents"),
        flush=True,
    )
    for text in mistakes + [f"not reproduced: {event['text']}" for event in events if not event["reproduced"]]:
        print("   ", text)
    return totals


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    total: Counter[str] = Counter()
    for number in [int(argument) for argument in sys.argv[3:] if argument != "--apache"]:
        total.update(score(sys.argv[1], Path(sys.argv[2]).resolve(), number, "--apache" in sys.argv))
    print("total", *(f"{name}={count:d}" for name, count in total.items()))
    sys.exit(1 if total["mistakes"] else 0)
