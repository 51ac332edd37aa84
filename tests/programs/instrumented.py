#!/usr/bin/env python3
"""Tests the library that replaces libvoidstar.so: assertions, and switches at basic blocks.

usage: instrumented.py PROGRAM [CHECK...]
"""
import os
import re
import shutil
from pathlib import Path

from harness import HERE, LONG, execute, main, objects, printed, sim
from support.checks import ROOT, check, expect_text

RACE = 'sometimes expect printed all "adding"\nnever expect printed all "LOST"\n'
DONE = 'within 60s expect printed n1 "^done"\n'
STALLS = 'at 0s stall-threads n1 5ms..20ms rate=30%\n'
LIBRARY = '/usr/lib/libvoidstar.so'


def manual(start, instead=None):
    """Runs the command of the manual that begins so."""
    text = Path(ROOT, 'docs/understand/linux.md').read_text().replace('\\\n', '')
    execute('sh', '-c', (instead or start) + re.search(f'^{start}(.*)', text, re.MULTILINE)[1])


def build(compiler='gcc'):
    shutil.copy(HERE / 'gaps/blocks.c', 'server.c')
    manual("printf 'void")
    manual(compiler + ' ')


def run(lines, command, *words, options='', **more):
    Path('test.scn').write_text(f'cluster programs nodes=1 {options}\n{lines}')
    return sim('run', 'test.scn', '--program', 'node=' + command, *words, **more)


def search(command, worlds, *words, code=0):
    Path('base.scn').write_text(f'cluster programs nodes=1\n{RACE}')
    return objects(sim('fuzz', 'base.scn', '--seeds', f'1..{worlds}', '--json', '--jobs', 1,
                       '--program', 'node=' + command, *words, code=code))[:-1]


def finds(command):
    last = search(command, 150, '--findings', 1, code=1)[-1]
    print(f'{command}: found at seed {last["seed"]}')
    expect_text(command, last.get('check', ''), 'LOST')


def assertions():
    execute('cc', '-o', 'asserting', HERE / 'gaps/asserting.c', '-ldl')
    execute('cc', '-xc', '-shared', '-o', 'libvoidstar.so', '-', input='void fuzz_json_data(void) {}')
    for path in LIBRARY, './libvoidstar.so':
        expect_text(path, run('run 1s\n', f'./asserting {path} false', code=1), 'program-assertion.*"rule 3.4"')
    outputs = [run('run 1s\n', f'./asserting {LIBRARY} true', '--strict', '--trace', 'messages', '--seed', seed,
                   options='lock-switches=off') for seed in (1, 1, 2)]
    expect_text('all processes', outputs[0], 'assertions: 20 hit')
    first, again, other = (set(printed(output)) for output in outputs)
    check(first == again and len(first | other) == 8, f'the random numbers: {first} {again} {other}')


def static_program():
    """The SDKs for Go and C++ exit if the file exists and they cannot load it."""
    execute('cc', '-static', '-o', 'asserting', HERE / 'gaps/asserting.c', '-ldl')
    run('within 1s expect printed n1 "no library"\n', f'./asserting {LIBRARY} true')


def races():
    build()
    os.remove('libvoidstar.so')
    execute('cc', '-O2', '-pthread', '-o', 'plain', 'server.c')
    lines = RACE + STALLS + 'run 3s\n'
    for how in 'tickets', 'stack':
        expect_text(how, run(lines, './server ' + how, '--seeds', '1..5', code=1), 'LOST')
        run(lines, f'./server {how}-safe', '--seeds', '1..5')
        for seed in range(1, 21 if LONG else 2):
            sim('twice', 'test.scn', '--seed', seed, '--program', f'node=./server {how}-safe')
        run(lines, './server ' + how, '--seeds', '1..5', options='lock-switches=off')
        run(lines, './plain ' + how, '--seeds', '1..5')
    expect_text('the report', run(lines.replace('30%', '90%'), './server stack', code=1),
                r'(?s)last stalled threads:.*stalls at a basic block for \d+ms')


