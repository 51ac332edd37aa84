"""Tests `terrarium test-server` against docs/your-system/test-server.md, with real clients. usage: testserver.py [PROGRAM]

Each command is checked by its effect on kazoo clients. The test then prints the startup time, the memory use, and
the time for a hundred tests that each start with a fresh ensemble.
"""
import errno
import logging
import os
import random
import signal
import socket
import statistics
import struct
import subprocess
import sys
import time

from support.checks import PATIENCE_S, ROOT, Failure, cannot_run, expect, run, wait_until
from support.ports import free_ports

sys.path.insert(0, ROOT + "/sdk/python/src")
from terrarium_zk import Ensemble, Refused  # noqa: E402 # needs the path above

try:
    from kazoo.client import KazooState
    from kazoo.exceptions import ConnectionLoss
    from kazoo.security import make_acl, make_digest_acl
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)  # of every connection that breaks
except ImportError:
    cannot_run("the Python module kazoo")


def raises(kind, call, *arguments, **options):
    try:
        call(*arguments, **options)
    except kind as error:
        return str(error)
    raise Failure("%s expected, nothing raised" % kind.__name__)


def seconds_of(call, *arguments):
    begin = time.monotonic()
    call(*arguments)
    return time.monotonic() - begin


def port(zk, server):
    return int(zk.hosts.split(",")[int(server[1:]) - 1].split(":")[1])


def host(zk, server):
    return "127.0.0.1:%d" % port(zk, server)


def word(zk, server, letters="ruok", seconds=PATIENCE_S):
    """What a server says to a four-letter word; "refused" as by a port that nobody has, "closed" or "silent" without an answer."""
    with socket.socket() as link:
        link.settimeout(seconds)
        try:
            link.connect(("127.0.0.1", port(zk, server)))
            link.sendall(letters.encode())
            return link.recv(10000).decode() or "closed"
        except ConnectionRefusedError:
            return "refused"
        except (ConnectionResetError, BrokenPipeError):
            return "closed"
        except socket.timeout:
            return "silent"


def shell(zk, *words):
    done = subprocess.run([os.environ["TERRARIUM"], "cli", "-server", zk.hosts, *words], capture_output=True, text=True, timeout=PATIENCE_S,
                          check=False)
    expect("terrarium cli " + " ".join(words) + done.stderr, done.returncode, 0)


def settle(client):
    """After a lost connection: wait until there is another."""
    client.retry(client.sync, "/")


def new_session(client, expired):
    """Waits until the client has a session that is not among those, and returns its id."""
    def current():
        identity = client.client_id  # None while it has no connection
        return identity and identity[0] not in expired and identity[0]
    return wait_until("a session after one of %s" % expired, current)


def lose_connection(zk, client):
    zk.next("exists by %#x" % client.client_id[0], "connection loss")
    raises(ConnectionLoss, client.exists, "/")


# ---- orders ----


def check_expire(zk):
    one, two, three = zk.client(), zk.client(), zk.client()
    first = [client.client_id[0] for client in (one, two, three)]
    states = []
    one.add_listener(states.append)
    one.create("/workers/w1", ephemeral=True, makepath=True)
    two.sync("/")
    two.create("/workers/w2", ephemeral=True)
    three.sync("/")
    three.create("/w3", ephemeral=True)
    zk.do("expire session of /workers/w1")
    three.sync("/")
    expect("only the owner of /workers/w1 expires", (three.get_children("/workers"), three.exists("/w3") is not None), (["w2"], True))
    wait_until("its client to hear so", lambda: KazooState.LOST in states)
    zk.do("expire session of /workers/*")
    three.sync("/")
    expect("all below /workers expire", three.get_children("/workers"), [])
    zk.do("expire session %#x" % first[2])
    before = [new_session(client, first) for client in (one, two, three)]
    zk.do("expire all")
    for client in (one, two, three):
        new_session(client, before)


def check_next(zk):
    client, other = zk.client(), zk.client(hosts=host(zk, "s1"))
    client.create("/lock")
    zk.next("create below /lock", "commit, no reply", "connection loss")
    client.create("/elsewhere")
    raises(ConnectionLoss, client.create, "/lock/a")
    settle(client)
    raises(ConnectionLoss, client.create, "/lock/b")
    settle(client)
    client.create("/lock/c")
    expect("the first was carried out, the second was not", sorted(client.get_children("/lock")), ["a", "c"])

    def only_the_first_is_delayed():
        zk.next("set of /lock", "delay 400ms", "normal")
        expect("the first set is delayed", seconds_of(client.set, "/lock", b"") >= 0.4)
        return seconds_of(client.set, "/lock", b"") < 0.4  # a busy machine can delay it too
    wait_until("a second set without the delay", only_the_first_is_delayed)

    zk.next("2 getData", "connection loss")
    for _ in range(2):
        raises(ConnectionLoss, client.get, "/lock")
        settle(client)
    client.get("/lock")

    other.sync("/")
    zk.next("ls at s1", "connection loss")
    zk.next("get by %#x" % client.client_id[0], "connection loss")
    other.get("/lock")
    raises(ConnectionLoss, client.get, "/lock")
    raises(ConnectionLoss, other.get_children, "/lock")
    settle(other)
    zk.next("request", "connection loss")
    raises(ConnectionLoss, other.exists, "/lock")


