#!/usr/bin/env python3
"""Runs Apache ZooKeeper's own tests against Terrarium, and compares the outcomes with expected.toml.

usage: run.py PROGRAM DIRECTORY [CLASS[#METHOD]...]

DIRECTORY has the jars from tests/wide/fetch_apache.sh. The logs go to DIRECTORY/logs, and the outcomes to
DIRECTORY/results.tsv. Without a CLASS, it runs every class that starts a server and is not excluded.
"""
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import tomllib
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from support.checks import ROOT, cannot_run, complain, finish

HERE = Path(__file__).resolve().parent
EXPECTED = tomllib.loads((HERE / "expected.toml").read_text(encoding="utf-8"))
PARALLEL = 8 * len(os.sched_getaffinity(0))  # the tests mostly wait
LIMIT_S = 900  # for one JVM
BRIEF_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
# The password of this super user is "test". Apache's build sets the same property.
SUPER_USER = "-Dzookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU="
# The tests choose their own ports and name outside hosts, so each JVM has a network with only loopback, and the same
# host names on every machine. It has no capabilities, because root could write to a directory that a test has locked.
ISOLATED = ["unshare", "--map-root-user", "--net", "--uts", "--mount", "sh", "-c",
            'PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && hostname suite && mount --bind "$0" /etc/hosts && '
            'exec setpriv --bounding-set=-all "$@"', str(HERE / "hosts")]


@dataclass(frozen=True)
class Job:
    """The tests that one JVM runs."""
    name: str
    methods: tuple[str, ...]


@dataclass(frozen=True)
class Result:
    """`test` is CLASS#METHOD, followed by [N] for a parameterized test. adapter/Runner.java defines the outcomes."""
    test: str
    outcome: str
    cause: str = ""

    def job(self) -> Job:
        name, method = self.test.partition("[")[0].split("#")
        return Job(name, (method,))


def names(entry: str, test: str) -> bool:
    """Whether `entry` is this test, its method or its class."""
    return test == entry or test.startswith((entry + "#", entry + "["))


def entries(kind: str) -> list[str]:
    return [entry for group in EXPECTED[kind] for entry in group["tests"]]


def surprise(result: Result) -> str:
    """How the result differs from expected.toml, or an empty string."""
    groups = [group for group in EXPECTED["fails"] if any(names(entry, result.test) for entry in group["tests"])]
    if result.outcome in ("passed", "serverless", "disabled"):
        return "is listed as a failure, but did not fail" if groups else ""
    if result.outcome == "failed" and any(re.search(group["symptom"], result.cause) for group in groups):
        return ""
    return f"{result.outcome}{', but not with the listed symptom' if groups else ''}: {result.cause}"


