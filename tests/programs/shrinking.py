#!/usr/bin/env python3
"""Tests that a finding in programs shrinks quickly, and is never lost. usage: shrinking.py PROGRAM [CHECK...]"""
import os
import re
import signal
import subprocess
import time
from pathlib import Path

from harness import PROGRAM, main, objects, script, sim
from support.checks import check, expect, expect_text

# n2 crashes at the start after the one at which its disk was full.
FRAGILE = ('[ -e $2/hurt ] && [ $1 = n2 ] && kill -SEGV $$\n'
           'echo x >>$2/log || { sleep 0.2; : >$2/hurt; }; echo ready; exec sleep 9999\n')
NODE = '--program', 'node=sh node.sh {name} {data}'
# n1 crashes when n2 has been out of reach for seven seconds in total.
IMPATIENT = '''
import os, socket, sys, time
listener, missed = socket.create_server(('', 7000)), 0
while sys.argv[1] != 'n1':
    listener.accept()
while missed < 70:
    try:
        socket.create_connection(('n2', 7000), timeout=0.1).close()
        time.sleep(0.1)
    except OSError:
        missed += 1
os.abort()
'''
CLUSTER = 'cluster programs nodes=2\n'


def lines_of(path):
    return re.findall(r'(?m)^[^#\n].*', Path(path).read_text())


def shrink(text, *words):
    """Returns the result, which must fail, and the number of runs."""
    Path('long.scn').write_text(text)
    runs = objects(sim('shrink', 'long.scn', '-o', 'short.scn', '--jobs', 1, '--json', *words))[0]['runs']
    sim('run', 'short.scn', *words, code=1)
    return '\n'.join(lines_of('short.scn')), runs


def episodes():
    """The damage is done in the first of many episodes, and needs the wait of a trigger without an action."""
    Path('node.sh').write_text(FRAGILE)
    text, runs = shrink(CLUSTER + 'at 1s full n2 for 150ms\n crash n2 for 100ms\non n2 as Victim prints "ready"\n'
                        + 'at +0s crash n1\nat +1ms start n1\n' * 12
                        + 'at +0s crash Victim\nat +1s start all\nrun 9s\n', *NODE)
    check(not re.search(r'(?m)n1|start|^on', text) and runs < 20, f'{runs} runs:\n{text}')


def renamed_nodes():
    """Only a node that has led fails at its restart. n1 leads first, and n2 much later."""
    Path('node.sh').write_text('[ -e $2/led ] && kill -SEGV $$\n'
                               '[ $1 = n1 ] || sleep 20; : >$2/led; echo leads; exec sleep 9999\n')
    text, _ = shrink('cluster programs nodes=2 leader="leads"\nat 1s\n' + 'at +2s skew all +1s for 1s\n' * 14
                     + 'at +2s crash n2 for 1s\nrun 40s\n', *NODE)
    expect_text('the short world', text, r'crash n1 .*\nrun +\ds')
    expect_text('its comment', Path('short.scn').read_text(), 'n2 is now n1')


def blamed_server():
    Path('node.sh').write_text(FRAGILE)
    noise = ''.join(f'at {1 + second}s crash n1 for {500 + second}ms\n' for second in range(12))
    text, runs = shrink(f'{CLUSTER}{noise}at 1s full n2 for 150ms\n crash n2 for 100ms\nat 20s crash n2 for 1ms\n'
                        'run 30s\n', *NODE)
    check('n1' not in text and runs < 8, f'{runs} runs:\n{text}')


def endless_outage():
    """In a world with twins, one endless partition replaces several, even if the failure then comes later."""
    text, _ = shrink('cluster programs nodes=3 tolerates=1 twins=apart\ntwin n3\n'
                     'at 500ms partition n1 | rest for 2500ms\nat 4s partition n1 | rest for 2500ms\n'
                     'at 7s partition n1 | rest for 3s\nat 30s heal\nrun 60s\n',
                     '--program', 'node=' + script(IMPATIENT))
    expect('the partitions', re.findall(r'partition.*', text), ['partition n1 | rest'])


def failed_start():
    Path('node.sh').write_text('[ -e $2/hurt ] && { echo "error: a hole in the log"; exit 1; }\n'
                               'while echo x >>$2/log; do sleep 0.9; done; sleep 1; : >$2/hurt; sync; sleep 9999\n')
    noise = ''.join(f'at {second}s crash n1 for {second}ms\n' for second in range(1, 9))
    text, runs = shrink(f'cluster programs nodes=1 watchdog=on recovery=2s\n{noise}at 9s\non all appends\n'
                        ' eio self for 1s\nat 13s crash n1 power for 1ms\nrun 30s\n', *NODE)
    check(len(text.splitlines()) == 5 and runs < 8, f'{runs} runs:\n{text}')


def checker():
    node = '--program', 'node=sh -c "sleep 0.5; echo wrong; exec sleep 999"'
    ending = 'at 60s heal\n start all\nat 61s end\nrun 99s\n'
    for faults, test, short in (('', '-lt 1', True), ('at 1s crash n1\n', '-lt 2', True), ('', '-gt 9', False)):
        Path('check.sh').write_text(f'[ $(grep -c wrong $1/output.log) {test} ] || {{ echo bad; exit 1; }}\n')
        text, _ = shrink(f'cluster programs nodes=1\n{faults}{ending}', *node, '--check', 'sh check.sh')
        seconds = objects(sim('run', 'short.scn', *node, '--check', 'true', '--json'))[0]['sim_seconds']
        expect(f'the run is short for {test}:\n{text}', seconds < 10, short)


