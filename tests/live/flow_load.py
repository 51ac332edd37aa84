"""Tests the contract of flow control (protocol/request/README.md) on real sockets, with a memory budget of 64 MiB.

Each mix has groups of fast, slow, bursting, deaf (pinging, but not reading) and frozen clients. A client that reads must
never be disconnected or time out, and must get every reply and event. One that is frozen, killed, reset or half-closed
must lose its session in time. No mix needs a hard limit, except the one that is named after it.
The other mixes share their servers, whose peak memory is checked.
"""
import argparse
import contextlib
import dataclasses
import os
import random
import re
import signal
import ssl
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

from help_flow import ADD_WATCH, CLOSE_SESSION, Breach, Client, Crowd, Stalled, now, raw
from support.checks import PATIENCE_S, ROOT, wait_until
from support.launcher import Ensemble, word
from support.ports import free_ports

KB, MB, MIB = 1000, 1000000, 1 << 20
TICK_S, TIMEOUT_S = 1, 6
RESIDENT_MIB, LAST_RESORT_MIB = 200, 256  # the budget is the default in a container of 256 MiB
SIZES = {5 * KB: 4, 50 * KB: 4, 250 * KB: 4, 900 * KB: 30}  # of the znodes, and their number
ENDS = 'kill', 'reset', 'half-close'
SHORT, LONG = b'/w/' + b's' * 75, b'/w/' + b'l' * 9997  # their events have 110 bytes and 10 kB


@dataclasses.dataclass
class Group:
    count: int
    pace: str = 'fast'  # or slow, bursting, deaf, frozen
    rate: int = 0  # bytes per second, if it is slow
    load: str = ''  # one letter for each request: r reads a znode, w writes little, W writes as much as a znode holds
    size: int = 5 * KB
    watches: bool = False
    owns: bool = False
    tls: bool = False
    end: str = ''  # one of ENDS
    end_s: float = 0  # after the start

    def __str__(self):
        load = f'{len(self.load)} requests ({self.load[:4]}) of {self.size} bytes' if self.load else ''
        words = [f'{self.count} {self.pace}', self.rate and f'{self.rate} B/s', load, self.watches and 'watching',
                 self.owns and 'owners', self.tls and 'TLS', self.end and f'{self.end} after {self.end_s:.1f} s']
        return ', '.join(filter(None, words))


@dataclasses.dataclass
class Mix:
    groups: list
    path: bytes = LONG
    events: int = 0  # at the start; one more follows each second
    delay_s: float = 0  # before those events
    rewrites: bool = False  # the largest znodes keep changing, so that their readers cannot share them
    ensemble: bool = False
    last_resort: bool = False
    cut_off: bool = False  # the leader stops while the one client is reading


FIXED = {
    'slow-link': Mix([Group(1, 'slow', 75 * KB, 'r' * 200, 50 * KB, owns=True),
                      Group(1, 'slow', 600 * KB, watches=True, owns=True, tls=True),
                      Group(1, 'slow', 10 * KB, 'r' * 1500, 5 * KB, owns=True)], events=1600),
    'frozen-holder': Mix([Group(2, 'deaf', watches=True), Group(1, 'frozen', watches=True, owns=True)], events=2000),
    'dead-holders': Mix([Group(1, 'slow', 800 * KB, 'r' * 3000, 250 * KB, owns=True, tls=tls, end=end, end_s=1)
                         for end in ENDS for tls in (False, True)]),
    'event-burst': Mix([Group(400, watches=True)], path=SHORT, events=1000),
    'frozen-owner': Mix([Group(1, 'frozen', watches=True, owns=True)], events=7000, delay_s=TIMEOUT_S * 0.8),
    'steady-readers': Mix([Group(60, 'slow', 800 * KB, 'r' * 8, 900 * KB)]),
    'reads-between-writes': Mix([Group(100, load='wrrw', size=250 * KB)]),
    'write-burst': Mix([Group(1000, load='W' * 25, size=10 * KB)]),
    'tls-write-burst': Mix([Group(500, load='W' * 25, size=10 * KB, tls=True)]),
    'large-writes': Mix([Group(300, load='W', size=900 * KB)]),
    'cut-off-owner': Mix([Group(1, 'slow', 300 * KB, 'r' * 200, 50 * KB, owns=True)], ensemble=True, cut_off=True),
    'last-resort': Mix([Group(1, 'deaf', watches=True), Group(5, 'slow', 800 * KB, 'r' * 8, 900 * KB)], events=15000,
                       last_resort=True),
}


