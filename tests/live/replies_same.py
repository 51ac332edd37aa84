"""replies_same.py - sends random requests, some of them malformed, to Terrarium and Apache, and compares the replies.

Several sessions on each server send the same bytes, in turns, and every frame that comes back is compared: the order of
replies, watch events before the reply after them, connections that are closed. Some requests are sent several at a time;
some connections are opened again, with valid and malformed connect requests. From time to time the whole tree, the lists of
watches, and a few metrics are compared, too.

Values that cannot be equal are masked, see MASKS. DIFFERENCES lists intended differences.

usage: python3 replies_same.py [PROGRAM [STEPS [SEED [SERVERS]]]]; exit code 77 without Apache's jars. With SERVERS=3
there are two ensembles, and each session uses another server."""
import random
import re
import socket
import struct
import sys

from support import launcher
from support.checks import Failure, cannot_run, run, wait_until
from support.launcher import NO_ADMIN, Server, apache_command, class_path
from support.ports import free_ports

MASKS = {
    "session": "session ids and their passwords: a letter for each session, equal for both",
    "time": "ctime and mtime: only whether they are 0",
    "ports": "those of the servers, in the text of /zookeeper/config",
    "order": "names of children and ephemeral nodes, Ids of whoAmI, ACLs (for `auth`), and the events of one closed session: "
             "sorted, since Apache's are in the order of a hash map",
}
DIFFERENCES = {
    "create2 in a multi": "3.8.0 answers it as a create: of the answer to a create2 only the path is compared there",
    "checkWatches": "3.8.0 finds a watch when anybody watches that path, and stumbles over a path without '/': no watcher in ours",
    "text": "what is not UTF-8, or beyond U+FFFF, comes back from Apache as other bytes: compared as characters",
    "behind an error": "Apache sends what it had of the results of a multi that it could not read on",
    "behind a setACL": "3.8.0 judges requests by the old ACL until the new one is committed: it is the last one of several",
    # The following ops are never sent.
    "null": "Apache stumbles over a null path in a multi or of a watch, a null id in an ACL, null limits, a null SASL token",
    "modes with a time to live": "in other ops of a multi, or createTTL without such a mode: no replica of Apache can apply them",
    "quotas": "ours count for every quota above a change, and nobody else may write what is used (tests/vectors/operations.txt)",
    "reconfig": "where it is not allowed ours refuse it before they read its record",
    "the other name of the root": "getAllChildrenNumber counts one more for it in Apache",
}

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_ACL, SET_ACL, GET_CHILDREN, SYNC = range(1, 10)
PING, GET_CHILDREN2, CHECK, MULTI, CREATE2, RECONFIG, CHECK_WATCHES, REMOVE_WATCHES = range(11, 19)
CREATE_CONTAINER, DELETE_CONTAINER, CREATE_TTL, MULTI_READ = range(19, 23)
AUTH, SET_WATCHES, SASL, GET_EPHEMERALS, GET_ALL_CHILDREN_NUMBER, SET_WATCHES2, ADD_WATCH, WHO_AM_I = range(100, 108)
CREATE_SESSION, CLOSE_SESSION, ERROR = -10, -11, -1
NAMES = {value: name for name, value in list(globals().items()) if name.isupper() and isinstance(value, int)}

SESSIONS = 3
SYNC_XID = 2 ** 31 - 2
SUPER = b"super:admin"
SUPER_DIGEST = "super:xQJmxLMiHGwaqBvst5y6rkB6HQs="
SILENCE_S = 20


# Bytes of requests.

def int4(value):
    return struct.pack(">i", value)


def int8(value):
    return struct.pack(">q", value)


def text(value):
    """A string or buffer; None is null."""
    if value is None:
        return int4(-1)
    if isinstance(value, str):
        value = value.encode("utf-8", "surrogatepass")
    return int4(len(value)) + value


def vector(items, write):
    return int4(-1) if items is None else int4(len(items)) + b"".join(write(item) for item in items)


def acl(item):
    return int4(item[0]) + text(item[1]) + text(item[2])


OPEN = [(31, "world", "anyone")]