def searches():
    build()
    for how in 'tickets', 'stack':
        finds('./server ' + how)
        search(f'./server {how}-safe', 100)


def spin_locks():
    build()
    for how in 'lock-plain', 'lock-pause', 'lock-counting':
        run(RACE + STALLS + DONE, './server ' + how, '--strict', '--seeds', '1..2')
        sim('twice', 'test.scn', '--seed', 1, '--program', 'node=./server ' + how)
        if LONG:
            search('./server ' + how, 30)


def loops():
    build()
    for how in 'flag', 'yield', 'clock', 'access', 'mutex':
        run(DONE, './server wait-' + how, '--strict', '--seeds', f'1..{10 if LONG else 1}')
    output = run(DONE, './server sort', '--trace', 'messages')
    check(int(re.search(r'done after (\d+) us', output)[1]) < 500, output)
    run('at 0s stall-threads n1 1ms rate=100%\nwithin 200ms expect printed n1 "^done"\n', './server sort')
    expect_text('an endless loop', run(DONE, './server wait-never', code=2,
                                       env={**os.environ, 'TERRARIUM_BUSY_SECONDS': '1'}), 'has a busy loop')


def compilers():
    for compiler in 'clang-22', 'gcc':
        build(compiler)
        expect_text('outside the simulator', execute('timeout', 2, 'stdbuf', '-oL', './server', 'wait-flag', code=124),
                    'done')
        finds('./server stack')


def in_cpp():
    Path('server.c').write_text('''#include <atomic>
#include <cstdio>
#include <thread>
#include <unistd.h>
static std::atomic<int> inside;
static void work() {
    for (int i = 0; i < 100; i++) {
        usleep(3000);
        if (inside++ > 0) puts("LOST");
        if (i % 2 == 0) getpid();
        inside--;
    }
    pause();
}
int main() { puts("adding"); std::thread other(work); work(); }
''')
    manual("printf 'void")
    for compiler, driver in ('gcc ', 'g++ '), ('clang-22 ', 'clang++-22 '):
        manual(compiler, driver)
        finds('./server')


def in_rust():
    os.makedirs('src')
    shutil.copy(HERE / 'gaps/blocks.rs', 'src/main.rs')
    Path('Cargo.toml').write_text('[package]\nname = "server"\nversion = "0.1.0"\nedition = "2021"\n')
    manual("printf 'void")
    manual('RUSTFLAGS=')
    program = 'target/x86_64-unknown-linux-gnu/release/server'
    finds(program + ' racy')
    search(program + ' safe', 100)


def with_musl():
    manual("printf 'void")
    execute('musl-gcc', '-O2', '-fsanitize-coverage=trace-pc', '-o', 'server', HERE / 'gaps/blocks.c', '-L.',
            '-lvoidstar')
    finds('./server stack')


def with_guards():
    """The hooks of builds for Antithesis, and a sanitizer."""
    execute('cc', '-xc', '-shared', '-o', 'libvoidstar.so', '-',
            input='void __sanitizer_cov_trace_pc_guard(void) {} void __sanitizer_cov_trace_pc_guard_init(void) {}\n'
                  'void __sanitizer_cov_trace_pc(void) {}')
    for flags in ('-fsanitize-coverage=trace-pc-guard', '-fno-sanitize-link-runtime'), \
                 ('-fsanitize-coverage=trace-pc,no-prune', '-fsanitize=address'):
        execute('clang-22', '-O2', *flags, '-o', 'server', HERE / 'gaps/blocks.c', '-L.', '-lvoidstar')
        expect_text(flags, run(RACE + STALLS + 'run 3s\n', './server stack', '--seeds', '1..10', code=1), 'LOST')


main([assertions, static_program, races, searches, spin_locks, loops, compilers, in_cpp, in_rust, with_musl,
      with_guards])
