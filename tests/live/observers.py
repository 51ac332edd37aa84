"""Tests an observer whose observer master (a follower) crashes. usage: observers.py PROGRAM KINDS

KINDS, such as ooo/a, selects three voters and an observer: Terrarium (o) or Apache (a). On failure, it prints the
problem and the end of each server's log.
"""
import re
import sys

from kazoo.client import KazooClient

from support.checks import PATIENCE_S, run, wait_until
from support.launcher import QUICK, Ensemble, apache_command, try_word
from support.ports import free_ports

KINDS = sys.argv[2].replace('/', '')
SERVERS = range(1, 5)
OBSERVER = 4


def address(server):
    return f'127.0.0.{server}'  # one for each server, since the port of observer masters is the same for all


class Servers(Ensemble):
    def __init__(self, directory, program):
        super().__init__(directory, program, 4, f'{QUICK}4lw.commands.whitelist=*\nobserverMasterPort={free_ports(1)[0]}\n')
        for server in SERVERS:
            self.configure(server, f'clientPortAddress={address(server)}\n')
        self.configure(OBSERVER, 'peerType=observer\n')

    def member(self, server):
        return super().member(server, address(server)) + (':observer' if server == OBSERVER else ':participant')

    def launch(self, server):
        self.start(server, command=apache_command() + [self.config(server)] if KINDS[server - 1] == 'a' else None)

    def metric(self, server, name):
        """A value of mntr; None if there is no response, or no such line."""
        found = re.search(f'^{name}\t(.*)', try_word(self.port(server), 'mntr', address=address(server)), re.M)
        return found and found[1]


def client_of(servers, server):
    client = KazooClient(hosts=f'{address(server)}:{servers.port(server)}', timeout=20)
    client.start(timeout=PATIENCE_S)
    return client


def master(servers):
    """The follower that serves the observer; None: it is the leader, or none."""
    serving = servers.metric(OBSERVER, 'zk_observer_master_id')
    if serving is None or int(serving) < 1 or servers.metric(int(serving), 'zk_server_state') != 'follower':
        return None
    return int(serving)


def settle(servers):
    """If the observer connects before the followers serve observers, the leader serves it: let it connect again."""
    for _ in range(5):
        wait_until('the observer serves', lambda: servers.metric(OBSERVER, 'zk_server_state') == 'observer')
        if master(servers) is not None:
            return
        servers.kill(OBSERVER)
        servers.launch(OBSERVER)


def play(servers):
    settle(servers)
    client = client_of(servers, OBSERVER)
    client.create('/written', b'1', ephemeral=True)
    wait_until('a follower serves the observer', lambda: master(servers) is not None)
    first = master(servers)
    assert servers.metric(first, 'zk_synced_observers') == '1', f'{KINDS}: server {first} does not count its observer'
    for number in range(100):
        client.create(f'/node{number}', b'x')
    voter = next(s for s in SERVERS if s not in (OBSERVER, first))
    other = client_of(servers, voter)
    other.sync('/')
    assert other.get('/written')[0] == b'1'
    assert len(other.get_children('/')) == 102, f'{KINDS}: not all that was written through the observer is there'
    other.set('/node0', b'y')
    client.sync('/')
    assert client.get('/node0')[0] == b'y', f'{KINDS}: old data behind sync at the observer'

    servers.kill(first)
    wait_until('another follower, or the leader, serves the observer',
               lambda: servers.metric(OBSERVER, 'zk_server_state') == 'observer' and
               servers.metric(OBSERVER, 'zk_observer_master_id') != str(first))
    wait_until('its client is back', lambda: client.connected)
    client.retry(client.set, '/written', b'2')
    assert client.exists('/written').owner_session_id == client.client_id[0], f'{KINDS}: it has lost its session'
    client.stop()
    other.stop()


def main(program, directory):
    with Servers(directory, program) as servers:
        for server in SERVERS:
            servers.launch(server)
        play(servers)
    print(f'observers: voters {KINDS[:3]}, observer {KINDS[3:]}: served, and served again by another')


run(main)
