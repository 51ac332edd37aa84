"""Tests the faults of `terrarium test-server` for single clients and requests. usage: testserver_clients.py [PROGRAM]

Each run must also replay from its recording.
"""
import contextlib
import json
import logging
import random
import select
import socket
import struct
import subprocess
import time

from help_testserver import Session, TestServer, create, frame, handshake, multi, read, string
from support.checks import cannot_run, expect, run, run_checks, wait_until

try:
    from kazoo.client import KazooClient, KazooState
    from kazoo.exceptions import BadVersionError, RolledBackError, RuntimeInconsistency
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)
except ImportError:
    cannot_run("the Python module kazoo")

ANY_VERSION = struct.pack(">i", -1)
NODE_EXISTS, NO_AUTH, NO_NODE = -110, -102, -101


@contextlib.contextmanager
def ensemble(program, directory, *options):
    with TestServer(program, *options) as zk:
        yield zk
        with open(directory + "/run.scn", "w", encoding="utf-8") as file:
            file.write(zk.ask("GET", "/scenario")[1])
    done = subprocess.run([program, "sim", "run", "--quiet", file.name], capture_output=True, text=True, timeout=60, check=False)
    expect("the replay: " + done.stdout + done.stderr, done.returncode, 0)


@contextlib.contextmanager
def kazoo(hosts, timeout):
    client = KazooClient(hosts, timeout=timeout, connection_retry={"max_tries": -1, "delay": 0.01, "backoff": 1})
    client.start(60)
    try:
        yield client
    finally:
        client.stop()
        client.close()


def is_silent(link, witness):
    """Another client's round trips show that the servers have had time to respond."""
    witness.has("/")
    witness.has("/")
    return not select.select([link], [], [], 0)[0]


def is_closed(session):
    try:
        session.receive()
    except ConnectionError:
        return True
    return False


def check_lock(program, directory):
    """The first test of any lock: its holder alone loses the network."""
    with ensemble(program, directory) as zk, kazoo(zk.hosts, 5) as holder, kazoo(zk.hosts, 120) as rival:
        states, rival_states = [], []
        holder.Lock("/lock").acquire()
        holder.add_listener(states.append)
        rival.add_listener(rival_states.append)
        owner = "session of /lock/" + holder.get_children("/lock")[0]
        zk.do("isolate " + owner)
        wait_until("the holder to notice", lambda: states)
        expect("the rival gets the lock", rival.Lock("/lock").acquire(timeout=60))
        expect("the holder cannot learn that it has expired", states, [KazooState.SUSPENDED])
        zk.do("heal " + owner)
        wait_until("the holder to learn it", lambda: KazooState.LOST in states and holder.connected)
        expect("the rival was left alone", rival_states, [])
        expect("the report", (zk.faults()["faults"][0]["state"], zk.faults()["unfired"]), ("healed", []))


def check_isolate(program, directory):
    with ensemble(program, directory) as zk:
        client, other = Session(zk.ports[0], 60000), Session(zk.ports[0])
        client.call(1, create("/mine", flags=1))
        zk.do("isolate c1 for 1h")
        client.send(1, create("/held"))
        expect("no response", is_silent(client.link, other))
        expect("no effect", other.has("/held"), False)
        for port in zk.ports:
            with socket.create_connection(("127.0.0.1", port), 30) as again:
                again.sendall(handshake(client.id, client.password))
                expect("the isolation follows the session", is_silent(again, other))
        zk.do("heal")
        expect("the held request arrives", (client.reply()[1], other.has("/held")), (0, True))

        zk.do("cut all -> session %#x" % client.id)
        client.send(1, create("/one-way"))
        wait_until("the request to arrive", lambda: other.has("/one-way"))
        expect("only the response is held", is_silent(client.link, other))
        zk.do("heal c1")
        expect("the held response arrives", client.reply()[1], 0)

        zk.do("delay c1 -> all 50ms")
        begin = time.monotonic()
        client.call(3, read("/"))
        expect("the delay", time.monotonic() - begin > 0.04)
        zk.do("heal c1", "isolate c1 for 2m", "advance 30s")
        expect("the session lives within its timeout", other.has("/mine"))
        zk.do("advance 40s")
        expect("then it expires in silence", (other.has("/mine"), is_silent(client.link, other)), (False, True))
        zk.do("advance 1m")
        expect("the close arrives when the fault ends", is_closed(client))
        expect("GET /clients", [entry["ended"] for entry in json.loads(zk.ask("GET", "/clients")[1])["clients"]], [True, False])
        expect("an ended session", zk.ask("POST", "/do", "isolate c1")[0], 400)

        zk.do("hold c2", "cut c2<->s2")
        with socket.create_connection(("127.0.0.1", zk.ports[2]), 30) as again:
            again.sendall(handshake(other.id, other.password))
            expect("a new connection to another server works", len(again.recv(100)) > 0)
            zk.do("break c2")
        expect("it is broken", is_closed(other))