class Draw:
    """Random parts of requests."""

    PATHS = ["/a", "/a/b", "/a/b/c", "/a/d", "/q", "/q/x", "/q/x/y", "/e", "/s", "/s/n-", "/a/", "/q/", "/t", "/t/u", "/ab"]
    ODD = ["", "/", None, "a", "//", "/a//b", "/a/./b", "/a/..", "/..", "/a/b/", "/a\0", "/a\x01b", "/a\x7f", "/\u00e9", "/\ue000",
           "/\uf900", "/\uffef", "/\uffff", "/\U0001f600", b"/\xff\xfe", b"/a\xc3", b"/\xed\xa0\x80", "/\ufffd", "/...", "/a/.b",
           "a/b",
           "/zookeeper", "/zookeeper/quota", "/zookeeper/config", "/zookeeper/x", "/zookeeper/quota/x", "/nope/a", "/a b", " ",
           " / ", "/%s",
           "/zookeeper/", "/zookeeper/quota/a", "/zookeeper/quota/q", "/zookeeper/quota/a/b"]
    QUOTA_PATHS = ["/a", "/q"]
    DATA = [None, "", "x", "hello", "0123456789" * 5]
    QUOTAS = ["count=3,bytes=30", "count=3,bytes=30=;byteHardLimit=40;countHardLimit=4", "count=-1,bytes=-1=;countHardLimit=2",
              "count=-1,bytes=20", "count=5", "bytes=5", "", "count=2,bytes=-1=;byteHardLimit=-1;countHardLimit=-1"]
    ACLS = [OPEN, OPEN, OPEN, [(1, "world", "anyone")], [(30, "world", "anyone")], [(15, "world", "anyone")],
            [(31, "auth", "")], [(31, "auth", "x"), (1, "world", "anyone")], [(16, "world", "anyone")],
            [(31, "digest", "bob:0ezhUayTjEymfNB3K9C0+wkMLMo=")], [(1, "digest", "bob:0ezhUayTjEymfNB3K9C0+wkMLMo="), (30,
            "world", "anyone")],
            [(31, "ip", "127.0.0.1")], [(31, "ip", "127.0.0.0/8"), (1, "digest", "a:b")], [(31, "ip", "10.0.0.0/8"), (5, "auth", "")],
            OPEN + OPEN, [(0, "world", "anyone")], [(-1, "world", "anyone")], [(32, "world", "anyone")]]
    BAD_ACLS = [None, [], [(31, "world", "bob")], [(31, "digest", "bob")], [(31, "digest", "a:b:c")], [(31, "digest", "a:b:")],
                [(31, "digest", ":b")], [(31, "digest", ":")], [(31, "digest", "")], [(31, "digest", "a:")], [(31, "ip", "")],
                [(31, "ip", "127.0.0.1/33")], [(31, "ip", "127.0.0.1/-1")], [(31, "ip", "127.0.0")], [(31, "ip", "256.0.0.1")],
                [(31, "ip", "127.0.0.1/")], [(31, "ip", "127.0.0.1/8/8")], [(31, "ip", "1.2.3.4/a")], [(31, "ip", "01.2.3.4")],
                [(31, "ip", "1.2.3.4/0")], [(31, "ip", "1.2.3.4.")],
                [(31, "nope", "x")], [(31, "super", "")], [(31, None, "anyone")], [(31, "", "")], [(31, "sasl", "x")], [(31,
                "x509", "CN=a")], [(31, "World", "anyone")],
                [(1, "world", "anyone"), (31, "nope", "x")]]

    def __init__(self, seed):
        self.random = random.Random(seed)

    def chance(self, part):
        return self.random.random() < part

    def path(self, null=True):
        if self.chance(0.08):
            path = self.random.choice(self.ODD)
            return path if null or path is not None else "/a"
        if self.chance(0.05):
            return "/s/n-%010d" % self.random.randrange(6)
        return self.random.choice(self.PATHS)

    def data(self, path):
        if isinstance(path, str) and path.startswith("/zookeeper/"):
            return self.random.choice(self.QUOTAS)
        return self.random.choice(self.DATA)

    def acl(self):
        return self.random.choice(self.BAD_ACLS if self.chance(0.15) else self.ACLS)

    def version(self):
        return self.random.choice([-1, -1, -1, -1, 0, 1, 2, -2, 7])

    def flags(self, usual):
        return self.random.choice([-1, 7, 2 ** 31 - 1, 0, 1, 2, 3, 4, 5, 6]) if self.chance(0.15) else self.random.choice(usual)

    def flag(self):
        return self.random.choice([b"\0", b"\1", b"\1", b"\2", b"\xff"])

    def create(self, op, in_multi=False):
        path = self.path(not in_multi)
        usual = {CREATE: [0, 0, 0, 1, 2, 3], CREATE2: [0, 0, 1, 2, 3], CREATE_CONTAINER: [4], CREATE_TTL: [5, 6]}[op]
        flags = self.flags(usual)
        ttl = self.random.choice([10 ** 8, 10 ** 8, 2 ** 40 - 1, 2 ** 40, 0, -1, -2, -2 ** 63, 2 ** 63 - 1])
        if flags in (5, 6) and op != CREATE_TTL and in_multi:
            flags -= 5
        if flags not in (5, 6):
            ttl = abs(ttl) % 2 ** 63
        record = text(path) + text(self.data(path)) + vector(self.acl(), acl) + int4(flags)
        return record + int8(ttl) if op == CREATE_TTL else record

    def bytes(self):
        """Credentials, which may be invalid UTF-8."""
        return b"u:" + bytes(self.random.choice(b"a\x80\x8f\x90\x9f\xa0\xbf\xc1\xc2\xdf\xe0\xed\xef\xf0\xf4\xf5\xff")
                             for _ in range(self.random.randrange(6)))

    def paths(self, null=True):
        if self.chance(0.05):
            return None
        return [self.path(null) for _ in range(self.random.randrange(4))]

    def write(self, op, in_multi=False):
        """The record of an op that is allowed in a multi."""
        if op in (CREATE, CREATE2, CREATE_CONTAINER, CREATE_TTL):
            return self.create(op, in_multi)
        path = self.path(not in_multi)
        if op in (DELETE, CHECK):
            return text(path) + int4(self.version())
        return text(path) + text(self.data(path)) + int4(self.version())

    def multi(self, op):
        if op == MULTI_READ:
            usual = [GET_DATA, GET_CHILDREN]
        else:
            usual = [CREATE, CREATE, CREATE2, DELETE, DELETE, SET_DATA, CHECK, CREATE_CONTAINER, CREATE_TTL]
        record = b""
        for _ in range(self.random.randrange(6)):
            strange = [GET_DATA, SET_DATA, GET_CHILDREN, EXISTS, SET_ACL]
            part = self.random.choice(strange if self.chance(0.02) else usual)
            done = b"\1" if self.chance(0.01) else b"\0"
            record += int4(part) + done + int4(self.random.choice([-1, -1, -1, 0, 5]))
            reads = part in (GET_DATA, GET_CHILDREN, EXISTS)
            record += text(self.path(False)) + self.flag() if reads else self.write(part, True)
        if self.chance(0.02):
            return record
        return record + int4(-1) + b"\1" + int4(-1)

    def record(self, op):
        """The record of a request of that type."""
        path = self.path(op not in (ADD_WATCH, REMOVE_WATCHES))
        if op == GET_ALL_CHILDREN_NUMBER and path == "":
            path = "/"
        if op in (CREATE, CREATE2, CREATE_CONTAINER, CREATE_TTL, DELETE, SET_DATA):
            return self.write(op)
        if op in (EXISTS, GET_DATA, GET_CHILDREN, GET_CHILDREN2):
            return text(path) + self.flag()
        if op in (GET_ACL, SYNC, GET_EPHEMERALS, GET_ALL_CHILDREN_NUMBER):
            return text(path)
        if op == SET_ACL:
            return text(path) + vector(self.acl(), acl) + int4(self.version())
        if op in (MULTI, MULTI_READ):
            return self.multi(op)
        if op in (CHECK_WATCHES, REMOVE_WATCHES):
            return text(path) + int4(self.random.choice([1, 2, 3, 3, 0, 4, 5, 6, -1]))
        if op == ADD_WATCH:
            return text(path) + int4(self.random.choice([0, 0, 1, 1, 1, 2, -1]))
        if op == AUTH:
            scheme, data = self.random.choice([
                ("digest", "bob:bobpw"), ("digest", "bob:bobpw"), ("digest", "alice:x"), ("digest", SUPER), ("digest", "nocolon"),
                ("digest", ""), ("digest", ":"), ("digest", "a:b:c"), ("digest", None), ("ip", ""), ("ip", None), ("nope", "x"),
                ("world", "anyone"), ("auth", ""), (None, "x"), ("sasl", "x"), ("x509", "x"), ("digest", self.bytes()),
                ("digest", self.bytes())])
            return int4(self.random.choice([0, 0, 5])) + text(scheme) + text(data)
        if op in (SET_WATCHES, SET_WATCHES2):
            lists = [vector(self.paths(i < 3), text) for i in range(3 if op == SET_WATCHES else 5)]
            return int8(self.random.choice([0, 1, 20, 2 ** 62, -1])) + b"".join(lists)
        if op == RECONFIG:
            return text(None) + text("1") + text(None) + int8(-1)
        if op == SASL:
            return text(self.random.choice(["", "abc"]))
        return b""

    OFTEN = {CREATE: 14, CREATE2: 7, DELETE: 10, SET_DATA: 8, MULTI: 12, EXISTS: 5, GET_DATA: 5, ADD_WATCH: 5, SET_ACL: 4,
             GET_CHILDREN: 4, GET_CHILDREN2: 4, MULTI_READ: 4, GET_ACL: 3, CHECK_WATCHES: 3, REMOVE_WATCHES: 3, CREATE_CONTAINER: 3,
             CREATE_TTL: 3, AUTH: 3, GET_EPHEMERALS: 3, GET_ALL_CHILDREN_NUMBER: 3, SYNC: 2, SET_WATCHES: 2, SET_WATCHES2: 2,
             WHO_AM_I: 2, PING: 1, RECONFIG: 1, SASL: 1, CLOSE_SESSION: 1}
    SOUND = (CLOSE_SESSION, PING, WHO_AM_I, RECONFIG, SASL, GET_ALL_CHILDREN_NUMBER)  # never damaged
    UNKNOWN = [0, 10, 23, 99, 108, -2, -12, 2 ** 31 - 1]

    def damage(self, record):
        """The record with missing, additional or wrong bytes."""
        kind = self.random.randrange(4)
        if kind == 0:
            return record[:self.random.randrange(len(record) + 1)]
        if kind == 1:
            return record + bytes(self.random.randrange(256) for _ in range(self.random.randrange(1, 9)))
        at = self.random.randrange(max(len(record) - 4, 1))
        if kind == 2:
            value = int4(self.random.choice([-1, -2, 0, 1, 2, 2 ** 31 - 1, -2 ** 31, 2097151, 1048576]))
            return record[:at] + value + record[at + 4:]
        return record[:at] + bytes([self.random.randrange(256)]) + record[at + 1:]

    def quota(self):
        """Requests that create, change or delete the quota of a path."""
        top = "/zookeeper/quota" + self.random.choice(self.QUOTA_PATHS)
        limits = self.random.choice(self.QUOTAS)
        kind = self.random.randrange(3)
        if kind == 0:
            return [(DELETE, text(top + name) + int4(-1)) for name in ("/zookeeper_stats", "/zookeeper_limits")]
        if kind == 1:
            return [(SET_DATA, text(top + "/zookeeper_limits") + text(limits) + int4(-1))]
        return [(CREATE, text(top + name) + text(data) + vector(OPEN, acl) + int4(0))
                for name, data in (("", None), ("/zookeeper_limits", limits), ("/zookeeper_stats", "count=0,bytes=0"))]

    def request(self):
        """(op, record) of one request."""
        if self.chance(0.003):
            return self.random.choice(self.UNKNOWN), b""
        op = self.random.choices(list(self.OFTEN), self.OFTEN.values())[0]
        record = self.record(op)
        return op, self.damage(record) if self.chance(0.05) and op not in self.SOUND else record


