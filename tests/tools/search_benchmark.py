"""Tests the parts of bench/search and bench/fixes that need neither a download nor a simulator."""
import sys
import unittest
from pathlib import Path

SEARCH = Path(__file__).resolve().parents[2] / "bench/search"
sys.path[:0] = [str(SEARCH), str(SEARCH / "held-out/systems"), str(SEARCH.parent / "fixes")]

import catalogue  # noqa: E402
import client  # noqa: E402
import planted  # noqa: E402
import simulator  # noqa: E402


class Runner(unittest.TestCase):
    def test_each_bug_has_its_files(self):
        bugs = catalogue.all_bugs()
        self.assertEqual({bug.half for bug in bugs}, {*catalogue.WITNESSED, catalogue.BFT, catalogue.STORE})
        for bug in bugs:
            with self.subTest(bug.name):
                self.assertTrue(bug.scenario.exists())
                self.assertTrue(bug.scenario.with_suffix(".programs").exists())
                self.assertEqual(bug.witness.exists(), bug.half in catalogue.WITNESSED)

    def test_omitted_kinds_are_joined(self):
        self.assertEqual(simulator.also_omit(["--omit", "a", "--probes"], ("b", "c")), ["--probes", "--omit", "b,c,a"])
        self.assertEqual(simulator.also_omit(["--probes"], ()), ["--probes"])


class Fixes(unittest.TestCase):
    def test_the_builds_of_a_bug_have_different_sources(self):
        bugs = planted.all_bugs()
        self.assertEqual({bug.half for bug in bugs}, {"development", "held-out"})
        for bug in bugs:
            with self.subTest(bug.name):
                sources = {planted.edited(bug.source, edits) for edits in bug.variants.values()}
                self.assertEqual(len(sources), len(bug.variants))


class Client(unittest.TestCase):
    def test_values_are_padded_on_request(self):
        self.assertEqual(client.encode({"type": "write", "key": "k", "value": 70}), "put k 70\n")
        self.assertEqual(client.encode({"type": "write", "key": "k", "value": 70, "bytes": 5}), "put k 70...\n")
        self.assertEqual(client.encode({"type": "cas", "key": "k", "from": 1, "to": 2, "bytes": 3}), "cas k 1 2..\n")

    def test_padding_is_stripped(self):
        self.assertEqual(client.decode({"type": "read"}, b"ok 70...\n"), {"type": "read_ok", "value": 70})
        self.assertEqual(client.decode({"type": "cas", "from": 70}, b"ok 70...\n"), {"type": "cas_ok"})

    def test_only_a_refusal_is_definite(self):
        self.assertEqual(client.decode({"type": "write"}, b"refused by a follower\n")["code"], client.REFUSED)
        self.assertEqual(client.decode({"type": "write"}, b"error refused\n")["code"], client.INDEFINITE)

    def test_corrupt_padding_is_reported(self):
        self.assertEqual(client.decode({"type": "read"}, b"ok 70.\0.\n")["value"], client.GARBLED)


if __name__ == "__main__":
    unittest.main()