def stop_search(number):
    """The checker hangs as soon as a smaller world has been saved."""
    Path('base.scn').write_text('cluster programs nodes=2 recovery=2s\nwarmup 0s\n')
    search = ['fuzz', 'base.scn', '--profile', 'crash', '--omit', 'episode', '--seeds', '2..2', '--program',
              'node=sleep 9999']
    whole = len(sim(*search, '--print').splitlines()) - 1
    folder = Path(f'found-{number}').resolve()
    Path('check.sh').write_text(f'lines=$(cat {folder}/*.scn | grep -vc "^#")\n'
                                f'if [ $lines -gt 0 ] && [ $lines -lt {whole} ]; then : >{folder}/hangs; fi\n'
                                f'while [ -e {folder}/hangs ]; do sleep 0.2; done; echo bad; exit 1\n')
    with open('output', 'w') as output:
        process = subprocess.Popen([PROGRAM, 'sim', *search, '--plain', '--jobs', '1', '--check', 'sh check.sh',
                                    '--save', folder], stdout=output, env={**os.environ, 'TMPDIR': os.getcwd()})
    while process.poll() is None and not (folder / 'hangs').exists():
        time.sleep(0.05)
    early = Path('output').read_text()
    process.send_signal(number)
    expect('the end of the search', process.wait(), -number)
    (folder / 'hangs').unlink()
    expect_text('the report before the end of the shrinking', early, r'at [\d.]+: .*bad')
    saved, = folder.glob('*.scn')
    check(len(lines_of(saved)) < whole, 'the smaller world was discarded')
    sim('run', saved, '--programs', saved.with_suffix('.programs'), '--check', 'sh -c "echo bad; exit 1"', code=1)


def killed():
    stop_search(signal.SIGKILL)


def interrupted():
    stop_search(signal.SIGINT)


def slow_world():
    """Such a world is described in full while it is still being shrunk."""
    def burn(rounds):
        return f'for ((a = 0; a < {rounds}; a++)); do for ((b = 0; b < 9999; b++)); do :; done; : >/dev/null; done'

    before = os.times().children_user
    subprocess.run(['bash', '-c', burn(20)], check=True)
    Path('slow.sh').write_text(f'{burn(int(20 * 8 / (os.times().children_user - before)))}; echo BUG; sleep 9999')
    Path('base.scn').write_text('cluster programs nodes=1\nwarmup 0s\nnever expect printed n1 "BUG"\n')
    with subprocess.Popen([PROGRAM, 'sim', 'fuzz', 'base.scn', '--profile', 'quiet', '--seeds', '2..2', '--plain',
                           '--program', 'node=bash slow.sh', '--save', 'slow'], stdout=subprocess.PIPE,
                          text=True) as process:
        early = ''
        while 'last output' not in early and (line := process.stdout.readline()):
            early += line
        process.send_signal(signal.SIGINT)
        expect_text('the rest of the report', early + '...\n' + process.stdout.read(),
                    r'(?s)last output.*\.\.\.\n.*shrinking was stopped')


def exact_programs():
    folder = Path('a {here} {id}} #\'"é').resolve()
    folder.mkdir()
    (folder / 'node.sh').write_text('cd $1; shift; printf "%s|" "$@" >words; cp /tmp/simulated-config/* .; echo BUG\n'
                                    'exec sleep 99\n')
    (folder / 'all').write_text('node = sh {here}/node.sh {data} {peers:{here}} {here}x\n')
    texts = [b'  a\nb\n', b'\na\n\n', b'a', b'a\r\n \n\t#\\ "\xff\n', b'{here}\n', b'a\n\n  b\n', b'']
    files = [word for i, text in enumerate(texts)
             for word in ('--program', f'node.file={{config}}/{i}\n{os.fsdecode(text)}')]
    shrink('cluster programs nodes=1\nnever expect printed n1 "BUG"\nrun 1s\n', '--programs', folder / 'all', *files)
    saved = Path('short.programs')
    saved.write_bytes(b'\xef\xbb\xbf' + saved.read_bytes().replace(b'\n', b'\r\n'))
    sim('run', 'short.scn', '--programs', saved, '--keep', 'kept', code=1)
    expect('the words', Path('kept/files/n1/words').read_text(), f'{folder}|{folder}x|')
    expect('the files', [Path(f'kept/files/n1/{i}').read_bytes() for i in range(len(texts))], texts)
    for value in 'true', '"true', '"true" x', r'"\x00"', r'"\q"', '"\\', r'"\x4':
        saved.write_text(f'node := {value}')
        expect_text(value, sim('run', 'short.scn', '--programs', saved, code=2), 'short.programs:1: expected a text')


main([episodes, renamed_nodes, blamed_server, endless_outage, failed_start, checker, killed, interrupted,
      slow_world, exact_programs])
