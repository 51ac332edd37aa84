"""A client that sends single frames, for benchmarks that need thousands of sessions or exact timing."""
import resource
import socket
import struct
from typing import BinaryIO, cast

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_CHILDREN, PING, MULTI = 1, 2, 3, 4, 5, 8, 11, 14
RECONFIG, MULTI_READ, SET_WATCHES, GET_ALL_CHILDREN_NUMBER = 16, 22, 101, 104
NEW_SESSION = bytes(8) + struct.pack('>i', 16) + bytes(16)
ANY_VERSION = struct.pack('>i', -1)
PATIENCE_S = 120


def allow_many_sockets() -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def sized(data: bytes) -> bytes:
    return struct.pack('>i', len(data)) + data


def create(path: bytes, data: bytes = b'', flags: int = 0) -> bytes:
    acl = struct.pack('>ii', 1, 31) + sized(b'world') + sized(b'anyone')
    return sized(path) + sized(data) + acl + struct.pack('>i', flags)


def multi(op: int, records: list[bytes]) -> bytes:
    end = struct.pack('>i?i', -1, True, -1)
    return b''.join(struct.pack('>i?i', op, False, -1) + record for record in records) + end


def set_watches(paths: list[bytes]) -> bytes:
    """Data watches that no change so far has fired."""
    return struct.pack('>qi', 2 ** 62, len(paths)) + b''.join(map(sized, paths)) + bytes(8)


class Client:
    def __init__(self, port: int, patience_s: float = PATIENCE_S) -> None:
        self.socket = socket.create_connection(('127.0.0.1', port), patience_s)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = cast(BinaryIO, self.socket.makefile('rb', 512))
        self.session = NEW_SESSION
        self.xid = 0

    def greet(self, timeout_s: float, session: bytes = NEW_SESSION) -> Client:
        self.socket.sendall(sized(struct.pack('>iqi', 0, 0, int(timeout_s * 1000)) + session + b'\0'))
        return self

    def greeted(self) -> Client:
        self.session = self.frame()[8:36]
        if self.session[:8] == bytes(8):
            raise SystemExit('a session has expired')
        return self

    def frame(self) -> bytes:
        head = self.input.read(4)
        if len(head) < 4:
            raise ConnectionError('the server has closed a connection')
        return self.input.read(int.from_bytes(head, 'big'))

    def send(self, op: int, record: bytes = b'') -> None:
        self.xid += 1
        self.socket.sendall(sized(struct.pack('>ii', -2 if op == PING else self.xid, op) + record))

    def code(self) -> int:
        return int.from_bytes(self.frame()[12:16], 'big', signed=True)

    def call(self, op: int, record: bytes = b'', code: int = 0) -> None:
        self.send(op, record)
        if (got := self.code()) != code:
            raise SystemExit(f'request {op} ended with code {got} instead of {code}')

    def exists(self, path: bytes) -> bool:
        self.send(EXISTS, sized(path) + b'\0')
        return self.code() == 0

    def close(self) -> None:
        self.input.close()
        self.socket.close()


def connect(port: int, timeout_s: float = 40) -> Client:
    return Client(port).greet(timeout_s).greeted()


def connect_many(port: int, count: int, timeout_s: float = 40) -> list[Client]:
    """In batches, which fit into the listen queue."""
    clients: list[Client] = []
    while len(clients) < count:
        batch = [Client(port).greet(timeout_s) for _ in range(min(200, count - len(clients)))]
        clients += [client.greeted() for client in batch]
    return clients
