#!/usr/bin/env python3
"""Tests the scenario words and the options for unmodified programs. usage: words.py PROGRAM [CHECK...]"""
import json
import os
import re
from pathlib import Path

from harness import main, play, printed, script, sim
from support.checks import check, expect, expect_text

LOCK = 'always expect exclusive "locked" "unlocked"'


def echo(lines, code, *words):
    """Both clients print their input."""
    return play(lines + '\nrun 10s', 'cat', *words, code=code, clients=2)


def say(*steps):
    return '\n'.join(f'at {i + 1}s {step}' for i, step in enumerate(steps)) + '\n'


def exclusive():
    one, two = 'c1 input "locked"', 'c2 input "locked"'
    echo(say(one, 'c1 input "unlocked"', two) + LOCK, 0, '--strict')
    expect_text('two holders', echo(say(one, two) + LOCK, 1), 'two holders: c1 since 1s and c2 since 2s')
    echo(say(one, two, 'c1 input "unlocked"') + LOCK.replace('always', 'finally'), 1)
    echo(say(one, 'crash holder', two) + LOCK, 0, '--strict')
    echo(say(one, 'pause c1 for 2s', two) + LOCK, 1)
    echo(say(one, 'pause c1 for 2s', two, 'heal', 'c1 input "unlocked"') + LOCK + ' grace=1500ms', 0)
    echo(say(one, 'pause c1 for 2s', two, 'heal', 'c1 input "unlocked"') + LOCK + ' grace=500ms', 1)
    echo(say(one) + 'within 1s expect c1 is holding\n' + LOCK, 0)
    expect_text('a misspelt text', echo(say('c1 input "lokced"') + LOCK, 2, '--strict'), 'no program has printed')


def increasing():
    def tokens(first, second, code, option=''):
        return echo(say(f'c1 input "token{first}"', f'c2 input "a token{second} b"') +
                    f'always expect increasing "token" {option}', code)

    tokens(' 9', '=10', 0, 'strictly')
    tokens(' 0xf', ': 15', 0)
    tokens(' 15', ' 15', 1, 'strictly')
    expect_text('a decrease', tokens(' 10', ' 9', 1), 'c2 has printed 9 after c1 printed 10')
    expect_text('no number', tokens(' 1', ' x', 1), 'without a number')


def lines():
    echo(say('c1 input "an ERROR"') + 'never expect printed clients "ERROR"', 1)
    echo(say('c1 input "an ERROR"') + 'never expect printed c2 "ERROR"\nnever expect printed any "^ERROR"', 0)
    echo(say('c1 input "a"', 'c1 input "b"') + 'within 1s expect printed c1 "a"', 0)
    echo(say('c1 input "a"', 'c1 input "b"') + 'within 1s expect printed c1 "a" again', 1)
    echo(say('c1 input "stay"', 'c2 input "go on"') + 'on clients as P prints "go"\n  crash P\n'
         'finally expect c2 is down\nfinally expect printed c1 "stay"', 0, '--strict')
    output = echo(say(r'c1 input "<b>\x07\x1b[2J \xc3\xa9 \xff"'), 0, '--view', 'run.html', '--plot', 'run.svg')
    expect('control characters', printed(output), [r'<b>\x07 é \xff'])
    check('<b>\x07' not in Path('run.html').read_text(errors='replace'), 'the page has raw output')
    echo(say('c1 input "hello"'), 0, '--view', 'run.json')
    check('prints: hello' in json.dumps(json.loads(Path('run.json').read_text())), 'the recording lacks the output')
    expect_text('explain', sim('explain', 'test.scn'), 'standard input')


def exits():
    failing = script('import sys\nsys.stdin.readline()\nsys.exit("it is broken")')
    expect_text('an error', play('at 1s c1 input "a"\nrun 2s', failing, code=1),
                'program-exit.*exit code 1.*it is broken')
    play('at 1s crash s1\nat +1s c1 input "a"\nrun 3s', failing)
    play('at 1s c1 input "a"\nwithin 1s expect c1 is down', failing)
    expect_text('an abort', play('at 1ms crash s1\nrun 2s', script('import os, time\ntime.sleep(1)\nos.abort()'),
                                 code=1), 'program-exit.*signal 6')
    polite = script('import signal, sys\nsignal.signal(15, lambda *_: print("bye"))\nsignal.pause()')
    play('at 1s signal c1 TERM\nwithin 1s expect printed c1 "bye"\nwithin 1s expect c1 is down', polite, '--strict')
    play('at 1s signal c1\nrun 2s', 'cat', '--strict')


