#!/usr/bin/env python3
"""Tests the faults and the states that a search could otherwise miss. usage: blind_spots.py PROGRAM [CHECK...]"""
import re
from pathlib import Path

from harness import HERE, PYTHON, execute, main, objects, script, sim
from support.checks import ROOT, check, expect, expect_text

# No call waits before the fsync, so the program makes them all in one step.
CALLS = '''import errno, os, sys, time
def attempt(name, call, *arguments):
    try:
        result = call(*arguments)
        if call is os.write and result < len(arguments[1]):
            print('failed:', name, result)
        return result
    except OSError as error:
        print('failed:', name, errno.errorcode[error.errno])
        return call(*arguments)
os.chdir(sys.argv[2])
time.sleep(1)
file = attempt('create', os.open, 'new', os.O_CREAT | os.O_WRONLY)
attempt('header', os.write, file, b'x' * 10)
attempt('body', os.write, file, b'x' * 9000)
attempt('rename', os.rename, 'new', 'state')
attempt('read', os.read, attempt('open', os.open, 'state', os.O_RDONLY), 10)
attempt('sync', os.fsync, file)
attempt('remove', os.remove, 'state')
time.sleep(9)
'''
TEMPORARY = '''import os, sys, tempfile, time
while True:
    time.sleep(0.1)
    file, name = tempfile.mkstemp(prefix='state.', dir=sys.argv[2])
    os.write(file, b'x')
    os.close(file)
    os.rename(name, sys.argv[2] + '/state')
'''
# A store in memory, which needs no server. Its argument is a key that accepts only one write.
STUBBORN = '''import json, sys
values = {}
for line in sys.stdin:
    body = json.loads(line)['body']
    key, reply = body['key'], {'type': 'error', 'code': 13}
    if body['type'] == 'read':
        reply = {'type': 'read_ok', 'value': values.get(key)}
    elif body['type'] == 'write' and (key != sys.argv[1] or key not in values):
        values[key], reply = body['value'], {'type': 'write_ok'}
    print(json.dumps({'body': {**reply, 'in_reply_to': body['msg_id']}}), flush=True)
'''


def fuzz(programs, cluster, *words, code=0):
    Path('test.programs').write_text(programs)
    Path('test.scn').write_text(f'cluster programs {cluster}\n')
    return sim('fuzz', 'test.scn', '--programs', 'test.programs', *words, code=code)


def plain_store():
    """Only n1 has data, and the client ignores the size of values."""
    if not Path('plain').exists():
        execute('cc', '-O1', '-o', 'plain', HERE / 'verdicts/store.c')
    return 'node = ./plain {id} {data}\nclient = ./plain\n'


def logging_store(mutant='none'):
    if not Path('store').exists():
        execute('cc', '-O1', '-o', 'store', Path(ROOT, 'bench/search/systems/store.c'))
    client = Path(ROOT, 'bench/search/held-out/systems/client.py')
    return f'node = ./store {{data}} {mutant}\nclient = {PYTHON} -IS "{client}"\n'


def single_errors():
    def failed(trigger, fault, *words):
        Path('test.scn').write_text(f'cluster programs nodes=1\n{trigger}\n  {fault}\nrun 2s\n')
        output = sim('run', 'test.scn', '--program', f'node={script(CALLS)}', '--trace', 'messages', *words)
        return re.findall('prints: failed: (.*)', output)

    for trigger, fault, call in (
            ('before n1 resizes new', 'full n1 nth=1', 'create ENOSPC'),
            ('before n1 appends', 'eio n1 nth=1', 'header EIO'),
            ('before n1 appends new, 2nd', 'full n1 nth=1', 'body ENOSPC'),
            ('before n1 replaces state', 'eio n1 nth=1', 'rename EIO'),
            ('before n1 reads state', 'eio n1 nth=1', 'open EIO'),
            ('on n1 reads state, 2nd', 'eio n1 nth=1', 'read EIO'),
            ('before n1 syncs', 'eio n1 nth=1', 'sync EIO'),
            ('before n1 removes', 'eio n1 nth=1', 'remove EIO'),
            ('at 500ms', 'eio n1 nth=3', 'body EIO'),
            ('at 500ms', 'fail-fsync n1 nth=1', 'sync EIO'),
            ('at 500ms', 'full n1 short', 'body 8182')):
        expect(f'{trigger}: {fault}', failed(trigger, fault), [call])


def ignored_error():
    words = 'nodes=1 service=kv', '--profile', 'disk', '--plain', '--jobs', 1, '--seeds'
    output = fuzz(logging_store('log-write-result'), *words, '4..30', '--findings', 1, code=1)
    fuzz(logging_store(), *words, re.search(r'seed (\d+) violates linearizable', output)[1])


def pairs_need_effects():
    """An error after a write comes too late for it. The names of the temporary files are one kind of event."""
    def tried(*words):
        output = fuzz(f'node = {script(TEMPORARY)}\n', 'nodes=1\nwarmup 1s optional', '--profile', 'disk', '--omit',
                      'power,stuck', '--seeds', 3, '--json', *words)
        return {event['event']: event['tried'] for event in objects(output)[-1]['search']['events']}

    events = tried()
    expect('the events', sorted(events), ['appends "state.*"', 'replaces "state"', 'resizes "state.*"'])
    expect('a write', events['appends "state.*"'], {'kill': True, 'eio': True, 'full': True})


