"""Allocates ports for test servers. usage: ports.py [N | --in-a-row N]

As a program, it prints N ports, or the first of N consecutive ones. Under ctest, the ports come from the range that only
this test has (tests/runner/supervise.py). They are below the kernel's ephemeral range (used for outgoing connections and for
binding port 0), so no other program takes one before its server starts.
"""
import os
import random
import socket
import sys

FIRST, LAST = map(int, os.environ.get("TERRARIUM_TEST_PORTS", "10000..31999").split(".."))
reserved: list[socket.socket] = []


def is_free(port: int) -> bool:
    with socket.socket() as one:
        try:
            one.bind(("", port))
        except OSError:
            return False
    return True


def reserve(port: int) -> bool:
    """Keeps every process of a test from choosing the port again while this one lives, because its server may not listen yet."""
    name = socket.socket(socket.AF_UNIX)
    try:
        name.bind(f"\0terrarium-test-port-{port}")
    except OSError:
        name.close()
        return False
    reserved.append(name)
    return True


def listens(port: int) -> bool:
    try:
        socket.create_connection(("127.0.0.1", port), 5).close()
        return True
    except OSError:
        return False


def free_row(count: int) -> int:
    """The first of so many consecutive ports that nobody listens on, at any address."""
    starts = range(FIRST, LAST + 2 - count)
    for first in random.sample(starts, len(starts)):  # other processes of the same test choose ports too
        row = range(first, first + count)
        if all(map(is_free, row)) and all(map(reserve, row)):
            return first
    raise RuntimeError("the ports %d..%d are used up" % (FIRST, LAST))


def free_ports(count: int) -> list[int]:
    return [free_row(1) for _ in range(count)]


if __name__ == "__main__":
    if sys.argv[1:2] == ["--in-a-row"]:
        print(free_row(int(sys.argv[2])))
    else:
        print(*free_ports(int(sys.argv[1]) if len(sys.argv) > 1 else 1), sep="\n")
