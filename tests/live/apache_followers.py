"""Concurrent clients use every operation on Apache's servers under a Terrarium leader. usage: apache_followers.py [PROGRAM]

Two Apache followers and an Apache observer serve the clients. No fault is injected, so every request must get its expected
reply, in order, and a read after a sync must show every write that was acknowledged before the sync was sent.
The clients speak the protocol directly, because kazoo lacks many operations.
"""
import concurrent.futures
import itertools
import random
import socket
import struct
import time

from support.checks import PATIENCE_S, Failure, cannot_run, run, wait_until
from support.launcher import Ensemble, apache_command, class_path, compat
from support.raw_client import connect_request

LEADER, OBSERVER = 3, 4
APACHE = (1, 2, OBSERVER)
CLIENTS_PER_SERVER = 4
ROUNDS_MIN = 12
LOAD_S = 4
NO_NODE, BAD_VERSION, NODE_EXISTS, RECONFIG_DISABLED = -101, -103, -110, -123
EVENT_XID, PING_XID, AUTH_XID, SET_WATCHES_XID = -1, -2, -4, -8


def ints(*numbers):
    return struct.pack(f'>{len(numbers)}i', *numbers)


def text(value):
    return ints(len(value)) + value.encode()


OPEN_ACL = ints(1, 31) + text('world') + text('anyone')


def create(path, mode=0):
    return text(path) + text('data') + OPEN_ACL + ints(mode)


def multi(*operations):
    return b''.join(struct.pack('>i?i', kind, False, -1) + body for kind, body in operations) + struct.pack('>i?i', -1, True, -1)


def requests_of_a_round(top):
    """(name, type, body, expected error) for every operation, in an order in which each one finds what it needs."""
    node = top + '/node'
    return [
        ('create', 1, create(top), 0),
        ('create2', 15, create(node), 0),
        ('create of an existing node', 1, create(node), NODE_EXISTS),
        ('ephemeral create', 1, create(top + '/ephemeral-', 3), 0),
        ('createContainer', 19, create(top + '/container', 4), 0),
        ('createTTL', 21, create(top + '/ttl', 5) + struct.pack('>q', 60000), 0),
        ('exists', 3, text(node) + b'\1', 0),
        ('setData', 5, text(node) + text('new') + ints(0), 0),
        ('setData with an old version', 5, text(node) + text('newer') + ints(0), BAD_VERSION),
        ('getData', 4, text(node) + b'\1', 0),
        ('getChildren', 8, text(top) + b'\1', 0),
        ('getChildren2', 12, text(top) + b'\0', 0),
        ('setACL', 7, text(node) + OPEN_ACL + ints(0), 0),
        ('getACL', 6, text(node), 0),
        ('multi', 14, multi((13, text(node) + ints(1)), (1, create(top + '/multi')), (5, text(top) + text('') + ints(-1))), 0),
        ('failing multi', 14, multi((2, text(top + '/multi') + ints(-1)), (13, text(node) + ints(7))), 0),
        ('multiRead', 22, multi((4, text(node) + b'\0'), (8, text(top) + b'\0')), 0),
        ('addWatch', 106, text(top) + ints(1), 0),
        ('checkWatches', 17, text(node) + ints(2), 0),
        ('removeWatches', 18, text(node) + ints(2), 0),
        ('getEphemerals', 103, text(top), 0),
        ('getAllChildrenNumber', 104, text(top), 0),
        ('whoAmI', 107, b'', 0),
        ('reconfig', 16, ints(-1) + text('1') + ints(-1) + struct.pack('>q', -1), RECONFIG_DISABLED),
        ('delete', 2, text(top + '/multi') + ints(-1), 0),
        ('delete of a missing node', 2, text(top + '/multi') + ints(-1), NO_NODE),
    ]


SYNC = ('sync', 9, text('/'), 0)


