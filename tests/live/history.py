"""Checks the responses that clients get while servers are killed with kill -9.

usage: history.py [KINDS [SECONDS [snap]]]

KINDS, such as ooo, selects three servers: Terrarium (o), Apache (a), or the earlier release that TERRARIUM_RELEASE
names (r). Clients contend for a few znodes (bench --history). Each server is killed and restarted in turn, and then
all at once. `sim check` must find no violation, either in the history alone or together with each server's log.
With `snap`, the leader must synchronise every learner with SNAP.
TERRARIUM names the program (default: build/terrarium-server). Exit code 77 means that a dependency is missing.
"""
import bisect
import functools
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time

from support.checks import ROOT, cannot_run, wait_until
from support.launcher import QUICK, Ensemble, apache_command, class_path, try_word

PROGRAM = os.path.realpath(os.environ.get("TERRARIUM", ROOT + "/build/terrarium-server"))
KINDS = sys.argv[1] if len(sys.argv) > 1 else "ooo"
SECONDS = int(sys.argv[2]) if len(sys.argv) > 2 else 15
FORCE_SNAP = sys.argv[3:] == ["snap"]
SERVERS = range(1, 4)
OURS = "a" not in KINDS
HOSTS = {}  # the server at each client address
NAMES = {"o": "Terrarium", "a": "Apache", "r": "the earlier release"}
WRITES = ("setData", "multi", "create", "delete", "closeSession")
leaders = {}  # the server that was seen to lead each epoch
saved_directories = []  # the files of each server before each restart


def data_directory(ensemble, server):
    return ensemble.directory(server) + "/version-2/"


def save_files(ensemble, server):
    """A SNAP removes a server's logs, and every server may receive one. Hard links keep them without delaying the restart."""
    saved = "%s/saved-%d-s%d/" % (ensemble.work, len(saved_directories), server)
    shutil.copytree(data_directory(ensemble, server), saved, copy_function=os.link)
    saved_directories.append(saved)


def start(ensemble, server):
    if os.path.exists(data_directory(ensemble, server)):
        save_files(ensemble, server)
    kind = KINDS[server - 1]
    command = apache_command() if kind == "a" else [os.environ["TERRARIUM_RELEASE"] if kind == "r" else PROGRAM, "server"]
    ensemble.start(server, command=command + [ensemble.config(server)])


def serves(ensemble, server, mode=""):
    text = try_word(ensemble.port(server), "srvr")
    if "Mode: leader" in text:
        # The first report counts, because a new leader may report the last zxid of the previous epoch.
        leaders.setdefault(int(re.search(r"Zxid: (\w+)", text).group(1), 16) >> 32, server)
    return "Mode: " + mode in text


def find_leader(ensemble):
    return next((server for server in SERVERS if serves(ensemble, server, "leader")), None)


def kill_all_at_once(ensemble):
    """The leader falls last: its log may then end with what no other server has, which TRUNC must remove."""
    leader = find_leader(ensemble) or 3
    others = [server for server in SERVERS if server != leader]
    ensemble.kill(*others)
    time.sleep(0.05)
    ensemble.kill(leader)
    for server in others:
        start(ensemble, server)
    wait_until("two servers to serve again", lambda: all(serves(ensemble, server) for server in others))
    time.sleep(0.5) # the clients write something that the leader of before lacks
    start(ensemble, leader)
    wait_until("server %d to serve again" % leader, lambda: serves(ensemble, leader))


def log_of(directory):
    """The transactions in a server's log, as (zxid, line of JSON), and the zxid of the last tree that a leader sent it, or 0.

    A leader that died with a transaction which no other server has is sent the whole tree when it comes back. Its learner writes
    that as a snapshot; what it stands for never comes into this log, and Apache's server keeps the old end of its log.
    Source: Apache LearnerHandler.queueCommittedProposals, Learner.syncWithLeader."""
    files = os.listdir(directory)
    logs = [directory + name for name in files if name.startswith("log.")]
    # A log that was cut short by the last kill is no fault: exit code 1.
    done = subprocess.run([PROGRAM, "log", "--json"] + logs, capture_output=True, check=False)
    log = [(int(json.loads(line).get("zxid", "0"), 16), line) for line in done.stdout.splitlines()]
    known = {zxid for zxid, _ in log}
    snapshots = {int(name.split(".")[1], 16) for name in files if name.startswith("snapshot.")}
    return log, max(snapshots - known, default=0)