# Bytes of replies.

class Reader:
    def __init__(self, data):
        self.data = data
        self.at = 0

    def take(self, count):
        if self.at + count > len(self.data):
            raise ValueError("ends too early")
        self.at += count
        return self.data[self.at - count:self.at]

    def int4(self):
        return struct.unpack(">i", self.take(4))[0]

    def int8(self):
        return struct.unpack(">q", self.take(8))[0]

    def buffer(self):
        size = self.int4()
        return None if size == -1 else self.take(size)

    def string(self):
        """The text with surrogate pairs as one character, and a mark for invalid UTF-8."""
        found = self.buffer()
        if found is None:
            return None
        try:  # unpaired surrogates
            whole = found.decode("utf-8", "surrogatepass").encode("utf-16", "surrogatepass").decode("utf-16", "replace")
        except UnicodeError:
            whole = found.decode("utf-8", "replace")
        return re.sub("\ufffd+", "\ufffd", whole)

    def vector(self, item):
        count = self.int4()
        return None if count == -1 else [item() for _ in range(count)]


class Side:
    """One of the two servers or ensembles, for its clients."""

    def __init__(self, name, ports):
        self.name = name
        self.ports = ports
        self.port = ports[0]  # of the server for the next connection
        self.letters = {}  # names for session ids

    def letter(self, session):
        return self.letters.get(session, hex(session)) if session else 0

    def stat(self, reader):
        czxid, mzxid, ctime, mtime = (reader.int8() for _ in range(4))
        versions = [reader.int4() for _ in range(3)]
        owner = self.letter(reader.int8())
        return ("stat", czxid, mzxid, ctime != 0, mtime != 0, versions, owner, reader.int4(), reader.int4(), reader.int8())

    def results(self, reader):
        found = []
        while True:
            op, done, err = reader.int4(), reader.take(1)[0], reader.int4()
            if done:
                return found + [(op, done, err)]
            found.append((op, err, self.record(op, reader)))
            if op in (CREATE, CREATE2):
                found[-1] = ("create", err, found[-1][2] if op == CREATE else found[-1][2][0])

    def record(self, op, reader):
        if op == CREATE:
            return reader.string()
        if op in (CREATE2, CREATE_CONTAINER, CREATE_TTL):
            return reader.string(), self.stat(reader)
        if op in (EXISTS, SET_DATA, SET_ACL):
            return self.stat(reader)
        if op in (GET_DATA, RECONFIG):
            data = reader.buffer()
            return data and re.sub(rb"127\.0\.0\.1:[0-9:]*", b"", data), self.stat(reader)
        if op == GET_ACL:
            return sorted(reader.vector(lambda: (reader.int4(), reader.string(), reader.string()))), self.stat(reader)
        if op in (GET_CHILDREN, GET_EPHEMERALS):
            return sorted(reader.vector(reader.string))
        if op == GET_CHILDREN2:
            return sorted(reader.vector(reader.string)), self.stat(reader)
        if op == SASL:
            return reader.buffer()
        if op == SYNC:
            return reader.string()
        if op in (ADD_WATCH, GET_ALL_CHILDREN_NUMBER, ERROR):
            return reader.int4()
        if op in (MULTI, MULTI_READ):
            return self.results(reader)
        if op == WHO_AM_I:
            return sorted(reader.vector(lambda: (reader.string(), reader.string())))
        return None

    def reply(self, op, frame):
        """A reply in a form that can be compared."""
        reader = Reader(frame)
        head = reader.int4(), reader.int8(), reader.int4()
        if head[0] == -1:
            return "event", head[1:], reader.int4(), reader.int4(), reader.string()
        if head[2] != 0:  # clients ignore the rest
            return "reply", head, None, b""
        try:
            record = self.record(op, reader) if reader.at < len(frame) else None
        except ValueError as error:
            record = str(error), frame
        return "reply", head, record, frame[reader.at:]


