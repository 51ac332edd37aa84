"""Tests that messages name the true cause when a thread cannot be created, or a read or write is short.

usage: causes.py [PROGRAM]

refuse.c injects the faults. The checks look for the C library's texts of errno values, not for Terrarium's wording.
"""
import errno
import os
import resource
import signal
import subprocess
from pathlib import Path

from support.checks import PATIENCE_S, ROOT, check, expect, run, run_checks, wait_until
from support.launcher import Server
from support.ports import free_ports

NO_THREAD = os.strerror(errno.EAGAIN)
FALSE_CAUSES = (os.strerror(0), os.strerror(errno.EXDEV), 'out of memory')


def preload(directory, *variables):
    return ['env', f'LD_PRELOAD={directory}/refuse.so', *variables]


def make_server(program, directory, name, *variables, lines=()):
    server = Server(program, f'{directory}/{name}', free_ports(1)[0], lines)
    server.command = [*preload(directory, *variables), *server.command]
    return server


def call(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, errors='replace', timeout=PATIENCE_S, check=False, **options)
    return done.returncode, done.stdout + done.stderr


def expect_cause(text, cause):
    check(cause in text and not any(false in text for false in FALSE_CAUSES), f'expected the cause {cause!r} in {text!r}')


def create(program, server, *paths):
    for path in paths:
        expect('create', call(program, 'cli', '-server', f'127.0.0.1:{server.port}', 'create', path)[0], 0)


def each_thread(program, directory, name, lines):
    """Refuses the first thread, then the second, and so on, until the server needs no more."""
    exits = 0
    for first in range(1, 100):
        with make_server(program, directory, f'{name}{first}', f'REFUSE_THREAD={first}', lines=lines) as server:
            if server.starts():
                create(program, server, '/a')
                expect('the exit code after SIGTERM', server.stop(), 0)
                if NO_THREAD not in server.log():
                    break
            else:
                expect('the exit code without a thread', server.process.returncode, 1)
                exits += 1
            expect_cause(server.log(), NO_THREAD)
    check(0 < exits < first - 1 < 98, f'{exits} of {first - 1} refusals ended the server; some threads are required, and some optional')


def threads(program, directory):
    each_thread(program, directory, 'plain', [])


def threads_for_tls(program, directory):
    pem = directory + '/keys.pem'
    expect('openssl', call('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj',
                           '/CN=localhost', '-keyout', pem, '-out', pem + '.crt')[0], 0)
    Path(pem).write_bytes(Path(pem).read_bytes() + Path(pem + '.crt').read_bytes())
    lines = [f'secureClientPort={free_ports(1)[0]}', f'ssl.keyStore.location={pem}', f'ssl.trustStore.location={pem}.crt']
    each_thread(program, directory, 'tls', lines)


def thread_for_names(program, directory):
    with make_server(program, directory, 'names', 'REFUSE_THREAD=3', lines=['clientPortAddress=localhost']) as server:
        wait_until('the server to exit', lambda: server.process.poll() is not None)
        expect_cause(server.log(), NO_THREAD)
        check('DNS' not in server.log(), 'DNS is blamed: ' + server.log())


def with_log(program, directory, name):
    with make_server(program, directory, name, lines=['preAllocSize=1']) as server:
        check(server.starts(), 'the server does not start')
        create(program, server, '/first', '/second')
        server.stop()
    return server


def short_reads_at_start(program, directory):
    with_log(program, directory, 'short')
    with make_server(program, directory, 'short', 'SHORT_FILE=log.1', 'SHORT_END=20') as server:
        check(not server.starts(), 'the server starts without the end of its log')
        expect_cause(server.log().splitlines()[-1], 'log.1')
    with make_server(program, directory, 'short', 'SHORT_FILE=log.1') as server:
        check(server.starts(), 'the server does not continue a short read')
        expect('the last znode', call(program, 'cli', '-server', f'127.0.0.1:{server.port}', 'get', '/second')[0], 0)


def limit_file_size():
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (30, 30))


def short_copies_in_recover(program, directory):
    data = with_log(program, directory, 'recover').data
    log = Path(data, 'version-2/log.1')
    log.write_bytes(log.read_bytes().replace(b'/second', b'/SECOND'))
    command = [program, 'recover', '--go-on', data]
    code, text = call(*preload(directory, 'SHORT_FILE=log.1', 'SHORT_END=20', 'SHORT_COPY=1'), *command)
    check(code != 0, 'recover passes with a short copy')
    expect_cause(text, 'log.1')


def short_write_of_history(program, directory):
    with make_server(program, directory, 'history') as server:
        check(server.starts(), 'the server does not start')
        text = call(program, 'bench', 'mixed', '--history', directory + '/history.json', '--hosts', f'127.0.0.1:{server.port}',
                    '--sessions', '1', '--seconds', '1', preexec_fn=limit_file_size)[1]
        expect_cause(text, os.strerror(errno.EFBIG))


def dynamic_file_is_no_text(program, directory):
    Path(directory, 'dynamic').write_bytes(b'\xff\xfes\0e')
    server = make_server(program, directory, 'dynamic-file', lines=[f'dynamicConfigFile={directory}/dynamic'])
    code, text = call(program, 'server', '--check', server.config)
    check(code != 0, 'the file is accepted')
    check(not any(os.strerror(number) in text for number in (0, *errno.errorcode)), 'no system call has failed: ' + text)


def main(program, directory):
    subprocess.run(['cc', '-shared', '-fPIC', '-o', directory + '/refuse.so', ROOT + '/tests/live/refuse.c'], check=True)
    run_checks([threads, threads_for_tls, thread_for_names, short_reads_at_start, short_copies_in_recover, short_write_of_history,
                dynamic_file_is_no_text], program, directory)


run(main)
