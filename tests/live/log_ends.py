"""However a transaction log ends, a record header of zeros follows its last record. usage: log_ends.py PROGRAM

Third-party backup tools stop at that header, and fail on a file that ends without it.
"""
import glob
import os
import resource
import struct
import subprocess
from pathlib import Path

from support.checks import PATIENCE_S, check, expect, run, run_checks, wait_until
from support.launcher import Server, word
from support.ports import free_ports

ZEROS = bytes(12)


def record_ends(log):
    """The offset after the file header and after each record, as such a tool finds them."""
    data, ends = Path(log).read_bytes(), [16]
    while (head := data[ends[-1]:ends[-1] + 12]) != ZEROS:
        check(len(head) == 12, f'{log} ends without zeros after offset {ends[-1]}')
        ends.append(ends[-1] + 13 + struct.unpack('>qi', head)[1])
    return ends


def logs(server):
    return sorted(glob.glob(server.data + '/version-2/log.*'), key=lambda log: int(log.rsplit('.', 1)[1], 16))


def count_records(server):
    return sum(len(record_ends(log)) - 1 for log in logs(server))


def standalone(program, directory, *lines):
    port = free_ports(1)[0]
    return Server(program, f'{directory}/{port}', port, ['clientPortAddress=127.0.0.1', *lines])


def ask(server, *arguments, text=None):
    return subprocess.run([server.program, *arguments], input=text, capture_output=True, text=True, timeout=PATIENCE_S, check=False)


def create(server, sizes):
    """Logs one transaction for each size, and two for the session."""
    check(server.starts(), 'the server does not start')
    done = ask(server, 'cli', '-server', f'127.0.0.1:{server.port}', text=''.join(f'create -s /n {"x" * size}\n' for size in sizes))
    expect('the exit code of the shell', done.returncode, 0)


def written(program, directory):
    """A stopped server with one log, and the ends of its records."""
    with standalone(program, directory) as server:
        create(server, [100] * 10)
        server.stop()
    return server, logs(server)[0], record_ends(logs(server)[0])


def restart(server):
    with server:
        check(server.starts(), 'the server does not start again')


def check_rolled_open_and_stopped(program, directory):
    with standalone(program, directory, 'snapCount=10') as server:
        create(server, [10] * 30)
        check(len(logs(server)) > 1, 'no log was closed')
        expect('records while the server runs', count_records(server), 32)
        server.stop()
    expect('records after a stop', count_records(server), 32)
    check(all(os.path.getsize(log) < 4096 for log in logs(server)), 'a closed log keeps its preallocation')


def end_of_long_record(program, directory, size):
    """Kills a server whose last record has `size` bytes of data. Returns the offset after that record."""
    with standalone(program, directory, 'preAllocSize=1') as server:
        check(server.starts(), 'the server does not start')
        with subprocess.Popen([program, 'cli', '-server', f'127.0.0.1:{server.port}'], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as client:
            print('create /n', 'x' * size, file=client.stdin, flush=True)
            wait_until('the write', lambda: 'Zxid: 0x2' in word(server.port, 'srvr'))
            server.kill()
            client.kill()
    return record_ends(logs(server)[0])[-1]


def check_killed_after_direct_write(program, directory):
    """Long records are written in whole blocks, and no preallocation follows them."""
    size = 80000 - end_of_long_record(program, directory, 80000) % 4096
    for short in (0, 5):
        expect('the rest of the last block', -end_of_long_record(program, directory, size - short) % 4096, short)


def check_torn_write(program, directory):
    server, log, ends = written(program, directory)
    with open(log, 'r+b') as file:
        file.seek(ends[-1])
        file.write(Path(log).read_bytes()[ends[1]:ends[1] + 40])
    restart(server)
    expect('the records after the truncation', record_ends(log), ends)


def check_zeros_lost(program, directory):
    """A power loss may keep a record without the zeros of the same write, and release 0.4 wrote none."""
    server, log, ends = written(program, directory)
    for kept in (0, 5, 12):
        os.truncate(log, ends[-1] + kept)
        restart(server)
        expect('the records after the restart', record_ends(log), ends)
    expect('the size of a log that had its zeros', os.path.getsize(log), ends[-1] + 12)


def check_full_disk(program, directory):
    with standalone(program, directory) as server:
        check(server.starts(), 'the server does not start')
        resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (100000, resource.RLIM_INFINITY))
        create(server, [100])
        with subprocess.Popen([program, 'cli', '-server', f'127.0.0.1:{server.port}', 'create', '/large', 'x' * 110000],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as client:
            wait_until('the failed write', lambda: ' ERROR ' in server.log())
            client.kill()
    check(count_records(server) >= 4, 'records are missing')


def check_tools(program, directory):
    server, log, ends = written(program, directory)
    ask(server, 'log-copy', '--until', '0x3', log, directory + '/copy')
    expect('the records of the copy', record_ends(directory + '/copy'), ends[:4])
    with open(log, 'r+b') as file:
        file.seek(ends[5] + 60)
        file.write(b'corrupt')
    done = ask(server, 'recover', '--go-on', server.data)
    expect(done.stdout + done.stderr, record_ends(log), ends[:6])
    restart(server)


def main(program, directory):
    run_checks((check_rolled_open_and_stopped, check_killed_after_direct_write, check_torn_write, check_zeros_lost,
                check_full_disk, check_tools), program, directory)


run(main)