class Connection:
    """A connection to one server."""

    def __init__(self, side, greeting):
        self.side = side
        self.socket = socket.create_connection(("127.0.0.1", side.port), SILENCE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = b""
        self.session = 0
        self.password = bytes(16)
        self.timeout = 0
        self.send([greeting])

    def send(self, frames):
        try:
            self.socket.sendall(b"".join(int4(len(frame)) + frame for frame in frames))
        except OSError:
            pass

    def frame(self):
        """The next frame; None when the connection ended."""
        while len(self.input) < 4 or len(self.input) < 4 + struct.unpack(">I", self.input[:4])[0]:
            try:
                more = self.socket.recv(65536)
            except socket.timeout:
                raise Failure("%s says nothing for %d s" % (self.side.name, SILENCE_S)) from None
            except OSError:
                more = b""
            if not more:
                return None
            self.input += more
        size = struct.unpack(">I", self.input[:4])[0]
        frame, self.input = self.input[4:4 + size], self.input[4 + size:]
        return frame

    def welcome(self, letter):
        """The connect response in a form that can be compared."""
        frame = self.frame()
        if frame is None:
            return "closed"
        reader = Reader(frame)
        version, self.timeout, self.session, self.password = reader.int4(), reader.int4(), reader.int8(), reader.buffer()
        if self.session != 0:
            self.side.letters.setdefault(self.session, letter)
        return version, self.timeout, self.side.letter(self.session), self.password != bytes(16), frame[reader.at:]

    def replies(self, ops):
        """The frames for requests of these types: events and replies, up to the last reply or the end of the connection."""
        found = []
        rest = list(ops)
        while rest:
            frame = self.frame()
            if frame is None:
                return found + ["closed"]
            found.append(self.side.reply(rest[0], frame))
            if found[-1][0] == "reply":
                rest.pop(0)
        return found


def greeting(version=0, seen=0, timeout=40000, session=0, password=bytes(16), read_only=b"\0"):
    return int4(version) + int8(seen) + int4(timeout) + int8(session) + text(password) + read_only


def sorted_events(found):
    """Sort successive events."""
    result = []
    events = []
    for one in found:
        if one[0] == "event":
            events.append(one)
        else:
            result += sorted(events, key=repr) + [one]
            events = []
    return result + sorted(events, key=repr)


def excused(answers):
    """The answers without the errors that DIFFERENCES excuses for checkWatches."""
    ours = [one[0] == other[0] == "reply" and one[1][2] == -121 and other[1][2] in (0, -5) for one, other in zip(*answers)]
    return [[None if mine else one for one, mine in zip(side, ours)] + side[len(ours):] for side in answers]


class Both:
    """Pairs of sessions, one on each server, which do the same."""

    def __init__(self, ports, seed):
        self.sides = [Side("ours", ports[0]), Side("Apache's", ports[1])]
        self.draw = Draw(seed)
        self.quotas = self.draw.chance(0.5)
        self.pairs = [None] * SESSIONS
        self.xid = 0
        self.opened = 0
        self.requests = 0
        self.log = []
        for index in range(SESSIONS):
            self.open(index)

    def note(self, line):
        self.log.append(line)
        del self.log[:-25]

    def compare(self, what, answers):
        if answers[0] != answers[1]:
            lines = ["%s: the answers differ" % what, "the last steps:"] + self.log
            for side, answer in zip(self.sides, answers):
                lines.append("%s:" % side.name)
                lines += ["  %r" % (one,) for one in (answer if isinstance(answer, list) else [answer])]
            raise Failure("\n".join(lines))

    def open(self, index, make=lambda one: greeting()):
        """Open a connection on both; `make` makes the connect request from the state of the session."""
        old = self.pairs[index]
        self.opened += 1
        letter = "session-%d" % self.opened
        greetings = [make(old[i] if old else None) for i in range(2)]
        for side in self.sides:
            side.port = side.ports[index % len(side.ports)]
        self.note("%d: greeting %s" % (index, greetings[0].hex()))
        pair = [Connection(*both) for both in zip(self.sides, greetings)]
        answers = [one.welcome(letter) for one in pair]
        self.compare("greeting %s" % greetings[0].hex(), answers)
        if old:
            for one in old:
                one.socket.close()
        self.pairs[index] = pair
        if answers[0] == "closed" or pair[0].session == 0:
            self.open(index)

    def odd_greeting(self):
        """Returns a function that makes an unusual connect request, for the same session or a new one."""
        choice = self.draw.random.choice
        fields = {"version": choice([0, 0, 1, -1]), "seen": choice([0, 0, 1, -1, 2 ** 62]), "read_only": choice([b"\0", b"",
                  b"\1", b"\0"]),
                  "timeout": choice([4000000, 0, -1, 1, 4000, 10 ** 9, 2 ** 31 - 1])}
        session = choice([{}, {}, {"session": 0}, {"session": 12345}])
        password = choice([{}, {}, {"password": bytes(16)}, {"password": None}, {"password": b""}, {"password": b"x"}])
        return lambda one: greeting(**{"session": one.session, "password": one.password, **fields, **session, **password})

    def send(self, index, requests):
        """Send requests on one connection of each server, and compare everything that comes back on all connections."""
        frames = []
        for op, record in requests:
            self.xid += 1
            xid = {PING: -2, AUTH: -4, SET_WATCHES: -8, SET_WATCHES2: -8}.get(op, self.xid)
            frames.append(int4(xid) + int4(op) + record)
            self.note("%d: xid %d %s %r" % (index, xid, NAMES.get(op, op), record))
        ops = [op for op, _ in requests]
        pair = self.pairs[index]
        for one in pair:
            one.send(frames)
        answers = [one.replies(ops) for one in pair]
        if CLOSE_SESSION in ops:
            answers = [sorted_events(found) for found in answers]
        self.requests += len(requests)
        if CHECK_WATCHES in ops:
            answers = excused(answers)
        self.compare("requests %s" % [NAMES.get(op, op) for op in ops], answers)
        for other in range(SESSIONS):
            if other != index:
                self.hear(other, CLOSE_SESSION in ops)
        if "closed" in answers[0]:
            self.again(index)
        elif CLOSE_SESSION in ops:
            self.compare("after closeSession", [one.frame() for one in pair])
            self.pairs[index] = None
            self.open(index)

    def again(self, index):
        """Reopen a closed connection with its session."""
        self.open(index, lambda one: greeting(session=one.session, password=one.password))

    def hear(self, index, unordered=False):
        """Compare the events of a connection without requests, once its server is up to date."""
        pair = self.pairs[index]
        for one in pair:
            one.send([int4(SYNC_XID) + int4(SYNC) + text("/"), int4(2 ** 31 - 1) + int4(EXISTS) + text("/") + b"\0"])
        answers = [one.replies([SYNC, EXISTS]) for one in pair]
        answers = [[one for one in found if one[0] != "reply" or one[1][0] != SYNC_XID] for found in answers]
        if unordered:
            answers = [sorted_events(found) for found in answers]
        self.compare("events of connection %d" % index, answers)
        if "closed" in answers[0]:
            self.again(index)

    def step(self):
        draw = self.draw
        index = draw.random.randrange(SESSIONS)
        if draw.chance(0.01):
            self.open(index, self.odd_greeting())
            return
        if self.quotas and draw.chance(0.02):
            self.send(index, draw.quota())
            return
        count = draw.random.randrange(2, 7) if draw.chance(0.1) else 1
        requests = [draw.request() for _ in range(count)]
        if count > 1:  # after a request that ends the connection, Apache may answer others or not
            requests = [one for one in requests if one[0] not in (AUTH, SASL, CLOSE_SESSION) + tuple(draw.UNKNOWN)]
        acls = [at for at, one in enumerate(requests) if one[0] == SET_ACL]
        requests = requests[:acls[0] + 1] if acls else requests
        if requests:
            self.send(index, requests)

    # The whole state.

    def ask(self, index, op, record):
        self.xid += 1
        for one in self.pairs[index]:
            one.send([int4(self.xid) + int4(op) + record])
        answers = [one.replies([op]) for one in self.pairs[index]]
        self.compare("%s %r of the whole tree" % (NAMES[op], record), answers)
        return answers[0][-1]

    def tree(self):
        """Compare every node, as super."""
        self.open(0)
        self.ask(0, AUTH, int4(0) + text("digest") + text(SUPER))
        paths = ["/"]
        more = 0  # bytes than characters; Apache counts characters
        while paths:
            path = paths.pop()
            more += len(path.encode()) - len(path)
            self.ask(0, GET_DATA, text(path) + b"\0")
            self.ask(0, GET_ACL, text(path))
            names = self.ask(0, GET_CHILDREN2, text(path) + b"\0")[2][0]
            paths += [path.rstrip("/") + "/" + name for name in names]
        return more

    def word(self, side, word):
        answer = launcher.word(side.port, word.decode(), SILENCE_S)
        return re.sub("0x([0-9a-f]+)", lambda found: str(side.letter(int(found.group(1), 16))), answer)

    def ephemerals(self, side):
        """Sessions and paths of `dump`; Apache also lists sessions without ephemerals."""
        found = {}
        text_of = self.word(side, b"dump").partition("Sessions with Ephemerals")[2].partition("Connections dump:")[0]
        for line in text_of.split("\n")[1:]:
            if line.startswith("\t"):
                found[session].append(line)
            else:
                session = line
                found[session] = []
        return sorted((session, sorted(paths)) for session, paths in found.items() if paths)

    def figures(self, more):
        if len(self.sides[0].ports) > 1:  # the leaders may differ
            return
        keys = "znode_count|watch_count|ephemerals_count|approximate_data_size|global_sessions|num_alive_connections"
        figures = [dict(re.findall(r"zk_(%s)\t(\d+)" % keys, self.word(side, b"mntr"))) for side in self.sides]
        figures[1]["approximate_data_size"] = str(int(figures[1]["approximate_data_size"]) + more)
        if self.quotas:  # Apache does not count the texts of usage correctly
            figures = [dict(side, approximate_data_size="") for side in figures]
        self.compare("mntr", figures)
        pattern = r"(?a)zk_(\w+_\w+_(?:read|write)_per_namespace)\t([\d.]+)"
        ours, apaches = (dict(re.findall(pattern, self.word(side, b"mntr"))) for side in self.sides)
        other = [name for name in ours if ours[name] != apaches.get(name)]
        other = [name for name in other if "_zookeeper_" not in name]  # because of the texts of usage
        self.compare("mntr by namespace", [["%s %s" % (name, side.get(name)) for name in other] for side in (ours, apaches)])
        for word in (b"wchs", b"wchp", b"wchc"):  # Apache also counts connections without watches
            texts = [re.sub("\ufffd+|^.* connections", "", self.word(side, word)) for side in self.sides]
            if word == b"wchc":
                texts = [re.sub(r"(?m)^session-.*\n(?!\t)", "", one) for one in texts]
            self.compare(word.decode(), [sorted(one.split("\n")) for one in texts])
        self.compare("dump", [self.ephemerals(side) for side in self.sides])


BASE = "tickTime=2000\n" + NO_ADMIN
SETTINGS = ["extendedTypesEnabled=true", "enforceQuota=true", "DigestAuthenticationProvider.superDigest=" + SUPER_DIGEST,
            "4lw.commands.whitelist=*", "maxClientCnxns=0",
            "minSessionTimeout=3600000", "maxSessionTimeout=7200000"]  # no session expires


def members(ports, count):
    """Configurations of an ensemble; the ports after those for clients are for the servers."""
    lines = ["server.%d=127.0.0.1:%d:%d" % (i + 1, ports[count + i], ports[2 * count + i]) for i in range(count)]
    return lines + ["initLimit=20", "syncLimit=20"] if count > 1 else []


def main(program, directory):
    steps = int(sys.argv[2]) if len(sys.argv) > 2 else 4000
    seed = int(sys.argv[3]) if len(sys.argv) > 3 else 1
    if class_path() is None:
        cannot_run("Apache's ZooKeeper", "libzookeeper-java default-jre-headless")
    count = int(sys.argv[4]) if len(sys.argv) > 4 else 1
    ports = [free_ports(3 * count), free_ports(3 * count)]
    servers = []
    both = None
    try:
        for i in range(count):
            lines = [SETTINGS + members(side, count) for side in ports]
            containers = "znode.container.checkIntervalMs=1000000000"
            ours = Server(program, "%s/ours%d" % (directory, i), ports[0][i], ["terrarium.compat=3.8", containers, *lines[0]], i + 1, BASE)
            apache = Server(None, "%s/apache%d" % (directory, i), ports[1][i], [*lines[1], "forceSync=no"], i + 1, BASE)
            apache.command = apache_command("-D" + containers)
            for server in (ours, apache):
                server.start()
                servers.append(server)
        for port in ports[0][:count] + ports[1][:count]:
            wait_until("server on port %d" % port, lambda port=port: launcher.mode(port))
        both = Both([side[:count] for side in ports], seed)
        for step in range(1, steps + 1):
            both.step()
            if step % 500 == 0:
                both.figures(both.tree())
        both.figures(both.tree())
    except Failure as failure:
        raise Failure("seed %d, after %d requests: %s" % (seed, both.requests if both else 0, failure)) from None
    finally:
        for server in servers:
            server.kill()
    print("%d requests to both servers, equal replies (seed %d)" % (both.requests, seed))


if __name__ == "__main__":
    run(main)