@functools.cache
def saved_logs():
    return [log_of(directory) for directory in saved_directories]


def read_history(history):
    """The lines of a history. Each gets its `number`, and the `server` to which its client was connected."""
    with open(history, encoding="utf-8") as file:
        lines = [json.loads(line) for line in file]
    servers = {}
    for number, line in enumerate(lines, 1):
        if "server" in line and line["server"] in HOSTS:
            servers[line["client"]] = HOSTS[line["server"]]
        line.update(number=number, server=servers.get(line.get("client")))
    return lines


def explain(history, number):
    """Print what is needed to understand a violation in this line, because CI does not keep the files."""
    lines = read_history(history)
    wrong = lines[number - 1]
    before = lines[:number]
    own = [line for line in before if line.get("client") == wrong.get("client")]
    writes = [line for line in before if line.get("op") in WRITES
              and wrong.get("path") in [part.get("path") for part in line.get("ops", [line])]]
    states = [line for line in own if "state" in line]
    shown = {line["number"]: line for line in own[-5:] + states[-2:] + writes[-4:] + lines[max(number - 4, 0):number + 2]}
    for _, line in sorted(shown.items()):
        server = "" if line["server"] is None else " at %d (%s)" % (line["server"], NAMES[KINDS[line["server"] - 1]])
        fields = {key: value for key, value in line.items() if key not in ("number", "server", "session", "data", "names")}
        print("%s %d%s: %s" % (">" if line is wrong else " ", line["number"], server,
                               json.dumps(fields, separators=(",", ":"))[:330]))
    print("leaders by epoch: %s" % leaders)


def fail_keeping_files(history, number, why):
    if number is not None:
        explain(history, number)
    kept = tempfile.mkdtemp(prefix="history-") # with the files of the servers: they tell what went wrong
    shutil.copytree(os.path.dirname(history), kept, dirs_exist_ok=True)
    sys.stdout.flush()
    sys.exit("history: %s: %s\nkept as %s" % (KINDS, why, kept))


def check_syncs(history):
    """`--sync weak` lets the syncs of one server in each epoch lag. That server must be Apache, and the leader."""
    answered = sorted((line for line in read_history(history) if "return" in line and "zxid" in line),
                      key=lambda line: line["return"])
    times = [line["return"] for line in answered]
    seen = [0, *itertools.accumulate((int(line["zxid"], 16) for line in answered), max)]
    for line in answered:
        zxid, floor = int(line["zxid"], 16), seen[bisect.bisect_left(times, line["invoke"])]
        if line["op"] != "sync" or line["code"] != "OK" or zxid >= floor or zxid >> 32 != floor >> 32:
            continue
        if KINDS[line["server"] - 1] != "a" or leaders.get(zxid >> 32, line["server"]) != line["server"]:
            fail_keeping_files(history, line["number"], "a sync misses 0x%x, and its server is not an Apache leader" % floor)
        print("line %d: Apache's leader answered a sync at 0x%x, after a client had seen 0x%x" % (line["number"], zxid, floor))


def check_history(history, logs=None):
    """The closing line of sim check; ends the test when something is found."""
    command = [PROGRAM, "sim", "check", "--sync", "strict" if OURS else "weak", history]
    done = subprocess.run(command + (["-"] if logs else []), input=logs, capture_output=True, check=False)
    lines = done.stdout.decode().splitlines()
    if done.returncode == 0:
        print(lines[-1])
        return
    print("\n".join(lines[:-1][:8] + lines[-1:] + done.stderr.decode().splitlines()[:4]))
    first = re.search(re.escape(history) + r":(\d+): ", done.stdout.decode())
    fail_keeping_files(history, int(first.group(1)) if first else None, " ".join(command[1:]))


def logs_reaching(zxid, logs):
    return [(log, sent) for log, sent in logs
            if sent < zxid and any(other >= zxid and other >> 32 == zxid >> 32 for other, _ in log)]


