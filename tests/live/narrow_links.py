"""Random trials with a narrow link between one learner and the other servers, which must go no worse than with Apache.

In a trial, the learner first joins with an empty disk while a client writes, which can take longer than initLimit. Then a burst
of writes makes it lag, while its idle clients ping. The same seed runs with Terrarium, with Apache, and with a Terrarium leader
of an Apache learner.
"""
import argparse
import contextlib
import dataclasses
import os
import random
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from help_flow import Client, Crowd, now, raw
from support.checks import PATIENCE_S, cannot_run, wait_until
from support.launcher import NO_ADMIN, Server, class_path, mode
from support.links import Link
from support.ports import free_ports

INIT_TICKS, SYNC_TICKS = 10, 12
IDLE_CLIENTS, TIMEOUT_S = 12, 6
NODE_BYTES = 90  # what an empty znode takes in a snapshot


@dataclasses.dataclass
class Trial:
    rate: int  # of the link, in bytes per second
    nodes: int
    node_size: int
    writes_per_s: int  # of 1 KiB, while the learner joins
    lag_s: float
    write_size: int
    through_learner: bool = False  # the burst then crosses the link in both directions
    observer: bool = False
    tick_ms: int = 400

    def transfer_s(self):
        return self.nodes * (self.node_size + NODE_BYTES) / self.rate


@dataclasses.dataclass
class Outcome:
    failed_joins: int = 0
    lost_links: int = 0
    lost_clients: int = 0

    def is_worse_than(self, other):
        return any(count > vars(other)[failure] for failure, count in vars(self).items())


LARGE_TREE = Trial(rate=3000000, nodes=2000000, node_size=0, writes_per_s=1000, lag_s=4, write_size=100000, tick_ms=2000)


