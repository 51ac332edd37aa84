#!/usr/bin/env python3
"""Tests docs/understand/linux.md: stalls, switches at locks, and incidental calls.

usage: threads.py PROGRAM [CHECK...]
"""
import re
from pathlib import Path

from harness import HERE, JAVA, LONG, PYTHON, execute, main, objects, script, sim
from support.checks import check, expect, expect_text

RACE = 'sometimes expect printed all "adding"\nnever expect printed all "LOST"\n'
DONE = 'within 5s expect printed n1 "^done"\n'


def build(name):
    execute('cc', '-pthread', '-o', name, HERE / f'gaps/{name}.c')
    return './' + name


def run(lines, command, *words, cluster='nodes=1', **options):
    Path('test.scn').write_text(f'cluster programs {cluster}\n{lines}')
    return sim('run', 'test.scn', '--program', 'node=' + command, *words, **options)


def search(command, worlds, *words, code):
    Path('base.scn').write_text('cluster programs nodes=1\n' + RACE)
    return objects(sim('fuzz', 'base.scn', '--seeds', f'1..{worlds}', '--plain', '--json',
                       '--program', 'node=' + command, *words, code=code))


def language(program, racy=('call',)):
    for how in racy:
        worlds = search(f'{program} {how}', 20, code=1)[:-1]
        seeds = [world['seed'] for world in worlds if 'LOST' in world.get('check', '') and world['story']['stalls']]
        print(f'{program} {how}: found with a stall at the seeds {seeds}')
        check(seeds, 'the race was not found')
    search(program + ' safe', 100 if LONG else 10, code=0)


def in_c():
    language(build('gap'), ('call', 'locks') if LONG else ('call',))
    faults = search('./gap safe', 10, '--omit', 'stall-threads', code=0)[-1]['evidence']['faults']
    check(faults and 'stall-threads' not in faults, f'the faults after --omit: {faults}')


def in_go():
    execute('go', 'build', '-o', 'gap', HERE / 'gaps/gap.go')
    language('./gap')


def in_python():
    language(f'{PYTHON} -IS {HERE}/gaps/gap.py')


def in_java():
    execute('javac', '-d', '.', HERE / 'gaps/Gap.java')
    language(JAVA + ' -cp . Gap')


def stall_line():
    lines = RACE + 'at 0s stall-threads n1 20ms..50ms rate=30%\nrun 9s\n'
    expect_text('a call', run(lines, build('gap') + ' call', cluster='nodes=1 lock-switches=off', code=1),
                r'(?s)last stalled threads:.*thread \d \(gap\) stalls (before|after) write for \d+ms')
    expect_text('a lock', run(lines, './gap locks', code=1), 'stalls at a lock')
    sim('twice', 'test.scn', '--seed', '3', '--program', 'node=./gap safe')
    run(lines, './gap locks', cluster='nodes=1 lock-switches=off')
    for end in ' for 1s', '\nat 1s resume n1':
        run(f'at 0s stall-threads n1 60s rate=100%{end}\nat 900ms\nwithin 0s expect not printed n1 "done"\n' + DONE,
            build('turns') + ' silent')


def shrinking():
    """Frequent stalls shrink to one node and a short time. Rare ones must stay long enough to fail again."""
    def shrunk(rate):
        Path('race.scn').write_text(f'cluster programs nodes=3\n{RACE}at 0s stall-threads all{rate} for 10s\nrun 10s\n')
        sim('shrink', 'race.scn', '--seed', '1', '-o', 'small.scn', '--program', f'node={build("gap")} call')
        return Path('small.scn').read_text()

    expect_text('the result', shrunk(' rate=50%'), r'stall-threads n\d .* for \d{1,3}ms\n')
    expect_text('its nearby worlds', shrunk(''), r'same way: [4-9] of (6|12)\.')


def loops():
    for how in 'mutex', 'spin', 'clock':
        run(DONE, f'{build("turns")} {how}', '--seeds', '1..3')
        sim('twice', 'test.scn', '--seed', '1', '--program', f'node=./turns {how}')
    run(DONE, script('import os, threading\nthreading.Timer(0.002, os.mkdir, ["/tmp/a"]).start()\n'
                     'while not os.path.exists("/tmp/a"):\n    pass\nprint("done")'))
    run(DONE, './turns mutex', cluster='nodes=1 lock-switches=off')  # the tracer finds this loop by itself
    sim('twice', 'test.scn', '--seed', '1', '--program', 'node=./turns mutex')


