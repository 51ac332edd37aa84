"""Reconfigures a running ensemble with kazoo. usage: reconfig.py PROGRAM WORK-DIRECTORY

A fourth server joins three and becomes a voter. The leader is removed and stopped, and the others restart from the
files that they wrote. On failure, it prints the problem and raises an assertion.
"""
import base64
import hashlib
import os
import socket
import subprocess
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import (BadArgumentsError, BadVersionError, MarshallingError, NewConfigNoQuorumError,
                              NoAuthError)

from help_live import PATIENCE_S
from help_ports import free_ports

PROGRAM, WORK = sys.argv[1:3]
SECRET = 'super:test'


PORTS = {i: free_ports(3) for i in range(1, 5)}


def line(server, role='participant'):
    quorum, election, client = PORTS[server]
    return f'server.{server}=127.0.0.1:{quorum}:{election}:{role};127.0.0.1:{client}'


def directory(server):
    return os.path.join(WORK, f's{server}')


def configure(server, lines):
    os.makedirs(os.path.join(directory(server), 'data'))
    with open(os.path.join(directory(server), 'data', 'myid'), 'w') as file:
        file.write(f'{server}\n')
    digest = base64.b64encode(hashlib.sha1(SECRET.encode()).digest()).decode()
    with open(os.path.join(directory(server), 'zoo.cfg'), 'w') as file:
        file.write(f'# server {server}\ntickTime=500\ninitLimit=20\nsyncLimit=10\n'
                   f'dataDir={directory(server)}/data\nreconfigEnabled=true\n4lw.commands.whitelist=*\n'
                   f'DigestAuthenticationProvider.superDigest=super:{digest}\n' + '\n'.join(lines) + '\n')


running = {}


def start(server):
    log = open(os.path.join(directory(server), 'log'), 'a')
    running[server] = subprocess.Popen([PROGRAM, 'server', os.path.join(directory(server), 'zoo.cfg')],
                                       stdout=log, stderr=log)
    log.close()


def stop(server):
    running[server].terminate()
    assert running.pop(server).wait(PATIENCE_S) == 0, f'server {server} does not stop in order'


def ask(server, word):
    try:
        with socket.create_connection(('127.0.0.1', PORTS[server][2]), 5) as conn:
            conn.sendall(word.encode())
            text = b''
            while part := conn.recv(65536):
                text += part
            return text.decode()
    except OSError:
        return ''


def mode(server):
    for row in ask(server, 'srvr').splitlines():
        if row.startswith('Mode: '):
            return row[6:]
    return None


def until(what, test):
    end = time.monotonic() + PATIENCE_S
    while not test():
        assert time.monotonic() < end, f'never: {what}'
        assert all(one.poll() is None for one in running.values()), 'a server has ended by itself'
        time.sleep(0.02)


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


def read_dynamic(server):
    with open(os.path.join(directory(server), 'zoo.cfg')) as file:
        rows = file.read().split('\n')
    path = [row for row in rows if row.startswith('dynamicConfigFile=')][-1].split('=', 1)[1]
    assert f'# server {server}' in rows and not any(row.startswith('server.') for row in rows), rows
    with open(path) as file:
        return path, file.read()


def run():
    for server in (1, 2, 3):
        configure(server, [line(i) for i in (1, 2, 3)])
        start(server)
    until('a leader', lambda: sorted(filter(None, map(mode, (1, 2, 3)))) == ['follower', 'follower', 'leader'])
    zk = KazooClient(','.join(f'127.0.0.1:{PORTS[i][2]}' for i in (1, 2, 3)), timeout=20)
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
    configure(4, [line(i) for i in (1, 2, 3)] + [line(4, 'observer')])
    start(4)
    until('server 4 observes', lambda: mode(4) == 'observer')
    version = int(text.rsplit('version=', 1)[1], 16)
    text = reconfig(zk, joining=line(4), from_config=version)
    assert line(4) in text
    until('server 4 follows', lambda: mode(4) == 'follower')

    old = next(i for i in (1, 2, 3) if mode(i) == 'leader')
    rest = [i for i in (1, 2, 3, 4) if i != old]
    zk.set_hosts(','.join(f'127.0.0.1:{PORTS[i][2]}' for i in rest))
    text = reconfig(zk, leaving=str(old))
    assert members(text) == [line(i) for i in rest], text
    until('another leader', lambda: sorted(filter(None, map(mode, rest))) == ['follower', 'follower', 'leader'])
    stop(old)
    zk.retry(zk.exists, '/')  # the client may have been connected to that server
    zk.create('/after', b'2')

    for server in rest:
        stop(server)
        path, text = read_dynamic(server)
        assert members(text) == [line(i) for i in rest] and 'version' not in text, text
        assert os.path.exists(os.path.join(directory(server), 'zoo.cfg.bak'))
        assert not os.path.exists(os.path.join(directory(server), 'zoo.cfg.dynamic.next'))
    for server in rest:
        start(server)
    until('all serve again', lambda: all(mode(i) in ('leader', 'follower') for i in rest))
    assert zk.retry(zk.get, '/before')[0] == b'1' and zk.retry(zk.get, '/after')[0] == b'2'
    text = zk.retry(zk.get, '/zookeeper/config')[0].decode()
    assert members(text) == [line(i) for i in rest], text
    assert text.rsplit('version=', 1)[1] == path.rsplit('.', 1)[1], (text, path)
    assert 'server.%d' % old not in ask(rest[0], 'conf')
    zk.stop()


try:
    run()
except BaseException:
    for server in (1, 2, 3, 4):
        path = os.path.join(directory(server), 'log')
        if os.path.exists(path):
            with open(path) as file:
                print(f'--- log of server {server}:\n' + ''.join(file.readlines()[-25:]))
    raise
finally:
    for server in list(running):
        running[server].kill()
        running[server].wait()
