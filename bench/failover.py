"""Repeatedly kills the leader of three servers (kill -9) under load, and measures for how long writes are unavailable.

usage: failover.py [KILLS]     (default: 20 kills per system); requires build-shipped/terrarium

Terrarium and Apache ZooKeeper (if it is installed) take turns of five kills, with equal settings and empty data directories.
Nine sessions are spread over the three servers and together create RATE znodes per second. A session that loses its connection
reconnects to the next server. Recovery from a kill is complete when every session has received AFTER more responses, which is
more than can be in flight. The killed server is then restarted as a follower. At the end of a turn, each server must have every
znode whose create was acknowledged.

The columns are the longest time in which no session got a response, and the longest time in which any one session got none.
"""
import glob
import random
import selectors
import socket
import statistics
import struct
import sys
import tempfile
import time

from servers import APACHE, ROOT, Ensemble

KILLS = int(sys.argv[1]) if len(sys.argv) > 1 else 20
TURN = 5
SESSIONS = 9
RATE = 2000  # creates per second, in all
FLIGHT = 16  # unanswered creates of a session at most
AFTER = 200
TIMEOUT_MS = 20000
RETRY_S = 0.005  # before the next server is tried
PATIENCE_S = 60
OPEN_ACL = struct.pack(">ii", 1, 31) + b"\0\0\0\5world\0\0\0\6anyone"
OP_CREATE, OP_CHILDREN, OP_SYNC = 1, 8, 9


def ustring(text):
    return struct.pack(">i", len(text)) + text


def frame(body):
    return struct.pack(">i", len(body)) + body


def greeting(zxid, session, password):
    return frame(struct.pack(">iqiq", 0, zxid, TIMEOUT_MS, session) + ustring(password) + b"\0")


class Session:
    """Creates /N/0, /N/1, ... and remembers which were answered."""

    def __init__(self, load, number):
        self.load = load
        self.number = number
        self.server = number
        self.session, self.password, self.zxid = 0, bytes(16), 0
        self.conn = None
        self.retry_at = 0.0
        self.ready = False
        self.sent, self.answered = 0, 0  # the creates in between are in flight
        self.acked = []
        self.last = time.monotonic()
        self.input = b""

    def dial(self):
        port = self.load.ports[self.server % len(self.load.ports)]
        self.conn = socket.socket()
        self.conn.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            self.conn.connect(("127.0.0.1", port))  # succeeds or fails at once
            self.conn.sendall(greeting(self.zxid, self.session, self.password))
            self.load.selector.register(self.conn, selectors.EVENT_READ, self)
        except OSError:
            self.lose()

    def lose(self):
        if self.conn in self.load.selector.get_map():
            self.load.selector.unregister(self.conn)
        self.conn.close()
        self.conn = None
        self.ready = False
        self.input = b""
        self.answered = self.sent  # the outcome of the others is unknown
        self.server += 1
        self.retry_at = time.monotonic() + RETRY_S

    def create(self):
        path = b"/%d/%d" % (self.number, self.sent)
        self.sent += 1
        try:
            self.conn.sendall(frame(struct.pack(">ii", self.sent, OP_CREATE) + ustring(path) + ustring(bytes(128)) +
                                    OPEN_ACL + struct.pack(">i", 0)))
        except OSError:
            self.lose()

    def read(self):
        try:
            part = self.conn.recv(65536)
        except OSError:
            part = b""
        if not part:
            self.lose()
            return
        self.input += part
        while len(self.input) >= 4:
            end = 4 + struct.unpack_from(">i", self.input)[0]
            if len(self.input) < end:
                break
            self.take(self.input[4:end])
            self.input = self.input[end:]

    def take(self, reply):
        if not self.ready:
            _, timeout_ms, session = struct.unpack_from(">iiq", reply)
            if timeout_ms <= 0:
                sys.exit("failover: a session expired although it reconnected within its timeout")
            self.session, self.password, self.ready = session, reply[20:36], True
            return
        _, zxid, code = struct.unpack_from(">iqi", reply)
        if code != 0:
            sys.exit("failover: a create failed with error %d" % code)
        self.zxid = zxid
        self.acked.append(self.answered)
        self.answered += 1
        self.load.note_answer(self)