def own_preload():
    Path('own.c').write_text('#include <stdio.h>\n__attribute__((constructor)) void say(void) { puts("own"); }\n')
    execute('cc', '-shared', '-fPIC', '-o', 'own.so', 'own.c')
    run(DONE + 'finally expect printed n1 "^own"\n', f'LD_PRELOAD=./own.so {build("turns")} mutex', '--strict')


def random_device():
    Path('draw.cpp').write_text('#include <cstdio>\n#include <random>\n'
                                'int main() { printf("done %u\\n", std::random_device()()); getchar(); }\n')
    execute('c++', '-o', 'draw', 'draw.cpp')
    draws = [re.search(r'done \d+', run(DONE, './draw', '--seed', seed, '--trace', 'messages'))[0] for seed in '112']
    check(draws[0] == draws[1] != draws[2], draws)


def resumed():
    command = script('''import select, socket, sys, threading, time
if sys.argv[1] == 'n1':
    listener = socket.create_server(('', 7000))
    links = [listener.accept()[0] for _ in range(2)]
    threading.Timer(1.1, print).start()
    print('done', [len(link.recv(9)) for link in select.select(links, [], [], 2)[0]])
else:
    time.sleep(0.1)
    link = socket.create_connection(('n1', 7000))
    for delay in 1.5, 0.1, 0.1:
        time.sleep(delay)
        link.send(b'x')
time.sleep(99)
''')
    run('at 1s pause n1 for 3s\nwithin 4s expect printed n1 "done [3, 3]"\n', command, '--seeds', '1..5',
        cluster='nodes=3')


def incidental_calls():
    def results(how, release=''):
        return [re.search('prints: (done.*)',
                          run(release + DONE, f'./turns {how}', '--seed', seed, '--trace', 'messages'))[1]
                for seed in range(1, 9)]
    build('turns')
    silent = results('silent')
    check(len({result.split()[1] for result in silent}) > 2, f'the seed hardly matters: {silent}')
    expect('the order and the time, with more calls', results('noisy'), silent)


def clock():
    run(DONE, script('''import time
times = [time.monotonic_ns() for _ in range(5000)]
assert times == sorted(set(times))
for reads in 0, 150, 900:
    start = max(time.monotonic_ns() for _ in range(reads + 1))
    time.sleep(0.001)
    assert time.monotonic_ns() >= start + 1000000
while time.monotonic_ns() < start + 1500000:
    print('waiting')
print('done')
time.sleep(9)
'''), '--seeds', '1..2')


def slow_clock_reads():
    """Like .NET at its start, this doubles its work until that has taken more than a microsecond."""
    command = script('''import time
for _ in range(100):
    for doublings in range(20):
        start = time.monotonic_ns()
        if time.monotonic_ns() - start > 1000:
            break
    else:
        print('too much work')
        time.sleep(9)
print('done')
time.sleep(9)
''')
    expect_text('the default', run(DONE, command, code=1), 'too much work')
    run(DONE, command, '--program', 'node.clock-reads=Slow', '--seeds', '1..2')
    expect_text('another word', run(DONE, command, '--program', 'node.clock-reads=2us', code=2), 'slow or fast')


def print_triggers():
    command = script('''import os, sys, time
file = os.open(sys.argv[2] + '/a', os.O_RDWR | os.O_CREAT)
print('size', os.fstat(file).st_size)
try:
    os.write(file, b'x')
except OSError:
    print('refused')
time.sleep(9)
''')
    for fault, text in ('eio n1', 'refused'), ('crash n1 for 1ms', 'size 0'):
        run(f'on n1 prints "size"\n {fault}\nwithin 1s expect printed n1 "{text}" again\n', command, '--seeds', '1..5')


main([in_c, in_go, in_python, in_java, stall_line, shrinking, loops, own_preload, resumed, incidental_calls, clock,
      slow_clock_reads, print_triggers, random_device])
