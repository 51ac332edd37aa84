#!/usr/bin/env python3
"""Tests the clients, workload and checks of services with the guests of ledger.c. Usage: services.py PROGRAM SOURCE_DIR

With TERRARIUM_LONG=1, each correct guest runs 1,000 random worlds instead of 15."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

PROGRAM, SOURCE = (pathlib.Path(argument).resolve() for argument in sys.argv[1:3])
WORK = tempfile.TemporaryDirectory()
KINDS = ["kv", "log", "set", "counter", "lock"]
GUESTS = KINDS + [kind + "-dedup" for kind in KINDS]
HOLDS, VIOLATED, INVALID, NO_PROGRESS, UNDECIDED = 0, 1, 2, 3, 5


def setUpModule():
    subprocess.run(["cc", "-O1", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC", "-I", SOURCE,
                    SOURCE / "tests/services/ledger.c", "-o", "ledger.so"], check=True, cwd=WORK.name)


def path(name):
    return pathlib.Path(WORK.name, name)


def records(text):
    return [json.loads(line) for line in text.splitlines() if line.startswith("{")]


class Case(unittest.TestCase):
    def sim(self, code, command, *words, guest="kv"):
        done = subprocess.run([PROGRAM, "sim", command, "--guest", "./ledger.so", "--guest", guest, *words],
                              capture_output=True, text=True, cwd=WORK.name, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def play(self, code, text, *words, guest="kv", command="run"):
        path("case.scn").write_text(text)
        return self.sim(code, command, "case.scn", *words, guest=guest)

    def requests(self, text, *words, guest="kv"):
        """The server and the id of each request that c1 sends."""
        trace = self.play(HOLDS, text, "--no-strict", "--trace", "messages", *words, guest=guest)
        return [(server, int(number)) for server, number in re.findall(r" c1 +send +(\w+) +CLIENT_\w+ id=(\d+)", trace)]


class Verbs(Case):
    RESULTS = {
        "kv": [("c1 get x", "0"), ("c1 put x -5", None), ("c2 cas x 4 6", "-5"), ("c2 cas x -5 7", "-5"), ("c1 get x", "7")],
        "log": [("c1 read", '""'), ("c1 append 9", "0"), ("c2 append 8", "1"), ("c1 read", '"9 8"')],
        "set": [("c1 add 9", None), ("c2 add 8", None), ("c1 read", '"8, 9"')],
        "counter": [("c1 add 9", None), ("c2 add -2", None), ("c1 read", "7")],
        "lock": [("c1 acquire a", "1"), ("c2 acquire a", "0"), ("c2 release a", "0"), ("c1 release a", "1")],
    }

    def test_every_operation_returns_its_result(self):
        for kind, steps in self.RESULTS.items():
            lines = "client c1\nclient c2\nalways expect linearizable responsive\n"
            for n, (action, result) in enumerate(steps):
                lines += f"at +0s {action} as o{n}\nwithin 1s expect "
                lines += f"o{n} is acknowledged\n" if result is None else f"returned o{n} {result}\n"
            self.play(HOLDS, lines, "--strict", guest=kind)
            self.assertNotRegex(self.play(HOLDS, lines, guest=kind, command="explain"), r"[{}\[\]]")

    def test_another_result_fails_the_expectation(self):
        read = "client c1\nat 0s c1 append $n times=2\nat +0s c1 read as r1\nwithin 1s expect returned r1 "
        for wrong in ['"2 1"', "1", '"1 2 3"', '""']:
            self.assertIn("it returned [1, 2]", self.play(VIOLATED, read + wrong, guest="log"))
        self.assertIn("has no result", self.play(VIOLATED, "client c1\nat 0s c1 put x 0 as w1\nwithin 1s expect returned w1 0"))

    def test_wrong_words_are_refused(self):
        for text, message in [
            ("client c1\nat 0s c1 put x five", "case.scn:2:16: expected a 64-bit integer for VALUE"),
            ("client c1\nat 0s c1 put x 9223372036854775808", "expected a 64-bit integer"),
            ("client c1\nat 0s c1 get " + "k" * 32, "a word of 1..31 bytes for KEY"),
            ("client c1\nat 0s c1 append 1", "expected a verb of the protocol"),
            ("client c1\nat 0s c1 get x as r1\nfinally expect returned r1 one", "expected an integer"),
            ("client c1 server=n4", "server= must be the name of a server, from n1 to n3"),
            ("client c1 server=n1 route=sticky", "leaves no choice"),
            ("client c1 timeout=0s", "a time in the range 1ms..1h"),
            ("workload clients=65", "a number in the range 1..64 for clients"),
            ("workload clients=1 every=0s", "for every"),
            ("workload clients=1\nworkload clients=2", "only one line that begins with"),
            ("workload clients=2\nat 0s c1 get x as c2", "already uses the name"),
        ]:
            self.assertIn(message, self.play(INVALID, text + "\ncluster kv"))
        self.assertIn("exactly one server", self.play(INVALID, "client c1\nat 0s c1 get x via=all", "--strict"))

    def test_a_file_does_not_run_as_another_protocol_unnoticed(self):
        text = "client c1\nat 1s c1 create /a\nrun 2s\n"
        self.assertRegex(self.play(HOLDS, text, "--no-strict"), r"case.scn:2:10: warning: .* runs as zookeeper, .* not valid for kv")
        self.play(INVALID, text, "--strict")
        self.play(HOLDS, text + "cluster zookeeper", "--strict")
        self.play(HOLDS, "client c1\nat 0s c1 append 1\nrun 1s", "--strict")  # `log` is also from a --guest
        self.assertIn('found "five"', self.play(INVALID, "client c1\nat 1s c1 put x five\nat 2s c1 create /a\nat 3s c1 create /b"))

    def test_traces_and_triggers_know_both_codecs(self):
        out = self.play(HOLDS, """client c1
