"""Moves a tree of ZNODES znodes between Terrarium and Apache, in both directions. usage: million.py PROGRAM ZNODES

A client creates the tree on one server and reads its digest. The other server starts on those files, must find the
same znodes and no digest mismatch in the log, and accepts more writes. The first server then restarts on the result.
The digest from a server's `hash` command must equal the one that `terrarium snapshot` computes from the znodes in
the other server's snapshot."""
import glob
import os
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import time

from support import launcher
from support.checks import check, complain, finish
from support.launcher import APACHE_MAIN, NO_ADMIN, mode, try_word
from support.ports import free_ports
from support.raw_client import RawClient

PROGRAM, ZNODES = sys.argv[1], int(sys.argv[2])
BATCH = 500  # creates in a multi
WINDOW = 8  # multis in flight
SNAP_COUNT = ZNODES // BATCH + 60
WORLD = struct.pack(">ii", 1, 31) + b"\0\0\0\5world\0\0\0\6anyone"
DIGEST = struct.pack(">ii", 2, 31) + b"\0\0\0\6digest" + struct.pack(">i", 32) + b"bob:" + b"x" * 28 + \
    struct.pack(">i", 1) + b"\0\0\0\5world\0\0\0\6anyone"
work = tempfile.mkdtemp(prefix="million.")
started = []


