#!/usr/bin/env python3
"""Tests that what a file or an option asks for counts only when it has happened (docs/understand/verdicts.md).

usage: obligations.py PROGRAM
"""
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from support.checks import ROOT, finish, verify, verify_run

PROGRAM = os.path.realpath(sys.argv[1])
START = 'cluster zookeeper voters=3; client c1 servers=s1; when leader ready as L; when connected c1; '
WRITE = 'at +0s c1 create /a as w1; within 5s expect w1 is acknowledged'

# The code of the open obligation, and lines in which the last one that ends with ! has it.
OPEN = [
    ('no-impact', 'at +1s eio s1 for 10ms !; at +1s'),
    ('no-impact', 'at +1s heal !; at +1s'),
    ('no-impact', 'at +1s repair s1 !; at +1s'),
    ('no-impact', 'at +100ms cut s1 <-> c1 !; at +1ms heal; at +1ms cut s1 <-> c1 for 50ms; ' + WRITE),
    ('no-impact', 'at +1s full s1 !; at +1ms repair s1; at +1ms full s1 for 1s; at +0s c1 create /a; at +1s'),
    ('no-impact', 'at +1s break c1 <-> s2 !; at +1s'),
    ('no-impact', 'link lose=1ppm !; fuzz seeds=1..1; run 1s'),
    ('no-impact', 'disk keep=50% !; at +1s'),
    ('no-duration', 'at +1s pause s2 for 0s !; at +1s'),
    ('ends-at-fault', 'at +1s crash L !; at +1ms end; finally expect c1 is up'),
    ('not-reached', 'within 1s await s1 is down !;     crash L; at +1s'),
    ('not-reached', 'when s1 is down !; at end by 1s; within 1s expect leader ready'),
    ('ends-at-fault', 'at +0s L hand-over !'),
    ('no-impact', 'fuzz seeds=1..1 crash=1..1 from=1999ms !; run 2s'),
    ('no-subject', 'at +0s isolate c1; at +0s c1 create /a as w1; at +100ms; never expect w1 is failed !'),
    ('no-subject', 'at +0s pause L; at +30s; finally expect L is leading !'),
    ('no-impact', 'at +0s delay s1 -> s3 500us !; ' + WRITE + '; at +1s'),
    ('no-impact', 'at +0s lie-fsync s1 !; ' + WRITE + '; at +1s'),
    ('no-impact', WRITE + '; at +0s crash s2; at +0s wipe s2 !; at +1s'),
    ('no-impact', 'at +0s s2 shed !; at +1s'),
    ('no-role', 'at +0s crash {s2, observer 1} !; at +1s'),
    ('held-at-fault', 'at +0s crash {s1, s2}; within 5s expect leader ready !; run 30s'),
    ('held-at-fault', 'at +0s crash {s1, s2}; within 1s expect s1 is down; within 5s expect leader ready !; run 30s'),
    ('held-at-fault', 'at +0s isolate L; at +1ms; within 5s expect leader ready !; run 30s'),
    ('ends-at-fault', 'at +1s c1 create /b "x" !'),
    ('no-subject', WRITE + '; at +0s crash s2; at +1s; within 1s expect not present /a at s2 !'),
    ('not-judged', WRITE + '; always expect client-notified !'),
    ('check-off', 'at +0s allow-fork; within 1s expect committed-kept !'),
    ('not-up', 'warmup 1s until s1 is down !; at +1s'),
]


# A Maelstrom node that answers only as many messages as its argument says.
ECHO = """import json, sys
for count, line in enumerate(sys.stdin):
    got = json.loads(line)
    body = {**got['body'], 'type': got['body']['type'] + '_ok', 'in_reply_to': got['body']['msg_id']}
    if count < int(sys.argv[1]):
        print(json.dumps({'src': got['dest'], 'dest': got['src'], 'body': body}), flush=True)
"""


