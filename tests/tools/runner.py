"""Tests the test runner and tools/lint_unused_tests, on a small project whose tests pass, fail and skip.

usage: runner.py
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROJECT = """cmake_minimum_required(VERSION 3.22)
project(sample NONE)
enable_testing()
add_subdirectory(tests)
""", f"""include({ROOT}/tests/ctest/register.cmake)
terrarium_test(a.slow fast 50 COMMAND true)
terrarium_test(a.cheap fast 1 COMMAND true)
terrarium_test(b.fails servers 1 COMMAND sh -c "echo the cause && test -e fixed")
terrarium_test(b.killed servers 1 COMMAND sh -c "kill -9 $$")
terrarium_test(c.skips install 1 COMMAND sh -c "echo no tool && exit 77")
terrarium_test(c.partly install 1 COMMAND sh -c "echo skipped: one part && echo done")
terrarium_test(c.partly_fails install 1 COMMAND sh -c "echo skipped: one part && false")
terrarium_test(d.orphan apache 1 COMMAND sh -c "setsid sleep 1000 & echo $! >orphan")
terrarium_test(build.broken setup 1 COMMAND false)
terrarium_test(d.unbuilt shipped 1 NEEDS build.broken COMMAND true)
terrarium_test(d.analyzed analyzer 1 COMMAND sh -c "echo $TERRARIUM_ANALYZED")
terrarium_test(d.script valgrind 1 COMMAND sh tests/ports.sh one one)
terrarium_test(d.hours long 1 COMMAND sh tests/ports.sh one one)
terrarium_test(e.kills_the_runner long 9 COMMAND sh tests/kill.sh)
terrarium_test(ports.one timing 1 SERVERS COMMAND sh tests/ports.sh one two)
terrarium_test(ports.two timing 1 SERVERS COMMAND sh tests/ports.sh two one)
"""
# Each of the two tests waits until the other has its ports.
PORTS = 'echo "$TERRARIUM_TEST_PORTS" >"$1.ports"\nuntil [ -s "$2.ports" ]; do sleep 0.02; done\n'
# The ancestors of a test are its supervisor, ctest and the runner.
KILL = """until grep -q a.cheap build/test/results.json && ! grep -q a.cheap build/test/failed; do sleep 0.02; done
kill -9 $(ps -o ppid= -p $(ps -o ppid= -p $PPID))
"""


class Project(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def write(self, name, text=""):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def call(self, code, *command, **variables):
        environment = {name: value for name, value in os.environ.items() if name not in ("CI", "TERRARIUM_ANALYZED")}
        done = subprocess.run(command, cwd=self.folder, env=environment | variables, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout


class Runner(Project):
    def setUp(self):
        super().setUp()
        self.write("CMakeLists.txt", PROJECT[0])
        self.write("tests/CMakeLists.txt", PROJECT[1])
        self.write("tests/ports.sh", PORTS)
        self.write("tests/kill.sh", KILL)
        self.write(".gitignore", "build\n")
        self.runner = ROOT / "tests/runner"
        self.call(0, "cmake", "-B", "build", "-G", "Ninja")

    def run_tests(self, code, *options, **variables):
        return self.call(code, sys.executable, self.runner / "main.py", *options, **variables)

    def results(self):
        return {one["name"]: one["result"] for one in json.loads((self.folder / "build/test/results.json").read_text())}

    def listed(self, *options):
        return {line.strip() for line in self.run_tests(0, "--list", *options).splitlines() if line.startswith("  ")}

    def test_the_fast_group_is_the_default_and_cheap_tests_begin_first(self):
        self.assertIn("2 passed, 0 failed, 0 skipped", self.run_tests(0))
        transcript = (self.folder / "build/test/ctest.out").read_text()
        self.assertLess(transcript.index("a.cheap"), transcript.index("a.slow"))

    def test_failures_are_shown_and_remembered_until_they_pass(self):
        self.assertIn("    the cause\n", self.run_tests(1, "--group", "servers"))
        self.assertEqual(self.results(), {"b.fails": "FAILED", "b.killed": "FAILED"})
        self.run_tests(0, "a")
        self.write("fixed")
        self.run_tests(1, "--failed")
        self.assertEqual(self.results(), {"b.fails": "ok", "b.killed": "FAILED"})
        self.assertEqual(self.listed("--failed"), {"b.killed"})

    def test_a_killed_run_can_be_continued(self):
        self.run_tests(-9, "a.cheap", "e.kills_the_runner")
        self.assertEqual(self.listed("--failed"), {"e.kills_the_runner"})

    def test_skips_are_named_and_fail_in_ci(self):
        output = self.run_tests(0, "c.skips", "c.partly")
        self.assertIn("skipped: c.skips\n    no tool\n", output)
        self.assertIn("skipped: c.partly\n    skipped: one part\n", output)
        self.run_tests(1, "c.skips", "c.partly", CI="1")
        self.assertEqual(set(self.results().values()), {"FAILED"})

    def test_a_skipped_part_does_not_hide_a_failure(self):
        self.run_tests(1, "c.partly_fails")

    def test_a_failed_build_fails_its_tests(self):
        self.run_tests(1, "d.unbuilt")
        self.assertEqual(self.results(), {"build.broken": "FAILED", "d.unbuilt": "NOT RUN"})

    def test_no_process_outlives_its_test(self):
        self.run_tests(0, "d.orphan")
        self.assertFalse(Path("/proc", (self.folder / "orphan").read_text().strip()).exists())

    def test_servers_run_in_parallel_with_their_own_ports(self):
        self.run_tests(0, "ports")
        one, two = (range(*map(int, file.read_text().split(".."))) for file in self.folder.glob("*.ports"))
        self.assertTrue(one and set(one).isdisjoint(two))

    def test_a_choice_without_tests_is_refused(self):
        self.assertIn("did you mean a.cheap?", self.run_tests(2, "a.chep"))
        self.assertIn("--group servers", self.run_tests(2, "servers"))
        self.run_tests(2, "--failed")
        self.run_tests(2, "--without", "fast")

    def test_groups_combine(self):
        self.assertEqual(self.listed("--gate", "--without", "fast", "--without", "install"), {"b.fails", "b.killed"})
        self.assertEqual(self.listed("--wide"), {"d.orphan"})
        self.assertEqual(len(self.listed("--full")), PROJECT[1].count("terrarium_test(") - 1)

    def exclude(self, text):
        """Continues with a copy of the runner, whose release.txt has this text."""
        self.runner = shutil.copytree(ROOT / "tests/runner", self.folder / "runner", dirs_exist_ok=True)
        self.write("runner/release.txt", text)

    def add_tests(self, text):
        self.write("tests/CMakeLists.txt", PROJECT[1] + text)
        self.call(0, "cmake", "-B", "build")

    def test_a_release_runs_every_test_that_is_not_excluded(self):
        self.exclude("# comment\n\nd.hours | shorter: d.script\nports.* d.orphan | reason: they need a network\n")
        self.assertEqual(self.listed("--release"),
                         self.listed("--full") - {"d.hours", "d.orphan", "ports.one", "ports.two"})
        self.assertIn("d.hours", self.listed("--release", "d.hours"))

    def test_a_wrong_exclusion_is_refused(self):
        for text, message in (("d.gone | reason: slow", "release.txt:1: d.gone: no such test"),
                              ("d.hours | shorter: d.gone", "d.gone: no such test"),
                              ("d.hours", "expected"), ("d.hours | reason: ", "expected"),
                              ("a.slow | shorter: a.cheap", "a.slow is in the gate"),
                              ("d.hours | shorter: d.script\nd.script | reason: slow", "d.script is excluded too")):
            self.exclude(text)
            self.assertIn(message, self.run_tests(2, "--release", "--list"))

    def test_the_parts_divide_a_release(self):
        self.exclude("")
        self.add_tests("terrarium_test(f.new programs 1 COMMAND true)\n")
        first, second = (self.listed("--release", "--part", part) for part in "12")
        self.assertEqual(second, {"f.new", "d.analyzed"})
        self.assertEqual(first, self.listed("--release") - second)
        self.assertIn("--part needs --release", self.run_tests(2, "--part", "1"))

    def test_a_part_must_fit_into_its_time(self):
        self.exclude("")
        for code, options, minutes in (0, "", 101), (1, "ALONE", 151):
            self.add_tests("terrarium_test(build.slow setup 6000 COMMAND true)\n"
                           f"terrarium_test(f.new programs 6000 {options} NEEDS build.slow COMMAND true)\n")
            self.assertIn(f"part 2: 2 tests, {minutes} minutes",
                          self.call(code, sys.executable, self.runner / "release_time.py", "build"))

    def test_changes_select_groups_scripts_and_analyzed_files(self):
        self.call(0, "sh", "-c", "git init -q && git add . && git -c user.name=test "
                  "-c user.email=test@terrarium.invalid -c commit.gpgsign=false commit -q -m first")
        fast = {"a.slow", "a.cheap"}
        self.assertEqual(self.listed("--changed", "HEAD"), fast)
        self.write("tree/new file.c")
        self.assertEqual(self.listed("--changed", "HEAD") - fast, {"d.orphan", "d.analyzed"})
        self.run_tests(0, "--changed", "HEAD")
        self.assertEqual((self.folder / "build/test/d.analyzed.log").read_text(), "tree/new file.c\n")
        self.write("tests/ports.sh", PORTS + "\n")
        self.assertEqual(self.listed("--changed", "HEAD") & {"d.script", "d.hours"}, {"d.script"})


class UnusedScripts(Project):
    def test_only_calls_from_registered_tests_count(self):
        self.write("tests/ctest/all.cmake", "terrarium_test(a fast 1 COMMAND tests/a/run.sh)\n# tests/a/comment.sh\n")
        self.write("tests/a/run.sh", "python3 tests/a/called.py\n")
        self.write("tests/a/called.py", '"""Unlike\ndocumented.py."""\nimport helper\n')
        self.write("tests/a/circle.sh", "tests/a/second.sh\n")
        self.write("tests/a/second.sh", "tests/a/circle.sh\n")
        for name in ("a/helper.py", "a/comment.sh", "a/documented.py", "b/run.sh"):
            self.write("tests/" + name)
        output = self.call(1, sys.executable, ROOT / "tools/lint_unused_tests", ".")
        self.assertEqual([line.split(":")[0].removeprefix("tests/") for line in output.splitlines()],
                         ["a/circle.sh", "a/comment.sh", "a/documented.py", "a/second.sh", "b/run.sh"])


if __name__ == "__main__":
    unittest.main()
