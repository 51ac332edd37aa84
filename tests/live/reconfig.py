"""Reconfigures a running ensemble with kazoo. usage: reconfig.py PROGRAM

A fourth server joins three and becomes a voter. The leader is removed and stopped, and the others restart from the
files that they wrote.
"""
import base64
import hashlib
import os

from kazoo.client import KazooClient
from kazoo.exceptions import (BadArgumentsError, BadVersionError, MarshallingError, NewConfigNoQuorumError,
                              NoAuthError)

from support.checks import PATIENCE_S, run, wait_until
from support.launcher import QUICK, Ensemble, word

SECRET = 'super:test'


class Servers(Ensemble):
    """Four servers whose client ports are in their `server.N` lines. Each gets its zoo.cfg when it joins."""

    def __init__(self, directory, program):
        super().__init__(directory, program, 4)

    def line(self, server, role='participant'):
        return f'{self.member(server)}:{role};{self.host(server)}'

    def join(self, server, lines):
        digest = base64.b64encode(hashlib.sha1(SECRET.encode()).digest()).decode()
        os.mkdir(self.directory(server) + '/data')  # apart from zoo.cfg, where the dynamic files must appear
        os.rename(self.directory(server) + '/myid', self.directory(server) + '/data/myid')
        os.remove(self.config(server))
        self.configure(server, f'# server {server}\n{QUICK}dataDir={self.directory(server)}/data\nreconfigEnabled=true\n'
                               f'4lw.commands.whitelist=*\nDigestAuthenticationProvider.superDigest=super:{digest}\n'
                               + '\n'.join(lines) + '\n')
        self.start(server)

    def stop_cleanly(self, server):
        assert self.stop(server) == 0, f'server {server} does not stop in order'

    def until(self, what, test):
        wait_until(what, lambda: test() or self.check_alive(*self.running))


def refused(error, zk, **request):
    request = {'joining': None, 'leaving': None, 'new_members': None, **request}
    try:
        zk.reconfig(**request)
    except error:
        return
    raise AssertionError(f'{request}: not refused with {error.__name__}')


def reconfig(zk, **request):
    data, _ = zk.reconfig(**{'joining': None, 'leaving': None, 'new_members': None, **request})
    return data.decode()


def members(text):
    return sorted(row for row in text.split('\n') if row.startswith('server.'))


def read_dynamic(servers, server):
    with open(servers.config(server)) as file:
        rows = file.read().split('\n')
    path = [row for row in rows if row.startswith('dynamicConfigFile=')][-1].split('=', 1)[1]
    assert f'# server {server}' in rows and not any(row.startswith('server.') for row in rows), rows
    with open(path) as file:
        return path, file.read()


def play(servers):
    line, mode, until = servers.line, servers.mode, servers.until
    for server in (1, 2, 3):
        servers.join(server, [line(i) for i in (1, 2, 3)])
    until('a leader', lambda: sorted(filter(None, map(mode, (1, 2, 3)))) == ['follower', 'follower', 'leader'])
    zk = KazooClient(','.join(map(servers.host, (1, 2, 3))), timeout=20)
    zk.start(PATIENCE_S)
    zk.create('/before', b'1')
    seen = []
    zk.get('/zookeeper/config', watch=lambda event: seen.append(event.type))

    refused(NoAuthError, zk, leaving='1')
    zk.add_auth('digest', SECRET)
    refused(BadVersionError, zk, leaving='1', from_config=7)
    refused(MarshallingError, zk, leaving='one')
    refused(BadArgumentsError, zk, leaving='1,2')
    refused(BadArgumentsError, zk, joining='server.4=127.0.0.1:1:2')
    refused(NewConfigNoQuorumError, zk, new_members=','.join([line(1), line(4), 'server.5=127.0.0.1:1:2;3']))

    text = reconfig(zk, joining=line(4, 'observer'))
    assert members(text) == [line(1), line(2), line(3), line(4, 'observer')], text
    until('the watch of the configuration', lambda: seen == ['CHANGED'])
    servers.join(4, [line(i) for i in (1, 2, 3)] + [line(4, 'observer')])
    until('server 4 observes', lambda: mode(4) == 'observer')
    version = int(text.rsplit('version=', 1)[1], 16)
    text = reconfig(zk, joining=line(4), from_config=version)
    assert line(4) in text
    until('server 4 follows', lambda: mode(4) == 'follower')

    old = next(i for i in (1, 2, 3) if mode(i) == 'leader')
    rest = [i for i in (1, 2, 3, 4) if i != old]
    zk.set_hosts(','.join(map(servers.host, rest)))
    text = reconfig(zk, leaving=str(old))
    assert members(text) == [line(i) for i in rest], text
    until('another leader', lambda: sorted(filter(None, map(mode, rest))) == ['follower', 'follower', 'leader'])
    servers.stop_cleanly(old)
    zk.retry(zk.exists, '/')  # the client may have been connected to that server
    zk.create('/after', b'2')

    for server in rest:
        servers.stop_cleanly(server)
        path, text = read_dynamic(servers, server)
        assert members(text) == [line(i) for i in rest] and 'version' not in text, text
        assert os.path.exists(servers.config(server) + '.bak')
        assert not os.path.exists(servers.config(server) + '.dynamic.next')
    servers.start(*rest)
    until('all serve again', lambda: all(mode(i) in ('leader', 'follower') for i in rest))
    assert zk.retry(zk.get, '/before')[0] == b'1' and zk.retry(zk.get, '/after')[0] == b'2'
    text = zk.retry(zk.get, '/zookeeper/config')[0].decode()
    assert members(text) == [line(i) for i in rest], text
    assert text.rsplit('version=', 1)[1] == path.rsplit('.', 1)[1], (text, path)
    assert 'server.%d' % old not in word(servers.port(rest[0]), 'conf')
    zk.stop()


def main(program, directory):
    with Servers(directory, program) as servers:
        play(servers)


run(main)
