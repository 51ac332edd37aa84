"""Ensembles whose servers reach each other through relays that can reset or silence their links, or through HAProxy."""
import selectors
import shutil
import socket
import struct
import threading

from servers import Ensemble
from support.checks import cannot_run, wait_until
from support.launcher import spawn
from support.ports import free_ports, listens

QUORUM, ELECTION = 0, 1
HELLO_BYTES = 20  # protocol version, server id, length of the address
HAPROXY_DEFAULTS = '''global
  maxconn 200
  nbthread 1
defaults
  mode tcp
  retries 0
  timeout connect 5s
  timeout client 1h
  timeout server 1h
'''


def readable(ends: list[socket.socket]) -> list[socket.socket]:
    """Waits for input. select() would refuse descriptors from 1,024 on, which many ensembles in one process reach."""
    with selectors.PollSelector() as selector:
        for end in ends:
            selector.register(end, selectors.EVENT_READ, end)
        return [key.data for key, _ in selector.select()]


class Relay:
    """Forwards connections from `port` to `target`. `state` is 'up', 'silent' or 'reset'.

    A silent link still carries data from the server at the end `sender`: 0 is the one that connects, 1 the target."""

    def __init__(self, port: int, target: int, call_back: int | None) -> None:
        self.target = target
        self.call_back = call_back
        self.state = 'up'
        self.sender: int | None = None
        self.open: set[socket.socket] = set()
        self.listener = socket.create_server(('127.0.0.1', port))
        threading.Thread(target=self.accept, daemon=True).start()

    def set(self, state: str) -> None:
        """A silent link discards data, so its connections cannot go on afterwards."""
        self.state = state
        for end in list(self.open) if state != 'silent' else []:
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass

    def accept(self) -> None:
        while True:
            near = self.listener.accept()[0]
            threading.Thread(target=self.serve, args=(near,), daemon=True).start()

    def hello(self, near: socket.socket) -> bytes:
        """Apache calls back at the address in this message, which must lead through a relay, too."""
        head = near.recv(HELLO_BYTES, socket.MSG_WAITALL)
        near.recv(struct.unpack('>16xi', head)[0], socket.MSG_WAITALL)
        address = f'127.0.0.1:{self.call_back}'.encode()
        return head[:16] + struct.pack('>i', len(address)) + address

    def serve(self, near: socket.socket) -> None:
        ends = [near]
        self.open.add(near)
        try:
            if self.state == 'up':
                ends.append(socket.create_connection(('127.0.0.1', self.target)))
                self.open.add(ends[1])
                ends[1].sendall(b'' if self.call_back is None else self.hello(near))
            for end in ends:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.pump(list(ends))
        except (OSError, struct.error):
            pass
        for end in ends:
            self.open.discard(end)
            end.close()

    def pump(self, ends: list[socket.socket]) -> None:
        first = ends[0]
        while ends and self.state != 'reset':
            for end in readable(ends):
                data = end.recv(65536)
                passes = len(ends) == 2 and self.sender == int(end is not first)
                if self.state == 'silent' and not passes:
                    ends = ends if data else [other for other in ends if other is not end]  # a close is lost, too
                elif not data or len(ends) < 2:
                    return
                else:
                    ends[end is ends[0]].sendall(data)


class RelayedEnsemble(Ensemble):
    """Three servers. `settings` are added to zoo.cfg, and replace its lines with the same keys."""

    def __init__(self, command: list[str], place: str, settings: dict[str, str]) -> None:
        super().__init__(command, 3, place)
        servers = range(3)
        free = free_ports(18)
        ports = {(i, j, kind): free.pop() for i in servers for j in servers for kind in (QUORUM, ELECTION)}
        self.relays = {(i, j, kind): Relay(port, ports[j, j, kind], ports[j, i, kind] if kind == ELECTION else None)
                       for (i, j, kind), port in ports.items() if i != j}
        for i in servers:
            members = {f'server.{j + 1}': f'127.0.0.1:{ports[i, j, QUORUM]}:{ports[i, j, ELECTION]}' for j in servers}
            self.set_keys(i, members | settings)

    def host(self, server: int) -> str:
        return f'127.0.0.1:{self.ports[server]}'

    def set_links(self, server: int, kinds: tuple[int, ...], state: str) -> None:
        """`state` may also be 'deaf': `server` can send on its open connections, but receives nothing."""
        for (i, j, kind), relay in self.relays.items():
            if server in (i, j) and kind in kinds:
                relay.sender = (i, j).index(server) if state == 'deaf' else None
                relay.set('silent' if state == 'deaf' else state)


def find_haproxy() -> str:
    return shutil.which('haproxy') or shutil.which('/usr/sbin/haproxy') or cannot_run('HAProxy', 'haproxy')


class ProxiedEnsemble(Ensemble):
    """Three servers. Each of `proxied` has HAProxy as a sidecar, so a link between two of them passes it twice."""

    def __init__(self, command: list[str], place: str, proxied: tuple[int, ...]) -> None:
        haproxy = find_haproxy()
        super().__init__(command, 3, place)
        self.routes: dict[int, int] = {}  # each port of HAProxy, and its target
        for i in range(3):
            for j in range(3):
                hops = 0 if i == j else (i in proxied) + (j in proxied)
                quorum = self.route(self.servers.quorum_port(j + 1), hops)
                election = self.route(self.servers.election_port(j + 1), hops)
                # Apache would call back at a server's own address, and so bypass the proxy. It ignores a wildcard.
                address = '0.0.0.0' if i == j else '127.0.0.1'
                self.set_keys(i, {f'server.{j + 1}': f'{address}:{quorum}:{election}'})
        config = self.work / 'haproxy.cfg'
        config.write_text(HAPROXY_DEFAULTS + ''.join(
            f'listen port{port}\n  bind 127.0.0.1:{port}\n  server target 127.0.0.1:{target}\n'
            for port, target in self.routes.items()), encoding='ascii')
        self.proxy = spawn([haproxy, '-db', '-f', str(config)], str(self.work / 'haproxy.out'))

    def route(self, target: int, hops: int) -> int:
        for port in free_ports(hops):
            self.routes[port], target = target, port
        return target

    def start(self, i: int) -> None:
        if not self.running():
            wait_until('HAProxy to listen', lambda: all(map(listens, self.routes)))
        super().start(i)

    def stop(self) -> None:
        self.proxy.kill()
        self.proxy.wait()
        super().stop()