def shares_of_worlds():
    worlds = [fuzz(logging_store(), 'nodes=1 service=kv', '--print', '--seeds', seed) for seed in range(1, 49)]
    sizes = [int(size) for size in re.findall(r'bytes=(\d+)', ''.join(worlds))]
    unusual = sum(bool(re.search(' (fail-fsync|drift|freeze-clock) ', world)) for world in worlds)
    check(18 <= sum(size > 8192 for size in sizes) <= 30 and max(sizes) > 65536, f'the sizes are {sizes}')
    check(8 <= unusual <= 16, f'{unusual} of 48 worlds have faults that many systems exclude')
    check(any(' narrow ' in world for world in worlds), 'no world has a narrow link')


def unpadded_values():
    for programs, warns in (plain_store(), True), (logging_store(), False):
        output = fuzz(programs, 'nodes=1 service=kv\nworkload clients=1 bytes=9000\nrun 1s',
                      '--profile', 'quiet', '--seeds', 1)
        expect('the verdict', bool(re.search('PASSED.*large values were not tested', output)), warns)


def failing_key():
    Path('client.py').write_text(STUBBORN)
    for key, verb, code in ('k3', 'verify', 0), ('none', 'verify retry', 0), ('k3', 'verify retry', 1):
        Path('test.scn').write_text('cluster programs nodes=1 service=kv recovery=5s\nclient c1\n'
                                    f'workload clients=1 keys=3 from=1s\nat 0s c1 put k1 1\nat 5s {verb}\n'
                                    'within 30s expect verified\nat +0s end\n')
        sim('run', 'test.scn', '--program', 'node=sleep 99', '--program', f'client={PYTHON} client.py {key}', code=code)


def failing_adds():
    """The final operations of an eventually consistent set are only reads, unless an add has failed."""
    Path('client.py').write_text('''import json, sys, time
values, start = [], time.time()
for line in sys.stdin:
    body = json.loads(line)['body']
    reply = {'type': body['type'] + '_ok', 'value': values}
    if body['type'] == 'add' and 2 < time.time() - start < int(sys.argv[1]):
        reply = {'type': 'error', 'code': 11}
    elif body['type'] == 'add':
        values.append(body['element'])
    print(json.dumps({'body': {'in_reply_to': body['msg_id'], **reply}}), flush=True)
''')
    for until, verb, code in (99, 'verify', 0), (7, 'verify retry', 0), (99, 'verify retry', 1):
        Path('test.scn').write_text('cluster programs nodes=2 service=g-set recovery=9s\nalways expect responsive\n'
                                    f'workload clients=1\nat 4s {verb}\nwithin 30s expect verified\nat +0s end\n')
        output = sim('run', 'test.scn', '--program', 'node=sleep 99',
                     '--program', f'client={PYTHON} client.py {until}', code=code)
        expect(f'an undecided check after {verb}', 'still not served' in output, verb == 'verify')


def members():
    words = '--profile', 'network', '--omit', 'episode', '--seeds', '1..2', '--plain'
    slow = fuzz(plain_store() + 'n2.leave = sleep 15\nn2.join = true\n', 'nodes=2 service=kv', *words)
    expect_text('a slow command', slow, 'leave: [1-9]')
    stuck = fuzz(plain_store() + 'n2.leave = true\nn2.join = false\n', 'nodes=2 service=kv recovery=10s', *words,
                 code=1)
    expect_text('a member that stays out', stuck, 'program-hang: a server cannot join')


def mixed_versions():
    """The only client keeps the counter itself, and fails while the servers report different versions."""
    Path('node.py').write_text('import socket, sys\nserver = socket.create_server(("", 7000))\nwhile True:\n'
                               '    with server.accept()[0] as peer: peer.send(sys.argv[1].encode())\n')
    Path('client.py').write_text('''import json, socket, sys
total = 0
for line in sys.stdin:
    body = json.loads(line)['body']
    try:
        works = len({socket.create_connection((host, 7000), 0.2).recv(1) for host in ('n1', 'n2')}) == 1
    except OSError:
        works = False
    total += body.get('delta', 0) * works
    reply = {'type': body['type'] + '_ok', 'value': total} if works else {'type': 'error', 'code': 11}
    print(json.dumps({'body': {**reply, 'in_reply_to': body['msg_id']}}), flush=True)
''')
    cluster = 'nodes=2 service=counter recovery=5s supervisor=1s\nworkload clients=1 every=300ms\nrun 3s'
    for version, code in (1, 0), (2, 1):
        programs = (f'node = {PYTHON} -IS node.py 1\nnode.next = {PYTHON} -IS node.py {version}\n'
                    f'client = {PYTHON} -IS client.py\n')
        output = fuzz(programs, cluster, '--profile', 'network', '--seeds', 2, '--plain', code=code)
    expect_text('the finding', output, 'responsive: .*the versions are mixed')


main([single_errors, ignored_error, pairs_need_effects, shares_of_worlds, unpadded_values, failing_key, failing_adds,
      members, mixed_versions])