class Suite:
    def __init__(self, program: Path, directory: Path):
        self.program, self.directory = program, directory
        self.jars = f"{directory}/jars/*"
        self.archive = directory / "classes.jsa"
        (directory / "logs").mkdir(exist_ok=True)

    def build(self) -> None:
        """Compiles the adapter, and lists the tests. The result is kept until the adapter or the jars change."""
        sources = sorted(HERE.glob("adapter/*.java"))
        inventory = self.directory / "inventory.txt"
        inputs = [*sources, Path(__file__), self.directory / "version"]
        if inventory.exists() and all(path.stat().st_mtime < inventory.stat().st_mtime for path in inputs):
            return
        classes = self.directory / "classes"
        for folder in (classes, self.directory / "data"):
            shutil.rmtree(folder, ignore_errors=True)
        subprocess.run(["javac", *("-J" + flag for flag in BRIEF_JVM), "-proc:none", "-Xlint:all,-path,-classfile",
                        "-Werror", "-cp", self.jars, "-d", classes, *sources], check=True)
        subprocess.run(["java", *BRIEF_JVM, "-cp", f"{self.jars}:{classes}", "adapter.Patch", classes], check=True)
        shutil.make_archive(f"{self.directory}/adapter", "zip", classes)
        self.make_key_stores()
        # An archive of the classes that a typical test loads halves the CPU time of each JVM's start.
        self.archive.unlink(missing_ok=True)
        self.run(Job("test.StatTest", ("testBasic",)), ".archive")
        tests_jar, = self.directory.glob("jars/zookeeper-*-tests.jar")
        listed = subprocess.run([*ISOLATED, "java", *BRIEF_JVM, "-cp", f"{self.jars}:{classes}", "adapter.Inventory",
                                 tests_jar], capture_output=True, text=True, check=False)
        if listed.returncode != 0:
            sys.exit(listed.stderr)
        inventory.write_text(listed.stdout, encoding="utf-8")

    def make_key_stores(self) -> None:
        """The tests jar lacks the stores that the TLS tests open. Their names, password and subject are fixed."""
        folder = self.directory / "data/ssl"
        folder.mkdir(parents=True)
        for store, command in (
                ("testKeyStore.jks", "-genkeypair -keyalg RSA -validity 36500 -ext SAN=DNS:localhost,IP:127.0.0.1 "
                 "-keypass testpass -dname CN=localhost,OU=ZooKeeper,O=Apache,L=Unknown,ST=Unknown,C=Unknown"),
                ("testKeyStore.jks", "-exportcert -file test.cer"),
                ("testTrustStore.jks", "-importcert -noprompt -file test.cer")):
            subprocess.run(["keytool", *command.split(), "-alias", "test", "-keystore", store, "-storetype", "JKS",
                            "-storepass", "testpass"], cwd=folder, check=True, capture_output=True)

    def inventory(self) -> dict[str, list[str]]:
        """The classes that start a server, each with its test methods."""
        lines = sorted((self.directory / "inventory.txt").read_text(encoding="utf-8").splitlines())
        return {line.split()[0]: line.split()[1:] for line in lines}

    def run(self, job: Job, suffix: str = "") -> list[Result]:
        label = job.name + (f"#{job.methods[0]}" if len(job.methods) == 1 else "") + suffix
        began = time.monotonic()
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch, \
                open(self.directory / f"logs/{label}.log", "wb") as log, tempfile.TemporaryFile("w+") as output:
            java = ["java", *BRIEF_JVM, "-Xmx512m", "-cp", f"{self.directory}/adapter.zip:{self.jars}", SUPER_USER,
                    f"-XX:{'SharedArchiveFile' if self.archive.exists() else 'ArchiveClassesAtExit'}={self.archive}",
                    f"-Dadapter.program={self.program}", f"-Dlogback.configurationFile={HERE}/logback.xml",
                    f"-Dbuild.test.dir={scratch}", f"-Djava.io.tmpdir={scratch}",
                    f"-Dtest.data.dir={self.directory}/data"]
            if job.name in EXPECTED["optimized"]:
                java.append("-XX:TieredStopAtLevel=4")
            with subprocess.Popen([*ISOLATED, *java, "adapter.Runner", job.name, *job.methods],
                                  cwd=scratch, stdout=output, stderr=log, process_group=0) as jvm:
                try:
                    jvm.wait(LIMIT_S)
                except subprocess.TimeoutExpired:
                    pass  # the tests without a result are reported below
                try:
                    os.killpg(jvm.pid, signal.SIGKILL)  # also the servers that it has left behind
                except ProcessLookupError:
                    pass
            output.seek(0)
            rows = [line.split("\t") for line in output.read().splitlines() if line.count("\t") == 2]
        results = [Result(f"{job.name}#{test}", outcome, cause) for test, outcome, cause in rows if test]
        # If the set-up or tear-down of the class fails, each of its tests has that outcome.
        common = [(outcome, cause) for test, outcome, cause in rows if not test]
        for method in job.methods:
            if common or not any(names(f"{job.name}#{method}", result.test) for result in results):
                results.append(Result(f"{job.name}#{method}", *(common or [("unfinished", f"see {log.name}")])[0]))
        print(f"{label}: {count(results)} ({time.monotonic() - began:.0f} s)", flush=True)
        return results