def sim(words):
    return subprocess.run([PROGRAM, 'sim', *shlex.split(words)], capture_output=True, text=True, stdin=subprocess.DEVNULL,
                          check=False)


def expect(words, code, text=''):
    done = sim(words)
    verify_run(text, done.returncode == code and text in done.stdout + done.stderr, done)
    return done


def scenario(lines):
    Path('a.scn').write_text(lines.replace('; ', '\n') + '\n')
    return 'a.scn'


def app(script):
    return '--program ' + shlex.quote('app=sh -c ' + shlex.quote(script))


def summary(words, path):
    Path(path).write_text(sim(f'fuzz --json --quiet --plain --jobs 1 {words}').stdout)
    return json.loads(Path(path).read_text())


def open_lines():
    for code, lines in OPEN:
        number = [line.endswith('!') for line in (START + lines).split('; ')].index(True) + 1
        file = scenario(START + lines.replace(' !', ''))
        run = json.loads(expect(f'run --json {file}', 2).stdout.splitlines()[0])
        found = {(it['code'], it['line']) for it in run['no_effect'] + run['warnings']}
        verify(found == {(code, number)}, lines, found)
        expect(f'run --strict {file}', 2, f'a.scn:{number}:')
        expect('run --strict ' + scenario(START + lines.replace('!', 'optional')), 0)


def optional_as_data():
    expect('run --strict ' + scenario(START + 'at +0s c1 create /a optional; within 1s expect value /a "optional"'), 0)


def any_seed_is_enough():
    file = scenario(START + 'fuzz seeds=1..8 crash=0..1 down=1s; run 3s')
    codes = {sim(f'run --strict --seed {seed} {file}').returncode for seed in range(1, 9)}
    verify(codes == {0, 2}, 'single seeds', codes)
    expect(f'run --strict {file}', 0)


def break_before_a_reply():
    expect('run --strict ' + scenario(START + 'at +10ms c1 create /a as w1; before c1 receives REPLY;     break c1 <-> all; '
                                      'within 5s expect w1 is unknown; within 5s expect connected c1'), 0)


def applications():
    lines = 'cluster zookeeper voters=1; client c1 program=app%s; at 1s pause s1 for 1ms; run 10s; always expect printed c1 "in" from 1s'
    dies = app('echo in; sleep 3; echo out; exit 1')
    expect(f'run --strict {scenario(lines % "")} {dies}', 2, 'supervisor=')
    expect(f'run --strict {scenario(lines % " supervisor=2s")} {dies}', 0, 'start by its supervisor')
    expect(f'run --strict {scenario(lines % "" + "; at 9s start c1")} {dies}', 0)
    expect(f'run --strict {scenario("cluster zookeeper voters=1; client c1 program=app; run 1s")} --program app=true', 2, 'a.scn:2:')
    junk = '--program ' + shlex.quote('app=bash -c "sleep 0.1; echo GET / HTTP/1.0 >/dev/tcp/s1/2181"')
    expect(f'run --strict a.scn {junk}', 2, 'never got a session')
    file = scenario('cluster zookeeper voters=1; client c1 program=app; run 1s; always expect increasing "n" strictly')
    for numbers, code in ('1.5 1.3', 1), ('1.50 1.5', 1), ('-0.1 -0.2', 1), ('-0.5 0.25 1 1.05 1.1 2.', 0):
        expect(f'run --strict {file} ' + app(f'for n in {numbers}; do echo n $n; done'), code)
    expect(f'run --strict {file} ' + app('echo n 1'), 2, 'only one number')
    expect('run --strict --program servers=binary ' + scenario('cluster zookeeper voters=1; within 1s expect leader ready; client c1; '
                                                               'within 1s expect connected c1'), 0)
    creates = '--program ' + shlex.quote(f'app={PROGRAM} cli -server {{hosts}} create /made')
    lines = 'cluster zookeeper voters=1; client c1 program=app start=1s; run 3s; '
    expect(f'run --strict {scenario(lines + "finally expect present /made")} {creates}', 0)
    expect(f'run --strict {scenario(lines + "never expect present /misspelt")} {creates}', 2, 'a.scn:4:')


