"""Runs one case of peers.py on Linux, and prints its result. usage: unshare -Urn on_linux.py CASE [SYSCTL=VALUE...]

The client is in this network namespace and the server in another one, at the other end of a veth pair.
"""
import signal
import subprocess
import sys
import time
from pathlib import Path

CASE = sys.argv[1]
PEERS = [sys.executable, '-IS', str(Path(__file__).with_name('peers.py')), CASE]
PIPES = {'stdin': subprocess.PIPE, 'stdout': subprocess.PIPE, 'text': True}


def ip(prefix, *lines):
    subprocess.run([*prefix, 'ip', '-batch', '-'], input='\n'.join(lines) + '\n', text=True, check=True)


def link(there, works):
    """Frames for a wrong hardware address vanish without any error, as in a partition."""
    ip([], f'neigh replace 10.9.0.1 dev near lladdr 02:00:00:00:00:{"01" if works else "ee"} nud permanent')
    ip(there, f'neigh replace 10.9.0.2 dev far lladdr 02:00:00:00:00:{"02" if works else "ee"} nud permanent')


def main(started):
    def start(*words):
        started.append(subprocess.Popen(words, **PIPES))
        return started[-1]

    holder = start('unshare', '-n', 'sh', '-c', 'echo; exec cat')
    holder.stdout.readline()
    there = ['nsenter', '-t', str(holder.pid), '-n']
    ip([], f'link add near address 02:00:00:00:00:02 type veth peer far address 02:00:00:00:00:01 netns {holder.pid}',
       'address add 10.9.0.2/24 dev near', 'link set near up')
    ip(there, 'address add 10.9.0.1/24 dev far', 'link set far up')
    link(there, True)
    for name, value in (word.split('=') for word in sys.argv[2:]):
        Path('/proc/sys/net/ipv4', name).write_text(value)
    server = start(*there, *PEERS, 'c1', '10.9.0.1')
    server.stdout.readline()
    time.sleep(1.1)  # Linux may notice the carrier of a new link only after a second
    client = start(*PEERS, 'c2', '10.9.0.1')
    while True:
        print(file=client.stdin, flush=True)
        line = client.stdout.readline()
        if not line.startswith('do '):
            return line
        fault = line.split()[1]
        if fault in ('cut', 'power', 'heal', 'boot'):
            link(there, fault in ('heal', 'boot'))
        if fault in ('kill', 'power'):
            server.kill()
            server.wait()
        if fault == 'start':
            server = start(*there, *PEERS, 'c1', '10.9.0.1')
        if fault in ('pause', 'resume'):
            server.send_signal(signal.SIGSTOP if fault == 'pause' else signal.SIGCONT)
            time.sleep(0.05)


processes = []
signal.signal(signal.SIGALRM, lambda *_: sys.exit('no result within a minute'))
signal.alarm(60)
try:
    print(main(processes), end='')
finally:
    for process in processes:
        process.kill()
