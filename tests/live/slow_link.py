"""Lock holders with a timeout of 6 s pipeline 40 reads of 50 kB over a link of 600 kbit/s. usage: slow_link.py [PROGRAM]

With Terrarium, Apache's Java client must get every reply without a change of state. The C client and kazoo, which do not ping
meanwhile, must do no worse than with Apache's server. Each client reports its successful reads and its changes of state.
"""
import contextlib
import shutil
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from help_flow import raw
from support.checks import PATIENCE_S, ROOT, cannot_run, check, expect, run, wait_until
from support.launcher import BRIEF_JVM, Server, class_path, mode
from support.ports import free_ports

try:
    from kazoo.client import KazooClient
except ImportError:
    cannot_run('the Python module kazoo')

READS, SIZE, BYTES_PER_S = 40, 50000, 75000
CLIENTS = ROOT + '/tests/live/clients/'


def relay(source, sink, bytes_per_s):
    with contextlib.suppress(OSError):
        while data := source.recv(1500):
            sink.sendall(data)
            time.sleep(len(data) / bytes_per_s)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def slow_link(port):
    """The address of a proxy. Its small window leaves the backlog with the server."""
    listener = socket.create_server(('127.0.0.1', 0))

    def accept():
        while True:
            client, server = listener.accept()[0], socket.socket()
            server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
            server.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1448)  # so its send buffer is that of a real link
            server.connect(('127.0.0.1', port))
            for ends in (client, server), (server, client):
                threading.Thread(target=relay, args=(*ends, BYTES_PER_S), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return f'127.0.0.1:{listener.getsockname()[1]}'


def kazoo(host):
    client, changes = KazooClient(host, timeout=6), []
    client.start(PATIENCE_S)
    client.create('/kazoo', ephemeral=True)
    client.add_listener(changes.append)
    results = [client.get_async('/data') for _ in range(READS)]
    for result in results:
        result.wait(PATIENCE_S)
    time.sleep(1)
    found = sum(result.successful() for result in results), len(changes)
    client.stop()
    return found


def command(*words):
    return lambda host: tuple(map(int, subprocess.run([*words, host, str(READS)], capture_output=True, text=True,
                                                      timeout=PATIENCE_S, check=True).stdout.split()))


def main(program, directory):
    if class_path() is None or shutil.which('javac') is None:
        cannot_run("Apache's Java client or javac", 'default-jdk-headless libzookeeper-java')
    subprocess.run(['cc', '-DTHREADED', '-Wall', '-Wextra', CLIENTS + 'slow_link.c', '-o', directory + '/client', '-lzookeeper_mt',
                    '-pthread'], check=True)
    subprocess.run(['javac', '-d', directory, '-cp', class_path(), CLIENTS + 'SlowLink.java'], check=True)
    clients = {'Java': command('java', *BRIEF_JVM, '-cp', f'{directory}:{class_path()}', 'SlowLink'),
               'C': command(directory + '/client'), 'kazoo': kazoo}
    ports = dict(zip(('Terrarium', 'Apache'), free_ports(2), strict=True))
    with Server(program, directory + '/terrarium', ports['Terrarium']), Server(None, directory + '/apache', ports['Apache']):
        for port in ports.values():
            wait_until('the server to serve', lambda port=port: mode(port, 1))
            raw.connect(port).call(raw.CREATE, raw.create(b'/data', bytes(SIZE)))
        with ThreadPoolExecutor(6) as pool:
            runs = {(name, server): pool.submit(client, slow_link(port))
                    for name, client in clients.items() for server, port in ports.items()}
    found = {key: future.result() for key, future in runs.items()}
    for (name, server), (replies, changes) in found.items():
        print(f'{name} with {server}: {replies} of {READS} replies, {changes} changes of state')
    sys.stdout.flush()
    expect('the replies and changes of state of the Java client', found['Java', 'Terrarium'], (READS, 0))
    for name in clients:
        (replies, changes), (apache_replies, apache_changes) = found[name, 'Terrarium'], found[name, 'Apache']
        check(replies >= apache_replies and (changes == 0 or apache_changes > 0), f'{name} does worse than with Apache')


run(main)