def count(results: list[Result]) -> str:
    outcomes = Counter(result.outcome for result in results)
    return ", ".join(f"{number} {outcome}" for outcome, number in outcomes.most_common())


def plan(inventory: dict[str, list[str]], wanted: list[str]) -> list[Job]:
    """A class of the inventory runs unless it is excluded, so the new classes of a release cannot be forgotten."""
    known = {*inventory, *(f"{name}#{method}" for name, methods in inventory.items() for method in methods)}
    for entry in [*entries("excluded"), *entries("fails"), *EXPECTED["split"], *EXPECTED["optimized"], *wanted]:
        if entry.partition("[")[0] not in known:
            complain(f"{entry}: no such test starts a server; inventory.txt lists those that do")
    excluded = set(entries("excluded"))
    jobs = []
    for name, methods in inventory.items():
        if not methods and name not in excluded:
            complain(f"{name}: JUnit finds no test in this class; exclude it with the reason")
        chosen = [method for method in methods if {name, f"{name}#{method}"} & set(wanted)
                  or not (wanted or {name, f"{name}#{method}"} & excluded)]
        if name in EXPECTED["split"]:
            jobs[:0] = [Job(name, (method,)) for method in chosen]
        elif chosen:
            jobs.append(Job(name, tuple(chosen)))
    return jobs


def check_manual(inventory: dict[str, list[str]], jobs: list[Job], results: list[Result]) -> None:
    outcomes = Counter(result.outcome for result in results)
    manual = " ".join(Path(ROOT, "tests/README.md").read_text(encoding="utf-8").split())
    for statement in (f"{len(inventory)} classes", f"{len({job.name for job in jobs})} of them",
                      f"| Passes after starting a Terrarium server | {outcomes['passed']} |",
                      f"| Fails, with a listed reason | {outcomes['failed']} |",
                      f"| Passes without a server, which proves nothing | {outcomes['serverless']} |"):
        if statement not in manual:
            complain(f"tests/README.md must say: {statement}")


def main(program: str, directory: str, *wanted: str) -> None:
    if not shutil.which("javac"):
        cannot_run("javac", "default-jdk-headless")
    probe = subprocess.run([*ISOLATED, "true"], capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        cannot_run(f"a network namespace ({probe.stderr.strip()})", "util-linux iproute2")
    suite = Suite(Path(program).resolve(strict=True), Path(directory).resolve(strict=True))
    suite.build()
    inventory = suite.inventory()
    jobs = plan(inventory, list(wanted))
    with ThreadPoolExecutor(PARALLEL) as pool:
        results = [result for some in pool.map(suite.run, jobs) for result in some]
    # Many tests have limits on real time. A surprise counts if it repeats on a quieter machine. A crash always counts.
    again = {result.job() for result in results if surprise(result)}
    again -= {result.job() for result in results if result.outcome == "crashed"}
    for result in results:
        if result.job() in again and surprise(result):
            print(f"first attempt: {result.test} {surprise(result)}", flush=True)
    results = [result for result in results if result.job() not in again]
    with ThreadPoolExecutor(PARALLEL // 4) as pool:
        results += [result for some in pool.map(lambda job: suite.run(job, ".again"), again) for result in some]

    results.sort(key=lambda result: result.test)
    (suite.directory / "results.tsv").write_text(
        "".join(f"{result.test}\t{result.outcome}\t{result.cause}\n" for result in results), encoding="utf-8")
    for result in results:
        if surprise(result):
            complain(result.test, surprise(result))
    print(f"{count(results) or 'no test ran'}; the logs are in {suite.directory}/logs")
    if not wanted:
        check_manual(inventory, jobs, results)
    finish()


if __name__ == "__main__":
    if len(sys.argv) < 3 or not all(map(os.path.exists, (sys.argv[1], f"{sys.argv[2]}/version"))):
        sys.exit(__doc__)
    main(*sys.argv[1:])
