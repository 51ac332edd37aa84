#!/usr/bin/env python3
"""Tests the tracer and the kernel model. usage: kernel.py PROGRAM [CHECK...]"""
import contextlib
import difflib
import fcntl
import os
import re
import resource
import signal
import socket
import subprocess
import time
from pathlib import Path

from harness import HERE, LONG, PROGRAM, PYTHON, execute, main, play, printed, script, sim
from support.checks import check, expect, expect_text, wait_until

DETAILS = ('--trace', 'messages')


def compare(name):
    """The program of this name prints the same on Linux and in the simulator."""
    execute('cc', '-O1', '-pthread', '-o', name, HERE / f'{name}.c')
    os.mkdir(f'real-{name}')
    real = execute(f'./{name}', f'real-{name}', stdin=subprocess.DEVNULL).splitlines()
    expect('the last line on Linux', real[-1], 'done')
    for seed in ([], ['--seed', '1'], ['--seed', '2']):
        simulated = printed(play('run 60s', f'./{name} {{data}}', *DETAILS, *seed))
        check(simulated == real, '\n'.join(difflib.unified_diff(real, simulated, 'Linux', 'simulator', n=0)))


def system_calls():
    compare('syscalls')


def time_calls():
    compare('time_calls')


def process_calls():
    compare('process_calls')


def memory_calls():
    compare('memory_calls')


def packet_calls():
    compare('packet_calls')


def message_calls():
    compare('message_calls')


def aio_calls():
    compare('aio_calls')


def special_calls():
    compare('special_calls')
    real = printed(play('run 60s', './special_calls {data}', *DETAILS))
    for folder in '/tmp', '/run':
        expect(f'in {folder}', printed(play('run 60s', f'./special_calls {folder}', *DETAILS)), real)


def watched_host():
    """What happens to the files of the host does not reach a world, and neither does its count of renames."""
    Path('watched').write_text('')
    command = script('''import ctypes, os, select, struct
libc = ctypes.CDLL(None)
watcher = libc.inotify_init()
print(libc.inotify_add_watch(watcher, b"watched", 0xfff), libc.inotify_add_watch(watcher, b"/tmp", 0xc0))
open("watched").read(), open("/tmp/a", "w"), os.rename("/tmp/a", "/tmp/b")
print(*(event[:3] for event in struct.iter_unpack("iIII16s", os.read(watcher, 999))))
''')
    expect('the events', printed(play('run 1s', command)), ['1 2', '(2, 64, 1) (2, 128, 1)'])


def ordinary_user():
    """A server that refuses to run as root can drop that user, and keeps its files and the fast clock."""
    Path('user.sh').write_text('''cd "$1"
[ "$(id -u)" != 0 ] || { chown 1:1 .; drop='setpriv --reuid=1 --regid=1 --clear-groups'; }
exec $drop sh -c 'id -u | grep -cx 0; ls; touch a /dev/shm/a && grep -c simulator/clock /proc/self/maps; read a'
''')
    output = play('at 1s restart c1\nrun 2s', 'sh user.sh {data}', *DETAILS)
    expect('two starts', printed(output), ['0', '1', '0', 'a', '1'])


