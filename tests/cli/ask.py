"""Tests `terrarium cli` and `terrarium word` in scripts: only the value on stdout, hints on stderr, and exit codes.
usage: python3 ask.py PROGRAM"""
import os
import pty
import re
import socket
import subprocess
import threading

from support.checks import PATIENCE_S, Failure, complain, run
from support.launcher import Server
from support.ports import free_ports

NOTES = re.compile(r"^(Connecting to .*|Welcome to ZooKeeper!|JLine support is disabled|WATCHER::|WatchedEvent .*|)$")


class Asker:
    """Runs the program, and compares what comes on each stream and the exit code."""

    def __init__(self, program):
        self.program = program

    def expect(self, code, out, err, *words, lines=None, prefix=()):
        """`out` is the whole of standard output, `err` a pattern for standard error, "" if there must be nothing."""
        done = subprocess.run([*prefix, self.program, *words], input=lines, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        good = done.returncode == code and (out is None or done.stdout == out)
        if not good or (re.search(err, done.stderr, re.M) is None if err else done.stderr != ""):
            complain("terrarium %s: exit code %d, %r, %r; not %d, %r, %r" %
                     (" ".join(words), done.returncode, done.stdout, done.stderr, code, out, err))
        return done.stdout


def alone():
    """What runs a command in a network of its own, so that a bare number, which is also an address, reaches nobody."""
    prefix = ["unshare", "--net", "--map-root-user"]
    return prefix if subprocess.run(prefix + ["true"], capture_output=True, check=False).returncode == 0 else None


def mock(*answers):
    """A server that reads a word and answers each connection with these bytes; None: it keeps silent. Returns its address."""
    listener = socket.create_server(("127.0.0.1", 0))

    def serve():
        for answer in answers:
            connection = listener.accept()[0]
            connection.recv(4)
            if answer is None:
                while connection.recv(4096):  # until the other end gives up
                    pass
            else:
                connection.sendall(answer)
            connection.close()

    threading.Thread(target=serve, daemon=True).start()
    return "127.0.0.1:%d" % listener.getsockname()[1]


def one_command(asker, port):
    """A script wants the value, and nothing of the connection."""
    at = ["-server", "127.0.0.1:%d" % port]
    asker.expect(0, "", "^Created /greeting$", "cli", *at, "create", "/greeting", "hello world")
    asker.expect(0, "hello world\n", "", "cli", *at, "get", "/greeting")
    asker.expect(0, "[greeting, zookeeper]\n", "", "cli", *at, "ls", "/")
    asker.expect(1, "", "^Node does not exist: /none$", "cli", *at, "get", "/none")
    stat = asker.expect(0, None, "", "cli", *at, "get", "-s", "/greeting")
    if not re.match(r"hello world\ncZxid = 0x\w+\n", stat):
        asker.failed.append("get -s")
        print("get -s prints %r" % stat)
    # As zkCli.sh, for whoever reads its lines: first what is said of the connection, then the value.
    for words, lines in ((["-verbose", *at, "get", "/greeting"], None), (at, "get /greeting\n")):
        got = asker.expect(0, None, "", "cli", *words, lines=lines).splitlines()
        notes = [line for line in got if line.startswith(("Connecting to ", "WATCHER::", "WatchedEvent state:SyncConnected "))]
        if len(notes) != 3 or got[-1] != "hello world" or not all(NOTES.match(line) for line in got[:-1]):
            asker.failed.append(words)
            print("cli %s prints %r" % (words, got))
    asker.expect(0, "hello world\n[]\n", "", "cli", "-quiet", *at, lines="get /greeting\nls /greeting\n")


def advice(asker, port):
    """What people type first, and does not do what they mean."""
    at = ["cli", "-server", "127.0.0.1:%d" % port]
    asker.expect(0, "", '^terrarium: the argument "world" was ignored; .* quotes', *at, "set", "/greeting", "hello", "world")
    asker.expect(1, "", '^terrarium: the argument "world" was read as an ACL; .* quotes', *at, "create", "/other", "hello", "world")
    asker.expect(1, "", "^terrarium: the parent znode does not exist; first create /a/b$", *at, "create", "/a/b/c", "x")
    asker.expect(0, "", "^Created /greeting/below$", *at, "create", "/greeting/below")
    asker.expect(1, "", "^terrarium: use `deleteall /greeting` to delete", *at, "delete", "/greeting")
    asker.expect(127, "", '^terrarium: cli: unknown: "lss"; nearest: "ls"$', *at, "lss", "/")
    asker.expect(127, "", '^terrarium: cli: unknown: "rmr"; nearest: "deleteall"$', *at, "rmr", "/")
    asker.expect(1, "", r"^terrarium: expected ls \[-s\] \[-w\] \[-R\] path$", *at, "ls", "--help")
    asker.expect(1, "", "^terrarium: .*extendedTypesEnabled=true", *at, "create", "-t", "5000", "/ttl")
    asker.expect(1, "", "^terrarium: .*reconfigEnabled=true", *at, "reconfig", "-remove", "1")
    asker.expect(127, "", "^terrarium: cli: do not put quotes around the whole command", *at, "get /greeting")
    asker.expect(0, "", '^terrarium: "secret" is not a password hash', *at, "setAcl", "/greeting", "digest:bob:secret:r")
    asker.expect(1, "", "^terrarium: .*addauth digest USER:PASSWORD", *at, "get", "/greeting")
    asker.expect(0, "", "", *at, "setAcl", "/greeting/below", "digest:bob:DcHeoLQmRO8e0Qr0wZBvN5aC1yY=:r,world:anyone:cdrwa")


def slow(asker, port):
    """A request that no server takes, and a server that takes long."""
    at = ["cli", "-server", "127.0.0.1:%d" % port]
    asker.expect(1, None, "^terrarium: the request has 20000[0-9]+ bytes, .* jute.maxbuffer", *at, lines="create /big %s\n" % ("x" * 2000000))
    own, other = pty.openpty()
    silent = mock(None)
    with subprocess.Popen([asker.program, "cli", "-timeout", "4000", "-server", silent, "ls", "/"], stderr=other) as process:
        process.wait(PATIENCE_S)
    said = os.read(own, 4096).decode()
    if process.returncode != 1 or "no server has responded yet; waiting up to" not in said:
        asker.failed.append("slow")
        print("a silent server: %d, %r" % (process.returncode, said))


def words(asker, port):
    """Each way in which a four-letter word can fail has an exit code and says what to do."""
    at = "127.0.0.1:%d" % port
    refused = "%s is not executed because it is not in the whitelist.\n"
    for word in ("mntr", "ruok"):
        asker.expect(1, refused % word, "^terrarium: %s: %s .*4lw.commands.whitelist=srvr,%s" % (word, at, word), "word", word, at)
    asker.expect(0, None, "", "word", "srvr", at)
    asker.expect(1, "", "nearest: \"mntr\"", "word", "mnrt", at)
    with socket.socket() as held:  # bound, so that nobody else has the port, but not listening
        held.bind(("127.0.0.1", 0))
        closed = "127.0.0.1:%d" % held.getsockname()[1]
        asker.expect(1, "", "^terrarium: %s: Connection refused: no server is listening" % closed, "word", "srvr", closed)
    asker.expect(2, "", "^terrarium: :%d: expected HOST or HOST:PORT" % port, "word", "srvr", ":%d" % port)
    prefix = alone()
    if prefix is not None:
        asker.expect(2, "", "^terrarium: 2181: expected HOST or HOST:PORT", "word", "srvr", "2181", prefix=prefix)
        asker.expect(2, "", "^terrarium: -server: expected HOST:PORT", "cli", "-server", "2181", "ls", "/", prefix=prefix)
    else:
        print("skipped: addresses that are bare numbers, because no network namespace can be created")
    asker.expect(1, "", "no response within 5 s; if this port requires TLS, use --tls FILE", "word", "srvr", mock(None))
    asker.expect(1, "", "if this port requires TLS, use --tls FILE", "word", "srvr", mock(b"\x15\x03\x03\x00\x02\x02\x16"))
    asker.expect(1, "", "if this port requires TLS, use --tls FILE", "word", "srvr", mock(b""))
    asker.expect(1, "", "if this port requires TLS, use --tls FILE", "word", "hash", mock(b"", b""))
    asker.expect(0, "", "note: the list is empty", "word", "hash", mock(b"", b"Mode: standalone\n"))
    waiting = "This ZooKeeper instance is not currently serving requests\n"
    asker.expect(0, waiting, "^terrarium: 127.0.0.1:[0-9]+: the server is running but has no quorum", "word", "srvr", mock(waiting.encode()))


def main(program, directory):
    asker = Asker(program)
    server = Server(program, directory + "/alone", free_ports(1)[0])
    if server.script("start")[0] != 0:
        raise Failure("zkServer.sh start failed")
    try:
        for check in (one_command, advice, slow, words):
            check(asker, server.port)
    finally:
        server.script("stop")


run(main)
