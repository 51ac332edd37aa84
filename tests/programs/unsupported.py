#!/usr/bin/env python3
"""Tests the reports of unsupported features, and the limits for runaway programs.

usage: unsupported.py PROGRAM [CHECK...]
"""
import os
import re
import resource
import shlex
from pathlib import Path

from harness import HERE, LONG, execute, main, objects, play, printed, script, sim
from support.checks import check, expect, expect_text

PROLOGUE = '''import ctypes, errno, os, socket, sys, time
libc = ctypes.CDLL(None, use_errno=True)
def attempt(result):
    print(errno.errorcode[ctypes.get_errno()] if result < 0 else "works")
    return result >= 0
'''
WATCH = 'attempt(libc.fanotify_init())'
BLAMED = r'INVALID limits of the tracer.*c1 uses the system call fanotify_init.*turn off the watching of files\. After'
FAULT = 'at 100ms pause c1 for 10ms\n'
DONE = 'within 5s expect printed c1 "done"\nrun 10s'


def program(text):
    return script(PROLOGUE + text + '\n')


def fallback():
    """A program with a fallback goes on. One run lists everything, once, and --strict fails."""
    command = program(f'{WATCH}\n{WATCH}\nattempt(libc.semget(0, 1, 0))\nattempt(libc.syscall(999))\nprint("done")')
    output = play(DONE, command, clients=2)
    expect('the results', set(printed(output)), {'ENOSYS', 'done'})
    expect('the list', re.findall(r'^  warning +c1 uses (.*?), which', output, re.MULTILINE),
           ['the system call fanotify_init', 'the system call semget', 'system call number 999 of x86-64'])
    check('c2 uses' not in output, output)
    expect('the codes', [each['code'] for each in objects(play(DONE, command, '--json'))[0]['warnings']],
           ['unsupported'] * 3)
    expect_text('--strict', play(DONE, command, '--strict', code=2), 'fanotify_init')
    expect_text('--strict with seeds', play(DONE, command, '--strict', '--seeds', '1..2', code=2), 'fanotify_init')
    output = play('never expect printed c1 "done"\nrun 1s', command, code=1)
    expect_text('another violation', output, r'(?s)VIOLATED.*warning +c1 uses the system call semget')
    command = program('try: socket.socket(type=socket.SOCK_DGRAM).sendto(b"a", ("s1", 9))\n'
                      'except OSError: print("done")')
    expect_text('a datagram to another host', play(DONE, command), 'warning +c1 uses UDP')


def probes():
    """Harmless probes pass --strict, and excuse no exit."""
    probe = 'attempt(libc.syscall(435, 0, 0))\n'
    output = play(DONE, program(probe + 'print("done")'), '--strict', '--trace', 'messages')
    expect_text('a probe', output, 'has probed in vain for the system call clone3')
    napi_id = 'try: socket.socket().getsockopt(socket.SOL_SOCKET, 56)\nexcept OSError: print("done")'
    expect_text('the probe of every JVM', play(DONE, program(napi_id), '--strict', '--trace', 'messages'), 'NAPI_ID')
    routes = ('try: socket.socket(socket.AF_NETLINK, socket.SOCK_RAW).send(bytes([17, 0, 0, 0, 26, 0, 1, 3] + [0] * 9))'
              '\nexcept OSError: print("done")')
    expect_text('the routes, for etcd', play(DONE, program(routes), '--strict', '--trace', 'messages'), 'netlink')
    expect_text('an exit', play('run 1s', program(probe + 'sys.exit(1)'), code=1), r'(?s)VIOLATED program-exit.*clone3')


def exits():
    command = program(f'time.sleep(1)\nattempt(libc.semget(0, 1, 0))\n{WATCH} or os.abort()')
    expect_text('no faults', play('run 2s', command, code=2), BLAMED + '.*signal 6')
    expect_text('with a fault too', play(FAULT + 'run 2s', command, code=2), BLAMED)
    expect_text('an error after a fault', play(FAULT + 'run 2s', program(f'time.sleep(1)\n{WATCH} or sys.exit(1)'),
                                               code=2), BLAMED + '.*exit code 1')
    Path('checks.scn').write_text('client c1 program=app\nrun 2s\n')
    expect_text('random worlds', sim('fuzz', 'checks.scn', '--program', 'app=' + command, '--seeds', '1..1', code=2),
                'fanotify_init')
    command = program(f'{WATCH}\nos.chdir(sys.argv[2])\nos.path.exists("a") and os.abort()\nos.mkdir("a")\ninput()')
    expect_text('only after a fault', play('at 1s crash c1 for 1ms\nrun 2s', command, code=1),
                r'(?s)warning +c1 uses the system call fanotify_init.*VIOLATED program-exit')


