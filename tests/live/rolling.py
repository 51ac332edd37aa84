"""Rolling migration from Apache to Terrarium and back, under client load. usage: rolling.py [PROGRAM [tls]]

Each server keeps its zoo.cfg and data directory; only the program changes. No acknowledged write may be lost, no
session may expire, and at the end every server must have the same tree. With `tls`, which needs Apache 3.10, clients and
servers use TLS, with separate stores and authorities for the two ends of a connection.
If TERRARIUM_RELEASE names the program of an earlier release, that takes the place of Apache's server.
"""
import logging
import os
import sys
import threading
import time

from help_tls import certify_ends, end_stores
from support.checks import PATIENCE_S, cannot_run, run, wait_until
from support.launcher import QUICK, Ensemble, apache_command, class_path
from support.ports import free_ports

try:
    from kazoo.client import KazooClient, KazooState
    from kazoo.exceptions import ConnectionLoss, NodeExistsError, OperationTimeoutError, SessionExpiredError
    from kazoo.handlers.threading import KazooTimeoutError
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)  # of every connection that it tries
except ImportError:
    cannot_run('the Python module kazoo')
RELEASE = os.environ.get('TERRARIUM_RELEASE')
if not RELEASE and class_path() is None:
    cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')

SERVERS = (1, 2, 3)
SECURE_PORTS = dict(zip(SERVERS, free_ports(3))) if sys.argv[2:] == ['tls'] else {}
lost_sessions = []


def enable_tls(ensemble):
    os.chdir(ensemble.work)
    certify_ends()
    for server, port in SECURE_PORTS.items():
        ensemble.configure(server, f'secureClientPort={port}\nsslQuorum=true\nssl.quorum.hostnameVerification=true\n'
                           + end_stores('ssl.') + end_stores('ssl.quorum.'))


def client(ensemble, *servers):
    if SECURE_PORTS:
        return KazooClient(hosts=','.join(f'127.0.0.1:{SECURE_PORTS[server]}' for server in servers), timeout=10,
                           use_ssl=True, ca='acceptors.crt', certfile='dialer.crt', keyfile='dialer.key')
    return KazooClient(hosts=','.join(map(ensemble.host, servers)), timeout=10)


def wait_served(ensemble, server):
    """Wait until it serves a client that knows only this server."""
    def serves():
        one = client(ensemble, server)
        try:
            one.start(timeout=5)
            one.get('/')
            return True
        except (KazooTimeoutError, ConnectionLoss, SessionExpiredError):
            return False
        finally:
            one.stop()
            one.close()
    wait_until(f'server {server} to serve', serves)


class Writer(threading.Thread):
    """Creates one node after the other, and remembers those that were acknowledged."""

    def __init__(self, ensemble):
        super().__init__(daemon=True)
        self.kept = []
        self.ending = threading.Event()
        self.zk = client(ensemble, *SERVERS)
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


def replace_all(ensemble, command, what, writer):
    """Replace each server only when the one before it serves, and writes continue."""
    for server in SERVERS:
        ensemble.stop(server)
        ensemble.start(server, command=command + [ensemble.config(server)])
        wait_served(ensemble, server)
        wait_until(f'writes with server {server} {what}', lambda goal=len(writer.kept) + 20: len(writer.kept) >= goal)
        print(f'server {server} is {what}; {len(writer.kept)} writes so far')


def compare_trees(ensemble, writer):
    """Each server must have the ephemeral node, every acknowledged node, and the same tree."""
    trees = []
    for server in SERVERS:
        one = client(ensemble, server)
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


def main(program, directory):
    ours, old = [program, 'server'], [RELEASE, 'server'] if RELEASE else apache_command()
    with Ensemble(directory, program, lines=QUICK + 'snapCount=200\n') as ensemble:
        if SECURE_PORTS:
            enable_tls(ensemble)
        for server in SERVERS:
            ensemble.start(server, command=old + [ensemble.config(server)])
        for server in SERVERS:
            wait_served(ensemble, server)
        writer = Writer(ensemble)
        writer.start()
        replace_all(ensemble, ours, 'ours now', writer)
        replace_all(ensemble, old, 'the old one again', writer)
        replace_all(ensemble, ours, 'ours for good', writer)
        writer.ending.set()
        writer.join(PATIENCE_S)
        compare_trees(ensemble, writer)
        writer.zk.stop()
    assert not lost_sessions, 'a session was lost'
    print(f'{len(writer.kept)} acknowledged writes are all there')


run(main)
