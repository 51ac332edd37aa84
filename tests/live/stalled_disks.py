"""A stalled directory delays only the requests that need it. usage: stalled_disks.py [PROGRAM]

clients/stall_disk.c blocks the server's writes below one path. A stall lasts until the test has its responses, so no
result depends on how fast the machine is.
"""
import contextlib
import glob
import logging
import os

from kazoo.client import KazooClient
from kazoo.handlers.threading import KazooTimeoutError

from support.checks import Failure, check, run, wait_until
from support.disks import build_library, stalled
from support.launcher import Ensemble

LIMITS = 'tickTime=2000\ninitLimit=30\nsyncLimit=30\n'
ANSWER_S = 20
MARK_BYTES = 65536  # above this, syncedZxid is started again


def answer(result, what):
    try:
        return result.get(timeout=ANSWER_S)
    except KazooTimeoutError:
        raise Failure('no response to ' + what) from None


def start(ensemble, top, *options):
    for server in ensemble.servers:
        ensemble.start(server, command=['env', f'LD_PRELOAD={top}/stall.so', f'STALL_CONTROL={top}/stall',
                                        f'STALL_SYNCS={top}/syncs', ensemble.program, 'server', *options,
                                        ensemble.config(server)])
    for server in ensemble.servers:
        wait_until('a server to serve', lambda server=server: ensemble.mode(server))


@contextlib.contextmanager
def session(ensemble, server):
    client = KazooClient(ensemble.host(server), timeout=40)
    client.start(60)
    yield client
    client.stop()


def last_mark(path):
    with open(path, encoding='ascii') as file:
        return int(file.read().split('\n')[-2].split()[0], 16)


def data_directory(program, top):
    """Snapshots become due and syncedZxid fills up during the stall. Both catch up afterwards."""
    with Ensemble(top + '/data', program, 1, LIMITS + 'snapCount=1000\nforceSync=no\n', apart=True) as ensemble:
        data = ensemble.directory(1) + '/version-2'
        start(ensemble, top)
        with session(ensemble, 1) as client:
            client.create('/x')
            for writes in (MARK_BYTES // 14, 10):  # the second stall finds the loop on the other thread
                with stalled(top, data):
                    for _ in range(writes):
                        stat = answer(client.set_async('/x', b'w'), 'a write while dataDir is stalled')
                    answer(client.get_async('/x'), 'a read while dataDir is stalled')
                    check(last_mark(data + '/syncedZxid') < stat.mzxid, 'dataDir was not stalled')
                wait_until('syncedZxid to catch up', lambda zxid=stat.mzxid: last_mark(data + '/syncedZxid') >= zxid)
            check(os.path.getsize(data + '/syncedZxid') < MARK_BYTES, 'syncedZxid was not started again')
            wait_until('a snapshot', lambda: len(glob.glob(data + '/snapshot.*[0-9a-f]')) > 1)
            with stalled(top, data):  # stop while the loop is on the second thread
                stat = answer(client.set_async('/x', b'last'), 'a write while dataDir is stalled')
        ensemble.running[1].terminate()
        check(ensemble.forget(1) == 0, 'the server did not stop cleanly')
        start(ensemble, top)
        with session(ensemble, 1) as client:
            check(client.get('/x') == (b'last', stat), 'a write was lost')


def log_directory(program, top, count):
    """Writes wait for the transaction log, and reads of other sessions do not. The stall includes dataDir."""
    with Ensemble(f'{top}/logs{count}', program, count, LIMITS) as ensemble, contextlib.ExitStack() as stack:
        start(ensemble, top)
        writer = stack.enter_context(session(ensemble, 1))
        readers = [stack.enter_context(session(ensemble, server)) for server in ensemble.servers]
        writer.create('/x', b'old')
        for reader in readers:
            reader.sync('/x')
        with stalled(top, ensemble.work):
            write = writer.set_async('/x', b'new')
            for _ in range(15):  # for longer than the second after which syncedZxid is updated
                check(not write.wait(0.1), 'a write was acknowledged without a log')
                for reader in readers:
                    check(answer(reader.get_async('/x'), 'a read while the disk is stalled')[0] == b'old', 'a dirty read')
        answer(write, 'a write after the stall')


def log_files(program, top):
    """The server's log and its audit log are on a stalled disk. No line is lost."""
    files = top + '/files'
    os.mkdir(files)
    lines = f'{LIMITS}snapCount=10\naudit.enable=true\nterrarium.auditFile={files}/audit\n'
    with Ensemble(top + '/lines', program, 1, lines) as ensemble:
        start(ensemble, top, '--log-file', files + '/log')
        with session(ensemble, 1) as client:
            size = os.path.getsize(files + '/log')
            with stalled(top, files):
                for i in range(50):
                    answer(client.create_async(f'/n{i}'), 'a write while the log file is stalled')
                wait_until('a snapshot', lambda: len(glob.glob(ensemble.directory(1) + '/version-2/snapshot.*[0-9a-f]')) > 2)
                check(os.path.getsize(files + '/log') == size, 'the log file was not stalled')
            wait_until('the lines about snapshots', lambda: os.path.getsize(files + '/log') > size)
        ensemble.stop(1)
        with open(files + '/audit', encoding='utf-8') as file:
            nodes = [field for field in file.read().split() if field.startswith('znode=')]
        check(nodes == [f'znode=/n{i}' for i in range(50)], f'audit lines are missing or out of order: {nodes}')


def new_directories(program, top):
    """A power loss must not remove a new directory together with the synced files in it."""
    with Ensemble(top + '/new', program, 1) as ensemble:
        with open(ensemble.config(1), 'a', encoding='ascii') as file:
            file.write(f'dataDir={top}/new/a/b\ndataLogDir={top}/new/c/d\n')
        start(ensemble, top)
    with open(top + '/syncs', encoding='utf-8') as file:
        synced = file.read().split('\n')
    for parent in ('', '/a', '/a/b', '/c', '/c/d'):
        check(f'{top}/new{parent}' in synced, f'{top}/new{parent} was not synced')


def main(program, directory):
    top = os.path.realpath(directory)
    logging.disable(logging.CRITICAL)
    build_library(top)
    new_directories(program, top)
    data_directory(program, top)
    log_directory(program, top, 1)
    log_directory(program, top, 3)
    log_files(program, top)
    print('ok')


if __name__ == '__main__':
    run(main)
