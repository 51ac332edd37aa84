#!/usr/bin/env python3
"""Tests workload conditions, the summary of a run and `sim list`. Usage: workload.py PROGRAM SOURCE_DIR

The expected values are computed here from the client history and the recorded trace events, which the runner's
accounting does not use."""
import json
import math
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from fractions import Fraction

PROGRAM, SOURCE = (pathlib.Path(argument).resolve() for argument in sys.argv[1:3])

# Two failovers make operations slow, a broken connection leaves some unknown, some fail, and the last ones never finish.
WORLD = """cluster zookeeper voters=3 tick=200ms
client c1 servers=s3,s1
client c2 servers=s2
when leader ready
when connected c1
when connected c2
every 10ms c1 set / "$n" as w1
every 35ms c2 get /
every 400ms c2 delete /missing
at 501ms pause leader for 300ms
at 700ms crash leader for 400ms
at 1500ms crash leader for 400ms
at 2s hold c1 -> all for 50ms
at +30ms break c1 <-> all
at 2900ms pause all
run 3s
"""
END_US = 3_000_000


def sim(*words):
    return subprocess.run([PROGRAM, "sim", *words], capture_output=True, text=True, cwd=SOURCE)


def outcome(op):
    return {"OK": "acknowledged", "NONODE": "failed", "CONNECTIONLOSS": "unknown"}[op["code"]] if "return" in op else "pending"


def count(ops, *outcomes):
    return sum(outcome(op) in outcomes for op in ops)


def longest_gap(ops):
    """The length and the start of the longest gap of a workload that writes until the end."""
    writes = [op for op in ops if op["op"] != "getData"]
    moments = sorted(op["return"] for op in writes if outcome(op) == "acknowledged")
    moments = [min(op["invoke"] for op in writes), *moments, END_US]
    return max(((b - a, a) for a, b in zip(moments, moments[1:])), key=lambda gap: gap[0])


def percentile(ops, percent):
    times = sorted(op["return"] - op["invoke"] if outcome(op) == "acknowledged" else math.inf for op in ops)
    return times[math.ceil(Fraction(percent) * len(times) / 100) - 1]


def micros(seconds):
    return math.inf if seconds is None else round(seconds * 1_000_000)


class Numbers(unittest.TestCase):
    seed = ()

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        cls.result = cls.run_with([], "--history", cls.folder / "history", "--view", cls.folder / "run.json")
        cls.ops = [op for op in map(json.loads, (cls.folder / "history").read_text().splitlines()) if "op" in op]
        cls.writes = [op for op in cls.ops if op["op"] == "setData"]

    @classmethod
    def run_with(cls, conditions, *options):
        file = cls.folder / "world.scn"
        file.write_text(WORLD + "".join(f"finally expect {condition}\n" for condition in conditions))
        done = sim("run", "--json", *cls.seed, *options, file)
        assert done.returncode in (0, 1), done.stdout + done.stderr
        return json.loads(done.stdout.splitlines()[0])

    def check(self, holds, fails):
        """Returns the messages of the conditions that must fail."""
        verdicts = self.run_with(holds + fails)["expectations"]
        self.assertEqual([verdict["verdict"] for verdict in verdicts],
                         ["held"] * len(holds) + ["VIOLATED"] * len(fails), verdicts)
        return [verdict["why"] for verdict in verdicts[len(holds):]]

    def check_exactly(self, measure, value, unit, selection):
        """Every comparison must switch exactly at the value. Returns a failure message."""
        def line(sign, bound):
            return f"{measure} {sign} {bound}{unit} {selection}"

        return self.check(
            [line("<=", value), line(">=", value), line("==", value), line("<", value + 1), line(">", value - 1)],
            [line("<", value), line(">", value), line("!=", value), line("<=", value - 1), "not " + line("==", value)])[0]

    def elections(self):
        run = json.loads((self.folder / "run.json").read_text())
        said = [(event[2], run["strings"][event[6]], run["strings"][event[7]]) for event in run["events"] if event[0] == 2]
        return sum(code == "elected" and f"leader=s{who + 1}" in values.split() for who, code, values in said)

    def test_the_summary_matches_the_history(self):
        summary = self.result["workload"]
        self.assertEqual(summary["operations"], len(self.ops))
        for name in ("acknowledged", "failed", "unknown", "pending"):
            self.assertGreater(count(self.ops, name), 0, name)
            self.assertEqual(summary[name], count(self.ops, name), name)
        self.assertEqual((micros(summary["write_gap"]["seconds"]), micros(summary["write_gap"]["from"])), longest_gap(self.ops))
        for name, percent in (("p50", 50), ("p90", 90), ("p99", 99), ("max", 100)):
            self.assertEqual(micros(summary["latency_seconds"][name]), percentile(self.ops, percent), name)
        self.assertEqual(summary["elections"], self.elections())

    def test_write_gap(self):
        for selection, ops in (("", self.ops), ("of w1", self.writes), ("of c1", self.writes),
                               ("from 2500ms", [op for op in self.ops if op["invoke"] >= 2_500_000])):
            length, start = longest_gap(ops)
            why = self.check_exactly("write-gap", length, "us", selection)
            self.assertIn(f"{length / 1000:.3f}", why)
            self.assertIn(f"{start / 1e6:.6f}", why)
        self.check([], ["write-gap <= 2s of c2"])  # all of its writes fail

    def test_latency(self):
        early = [op for op in self.ops if op["client"] == "c2" and 450_000 <= op["invoke"] <= 800_000]
        for rank, selection, ops in (("50", "until 2500ms", [op for op in self.ops if op["invoke"] <= 2_500_000]),
                                     ("72.5", "of w1 until 1s", [op for op in self.writes if op["invoke"] <= 1_000_000]),
                                     ("60", "of c2 from 450ms until 800ms", early)):
            value = percentile(ops, rank)
            self.assertIn(f"{value / 1000:.3f}", self.check_exactly(f"latency p{rank}", value, "us", selection))

    def test_operations_without_an_acknowledgement_are_slower_than_any_bound(self):
        self.check([], ["latency max <= 1h", "latency p99 <= 1h of w1", "latency p50 <= 1h from 2901ms"])

    def test_throughput(self):
        def rate(ops, end_us):
            return count(ops, "acknowledged") * 1e6 / (end_us - min(op["invoke"] for op in ops))

        early = [op for op in self.writes if op["invoke"] <= 1_000_000]
        for selection, value in (("", rate(self.ops, END_US)), ("of w1 until 1s", rate(early, max(op["return"] for op in early)))):
            [why] = self.check([f"throughput >= {math.floor(value)}/s {selection}"],
                               [f"throughput >= {math.floor(value) + 1} {selection}"])
            self.assertIn(f"{math.floor(value * 10) / 10:.1f} per second", why)
        self.assertAlmostEqual(self.result["workload"]["per_second"], rate(self.ops, END_US), delta=0.001)
        self.check([], ["throughput <= 1000/s from 2901ms"])  # nothing has ended, so it is undecided

    def test_errors(self):
        ops = [op for op in self.ops if op["invoke"] <= 2_500_000]
        for measure, outcomes in (("errors", ("failed", "unknown")), ("failed", ("failed",)), ("unknown", ("unknown",))):
            value = count(ops, *outcomes)
            why = self.check_exactly(measure, value, "", "until 2500ms")
            self.assertIn(f"{value} of {len(ops)}", why)
            self.assertIn(f"{min(op['return'] for op in ops if outcome(op) in outcomes) / 1e6:.6f}", why)
            ppm = math.ceil(Fraction(value * 1_000_000, len(ops)))
            self.check([f"{measure} <= {ppm}ppm until 2500ms"], [f"{measure} <= {ppm - 1}ppm until 2500ms"])

    def test_pending_operations_may_still_become_errors(self):
        low, high = count(self.ops, "failed", "unknown"), count(self.ops, "failed", "unknown", "pending")
        self.check([f"errors <= {high}", f"errors >= {low}"], [f"errors < {high}", f"errors > {low}"])

    def test_elections(self):
        self.assertEqual(self.elections(), 3)
        self.check_exactly("elections", 3, "", "")
        self.check_exactly("elections", 1, "", "from 600ms until 1400ms")


