#!/usr/bin/env python3
"""Compares /proc, /sys, /dev and /run with those of Linux. usage: machine.py PROGRAM [CHECK...]"""
import glob
import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from harness import HERE, JAVA, PYTHON, execute, main, play, printed
from support.checks import check, expect

# These name the machine, so that only their existence is compared.
FREE_TEXT = ('cmdline', 'environ', 'maps', 'comm', 'version', 'osrelease', 'hostname', 'core_pattern', 'cgroup',
             'operstate', 'enabled')


def output_of(command):
    shutil.rmtree('kept', ignore_errors=True)
    play('on c1 starts\nwithin 30s expect c1 is down', command, '--keep', 'kept', '--strict')
    return Path('kept/output/c1.log').read_text()


def compare(command):
    real = execute(*shlex.split(command), tempfile.mkdtemp(dir='.'), stdin=subprocess.DEVNULL)
    expect(command, output_of(command + ' {data}').splitlines(), real.splitlines())


def shapes(path, text):
    """For each line, its key if it has one, and otherwise its number of fields."""
    if path.endswith('/mountinfo'):
        text = re.sub(r' (shared|master|propagate_from):\d+', '', text)
    keyed = path in ('/proc/stat', '/proc/vmstat')
    keys = (re.match(r'(\w+) ' if keyed else r'([A-Za-z][\w ]*)\t*:', line) for line in text.splitlines())
    return {key[1] if key else len(line.split()) for key, line in zip(keys, text.splitlines())}


def files():
    known = [path for pattern in ('/proc/*', '/proc/self/*', '/proc/net/*', '/proc/sys/*/*', '/sys/*/*', '/dev/*')
             for path in glob.glob(pattern) if not re.fullmatch(r'/proc/\d+|/dev/ptmx', path)]
    Path('paths.txt').write_text('\n'.join(known))
    outputs = [output_of(f'{PYTHON} -IS {HERE}/machine/walk.py') for _ in range(2)]
    check(outputs[0].startswith('{'), outputs[0])
    texts, again = (json.loads(output) for output in outputs)
    # The list of mappings has the device numbers of the host.
    expect('files that vary', [path for path in texts if texts[path] != again[path] and 'maps' not in path], [])
    lacking = []
    with socket.create_server(('127.0.0.1', 0)), socket.socket(type=socket.SOCK_DGRAM) as udp, socket.socketpair()[0]:
        udp.bind(('127.0.0.1', 0))
        for path, text in texts.items():
            pattern = re.sub(r'^/proc/\d+(/task/\d+)?', '/proc/self', path)
            real = glob.glob(re.sub(r'/\d+$', '/1', pattern.replace('sda', '*').replace('eth0', 'lo')))
            if not real:
                lacking.append(pattern)
            elif text.startswith('link '):
                check(os.path.islink(real[0]), f'{path} is no link on Linux')
            elif os.path.basename(path) not in FREE_TEXT:
                expect(f'lines of {path}', shapes(path, text) - shapes(path, Path(real[0]).read_text()), set())
    print(f'{len(texts)} files; this kernel lacks: {set(lacking) or "none"}')
    check(len(texts) > 100 and len(set(lacking)) < 8, 'too few files were compared')


def tools():
    compare(f'bash {HERE}/machine/tools.sh')
    compare(f'{PYTHON} {HERE}/machine/monitor.py')


def java():
    execute('javac', '-d', '.', HERE / 'machine/Machine.java')
    compare(f'{JAVA} Machine')


def run_folder():
    name = f'test-{os.getpid()}.pid'
    Path('start.sh').write_text(f'[ -e /run/{name} ] || echo empty; echo a >/var/run/{name}; cat /run/{name} -')
    expect('two starts', printed(play('at 1s restart c1\nrun 2s', 'sh start.sh')), ['empty', 'a'] * 2)
    check(not os.path.exists(f'/run/{name}'), 'the file has reached the host')


def aio_faults():
    execute('cc', '-o', 'journal', HERE / 'machine/journal.c')
    loss = 'at 1500ms crash c1 disk=lose-unsynced for 10ms\nrun 2s'
    cases = [('write', '', ['done', 'found nothing']),
             ('write', 'at 500ms full c1 for 1s', ['ENOSPC', 'found nothing'])]
    for how in 'dsync', 'fsync':
        cases += [(how, '', ['done', 'found kept']), (how, 'disk c1 sync=1s', ['found nothing']),
                  (how, 'at 500ms fail-fsync c1 for 900ms', ['EIO', 'found nothing']),
                  (how, 'at 500ms stuck c1 for 700ms', ['done', 'found kept'])]
    for how, fault, lines in cases:
        expect(f'{how} {fault}', printed(play(f'{fault}\n{loss}', f'./journal {{data}} {how}'))[1:],
               ['submitted', *lines])


main([files, tools, java, run_folder, aio_faults])