def check_advance(zk):
    stays, away = zk.client(timeout=40), zk.client(timeout=40)  # kazoo must not give up while the hour is simulated
    session = stays.client_id[0]
    stays.create("/stays", ephemeral=True)
    away.create("/away", ephemeral=True)
    shell(zk, "create", "-t", "600000", "/short", "x")
    shell(zk, "create", "-c", "/container", "x")
    stays.create("/container/child")
    stays.delete("/container/child")
    zk.do("advance 1s")
    stays.sync("/")
    expect("all are there after a second", [stays.exists(path) is not None for path in ("/stays", "/away", "/short")], [True] * 3)
    zk.do("refuse all")
    lose_connection(zk, away)
    zk.do("advance 1h", "accept all")
    expect("a session with a connection stays", (sorted(stays.get_children("/")), stays.client_id[0]), (["stays", "zookeeper"], session))


def check_refuse(zk):
    client = zk.client()
    zk.do("refuse s1 for 5m")
    expect("s1 refuses, s2 does not", (word(zk, "s1"), word(zk, "s2")), ("refused", "imok"))
    zk.do("advance 5m")
    wait_until("s1 to accept again", lambda: word(zk, "s1") == "imok")
    zk.do("refuse all")
    expect("all refuse", {word(zk, server) for server in ("s1", "s2", "s3")}, {"refused"})
    client.create("/still-connected")
    zk.do("accept all")
    expect("all accept", {word(zk, server) for server in ("s1", "s2", "s3")}, {"imok"})


def check_crash(zk):
    old = zk.leader()
    client = zk.client(hosts=host(zk, old))
    states = []
    client.add_listener(states.append)
    zk.do("crash leader for 5m")
    expect("it refuses", word(zk, old), "refused")
    with socket.socket() as taker:
        code = taker.connect_ex(("127.0.0.1", port(zk, old)))
        expect("its port is bound", code in (0, errno.ECONNRESET, errno.ECONNREFUSED))
    with socket.socket() as taker:
        raises(OSError, taker.bind, ("127.0.0.1", port(zk, old)))
    new = wait_until("another leader", zk.leader)
    expect("the leader is another", new != old)
    zk.client(hosts=host(zk, new)).create("/without-it")
    zk.do("advance 5m")
    wait_until("its client to come back", lambda: KazooState.SUSPENDED in states and client.connected)
    settle(client)
    expect("it has what it missed", client.exists("/without-it") is not None)
    zk.do("crash " + old)
    expect("it refuses again", word(zk, old), "refused")
    zk.do("start " + old)
    wait_until("it to serve", lambda: "Mode: " in word(zk, old, "srvr"))


def check_pause(zk):
    leader = zk.leader()
    client = zk.client(timeout=40, hosts=host(zk, min({"s1", "s2", "s3"} - {leader})))
    zk.do("pause leader for 4s")  # syncLimit is 5 s
    write = client.create_async("/waits")
    expect("a paused server does not answer", word(zk, leader, seconds=0.2), "silent")
    expect("a write waits for it", write.ready(), False)
    zk.do("advance 4s")
    write.get(timeout=PATIENCE_S)
    expect("it leads again", "Mode: leader" in word(zk, leader, "srvr"))


def check_links(zk):
    far, near = sorted({"s1", "s2", "s3"} - {zk.leader()})
    zk.do("isolate " + far)
    expect("nobody reaches it, the others serve", (word(zk, far, seconds=0.1), word(zk, near)), ("silent", "imok"))
    zk.do("heal", "cut %s <-> %s" % (far, near), "cut %s <-> %s" % (far, zk.leader()), "advance 30s")
    expect("it has no leader", "not currently serving" in word(zk, far, "srvr"))
    zk.client(hosts=host(zk, near)).create("/meanwhile")
    zk.do("heal", "advance 1m")  # the longer it has looked for a leader, the more rarely it asks
    expect("it follows again", "Mode: follower" in word(zk, far, "srvr"))
    expect("it has what it missed", zk.client(hosts=host(zk, far)).exists("/meanwhile") is not None)