def features():
    """What every Linux has either works, or is named as the cause of an exit."""
    # Python's own hook imports modules. That search also fails with ENOENT and hides the cause.
    hook = 'sys.excepthook = lambda kind, error, _: print(f"{kind.__name__}: {error}", file=sys.stderr)\n'
    for text, name in (
            ('socket.socket(type=socket.SOCK_DGRAM).sendto(b"a", ("224.0.0.1", 9))', 'multicast'),
            ('os.splice(os.pipe()[0], socket.socket(type=socket.SOCK_DGRAM).detach(), 10)', 'splice'),
            ('s = socket.create_server(("", 0), reuse_port=True)\n'
             'socket.create_server(s.getsockname(), reuse_port=True)', 'SO_REUSEPORT'),
            ('os.chdir("/tmp")\nfor _ in range(30): os.mkdir("a" * 200); os.chdir("a" * 200)', 'absolute path'),
            ('os.openpty()', 'a pseudo-terminal'),
            ('open("/proc/diskstats")', 'the file /proc/diskstats'),
            ('os.makedirs(os.path.join(sys.argv[2], *["folder" * 10] * 5))', 'a path of more than')):
        expect_text(text, play('run 1s', program(hook + text + '\nprint("works")'), code=(0, 2)),
                    f'prints: works|INVALID .*c1 uses .*{name}')


def named_causes():
    """An error that names a harmless probe or a read-only place is the simulator's own."""
    for text, cause in (
            ('os.path.exists("/proc/self/cpuset")\nopen("/proc/self/sched")', 'the file /proc/self/sched,'),
            ('os.access("/sys/power", 0) or sys.exit("fatal: /sys/power is missing")', 'the file /sys/power,'),
            ('libc.open(b"/dev/kvm", 0); libc.perror(b"start"); os._exit(1)', 'the file /dev/kvm,'),
            ('open("app.pid", "w")', 'write access to /.*/app.pid.*{data}'),
            ('os.makedirs("/var/lib/app/a")', 'write access to /var/lib/app,'),
            ('open("/var/run/app/pid", "w")', 'the file /var/run/app/pid,.*create that folder'),
            ('socket.socket(socket.AF_INET6).bind(("::1", 80))', 'IPv6.*0.0.0.0'),
            ('libc.syscall(425, 0, 0); libc.perror(b"ring"); os.abort()', 'the system call io_uring_setup'),
            ('try: open("/proc/net/arp")\nexcept OSError as e: print("error:", e); input()', 'the file /proc/net/arp')):
        expect_text(text, play(DONE, program(text), code=2), 'INVALID .*c1 uses ' + cause)
    advised = 'for path in sys.argv[2], "/tmp", "/run": os.makedirs(path + "/app/a")\n'
    play(DONE, program(advised + 'socket.create_server(("0.0.0.0", 80))\nprint("done")'), '--strict')


def ordinary_bugs():
    """They keep exit code 1 after probes, which the report lists."""
    start = 'libc.fanotify_init()\nlibc.mkdir(b"/cache", 0)\nos.path.exists("/proc/self/cpuset")\n'
    for text in ('1 / 0', 'open("/etc/app.conf")', 'open("app.conf")', 'sys.exit("error in /proc/self/cpusets")',
                 'libc.open(b"/etc/app.conf", 0); libc.perror(b"start"); os._exit(1)',
                 'libc.stat(b"app.conf", bytes(200)); libc.perror(b"start"); os._exit(1)',
                 'print("warning: cannot read /proc/self/cpuset"); os._exit(1)',
                 'print("cannot read /proc/self/cpuset"); ctypes.string_at(8)'):
        output = play(DONE, program(start + text), code=1)
        expect_text(text, output, r'(?s)refused.*fanotify_init \(ENOSYS.*/cache \(EROFS.*cpuset \(ENOENT')
        check('blame:' not in output, output)
    output = play(DONE, program('os.path.exists("/proc/mdstat")\ninput()'), '--json', code=1)
    story = objects(output)[0]['findings'][0]['story']
    expect('a hang', story['refused'][-1]['text'], 'the file /proc/mdstat (ENOENT)')


