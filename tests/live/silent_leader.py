"""With syncLimit=30, Curator's owners keep their sessions when the leader freezes.

usage: silent_leader.py [PROGRAM [apache]]

The owners know all three servers, so some of them use the leader. With `apache`, the test also measures Apache.
"""
import logging
import os
import signal
import subprocess
import sys
import time

from stalled_disks import answer, session, start
from support.checks import ROOT, cannot_run, check, expect, run, wait_until
from support.disks import build_library, stalled
from support.launcher import BRIEF_JVM, JARS, Ensemble, apache_command, class_path

LINES = 'tickTime=2000\ninitLimit=10\nsyncLimit=30\nmaxClientCnxns=0\n'
OWNERS, TIMEOUTS_S, SAFE_S = 20, (6, 10, 14, 18, 30), 18
STALL_S = 20


def compile_owners(top):
    jars = [f'{JARS}/{name}.jar' for name in ('curator-framework', 'curator-client', 'guava')]
    if not class_path() or not all(map(os.path.exists, jars)):
        cannot_run('Curator', 'libcurator-recipes-java libzookeeper-java')
    path = ':'.join([top, *jars, class_path()])
    subprocess.run(['javac', '-nowarn', '-d', top, '-cp', path, ROOT + '/tests/live/clients/CuratorOwners.java'],
                   check=True)
    return ['java', *BRIEF_JVM, '-cp', path, 'CuratorOwners']


def stall_logs(ensemble, top):
    with session(ensemble, 1) as client:
        epoch = client.set('/', b'').mzxid >> 32
        with stalled(top, ensemble.work):
            write = client.set_async('/', b'')
            check(not write.wait(STALL_S), 'a write has ended during the stall')
        answer(write, 'the stalled write')
        expect('the epoch after a stall of all disks', client.set('/', b'').mzxid >> 32, epoch)


def freeze_leader(name, ensemble, owners):
    """Returns the number of lost sessions for each timeout."""
    leader, = (server for server in ensemble.servers if ensemble.mode(server) == 'leader')
    command = [*owners, ','.join(map(ensemble.host, ensemble.servers)), str(OWNERS), *map(str, TIMEOUTS_S)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          text=True) as java:
        try:
            expect('the owners', java.stdout.readline(), 'ready\n')
            ensemble.running[leader].send_signal(signal.SIGSTOP)
            frozen_at = time.monotonic()
            wait_until('another leader',
                       lambda: any(ensemble.mode(other) == 'leader' for other in ensemble.servers if other != leader))
            took = time.monotonic() - frozen_at
            time.sleep(max(TIMEOUTS_S) + 5)  # until every session without a client has expired
            lost = dict(map(int, line.split()) for line in java.communicate(timeout=60)[0].splitlines())
        finally:
            java.kill()
    print(f'{name}: the next leader came after {took:.1f} s; sessions lost of {OWNERS}:',
          ', '.join(f'{lost[timeout]} at {timeout} s' for timeout in TIMEOUTS_S), flush=True)
    return lost


def main(program, directory):
    top = os.path.realpath(directory)
    logging.disable(logging.CRITICAL)
    build_library(top)
    owners = compile_owners(top)
    with Ensemble(top + '/own', program, 3, LINES) as ensemble:
        start(ensemble, top)
        stall_logs(ensemble, top)
        lost = freeze_leader('Terrarium', ensemble, owners)
        check(not any(lost[timeout] for timeout in TIMEOUTS_S if timeout >= SAFE_S), 'owners have lost their sessions')
    if sys.argv[2:] == ['apache']:
        with Ensemble(top + '/apache', program, 3, LINES) as ensemble:
            for server in ensemble.servers:
                ensemble.start(server, command=[*apache_command(), ensemble.config(server)])
            wait_until('Apache to serve', lambda: all(map(ensemble.mode, ensemble.servers)))
            freeze_leader('Apache', ensemble, owners)


run(main)
