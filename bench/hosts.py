"""Hosts in network namespaces, around a router that filters their traffic. It needs root, iproute2 and iptables.

The namespaces have no names, so they vanish with their last process. Nothing touches the machine's own network.
"""
import contextlib
import itertools
import os
import socket
import subprocess
import time
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import NamedTuple

from support.checks import expect

ROUTER = 0
OWN_NAMESPACE = '/proc/thread-self/ns/net'
# A trickle has a queue for each value of the last bits of the dialer's port, so that connections rarely share one.
# Linux dials from even ports, which leaves the odd queues to the probes.
QUEUES = 64
EARLY_PROBE_PORT, LATE_PROBE_PORT = 1025, 1027
PROBE_BYTES, PROBE_S, PACKET_BYTES = 12_000, 3, 1500


class Path(NamedTuple):
    """The connections that `dialer` opens to a port of `target`."""
    dialer: int
    target: int
    port: int


Ends = tuple[socket.socket, socket.socket]


def address(host: int) -> str:
    return f'10.0.{host}.2'


@contextlib.contextmanager
def returning() -> Iterator[None]:
    """Afterwards, this thread is in its present namespace again."""
    with open(OWN_NAMESPACE, 'rb') as home:
        try:
            yield
        finally:
            os.setns(home, os.CLONE_NEWNET)


def new_namespace() -> int:
    with returning():
        os.unshare(os.CLONE_NEWNET)
        return os.open(OWN_NAMESPACE, os.O_RDONLY)


def filter_lines(path: Path, mode: str) -> list[str]:
    dialer, target = address(path.dialer), address(path.target)
    # Resets pass a refusing firewall, so that both ends learn of a closed connection.
    action = {'dropped': '-j DROP', 'refused': '--tcp-flags RST NONE -j REJECT --reject-with tcp-reset'}.get(mode)
    return [f'-A FORWARD -s {dialer} -d {target} -p tcp --dport {path.port} {action}',
            f'-A FORWARD -s {target} -d {dialer} -p tcp --sport {path.port} {action}'] if action else []


def trickle_lines(paths: Iterable[Path], bytes_per_s: int) -> Iterator[str]:
    classes = itertools.count(1)
    for (dialer, target, port), queue in itertools.product(paths, range(QUEUES)):
        for sender, receiver, fixed, chosen in (dialer, target, 'dport', 'sport'), (target, dialer, 'sport', 'dport'):
            name = f'1:{next(classes):x}'
            yield (f'class add dev to{receiver} parent 1: classid {name} '
                   f'htb rate {bytes_per_s}bps burst 1 cburst 1 quantum {PACKET_BYTES}')
            yield (f'filter add dev to{receiver} parent 1: protocol ip prio 1 u32 match ip src {address(sender)} '
                   f'match ip {fixed} {port} 0xffff match ip {chosen} {queue} {QUEUES - 1:#x} flowid {name}')


def arrival(end: socket.socket, trickle_bytes: float) -> str:
    """The mode that explains how much of a probe has arrived."""
    try:
        count = len(end.recv(PROBE_BYTES))
    except BlockingIOError:
        return 'dropped'
    except OSError:
        return 'refused'
    if count == PROBE_BYTES:
        return 'works'
    return 'refused' if count == 0 else 'trickles' if count <= trickle_bytes else f'{count} bytes arrived'