def random_group(chance):
    pace = chance.choice(['fast', 'fast', 'slow', 'slow', 'bursting', 'deaf', 'frozen'])
    size = chance.choice(list(SIZES))
    count = round(chance.choice([60, 60, 300 if size < 900 * KB else 100]) ** chance.random())
    pattern = chance.choice(['r', 'r', 'r', 'wrrw', 'wr', 'W', 'rrrW', ''])
    most = (30 if 'W' in pattern else 150) * MB // (size * count * max(len(pattern), 1))
    return Group(count, pace, round(10 * KB * 80 ** chance.random()) if pace == 'slow' else 0,
                 pattern * max(1, min(most, round(2000 ** chance.random()))), size,
                 watches=chance.random() < 0.4, owns=chance.random() < 0.5, tls=chance.random() < 0.3)


def random_ending_group(chance):
    """Its clients never read all replies, so they can send more requests than the server's queue holds."""
    group = random_group(chance)
    load = group.load if 'W' in group.load else chance.choice(['r', 'r', 'wr', 'w']) * chance.randint(0, 4000)
    return dataclasses.replace(group, count=min(group.count, 3), load=load, watches=False, end=chance.choice(ENDS),
                               end_s=chance.uniform(0, 3))


def random_mix(chance):
    """Events cannot wait, so their number leaves room below the last resort for one large value of each client."""
    while True:
        groups = [random_group(chance) for _ in range(chance.randint(1, 5))]
        room = 100 * MB - sum(group.count * group.size for group in groups if group.load)
        if room > 10 * MB:
            break
    watchers = max(1, sum(group.count for group in groups if group.watches))
    path = chance.choice([SHORT, LONG] if watchers * 30 * len(LONG) < room / 2 else [SHORT])
    most = min(4000, room // 2 // watchers // (len(path) + 32), 300000 // watchers)
    mix = Mix(groups, path, chance.randint(0, most), chance.choice([0, 0, 2, 5]), chance.random() < 0.4, chance.random() < 0.4)
    mix.groups += [random_ending_group(chance) for _ in range(chance.randint(0, 3))]
    return mix


def node(size, number):
    return b'/v%d-%d' % (size, number % SIZES[size])


def put(path, data=b''):
    return raw.sized(path) + raw.sized(data) + raw.ANY_VERSION


class Servers:
    """A standalone server, or an ensemble whose clients use a follower."""

    def __init__(self, program, directory, count):
        self.all = Ensemble(tempfile.mkdtemp(dir=directory), program, count, (
            f'tickTime={TICK_S * 1000}\ninitLimit=30\nsyncLimit=15\nmaxSessionTimeout=200000\nmaxClientCnxns=0\nforceSync=no\n'
            f'terrarium.bufferBytes={64 * MIB}\nsnapSizeLimitInKb=500000\nautopurge.purgeInterval=20s\n'
            'clientPortAddress=127.0.0.1\nsecureClientPortAddress=127.0.0.1\n4lw.commands.whitelist=srvr,dump\n'
            f'ssl.keyStore.location={directory}/server.pem\nssl.trustStore.location={directory}/ca.pem\nssl.clientAuth=none\n'))
        self.secure = dict(zip(self.all.servers, free_ports(count), strict=True))
        for server, port in self.secure.items():
            self.all.configure(server, f'secureClientPort={port}\n')

    def start(self):
        self.all.start(*self.all.servers)
        wait_until('the servers to serve', lambda: all(map(self.all.mode, self.all.servers)))
        self.leader, *others = sorted(self.all.servers, key=lambda server: self.all.mode(server) == 'follower')
        self.server = (others or [self.leader])[0]
        client = raw.connect(self.all.port(self.server))
        for path in b'/x', b'/w', SHORT, LONG:
            client.call(raw.CREATE, raw.create(path))
        for size, count in SIZES.items():
            for number in range(count):
                client.call(raw.CREATE, raw.create(node(size, number), bytes(size)))
        client.call(CLOSE_SESSION)
        client.close()

    def sessions(self):
        return {int(digits, 16) for digits in re.findall(r'0x(\w+)', word(self.all.port(self.leader), 'dump', PATIENCE_S))}

    def peak_mib(self):
        statuses = [Path(f'/proc/{process.pid}/status').read_text(encoding='ascii') for process in self.all.running.values()]
        return max(int(re.search(r'VmHWM:\s*(\d+)', status)[1]) for status in statuses) / 1024

    def last_resorts(self):
        return self.all.log(self.server).count('twice terrarium.bufferBytes')


class Run:
    """One mix. `slack_s` is added to every bound on real time."""

    def __init__(self, mix, servers, slack_s):
        self.mix, self.servers, self.slack_s = mix, servers, slack_s
        self.crowd = Crowd(TIMEOUT_S / 3)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        self.members, self.frozen = [], {}
        self.events, self.next_at = 0, 0

    def connect(self, name, group, extra_s=0):
        servers = self.servers
        port = servers.secure[servers.server] if group.tls else servers.all.port(servers.server)
        # A client that waits behind hundreds of writes gets no reply meanwhile, as with Apache.
        timeout_s = TIMEOUT_S * (10 if 'W' in group.load and group.count > 100 and group.pace != 'frozen' else 1)
        client = Client(name, port, timeout_s + extra_s, group.tls and self.tls, 0 if group.pace == 'fast' else 65536)
        if len(self.crowd.clients) % 40 == 39:
            self.settle()
        return self.crowd.add(client)

    def settle(self, what=lambda client: client.session and not client.pending):
        end = now() + PATIENCE_S
        self.crowd.run(lambda: now() > end or all(client.frozen or client.closed or what(client) for client in self.crowd.clients))
        if now() > end:
            raise Breach(f'{next(client.name for client in self.crowd.clients if not what(client))} did not get all its output')

    def prepare(self):
        # The writer waits behind all other writes, which take longer on a slow server. The default slack adds nothing.
        self.writer = self.connect('the writer', Group(1), 2 * max(0, self.slack_s - 1))
        self.witness = self.connect('the witness', Group(1))
        self.members = [(group, self.connect(f'a client of [{group}]', group))
                        for group in self.mix.groups for _ in range(group.count)]
        self.settle()
        for group, client in self.members:
            if group.owns:
                client.ask(raw.CREATE, raw.create(b'/lock%x' % client.session, flags=1))
            if group.watches:
                client.ask(ADD_WATCH, raw.sized(self.mix.path) + struct.pack('>i', 0))
        self.settle()

    def begin(self):
        writes = {size: put(b'/x', bytes(size)) for size in {group.size for group in self.mix.groups}}
        for index, (group, client) in enumerate(self.members):
            for number, letter in enumerate(group.load, index):
                if letter == 'r':
                    client.ask(raw.GET_DATA, raw.sized(node(group.size, number)) + b'\0')
                else:
                    client.ask(raw.SET_DATA, writes[group.size] if letter == 'W' else put(b'/x'))
        for group, client in self.members:
            client.write()
            client.rate = {'slow': group.rate, 'deaf': 0}.get(group.pace)
            client.rest_s = 1.5 if group.pace == 'bursting' else 0
            if group.pace == 'frozen':
                client.frozen = True
                self.await_expiry(group, client)
        self.ending = [(group, client) for group, client in self.members if group.end]
        self.began_at = now()

    def await_expiry(self, group, client):
        """Its requests are heartbeats until its socket is full, and may first wait for memory."""
        self.frozen[client] = now() + TIMEOUT_S * (1 + group.owns / 2 + bool(group.load) / 3) + 2 * TICK_S + self.slack_s

    def end_clients(self):
        for group, client in list(self.ending):
            if now() - self.began_at >= group.end_s:
                self.ending.remove((group, client))
                self.crowd.end(client, group.end)
                self.await_expiry(group, client)

    def fire(self, count):
        self.writer.ask(raw.MULTI, raw.multi(raw.SET_DATA, [put(self.mix.path)] * count))
        self.events += count

    def each_tick(self):
        self.end_clients()
        left = self.mix.events - self.events
        while left > 0 and now() - self.began_at >= self.mix.delay_s and len(self.writer.pending) < 8:
            self.fire(min(left, 1000, 800 * KB // len(self.mix.path)))
            left = self.mix.events - self.events
        if self.mix.rewrites and not self.writer.pending and now() - self.began_at < 3:
            self.writer.ask(raw.SET_DATA, put(node(900 * KB, self.writer.xid), bytes(900 * KB)))
        if not self.witness.pending:
            self.witness.ask(raw.GET_DATA, raw.sized(node(900 * KB if self.witness.xid % 8 == 0 else 5 * KB, 0)) + b'\0')
        if now() >= self.next_at:
            self.next_at = now() + 1
            self.fire(1)
            self.check_frozen()

    def check_frozen(self):
        asked_at = now()
        alive = self.servers.sessions() if self.frozen else ()
        self.frozen = {client: due_at for client, due_at in self.frozen.items() if client.session in alive}
        for client, due_at in self.frozen.items():
            if asked_at > due_at:
                raise Breach(f'{client.name} still has its session after {asked_at - self.began_at:.1f} s')

    def finish(self):
        """All that are not frozen read the rest at once."""
        for group, client in self.members:
            client.frozen = client.frozen or bool(group.end) or (self.mix.last_resort and group.pace == 'deaf')
            client.rate, client.rest_s, client.heard_at = None, 0, now()
        watchers = {client for group, client in self.members if group.watches}
        self.settle(lambda client: not client.pending and client.events == self.events * (client in watchers))
        self.crowd.tick()
        for client in self.crowd.clients:
            if not client.frozen:
                client.ask(CLOSE_SESSION)
                client.write()

    def cut_off(self):
        """Every byte restarts the timer of a lock holder, so it must see a reset before its session can expire."""
        (_, owner), = self.members
        leader = self.servers.all.running[self.servers.leader]
        self.crowd.run(lambda: now() > self.began_at + TIMEOUT_S / 2)
        self.writer.frozen = self.witness.frozen = owner.may_close = True
        leader.send_signal(signal.SIGSTOP)
        due_at = owner.sent_at + TIMEOUT_S + self.slack_s - 1
        try:
            self.crowd.run(lambda: owner.closed or now() > due_at)
        finally:
            leader.send_signal(signal.SIGCONT)
        if not owner.closed or not owner.pending:
            raise Breach(f'{owner.name} was not disconnected in time, while it was reading')

    def run(self):
        resorts = self.servers.last_resorts()
        slow = sum(group.count for group in self.mix.groups if group.pace != 'fast' or group.end)
        try:
            self.prepare()
            self.begin()
            if self.mix.cut_off:
                self.cut_off()
                return
            end = self.began_at + (TIMEOUT_S + 3 * TICK_S if slow else self.mix.delay_s + 1)
            self.crowd.run(lambda: now() > end and not self.frozen and self.events >= self.mix.events, self.each_tick)
            if len(self.members) == 1 and self.witness.slowest_s > self.slack_s:
                raise Breach(f'one client has delayed a read of another one for {self.witness.slowest_s:.1f} s')
            self.finish()
        finally:
            self.crowd.close()
        if (self.servers.last_resorts() > resorts) != self.mix.last_resort:
            raise Breach('the server has not used the last resort' if self.mix.last_resort else 'the server has used the last resort')


def mixes(options):
    yield from ((name, FIXED[name]) for name in options.mix)
    end, seed = now() + options.minutes * 60, options.seed
    while now() < end or seed < options.seed + options.random:
        yield f'seed {seed}', random_mix(random.Random(seed))
        seed += 1


def run_mix(name, mix, servers, options):
    for _ in range(3):
        began_at = now()
        try:
            Run(mix, servers, options.slack).run()
        except Stalled as stalled:
            print(f'{name}: repeated, because {stalled}', flush=True)
            continue
        print(f'{name}: {now() - began_at:.0f} s, peak {servers.peak_mib():.0f} MiB', flush=True)
        most_mib = LAST_RESORT_MIB if mix.last_resort else RESIDENT_MIB
        if servers.peak_mib() > most_mib and not options.any_memory:
            raise Breach(f'a server has used more than {most_mib} MiB')
        return
    raise Breach('the clients could not ping on time in three attempts, for the reasons above')


def run_all(options, directory):
    """Returns the first breach, or None."""
    started = {}
    with contextlib.ExitStack() as stack:
        for name, mix in mixes(options):
            kind = mix.ensemble, mix.last_resort
            if kind not in started:
                started[kind] = Servers(os.path.abspath(options.program), directory, 3 if mix.ensemble else 1)
                stack.enter_context(started[kind].all)
                started[kind].start()
            servers = started[kind]
            try:
                run_mix(name, mix, servers, options)
            except (Breach, OSError) as breach:
                print(*servers.all.log(servers.server).splitlines()[-8:], *map(str, mix.groups), sep='\n')
                return f'{name}: {breach}'
    return None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('program')
    parser.add_argument('--mix', nargs='*', choices=FIXED, default=list(FIXED), help='the fixed mixes to run first (default: all)')
    parser.add_argument('--seed', type=int, default=1, help='of the first random mix')
    parser.add_argument('--random', type=int, default=0, help='the number of random mixes')
    parser.add_argument('--minutes', type=float, default=0, help='run random mixes for this long')
    parser.add_argument('--slack', type=float, default=1, help='seconds that a busy machine may add to each bound (default: 1)')
    parser.add_argument('--any-memory', action='store_true', help='do not check the memory, for builds with sanitizers')
    options = parser.parse_args()
    raw.allow_many_sockets()
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run([ROOT + '/tests/live/make_keys.sh', directory], check=True)
        os.environ['ASAN_OPTIONS'] = os.environ['UBSAN_OPTIONS'] = os.environ['TSAN_OPTIONS'] = f'log_path={directory}/report'
        failure = run_all(options, directory)
        for report in Path(directory).glob('report.*'):
            print(report.read_text(encoding='utf-8', errors='replace')[:6000])
            failure = 'a sanitizer has reported an error'
    print(f'FAILED: {failure}' if failure else 'ok')
    return 1 if failure else 0


sys.exit(main())
