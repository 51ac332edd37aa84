#!/usr/bin/env python3
"""Makes incidents with a known truth: runs real servers in the simulator under random faults, and keeps their files.

usage: generate.py TERRARIUM FOLDER NUMBER...

FOLDER/NUMBER/files/ has what an operator would collect.
FOLDER/NUMBER/truth/ has the scenario, its timeline and its committed transactions.
"""

import json
import random
import shutil
import subprocess
import sys
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ZONES = {"UTC": 0, "Asia/Kolkata": 19_800_000, "America/Phoenix": -25_200_000}
FIRST_FAULT_MS = 12_000


@dataclass
class Fault:
    kind: str
    who: str
    at_ms: int
    for_ms: int


@dataclass
class Incident:
    release: str  # of Apache, or empty for Terrarium
    voters: int
    tick_ms: int
    sync: int
    zone_ms: int
    offsets_ms: list[int]
    faults: list[Fault]


def release_of(number: int) -> str:
    """The odd and the even incidents each have ten of Terrarium and five of each release of Apache."""
    if number <= 20:
        return ""
    return "3.5.7" if number <= 30 else "3.9.7"


def choose_faults(rng: random.Random, limit_ms: int, clients: int) -> list[Fault]:
    faults = []
    at_ms = FIRST_FAULT_MS + rng.randrange(3000)
    for index in range(rng.randint(1, 3)):
        kind = rng.choice(
            ["crash", "crash", "power", "pause", "pause", "isolate", "isolate", "shutdown"] + ["client"] * index
        )
        who = (
            f"c{rng.randint(2, clients)}"
            if kind == "client"
            else rng.choice(["leader", "leader", "leader", "follower 1", "follower 2"])
        )
        for_ms = int(limit_ms * rng.uniform(0.5, 4))
        faults.append(Fault(kind, who, at_ms, for_ms))
        at_ms += int(
            for_ms * rng.uniform(0.6, 1.2) + limit_ms * rng.uniform(0.3, 3)
        )  # sometimes before the previous fault has ended
    return faults


def fault_lines(fault: Fault, index: int) -> list[str]:
    if fault.kind == "client":
        return [f"at {fault.at_ms}ms pause {fault.who} for {fault.for_ms}ms"]
    name = f"F{index}"
    lines = [f"at {fault.at_ms}ms", f"within 1ms await {fault.who} is up as {name}"]
    if fault.kind == "shutdown":
        return [*lines, f"    {name} shutdown", f"at +{fault.for_ms + 3500}ms start {name}"]
    verb = f"crash {name} power" if fault.kind == "power" else f"{fault.kind} {name}"
    return [*lines, f"    {verb} for {fault.for_ms}ms"]


def choose(number: int) -> tuple[Incident, str, str]:
    """Returns the incident, its time zone and its scenario."""
    rng = random.Random(number)
    voters, tick_ms, sync = rng.choice([3, 3, 3, 3, 5]), rng.choice([500, 1000, 2000]), rng.randint(2, 5)
    clients, zone = rng.randint(4, 7), rng.choice(list(ZONES))
    offsets = [rng.randint(-30_000, 30_000) for _ in range(voters)]
    faults = choose_faults(rng, tick_ms * sync, clients)
    end_ms = max(fault.at_ms + fault.for_ms for fault in faults) + 25 * tick_ms + 5000
    incident = Incident(release_of(number), voters, tick_ms, sync, ZONES[zone], offsets, faults)
    lines = [
        f"cluster zookeeper voters={voters} tick={tick_ms}ms sync={sync} start=none",
        "link delay=200us..2ms",
        f"run {end_ms}ms",
    ]
    lines += [f"clock s{i + 1} offset={offset:+}ms" for i, offset in enumerate(offsets)]
    lines += [f"at {rng.randrange(1500)}ms start s{i + 1}" for i in range(voters)]
    lines += [
        f"client c1 timeout={20 * tick_ms}ms order=shuffle reopen=yes start=6s",
        "at 7s",
        f'every {rng.choice([50, 200, 500])}ms c1 set / "secret-$n"',
    ]
    for i in range(2, clients + 1):
        hosts = f"servers=s{rng.randint(1, voters)}" if rng.random() < 0.5 else "order=shuffle"
        lines.append(f"client c{i} timeout={rng.randint(2, 10) * tick_ms}ms {hosts} reopen=yes start=6s")
        lines += [f'at 8s c{i} create /lock-{i}-{k} "secret" -e' for k in range(rng.randint(0, 2))]
    lines += [
        f"client c{clients + 1} timeout={20 * tick_ms}ms start=6s",
        f'at 8s c{clients + 1} create /brief "secret" -e',
        f"at 10s c{clients + 1} close",
    ]
    for index, fault in enumerate(faults):
        lines += fault_lines(fault, index)
    return incident, zone, "\n".join(lines) + "\n"


def apache_folder(folder: Path, release: str) -> Path:
    """Downloads a release with its own logger, and gives that the default layout."""
    home = folder / "apache" / release
    if not (home / "lib").exists():
        options = [f"-Drelease={release}", f"-DoutputDirectory={home / 'lib'}"]
        subprocess.run(
            ["mvn", "-B", "-q", "-f", str(HERE / "pom.xml"), "dependency:copy-dependencies", *options], check=True
        )
    shutil.copytree(HERE / "conf", home / "conf", dirs_exist_ok=True)
    return home


def collect(incident: Incident, kept: Path, files: Path) -> None:
    servers = range(1, incident.voters + 1)
    config = [
        f"tickTime={incident.tick_ms}",
        "initLimit=10",
        f"syncLimit={incident.sync}",
        "dataDir=/data",
        "dataLogDir=/log",
    ]
    config += [f"server.{i}=s{i}:2888:3888;2181" for i in servers]
    for i in servers:
        host = files / f"host-{chr(ord('a') + incident.voters - i)}"  # the name does not reveal the id
        shutil.copytree(kept / f"files/s{i}", host / "data/version-2")
        shutil.copytree(kept / f"files/s{i}.log", host / "txnlog/version-2")
        shutil.copy(kept / f"output/s{i}.log", host / "zookeeper.log")
        (host / "data/myid").write_text(f"{i}\n")
        (host / "zoo.cfg").write_text("\n".join(config) + "\n")


def generate(program: str, folder: Path, number: int) -> None:
    incident, zone, scenario = choose(number)
    truth = folder / str(number) / "truth"
    truth.mkdir(parents=True)
    (truth / "incident.scn").write_text(scenario)
    (truth / "incident.json").write_text(json.dumps(asdict(incident)))
    servers = f"apache:{apache_folder(folder, incident.release)}" if incident.release else "binary"
    with tempfile.TemporaryDirectory() as scratch, (truth / "timeline.txt").open("w") as timeline:
        kept = Path(scratch) / "kept"
        command = [
            program,
            "sim",
            "run",
            str(truth / "incident.scn"),
            "--seed",
            str(number),
            "--no-strict",
            "--keep",
            str(kept),
        ]
        code = subprocess.run(
            [*command, "--program", f"servers=TZ={zone} {servers}"], stdout=timeline, check=False
        ).returncode
        shutil.copy(kept / "history.jsonl", truth)
        collect(incident, kept, folder / str(number) / "files")
    print(
        f"incident {number}: {incident.release or 'Terrarium'}, {len(incident.faults)} faults, exit code {code}",
        flush=True,
    )


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    for argument in sys.argv[3:]:
        generate(sys.argv[1], Path(sys.argv[2]).resolve(), int(argument))
