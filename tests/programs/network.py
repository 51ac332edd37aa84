#!/usr/bin/env python3
"""Compares the network of unmodified programs with Linux's. usage: network.py PROGRAM [CHECK...]"""
import difflib
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import HERE, LONG, PYTHON, execute, main, play, printed, script, sim
from support.checks import check, expect, expect_text

DETAILS = ('--trace', 'messages')
FAULTS = {'cut': 'cut c1 <-> c2', 'heal': 'heal', 'kill': 'crash c1', 'power': 'crash c1 power', 'boot': 'restart c1',
          'start': 'restart c1', 'pause': 'pause c1', 'resume': 'resume c1'}
# For each case of peers.py: its result, and after how many seconds.
RESULTS = {
    'killed': ('pong EOF', 0),
    'killed_with_unread_input': ('ECONNRESET', 0),
    'killed_while_paused': ('ECONNRESET', 0),
    'send_after_end_of_file': ('EPIPE', 0),
    'killed_during_cut': ('EOF', 3.3),
    'reset_during_cut': ('ECONNRESET', 0),
    'back_off': ('pong', 3.3),
    'rebooted_host': ('ECONNRESET', 3.3),
    'dead_host': ('ETIMEDOUT', 926),
    'user_timeout': ('ETIMEDOUT', 2.4),
    'user_timeout_of_closed_window': ('ETIMEDOUT', 2.3),
    'user_timeout_of_paused_peer': ('pong', 3),
    'keepalive': ('ETIMEDOUT', 4),
    'keepalive_with_user_timeout': ('ETIMEDOUT', 6),
    'keepalive_of_paused_peer': ('open', 5),
    'keepalive_of_rebooted_host': ('ECONNRESET', 2),
    'connect_during_cut': ('connected', 1),
    'connect_during_long_cut': ('connected', 7),
    'connect_to_dead_host': ('ETIMEDOUT', 131),
    'connect_with_few_retries': ('ETIMEDOUT', 3),
    'connect_with_user_timeout': ('ETIMEDOUT', 1.5),
    'connect_to_killed': ('ECONNREFUSED', 0),
    'full_backlog': ('connected behind 2', 2),
    'short_write': ('short', 0),
    'time_wait': ('ECONNREFUSED', 0),
}
# Linux runs the two long cases with fewer retries. Each ends at the first retransmission after 2 ** (retries + 1) - 1
# times the first timeout, of at most 120 s each: for data after 924.6 s or 3 s, and for a SYN after 127 s or 7 s.
SHORTENED = {'dead_host': ('tcp_retries2=3', 6.6), 'connect_to_dead_host': ('tcp_syn_retries=2', 7)}


def build(name):
    execute('cc', '-O1', '-w', '-o', name, HERE / f'network/{name}.c')


def on_linux(command):
    """A network namespace has only loopback, and all its ports are free."""
    return execute('unshare', '-Urn', 'sh', '-c', f'ip link set lo up && exec {command}').splitlines()


def simulated(command):
    return printed(play('run 100s', command, *DETAILS))


def difference(real, model, context=0):
    return '\n'.join(difflib.unified_diff(real, model, 'Linux', 'simulator', n=context, lineterm=''))


def calls():
    build('calls')
    real, model = on_linux('./calls'), simulated('./calls')
    expect('the last line on Linux', real[-1], 'done')
    check(model == real, difference(real, model))


def random_calls():
    build('random_calls')
    count, batch = (10_000, 500) if LONG else (100, 100)
    for first in range(0, count, batch):
        command = f'./random_calls {first} {batch}'
        real, model = on_linux(command), simulated(command)
        expect('the number of sequences', (len(real), len(model)), (batch, batch))
        for number in (first + i for i in range(batch) if real[i] != model[i]):
            # On a busy machine, one of Linux's timers can fire during a sequence.
            command = f'./random_calls {number} 1 details'
            details, again = simulated(command), on_linux(command)
            check(details == again and details[-1] == model[number - first], difference(again, details, 200))
    print(count, 'sequences give no difference')


def is_near(line, case, seconds, tolerance):
    found = re.fullmatch(r'result (.*) after ([\d.]+)\n?', line)
    return found and found[1] == RESULTS[case][0] and abs(float(found[2]) - seconds) <= tolerance


def faults():
    """The simulator gives the results that `faults_on_linux` confirms."""
    lines = ['at 100ms c2 input "begin"']
    for name, action in FAULTS.items():
        lines += [f'whenever optional c2 prints "do {name}"', f' {action}', ' c2 input "done"']
    lines += ['within 1000s expect printed c2 "result"', 'at +0s end', 'run 1001s']
    for case, (_, seconds) in RESULTS.items():
        for seed in range(1, 11 if LONG else 2):
            command = f'{PYTHON} -IS {HERE}/network/peers.py {case} {{name}} c1'
            result = printed(play('\n'.join(lines), command, *DETAILS, '--seed', seed, clients=2))[-1]
            check(is_near(result, case, seconds, 0.15 + seconds / 200), f'{case}: {result}, not {RESULTS[case]}')