def idle_systems():
    file = scenario('cluster zookeeper voters=1; client c1 program=app; run 1s; always expect increasing "n"')
    for numbers, code in ('1,900 1,200', 2), ('1f 1b', 2), ('1:9 1:3', 2), ('1ms 2days 3, 4:', 0):
        expect(f'run --strict {file} ' + app(f'for n in {numbers}; do echo n $n; done'), code, 'first digits' if code else '')
    lines = 'cluster zookeeper voters=1; client c1 program=app; at 1s pause c1 for 1s; at +2s; within 5s expect printed c1 "in"'
    expect(f'run --strict {scenario(lines)} ' + app('echo in; sleep 99'), 2, '`again`')
    expect(f'run --strict {scenario(lines)} ' + app('while echo in; do sleep 1; done'), 0)
    lines = 'cluster programs nodes=2; within 1s expect printed all "up"; at 100ms pause n1 for 1ms; run 3s'
    for status in 0, 1:
        node = f"""--program 'node=sh -c "echo up; sleep 2; exit {status}"'"""
        expect(f'run --strict {scenario(lines)} {node}', 2, 'n2 has exited, and stayed down')
        expect(f'run --strict {scenario(lines + "; at 2500ms start all")} {node}', 0)
    expect('run --strict ' + scenario('cluster paxos; at 0s partition p1 | p2 | p3; at 10ms p1 propose a; run 3s; '
                                      'always expect agreement'), 2, 'no operation was acknowledged')
    expect('run --strict ' + scenario('# Must fail: agreement.; within 1s expect leader ready'), 2, 'must fail')
    Path('echo.py').write_text(ECHO)
    file = scenario('cluster maelstrom workload=echo nodes=1; workload clients=1 every=100ms; run 9s')
    expect(f"run --strict {file} --program 'node={sys.executable} -S echo.py 6'", 2, 'stopped answering')
    expect(f"run --strict {file} --program 'node={sys.executable} -S echo.py 999'", 0)


def repeated_lines():
    expect('run --strict ' + scenario(START + 'for each server as S;     at +100ms S shed; at +1s'), 0)
    expect('fuzz --strict --plain --seeds 1..1 ' + scenario('every 1s until 5s c1 input "x"; run 6s; sometimes expect printed c1 "x"')
           + ' ' + app('echo x; exec cat'), 0)


def options_of_campaigns():
    for servers in 1, 5, 7:
        for seed in range(1, 25):
            world = sim(f'fuzz --print --servers {servers} --seeds {seed}..{seed}').stdout
            verify(f' voters={servers}' in world, f'--servers {servers}', world)
    fuzz = 'fuzz --strict --plain --jobs 1 --seeds 1..4 '
    expect(fuzz + '--guest paxos --guest twophase', 2, 'given twice')
    expect(fuzz + '--profile byzantine --servers 1', 2, 'at least three')
    expect(fuzz + '--profile quiet --servers 3 --with twin=2', 2, 'no finding')


def warm_up():
    file = scenario('cluster zookeeper voters=1; client c1 program=app; warmup 60s; at 1s crash c1; run 2s; '
                    'finally expect printed c1 "ready"')
    run = json.loads(expect(f'run --strict --json {file} ' + app('sleep 21; echo ready; sleep 99'), 0).stdout.splitlines()[0])
    verify(23 <= run['sim_seconds'] < 24, 'the times count from the end of the warm-up', run['sim_seconds'])
    worlds = [sim(f'fuzz --print --program app=true --seeds {seed}..{seed}').stdout for seed in range(1, 41)]
    cold = sum('warmup    0' in world for world in worlds)
    verify(all('warmup' in world for world in worlds) and 1 <= cold <= 10, 'worlds with faults during the first start', cold)