def mistakes():
    Path('text').write_text('')
    for lines, command, message in (
            ('', 'missing-program', 'no such program in PATH'),
            ('', './text', 'chmod'),
            ('', '', 'expected a command'),
            ('', 'cat | cat', 'without a shell'),
            ('', 'cat ' + 'a' * 5000, 'more than 4000 bytes'),
            ('at 1s c1 create /a', 'cat', 'line 3: "create" is not supported for c1'),
            ('at 1s starve c1', 'cat', '"starve" is not supported for c1'),
            ('at 1s signal s1', 'cat', '"signal" is not supported for s1'),
            ('client c2 program=app timeout=9s', 'cat', 'timeout= is an option of the built-in client'),
            ('client c2 program=other', 'cat', 'add --program other=')):
        expect_text(command or lines, play(lines + '\nrun 2s', command, code=2), message)
    for lines, option, message in (
            ('', 'other=cat', 'no line has program=other'),
            ('', 's2=binary', 'no ZooKeeper server s2'),
            ('', 'servers=cat', 'one of binary'),
            ('', 'servers=apache:.', r'zookeeper\*\.jar'),
            ('', 'cat', 'expected NAME=COMMAND'),
            ('at 1s s1 shed', 'servers=binary', 'no admin port'),
            ('finally expect voteless s1', 'servers=binary', '"voteless" is not supported'),
            ('on s1 notes slow-sync', 'servers=binary', '"slow-sync" is not supported')):
        expect_text(option, play(lines + '\nrun 2s', 'cat', '--program', option, code=2), message)
    Path('class.scn').write_text('cluster zookeeper voters=1 config="authProvider.1=Other"\nrun 1s\n')
    expect_text('a class', sim('run', 'class.scn', '--program', 'servers=apache', code=2), 'authProvider')


def bystander():
    """A shrunk finding runs with the same options, although it no longer needs one of the programs."""
    Path('two.scn').write_text('client c1 program=app\nclient c2 program=other\nnever expect printed c1 "x"\nrun 1s\n')
    programs = ('--program', 'app=echo x', '--program', 'other=cat')
    sim('shrink', 'two.scn', '-o', 'one.scn', *programs)
    check('program=other' not in Path('one.scn').read_text(), 'the bystander is still there')
    sim('run', 'one.scn', *programs, code=1)
    expect_text('a new name', sim('run', 'one.scn', *programs, '--program', 's9=binary', code=2), 's9 has no effect')


def depends():
    """A finding knows the other inputs from the host."""
    Path('app.sh').write_text('cat extra.conf conf/* 2>/dev/null; echo x\n')
    os.mkdir('conf')
    Path('x.scn').write_text('client c1 program=app\nnever expect printed c1 "x"\nrun 1s\n')
    app = ('--program', 'app=sh app.sh')
    sim('shrink', 'x.scn', '-o', 'saved.scn', *app)
    hidden = 'cpuid_fault' in Path('/proc/cpuinfo').read_text()
    expect('warnings', sim('run', 'saved.scn', *app, code=1).count('may differ'), 0 if hidden else 1)
    Path('extra.conf').touch()
    Path('conf/a').touch()
    with open('saved.depends', 'a') as file:
        file.write('rdrand visible\n')
    output = sim('run', 'saved.scn', *app, code=1, env={**os.environ, 'PATH': os.environ['PATH'] + ':/opt'})
    for change in ('another PATH', r'extra\.conf is new', 'conf has changed', 'could not hide RDRAND'):
        expect_text('changed inputs', output, 'may differ: .*' + change)


def findings():
    """A finding is shrunk and replays exactly. It knows the files that it depends on."""
    Path('app.sh').write_text('sleep 1; echo locked; cat\n')
    Path('checks.scn').write_text('\ufeff' + LOCK + ' # a comment\r\n')
    app = ('--program', 'app=sh app.sh')
    sim('fuzz', 'checks.scn', *app, '--seeds', '1..1', '--plain', '--save', 'found', code=1)
    [saved] = Path('found').glob('*.scn')
    output = sim('run', saved, *app, code=1)
    check(not re.search('may differ(?!.*RDRAND)', output), output)
    expect_text('the fingerprint', saved.read_text(), output.split()[-1])
    sim('twice', saved, *app, code=(0, 1))
    Path('app.sh').write_text('sleep 2; echo locked; cat\n')
    expect_text('a changed file', sim('run', saved, *app, code=1), r'may differ: app\.sh has changed')
    expect_text('no text', sim('fuzz', 'checks.scn', '--program', 'app=cat', '--seeds', '1..2', code=3), 'tested')


def explored():
    Path('test.scn').write_text('cluster zookeeper voters=1\nclient c1 program=app\nclient c2\n'
                                'at 1s c2 create /a as w1\nat +10ms c1 input "a"\nrun 2s\n')
    expect_text('explore', sim('explore', 'test.scn', '--program', 'app=cat', '--budget', '2s', code=(0, 3)), 'runs')


main([exclusive, increasing, lines, exits, mistakes, bystander, depends, findings, explored])
