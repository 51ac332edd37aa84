#!/usr/bin/env python3
"""Tests that ordinary programs start, and that the host does not steer them. usage: starts.py PROGRAM [CHECK...]"""
import os
import re
import shutil
from pathlib import Path

from harness import HERE, PROGRAM, execute, main, objects, printed, script, sim
from support.checks import ROOT, check, expect, expect_text

DETAILS = '--trace', 'messages'
UNSHARE = 'unshare', *([] if os.geteuid() == 0 else ['--map-root-user'])


def run(command, *words, options='', code=0, before=(), **more):
    Path('test.scn').write_text(f'cluster programs nodes=1 {options}\nwithin 5s expect printed n1 "^done"\n')
    return execute(*before, PROGRAM, 'sim', 'run', 'test.scn', '--no-strict', '--program', f'node={command}', *words,
                   code=code,
                   **more)


def shell(commands):
    return f"bash -c '{commands} && echo done && read line'"


def calls():
    execute('cc', '-pthread', '-o', 'start_calls', HERE / 'start_calls.c')
    real = execute(*UNSHARE, '--net', 'sh', '-ec', 'echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6; '
                   'ip link set lo up; ./start_calls ipv6')
    for seed in range(1, 4):
        found = printed(run("sh -c './start_calls ipv6; read line'", '--strict', '--seed', seed, *DETAILS))
        for one, other in zip(found, real.splitlines(), strict=True):
            expect('a result', one.rstrip(), other.rstrip())


def wildcard():
    """Another host reaches a server on [::]."""
    Path('two.scn').write_text('cluster programs nodes=2\nwithin 2s expect printed n1 "::ffff:10.0.0.2"\n')
    words = 'run', 'two.scn', '--program', 'node=' + script('''import socket, sys, time
if sys.argv[1] == 'n1':
    input(f"{socket.create_server(('::', 80), family=socket.AF_INET6, dualstack_ipv6=True).accept()[1]}\\n")
time.sleep(1)
socket.create_connection(('n1', 80))
input()''')
    sim(*words)


def spinning():
    execute('cc', '-O1', '-pthread', '-o', 'spinning', HERE / 'spinning.c')
    for mode in 'turns', 'bare':
        runs = [objects(run(f'./spinning {mode}', '--seed', 1, '--strict', '--json'))[0] for _ in range(2)]
        expect(f'the fingerprint with {mode}', runs[1]['fingerprint'], runs[0]['fingerprint'])
    impatient = {**os.environ, 'TERRARIUM_BUSY_SECONDS': '1'}
    for mode, text in ('alone', 'no other thread can'), ('ticking', 'keeps spinning'), ('counting', 'no system call'):
        expect_text(mode, run(f'./spinning {mode}', code=2, env=impatient), f'has a busy loop: .*{text}')


LOCKS = '''#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int ready;
static void *work(void *unused) { usleep(1000); ready = 1; return unused; }
int main(void) {
    pthread_create(&(pthread_t){0}, NULL, work, NULL);
    while (pthread_mutex_lock(&lock) == 0 && !ready) pthread_mutex_unlock(&lock);
    puts(pthread_mutex_trylock(&lock) != 0 ? "done" : "the lock is free");
    fflush(stdout);
    pause();
}'''


TEMPORARY = '''#include <stdio.h>
#include <stdlib.h>
int main(int count, char **words) {
    char name[] = "/tmp/XXXXXX";
    return mkstemp(name) < 0 || printf("done %s\\n", name) < 0 || fflush(stdout) != 0 || (count == 1 && getchar());
}'''


CHILDREN = '''#include "command/spawn.h"
#include "sim/programs/tracer/tracer_in.h"
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
bool tracer_traps_cpuid(void) { return false; }
static int show(void) {
    int mode;
    return prctl(PR_GET_TSC, &mode) != 0 || dprintf(1, mode == PR_TSC_ENABLE ? "free " : "trapped ") < 0;
}
int main(int count, char **words) {
    char *again[] = {words[0], "child", NULL};
    if (count > 1) return show();
    for (int spawns = 0; spawns < 2; spawns++) {
        mirror_begin();
        show();
        if (spawns) cli_spawn(&(pid_t){0}, NULL, again);
        else if (fork() == 0) execv(again[0], again);
        wait(NULL);
    }
}'''


def musl():
    """The loop ends only if threads switch at locks."""
    execute('musl-gcc', '-xc', '-o', 'locks', '-', input=LOCKS)
    run('./locks', '--strict')


