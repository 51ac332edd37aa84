"""Clients try to store 1 GiB in the containers of packaging/compose.yaml, which have far less memory."""
import random
import re
from collections import deque
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from help_clients import connected
from help_compose import HOSTS, SERVERS, container, host, make_project, up, wait_for_leader
from kazoo.exceptions import ConnectionLoss, QuotaExceededError
from kazoo.interfaces import IAsyncResult
from support import podman, sandbox
from support.checks import check, expect, expect_text, run_checks, wait_until

MIB = 1 << 20
LIMIT = 64 * MIB  # of the tree, with 256 MiB of memory
CLIENTS, IN_FLIGHT = 4, 16
# Small znodes, values that the allocator rounds up most, and the largest ones.
SIZES = [100] * 200 + [4100] * 40 + [16_400] * 10 + [131_100] * 4 + [1_000_000]
NOISE = random.Random(1).randbytes(2 * MIB)
type Content = tuple[int, int]  # the size of a value, and its place in NOISE


def value(size: int, shift: int) -> bytes:
    return NOISE[shift:shift + size]


class Store:
    """The writes of all clients."""

    def __init__(self) -> None:
        self.acknowledged: dict[str, Content] = {}
        self.refused: list[str] = []
        self.unknown: list[str] = []

    def settle(self, path: str, content: Content, result: IAsyncResult) -> None:
        try:
            result.get()
            self.acknowledged[path] = content
        except QuotaExceededError:
            self.refused.append(path)
        except ConnectionLoss:
            self.acknowledged.pop(path, None)
            self.unknown.append(path)

    def write(self, writes: Iterable[tuple[str, Content]], hosts: str) -> None:
        with connected(hosts) as client:
            waiting = deque()
            for path, content in writes:
                send = client.set_async if path in self.acknowledged else client.create_async
                waiting.append((path, content, send(path, value(*content))))
                if len(waiting) == IN_FLIGHT:
                    self.settle(*waiting.popleft())
            for write in waiting:
                self.settle(*write)

    def write_together(self, writes: list[tuple[str, Content]], hosts: str = HOSTS) -> None:
        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(lambda first: self.write(writes[first::CLIENTS], hosts), range(CLIENTS)))

    def add_gibibyte(self) -> None:
        """Far beyond the limit, only large values are worth the clients' time."""
        dice = random.Random(2)
        writes = []
        total = 0
        while total < 1024 * MIB:
            size = dice.choice(SIZES) if total < 2 * LIMIT else max(SIZES)
            writes.append((f'/data/{len(writes)}', (size, dice.randrange(MIB))))
            total += size
        self.write_together(writes)

    def rewrite(self, hosts: str) -> None:
        """The newest first, so that a snapshot in progress has to copy them."""
        failed = len(self.refused) + len(self.unknown)
        writes = [(path, (size, shift + 1)) for path, (size, shift) in reversed(self.acknowledged.items())]
        self.write_together(writes, hosts)
        expect('failed writes, after some that do not grow the tree', len(self.refused) + len(self.unknown), failed)

    def stored_bytes(self) -> int:
        return sum(size for size, _ in self.acknowledged.values())

    def check_kept(self) -> None:
        for server in SERVERS:
            with connected(host(server)) as client:
                client.sync('/data')
                names = {f'/data/{name}' for name in client.get_children('/data')}
                check(not names.intersection(self.refused), f'server {server} has a znode that was refused')
                expect(f'znodes that server {server} has lost', len(self.acknowledged.keys() - names), 0)
                for path, result in [(path, client.get_async(path)) for path in self.acknowledged]:
                    check(result.get()[0] == value(*self.acknowledged[path]), f'server {server} has another {path}')


def start(work: Path, memory_mib: dict[int, int], extra: str = '') -> podman.Compose:
    """Snapshots follow each other closely. A server that is killed stays down."""
    project = make_project(work, {
        server: {'mem_limit': f'{mib}m', 'memswap_limit': f'{mib}m', 'restart': 'no',
                 'environment': {'ZOO_CFG_EXTRA': f'snapSizeLimitInKb=32768 {extra}'}}
        for server, mib in memory_mib.items()})
    project.call('down', '--volumes')
    up(project)
    with connected(HOSTS) as client:
        client.create('/data')
        client.create('/locks')
    return project


def peak_mib(server: int) -> int:
    """Of the process, which must never have been killed. The container's own peak includes the page cache."""
    state = podman.inspect(container(server))['State']
    check(state['Running'], f'server {server} has ended with {state["ExitCode"]}')
    return int(re.search(r'VmHWM:\s*(\d+)', Path(f'/proc/{state["Pid"]}/status').read_text())[1]) // 1024


