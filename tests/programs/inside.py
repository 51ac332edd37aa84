#!/usr/bin/env python3
"""Tests stacks, frames, core files and the contents of messages. usage: inside.py PROGRAM [CHECK...]"""
import json
import os
import re
import shlex
from pathlib import Path

from harness import HERE, JAVA, PROGRAM, PYTHON, execute, main, objects, sim
from support.checks import check, expect, expect_text

STUCK = HERE / 'stuck'
FRONT = f'{PYTHON} -IS {HERE}/clients/front.py'
RESTART = 'cluster programs nodes=1 watchdog=on recovery=3s\nat 2s crash n1 for 100ms\nrun 10s\n'


def run(lines, command, *words, **options):
    Path('test.scn').write_text(lines)
    return sim('run', 'test.scn', '--program', 'node=' + command, *words, **options)


def hangs_in(command, *patterns):
    output = run(RESTART, command, '--stacks', code=1)
    for pattern in 'program-hang', *patterns:
        expect_text(command, output, pattern)
    return output


def in_c():
    execute('cc', '-pthread', '-o', 'stuck', STUCK / 'stuck.c')
    frames = r'\(futex\)\n(.*libc.*\n)+ +replay \(stuck\)\n +main ', r'pthread_mutex_lock .*\n +compact '
    hangs_in('sh -c "./stuck {data}; exit"', r'\(wait4\)', *frames)
    Path('base.scn').write_text(RESTART + 'within 1s expect printed n1 "starts"\n')
    search = 'fuzz', 'base.scn', '--profile', 'quiet'
    for words in search, (*search, '--save', 'found'), ('run', 'base.scn'):
        report = sim(*words, '--seeds', '1..1', '--jobs', '1', '--program', 'node=./stuck {data}', code=1)
        command = shlex.split(re.search(r'stacks: (.*)', report)[1])
        expect_text('the command of the report', execute(PROGRAM, *command[1:], code=1), frames[0])
    expect_text('a single run', run(RESTART, './stuck {data}', code=1), 'add --stacks')
    output = run(RESTART, './stuck {data} spins', '--stacks', code=2, env={**os.environ, 'TERRARIUM_BUSY_SECONDS': '1'})
    expect_text('an endless loop', output, r'\(running\)\n +replay ')
    expect_text('many seeds', run(RESTART, 'true', '--stacks', '--seeds', '1..2', code=2), 'single run')
    expect_text('a search', sim(*search, '--program', 'node=true', '--stacks', code=2), 'requires --timeline')


def in_python():
    command = f'{PYTHON} -IS {STUCK}/stuck.py {{data}} '
    hangs_in(command + 'threads', r'"compactor\\x1b\[2J"\n +compact \(.*stuck.py:15\)',
             r'"MainThread"\n(.*threading.py.*\n)+ +replay ')
    hangs_in(command + 'interpreter', r'compact \(.*stuck.py:14\)')
    hangs_in(command + 'coroutines', r'coroutine\n +wait .*\n +fetch \(.*stuck.py:19\)')


def in_go():
    execute('go', 'build', '-ldflags=-s -w', '-o', 'stuck', STUCK / 'stuck.go')
    hangs_in('./stuck {data}', r'goroutine 1 \(chan receive\)\n +main.replay \(.*stuck.go:24\)\n +main.main ',
             r'and 2 more with the same stack\n( +sync.*\n)+ +main.compact \(.*stuck.go:14\)')


def in_java():
    execute('javac', '-d', '.', STUCK / 'Stuck.java')
    hangs_in(JAVA + ' -cp . Stuck {data}', r'"compactor" \(BLOCKED\)\n +Stuck.compact .*\n +waiting to lock',
             r'Stuck.replay \(Stuck.java:12\)\n +locked')
    hangs_in(JAVA + ' -Xrs -cp . Stuck {data}', 'its runtime has printed no stacks', r'"compactor" \(futex\)')


def client_cores():
    output = run('cluster programs nodes=1 service=kv\nworkload clients=2 every=200ms\nrun 1s\n',
                 FRONT + ' server {name} {data}', '--program', f'client={FRONT} client',
                 '--keep', 'kept', '--core', '900ms')
    commands = dict(re.findall(r'(\w+) at [\d.]+: (gdb .*)', output))
    expect('the programs', sorted(commands), ['c1', 'c2', 'n1'])
    stack = execute(*shlex.split(commands['c2']), '-batch', '-ex', 'backtrace')
    expect_text('the stack of a client', stack, 'Py_RunMain')


