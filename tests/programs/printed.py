#!/usr/bin/env python3
"""Runs the commands that Terrarium prints, and those that they print. usage: printed.py PROGRAM [CHECK...]"""
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

from harness import PROGRAM, main, objects
from support.checks import check, expect

DEPTH = 2
FAST = '--jobs 1 --plain'
FORGETS = "--guest paxos --with 'forget=value nodes=3'"
# A command follows a label, or is the whole line.
COMMAND = re.compile(r'(?m)^ *(?:([\w ]+): +)?(terrarium sim .*)$')
SERVER = '''#!/bin/sh
sleep 1
echo error: a bug
exit 1
'''
SILENT = '''#!/bin/sh
read line
reply='{"src":"n0","dest":"\\1","body":{"type":"init_ok","in_reply_to":\\2}}'
echo "$line" | sed -E 's/.*"src": ?"([^"]*)".*"msg_id": ?([0-9]+).*/'"$reply/"
exec sleep 999
'''


def commands_in(output):
    found = COMMAND.findall(output)
    for summary in objects(output):
        found += [('timeline', it['timeline']) for it in summary.get('findings', []) if it.get('timeline')]
    return found


def follow(command, code, labels, files=()):
    """`command` must exit with `code`, and so must the commands that it prints, which must include these labels."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'terrarium').symlink_to(PROGRAM)
        for name, text in dict(files).items():
            Path(folder, name).write_text(text)
            Path(folder, name).chmod(0o755)
        environment = os.environ | {'PATH': f'{folder}:{os.environ["PATH"]}', 'XDG_CACHE_HOME': folder}
        pending, seen, met = [(0, 'terrarium sim ' + command)], set(), set()
        for depth, line in pending:
            done = subprocess.run(line, shell=True, cwd=folder, env=environment, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, errors='replace', timeout=100)
            report = f'{command[:300]}\nleads to: {line[:300]}\n{done.stdout[-1500:]}'
            expect(report, done.returncode, 0 if '--print' in line.split() else code)
            check(not re.search(r'--[\w-]+: warning', done.stdout), report)
            output = done.stdout + ''.join(path.read_text() for path in Path(folder).glob('*.xml'))
            found = commands_in(output.replace('&apos;', "'").replace('&quot;', '"'))
            if 'add --stacks to this command' in output:
                found.append(('stacks', line + ' --stacks'))
            for label, printed in found:
                met.add(label)
                printed = printed.replace('BEHAVIOUR', 'none').replace('SEED', '1')
                # A pass leads to an ever longer search.
                if depth < (DEPTH if code else 1) and printed not in seen:
                    seen.add(printed)
                    pending.append((depth + 1, printed))
        check(set(labels.split(',')) <= met, f'{command[:300]}: expected the commands {labels}, found {met}')


def passed_searches():
    for options in ('--profile quiet --servers 1', '--profile crash --omit power --strict --shard 1/2',
                    '--guest paxos --profile disk --omit power,slow --known known --no-strict',
                    '--guest twophase --profile quiet --probes'):
        follow(f'fuzz {FAST} --seeds 1..2 {options}', 0, 'next', {'known': 'nothing\n'})
    follow('fuzz --jobs 1 --guest pbft --profile byzantine --faulty 1 --table 1 --seeds 1..1 --no-strict', 0,
           'next,The world of a cell')
    follow(f'fuzz {FAST} --profile quiet --seeds 1..2 --budget 1s --check ./slow', 0, 'go on,next',
           {'slow': '#!/bin/sh\nsleep 1\n'})
    follow(f'fuzz {FAST} --guest pbft --enumerate 0..0 --seeds 1..2 --no-strict', 0, 'next')


def failed_searches():
    for options, labels in (('', 'next,timeline'), ('--profile crash --omit power --strict --junit out.xml', 'again'),
                            ('--json', 'timeline'), ("--save 'my findings' --quiet", 'next,timeline')):
        follow(f'fuzz {FAST} {FORGETS} --seeds 1..500 --findings 1 {options}', 1, labels)
    follow(f'fuzz --jobs 1 {FORGETS} --profile byzantine --table 2 --seeds 1..20 --findings 1', 1, 'next,timeline')


def scenarios():
    failing = {"it's a.scn": 'cluster zookeeper voters=1\nwithin 1s expect present /never\n'}
    follow('run "it\'s a.scn" --seeds 3..4 --quiet', 1, 'again', failing)
    lines = 'cluster twophase nodes=3 %s\nat 100ms t1 run "pay" as w1\nwithin 50ms expect decided w1 commit all\n'
    payment = {'a b.scn': lines % 'forget=decision', 'safe.scn': lines % ''}
    follow('explore safe.scn --jobs 1 --faults crash --for 1ms --window 100ms..101ms --strict', 0, 'next', payment)
    for options, labels in ('', 'next'), ("--save 'my findings' --seed 2", 'next,again'):
        follow(f"explore 'a b.scn' --jobs 1 --faults power --for 1ms --findings 1 {options}", 1, labels, payment)


def programs():
    files = {'server': SERVER, 'a b.scn': 'cluster programs nodes=1\n', 'my programs': 'node = {here}/server\n'}
    search = f"fuzz 'a b.scn' {FAST} --seeds 1..1 --strict "
    long_words = ' '.join(f'--program n{i}="./server {"x" * 3000}"' for i in (1, 2))
    follow(search + '--program node=./server --omit power --program-memory 512', 1, 'next,timeline', files)
    follow(search + "--programs 'my programs' --profile quiet --save found --check true", 1,
           'next,timeline', files)
    follow(f'{search} {long_words} --with nodes=2 --profile quiet --save found', 1, 'next,timeline', files)
    follow(f'{search} --program node=./server --profile quiet --json >summary; terrarium sim fuzz --merge summary',
           1, 'next', files)
    saved = f'{search} --program node=./server --profile quiet --save found >log; '
    replay = 'terrarium sim run found --program node=./server --nearby 1..1'
    follow(saved + replay, 1, 'timeline', files)
    files['fixed'] = '#!/bin/sh\necho up\nexec sleep 999\n'
    follow(f"{saved} cp fixed server; sed -i '/fail in the same way/d' found/*.scn; {replay}", 0, 'more worlds', files)
    files['exits.scn'] = 'cluster programs nodes=1\nrun 2s\nalways expect program-exit\n'
    quoted = shlex.quote('node=sh -c "./server \'a b\'"')
    follow(f"shrink exits.scn --program {quoted} --out 'a c.scn'; terrarium sim run 'a c.scn' --program {quoted}",
           1, 'replay', files)


def stacks():
    files = {'idle': SILENT,
             'a.scn': 'cluster maelstrom workload=echo nodes=1 recovery=3s timeout=1s\n'
                      'workload clients=1 every=1s\nrun 20s\nalways expect responsive\n'}
    follow('run a.scn --program node=./idle', 1, 'stacks', files)
    follow('run a.scn --program node=./idle --seeds 1..2', 1, 'stacks,again', files)


main([passed_searches, failed_searches, scenarios, programs, stacks])