def cpu_time():
    """The time of a program counts as that of the simulator's children, as `time` reports it."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    play('run 1s', script('sum(range(50_000_000))\ninput()'))
    check(sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before > 0.2, 'its CPU time is lost')


def replays(command):
    def outcome(seed):
        output = play('within 10s expect printed c1 "chance"\nrun 10s', command, '--seed', seed)
        return re.search(r'fingerprint (\w+)', output)[1], printed(output)[0]

    loops = [subprocess.Popen(['sh', '-c', 'while :; do :; done']) for _ in range(2 if LONG else 0)]
    try:
        same = {outcome(1) for _ in range(20 if LONG else 2)}
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()
    expect('outcomes of one seed', len(same), 1)
    others = same | {outcome(seed) for seed in (2, 3)}
    expect('fingerprints of three seeds', len({fingerprint for fingerprint, _ in others}), 3)
    check(len({order for _, order in others}) > 1, 'the seed does not change the order of the threads')


def racy_c():
    execute('cc', '-O1', '-pthread', '-o', 'race', HERE / 'racy/race.c')
    replays('./race')


def racy_java():
    execute('javac', '-Xlint:all', '-Werror', '-d', '.', HERE / 'racy/Race.java')
    replays('java -cp . Race')


def racy_go():
    execute('go', 'build', '-o', 'race', HERE / 'racy/race.go')
    replays('./race')


def racy_python():
    replays(f'{PYTHON} {HERE}/racy/race.py')


def containment():
    """A program reaches neither the files nor the sockets of the host."""
    with socket.create_server(('127.0.0.1', 0)) as listener:
        listener.setblocking(False)
        output = play('run 1s', script(f'''import errno, socket
for attempt in (lambda: open("escaped", "w"), lambda: socket.create_connection({listener.getsockname()}),
                lambda: open("/tmp/{Path.cwd().name}.private", "w")):
    try:
        print("result", attempt() and "ok")
    except OSError as error:
        print("result", errno.errorcode[error.errno])
'''))
        expect('the results', printed(output), ['result EROFS', 'result ECONNREFUSED', 'result ok'])
        check(not os.path.exists('escaped') and not os.path.exists(f'/tmp/{Path.cwd().name}.private'), 'a file escaped')
        try:
            listener.accept()
            check(False, 'a real connection was made')
        except BlockingIOError:
            pass


def no_survivors():
    marker = f'marker-{os.getpid()}-'

    def survivors():
        return execute('pgrep', '-f', f'^{PYTHON} .*{marker}', code=(0, 1)).split()

    command = script('import os, time\nos.fork()\nwhile True:\n    time.sleep(0.01)') + ' ' + marker
    play('run 1s', command)
    expect('processes after a run', survivors(), [])
    Path('test.scn').write_text('cluster zookeeper voters=1\nclient c1 program=app\nrun 10000s\n')
    for number in (signal.SIGINT, signal.SIGKILL):
        simulator = subprocess.Popen([PROGRAM, 'sim', 'run', 'test.scn', '--program', 'app=' + command],
                                     stdout=subprocess.DEVNULL)
        wait_until('both processes run', lambda: len(survivors()) == 2)
        simulator.send_signal(number)
        simulator.wait()
        wait_until('both processes have ended', lambda: not survivors())


def signals_to_init():
    """Slurm signals every process of a job, including the first process of each program's namespace."""
    Path('test.scn').write_text('cluster zookeeper voters=1\nclient c1 program=app\n'
                                'every 10ms until 500ms restart c1\nrun 600ms\nfinally expect printed c1 "up"\n')
    command = "app=sh -c 'echo up; exec sleep 9'"
    with open('output', 'w') as output:
        simulator = subprocess.Popen([PROGRAM, 'sim', 'run', 'test.scn', '--quiet', '--program', command],
                                     stdout=output, stderr=subprocess.STDOUT)
    signalled = set()
    while simulator.poll() is None:
        for child in Path(f'/proc/{simulator.pid}/task/{simulator.pid}/children').read_text().split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(child), signal.SIGCONT)
                signalled.add(child)
        time.sleep(0.0005)
    check(simulator.returncode == 0, Path('output').read_text())
    check(signalled, 'no process has got the signal')


def errors():
    """What the model cannot do ends the run with a cause and a remedy."""
    os.environ['TERRARIUM_BUSY_SECONDS'] = '1'
    for text, message in (
            ('while True: pass', r'c1 .*busy loop'),
            ('import ctypes; assert ctypes.CDLL(None).fanotify_init() >= 0', r'fanotify_init.*turn off the watching'),
            ('import socket; socket.socket(type=socket.SOCK_DGRAM).sendto(b"a", ("s1", 9))', r'c1 uses .*UDP')):
        expect_text(text, play('run 1s', script(text), code=2), message)
    del os.environ['TERRARIUM_BUSY_SECONDS']
    expect_text('a loop that polls the clock', play('run 1s', script(
        'import time\nend = time.time() + 0.01\nwhile time.time() < end: pass\nprint("ended")')), 'prints: ended')


def disk_faults():
    command = script('''import errno, os, sys
os.chdir(sys.argv[2])
print("found", *(f"{name}={open(name).read()}" for name in sorted(os.listdir())))
for line in sys.stdin:
    verb, name = line.split()
    try:
        file = os.open(name, os.O_WRONLY | os.O_CREAT if verb == "write" else os.O_RDONLY)
        os.write(file, b"data") if verb == "write" else os.fsync(file) if verb == "sync" else os.rename(name, "b")
    except OSError as error:
        print(verb, "fails with", errno.errorcode[error.errno])
''')

    def after(*lines):
        return printed(play('\n'.join(f'at +1s {line}' for line in lines) + '\nat +1s end', command))[1:]

    write, sync, sync_folder = (f'c1 input "{words}"' for words in ('write a', 'sync a', 'sync .'))
    power = 'crash c1 power for 1ms'
    expect('a kill', after(write, 'crash c1 for 1ms'), ['found a=data'])
    expect('no fsync of the file', after(write, sync_folder, power), ['found a='])
    expect('both fsyncs', after(write, sync, sync_folder, power), ['found a=data'])
    expect('write-back', after(write, *['c1 input "sync /"'] * 40, power), ['found a=data'])
    expect('eio', after('eio c1', write), ['write fails with EIO'])
    expect('full', after('full c1', write), ['write fails with ENOSPC'])
    expect('fail-fsync', after(write, 'fail-fsync c1', sync), ['sync fails with EIO'])
    expect('a rename', after(write, sync, 'c1 input "move a"', sync_folder, power), ['found b=data'])
    expect('no fsync of the folder', after(write, sync, 'c1 input "move a"', power), ['found a=data'])


def clock_faults():
    command = script('import sys, time\nfor line in sys.stdin: print(line.strip(), round(time.time()) % 10000)')
    output = play('at 1s c1 input "first"\nat 2s jump c1 +100s\nat 3s c1 input "second"\nrun 4s', command)
    expect('the wall clock', printed(output), ['first 1', 'second 103'])