class Load:
    def __init__(self, ports):
        self.ports = ports
        self.selector = selectors.DefaultSelector()
        self.last = time.monotonic()  # the last answer to any session
        self.pause, self.worst = 0.0, 0.0
        self.due = time.monotonic()
        self.sessions = [Session(self, number) for number in range(SESSIONS)]

    def note_answer(self, session):
        now = time.monotonic()
        self.pause = max(self.pause, now - self.last)
        self.worst = max(self.worst, now - session.last)
        self.last = session.last = now

    def step(self):
        now = time.monotonic()
        for session in self.sessions:
            if session.conn is None and now >= session.retry_at:
                session.dial()
        able = [one for one in self.sessions if one.ready and one.sent - one.answered < FLIGHT]
        if not able:
            self.due = now  # creates that could not be sent in time are left out
        while able and self.due <= now:
            random.choice(able).create()
            able = [one for one in able if one.ready and one.sent - one.answered < FLIGHT]
            self.due += 1 / RATE
        for key, _ in self.selector.select(0.001):
            if key.data.conn is key.fileobj:
                key.data.read()

    def run(self, seconds):
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            self.step()

    def run_each(self, answers):
        """Wait until every session has that many more answers."""
        goals = [len(one.acked) + answers for one in self.sessions]
        until = time.monotonic() + PATIENCE_S
        while any(len(one.acked) < goal for one, goal in zip(self.sessions, goals)):
            self.step()
            if time.monotonic() > until:
                sys.exit("failover: no response for %d s" % PATIENCE_S)

    def finish(self):
        until = time.monotonic() + 5
        while time.monotonic() < until and any(one.ready and one.answered < one.sent for one in self.sessions):
            for key, _ in self.selector.select(0.01):
                key.data.read()
        for session in self.sessions:
            if session.conn is not None:
                session.lose()


class Asker:
    """One session that waits for each answer."""

    def __init__(self, port):
        self.conn = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        self.conn.sendall(greeting(0, 0, bytes(16)))
        self.take()

    def exactly(self, count):
        data = bytearray()
        while len(data) < count:
            part = self.conn.recv(count - len(data))
            if not part:
                raise ConnectionError
            data += part
        return bytes(data)

    def take(self):
        return self.exactly(struct.unpack(">i", self.exactly(4))[0])

    def ask(self, op, body):
        self.conn.sendall(frame(struct.pack(">ii", 1, op) + body))
        reply = self.take()
        code = struct.unpack_from(">i", reply, 12)[0]
        if code != 0:
            sys.exit("failover: operation %d failed with error %d" % (op, code))
        return reply[16:]

    def children(self, path):
        reply = self.ask(OP_CHILDREN, ustring(path) + b"\0")
        names, at = set(), 4
        while at < len(reply):
            end = at + 4 + struct.unpack_from(">i", reply, at)[0]
            names.add(int(reply[at + 4:end]))
            at = end
        return names


def check(load):
    """Check that every server has every acknowledged node."""
    for port in load.ports:
        asker = Asker(port)
        asker.ask(OP_SYNC, ustring(b"/"))
        for session in load.sessions:
            lost = set(session.acked) - asker.children(b"/%d" % session.number)
            if lost:
                sys.exit("failover: %d acknowledged creates were lost" % len(lost))


def turn(system, first, kills, pauses):
    """Kills in one ensemble; returns how many creates were acknowledged."""
    command = APACHE if system == "apache" else [f"{ROOT}/build-shipped/terrarium", "server"]
    ensemble = Ensemble(command, 3, tempfile.gettempdir())
    try:
        ensemble.start_all()
        asker = Asker(ensemble.ports[0])
        for number in range(SESSIONS):
            asker.ask(OP_CREATE, ustring(b"/%d" % number) + ustring(b"") + OPEN_ACL + struct.pack(">i", 0))
        load = Load(ensemble.ports)
        for kill in range(first, first + kills):
            load.run(3)
            load.pause = load.worst = 0.0
            dead = ensemble.leader()
            ensemble.process(dead).kill()  # the load continues while the process exits
            load.run_each(AFTER)
            pauses.append(load.pause * 1000)
            print("%s\t%d\t%.0f\t%.0f" % (system, kill, load.pause * 1000, load.worst * 1000), flush=True)
            ensemble.process(dead).wait()
            ensemble.start(dead)
            ensemble.wait_served(load.run, 0.2)
        load.finish()
        check(load)
        return sum(len(session.acked) for session in load.sessions)
    finally:
        ensemble.stop()


def main():
    systems = ["terrarium"] + (["apache"] if glob.glob("/usr/share/java/zookeeper.jar") else [])
    pauses = {system: [] for system in systems}
    acked = dict.fromkeys(systems, 0)
    print("server\tkill\tno write for, ms\tsome session without for, ms")
    for first in range(1, KILLS + 1, TURN):
        for system in systems:
            acked[system] += turn(system, first, min(TURN, KILLS + 1 - first), pauses[system])
        systems.reverse()
    for system in sorted(systems, reverse=True):
        print("# %s: median %.0f ms, range %.0f to %.0f ms; %d creates acknowledged, none lost; no session expired" %
              (system, statistics.median(pauses[system]), min(pauses[system]), max(pauses[system]), acked[system]))


if __name__ == "__main__":
    main()
