"""terrarium.logLevel selects the lines of the server's log. usage: log_level.py PROGRAM"""
import re
import subprocess

from support.checks import PATIENCE_S, check, expect, run, run_checks
from support.launcher import Server
from support.ports import free_ports

SECRET = 'kept-out-of-the-log'


def make(program, directory, *lines):
    port = free_ports(1)[0]
    return Server(program, f'{directory}/{port}', port, ['clientPortAddress=127.0.0.1', 'unknownKey=causes-a-warning', *lines])


def log_of(server):
    with server:
        check(server.starts(), 'the server does not start')
        subprocess.run([server.program, 'cli', '-server', f'127.0.0.1:{server.port}'], check=True, capture_output=True, text=True,
                       input=f'addauth digest user:{SECRET}\ncreate /audited {SECRET}\n', timeout=PATIENCE_S)
        server.stop()
    return server.log()


def check_levels(program, directory):
    for level, shown in ((None, {'INFO', 'WARN'}), ('DEBUG', {'DEBUG', 'INFO', 'WARN'}), ('INFO', {'INFO', 'WARN'}),
                         ('warn', {'WARN'}), ('ERROR', set())):
        log = log_of(make(program, directory, f'terrarium.logLevel={level}' if level else ''))
        expect(f'the levels with {level}', {line.split()[2] for line in log.splitlines()}, shown)
        check(SECRET not in log, f'the log has data or a password with {level}')


def check_exceptions(program, directory):
    server = make(program, directory, 'terrarium.logLevel=ERROR', 'audit.enable=true')
    server.command.append('--announce')
    log = log_of(server)
    check('/audited' in log, 'the level hides the audit log')
    expect("Apache's line for scripts", log.count('binding to port'), 1)


def check_errors(program, directory):
    for line, pattern in (('terrarium.logLevel=LOUD', 'terrarium.logLevel'), ('secureClientPort=1', ' ERROR .*ssl.keyStore.location')):
        with make(program, directory, 'terrarium.logLevel=ERROR', line) as server:
            check(not server.starts() and re.search(pattern, server.log()), f'no error for {line}')


def main(program, directory):
    run_checks((check_levels, check_exceptions, check_errors), program, directory)


run(main)
