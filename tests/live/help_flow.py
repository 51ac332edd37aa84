"""Many clients in one thread, each of which reads at its own pace and reports a breach of the flow control contract."""
import collections
import fcntl
import selectors
import socket
import ssl
import struct
import sys
import termios
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / 'bench'))
import raw  # noqa: E402

ADD_WATCH, CLOSE_SESSION = 106, -11
EVENT_XID, PING_XID = -1, -2
TICK_S = 0.05
HEAD = 20  # a frame's length, and the header of a reply
RETRANSMITS_AND_LAST_ACK = struct.Struct('2xB53xI')  # tcpi_retransmits and tcpi_last_ack_recv of struct tcp_info
Queues = collections.namedtuple('Queues', 'unacknowledged unread')
now = time.monotonic


class Client:
    """Pings and times out as Apache's Java client does, except that every byte restarts its timer.

    `rate` is what it reads per second; None is all, and 0 is nothing. With `rest_s`, it reads only in every second period
    of that length. While `frozen`, it does nothing at all.
    """

    def __init__(self, name, port, timeout_s, tls=None, window=0):
        self.name, self.timeout_s = name, timeout_s
        self.rate, self.rest_s, self.credit, self.frozen = None, 0, 0, False
        self.socket = socket.socket()
        if window:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, window)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.connect(('127.0.0.1', port))
        self.socket.setblocking(False)
        self.sealed_in, self.sealed_out = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = tls and tls.wrap_bio(self.sealed_in, self.sealed_out)
        self.shaking = bool(tls)
        self.plain, self.wire = collections.deque(), memoryview(b'')
        self.head, self.skip = b'', 0
        self.session, self.xid, self.events, self.closed = None, 0, 0, None
        self.pending = collections.deque()
        self.slowest_s, self.wrong, self.may_close = 0, None, False
        self.half_closed = False
        self.sent_at = self.heard_at = now()
        self.plain.append(raw.sized(struct.pack('>iqi', 0, 0, int(timeout_s * 1000)) + raw.NEW_SESSION + b'\0'))
        self.decrypt(b'')

    def ask(self, op, record=b''):
        self.xid += 1
        self.pending.append((self.xid, now()))
        self.plain.append(struct.pack('>iii', 8 + len(record), self.xid, op))
        self.plain.append(record)

    def decrypt(self, data):
        if not self.tls:
            return data
        self.sealed_in.write(data)
        parts = []
        try:
            if self.shaking:
                self.tls.do_handshake()
                self.shaking = False
            while part := self.tls.read(1 << 16):
                parts.append(part)
        except ssl.SSLWantReadError:
            pass
        return b''.join(parts)

    def refill(self):
        parts, size = [], 0
        while self.plain and size < 1 << 16 and not self.shaking:
            parts.append(self.plain.popleft())
            size += len(parts[-1])
        data = b''.join(parts)
        if self.tls and data:
            self.tls.write(data)
        self.wire = memoryview(self.sealed_out.read() if self.tls else data)

    def write(self):
        if self.half_closed:
            return
        if self.session and not self.plain and not self.wire and now() - self.sent_at > self.timeout_s / 3:
            self.plain.append(struct.pack('>iii', 8, PING_XID, raw.PING))
        try:
            while self.wire or self.refill() or self.wire:
                self.wire = self.wire[self.socket.send(self.wire):]
                self.sent_at = now()
        except BlockingIOError:
            pass
        except OSError as error:
            self.closed = repr(error)

    def read(self, most):
        try:
            data = self.socket.recv(most)
            self.closed = None if data else 'end of file'
        except BlockingIOError:
            return
        except OSError as error:
            self.closed = repr(error)
            return
        self.heard_at = now()
        self.credit -= len(data)
        self.parse(self.decrypt(data))

    def parse(self, data):
        at = 0
        while at < len(data):
            if len(self.head) < HEAD:
                part = data[at:at + HEAD - len(self.head)]
                self.head += part
                at += len(part)
                if len(self.head) < HEAD:
                    return
                self.skip = int.from_bytes(self.head[:4], 'big') + 4 - HEAD
            step = min(self.skip, len(data) - at)
            self.skip -= step
            at += step
            if self.skip == 0:
                self.take(self.head)
                self.head = b''

    def take(self, head):
        xid, _, code = struct.unpack('>iqi', head[4:])
        if self.session is None:
            self.session = int.from_bytes(head[12:], 'big')
        elif xid == EVENT_XID:
            self.events += 1
        elif xid != PING_XID:
            wanted, asked_at = self.pending.popleft()
            self.slowest_s = max(self.slowest_s, now() - asked_at)
            if (xid, code) != (wanted, 0):
                self.wrong = f'got the reply {xid} with code {code} instead of a success for {wanted}'

    def is_paced(self):
        return self.frozen or self.rate is not None or self.rest_s != 0

    def tick(self, elapsed_s):
        """Reads what a paced client may read now."""
        if self.rate == 0 or (self.rest_s and int(now() / self.rest_s) % 2):
            self.heard_at += elapsed_s
        elif self.rate is None:
            self.read(1 << 20)
        else:
            self.credit = min(self.credit + self.rate * elapsed_s, self.rate / 4)
            if self.credit >= 1:
                self.read(int(self.credit))

    def breach(self):
        if self.wrong or self.frozen or self.may_close or self.rate == 0:
            return self.wrong
        if self.closed:
            return f'was disconnected ({self.closed})'
        if now() - self.heard_at <= self.timeout_s * 2 / 3:
            return None
        # A full socket can drop segments, and TCP then retransmits ever later, whatever the server does.
        if waiting := self.peer_queues().unacknowledged:
            print(f'{self.name} waits for TCP to deliver {waiting} bytes', flush=True)
            self.heard_at = now()
            return None
        return f'received nothing for {now() - self.heard_at:.1f} s, so it timed out'

    def pings_held_back(self):
        """Whether TCP has kept its pings from a server that reads all it gets.

        After Linux drops a small segment at a full socket, it can also discard each acknowledgement as beyond the window.
        The socket then sends nothing new until its owner reads, so any server closes the connection as idle.
        """
        info = self.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, RETRANSMITS_AND_LAST_ACK.size)
        retransmits, last_ack_ms = RETRANSMITS_AND_LAST_ACK.unpack(info)
        return retransmits > 0 and last_ack_ms / 1000 > self.timeout_s * 2 / 3 and self.peer_queues().unread == 0

    def peer_queues(self):
        """The bytes that wait in the server's socket. Each number is None if that socket is gone."""
        ports = [f':{address[1]:04X}' for address in (self.socket.getpeername(), self.socket.getsockname())]
        for table in Path('/proc/net').glob('tcp*'):
            for fields in map(str.split, table.read_text(encoding='ascii').splitlines()):
                if [field[-5:] for field in fields[1:3]] == ports:
                    return Queues(*(int(digits, 16) for digits in fields[4].split(':')))
        return Queues(None, None)


