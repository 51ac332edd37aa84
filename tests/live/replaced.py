"""The only copy of data must never be deleted. usage: replaced.py [PROGRAM]

A standalone server with data joins two empty servers (Terrarium or Apache) that start first. It must keep its files
and log that it did, and `terrarium recover` must restore the data on all three. Then one byte of a standalone
server's log is corrupted. `recover` must report what would be lost, and discard it only when told to continue.
"""
import json
import os
import subprocess

from support.checks import cannot_run, run, wait_until
from support.launcher import QUICK, Ensemble, apache_command, class_path
from support.ports import listens

LINES = QUICK + '4lw.commands.whitelist=*\n'


def wait_serving(ensemble, *servers):
    for server in servers:
        wait_until(f'server {server} serves', lambda server=server: ensemble.mode(server))


def start_alone(ensemble, server):
    """Run it as a standalone server with the same directory."""
    ensemble.start(server, command=[ensemble.program, 'server', '--set', 'admin.enableServer=false',
                                    '--set', 'dataLogDir=' + ensemble.log_directory(server),
                                    str(ensemble.port(server)), ensemble.directory(server)])


def ls(ensemble, server):
    return ensemble.ask('cli', '-server', ensemble.host(server), 'ls', '/')


def write(ensemble, server, count):
    lines = ''.join(f'create /precious{number} data{number}\n' for number in range(count))
    subprocess.run([ensemble.program, 'cli', '-server', ensemble.host(server)], input=lines, text=True, capture_output=True, timeout=60,
                   check=True)


def join_an_empty_ensemble(ensemble, others):
    """Server 3 ran alone, with data. The empty ones, started by `others`, are a quorum before it starts."""
    start_alone(ensemble, 3)
    wait_serving(ensemble, 3)
    write(ensemble, 3, 20)
    ensemble.stop(3)
    for server in (1, 2):
        ensemble.start(server, command=others and others + [ensemble.config(server)])
    wait_serving(ensemble, 1, 2)
    ensemble.start(3)
    wait_serving(ensemble, 3)
    assert 'precious' not in ls(ensemble, 3), 'it joined, so it has the tree of the others'
    for text in ('is about to be replaced', "version-2/replaced-1.* holds this server's previous data up to zxid"):
        assert text in ensemble.log(3), f'the log does not say: {text}'
    assert 'only uncommitted' not in ensemble.log(3), 'the log plays down a real loss'
    assert 'zk_replaced_history_count\t1\n' in ensemble.ask('word', 'mntr', ensemble.host(3))
    told = ensemble.ask('recover', ensemble.config(3), code=0)
    assert 'replaced-1: data up to zxid' in told and 'a running server is using them' in told, told
    ensemble.ask('recover', '--back', '1', ensemble.config(3), code=2)  # refused, since the server is running


def go_back(ensemble, others):
    """Give all three the data of server 3 again, in the way that `recover` has described."""
    ensemble.stop(1, 2, 3)
    if ensemble.apart:  # the logs are in another directory, and snapshots alone are not enough
        for option in ('--back', '--remove'):
            ensemble.ask('recover', option, '1', ensemble.directory(3), code=2)
    ensemble.ask('recover', '--back', '1', ensemble.config(3), code=0)
    for server in (1, 2):
        for directory in {ensemble.directory(server), ensemble.log_directory(server)}:
            os.rename(directory + '/version-2', directory + '/away')
    ensemble.start(3)
    wait_until('server 3 votes', lambda: listens(ensemble.election_port(3)))  # the empty ones are a quorum without it
    for server in (1, 2):
        ensemble.start(server, command=others and others + [ensemble.config(server)])
    wait_serving(ensemble, 1, 2, 3)
    for server in ensemble.servers:
        wait_until(f'server {server} has the data', lambda server=server: 'precious19' in ls(ensemble, server))
    ensemble.stop(1, 2, 3)
    assert 'replaced-2: ' in ensemble.ask('recover', ensemble.config(3), code=0), 'the other history is kept in turn'
    ensemble.ask('recover', '--remove', '2', ensemble.config(3), code=0)
    for directory in (ensemble.directory(3), ensemble.log_directory(3)):
        assert not [file for file in os.listdir(directory + '/version-2') if file.startswith('replaced-')]