def check_disk(zk):
    old = zk.leader()
    client = zk.client()
    client.create("/a")
    zk.do("full " + old)
    client.retry(client.set, "/a", b"with two disks")
    expect("another leads", zk.leader() not in (None, old))
    zk.do("full all")
    raises(ConnectionLoss, client.create, "/without")
    expect("nobody leads", zk.leader(), None)
    zk.do("repair all")
    settle(client)
    expect("what was written", client.get("/a")[0], b"with two disks")


# ---- the rest of the page ----


def check_copies(zk):
    before = zk.client()
    session = before.client_id[0]
    before.create("/kept", b"1")
    before.create("/mine", ephemeral=True)
    zk.save("here")
    before.set("/kept", b"2")
    after = zk.client()
    states = []
    after.add_listener(states.append)
    after.create("/young", ephemeral=True)
    zk.next("create", "connection loss", optional=True)  # the restore must discard it
    zk.do("crash leader", "refuse all")
    zk.back("here")
    settle(before)
    expect("what was there", (before.get("/kept")[0], sorted(before.get_children("/"))), (b"1", ["kept", "mine", "zookeeper"]))
    expect("an older session goes on", before.client_id[0], session)
    # Its next session can get the same id, since the server's counter has gone back, too.
    wait_until("a younger one to expire", lambda: "LOST" in states and after.connected)
    before.create("/not-lost")  # what was ordered for the next create is forgotten
    raises(Refused, zk.back, "there")


def check_hang_up(zk):
    """Clients that come and go at random, some in the middle of a word, leave the ensemble answering."""
    chance = random.Random(1)
    record = struct.pack(">iiqiq16s", 0, 0, 0, 10000, 0, b"")
    connect = struct.pack(">i", len(record)) + record
    close = struct.pack(">iii", 8, 1, -11)
    links = []
    for _ in range(5000):
        what = chance.choice(("dial", "dial", "hang up", "reset", "say", "say", "wait"))
        if what == "dial" and len(links) < 6:
            links.append(socket.create_connection(("127.0.0.1", port(zk, chance.choice(("s1", "s2", "s3")))), 5))
        elif what == "wait":
            time.sleep(chance.random() / 10000)
        elif links and what == "say":
            try:
                chance.choice(links).sendall(chance.choice((connect + close, connect, close, b"ruok")))
            except OSError:
                pass  # the server has closed it
        elif links and what in ("hang up", "reset"):
            link = links.pop(chance.randrange(len(links)))
            if what == "reset":
                link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            link.close()
    for link in links:
        link.close()
    expect("a later word", word(zk, "s1"), "imok")


def check_wrong(zk):
    for order, nearest in (("crsh leader", "crash"), ("expir all", "expire"), ("nxt create: normal", "next"), ("advnce 1h", "advance"),
                           ("next creat: normal", "create"), ("next create: conection loss", "connection loss"),
                           ("refuse s9", "s1"), ("crash ledaer", "leader")):
        answer = raises(Refused, zk.do, order)
        expect("%r is answered with %r: %s" % (order, nearest, answer), nearest in answer)
    expect("a valid word is not a misspelling", "refuse" not in raises(Refused, zk.do, "resume s1"))
    for order in ("crash s1 for", "advance", "advance -1s", "next create:", "next 0 create: normal", "next request: connection",
                  "next create: commit, no replies", "accept s1 for 3s", "save clean"):
        try:
            zk.do(order)
        except Refused:
            continue
        raise Failure("%r is taken for an order" % order)
    expect("nothing has happened", word(zk, "s1"), "imok")