def campaigns():
    fuzz = 'fuzz --strict --plain --jobs 1 --seeds 1..3 '
    expect(fuzz + '--program app=true', 2, 'never up')
    for profile, kind in ('sasl', 'sasl'), ('damage', 'decay'), ('reconfig', 'reconfig'):
        expect(fuzz + f'--profile {profile} --omit {kind}', 2, f'the profile {profile} tested nothing')
        expect(f'fuzz --strict --plain --jobs 1 --seeds 1..12 --profile {profile}', 0)
    expect(fuzz + '--profile quiet --servers 1 --program s3=binary', 2, 'no process runs --program s3')
    expect('fuzz --strict --plain --seeds 1..3 --guest pbft --enumerate 900..901', 2, '--enumerate')
    for guest in 'paxos', 'twophase', 'pbft':
        expect(f'fuzz --strict --plain --jobs 1 --seeds 1..10 --guest {guest}', 0)
    prints = app('while sleep 20; do echo acquired; done')
    lines = 'never expect printed clients "Traceback"; within 60s expect printed clients "acquired" again'
    expect(f'{fuzz} {scenario(lines)} {prints}', 0)
    expect(f'{fuzz} {scenario(lines + "; at 5s eio c1 for 1s")} {prints}', 2, 'a.scn:3:')
    real = 'fuzz --plain --seeds 1..1 --profile quiet --program servers=binary'
    expect(real, 0, '; --json names them')
    expect(f'{real} --json', 0, '"off":{"vote-truth":1')


def merges():
    idle = [summary(f'--profile sasl --omit sasl --seeds {seed}..{seed}', f'{seed}.json') for seed in (1, 2)]
    verify(all(it['obligations']['open'] for it in idle), 'open obligations', idle)
    expect('fuzz --merge --strict 1.json 2.json', 2, 'the profile sasl tested nothing')
    has_open = {}
    for seed in range(1, 201):
        has_open[bool(summary(f'--profile damage --seeds {seed}..{seed}', f'{seed}.json')['obligations']['open'])] = seed
        if len(has_open) == 2:
            break
    verify(len(has_open) == 2, 'worlds with and without damage', has_open)
    expect('fuzz --merge --strict ' + ' '.join(f'{seed}.json' for seed in has_open.values()), 0)

    summary('--seeds 1..3', 'a.json')
    summary('--seeds 3..5', 'b.json')
    verify(json.loads(expect('fuzz --merge --json a.json a.json', 0).stdout)['seeds'] == 3, 'a retry counts once')
    expect('fuzz --merge a.json b.json', 2, 'in an earlier one')
    for seed, script in (1, 'exit 1'), (2, 'exit 2'):
        Path('app.sh').write_text(script)
        summary(f"--seeds {seed}..{seed} --program 'app=sh app.sh'", f'{seed}.json')
    summary('--seeds 2..2 --program app=false', 'other.json')
    expect('fuzz --merge 1.json', 1, "--program 'app=sh app.sh'")
    expect('fuzz --merge 1.json 2.json', 2, 'the files of its programs')
    expect('fuzz --merge 1.json other.json', 2, '--program or --guest')
    shutil.copytree(f'{ROOT}/examples/lease/python', 'lease')
    for seed in 1, 2:
        with open('lease/lease.py', 'a') as guest:
            guest.write('# changed\n')
        summary(f"--seeds {seed}..{seed} --guest 'python3 lease/lease.py'", f'{seed}.json')
    expect("fuzz --merge 1.json 2.json --guest 'python3 lease/lease.py'", 2, 'the files of its programs')


with tempfile.TemporaryDirectory() as work:
    os.chdir(work)
    for test in [open_lines, optional_as_data, any_seed_is_enough, break_before_a_reply, applications, idle_systems,
                 repeated_lines, options_of_campaigns, warm_up, campaigns, merges]:
        test()
finish()
