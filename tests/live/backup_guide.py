"""Takes and restores backups as docs/operate/recover.md describes. usage: backup_guide.py [PROGRAM]"""
import json
import os
import shutil
import socket
import stat
import subprocess
import threading
from pathlib import Path

from help_admin import Admins
from support.checks import PATIENCE_S, cannot_run, check, expect, run, run_checks, wait_until
from support.launcher import STANDARD, Ensemble

LINES = STANDARD + 'forceSync=no\npreAllocSize=64\n'


def shell(ensemble, server, *words, code=0):
    return ensemble.ask('cli', '-server', ensemble.host(server), '-waitforconnection', *words, code=code)


def back_up(ensemble, server, directory):
    """The command finds the server by the variable of zkServer.sh and of the container."""
    done = subprocess.run([ensemble.program, 'backup', '--json', directory], capture_output=True, text=True, check=False,
                          env={**os.environ, 'ZOOCFGDIR': ensemble.directory(server)}, timeout=PATIENCE_S)
    check(done.returncode == 0, done.stderr)
    return json.loads(done.stdout)['file']


def restore(ensemble, admins, server, backup):
    """The HTTP status."""
    return subprocess.run(['curl', '-q', '--silent', '--noproxy', '*', '-H', f'@{ensemble.directory(server)}/admin-token',
                           '--data-binary', '@' + backup, '-o', os.devnull, '-w', '%{http_code}',
                           admins.host(server) + '/commands/restore'], capture_output=True, text=True, check=False).stdout


def copy_to(ensemble, backup):
    for server in ensemble.servers:
        folder = Path(ensemble.directory(server), 'version-2')
        if folder.exists():
            folder.rename(folder.with_name('moved-away'))
        folder.mkdir()
        shutil.copy(backup, folder)


def expect_backed_up_data(ensemble, admins):
    """Each server has the data of the backup, is a member of its own ensemble, and accepts writes."""
    admins.leader()
    for server in ensemble.servers:
        expect('the children of /', shell(ensemble, server, 'ls', '/').strip(), '[kept, zookeeper]')
        members = shell(ensemble, server, 'config')
        check(all(ensemble.member(other) in members for other in ensemble.servers), 'the members are ' + members)
        shell(ensemble, server, 'set', '/kept', 'again')


def check_standalone(program, directory):
    with Ensemble(directory + '/standalone', program, 1, LINES) as one:
        admins = Admins(one)
        one.start(1)
        shell(one, 1, 'create', '/kept', 'x' * 100000)
        backup = back_up(one, 1, directory + '/backups')
        expect('the files', os.listdir(directory + '/backups'), [os.path.basename(backup)])
        expect('its mode', stat.S_IMODE(os.stat(backup).st_mode), 0o600)
        shell(one, 1, 'create', '/later')
        expect('the restore', restore(one, admins, 1, backup), '200')
        expect('the children of /', shell(one, 1, 'ls', '/').strip(), '[kept, zookeeper]')


def check_ensembles(program, directory):
    lines = LINES + 'snapshot.compression.method=gz\nreconfigEnabled=true\n'
    with Ensemble(directory + '/first', program, lines=lines) as first:
        admins = Admins(first)
        first.start(*first.servers)
        admins.hand_over(admins.leader())  # a later epoch than that of a new ensemble
        leader = admins.leader()
        shell(first, leader, 'create', '/kept')
        backup = back_up(first, leader, directory + '/copies')
        shell(first, leader, 'create', '/later')
        expect('a restore in the same ensemble', restore(first, admins, leader, backup), '409')
        with Ensemble(directory + '/offline', program, lines=lines) as other:
            others = Admins(other)
            copy_to(other, backup)
            other.start(*other.servers)
            expect_backed_up_data(other, others)
        with Ensemble(directory + '/online', program, lines=lines) as other:
            others = Admins(other)
            other.start(*other.servers)
            others.leader()
            for server in other.servers:
                wait_until('the restore', lambda server=server: restore(other, others, server, backup) in ('200', '409'))
            expect_backed_up_data(other, others)
        expect('the first ensemble', shell(first, leader, 'ls', '/').strip(), '[kept, later, zookeeper]')
        first.stop(*first.servers)
        copy_to(first, backup)
        first.start(*first.servers)
        expect_backed_up_data(first, admins)


def check_failures_leave_no_file(program, directory):
    """The mock has no token of its own, and must not get that of the local server."""
    def respond(listener, response):
        with listener.accept()[0] as link:
            requests.append(link.recv(4096))
            link.sendall(response)

    requests = []
    local = Path(directory, 'local')
    local.mkdir()
    (local / 'zoo.cfg').write_text(f'dataDir={local}\n', encoding='utf-8')
    (local / 'admin-token').write_text('Authorization: Bearer SECRET\nTerrarium-Admin-Url: http://127.0.0.1:1/commands\n', encoding='ascii')
    for response in (b'HTTP/1.1 200 OK\r\nlast_zxid: 0x5\r\nsnapshot_size: 99999\r\n\r\nZKSN' + bytes(50000),
                     b'HTTP/1.1 200 OK\r\n\r\n<html>', b'HTTP/1.1 503 Busy\r\n\r\n{"error" : "busy"}', b''):
        with socket.create_server(('127.0.0.1', 0)) as listener:
            threading.Thread(target=respond, args=(listener, response), daemon=True).start()
            done = subprocess.run([program, 'backup', directory + '/failed', '127.0.0.1:%d' % listener.getsockname()[1]],
                                  env={**os.environ, 'ZOOCFGDIR': str(local)}, capture_output=True, timeout=PATIENCE_S, check=False)
        expect(f'after {response[:40]!r}', (done.returncode, os.listdir(directory + '/failed')), (1, []))
    expect('requests with the token', [b'SECRET' in request for request in requests], [False] * 4)


def main(program, directory):
    if shutil.which('curl') is None:
        cannot_run('curl', 'curl')
    run_checks([check_standalone, check_ensembles, check_failures_leave_no_file], program, directory)


run(main)