def random_trial(chance):
    """The buffers of these links hold less than a quarter of the session timeout (protocol/connections/README.md)."""
    rate = round(500000 * 6 ** chance.random())
    node_size = round(1000 * 500 ** chance.random())
    return Trial(rate, round(rate * chance.uniform(2, 12) / node_size) + 1, node_size, chance.choice([0, rate // 10000]),
                 round(chance.uniform(1, 4.5), 1), round(2000 * 50 ** chance.random()), chance.random() < 0.3, chance.random() < 0.3)


class Run:
    """One trial. Server 1 is the learner. A program of None is Apache."""

    def __init__(self, trial, leaders, learner, directory):
        self.trial, self.outcome, self.join_s = trial, Outcome(), 0
        ports = free_ports(9)
        quorum, election = ports[3:6], ports[6:]
        self.links = [Link(port, trial.rate) for port in quorum[1:]]
        base = (f'tickTime={trial.tick_ms}\ninitLimit={INIT_TICKS}\nsyncLimit={SYNC_TICKS}\nmaxSessionTimeout=600000\n'
                'forceSync=no\nclientPortAddress=127.0.0.1\n' + NO_ADMIN)
        self.servers = []
        for index, program in enumerate([learner, leaders, leaders]):
            dialed = [quorum[0], *(link.port for link in self.links)] if index == 0 else quorum
            lines = [f'server.{i + 1}=127.0.0.1:{dialed[i]}:{election[i]}' + ':observer' * (i == 0 and trial.observer) for i in range(3)]
            self.servers.append(Server(program, tempfile.mkdtemp(dir=directory), ports[index], lines, index + 1, base))
        self.learner = self.servers[0]
        self.crowd = Crowd(PATIENCE_S)

    def connections(self):
        return sum(link.answered for link in self.links)

    def connect(self, server, timeout_s=600):
        client = self.crowd.add(Client('a client', server.port, timeout_s))
        client.may_close = True
        self.crowd.run(lambda: client.session or client.closed)
        return client

    def wait(self, seconds, done=lambda: False, each_tick=lambda: None):
        end = now() + seconds
        self.crowd.run(lambda: now() > end or done(), each_tick)

    def fill(self):
        client = raw.connect(self.leader.port, 600)
        client.call(raw.CREATE, raw.create(b'/x'))
        batch = max(1, min(2000, 500000 // (self.trial.node_size + NODE_BYTES)))
        for first in range(0, self.trial.nodes, batch):
            numbers = range(first, min(first + batch, self.trial.nodes))
            client.call(raw.MULTI, raw.multi(raw.CREATE, [raw.create(b'/n%d' % i, bytes(self.trial.node_size)) for i in numbers]))
        client.close()

    def join(self):
        writer = self.connect(self.leader)
        began_at = now()

        def write():
            while writer.xid < (now() - began_at) * self.trial.writes_per_s:
                writer.ask(raw.SET_DATA, raw.sized(b'/x') + raw.sized(bytes(1024)) + raw.ANY_VERSION)
        self.wait(2 * self.trial.transfer_s() + 60, lambda: self.connections() > 3 or mode(self.learner.port, 0.3), write)
        self.join_s = now() - began_at
        joined = bool(mode(self.learner.port))
        self.outcome.failed_joins = max(1, self.connections()) - joined
        return joined

    def lag(self):
        idle, lost = [], set()

        def watch():
            lost.update(client for client in idle if client.closed or now() - client.heard_at > TIMEOUT_S * 2 / 3)
        writer = self.connect(self.learner if self.trial.through_learner else self.leader)
        for number in range(IDLE_CLIENTS):  # so that their pings are spread evenly
            idle.append(self.connect(self.learner, TIMEOUT_S))
            if number % 2:
                idle[-1].ask(raw.CREATE, raw.create(b'/lock%d' % number, flags=1))
            self.wait(TIMEOUT_S / 3 / IDLE_CLIENTS)
        for _ in range(round(self.trial.lag_s * self.trial.rate / (self.trial.write_size + NODE_BYTES))):
            writer.ask(raw.SET_DATA, raw.sized(b'/x') + raw.sized(bytes(self.trial.write_size)) + raw.ANY_VERSION)
        self.wait(self.trial.lag_s + TIMEOUT_S / 2, each_tick=watch)
        self.outcome.lost_clients = len(lost)
        self.outcome.lost_links = self.connections() - self.outcome.failed_joins - 1

    def run(self):
        with contextlib.ExitStack() as stack:
            for part in self.crowd, *self.links:
                stack.callback(part.close)
            others = [stack.enter_context(server) for server in self.servers[1:]]
            self.leader, = wait_until('a leader', lambda: [server for server in others if mode(server.port, 1) == 'leader'])
            self.fill()
            stack.enter_context(self.learner)
            if self.join():
                self.lag()


def compare(name, trial, systems):
    """Returns the failures. Terrarium may have none, and an Apache learner only those that it has with its own leader."""
    print(f'{name}: {trial}', flush=True)
    with tempfile.TemporaryDirectory() as directory, ThreadPoolExecutor(len(systems)) as pool:
        runs = {system: Run(trial, *programs, directory) for system, programs in systems.items()}
        list(pool.map(Run.run, runs.values()))
    for system, run in runs.items():
        print(f'    {system}: {run.join_s:.0f} s for joining, {run.outcome}', flush=True)
    return [f'{name}: {system}: {run.outcome}' for system, run in runs.items()
            if run.outcome.is_worse_than(Outcome() if system == 'Terrarium' else runs['Apache'].outcome)]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('program', type=os.path.abspath)
    parser.add_argument('--seed', type=int, default=1, help='of the first trial')
    parser.add_argument('--random', type=int, default=1, help='the number of trials')
    parser.add_argument('--large-tree', action='store_true', help='instead, copy 2 million znodes in three times initLimit')
    parser.add_argument('--learner', type=os.path.abspath, help='another program for the learner, such as an earlier release')
    parser.add_argument('--alone', action='store_true', help='run no Apache servers')
    options = parser.parse_args()
    systems = {'Terrarium': (options.program, options.learner or options.program)}
    if not options.alone:
        if class_path() is None:
            cannot_run('Apache ZooKeeper', 'libzookeeper-java')
        systems.update({'Apache': (None, None), 'an Apache learner': (options.program, None)})
    trials = {f'seed {seed}': random_trial(random.Random(seed)) for seed in range(options.seed, options.seed + options.random)}
    for name, trial in ({'a large tree': LARGE_TREE} if options.large_tree else trials).items():
        if worse := compare(name, trial, systems):
            print('FAILED:', *worse)
            return 1
    print('ok')
    return 0


sys.exit(main())