client c2
at 0s c1 put y 4
at +10ms c2 put x 5 as w1
whenever n1 sends STATE to n3
   cut n1 -> n3 for 1ms
before n1 sends CLIENT_OK(w1)
   drop
within 1s expect w1 is unknown
""", "--trace", "messages")
        for line in ["CLIENT_PUT id=1 value=5 key=x", "CLIENT_FAILED id=1 leader=n1", "CLIENT_OK id=2", "STATE"]:
            self.assertIn(line, out)


class Clients(Case):
    SILENT = "cut c1 -> n1\nat +0s c1 %s as o1\nwithin 20s expect o1 is %s\n"

    def test_routes(self):
        read = "\nat 0s " + self.SILENT % ("get x", "unknown")
        for options, servers in [("", "n1 n2 n1"), ("route=sticky", "n1 n1"), ("server=n1", "n1 n1"), ("prefer=n3", "n3 n1 n2 n1")]:
            sent = self.requests(f"client c1 deadline=1s {options}" + read)
            self.assertEqual(sent, [(server, 1) for server in servers.split()], options)
        first = self.requests("client c1 route=random\nat 0s c1 get x times=30\nrun 1s")
        self.assertEqual({server for server, _ in first}, {"n1", "n2", "n3"})

    def test_only_a_deduplicated_write_is_resent_after_a_timeout(self):
        write = "client c1 deadline=1s\nat 0s " + self.SILENT % ("put x 1", "unknown")
        self.assertEqual(self.requests(write), [("n1", 1)])
        self.assertEqual(self.requests(write, guest="kv-dedup"), [("n1", 1), ("n2", 1), ("n1", 1)])

    def test_a_refused_write_fails_unless_a_copy_may_arrive(self):
        write = "client c1\nat 0s c1 put x 1 via=n2 as w1\nwithin 10ms expect w1 is "
        self.assertIn("nothing to check", self.play(INVALID, write + "failed"))
        self.play(HOLDS, write + "unknown", "--no-strict", guest="kv-dedup")

    def test_duplicates_of_a_write_reach_only_servers_that_deduplicate(self):
        text = "cluster bug=twice\nlink dup=100%\nclient c1 prefer=n2\nat 0s c1 add 1\nat 1s c1 read as r1\nwithin 1s expect returned r1 1"
        self.play(HOLDS, text, "--seed", "1", guest="counter")
        self.play(VIOLATED, text, "--seed", "1", guest="counter-dedup")

    def test_a_reply_with_an_unused_id_is_reported(self):
        text = "cluster flaw=wrong-id\nclient c1\nat 0s c1 put x 1\nat +0s c1 get x\nrun 1s"
        self.assertIn("n1 replied to c1 with the id 3", self.play(INVALID, text, "--strict"))
        self.play(HOLDS, "workload clients=3\nlink dup=50%\nrun 2s", "--seed", "1", "--strict")

    def test_ids_grow_across_refusals_and_crashes(self):
        self.assertEqual(self.requests("""client c1 prefer=n2
at 0s c1 put x 1 as w1
at +0s c1 put x 2 as w2
on c1 sends CLIENT_PUT to n1
   crash c1 for 10ms
