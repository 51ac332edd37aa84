"""Compares the two framings of the pipe on etcd's raft (examples/etcd-raft). usage: pipe.py PROGRAM [ROUNDS [WORLDS]]

The rounds alternate between the framings, so that a busy machine slows both down. The CPU time is that of all
processes: the simulator, its job and the guest.
"""
import ctypes
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PR_SET_CHILD_SUBREAPER = 36


def cpu_seconds() -> tuple[float, float]:
    """The user and system time of all descendants, after waiting for those that their parents left behind."""
    try:
        while True:
            os.wait()
    except ChildProcessError:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime, usage.ru_stime


def measure(program: str, guest: str, framing: str, worlds: int) -> tuple[int, float, float]:
    """The events, and the user and system time of one campaign."""
    before = cpu_seconds()
    done = subprocess.run([program, "sim", "fuzz", "--guest", guest, "--pipe", framing, "--seeds", f"1..{worlds}", "--jobs", "1",
                           "--plain", "--json"], check=True, stdout=subprocess.PIPE, text=True)
    after = cpu_seconds()
    return json.loads(done.stdout.splitlines()[-1])["events"], after[0] - before[0], after[1] - before[1]


def main() -> None:
    program = sys.argv[1]
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 7
    worlds = int(sys.argv[3]) if len(sys.argv) > 3 else 100
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        sys.exit("pipe.py: cannot adopt the guest, so its CPU time would be missing")
    results: dict[str, list[tuple[int, float, float]]] = {"json": [], "binary": []}
    with tempfile.TemporaryDirectory() as work:
        guest = os.path.join(work, "etcd-raft")
        subprocess.run(["go", "build", "-o", guest], cwd=ROOT / "examples/etcd-raft", check=True)
        for _ in range(rounds):
            for framing, found in results.items():
                found.append(measure(program, guest, framing, worlds))
    counts = {events for found in results.values() for events, _, _ in found}
    if len(counts) != 1:
        sys.exit(f"pipe.py: the campaigns have different numbers of events: {sorted(counts)}")
    rates = {framing: [events / (user + system) for events, user, system in found] for framing, found in results.items()}
    print("framing\tworlds\tevents\tevents/CPU second (median)\tslowest\tfastest\tworlds/CPU second\tshare of the kernel\t"
          "relative to json (median of the rounds)")
    for framing, found in results.items():
        events, rate = found[0][0], statistics.median(rates[framing])
        kernel = sum(system for _, _, system in found) / sum(user + system for _, user, system in found)
        ratio = statistics.median(ours / theirs for ours, theirs in zip(rates[framing], rates["json"]))
        print(f"{framing}\t{worlds}\t{events}\t{rate:.0f}\t{min(rates[framing]):.0f}\t{max(rates[framing]):.0f}\t"
              f"{rate / events * worlds:.1f}\t{kernel:.2f}\t{ratio:.2f}")


main()