class NumbersWithSeed(Numbers):
    seed = ("--seed", "3")


class Commands(unittest.TestCase):
    def test_the_summary_comes_before_the_verdict_unless_quiet(self):
        lines = sim("run", "availability/asymmetric_partition").stdout.splitlines()
        self.assertEqual([line.split()[0] for line in lines[-4:-1]], ["workload", "write", "latency"])
        self.assertEqual(lines[-1].split()[1], "holds")
        manual = (SOURCE / "docs/reference/scenario-language.md").read_text()
        self.assertIn(re.sub(r"\d+", "N", "\n".join(lines[-4:-1])), re.sub(r"\d+", "N", manual))
        self.assertEqual(len(sim("run", "--quiet", "availability/asymmetric_partition").stdout.splitlines()), 1)

    def test_the_first_example_of_the_manual_holds(self):
        with tempfile.NamedTemporaryFile("w", suffix=".scn") as file:
            section = (SOURCE / "docs/reference/scenario-language.md").read_text().split("\n## Bounds on ")[1]
            file.write(section.split("```\n")[1])
            file.flush()
            done = sim("run", "--strict", "--quiet", file.name)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_throughput_condition_prints_the_figure_and_the_limits_of_the_model(self):
        for seeds, figure in (((), r"throughput  1\d\d\.\d per second"), (("--seeds", "1..5"), r"throughput  mean 1\d\d\.\d")):
            self.assertRegex(sim("run", "availability/throughput_across_regions", *seeds).stdout, figure + ".*\n  not modelled: CPU")

    def test_a_run_without_operations_has_no_summary(self):
        self.assertNotIn("workload", sim("run", "election/id_decides").stdout.split())
        self.assertNotIn("workload", json.loads(sim("run", "--json", "election/id_decides").stdout.splitlines()[0]))

    def test_list_finds_the_availability_scenarios_and_they_hold(self):
        for words in ("rolling restart", "asymmetric partition", "slow disk", "flapping follower",
                      "failover during reconfiguration"):
            name = "availability/" + words.replace(" ", "_")
            for arguments in (words.split(), [words], [words.title().replace(" ", "-")]):
                self.assertIn(name, sim("list", "--names", *arguments).stdout.split())
            done = sim("run", "--strict", "--seeds", "1..5", "--jobs", "1", name)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_list_describes_canaries(self):
        lines = sim("list", "/canary/").stdout.splitlines()
        self.assertGreater(len(lines), 20)
        for line in lines:
            self.assertRegex(line, r"Must fail: [a-z-]+\. \S+ .*\.$")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