at +20ms c1 put x 3 as w3
within 1s expect w3 is acknowledged
finally expect w1 is unknown
finally expect w2 is failed
"""), [("n2", 1), ("n1", 2), ("n2", 3), ("n1", 4)])


class Workload(Case):
    def test_the_seed_of_the_line_replaces_that_of_the_run(self):
        def puts(line, seed):
            out = self.play(HOLDS, f"workload clients=1 reads=0% every=1s keys=9 {line}", "--seed", seed, "--trace", "messages")
            return re.findall(r"CLIENT_\w+ id=.* key=\w+", out)[:5]
        self.assertEqual(puts("seed=7", "1"), puts("seed=7", "2"))
        self.assertNotEqual(puts("", "1"), puts("", "2"))

    def test_the_history_can_be_checked_again(self):
        for bug, code in [("none", HOLDS), ("twice", VIOLATED)]:
            self.play(code, f"cluster bug={bug}\nworkload clients=3\nrun 3s", "--history", "history.jsonl", guest="log")
            self.sim(code, "check", "history.jsonl", guest="log")

    def test_bounds_measure_the_workload(self):
        self.play(HOLDS, "workload clients=2 until=1s\nrun 2s\nfinally expect errors == 0", "--strict")
        self.play(VIOLATED, "workload clients=2 until=1s\nrun 9s\nat 0s cut c2 -> all\nfinally expect errors == 0 of c2")

    def test_a_workload_that_is_cut_short_is_reported(self):
        self.assertIn("before the until= time", self.play(INVALID, "workload clients=1 until=5s\nrun 1s", "--strict"))

    def test_options_that_the_service_lacks_are_reported(self):
        self.assertIn("has no keys", self.play(INVALID, "workload clients=1 keys=2", "--strict", guest="log"))
        self.assertIn("has no reads", self.play(INVALID, "workload clients=1 reads=5%", "--strict", guest="lock"))

    def test_final_reads_show_a_lost_write(self):
        text = "cluster bug=%s\nclient c1\nat 0s c1 put k$n $n times=2\nat 1s restart n1\nat +1s %s\nwithin 1s expect %s"
        self.play(HOLDS, text % ("forgets", "c1 get k1 as r1", "returned r1 1"))
        self.play(HOLDS, text % ("none", "verify", "verified"))
        self.assertIn("`c1 get k2 -> 0`", self.play(VIOLATED, text % ("forgets", "verify", "verified")))

    def test_final_reads_include_the_keys_of_queued_operations(self):
        text = "client c1\nat 0s c1 put k$n 7 times=3\nat +0s verify\nwithin 1s expect verified"
        out = self.play(HOLDS, text, "--trace", "messages")
        self.assertEqual(re.findall(r"send +n1 +CLIENT_GET .*key=(\w+)", out), ["k1", "k2", "k3", "k1"])

    def test_final_operations_that_are_cut_short_are_reported(self):
        text = "workload clients=2\nat 1s verify\nrun "
        self.assertIn("expect verified", self.play(INVALID, text + "1001ms", "--strict"))
        self.play(HOLDS, text + "2s", "--strict")

    def test_verified_needs_every_running_client(self):
        self.assertRegex(self.play(NO_PROGRESS, "at 0s verify\nwithin 1s expect verified"), "verified .*: there are no clients")
        self.play(NO_PROGRESS, "client c1\nclient c2\nat 0s isolate c2\nat +0s verify\nwithin 30s expect verified")
        self.play(NO_PROGRESS, "client c1\nat 0s crash c1\nat +0s verify\nwithin 1s expect verified")
        self.play(HOLDS, "client c1\nat 0s verify\nat +1ms crash c1 for 1s\nwithin 2s expect verified")


class Checks(Case):
    # The history is long when n2 becomes stale, so the violation is noticed some time after it has happened.
    LATE = """cluster bug=stale