def java():
    jars = ["/usr/share/java/zookeeper.jar"] + glob.glob("/usr/share/java/*.jar")
    return ["java", "-Xmx%dm" % max(512, ZNODES // 500), "-Dfile.encoding=UTF-8", "-cp", ":".join(jars)]


class Server(launcher.Server):
    """A running server of kind "ours" or "apache", on the files that the last one left in `directory`."""

    def __init__(self, kind, directory):
        super().__init__(PROGRAM, directory, free_ports(1)[0], ["snapCount=%d" % SNAP_COUNT, "4lw.commands.whitelist=*",
                                                                "terrarium.compat=3.8"], base="tickTime=20000\n" + NO_ADMIN)
        self.kind = kind
        if kind == "apache":
            self.command = java() + [APACHE_MAIN]
        self.start()
        started.append(self)
        check(self.starts() and mode(self.port) == "standalone", "%s does not start:\n%s" % (kind, self.log()[-3000:]))

    def word(self, word):
        return try_word(self.port, word, 60)

    def figure(self, name):
        return int(re.search(r"^zk_%s\t(\d+)$" % name, self.word("mntr"), re.M)[1])

    def digest_at(self, zxid):
        found = re.search(r"^%x: (-?\d+)$" % zxid, self.word("hash"), re.M)
        return int(found[1]) & (2**64 - 1) if found else None

    def stop(self):
        return super().stop(60)


class Client(RawClient):
    """The part of the protocol that this test needs."""

    def __init__(self, port):
        super().__init__(port, timeout_ms=300000)
        self.socket.settimeout(120)
        self.zxid = 0

    def request(self, op, body):
        self.xid += 1
        self.send(struct.pack(">ii", self.xid, op) + body)

    def reply(self):
        frame = self.receive()
        _, self.zxid, error = struct.unpack(">iqi", frame[:16])
        # A multi that failed has err 0 in the header and -1 as the type of its first result.
        if error != 0 or (len(frame) > 20 and struct.unpack(">i", frame[16:20])[0] == -1):
            sys.exit("million: a request failed: %r" % frame[:60])

    def set(self, path, data):
        self.request(5, struct.pack(">i", len(path)) + path + struct.pack(">i", len(data)) + data + struct.pack(">i", -1))
        self.reply()

    def set_until_mark(self):
        """The word `hash` has a digest for every 128th zxid."""
        self.set(b"/mark", b"")
        while self.zxid % 128 != 0:
            self.set(b"/mark", b"%d" % self.zxid)
        return self.zxid

    def close(self):
        self.request(-11, b"")
        self.reply()
        self.socket.close()


def creates():
    """Every znode as one operation of a multi: a thousand under each parent, some with data, some with another ACL."""
    head = struct.pack(">ibi", 1, 0, -1)
    count = 0
    number = 0
    while count < ZNODES:
        parent = b"/parent%04d" % number
        number += 1
        yield head + struct.pack(">i", len(parent)) + parent + b"\0\0\0\0" + WORLD + b"\0\0\0\0"
        count += 1
        for i in range(min(999, ZNODES - count)):
            path = b"%s/znode-%06d" % (parent, i)
            data = b"d" * (i % 50)
            yield (head + struct.pack(">i", len(path)) + path + struct.pack(">i", len(data)) + data +
                   (DIGEST if i % 100 == 7 else WORLD) + b"\0\0\0\0")
            count += 1


def load(port):
    client = Client(port)
    client.request(1, struct.pack(">i", 5) + b"/mark\0\0\0\0" + WORLD + b"\0\0\0\0")
    client.reply()
    pending = 0
    batch = []
    end = struct.pack(">ibi", -1, 1, -1)
    for create in creates():
        batch.append(create)
        if len(batch) == BATCH:
            client.request(14, b"".join(batch) + end)
            batch = []
            pending += 1
            if pending == WINDOW:
                client.reply()
                pending -= 1
    if batch:
        client.request(14, b"".join(batch) + end)
        pending += 1
    for _ in range(pending):
        client.reply()
    for _ in range(SNAP_COUNT + 10):  # now there is a snapshot of all of them
        client.set(b"/mark", b"x")
    zxid = client.set_until_mark()
    client.close()
    return zxid


def snapshots(directory):
    return sorted(glob.glob(directory + "/data/version-2/snapshot.*"), key=lambda path: int(path.rsplit(".", 1)[1], 16))


def added_up(path):
    """The digest computed by our command, which fails when that in the file is different."""
    run = subprocess.run([PROGRAM, "snapshot", "-q", path], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if run.returncode != 0:
        complain("our snapshot command:", run.stdout)
    found = re.search(r"last zxid 0x([0-9a-f]+), (\d+) znodes.* digest ([0-9a-f]+)", run.stdout)
    return int(found[1], 16), int(found[2]), int(found[3], 16)


def check_formatter(path):
    run = subprocess.run(java() + ["org.apache.zookeeper.server.SnapshotFormatter", path], stdout=subprocess.PIPE,
                         stderr=subprocess.STDOUT, text=True)
    found = re.search(r"ZNode Details \(count=(\d+)\)", run.stdout)
    paths = len(re.findall(r"^/parent\d{4}(?:/znode-\d{6})?$", run.stdout, re.M))
    if run.returncode != 0 or not found or paths != ZNODES:
        complain("SnapshotFormatter on", path, "finds", paths, "znodes:", run.stdout[:500], run.stdout[-500:])


def check_comparer(ours, apache):
    """Both must have the same tree, except for the data of /mark."""
    run = subprocess.run(java() + ["org.apache.zookeeper.server.SnapshotComparer", "-l", ours, "-r", apache, "-b", "64",
                                   "-n", "1"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    shapes = re.findall(r"^Node count: (\d+)$|^(Count of nodes at depth .*)$", run.stdout, re.M)
    half = len(shapes) // 2
    if half < 2 or shapes[:half] != shapes[half:] or "All layers compared." not in run.stdout or \
            re.search(r"^Node .* found ", run.stdout, re.M):
        complain("SnapshotComparer:", run.stdout[-1500:])


def same(what, a, b):
    if a != b or a is None:
        complain(what, a, b)


def check_reader(server, zxid):
    same("wrong digests in the log, found by " + server.kind, server.figure("digest_mismatches_count"), 0)
    same("znodes at " + server.kind, server.figure("znode_count"), ZNODES + 7 - 1)  # /, "", /mark, /zookeeper and 2 below


def one_way(writer, reader):
    directory = os.path.join(work, writer)
    began = time.monotonic()
    server = Server(writer, directory)
    zxid = load(server.port)
    digest = server.digest_at(zxid)
    loaded = time.monotonic()
    server.stop()
    if writer == "ours":  # Apache's last snapshot may be incomplete because of the stop
        check_formatter(snapshots(directory)[-1])
        added_up(snapshots(directory)[-1])

    server = Server(reader, directory)
    check_reader(server, zxid)
    if reader == "apache":  # it has written a snapshot at its start
        label, _, sum_of_apache = added_up(snapshots(directory)[-1])
        check_comparer(snapshots(directory)[-2], snapshots(directory)[-1])
        same("zxid", label >= zxid, True)
        same("digest of our tree: ours, Apache's", digest, sum_of_apache)
    client = Client(server.port)
    second = client.set_until_mark()
    client.close()
    second_digest = server.digest_at(second)
    server.stop()

    server = Server(writer, directory)
    check_reader(server, second)
    if writer == "apache":
        label, _, sum_of_apache = added_up(snapshots(directory)[-1])
        same("digest after ours: ours, Apache's", second_digest, sum_of_apache)
    server.stop()
    print("million: %s wrote %d znodes in %.1f s; %s loads them, both go on, digest 0x%x; %.1f s in all" %
          (writer, ZNODES, loaded - began, reader, digest or 0, time.monotonic() - began), flush=True)


def main():
    try:
        one_way("ours", "apache")
        one_way("apache", "ours")
    finally:
        for server in started:
            server.kill()
        shutil.rmtree(work, ignore_errors=True)
    finish()


main()
