"""A learner with a slow disk releases its clients, and serves again under load.

usage: slow_follower.py [PROGRAM [apache]]

Server 1 is the learner. With `apache`, the test also measures Apache's follower, and a Terrarium observer of
Apache's leader.
"""
import contextlib
import logging
import os
import re
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

from support.checks import check, expect, run, wait_until
from support.disks import build_library, slow_fsyncs_prefix, stalled
from support.launcher import Ensemble, apache_command, word

LIMIT_S = 3
LINES = ('tickTime=500\ninitLimit=60\nsyncLimit=6\n4lw.commands.whitelist=*\n'
         'terrarium.bufferBytes=1000000\njute.maxbuffer=70000\n')


class WithObserver(Ensemble):
    def member(self, server, address='127.0.0.1'):
        return super().member(server, address) + ':observer' * (server == 1)


def start(ensemble, top, apache=()):
    for group in (2, 3), (1,):
        for server in group:
            command = apache_command() if server in apache else [ensemble.program, 'server']
            ensemble.start(server, command=[*slow_fsyncs_prefix(top, 1000), *command, ensemble.config(server)])
        wait_until('the servers to serve', lambda: all(map(ensemble.mode, ensemble.running)))
    return 2 if ensemble.mode(2) == 'leader' else 3


@contextlib.contextmanager
def repeated(ensemble, server, action):
    """Calls action(client) 20 times a second with a client of `server`. Yields its changes of state."""
    client, over, changes = KazooClient(ensemble.host(server), timeout=10), threading.Event(), []

    def work():
        while not over.wait(0.05):
            with contextlib.suppress(KazooException):
                action(client)

    client.start(60)
    action(client)
    client.add_listener(changes.append)
    threading.Thread(target=work, daemon=True).start()
    try:
        yield changes
    finally:
        over.set()
        client.stop()


def write_time(client):
    client.set('/', str(time.monotonic()).encode().ljust(60000))


def write_burst(client):
    for _ in range(3):
        client.create_async('/n', bytes(60000), sequence=True)
    write_time(client)


def reads(ensemble, server, ages):
    def read_time(client):
        written_at = float(client.get('/')[0])
        ages.append(time.monotonic() - written_at)
    return repeated(ensemble, server, read_time)


def metric(ensemble, server, name):
    return int(re.search(rf'zk_{name}\t(\d+)', word(ensemble.port(server), 'mntr'))[1])


def one_slow_disk(ensemble, top, leader, counted):
    ages, looked = [], metric(ensemble, 1, 'looking_count')
    with repeated(ensemble, leader, write_time), reads(ensemble, 1, ages) as changes:
        with stalled(top, ensemble.directory(1)):
            wait_until('the client to be disconnected', lambda: changes)
            expect('the mode of the stale server', ensemble.mode(1), None)
            if counted:
                wait_until('the leader not to count it', lambda: metric(ensemble, leader, 'synced_followers') == 1)
            count = len(ages)
        wait_until('the client to read again', lambda: len(ages) > count)
        if counted:
            wait_until('the leader to count it again', lambda: metric(ensemble, leader, 'synced_followers') == 2)
    expect('the elections of the learner', metric(ensemble, 1, 'looking_count'), looked)
    check(LIMIT_S / 2 < max(ages) < 3 * LIMIT_S, f'the oldest read was {max(ages):.1f} s old')
    return max(ages)


def all_slow_disks(ensemble, top, leader):
    ages = []
    with repeated(ensemble, leader, write_burst):
        with reads(ensemble, 1, ages) as first, reads(ensemble, 5 - leader, ages) as second:
            with stalled(top, ensemble.work):
                time.sleep(2 * LIMIT_S)
            expect('the disconnections', first + second, [])


def with_apache(program, top):
    with WithObserver(top + '/observer', program, 3, LINES) as ensemble:
        age = one_slow_disk(ensemble, top, start(ensemble, top, apache=(2, 3)), counted=False)
        print(f"an observer of Apache's leader: the oldest read was {age:.1f} s old")
    with Ensemble(top + '/apache', program, 3, LINES) as ensemble:
        ages = []
        with repeated(ensemble, start(ensemble, top, apache=(1, 2, 3)), write_time), \
                reads(ensemble, 1, ages) as changes:
            with stalled(top, ensemble.directory(1)):
                time.sleep(4 * LIMIT_S)
            print(f"Apache's follower: the oldest read was {max(ages):.1f} s old, "
                  f"with {changes.count('SUSPENDED')} disconnections")


def main(program, directory):
    top = os.path.realpath(directory)
    logging.disable(logging.CRITICAL)
    build_library(top)
    with Ensemble(top + '/own', program, 3, LINES) as ensemble:
        leader = start(ensemble, top)
        print(f'a follower: the oldest read was {one_slow_disk(ensemble, top, leader, counted=True):.1f} s old')
        all_slow_disks(ensemble, top, leader)
    if sys.argv[2:] == ['apache']:
        with_apache(program, top)


run(main)
