"""Log corruption between two starts of a server must not lose an acknowledged write. usage: damaged.py [PROGRAM]

With the third of three servers down, the other two accept writes and are killed, and the first one's log is
corrupted. The first and third then start, and must not serve without the second. Once it is back, every server must
have all writes. A standalone server must refuse to start, and report the file and position.
"""
import glob
import logging
import os

from support.checks import Failure, cannot_run, run, wait_until
from support.launcher import Ensemble

try:
    from kazoo.client import KazooClient
    from kazoo.handlers.threading import KazooTimeoutError
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)  # of every connection that it tries
except ImportError:
    cannot_run('the Python module kazoo')

WRITES = 200
SILENCE_S = 5


def flip_last_record(log):
    """Flip one bit, 100 bytes before the last byte that is not zero."""
    with open(log, 'r+b') as file:
        place = len(file.read().rstrip(b'\0')) - 100
        file.seek(place)
        byte = file.read(1)[0]
        file.seek(place)
        file.write(bytes([byte ^ 1]))


def blank_middle(log):
    """Write 4 KiB of zeros, 30 kB before the end."""
    with open(log, 'r+b') as file:
        end = len(file.read().rstrip(b'\0'))
        file.seek(max(end - 30000, 5000))
        file.write(bytes(4096))


def cut_in_half(log):
    with open(log, 'r+b') as file:
        file.truncate(len(file.read().rstrip(b'\0')) // 2)


def remove(log):
    os.remove(log)


def connect(ensemble, *servers, patience_s=30):
    client = KazooClient(','.join(ensemble.host(server) for server in servers), timeout=10)
    client.start(timeout=patience_s)
    return client


def newest_log(ensemble, server):
    return max(glob.glob(ensemble.directory(server) + '/version-2/log.*'), key=lambda name: int(name.rsplit('.', 1)[1], 16))


def write(client):
    for i in range(WRITES):
        client.create(f'/n{i:03}', b'x' * 200)


def try_damage(ensemble, damage):
    ensemble.start(1, 2)
    client = connect(ensemble, 1, 2)
    write(client)
    ensemble.kill(1, 2)
    client.stop()
    damage(newest_log(ensemble, 1))
    ensemble.start(1, 3)
    try:
        connect(ensemble, 1, 3, patience_s=SILENCE_S).stop()
        raise Failure('a server without the last writes was elected')
    except KazooTimeoutError:
        pass
    ensemble.start(2)
    for server in ensemble.servers:
        client = connect(ensemble, server)
        client.sync('/')
        wait_until(f'all writes at server {server}', lambda c=client: len(c.get_children('/')) == WRITES + 1)
        client.stop()
    if 'log.' not in ensemble.log(1):
        raise Failure('server 1 does not say what is damaged')


def try_alone(ensemble):
    ensemble.start(1)
    client = connect(ensemble, 1)
    write(client)
    ensemble.kill(1)
    client.stop()
    log = newest_log(ensemble, 1)
    cut_in_half(log)
    ensemble.start(1)
    code = ensemble.forget(1)
    said = ensemble.log(1)
    if code != 3 or f'{os.path.basename(log)}, offset ' not in said:
        raise Failure(f'a lone server with half a log ended with {code} and said: {said[-400:]}')


def main(program, directory):
    for damage in (flip_last_record, blank_middle, cut_in_half, remove):
        with Ensemble(f'{directory}/{damage.__name__}', program) as ensemble:
            try_damage(ensemble, damage)
        print(f'{damage.__name__}: all {WRITES} writes are there')
    with Ensemble(f'{directory}/alone', program, count=1) as ensemble:
        try_alone(ensemble)
    print('alone: refused, with file and offset')


run(main)
