#!/usr/bin/env python3
"""Tests the borders of rules that reject a run without a subject: each near miss must pass.

untested.py has the plain cases. usage: subjects.py PROGRAM [CHECK...]
"""
import os
import re
import subprocess
import sys
from pathlib import Path

from harness import HERE, PROGRAM, execute, main, printed, script, sim
from support.checks import ROOT, expect, expect_text

SEARCH = ('fuzz', '--plain', '--seeds', '1..2', '--jobs', '1', '--profile')


def codes(lines, *words):
    """Those of the open obligations. The exit code must agree."""
    Path('test.scn').write_text(lines + '\n')
    done = subprocess.run([PROGRAM, 'sim', *words, 'test.scn', '--json'], capture_output=True, text=True,
                          check=False)
    found = set(re.findall(r'"code":"([a-z-]+)"', done.stdout))
    expect(f'the exit code after {done.stderr}', done.returncode, 2 if found else 0)
    return found


def rivals():
    """Only c1 takes the lock."""
    Path('work.sh').write_text('echo up; [ $1 = c1 ] && echo acquired; exec sleep 99\n')
    programs = [word for name in ('app', 'other') for word in ('--program', f'{name}=sh work.sh {{name}}')]

    def result(second, by='', command=('run',)):
        return codes(f'cluster zookeeper voters=1\nclient c1 program=app\nclient c2 program={second}\n'
                     f'client c3 program=other\nalways expect exclusive "acquired" "released" {by}\n'
                     'finally expect printed c2 "up"\nrun 2s', *command, *programs)

    expect('a copy that waits', result('app'), set())
    expect('another program', result('other'), {'no-subject'})
    expect('a copy that does not count', result('app', 'by=c1'), {'no-subject'})
    expect('a search without a second holder', result('app', command=(*SEARCH, 'crash')), {'no-subject'})


def instant_holds():
    """Two workers take turns, and each sleeps once."""
    def result(turn):
        Path('work.sh').write_text(f'[ $1 = n1 ] || sleep 1; {turn}; exec sleep 99\n')
        return codes('cluster programs nodes=2\nalways expect exclusive "acquired" "released"\nrun 2s', 'run',
                     '--program', 'node=sh work.sh {name}')

    expect('while it holds the lock', result('echo acquired; sleep 0.1; echo released'), set())
    expect('afterwards', result('echo acquired; echo released; sleep 0.1'), {'no-subject'})


def store(flaws=''):
    if not Path('store').exists():
        execute('cc', '-static', '-w', '-o', 'store', HERE / 'untested_store.c')
    return f'FLAWS=,{flaws}, ./store'


def contacts():
    """The client always contacts n1."""
    def result(command, flaws='', mark=''):
        return codes(f'cluster programs nodes=2 service=kv recovery=2s {mark}\nworkload clients=1 every=200ms\nrun 3s',
                     *command, '--program', f'node={store(flaws)} server {{data}}',
                     '--program', f'client={store()} client')

    expect('a node that does nothing', result(['run']), {'one-node'})
    expect('a node that talks to its peer', result(['run'], 'greets'), set())
    expect('the same in a search', result([*SEARCH, 'crash'], 'greets'), {'one-node'})
    expect('a waiver', result([*SEARCH, 'crash'], mark='optional'), set())


def spared_servers():
    """n1 listens, and n2 does not."""
    os.makedirs('commands', exist_ok=True)
    Path('commands/parallel_driver_nap').write_text('#!/bin/sh\nsleep 0.3\n')
    Path('commands/parallel_driver_nap').chmod(0o755)

    def result(host, *command, line=''):
        return ('--program', f'n1={store()} server {{data}}', '--program', f'n2={store()} host', '--program',
                f'{host}.tests=commands', *command), f'cluster programs nodes=2 service=tests\n{line}\n'

    def is_spared(host, profile='crash', line=''):
        words, lines = result(host, line=line)
        return 'sheltered' in codes(lines + 'run 2s', *SEARCH, profile, *words)

    expect('a server', is_spared('n1'), True)
    expect('a workload', is_spared('n2'), False)
    expect('a profile without such faults', is_spared('n1', 'network'), False)
    expect('the choice of the file', is_spared('n1', line='tests host-faults=off'), False)
    for kind, is_warned in ('crash', True), ('pause', False):
        words, lines = result('n1', '--faults', kind, '--for', '1ms', '--window', '0s..1ms', '--jobs', '1')
        Path('test.scn').write_text(lines.replace('=tests', '=tests optional') + 'when formed\nat +1s\n')
        output = sim('explore', 'test.scn', *words, code=(0, 2, 3, 5))
        expect(f'sim explore with {kind}', 'host-faults=on' in output, is_warned)


def second_hold():
    """The client connects again whenever its connection has become silent."""
    command = script('''import socket, sys, threading, time
def echo(link):
    while link.send(link.recv(1)): pass
if sys.argv[1] == 'n1':
    listener = socket.create_server(('', 7000))
    while True: threading.Thread(target=echo, args=listener.accept()[:1]).start()
links = []
while not time.sleep(0.1):
    links.append(socket.create_connection(('n1', 7000), 1))
    try:
        while links[-1].send(b'x') and links[-1].recv(1): time.sleep(0.1)
    except socket.timeout:
        print('silent')''')
    Path('test.scn').write_text('cluster programs nodes=2\nat 1s hold n2 -> n1\nat 4s hold n2 -> n1\nrun 8s\n')
    output = sim('run', 'test.scn', '--program', f'node={command}', '--trace', 'messages')
    expect('the silent connections', printed(output), ['silent', 'silent'])


def real_files():
    """A Python guest does this at each start."""
    def run(statements, code):
        Path('guest.py').write_text(f'''import contextlib, os, sqlite3
from terrarium_sim import Node, main
class Mine(Node):
    def start(self):
        {statements}
main(Mine, guest="g", processes="n")''')
        Path('test.scn').write_text('cluster g nodes=1\nat 1s crash n1 power for 1s\nat +2s\n')
        return sim('run', 'test.scn', '--guest', f'{sys.executable} guest.py', code=code,
                   env=os.environ | {'PYTHONPATH': f'{ROOT}/sdk/python/src', 'PYTHONPYCACHEPREFIX': 'cache'})

    run('import colorsys; open("test.scn").read(); open("debug.log", "a").write("x"); sqlite3.connect(":memory:")', 0)
    for statements in ('open("state", "a+")', 'sqlite3.connect("state.db")',
                       'with contextlib.suppress(Exception): open("state").read()\n        open("state", "w")',
                       'open("state"); open("new", "w"); os.replace("new", "state")'):
        expect_text(statements, run(statements, 70), r'guest\.py:\d')


main([rivals, instant_holds, contacts, spared_servers, second_hold, real_files])
