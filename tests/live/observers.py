"""Tests an observer whose observer master (a follower) crashes. usage: observers.py PROGRAM WORK-DIRECTORY KINDS

KINDS, such as ooo/a, selects three voters and an observer: Terrarium (o) or Apache (a). On failure, it prints the
problem and the end of each server's log.
"""
import os
import socket
import subprocess
import sys
import time
import traceback

from kazoo.client import KazooClient

from help_live import BRIEF_JVM, PATIENCE_S, class_path
from help_ports import free_ports

PROGRAM, WORK, KINDS = sys.argv[1:4]
KINDS = KINDS.replace('/', '')
LOG_LINES = 8
APACHE = ['java', *BRIEF_JVM, '-Dzookeeper.admin.enableServer=false', '-cp', class_path(),
          'org.apache.zookeeper.server.quorum.QuorumPeerMain']


PORTS = free_ports(13)  # three a server, and the port of masters, which is the same everywhere
MASTER_PORT = PORTS[12]
SERVERS = range(1, 5)
OBSERVER = 4


def host(server):
    return f'127.0.0.{server}'  # one for each server, since the port of observer masters is the same for all


def port(server, which):
    return PORTS[(server - 1) * 3 + which]


def directory(server):
    return os.path.join(WORK, f's{server}')


def start(server):
    os.makedirs(directory(server), exist_ok=True)
    with open(os.path.join(directory(server), 'myid'), 'w') as file:
        file.write(f'{server}\n')
    config = os.path.join(directory(server), 'zoo.cfg')
    with open(config, 'w') as file:
        file.write(f'tickTime=500\ninitLimit=20\nsyncLimit=10\ndataDir={directory(server)}\n'
                   f'clientPort={port(server, 2)}\nclientPortAddress={host(server)}\nadmin.enableServer=false\n'
                   f'4lw.commands.whitelist=*\nobserverMasterPort={MASTER_PORT}\n')
        if server == OBSERVER:
            file.write('peerType=observer\n')
        for other in SERVERS:
            role = 'observer' if other == OBSERVER else 'participant'
            file.write(f'server.{other}={host(other)}:{port(other, 0)}:{port(other, 1)}:{role}\n')
    command = APACHE if KINDS[server - 1] == 'a' else [PROGRAM, 'server']
    with open(os.path.join(directory(server), 'log'), 'w') as log:
        return subprocess.Popen(command + [config], stdout=log, stderr=log)


def metric(server, name):
    """A value of mntr; None: there is no answer, or no such line."""
    try:
        with socket.create_connection((host(server), port(server, 2)), 5) as conn:
            conn.sendall(b'mntr')
            text = b''
            while part := conn.recv(65536):
                text += part
    except OSError:
        return None
    for line in text.decode().splitlines():
        if line.startswith(name + '\t'):
            return line.split('\t')[1]
    return None


def wait_for(what, condition):
    end = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < end, f'{KINDS}: {what}: not in {PATIENCE_S} s'
        time.sleep(0.1)


def client_of(server):
    client = KazooClient(hosts=f'{host(server)}:{port(server, 2)}', timeout=20)
    client.start(timeout=PATIENCE_S)
    return client


def master():
    """The follower that serves the observer; None: it is the leader, or none."""
    serving = metric(OBSERVER, 'zk_observer_master_id')
    if serving is None or int(serving) < 1 or metric(int(serving), 'zk_server_state') != 'follower':
        return None
    return int(serving)


def settle(running):
    """If the observer connects before the followers serve observers, the leader serves it: let it connect again."""
    for _ in range(5):
        wait_for('the observer serves', lambda: metric(OBSERVER, 'zk_server_state') == 'observer')
        if master() is not None:
            return
        running[OBSERVER].kill()
        running[OBSERVER].wait()
        running[OBSERVER] = start(OBSERVER)


def play(running):
    settle(running)
    client = client_of(OBSERVER)
    client.create('/written', b'1', ephemeral=True)
    wait_for('a follower serves the observer', lambda: master() is not None)
    first = master()
    assert metric(first, 'zk_synced_observers') == '1', f'{KINDS}: server {first} does not count its observer'
    for number in range(100):
        client.create(f'/node{number}', b'x')
    voter = next(s for s in SERVERS if s not in (OBSERVER, first))
    other = client_of(voter)
    other.sync('/')
    assert other.get('/written')[0] == b'1'
    assert len(other.get_children('/')) == 102, f'{KINDS}: not all that was written through the observer is there'
    other.set('/node0', b'y')
    client.sync('/')
    assert client.get('/node0')[0] == b'y', f'{KINDS}: old data behind sync at the observer'

    running[first].kill()
    running.pop(first).wait()
    wait_for('another follower, or the leader, serves the observer',
             lambda: metric(OBSERVER, 'zk_server_state') == 'observer' and
             metric(OBSERVER, 'zk_observer_master_id') != str(first))
    wait_for('its client is back', lambda: client.connected)
    client.retry(client.set, '/written', b'2')
    assert client.exists('/written').owner_session_id == client.client_id[0], f'{KINDS}: it has lost its session'
    client.stop()
    other.stop()


def print_logs():
    for server in SERVERS:
        with open(os.path.join(directory(server), 'log'), errors='replace') as log:
            for line in log.readlines()[-LOG_LINES:]:
                print(f's{server}: {line.rstrip()}', file=sys.stderr)


def main():
    running = {server: start(server) for server in SERVERS}
    try:
        play(running)
    except Exception:
        traceback.print_exc()
        print_logs()  # last, because the test runner shows the end of the output
        sys.exit(1)
    finally:
        for process in running.values():
            process.kill()
            process.wait()
    print(f'observers: voters {KINDS[:3]}, observer {KINDS[3:]}: served, and served again by another')


main()