def damage(ensemble, server, name):
    """Damage the record of /precious30."""
    with open(f'{ensemble.directory(server)}/version-2/{name}', 'r+b') as file:
        content = file.read()
        file.seek(content.index(b'data30'))
        file.write(b'X')


def check_cut(ensemble, server):
    wait_serving(ensemble, server)
    names = ls(ensemble, server)
    assert 'precious29' in names and 'precious30' not in names, names


def all_are_damaged(ensemble):
    """Every copy is damaged: an ensemble waits until an operator has decided, on every server."""
    ensemble.start(1, 2, 3)
    wait_serving(ensemble, 1, 2, 3)
    write(ensemble, 1, 50)
    wait_until('all have it', lambda: all('precious49' in ls(ensemble, server) for server in ensemble.servers))
    ensemble.stop(1, 2, 3)
    for server in ensemble.servers:
        damage(ensemble, server, 'log.100000001')
        ensemble.start(server)
    wait_until('all say what is damaged',
               lambda: all('from a leader that has all transactions' in ensemble.log(server) for server in ensemble.servers))
    ensemble.stop(1, 2, 3)
    for server in ensemble.servers:
        assert 'The log is intact up to zxid' in ensemble.ask('recover', ensemble.config(server), code=1)
        ensemble.ask('recover', '--go-on', ensemble.config(server), code=0)
        ensemble.start(server)
    for server in ensemble.servers:
        check_cut(ensemble, server)


def is_damaged(ensemble):
    data = ensemble.directory(1)
    ensemble.start(1)
    wait_serving(ensemble, 1)
    write(ensemble, 1, 50)
    ensemble.stop(1)
    damage(ensemble, 1, 'log.1')
    told = ensemble.ask('recover', data, code=1)
    assert 'log.1, offset ' in told and '/precious31' in told and '/precious29' not in told, told
    loss = json.loads(ensemble.ask('recover', '--json', data, code=1).splitlines()[-1])
    assert loss['missing'] == 1 and loss['readable'] >= 19, loss
    ensemble.start(1)
    assert ensemble.forget(1) == 3, 'a server does not start with it'
    ensemble.ask('recover', '--go-on', data, code=0)
    ensemble.start(1)
    check_cut(ensemble, 1)
    ensemble.stop(1)
    with open(data + '/version-2/replaced-1.log.1', 'rb') as file:
        assert b'data31' in file.read(), 'the damaged log is kept whole'
    os.truncate(data + '/version-2/snapshot.0', 100)
    assert 'Recovery would discard no transactions' in ensemble.ask('recover', data, code=1)
    ensemble.ask('recover', '--go-on', data, code=0)
    ensemble.start(1)
    check_cut(ensemble, 1)  # the log has everything


def main(program, directory):
    with Ensemble(directory + '/ours', program, lines=LINES, apart=True) as ensemble:
        join_an_empty_ensemble(ensemble, None)
        go_back(ensemble, None)
    print('replaced: the data of a lone server outlived an empty ensemble and came back')
    with Ensemble(directory + '/damaged', program, count=1) as ensemble:
        is_damaged(ensemble)
    print('replaced: a damaged log was given up from its damage on, and kept')
    with Ensemble(directory + '/all', program) as ensemble:
        all_are_damaged(ensemble)
    print('replaced: an ensemble without a whole copy went on when it was told to')
    if class_path() is None:
        cannot_run("Apache's server", 'default-jre-headless libzookeeper-java')
    with Ensemble(directory + '/apache', program, lines=LINES) as ensemble:
        join_an_empty_ensemble(ensemble, apache_command())
        go_back(ensemble, apache_command())
    print('replaced: ... and an empty ensemble of Apache')


run(main)