def committed_until(history, zxid, logs):
    """The transactions up to a committed zxid. A log that reaches it in its epoch is right from its last tree on."""
    if zxid <= 0x100000000: # Apache's first leader writes a snapshot of that
        return []
    reaching = logs_reaching(zxid, logs) or logs_reaching(zxid, saved_logs())
    if not reaching:
        fail_keeping_files(history, None, "no log has the transactions up to 0x%x" % zxid)
    log, sent = min(reaching, key=lambda pair: pair[1])
    return committed_until(history, sent, logs) + [entry for entry in log if sent < entry[0] <= zxid]


def whole_log(ensemble, server, zxid):
    """The result of log_of, as soon as it reaches the zxid. A server outside the fastest quorum logs it later."""
    def reached():
        log, sent = log_of(data_directory(ensemble, server))
        return (log, sent) if max(sent, *(other for other, _ in log), 0) >= zxid else None
    return wait_until("server %d to log 0x%x" % (server, zxid), reached)


def check_logs(ensemble, history):
    last = max(int(line.get("zxid", "0"), 16) for line in read_history(history) if line.get("op") in WRITES)
    logs = [whole_log(ensemble, server, last) for server in SERVERS]
    for server, (log, sent) in zip(SERVERS, logs):
        if sent != 0:
            print("server %d was sent the tree of 0x%x: judged by its log from there on" % (server, sent))
            log = committed_until(history, sent, logs) + [entry for entry in log if entry[0] > sent]
        check_history(history, b"".join(line + b"\n" for _, line in log))


def check_only_snaps(ensemble, history):
    modes = set()
    for server in SERVERS:
        modes.update(re.findall(r"synchronising server \d+ with (\w+)", ensemble.log(server)))
    if modes != {"SNAP"}:
        fail_keeping_files(history, None, "expected only SNAP, but the leaders logged %s" % sorted(modes))


def clients_work(history):
    """Has bench created its znodes? It gives up if a server is killed before that."""
    if not os.path.exists(history):
        return False
    with open(history, "rb") as file:
        return b'"client":"c1"' in file.read()


def name_exact(history):
    """Replies of our servers name the zxid that they show, which bench cannot know of servers that it did not start."""
    with open(history, "r+b") as file:
        heading = file.readline()
        file.seek(0)
        file.write(heading.replace(b'"bound"', b'"exact"'))


def play(ensemble):
    history = ensemble.work + "/history.jsonl"
    for server in SERVERS:
        start(ensemble, server)
    for server in SERVERS:
        wait_until("server %d to serve" % server, lambda: serves(ensemble, server))
    hosts = ",".join(HOSTS)
    with subprocess.Popen([PROGRAM, "bench", "mixed", "--hosts", hosts, "--sessions", "8", "--size", "20", "--seconds",
                           str(SECONDS), "--history", history], stdout=subprocess.DEVNULL):
        wait_until("the clients to begin", lambda: clients_work(history))
        end = time.monotonic() + SECONDS - 6
        victim = 1
        while time.monotonic() < end:
            time.sleep(1)
            find_leader(ensemble)
            ensemble.kill(victim)
            time.sleep(0.3)
            start(ensemble, victim)
            wait_until("server %d to serve again" % victim, lambda: serves(ensemble, victim))
            victim = victim % 3 + 1
        kill_all_at_once(ensemble)
        find_leader(ensemble)
    if OURS:
        name_exact(history)
    check_history(history)
    check_syncs(history)
    check_logs(ensemble, history)
    if FORCE_SNAP:
        check_only_snaps(ensemble, history)


def main():
    if sys.argv[3:] and not FORCE_SNAP:
        sys.exit("history: expected `snap` after SECONDS, found: " + " ".join(sys.argv[3:]))
    if not OURS and class_path() is None:
        cannot_run("Apache ZooKeeper", "zookeeper default-jre-headless")
    lines = QUICK + "4lw.commands.whitelist=*\nmaxClientCnxns=0\n" + ("forceSnapshotSync=true\n" if FORCE_SNAP else "")
    with tempfile.TemporaryDirectory() as work, Ensemble(work, PROGRAM, lines=lines) as ensemble:
        HOSTS.update({ensemble.host(server): server for server in SERVERS})
        play(ensemble)


main()