def replace_disk(store: Store, server: int) -> None:
    """Clients rewrite every znode while the server gets its snapshot."""
    podman.call('stop', container(server))
    for volume in (f'terrarium_data{server}', f'terrarium_datalog{server}'):
        sandbox.call('find', podman.volume_path(volume), '-mindepth', '1', '-delete')
    with ThreadPoolExecutor(1) as pool:
        starting = pool.submit(podman.call, 'start', container(server))
        store.rewrite(','.join(host(other) for other in SERVERS if other != server))
        starting.result()
    wait_for_leader()


def make_room(store: Store) -> None:
    """A new client can still work with the full tree."""
    block = value(max(SIZES), 0)
    with connected(HOSTS) as client:
        try:
            client.create('/data/more', block)
            check(False, 'the tree is not full')
        except QuotaExceededError:
            pass
        with client.Lock('/locks', 'cleaner'):
            for path in [path for path, (size, _) in store.acknowledged.items() if size == len(block)][:3]:
                client.delete(path)
                del store.acknowledged[path]
        client.create('/data/more', block)
        store.acknowledged['/data/more'] = (len(block), 0)


def finish(name: str, project: podman.Compose, store: Store, wiped: int | None = None) -> None:
    """Replaces a follower's disk, restarts all servers with the full tree, and makes room."""
    peaks = dict.fromkeys(SERVERS, 0)

    def note_peaks() -> None:
        peaks.update({server: max(peaks[server], peak_mib(server)) for server in SERVERS})
    check(0.8 * LIMIT < store.stored_bytes() < LIMIT, f'{store.stored_bytes()} bytes were accepted')
    print(f'{name}: {store.stored_bytes() / MIB:.1f} MiB in {len(store.acknowledged)} znodes, '
          f'{len(store.refused)} refusals, {len(store.unknown)} unknown outcomes')
    note_peaks()
    leader = wait_for_leader()
    expect_text("the leader's log", podman.logs(container(leader)), '(?s)the tree is nearly full.*the tree is full')
    wiped = wiped or leader % len(SERVERS) + 1
    check(wiped != leader, 'the server to wipe is the leader')
    replace_disk(store, wiped)
    store.check_kept()
    note_peaks()
    project.call('stop')
    up(project)
    make_room(store)
    store.check_kept()
    note_peaks()
    print(f'{name}: peaks of resident memory in MiB: {peaks}')


def check_equal_limits(work: Path) -> None:
    project = start(work, dict.fromkeys(SERVERS, 256))
    store = Store()
    store.add_gibibyte()
    finish('256 MiB each', project, store)


def check_unequal_limits_and_failover(work: Path) -> None:
    """The smallest server leads, and is killed before the tree is full. It must be able to load the final tree."""
    smallest = 3
    project = start(work, {1: 1024, 2: 512, smallest: 256})
    while (leader := wait_for_leader()) != smallest:
        podman.call('exec', container(leader), 'terrarium', 'hand-over')
    process = podman.inspect(container(smallest))['State']['Pid']
    store = Store()
    with ThreadPoolExecutor(1) as pool:
        adding = pool.submit(store.add_gibibyte)
        wait_until('the first writes', lambda: len(store.acknowledged) > 500)
        sandbox.call('sh', '-c', f'kill -KILL {process}')
        check(not store.refused, 'the tree was full before the failover')
        adding.result()
    podman.call('start', container(smallest))
    wait_for_leader()
    finish('1024, 512 and 256 MiB', project, store, smallest)


def check_death_without_the_limit(work: Path) -> None:
    """The control: the containers' limits are real."""
    start(work, dict.fromkeys(SERVERS, 256), 'terrarium.maxTreeBytes=-1')
    with connected(HOSTS) as client:
        for number in range(400):
            if not client.create_async(f'/data/{number}', value(max(SIZES), 0)).wait(5) or not client.connected:
                break
        wait_until('a server to be killed',
                   lambda: any(podman.inspect(container(server))['State']['ExitCode'] == 137 for server in SERVERS))
    print(f'without the limit of the tree, a server was killed after {number} MB')


def main(work: Path) -> None:
    podman.set_up(work)
    podman.load(podman.IMAGES / 'server.tar')
    run_checks((check_equal_limits, check_unequal_limits_and_failover, check_death_without_the_limit), work)


if __name__ == '__main__':
    podman.run(main)