def check_scenario(zk, directory):
    """The recording replays with the same results, also if the crash loses the first attempt of a write."""
    client = zk.client()
    client.create("/told", b"1")
    zk.do("crash leader for 500ms")
    version = client.retry(client.set, "/told", b"2").version
    together = client.transaction()
    together.create("/both", b"a", ephemeral=True)
    together.check("/told", version)
    together.set_data("/told", b"3")
    together.delete("/told")
    expect("a transaction", together.commit()[0], "/both")
    client.add_auth("digest", "bob:it's secret")
    client.create("/mine", b"", acl=[make_digest_acl("bob", "it's secret", read=True, admin=True)])
    client.set_acls("/mine", [make_acl("world", "anyone", read=True)])
    client.get_acls("/mine")
    story = zk.story()
    for part in ('create "/told"', "crash", 'set "/told"'):
        expect("the story tells of " + part + ":\n" + story, part in story)
    path = directory + "/again.scn"
    scenario = zk.scenario()
    for words in ("auth type=0 scheme='digest' credentials='bob:it%27s secret'", "getACL path='/mine'"):
        expect("there is " + words + ":\n" + scenario, words in scenario)
    with open(path, "w", encoding="utf-8") as file:
        file.write(scenario)
    done = subprocess.run([os.environ["TERRARIUM"], "sim", "run", path], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    expect("sim run: " + done.stdout[-2000:] + done.stderr, done.returncode, 0)
    for request in ('c1 create "/told": OK', 'c1 setData "/told": OK', "c1 multi: OK", 'c1 setACL "/mine": OK'):
        expect("it plays %s:\n%s" % (request, done.stdout), request in done.stdout)


def check_parent(_, directory):
    """It ends with its parent, killed or not, and writes its file."""
    path = directory + "/saved.scn"
    code = "import sys, time; sys.path.insert(0, sys.argv[1]); from terrarium_zk import Ensemble; zk = Ensemble(1, '--save', sys.argv[2])\n"
    code += "print(zk.hosts, zk._process.pid, flush=True); time.sleep(60)"
    parent = subprocess.Popen([sys.executable, "-c", code, ROOT + "/sdk/python/src", path], stdout=subprocess.PIPE, text=True)
    pid = int(parent.stdout.readline().split()[1])
    parent.send_signal(signal.SIGKILL)
    parent.wait()
    parent.stdout.close()
    try:
        wait_until("the server to end after its parent", lambda: has_ended(pid))
    finally:
        if not has_ended(pid):
            os.kill(pid, signal.SIGKILL)
    expect("it has saved its scenario", os.path.getsize(path) > 0)


def has_ended(pid):
    """Also when nobody waits for it: containers have no init."""
    try:
        with open("/proc/%d/stat" % pid, encoding="ascii") as file:
            return file.read().rsplit(")", 1)[1].split()[0] == "Z"
    except OSError:
        return True


def check_options(_, directory):
    base = min(free_ports(1))
    path = directory + "/own.scn"
    with open(path, "w", encoding="utf-8") as file:
        file.write("cluster zookeeper voters=2\nat 300ms crash s1\n")
    with Ensemble(1, "--port-base", str(base), "--seed", "7", "--set", "jute.maxbuffer=2000") as zk:
        expect("one server on its port", zk.hosts, "127.0.0.1:%d" % base)
        client = zk.client()
        client.create("/a")
        raises(Exception, client.set, "/a", b"x" * 4000)
    with Ensemble(2, "--ports", "0,%d" % base) as zk:
        expect("the second on its port", port(zk, "s2"), base)
        zk.client(hosts=host(zk, "s2")).create("/a")
    with Ensemble(3, "--scenario", path) as zk:
        expect("two servers of the scenario", len(zk.hosts.split(",")), 2)
        time.sleep(0.5)
        expect("its time has not begun", "Mode: " in word(zk, "s1", "srvr"))
        wait_until("its fault", lambda: word(zk, "s1") == "refused")


# ---- figures ----


def measure():
    starts = []
    for _ in range(20):
        begin = time.monotonic()
        with Ensemble() as zk:
            starts.append(time.monotonic() - begin)
            with open("/proc/%d/status" % zk._process.pid, encoding="ascii") as file:
                memory = [line.split()[1] for line in file if line.startswith("VmRSS")][0]
    print("ready after %.1f ms (median of 20), with %.1f MiB" % (statistics.median(starts) * 1000, int(memory) / 1024))
    with Ensemble() as zk:
        zk.save()
        begin = time.monotonic()
        for _ in range(100):
            zk.back()
            client = zk.client()
            client.create("/a", b"1")
            expect("what was written", client.get("/a")[0], b"1")
            zk.stop_clients()
        print("100 tests, each with a fresh ensemble and a new client, in %.2f s" % (time.monotonic() - begin))


def main(program, directory):
    os.environ["TERRARIUM"] = program
    failed = []
    with Ensemble() as zk:
        zk.save()
        for check in (check_expire, check_next, check_advance, check_refuse, check_crash, check_pause, check_links, check_disk,
                      check_copies, check_hang_up, check_wrong):
            zk.back()
            attempt(check, failed, zk)
            zk.stop_clients()
    for check in (check_scenario, check_parent, check_options):
        with Ensemble() as zk:
            attempt(check, failed, zk, directory)
    measure()
    if failed:
        raise Failure("%d checks: %s" % (len(failed), ", ".join(failed)))


def attempt(check, failed, *arguments):
    """One that fails does not hide the others."""
    begin = time.monotonic()
    why = ""
    try:
        check(*arguments)
    except Exception as error:  # pylint: disable=broad-except # whatever it is, it is said
        failed.append(check.__name__)
        why = ": %s: %s" % (type(error).__name__, error)
    print("%-15s %s %5.2f s%s" % (check.__name__[6:], "FAILED" if why else "ok    ", time.monotonic() - begin, why), flush=True)


if __name__ == "__main__":
    run(main)