def listening_client():
    Path('client.py').write_text('import socket, sys\nsocket.create_server(("", 7000)).accept()\n'
                                 'print("called back", file=sys.stderr)\nsys.stdin.read()')
    Path('node.py').write_text('import socket, time\ntime.sleep(1)\n'
                               'socket.create_connection(("c1", 7000))\ntime.sleep(99)')
    run('cluster programs nodes=1 service=kv\nclient c1\nwithin 20s expect printed c1 "called back"\n',
        f'{PYTHON} -IS node.py', '--program', f'client={PYTHON} -IS client.py')


def crashes_in(name):
    Path('base.scn').write_text('cluster programs nodes=1\nat 1s crash n1 for 100ms\nrun 3s\n')
    search = 'fuzz', 'base.scn', '--profile', 'quiet', '--seeds', '1..1', '--program', 'node=./crash {data}'
    report = sim(*search, code=1)
    expect_text('the report', report, rf'(?s)\(top frame: {name}\)\n.*  top frame: {name}\n')
    symbol = objects(sim(*search, '--json', code=1))[-1]['findings'][0]['story']['frame']
    expect_text('the symbol in JSON', symbol, '^_[ZR]')
    title = re.search('violates (.*)', report)[1]
    for entry, code in (title, 3), (title.replace(name, name + '2'), 1):
        Path('known').write_text(entry)
        sim(*search, '--known', 'known', code=code)


def cpp_frames():
    Path('crash.cc').write_text('''#include <sys/stat.h>
        #include <unistd.h>
        namespace store { template <class T> struct Log { static void apply(T *at) { *at = 1; } }; }
        int main(int, char **words) {
            if (chdir(words[1]) || mkdir("began", 0700)) store::Log<int>::apply(nullptr);
            pause();
        }''')
    execute('c++', '-o', 'crash', 'crash.cc')
    crashes_in('store::Log::apply')


def rust_frames():
    Path('crash.rs').write_text('''struct Log;
        impl Log { fn apply(at: *mut u8) { unsafe { *at = 1 } } }
        fn main() {
            if std::fs::create_dir(std::env::args().nth(1).unwrap() + "/began").is_err() { Log::apply(8 as _) }
            std::thread::park();
        }''')
    for options in (), ('-Csymbol-mangling-version=v0',):
        execute('rustc', *options, 'crash.rs')
        crashes_in('crash::Log::apply')


def contents():
    lines, command = 'cluster programs nodes=2\nrun 1s\n', f'{PYTHON} -IS {HERE}/clients/talker.py {{name}}'
    wanted = [r'"SET key \"grüße 你好\"\r\n"', r'"</script><img src=x onerror=alert(1)> zxid=7 /a\x00\xff\x1b[2J"',
              r'"\x00\x00\x00\x05\xc3\xa4key"', r'"\x1b[2J\xc2\x9b\xe2\x80\xae\\"', r'"cut \xe4\xbd"',
              '"' + 'x' * 160 + '"...', '"a datagram"']
    trace = run(lines, command, '--trace', 'messages', '--view', 'run.json')
    expect('the trace', re.findall(r' send .* content=(.*)', trace), wanted)
    strings = json.loads(Path('run.json').read_text())['strings']
    expect('the page', [text.partition('content=')[2] for text in strings if 'content=' in text], wanted)
    check(objects(run(lines, command, '--json'))[0]['fingerprint'] in trace, 'the fingerprint has changed')
    trace = run('cluster maelstrom nodes=2 workload=broadcast\nworkload clients=1 every=100ms\nrun 1s\n',
                f'{PYTHON} -IS {HERE}/../../examples/maelstrom/broadcast.py', '--trace', 'messages')
    expect_text('a Maelstrom message', trace, r'n1 +send +n2 .* content="\{\\"')
    check(not re.search('CLIENT_.*content=', trace), 'a decoded message has its bytes, too')


if __name__ == '__main__':
    main([in_c, in_python, in_go, in_java, client_cores, listening_client, cpp_frames, rust_frames, contents])