def datagrams():
    """UDP between hosts follows the faults of the link, and a closed port refuses."""
    command = script('''import socket, sys, time
link = socket.socket(type=socket.SOCK_DGRAM)
link.bind(('', 7000))
time.sleep(1)
if sys.argv[1] == 'c1':
    for number in range(50):
        link.sendto(b'%d' % number, ('c2', 7000))
        time.sleep(0.0001)
    link.connect(('c2', 7001))
    link.send(b'')
    try: link.recv(1)
    except ConnectionRefusedError: print('refused')
else:
    link.settimeout(1)
    try:
        while got := link.recvfrom(9): print('got', int(got[0]), *got[1])
    except TimeoutError: pass''')

    def received(fault):
        lines = printed(play(fault + '\nrun 5s', command, *DETAILS, '--seed', '1', clients=2))
        check(fault or 'refused' in lines, lines)
        return [int(found[1]) for line in lines if (found := re.fullmatch(r'got (\d+) 10.0.0.2 7000', line))]

    sent = list(range(50))
    expect('no faults', received(''), sent)
    expect('a cut', received('at 500ms cut c1 -> c2'), [])
    lost, doubled, reordered = (received(f'at 500ms {fault} c1 -> c2 50%') for fault in ('drop', 'dup', 'reorder'))
    check(0 < len(lost) < 50 and lost == sorted(set(lost)), lost)
    check(len(doubled) > 50 and set(doubled) == set(sent), doubled)
    check(reordered != sent and sorted(reordered) == sent, reordered)


def faults_on_linux():
    def problem(case):
        *settings, seconds = SHORTENED.get(case, RESULTS[case][1:])
        for _ in range(3):  # a busy machine can delay a fault
            result = subprocess.run(['unshare', '-Urn', PYTHON, '-IS', HERE / 'network/on_linux.py', case, *settings],
                                    stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
            if is_near(result, case, seconds, 0.3 + seconds / 16):  # Linux rounds its timers up
                print(f'{case}: {result}', end='')
                return ''
        return f'{case}: {result.strip()}, not {RESULTS[case][0]} after {seconds}\n'

    with ThreadPoolExecutor(5) as pool:
        problems = ''.join(pool.map(problem, RESULTS))
    check(not problems, problems)


def restarts():
    """A port stays in use for a minute after a kill, but not after a power loss or with SO_REUSEADDR."""
    command = script('''import errno, socket, sys, time
if sys.argv[1] == "c2":
    time.sleep(0.1)
    socket.create_connection(("c1", 7000)).recv(1)
    time.sleep(999)
listener = socket.socket()
listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, "reuse" in sys.argv)
try:
    listener.bind(("", 7000))
    print("bound")
except OSError as error:
    print(errno.errorcode[error.errno])
listener.listen()
peer = listener.accept()
time.sleep(999)
''')
    for fault, option, result in (('for 59s', '', 'EADDRINUSE'), ('for 61s', '', 'bound'),
                                  ('power for 1s', '', 'bound'), ('for 1s', 'reuse', 'bound')):
        output = play(f'at 1s crash c1 {fault}\nrun 70s', f'{command} {option}', *DETAILS, clients=2)
        expect(f'a crash {fault} {option}', printed(output), ['bound', result])


def builtin_peer():
    """The kill of a built-in server gives a program an end of file, too."""
    command = script('import socket, time\ntime.sleep(1)\nprint(socket.create_connection(("s1", 2181)).recv(1))')
    expect('the result', printed(play('at 1500ms crash s1\nrun 2s', command)), ["b''"])


def back_off_is_no_outage():
    """A service whose only connection is backing off does not violate `responsive`, and the cut has had an impact."""
    Path('test.scn').write_text('cluster programs nodes=1 service=counter recovery=3s\nworkload clients=1 every=500ms\n'
                                'at 1s cut c1 <-> n1 for 14s\nat 35s end\nalways expect responsive\n')
    Path('client.py').write_text('''import json, socket, sys, time
time.sleep(0.1)
total = 0
peer = socket.create_connection(("n1", 7000), timeout=0.5)
for line in sys.stdin:
    request = json.loads(line)["body"]
    body = {"type": "error", "code": 11, "in_reply_to": request["msg_id"]}
    try:
        peer.send(b"a")
        peer.recv(100)
        body.update(type=request["type"] + "_ok", value=total)
        total += request.get("delta", 0)
    except TimeoutError:
        pass
    print(json.dumps({"body": body}), flush=True)
''')
    server = script('import socket\npeer = socket.create_server(("", 7000)).accept()[0]\n'
                    'while peer.send(peer.recv(100)): pass')
    output = sim('run', 'test.scn', '--program', f'node={server}', '--program', f'client={PYTHON} -IS client.py')
    expect_text('the gap', output, r'write gap +longest 2\d{4}\.')
    check('met the cut link' not in output, output)
    # A client that is served while another connection backs off has still exercised the check.
    Path('test.scn').write_text('cluster programs nodes=1 service=counter\nworkload clients=1 every=500ms from=16s\n'
                                'at 1s cut c1 <-> n1 for 14s\nat 25s end\nalways expect responsive\n')
    server = script('import socket, time\npeer = socket.create_server(("", 7000)).accept()[0]\ntime.sleep(1)\n'
                    'peer.send(b"a")\ntime.sleep(99)')
    Path('client.py').write_text(Path('client.py').read_text().replace('peer.recv(100)', ''))
    output = sim('run', 'test.scn', '--program', f'node={server}', '--program', f'client={PYTHON} -IS client.py')
    expect_text('the check', output, 'held +line 5')


def bugs():
    Path('test.scn').write_text('cluster programs nodes=2\nnever expect printed any "corrupt"\n'
                                'within 30s expect printed n2 "progress" again\n')
    for kind in ('timeout', 'short_write', 'transfer'):
        words = ('fuzz', 'test.scn', '--strict', '--plain', '--jobs', '1', '--program')
        node = f'node={PYTHON} -IS {HERE}/network/bugs.py {kind}'
        output = sim(*words, node + ' buggy {name}', '--seeds', '1..100', '--findings', '1', code=1)
        expect_text(kind, output, 'progress' if kind == 'timeout' else 'corrupt')
        print(output, sim(*words, node + ' correct {name}', '--seeds', '1..200' if LONG else '1..2'))


main([calls, datagrams, random_calls, faults, faults_on_linux, restarts, builtin_peer, back_off_is_no_outage, bugs])