def old_glibc():
    """In glibc 2.28, threads and dlsym have libraries of their own."""
    if not shutil.which('micromamba'):
        print('skipped: glibc 2.28 comes from conda-forge, so install micromamba')
        return
    execute('micromamba', 'create', '-qy', '--prefix', Path('old').absolute(), '-c', 'conda-forge',
            'sysroot_linux-64=2.28')
    root = Path('old/x86_64-conda-linux-gnu/sysroot').absolute()
    execute('cc', '-xc', '-c', '-o', 'locks.o', '-', input=LOCKS)
    execute('cc', '-nostdlib', '-no-pie', '-o', 'locks', 'locks.o', f'-Wl,-rpath,{root}/lib64',
            f'-Wl,--dynamic-linker={root}/lib64/ld-linux-x86-64.so.2',
            *(next(root.glob(f'**/lib64/{name}')) for name in (
                'crt1.o', 'crti.o', 'libpthread.so.0', 'libc.so.6', 'libc_nonshared.a', 'ld-linux*.2', 'crtn.o')))
    run('./locks', '--strict')


def dates():
    execute('openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-keyout', 'key.pem', '-out', 'ca.pem', '-subj',
            '/CN=n1')
    verify = shell('openssl verify -CAfile ca.pem ca.pem')
    expect_text('no date', run(verify, code=1), 'note: n1 rejects .* begins on 2023-11-14; set date=')
    expect_text('a late date', run(verify, options='date=2199-12-31', code=1), 'begins on 2199-12-31')
    sim('new', 'mydb', '--service', 'kv')
    run(verify, options=re.search(r'(?m)^cluster.* (date=\S+)', Path('mydb/search.scn').read_text())[1])
    for day in '1971-01-01', '2028-02-29', '2100-03-01':
        run(shell(f'[ $(date +%F.%T) = {day}.00:00:00 ]'), options=f'date={day}')
    for day in '2027-02-29', '2027-13-01', '31.03.2027', 'today', '1970-01-01':
        expect_text(day, run(verify, options=f'date={day}', code=2), 'expected a date .* 2027-03-31')


def other_hosts():
    def fingerprint(names, limit, text):
        host = (f'mount -t tmpfs lib lib; (cd lib; touch {names}); ulimit -Su {limit}; echo {text} >own; '
                'for file in /etc/resolv.conf /etc/hostname /etc/timezone; do '
                '[ ! -f $file ] || mount --bind own $file; done; exec "$@"')
        look = shell('ls -f lib; cat /proc/self/limits /etc/resolv.conf /etc/hostname /etc/timezone; ulimit -u')
        return objects(run(look, '--json', before=(*UNSHARE, '--mount', 'bash', '-ec', host, 'bash')))[0][
            'fingerprint']

    os.mkdir('lib')
    hosts = ('a b c', 5000, 'one'), ('c a b', 5000, 'one'), ('a b c', 4000, 'one'), ('a b c', 5000, 'other')
    expect('the number of fingerprints', len({fingerprint(*host) for host in hosts}), 1)


def long_environment():
    """glibc derives the names of mkstemp from an address on the stack."""
    execute('cc', '-xc', '-o', 'temporary', '-', input=TEMPORARY)
    names = {printed(run('./temporary', *DETAILS, env={**os.environ, 'PATH': '/none:' * count + '/usr/bin:/bin'}))[0]
             for count in (0, 5, 600)}
    expect('the number of names', len(names), 1)
    run(shell('LARGE=$(printf %0100000d 0) ./temporary exit'))


def own_children():
    """The simulator traps rdtsc while programs live. Any read of its clock ends that, so this is tested apart."""
    sources = [Path(ROOT, name) for name in ('sim/programs/tracer/mirror.c', 'command/spawn.c')]
    execute('cc', f'-I{ROOT}', '-o', 'children', *sources, '-xc', '-', input=CHILDREN)
    expect('the modes of the counter', execute('./children').split(), ['trapped', 'free', 'trapped', 'free'])


def long_listing():
    """Each entry comes once, although the reader removes them and lists another folder in between."""
    run(script('''import os
os.mkdir('/tmp/many')
for i in range(500):
    os.mkdir(f'/tmp/many/{i:0200}')
for entry in os.scandir('/tmp/many'):
    assert not os.listdir(entry)
    os.rmdir(entry)
os.rmdir('/tmp/many')
input('done\\n')'''))


def examined_files():
    """A calibration is repeated if a file changes that the server has only examined."""
    def world(cache):
        output = sim('fuzz', 'base.scn', '--program', f'node={server}', '--program', 'client=./store', '--profile',
                     'crash', '--seeds', 2, '--print', env={**os.environ, 'XDG_CACHE_HOME': os.path.abspath(cache)})
        return output[output.index('# Generated'):]  # after any lines of progress

    server = "sh -c 'sleep $(stat -c %s app/settings); exec ./store {data}'"
    execute('cc', '-static', '-w', '-o', 'store', HERE / 'two_bugs.c')
    Path('base.scn').write_text('cluster programs nodes=1 service=kv\nalways expect linearizable\n')
    os.mkdir('app')
    Path('app/settings').write_text('1')
    os.mkdir('caches')
    before = world('caches/used')
    Path('app/settings').write_text('55555')
    fresh = world('caches/empty')
    check(fresh != before, 'the edit must change the worlds')
    expect('the worlds with the cache', world('caches/used'), fresh)


main([calls, wildcard, spinning, musl, old_glibc, dates, other_hosts, long_environment, own_children, long_listing,
      examined_files])