def accepted():
    command = program(f'{WATCH}\nattempt(libc.syscall(999))\nprint("done")')
    advice = shlex.split(' '.join(re.findall('^  warning.*or add (.*)', play(DONE, command), re.MULTILINE)))
    play(DONE, command, '--strict', *advice)
    output = play(DONE, command, '--strict', '--accept-unsupported', ' FANOTIFY_init ', code=2)
    check('number 999' in output and 'fanotify' not in output, output)
    expect_text('a needed feature', play(DONE, program(f'{WATCH} or os._exit(1)'), *advice, code=2), BLAMED)
    expect_text('no name', play(DONE, command, '--accept-unsupported', '', code=2), 'expected a name')


def hangs():
    command = program(f'{WATCH} or input()\nprint("done")')
    expect_text('no faults', play(DONE, command, code=2), BLAMED + '.*no progress')
    expect_text('a line that waits', play('on c1 prints "done"\nrun 2s', command, code=2), BLAMED)
    expect_text('with a fault too', play(FAULT + DONE, command, code=2), BLAMED)
    command = program(f'{WATCH}\nend = time.time() + 2\ntime.sleep(1)\ntime.time() > end and input()\nprint("done")')
    expect_text('only after a fault', play('at 100ms pause c1 for 3s\n' + DONE, command, code=1), 'c1 uses')
    takeover = 'on c1 prints "ENOSYS"\n crash c1 for 1s\n'
    expect_text('a line that needs its fault', play(takeover + DONE, program(f'{WATCH}\ninput()'), code=1), 'c1 uses')


def guards():
    """Each limit ends a runaway program within 10 CPU seconds."""
    execute('cc', '-O1', '-pthread', '-o', 'runaway', HERE / 'runaway.c')
    small = ('--program-memory', '64')
    cases = [('memory', small, 'more than 64 MiB of memory.*--program-memory'), ('shared', small, 'more than 64 MiB'),
             ('memfd', small, 'more than 64 MiB'), ('zombies', (), 'more than 2000 threads')]
    if LONG:
        cases += [('threads', (), 'more than 2000 threads'),
                  ('forks', (), 'more than 2000 threads'), ('lines', (), 'without ever waiting'),
                  ('long-lines', (), 'printed more than 1 GiB'), ('one-line', (), 'printed more than 1 GiB'),
                  ('many-lines', (), 'memory limit for the records of a run')]
    for mode, options, message in cases:
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        expect_text(mode, play('run 600s', f'./runaway {mode}', *options, '--quiet', code=2), message)
        seconds = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before
        print(f'{mode}: stopped after {seconds:.1f} CPU seconds')
        check(seconds < 10, f'{mode} took too long')
    if LONG:  # a virtual machine may need 10 s for so many page faults, and then the limit on CPU time comes first
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        expect_text('the default', play('run 1s', './runaway memory', code=2), 'more than 4096 MiB|memory has grown to')
        print(f'the default: stopped after {sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before:.1f} s')
        os.environ['TERRARIUM_BUSY_SECONDS'] = '1'
        expect_text('slow growth', play('run 1s', './runaway slow-memory', code=2), 'memory has grown to')
        del os.environ['TERRARIUM_BUSY_SECONDS']
    expect('memory that is only reserved', printed(play('run 1s', './runaway reserve', *small)), ['reserved'])
    expect_text('a wrong limit', play('run 1s', 'cat', '--program-memory', '4G', code=2), 'a number of MiB')


def burst():
    """The fault restarts a server that sends at each start only a few times."""
    execute('cc', '-O1', '-pthread', '-o', 'runaway', HERE / 'runaway.c')
    Path('checks.scn').write_text('cluster programs nodes=3\nrun 4s\n')
    node = ('--program', 'node=./runaway greetings')
    restarts = []
    for seed in range(1, 13):
        world = sim('fuzz', 'checks.scn', '--profile', 'crash', '--omit', 'episode', '--seeds', seed, '--print', *node)
        if 'sends any' in world:
            Path('world.scn').write_text(world)
            restarts.append(sim('run', 'world.scn', '--seed', seed, *node).count('start after crash'))
    check(6 <= max(restarts) <= 60, restarts)


main([fallback, probes, exits, features, named_causes, ordinary_bugs, accepted, hangs, guards, burst])