def check_unfired(program, directory):
    with ensemble(program, directory, "--servers", "1") as zk:
        Session(zk.ports[0]).call(-11)
        zk.do("expire all")
        idle = Session(zk.ports[0])  # it stays open, because a close could meet the fault
        zk.do("isolate session %#x for 1ms" % idle.id)
        wait_until("the fault to end", lambda: zk.faults()["faults"][-1]["state"] == "expired")
        expect("neither has fired", zk.faults()["unfired"], ["expire all", "isolate session %#x for 1ms" % idle.id])


def check_expire_without_its_server(program, directory):
    with ensemble(program, directory) as zk:
        Session(zk.ports[0]).call(1, create("/a b", flags=1))
        zk.do("crash s1", "advance 10s", "expire session of /a b")
        expect("the session has ended", Session(zk.ports[1]).has("/a b"), False)


def check_errors(program, directory):
    with ensemble(program, directory) as zk, kazoo(zk.hosts, 120) as library:
        client = Session(zk.ports[0])
        for name in ("NODEEXISTS", "NodeExists", "node exists", "NODE_EXISTS", "-110", "ZNODEEXISTS", "zk.ErrNodeExists", "NodeExistsError",
                     "KeeperException.NodeExistsException"):
            zk.do("next create of /a: error " + name)
            expect(name, client.call(1, create("/a")), NODE_EXISTS)
        expect("it was not executed", client.has("/a"), False)

        zk.do("next create: delay 30ms; error NOAUTH")
        client.link.sendall(b"".join(frame(struct.pack(">ii", 100 + i, 1) + create("/p%d" % i)) for i in range(3)))
        expect("the order", [client.reply()[:2] for _ in range(3)], [(100, 0), (101, NO_AUTH), (102, 0)])

        zk.do("next set of /p0 in multi: error BADVERSION")
        both = library.transaction()
        both.create("/first")
        both.set_data("/p0", b"")
        both.create("/last")
        expect("a multi", [type(result) for result in both.commit()], [RolledBackError, BadVersionError, RuntimeInconsistency])
        expect("it was not executed", client.has("/first"), False)

        reads = multi((8, read("/p0")), (8, read("/p2")))
        zk.do("next multiRead of /p2: error NONODE")
        client.send(22, reads)
        expect("a multiRead fails in one part", client.reply()[1:],
               (0, multi((8, bytes(4)))[:-9].replace(b"\xff" * 4, bytes(4)) + struct.pack(">i?ii", -1, False, NO_NODE, NO_NODE) + multi()))


def check_operations(program, directory):
    """Each rule fires for its request, and not for a similar one."""
    watches = struct.pack(">qii", 0, 0, 1) + string("/x/a") + bytes(4)
    ttl = struct.pack(">q", 1000)
    cases = [("create of /x/a", op, record) for op, record in
             ((1, create("/x/a")), (15, create("/x/a")), (19, create("/x/a", 4)), (21, create("/x/a", 5) + ttl))]
    cases += [(name + " below /x", op, record) for name, op, record in (
        ("create2", 15, create("/x/a")), ("createContainer", 19, create("/x/a", 4)), ("createTTL", 21, create("/x/a", 5) + ttl),
        ("delete", 2, string("/x/a") + ANY_VERSION), ("exists", 3, read("/x/a")), ("get", 4, read("/x/a")),
        ("set", 5, string("/x/a") + string("") + ANY_VERSION), ("getACL", 6, string("/x/a")),
        ("setACL", 7, string("/x/a") + bytes(4) + ANY_VERSION), ("ls", 8, read("/x/a")), ("getChildren2", 12, read("/x/a")),
        ("sync", 9, string("/x/a")), ("check", 14, multi((13, string("/x/a") + ANY_VERSION))),
        ("multi", 14, multi((1, create("/z")), (1, create("/x/a")))), ("request", 14, multi((1, create("/x/a")))),
        ("create in multi", 14, multi((19, create("/x/a", 4)))), ("multiRead", 22, multi((4, read("/x/a")))),
        ("get in multi", 22, multi((4, read("/x/a")))), ("checkWatches", 17, string("/x/a") + bytes(4)),
        ("removeWatches", 18, string("/x/a") + bytes(4)), ("setWatches", 101, watches), ("setWatches", 105, watches + bytes(8)),
        ("getEphemerals", 103, string("/x/a")), ("getAllChildrenNumber", 104, string("/x/a")), ("addWatch", 106, string("/x/a") + bytes(4)))]
    cases += [("ping", 11, b""), ("close", -11, b""), ("whoAmI", 107, b""), ("auth", 100, bytes(4) + string("digest") + string("a:b")),
              ("sasl", 102, bytes(4)), ("reconfig", 16, ANY_VERSION * 5)]
    with ensemble(program, directory, "--servers", "1") as zk:
        for rule, op, record in cases:
            client = Session(zk.ports[0])
            zk.do("next %s: connection loss" % rule)
            client.call(*((op, record.replace(b"/x/a", b"/y/a")) if "/x" in rule else (3, read("/"))))
            client.send(op, record)
            expect(rule, (is_closed(client), zk.faults(clear=True)["unfired"]), (True, []))
        for rule in ("createSession: commit, no reply", "connect: connection loss"):
            zk.do("next " + rule)
            with socket.create_connection(("127.0.0.1", zk.ports[0]), 30) as link:
                link.sendall(handshake())
                expect(rule, link.recv(100), b"")