class Session:
    """A session that can send several requests before it reads their replies."""

    def __init__(self, port):
        self.id = 0
        self.password = bytes(16)
        self.xids = itertools.count(1)
        self.connect(port)

    def connect(self, port):
        self.port = port
        self.socket = socket.create_connection(('127.0.0.1', port), PATIENCE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile('rb')
        self.send(connect_request(self.id, self.password, 40000) + b'\0')
        _, timeout, self.id, _, self.password = struct.unpack_from('>iiqi16s', self.receive('the connect request'))
        if timeout <= 0:
            raise Failure(f'port {port} reports the session as expired')

    def disconnect(self):
        self.input.close()
        self.socket.close()

    def send(self, frame):
        self.socket.sendall(ints(len(frame)) + frame)

    def receive(self, name):
        try:
            return self.input.read(struct.unpack('>i', self.input.read(4))[0])
        except (OSError, struct.error) as error:
            raise Failure(f'port {self.port} did not reply to {name}: {error!r}') from error

    def call(self, *requests, xid=None):
        """Send all requests, check the header of each reply, and return the body of the last one."""
        xids = [xid or next(self.xids) for _ in requests]
        for sent, (_, kind, body, _) in zip(xids, requests):
            self.send(ints(sent, kind) + body)
        for sent, (name, _, _, expected) in zip(xids, requests):
            while (reply := self.receive(name)).startswith(ints(EVENT_XID)):
                pass
            got, _, error = struct.unpack_from('>iqi', reply)
            if (got, error) != (sent, expected):
                raise Failure(f'port {self.port}, {name}: expected xid {sent} and error {expected}, got {got} and {error}')
        return reply[16:]


def version_of(reply):
    """The data version in a reply that ends with a stat."""
    return struct.unpack_from('>i', reply, len(reply) - 36)[0]


def work(number, ports, acknowledged):
    """One client. `acknowledged` collects the versions of /shared that any client has written."""
    chance = random.Random(number)
    session = Session(ports[number % len(ports)])
    end = time.monotonic() + LOAD_S
    done = 0
    while done < ROUNDS_MIN or time.monotonic() < end:
        requests = []
        for request in requests_of_a_round(f'/client-{number}-{done}'):
            requests += [request, SYNC] if chance.random() < 0.3 else [request]
        while requests:
            count = chance.choice((1, 2, 5, 20))
            session.call(*requests[:count])
            del requests[:count]
        acknowledged.append(version_of(session.call(('setData', 5, text('/shared') + text('') + ints(-1), 0))))
        session.call(('ping', 11, b'', 0), xid=PING_XID)
        least = max(acknowledged)
        if (seen := version_of(session.call(SYNC, ('getData', 4, text('/shared') + b'\0', 0)))) < least:
            raise Failure(f'port {session.port} shows version {seen} after a sync; {least} was acknowledged before')
        done += 1
        if done % 6 == 0:
            session.call(('closeSession', -11, b'', 0))
            session.disconnect()
            session = Session(session.port)
        elif done % 3 == 0:
            session.disconnect()
            session.connect(chance.choice(ports))
            session.call(('auth', 100, ints(0) + text('digest') + text('user:password'), 0), xid=AUTH_XID)
            session.call(('setWatches', 101, bytes(8) + ints(1) + text('/shared') + ints(0, 0), 0), xid=SET_WATCHES_XID)
    session.disconnect()
    return done


def start(ensemble):
    for server in ensemble.servers:
        with open(ensemble.config(server), 'r+', encoding='ascii') as file:
            lines = [line + ':observer' if line.startswith(f'server.{OBSERVER}=') else line for line in file.read().splitlines()]
            file.seek(0)
            file.write('\n'.join(lines + ['peerType=observer'] * (server == OBSERVER)) + '\n')
    ensemble.start(LEADER)
    # It has the larger id of the first two voters, so it wins the election.
    for wanted in ({1: 'follower', LEADER: 'leader'}, {2: 'follower', OBSERVER: 'observer'}):
        for server in set(wanted) & set(APACHE):
            ensemble.start(server, command=apache_command() + [ensemble.config(server)])
        wait_until(f'the modes {wanted}', lambda modes=wanted: all(ensemble.mode(server) == modes[server] for server in modes))


def main(program, directory):
    lines = f'tickTime=2000\ninitLimit=15\nsyncLimit=15\nextendedTypesEnabled=true\n{compat()}\n'
    with Ensemble(directory, program, count=4, lines=lines) as ensemble:
        start(ensemble)
        at_leader = Session(ensemble.port(LEADER))
        at_leader.call(('create', 1, create('/shared'), 0))
        at_leader.disconnect()
        ports = [ensemble.port(server) for server in APACHE]
        count = CLIENTS_PER_SERVER * len(ports)
        acknowledged = []
        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            rounds = sum(pool.map(lambda number: work(number, ports, acknowledged), range(count)))
        if sorted(acknowledged) != list(range(1, rounds + 1)):
            raise Failure(f'{rounds} writes of /shared did not get the versions 1 to {rounds}')
        print(f'{count} clients completed {rounds} rounds of every operation')


if class_path() is None:
    cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')
run(main)
