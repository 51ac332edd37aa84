"""Tests bench/attacks. It runs no search on the held-out half."""
import hashlib
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "bench/attacks"), str(ROOT / "bench/search")]

import guests  # noqa: E402
import hunt  # noqa: E402
import records  # noqa: E402

PUBLISHED = [attack for attack in guests.all_attacks() if attack.half in guests.HALVES]
# Each lot leaves out the attack that had already been studied.
LOTS = [["fab", "hbft", "ibft", "neo-dbft", "pbft-reads", "tendermint", "zyzzyva"],
        ["celo", "charon", "malachite-evidence", "monad", "raijin", "relab-hotstuff", "vega"]]


def hunter(name):
    attack = next(attack for attack in PUBLISHED if attack.name == name)
    return hunt.Hunter(ROOT / "build/terrarium", attack, guests.guest_of(attack, ROOT / "build/attacks"))


class Attacks(unittest.TestCase):
    def test_each_written_attack_fails_with_the_flaw_and_holds_with_the_repair(self):
        names = [attack.name for attack in PUBLISHED if attack.name not in guests.LIBRARY_BUGS]  # see guests.malachite
        done = subprocess.run([ROOT / "bench/attacks/run", "--written", "--half", "both", "--only", *names],
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(done.stdout.count("fails-as-it-must"), 14)

    def test_the_halves_follow_the_lot(self):
        held_out = set()
        for lot in LOTS:
            held_out.update(sorted(lot, key=lambda name: hashlib.sha256(name.encode()).digest())[3:])
        self.assertEqual({attack.name for attack in PUBLISHED if attack.half == "held-out"}, held_out)


class Runner(unittest.TestCase):
    def test_a_finding_that_holds_with_the_repair_counts(self):
        search = hunter("neo-dbft").search("twins", 1, 10)
        self.assertEqual(search.detection.check, "agreement")
        self.assertEqual(search.worlds, search.detection.seed)

    def test_the_search_continues_after_a_finding_that_fails_with_the_repair(self):
        ineffective = iter([lambda scenario, bug: scenario])
        repair = hunt.with_repair
        with mock.patch("hunt.with_repair", lambda *arguments: next(ineffective, repair)(*arguments)):
            search = hunter("neo-dbft").search("twins", 1, 10)
        self.assertLess(search.uncounted[0].seed, search.detection.seed)
        self.assertEqual(search.worlds, search.detection.seed)

    def test_a_row_replaces_only_the_row_with_its_label_and_keys(self):
        table = records.Table("table.tsv", ("key",), ("value",))
        with tempfile.TemporaryDirectory() as root, mock.patch("records.ROOT", Path(root)):
            Path(root, "results").mkdir()
            for label, key, value in [("old", "a", "1"), ("new", "a", "2"), ("new", "b", "3"), ("new", "a", "4")]:
                table.record(label, "commit", [key, value])
            lines = Path(root, "results/table.tsv").read_text().splitlines()
        self.assertEqual([line.split("\t")[:3] for line in lines if not line.startswith("#")],
                         [["label", "key", "value"], ["new", "a", "4"], ["new", "b", "3"], ["old", "a", "1"]])


unittest.main()