client c1 server=n1
client c2 server=n1
workload clients=2 every=5ms
at 5s cut n1 -> n2
at 6s c2 get k1 via=n2 as r1
run 20s
"""

    def test_a_violation_has_the_time_of_the_reply(self):
        out = self.play(VIOLATED, self.LATE)
        replied = re.search(r"(\d+\.\d+) +c2 +r1: get k1 via=n2: acknowledged", out)[1]
        self.assertIn(f"VIOLATED linearizable at {replied}: stale read", out)
        self.assertRegex(out, rf"in conflict: c2 get k1 -> \d+ \(\S+ to {replied}s\)")
        result = records(self.play(VIOLATED, self.LATE, "--json"))[0]
        self.assertEqual(result["findings"][0]["at"], float(replied))
        self.assertTrue(float(replied) < result["sim_seconds"] < 10, result)

    @unittest.skipUnless(shutil.which("node"), "the scripts of the page need node")
    def test_the_page_opens_at_the_conflicting_operations(self):
        self.play(VIOLATED, self.LATE, "--copies", "0", "--view", "run.json")
        path("sight.js").write_text("".join(file.read_text() for file in sorted(SOURCE.glob("sim/report/view/page/[1-6]*.js"))) + """
            const recording = JSON.parse(require('fs').readFileSync('run.json', 'utf8'));
            const run = new Run(recording), {focus, others} = firstSight(run);
            console.log(JSON.stringify([recording.finding.at, run.time[focus], nameOf(run, run.who[focus]), others.length]));""")
        at, *sight = json.loads(subprocess.check_output(["node", path("sight.js")], cwd=WORK.name))
        self.assertEqual(sight[:2], [at, "c2"])
        self.assertGreaterEqual(sight[2], 2)

    def test_the_examples_of_the_manual_hold(self):
        blocks = (SOURCE / "docs/your-system/protocols.md").read_text().split("\n## Services")[1].split("```")[1::2]
        examples = [block for block in blocks if "\nwithin" in block]
        self.assertEqual(len(examples), 2)
        for example in examples:
            self.play(HOLDS, example, "--strict")
        self.play(VIOLATED, examples[0] + "cluster kv bug=stale")

    def test_responsive_waits_for_the_end_of_the_faults(self):
        text = "cluster bug=wedges\nworkload clients=1\nat 1s restart n1\nrun %s\n"
        self.assertIn("VIOLATED responsive", self.play(VIOLATED, text % "30s" + "always expect responsive"))
        self.play(HOLDS, text % "10s", "--no-strict")
        self.play(HOLDS, text % "30s" + "at 2s crash n3", "--no-strict")
        self.play(HOLDS, text % "30s" + "link lose=1%", "--seed", "1", "--no-strict")
        self.assertIn("no fault since 25s", self.play(VIOLATED, text % "60s" + "at 2s cut n2 -> n3 for 23s"))

    def test_responsive_does_not_pass_untested(self):
        self.assertIn("check responsive was off",
                      self.play(INVALID, "workload clients=1 route=sticky\nalways expect responsive", "--strict"))

    def test_a_short_timeout_is_no_violation(self):
        self.play(HOLDS, "workload clients=1 reads=0%\nlink delay=400ms\nrun 60s")

    def test_a_workload_without_success_is_undecided(self):
        self.assertIn("no operation succeeded", self.play(UNDECIDED, "workload clients=2\nat 0s crash n1\nrun 2s"))
        self.assertIn("has no clients", self.play(UNDECIDED, "workload"))

    def test_a_workload_needs_both_reads_and_writes_to_succeed(self):
        for guest in ["kv", "set"]:
            for word in ["read", "write"]:
                out = self.play(UNDECIDED, f"cluster flaw=no-{word}s\nworkload clients=3\nrun 5s", guest=guest)
                self.assertIn(f"no {word} succeeded", out)

    def test_a_history_that_cannot_show_a_lost_write_is_reported(self):
        for guest, reads in [("kv", "100%"), ("set", "0%"), ("counter", "0%")]:
            text = f"workload clients=2 reads={reads}\nrun 2s\n"
            self.assertIn("cannot show a lost write", self.play(INVALID, text, "--strict", guest=guest))
            self.play(HOLDS, text + "at 1s verify", "--strict", guest=guest)
        self.play(HOLDS, "workload clients=2 reads=0%\nrun 2s", "--strict", guest="log")
        text = "client c1\nat 0s c1 put x 1\nrun 1s\n"
        self.play(HOLDS, text, "--strict")
        self.assertIn("check linearizable was off", self.play(INVALID, text + "always expect linearizable", "--strict"))

    def test_responsive_does_not_pass_while_a_client_waits(self):
        text = "cluster bug=%s\nworkload clients=1\nat 1s restart n1\nrun 9s\nalways expect responsive"
        self.assertIn("check responsive was off", self.play(INVALID, text % "wedges", "--strict"))
        self.play(HOLDS, text % "none", "--strict")

    def test_within_does_not_wait_for_a_check(self):
        self.assertIn("use `always expect`", self.play(UNDECIDED, "workload clients=1\nwithin 5s expect linearizable"))

    def test_an_exhausted_budget_is_undecided(self):
        text = "cluster bug=%s\nworkload clients=3\nchecker budget=3\nrun 3s\n"
        for bug in ["none", "twice"]:
            out = self.play(UNDECIDED, text % bug + "finally expect linearizable")
            self.assertRegex(out, r"open +line 5 .*\n.*UNDECIDED linearizable: .* budget of 3 steps")
            self.assertNotRegex(out, "VIOLATED|holds|held|as expected")
        self.assertNotIn("VIOLATED", self.play(UNDECIDED, text % "twice" + "must fail linearizable"))
        result = records(self.play(UNDECIDED, text % "none", "--json"))[0]
        self.assertEqual((result["verdict"], result["exit"], result["findings"][0]["kind"]), ("UNDECIDED", 5, "undecided"))
        for jobs in ["1", "2"]:
            self.assertIn("UNDECIDED seeds 1..1", self.play(UNDECIDED, text % "none", "--seeds", "1..5", "--jobs", jobs))
        self.assertIn("is undecided", self.play(UNDECIDED, text % "twice", command="shrink"))
        self.play(VIOLATED, text % "none" + "finally expect n1 is down")

    def test_campaigns_count_undecided_worlds_apart(self):
        fuzz = ["fuzz", "--seeds", "1..4", "--jobs", "1"]
        out = self.sim(UNDECIDED, *fuzz, "--save", "none", guest="no-budget")
        self.assertRegex(out, "4 worlds, 0 findings, .* 4 undecided")
        self.assertEqual(list(path("none").glob("*.scn")), [])
        report = self.sim(UNDECIDED, *fuzz, "--json", guest="no-budget")
        self.assertEqual([line.get("verdict") for line in records(report)], ["UNDECIDED"] * 4 + [None])
        path("campaign.json").write_text("".join(json.dumps(line, separators=(",", ":")) + "\n" for line in records(report)))
        self.assertIn("4 undecided", self.sim(UNDECIDED, "fuzz", "--merge", "campaign.json", guest="no-budget"))
        self.sim(VIOLATED, "fuzz", "--jobs", "1", "--with", "bug=wedges", "--seeds", "1..30", guest="no-budget")
        self.assertRegex(self.sim(VIOLATED, "mutants", "--seeds", "1..5", guest="no-budget"), "bug=twice +NOT FOUND")


class RandomWorlds(Case):
    def test_correct_guests_pass(self):
        seeds = "1..1000" if os.environ.get("TERRARIUM_LONG") else "1..15"
        for guest in GUESTS + ["no-template"]:
            self.assertIn(" 0 findings, 0 cut short", self.sim(HOLDS, "fuzz", "--seeds", seeds, "--jobs", "1", guest=guest))

    def test_every_planted_bug_is_found(self):
        for guest in GUESTS:
            found = {row["fault"]: row["check"] for row in records(self.sim(HOLDS, "mutants", "--json", guest=guest))}
            self.assertEqual(found, {"bug=stale": "linearizable", "bug=forgets": "linearizable", "bug=twice": "linearizable",
                                     "bug=wedges": "responsive"}, guest)

    def test_findings_shrink_to_a_few_lines(self):
        for kind, bug in zip(KINDS, ["forgets", "twice", "stale", "wedges", "stale"]):
            self.sim(VIOLATED, "fuzz", "--with", f"bug={bug}", "--seeds", "1..500", "--findings", "1", "--jobs", "1", "--save",
                     kind, guest=kind)
            (file,) = path(kind).glob("*.scn")
            lines = [line for line in file.read_text().splitlines() if not line.startswith("#")]
            self.assertLessEqual(len(lines), 12, lines)
            self.sim(VIOLATED, "run", file, guest=kind)


class WebAssembly(Case):
    """A lean build has no module, so this class runs only if the command line names it."""

    def test_webassembly_gives_the_same_runs(self):
        subprocess.run(["clang-22", "--target=wasm32-wasi", "-mexec-model=reactor", "-I", SOURCE, "-Wl,-u,terrarium_play", "-o",
                        "ledger.wasm", SOURCE / "tests/services/ledger.c", "-L", PROGRAM.parent, "-l", "terrarium-browser"],
                       check=True, cwd=WORK.name)
        for guest in ["kv", "log-dedup", "lock"]:
            native = self.play(HOLDS, f"cluster {guest}\nworkload clients=6\nat 1s crash n1 for 1s\nrun 4s", "--quiet")
            played = subprocess.check_output(["node", SOURCE / "tests/browser/play.mjs", "ledger.wasm", "case.scn"],
                                             cwd=WORK.name, text=True)
            self.assertEqual(played.split()[-1], native.split()[-1])


if __name__ == "__main__":
    classes = sys.argv[3:] or [case.__name__ for case in Case.__subclasses__() if case is not WebAssembly]
    outcome = unittest.main(argv=sys.argv[:1] + classes, exit=False).result
    for test, reason in outcome.skipped:
        print(f"skipped: {test.id()}: {reason}")
    sys.exit(not outcome.wasSuccessful())