def reboots():
    """A power loss is a reboot. A kill is none."""
    command = script('''import time
start = time.monotonic()
time.sleep(1)
boot = [line.split()[1] for line in open("/proc/stat") if "btime" in line][0]
print(start, time.monotonic() - start, float(open("/proc/uptime").read().split()[0]), time.time() - int(boot),
      time.time() % 10000, open("/proc/sys/kernel/random/boot_id").read().strip())
time.sleep(999)''')
    lines = ('at 100s crash c1 for 1s\nat 200s crash c1 power for 1s\nat 300s crash c1 for 1s\n'
             'at 400s crash c1 disk=keep for 1s\nrun 500s')

    def starts(*words):
        rows = [line.split() for line in printed(play(lines, command, '--trace', 'messages', *words))]
        for row, wall in zip(rows, (1, 102, 202, 302, 402)):
            start, slept, uptime, since_boot, now = map(float, row[:5])
            expect('a sleep, and the wall clock', (round(slept), round(now)), (1, wall))
            check(abs(uptime - start - 1) < 0.1 and abs(since_boot - uptime) < 1.1, f'the uptime differs: {row}')
        ids = [row[5] for row in rows]
        steps = [float(row[0]) - float(before[0]) for before, row in zip(rows, rows[1:])]
        return [ids.index(each) for each in ids], [round(step) if step > 0 else 'back' for step in steps]

    expect('boot_id and the clock', starts(), ([0, 0, 2, 2, 4], [101, 'back', 100, 'back']))


def wall_deadlines():
    """Only a deadline that is a time of day moves when the wall clock jumps."""
    execute('cc', '-O1', '-pthread', '-o', 'deadlines', HERE / 'deadlines.c')
    for jump, absolute in (('+6s', 4), ('+100s', 2), ('-5s', 15)):
        ended = dict(line.split() for line in printed(play(f'at 2s jump c1 {jump}\nrun 20s', './deadlines')))
        expect(f'the ends of waits for 10 s with a jump of {jump}', ended, {
            **dict.fromkeys(('sleep', 'futex', 'timerfd', 'timer'), str(absolute)),
            **dict.fromkeys(('relative-sleep', 'relative-timerfd', 'monotonic-futex'), '10')})


def clock_reads():
    """A read of the clock takes 200 ns, but a loop that waits for a far time still ends soon."""
    command = script('''import ctypes, signal, time
libc, now = ctypes.CDLL(None), ctypes.create_string_buffer(16)
for name, count, read in (("gettimeofday", 100000, lambda: libc.gettimeofday(now, None)),
                          ("time", 100000, lambda: libc.time(None)), ("monotonic", 200000, time.monotonic),
                          ("raw", 10000, lambda: libc.syscall(96, now, None))):
    start = time.monotonic()
    for _ in range(count):
        read()
    print(name, round((time.monotonic() - start) / count * 1e7) * 100)
    time.sleep(0.1)
while time.monotonic() < 3 or time.process_time() < 3:
    pass
signal.signal(signal.SIGVTALRM, signal.SIG_IGN)
signal.setitimer(signal.ITIMER_VIRTUAL, 1)
while signal.getitimer(signal.ITIMER_VIRTUAL)[0] > 0:
    pass
print("ended")
''')
    expect('nanoseconds for a read', printed(play('run 10s', command)),
           ['gettimeofday 200', 'time 200', 'monotonic 200', 'raw 200', 'ended'])


def wall_clock_lease():
    """Random worlds find a lease on the wall clock. No lease survives a clock that stops."""
    execute('cc', '-O1', '-o', 'lease', HERE / 'clients/lease.c')
    Path('checks.scn').write_text('cluster programs nodes=3\nalways expect exclusive "holds" "released" grace=100ms\n')
    words = ('fuzz', 'checks.scn', '--omit', 'freeze-clock', '--strict', '--plain', '--jobs', '1', '--findings', '1',
             '--program')
    output = sim(*words, 'node=./lease {id} wall', '--seeds', '1..100', code=1)
    expect_text('the wall clock', output, 'violates exclusive')
    print(output, sim(*words, 'node=./lease {id} monotonic', '--seeds', '1..200'))


def terminal():
    """Node.js restores the settings of its terminal when it exits."""
    command = script('import termios\ntermios.tcsetattr(1, termios.TCSANOW, termios.tcgetattr(1))\nprint("set")')
    expect('the output', printed(play('run 1s', command)), ['set'])


def host_locks():
    """A lock on a file of the host neither waits for a real lock, nor is one."""
    command = script('''import fcntl
file = open("app.py")
fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
print("locked")
''')
    with open('app.py', 'a') as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        fcntl.lockf(file, fcntl.LOCK_EX)
        expect('the output', printed(play('run 1s', command)), ['locked'])


main([system_calls, time_calls, process_calls, memory_calls, packet_calls, ordinary_user, cpu_time,
      racy_c, racy_java, racy_go, racy_python, containment, no_survivors, signals_to_init,
      errors, disk_faults, clock_faults, reboots, wall_deadlines, clock_reads, wall_clock_lease, terminal, host_locks,
      message_calls, aio_calls, special_calls, watched_host])
