"""Compares the client ports of `terrarium test-server` with those of a real server. usage: testserver_ports.py [PROGRAM]"""
import contextlib
import os
import signal
import socket
import struct

from help_testserver import Session, TestServer, frame, handshake, read
from support.checks import expect, run, run_checks, wait_until
from support.launcher import Server
from support.ports import free_ports

SETTINGS = ("4lw.commands.whitelist=ruok,isro,srvr,gtmk,stmk", "jute.maxbuffer=4096")


@contextlib.contextmanager
def real_server(program, directory, lines=(), peers=False):
    port, *others = free_ports(7)
    if peers:  # the other two never start
        lines += tuple("server.%d=127.0.0.1:%d:%d" % (i + 1, others[2 * i], others[2 * i + 1]) for i in range(3))
    with Server(program, "%s/real%d" % (directory, port), port, lines, 1 if peers else None) as server:
        wait_until("the real server", lambda: b"" != outcome(port, b"srvr")[0] and (peers or b"Mode" in outcome(port, b"srvr")[0]))
        yield port, server.process


def rest(link):
    """Everything that the server still sends, and how the connection ends."""
    data = b""
    try:
        while more := link.recv(65536):
            data += more
    except ConnectionResetError:
        return data, "reset"
    return data, "closed"


def send(link, pieces, half_close):
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for piece in pieces:
        link.sendall(piece)
    if half_close:
        with contextlib.suppress(OSError):  # the server may have closed it already
            link.shutdown(socket.SHUT_WR)


def outcome(port, *pieces, half_close=False):
    try:
        with socket.create_connection(("127.0.0.1", port), 30) as link:
            send(link, pieces, half_close)
            return rest(link)
    except ConnectionRefusedError:
        return b"", "refused"
    except (ConnectionResetError, BrokenPipeError):
        return b"", "reset"


def in_session(port, *pieces, half_close=False):
    """The sizes of the responses, which contain zxids."""
    link = Session(port).link
    with link:
        send(link, pieces, half_close)
        data, end = rest(link)
    return len(data), end


def words(port):
    return {"a word": outcome(port, b"ruok"),
            "half-closed": {outcome(port, b"ruok\n", half_close=True) for _ in range(20)},
            "split": outcome(port, b"r", b"uo", b"k", half_close=True),
            "isro": outcome(port, b"isro"),
            "an argument": outcome(port, b"stmk", struct.pack(">q", 306), half_close=True),
            "not in the whitelist": outcome(port, b"mntr", half_close=True),
            "an unknown word": outcome(port, b"what"),
            "half a word": outcome(port, b"ru", half_close=True),
            "nothing": outcome(port, half_close=True),
            "HTTP": outcome(port, b"GET / HTTP/1.0\r\n\r\n"),
            "a negative length": outcome(port, struct.pack(">i", -5)),
            "an oversized length": outcome(port, struct.pack(">i", 4097)),
            "an empty frame": outcome(port, frame(b"")),
            "garbage": outcome(port, frame(b"garbage"))}


def sessions(port):
    exists = frame(struct.pack(">ii", 1, 3) + read("/"))
    return {"half-closed after reads": in_session(port, exists * 3, half_close=True),
            "half-closed in a frame": in_session(port, exists[:9], half_close=True),
            "an oversized length": in_session(port, struct.pack(">i", 100000)),
            "a word": in_session(port, b"ruok"),
            "a short frame": in_session(port, frame(b"abc")),
            "an unknown operation": in_session(port, frame(struct.pack(">ii", 1, 999)), half_close=True),
            "close": in_session(port, frame(struct.pack(">ii", 1, -11)))}


def compare(found, wanted):
    expect("differences (test-server, real)", {name: (found[name], wanted[name]) for name in wanted if found[name] != wanted[name]}, {})


def options(lines):
    return [word for line in lines for word in ("--set", line)]


def across(port, stop, resume):
    """What a half-closed word gets that is sent while the server is paused."""
    stop()
    with socket.create_connection(("127.0.0.1", port), 30) as link:
        send(link, [b"ruok"], True)
        resume()
        return rest(link)


def check_serving(program, directory):
    with real_server(program, directory, SETTINGS) as (port, process), TestServer(program, "--servers", "1", *options(SETTINGS)) as zk:
        compare(words(zk.ports[0]), words(port))
        compare(sessions(zk.ports[0]), sessions(port))
        expect("paused", across(zk.ports[0], lambda: zk.do("pause s1"), lambda: zk.do("advance 1s", "resume s1")),
               across(port, lambda: os.kill(process.pid, signal.SIGSTOP), lambda: os.kill(process.pid, signal.SIGCONT)))
        simulated, real = Session(zk.ports[0]), Session(port)
        zk.do("crash s1")
        process.kill()
        process.wait()
        expect("crashed", (rest(simulated.link), outcome(zk.ports[0], b"ruok")), (rest(real.link), outcome(port, b"ruok")))


def check_without_quorum(program, directory):
    def observe(port):
        return {**words(port), "srvr": outcome(port, b"srvr", half_close=True), "a session": outcome(port, handshake())}

    with real_server(program, directory, SETTINGS, peers=True) as (port, _), TestServer(program, *options(SETTINGS)) as zk:
        zk.do("crash s2", "crash s3", "advance 1m")
        compare(observe(zk.ports[0]), observe(port))


def check_connection_limit(program, directory):
    def observe(port):
        def connect():
            with contextlib.suppress(ConnectionError):
                return Session(port)
            return None

        held = [wait_until("a free slot", connect) for _ in range(2)]
        result = outcome(port)
        held.pop().link.close()
        wait_until("the slot to be free again", connect)
        return result

    lines = ("maxClientCnxns=2",)
    with real_server(program, directory, lines) as (port, _), TestServer(program, "--servers", "1", *options(lines)) as zk:
        expect("one too many", observe(zk.ports[0]), observe(port))


def main(program, directory):
    run_checks((check_serving, check_without_quorum, check_connection_limit), program, directory)


if __name__ == "__main__":
    run(main)
