#!/usr/bin/env python3
"""Causes an incident on three real servers, and checks what `terrarium incident` says about their files.

usage: real.py TERRARIUM FOLDER FAULT,FAULT... [RELEASE]

Each FAULT hits the leader of that time, and is `freeze`, `kill` or `stop`. RELEASE is one of Apache 3.5,
3.9 or 3.10; the default is Terrarium. The servers' files stay in FOLDER/files/. It needs kazoo.
"""

import contextlib
import json
import logging
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from generate import apache_folder
from kazoo.client import KazooClient
from support.checks import expect, wait_until
from support.launcher import APACHE_MAIN, BRIEF_JVM, Ensemble, mode

SETTINGS = "tickTime=500\ninitLimit=20\nsyncLimit=6\nclientPortAddress=127.0.0.1\n"
FAULT_S = 12


class Servers(Ensemble):
    apache: Path | None = None

    def launch(self, server: int) -> None:
        java = ["java", *BRIEF_JVM, "-cp", f"{self.apache}/conf:{self.apache}/lib/*", APACHE_MAIN, self.config(server)]
        self.start(server, command=java if self.apache else None)

    def await_leader(self, absent: int = 0) -> int:
        def find() -> int | None:
            modes = {server: mode(self.port(server), 1) for server in self.servers if server != absent}
            return (
                next((server for server in modes if modes[server] == "leader"), None) if all(modes.values()) else None
            )

        return wait_until("a leader with its followers", find)

    def connect(self, servers: list[int], timeout_s: int, path: str) -> KazooClient:
        client = KazooClient(
            ",".join(map(self.host, servers)), timeout=timeout_s, connection_retry={"max_tries": -1, "max_delay": 0.5}
        )
        client.start()
        client.create(path, b"secret", ephemeral=True, makepath=True)
        return client


def write_until(client: KazooClient, ended: threading.Event) -> None:
    while not ended.wait(0.1):
        with contextlib.suppress(Exception):  # any error of a failover
            client.set_async("/locks", b"secret").get(timeout=1)


def play(servers: Servers, faults: list[str]) -> tuple[list[int], list[str]]:
    """Returns the leaders, and the expired sessions: those of the clients that knew only the failing server."""
    for server in servers.servers:
        servers.launch(server)
    leaders, expired = [servers.await_leader()], []
    writer, ended = servers.connect(list(servers.servers), 10, "/locks/writer"), threading.Event()
    threading.Thread(target=write_until, args=(writer, ended), daemon=True).start()
    for number, fault in enumerate(faults):
        victim = leaders[-1]
        client = servers.connect([victim], 4, f"/locks/job-{number}")
        expired.append(hex(client.client_id[0]))
        time.sleep(4)
        servers.running[victim].send_signal(
            {"freeze": signal.SIGSTOP, "kill": signal.SIGKILL, "stop": signal.SIGTERM}[fault]
        )
        time.sleep(FAULT_S)
        leaders.append(servers.await_leader(absent=victim))
        if fault == "freeze":
            servers.running[victim].send_signal(signal.SIGCONT)
            time.sleep(2)
        else:
            servers.forget(victim)
            servers.launch(victim)
        servers.await_leader()
        client.stop()
    ended.set()
    time.sleep(2)
    return leaders, expired


def main(program: str, folder: str, faults: str, release: str = "") -> None:
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)
    files = Path(folder).resolve() / "files"
    servers = Servers(str(files), program, lines=SETTINGS)
    servers.apache = apache_folder(Path(folder).resolve(), release) if release else None
    with servers:
        leaders, expired = play(servers, faults.split(","))
    report = json.loads(
        subprocess.run([program, "incident", str(files), "--json"], stdout=subprocess.PIPE, check=True).stdout
    )
    print(*(f"{entry['time']} {entry['text']}" for entry in report["inferred"]), sep="\n")
    expect("the leaders", [entry["server"] for entry in report["observed"] if entry["kind"] == "leader"], leaders)
    expect("the expiries", [entry["session"] for entry in report["observed"] if entry["kind"] == "expiry"], expired)
    kinds = [
        fault if fault == "freeze" or (fault == "stop" and not release) else "crash" for fault in faults.split(",")
    ]
    inferred = [
        (entry["fault"], entry["server"])
        for entry in report["inferred"]
        if entry["kind"] == "fault" and entry["fault"] != "hand-over"
    ]
    expect("the faults", inferred, list(zip(kinds, leaders, strict=False)))
    expect(
        "events that were not reproduced",
        [event["text"] for event in report["replay"]["events"] if not event["reproduced"]],
        [],
    )
    print(f"right: the leaders {leaders}, {len(expired)} expiries, the faults and the replay")


if __name__ == "__main__":
    if len(sys.argv) not in (4, 5):
        sys.exit(__doc__)
    main(*sys.argv[1:])
