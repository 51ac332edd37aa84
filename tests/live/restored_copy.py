"""A plain copy of running servers starts after `recover --accept-backup`, and not before.

usage: restored_copy.py [PROGRAM]

The files are copied in the order of their names, with a write after each, so syncedZxid is ahead of the logs.
"""
import contextlib
import json
import shutil
from pathlib import Path

from help_flow import raw
from support.checks import check, expect, expect_text, run, wait_until
from support.launcher import Ensemble

COMMAND = 'terrarium recover --accept-backup'


def start(ensemble):
    ensemble.start(*ensemble.servers)
    wait_until('all servers to serve', lambda: all(map(ensemble.mode, ensemble.servers)))


def folder(ensemble, server):
    return Path(ensemble.directory(server), 'version-2')


def write(ensemble, server, path, flags=0):
    """Creates a znode in a new session, and waits until this server has logged it."""
    mark = folder(ensemble, server) / 'syncedZxid'
    with contextlib.closing(raw.connect(ensemble.port(server))) as client:
        client.send(raw.CREATE, raw.create(path, flags=flags))
        zxid = int.from_bytes(client.frame()[4:12], 'big')
    wait_until('the fsync', lambda: f'\n{zxid:x} ' in mark.read_text())


def restore_hot_copy(ensemble):
    start(ensemble)
    write(ensemble, 1, b'/before')
    for server in ensemble.servers:
        copy = Path(ensemble.directory(server), 'copy')
        copy.mkdir()
        for file in sorted(folder(ensemble, server).iterdir()):
            write(ensemble, server, b'/during', flags=2)
            shutil.copy(file, copy)
    ensemble.ask('recover', '--accept-backup', ensemble.config(1), code=2)
    ensemble.kill(*ensemble.servers)
    for server in ensemble.servers:
        shutil.rmtree(folder(ensemble, server))
        Path(ensemble.directory(server), 'copy').rename(folder(ensemble, server))


def expect_refusal(ensemble):
    ensemble.start(*ensemble.servers)
    wait_until('each log to name the command',
               lambda: all(COMMAND in ensemble.log(server) for server in ensemble.servers))
    check(not any(map(ensemble.mode, ensemble.servers)), 'a server has guessed that its files are a backup')
    ensemble.kill(*ensemble.servers)
    # A member may still get the rest from a leader, so that is only a warning.
    report = ensemble.ask('server', '--check', ensemble.config(1), code=int(len(ensemble.servers) == 1))
    expect_text('--check', report, COMMAND)


def accept(ensemble, server):
    output = ensemble.ask('recover', '--accept-backup', '--json', ensemble.config(server), code=0)
    loss, done = map(json.loads, output.splitlines())
    expect('the sessions and writes after the copy of the log', loss['missing'], 4)
    expect('the files that are set aside', done['kept'], 0)
    check(COMMAND not in ensemble.ask('server', '--check', ensemble.config(server), code=0), '--check still complains')


def main(program, directory):
    for count in 1, 3:
        with Ensemble(f'{directory}/{count}', program, count) as ensemble:
            restore_hot_copy(ensemble)
            expect_refusal(ensemble)
            if count > 1:  # as if an election had happened after the first file was copied
                (folder(ensemble, 2) / 'acceptedEpoch').write_text('0')
            for server in ensemble.servers:
                accept(ensemble, server)
            start(ensemble)
            for server in ensemble.servers:
                with contextlib.closing(raw.connect(ensemble.port(server))) as client:
                    check(client.exists(b'/before'), f'server {server} has lost the data of the copy')
    print('ok')


run(main)
