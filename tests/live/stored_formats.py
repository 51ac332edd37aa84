"""The data of every format version opens whole: each znode has the data, ACL and stat that were stored.

usage: stored_formats.py [PROGRAM]
"""
import json
import logging
import shutil
import tarfile
from pathlib import Path

from support.checks import PATIENCE_S, ROOT, cannot_run, check, expect, run, wait_until
from support.launcher import QUICK, Ensemble

try:
    from kazoo.client import KazooClient
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
except ImportError:
    cannot_run('the Python module kazoo')

ARCHIVES = sorted(Path(ROOT, 'tests/vectors/formats').glob('*.tar.xz'))
# The TTL znode and the container must outlive the test, whatever the date.
SETTINGS = QUICK + 'extendedTypesEnabled=true\nznode.container.checkIntervalMs=2000000000\n'
RECORDED_BYTES = 60
MEMBERSHIP = '/zookeeper/config'  # it comes from today's zoo.cfg


def read_tree(zk, path='/'):
    """Yields each path with its row of tree.json."""
    data, stat = zk.get(path)
    acl = [[entry.perms, entry.id.scheme, entry.id.id] for entry in zk.get_acls(path)[0]]
    if path != MEMBERSHIP:
        check(data is None or len(data) <= RECORDED_BYTES or len(set(data)) == 1, f'the end of {path} has changed')
        yield path, [None if data is None else data[:RECORDED_BYTES].decode('latin-1'), None if data is None else len(data),
                     stat.czxid, stat.mzxid, stat.pzxid, stat.version, stat.cversion, stat.aversion, stat.ephemeralOwner,
                     stat.numChildren, stat.ctime, stat.mtime, acl]
    for child in zk.get_children(path):
        yield from read_tree(zk, path.rstrip('/') + '/' + child)


def compare(what, ensemble, server, stored):
    zk = KazooClient(ensemble.host(server), auth_data=[('digest', 'joe:secret')])
    zk.start(PATIENCE_S)
    found = dict(read_tree(zk))
    zk.stop()
    zk.close()
    expect(f'{what}: the paths', sorted(found), sorted(stored.keys() - {MEMBERSHIP}))
    for path, row in found.items():
        expect(f'{what}: {path}', row, stored[path])


def open_twice(program, unpacked, kind, count):
    """The second start reads what this release has added to the old files."""
    stored = json.loads((unpacked / 'tree.json').read_text())[kind]
    with Ensemble(f'{unpacked}/running-{kind}', program, count, SETTINGS) as ensemble:
        for server in ensemble.servers:
            shutil.copytree(unpacked / kind / str(server), ensemble.directory(server), dirs_exist_ok=True)
        for start in 'first', 'second':
            for server in ensemble.servers:
                ensemble.start(server)
            for server in ensemble.servers:
                wait_until(f'server {server} to serve', lambda server=server: ensemble.mode(server))
                compare(f'format {unpacked.name}, {kind}, server {server}, {start} start', ensemble, server, stored)
            for server in ensemble.servers:
                ensemble.stop(server)
    print(f'ok: format {unpacked.name}, {kind}: {len(stored)} znodes')


def main(program, directory):
    check(ARCHIVES, 'there is no stored data')
    for archive in ARCHIVES:
        unpacked = Path(directory, archive.name.partition('.')[0])
        with tarfile.open(archive) as tar:
            tar.extractall(unpacked)
        open_twice(program, unpacked, 'alone', 1)
        open_twice(program, unpacked, 'ensemble', 3)


run(main)