def check_paths(program, directory):
    with ensemble(program, directory, "--servers", "1") as zk:
        client = Session(zk.ports[0])
        odd = ("/host:2181", "/a,b", "/a;b", "/a#b", '/say"hi"', "/it's", "/größe/日本", "/a\\b", "/" + "long" * 50000)
        for path in odd + ("/a b", "/a: b # c,", "/a ", "/*"):
            for word in ['"%s"' % path.replace("\\", "\\\\").replace('"', '\\"')] + [path] * (path in odd):
                zk.do("\ufeffNext Exists of %s:  Error NoAuth  # why: because\r" % word)
                expect(word[:40], [client.call(3, read(name)) for name in (path + "x", path)], [NO_NODE, NO_AUTH])
        zk.do("next create of /: error NOAUTH\rnext create of /queue/: error NOAUTH")
        expect("the prefix of a sequential znode", client.call(1, create("/queue/", flags=2)), NO_AUTH)


def check_refusals(program, _):
    never = ["next %s: connection loss" % rule for rule in (
        "get of /a/", "get of /a//b", "get of /a/../b", "get of a", 'get of "/a', 'get of "/\\x01"', "get of /a b", "create below /a/",
        "ping of /a", "auth of /a", "deleteContainer", "sync in multi", "get by c9", "get by 0", "get at s9", "createSession by c1")]
    never += ["next get: error " + code for code in ("", "OK", "0", "-999", "NOPE")]
    never += ["next ping: error NONODE", "isolate c2", "isolate session of /none", "isolate c1 for 0s", "isolate c1 now", "crash c1",
              "heal c1", "cut c1 <-> c1", "delay c1 -> all", "expire all now", "refuse s1 for 0s", "refuse s1 for -1s", "end",
              "isolate s1 -> c1", "clients create /a", "crash clients"]
    doubtful = ["", "# nothing", "advance 0s", "next get: delay 0s", "next get of /a of /b: normal", "next get of /a/*: normal"]
    with TestServer(program, "--servers", "1") as zk, TestServer(program, "--servers", "1", "--strict") as strict:
        Session(zk.ports[0])
        for command in never:
            expect(command, zk.ask("POST", "/do", command)[0], 400)
        for command in doubtful:
            expect(command, (strict.ask("POST", "/do", command)[0], zk.ask("POST", "/do", command)[0]), (400, 200))
            expect(command + " warns", len(zk.faults(clear=True)["warnings"]), 1)
        expect("wrong requests", [zk.ask(*request)[0] for request in (("GET", "/do"), ("POST", "/story"), ("GET", "/none"),
                                                                      ("POST", "/do", "heal\n" * 1000000))], [405, 405, 404, 413])
    with TestServer(program, "--servers", "1") as zk:
        zk.do("crash s1 for 10ms")
        wait_until("a fault before the first client to end", lambda: json.loads(zk.ask("GET", "/")[1])["leader"])


def check_mutated_commands(program, directory):
    """Each command is executed or refused, and the server survives it."""
    commands = ('next 2 create of "/a\\x41\\"" at s1 by c1 in multi: delay 1ms; then error NoAuth  # why',
                "next get below '/a b' by session of /a: commit, no reply; connection loss; normal",
                "cut session of /a* <-> all for 1s", "delay leader -> c1 5ms for 1s", "heal session 0x1", "hold {c1}",
                "expire session of /none", "refuse s1 for 1ms")
    pieces = list("\"'\\,;:#*/{}| \t\r\0é") + ["", "->", "<->", "0x", "\\x", "9" * 30, "x" * 2000]
    chance = random.Random(1)
    with ensemble(program, directory, "--servers", "1") as zk:
        client = Session(zk.ports[0])
        client.call(1, create("/a", flags=1))
        statuses = set()
        for _ in range(1000):
            command = chance.choice(commands)
            for _ in range(chance.randint(1, 3)):
                at = chance.randint(0, len(command))
                command = command[:at] + chance.choice(pieces) + command[at + chance.choice((0, 1, 5, 100)):]
            statuses.add(zk.ask("POST", "/do", command)[0])
        expect("the statuses", statuses, {200, 400})
        expect("some are listed", len(zk.faults(clear=True)["faults"]) > 10)
        expect("the session is usable", client.has("/a"))


def check_watcher_runs_first(program, _):
    with TestServer(program, "--servers", "1", "--delay", "100us") as zk, kazoo("127.0.0.1:%d" % zk.ports[0], 20) as client:
        seconds = []
        for _ in range(20):
            client.get("/", watch=lambda event: None)
            begin = time.monotonic()
            client.set("/", b"")
            seconds.append(time.monotonic() - begin)
        expect("the response follows the event by 5 ms", sorted(seconds)[10] > 0.004)


def main(program, directory):
    run_checks((check_lock, check_isolate, check_unfired, check_expire_without_its_server, check_errors, check_operations, check_paths,
                check_refusals, check_mutated_commands, check_watcher_runs_first), program, directory)


if __name__ == "__main__":
    run(main)
