"""A plain copy of running servers starts after `recover --accept-backup`, and not before.

usage: restored_copy.py [PROGRAM]

The files are copied in the order of their names, with a write after each, so syncedZxid is ahead of the logs.
For copies that lack files, the exit codes of `recover` agree with the servers.
"""
import contextlib
import json
import shutil
import subprocess
from pathlib import Path

from help_flow import raw
from support.checks import Failure, check, expect, expect_text, run, wait_until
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


def contents(ensemble):
    return {file: file.read_bytes() for file in Path(ensemble.work).glob('**/version-2/*')}


def serves(ensemble):
    """Starts all servers. False if one exits, or logs an error instead of voting."""
    def refuses():
        return any(ensemble.running[server].poll() is not None or ' ERROR ' in ensemble.log(server)
                   for server in ensemble.servers)

    for server in ensemble.servers:
        Path(ensemble.directory(server), 'server.out').unlink(missing_ok=True)
    ensemble.start(*ensemble.servers)
    wait_until('the servers to serve or refuse', lambda: refuses() or all(map(ensemble.mode, ensemble.servers)))
    served = not refuses()
    ensemble.kill(*ensemble.servers)
    return served


# Rows of: servers, a line of zoo.cfg, files to remove, files to write, and the exit codes of `recover`
# without and with --accept-backup.
INCOMPLETE = [
    (3, '', ['log.*', 'snapshot.*'], {}, 1, 1),
    (3, '', ['log.*', 'snapshot.*', 'syncedZxid'], {}, 1, 1),
    (1, '', ['log.*', 'snapshot.*'], {}, 1, 1),
    (1, '', ['*'], {}, 0, 0),
    (1, 'db.autocreate=false', ['*'], {}, 1, 1),
    (1, 'db.autocreate=false', ['*'], {'../initialize': ''}, 0, 0),
    (1, 'snapshot.trust.empty=true', ['snapshot.*'], {}, 0, 0),
    (1, '', ['log.*'], {'acceptedEpoch': '5'}, 1, 0),
    (3, '', ['log.*'], {}, 1, 0),
    (3, '', [], {'acceptedEpoch': '0\n'}, 1, 0),
    (3, '', [], {'currentEpoch': ''}, 1, 0),
]


def check_incomplete(ensemble, line, removed, written, before, after):
    """The exit codes agree with the servers, and a command that fails changes nothing."""
    start(ensemble)
    for server in ensemble.servers:
        write(ensemble, server, b'/before', flags=2)
    ensemble.kill(*ensemble.servers)
    for server in ensemble.servers:
        ensemble.configure(server, line + '\n')
        for file in (file for pattern in removed for file in folder(ensemble, server).glob(pattern)):
            file.unlink()
        for name, text in written.items():
            (folder(ensemble, server) / name).write_text(text)
    files = contents(ensemble)
    for server in ensemble.servers:
        ensemble.ask('recover', ensemble.config(server), code=before)
        done = subprocess.run([ensemble.program, 'recover', '--accept-backup', ensemble.config(server)],
                              capture_output=True, text=True, check=False)
        expect(f'the exit code after {done.stdout}{done.stderr}', done.returncode, after)
        has_log = any(folder(ensemble, server).glob('log.*'))
        expect('the directory without a log is named', str(folder(ensemble, server)) in done.stderr, not has_log)
    changed = {file.name for file, _ in files.items() - contents(ensemble).items()}
    check(changed <= (set() if before == after else {'syncedZxid', *written}), f'these files were changed: {changed}')
    expect('the servers serve', serves(ensemble), after == 0)


def check_misplaced_log(ensemble):
    """A backup whose logs were restored to dataDir, although the server has a dataLogDir."""
    start(ensemble)
    write(ensemble, 1, b'/before')
    ensemble.kill(1)
    for log in list(Path(ensemble.log_directory(1), 'version-2').glob('log.*')):
        log.rename(folder(ensemble, 1) / log.name)
    files = contents(ensemble)
    ensemble.ask('recover', '--accept-backup', ensemble.config(1), code=1)
    check(contents(ensemble) == files, 'the files were changed')
    check(not serves(ensemble), 'the server ignores a log')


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
    with Ensemble(f'{directory}/apart', program, 1, apart=True) as ensemble:
        check_misplaced_log(ensemble)
    wrong = []
    for number, (count, *row) in enumerate(INCOMPLETE):
        with Ensemble(f'{directory}/incomplete{number}', program, count) as ensemble:
            try:
                check_incomplete(ensemble, *row)
            except (AssertionError, Failure) as failure:
                wrong.append(f'{count} servers, {row}: {failure}')
    check(not wrong, '\n'.join(wrong))
    print('ok')


run(main)