class Network:
    """Hosts 1 to `count`. Each fault is confirmed with probes, and raises Failure if they see something else.

    Create it before anything listens on `ports`. A mode is 'works', 'refused', 'dropped' or 'trickles'."""

    def __init__(self, count: int, ports: Collection[int], trickle_bytes_per_s: int) -> None:
        self.hosts = range(1, count + 1)
        self.trickle_bytes_per_s = trickle_bytes_per_s
        self.namespaces = [new_namespace() for _ in range(count + 1)]
        self.sockets = contextlib.ExitStack()
        self.modes = {Path(*pair, port): 'works' for pair in itertools.permutations(self.hosts, 2) for port in ports}
        with self.inside(ROUTER), open('/proc/sys/net/ipv4/ip_forward', 'w', encoding='ascii') as switch:
            switch.write('1')
        for host in self.hosts:
            self.attach(host)
        self.early_probes = {path: self.connect(path, EARLY_PROBE_PORT) for path in self.modes}

    def close(self) -> None:
        self.sockets.close()
        for namespace in self.namespaces:
            os.close(namespace)

    @contextlib.contextmanager
    def inside(self, host: int) -> Iterator[None]:
        """The sockets, threads and processes that this thread creates meanwhile belong to `host`."""
        with returning():
            os.setns(self.namespaces[host], os.CLONE_NEWNET)
            yield

    def run(self, host: int, command: str, lines: Iterable[str] = ()) -> None:
        with self.inside(host):
            subprocess.run(command.split(), input=''.join(line + '\n' for line in lines), text=True, check=True,
                           stdout=subprocess.DEVNULL, pass_fds=self.namespaces)

    def attach(self, host: int) -> None:
        self.run(ROUTER, 'ip -batch -', [
            f'link add to{host} type veth peer name eth0 netns /proc/self/fd/{self.namespaces[host]}',
            f'address add 10.0.{host}.1/24 dev to{host}', f'link set to{host} up'])
        self.run(ROUTER, f'tc qdisc add dev to{host} root handle 1: htb')
        # With segmentation offload, a trickle would pass 64 KiB at once and then nothing for a minute.
        self.run(host, 'ip -batch -', ['link set lo up', f'address add {address(host)}/24 dev eth0',
                                       'link set eth0 gso_max_segs 1 up', f'route add default via 10.0.{host}.1'])

    def set_filter(self, lines: Iterable[str]) -> None:
        self.run(ROUTER, 'iptables-restore', ['*filter', *lines, 'COMMIT'])

    # ---- faults of single ports ----

    def set_modes(self, modes: Mapping[Path, str]) -> None:
        """They apply to existing connections too. Call it once, and confirm it with the two `expect` methods."""
        self.modes |= modes
        trickling = [path for path, mode in modes.items() if mode == 'trickles']
        self.run(ROUTER, 'tc -batch -', trickle_lines(trickling, self.trickle_bytes_per_s))
        self.set_filter(line for path, mode in modes.items() for line in filter_lines(path, mode))
        for host in self.hosts:
            if refused := [f'dst {address(path.target)}:{path.port}' for path, mode in modes.items()
                           if mode == 'refused' and path.dialer == host]:
                self.run(host, 'ss --kill --tcp --numeric ' + ' or '.join(refused))

    def connect(self, path: Path, source_port: int) -> Ends | str:
        """Returns both ends of a new connection, or the mode that has prevented it."""
        with self.inside(path.dialer):
            near = self.sockets.enter_context(socket.socket())
        near.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        near.bind(('', source_port))
        near.settimeout(PROBE_S / 2)
        with self.inside(path.target), socket.create_server(('', path.port)) as listener:
            try:
                near.connect((address(path.target), path.port))
                return near, self.sockets.enter_context(listener.accept()[0])
            except ConnectionRefusedError:
                return 'refused'
            except TimeoutError:
                return 'dropped'
            finally:
                listener.shutdown(socket.SHUT_RDWR)  # the child of another thread keeps it open until its exec

    def expect_modes(self, what: str, probes: Mapping[Path, Ends | str]) -> None:
        began = time.monotonic()
        for end in (end for ends in probes.values() if not isinstance(ends, str) for end in ends):
            end.setblocking(False)
            with contextlib.suppress(OSError):
                end.send(bytes(PROBE_BYTES))
        time.sleep(PROBE_S)
        for path, ends in probes.items():
            trickle_bytes = (time.monotonic() - began) * self.trickle_bytes_per_s + 2 * PACKET_BYTES
            found = {ends} if isinstance(ends, str) else {arrival(end, trickle_bytes) for end in ends}
            expect(f'{what} of {path}', found, {self.modes[path]})

    def expect_old_connections(self) -> None:
        """Sends data both ways on connections that are older than the faults."""
        self.expect_modes('an old connection', self.early_probes)

    def expect_new_connections(self) -> None:
        """Nothing else may listen on the ports any more."""
        self.expect_modes('a new connection', {path: self.connect(path, LATE_PROBE_PORT) for path in self.modes})

    # ---- faults of whole links ----

    def passes(self, sender: int, receiver: int, patience_s: float) -> bool:
        with self.inside(receiver), socket.socket(type=socket.SOCK_DGRAM) as far:
            far.bind((address(receiver), 0))
            far.settimeout(patience_s)
            with self.inside(sender), socket.socket(type=socket.SOCK_DGRAM) as near:
                near.sendto(b'probe', far.getsockname())
            with contextlib.suppress(TimeoutError):
                return bool(far.recv(16))
        return False

    def set_cuts(self, cuts: Collection[tuple[int, int]]) -> None:
        """Drops all packets from the first host of each pair to the second. It replaces all earlier filters."""
        self.set_filter(f'-A FORWARD -s {address(sender)} -d {address(receiver)} -j DROP' for sender, receiver in cuts)
        for pair in itertools.permutations(self.hosts, 2):
            sender, receiver = pair
            expect(f'a datagram from host {sender} reaches host {receiver}',
                   self.passes(sender, receiver, 0.005 if pair in cuts else PROBE_S), pair not in cuts)