class Stalled(Exception):
    """The clients did not ping on time, because this process did not run or because TCP held their pings back."""


class Breach(Exception):
    pass


class Crowd:
    def __init__(self, stall_s):
        self.clients, self.watched = [], set()
        self.selector = selectors.DefaultSelector()
        self.stall_s, self.ticked_at = stall_s, now()

    def add(self, client):
        self.clients.append(client)
        return client

    def end(self, client, how):
        """`kill` closes the socket as the kernel does for a dead process. After `half-close`, the client still reads."""
        client.may_close = True
        if how == 'half-close':
            # Behind requests that the server has no room for, the FIN cannot arrive, and a reader is alive.
            client.frozen = any(fcntl.ioctl(client.socket, termios.TIOCOUTQ, bytes(4)))
            client.half_closed = True
            client.socket.shutdown(socket.SHUT_WR)
            return
        if client in self.watched:
            self.watched.remove(client)
            self.selector.unregister(client.socket)
        if how == 'reset':
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
        client.frozen = True
        client.socket.close()

    def close(self):
        for client in self.clients:
            client.socket.close()
        self.selector.close()

    def tick(self):
        elapsed_s, self.ticked_at = now() - self.ticked_at, now()
        if elapsed_s > self.stall_s:
            raise Stalled(f'the test did not run for {elapsed_s:.1f} s')
        for client in self.clients:
            prompt = not client.is_paced() and not client.closed
            if prompt != (client in self.watched):
                self.watched ^= {client}
                if prompt:
                    self.selector.register(client.socket, selectors.EVENT_READ, client)
                else:
                    self.selector.unregister(client.socket)
            if not client.frozen and not client.closed:
                if client.is_paced() or now() - client.heard_at > client.timeout_s / 2:
                    client.tick(elapsed_s)
                client.write()
                if client.rate == 0 and not client.closed and client.pings_held_back():
                    raise Stalled(f'TCP has held back the pings of {client.name}')
            if breach := client.breach():
                raise Breach(f'{client.name} {breach}')

    def run(self, done, each_tick=lambda: None):
        """Serves the clients until `done()`."""
        while not done():
            each_tick()
            self.tick()
            while (left := self.ticked_at + TICK_S - now()) > 0:
                for key, _ in self.selector.select(left):
                    if not key.data.closed and not key.data.is_paced():
                        key.data.read(1 << 18)
                        key.data.write()
