"""Clients for the tests of containers: a load of writes, and the check that every acknowledged write is kept."""
import itertools
import logging
import re
import threading
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.protocol.states import KazooState
from support.checks import PATIENCE_S, check, expect, wait_until
from support.launcher import try_word

logging.getLogger('kazoo').setLevel(logging.CRITICAL)  # it reports every lost connection


def mode_at(address: str) -> str | None:
    found = re.search(r'^Mode: (\S+)', try_word(2181, 'srvr', address=address), re.M)
    return found[1] if found else None


def connect(hosts: str, **options: Any) -> KazooClient:
    """The session has a usual timeout. kazoo's own delays between attempts would soon exceed it."""
    client = KazooClient(hosts, timeout=10, connection_retry={'max_tries': -1, 'max_delay': 1}, **options)
    client.start(PATIENCE_S)
    return client


@contextmanager
def connected(hosts: str, **options: Any) -> Iterator[KazooClient]:
    client = connect(hosts, **options)
    try:
        yield client
    finally:
        client.stop()
        client.close()


class Writers:
    """Sessions that each own an ephemeral znode, and create up to 50 znodes a second below `top` until `stop`."""

    def __init__(self, hosts: str, top: str, count: int = 4) -> None:
        self.top = top
        self.acknowledged: list[str] = []
        self.lost_sessions = 0
        self.longest_wait_s = 0.0
        self.stopping = threading.Event()
        self.clients = [connect(hosts) for _ in range(count)]
        self.clients[0].create(top)
        self.threads = [threading.Thread(target=self.write, args=(number,), daemon=True) for number in range(count)]
        for number, client in enumerate(self.clients):
            client.create(f'{top}/owner-{number}', ephemeral=True)
            client.add_listener(self.on_state)
            self.threads[number].start()

    def on_state(self, state: str) -> None:
        self.lost_sessions += state == KazooState.LOST

    def write(self, number: int) -> None:
        last = time.monotonic()
        for index in itertools.count():
            if self.stopping.wait(0.02):
                return
            try:
                self.clients[number].create(f'{self.top}/{number}-{index}')
            except KazooException:
                continue  # its outcome is unknown
            self.acknowledged.append(f'{number}-{index}')
            self.longest_wait_s = max(self.longest_wait_s, time.monotonic() - last)
            last = time.monotonic()

    def wait_for_progress(self) -> None:
        before = len(self.acknowledged)
        wait_until('a write of every session', lambda: len(self.clients) == len(
            {name.partition('-')[0] for name in self.acknowledged[before:]}))

    def check_sessions(self) -> None:
        self.wait_for_progress()
        expect('lost sessions', self.lost_sessions, 0)
        for number, client in enumerate(self.clients):
            expect('the owner of an ephemeral', client.exists(f'{self.top}/owner-{number}').ephemeralOwner,
                   client.client_id[0])

    def stop(self) -> None:
        self.wait_for_progress()
        self.stopping.set()
        for thread, client in zip(self.threads, self.clients):
            thread.join()
            client.remove_listener(self.on_state)
            client.stop()
            client.close()

    def check_kept(self, servers: Iterable[str]) -> None:
        acknowledged = set(self.acknowledged)
        for server in servers:
            with connected(server) as client:
                client.sync(self.top)
                lost = acknowledged - set(client.get_children(self.top))
            check(not lost, f'{server} has lost {len(lost)} of {len(acknowledged)} acknowledged writes')

    def summary(self) -> str:
        return (f'{len(self.acknowledged)} acknowledged writes, {self.lost_sessions} lost sessions, '
                f'longest wait of a session {self.longest_wait_s:.1f} s')
