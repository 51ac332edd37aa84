"""Rolling migration from Apache to Terrarium and back, under client load. usage: rolling.py [PROGRAM]

Each server keeps its zoo.cfg and data directory; only the program changes. No acknowledged write may be lost, no
session may expire, and at the end every server must have the same tree.
"""
import logging
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

from help_live import BRIEF_JVM, PATIENCE_S, ROOT, cannot_run, class_path
from help_ports import free_ports

try:
    from kazoo.client import KazooClient, KazooState
    from kazoo.exceptions import ConnectionLoss, NodeExistsError, OperationTimeoutError, SessionExpiredError
    from kazoo.handlers.threading import KazooTimeoutError
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)  # of every connection that it tries
except ImportError:
    cannot_run('the Python module kazoo', 'python3-kazoo')
if class_path() is None:
    cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')

APACHE = ['java', *BRIEF_JVM, '-cp', class_path(), 'org.apache.zookeeper.server.quorum.QuorumPeerMain']
OURS = [os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else ROOT + '/build/terrarium'), 'server']
WORK = tempfile.mkdtemp()
SERVERS = (1, 2, 3)
PORTS = free_ports(9)
running = {}
lost_sessions = []


def directory(server):
    return os.path.join(WORK, f's{server}')


def client_port(server):
    return PORTS[server * 3 - 1]


def client(*servers):
    return KazooClient(hosts=','.join(f'127.0.0.1:{client_port(server)}' for server in servers), timeout=10)


def configure(server):
    os.makedirs(directory(server))
    with open(os.path.join(directory(server), 'myid'), 'w') as file:
        file.write(f'{server}\n')
    with open(os.path.join(directory(server), 'zoo.cfg'), 'w') as file:
        file.write(f'tickTime=500\ninitLimit=20\nsyncLimit=10\ndataDir={directory(server)}\n'
                   f'clientPort={client_port(server)}\nadmin.enableServer=false\nsnapCount=200\n')
        for other in SERVERS:
            file.write(f'server.{other}=127.0.0.1:{PORTS[other * 3 - 3]}:{PORTS[other * 3 - 2]}\n')


def start(server, command):
    with open(os.path.join(directory(server), 'log'), 'a') as log:
        running[server] = subprocess.Popen(command + [os.path.join(directory(server), 'zoo.cfg')], stdout=log, stderr=log)


def stop(server):
    running[server].send_signal(signal.SIGTERM)
    running[server].wait(PATIENCE_S)


def wait_for(server):
    """Wait until it serves a client that knows only this server."""
    end = time.monotonic() + PATIENCE_S
    while True:
        one = client(server)
        try:
            one.start(timeout=5)
            one.get('/')
            return
        except (KazooTimeoutError, ConnectionLoss, SessionExpiredError):
            assert time.monotonic() < end, f'server {server} does not serve after {PATIENCE_S} s'
        finally:
            one.stop()
            one.close()


class Writer(threading.Thread):
    """Creates one node after the other, and remembers those that were acknowledged."""

    def __init__(self):
        super().__init__(daemon=True)
        self.kept = []
        self.ending = threading.Event()
        self.zk = client(*SERVERS)
        self.zk.add_listener(lambda state: lost_sessions.append('writer') if state == KazooState.LOST and
                             not self.ending.is_set() else None)
        self.zk.start(timeout=PATIENCE_S)
        self.zk.ensure_path('/writes')
        self.zk.create('/alive', b'', ephemeral=True)

    def run(self):
        number = 0
        while not self.ending.is_set():
            number += 1
            try:
                self.zk.create(f'/writes/{number}', str(number).encode())
                self.kept.append(str(number))
            except NodeExistsError:
                pass
            except (ConnectionLoss, OperationTimeoutError):
                time.sleep(0.02)  # its outcome is unknown
            time.sleep(0.005)


def replace_all(command, what, writer):
    """Replace each server only when the one before it serves, and writes continue."""
    for server in SERVERS:
        stop(server)
        start(server, command)
        wait_for(server)
        before, end = len(writer.kept), time.monotonic() + PATIENCE_S
        while len(writer.kept) < before + 20:
            assert time.monotonic() < end, f'no writes with server {server} {what}'
            time.sleep(0.02)
        print(f'server {server} is {what}; {len(writer.kept)} writes so far')


def compare_trees(writer):
    """Each server must have the ephemeral node, every acknowledged node, and the same tree."""
    trees = []
    for server in SERVERS:
        one = client(server)
        one.start(timeout=PATIENCE_S)
        one.sync('/')
        names = set(one.get_children('/writes'))
        assert one.exists('/alive'), f'server {server} has lost the ephemeral node of a living session'
        missing = set(writer.kept) - names
        assert not missing, f'server {server} has lost acknowledged writes: {sorted(missing)[:5]}'
        trees.append({name: one.get(f'/writes/{name}') for name in list(names)[::17]} if server == 1 else names)
        if server > 1:
            for name, (data, stat) in trees[0].items():
                assert one.get(f'/writes/{name}') == (data, stat), f'server {server}: {name} is another node than at 1'
        one.stop()
        one.close()
    assert trees[1] == trees[2], 'the servers do not have the same nodes'


def main():
    for server in SERVERS:
        configure(server)
        start(server, APACHE)
    for server in SERVERS:
        wait_for(server)
    writer = Writer()
    writer.start()
    replace_all(OURS, 'ours now', writer)
    replace_all(APACHE, "Apache's again", writer)
    replace_all(OURS, 'ours for good', writer)
    writer.ending.set()
    writer.join(PATIENCE_S)
    compare_trees(writer)
    writer.zk.stop()
    assert not lost_sessions, 'a session was lost'
    print(f'{len(writer.kept)} acknowledged writes are all there')


try:
    main()
finally:
    for process in running.values():
        process.kill()
        process.wait()
    shutil.rmtree(WORK)
